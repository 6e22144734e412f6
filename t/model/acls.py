"""The judge of ACLs and of stored attributes, by POSIX ATTRIBUTES in zkfs(8).

The "base" of a znode is the ACL that it has inherited, or that a client has set. The judge follows
it by the inodes of the local file system, so it needs no rule for each call or program.
"""
import collections

from differences import allow
from expect import expect
from trees import DIR, FILE, LINK, ancestors_of, parent_of
from znodes import LOGIN_ACL, USUAL_MODES, is_protected, permissions_of

# is_exception: another client has left it with an ACL that does not fit the modes.
Record = collections.namedtuple("Record", "inode base has_attributes is_exception")


def is_private(entry):
    """Other users cannot read the file, or cannot list or enter the directory."""
    needed = 0o5 if entry.kind == DIR else 0o4
    return entry.mode & needed != needed


def narrowed(base):
    """The login takes the place of world:anyone."""
    others = {entry for entry in base if entry[0] != "world"}
    return base if others == base else frozenset(others | permissions_of(LOGIN_ACL))


def is_usual(entry):
    return entry.kind != LINK and entry[1:4] == (USUAL_MODES[entry.kind], 0, 0)


class AclJudge:
    def __init__(self, world):
        self.world = world
        self.records = {}   # by path; that of a removed file stays, because an edit may follow
        self.shape = {}     # the inode and attributes of each path, when it was last judged

    def read_shape(self):
        return {path: (self.world.local.inode_of(path), entry[:4])
                for path, entry in self.world.tree.items()}

    def acl_for(self, path, base):
        """The ACL that the modes ask for. A protected znode without a stored mode asks for none."""
        is_closed = any(is_private(self.world.tree[part]) and self.znodes[part].has_mode
                        for part in [*ancestors_of(path), path])
        return narrowed(base) if is_closed and self.world.setup.has_login else base

    def record(self, path, base):
        znode = self.znodes[path]
        return Record(self.world.local.inode_of(path), base, znode.has_attributes,
                      znode.acl != self.acl_for(path, base))

    def adopt(self, znodes):
        """Another client has made the change."""
        self.znodes, self.shape = znodes, self.read_shape()
        self.records |= {path: self.record(path, znode.base) for path, znode in znodes.items()}

    def judge(self, timed=(), chmodded=None, sources={}):
        """A mount has made the change.

        It may have set the times of the paths in timed. sources has those of the copies of link(2).
        """
        shape = self.read_shape()
        if shape == self.shape and not timed and chmodded is None:
            return
        self.znodes = self.world.znodes.read()
        expect({*self.znodes} == {*shape}, "the server has the local tree",
               {*self.znodes} ^ {*shape})
        old = self.records.copy()
        by_inode = {old[path].inode: old[path] for path in self.shape}
        for path in sorted(shape):
            own = old[sources[path]] if path in sources else by_inode.get(shape[path][0])
            is_new_here = path not in self.shape or self.shape[path][0] != shape[path][0]
            is_dir = self.world.tree[path].kind == DIR
            replaced = old.get(path) if is_new_here and not is_dir else None
            origins = [record for record in (own, replaced) if record]
            if is_new_here:
                self.take_default_mode(path, own, replaced)
            self.judge_attributes(path, origins, path in timed)
            above = [record for part in ancestors_of(path)
                     for record in (old.get(part), self.records[part]) if record]
            may_differ = any(one.is_exception for one in above + origins * (path != chmodded))
            bases = [record.base for record in origins]
            bases += [] if own else [self.records[parent_of(path)].base]
            self.records[path] = self.record(path, self.judge_acl(path, bases, may_differ))
        self.shape = self.read_shape()

    def take_default_mode(self, path, own, replaced):
        """The local file system gets the mode that a protected znode shows."""
        znode, entry = self.znodes[path], self.world.tree[path]
        is_unchosen = replaced or not own and not self.znodes[parent_of(path)].has_mode
        if (is_unchosen and is_usual(entry) and is_protected(znode.acl) and not znode.has_mode
                and znode.entry.mode != entry.mode and allow("default mode")):
            self.world.tree[path] = entry._replace(mode=0o600 if entry.kind == FILE else 0o700)
            self.world.local.put(path, self.world.tree[path])

    def judge_attributes(self, path, origins, is_timed):
        """check_server finds those that are missing."""
        znode = self.znodes[path]
        if znode.has_attributes and not any(record.has_attributes for record in origins):
            expect(is_timed or not is_usual(self.world.tree[path]) or is_protected(znode.base),
                   "attributes are stored only where they differ from the defaults", path)

    def judge_acl(self, path, bases, may_differ):
        """Returns the base. A file that has replaced another may have the base of either."""
        znode = self.znodes[path]
        expect(znode.base in bases, "a znode keeps or inherits its ACL",
               f"{path} has the base {sorted(znode.base)}, not one of {[*map(sorted, bases)]}")
        allowed = [self.acl_for(path, znode.base)]
        allowed += [znode.base, narrowed(znode.base)] * may_differ
        expect(znode.acl in allowed, "an ACL is narrowed exactly by a private mode and a login",
               f"{path} has {sorted(znode.acl)}, not {sorted(allowed[0])}")
        return znode.base
