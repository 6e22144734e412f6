"""leak.py PORTS KINDS [COMMAND...]: clients leak through every port until each is refused.

PORTS and KINDS are separated by commas. The clients write below /leak. COMMAND runs afterwards,
while their sessions are still open, and gives the exit status.
"""
import concurrent.futures
import itertools
import os
import socket
import struct
import subprocess
import sys
import threading

from raw import (CLOSE, PING, Client, create, multi, multi_header, request, string, watch_missing)

OUT_OF_MEMORY = -1
EPHEMERAL, SEQUENTIAL = 1, 2
WINDOW = 40
CUT_OFF = (OSError, EOFError)
idle = []


def connect(port, timeout_ms=60000):
    client = Client(port, patience_s=120)
    client.connect(timeout_ms=timeout_ms)
    return client


def fits(client, operations):
    """Send multis without waiting, and return whether all have succeeded."""
    frames = [string(request(xid, *operation)) for xid, operation in enumerate(operations, 1)]
    sender = threading.Thread(target=client.send, args=(b"".join(frames),))
    sender.start()
    replies = [client.frame() for _ in frames]
    sender.join()
    failed = [reply for reply in replies if reply[16:20] != multi_header(1, False, 0)[:4]]
    assert all(reply.startswith(multi_header(-1, False, OUT_OF_MEMORY), 16) for reply in failed)
    return not failed


def repeat(port, batch):
    """Use a new session for each batch. An overloaded member may disconnect its clients.

    On a slow disk, a whole batch can be in progress at once and exceed the memory for clients
    at every attempt. So the batches shrink after many failures.
    """
    for failure_count in range(600):
        try:
            while True:
                client = connect(port)
                operations = batch()
                count = max(len(operations) >> failure_count // 100, 1)
                has_fit = fits(client, operations[:count])
                idle.append(client)
                if not has_fit:
                    return
        except CUT_OFF:
            threading.Event().wait(0.1)
    raise TimeoutError("the server on port %d does not serve" % port)


def child(data=b"", flags=0, **options):
    return create(b"/leak/n", data, SEQUENTIAL | flags, **options)


def leak_znodes(port):
    repeat(port, lambda: [multi([child()] * 1000)] * WINDOW)


def leak_values(port):
    repeat(port, lambda: [multi([child(os.urandom(1000000))])] * WINDOW)


def leak_kilobytes(port):
    repeat(port, lambda: [multi([child(os.urandom(1000))])] * 10000)


def leak_ephemerals(port):
    repeat(port, lambda: [multi([child(flags=EPHEMERAL)] * 1000)] * WINDOW)


def leak_acls(port):
    def unique():
        return child(entries=[(31, b"world", b"anyone"),
                              (1, b"digest", b"user:" + os.urandom(1000).hex().encode())])
    repeat(port, lambda: [multi(unique() for _ in range(100)) for _ in range(WINDOW)])


def leak_watches(port):
    try:
        client = connect(port)
        for first in itertools.count(0, 10000):
            paths = [b"/missing/%d" % at for at in range(first, first + 10000)]
            client.send_frame(request(-8, *watch_missing(paths)))
            client.frame()
    except (ConnectionError, EOFError):
        pass


def leak_sessions(port):
    """Abandon each session, with a reset that leaves no socket behind."""
    try:
        for _ in range(6000):
            client = connect(port, timeout_ms=20000)
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.close()
    except (ConnectionError, EOFError):
        pass


def tell_idle(xid, opcode):
    for client in list(idle):
        try:
            client.send_frame(request(xid, opcode))
        except OSError:
            pass


def main():
    ports = [int(port) for port in sys.argv[1].split(",")]
    jobs = list(itertools.product(sys.argv[2].split(","), ports))
    with concurrent.futures.ThreadPoolExecutor(len(jobs)) as pool:
        leaks = [pool.submit(globals()["leak_" + kind], port) for kind, port in jobs]
        while concurrent.futures.wait(leaks, timeout=5).not_done:
            tell_idle(-2, PING)
    for leak in leaks:
        leak.result()
    status = subprocess.call(sys.argv[3:] or ["true"])
    tell_idle(1, CLOSE)
    sys.exit(status)


main()
