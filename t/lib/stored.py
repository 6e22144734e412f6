#!/usr/bin/env python3
"""The client that fills and examines the data in t/stored. It logs in as the super user.

stored.py PORT COMMAND [ARG...]

  fill ROOT [FEATURE...]   creates znodes of every kind below ROOT, and leaves a session with an
                           ephemeral there open; prints its ID and password
  add PATH SIZE            creates a znode with that many bytes, which compress well
  cut PID [FEATURE...]     fills /logged, and kills that server in the middle of many creates;
                           /cut/20 is acknowledged
  show PATH                prints the data, the Stat and the ACL of each znode of the subtree
  probe ROOT FILE          checks what fill has made and no Stat shows, and changes the tree for
                           that; FILE has the output of fill

The FEATUREs are those that the server has: quotas and keeper.
"""
import base64
import hashlib
import os
import signal
import struct
import sys
import time
from pathlib import Path

import raw
from session import Refusal, Session, child, names_in, stat_in, value_in

EPHEMERAL, SEQUENTIAL, CONTAINER, TTL = 1, 2, 4, 5
NO_NODE, QUOTA_EXCEEDED = -101, -125
CREATE_IF_NOT_EXISTS, REMOVE_RECURSIVE = 502, 503
AUTH_XID = -4
SESSION_MS = 3600 * 1000
TTL_MAX_MS = (1 << 40) - 1      # 34 years
PATIENCE_S = 30


def digest_of(login):
    return login.split(b":")[0] + b":" + base64.b64encode(hashlib.sha1(login).digest())


PRIVATE = [(31, b"digest", digest_of(b"alice:secret"))]
LONG_ACL = [(1 + i, b"digest", digest_of(b"user%d:secret" % i)) for i in range(9)] + raw.ANYONE


class Client(Session):
    def __init__(self, port, session=0, password=bytes(16), timeout_ms=10000):
        raw.FastClient.__init__(self, port, PATIENCE_S)
        self.xid = 0
        self.timeout_ms, self.session, self.password = self.connect(session, password, timeout_ms)

    def log_in(self):
        self.send_frame(raw.request(AUTH_XID, *raw.add_auth(b"super:test")))
        assert self.reply() == (AUTH_XID, 0)
        return self

    def code_of(self, operation):
        self.xid += 1
        self.send_frame(raw.request(self.xid, *operation))
        return self.reply()[1]

    def has(self, path):
        return self.code_of(raw.read(raw.EXISTS, path)) != NO_NODE


def create_null(path):
    return raw.CREATE, raw.string(path) + raw.number(-1) + raw.acl(raw.ANYONE) + raw.number(0)


def create_ttl(path, ttl_ms):
    return raw.CREATE_TTL, raw.create(path, b"ttl", TTL)[1] + struct.pack(">q", ttl_ms)


def set_acl(path, entries):
    return raw.SET_ACL, raw.string(path) + raw.acl(entries) + raw.number(-1)


def fill_quotas(zk, root):
    quota = b"/zookeeper/quota" + root
    zk.do_all([
        raw.create(root + b"/limited"),
        raw.create(quota),
        raw.create(quota + b"/limited"),
        raw.create(quota + b"/limited/zookeeper_limits", b"count=-1,bytes=-1=;countHardLimit=3"),
        raw.create(quota + b"/limited/zookeeper_stats", b"count=0,bytes=0"),
        raw.create(root + b"/limited/first", b"12345"),
    ])


def fill_keeper(zk, root):
    """Writes with the extensions of ClickHouse Keeper."""
    paths = [root + name for name in (b"/keeper", b"/keeper", b"/keeper/a", b"/keeper/a/b")]
    zk.do(*raw.multi([(CREATE_IF_NOT_EXISTS, raw.create(path)[1]) for path in paths]))
    zk.do(REMOVE_RECURSIVE, raw.string(root + b"/keeper/a") + raw.number(100))
    assert zk.has(root + b"/keeper") and not zk.has(root + b"/keeper/a")


