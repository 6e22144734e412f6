"""zkcli revert and erase, and the sequence numbers that a revert must not repeat."""
import contextlib
import random
import re

from kazoo.exceptions import BadArgumentsError, NoNodeError

import judges
import lockstep
from differences import allow
from expect import expect, expect_none, require
from pick import step
from setups import SUPER_LOGIN
from steps.clients import kind_of, replace_znode, zkcli
from trees import DIR, FILE, LINK, difference
from znodes import counter_of, tree_of

REFUSALS = re.compile("revert the parent|nothing to bring back|history was erased|"
                      "had a stricter mode|gets a wider mode|zxid is too old")
LEFT_ALONE = re.compile("history was erased|is not removed, because|no longer a directory")
ERASED_CLAIM = "no erased value can be read by any path"
SCRATCH, SECRET, BYSTANDER = "/scratch", b"hunter2", b"harmless"


def within(tree, top):
    return {path: entry for path, entry in tree.items() if f"{path}/".startswith(f"{top}/")}


def note_number(world, path, number):
    world.numbers[path] = max(world.numbers.get(path, -1), number)


@step(2)
def note_moment(world):
    require(not world.servers.kind.is_apache)
    znodes = world.znodes.read()
    zxid = world.znodes.last_zxid()
    world.moments.append((zxid, tree_of(znodes)))
    world.versions[zxid] = {path: znode.stat.version for path, znode in znodes.items()}
    for path, znode in znodes.items():
        note_number(world, path, counter_of(znode.stat) - 1)


@step(2, lambda pick: [pick.path(DIR)])
def take_number(world, path):
    require(kind_of(world, path) == DIR)
    with world.foreign_change():
        child = world.znodes.zk.create(world.znodes.full(f"{path}/n-"), sequence=True)
        world.znodes.zk.delete(child)
    note_number(world, path, int(child[-10:]))


def judge_numbers(world, before, after):
    for path in {*after} & {*world.numbers}:
        if path not in before or before[path].stat.czxid != after[path].stat.czxid:
            expect(counter_of(after[path].stat) > world.numbers[path],
                   "a revert gives no sequence number twice", path)


def judge_versions(world, zxid, before, after):
    for path in {*after} - {*before}:
        expect(after[path].stat.version == world.versions[zxid][path],
               "a revert restores data versions", path)


def judge_tree(path, flags, old, before, after):
    if flags:
        kept = {name for name in {*before} & {*after}
                if before[name].stat.mzxid == after[name].stat.mzxid}
        expect_none({*before} - kept, "revert --missing changes no existing znode")
        expect_none({*after} ^ {*before, *within(old, path)},
                    "revert --missing restores the deleted znodes")
    else:
        expect_none(difference(within(old, path), within(tree_of(after), path)),
                    "a revert restores the subtree")


def has_new_value_and_counter(world, path, old, new):
    """A notice may have changed the pzxid since, so only the history shows it."""
    if old.stat.czxid != new.stat.czxid or old.stat.mzxid == new.stat.mzxid:
        return False
    if world.servers.kind.is_apache:
        return new.stat.pzxid >= new.stat.mzxid
    _, stat = world.znodes.zk.get(f"/zookeeper/at/{new.stat.mzxid:#x}{world.znodes.full(path)}")
    return stat.pzxid == stat.mzxid


def close_reverted(world, before, after):
    """Closes the descriptors for which their local twins can no longer stand."""
    for held in list(world.held.values()):
        if held.kind != FILE or held.fate or held.path not in after:
            continue
        old, new = before[held.path], after[held.path]
        if (new.entry.kind != FILE and allow("retyped file")
                or has_new_value_and_counter(world, held.path, old, new)
                and allow("replaced by a multi")):
            world.reconnect(held.mount)
            lockstep.discard(world, held)
            if held.draft and new.entry.kind == DIR and allow("data of a directory"):
                world.znodes.zk.set(world.znodes.full(held.path), None)


def settle(world, name, old, new):
    """Ends the states that the local file system cannot have."""
    # An empty file that has got children still has its data, which is not null.
    has_data = new.stat.dataLength or old.entry.value == b""
    if new.entry.kind == DIR and has_data and allow("data of a directory"):
        world.znodes.zk.set(world.znodes.full(name), None)
    if old.stat.czxid != new.stat.czxid:
        return
    if old.entry.kind == DIR != new.entry.kind and allow("stays a directory"):
        replace_znode(world, name, new.entry.value)
    elif (old.entry.kind, new.entry.kind) == (FILE, LINK) and allow("link by setACL"):
        expect(new.stat.numChildren, "only a locked file becomes a link in place", name)
        world.znodes.zk.set(world.znodes.full(name), new.entry.value)
    elif old.has_mode and not new.has_mode and allow("kept attributes"):
        world.znodes.store_attributes(name, new.entry)
        for mount in world.mounts:
            mount.unreported.add(name)


