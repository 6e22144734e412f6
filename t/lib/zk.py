#!/usr/bin/env python3
"""A ZooKeeper client for the shell tests that shares no code with zkfs.

zk.py HOST:PORT[,...] COMMAND [ARG...]

  create [-e] [-s] PATH [DATA]  without DATA the znode's data is null; prints the path
  get PATH                      the data, as it is
  null PATH                     succeeds if the data is null
  set PATH DATA [VERSION]
  delete PATH [VERSION]
  rmr PATH
  ls PATH                       the children, sorted, one a line
  exists PATH
  sync PATH                     the server catches up with its leader
  stat PATH FIELD               one of the Stat's fields, by kazoo's name
"""
import contextlib
import os
import sys

import raw
from session import LOST, Refusal, child, names_in, open_session, stat_in, value_in

CREATE_FLAGS = {b"-e": 1, b"-s": 2}
write = sys.stdout.buffer.write


@contextlib.contextmanager
def unless_missing():
    try:
        yield
    except Refusal as refusal:
        if refusal.name != "NoNodeError":
            raise


def create(zk, *args):
    flags = sum(CREATE_FLAGS.get(word, 0) for word in args)
    path, *data = [word for word in args if word not in CREATE_FLAGS]
    value = raw.string(data[0]) if data else raw.number(-1)
    reply = zk.do(raw.CREATE, raw.string(path) + value + raw.acl(raw.ANYONE) + raw.number(flags))
    write(value_in(reply) + b"\n")


def get(zk, path):
    write(value_in(zk.do(*raw.read(raw.GET_DATA, path))) or b"")


def null(zk, path):
    return value_in(zk.do(*raw.read(raw.GET_DATA, path))) is None


def set_data(zk, path, data, version=-1):
    zk.do(raw.SET_DATA, raw.string(path) + raw.string(data) + raw.number(int(version)))


def delete(zk, path, version=-1):
    zk.do(raw.DELETE, raw.string(path) + raw.number(int(version)))


def children(zk, path):
    return names_in(zk.do(*raw.read(raw.GET_CHILDREN, path)))


def rmr(zk, path):
    with unless_missing():
        for name in children(zk, path):
            rmr(zk, child(path, name))
        delete(zk, path)


def ls(zk, path):
    write(b"".join(name + b"\n" for name in sorted(children(zk, path))))


def exists(zk, path):
    with unless_missing():
        zk.do(*raw.read(raw.EXISTS, path))
        return True
    return False


def sync(zk, path):
    zk.do(raw.SYNC, raw.string(path))


def stat(zk, path, field):
    print(getattr(stat_in(zk.do(*raw.read(raw.EXISTS, path))), field.decode()))


COMMANDS = {"create": create, "get": get, "null": null, "set": set_data, "delete": delete,
            "rmr": rmr, "ls": ls, "exists": exists, "stat": stat, "sync": sync}


def main():
    if len(sys.argv) < 3 or sys.argv[2] not in COMMANDS:
        sys.exit(__doc__)
    session = open_session(sys.argv[1].split(","), patience_s=15)
    try:
        with session as zk:
            return COMMANDS[sys.argv[2]](zk, *map(os.fsencode, sys.argv[3:])) is False
    except Refusal as refusal:
        return str(refusal)
    except LOST as error:
        return f"ConnectionLoss: {error}"


if __name__ == "__main__":
    sys.exit(main())
