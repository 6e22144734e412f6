"""A ZooKeeper client that sends exactly what it is given: it never pings, retries or reconnects.

Paths and values are bytes. An operation is a pair of an opcode and a body.
"""
import socket
import struct

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_ACL, SET_ACL, GET_CHILDREN, SYNC = range(1, 10)
PING, MULTI, CREATE_CONTAINER, CREATE_TTL, MULTI_READ = 11, 14, 19, 21, 22
AUTH, SET_WATCHES, SASL, ADD_WATCH, CLOSE = 100, 101, 102, 106, -11
BAD_ARGUMENTS, NO_AUTH = -8, -102
ANYONE = [(31, b"world", b"anyone")]

# ---- records

number = struct.Struct(">i").pack
multi_header = struct.Struct(">i?i").pack


def string(data):
    """The data after its length. A frame has the same form."""
    return number(len(data)) + data


def strings(items):
    return number(len(items)) + b"".join(map(string, items))


def acl(entries):
    return number(len(entries)) + b"".join(
        number(perms) + string(scheme) + string(name) for perms, scheme, name in entries)


def connect_request(session=0, password=bytes(16), timeout_ms=5000, last_zxid=0):
    return struct.pack(">iqiq", 0, last_zxid, timeout_ms, session) + string(password) + b"\0"


def request(xid, opcode, body=b""):
    return struct.pack(">ii", xid, opcode) + body


# ---- operations


def create(path, data=b"", flags=0, entries=ANYONE):
    return CREATE, string(path) + string(data) + acl(entries) + number(flags)


def delete(path):
    return DELETE, string(path) + number(-1)


def set_data(path, data):
    return SET_DATA, string(path) + string(data) + number(-1)


def read(opcode, path, watch=False):
    return opcode, string(path) + bytes([watch])


def multi(parts, opcode=MULTI):
    encoded = b"".join(multi_header(kind, False, -1) + body for kind, body in parts)
    return opcode, encoded + multi_header(-1, True, -1)


def add_auth(login):
    return AUTH, number(0) + string(b"digest") + string(login)


def watch_missing(paths):
    return SET_WATCHES, bytes(8) + strings([]) + strings(paths) + strings([])


# ---- connections


class Client:
    """A connection to a loopback port. It never reads ahead, so a test may also use its socket."""

    def __init__(self, port, patience_s=10):
        self.socket = socket.create_connection(("127.0.0.1", port), patience_s)

    def close(self):
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data)

    def send_frame(self, body):
        self.send(string(body))

    def receive(self, size):
        """A bytearray, which saves a copy of each large reply."""
        data, at = bytearray(size), 0
        while at < size:
            count = self.socket.recv_into(memoryview(data)[at:] if at else data)
            if count == 0:
                raise EOFError("the server closed the connection")
            at += count
        return data

    def frame(self):
        return self.receive(int.from_bytes(self.receive(4), "big"))

    def connect(self, session=0, password=bytes(16), timeout_ms=5000):
        """The timeout, session ID and password that the server answers with."""
        self.send_frame(connect_request(session, password, timeout_ms))
        body = self.frame()
        assert len(body) == 37, body
        return struct.unpack(">4xiq4x16sx", body)

    def reply(self):
        """The xid and the code of the next reply."""
        return struct.unpack_from(">i8xi", self.frame())

    def is_closed(self):
        """Waits for the next byte; true if the connection ends instead."""
        try:
            self.receive(1)
        except (EOFError, ConnectionResetError):
            return True
        return False


class FastClient(Client):
    """A connection for many small requests: it sends without delay, and reads ahead."""

    def __init__(self, port, patience_s=None):
        super().__init__(port, patience_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")

    def close(self):
        self.input.close()
        super().close()

    def receive(self, size):
        data = self.input.read(size)
        if len(data) < size:
            raise EOFError("the server closed the connection")
        return data
