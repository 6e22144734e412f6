# pipelined.py SEED PORT...
#
# The pipelined form of same-answers.py, for any number of servers, which may be members of one
# ensemble. Several sessions at each server send the same requests of all kinds at once, each below
# a znode of its own and without waiting for an answer. Every session must get every answer, in
# order, and the same answers and events as the first. Zxids are left out, but must not decrease.

import importlib
import random
import socket
import sys
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

sys.dont_write_bytecode = True
zk = importlib.import_module("same-answers")
integer, string = zk.integer, zk.string

SESSIONS, BURSTS, BURST_SIZE = 3, 4, 150
ROOT = b"/" + b"r" * 32
PATIENCE_S = 30


class Reader(zk.Reader):
    def stat(self):
        return super().stat()[2:-1]


def random_request(chance):
    def path():
        return string(ROOT + chance.choice([b"/a", b"/b", b"/c", b"/a/x"]))

    def version():
        return integer(chance.choice([-1, -1, 0, 1]))

    def create(*flags):
        return path() + string("new") + zk.acls(zk.OPEN) + integer(chance.choice(flags))

    def part():
        opcode = chance.choice([zk.CREATE, zk.DELETE, zk.SET_DATA, zk.CHECK])
        return zk.part(opcode, path() + version() if opcode == zk.CHECK else bodies[opcode]())

    def read():
        return path() + chance.choice([zk.NO, zk.YES])

    bodies = {
        zk.CREATE: lambda: create(0, 0, 1, 2, 3),
        zk.CREATE2: lambda: create(0, 1),
        # A container without children ever is not removed by time.
        zk.CREATE_CONTAINER: lambda: (string(ROOT + b"/b") + string("") + zk.acls(zk.OPEN) +
                                      integer(4)),
        zk.DELETE: lambda: path() + version(),
        zk.SET_DATA: lambda: path() + string(str(chance.random())) + version(),
        zk.SET_ACL: lambda: path() + zk.acls(zk.OPEN) + version(),
        zk.MULTI: lambda: part() + part() + zk.END,
        zk.SYNC: path,
        zk.EXISTS: read,
        zk.GET_DATA: read,
        zk.GET_CHILDREN: read,
        zk.GET_CHILDREN2: read,
        zk.GET_ACL: path,
        zk.GET_EPHEMERALS: lambda: string(ROOT),
        zk.GET_ALL_CHILDREN_NUMBER: path,
        zk.MULTI_READ: lambda: zk.part(zk.GET_DATA, path() + zk.NO) + zk.END,
        zk.PING: lambda: b"",
    }
    opcode = chance.choice(list(bodies) + [zk.SYNC, zk.SET_DATA] * 3)
    return opcode, bodies[opcode]()


def make_bursts(seed):
    chance = random.Random(seed)
    bursts = [[random_request(chance) for _ in range(BURST_SIZE)] for _ in range(BURSTS)]
    bursts[0].insert(0, (zk.CREATE, string(ROOT) + string("") + zk.acls(zk.OPEN) + integer(0)))
    return bursts


def converse(port, bursts):
    root = b"/" + uuid.uuid4().hex.encode()
    connection = zk.Connection(port, timeout_ms=PATIENCE_S * 1000)
    connection.socket.settimeout(PATIENCE_S)
    got, sent, last_zxid = [], 0, 0
    for burst in bursts:
        asked = [(-2 if opcode == zk.PING else sent + at, opcode, body)
                 for at, (opcode, body) in enumerate(burst, 1)]
        sent += len(burst)
        connection.socket.sendall(b"".join(
            string(integer(xid) + integer(opcode) + body.replace(ROOT, root))
            for xid, opcode, body in asked))
        for xid, opcode, _ in asked:
            try:
                while (answer := zk.shown(opcode, connection.frame().replace(root, ROOT),
                                          Reader))[0] == "event":
                    got.append(answer)
            except socket.timeout:
                sys.exit(f"port {port}: no answer to request {xid}, operation {opcode}")
            if answer[0] != xid or answer[1] < last_zxid:
                sys.exit(f"port {port}: {answer} answers request {xid}, after zxid {last_zxid}")
            last_zxid = answer[1]
            got.append((xid, opcode) + answer[2:])
    connection.send_frame(integer(sent + 1) + integer(zk.CLOSE_SESSION))
    zk.answers(connection, zk.CLOSE_SESSION)
    return got


# On a slow machine a learner may miss syncLimit, and close its connections. One that hangs never
# finishes a conversation, however often that is begun.
def converse_whole(port, bursts):
    end = time.monotonic() + 2 * PATIENCE_S
    while True:
        try:
            return converse(port, bursts)
        except (EOFError, ConnectionError) as error:
            if time.monotonic() > end:
                sys.exit(f"port {port}: no conversation comes to its end: {error!r}")
            time.sleep(0.1)


def main(seed, *ports):
    bursts = make_bursts(int(seed))
    ports = [int(port) for port in ports] * SESSIONS
    with ThreadPoolExecutor(len(ports)) as pool:
        results = list(pool.map(lambda port: converse_whole(port, bursts), ports))
    for port, got in zip(ports, results):
        for first, other in zip(results[0], got):
            if first != other:
                sys.exit(f"port {ports[0]}: {first}\nport {port}: {other}")


main(*sys.argv[1:])
