"""crowd.py MODE COUNT PORT: COUNT clients on 127.0.0.2 reconnect whenever they are closed.

MODE is "session" (they request one), "silent" (they send no byte) or "handshake" (they send
nothing after TLS). TEST_TLS names their certificate. A line is printed when each has tried once.
"""
import contextlib
import heapq
import os
import random
import resource
import selectors
import socket
import ssl
import struct
import sys
import time

import raw

mode, count, port = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
CONNECT = raw.string(raw.connect_request(timeout_ms=600000))
# This one process would answer thousands of handshakes at once far later than real clients do.
HANDSHAKES_MAX = 100

context = None
if "TEST_TLS" in os.environ and mode != "silent":
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_cert_chain(os.environ["TEST_TLS"])
    # Some systems prefer P-384, which makes the same crowd several times as much work.
    context.set_ecdh_curve("prime256v1")
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
selector = selectors.DefaultSelector()
beginning = set()
due = [0] * count


def advance(client):
    with contextlib.suppress(OSError):
        try:
            if client in beginning:
                if context:
                    client.do_handshake()
                beginning.remove(client)
                if mode == "session":
                    client.send(CONNECT)
            if client.recv(1000):
                return
        except (ssl.SSLWantReadError, BlockingIOError):
            return
    beginning.discard(client)
    selector.unregister(client)
    client.close()
    pause()


def pause():
    heapq.heappush(due, time.monotonic() + 1 + random.random())  # as a Java client does


def connect():
    try:
        client = socket.create_connection(("127.0.0.1", port), 60, ("127.0.0.2", 0))
        # A reset leaves no port in TIME_WAIT.
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        client.setblocking(False)
        if context:
            client = context.wrap_socket(client, do_handshake_on_connect=False)
    except ConnectionResetError:
        pause()
        return
    beginning.add(client)
    selector.register(client, selectors.EVENT_READ)
    advance(client)


resource.setrlimit(resource.RLIMIT_NOFILE, (count + 100, count + 100))
while True:
    while due and due[0] <= time.monotonic() and len(beginning) < HANDSHAKES_MAX:
        heapq.heappop(due)
        connect()
        count -= 1
        if count == 0:
            print("all have tried", flush=True)
    for key, _ in selector.select(0.01):
        advance(key.fileobj)
