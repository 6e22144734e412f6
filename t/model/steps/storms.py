"""All mounts make random calls at once. Only the errors and the final state are judged."""
import random

from differences import allow
from expect import expect
from pick import step
from setups import MOUNTS
from znodes import tree_of

from .checks import compare_all
from .races import CREATE, SCRATCH, on_all_mounts, scratch

CALL_COUNT = 40
LOCAL_ERRORS = "ENOENT", "EEXIST", "ENOTEMPTY"


def random_call(dice):
    """A name keeps its type, because a race could otherwise give a file a child."""
    def directory():
        return f"{SCRATCH}/{dice.choice('de')}"

    def file():
        return f"{dice.choice([SCRATCH, directory()])}/{dice.choice('fg')}"

    value = b"v%d" % dice.randrange(1000)
    return dice.choice([
        ("write", file(), CREATE, 0o644, value),
        ("write", file(), "WRONLY|CREAT|" + dice.choice(["EXCL", "APPEND"]), 0o600, value),
        ("rename", file(), file(), "replace"), ("rename", directory(), directory(), "replace"),
        ("unlink", file()), ("mkdir", directory(), 0o755), ("rmdir", directory()),
        ("chmod", file(), dice.choice([0o600, 0o644])),
        (dice.choice(["stat", "read", "watch"]), file()), ("list", directory())])


def race(world, dice):
    calls = [[random_call(dice) for _ in range(CALL_COUNT)] for _ in MOUNTS]
    for call, result in zip(sum(calls, []), on_all_mounts(world, calls.__getitem__)):
        expect(not isinstance(result, str) or result in LOCAL_ERRORS
               or result == "ESTALE" and allow("replaced twice")
               or result == "EIO" and call[0] == "write" and world.setup.servers == "apache"
               and allow("recreated file")
               or result == "EACCES" and call[0] == "write" and allow("rival creator"),
               "a racing call fails only as on a local disk", f"{call} gives {result}")


@step(1, lambda pick: [pick.random.randrange(1000)])
def storm(world, seed):
    dice = random.Random(seed)
    with scratch(world):
        race(world, dice)
        with dice.choice(world.mounts).late_events():
            race(world, dice)
        for mount in world.mounts:
            world.sync(mount)
        world.local.become(tree_of(world.znodes.read()))
        world.note_change()
        compare_all(world)
        world.local.remove(SCRATCH)
