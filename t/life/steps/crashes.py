"""Crashes and lost disks that the ensemble survives."""
from ..expect import expect
from .step import step


@step(2)
def kill_some(life, dice):
    ensemble = life.ensemble
    first = ensemble.pick(dice)
    others = ensemble.all_but(first)
    for member in [first, *dice.sample(others, dice.randint(0, len(others) // 2))]:
        member.kill()
    if len(set(ensemble.voters) - set(ensemble.running)) <= ensemble.spare_voter_count:
        life.clients.see_progress()
    ensemble.start(dice)


@step(1.5)
def kill_all(life, dice):
    life.ensemble.kill()
    life.ensemble.start(dice)


@step(3, when=lambda life: life.ensemble.dispensable)
def replace_a_disk(life, dice):
    member = life.ensemble.pick(dice, life.ensemble.dispensable)
    member.kill()
    member.new_disk()
    life.clients.see_progress()
    life.ensemble.start(dice)
    replace_a_tree(life, dice)
    lose_a_file(life, dice)


def replace_a_tree(life, dice):
    member = life.ensemble.pick(dice, life.ensemble.dispensable)
    member.kill()
    (member.data_dir / "tree-is-wrong").touch()
    life.ensemble.start(dice)
    member.verify(member.data_dir / "replaced-tree")


def lose_a_file(life, dice):
    member = life.ensemble.pick(dice, life.ensemble.dispensable)
    store = member.data_dir / "zkfs-1"
    member.kill()
    for file in [*store.glob("tree.*.db"), *store.glob("repairs")]:
        file.unlink()
    life.ensemble.start(dice)
    expect((store / "damaged").exists(), f"{member} has not kept its damaged files")
