"""Backups in every form. Each is kept for a later restore."""
from ..expect import expect_equal
from ..server import contents_in
from .step import step


def back_up(life, member):
    folder = life.new_path("backup")
    member.run("--backup", folder, member.cfg)
    life.keep_backup(folder, member.verify(folder))


@step(3)
def back_up_a_running_server(life, dice):
    back_up(life, life.ensemble.pick(dice))


@step(1.5)
def back_up_a_stopped_server(life, dice):
    member = life.ensemble.pick(dice)
    dice.choice([member.stop, member.kill])()
    back_up(life, member)
    life.ensemble.start(dice)


@step(1)
def download_a_snapshot(life, dice):
    member, file = life.ensemble.pick(dice), life.new_path("snapshot")
    status, snapshot = member.http_get("/commands/snapshot")
    expect_equal("the status of /commands/snapshot", 200, status)
    file.write_bytes(snapshot)
    life.keep_backup(file, member.verify(file))


@step(1.5)
def export_and_import(life, dice):
    """Moves the data to new disks. No write is lost, and no session."""
    ensemble, folder = life.ensemble, life.new_path("export")
    ensemble.stop()
    newest = ensemble.newest_voter()
    contents = contents_in(newest.run("--export", folder, newest.cfg))
    expect_equal("--verify of the export", contents, newest.verify(folder / "version-2"))
    life.keep_backup(folder / "version-2", contents)
    for member in ensemble.members:
        member.new_disk()
        imported = contents_in(member.run("--import", folder, member.cfg))
        expect_equal(f"the import on {member}", contents, imported)
    ensemble.start(dice)
