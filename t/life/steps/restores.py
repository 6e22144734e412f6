"""Going back to older data: --restore and --recover."""
from ..expect import expect_equal, wait_for
from .step import is_ensemble, step


def empty(dice, members):
    for member in members:
        dice.choice([member.new_disk, lambda: member.move_away("zkfs-1")])()


def go_back_to(life, dice, model):
    """Starts all members, which serve that older tree to the same clients in new sessions."""
    with life.clients.paused():
        life.ensemble.start(dice)
        life.clients.go_back_to(model)


@step(4, when=lambda life: life.backups)
def restore_on_each_member(life, dice):
    ensemble, backup = life.ensemble, dice.choice(life.backups)
    dice.choice([ensemble.stop, ensemble.kill])()
    for member in ensemble.members:
        member.restore("--restore", backup.source)
    go_back_to(life, dice, backup.model)


@step(4, when=lambda life: life.backups and is_ensemble(life))
def restore_on_one_member(life, dice):
    ensemble, backup = life.ensemble, dice.choice(life.backups)
    member = ensemble.pick(dice, ensemble.voters)
    dice.choice([ensemble.stop, ensemble.kill])()
    member.restore("--restore", backup.source)
    empty(dice, ensemble.all_but(member))
    go_back_to(life, dice, backup.model)


@step(3, when=lambda life: life.backups)
def restore_on_new_disks(life, dice):
    """No server remembers the epoch that the clients have seen, so the operator names one."""
    ensemble, backup = life.ensemble, dice.choice(life.backups)
    ensemble.kill()
    epoch = (life.clients.model.last_zxid() >> 32) + 100
    for member in ensemble.members:
        member.new_disk()
    for member in dice.sample(ensemble.voters, dice.randint(1, len(ensemble.voters))):
        member.restore("--restore", backup.source, "--epoch", str(epoch))
    go_back_to(life, dice, backup.model)


@step(2, when=lambda life: life.backups)
def undo_a_restore(life, dice):
    """The data that a restore has moved aside is a source itself."""
    ensemble, backup = life.ensemble, dice.choice(life.backups)
    member = ensemble.pick(dice, ensemble.voters)
    dice.choice([ensemble.stop, ensemble.kill])()
    model = life.model_of(member, member.verify())
    aside = member.restore("--restore", backup.source)
    member.restore("--restore", aside)
    empty(dice, ensemble.all_but(member))
    go_back_to(life, dice, model)


@step(2, when=lambda life: life.backups and len(life.ensemble.voters) > 1)
def forget_a_member_in_a_restore(life, dice):
    """It stays out and keeps its data, until the operator moves the data away."""
    ensemble, backup = life.ensemble, dice.choice(life.backups)
    forgotten = ensemble.pick(dice)
    ensemble.stop()
    contents = forgotten.verify()
    for member in ensemble.all_but(forgotten):
        member.restore("--restore", backup.source)
    with life.clients.paused():
        ensemble.launch(dice)
        wait_for(f"{forgotten} to stay out", lambda: forgotten.has_logged("has another history"))
        expect_equal(f"the role of {forgotten}", None, forgotten.mode())
        forgotten.stop()
        expect_equal(f"the data of {forgotten}", contents, forgotten.verify())
        forgotten.move_away("zkfs-1")
        go_back_to(life, dice, backup.model)


@step(2.5, when=lambda life: len(life.ensemble.voters) > 1)
def recover_from_a_lost_quorum(life, dice):
    ensemble = life.ensemble
    survivor = ensemble.pick(dice)
    if dice.random() < 0.5 and survivor in ensemble.dispensable:
        survivor.stop()
        life.clients.see_progress()     # these writes will be lost
    ensemble.kill()
    empty(dice, ensemble.all_but(survivor))
    model = life.model_of(survivor, survivor.verify())
    if survivor.is_observer:
        folder = life.new_path("backup")
        survivor.run("--backup", folder, survivor.cfg)
        survivor.move_away("zkfs-1")
        dice.choice(ensemble.voters).restore("--restore", folder)
    else:
        survivor.restore("--recover")
    go_back_to(life, dice, model)
