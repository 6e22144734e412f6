# same-answers.py cut|odd|long|words|identity|sasl|time|random|quotas PORT PORT [SEED COUNT]
#
# Sends the same requests to two servers, the first of them Apache's, and stops
# at the first answer or event that differs. What may differ is left out: clocks,
# session ids, the order of children, and what 3.8 and 3.9 do in different ways
# (the zxid of events, several watch modes on one path, checkWatches). After a random conversation,
# also one of quotas, which both servers are to enforce, the whole trees are compared.

import hashlib
import random
import re
import socket
import struct
import sys
import time

from raw import Client, connect_request, number as integer

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_ACL, SET_ACL, GET_CHILDREN, SYNC = range(1, 10)
PING, GET_CHILDREN2, CHECK, MULTI, CREATE2, RECONFIG = 11, 12, 13, 14, 15, 16
CHECK_WATCHES, REMOVE_WATCHES, CREATE_CONTAINER, CREATE_TTL, MULTI_READ = 17, 18, 19, 21, 22
AUTH, SET_WATCHES, SASL, GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER = 100, 101, 102, 103, 104
SET_WATCHES2, ADD_WATCH, WHO_AM_I, CLOSE_SESSION = 105, 106, 107, -11

NO, YES = b"\0", b"\1"
OPEN = [(31, "world", "anyone")]


def long(value):
    return struct.pack(">q", value)


def string(value):
    if value is None:
        return integer(-1)
    if isinstance(value, str):
        value = value.encode()
    return integer(len(value)) + value


def acls(entries):
    if entries is None:
        return integer(-1)
    return integer(len(entries)) + b"".join(
        integer(perms) + string(scheme) + string(name) for perms, scheme, name in entries)


def part(opcode, record):
    return integer(opcode) + NO + integer(-1) + record


END = integer(-1) + YES + integer(-1)


class Connection(Client):
    def __init__(self, port, session=0, password=bytes(16), timeout_ms=10000):
        super().__init__(port)
        self.port = port
        self.send_frame(connect_request(session, password, timeout_ms))
        reader = Reader(self.frame())
        self.greeting = reader.integer(), reader.integer()
        self.session, self.password = reader.long(), reader.string()

    def again(self):
        self.close()
        return Connection(self.port, self.session, self.password)

    def is_open(self):
        try:
            self.send_frame(integer(-2) + integer(PING))
            self.frame()
            return True
        except (EOFError, ConnectionError):
            return False

    # Apache can still answer a ping on a connection that another of its threads is closing.
    def await_close(self):
        deadline = time.monotonic() + 10
        while self.is_open() and time.monotonic() < deadline:
            time.sleep(0.01)


# ---------------------------------------------------------------- answers, without what may differ

class Reader:
    def __init__(self, data):
        self.data = bytes(data)

    def take(self, size):
        taken, self.data = self.data[:size], self.data[size:]
        assert len(taken) == size
        return taken

    def integer(self):
        return struct.unpack(">i", self.take(4))[0]

    def long(self):
        return struct.unpack(">q", self.take(8))[0]

    def string(self):
        size = self.integer()
        return None if size < 0 else self.take(size)

    def strings(self):
        return sorted(self.string() for _ in range(self.integer()))

    def stat(self):
        czxid, mzxid, ctime, mtime = (self.long() for _ in range(4))
        versions = [self.integer() for _ in range(3)]
        owner, length, children, pzxid = self.long(), self.integer(), self.integer(), self.long()
        return czxid, mzxid, ctime > 0, mtime > 0, versions, owner != 0, length, children, pzxid

    def acls(self):
        return [(self.integer(), self.string(), self.string()) for _ in range(self.integer())]

    def ids(self):
        return sorted((self.string(), self.string()) for _ in range(self.integer()))

    def data_stat(self):
        return self.string(), self.stat()

    def results(self):
        records = {-1: self.integer, CREATE: self.string, CREATE2: self.data_stat,
                   SET_DATA: self.stat, GET_DATA: self.data_stat, GET_CHILDREN: self.strings}
        results = []
        while True:
            opcode, done, code = self.integer(), self.take(1), self.integer()
            if done == YES:
                return results
            results.append((opcode, code, records.get(opcode, lambda: None)()))

    def record(self, opcode):
        return {CREATE: self.string, CREATE2: self.data_stat, CREATE_CONTAINER: self.data_stat,
                EXISTS: self.stat, SET_DATA: self.stat, SET_ACL: self.stat,
                GET_DATA: self.data_stat, GET_ACL: lambda: (self.acls(), self.stat()),
                GET_CHILDREN: self.strings, GET_EPHEMERALS: self.strings, SYNC: self.string,
                GET_CHILDREN2: lambda: (self.strings(), self.stat()),
                GET_ALL_CHILDREN_NUMBER: self.integer, WHO_AM_I: self.ids, SASL: self.string,
                MULTI: self.results, MULTI_READ: self.results}.get(opcode, lambda: None)()


