"""System calls by path, and programs."""
from kazoo.security import make_acl

import lockstep
from acls import is_private
from differences import allow
from expect import expect_among, require
from pick import step
from trees import DIR, FILE, LINK, USERS, is_within
from znodes import permissions_of

TREE_SIZE_MAX = 30


def creation(pick):
    path = pick.place()
    flags = "WRONLY|CREAT|" + pick.among("TRUNC", "EXCL", "APPEND")
    return pick.among(*[("write", path, flags, pick.mode(FILE), pick.value())] * 2,
                      *[("mkdir", path, pick.mode(DIR))] * 2,
                      ("write", path, flags, pick.mode(FILE), b""),
                      ("symlink", path, pick.target()))


def inspection(pick):
    verb, kinds = pick.among(("stat", []), ("watch", []), ("read", [FILE, LINK]),
                             ("sendfile", [FILE]), ("list", [DIR]), ("readlink", [LINK]))
    if verb == "sendfile":
        return verb, pick.path(FILE)
    return verb, "" if pick.chance(0.1) else pick.likely(*kinds)


def rewriting(pick):
    path, flags = pick.likely(FILE), pick.among("WRONLY", "WRONLY|TRUNC", "WRONLY|APPEND", "RDWR")
    return pick.among(*[("write", path, flags, 0, pick.value())] * 3,
                      ("write", path, flags, 0, b""),
                      ("truncate", path, pick.among(0, 2, 12, 5000)))


def removal(pick):
    return ("rmdir", pick.likely(DIR)) if pick.chance(0.4) else ("unlink", pick.likely(FILE, LINK))


def renaming(pick):
    kinds = pick.among([FILE], [DIR], [])
    return ("rename", pick.likely(*kinds), pick.among(pick.place(), pick.likely(*kinds)),
            pick.among("replace", "replace", "replace", "noreplace", "exchange"))


def attribution(pick):
    kind = pick.among(FILE, DIR)
    path = pick.likely(kind)
    return pick.among(*[("chmod", path, pick.mode(kind))] * 3,
                      ("chown", pick.likely(), pick.among(-1, *USERS), pick.among(2000, *USERS)))


def linking(pick):
    """Prefers a source in a private directory, and a free name."""
    tree = pick.world.tree
    guarded = [path for path, entry in tree.items()
               if entry.kind != DIR and lockstep.is_guarded(pick.world, path)]
    source = pick.among(pick.likely(FILE, LINK), *guarded)
    return "link", source, min(pick.place(), pick.place(), pick.place(), key=tree.__contains__)


def unsupported(pick):
    return pick.among(("link", pick.path(FILE), pick.place()), ("mkfifo", pick.place()))


def any_call(pick):
    weights = {creation: 6, inspection: 12, rewriting: 8, removal: 5, renaming: 9, attribution: 8,
               unsupported: 0.5, linking: 12 * pick.world.setup.link_copies}
    return pick.random.choices(list(weights), weights.values())[0](pick)


def relative_call(pick):
    """Its first path begins at a working directory or a descriptor."""
    number, uid, slot = pick.held(lambda held: held.kind == DIR and not held.fate)
    verb, _, *rest = any_call(pick)
    require(verb != "sendfile")
    return (number, uid), verb, f"{slot}/{pick.name()}", *rest


@step(45, lambda pick: relative_call(pick) if pick.chance(0.2) else (pick.who(), *any_call(pick)))
def call(world, who, *words):
    lockstep.call_by_path(world, who, words)


@step(5, lambda pick: (pick.who(), *creation(pick)))
def create(world, who, *words):
    lockstep.call_by_path(world, who, words)


@step(1.5, lambda pick: (pick.who(), pick.path(FILE, DIR), pick.random.randrange(10 ** 9),
                         pick.mount()))
def touch(world, who, path, seconds, witness):
    mount = world.mounts[witness]
    if lockstep.call_by_path(world, who, ("touch", path, seconds)) is None:
        world.catch_up(mount)
        znode = world.znodes.read()[lockstep.target_of(world, path)]
        if znode.entry.kind == DIR and not znode.has_attributes and allow("time of a directory"):
            return
        lockstep.expect_same(mount.inspector.call("mtime", mount.prefix + path), seconds, "touch")


def command(pick):
    commands = [lambda: ("sed", "-i", f"s/^v*/{pick.name()}/", pick.path(FILE)),
                lambda: ("rm", "-rf", pick.path(DIR)),
                lambda: ("mkdir", "-p", f"{pick.place()}/{pick.name()}"),
                lambda: ("cp", "-rT", pick.path(FILE, DIR), pick.place()),
                lambda: ("mv", "-fT", pick.path(), pick.place()),
                *[lambda: ("ln", "-sfn", pick.target(), pick.likely(LINK))] * 3,
                lambda: ("cp", "-aT", pick.path(), pick.place()),
                lambda: ("chmod", "-R", pick.among("go=", "a+rwX"), pick.path(DIR))]
    return pick.among(*commands)()


@step(12, lambda pick: (pick.who(), *command(pick)))
def program(world, who, *words):
    paths = [word for word in words if word.startswith("/")]
    require(world.tree and not any(lockstep.has_lock_within(world, path) for path in paths))
    if words[0] == "cp":
        # The result of a copy into itself or through links depends on the order of the names.
        require(len(world.tree) < TREE_SIZE_MAX)
        require(not is_within(*paths) and not is_within(*reversed(paths)))
        require(not any(is_within(path, paths[1]) or is_within(paths[1], path)
                        for path, entry in world.tree.items() if entry.kind == LINK))
    user = world.user(*who)
    lockstep.prepare(world, user.mount)
    lockstep.expect_same(user.actor.call("run", *words), user.twin.call("run", *words), words[0])
    copies = [path for path in world.local.read() if is_within(path, paths[-1])]
    world.note_change(user.mount, is_rename=words[0] in ("sed", "mv", "ln"),
                      timed=copies * ("-aT" in words))


def editor(pick):
    script = f"s/^v*/{pick.name()}/"
    return pick.among(("sed", "-i", script), ("sed", "-i.bak", script),
                      ("cp", "--remove-destination", pick.path(FILE)))


def acl_of(world, path):
    world.znodes.zk.sync("/")
    return world.znodes.zk.get_acls(world.znodes.full(path))[0]


@step(3, lambda pick: (pick.who(), pick.path(FILE), *editor(pick)))
def edit(world, who, path, *words):
    """A program replaces a file that has an ACL of its own."""
    require(path in world.tree and world.tree[path].kind == FILE)
    require(len(world.tree) < TREE_SIZE_MAX and not lockstep.has_lock_within(world, ""))
    permissions = [*world.znodes.acl, make_acl("ip", "192.0.2.1", write=True)]
    with world.foreign_change():
        attributes = [entry for entry in acl_of(world, path) if not entry.perms]
        world.znodes.zk.set_acls(world.znodes.full(path), permissions + attributes)
    old = world.tree[path]
    program(world, who, *words, path)
    # cp removes the file even if it then fails to read its source, as it does on a local disk.
    if path in world.tree:
        allowed = [permissions_of(permissions)]
        if world.setup.has_login and is_private(world.tree[path]) != is_private(old):
            allowed = [world.acls.acl_for(path, allowed[0])]
        expect_among(permissions_of(acl_of(world, path)), allowed, "an edit keeps the ACL")
