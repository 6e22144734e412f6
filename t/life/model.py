"""What the tree must hold.

Each writer owns one subtree, and keeps a journal of its writes.  A write is one transaction: it
changes one znode, and raises the version of the subtree's root from n to n + 1.  So a write can be
sent again after a lost answer without taking effect twice, and the writer learns what became of it.
Once no write is pending, the model knows the tree exactly.
"""
import copy
from dataclasses import dataclass
from typing import NamedTuple, Optional

from .expect import expect

ZNODES_MAX = 8
OPEN_ACL = ((31, "world", "anyone"),)
SYSTEM_ZNODES = ("/", "/zookeeper", "/zookeeper/config", "/zookeeper/quota")


class Znode(NamedTuple):
    data: bytes = b""
    version: int = 0
    acl: tuple = OPEN_ACL
    owner: int = 0


@dataclass
class Write:
    path: str
    znode: Optional[Znode]      # what path is afterwards; None deletes it
    attempts: int = 0
    zxid: Optional[int] = None


class Journal:
    """The acknowledged writes to one subtree, and the one whose outcome is not known yet."""

    def __init__(self, root, dice):
        self.root = root
        self.dice = dice
        self.writes = []
        self.pending = None
        self.descendants = {}

    def next_write(self):
        self.pending = self.pending or self.draw_write()
        return self.pending

    def draw_write(self):
        dice, paths = self.dice, list(self.descendants)
        data = dice.randbytes(dice.choice([0, 10, 10, 100, 5000]))
        if dice.randrange(ZNODES_MAX) >= len(paths):
            path = f"{dice.choice([self.root, *paths])}/{len(self.writes)}"
            acl = OPEN_ACL + dice.choice([(), ((1, "ip", f"127.0.0.{dice.randrange(9)}"),)])
            return Write(path, Znode(data, acl=acl))
        path = dice.choice(paths)
        if not any(other.startswith(path + "/") for other in paths) and dice.random() < 0.7:
            return Write(path, None)
        old = self.descendants[path]
        return Write(path, old._replace(data=data, version=old.version + 1))

    def acknowledge(self, zxid):
        expect(zxid > self.last_zxid(),
               f"a write to {self.root} has zxid {zxid:#x}, after one with {self.last_zxid():#x}")
        self.pending.zxid = zxid
        self.apply(self.pending)
        self.pending = None

    def apply(self, write):
        self.writes.append(write)
        if write.znode is None:
            del self.descendants[write.path]
        else:
            self.descendants[write.path] = write.znode

    def last_zxid(self):
        return self.writes[-1].zxid if self.writes else 0

    def up_to(self, zxid):
        """The journal of a disk whose last transaction is zxid."""
        past = Journal(self.root, self.dice)
        for write in filter(None, [*self.writes, self.pending]):
            if write.zxid is not None and write.zxid <= zxid:
                past.apply(write)
                continue
            # The disk may hold an attempt whose answer was lost, even if the ensemble dropped it.
            if write.zxid is None or write.attempts > 1:
                past.pending = copy.copy(write)
                past.pending.zxid = None
            break
        return past

    def tree(self):
        return {self.root: Znode(version=len(self.writes)), **self.descendants}


class Model:
    def __init__(self, journals, ephemerals):
        self.journals = {journal.root: journal for journal in journals}
        self.ephemerals = dict(ephemerals)      # the session that owns each path

    def tree(self):
        tree = {path: Znode(owner=session) for path, session in self.ephemerals.items()}
        for journal in self.journals.values():
            tree.update(journal.tree())
        return tree

    def last_zxid(self):
        return max(journal.last_zxid() for journal in self.journals.values())

    def up_to(self, zxid):
        """The model of a backup, or of a disk, whose last transaction is zxid."""
        return Model([journal.up_to(zxid) for journal in self.journals.values()], self.ephemerals)

    def restored(self):
        """A copy without ephemerals, from which the writers can continue."""
        return Model(self.up_to(self.last_zxid()).journals.values(), {})

    def expect_count(self, name, count):
        """Checks the number of znodes that a command reported."""
        known = len(SYSTEM_ZNODES) + len(self.tree())
        pending = sum(journal.pending is not None for journal in self.journals.values())
        expect(abs(count - known) <= pending,
               f"{name} is said to hold {count} znodes, and the model has {known}")


def expect_same_tree(name, expected, actual):
    differences = [f"\n  {path}: expected {brief(expected.get(path))},"
                   f" got {brief(actual.get(path))}"
                   for path in sorted({*expected, *actual})
                   if expected.get(path) != actual.get(path)]
    expect(not differences, f"{name} has a wrong tree:" + "".join(differences[:10]))


def brief(znode):
    return znode._replace(data=znode.data[:8]) if isinstance(znode, Znode) else znode
