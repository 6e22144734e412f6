"""Random grants and requests on a closed ensemble, compared with a model.

usage: grants-model.py SEED ROUNDS PORT...

Each round stores a new table as the super user. Each user then sends random requests to a random
member, and the answers are compared with the super user's view of the tree.
"""
import base64
import hashlib
import itertools
import random
import struct
import sys
import time

import raw
from raw import number, string

TABLE = b"/zookeeper/grants"
NAMES = [b"a", b"ab", b"a-", b"b"]
PATHS = [b"/" + b"/".join(names) for depth in (1, 2, 3)
         for names in itertools.product(NAMES, repeat=depth)]
USERS = [b"ann", b"bob", b"cy"]
NONE, PASS, READ, REGISTER, WRITE = range(5)
RIGHTS = {READ: b"read", REGISTER: b"register", WRITE: b"write"}
NO_NODE, GET_CHILDREN2, EPHEMERAL = -101, 12, 1


# ---- the model


def is_within(path, top):
    return top in (b"/", path) or path.startswith(top + b"/")


def right_at(rows, path):
    covering = [right for right, top in rows if is_within(path, top)]
    return max(covering, default=PASS if any(is_within(top, path) for _, top in rows) else NONE)


def may_write(right, kind, exists, is_own):
    if kind in ("create", "register"):
        return right >= (WRITE if kind == "create" else REGISTER) or (right >= PASS and exists)
    return (right == WRITE or (right == REGISTER and (is_own or not exists))
            or (kind == "delete" and is_own))


# ---- clients


class Session(raw.FastClient):
    def __init__(self, port, *logins):
        super().__init__(port, 30)
        self.id = self.connect(timeout_ms=30000)[1]
        self.events = []
        for login in logins:
            assert self.ask(raw.add_auth(login))[0] == 0

    def ask(self, operation):
        self.send_frame(raw.request(1, *operation))
        while True:
            frame = self.frame()
            xid, self.zxid, code = struct.unpack_from(">iqi", frame)
            if xid != -1:
                return code, frame[16:]
            self.events.append(frame[28:])

    def sync(self):
        assert self.ask((raw.SYNC, string(b"/")))[0] == 0

    def get(self, path):
        """The code, the value, the owner and the number of children."""
        code, body = self.ask(raw.read(raw.GET_DATA, path))
        return (code, body[4:-68], *struct.unpack(">q4xi8x", body[-24:])) if code == 0 else (code,)

    def list(self, path):
        code, body = self.ask(raw.read(GET_CHILDREN2, path))
        names, at = [], 4
        while code == 0 and at < len(body) - 68:
            size = int.from_bytes(body[at:at + 4], "big")
            names.append(body[at + 4:at + 4 + size])
            at += 4 + size
        return code, sorted(names)


def identity(user):
    return b"digest:%s:%s" % (user, base64.b64encode(hashlib.sha1(user + b":pw").digest()))


def expect(what, expected, actual):
    if expected != actual:
        sys.exit(f"{what}: the model expects {expected}, but the server gives {actual}")


