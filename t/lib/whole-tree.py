#!/usr/bin/env python3
"""What a server must still have after its data went somewhere else.

usage: whole-tree.py make HOST:PORT COUNT     znodes of every kind, and about COUNT plain ones
       whole-tree.py show HOST:PORT           each znode: data, Stat and ACL, a line each, sorted
       whole-tree.py hold HOST:PORT FILE      a session with ephemerals: says "holds"; when FILE
                                              appears, that they are still its own, by its id
"""
import logging
import os
import sys
import time

from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, make_acl, make_digest_acl

from zk_run import create_special

logging.basicConfig(level=logging.CRITICAL)

OPEN = OPEN_ACL_UNSAFE
OWN = [make_digest_acl("ann", "secret", all=True)]
LISTED = [make_acl("world", "anyone", read=True), make_digest_acl("ann", "secret", all=True)]
BATCH = 1000


def connect(hosts, timeout=10):
    # The client looks for the server more often than a session may be away.
    zk = KazooClient(hosts=hosts, timeout=timeout, connection_retry={
        "max_tries": -1, "delay": 0.1, "max_delay": 1})
    zk.start(timeout=15)
    zk.add_auth("digest", "ann:secret")
    return zk


def make(hosts, count):
    zk = connect(hosts)
    zk.create("/null", None)
    zk.create("/empty", b"")
    zk.create("/gr\u00fc\u00df/\u4e2d", b"\0\xff" * 300, makepath=True)
    zk.create("/own", b"ann's", acl=OWN)
    zk.create("/own/listed", b"", acl=LISTED)
    zk.create("/changed", b"1")
    for value in b"2", b"33", None:
        zk.set("/changed", value)
    zk.set_acls("/changed", LISTED)
    zk.create("/gone/child", makepath=True)
    zk.delete("/gone/child")
    for _ in range(3):
        zk.create("/gone/number-", sequence=True)
    create_special(zk, 19, 4, "/container")
    create_special(zk, 21, 5, "/ttl", 3600 * 1000)
    create_special(zk, 21, 6, "/ttl-", 7200 * 1000)
    zk.create("/zookeeper/quota/gone", makepath=True)
    zk.create("/zookeeper/quota/gone/zookeeper_limits", b"count=1000,bytes=-1")
    zk.create("/zookeeper/quota/gone/zookeeper_stats", b"count=4,bytes=0")
    transaction = zk.transaction()
    transaction.create("/together", b"")
    transaction.create("/together/a", b"a")
    transaction.set_data("/empty", b"")
    transaction.commit()
    zk.ensure_path("/many")
    pending = []
    for i in range(count):
        parent = "/many/%03d" % (i // BATCH)
        if i % BATCH == 0:
            pending.append(zk.create_async(parent, b""))
        pending.append(zk.create_async("%s/%d" % (parent, i), b"value %d" % i))
        if len(pending) > BATCH:
            [result.get(30) for result in pending]
            pending = []
    [result.get(30) for result in pending]
    zk.stop()


def show(hosts):
    zk = connect(hosts)
    lines = []
    paths = ["/"]
    while paths:
        some, paths = paths[:BATCH], paths[BATCH:]
        asked = [(path, zk.get_async(path), zk.get_acls_async(path), zk.get_children_async(path))
                 for path in some]
        for path, got, acls, children in asked:
            data, stat = got.get(30)
            if path == "/zookeeper/config":
                stat = stat._replace(mtime=0)  # each server sets it when it starts
            lines.append("%s %r %r %r" % (path, data, tuple(stat), acls.get(30)[0]))
            paths += [path.rstrip("/") + "/" + name for name in children.get(30)]
    print("\n".join(sorted(lines)))
    zk.stop()


def hold(hosts, file):
    # A standalone Apache server that is starting may neither answer a connection nor close it.
    # kazoo waits for an answer as long as the session lasts, divided by the number of hosts.
    zk = connect(hosts if "," in hosts else ",".join([hosts] * 3), timeout=30)
    session = zk.client_id[0]
    for name in "/held", "/own/held":
        zk.create(name, b"", ephemeral=True)
    print("holds", flush=True)
    while not os.path.exists(file):
        time.sleep(0.02)
    for name in "/held", "/own/held":
        assert zk.retry(zk.exists, name).ephemeralOwner == session
    assert zk.client_id[0] == session
    zk.create("/held-%x" % session, b"", ephemeral=True)
    zk.stop()
    zk.close()
    print("held", flush=True)


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit(__doc__)
    {"make": lambda hosts, count: make(hosts, int(count)), "show": show, "hold": hold}[sys.argv[1]](
        *sys.argv[2:])
