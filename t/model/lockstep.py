"""The judge of single calls: a user's twin makes the same call on the local file system."""
import os

from differences import allow
from expect import expect, expect_among, require
from held import BROKEN, EXPIRED, REMOVED, RENAMED, REPLACED
from trees import DIR, ENTER, FILE, READ, USERS, Entry, ancestors_of, is_within, read_entry

READS = {"stat", "read", "sendfile", "list", "readlink", "watch", "open"}
# Calls that only an owner may make, each with the stat that shows the kernel a new owner.
OWNER_CALLS = {"chmod": "mtime", "touch": "mtime", "chown": "stat", "fchmod": "fstat"}
# The kernel refuses some calls before it asks the file system.
PATH_ERRORS = ["ENOENT", "EEXIST", "EACCES", "EPERM", "ENOTDIR", "ELOOP"]


def expect_same(actual, expected, verb):
    expect(actual == expected, f"{verb} does what it does on a local disk",
           f"got {actual!r:.100}, not {expected!r:.100}")


def compare(world, user, call, actual):
    """Makes the call on the local file system, and returns its result."""
    expected = user.twin.call(*call)
    sizes = [len(value) for held in world.held.values() for value in held.values
             if held.user is user and (held.kind, held.flags) == (FILE, "RDONLY")]
    if actual == expected:
        return expected
    if isinstance(expected, Entry):
        if actual in [expected._replace(value=size) for size in sizes]:
            return allow("size of a version") and expected
    elif call[0] == "sendfile" and actual in [expected[:size] for size in sizes]:
        return allow("size in the kernel") and expected
    elif call[0] in OWNER_CALLS and actual == "EPERM" and allow("owner in the kernel"):
        user.actor.call(OWNER_CALLS[call[0]], call[1])
        actual = user.actor.call(*call)
    expect_same(actual, expected, call[0])
    return actual


def end_fence(world, lost):
    """A user that has lost an exclusive lock can change nothing until it unlocks."""
    actor = lost.user.actor
    allow("fenced holder")
    expect_among(actor.call("mkdir", "/fenced", 0o777), ["EIO", "EACCES", "ENOENT"],
                 "a former holder changes nothing")
    actor.must("lock", lost.slot, "flock", "unlock", False)
    lost.is_exclusive = False
    for held in world.held_on(lost.mount):
        if held.user is lost.user and held.draft and (held.path or held.fate):
            expect_among(actor.call("fsync", held.slot), ["EIO", "ESTALE"],
                         "what was written under a lost lock is not committed")
            discard(world, held)


def prepare(world, mount):
    """Many calls commit the drafts of their mount, so the test commits them first."""
    world.catch_up(mount)
    for held in world.held_on(mount):
        if held.is_exclusive and held.fate in (BROKEN, EXPIRED) and is_open(world, held):
            end_fence(world, held)
    for held in world.held_on(mount):
        commit_draft(world, held)


# ---- calls by path

def paths_of(call):
    return call[1:3] if call[0] in ("rename", "link") else call[1:2]


def refusal_of(world, call):
    """The error for a call that the mount does not support."""
    if call[0] == "link" and not world.setup.link_copies and allow("hard links"):
        return "EPERM"
    if call[0] == "mkfifo" and allow("special files"):
        return "EPERM"
    return None


def real_path(world, path):
    """Follows the symbolic links among its directories."""
    directory, name = os.path.split(world.local.top + path)
    return f"{os.path.realpath(directory)}/{name}".removeprefix(world.local.top)


def target_of(world, path):
    """Follows all symbolic links."""
    return os.path.realpath(world.local.top + path).removeprefix(world.local.top)


def is_guarded(world, path):
    return any(world.tree[above].mode & 0o11 != 0o11 for above in ancestors_of(path))


def readers_of(world, path, entry):
    return {user for user in USERS if (user == entry.uid or entry.permits(user, READ))
            and all(world.tree[above].permits(user, ENTER) for above in ancestors_of(path))}


def compare_link(world, user, call, paths, actual):
    """The local file system makes a hard link, which is then replaced by a copy."""
    if expected := user.twin.call(*call):
        expect_same(actual, expected, "link")
        return actual
    source, target = (real_path(world, path) for path in paths)
    entry = read_entry(world.local.top + target)
    world.local.remove(target)
    if is_guarded(world, source) and actual == "EACCES" and allow("confined copy"):
        return actual
    expect_same(actual, None, "link")
    if is_guarded(world, source) and allow("confined copy"):
        mode = user.mount.inspector.must("stat", user.mount.prefix + target).mode
        expect_among(mode, [entry.mode & ~bits for bits in (0, 0o7, 0o77)], "a copy's mode narrows")
        copy = entry._replace(mode=mode)
        # The manual takes the owner of a file for a member of its group.
        gained = readers_of(world, target, copy) - readers_of(world, source, entry) - {entry.uid}
        expect(not gained, "a copy has no more readers than its source", gained)
        entry = copy
    world.local.put(target, allow("copied link") and entry)
    world.note_change(user.mount, timed=[target], sources={target: source})
    return actual