def shown(opcode, frame, make_reader=Reader):
    reader = make_reader(frame)
    xid, zxid, code = reader.integer(), reader.long(), reader.integer()
    if xid == -1:
        return "event", reader.integer(), reader.integer(), reader.string(), reader.data
    record = reader.record(opcode) if reader.data else None
    return xid, zxid, code, record, reader.data


# The events that came before the answer, and the answer.
def answers(connection, opcode):
    got = []
    while not got or got[-1][0] == "event":
        got.append(shown(opcode, connection.frame()))
    return got


# ---------------------------------------------------------------- malformed requests

VALID = {
    CREATE: string("/a") + string("x") + acls(OPEN) + integer(0),
    CREATE2: string("/b") + string("x") + acls(OPEN) + integer(0),
    CREATE_CONTAINER: string("/c") + string("x") + acls(OPEN) + integer(4),
    CREATE_TTL: string("/d") + string("x") + acls(OPEN) + integer(5) + long(1000),
    DELETE: string("/nope") + integer(-1),
    EXISTS: string("/a") + NO,
    GET_DATA: string("/a") + NO,
    SET_DATA: string("/a") + string("y") + integer(-1),
    GET_ACL: string("/a"),
    SET_ACL: string("/a") + acls(OPEN) + integer(-1),
    GET_CHILDREN: string("/a") + NO,
    GET_CHILDREN2: string("/a") + NO,
    SYNC: string("/a"),
    PING: b"",
    MULTI: part(DELETE, string("/nope") + integer(-1)) + END,
    RECONFIG: string(None) + string(None) + string("x") + long(-1),
    REMOVE_WATCHES: string("/a") + integer(3),
    MULTI_READ: part(GET_DATA, string("/a") + NO) + END,
    AUTH: integer(0) + string("digest") + string("u:p"),
    SET_WATCHES: long(0) + integer(0) * 3,
    SET_WATCHES2: long(0) + integer(0) * 5,
    SASL: string("x"),
    GET_EPHEMERALS: string("/"),
    GET_ALL_CHILDREN_NUMBER: string("/"),
    ADD_WATCH: string("/a") + integer(0),
    WHO_AM_I: b"",
}


# Every beginning of it, bytes behind it, and lengths and counts that are none.
def malformed(body):
    yield from (body[:size] for size in range(len(body) + 1))
    yield body + b"more"
    for length in (-1, -2, 0x7fffffff):
        yield body.replace(string("/a"), integer(length), 1)
        yield body.replace(integer(1) + integer(31), integer(length) + integer(31), 1)


# The codes, and the sizes of records that come with errors; a ping tells whether it still lives.
def outcome(port, opcode, body):
    connection = Connection(port)
    got = []
    try:
        connection.send_frame(integer(1) + integer(opcode) + body)
        connection.send_frame(integer(-2) + integer(PING))
        while len(got) < 2:
            xid, _, code, = struct.unpack(">iqi", (frame := connection.frame())[:16])
            got.append((xid, code, len(frame) - 16 if code else None))
    except (EOFError, ConnectionError):
        got.append("closed")
    connection.close()
    return got


def compare_malformed(ports):
    for opcode, body in VALID.items():
        for bad in malformed(body):
            apache, ours = (outcome(port, opcode, bad) for port in ports)
            if apache != ours:
                sys.exit(f"operation {opcode}, {bad.hex()}:\nApache {apache}\nours   {ours}")


