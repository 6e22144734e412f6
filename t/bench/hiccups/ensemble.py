"""The servers of one trial run on the hosts of t/lib/cluster.py."""
import contextlib
import os
import re
import socket
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import cluster

CLIENT_PORT = 2181
LAG_MAX_S = 0.5  # A trial has no result if a busy machine delays it by so much.


class NotTried(Exception):
    """The trial has no result, because its setup failed or its event had no effect."""


def require(condition: object, complaint: str) -> None:
    if not condition:
        raise NotTried(complaint)


def becomes_true(condition: Callable[[], object], seconds: float = 60) -> bool:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            return False
        time.sleep(0.1)
    return True


def count_lease_closes(host: cluster.Host) -> int:
    """Return 0 for a member that is down, or has no leases."""
    with (contextlib.suppress(OSError),
          socket.create_connection((host.address, CLIENT_PORT), 5) as server):
        server.sendall(b"mntr")
        if found := re.search(r"lease_closed_connections\t(\d+)", server.makefile().read()):
            return int(found[1])
    return 0


@dataclass
class Setup:
    """A trial gets these settings from the process that starts it."""
    command: list[str]  # The path of zoo.cfg is appended to it.
    config: list[str]
    slow_sync: str  # the library
    start_lock: str  # The trial holds this file's lock while it starts its processes.
    cgroup: str  # The names of the trial's control groups begin with this path.
    has_mounts: bool


class Ensemble:
    """A member is known by its role before the event: leader, follower, other or observer."""

    def __init__(self, setup: Setup, has_observer: bool) -> None:
        Path("/proc/sys/net/ipv4/ip_forward").write_text("1")
        self.setup = setup
        self.host_count = 0
        hosts = [self.add_host() for _ in range(3 + has_observer)]
        lines = ["maxClientCnxns=0", "4lw.commands.whitelist=srvr,mntr", *setup.config]
        lines += [f"server.4={host.address}:2888:3888:observer;{CLIENT_PORT}" for host in hosts[3:]]
        for host in reversed(hosts):
            self.start(host, lines)
        modes = ["follower", "follower", "leader", "observer"][:len(hosts)]
        require(becomes_true(lambda: sorted(host.mode() for host in hosts) == modes),
                "the ensemble did not start")
        self.members = dict(zip(("follower", "other", "leader", "observer"),
                                sorted(hosts, key=cluster.Host.mode)))
        self.leader = self.members["leader"]

    def add_host(self) -> cluster.Host:
        self.host_count += 1
        return cluster.Host(self.host_count)

    def start(self, host: cluster.Host, lines: list[str]) -> None:
        host.configure_server("")
        with open(host.home / "zoo.cfg", "a") as config:
            print(*lines, sep="\n", file=config)
        (host.home / "slow-sync").write_bytes(bytes(16))
        host.zkfsd = host.start("server", [*self.setup.command, host.home / "zoo.cfg"], env=dict(
            os.environ, LD_PRELOAD=self.setup.slow_sync, SLOW_SYNC=host.home / "slow-sync"))

    def select(self, target: str) -> list[cluster.Host]:
        """The target is a role, or "all"."""
        return [host for role, host in self.members.items() if target in (role, "all")]
