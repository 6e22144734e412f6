#!/usr/bin/env python3
"""Lists this machine in /web while healthy() returns true.

See zkfs-recipes(7).
"""
import socket
import time

from kazoo.client import KazooClient

from app import healthy  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

party = zk.Party("/web", socket.gethostname() + ":8080")
while True:
    if not healthy():
        party.leave()
    elif not zk.exists(party.create_path):
        party.join()
    time.sleep(1)
