"""What a mount misses while it is cut off. Every run ends with some rounds of these steps."""
import contextlib
import struct

from kazoo.client import KazooClient
from kazoo.security import make_digest_acl

import judges
import lockstep
from expect import PATIENCE_SECONDS, Inapplicable, expect, expect_among, require
from pick import STEPS, step
from trees import FILE
from wire import ask_server

from .clients import kind_of
from .outages import disconnect, restart_server

ROUND_COUNT = 4
CHANGES = ["set_data", "set_data", "create_znode", "create_znode", "make_directory_of", "recreate",
           "delete_all", "restore_top", "set_attributes", "zkcli_set_acl", "erase"]
STRANGER = "stranger:secret"


def rounds(pick):
    """The mount finds the changes by the server's answer, or by a walk if the history is lost."""
    for _ in range(ROUND_COUNT):
        number = pick.mount()
        yield "leave", number, pick.chance(0.5)
        for name in pick.random.choices(CHANGES, k=5):
            with contextlib.suppress(Inapplicable):
                yield name, *STEPS[name].choose(pick)
        if pick.chance(0.25):
            yield ("lose_history",)
        yield "compare_mirror", number
        yield "compare_after_sync", number
        with contextlib.suppress(Inapplicable):
            yield "hide", number, pick.path(FILE), pick.chance(0.5)


@step(0)
def leave(world, number, forgets_inodes):
    """The cache is full when the connection is cut, also of files that the kernel does not hold."""
    mount = world.mounts[number]
    require(mount.wire)
    lockstep.prepare(world, mount)
    judges.check_synced_tree(world, mount)
    if forgets_inodes:
        mount.forget_inodes()
    disconnect(world, number, "cut")


@step(0)
def lose_history(world):
    require(world.servers.daemons and not world.servers.kind.is_apache)
    for number in world.servers.daemons:
        restart_server(world, number, "SIGTERM", loses_history=True)
    world.moments.clear()


def changed_paths(world, zxid):
    """The answer to a client without a login, as src/zk/changed.h has it."""
    question = b"\0" + struct.pack(">i1sq?qq", 1, b"/", zxid, False, 0, 0)
    return ask_server(world.servers.ports[0], b"/zookeeper//changed", question)


@step(0)
def hide(world, number, path, is_cut):
    """A file becomes unreadable for a while, and an unreadable name comes and goes below it."""
    mount, full = world.mounts[number], world.znodes.full(path)
    require(kind_of(world, path) == FILE and (mount.wire or not is_cut))
    require(all(held.path != path for held in world.held.values()))
    private = [make_digest_acl(*STRANGER.split(":"), all=True)]
    lockstep.prepare(world, mount)
    judges.check_synced_tree(world, mount)
    if is_cut:
        disconnect(world, number, "cut")
    stranger = KazooClient(world.servers.address, auth_data=[("digest", STRANGER)])
    with world.foreign_change(), contextlib.ExitStack() as cleanup:
        stranger.start(PATIENCE_SECONDS)
        cleanup.callback(stranger.close)
        cleanup.callback(stranger.stop)
        zxid, (acls, _) = world.znodes.last_zxid(), world.znodes.zk.get_acls(full)
        world.znodes.zk.set_acls(full, private)
        stranger.delete(stranger.create(f"{full}/private-name", acl=private))
        expect(b"private-name" not in changed_paths(world, zxid), "no unreadable name leaks", path)
        world.reconnect(mount)
        mount.inspector.must("sync_top")
        for _ in range(3):  # the mount renews its cache after the first access
            mount.inspector.call("list", mount.prefix)
        expect_among(mount.inspector.call("read", mount.prefix + path), ["EACCES"],
                     "after sync, no cache shows an unreadable file")
        stranger.set_acls(full, acls)
