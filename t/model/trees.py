"""Trees as values: a dict from each path, such as "/a/b", to its Entry. The top has the path ""."""
import collections
import os
import stat

FILE, DIR, LINK = "file", "dir", "link"
READ, ENTER = 4, 1

# A user's groups; the first is the primary one.
GROUPS = {0: [0], 1001: [1001, 2000], 1002: [1002, 2000]}
USERS = list(GROUPS)


class Entry(collections.namedtuple("Entry", "kind mode uid gid value")):
    def __repr__(self):
        return f"<{self.kind} {self.mode:04o} {self.uid}:{self.gid} {self.value!r:.60}>"

    def permits(self, user, permission):
        shift = 6 if user == self.uid else 3 if self.gid in GROUPS[user] else 0
        return user == 0 or bool(self.mode >> shift & permission)


def entry_of_stat(status):
    """Its value is the size."""
    kind = {stat.S_IFREG: FILE, stat.S_IFDIR: DIR, stat.S_IFLNK: LINK}[stat.S_IFMT(status.st_mode)]
    return Entry(kind, stat.S_IMODE(status.st_mode), status.st_uid, status.st_gid,
                 None if kind == DIR else status.st_size)


def read_entry(path):
    entry = entry_of_stat(os.lstat(path))
    if entry.kind == LINK:
        return entry._replace(value=os.readlink(path).encode())
    if entry.kind == FILE:
        with open(path, "rb", buffering=0) as file:
            return entry._replace(value=file.read())
    return entry


def names_in(directory):
    return sorted(name for name in os.listdir(directory) if name != "zookeeper")


def read_tree(top, path=""):
    tree = {path: read_entry(top + path)}
    if tree[path].kind == DIR:
        for name in names_in(top + path):
            tree.update(read_tree(top, f"{path}/{name}"))
    return tree


def is_within(path, top):
    return (path + "/").startswith(top + "/")


def parent_of(path):
    return path.rpartition("/")[0]


def ancestors_of(path):
    return [path[:at] for at, character in enumerate(path) if character == "/"]


def content_of(tree, path):
    """The value of a file, or the names in a directory."""
    if tree[path].kind != DIR:
        return tree[path].value
    return tuple(sorted(one[len(path) + 1:] for one in tree if one and parent_of(one) == path))


def difference(expected, actual):
    """Describes the first differences; empty if there is none. actual may be an error's name."""
    if isinstance(actual, str):
        return f"reading the tree fails with {actual}"
    paths = [path for path in sorted({*expected, *actual})
             if expected.get(path) != actual.get(path)]
    return "; ".join(f"{path or '/'} is {actual.get(path, 'missing')}, "
                     f"not {expected.get(path, 'missing')}" for path in paths[:3])
