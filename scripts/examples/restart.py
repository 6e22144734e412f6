#!/usr/bin/env python3
"""Calls restart() on one machine at a time, and waits until healthy() returns true.

See zkfs-recipes(7).
"""
import socket
import sys
import time

from kazoo.client import KazooClient

from app import healthy, restart  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

me = socket.gethostname()
with zk.Lock("/app/restart"):
    last = zk.get("/app/restart")[0].decode().strip()
    if last not in ("", me):
        sys.exit(last + " has not come back")
    zk.set("/app/restart", me.encode())
    restart()
    while not healthy():
        time.sleep(1)
    zk.set("/app/restart", b"")
