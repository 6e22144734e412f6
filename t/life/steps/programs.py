"""First starts, and changes between this zkfsd, the latest release, and Apache's server."""
from ..server import APACHE, LATEST_RELEASE, REFUSED, ZKFSD
from .step import BEGINNINGS, step


def suits_apache(life):
    """Apache's servers do not authenticate to observers. Many JVMs would take too long."""
    return not {"SASL", "observers"} <= life.features and len(life.ensemble.members) <= 4


def begin(life, dice, voter_count, program=ZKFSD):
    """This zkfsd stands in for a missing program, so that the seed's later steps stay the same."""
    life.ensemble.add_machines(dice, voter_count)
    life.ensemble.start(dice, program if program.is_installed() else ZKFSD)
    life.clients.start(life.ensemble.machines)
    life.clients.see_progress()


@step(5, among=BEGINNINGS)
def start_alone(life, dice):
    begin(life, dice, 1)


@step(5, among=BEGINNINGS)
def start_an_ensemble(life, dice):
    begin(life, dice, dice.choice([3, 3, 3, 3, 5]))


@step(7, needs=LATEST_RELEASE, among=BEGINNINGS)
def upgrade_from_the_latest_release(life, dice):
    begin(life, dice, dice.choice([1, 3, 3]), LATEST_RELEASE)
    change_program(life, dice, ZKFSD)


@step(1.2, when=suits_apache, needs=APACHE, among=BEGINNINGS)
def take_over_from_apache(life, dice):
    begin(life, dice, dice.choice([1, 3]), APACHE)
    change_program(life, dice, ZKFSD)


def change_program(life, dice, program):
    """Replaces the program of all members: one by one with the leader last, or all at once."""
    ensemble = life.ensemble
    end = dice.choice(["stop", "stop", "kill"])
    if dice.random() < 0.3:
        getattr(ensemble, end)()
        ensemble.start(dice, program)
        return
    for member in ensemble.leader_last():
        getattr(member, end)()
        ensemble.start(dice, program)
        life.clients.see_progress()


@step(2, needs=LATEST_RELEASE)
def downgrade_to_the_latest_release(life, dice):
    change_program(life, dice, LATEST_RELEASE)
    life.check()
    change_program(life, dice, ZKFSD)


@step(0.25, when=suits_apache, needs=APACHE)
def go_back_to_apache(life, dice):
    ensemble = life.ensemble
    ensemble.stop()
    for member in ensemble.members:
        member.run("--export", member.data_dir, member.cfg)
    ensemble.start(dice, APACHE)
    life.check()
    if ensemble.is_standalone:
        # A single server does not choose between two histories. Its message gives these commands.
        server, = ensemble.members
        server.stop()
        server.run("-f", server.cfg, status=REFUSED)
        server.move_away("zkfs-1")
        server.run("--import", server.data_dir, server.cfg)
        ensemble.start(dice)
    else:
        change_program(life, dice, ZKFSD)
