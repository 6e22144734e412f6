"""holders.py clients|nodes zkrun|flock FAULT...

Three mounts with the default timeout each hold a lock, and must keep it while one server after the
other fails. A FAULT is KIND:VICTIM, as in the tables below.
"""
import sys
import time

from cluster import (TIMEOUT, Cluster, cut_off, frozen, lease_of, lock, read, say, server_killed,
                     server_severed, wait_for)

KINDS = {
    "kill": server_killed,
    "freeze": lambda host: frozen(host.server_pid()),
    "cut": cut_off,
    "sever": server_severed,
}
VICTIMS = {
    "leader": Cluster.leader,
    "follower": lambda cluster: next(s for s in cluster.servers if s.mode() == "follower"),
    "own": lambda cluster: cluster.server_of(cluster.clients[0]),
}


class Holder:
    def __init__(self, host, script):
        self.beats = host.home / "beats"
        script += f'; echo "{host.name} has lost its lock" >>"$JUDGE/verdicts"'
        host.start("holder", ["sh", "-c", script, host.zk / host.name], cwd=host.home)
        wait_for("the lock", self.beats.exists)


class FlockHolder(Holder):
    def __init__(self, host):
        super().__init__(host, 'exec 9>>"$0"; flock 9; '
                         'while now=$(date +%s.%N); flock -n 9; do echo $now >beats; sleep 1; done')

    def confirmed_at(self):
        return float(read(self.beats) or 0)


class ZkrunHolder(Holder):
    """A second lock on the same mount shows the lease that zkrun sees."""
    shortest = TIMEOUT

    def __init__(self, host):
        super().__init__(host, 'zkrun lock "$0" sh -c ": >beats; exec sleep inf"')
        self.fd = lock(host.zk / (host.name + ".probe"))

    def confirmed_at(self):
        now = time.time()
        lease = lease_of(self.fd)
        ZkrunHolder.shortest = min(ZkrunHolder.shortest, lease)
        return now + lease - TIMEOUT


def wait_for_confirmations(holders):
    now = time.time()
    wait_for("confirmed locks", lambda: min(each.confirmed_at() for each in holders) > now)
    return time.time() - now


def main(layout, tool, *faults):
    cluster = Cluster(layout == "nodes")
    holders = [(ZkrunHolder if tool == "zkrun" else FlockHolder)(each) for each in cluster.clients]
    for fault in faults:
        kind, role = fault.split(":")
        victim = VICTIMS[role](cluster)
        count = sum(cluster.server_of(each) is victim for each in cluster.clients)
        say(f"{kind} {victim.name}, the {victim.mode()} with {count} mounts")
        with KINDS[kind](victim):
            say(f"  all locks are confirmed after {wait_for_confirmations(holders):.1f} s")
        cluster.settle()
        wait_for_confirmations(holders)
    if tool == "zkrun":
        say(f"the shortest lease was {ZkrunHolder.shortest:.1f} s")
        # zkrun needs a fifth. A mount that waits as usual for its server has barely that left.
        assert ZkrunHolder.shortest > TIMEOUT / 3


main(*sys.argv[1:])
