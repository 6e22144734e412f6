"""Count what a server's loop and its log worker do for each write, from a trace of system calls."""
import collections
import contextlib
import re
import subprocess
import time
from collections.abc import Callable, Iterator

from raw import FastClient, request, set_data

WRITES = 200
PATIENCE_S = 60
# Heartbeats, checkpoints and looks at the disk depend on time, not on writes. A leader stays well
# below these figures.
EACH_SECOND = {"calls": 80, "turns": 30, "timers": 12, "messages": 20, "wakes": 4}
# Some machines have no way to read a clock without a system call.
TRACED = "trace=!/^clock_gettime,?gettimeofday"


def read_text(path: str) -> str:
    with open(path, encoding="ascii") as file:
        return file.read()


def pid_of(member: str) -> int:
    return int(read_text(member + "/pid"))


def logged_zxid(member: str) -> int:
    """replica/store/store_position.h has the format."""
    with open(member + "/data/zkfs-1/last-logged", "rb") as file:
        return int.from_bytes(file.read()[24:32], "big")


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not condition():
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.0005)


def wait_until_logged(members: list[str], zxid: int) -> None:
    """Unlike a four-letter word, this costs the servers nothing."""
    wait_until(lambda: all(logged_zxid(member) >= zxid for member in members))


class Writer(FastClient):
    """A session that has one setData in flight at most."""

    def __init__(self, member: str) -> None:
        super().__init__(int(read_text(member + "/port")), PATIENCE_S)
        self.connect(timeout_ms=600000)
        self.zxid = 0
        self.write()

    def write(self) -> None:
        self.zxid += 1
        self.send_frame(request(1, *set_data(b"/", b"%100d" % self.zxid)))
        reply = self.frame()
        assert reply[12:16] == bytes(4), reply
        self.zxid = int.from_bytes(reply[4:12], "big")


def count(trace: str, pid: int) -> collections.Counter:
    """A call that another thread interrupts has two lines, and only the second has its result."""
    # A server reads its memory's size ten times a second.
    lines = [line.split(None, 1) for line in trace.splitlines() if "/statm" not in line]
    threads = {str(pid)} | {thread for thread, call in lines if "/last-logged>" in call}
    assert len(threads) == 2, threads
    patterns = {
        "calls": r"\w+\(",
        "turns": r"epoll_p?wait\(",
        "timers": r"timerfd_settime\(|(<\.\.\. )?epoll_p?wait\b.* = 0$",
        "messages": r"(writev?|sendmsg|sendto)\(\d+<(socket|TCP)",
        "wakes": r"futex\w*\(\w+, FUTEX_WAKE|write\(\d+<anon_inode:\[eventfd\]",
    }
    return collections.Counter(name for thread, call in lines if thread in threads
                               for name, pattern in patterns.items() if re.match(pattern, call))


@contextlib.contextmanager
def at_most(member: str, **limits: float) -> Iterator[None]:
    """The block makes WRITES writes, and each may cost the member so much on average.

    calls     system calls
    turns     times that the loop waits for events
    timers    turns that no event begins, and timers that are set by a system call
    messages  writes to sockets
    wakes     times that one thread wakes another
    """
    path, pid = member + "/trace", pid_of(member)
    began = time.monotonic()
    with subprocess.Popen(["strace", "-f", "-y", "-o", path, "-e", TRACED, "-p", str(pid)],
                          stderr=subprocess.PIPE) as tracer:
        try:
            assert b"attached" in tracer.stderr.readline()
            yield
        finally:
            tracer.terminate()
            tracer.communicate()
    seconds = time.monotonic() - began
    counts = count(read_text(path), pid)
    print("member %s, %.1f s:" % (member, seconds),
          ", ".join("%.2f %s" % (counts[name] / WRITES, name) for name in EACH_SECOND))
    assert min(counts["messages"], counts["turns"]) >= WRITES / 2, "the trace lacks the writes"
    for name, limit in limits.items():
        assert counts[name] <= limit * WRITES + EACH_SECOND[name] * seconds, name
