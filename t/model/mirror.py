"""A copy of a tree that reads a name again only when inotify reports it."""
import contextlib
import ctypes
import errno
import os
import struct
import sys

from trees import DIR, FILE, is_within, names_in, read_entry

MODIFY, ATTRIB, CLOSE_WRITE = 0x2, 0x4, 0x8
NAME_EVENTS = 0x40 | 0x80 | 0x100 | 0x200   # MOVED_FROM, MOVED_TO, CREATE, DELETE
DONT_FOLLOW = 0x2000000
HEADER = struct.Struct("iIII")

libc = ctypes.CDLL(None, use_errno=True)


def checked(result):
    if result < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return result


class Inotify:
    def __init__(self):
        self.descriptor = checked(libc.inotify_init1(os.O_NONBLOCK | os.O_CLOEXEC))

    def watch(self, path):
        mask = MODIFY | ATTRIB | CLOSE_WRITE | NAME_EVENTS | DONT_FOLLOW
        return checked(libc.inotify_add_watch(self.descriptor, path.encode(), mask))

    def events(self):
        """Yields (watch, mask, name) until the queue is empty."""
        with contextlib.suppress(BlockingIOError):
            while data := os.read(self.descriptor, 65536):
                while data:
                    watch, mask, _, size = HEADER.unpack_from(data)
                    name, data = data[HEADER.size:][:size], data[HEADER.size + size:]
                    yield watch, mask, name.rstrip(b"\0").decode()


@contextlib.contextmanager
def unless_replaced():
    """Ignores what a local disk gives if a name goes, or changes its type, between two calls."""
    try:
        yield
    except OSError as error:
        if error.errno not in (errno.ENOENT, errno.ENOTDIR, errno.EISDIR, errno.EINVAL,
                               errno.ELOOP):
            raise
        print(f"mirror: {error}", file=sys.stderr)


class Mirror:
    def __init__(self, root):
        self.root, self.inotify = root, Inotify()
        self.tree, self.watched = {}, {}
        self.events, self.unfinished = [], None
        self.scan("")

    def scan(self, top):
        self.tree = {path: entry for path, entry in self.tree.items() if not is_within(path, top)}
        self.watched = {key: path for key, path in self.watched.items() if not is_within(path, top)}
        with unless_replaced():
            self.tree[top] = self.read(top)
            if self.tree[top].kind == DIR:
                self.watched[self.inotify.watch(self.root + top)] = top
                for name in names_in(self.root + top):
                    self.scan(f"{top}/{name}")

    def read(self, path):
        """A late event can name a path whose directory is now a link."""
        directory = os.path.dirname(self.root + path)
        if os.path.realpath(directory) != directory:
            raise OSError(errno.ENOTDIR, directory)
        return read_entry(self.root + path)

    def update(self, path, mask):
        """Takes over only what this event stands for on a local disk."""
        old, new = self.tree[path], self.read(path)
        if mask & ATTRIB:
            self.tree[path] = old._replace(mode=new.mode, uid=new.uid, gid=new.gid)
        if mask & (MODIFY | CLOSE_WRITE) and old.kind == new.kind == FILE:
            self.tree[path] = self.tree[path]._replace(value=new.value)

    def take(self, path, mask):
        self.unfinished = path, mask
        print(f"inotify: {mask:#x} {self.root}{path}", file=sys.stderr)
        if mask & NAME_EVENTS:
            self.scan(path)
        elif path in self.tree:
            with unless_replaced():
                self.update(path, mask)
        self.unfinished = None

    def follow(self):
        """After an error, the next call continues with the same event."""
        if self.unfinished:
            self.take(*self.unfinished)
        self.events += self.inotify.events()
        while self.events:
            watch, mask, name = self.events.pop(0)
            if watch in self.watched:
                self.take(self.watched[watch] + (name and "/" + name), mask)
        return self.tree
