#!/usr/bin/env python3
"""Calls handle(job) for the jobs in /jobs.

A job that fails is lost, because get() removes it first.
See zkfs-recipes(7).
"""
import time

from kazoo.client import KazooClient

from app import handle  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()

queue = zk.Queue("/jobs")
while True:
    job = queue.get()
    if job is None:
        time.sleep(1)
    else:
        handle(job)
