"""What other ZooKeeper clients do: kazoo and zkcli."""
import subprocess

import judges
import lockstep
from differences import allow
from expect import PATIENCE_SECONDS, eventually, expect, expect_among, expect_none, require
from pick import step
from processes import Daemon, expect_no_crash, product_environment
from setups import LOGIN
from trees import DIR, FILE, LINK, USERS, Entry, difference, is_within, parent_of
from znodes import attribute_acl, counter_of


def kind_of(world, path):
    return world.tree[path].kind if path in world.tree else None


def zkcli(world, *words, login=LOGIN, statuses=(0,), server=None):
    """A new session may be on a server that is behind, so it begins with a sync."""
    server = server or world.servers.address
    done = subprocess.run([world.programs.zkcli, "-q", "-e", "-server", server],
                          input=f"sync /\n{' '.join(words)}\n", text=True, capture_output=True,
                          env={**product_environment(), "ZKCLI_AUTH": login and "digest:" + login},
                          timeout=PATIENCE_SECONDS)
    expect_no_crash("zkcli", done.stderr)
    expect(done.returncode in statuses, f"zkcli {words[0]} succeeds", done.stderr)
    return done


@step(4, lambda pick: (pick.path(FILE, LINK), pick.value(), pick.among("kazoo", "zkcli")))
def set_data(world, path, value, client):
    require(kind_of(world, path) in (FILE, LINK))
    with world.foreign_change():
        if client == "kazoo":
            world.znodes.zk.set(world.znodes.full(path), value)
        else:
            zkcli(world, "set", world.znodes.full(path), value.decode())
    expect_among(world.tree[path].value, [value], "set stores the value")


@step(3, lambda pick: (pick.place(), pick.among(None, b"", pick.value())))
def create_znode(world, path, value):
    require(path not in world.tree and kind_of(world, parent_of(path)) == DIR)
    with world.foreign_change():
        world.znodes.zk.create(world.znodes.full(path), value)


@step(0.7, lambda pick: (pick.path(FILE), pick.among(None, pick.name())))
def make_directory_of(world, path, child):
    """A file becomes a directory when it gets a child, or null data."""
    require(kind_of(world, path) == FILE)
    require(all(held.path != path for held in world.held.values()))
    with world.foreign_change():
        if child:
            world.znodes.zk.create(world.znodes.full(f"{path}/{child}"), b"child")
        world.znodes.zk.set(world.znodes.full(path), None)


def path_or_top(pick):
    return "" if pick.chance(0.2) else pick.path()


@step(2, lambda pick: [path_or_top(pick)])
def delete_all(world, path):
    require(path in world.tree and world.znodes.full(path) != "/")
    with world.foreign_change():
        zkcli(world, "deleteall", world.znodes.full(path))
    expect(path not in world.tree, "deleteall deletes", path)


def replace_znode(world, path, value, acl=None):
    """Deletes it with all that is below it, and creates it again, in one transaction."""
    def delete(full):
        for name in world.znodes.zk.get_children(full):
            delete(f"{full}/{name}")
        transaction.delete(full)

    transaction = world.znodes.zk.transaction()
    delete(world.znodes.full(path))
    transaction.create(world.znodes.full(path), value or b"", acl)
    # kazoo's transactions refuse null data.
    transaction.operations[-1] = transaction.operations[-1]._replace(data=value)
    expect_none([one for one in transaction.commit() if isinstance(one, Exception)],
                "a multi succeeds")


@step(2, lambda pick: (path_or_top(pick), pick.among(None, pick.value())))
def recreate(world, path, value):
    require(path in world.tree and (path or world.setup.top and value is None))
    # Without a stored mode, a protected top would look private except where it is the root.
    acl = world.top_acl() if not path and world.setup.has_login else None
    with world.foreign_change():
        replace_znode(world, path, value, acl)


@step(1)
def restore_top(world):
    require(not world.tree)
    with world.foreign_change():
        world.create_top()


def expect_link_refused(world, options, source):
    point = world.folder / "refused"
    point.mkdir(exist_ok=True)
    log = point.with_suffix(".log")
    log.write_text("")
    daemon = Daemon(log, [world.programs.zkfs, "-f", "-o", ",".join(options), source, point])
    try:
        eventually(lambda: daemon.process.poll() is None, "a link in a chroot is refused")
    finally:
        daemon.stop()
    daemon.check([32])
    expect("symbolic link to v1" in log.read_text(), "a refusal names the link", log.read_text())


