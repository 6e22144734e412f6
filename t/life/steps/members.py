"""Growing and shrinking."""
from ..ensemble import MACHINE_COUNT
from ..expect import wait_for
from ..server import REFUSED
from .restores import go_back_to
from .step import is_ensemble, is_standalone, step


def can_reconfig(life):
    return "reconfig" in life.features and is_ensemble(life)


def is_static(life):
    return "reconfig" not in life.features and is_ensemble(life)


@step(8, when=is_standalone)
def grow_from_one(life, dice):
    life.ensemble.stop()
    life.ensemble.add_machines(dice, 3)
    life.ensemble.start(dice)


@step(2, when=lambda life: is_static(life) and len(life.ensemble.voters) == 3)
def grow_by_restarts(life, dice):
    ensemble = life.ensemble
    old = ensemble.leader_last()
    ensemble.new_machine(dice)
    ensemble.new_machine(dice)
    ensemble.configure(*ensemble.members)
    ensemble.launch(dice)
    restart_one_by_one(old)


@step(6, when=lambda life: is_static(life) and len(life.ensemble.voters) == 5)
def shrink_by_restarts(life, dice):
    ensemble = life.ensemble
    leaving = dice.sample(ensemble.voters, 2)
    ensemble.members = ensemble.all_but(*leaving)
    ensemble.configure(*ensemble.members)
    for server in leaving:
        server.stop()
    restart_one_by_one(ensemble.leader_last())


def restart_one_by_one(members):
    """The first may not serve until the others have the new server lines too."""
    for member in members:
        member.stop()
        member.start()
        wait_for(f"{member} to answer", lambda: member.word("ruok"))


@step(1, when=is_ensemble)
def shrink_to_one(life, dice):
    ensemble = life.ensemble
    ensemble.stop()
    survivor = ensemble.newest_voter()
    model = life.model_of(survivor, survivor.verify())
    was_only_voter = len(ensemble.voters) == 1
    ensemble.members = [survivor]
    ensemble.is_standalone = True
    ensemble.configure(survivor)
    if not was_only_voter:
        survivor.run("--check", survivor.cfg, status=REFUSED)
    survivor.restore("--recover")
    go_back_to(life, dice, model)


@step(4, when=lambda life: can_reconfig(life) and len(life.ensemble.members) < MACHINE_COUNT)
def grow_by_reconfig(life, dice):
    ensemble = life.ensemble
    joining = ensemble.new_machine(dice, "observers" in life.features and dice.random() < 0.3)
    ensemble.configure(joining)
    joining.start()
    wait_for(f"{joining} to follow", joining.mode)
    dice.choice([joining.stop, joining.kill])()
    # Two old voters are a quorum of the new configuration too.
    is_added_while_down = len(ensemble.voters) > 2 and dice.random() < 0.5
    if is_added_while_down:
        ensemble.reconfig(joining=[joining])
    joining.start()
    wait_for(f"{joining} to follow again", joining.mode)
    if not is_added_while_down:
        ensemble.reconfig(joining=[joining])


@step(4, when=lambda life: can_reconfig(life) and len(life.ensemble.voters) > 1)
def shrink_by_reconfig(life, dice):
    ensemble = life.ensemble
    leaving = ensemble.pick(dice)
    ensemble.members.remove(leaving)
    ensemble.reconfig(leaving=[leaving])
    life.clients.see_progress()
    leaving.stop()
