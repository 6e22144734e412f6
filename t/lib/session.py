"""A session for tests that only prepare or inspect znodes.

It starts and reads several times faster than kazoo. It sends no pings, and never reconnects.
"""
import collections
import contextlib
import itertools
import os
import socket
import struct
import time

import raw

TIMEOUT_S = 10
STAT = struct.Struct(">4q3iq2iq")
Stat = collections.namedtuple("Stat", "czxid mzxid ctime mtime version cversion aversion "
                                      "ephemeralOwner dataLength numChildren pzxid")

# These are kazoo's names, so a test expects the same text from both clients.
ERRORS = {-8: "BadArgumentsError", -101: "NoNodeError", -102: "NoAuthError",
          -103: "BadVersionError", -108: "NoChildrenForEphemeralsError", -110: "NodeExistsError",
          -111: "NotEmptyError"}
CONNECTION_LOSS, SESSION_EXPIRED = -4, -112
LOST = OSError, EOFError


class Refusal(Exception):
    def __init__(self, code, operation):
        self.name = ERRORS.get(code, f"error {code}")
        super().__init__(f"{self.name}: {operation!r:.200}")


def value_in(reply):
    size, = struct.unpack_from(">i", reply)
    return None if size < 0 else reply[4:4 + size]


def stat_in(reply):
    return Stat(*STAT.unpack(reply[-STAT.size:]))


def names_in(reply):
    names, at = [], 4
    for _ in range(*struct.unpack_from(">i", reply)):
        size, = struct.unpack_from(">i", reply, at)
        names.append(reply[at + 4:at + 4 + size])
        at += 4 + size
    return names


def child(path, name):
    return path.rstrip(b"/") + b"/" + name


def with_tls(plain):
    """$TEST_TLS names a key and its certificate, with ca.pem in the same directory."""
    if not (name := os.environ.get("TEST_TLS")):
        return plain
    import ssl  # This import takes as long as all the rest of a short session.
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(os.path.join(os.path.dirname(name), "ca.pem"))
    context.load_cert_chain(name)
    return context.wrap_socket(plain)


class Session(raw.FastClient):
    def __init__(self, address):
        host, port = address.rsplit(":", 1)
        self.socket = with_tls(socket.create_connection((host.encode(), int(port)), TIMEOUT_S))
        self.input = self.socket.makefile("rb")
        self.xid = 0
        if self.connect(timeout_ms=TIMEOUT_S * 1000)[0] <= 0:
            raise EOFError("the server refused the session")

    def do_all(self, operations):
        """Sends the operations at once, and returns the bodies of their replies."""
        numbered = list(enumerate(operations, self.xid + 1))
        self.xid += len(numbered)
        self.send(b"".join(raw.string(raw.request(xid, *operation)) for xid, operation in numbered))
        replies = [self.frame() for _ in numbered]
        for (xid, operation), reply in zip(numbered, replies):
            answered, code = struct.unpack_from(">i8xi", reply)
            assert answered == xid, f"the reply to request {xid} has the xid {answered}"
            if code in (CONNECTION_LOSS, SESSION_EXPIRED):
                raise EOFError(f"the server ended the session with error {code}")
            if code:
                raise Refusal(code, operation)
        return [reply[16:] for reply in replies]

    def do(self, opcode, body=b""):
        return self.do_all([(opcode, body)])[0]

    def __enter__(self):
        return self

    def __exit__(self, _, error, __):
        if not isinstance(error, LOST):
            with contextlib.suppress(Refusal, *LOST):
                self.do(raw.CLOSE)
        self.close()


def open_session(addresses, patience_s):
    """Tries the addresses in turn, until a server grants a session."""
    end = time.monotonic() + patience_s
    for address in itertools.cycle(addresses):
        try:
            return Session(address)
        except LOST as error:
            if time.monotonic() > end:
                raise TimeoutError(f"no session at {address}: {error}") from None
        time.sleep(0.1)
