"""Builds and runs the fast tests of the server or of the store, in a copy of the source.

The copy lets a tool change files, and lets the developer go on editing while the tool runs.
"""
import argparse
import fcntl
import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

TOP = Path(__file__).resolve().parents[2]

# These are the seeds that t2190 runs in CI. They are split, so that a failure comes early.
SIMULATIONS = [
    f"t/sim/{command} --seed {seed} --seeds 10"
    for command, count in [("zabsim", 50), ("replicasim", 50),
                           ("replicasim --story failovers", 200)]
    for seed in range(1, count, 10)
]

# The suite "store" of t/suites.mk tests these folders, and "fast" with the simulations all others.
STORE_FOLDERS = {"replica/sqlite", "replica/store"}

# A test that aborts leaves its files, so each run gets a directory there.
SCRATCH = os.environ.get("TMPDIR", "/dev/shm" if os.access("/dev/shm", os.W_OK) else None)

MEMORY_MAX = 4 << 30
WALL_SECONDS_MAX = 3600
STATUS_BLOCKED = 124  # timeout(1) has ended the test.


class Outcome(NamedTuple):
    status: int  # A negative status is a signal.
    cpu_seconds: float


def argument_parser(description: str) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("-j", "--jobs", type=int, default=os.cpu_count(),
                        help="run so many compilers or tests at once")
    return parser


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


class Build:
    """The directory build/NAME, with the copy in its folder "source"."""

    def __init__(self, name: str) -> None:
        self.path = TOP / "build" / name
        self.source = self.path / "source"
        self.source.mkdir(parents=True, exist_ok=True)
        self.lock = open(self.path / "lock", "w")
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            sys.exit(f"another run uses {self.path}")

    def copy_source(self, replacements: dict[str, str]) -> str:
        """Updates the copy, and returns a digest of the original code."""
        listed = subprocess.check_output(["git", "ls-files", "-coz", "--exclude-standard"],
                                         cwd=TOP, text=True)
        digest = hashlib.sha256()
        for name in sorted(listed.split("\0")):
            original, copy = TOP / name, self.source / name
            if not original.is_file():
                continue
            content = original.read_bytes()
            if original.suffix in (".c", ".h", ".mk"):
                digest.update(content)
            if name in replacements:
                content = replacements[name].encode()
            if not copy.exists() or copy.read_bytes() != content:
                copy.parent.mkdir(parents=True, exist_ok=True)
                copy.write_bytes(content)
                shutil.copymode(original, copy)
        return digest.hexdigest()

    def call(self, *command: str) -> str:
        done = subprocess.run(command, cwd=self.path, capture_output=True, text=True)
        if done.returncode != 0:
            sys.exit(f"{done.stderr}{command[0]} has failed in {self.path}")
        return done.stdout

    def make_tests(self, folders: set[str], jobs: int, *settings: str) -> list[str]:
        """Builds with these arguments of configure, and returns the commands that test folders."""
        say(f"building in {self.path}")
        if not (self.path / "Makefile").exists():
            self.call("autoreconf", "-fi", "source")
            self.call("source/configure", "--enable-developer", "--disable-werror",
                      "--disable-hardening", *settings)
        self.call("make", "Makefile")
        tests = []
        if folders & STORE_FOLDERS:
            tests += self.call("make", "-s", "suite-list", "SUITE=store").split()
        if folders - STORE_FOLDERS:
            tests += self.call("make", "-s", "suite-list", "SUITE=fast").split() + SIMULATIONS
        self.call("make", f"-j{jobs}", *sorted({test.split()[0] for test in tests}))
        return tests

    def run(self, test: str, cpu_seconds_max: int = 600, **variables: str) -> Outcome:
        """Runs a test until its first failure."""
        with tempfile.TemporaryDirectory(dir=SCRATCH) as scratch:
            process = subprocess.Popen(
                ["timeout", "--foreground", str(WALL_SECONDS_MAX), "prlimit", "--core=0",
                 f"--cpu={cpu_seconds_max}:", f"--as={MEMORY_MAX}", *test.split()],
                cwd=self.path, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                env=dict(os.environ, srcdir=str(self.source), TMPDIR=scratch,
                         CMOCKA_TEST_ABORT="1", STORE_EVERY="16", **variables))
            _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        return Outcome(process.returncode, usage.ru_utime + usage.ru_stime)

    def run_or_exit(self, test: str, **variables: str) -> Outcome:
        outcome = self.run(test, **variables)
        if outcome.status != 0:
            sys.exit(f"{test} fails in {self.path}, with status {outcome.status}")
        return outcome