# Frames of 90 to 110 bytes, to servers whose jute.maxbuffer is 100.
def compare_long(ports):
    for size in range(90, 111):
        path = "/" + "a" * (size - 14)
        apache, ours = (outcome(port, EXISTS, string(path) + NO) for port in ports)
        if apache != ours:
            sys.exit(f"a frame of {size} bytes:\nApache {apache}\nours   {ours}")


# ---------------------------------------------------------------- the trace mask

def answer_to(port, word):
    with socket.create_connection(("127.0.0.1", port), timeout=10) as connection:
        connection.sendall(word)
        return b"".join(iter(lambda: connection.recv(4096), b""))


def compare_words(ports):
    for word in (b"gtmk", b"stmk" + long(263), b"gtmk", b"stmk", b"stmk" + bytes(7), b"gtmk",
                 b"stmk" + long(-2) + b"more", b"gtmk"):
        apache, ours = (answer_to(port, word) for port in ports)
        if apache != ours:
            sys.exit(f"{word}:\nApache {apache}\nours   {ours}")


# ---------------------------------------------------------------- odd values

# What Java's parseInt takes for a number, and what it does not. (3.8 knows no IPv6 here.)
ODD_ADDRESSES = ["0127.0.0.1", "+127.0.0.1", "-0.0.0.1", "-1.0.0.1", "127.0.0.1/+8",
                 "127.0.0.1/0008", "127.0.0.1/-1", "127.0.0.1/-0", "127..0.1", "127.0.0.1.",
                 "+.0.0.1", "127.0.0.1/+", "4294967297.0.0.1", "127.0.0.1/4294967304",
                 "127.0.0.1\0", " 127.0.0.1"]
# No UTF-8: Latin-1, cut characters, surrogates, and such as are longer than they need to be.
ODD_DIGESTS = [b"u\xff:p\xe4", b"\xc3:\xe2\x82", b"\xed\xa0\x80:x", b"\xc0\x80:x", b"\xff",
               b"\xe0\x80\x80:x", b"\xf4\x90\x80\x80:x", b"\xf5\x80\x80\x80:x",
               b"\xe2\x82\xff:\xf0\x9f\x98", b"\xed\xa0:x", b"\xf0\x80\x80\x80:\xf0\x9fx",
               b"a\0b:c", "\u00e4:\u20ac".encode()]


# Each is said on a connection of its own. What is said may depend on the answer before it.
def odd_conversations():
    for scheme in ("ip", "digest", "world", "auth", "super", "nope", "", None):
        for payload in (None, "", ":", "u", "u:p"):
            yield [(AUTH, integer(0) + string(scheme) + string(payload)),
                   (EXISTS, string("/") + NO)]
    for number, payload in enumerate(ODD_DIGESTS):
        path = string(f"/digest-{number}")
        yield [(AUTH, integer(0) + string("digest") + string(payload)),
               (CREATE, path + string("x") + acls([(31, "auth", "")]) + integer(0)),
               (GET_ACL, path)]
    good = part(CREATE, string("/good") + string("x") + acls(OPEN) + integer(0))
    for opcode, record in ((CREATE, string("x") + acls(OPEN) + integer(0)), (DELETE, integer(-1)),
                           (SET_DATA, string("x") + integer(-1)), (CHECK, integer(-1))):
        bad = part(opcode, string(None) + record)
        for body in (bad, good + bad, bad + good, part(DELETE, VALID[DELETE]) + bad):
            yield [(MULTI, body + END), (EXISTS, string("/good") + NO)]
    ids = [("world", None), ("world", ""), (None, None), ("auth", None), ("ip", None), ("", None),
           ("nope", None), ("digest", None)] + [("ip", address) for address in ODD_ADDRESSES]
    for number, (scheme, name) in enumerate(ids):
        path, acl = string(f"/acl-{number}"), acls([(31, scheme, name)])
        yield [(CREATE, path + string("x") + acl + integer(0)), (GET_ACL, path),
               (CREATE, path + string("x") + acls(OPEN) + integer(0)),
               (SET_ACL, path + acl + integer(-1)), (GET_DATA, path + NO)]
        yield [(MULTI, part(CREATE, path + string("x") + acl + integer(0)) + END)]


