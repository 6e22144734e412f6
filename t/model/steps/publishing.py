"""zkcli apply, and the undo command that it prints."""
import re

from differences import allow
from expect import expect, expect_none, require
from lockstep import has_lock_within
from pick import step
from setups import LOGIN
from steps.clients import kind_of, zkcli
from steps.undo import settle_all, within
from trees import DIR, FILE, LINK, Entry, difference, is_within, parent_of
from znodes import USUAL_MODES, is_protected, tree_of

LOCKED = re.compile("is not removed, because")
KEEPING_REFUSALS = re.compile("need --delete|gets a wider mode")
LOCK_REFUSALS = re.compile("cannot be replaced|gets a wider mode")
UNDO_REFUSALS = re.compile("the later |history|erased|zxid is too old|gets a wider mode")


def choose_apply(pick):
    """Each edit has a path, and a kind with its mode and value. The kind None removes the path."""
    top, edits = pick.among("", "", pick.likely(DIR)), []
    for _ in range(pick.among(1, 2, 5)):
        path = pick.likely() if not top else f"{top}/{pick.name()}"
        kind = pick.among(FILE, FILE, DIR, LINK, None)
        edits.append((path, kind, 0o777 if kind == LINK else pick.mode(kind) & 0o1777,
                      None if kind == DIR else pick.value()))
    return top, edits, pick.chance(0.7), pick.chance(0.3)


def edited_copy(tree, top, edits):
    copy = {top: Entry(DIR, 0o755, 0, 0, None)}
    if top in tree and tree[top].kind == DIR:
        copy = {path: entry._replace(mode=entry.mode & 0o1777 if entry.kind == FILE else entry.mode,
                                     uid=0, gid=0) for path, entry in within(tree, top).items()}
    for path, kind, mode, value in edits:
        if parent_of(path) in copy and copy[parent_of(path)].kind == DIR:
            if kind != DIR or path not in copy or copy[path].kind != DIR:
                copy = {name: copy[name] for name in copy if not is_within(name, path)}
            copy |= {path: Entry(kind, mode, 0, 0, value)} if kind else {}
    return copy


def judge_applied(wanted, deletes, top, before, after):
    expected = {path: entry for path, entry in tree_of(before).items()
                if not (deletes and is_within(path, top))}
    for path, entry in wanted.items():
        if new := after.get(path):
            entry = entry._replace(uid=new.entry.uid, gid=new.entry.gid)
            if (entry.mode == USUAL_MODES.get(entry.kind) and not new.has_mode
                    and is_protected(new.base) and allow("default mode")):
                entry = entry._replace(mode=entry.mode & 0o700)
        expected[path] = entry
    expect_none(difference(expected, tree_of(after)), "an apply publishes the directory")
    expect_none([path for path in {*before} & {*after} if before[path].base != after[path].base],
                "an apply keeps the ACLs of existing znodes")


@step(4, choose_apply)
def apply(world, top, edits, deletes, is_undone):
    require(kind_of(world, parent_of(top)) == DIR)
    wanted = edited_copy(world.tree, top, edits)
    world.staging.become({path.removeprefix(top): entry for path, entry in wanted.items()})
    with world.foreign_change(has_notices=True) as before:
        done = zkcli(world, "apply", *["--delete"] * deletes, world.staging.top,
                     world.znodes.full(top), login=LOGIN * world.setup.has_login, statuses=(0, 1))
        after = world.znodes.read()
        if done.returncode:
            expect(not deletes and KEEPING_REFUSALS.search(done.stderr)
                   or has_lock_within(world, top) and LOCK_REFUSALS.search(done.stderr),
                   "an apply fails only for a reason", done.stderr)
            expect_none(difference(tree_of(before), tree_of(after)), "a refusal changes nothing")
        elif not LOCKED.search(done.stderr):
            judge_applied(wanted, deletes, top, before, after)
        settle_all(world, before, after)
    if command := re.search("To undo it, run: (undo .*)", done.stdout):
        world.applies.append((command[1], before, after))
        if is_undone:
            undo(world, 1)


def identity_of(znode):
    return znode and (znode.stat.mzxid, znode.stat.aversion)


@step(2, lambda pick: [pick.among(1, 1, 2)])
def undo(world, age):
    require(age <= len(world.applies))
    command, old, applied = world.applies.pop(-age)
    changed = {path for path in {*old, *applied}
               if identity_of(old.get(path)) != identity_of(applied.get(path))}
    with world.foreign_change(has_notices=True) as before:
        done = zkcli(world, command, statuses=(0, 1))
        after, expected = world.znodes.read(), tree_of(before)
        if done.returncode:
            expect(UNDO_REFUSALS.search(done.stderr) and before != applied,
                   "an undo fails only for a reason", done.stderr)
        else:
            expect_none([path for path in changed
                         if identity_of(before.get(path)) != identity_of(applied.get(path))],
                        "an undo refuses a znode with a later change")
            expected = {path: entry for path, entry in expected.items() if path not in changed}
            expected |= {path: old[path].entry for path in changed & {*old}}
        if done.returncode or not LOCKED.search(done.stderr):
            expect_none(difference(expected, tree_of(after)),
                        "an undo restores what the apply changed, and nothing else")
        settle_all(world, before, after)
