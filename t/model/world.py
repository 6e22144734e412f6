"""Everything that one seed runs, and the state that the steps have brought it to."""
import contextlib
from stat import S_ISVTX

import judges
from acls import AclJudge
from differences import allow
from expect import eventually
from held import REMOVED, RENAMED, REPLACED, User
from local import Local
from mounts import Mount
from processes import Actor
from servers import KINDS, Servers
from setups import MOUNTS
from trees import DIR, Entry, content_of, parent_of
from znodes import Znodes, attribute_acl, tree_of


class World:
    def __init__(self, setup, programs, folder):
        self.setup, self.programs, self.folder = setup, programs, folder
        self.cleanup = contextlib.ExitStack()
        self.local = Local(folder / "local")
        self.staging = Local(folder / "staging")    # the directory for zkcli apply
        self.tree = {}      # what the local file system has
        self.acls = AclJudge(self)
        self.mounts, self.daemons = [], []
        self.users = {}     # by (mount number, uid)
        self.held = {}      # by (mount number, uid, slot)
        self.moments = []   # zxids to revert to, with their trees
        self.versions = {}  # the data versions at each of those zxids
        self.applies = []   # undo commands, each with the znodes before and after its apply
        self.numbers = {}   # the highest sequence number that each path has given

    # ---- life

    def start(self):
        kind = KINDS[self.setup.servers]
        self.servers = Servers(kind, self.folder, self.programs.zkfsd, self.cleanup)
        self.daemons += self.servers.daemons.values()
        self.start_mounts(MOUNTS[:kind.own_count])
        if kind.is_embedded:
            self.servers.ports = [int(self.mounts[0].status()["server"].rpartition(":")[2])]
        self.servers.wait()
        self.znodes = Znodes(self.setup, self.servers.address)
        self.cleanup.callback(self.znodes.close)
        self.create_top()
        self.start_mounts(MOUNTS[kind.own_count:])
        self.take_over(self.znodes.read())
        for mount in self.mounts:
            self.sync(mount)
            mount.start_mirror()

    def start_mounts(self, numbers):
        for number in numbers:
            mount = Mount(number, self.setup, self.folder / f"mount{number}", self.programs.zkfs,
                          self.servers)
            self.cleanup.callback(mount.close)
            self.mounts.append(mount)
            self.daemons.append(mount.daemon)
        for number in numbers:
            self.mounts[number].wait()

    def top_acl(self):
        return [*self.znodes.acl, attribute_acl(Entry(DIR, self.setup.top_mode, 0, 0, None))]

    def create_top(self):
        if self.setup.top:
            self.znodes.zk.create(self.setup.top, None, self.top_acl())
        else:
            self.znodes.zk.set_acls("/", self.top_acl())

    def check_daemons(self):
        for daemon in self.daemons:
            daemon.check()

    def stop(self):
        """An orderly end, at which the sanitizers look for leaks."""
        self.znodes.close()
        for mount in reversed(self.mounts):
            mount.stop()
            self.daemons.remove(mount.daemon)
            mount.daemon.check([0])

    # ---- processes

    def user(self, number, uid):
        if (number, uid) not in self.users:
            user = User(self.mounts[number], uid, self.local, self.folder / "actors.log")
            self.cleanup.callback(user.kill)
            self.users[number, uid] = user
        return self.users[number, uid]

    def new_actor(self, number, uid=0):
        """A process without a twin."""
        actor = Actor(self.mounts[number].top, uid, self.folder / "actors.log")
        self.cleanup.callback(actor.kill)
        return actor

    def held_on(self, mount):
        return [held for held in self.held.values() if held.mount is mount]

    # ---- what mounts know

    def reconnect(self, mount):
        if mount.outage:
            mount.wire.restore()
            if mount.outage != "silence":
                mount.wait()
            mount.outage = None

    def note_current(self, mount):
        for path in self.tree:
            if self.tree[parent_of(path)].mode & S_ISVTX and allow("owner in the kernel"):
                mount.inspector.call("stat", mount.prefix + path)
        mount.trees, mount.is_behind, mount.needs_sync = [self.tree], False, False

    def sync(self, mount):
        self.reconnect(mount)
        mount.inspector.must("sync_top")
        self.note_current(mount)
        if mount.has_mirror:
            for path in sorted(mount.unreported):
                mount.inspector.must("scan_mirror", mount.prefix + path)
        mount.unreported.clear()

    def catch_up(self, mount):
        """Afterwards the mount must behave as the local file system does."""
        self.reconnect(mount)
        if mount.needs_sync and allow("delay"):
            self.sync(mount)
        elif mount.is_behind:
            self.note_current(mount)

    def converge(self, mount):
        """Waits until events alone have brought the mount up to date."""
        self.reconnect(mount)
        if mount.unreported:
            self.sync(mount)
        eventually(lambda: judges.tree_objection(self, mount), "a mount converges without sync")

    # ---- changes

    def waits_for(self, author, mount):
        """Whether the mount must show a change of that author as soon as the call has returned."""
        return bool(author and not self.servers.kind.is_apache
                    and "nocto" not in [*author.options, *mount.options]
                    and not (mount.outage and "stale" in mount.options))

    def note_change(self, author=None, is_rename=False, **details):
        """The local file system may have changed, for that mount or for another client.

        The details are for AclJudge.judge.
        """
        self.tree = self.local.read()
        if author:
            self.acls.judge(**details)
        for mount in self.mounts:
            mount.trees.append(self.tree)
            mount.is_behind |= mount is not author
            mount.needs_sync |= mount is not author and not self.waits_for(author, mount)
        for held in self.held.values():
            if held.path is not None and not held.fate:
                self.follow(held, author, is_rename)

    def follow(self, held, author, is_rename):
        [path] = held.user.twin.must("locate", held.slot) or [None]
        if path != held.path and held.mount is not author:
            is_replaced = is_rename or held.kind == DIR and held.path in self.tree
            held.fate = RENAMED if path is not None else REPLACED if is_replaced else REMOVED
        held.was_renamed |= path != held.path
        held.path = path
        if path is not None:
            held.values.add(content_of(self.tree, path))

    @contextlib.contextmanager
    def foreign_change(self, is_rename=False, has_notices=False):
        """The body changes znodes directly. The local file system then takes over the result."""
        before = judges.check_server(self)
        yield before
        after = self.znodes.read()
        kept = {path for path in {*before} & {*after}
                if before[path].stat.czxid == after[path].stat.czxid}
        for path in () if has_notices else kept:
            if before[path].stat.aversion != after[path].stat.aversion and allow("unreported ACL"):
                for mount in self.mounts:
                    mount.unreported.add(path)
        self.take_over(after, {*before} - kept, is_rename)

    def take_over(self, znodes, replaced=(), is_rename=False):
        self.local.become(tree_of(znodes), replaced)
        self.note_change(is_rename=is_rename)
        self.acls.adopt(znodes)