# The codes, with the ACLs and the results of a multi where there are any.
def said(port, conversation):
    connection = Connection(port)
    got = []
    record = None
    try:
        for opcode, body in conversation:
            if callable(body):
                body = body(record)
            connection.send_frame(integer(1) + integer(opcode) + body)
            _, _, code, record, _ = answers(connection, opcode)[-1]
            shown_records = {GET_ACL: lambda: record[0], MULTI: lambda: record,
                             WHO_AM_I: lambda: record, SASL: lambda: directives(record)}
            got.append((code, code == 0 and shown_records.get(opcode, lambda: None)()))
    except (EOFError, ConnectionError):
        got.append("closed")
    connection.close()
    return got


# A client's identity, by all that the two servers were told to take for it.
def identity_conversations():
    hers = string("/hers"), acls([(31, "auth", "")])
    yield [(GET_DATA, string("/") + NO), (WHO_AM_I, b"")]
    yield [(WHO_AM_I, b"")]
    for scheme in ("ensemble", "digest", "ip", "sasl"):
        for payload in (None, "", "one", "two", "one,two", " two", "three", "u:p"):
            yield [(AUTH, integer(0) + string(scheme) + string(payload)), (WHO_AM_I, b""),
                   (CREATE, hers[0] + string("x") + hers[1] + integer(0)), (GET_ACL, hers[0]),
                   (DELETE, hers[0] + integer(-1))]
        yield [(CREATE, hers[0] + string("x") + acls([(31, scheme, "one")]) + integer(0))]
    yield [(CREATE, hers[0] + string("x") + hers[1] + integer(0)), (SYNC, string("/"))]
    yield [(PING, b""), (CLOSE_SESSION, b"")]


# ---------------------------------------------------------------- SASL (DIGEST-MD5, RFC 2831)

# Which there are, of a challenge or of the last answer; and those that do not differ each time.
def directives(token):
    pairs = dict(re.findall(rb'([a-z-]+)="?([^",]*)"?', token or b""))
    return token is None, [pairs.get(name) for name in (b"realm", b"charset", b"algorithm")], \
        b"rspauth" in pairs


def hashed(*parts):
    return hashlib.md5(b":".join(parts))


# The answer of a user to the challenge; changes are put over what it says.
def response(user, password, **changes):
    def answer(challenge):
        nonce = re.search(rb'nonce="([^"]*)"|$', challenge or b"").group(1)
        said = {"username": user, "realm": b"zk-sasl-md5", "nonce": nonce or b"", "cnonce": b"abc",
                "nc": b"00000001", "qop": b"auth", "digest-uri": b"zookeeper/zk-sasl-md5",
                "charset": b"utf-8", "authzid": user}
        said.update({name.replace("_", "-"): value for name, value in changes.items()})
        first = [hashed(user, said["realm"] or b"", password).digest(), said["nonce"], b"abc"]
        first += [said["authzid"]] if said["authzid"] else []
        second = hashed(b"AUTHENTICATE", said["digest-uri"] or b"").hexdigest().encode()
        said.setdefault("response", hashed(
            hashed(*first).hexdigest().encode(), said["nonce"], said["nc"] or b"", b"abc",
            said["qop"] or b"auth", second).hexdigest().encode())
        plain = ("nc", "qop", "charset", "response")
        return string(b",".join(name.encode() + (b"=%s" if name in plain else b'="%s"') % value
                                for name, value in said.items() if value is not None))
    return answer


