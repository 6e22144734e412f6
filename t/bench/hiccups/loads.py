"""These loads use the leader. Their sessions are not among the clients that a row counts."""
import contextlib
import selectors
import socket
import struct
import time

import raw

from .ensemble import CLIENT_PORT, Ensemble, becomes_true, require

Operation = tuple[int, bytes]
DIRECTORIES = [b"/list%d" % number for number in range(4)]
CHILD_COUNT = 50000
DOOMED_SESSION_COUNT, DOOMED_TIMEOUT_S, EPHEMERALS_EACH = 2000, 20, 100
EPHEMERAL = 1


class Session(raw.Client):
    def __init__(self, address: str, timeout_s: int = 40) -> None:
        self.socket = socket.create_connection((address, CLIENT_PORT), timeout_s)
        self.xid = 0
        self.connect(timeout_ms=timeout_s * 1000)

    def ask(self, operation: Operation) -> None:
        self.xid += 1
        self.send_frame(raw.request(self.xid, *operation))

    def answer(self) -> bytes:
        reply = self.frame()
        code = struct.unpack_from(">12xi", reply)[0]
        require(code == 0, f"a request of the load failed with code {code}")
        return reply[16:]

    def call(self, operation: Operation) -> bytes:
        self.ask(operation)
        return self.answer()


def count_children(ensemble: Ensemble, path: bytes) -> int | None:
    """Return None while the follower does not serve."""
    with (contextlib.suppress(OSError, EOFError),
          contextlib.closing(Session(ensemble.members["follower"].address)) as session):
        return struct.unpack(">56xi8x", session.call(raw.read(raw.EXISTS, path)))[0]
    return None


class Herd:
    """Each session of a herd repeats a request, one at a time, until it is disconnected."""

    def __init__(self, ensemble: Ensemble, operations: list[Operation]) -> None:
        self.operations = {Session(ensemble.leader.address): each for each in operations}
        self.unread = dict.fromkeys(self.operations, 0)
        self.scrap = bytearray(1 << 20)
        self.reply_count = 0

    def run(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        with selectors.DefaultSelector() as selector:
            for session, operation in self.operations.items():
                session.ask(operation)
                selector.register(session.socket, selectors.EVENT_READ, session)
            while time.monotonic() < end:
                for key, _ in selector.select(0.1):
                    try:
                        self.read(key.data)
                    except (OSError, EOFError):
                        selector.unregister(key.fileobj)
            print(f"the herd got {self.reply_count} replies, "
                  f"and kept {len(selector.get_map())} connections")
        for session in self.operations:
            session.close()

    def read(self, session: Session) -> None:
        if self.unread[session] == 0:
            size, code = struct.unpack(">i12xi", session.receive(20))
            require(code == 0, f"a request of the herd failed with code {code}")
            self.unread[session] = size - 16
        # MSG_TRUNC discards the bytes, which saves the CPU time of a copy.
        count = session.socket.recv_into(self.scrap, self.unread[session], socket.MSG_TRUNC)
        if count == 0:
            raise EOFError
        self.unread[session] -= count
        if self.unread[session] == 0:
            self.reply_count += 1
            session.ask(self.operations[session])


def listers(ensemble: Ensemble, count: int) -> Herd:
    session = Session(ensemble.leader.address)
    for path in DIRECTORIES:
        session.call(raw.create(path))
        for first in range(0, CHILD_COUNT, 1000):
            session.call(raw.multi(raw.create(b"%s/task-%08d" % (path, first + at))
                                   for at in range(1000)))
        require(count_children(ensemble, path) == CHILD_COUNT, "a directory was not filled")
    return Herd(ensemble, [raw.read(raw.GET_CHILDREN, DIRECTORIES[at % len(DIRECTORIES)])
                           for at in range(count)])


def writers(ensemble: Ensemble, count: int) -> Herd:
    Session(ensemble.leader.address).call(raw.create(b"/flood"))
    return Herd(ensemble, [raw.set_data(b"/flood", bytes(1024))] * count)


def abandon_sessions(ensemble: Ensemble) -> None:
    """Leave many sessions with ephemerals, which expire together after DOOMED_TIMEOUT_S."""
    Session(ensemble.leader.address).call(raw.create(b"/doomed"))
    sessions = []
    for number in range(1, DOOMED_SESSION_COUNT + 1):
        sessions.append(Session(ensemble.leader.address, DOOMED_TIMEOUT_S))
        sessions[-1].call(raw.multi(raw.create(b"/doomed/%d-%d" % (number, at), flags=EPHEMERAL)
                                    for at in range(EPHEMERALS_EACH)))
        if number % (DOOMED_SESSION_COUNT // 10) == 0:
            for session in sessions:
                session.send_frame(raw.request(-2, raw.PING))
    time.sleep(1)  # A close with unread replies would discard a ping that the server has not read.
    for session in sessions:
        session.close()


def await_expiry(ensemble: Ensemble) -> None:
    require(count_children(ensemble, b"/doomed") == DOOMED_SESSION_COUNT * EPHEMERALS_EACH,
            "the sessions expired too early")
    require(becomes_true(lambda: count_children(ensemble, b"/doomed") == 0, 120),
            "the sessions did not expire")


def import_data(ensemble: Ensemble, megabytes: int) -> None:
    """The requests are pipelined, so that a server's latency does not pace them."""
    session = Session(ensemble.leader.address)
    numbers = range(megabytes * 10)
    for number in numbers:
        session.ask(raw.create(b"/import%d" % number, bytes(100000)))
    for _ in numbers:
        session.answer()
