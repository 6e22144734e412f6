"""The local file system that gets the same calls as the mounts."""
import os
import shutil
import subprocess

from trees import DIR, FILE, LINK, read_entry, read_tree


class Local:
    def __init__(self, point):
        """A ramfs, like zkfs, has no POSIX ACLs, with which cp -a would make other calls."""
        point.mkdir()
        subprocess.run(["mount", "-n", "-t", "ramfs", "none", point], check=True)
        self.top = f"{point}/top"

    def read(self):
        return read_tree(self.top) if os.path.exists(self.top) else {}

    def inode_of(self, path):
        return os.lstat(self.top + path).st_ino

    def remove(self, path):
        if os.path.lexists(path := self.top + path):
            (shutil.rmtree if read_entry(path).kind == DIR else os.unlink)(path)

    def put(self, path, entry):
        """Keeps the inode where possible."""
        full = self.top + path
        old = read_entry(full) if os.path.lexists(full) else None
        if old == entry:
            return
        if old and (old.kind != entry.kind or old.kind == LINK):
            self.remove(path)
        if entry.kind == DIR:
            os.makedirs(full, exist_ok=True)
        elif entry.kind == FILE:
            with open(full, "r+b" if os.path.exists(full) else "xb") as file:
                file.truncate(file.write(entry.value))
        else:
            os.symlink(entry.value, full)
        os.lchown(full, entry.uid, entry.gid)
        if entry.kind != LINK:
            os.chmod(full, entry.mode)

    def become(self, tree, replaced=()):
        """The paths in replaced get new inodes."""
        for path in sorted(self.read(), reverse=True):
            if path not in tree or path in replaced:
                self.remove(path)
        for path in sorted(tree):
            self.put(path, tree[path])
