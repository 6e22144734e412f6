#!/usr/bin/env python3
"""zk_run.py HOST:PORT [ARG...]: runs Python from standard input with a session of kazoo.

The code has these names: zk (connected), args, wait_for, create_container(PATH) and
create_ttl(PATH, MILLISECONDS).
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


def run(zk, *args):
    names = {
        "zk": zk, "args": args, "wait_for": wait_for,
        "create_container": lambda path: create_special(zk, 19, 4, path),
        "create_ttl": lambda path, ttl_ms: create_special(zk, 21, 5, path, ttl_ms),
    }
    exec(compile(sys.stdin.read(), "stdin", "exec"), names)


def tls_options():
    """Of $TEST_TLS, a key and its certificate; beside it is ca.pem."""
    name = os.environ.get("TEST_TLS")
    if not name:
        return {}
    return {"use_ssl": True, "certfile": name, "keyfile": name,
            "ca": os.path.join(os.path.dirname(name), "ca.pem")}


def main():
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    zk = KazooClient(hosts=sys.argv[1], timeout=10, **tls_options())
    zk.start(timeout=15)
    try:
        run(zk, *sys.argv[2:])
    except KazooException as error:
        sys.exit("%s: %s" % (type(error).__name__, error))
    finally:
        zk.stop()
        zk.close()


if __name__ == "__main__":
    main()
