"""The program of an actor: calls.py TOP USER makes the calls that arrive on its standard input.

A path is "/a" below TOP, "./a" below the working directory, or "x/a" below the descriptor in the
slot x. A result is a str only if it is the name of an error.
"""
import contextlib
import errno
import fcntl
import functools
import os
import pickle
import select
import signal
import sys

import trees
from mirror import Inotify, Mirror, checked, libc

AT_FDCWD = -100
RENAME_FLAGS = {"replace": 0, "noreplace": 1, "exchange": 2}
LOCK_KINDS = {"shared": fcntl.LOCK_SH, "exclusive": fcntl.LOCK_EX, "unlock": fcntl.LOCK_UN}
SIZE_MAX = 1 << 20


def open_flags(text):
    return sum(getattr(os, "O_" + name) for name in text.split("|"))


class Calls:
    def __init__(self, top):
        self.top, self.slots, self.mirror = top, {}, None

    def attempt(self, verb, *arguments):
        try:
            return getattr(self, verb)(*arguments)
        except OSError as error:
            return errno.errorcode[error.errno]

    def resolve(self, path):
        base, slash, rest = path.partition("/")
        if base in self.slots:
            return f"/proc/self/fd/{self.slots[base]}/{rest}"
        return {"": self.top, ".": "."}[base] + slash + rest

    @contextlib.contextmanager
    def opened(self, path, flags, mode=0):
        descriptor = os.open(self.resolve(path), open_flags(flags), mode)
        try:
            yield descriptor
        finally:
            os.close(descriptor)

    # ---- by path

    def stat(self, path):
        return trees.entry_of_stat(os.lstat(self.resolve(path)))

    def read(self, path):
        with self.opened(path, "RDONLY") as descriptor:
            return os.read(descriptor, SIZE_MAX)

    def sendfile(self, path):
        """Reads through the kernel's page cache."""
        with (open(checked(libc.memfd_create(b"copy", 0))) as copy,
              self.opened(path, "RDONLY") as source):
            return os.pread(copy.fileno(), os.sendfile(copy.fileno(), source, 0, SIZE_MAX), 0)

    def list(self, path):
        return tuple(trees.names_in(self.resolve(path)))

    def readlink(self, path):
        return os.readlink(self.resolve(path)).encode()

    @functools.cached_property
    def inotify(self):
        return Inotify()

    def watch(self, path):
        self.inotify.watch(self.resolve(path))

    def write(self, path, flags, mode, value):
        with self.opened(path, flags, mode) as descriptor:
            if value:
                os.write(descriptor, value)

    def write_nested(self, path, value):
        """Closes a copy of the descriptor halfway, as a nested redirection does."""
        with self.opened(path, "WRONLY|TRUNC") as descriptor:
            os.write(descriptor, value[:len(value) // 2])
            os.close(os.dup(descriptor))
            os.write(descriptor, value[len(value) // 2:])

    def die_writing(self, path):
        child = os.fork()
        if child == 0:
            try:
                os.write(os.open(self.resolve(path), open_flags("WRONLY|TRUNC")), b"half")
            finally:
                os.kill(os.getpid(), signal.SIGKILL)
        os.waitpid(child, 0)

    def truncate(self, path, size):
        os.truncate(self.resolve(path), size)

    def mkdir(self, path, mode):
        os.mkdir(self.resolve(path), mode)

    def mkfifo(self, path):
        os.mkfifo(self.resolve(path))

    def rmdir(self, path):
        os.rmdir(self.resolve(path))

    def unlink(self, path):
        os.unlink(self.resolve(path))

    def symlink(self, path, target):
        os.symlink(target, self.resolve(path))

    def link(self, source, target):
        os.link(self.resolve(source), self.resolve(target), follow_symlinks=False)

    def rename(self, source, target, how):
        checked(libc.renameat2(AT_FDCWD, self.resolve(source).encode(),
                               AT_FDCWD, self.resolve(target).encode(), RENAME_FLAGS[how]))

    def chmod(self, path, mode):
        os.chmod(self.resolve(path), mode)

    def chown(self, path, uid, gid):
        os.lchown(self.resolve(path), uid, gid)

    def touch(self, path, seconds):
        os.utime(self.resolve(path), (seconds, seconds))

    def mtime(self, path):
        return os.stat(self.resolve(path)).st_mtime

    def run(self, *words):
        """The exit status of a program. Words that begin with a slash are paths."""
        words = [self.resolve(word) if word.startswith("/") else word for word in words]
        child = os.posix_spawnp("env", ["env", "-C", "/", *words], os.environ,
                                file_actions=[(os.POSIX_SPAWN_DUP2, 2, 1)])
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])

    # ---- by slot; the slot "." is the working directory

    def open(self, path, slot, flags):
        if slot == ".":
            os.chdir(self.resolve(path))
        else:
            self.slots[slot] = os.open(self.resolve(path), open_flags(flags))

    def close(self, slot):
        if slot == ".":
            os.chdir("/")
        else:
            os.close(self.slots.pop(slot))

    def locate(self, slot):
        """The present path of what is in the slot, in a list; empty if it was removed."""
        path = os.readlink("/proc/self/" + ("cwd" if slot == "." else f"fd/{self.slots[slot]}"))
        return [] if path.endswith(" (deleted)") else [path.removeprefix(self.top)]

    def fstat(self, slot):
        return trees.entry_of_stat(os.stat(self.slots.get(slot, ".")))

    def entries(self, slot):
        return tuple(trees.names_in(self.slots.get(slot, ".")))

    def pread(self, slot):
        return os.pread(self.slots[slot], SIZE_MAX, 0)

    def pwrite(self, slot, value, offset):
        os.pwrite(self.slots[slot], value, offset)

    def ftruncate(self, slot, size):
        os.ftruncate(self.slots[slot], size)

    def fchmod(self, slot, mode):
        os.fchmod(self.slots[slot], mode)

    def fsync(self, slot):
        os.fsync(self.slots[slot])

    def commit(self, slot, verb, *arguments):
        getattr(self, verb)(slot, *arguments)
        self.fsync(slot)

    def lock(self, slot, function, kind, waits):
        getattr(fcntl, function)(self.slots[slot], LOCK_KINDS[kind] | fcntl.LOCK_NB * (not waits))

    # ---- for races

    def each(self, calls):
        return [self.attempt(*call) for call in calls]

    def repeat(self, calls):
        """Repeats the calls until the next request arrives. Returns each (call, result) once."""
        seen = set()
        while not seen or not select.select([0], [], [], 0)[0]:
            seen.update(zip(calls, self.each(calls)))
        return seen

    def increment(self, path, function):
        """With that lock function, or else by compare-and-set."""
        with self.opened(path, "RDWR") as descriptor:
            if function:
                getattr(fcntl, function)(descriptor, fcntl.LOCK_EX)
            os.pwrite(descriptor, b"%d" % (int(os.read(descriptor, SIZE_MAX)) + 1), 0)

    # ---- for judges

    def sync_top(self):
        """The top stays open, because it can't be opened while its znode is missing."""
        if "top" not in self.slots:
            self.open("", "top", "RDONLY")
        self.fsync("top")

    def tree(self, path):
        return trees.read_tree(self.resolve(path))

    def scan_mirror(self, path):
        self.mirror = self.mirror or Mirror(self.top)
        self.mirror.scan(path)

    def follow_mirror(self):
        return self.mirror.follow()


def main():
    calls, user = Calls(sys.argv[1]), int(sys.argv[2])
    os.setgroups(trees.GROUPS[user])
    os.setgid(trees.GROUPS[user][0])
    os.setuid(user)
    os.umask(0)
    with open(0, "rb", buffering=0) as requests, contextlib.suppress(EOFError):
        while True:
            pickle.dump(calls.attempt(*pickle.load(requests)), sys.stdout.buffer)
            sys.stdout.flush()


if __name__ == "__main__":
    main()
