"""The tree as another ZooKeeper client sees it, decoded by the rules of zkfs(8)."""
import collections
import re

from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, Permissions, make_acl, make_digest_acl

from expect import PATIENCE_SECONDS, SESSION_SECONDS
from setups import LOGIN
from trees import DIR, FILE, LINK, Entry

CONTENDER = re.compile(r"__r?lock__\d{10}$")

LOGIN_ACL = [make_digest_acl(*LOGIN.split(":"), all=True)]
USUAL_MODES = {FILE: 0o644, DIR: 0o755}

# acl and base (acls.py) are results of permissions_of.
Znode = collections.namedtuple("Znode", "entry stat has_mode has_attributes acl base")


def permissions_of(acls):
    return frozenset((*acl.id, acl.perms) for acl in acls if acl.perms)


def is_protected(permissions):
    return not any(scheme == "world" and perms & Permissions.READ
                   for scheme, _, perms in permissions)


def base_of(acls, stored, aversion):
    """The field private=WORLD.ADDED.AVERSION holds only until somebody sets the ACL."""
    world, added, valid_at = stored.get("private", "0.0.-1").split(".")
    if int(valid_at, 16) != aversion:
        return permissions_of(acls)
    return permissions_of(acls[int(added):]) | {("world", "anyone", int(world))}


def stored_attributes(acls):
    for acl in acls:
        if acl.id.id.startswith("zkfs=1;"):
            return dict(field.split("=") for field in acl.id.id.partition(":")[0].split(";"))
    return {}


def attribute_acl(entry):
    return make_acl("digest", f"zkfs=1;type={entry.kind};mode={entry.mode:04o};"
                              f"uid={entry.uid};gid={entry.gid}:0")


class Znodes:
    """Paths are relative to the top."""

    def __init__(self, setup, address):
        self.setup, self.address = setup, address
        self.acl = LOGIN_ACL if setup.is_protected else OPEN_ACL_UNSAFE
        self.connect()

    def connect(self):
        self.zk = KazooClient(self.address, timeout=SESSION_SECONDS, default_acl=self.acl,
                              auth_data=[("digest", LOGIN)])
        self.zk.start(PATIENCE_SECONDS)

    def close(self):
        self.zk.stop()
        self.zk.close()

    def full(self, path):
        return self.setup.top + path or "/"

    def decode(self, value, stored, base, has_children):
        kind = DIR if has_children or value is None else stored.get("type", FILE)
        mode = USUAL_MODES.get(kind, 0) & (0o700 if is_protected(base) else 0o777)
        if "mode" in stored:
            mode = int(stored["mode"], 8)
        if kind == DIR and stored.get("type") == FILE:
            mode = mode & 0o777 | (mode & 0o444) >> 2
        elif kind == DIR and stored.get("type") == LINK:
            mode = 0o755
        return Entry(kind, 0o777 if kind == LINK else mode, int(stored.get("uid", 0)),
                     int(stored.get("gid", 0)), None if kind == DIR else value)

    def read(self):
        """A Znode for each path; empty if the top is gone."""
        self.zk.sync("/")
        readers = self.zk.get_async, self.zk.get_acls_async, self.zk.get_children_async
        znodes, level = {}, [""] if self.zk.exists(self.full("")) else []
        while level:
            asked = {path: [read(self.full(path)) for read in readers] for path in level}
            level = []
            for path, replies in asked.items():
                (value, stat), (acls, of_acl), names = [one.get(timeout=PATIENCE_SECONDS)
                                                        for one in replies]
                names = [name for name in names if not CONTENDER.search(name)]
                stored = stored_attributes(acls)
                base = base_of(acls, stored, of_acl.aversion)
                znodes[path] = Znode(self.decode(value, stored, base, names), stat,
                                     "mode" in stored, bool({*stored} - {"zkfs", "private"}),
                                     permissions_of(acls), base)
                level += [f"{path}/{name}" for name in names if name != "zookeeper"]
        return znodes

    def store_attributes(self, path, entry):
        self.zk.set_acls(self.full(path), [*self.acl, attribute_acl(entry)])

    def contenders(self, path):
        """The full paths of the znodes that hold or wait for the file's lock."""
        self.zk.sync("/")
        return {f"{self.full(path)}/{name}" for name in self.zk.get_children(self.full(path))
                if CONTENDER.search(name)}

    def exists(self, full_path):
        self.zk.sync("/")
        return self.zk.exists(full_path) and f"{full_path} exists"

    def last_zxid(self):
        self.zk.sync("/")
        self.zk.exists("/")
        return self.zk.last_zxid


def counter_of(stat):
    return (stat.cversion + stat.numChildren) // 2


def tree_of(znodes):
    return {path: znode.entry for path, znode in znodes.items()}
