#!/usr/bin/env python3
"""Installs each version of /config/web that check(file) accepts, and calls reload().

The program exits if reload() returns false, so that its restart repeats the reload.
See zkfs-recipes(7).
"""
import os
import signal

from kazoo.client import KazooClient

from app import check, reload  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()


@zk.DataWatch("/config/web")
def changed(data, stat):
    if data:
        with open("web.new", "wb") as file:
            file.write(data)
        if check("web.new"):
            os.replace("web.new", "web.conf")
            if not reload():
                os._exit(1)


signal.pause()