@step(0)
def link_top(world):
    """The chroot is a symbolic link for a while, and is then deleted. Set-ups choose this step."""
    require(world.setup.top and world.tree)
    top, zk = world.setup.top, world.znodes.zk
    acl = world.znodes.acl + [attribute_acl(Entry(LINK, 0o777, 0, 0, None))]
    with world.foreign_change():
        replace_znode(world, "", b"v1", acl)
        link, server = zk.get(top), f"127.0.0.1:{world.servers.ports[0]}"
        zkcli(world, "stat", top, server=server)    # that server has the link from now on
        for mount in (mount for mount in world.mounts if mount.chroot):
            world.reconnect(mount)
            mount.inspector.must("sync_top")
            expect_none(judges.missing_top_objection(mount), "a root that is a link is missing")
            for path in "/new", "/.data":
                expect_among(mount.inspector.call("write", path, "WRONLY|CREAT", 0o644, b"x"),
                             ["ENOENT"], "a root that is a link takes no write")
            for below in "", "/conf":
                expect_link_refused(world, mount.options, server + top + below)
        expect_among(zk.get(top), [link], "no mount changes a link that is its root")
        zk.delete(top)


@step(0.5, lambda pick: [pick.mount()])
def rename_top(world, number):
    """A mount without a chroot moves the root of the others away, and back."""
    mount = world.mounts[number]
    require(mount.prefix and world.tree and not world.held_on(mount))
    require(not lockstep.has_lock_within(world, ""))
    world.catch_up(mount)
    tree = world.tree
    with world.foreign_change(is_rename=True) as before:
        mount.inspector.must("rename", mount.prefix, "/moved", "replace")
    for other in world.mounts:
        if not other.outage:
            judges.check_synced_tree(world, other)
    with world.foreign_change():
        mount.inspector.must("rename", "/moved", mount.prefix, "replace")
    expect_none(difference(tree, world.tree), "a rename keeps a tree")
    expect_none([path for path, znode in world.znodes.read().items()
                 if znode.entry.kind == DIR and path in before
                 and counter_of(znode.stat) < counter_of(before[path].stat)],
                "a rename keeps sequence counters")


@step(3, lambda pick: (pick.path(kind := pick.among(FILE, DIR)), pick.mode(kind),
                       pick.among(*USERS)))
def set_attributes(world, path, mode, uid):
    """A setACL with another attribute entry."""
    require(kind_of(world, path) in (FILE, DIR))
    with world.foreign_change():
        world.znodes.store_attributes(path, world.tree[path]._replace(mode=mode, uid=uid))


@step(1, lambda pick: [pick.path()])
def drop_attributes(world, path):
    """Mounts may then disagree, so the step ends by storing attributes again."""
    require(path in world.tree)
    for mount in world.mounts:
        lockstep.prepare(world, mount)
    for mount in world.mounts:
        world.sync(mount)
        mount.inspector.must("stat", mount.prefix + path)   # it may know an even older mode
    old = world.tree[path]
    with world.foreign_change():
        world.znodes.zk.set_acls(world.znodes.full(path), world.znodes.acl)
        if not world.servers.kind.is_apache:
            expect_among(world.znodes.read()[path].entry[:4], [old[:4]],
                         "zkfsd keeps the attributes that a setACL lacks")
            zkcli(world, "setAcl", "-D", world.znodes.full(path),
                  "auth::cdrwa" if world.setup.is_protected else "world:anyone:cdrwa")
        new = world.znodes.read()[path].entry
        kept = [old[:4]] * (old.kind != LINK and allow("kept attributes"))
        for mount in world.mounts:
            world.sync(mount)
            expect_among(mount.inspector.must("stat", mount.prefix + path)[:4], [new[:4], *kept],
                         "a znode that has lost its attributes shows the old or the default ones")
        world.znodes.store_attributes(path, new)


@step(1, lambda pick: (path_or_top(pick), *pick.among([], ["-R"])))
def zkcli_set_acl(world, path, *flags):
    require(path in world.tree and world.znodes.full(path) != "/")
    acl = "auth::cdrwa" if world.setup.has_login else "world:anyone:cdrwa,ip:127.0.0.1:r"
    tree = dict(world.tree)
    with world.foreign_change() as before:
        zkcli(world, "setAcl", *flags, world.znodes.full(path), acl)
    for name in [name for name in tree if is_within(name, path)] if flags else [path]:
        if world.setup.has_login and not before[name].has_mode and tree[name].kind != LINK:
            tree[name] = tree[name]._replace(mode=tree[name].mode & 0o700)
    expect_none(difference(tree, world.tree), "zkcli setAcl keeps the attributes")