def sasl_conversations():
    hers = string("/hers"), acls([(31, "auth", "")])
    begin = (SASL, string(""))
    then = [(WHO_AM_I, b""), (CREATE, hers[0] + string("x") + hers[1] + integer(0)),
            (GET_ACL, hers[0]), (GET_DATA, string("/bobs") + NO), (DELETE, hers[0] + integer(-1))]
    yield then
    yield [begin] + then
    bob, eve, latin = (b"bob", b"bobsecret"), (b"eve", b"x"), ("j\u00fcrg".encode(), b"pass")
    for user, password in (bob, (b"super", b"adminsecret"), (b"bob", b"wrong"), eve):
        yield [begin, (SASL, response(user, password))] + then
    for changes in ({"authzid": None}, {"authzid": b"super"}, {"authzid": b"eve"}, {"qop": None},
                    {"realm": b"other"}, {"digest_uri": b"other/zk-sasl-md5"}, {"qop": b"auth-int"},
                    {"nc": b"00000002"}, {"nc": None}, {"nonce": b"made-up"}, {"cnonce": None},
                    {"response": b"0" * 32}, {"response": b""}, {"charset": None},
                    {"digest_uri": None}, {"username": None}):
        yield [begin, (SASL, response(*bob, **changes))] + then
    for token in (None, "", "x", "=", ",,,", "a" * 5000, 'username="bob', "\0", "username=bob"):
        yield [(SASL, string(token))] + then
        yield [begin, (SASL, string(token))] + then
        yield [begin, (SASL, response(*bob)), (SASL, string(token))] + then
    yield [begin, begin, (SASL, response(*bob))] + then
    yield [begin, (SASL, response(*bob)), begin, (SASL, response(*latin))] + then


def compare_conversations(ports, conversations):
    for conversation in conversations:
        apache, ours = (said(port, conversation) for port in ports)
        if apache != ours:
            sys.exit(f"{conversation}:\nApache {apache}\nours   {ours}")


# ---------------------------------------------------------------- random conversations

ODD_PATHS = ["", "/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota", "/zookeeper/q", "x",
             "/a/", "//", "/.", "/a/..", "/a/./b", "/\x01", "/a\0b", "/\u00e4", "/\ue000",
             "/\uffff"]
ODD_ACLS = [None, [], OPEN * 2, [(1, "world", "anyone")], [(25, "world", "anyone")],
            [(31, "world", "x")], [(31, "auth", "")], [(31, "super", "")], [(31, None, "x")],
            [(31, "nope", "x")], [(31, "digest", None)], [(31, "digest", "x")],
            [(31, "digest", "a:b:c")], [(31, "digest", ":b"), (1, "world", "anyone")],
            [(31, "digest", "u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ="), (1, "world", "anyone")],
            [(31, "ip", "127.0.0.1")], [(31, "ip", "127.0.0.0/8")], [(31, "ip", "1.2.3")],
            [(31, "ip", "10.0.0.0/8"), (1, "world", "anyone")], [(31, "ip", "1.2.3.4/33")],
            [(31, "ip", "300.1.1.1")], [(31, "ip", "10.0.0.0/")]]
# Which of the connections may set watches, and how: one mode for each.
PLAIN, STANDARD, PERSISTENT = range(3)


