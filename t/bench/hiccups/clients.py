"""These clients witness an event, and record what it costs them.

A client draws its delays from a generator that is seeded with its name. It therefore meets the
event at the same point between two requests on every kind of server.
"""
import asyncio
import ctypes
import itertools
import random
import re
import struct
import threading
import time
from pathlib import Path

import cluster
import raw

from .ensemble import CLIENT_PORT, becomes_true, require
from .loads import Session

WRITE_INTERVAL_S = 0.25
LEAD_IN_S = 3.5  # The event is announced at least so much earlier.
PING_XID = -2
ZNODE = b"/written"


class Witness:
    """A busy witness writes, one request at a time. An idle one only keeps its session."""
    kind: str

    def __init__(self, role: str, timeout_s: int, is_busy: bool, addresses: list[str]) -> None:
        """The witness connects to the first address first."""
        self.timeout_s, self.is_busy, self.addresses = timeout_s, is_busy, addresses
        self.name = (f"{role:8} {self.kind:6} {timeout_s:2} s {'busy' if is_busy else 'idle'} "
                     f"{'all' if addresses[1:] else 'one'}")
        self.random = random.Random(self.name)
        self.incidents: list[tuple[float, str, str]] = []
        self.is_connected = False
        self.write_due = time.monotonic() + self.random.random() * WRITE_INTERVAL_S
        self.pause_s = 0.0

    def note(self, what: str, detail: str = "") -> None:
        if what != "failed" or not self.has(what):
            self.incidents.append((time.monotonic(), what, detail))

    def has(self, what: str) -> bool:
        return any(incident[1] == what for incident in self.incidents)

    def waited_s(self) -> float:
        """Return for how long the current write has been due, including its failed attempts."""
        return time.monotonic() - self.write_due if self.is_busy else 0

    def note_write(self) -> None:
        self.pause_s = max(self.pause_s, self.waited_s())
        self.write_due = time.monotonic() + WRITE_INTERVAL_S

    def is_served(self) -> bool:
        return self.is_connected and self.waited_s() < 1


class Client(Witness):
    """This client has the timing of Java's ClientCnxn and StaticHostProvider.

    Only a server's answer ends its session. It then opens a new one, as an application would.
    """
    kind = "client"
    session, password = 0, bytes(16)
    zxid = xid = 0
    sent_at = 0.0
    is_writing = False
    writer: asyncio.StreamWriter
    timer: asyncio.TimerHandle

    async def run(self) -> None:
        last_good = None
        for address in itertools.cycle(self.addresses):
            if address == last_good:
                await asyncio.sleep(1)
            if reader := await self.connect(address):
                last_good = address
                await self.converse(reader)
            elif self.waited_s() > 0:  # Java fails the requests that waited for this attempt.
                self.note("failed", "with ConnectionLoss")
            await asyncio.sleep(self.random.random())

    async def connect(self, address: str) -> asyncio.StreamReader | None:
        writer = None
        try:
            async with asyncio.timeout(self.timeout_s / len(self.addresses)):
                reader, writer = await asyncio.open_connection(address, CLIENT_PORT)
                writer.write(raw.string(raw.connect_request(
                    self.session, self.password, self.timeout_s * 1000, self.zxid)))
                if self.accept(await read_frame(reader), address):
                    self.writer = writer
                    return reader
        except (OSError, EOFError):
            pass
        if writer:
            writer.close()
        return None

    def accept(self, answer: bytes, address: str) -> bool:
        timeout_ms, self.session, self.password = struct.unpack_from(">4xiq4x16s", answer)
        if timeout_ms <= 0:
            self.note("expired")
            self.session, self.password = 0, bytes(16)
            return False
        require(timeout_ms == self.timeout_s * 1000, f"a session got a timeout of {timeout_ms} ms")
        if self.incidents or address != self.addresses[0]:
            self.note("connected", f"to {address}")
        return True

    async def converse(self, reader: asyncio.StreamReader) -> None:
        self.is_connected = True
        self.sent_at = time.monotonic()
        self.plan()
        try:
            while True:
                async with asyncio.timeout(self.timeout_s * 2 / 3):
                    self.take_reply(await read_frame(reader))
        except TimeoutError:
            self.note("disconnected", "by the client")
        except (OSError, EOFError):
            self.note("disconnected", "by the server")
        if self.is_writing:
            self.note("failed", "with ConnectionLoss")
        self.is_connected = self.is_writing = False
        self.timer.cancel()
        self.writer.close()

    def take_reply(self, reply: bytes) -> None:
        xid, zxid, code = struct.unpack_from(">iqi", reply)
        if xid == PING_XID:
            return
        require(xid == self.xid, "a reply came out of order")
        self.zxid = max(self.zxid, zxid)
        self.is_writing = False
        if code == 0:
            self.note_write()
        else:
            self.note("failed", f"with code {code}")
        self.timer.cancel()
        self.plan()

    def plan(self) -> None:
        """Set the timer for the next request."""
        loop = asyncio.get_running_loop()
        if self.is_busy and not self.is_writing:
            self.timer = loop.call_at(self.write_due, self.write)
        else:
            self.timer = loop.call_at(self.sent_at + self.timeout_s / 3, self.ping)

    def send(self, request: bytes) -> None:
        self.writer.write(raw.string(request))
        self.sent_at = time.monotonic()
        self.timer.cancel()
        self.plan()

    def write(self) -> None:
        self.is_writing = True
        self.xid += 1
        self.send(raw.request(self.xid, *raw.set_data(ZNODE, b"%d" % self.xid)))

    def ping(self) -> None:
        self.send(raw.request(PING_XID, raw.PING))

    def send_early(self) -> None:
        if self.is_connected and not self.is_busy:
            self.ping()
        elif self.is_connected and not self.is_writing:
            self.write_due = time.monotonic()
            self.write()


