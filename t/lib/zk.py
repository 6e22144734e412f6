#!/usr/bin/python3
"""A ZooKeeper client for the shell tests, made of kazoo, that knows nothing of zkfs.

zk.py HOST:PORT COMMAND [ARG...]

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
  run [ARG...]                  Python from stdin, with zk (connected), args, wait_for, and
                                create_container(PATH), create_ttl(PATH, MILLISECONDS)
"""
import logging
import os
import struct
import sys
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException
from kazoo.protocol.serialization import Create2, int_struct, write_buffer, write_string
from kazoo.security import OPEN_ACL_UNSAFE

logging.basicConfig(level=logging.CRITICAL)


def wait_for(seconds, condition):
    """Polls until condition() is true; an error once the time is over."""
    end = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > end:
            raise TimeoutError("waited %s seconds in vain" % seconds)
        time.sleep(0.01)


class CreateSpecial(Create2):
    """createContainer and createTTL, which kazoo lacks."""
    ttl_ms = None

    def serialize(self):
        body = write_string(self.path) + write_buffer(self.data) + int_struct.pack(len(self.acl))
        for acl in self.acl:
            body += int_struct.pack(acl.perms)
            body += write_string(acl.id.scheme) + write_string(acl.id.id)
        body += int_struct.pack(self.flags)
        return body + (struct.pack(">q", self.ttl_ms) if self.ttl_ms else b"")


def create_special(zk, opcode, flags, path, ttl_ms=None):
    request = CreateSpecial(path, b"special", OPEN_ACL_UNSAFE, flags)
    kind = type("Request", (CreateSpecial,), {"type": opcode, "ttl_ms": ttl_ms})
    result = zk.handler.async_result()
    zk._call(kind(*request), result)
    result.get(10)


def create(zk, *args):
    flags = [a for a in args if a in ("-e", "-s")]
    path, *data = [a for a in args if a not in ("-e", "-s")]
    value = data[0].encode() if data else None
    print(zk.create(path, value, ephemeral="-e" in flags, sequence="-s" in flags))


def get(zk, path):
    sys.stdout.buffer.write(zk.get(path)[0] or b"")


def null(zk, path):
    return zk.get(path)[0] is None


def set_data(zk, path, data, version="-1"):
    zk.set(path, data.encode(), int(version))


def delete(zk, path, version="-1"):
    zk.delete(path, int(version))


def rmr(zk, path):
    zk.delete(path, recursive=True)


def ls(zk, path):
    for name in sorted(zk.get_children(path)):
        print(name)


def exists(zk, path):
    return zk.exists(path) is not None


def sync(zk, path):
    zk.sync(path)


def stat(zk, path, field):
    print(getattr(zk.exists(path), field))


def run(zk, *args):
    names = {
        "zk": zk, "args": args, "wait_for": wait_for,
        "create_container": lambda path: create_special(zk, 19, 4, path),
        "create_ttl": lambda path, ttl_ms: create_special(zk, 21, 5, path, ttl_ms),
    }
    exec(compile(sys.stdin.read(), "stdin", "exec"), names)


COMMANDS = {"create": create, "get": get, "null": null, "set": set_data, "delete": delete,
            "rmr": rmr, "ls": ls, "exists": exists, "stat": stat, "sync": sync,
            "run": run}


def tls_options():
    """Of $TEST_TLS, a key and its certificate; beside it is ca.pem."""
    name = os.environ.get("TEST_TLS")
    if not name:
        return {}
    return {"use_ssl": True, "certfile": name, "keyfile": name,
            "ca": os.path.join(os.path.dirname(name), "ca.pem")}


def main():
    if len(sys.argv) < 3 or sys.argv[2] not in COMMANDS:
        sys.exit(__doc__)
    zk = KazooClient(hosts=sys.argv[1], timeout=10, **tls_options())
    zk.start(timeout=15)
    try:
        result = COMMANDS[sys.argv[2]](zk, *sys.argv[3:])
    except KazooException as error:
        sys.exit("%s: %s" % (type(error).__name__, error))
    finally:
        zk.stop()
        zk.close()
    return 1 if result is False else 0


if __name__ == "__main__":
    sys.exit(main())
