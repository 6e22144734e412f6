"""Calls on several mounts at once. They run in a scratch directory, which is then deleted."""
import contextlib

import lockstep
from differences import allow
from expect import expect, expect_among, expect_none, require
from pick import step
from setups import MOUNTS
from trees import USERS

SCRATCH = "/scratch"
ROUNDS = 12
CREATE = "WRONLY|CREAT|TRUNC"
PUBLIC, SECRET = (b"short", b"a longer value"), b"secret"


@contextlib.contextmanager
def scratch(world, **files):
    require(world.tree)
    for mount in world.mounts:
        lockstep.prepare(world, mount)
    zk, directory = world.znodes.zk, world.znodes.full(SCRATCH)
    zk.create(directory, None)
    for name, value in files.items():
        zk.create(f"{directory}/{name}", value)
    for mount in world.mounts:
        world.sync(mount)
    yield SCRATCH
    zk.sync("/")
    zk.delete(directory, recursive=True)
    world.note_change()


def value_of(world, path):
    world.znodes.zk.sync("/")
    return world.znodes.zk.get(world.znodes.full(path))[0]


def on_all_mounts(world, calls_of):
    """The results of calls_of(number) on all mounts, in one list."""
    actors = [world.user(number, 0).actor for number in MOUNTS]
    for number, actor in enumerate(actors):
        actor.begin("each", calls_of(number))
    return [result for actor in actors for result in actor.result()]


@step(0.7, lambda pick: [pick.among("flock", "lockf", None)])
def count_together(world, function):
    with scratch(world, count=b"0"):
        path = SCRATCH + "/count"
        results = on_all_mounts(world, lambda _: [("increment", path, function)] * ROUNDS)
        allowed = [None] + ["ESTALE"] * (not function and allow("compare-and-set"))
        for result in results:
            expect_among(result, allowed, "an increment succeeds")
        expect_among(int(value_of(world, path)), [results.count(None)], "no update is lost")


@step(0.4)
def append_together(world):
    with scratch(world):
        path = SCRATCH + "/log"
        results = on_all_mounts(world, lambda number: [
            ("write", path, "WRONLY|CREAT|APPEND", 0o644, bytes([number]))] * ROUNDS)
        expect_none(set(results) - {None}, "an append succeeds")
        expect_among(sorted(value_of(world, path)), [sorted([*MOUNTS] * ROUNDS)],
                     "appends are atomic")


@step(0.4)
def create_together(world):
    with scratch(world):
        results = on_all_mounts(world, lambda _: [
            ("write", f"{SCRATCH}/{at}", "WRONLY|CREAT|EXCL", 0o644, b"x") for at in range(ROUNDS)])
        expect(results.count(None) == ROUNDS and set(results) == {None, "EEXIST"},
               "exactly one creator succeeds", results)


# A churn returns one round of calls, and the paths that exist from the end of the first round on.
NEW, NAME, OTHER = (f"{SCRATCH}/{name}" for name in ("new", "name", "other"))
READS = [(verb, path) for verb in ("stat", "read", "list", "watch")
         for path in (SCRATCH, NEW, NAME, NAME + "/file")]


def rewrite_file(at):
    if at % 3 == 1:
        return [("die_writing", NAME), ("write_nested", NAME, PUBLIC[at % 2])], [NAME]
    return [("write", NAME, CREATE, 0o644, PUBLIC[at % 2])], [NAME]


def replace_file(at):
    return [("write", NEW, CREATE, 0o644, PUBLIC[at % 2]), ("rename", NEW, NAME, "replace")], [NAME]


def remove_directory(at):
    return [("mkdir", NAME, 0o755), ("write", NAME + "/file", CREATE, 0o644, PUBLIC[at % 2]),
            ("unlink", NAME + "/file"), ("rmdir", NAME)], []


def replace_secret(at):
    mode, value = (0o600, SECRET) if at % 2 else (0o644, PUBLIC[0])
    return [("write", NEW, CREATE, mode, value), ("rename", NEW, NAME, "replace")], [NAME]


def fill(*directories):
    return [call for path, value in zip(directories, PUBLIC)
            for call in [("mkdir", path, 0o755), ("write", path + "/file", CREATE, 0o644, value)]]


def switch_link(at):
    calls = [] if at else fill(OTHER + "0", OTHER + "1")
    calls += [("symlink", NEW, f"other{at % 2}"), ("rename", NEW, NAME, "replace")]
    return calls, [NAME, NAME + "/file"]


def exchange_directories(at):
    return [("rename", NAME, OTHER, "exchange")] if at else fill(NAME, OTHER), [NAME]


CHURNS = {churn.__name__: churn
          for churn in [rewrite_file, replace_file, remove_directory, replace_secret, switch_link,
                        exchange_directories]}


def check_sighting(churn, uid, call, result):
    detail = f"{call} by user {uid} gives {result}"
    if isinstance(result, bytes):
        expect(result != SECRET or uid == 0, "no open succeeds that every mode forbade", detail)
        expect(result in (*PUBLIC, SECRET), "a reader sees whole values", detail)
    elif isinstance(result, str):
        errors = ["ENOTDIR", "EISDIR"] + ["EACCES"] * (uid != 0)
        errors += ["ENOENT"] * (call[1] not in churn(0)[1])
        if call[0] == "list" and churn is exchange_directories and allow("renamed directory"):
            errors += ["ENOENT"]
        expect(result in errors, "a racing call fails only as on a local disk", detail)


def read_during(world, writer, changes, readers):
    """Returns each (call, result) that a reader has seen."""
    for reader in readers:
        reader.actor.begin("repeat", READS)
    for call in changes:
        writer.actor.must(*call)
    sightings = []
    for reader in readers:
        world.sync(reader.mount)
        seen = reader.actor.call("each", [])    # any request ends the repetition
        reader.actor.result()
        sightings += [((*call, str(reader.mount)), result) for call, result in seen]
    return sightings


@step(2, lambda pick: (pick.mount(), pick.among(*CHURNS), pick.among(*USERS),
                       pick.among("paced", "burst")))
def read_during_churn(world, number, name, uid, tempo):
    """If it is paced, no read overlaps two changes."""
    churn = CHURNS[name]
    changes = [call for at in range(1, ROUNDS) for call in churn(at)[0]]
    with scratch(world):
        writer = world.user(number, 0)
        readers = [world.user(other, uid) for other in MOUNTS if other != number]
        for call in churn(0)[0]:
            writer.actor.must(*call)
        for reader in readers:
            world.sync(reader.mount)
            reader.actor.must("each", READS)
        for batch in [changes] if tempo == "burst" else [[call] for call in changes]:
            for call, result in read_during(world, writer, batch, readers):
                if not (result == "ESTALE" and tempo == "burst" and allow("replaced twice")):
                    check_sighting(churn, uid, call, result)
