#!/usr/bin/env python3
"""Adds standard input to the queue /jobs.

See zkfs-recipes(7).
"""
import sys

from kazoo.client import KazooClient

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

zk.Queue("/jobs").put(sys.stdin.buffer.read())
