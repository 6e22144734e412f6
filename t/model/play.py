#!/usr/bin/env -S python3 -B
"""Three mounts work in one directory at once, each through a relay that loses frames.

play.py ZKFS SEED ROUNDS UNKNOWN PORT...: mounts the servers on these loopback ports below the
current directory, and checks the history of each round (history.py). UNKNOWN is "never", or
"logged" for servers that may leave an outcome unknown. The seed decides the calls and the faults,
but not the timing. Exits 0 if every promise was kept, and prints what the run has met.
"""
import collections
import concurrent.futures
import contextlib
import errno
import os
import random
import subprocess
import sys
import time

from kazoo.client import KazooClient

from history import DONE, FAILED, UNKNOWN, Call, is_right
from relay import KINDS, Relay, random_faults

MOUNTS = 3
CALLS = 4  # of a mount in a round

# What the mounts do in a round: the files at its start, and the calls to choose from. Rivals write
# the same bytes. Where files are removed, all have one value: ZooKeeper can't make a write depend
# on the identity of a znode, so a file that is replaced while the write travels goes unnoticed.
GAMES = [
    ({"f": b"5"}, [("update", "f", b"+")] * 3 + [("read", "f", None)]),
    ({}, [("append", "f", b"x")] * 3 + [("append", "f", b"y"), ("read", "f", None)]),
    ({"f": b"A"}, [("write", "f", b"A"), ("write", "f", b"B"), ("append", "f", b"A"),
                   ("update", "f", b"A"), ("read", "f", None)]),
    ({"a": b"job"}, [("write", "a", b"job"), ("write", "a", b"job"), ("rename", "a", "b"),
                     ("rename", "b", "a"), ("unlink", "a", None), ("unlink", "b", None)]),
    ({}, [("create", "lock", None), ("claim", "lock", None), ("unlink", "lock", None),
          ("mkdir", "dir", None), ("rmdir", "dir", None), ("enqueue", "q-", b"job")]),
]

# The errors that a rival can cause. Any other but LOSSES is wrong in itself.
REFUSALS = {errno.ENOENT, errno.EEXIST, errno.ESTALE}
LOSSES = {errno.EIO, errno.ECONNABORTED}

WRITE_FLAGS = {"write": os.O_TRUNC, "enqueue": os.O_TRUNC, "append": os.O_APPEND,
               "create": os.O_EXCL, "claim": os.O_EXCL}
MODE_DIRECTORIES = {"enqueue": ".sequential", "claim": ".ephemeral"}


@contextlib.contextmanager
def opened(path, flags):
    file = os.open(path, flags)
    try:
        yield file
    finally:
        os.close(file)


def sync(directory):
    with opened(directory, os.O_RDONLY) as file:
        os.fsync(file)


def perform(directory, verb, name, argument, seen):
    """Appends to seen what it reads."""
    path = os.path.join(directory, MODE_DIRECTORIES.get(verb, ""), name)
    if verb == "read":
        sync(directory)
        with contextlib.suppress(FileNotFoundError), opened(path, os.O_RDONLY) as file:
            seen.append(os.read(file, 1000))
    elif verb == "update":
        with opened(path, os.O_RDWR) as file:
            seen.append(os.read(file, 1000))
            os.pwrite(file, seen[0] + argument, 0)
    elif verb in WRITE_FLAGS:
        with opened(path, os.O_WRONLY | os.O_CREAT | WRITE_FLAGS[verb]) as file:
            if argument:
                os.write(file, argument)
    elif verb == "rename":
        os.rename(path, os.path.join(directory, argument))
    else:
        getattr(os, verb)(path)


