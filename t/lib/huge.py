"""Directories with very many children, for tests and benchmarks.

    huge.py fill PORT PATH COUNT NAME_SIZE   creates PATH, if need be, and so many children
    huge.py trickle PORT SERVER_PORT         relays replies at 640 KiB a second at most
    huge.py limits PORT                      checks the replies of src/zk/list_limit.h
"""
import struct
import sys
import time

import proxy
import raw

GET_CHILDREN2, SEQUENTIAL, SEQUENCE_SIZE = 12, 2, 10


def connect(port):
    client = raw.FastClient(int(port), 60)
    client.connect(timeout_ms=40000)
    return client


def call(client, operation):
    """Returns the body of the reply."""
    client.send_frame(raw.request(1, *operation))
    return client.frame()[16:]


def fill(port, path, count, name_size):
    client, path, count = connect(port), path.encode(), int(count)
    create = raw.create(path + b"/" + b"n" * (int(name_size) - SEQUENCE_SIZE), flags=SEQUENTIAL)
    step = 500000 // len(create[1])
    call(client, raw.create(path))
    for done in range(0, count, step):
        body = call(client, raw.multi([create] * min(step, count - done)))
        assert body[:4] == raw.number(raw.CREATE), body[:20]
    call(client, (raw.CLOSE, b""))


def trickle(port, server_port):
    def slowly(source):
        for chunk in proxy.chunks(source):
            yield chunk
            time.sleep(0.1)

    listener = proxy.listen(int(port))
    print("ready", flush=True)
    proxy.forward(listener.accept()[0], int(server_port), replies=slowly)


def limits(port):
    def limit(size, wants_part):
        return b"zkn1" + struct.pack(">i?", size, wants_part)

    fill(port, "/three", 3, 16)
    client = connect(port)
    opcode, record = raw.read(GET_CHILDREN2, b"/three")
    stat = call(client, (opcode, record))[-68:]
    names = [b"nnnnnn%010d" % number for number in range(3)]
    for trailer, count in [(limit(60, False), 3), (limit(59, False), -1), (limit(59, True), 2),
                           (limit(0, True), 1), (limit(-1, False), 3), (limit(0, True)[:-1], 3),
                           (bytes(9), 3)]:
        vector = raw.strings(names[:count]) if count > 0 else raw.number(count)
        assert call(client, (opcode, record + trailer)) == vector + stat, trailer
    assert call(client, (raw.GET_CHILDREN, record + limit(0, False))) == raw.strings(names)


if __name__ == "__main__":
    {"fill": fill, "trickle": trickle, "limits": limits}[sys.argv[1]](*sys.argv[2:])