class Round:
    def __init__(self, chance, ports):
        self.chance, self.ports = chance, ports
        self.boss = Session(chance.choice(ports), b"super:secret")
        self.boss.sync()
        self.counts = [0, 0]

    def pick_path(self):
        return self.chance.choice(self.chance.choice([PATHS[:4], PATHS[:20], PATHS]))

    def stored_rows(self):
        rows = {user: [] for user in USERS}
        for line in self.boss.get(TABLE)[1].splitlines():
            for user, right in itertools.product(USERS, RIGHTS):
                if line.startswith(b"%s\t%s\t" % (identity(user), RIGHTS[right])):
                    rows[user].append((right, line.split(b"\t")[2]))
        return rows

    def store_rows(self):
        lines = [line for line in self.boss.get(TABLE)[1].splitlines() if b"\tmember" in line]
        lines += [b"\t".join([identity(user), self.chance.choice(list(RIGHTS.values())),
                              self.pick_path() if self.chance.random() < 0.97 else b"/"])
                  for user in USERS for _ in range(self.chance.randrange(6))]
        self.chance.shuffle(lines)
        expect("the table", 0, self.boss.ask(raw.set_data(TABLE, b"\n".join(lines)))[0])

    def check_read(self, client, rows, path):
        right, (code, *znode) = right_at(rows, path), self.boss.get(path)
        names = [name for name in self.boss.list(path)[1]
                 if right_at(rows, path.rstrip(b"/") + b"/" + name) != NONE]
        if right == NONE:
            code, znode, names = raw.NO_AUTH, [], []
        elif code == 0 and right == PASS:
            znode = [b"", znode[1], len(names)]
        past = b"/zookeeper/at/0x%x%s" % (self.boss.zxid, path.rstrip(b"/"))
        for asked in (path, past):
            expect(f"{rows}: get {asked}", (code, *znode), client.get(asked))
            expect(f"{rows}: list {asked}", (code, names), client.list(asked))

    def check_write(self, client, rows, path):
        kind = self.chance.choice(["create", "register", "set", "delete"])
        operation = {"create": raw.create(path, b"new"), "set": raw.set_data(path, b"set"),
                     "register": raw.create(path, b"own", EPHEMERAL),
                     "delete": raw.delete(path)}[kind]
        before = self.boss.get(path)
        is_allowed = may_write(right_at(rows, path), kind, before[0] == 0,
                               before[0] == 0 and before[2] == client.id)
        if self.chance.random() < 0.5:
            code = client.ask(operation)[0]
        else:
            code = struct.unpack_from(">5xi", client.ask(raw.multi([operation]))[1])[0]
        expect(f"{rows}: may {kind} {path}", is_allowed, code != raw.NO_AUTH)
        self.counts[is_allowed] += 1
        self.boss.sync()
        if not is_allowed:
            expect(f"{path} after a refusal", before, self.boss.get(path))

    def check_event(self, client, rows, path):
        client.sync()
        client.events.clear()
        operation = self.chance.choice([raw.create(path, b"boss")] * 2 + [raw.delete(path)])
        has_changed = self.boss.ask(operation)[0] == 0
        client.sync()
        expect(f"{rows}: events", [path] if has_changed and right_at(rows, path) != NONE else [],
               client.events)

    def check_users(self):
        stored = self.stored_rows()
        for users in [[user] for user in USERS] + [self.chance.sample(USERS, 2)]:
            rows = [row for user in users for row in stored[user]]
            client = Session(self.chance.choice(self.ports), *[user + b":pw" for user in users])
            self.boss.sync()
            expect(f"{rows}: watch", 0 if rows else raw.NO_AUTH,
                   client.ask((raw.ADD_WATCH, string(b"/") + number(1)))[0])
            for _ in range(20):
                near = self.chance.choice(rows)[1].rstrip(b"/") if rows else b""
                paths = [self.pick_path(), near + b"/" + self.chance.choice(NAMES), near or b"/a"]
                self.check_event(client, rows, self.chance.choice(paths))
                self.check_read(client, rows, self.chance.choice(paths + [b"/"]))
                self.check_write(client, rows, self.chance.choice(paths))
            client.ask((raw.CLOSE, b""))
            client.close()
            self.boss.sync()

    def check_revocation(self):
        """Each member closes the connections whose rows change, within a second."""
        old = self.stored_rows()
        clients = [(user, Session(port, user + b":pw")) for user in USERS for port in self.ports]
        self.store_rows()
        new, begun = self.stored_rows(), time.monotonic()
        for user, client in clients:
            if sorted(old[user]) != sorted(new[user]):
                expect(f"{user} is disconnected", True, client.is_closed())
            else:
                client.sync()
            client.close()
        return time.monotonic() - begun


def main(seed, count, *ports):
    chance = random.Random(seed)
    refused = allowed = slowest = 0
    for _ in range(count):
        each = Round(chance, ports)
        each.check_users()  # The first round has the table from before the last failure.
        slowest = max(slowest, each.check_revocation())
        refused, allowed = refused + each.counts[0], allowed + each.counts[1]
        each.boss.close()
    print(f"{allowed} writes allowed, {refused} refused; slowest revocation {slowest:.3f} s")
    expect("both outcomes", True, allowed > 0 and refused > 0)


main(*map(int, sys.argv[1:]))