async def read_frame(reader: asyncio.StreamReader) -> bytes:
    return await reader.readexactly(int.from_bytes(await reader.readexactly(4), "big"))


class ClientThread(threading.Thread):
    """This thread runs all clients in the network of one host, and measures its own delays."""

    def __init__(self, host: cluster.Host, clients: list[Client]) -> None:
        super().__init__(daemon=True)
        self.host, self.clients = host, clients
        self.loop = asyncio.new_event_loop()
        self.lag_s = 0.0

    def run(self) -> None:
        with open(f"/proc/{self.host.init.pid}/ns/net") as network:
            require(ctypes.CDLL(None).setns(network.fileno(), 0) == 0, "setns failed")
        asyncio.set_event_loop(self.loop)
        self.loop.run_until_complete(
            asyncio.gather(self.measure_lag(), *(client.run() for client in self.clients)))

    async def measure_lag(self) -> None:
        while True:
            due = time.monotonic() + 0.1
            await asyncio.sleep(0.1)
            self.lag_s = max(self.lag_s, time.monotonic() - due)

    def epoch(self) -> int:
        return max(client.zxid for client in self.clients) >> 32

    def announce(self, event_at: float) -> None:
        """Spread the clients' last requests over the time before the event."""
        for client in self.clients:
            span_s = WRITE_INTERVAL_S if client.is_busy else min(client.timeout_s / 3, LEAD_IN_S)
            ahead_s = client.random.uniform(0.1, 0.9) * span_s
            self.loop.call_soon_threadsafe(self.loop.call_at, event_at - ahead_s, client.send_early)


class Mount(Witness):
    """A mount's log tells of its connection. A request fails if a program gets an error."""
    kind = "mount"

    def start(self, host: cluster.Host) -> None:
        # The mount has a root of its own, so that the others' writes send it no events.
        root = "/" + host.name
        Session(self.addresses[0]).call(raw.create(root.encode()))
        # zkfs picks a server at random, so only the first is reachable until it has connected.
        routes = [f"prohibit {address}" for address in self.addresses[1:]]
        cluster.ip(*(f"route add {route}" for route in routes), prefix=host.enter)
        host.mount("-o", f"timeout={self.timeout_s},bg", ",".join(self.addresses) + root)
        require(becomes_true(lambda: host.status("state") == "CONNECTED"), "a mount has no server")
        cluster.ip(*(f"route del {route}" for route in routes), prefix=host.enter)
        self.is_connected = True
        threading.Thread(target=self.follow_log, args=[host], daemon=True).start()
        if self.is_busy:
            threading.Thread(target=self.write, args=[host.zk / "written"], daemon=True).start()

    def follow_log(self, host: cluster.Host) -> None:
        with open(f"{Path.cwd()}-{host.name}-zkfs.log") as log:
            while host.zkfs.poll() is None:
                for line in log.readlines():
                    self.take_line(line)
                time.sleep(0.2)
        require(False, f"the mount of {host.name} has ended")

    def take_line(self, line: str) -> None:
        if found := re.search(r"the connection to \S+ is lost (\(.*\))", line):
            self.is_connected = False
            self.note("disconnected", found[1])
        elif re.search(r"session \S+ has expired", line):
            self.note("expired")
        elif self.incidents and (found := re.search(r"(new|with) session \S+ at ([\d.]+)", line)):
            self.is_connected = True
            self.note("connected", f"to {found[2]}")

    def write(self, file: Path) -> None:
        for count in itertools.count():
            try:
                file.write_text(str(count))
                self.note_write()
            except OSError as error:
                self.note("failed", f"({error.strerror})")
            time.sleep(WRITE_INTERVAL_S)
