"""Runs the steps of one seed, and shrinks and reports a failure."""
import contextlib
import shutil
import signal
import subprocess
import tempfile
import time
import traceback
from pathlib import Path

import lockstep
import steps  # noqa: F401
from expect import Failure, Inapplicable
from pick import MODES, STEPS, Picker
from setups import Setup
from steps import absences
from world import World

LAST_STEP = ("compare_all",)
STEP_SECONDS_MAX = 300


@contextlib.contextmanager
def memory_folder():
    """A tmpfs behaves alike on all machines, and all users can reach /tmp."""
    with tempfile.TemporaryDirectory(prefix="zkfs-model.", dir="/tmp") as folder:
        subprocess.run(["mount", "-n", "-t", "tmpfs", "-o", "mode=755", "none", folder], check=True)
        try:
            yield Path(folder)
        finally:
            subprocess.run(["umount", "-nl", folder], check=True)


@contextlib.contextmanager
def watchdog():
    """kazoo would wait for ever for a server that has crashed."""
    def on_alarm(*_):
        raise Failure("every step ends", f"it has taken {STEP_SECONDS_MAX} s")

    signal.signal(signal.SIGALRM, on_alarm)
    signal.alarm(STEP_SECONDS_MAX)
    try:
        yield
    finally:
        signal.alarm(0)


class Run:
    """Performs the script, or else the steps that the seed chooses."""

    def __init__(self, options, seed, script=None):
        self.options, self.setup = options, Setup(seed)
        self.steps, self.failure, self.logs = [], None, {}
        with memory_folder() as folder:
            self.world = World(self.setup, options, folder)
            with self.world.cleanup:
                try:
                    self.play(script)
                except Exception as error:
                    self.failure = self.cause_of(error)
                    self.logs = {log.name: log.read_bytes() for log in folder.glob("*.log")}

    def play(self, script):
        self.world.start()
        for step in self.chosen_steps() if script is None else script:
            self.perform(step)
        self.perform(LAST_STEP)
        self.world.stop()

    def chosen_steps(self):
        picker = Picker(self.world)
        while len(self.steps) < self.options.steps:
            with contextlib.suppress(Inapplicable):
                if (step := picker.step())[0] not in self.options.without:
                    yield step
        yield from (step for step in absences.rounds(picker) if step[0] not in self.options.without)
        if self.setup.ends_with_link and "link_top" not in self.options.without:
            yield from [LAST_STEP, ("link_top",), ("restore_top",)]

    def perform(self, step):
        self.steps.append(step)
        begun = time.monotonic()
        try:
            with watchdog():
                STEPS[step[0]].function(self.world, *step[1:])
                lockstep.close_undefined(self.world)
        except Inapplicable:
            self.steps.pop()
            return
        self.world.check_daemons()
        if self.options.trace:
            print(f"{time.monotonic() - begun:6.3f} s  {format_step(step)}")

    def cause_of(self, error):
        """A crash explains whatever else went wrong."""
        try:
            self.world.check_daemons()
        except Failure as crash:
            return crash
        if isinstance(error, Failure):
            return error
        return Failure("the test runs to its end", "".join(traceback.format_exception(error)))

    def save(self, folder):
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        (folder / "steps").write_text("".join(format_step(step) + "\n" for step in self.steps))
        for name, log in self.logs.items():
            (folder / name).write_bytes(log)


def format_step(step):
    """A Python tuple, with modes in octal."""
    modes = sum(MODES.values(), [])
    return ", ".join(oct(word) if word in modes else repr(word) for word in step) + ","


def shrink(run, seconds):
    """Leaves out steps for as long as the same claim fails. Returns the shortest run."""
    end, size = time.monotonic() + seconds, len(run.steps)
    while size > 1:
        size = (min(size, len(run.steps)) + 1) // 2
        at = 0
        while at < len(run.steps) - 1 and time.monotonic() < end:
            *rest, last = run.steps
            trial = Run(run.options, run.setup.seed, [*rest[:at], *rest[at + size:], last])
            is_same = trial.failure and trial.failure.claim == run.failure.claim
            if is_same and len(trial.steps) < len(run.steps):
                run = trial
            else:
                at += size
    return run
