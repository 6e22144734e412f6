"""Writes that the server refuses. For `zk run`, which passes its client."""
import ctypes
import itertools
import os
import subprocess
import sys
import time

from kazoo.security import make_acl
from writers import SHELLS, expect, sync

# A cause of this age must reach the writer. The wait is the claim, so it is no condition.
AGE_S = 0.3
LINE = "x" * 2999 + "\n"
# $0 is the file, and $1 a file that holds LINE.
WAYS = [f'echo {LINE[:-1]} >"$0"', 'cat "$1" >"$0"', 'tee <"$1" >"$0"', 'tee "$0" <"$1"',
        'cp "$1" "$0"', '"$PYTHON" -Sc "print(\'x\' * 2999)" >"$0"']
APPENDS = [f'echo {LINE[:-1]} >>"$0"', 'cat "$1" >>"$0"']
OPEN = [make_acl("world", "anyone", all=True)]
READ_ONLY = [make_acl("world", "anyone", read=True, admin=True)]
numbers = itertools.count()


def stored(zk, znode):
    zk.sync(znode)
    return (zk.get(znode)[0] or b"").decode() if zk.exists(znode) else None


def new_dir(zk, mount="m1"):
    """A directory with the file f, which the mount has just written."""
    znode = f"/d{os.getpid()}-{next(numbers)}"
    os.mkdir(mount + znode)
    for _ in range(2):
        write(f"{mount}{znode}/f", "old\n")
    return znode


def write(path, text):
    with open(path, "w") as file:
        file.write(text)


def set_quota(zk, znode, count=-1, size=-1, acl=None):
    limits = f"count=-1,bytes=-1=;byteHardLimit={size};countHardLimit={count}".encode()
    path = f"/zookeeper/quota{znode}/zookeeper_"
    if zk.exists(path + "limits"):
        zk.set(path + "limits", limits)
        return
    zk.ensure_path(f"/zookeeper/quota{znode}")
    zk.create(path + "limits", limits, acl=acl)
    zk.create(path + "stats", b"count=0,bytes=0", acl=acl)


def start(shell, way, path):
    """A shell that runs the command as soon as it gets a line."""
    if not os.path.exists("line"):
        write("line", LINE)
    return subprocess.Popen([*shell.split(), "-c", f"read -r go; {way}; exit $?", path, "line"],
                            stdin=subprocess.PIPE, stdout=subprocess.DEVNULL,
                            stderr=subprocess.DEVNULL, env=os.environ | {"PYTHON": sys.executable})


def all_fail(zk, cause, name="f", ways=WAYS + APPENDS, mount="m1"):
    """Each shell writes in each way, right after a success and a cause(directory) AGE_S ago."""
    for way in ways:
        dirs = [new_dir(zk, mount) for _ in SHELLS]
        shells = [start(shell, way, f"{mount}{at}/{name}") for shell, at in zip(SHELLS, dirs)]
        for at in dirs:
            cause(at)
        time.sleep(AGE_S)
        for shell, process, at in zip(SHELLS, shells, dirs):
            what = f"{shell}: {way[:12]}...{way[-12:]}"
            process.communicate(b"\n", 30)
            assert process.returncode != 0, f"status 0: {what}"
        sync(mount)
        for at in dirs:
            value = stored(zk, f"{at}/{name}")
            # As on a disk, the open of cp or of an append may have made an empty file.
            if name == "f" or value != "" or not (way.startswith("cp") or way in APPENDS):
                expect("old\n" if name == "f" else None, value, what)


def copy_range(source, target, size):
    """Not every build of Python has os.copy_file_range."""
    libc = ctypes.CDLL(None, use_errno=True)
    if libc.copy_file_range(source, None, target, None, ctypes.c_size_t(size), 0) < 0:
        raise OSError(ctypes.get_errno(), "copy_file_range")


def transactions(zk, action):
    """How many transactions the action causes."""
    zk.ensure_path("/clock")
    before = zk.set("/clock", b"").mzxid
    action()
    return zk.set("/clock", b"").mzxid - before - 1


def write_in_pieces(path, count, size):
    """Returns how many bytes were accepted, and the error of the write that was not."""
    descriptor, done = os.open(path, os.O_WRONLY | os.O_TRUNC), 0
    try:
        for _ in range(count):
            done += os.write(descriptor, bytes(size))
    except OSError as error:
        return done, error.errno
    finally:
        os.close(descriptor)
    return done, None
