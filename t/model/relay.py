#!/usr/bin/env -S python3 -B
"""A relay between one client and its servers that loses the frames it is told to lose.

A fault hits one request, and then breaks that connection:

    request   the request never reaches the server
    reply     the server answers it, and the reply is lost
    cut       the server gets it, and the connection breaks at once
    late      it reaches the old server only after the client has moved on

relay.py SEED MEAN PORT...: prints the connect string for the servers on these loopback ports, and
hits one of MEAN requests until SIGTERM. Then it prints how many changes each kind of fault hit.
With a MEAN of 0, signals direct it, and each is confirmed by a line:

    USR1      the reply to the next change is lost, and new connections are refused ("closed")
    USR2      connections are accepted again
    HUP       prints the opcodes of the requests since the last HUP
"""
import collections
import contextlib
import random
import signal
import socket
import struct
import sys
import threading
import weakref
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "lib"))
from proxy import dial, frames, hang_up, listen, spawn  # noqa: E402

KINDS = ("request", "reply", "cut", "late")
CHANGES = {1, 2, 5, 7, 14, 15, 19, 21, 503, 10020}
PING = 11

# It hits the request after `skip` others. A late one is delivered after `delay` further replies.
Fault = collections.namedtuple("Fault", "skip kind delay")


def random_faults(rng, skip_max):
    """One fault, and sometimes one or two more while the client recovers from it."""
    skips = [skip_max] + [6] * rng.choice((0, 0, 0, 1, 2))
    return [Fault(rng.randrange(skip), rng.choice(KINDS), rng.randrange(5)) for skip in skips]


class Link:
    """One connection of the client, and the one to the server that stands for it."""

    def __init__(self, relay, near, far):
        self.relay, self.near, self.far = relay, near, far
        self.lost_xid = None  # the connection breaks instead of passing on this reply
        spawn(self.pass_requests)
        spawn(self.pass_replies)

    def pass_requests(self):
        try:
            for frame in frames(self.near):
                self.relay.on_request()
                fault = self.relay.fault_for(frame) if self.lost_xid is None else None
                kind = fault and fault.kind
                if kind == "late":
                    self.relay.hold(self.far, frame, fault.delay)
                    hang_up(self.near)
                    return
                if kind in ("reply", "cut"):
                    self.lost_xid = frame[4:8]
                if kind != "request":
                    self.far.sendall(frame)
                if kind in ("request", "cut"):
                    break
        except OSError:
            pass
        hang_up(self.near, self.far)

    def pass_replies(self):
        try:
            for at, frame in enumerate(frames(self.far)):
                self.relay.on_reply(frame, at == 0)
                if frame[4:8] == self.lost_xid:
                    if self.relay.is_closed:
                        print("closed", flush=True)
                    break
                self.near.sendall(frame)
                self.relay.count_reply()
        except OSError:
            pass
        self.relay.on_end()
        hang_up(self.near)


class Relay:
    def __init__(self, ports, more_faults=list):
        """more_faults() is called whenever the plan is used up."""
        self.lock = threading.Lock()
        self.faults, self.more_faults = [], more_faults
        self.held = []  # [replies to wait for, connection, frame]
        self.is_armed = self.is_closed = False
        self.opcodes = collections.deque(maxlen=100)
        self.hits = collections.Counter()  # by kind, of changes
        self.admission = threading.Lock()  # held while a connection becomes a link
        self.links = weakref.WeakSet()
        self.listeners = [listen() for _ in ports]
        self.address = ",".join("127.0.0.1:%d" % one.getsockname()[1] for one in self.listeners)
        for listener, port in zip(self.listeners, ports):
            spawn(self.accept, listener, port)

    def accept(self, listener, port):
        with listener, contextlib.suppress(OSError):  # until the listener is shut down
            while True:
                self.admit(listener.accept()[0], port)

    def admit(self, near, port):
        with self.admission:
            if self.is_closed:
                near.close()
            elif far := dial(near, port):
                self.links.add(Link(self, near, far))

    def on_request(self):
        """A subclass can delay each request here."""

    def on_reply(self, frame, is_greeting):
        """A subclass can read or delay each reply here. The greeting is a server's first."""

    def on_end(self):
        """A subclass can delay the news that a server has closed its connection."""

    def plan(self, faults):
        with self.lock:
            self.faults = list(faults)

    def fault_for(self, frame):
        xid, opcode = struct.unpack(">ii", frame[4:12])
        is_change = xid != 0 and opcode in CHANGES
        if xid != 0 and opcode == PING:
            return None
        with self.lock:
            self.opcodes.append(opcode)
            if self.is_armed and is_change:
                self.is_armed, self.is_closed = False, True
                self.faults = [Fault(0, "reply", 0)]
            self.faults = self.faults or self.more_faults()
            if not self.faults:
                return None
            fault = self.faults.pop(0)
            if fault.skip > 0:
                self.faults.insert(0, fault._replace(skip=fault.skip - 1))
                return None
            self.hits[fault.kind] += is_change
            return fault

    def hold(self, connection, frame, delay):
        with self.lock:
            self.held.append([delay, connection, frame])

    def count_reply(self):
        with self.lock:
            due = [one for one in self.held if one[0] == 0]
            self.held = [[delay - 1, *rest] for delay, *rest in self.held if delay > 0]
        for _, connection, frame in due:
            try:
                connection.sendall(frame)
                connection.shutdown(socket.SHUT_WR)
            except OSError:
                pass  # the server has closed the old connection


def main():
    seed, mean, *ports = map(int, sys.argv[1:])
    rng = random.Random(seed)

    def more_faults():
        # The client gets something done between two plans: six losses in a row would fail a write.
        first, *rest = random_faults(rng, 2 * mean - 20)
        return [first._replace(skip=first.skip + 10), *rest[:1]]

    signals = [signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2, signal.SIGHUP]
    signal.pthread_sigmask(signal.SIG_BLOCK, signals)
    relay = Relay(ports, more_faults if mean else list)
    print(relay.address, flush=True)
    while (number := signal.sigwait(signals)) != signal.SIGTERM:
        with relay.lock:
            if number == signal.SIGHUP:
                print("opcodes", *relay.opcodes, flush=True)
                relay.opcodes.clear()
            else:
                relay.is_armed, relay.is_closed = number == signal.SIGUSR1, False
                print("armed" if relay.is_armed else "open", flush=True)
    print(*("%s %d" % (kind, relay.hits[kind]) for kind in KINDS), sep="\n")


if __name__ == "__main__":
    main()
