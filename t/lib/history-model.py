#!/usr/bin/env python3
"""The model of history: what a client saw of a small tree after each of its random writes.

history-model.py plan SEED COUNT        prints COUNT faults, each kind among them
history-model.py write SEED HOSTS       writes at random, and adds what it saw to the file "model"
history-model.py check SEED HOST...     compares random moments on each server with the model
history-model.py verdict                fails if too many moments were refused
"""
import contextlib
import logging
import os
import pickle
import random
import re
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import BadArgumentsError, NoNodeError, ZookeeperError
from kazoo.security import make_acl

PATHS = ["/m", "/m/a", "/m/a/x", "/m/a/y", "/m/b", "/m/b/x", "/m/e1", "/m/e2"]
FAULTS = ["restart", "kill", "kill-leader", "kill-all", "miss", "wipe"]
WRITE_COUNT = 30
GAP_COUNT_MAX = 8
CHECK_COUNT = 10

logging.basicConfig(level=logging.CRITICAL)


@contextlib.contextmanager
def model_file():
    model = {"moments": {}, "answered": 0, "refused": 0}
    if os.path.exists("model"):
        with open("model", "rb") as file:
            model = pickle.load(file)
    yield model
    with open("model", "wb") as file:
        pickle.dump(model, file)


@contextlib.contextmanager
def session(hosts):
    zk = KazooClient(hosts=hosts, timeout=10)
    zk.start(timeout=60)
    zk.sync("/")
    yield zk
    zk.stop()


def see(zk, prefix=""):
    asked = [(path, zk.get_async(prefix + path), zk.get_acls_async(prefix + path),
              zk.get_children_async(prefix + path)) for path in PATHS]
    tree = {}
    for path, data, acls, children in asked:
        with contextlib.suppress(NoNodeError):
            tree[path] = (data.get()[0], tuple(data.get()[1]),
                          [(acl.perms, *acl.id) for acl in acls.get()[0]], sorted(children.get()))
    return tree


def operate(target, draw, tree):
    """target is a session or a multi. Some operations fail, which is a transaction too."""
    path = draw.choice(PATHS)
    value = draw.randbytes(draw.choice([0, 5, 200, 9000]))
    if len(value) == 200:  # history stores only the middle of such values
        value = b"<" * 300 + value[:draw.randrange(200)] + b">" * 300
    if path not in tree:
        target.create(path, value, ephemeral=path.startswith("/m/e"))
    elif draw.random() < 0.3 and path != "/m":
        target.delete(path)
    else:
        (target.set if isinstance(target, KazooClient) else target.set_data)(path, value)


def write_once(zk, draw, tree):
    choice = draw.random()
    if "/m" not in tree:
        zk.create("/m")
    elif choice < 0.15:
        acl = make_acl("ip", "10.0.0.%d" % draw.randrange(256), read=True)
        zk.set_acls(draw.choice(list(tree)), [make_acl("world", "anyone", all=True), acl])
    elif choice < 0.4:
        multi = zk.transaction()
        for _ in range(draw.randint(1, 3)):
            operate(multi, draw, tree)
        multi.commit()
    else:
        operate(zk, draw, tree)


def write(seed, hosts):
    """The first moment follows the end of the previous session, which removed its ephemerals."""
    draw = random.Random(seed)
    with model_file() as model, session(hosts) as zk:
        for _ in range(WRITE_COUNT):
            tree = see(zk)
            model["moments"][zk.last_zxid] = tree
            with contextlib.suppress(ZookeeperError):
                write_once(zk, draw, tree)


def may_refuse(span, zxid, may_lose):
    first, _, *ends = (int(text, 16) for text in re.findall(r"0x\w+", span))
    gaps = list(zip(ends[::2], ends[1::2]))
    if zxid < first:
        return may_lose or len(gaps) == GAP_COUNT_MAX
    return any(start < zxid < end for start, end in gaps)


def check_server(model, draw, host, may_lose):
    with session(host) as zk:
        zk.add_auth("digest", "super:test")  # Nobody else may read what was deleted in a gap.
        span = zk.get("/zookeeper/at")[0].decode()
        print(host, span)
        assert "lost" not in span, span
        for zxid in draw.sample(sorted(model["moments"]), CHECK_COUNT):
            try:
                tree = see(zk, "/zookeeper/at/0x%x" % zxid)
            except BadArgumentsError:
                span = zk.get("/zookeeper/at")[0].decode()
                assert may_refuse(span, zxid, may_lose), (hex(zxid), span)
                model["refused"] += 1
            else:
                assert tree == model["moments"][zxid], (host, hex(zxid), tree)
                model["answered"] += 1


def check(seed, *hosts):
    """A snapshot costs a server only its gap, but the last server is also trimmed and wiped."""
    with model_file() as model:
        for host in hosts:
            check_server(model, random.Random(seed + host), host, host == hosts[-1])


def plan(seed, count):
    draw = random.Random(seed)
    for _ in range(int(count) // len(FAULTS)):
        print(*draw.sample(FAULTS, len(FAULTS)))


def verdict():
    with model_file() as model:
        print(model["answered"], "moments were answered, and", model["refused"], "refused")
        assert model["refused"] > 0, "nothing was ever trimmed"
        assert model["answered"] >= model["refused"] / 2


{"plan": plan, "write": write, "check": check, "verdict": verdict}[sys.argv[1]](*sys.argv[2:])
