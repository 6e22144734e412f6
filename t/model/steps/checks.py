"""Steps that only judge. They fill caches, so the seed decides when they run."""
import judges
import lockstep
from expect import require
from pick import step
from trees import FILE


@step(4, lambda pick: [pick.mount()])
def compare_after_sync(world, number):
    judges.check_server(world)
    judges.check_stale_view(world, world.mounts[number])
    judges.check_synced_tree(world, world.mounts[number])


@step(6, lambda pick: [pick.mount()])
def converge(world, number):
    world.converge(world.mounts[number])


@step(14, lambda pick: [pick.mount()])
def compare_mirror(world, number):
    mount = world.mounts[number]
    require(mount.has_mirror)
    if any(held.draft for held in world.held_on(mount)):
        lockstep.prepare(world, mount)
    judges.check_mirror(world, mount)


@step(8, lambda pick: (pick.who(), pick.likely(FILE)))
def read_without_sync(world, who, path):
    mount = world.mounts[who[0]]
    require(not judges.has_had_link(mount, path))
    require(not any(held.draft for held in world.held_on(mount)))
    world.reconnect(mount)
    judges.check_unsynced_read(mount, who[1], path, world.user(*who).actor.call("read", path))


@step(1)
def compare_all(world):
    """Every run ends with this step."""
    for mount in world.mounts:
        lockstep.prepare(world, mount)
    for mount in world.mounts:
        if mount.has_mirror:
            judges.check_mirror(world, mount)
        compare_after_sync(world, mount.number)
