#!/usr/bin/env python3
"""Prints the services in /web.

See zkfs-recipes(7).
"""
from kazoo.client import KazooClient

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

print(*zk.Party("/web"), sep="\n")