class Conversation:
    def __init__(self, seed, ports):
        self.random = random.Random(seed)
        self.ports = ports
        self.watch_mode = seed % 2
        self.zxid = 0
        # Before 3.9 exists asks for no permission: either all may read, or nobody asks it.
        is_old = answer_to(ports[0], b"srvr").startswith(b"Zookeeper version: 3.8")
        self.asks_exists = not is_old or seed % 4 < 2
        self.acls = [entries for entries in ODD_ACLS if not is_old or not self.asks_exists or any(
            perms & 1 and scheme == "world" for perms, scheme, _ in entries or [])]

    def path(self):
        if self.random.random() < 0.04:
            return self.random.choice(ODD_PATHS)
        depth = self.random.choice([1, 1, 2, 2, 3])
        return "".join("/" + self.random.choice("abc") for _ in range(depth))

    def acl(self):
        return OPEN if self.random.random() < 0.7 else self.random.choice(self.acls)

    # 3.9 refuses a multi with a null ACL as a whole, and 3.8 that part of it.
    def create_part(self, flags):
        body = self.create(flags)
        return self.create_part(flags) if body[-8:-4] == integer(-1) else body

    def value(self, _path):
        return self.random.choice([None, "", "x", "hello world"])

    def version(self):
        return self.random.choice([-1, -1, -1, 0, 1, 2, -2])

    def create(self, flags):
        path = self.path()
        return string(path) + string(self.value(path)) + acls(self.acl()) + integer(
            self.random.choice(flags))

    def versioned(self):
        return string(self.path()) + integer(self.version())

    def set_data(self):
        path = self.path()
        return string(path) + string(self.value(path)) + integer(self.version())

    def multi(self):
        records = {CREATE: lambda: self.create_part([0, 0, 1, 2, 3, 4]),
                   CREATE_CONTAINER: lambda: self.create_part([4]), DELETE: self.versioned,
                   CHECK: self.versioned, SET_DATA: self.set_data}
        body = b""
        for _ in range(self.random.randrange(5)):
            opcode = self.random.choice(list(records))
            body += part(opcode, records[opcode]())
        if self.random.random() < 0.05:
            body += part(self.random.choice([GET_CHILDREN, 20, 99]), string("/a") + NO)
        return body + END

    def multi_read(self):
        if self.random.random() < 0.1:
            return part(DELETE, self.versioned()) + END
        return b"".join(part(self.random.choice([GET_DATA, GET_CHILDREN]),
                             string(self.path() if self.random.random() < 0.9 else None) + NO)
                        for _ in range(self.random.randrange(4))) + END

    def read(self, role):
        watch = role == STANDARD and self.random.random() < 0.5
        body = string(self.path()) + (YES if watch else NO)
        return body[:self.random.randrange(len(body))] if self.random.random() < 0.03 else body

    def paths(self):
        count = self.random.randrange(3)
        return integer(count) + b"".join(string(self.path()) for _ in range(count))

    def set_watches(self):
        since = self.random.choice([0, self.zxid, max(0, self.zxid - 20)])
        # Before 3.9.6, Apache reports the missed changes of unreadable znodes too.
        if self.acls == ODD_ACLS:
            return long(2 ** 62) + self.paths() + integer(0) + self.paths()
        return long(since) + self.paths() + self.paths() + self.paths()

    def request(self, role):
        flags = [0, 0, 0, 0, 1, 2, 3, 5, 6, 7, -1, 9]
        records = {
            CREATE: lambda: self.create(flags), CREATE2: lambda: self.create(flags),
            CREATE_CONTAINER: lambda: self.create(flags + [4]), DELETE: self.versioned,
            SET_DATA: self.set_data, MULTI: self.multi, MULTI_READ: self.multi_read,
            SET_ACL: lambda: string(self.path()) + acls(self.acl()) + integer(self.version()),
            PING: lambda: b"", WHO_AM_I: lambda: b"", RECONFIG: lambda: VALID[RECONFIG],
            AUTH: lambda: integer(0) + string(self.random.choice(["digest", "ip"])) + string(
                self.random.choice(["u:p", "v:q"])),
        }
        reads = [EXISTS if self.asks_exists else GET_DATA, GET_DATA, GET_ACL, GET_CHILDREN,
                 GET_CHILDREN2, SYNC, GET_EPHEMERALS, GET_ALL_CHILDREN_NUMBER]
        records.update((opcode, lambda: self.read(role)) for opcode in reads)
        if role == STANDARD:
            records[SET_WATCHES] = self.set_watches
            records[REMOVE_WATCHES] = lambda: string(self.path()) + integer(
                self.random.choice([0, 1, 2, 3, 3, 9]))
        if role == PERSISTENT:
            records[ADD_WATCH] = lambda: string(self.path()) + integer(
                self.random.choice([self.watch_mode, self.watch_mode, 2]))
        often = [CREATE, CREATE, CREATE, CREATE2, DELETE, DELETE, SET_DATA, MULTI, MULTI]
        opcode = self.random.choice(list(records) + often)
        return opcode, records[opcode]()

    # A request's effect on later ones depends on how soon Apache applies it (setACL, and a
    # container that was asked for as an ephemeral), or it may be answered before its turn (auth).
    @staticmethod
    def goes_alone(opcode, body):
        return opcode in (SET_ACL, AUTH) or (
            opcode == CREATE_CONTAINER and body[-4:] in (integer(1), integer(3)))

    # One request, or many at once.
    def batch(self, role, first_xid):
        count = self.random.choice([1, 1, 1, 20])
        requests = []
        while len(requests) < count:
            opcode, body = self.request(role)
            if count == 1 or not self.goes_alone(opcode, body):
                xid = first_xid + len(requests)
                requests.append((opcode, integer(xid) + integer(opcode) + body))
        return requests

    # What one server says to them, to the sender and, up to a ping's answer, to the others.
    def say(self, connections, role, requests):
        for _, message in requests:
            connections[role].send_frame(message)
        said = [answers(connections[role], opcode) for opcode, _ in requests]
        for other in connections:
            if other is not connections[role]:
                other.send_frame(integer(-2) + integer(PING))
                said.append(answers(other, PING))
        self.zxid = max(self.zxid, said[-1][-1][1])
        return said

    # One comes back to its session, or moves it while the old connection is open; or it is
    # refused, for a wrong password or for a session that there never was. Whom that has cut off
    # comes back, too.
    def come_back(self, servers):
        role, way = self.random.randrange(3), self.random.choice(["again", "moved", "liar", "lost"])
        outcomes = []
        for connections in servers:
            old = connections[role]
            if way == "again":
                old.close()
            new = Connection(old.port, old.session + (99 if way == "lost" else 0),
                             bytes(16) if way == "liar" else old.password)
            outcome = [new.greeting, new.session == old.session, new.password == old.password,
                       new.is_open()]
            if way in ("again", "moved"):
                connections[role] = new
            else:
                new.close()
            if way == "liar":
                if connections is servers[0]:
                    old.await_close()
                elif not old.is_open():
                    sys.exit("a wrong password has closed the owner's connection")
                connections[role] = old.again()
            for at, connection in enumerate(connections):
                outcome.append(connection.is_open())
                if not outcome[-1]:
                    connections[at] = connection.again()
            outcomes.append(outcome)
        if outcomes[0] != outcomes[1]:
            sys.exit(f"{way}:\nApache {outcomes[0]}\nours   {outcomes[1]}")

    def hold(self, count):
        servers = [[Connection(port) for _ in range(3)] for port in self.ports]
        xid = 1
        while xid < count:
            if self.random.random() < 0.02:
                self.come_back(servers)
            role = self.random.randrange(3)
            requests = self.batch(role, xid)
            for apache, ours in zip(*(self.say(server, role, requests) for server in servers)):
                if apache != ours:
                    sys.exit(f"from request {xid} on, {[body.hex() for _, body in requests]}:\n"
                             f"Apache {apache}\nours   {ours}")
            xid += len(requests)
        for connection in servers[0] + servers[1]:
            connection.send_frame(integer(xid) + integer(CLOSE_SESSION))
            answers(connection, CLOSE_SESSION)
            connection.close()


