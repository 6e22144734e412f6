"""A client of Keeper's extensions (src/zk/keeper.h). A request is an opcode and a body."""
import collections
import socket
import struct

MARSHALLING, UNIMPLEMENTED, BADARGUMENTS, NONODE, NOAUTH = -5, -6, -8, -101, -102
BADVERSION, EPHEMERAL_PARENT, NODEEXISTS, NOTEMPTY = -103, -108, -110, -111
NOTREADONLY, QUOTA = -119, -125
READ, WRITE, CREATE, DELETE, ALL = 1, 2, 4, 8, 31
CREATED, DELETED, CHANGED, CHILDREN = 1, 2, 3, 4
UNLIMITED = 2 ** 32 - 1
WRITE_FLAGS = {2, 3, 4, 6, 8, 9, 256, 258}
READ_FLAGS = {0, 1, 5, 7, 10, 11, 13, 14, 257}
STAT = "qqqqiiiqiiq"
Stat = collections.namedtuple("Stat", "czxid mzxid ctime mtime version cversion aversion owner "
                              "size children pzxid", defaults=[-1] * 11)


def equal(got, expected):
    assert got == expected, f"got {got!r:.2000}\nexpected {expected!r:.2000}"


def pack(layout, *values):
    return struct.pack(">" + layout, *values)


def text(value):
    return pack("i", len(value)) + value.encode("latin-1")


def acl(perms):
    return pack("ii", 1, perms) + text("world") + text("anyone")


def create(path, value="", flags=0, perms=ALL, opcode=1):
    return opcode, text(path) + text(value) + acl(perms) + pack("i", flags)


def ensure(path, value="", flags=0):
    return create(path, value, flags, opcode=502)


def delete(path):
    return 2, text(path) + pack("i", -1)


def set_data(path, value):
    return 5, text(path) + text(value) + pack("i", -1)


def set_acl_if(path, perms, **fields):
    return 10020, text(path) + acl(perms) + pack("i" + STAT, -1, *Stat(**fields))


def check_absent(path, version=-1):
    return 501, text(path) + pack("i", version)


def remove_all(path, limit=UNLIMITED):
    return 503, text(path) + pack("I", limit)


def check_stat(path, expected=-1, **fields):
    return 504, text(path) + pack("i" + STAT, expected, *Stat(**fields))


def try_remove(path, version=-1):
    return 505, text(path) + pack("i", version)


def exists(path, watch=False):
    return 3, text(path) + pack("?", watch)


def get(path, watch=False):
    return 4, text(path) + pack("?", watch)


def children(path):
    return 12, text(path) + pack("?", False)


def filtered(path, kind, watch=False):
    return 500, text(path) + pack("?B", watch, kind)


def with_data(path, kind=0, stats=True, values=True):
    return 506, text(path) + pack("?B??", False, kind, stats, values)


def descendants(path, limit=UNLIMITED):
    return 507, text(path) + pack("I", limit)


def multi(*parts, opcode=14):
    encoded = b"".join(pack("i?i", kind, False, -1) + body for kind, body in parts)
    return opcode, encoded + pack("i?i", -1, True, -1)


