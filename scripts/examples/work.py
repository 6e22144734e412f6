#!/usr/bin/env python3
"""Calls handle(job) for each job in /jobs, on one of the machines, until it returns true.

A job returns to the queue if its handler or its machine fails. After three attempts, it goes to
/failed. A machine that is cut off does not stop its handler, so two attempts can overlap.
See zkfs-recipes(7).
"""
import contextlib
import socket
import time

from kazoo.client import KazooClient
from kazoo.exceptions import NodeExistsError, NoNodeError

from app import handle  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()


def move(job: str, to: str) -> bool:
    """Return False if another worker was faster."""
    try:
        transaction = zk.transaction()
        transaction.delete(job)
        transaction.create(to, zk.get(job)[0], zk.get_acls(job)[0])
        deleted, created = transaction.commit()
    except NoNodeError:
        return False
    if isinstance(deleted, NoNodeError):
        return False
    if created != to:
        raise RuntimeError(f"cannot move {job}: {deleted!r}, {created!r}")
    return True


def return_abandoned(taken: str) -> None:
    """The jobs of a machine are abandoned unless its directory is locked."""
    lock = zk.Lock(taken + ".lock")
    if zk.get_children(taken) and lock.acquire(blocking=False):
        for name in zk.get_children(taken):
            move(f"{taken}/{name}", ("/failed/" if name.endswith("+++") else "/jobs/") + name)
        lock.release()


mine = "/taken/" + socket.gethostname()
with contextlib.suppress(NodeExistsError):
    zk.create(mine, None)
while True:
    for name in zk.get_children("/taken"):
        if not name.endswith(".lock"):
            return_abandoned("/taken/" + name)
    for name in sorted(zk.get_children("/jobs")):
        job = f"{mine}/{name}+"  # each attempt adds a + to the name
        with zk.Lock(mine + ".lock"):
            if move("/jobs/" + name, job) and handle(zk.get(job)[0]):
                zk.delete(job)
    time.sleep(1)
