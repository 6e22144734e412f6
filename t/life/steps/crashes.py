"""Crashes and lost disks that the ensemble survives."""
import shutil

from ..expect import expect, wait_for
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
    move_all(life, dice)
    start_without_logs(life, dice)


def move_all(life, dice):
    """With two moved voters of three, the operator has to mark them."""
    ensemble = life.ensemble
    moved = dice.sample(ensemble.members, dice.randint(1, len(ensemble.members)))
    ensemble.kill()
    for member in moved:
        for directory in {member.data_dir, member.log_dir}:
            copy = shutil.copytree(directory, member.folder / "moving", symlinks=True)
            shutil.rmtree(directory)
            copy.rename(directory)
    voters = [member for member in moved if not member.is_observer]
    if ensemble.spare_voter_count < len(voters) < len(ensemble.voters):
        for member in voters:
            member.run("--mark-current", member.cfg)
    ensemble.start(dice)


def start_without_logs(life, dice):
    ensemble = life.ensemble
    if ensemble.is_standalone or "dataLogDir" not in ensemble.features:
        return
    life.clients.see_progress()
    ensemble.kill()
    for member in ensemble.voters:
        member.log_dir.rename(member.folder / "unmounted")
        member.start()
    for member in ensemble.voters:
        wait_for(f"{member} to wait for its log", lambda: member.has_logged("Log missing"))
    for member in ensemble.voters:
        member.kill()
        shutil.rmtree(member.log_dir)
        (member.folder / "unmounted").rename(member.log_dir)
    ensemble.start(dice)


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
