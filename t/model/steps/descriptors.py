"""Descriptors and working directories that stay open across steps."""
import lockstep
from differences import allow
from expect import expect, expect_among, require
from held import BROKEN, EXPIRED, RENAMED, Held
from pick import step
from trees import DIR, FILE, content_of

HELD_COUNT_MAX = 8


def is_writable(held):
    return held.flags != "RDONLY"


def is_readable(held):
    return held.kind == FILE and "WRONLY" not in held.flags


def find(world, key, is_suitable=lambda held: True):
    require(key in world.held and is_suitable(world.held[key]))
    return world.held[key]


def prepared(world, held):
    """False if the failed commit of its draft has closed it."""
    lockstep.prepare(world, held.mount)
    return lockstep.is_open(world, held)


def opening(pick):
    if pick.chance(0.4):
        return (*pick.who(), pick.among("x", ".")), pick.path(DIR), "RDONLY"
    return ((*pick.who(), pick.among("x", "y")), pick.path(FILE),
            pick.among("RDONLY", "RDWR", "RDWR", "WRONLY", "WRONLY|APPEND"))


@step(10, opening)
def hold(world, key, path, flags):
    require(key not in world.held and len(world.held) < HELD_COUNT_MAX)
    who, slot = key[:2], key[2]
    if lockstep.call_by_path(world, who, ("open", path, slot, flags)) is None:
        user = world.user(*who)
        [path] = user.twin.must("locate", slot)
        world.held[key] = Held(user, slot, world.tree[path].kind, flags, path,
                               {content_of(world.tree, path)})


@step(4, lambda pick: [pick.held()])
def close(world, key):
    held = find(world, key)
    if prepared(world, held):
        errors = ["EIO"] * (held.fate in (BROKEN, EXPIRED))
        expect_among(lockstep.discard(world, held), [None, *errors], "close succeeds")


def compare(world, held, verb, *arguments):
    call = verb, held.slot, *arguments
    lockstep.compare(world, held.user, call, held.user.actor.call(*call))


@step(6, lambda pick: [pick.held(is_readable)])
def read_held(world, key):
    held = find(world, key, is_readable)
    if not prepared(world, held):
        return
    if held.fate in (BROKEN, EXPIRED):
        expect_among(held.user.actor.call("pread", held.slot), lockstep.errors_after(held.fate),
                     f"a read fails if its file or lock is {held.fate}")
        return
    if (held.is_gone or not held.read_zxid) and allow("one version"):
        expect_among(held.user.actor.call("pread", held.slot),
                     held.values | {held.user.twin.must("pread", held.slot)},
                     "a descriptor reads a value that its file has had")
    if not held.is_gone:
        compare(world, held, "pread")
        compare(world, held, "fstat")
        lockstep.note_read(world, held)


def change(pick):
    return pick.among(*[("pwrite", pick.value(), pick.among(0, 0, 3))] * 3,
                      ("ftruncate", pick.among(0, 2, 9)))


@step(7, lambda pick: (pick.held(is_writable), *change(pick)))
def write_held(world, key, *words):
    held = find(world, key, is_writable)
    if prepared(world, held):
        lockstep.commit(world, held, words,
                        lambda: held.user.actor.call("commit", held.slot, *words))


@step(1.5, lambda pick: (pick.held(), pick.mode(pick.among(FILE, DIR)) & 0o777))
def chmod_held(world, key, mode):
    held = find(world, key, lambda held: held.slot != "." and not held.is_gone)
    if prepared(world, held):
        compare(world, held, "fchmod", mode)
        world.note_change(held.mount)


def can_draft(held):
    """A timer commits appends."""
    return held.flags in ("RDWR", "WRONLY") and held.path and not held.fate


@step(4, lambda pick: (pick.held(can_draft), pick.value()))
def draft(world, key, value):
    """Nobody else may see this write until the next step on its mount commits it."""
    held = find(world, key, can_draft)
    require(not world.tree[held.path].mode & 0o6000)    # a write clears these bits at once
    if prepared(world, held) and allow("uncommitted"):
        result = held.user.actor.call("pwrite", held.slot, value, 0)
        if result == "ESTALE" and lockstep.is_read_outdated(world, held):
            allow("compare-and-set")
            lockstep.discard(world, held)
            return
        expect(not isinstance(result, str), "pwrite succeeds", f"got {result}")
        held.draft = ("pwrite", value, 0)


def check_old_stream(held):
    """POSIX leaves open whether a stream shows the changes since it was opened or rewound."""
    names = held.user.actor.call("entries", held.slot)
    listings = [*map(set, held.values)] + [set()] * held.is_gone
    expect(held.is_gone if names == "ENOENT"
           else set.intersection(*listings) <= set(names) <= set.union(*listings),
           "a stream lists what its directory has had", f"got {names!r} after {listings}")


def check_removed_directory(held, uid, name):
    actor, denied = held.user.actor, ["EACCES"] * (uid != 0)
    if held.fate == RENAMED:
        allow("renamed directory")
    status = actor.call("fstat", held.slot)
    errors = [*denied, "ENOENT"] * (held.slot == "." and allow("removed directory"))
    expect(getattr(status, "kind", None) == DIR or status in errors,
           "fstat of a removed directory works", f"got {status}")
    expect_among(actor.call("entries", held.slot), [(), "ENOENT", *denied],
                 "a removed directory is empty")
    for call in ("stat", f"{held.slot}/{name}"), ("mkdir", f"{held.slot}/{name}", 0o777):
        expect_among(actor.call(*call), ["ENOENT", *denied], "a removed directory has no names")


@step(7, lambda pick: (pick.held(lambda held: held.kind == DIR), pick.name()))
def list_held(world, key, name):
    held = find(world, key, lambda held: held.kind == DIR)
    lockstep.prepare(world, held.mount)
    if held.slot != ".":
        check_old_stream(held)
    if held.is_gone:
        check_removed_directory(held, key[1], name)
        lockstep.discard(world, held)
    else:
        compare(world, held, "entries")
        compare(world, held, "fstat")