def settle_all(world, before, after):
    close_reverted(world, before, after)
    for name, new in after.items():
        settle(world, name, before.get(name, new), new)


@step(4, lambda pick: (pick.among("", pick.likely()), pick.among(1, 1, 2, 3),
                       *pick.among([], [], ["--missing"])))
def revert(world, path, age, *flags):
    require(age <= len(world.moments))
    zxid, old = world.moments[-age]
    with world.foreign_change(has_notices=True) as before:
        done = zkcli(world, "revert", *flags, world.znodes.full(path), hex(zxid), statuses=(0, 1))
        after = world.znodes.read()
        judge_numbers(world, before, after)
        if done.returncode:
            expect(REFUSALS.search(done.stderr), "a revert fails only for a reason", done.stderr)
        elif not LEFT_ALONE.search(done.stderr):
            judge_tree(path, flags, old, before, after)
            if "is not restored" not in done.stderr:
                judge_versions(world, zxid, before, after)
        settle_all(world, before, after)


def move_secret(world, actor, top, chance):
    """Writes SECRET below top, moves it about, and removes it. Returns each zxid with its path."""
    def put(path, value):
        actor.must("write", top + path, "WRONLY|CREAT|TRUNC", chance.choice([0o644, 0o600]), value)

    def note():
        trail.append((world.znodes.last_zxid(), f"{SCRATCH}/{folder}/{name}"))

    trail, folder, name = [], "d", "f"
    actor.must("mkdir", top, 0o755)
    actor.must("mkdir", f"{top}/d", 0o755)
    put("/d/f", SECRET)
    put("/d/bystander", BYSTANDER)
    note()
    for new in map(str, range(chance.randint(2, 6))):
        moved = chance.choice(["file", "file", "folder", "copy"])
        how = chance.choice(["replace", "exchange"])
        has_target = how == "exchange" or chance.random() < 0.5
        if moved == "copy":
            in_place = chance.choice(["-i", "-i.bak"])
            expect(actor.must("run", "sed", in_place, "s/^/x/", f"{top}/{folder}/{name}") == 0,
                   "sed succeeds", name)
        elif moved == "file":
            if has_target:
                put(f"/{folder}/{new}", b"other")
            actor.must("rename", f"{top}/{folder}/{name}", f"{top}/{folder}/{new}", how)
            name = new
        else:
            if has_target:
                actor.must("mkdir", f"{top}/{new}", 0o755)
            actor.must("rename", f"{top}/{folder}", f"{top}/{new}", how)
            folder = new
        note()
    expect(actor.must("run", "rm", "-r", top) == 0, "rm succeeds", top)
    return trail


def old_value(world, zxid, path):
    with contextlib.suppress(BadArgumentsError, NoNodeError):
        return world.znodes.zk.get(f"/zookeeper/at/{zxid:#x}{world.znodes.full(path)}")[0]
    return None


def erase_and_judge(world, path, places):
    zkcli(world, "erase", world.znodes.full(path), login=SUPER_LOGIN)
    world.znodes.zk.sync("/")
    expect_none([place for place in places if old_value(world, *place)], ERASED_CLAIM)


def erase_secret(world, mount, chance):
    world.catch_up(mount)
    with world.foreign_change():
        trail = move_secret(world, mount.inspector, mount.prefix + SCRATCH, chance)
    erase_and_judge(world, chance.choice(trail)[1], trail)
    log = zkcli(world, "log", "-R", "-p", world.znodes.full(SCRATCH)).stdout
    expect(SECRET.decode() not in log, ERASED_CLAIM, log)
    expect(old_value(world, trail[0][0], f"{SCRATCH}/d/bystander") == BYSTANDER,
           "an erase keeps the history of other files", log)


@step(0.3, lambda pick: [pick.path()])
def erase(world, path):
    """Other steps copy and repeat values, so only a new secret can be sought under all paths."""
    require(not world.servers.kind.is_apache)
    erase_and_judge(world, path, [(zxid, name) for zxid, tree in world.moments
                                  for name in within(tree, path)])
    for mount in world.mounts:
        if world.tree and not mount.outage:
            erase_secret(world, mount, random.Random(f"{world.setup.seed} {mount.number} {path}"))
    judges.check_server(world)
