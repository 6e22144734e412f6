"""Gives this process its own mounts and its own network, which has only loopback."""
import subprocess
from pathlib import Path

from mirror import checked, libc

CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000


def isolate():
    checked(libc.unshare(CLONE_NEWNS | CLONE_NEWNET))
    subprocess.run(["mount", "--make-rprivate", "/"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    # A copy of somebody else's mount would keep its zkfs running after the umount.
    for line in Path("/proc/self/mounts").read_bytes().splitlines():
        _, point, kind, *_ = line.split()
        if kind == b"fuse.zkfs":
            subprocess.run(["umount", "-cnl", point.decode("unicode_escape").encode("latin-1")],
                           stderr=subprocess.DEVNULL)
