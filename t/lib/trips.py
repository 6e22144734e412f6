#!/usr/bin/env python3
"""A TCP proxy that counts the serial round trips of a ZooKeeper client, or delays them.

trips.py PORT TARGET_PORT DIR [DELAY_MS]: forwards 127.0.0.1:PORT.

The count uses no clock, so it is the same on a loaded machine. While the proxy counts, it holds
the server's replies until every request has its reply and all processes on the client's side are
asleep. Then it delivers them together: that is one round trip. The count is therefore the time
that a command would take if a round trip took 1 and everything else 0. Pings do not count.

The proxy makes the FIFOs DIR/orders and DIR/answers, and answers each line of the first with
lines in the second:

  count PID [OTHER...]  "counting" once the connection is idle, and "TRIPS REQUESTS" once process
                        PID has ended. PID, OTHER (the mount) and their descendants are the client's
                        side. REQUESTS includes those that PID did not wait for.
  hold                  "holding": nothing reaches the client until the next order, not even events.
  release               "released"

With DELAY_MS, each round trip takes that much longer, half in each direction.
"""
import collections
import os
import re
import select
import socket
import struct
import sys
import time

XID_EVENT = -1
XID_PING = -2
FRAME_MAX = 1 << 26  # a larger length is a four-letter word
POLL_S = 0.0003
# Where the kernel waits for a disk. Such a thread goes on without the proxy.
DISK_WAIT = re.compile(
    "jbd2|transaction|ext4|xfs|xlog|btrfs|buffer|blk_|rq_qos|writeback|dirty|write_access")


