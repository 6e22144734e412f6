#!/usr/bin/env python3
"""Runs lead() on one machine at a time, and exits if the connection is lost.

See zkfs-recipes(7).
"""
import os
import socket
import threading

from kazoo.client import KazooClient

from app import lead  # your own code

zk = KazooClient("zk1:2181,zk2:2181,zk3:2181")
zk.start()


def exit_unless_connected(session=zk.client_id):
    if zk.client_id != session:
        os._exit(1)


# Allow half a second to move to another server.
zk.add_listener(lambda state: threading.Timer(0.5, exit_unless_connected).start())
zk.Election("/app/leader", socket.gethostname()).run(lead)
