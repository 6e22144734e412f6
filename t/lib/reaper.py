"""reaper.py FILE COMMAND...: runs COMMAND, and notes in FILE each daemon of ours that crashes.

A daemon has no parent in the test and no standard error, so nothing else would see its crash.
"""
import contextlib
import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36
CRASHES = signal.SIGABRT, signal.SIGSEGV, signal.SIGBUS, signal.SIGILL, signal.SIGFPE


def reap(report: str) -> tuple[int, int]:
    """Waits for the next process to end, and returns its pid and its status as a shell would."""
    pid = os.waitid(os.P_ALL, 0, os.WEXITED | os.WNOWAIT).si_pid
    with open(f"/proc/{pid}/comm", errors="replace") as file:
        name = file.read().strip()
    code = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    if -code in CRASHES and "zk" in name:
        with open(report, "a") as file:
            print(f"{name}, process {pid}: {signal.strsignal(-code)}", file=file)
    return pid, code if code >= 0 else 128 - code


def hang_up(*_: object) -> None:
    """Passes the signal of the script's deadline on to its processes in other process groups."""
    mark = b"TEST_STATE=" + os.environb[b"TEST_STATE"]
    for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/environ", "rb") as file:
            if mark in file.read().split(b"\0") and os.getpgid(pid) != os.getpgrp():
                os.kill(pid, signal.SIGHUP)


def main(report: str, *command: str) -> int:
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("reaper.py: the kernel refuses PR_SET_CHILD_SUBREAPER")
    signal.signal(signal.SIGHUP, hang_up)
    child = os.posix_spawnp(command[0], command, os.environ,
                            setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
    while True:
        pid, status = reap(report)
        if pid == child:
            return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
