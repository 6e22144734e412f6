"""Scripts that write to a mount and are stopped halfway. For `zk run`, which passes its client."""
import contextlib
import errno
import itertools
import os
import shutil
import signal
import subprocess
import sys

SHELLS = [shell for shell in ("bash", "dash", "zsh", "busybox sh")
          if shutil.which(shell.split()[0])]
# A script says through descriptor 7 that it has come this far, and waits for a line on 8.
PAUSE = "{ echo >&7; read -r go <&8; }"
# The same in a program of its own, which also says its process ID.
CHILD_PAUSE = "sh -c 'echo $$ >&7; read -r go <&8'"
numbers = itertools.count()


class Script:
    """A shell in a session of its own. $0 is the file."""

    def __init__(self, shell, text, file):
        self.what = f"{shell}: {text}"
        said, says = os.pipe()
        hears, heard = os.pipe()
        self.said, self.heard = open(said), open(heard, "w", buffering=1)
        self.process = subprocess.Popen(
            [*shell.split(), "-c", f"exec 7>&1 8<&0 >/dev/null </dev/null; {text}", file],
            stdin=hears, stdout=says, start_new_session=True,
            env=os.environ | {"PYTHON": sys.executable},
            preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
        os.close(says)
        os.close(hears)

    def await_pause(self):
        """Returns the process ID that was said, if any."""
        line = self.said.readline()
        assert line, f"it has ended too early: {self.what}"
        return int(line) if line.strip() else None

    def resume(self):
        self.heard.write("\n")

    def kill(self, number):
        os.killpg(self.process.pid, number)

    def end(self):
        """Waits for all its processes, and returns the shell's status."""
        with contextlib.suppress(BrokenPipeError):
            self.heard.close()
        with self.said:
            self.said.read()
        return self.process.wait(30)


def sync(directory):
    """Also waits for the commits that follow a close."""
    descriptor = os.open(directory, os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)


class File:
    """A znode with a new name, as the mount m1 and the server show it. None: it is not created."""

    def __init__(self, zk, value="old\n"):
        self.zk, self.znode = zk, f"/f{os.getpid()}-{next(numbers)}"
        self.path, self.elsewhere = "m1" + self.znode, "m2" + self.znode
        if value is not None:
            zk.create(self.znode, value.encode())
        sync("m1")

    def stored(self):
        """The value and the version that the server has now."""
        if not self.zk.exists(self.znode):
            return None
        value, stat = self.zk.get(self.znode)
        return value.decode(), stat.version

    def settled(self):
        sync("m1")
        return self.stored()


class Queue:
    def __init__(self, zk):
        self.zk, self.znode = zk, f"/q{os.getpid()}-{next(numbers)}"
        self.path = f"m1{self.znode}/.sequential/job-"
        os.mkdir("m1" + self.znode)

    def settled(self):
        """The value and the version of each job."""
        sync("m1")
        jobs = [self.zk.get(f"{self.znode}/{name}")
                for name in sorted(self.zk.get_children(self.znode))]
        return [(value.decode(), stat.version) for value, stat in jobs]


def expect(expected, actual, what=""):
    assert actual == expected, f"expected {expected!r}, got {actual!r}: {what}"


def error_of(function, *arguments):
    try:
        function(*arguments)
    except OSError as error:
        return errno.errorcode[error.errno]
    return None
