"""Locks that are held across steps, broken, and waited for."""
import dataclasses

import judges
import lockstep
from differences import allow
from expect import eventually, expect, expect_among, require
from held import BROKEN
from pick import step
from setups import MOUNTS
from trees import FILE

from .descriptors import find, hold, is_writable, prepared
from .outages import disconnect
from .races import scratch

KINDS = "exclusive", "exclusive", "shared"


def can_lock(held):
    return held.kind == FILE and held.path and not held.fate


@step(5, lambda pick: (pick.held(can_lock), pick.among(*KINDS, "unlock")))
def flock(world, key, kind):
    held = find(world, key, can_lock)
    call = "lock", held.slot, "flock", kind, False
    if not prepared(world, held):
        return
    result = held.user.actor.call(*call)
    lockstep.expect_same(result, held.user.twin.call(*call), "flock")

    def own():
        others = {other.lock for other in world.held.values() if other is not held}
        return world.znodes.contenders(held.path) - others

    count = result is None and kind != "unlock"
    eventually(lambda: len(own()) != count and f"it has {own()}", "each lock has one znode")
    old, held.lock = held.lock, min(own(), default=None)
    held.is_exclusive = count and kind == "exclusive"
    is_converted = old and kind == "shared" and allow("converted lock")
    if held.read_zxid and held.lock not in (None, old) and not is_converted:
        lockstep.note_read(world, held)


@step(5, lambda pick: ((*pick.who(), "z"), pick.path(FILE), pick.among("RDWR", "WRONLY|APPEND"),
                       pick.among(*KINDS)))
def open_and_lock(world, key, path, flags, kind):
    hold(world, key, path, flags)
    if key in world.held:
        flock(world, key, kind)


@step(2, lambda pick: [pick.held(lambda held: held.lock)])
def break_lock(world, key):
    held = find(world, key, lambda held: held.lock)
    world.znodes.zk.delete(held.lock)
    held.lose(BROKEN)
    world.note_change()


@step(1.5, lambda pick: (pick.held(lambda held: held.lock), pick.value()))
def write_unaware(world, key, value):
    """The holder writes before it can have heard that its lock was broken."""
    held = find(world, key, lambda held: held.lock and is_writable(held) and held.mount.wire)
    require(not world.tree[held.path].mode & 0o6000)
    if not prepared(world, held):
        return
    disconnect(world, key[0], "silence")
    break_lock(world, key)
    held.user.actor.begin("commit", held.slot, "pwrite", value, 0)
    eventually(lambda: not held.mount.wire.holds_request and not held.user.actor.has_result(),
               "a commit is sent")
    world.reconnect(held.mount)
    expect_among(held.user.actor.result(), ["EIO"] + ["ESTALE"] * bool(held.read_zxid),
                 "no write commits after its lock has ended")
    lockstep.discard(world, held)
    judges.check_server(world)


@dataclasses.dataclass
class Contender:
    number: int     # of its mount
    actor: object
    function: str
    kind: str
    znode: str
    holds: bool = False


class Queue:
    """Processes that wait for one lock. Each exclusive holder writes without committing."""

    def __init__(self, world, path):
        self.world, self.path = world, path
        self.contenders, self.count = [], 0

    def znodes(self):
        return self.world.znodes.contenders(self.path)

    def new_znodes(self):
        return self.znodes() - {one.znode for one in self.contenders}

    def join(self, number, function, kind):
        actor = self.world.new_actor(number)
        actor.must("open", self.path, "x", "RDWR")
        actor.begin("lock", "x", function, kind, True)
        eventually(lambda: not self.new_znodes(), "a waiter has a znode")
        self.contenders.append(Contender(number, actor, function, kind, *self.new_znodes()))

    def leave(self, one, how):
        self.contenders.remove(one)
        if how == "break":
            self.world.znodes.zk.delete(one.znode)
            return self.check_broken(one)
        self.count += one.holds and one.kind == "exclusive"
        if one.holds and how == "unlock":
            one.actor.must("lock", "x", one.function, "unlock", True)
        elif one.holds:
            one.actor.must("close", "x")
        else:
            one.actor.kill()
        eventually(lambda: self.world.znodes.exists(one.znode), "a lock that is released ends")

    def check_broken(self, one):
        if one.holds:
            self.world.sync(self.world.mounts[one.number])
            expect_among(one.actor.call("commit", "x", "pwrite", b"late", 0),
                         lockstep.errors_after(BROKEN), "no write commits after its lock has ended")
            one.actor.call("close", "x")
            return
        # A waiter need not notice before its turn. It must not get the lock without a znode.
        while self.contenders:
            self.check()
            self.leave(self.contenders[0], "close")
        expect_among(one.actor.result(), ["EIO"], "a waiter without a znode fails")
        one.actor.call("close", "x")

    def grant(self, one):
        expect_among(one.actor.result(), [None], "a waiter gets the lock in its turn")
        one.holds = True
        expect_among(one.actor.call("pread", "x"), [b"%d" % self.count],
                     "a holder reads what the last holder wrote")
        if one.kind == "exclusive":
            one.actor.must("pwrite", "x", b"%d" % (self.count + 1), 0)

    def check(self):
        allow("lock order")
        for at, one in enumerate(self.contenders):
            if at > 0 and any(other.kind == "exclusive" for other in self.contenders[:at + 1]):
                self.world.sync(self.world.mounts[one.number])
                expect(not one.actor.has_result(), "an exclusive lock has one holder", one)
            elif not one.holds:
                self.grant(one)


def queueing(pick):
    count = pick.among(3, 4, 5)
    return ([(pick.among(*MOUNTS), pick.among("flock", "lockf"), pick.among(*KINDS))
             for _ in range(count)],
            [(pick.among(0, pick.random.randrange(left)), pick.among("unlock", "close", "break"))
             for left in range(count, 0, -1)])


@step(1.5, queueing)
def queue_for_lock(world, arrivals, departures):
    with scratch(world, lock=b"0") as directory:
        queue = Queue(world, directory + "/lock")
        for arrival in arrivals:
            queue.join(*arrival)
        for at, how in departures:
            if queue.contenders:
                queue.check()
                queue.leave(queue.contenders[at], how)
        eventually(queue.znodes, "a lock that is released ends")