def read_proc(path):
    """The file's text; empty if the process has ended."""
    try:
        with open(path, encoding="ascii", errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def state_of(task):
    return read_proc(task + "/stat").rpartition(") ")[2][:1] or "X"


def is_working(task):
    state = state_of(task)
    return state == "R" or (state == "D" and bool(DISK_WAIT.search(read_proc(task + "/wchan"))))


def sleepers(pids):
    """How often each thread of pids and their descendants has run; None if one is working."""
    runs = {}
    pids = list(pids)
    while pids:
        base = "/proc/%s/task/" % pids.pop()
        try:
            tasks = [base + tid for tid in os.listdir(base)]
        except OSError:
            continue
        for task in tasks:
            if is_working(task):
                return None
            runs[task] = read_proc(task + "/schedstat")
            pids += read_proc(task + "/children").split()
    return runs


def all_asleep(pids):
    """One look is not enough: a thread may wake one that was seen asleep, and then sleep."""
    first = sleepers(pids)
    return first is not None and first == sleepers(pids)


class Direction:
    """The bytes on their way from one socket to another."""

    def __init__(self, source, sink):
        self.source, self.sink = source, sink
        self.partial = bytearray()
        self.greeted = False
        self.frames = 0  # requests or replies, without pings and events
        self.held = bytearray()
        self.holds_reply = False
        self.delayed = collections.deque()  # (when it is due, bytes)
        self.output = bytearray()

    def receive(self):
        """False at the end of the stream."""
        data = self.source.recv(1 << 20)
        self.held += data
        self.partial += data
        at = 0
        while len(self.partial) - at >= 8:
            size, xid = struct.unpack_from(">Ii", self.partial, at)
            if size > FRAME_MAX or len(self.partial) - at < 4 + size:
                break
            if not self.greeted or xid not in (XID_EVENT, XID_PING):
                self.frames += 1
                self.holds_reply = True
            self.greeted = True
            at += 4 + size
        del self.partial[:at]
        return bool(data)

    def release(self, due):
        if self.held:
            self.delayed.append((due, bytes(self.held)))
        self.held.clear()
        self.holds_reply = False

    def send(self, now):
        while self.delayed and self.delayed[0][0] <= now:
            self.output += self.delayed.popleft()[1]
        if self.output:
            try:
                del self.output[:self.sink.send(self.output)]
            except BlockingIOError:
                pass

    def is_under_way(self):
        return bool(self.delayed or self.output)


class Connection:
    def __init__(self, near, far):
        for side in near, far:
            side.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            side.setblocking(False)
        self.up, self.down = Direction(near, far), Direction(far, near)
        self.ended = False

    def is_answered(self):
        return (self.up.frames <= self.down.frames and not self.up.partial
                and not self.down.is_under_way())


class Proxy:
    def __init__(self, port, target, directory, delay_s):
        self.listener = socket.create_server(("127.0.0.1", port))
        self.target = target
        self.delay_s = delay_s
        self.connections = []
        self.requests = 0
        self.orders, self.answers = (self.fifo(directory, name) for name in ("orders", "answers"))

    @staticmethod
    def fifo(directory, name):
        path = os.path.join(directory, name)
        if not os.path.exists(path):
            os.mkfifo(path)
        return os.open(path, os.O_RDWR)

    def accept(self):
        near, _ = self.listener.accept()
        try:
            far = socket.create_connection(("127.0.0.1", self.target))
        except OSError:
            near.close()
            return
        self.connections.append(Connection(near, far))

    def forward(self, connection, readable, holds):
        up, down = connection.up, connection.down
        before = up.frames
        now = time.monotonic()
        try:
            for way in up, down:
                if way.source in readable and not way.receive():
                    connection.ended = True
                if way is up or connection.ended or not holds(way):
                    way.release(now + self.delay_s / 2)
                way.send(now)
            is_over = connection.ended and not (up.is_under_way() or down.is_under_way())
        except OSError:
            is_over = True
        self.requests += up.frames - before
        if is_over:
            up.source.close()
            down.source.close()
            self.connections.remove(connection)

    def turn(self, timeout_s, holds=lambda way: False, also=()):
        """Forwards what has arrived, except what holds() keeps from the client; returns what was
        readable."""
        ways = [way for each in self.connections for way in (each.up, each.down)]
        sources = [way.source for each in self.connections if not each.ended
                   for way in (each.up, each.down)]
        dues = [way.delayed[0][0] - time.monotonic() for way in ways if way.delayed]
        readable, _, _ = select.select(
            [self.listener, *also, *sources], [way.sink for way in ways if way.output], [],
            max(0, min([timeout_s, *dues])))
        if self.listener in readable:
            self.accept()
        for connection in list(self.connections):
            self.forward(connection, readable, holds)
        return readable

    def is_stuck(self, pids, holds=lambda way: False):
        """Nothing more happens until the proxy delivers something."""
        return (all(each.is_answered() for each in self.connections) and all_asleep(pids)
                and not self.turn(0, holds))

    def settle(self, pids):
        while not self.is_stuck(pids):
            self.turn(POLL_S)

    def count(self, pids, was_holding):
        def holds(way):
            return way.holds_reply

        if not was_holding:
            self.settle(pids[1:])
        self.answer("counting")
        trips, self.requests = 0, 0
        while True:
            waits = any(each.down.holds_reply for each in self.connections)
            is_stuck = waits and self.is_stuck(pids, holds)
            if state_of("/proc/" + pids[0]) in "ZX":
                break
            if is_stuck:
                trips += 1
            self.turn(0 if is_stuck else POLL_S if waits else 0.01,
                      (lambda way: False) if is_stuck else holds)
        self.settle(pids[1:])
        self.answer("%d %d" % (trips, self.requests))

    def answer(self, line):
        os.write(self.answers, line.encode() + b"\n")

    def run(self):
        holding = False
        while True:
            if self.orders not in self.turn(60, lambda way: holding, [self.orders]):
                continue
            order, *pids = os.read(self.orders, 4096).decode().split()
            if order == "count":
                self.count(pids, holding)
            else:
                self.answer("holding" if order == "hold" else "released")
            holding = order == "hold"
            self.turn(0, lambda way: holding)


def main():
    if len(sys.argv) not in (4, 5):
        sys.exit(__doc__)
    delay_ms = float(sys.argv[4]) if len(sys.argv) == 5 else 0
    Proxy(int(sys.argv[1]), int(sys.argv[2]), sys.argv[3], delay_ms / 1000).run()


if __name__ == "__main__":
    main()