def multi_read(*parts):
    return multi(*parts, opcode=22)


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, layout):
        values = struct.unpack_from(">" + layout, self.data, self.at)
        self.at += struct.calcsize(">" + layout)
        return values

    def text(self):
        return self.take(f"{max(self.take('i')[0], 0)}s")[0].decode("latin-1")

    def stat(self):
        return Stat(*self.take(STAT))

    def texts(self):
        return [self.text() for _ in range(*self.take("i"))]

    def stats(self):
        return [self.stat() for _ in range(*self.take("i"))]

    def rest(self):
        return self.take(f"{len(self.data) - self.at}s")[0]

    def parts(self):
        parts = []
        while True:
            opcode, is_done, error = self.take("i?i")
            if is_done:
                return parts
            result = self.take("i")[0] if opcode == -1 else error or self.record(opcode)
            parts.append((opcode, result))

    def record(self, opcode):
        """Return None, the only field, or a tuple."""
        listing = [self.texts, self.stat]
        fields = {1: [self.text], 3: [self.stat], 4: [self.text, self.stat], 5: [self.stat],
                  9: [self.rest], 12: listing, 14: [self.parts], 15: [self.text, self.stat],
                  22: [self.parts], 106: [self.rest], 500: listing, 502: [self.text],
                  506: listing + [self.stats, self.texts], 507: [self.texts], 10001: [self.rest],
                  10020: [self.stat]}
        values = tuple(field() for field in fields.get(opcode, []))
        return values[0] if len(values) == 1 else values or None

    def result(self, opcode, error):
        result = error or self.record(opcode)
        equal(self.rest(), b"")
        return result


class Client:
    """A result is the decoded reply, or its negative error code."""

    def __init__(self, port, xid_64=False, compression=False, resumes=None):
        self.socket = socket.create_connection(("127.0.0.1", int(port)), timeout=60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.xid_layout = "q" if xid_64 else "i"
        self.xid, self.events, self.sent = 0, [], collections.deque()
        session, password = resumes or (0, "\0" * 16)
        version = pack("i?", 11, compression) if xid_64 else pack("i", 0)
        request = version + pack("qiq", 0, 60000, session) + text(password)
        self.socket.sendall(pack("i", 45) + request)
        self.socket.sendall(b"\1")
        reply = self.frame()
        self.version, _, session = reply.take("iiq")
        self.session = session, reply.text()

    def frame(self):
        length = self.input.read(4)
        if not length:
            raise ConnectionResetError("the server closed the connection")
        return Reader(self.input.read(*struct.unpack(">i", length)))

    def send(self, *requests):
        frames = []
        for opcode, body in requests:
            self.xid += 1
            self.sent.append((self.xid, opcode))
            frame = pack(self.xid_layout + "i", self.xid, opcode) + body
            frames.append(pack("i", len(frame)) + frame)
        self.socket.sendall(b"".join(frames))

    def receive(self):
        while True:
            reply = self.frame()
            xid, self.zxid, error = reply.take(self.xid_layout + "qi")
            if xid != -1:
                break
            self.events.append((reply.take("ii")[0], reply.text()))
        expected, opcode = self.sent.popleft()
        equal(xid, expected)
        return reply.result(opcode, error)

    def pipeline(self, *requests):
        self.send(*requests)
        return [self.receive() for _ in requests]

    def __call__(self, request):
        return self.pipeline(request)[0]

    def make(self, *paths, **options):
        for at in range(0, len(paths), 500):
            batch = paths[at:at + 500]
            equal(self(multi(*(create(path, **options) for path in batch))),
                  [(1, path) for path in batch])

    def make_directory(self, top, count, path_size=1000):
        self.make(top, *(f"{top}/{n:0{path_size - len(top) - 1}}" for n in range(count)))

    def drop(self, top):
        """Remove a subtree as ClickHouse 25.8 removes an S3Queue. Return whether that worked."""
        before, result, after = self.pipeline(exists(top), multi(remove_all(top)), exists(top))
        assert before != NONODE
        equal((result, after),
              ([(503, None)], NONODE) if after == NONODE else ([(-1, NOTEMPTY)], before))
        return after == NONODE

    def flags(self):
        result = self(get("/keeper/feature_flags"))
        bits = "" if result == NONODE else "".join(f"{ord(byte):08b}" for byte in result[0])
        return {flag for flag, bit in enumerate(bits) if bit == "1"}

    def recall(self, xid, opcode):
        reply = Reader(self((10001, pack("iq", xid, 0))))
        verdict, _, error, _ = reply.take("iqii")
        equal(verdict, 2)
        return reply.result(opcode, error)


def closes(action):
    try:
        action()
    except ConnectionError:
        return True
    return False