def has_lock_within(world, path):
    path = real_path(world, path)
    return any(held.lock and is_within(held.lock, world.setup.top + path)
               for held in world.held.values())


def absolute_path(world, who, path):
    """None if it begins at a directory that its own mount has removed."""
    slot, slash, rest = path.partition("/")
    if not slot:
        return path
    held = world.held.get((*who, slot))
    require(held and held.kind == DIR and not held.fate)
    return None if held.path is None else held.path + slash + rest


def details_of(world, verb, path):
    """For AclJudge.judge. The time of a directory is stored only together with other attributes."""
    if verb not in ("touch", "chmod") or path is None:
        return {}
    path = target_of(world, path)
    if verb == "chmod":
        return {"chmodded": path}
    return {"timed": [path] * (world.tree[path].kind == FILE)}


def call_by_path(world, who, call, perform=None):
    """Returns the result. perform(actor) can make the call on the mount under difficulties."""
    paths = [absolute_path(world, who, path) for path in paths_of(call)]
    require(world.tree or "" not in paths)
    user, verb = world.user(*who), call[0]
    prepare(world, user.mount)
    actual = perform(user.actor) if perform else user.actor.call(*call)
    if refusal := refusal_of(world, call):
        expect_among(actual, [refusal, *PATH_ERRORS], f"{verb} is refused")
    elif not world.tree and user.mount.chroot and allow("missing root"):
        expect_among(actual, ["ENOENT"] + ["EACCES"] * (who[1] != 0), "a deleted root has no names")
    elif actual == "EBUSY" and verb in ("unlink", "rename") and allow("locked"):
        expect(any(path and has_lock_within(world, path) for path in paths),
               "only a lock causes EBUSY", call)
    elif verb == "link":
        actual = compare_link(world, user, call, paths, actual)
    else:
        actual = compare(world, user, call, actual)
        if verb not in READS and not isinstance(actual, str):
            world.note_change(user.mount, is_rename=verb == "rename",
                              **details_of(world, verb, paths[0]))
    return actual


# ---- calls by descriptor

def zxid_of(world, held):
    world.znodes.zk.sync("/")
    return world.znodes.zk.exists(world.znodes.full(held.path)).mzxid


def note_read(world, held):
    if held.path is not None:
        held.read_zxid, held.read_value = zxid_of(world, held), world.tree[held.path].value
        held.was_renamed = False


def errors_after(fate):
    """How a write fails through a descriptor with that fate."""
    if fate == EXPIRED and allow("expiry") or fate == BROKEN and allow("broken lock"):
        return ["EIO"]
    assert (fate == REMOVED and allow("removed file") or fate == RENAMED and allow("renamed file")
            or fate == REPLACED and allow("replaced file"))
    return ["ESTALE"]


def is_read_outdated(world, held):
    return held.read_zxid and held.path and held.read_zxid != zxid_of(world, held)


def commit(world, held, change, perform):
    """perform() commits the change on the mount. A descriptor is closed after a failed commit."""
    if held.fate:
        expect_among(perform(), errors_after(held.fate) + ["EIO"] * bool(held.lock),
                     f"a write fails if its file or lock is {held.fate}")
        return discard(world, held)
    is_outdated = is_read_outdated(world, held)
    result = perform()
    # A rename by its own mount gives the file a new zxid, so only the value can tell.
    is_same = is_outdated and held.was_renamed and held.read_value == world.tree[held.path].value
    if is_outdated and (result or not is_same) and allow("compare-and-set"):
        expect_among(result, ["ESTALE"], "a write after an outdated read fails")
        return discard(world, held)
    expect_same(result, held.user.twin.call("commit", held.slot, *change), change[0])
    world.note_change(held.mount)
    if held.path is None and allow("one version"):
        # The write went into the descriptor's own version, which the mount's others now share.
        for other in world.held_on(held.mount):
            if other.kind == FILE and other.path is None:
                discard(world, other)
    elif held.read_zxid:
        note_read(world, held)


def commit_draft(world, held, call=("fsync",)):
    if held.draft:
        change, held.draft = held.draft, None
        commit(world, held, change, lambda: held.user.actor.call(call[0], held.slot, *call[1:]))


def is_open(world, held):
    return any(other is held for other in world.held.values())


def discard(world, held):
    """Closes it on both sides, and returns the mount's result."""
    world.held = {key: other for key, other in world.held.items() if other is not held}
    result = held.user.actor.call("close", held.slot)
    held.user.twin.must("close", held.slot)
    held.await_release(world.znodes)
    return result


def close_undefined(world):
    """Closes, after each step, the descriptors whose further behaviour the manual leaves open."""
    for held in list(world.held.values()):
        has_moved_lock = held.lock and (
            held.path is None or not is_within(held.lock, world.znodes.full(held.path)))
        may_be_in_place = held.kind == FILE and held.fate == REPLACED and (
            held.mount.outage or "watch=nodes" in held.mount.options)
        if may_be_in_place and allow("replaced in place"):
            world.catch_up(held.mount)
            with world.foreign_change():
                discard(world, held)
        elif has_moved_lock and allow("lock of a name"):
            world.catch_up(held.mount)
            discard(world, held)
