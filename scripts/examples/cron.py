#!/usr/bin/env python3
"""Runs backup() once a day on one of the machines, until it returns true.

A machine that is cut off does not stop its job, so two jobs can overlap.
See zkfs-recipes(7).
"""
import sys
import time

from kazoo.client import KazooClient

from app import backup  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

today = time.strftime("%F").encode()
with zk.Lock("/cron/backup"):
    if zk.get("/cron/backup")[0].strip() != today:
        backup() or sys.exit(1)
        zk.set("/cron/backup", today)
