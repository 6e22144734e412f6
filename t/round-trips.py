#!/usr/bin/python3
"""A TCP proxy that counts the serial round trips of a ZooKeeper client.

round-trips.py PORT TARGET_PORT FILE: forwards 127.0.0.1:PORT. It holds a connection's
requests until the client falls silent, and forwards them together: that is one round trip, and one
byte appended to FILE. Pings alone do not count.
"""
import contextlib
import select
import socket
import struct
import sys
import threading

SILENCE = 0.01
PING = struct.pack(">iii", 8, -2, 11)


def relay(near, far, tally):
    held = b""
    while True:
        ready, _, _ = select.select([near, far], [], [], SILENCE if held else None)
        if not ready:
            if held.replace(PING, b""):
                tally.write(b".")
            far.sendall(held)
            held = b""
        for side in ready:
            data = side.recv(1 << 16)
            if not data:
                return
            if side is near:
                held += data
            else:
                near.sendall(data)


def serve(near, far, tally):
    with near, far, contextlib.suppress(OSError):
        relay(near, far, tally)


def main():
    port, target = map(int, sys.argv[1:3])
    listener = socket.create_server(("127.0.0.1", port))
    with open(sys.argv[3], "ab", buffering=0) as tally:
        while True:
            near, _ = listener.accept()
            far = socket.create_connection(("127.0.0.1", target))
            for side in near, far:
                side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            threading.Thread(target=serve, args=(near, far, tally), daemon=True).start()


main()
