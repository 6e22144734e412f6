#!/usr/bin/env python3
"""Waits until /app/barrier is removed.

See zkfs-recipes(7).
"""
from kazoo.client import KazooClient

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

# Create the barrier with create(), and remove it with remove().
barrier = zk.Barrier("/app/barrier")
while not zk.retry(barrier.wait, 60):
    pass