def fill(port, root, *features):
    """The container and the znodes with a TTL have a child, so that they never expire."""
    zk = Client(port, timeout_ms=SESSION_MS).log_in()
    zk.do_all([
        raw.multi([raw.create(root + name, name) for name in (b"", b"/z", b"/z/a", b"/a")]),
        create_null(root + b"/null"),
        raw.create(root + b"/empty", entries=LONG_ACL),
        raw.create(root + b"/split", bytes(range(256)) * 4, entries=LONG_ACL),
        raw.create(root + "/gr\u00fc\u00df \u4e2d".encode(), b"\0\xff" * 300),
        raw.create(root + b"/private", b"secret", entries=PRIVATE),
        raw.set_data(root + b"/z", b"once"),
        raw.multi([raw.set_data(root + b"/z", b"twice"), raw.delete(root + b"/a")]),
        set_acl(root + b"/z/a", PRIVATE + raw.ANYONE),
        raw.create(root + b"/ephemeral", b"held", EPHEMERAL),
        raw.create(root + b"/queue"),
        *[raw.create(root + b"/queue/n-", b"", SEQUENTIAL)] * 3,
        raw.delete(root + b"/queue/n-0000000002"),
        (raw.CREATE_CONTAINER, raw.create(root + b"/container", b"container", CONTAINER)[1]),
        raw.create(root + b"/container/child"),
        create_ttl(root + b"/brief", 1000),
        raw.create(root + b"/brief/child"),
        create_ttl(root + b"/lasting", TTL_MAX_MS),
        raw.create(root + b"/lasting/child"),
    ])
    for feature in features:
        {b"quotas": fill_quotas, b"keeper": fill_keeper}[feature](zk, root)
    with Client(port) as passing:
        passing.do(*raw.create(root + b"/gone", b"", EPHEMERAL))
    print(zk.session, zk.password.hex())


def add(port, path, size):
    with Client(port) as zk:
        zk.do(*raw.create(path, b"0123456789" * (int(size) // 10)))


def cut(port, pid, *features):
    """One process does all this, so that the server has no time to write its tree."""
    fill(port, b"/logged", *features)
    zk = Client(port)
    zk.do(*raw.create(b"/cut"))
    for number in range(80):
        zk.send_frame(raw.request(number + 2, *raw.create(b"/cut/%02d" % number, b"value")))
        if number < 20:
            assert zk.reply() == (number + 2, 0)
    assert zk.reply() == (22, 0)
    os.kill(int(pid), signal.SIGKILL)


def describe(zk, path):
    reply = zk.do(*raw.read(raw.GET_DATA, path))
    data, stat = value_in(reply), stat_in(reply)
    if data and len(data) > 200:
        data = "sha256:" + hashlib.sha256(data).hexdigest()
    if path == b"/zookeeper/config":
        stat = stat._replace(mtime=0)   # Each server sets it when it starts.
    entries = zk.do(raw.GET_ACL, raw.string(path))[:-68]
    return f"{data!r} {tuple(stat)} {entries!r}"


def show(port, top):
    def walk(path):
        try:
            print(path, describe(zk, path))
        except Refusal as refusal:
            print(path, refusal.name)
            return
        for name in sorted(names_in(zk.do(*raw.read(raw.GET_CHILDREN, path)))):
            walk(child(path, name))

    with Client(port).log_in() as zk:
        zk.do(raw.SYNC, raw.string(b"/"))
        walk(top)


def expires_when_empty(zk, path):
    zk.do(*raw.delete(path + b"/child"))
    end = time.monotonic() + PATIENCE_S
    while zk.has(path):
        assert time.monotonic() < end, f"{path} does not expire"
        time.sleep(0.02)


def probe(port, root, file):
    """The first release has no quotas. Only show finds that a znode is missing."""
    session, password = Path(os.fsdecode(file)).read_text().split()
    with Client(port, int(session), bytes.fromhex(password), SESSION_MS) as zk:
        assert zk.session == int(session), "the session is lost"
        assert zk.code_of(raw.read(raw.GET_DATA, root + b"/private")) == raw.NO_AUTH
    with Client(port) as zk:
        assert not zk.has(root + b"/ephemeral"), "the ephemeral has outlived its session"
        name = value_in(zk.do(*raw.create(root + b"/queue/n-", b"", SEQUENTIAL)))
        assert name == root + b"/queue/n-0000000003", name
        if zk.has(root + b"/limited"):
            zk.do(*raw.create(root + b"/limited/second"))
            code = zk.code_of(raw.create(root + b"/limited/third"))
            assert code == QUOTA_EXCEEDED, f"a create beyond the quota has the result {code}"
        zk.do(*raw.delete(root + b"/lasting/child"))
        if stat_in(zk.do(*raw.read(raw.EXISTS, root + b"/brief"))).mtime > time.time() * 1000:
            zk.do(*raw.set_data(root + b"/brief", b""))     # This clock is behind the archive's.
        expires_when_empty(zk, root + b"/brief")
        assert zk.has(root + b"/lasting"), "a znode has expired before its TTL"
        expires_when_empty(zk, root + b"/container")


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    {"fill": fill, "add": add, "cut": cut, "show": show, "probe": probe}[sys.argv[2]](
        int(sys.argv[1]), *map(os.fsencode, sys.argv[3:]))
