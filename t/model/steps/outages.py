"""Cut and silent connections, lost frames, expired sessions and restarts."""
import os
import random
import signal

import judges
import lockstep
from differences import allow
from expect import eventually, expect_among, require
from held import EXPIRED
from pick import step
from relay import random_faults
from setups import MOUNTS
from trees import FILE

from .paths import any_call


def lose_session(world, mount):
    for held in world.held_on(mount):
        if held.kind == FILE:
            held.await_release(world.znodes)
            held.lose(EXPIRED)


@step(5, lambda pick: (pick.mount(), pick.among("cut", "cut", "silence", "expire")))
def disconnect(world, number, outage):
    """It lasts until a step needs the mount."""
    mount = world.mounts[number]
    require(mount.wire and mount.outage in (None, "silence"))
    getattr(mount.wire, outage)()
    mount.outage = outage
    if outage == "expire":
        lose_session(world, mount)


def waits_for_server(mount):
    return mount.wire and "stale" not in mount.options


@step(1, lambda pick: (pick.who(), *any_call(pick)))
def call_while_cut(world, who, *call):
    def perform(actor):
        mount.wire.cut()
        eventually(lambda: mount.status()["state"] == "CONNECTED", "a mount notices a cut")
        actor.begin(*call)
        mount.wire.restore()
        return actor.result()

    mount = world.mounts[who[0]]
    require(waits_for_server(mount))
    lockstep.call_by_path(world, who, call, perform)
    mount.wait()


@step(3, lambda pick: (pick.who(), pick.random.randrange(1000), *any_call(pick)))
def call_with_losses(world, who, seed, *call):
    """zkfsd remembers its replies, so lost frames change no result. play.py covers Apache's."""
    def perform(actor):
        mount.wire.plan(random_faults(random.Random(seed), 4))
        result = actor.call(*call)
        mount.wire.plan([])
        return result

    mount = world.mounts[who[0]]
    require(waits_for_server(mount) and not world.servers.kind.is_apache)
    lockstep.call_by_path(world, who, call, perform)
    mount.wait()


@step(0.5, lambda pick: [pick.who()])
def use_stale(world, who):
    mount = world.mounts[who[0]]
    require(mount.wire and "stale" in mount.options and world.tree)
    lockstep.prepare(world, mount)
    if allow("stale modes"):
        for path in world.tree:
            mount.inspector.must("stat", mount.prefix + path)
    disconnect(world, mount.number, "cut")
    eventually(lambda: "stale_since" not in mount.status(), "a mount becomes stale")
    user = world.user(*who)
    for path, entry in world.tree.items():
        for verb in "stat", "read" if entry.kind == FILE else "list":
            actual = user.actor.call(verb, path)
            if not (actual == "ETIMEDOUT" and allow("stale reads")):
                lockstep.compare(world, user, (verb, path), actual)
    allow("stale changes")
    expect_among(mount.inspector.call("mkdir", mount.prefix + "/new", 0o777),
                 ["EROFS", "ETIMEDOUT"], "a stale mount changes nothing")


def restart_own_server(mount, number):
    old = mount.status()["replica_pid"]
    os.kill(int(old), number)
    eventually(lambda: mount.status().get("replica_pid", old) == old, "a mount restarts its server")


@step(0.5, lambda pick: (pick.among(*range(pick.world.servers.kind.count)),
                         pick.among("SIGTERM", "SIGKILL")))
def restart_server(world, number, signal_name, loses_history=False):
    """Sessions, descriptors and locks survive it."""
    world.znodes.close()
    for mount in world.mounts:
        # Apache's server may never answer a connection that it accepts while it starts.
        if mount.outage == "silence" or world.servers.kind.is_apache and not mount.outage:
            disconnect(world, mount.number, "cut")
    if daemon := world.servers.daemons.get(number):
        (daemon.stop if signal_name == "SIGTERM" else daemon.kill)()
        for file in world.folder.glob(f"server{number}/data/*/history.*") if loses_history else ():
            file.unlink()
        daemon.start()
    else:
        restart_own_server(world.mounts[number], signal.Signals[signal_name])
    world.servers.wait()
    world.znodes.connect()
    for mount in world.mounts:
        if not mount.outage:
            mount.wait()
    judges.check_server(world)


@step(0.7, lambda pick: (pick.among(*MOUNTS), pick.among("SIGTERM", "SIGKILL")))
def restart_mount(world, number, signal_name):
    mount = world.mounts[number]
    require(mount.wire and world.tree)
    if signal_name == "SIGKILL":
        world.reconnect(mount)
        mount.daemon.kill()
        mount.wire.expire()
    else:
        lockstep.prepare(world, mount)
    mount.stop()
    mount.daemon.check([-signal.SIGKILL if signal_name == "SIGKILL" else 0])
    for held in world.held_on(mount):
        lockstep.discard(world, held)
    mount.daemon.start()
    mount.inspector = mount.new_inspector()
    mount.wait()
    mount.start_mirror()
    world.sync(mount)