# ---------------------------------------------------------------- quotas

QUOTAS = "/zookeeper/quota"
# Unlike Apache 3.9, zkfsd refuses limits that it can't parse.
LIMITS = ["count=5,bytes=-1", "count=-1,bytes=20=;byteHardLimit=30;countHardLimit=-1", "",
          "count=3,bytes=-1=;byteHardLimit=-1;countHardLimit=4", "count=2,bytes=2",
          "count=-1,bytes=-1=;byteHardLimit=40;countHardLimit=6"]
# Apache's server ends at those that it can't read.
STATS = ["count=0,bytes=0", "", ",", "bytes=7;x=3,count=+2", "a==4,count=1=2;bytes=3,,"]


class QuotaConversation(Conversation):
    def __init__(self, seed, ports):
        super().__init__(seed, ports)
        self.planned = []

    def limited(self):
        return self.random.choice(["/a", "/a", "/a/b", "/b", "/zookeeper"])

    def path(self):
        if self.random.random() > 0.15:
            return super().path()
        return QUOTAS + self.limited() + self.random.choice(
            ["", "/zookeeper_limits", "/zookeeper_stats", "/zookeeper_stats"])

    def value(self, path):
        texts = {"zookeeper_limits": LIMITS, "zookeeper_stats": STATS}.get(path.split("/")[-1])
        return self.random.choice(texts) if texts else super().value(path)

    # What zkCli's setquota sends, each alone or all at once.
    def set_quota(self):
        path = self.limited()
        names = path.split("/")
        above = ["/".join(names[:size]) for size in range(2, len(names) + 1)]
        limits, stats = path + "/zookeeper_limits", path + "/zookeeper_stats"
        records = [string(QUOTAS + each) + string(data) + acls(OPEN) + integer(0) for each, data in
                   [(each, None) for each in above] +
                   [(limits, self.random.choice(LIMITS)), (stats, "count=0,bytes=0")]]
        if self.random.random() < 0.2:
            return [(MULTI, b"".join(part(CREATE, record) for record in records) + END)]
        return [(CREATE, record) for record in records]

    def request(self, role):
        if not self.planned and self.random.random() < 0.03:
            self.planned = self.set_quota()
        return self.planned.pop(0) if self.planned else super().request(role)

    # Each alone: what is enforced depends on how soon Apache applies what is before it.
    def batch(self, role, first_xid):
        opcode, body = self.request(role)
        return [(opcode, integer(first_xid) + integer(opcode) + body)]


