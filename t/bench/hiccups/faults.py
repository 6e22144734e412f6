"""A fault lasts for a with statement. It raises NotTried unless it is seen to take effect."""
import contextlib
import os
import re
import select
import signal
import socket
import struct
import subprocess
from collections.abc import Iterator
from pathlib import Path

import cluster

from .ensemble import CLIENT_PORT, Ensemble, becomes_true, require


def run(command: str) -> str:
    done = subprocess.run(command.split(), capture_output=True, text=True, check=False)
    require(done.returncode == 0, f"{command}: {done.stderr.strip()}")
    return done.stdout


def add_rules(table: str, hook: str, *rules: str) -> None:
    run(f"nft table ip {table} {{ chain rules {{ type filter hook {hook} priority 0; "
        f"{'; '.join(rules)}; }}; }}")


@contextlib.contextmanager
def paused(ensemble: Ensemble, target: str) -> Iterator[None]:
    pids = [host.server_pid() for host in ensemble.select(target)]
    with contextlib.ExitStack() as stack:
        for pid in pids:
            stack.enter_context(cluster.frozen(pid))
        yield
        require(all("(stopped)" in cluster.read(f"/proc/{pid}/status") for pid in pids),
                "a server did not pause")


@contextlib.contextmanager
def cut_off(ensemble: Ensemble, target: str, *exceptions: str) -> Iterator[None]:
    """The router drops the target's packets. Unlike cluster.cut_off, it also counts them."""
    add_rules("loss", "forward", *(f"{match} counter accept" for match in exceptions),
              *(f"ip {end} {host.address} counter drop"
                for host in ensemble.select(target) for end in ("saddr", "daddr")))
    yield
    counters = run("nft list table ip loss")
    run("nft delete table ip loss")
    require(re.search("packets [1-9].* drop", counters), "no packet was dropped")
    require(not re.search("packets 0 .* accept", counters), "no packet was spared")


def severed(ensemble: Ensemble, target: str) -> contextlib.AbstractContextManager[None]:
    """The target loses the other members, and keeps its clients."""
    return cut_off(ensemble, target, f"tcp sport {CLIENT_PORT}", f"tcp dport {CLIENT_PORT}")


@contextlib.contextmanager
def slow_syncs(ensemble: Ensemble, target: str, delay_ms: int) -> Iterator[None]:
    def exchange(host: cluster.Host, new_delay_ms: int) -> int:
        with open(host.home / "slow-sync", "r+b", buffering=0) as control:
            control.write(struct.pack("q", new_delay_ms))
            return struct.unpack("q", control.read())[0]

    for host in ensemble.select(target):
        exchange(host, delay_ms)
    yield
    counts = [exchange(host, 0) for host in ensemble.select(target)]
    print("delayed syncs:", *counts)
    require(all(counts), "a server's syncs were not delayed")


def cpu_cgroups() -> Path:
    """Return the root of the CPU controller, in version 1 or 2 of control groups."""
    root = Path("/sys/fs/cgroup")
    return root / "cpu" if (root / "cpu/cpu.cfs_quota_us").exists() else root


@contextlib.contextmanager
def cpu_quota(ensemble: Ensemble, target: str) -> Iterator[None]:
    """Each target may use 10 ms of CPU time in each period of 100 ms."""
    is_version_1 = cpu_cgroups().name == "cpu"
    limit, unlimited = ("cpu.cfs_quota_us", "-1") if is_version_1 else ("cpu.max", "max")
    groups = {host: Path(ensemble.setup.cgroup + host.name) for host in ensemble.select(target)}
    for host, group in groups.items():
        group.mkdir()
        (group / "cgroup.procs").write_text(str(host.server_pid()))
        (group / limit).write_text("10000")
    yield
    for group in groups.values():
        (group / limit).write_text(unlimited)
    require(any(re.search("nr_throttled [1-9]", cluster.read(group / "cpu.stat"))
                for group in groups.values()), "no server reached its quota")


@contextlib.contextmanager
def slow_link(ensemble: Ensemble, target: str, mbit_per_s: int) -> Iterator[None]:
    """The other members reach the target through a narrow link with a queue of 100 ms."""
    device = ensemble.members[target].name
    run(f"tc qdisc add dev {device} root handle 1: htb")
    run(f"tc class add dev {device} parent 1: classid 1:1 htb rate {mbit_per_s}mbit")
    run(f"tc qdisc add dev {device} parent 1:1 bfifo limit {mbit_per_s * 12500}")
    add_rules("narrow", "forward",
              f'oif {device} tcp dport != {CLIENT_PORT} meta priority set "1:1"')
    yield
    print(counters := run(f"tc -s class show dev {device}"))
    run(f"tc qdisc del dev {device} root")
    require(re.search("overlimits [1-9]", counters), "the link delayed no packet")


def install_firewall(idle_s: int) -> None:
    """The router forgets idle connections, and silently drops their later packets."""
    add_rules("firewall", "prerouting", "ct state invalid drop")
    for key, value in ("loose", 0), ("be_liberal", 1), ("timeout_established", idle_s):
        Path(f"/proc/sys/net/netfilter/nf_conntrack_tcp_{key}").write_text(str(value))


@contextlib.contextmanager
def forgetting() -> Iterator[None]:
    """The firewall must forget a connection that is idle for the whole statement."""
    cluster.ip("link set lo up")
    with (socket.create_server(("127.0.0.1", 0)) as listener,
          socket.create_connection(listener.getsockname(), 5) as near,
          listener.accept()[0] as far):
        yield
        near.send(b"?")
        require(not select.select([far], [], [], 0.2)[0], "the firewall forgot nothing")


def end_leader(ensemble: Ensemble, number: signal.Signals) -> None:
    require(ensemble.leader.mode() == "leader", "the leader changed too early")
    os.kill(ensemble.leader.server_pid(), number)
    require(becomes_true(lambda: ensemble.leader.zkfsd.poll() is not None), "the leader still runs")
