"""First starts, and changes between this zkfsd, the released ones, and Apache's server."""
from ..server import APACHE, FIRST_RELEASE, LATEST_RELEASE, REFUSED, SECOND_RELEASE, ZKFSD
from .step import BEGINNINGS, step


def is_plain(life):
    """The first release has no TLS, SASL or reconfig."""
    return "plain" in life.features


def suits_releases(life):
    """No release can read a server line with a TLS port."""
    return "TLS lines" not in life.features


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


@step(5, when=is_plain, needs=FIRST_RELEASE, among=BEGINNINGS)
def upgrade_from_the_first_release(life, dice):
    begin(life, dice, dice.choice([1, 3, 3]), FIRST_RELEASE)
    change_program(life, dice, ZKFSD)


@step(3, when=suits_releases, needs=SECOND_RELEASE, among=BEGINNINGS)
def upgrade_from_the_second_release(life, dice):
    begin(life, dice, dice.choice([1, 3, 3]), SECOND_RELEASE)
    change_program(life, dice, ZKFSD)


@step(4, when=suits_releases, needs=LATEST_RELEASE, among=BEGINNINGS)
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


def downgrade_and_upgrade(life, dice, release):
    change_program(life, dice, release)
    life.check()
    change_program(life, dice, ZKFSD)


@step(2, when=is_plain, needs=FIRST_RELEASE)
def downgrade_to_the_first_release(life, dice):
    downgrade_and_upgrade(life, dice, FIRST_RELEASE)


@step(1, when=suits_releases, needs=SECOND_RELEASE)
def downgrade_to_the_second_release(life, dice):
    downgrade_and_upgrade(life, dice, SECOND_RELEASE)


@step(1, when=suits_releases, needs=LATEST_RELEASE)
def downgrade_to_the_latest_release(life, dice):
    downgrade_and_upgrade(life, dice, LATEST_RELEASE)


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
