"""Commands that have to be refused, and must do no harm."""
from ..server import REFUSED
from .step import is_ensemble, step


@step(1)
def run_commands_too_early(life, dice):
    """What needs a stopped server is refused while it runs, and changes nothing."""
    member, folder = life.ensemble.pick(dice), life.new_path("backup")
    member.run("--backup", folder, member.cfg)
    # Each of these waits some seconds for the server to end.
    slow = dice.choice([["--verify"], ["--export", life.new_path("export")], ["-f"]])
    for command in (["--backup", folder], ["--restore", folder], ["--recover"], slow):
        member.run(*command, member.cfg, status=REFUSED)


@step(1, when=is_ensemble)
def start_without_myid(life, dice):
    member = life.ensemble.pick(dice)
    member.stop()
    myid = (member.data_dir / "myid").rename(member.folder / "myid")
    member.run("--check", member.cfg, status=REFUSED)
    member.run("-f", member.cfg, status=REFUSED)
    myid.rename(member.data_dir / "myid")
    member.run("--status", member.cfg, status=1)
    life.ensemble.start(dice)
