"""leases.py SERVER SERVER SERVER: each argument is a command that takes the path of a zoo.cfg.

A mount holds a lock through one server only, which then loses the other servers. Another mount must
not get the lock during any lease that the first has reported. Each server has its turn.
"""
import os
import sys
import time

from cluster import TIMEOUT, Cluster, lease_of, lock, say, server_severed, wait_for


def try_server(cluster, server):
    holder = cluster.add_client([server])
    waiter = cluster.add_client([each for each in cluster.servers if each is not server])
    granted, mode, ends = waiter.home / "granted", server.mode(), []
    fd = lock(holder.zk / server.name)

    def lease_end():
        now = time.time()
        if lease := lease_of(fd):
            ends.append(now + lease)
        return max(ends, default=0)

    first = wait_for("a lease", lease_end)
    assert first > time.time() + TIMEOUT / 2
    waiter.start("waiter", ["sh", "-c", 'until flock "$0" touch "$1"; do sleep 0.1; done',
                            waiter.zk / server.name, granted])
    wait_for("renewals", lambda: lease_end() > first + 1)
    steady = lease_of(fd)
    with server_severed(server):
        wait_for("the next holder", lambda: lease_end() and granted.exists())
    margin = os.path.getmtime(granted) - max(ends)
    say(f"{server.name}, {mode}: a lease of {steady:.1f} s ended {margin:.1f} s before the grant")
    assert margin > 0
    cluster.settle()


def main():
    cluster = Cluster(False, programs=sys.argv[1:])
    leader = cluster.leader()
    for server in sorted(cluster.servers, key=lambda each: each is leader):
        try_server(cluster, server)


main()
