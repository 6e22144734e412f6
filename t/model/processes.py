"""The test's child processes. Only actors touch a mount, so a mount that hangs can be reported."""
import os
import pickle
import re
import select
import signal
import subprocess
import sys
from pathlib import Path

from expect import PATIENCE_SECONDS, Failure, expect

CRASH = re.compile(r"^.*(: bug: |Sanitizer|runtime error|killed by signal (4|6|7|8|11)\b).*", re.M)
CALLS = Path(__file__).resolve().with_name("calls.py")


def product_environment():
    """Switches the mount's own checks on, and sends the sanitizers' reports to the logs."""
    sanitizers = {name: os.environ.get(name, "") + ":log_path=stderr"
                  for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")}
    return {**os.environ, **sanitizers, "ZKFS_CHECK": "1"}


def expect_no_crash(name, output):
    if crash := CRASH.search(output):
        raise Failure("no program crashes", f"{name}: {crash[0]}")


class Daemon:
    def __init__(self, log, command):
        self.log, self.command = log, command
        self.start()

    def start(self):
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, env=product_environment())

    def check(self, statuses=(None,)):
        expect_no_crash(self.log.stem, self.log.read_text(errors="replace"))
        expect(self.process.poll() in statuses, "no program crashes",
               f"{self.log.stem} has ended with status {self.process.returncode}")

    def kill(self):
        self.process.kill()
        self.process.wait()

    def freeze(self):
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def stop(self):
        self.process.terminate()
        try:
            self.process.wait(PATIENCE_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()


class Actor:
    """A process of one user that makes the calls of calls.py."""

    def __init__(self, top, user, log):
        with log.open("a") as errors:
            self.process = subprocess.Popen(
                [sys.executable, "-BS", CALLS, top, str(user)], cwd="/", bufsize=0,
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors)
        self.last_call = None

    def begin(self, *call):
        self.last_call = call
        self.process.stdin.write(pickle.dumps(call))

    def has_result(self, seconds=0):
        return bool(select.select([self.process.stdout], [], [], seconds)[0])

    def result(self):
        expect(self.has_result(PATIENCE_SECONDS), "every call returns", f"{self.last_call!r:.200}")
        return pickle.load(self.process.stdout)

    def call(self, *call):
        self.begin(*call)
        return self.result()

    def must(self, *call):
        result = self.call(*call)
        expect(not isinstance(result, str), f"{call[0]} succeeds", f"{call} gives {result}")
        return result

    def kill(self):
        """Does not wait: a process can't end while a mount owes it an answer."""
        self.process.kill()
        self.process.stdin.close()
        self.process.stdout.close()
