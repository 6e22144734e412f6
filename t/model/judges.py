"""The judges of whole trees. lockstep.py has the judge of single calls."""
from differences import allow
from expect import eventually, expect, expect_none
from trees import DIR, ENTER, FILE, LINK, READ, ancestors_of, difference, is_within
from znodes import tree_of


def check_server(world):
    """Returns the znodes."""
    znodes = world.znodes.read()
    expect_none(difference(world.tree, tree_of(znodes)), "the server has the local tree")
    return znodes


def missing_top_objection(mount):
    top, names = (mount.inspector.call(verb, mount.prefix) for verb in ("stat", "list"))
    if mount.chroot and allow("missing root"):
        is_right = getattr(top, "kind", None) == DIR and names in ((), "ENOENT")
    else:
        is_right = top == names == "ENOENT"
    return not is_right and f"the deleted top is {top}, and lists {names}"


def tree_objection(world, mount):
    mount.daemon.check()
    if world.tree:
        objection = difference(world.tree, mount.inspector.call("tree", mount.prefix))
    else:
        objection = missing_top_objection(mount)
    return objection and f"on {mount}, {objection}"


def check_synced_tree(world, mount):
    world.sync(mount)
    expect_none(tree_objection(world, mount), "after sync, a mount shows the local tree")


def check_stale_view(world, mount):
    world.catch_up(mount)
    if world.tree:
        view = mount.inspector.call("tree", "/.zkfs/stale" + mount.prefix)
        expect_none(difference(world.tree, view), "with a quorum, .zkfs/stale is current")


def is_overtaken(mount, error):
    """A mount that is catching up can apply several changes during one call."""
    return error == "ESTALE" and mount.is_behind and allow("replaced twice")


def check_mirror(world, mount):
    def below(tree, top):
        """Not every file system raises IN_ATTRIB when a write clears the setuid or setgid bit."""
        return {path.removeprefix(top): entry._replace(mode=entry.mode & 0o1777)
                for path, entry in tree.items() if is_within(path, top) and path != top}

    def find_objection():
        mirror = mount.inspector.call("follow_mirror")
        if isinstance(mirror, str):
            expect(is_overtaken(mount, mirror), "a watcher fails only as on a local disk", mirror)
            return mirror
        objection = difference(below(world.tree, ""), below(mirror, mount.prefix))
        return objection and f"on {mount}, {objection}"

    world.reconnect(mount)
    if mount.unreported:
        world.sync(mount)
    eventually(find_objection, "a mirror converges by inotify alone")


def versions_of(mount, path):
    return [tree[path] for tree in mount.trees if path in tree]


def has_had_link(mount, path):
    return any(entry.kind == LINK
               for part in [*ancestors_of(path), path] for entry in versions_of(mount, part))


def check_unsynced_read(mount, uid, path, result):
    """The mount may be behind, and so may show each part of the path in any of its versions."""
    needs = [(part, DIR, ENTER) for part in ancestors_of(path)] + [(path, FILE, READ)]
    verdicts = [[part in tree and tree[part].kind == kind and tree[part].permits(uid, permission)
                 for tree in mount.trees] for part, kind, permission in needs]
    detail = f"got {result!r:.60} for {set(versions_of(mount, path))}"
    if isinstance(result, bytes):
        expect(all(map(any, verdicts)), "no open succeeds that every mode forbade", detail)
        # A file that is created with O_EXCL is empty at first.
        expect(result in [b""] + [entry.value for entry in versions_of(mount, path)],
               "a read returns a value that the file has had since the last sync", detail)
    else:
        expect(result in ("ENOENT", "EACCES", "ENOTDIR", "EISDIR") or is_overtaken(mount, result),
               "a read by path fails only as on a local disk", detail)