class Mount:
    def __init__(self, zkfs, name, ports, options):
        self.name, self.relay = name, Relay(ports)
        os.mkdir(name)
        with open(name + ".log", "w") as log:
            self.process = subprocess.Popen(
                [zkfs, "-f", "-o", options, self.relay.address, os.path.abspath(name)], stderr=log)
        end = time.monotonic() + 60
        while not os.path.exists(name + "/.zkfs/status"):
            assert self.process.poll() is None and time.monotonic() < end, "it was not mounted"
            time.sleep(0.02)

    def end(self):
        self.process.terminate()
        self.process.wait(60)

    def call(self, directory, verb, name, argument):
        seen, outcome, detail = [], DONE, ""
        begun = time.monotonic()
        try:
            perform(self.name + directory, verb, name, argument, seen)
        except OSError as error:
            assert error.errno in REFUSALS | LOSSES, (verb, error)
            outcome, detail = UNKNOWN if error.errno in LOSSES else FAILED, error.strerror
        return Call(verb, name, argument, outcome, begun, time.monotonic(),
                    seen[0] if seen else None, self.name, detail)

    def play(self, directory, choices, rng):
        calls = []
        sync(self.name)
        for _ in range(CALLS):
            faults = random_faults(rng, rng.choice((1, 1, 2, 5))) if rng.random() < 0.6 else []
            self.relay.plan(faults)
            calls.append(self.call(directory, *rng.choice(choices)))
        self.relay.plan([])
        return calls

    def count_logged(self, directory):
        with open(self.name + ".log") as log:
            return sum("outcome unknown" in line and directory + "/" in line for line in log)


def state_of(zk, directory):
    """Sequential names are numbered from 0."""
    zk.sync(directory)
    state, count = {}, 0
    for name in sorted(zk.get_children(directory)):
        value, stat = zk.get(directory + "/" + name)
        if name.startswith("q-"):
            name, count = "q-%d" % count, count + 1
        state[name] = (value, stat.version)
    return state


def fail(sentence, first, calls, last):
    print(sentence, "at first: %s" % first, sep="\n")
    for call in sorted(calls, key=lambda call: call.begun):
        print("%.4f-%.4f" % (call.begun, call.ended), call.who, *call[:4], call.detail, call.seen)
    sys.exit("at last: %s" % last)


def play_round(zk, mounts, pool, seed, number, allows_unknown):
    directory = "/seed-%d-round-%d" % (seed, number)
    files, choices = GAMES[number % len(GAMES)]
    zk.create(directory, None)
    for name, value in files.items():
        zk.create(directory + "/" + name, value)
    first = state_of(zk, directory)
    plays = [pool.submit(mount.play, directory, choices, random.Random(directory + mount.name))
             for mount in mounts]
    calls = [call for play in plays for call in play.result()]
    last = state_of(zk, directory)
    unknown = collections.Counter(call.who for call in calls if call.outcome == UNKNOWN)
    if not is_right(first, calls, last):
        fail(directory + ": no order explains this history", first, calls, last)
    if unknown and not allows_unknown:
        fail(directory + ": an outcome is unknown", first, calls, last)
    if any(mount.count_logged(directory) < unknown[mount.name] for mount in mounts):
        fail(directory + ": an unknown outcome is not in the log", first, calls, last)
    return calls


def main():
    zkfs, seed, rounds, unknown, *ports = sys.argv[1:]
    seed, ports = int(seed), [int(port) for port in ports]
    zk = KazooClient(",".join("127.0.0.1:%d" % port for port in ports), timeout=30)
    zk.start(60)
    calls = []
    with contextlib.ExitStack() as stack:
        mounts = []
        for at in range(MOUNTS):
            options = "timeout=30" + ",watch=nodes" * (at == 0) + "".join(
                "," + option for option in os.environ.get("MODEL_OPTIONS", "").split())
            mounts.append(Mount(zkfs, "m%d-%d" % (seed, at), ports, options))
            stack.callback(mounts[-1].end)
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(MOUNTS))
        for number in range(int(rounds)):
            calls += play_round(zk, mounts, pool, seed, number, unknown == "logged")
    zk.stop()
    outcomes = collections.Counter(call.outcome for call in calls)
    hits = sum((mount.relay.hits for mount in mounts), collections.Counter())
    print("calls:", dict(outcomes), "changes hit:", dict(hits))
    # Otherwise nothing was tested.
    assert all(hits[kind] for kind in KINDS)
    assert outcomes[DONE] > len(calls) / 3


if __name__ == "__main__":
    main()