def tree(connection, path="/"):
    found = {}
    for opcode in (GET_DATA, GET_ACL, GET_CHILDREN2):
        connection.send_frame(integer(1) + integer(opcode) + string(path) + NO)
        found[path, opcode] = answers(connection, opcode)[-1][2:]
    children = found[path, GET_CHILDREN2][1]  # None: they may not be read
    for name in children[0] if children else []:
        found.update(tree(connection, path.rstrip("/") + "/" + name.decode()))
    return found


def compare_trees(ports):
    apache, ours = (tree(Connection(port)) for port in ports)
    for key in sorted(apache.keys() | ours.keys()):
        if apache.get(key) != ours.get(key):
            sys.exit(f"{key}:\nApache {apache.get(key)}\nours   {ours.get(key)}")


# ---------------------------------------------------------------- what time does

# Containers and znodes with a time to live, in each other; some are written to, and then some
# deleted. All at once, so that nothing goes before the last is there.
def make_removable(connections, seed):
    chance = random.Random(seed)
    paths = ["/root"]
    requests = [(CREATE, string("/root") + string("") + acls(OPEN) + integer(0))]
    for number in range(200):
        paths.append(f"{chance.choice(paths)}/{number}")
        head = string(paths[-1]) + string("x") + acls(OPEN)
        requests.append(chance.choice([
            (CREATE, head + integer(0)), (CREATE_CONTAINER, head + integer(4)),
            (CREATE_TTL, head + integer(5) + long(chance.choice([1000, 1500, 10**9])))]))
    requests += [(SET_DATA, string(path) + string("y") + integer(-1))
                 for path in chance.sample(paths, 20)]
    requests += [(DELETE, string(path) + integer(-1)) for path in chance.sample(paths, 100)]
    for connection in connections:
        for opcode, body in requests:
            connection.send_frame(integer(1) + integer(opcode) + body)
    for connection in connections:
        for opcode, _ in requests:
            answers(connection, opcode)


# The order in which they go is nobody's: what is left is the same, with the same versions.
def left(connection):
    return {path: (record[0], record[1][4:8]) for (path, opcode), (_, record, _) in
            tree(connection).items() if record and opcode == GET_DATA and path.startswith("/root")}


def compare_removal(ports):
    connections = [Connection(port, timeout_ms=30000) for port in ports]
    make_removable(connections, 1)
    time.sleep(1.5)  # nothing is older than it may get
    before, after, end = None, [left(each) for each in connections], time.monotonic() + 20
    while (after[0] != after[1] or before != after) and time.monotonic() < end:
        time.sleep(0.3)
        before, after = after, [left(each) for each in connections]
    if after[0] != after[1]:
        sys.exit(f"Apache {after[0]}\nours   {after[1]}")


CONVERSATIONS = {"odd": odd_conversations, "sasl": sasl_conversations,
                 "identity": identity_conversations}
COMPARISONS = {"cut": compare_malformed, "long": compare_long, "words": compare_words,
               "time": compare_removal}


def main(mode, *numbers):
    ports = [int(number) for number in numbers[:2]]
    if mode in COMPARISONS:
        COMPARISONS[mode](ports)
    elif mode in CONVERSATIONS:
        compare_conversations(ports, CONVERSATIONS[mode]())
    else:
        seed, count = int(numbers[2]), int(numbers[3])
        (QuotaConversation if mode == "quotas" else Conversation)(seed, ports).hold(count)
        compare_trees(ports)


if __name__ == "__main__":
    main(*sys.argv[1:])
