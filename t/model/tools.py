"""Real tools work on secret and public files, through a mount with a login; see README here.

Each tool meets each kind of file once. The seed chooses the directories, the modes and the umask.
"""
import argparse
import contextlib
import dataclasses
import os
import random
import re
import subprocess
import sys
import tempfile
import zlib
from pathlib import Path
from typing import NamedTuple

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError, NoNodeError
from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl

from differences import allow
from expect import PATIENCE_SECONDS, Failure, eventually, expect, expect_among, expect_none
from setups import LOGIN
from znodes import LOGIN_ACL, permissions_of

APP_LOGIN = "app:word"
PROTECTED_ACL = [*LOGIN_ACL, make_digest_acl(*APP_LOGIN.split(":"), read=True, write=True)]
PUBLIC, PROTECTED, PRIVATE = KINDS = "public", "protected", "private"
UMASKS = 0o022, 0o002, 0o027, 0o077

VIM = "vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' "
EMACS = ("emacs -Q --batch $f --eval '(progn (setq backup-inhibited nil {}) (auto-save-mode 1) "
         '(search-forward "old") (replace-match "new") (save-buffer) (insert "x") '
         "(do-auto-save))'")
GIT = "git -c user.name=a -c user.email=a@example.org -c core.fsync=none "


class Tool(NamedTuple):
    """The file $f is in the directory $dir. $to is another directory of the mount.

    $local is a directory on the disk. Its file f has the new value, and $mode, the mode of $f.
    """
    command: str
    leaves: str = ""        # the names of further files in $dir that have the value
    copy: str = ""          # its path in $to; without one, the tool edits $f
    uses_umask: bool = False    # the result does not get the mode of $f
    begins_private: bool = False    # $f has the mode 600 until the tool's last step


TOOLS = {
    "vim": Tool(VIM + "-c 'set cpo+=& backup' -c s/old/new/ -c w -c preserve -c q $f", "f~ .f.swp"),
    "vim-rename": Tool(VIM + "-c 'set backupcopy=no' -c s/old/new/ -c preserve -c wq $f"),
    "vim-copy": Tool(VIM + "-c 'set backup backupcopy=yes' -c s/old/new/ -c wq $f", "f~"),
    "emacs": Tool(EMACS.format(""), "f~ #f#"),
    "emacs-copy": Tool(EMACS.format("backup-by-copying t"), "f~ #f#"),
    "emacs-precious": Tool(EMACS.format("file-precious-flag t"), "f~ #f#", begins_private=True),
    "sed": Tool("sed -i s/old/new/ $f"),
    "sed-backup": Tool("sed -i.bak s/old/new/ $f", "f.bak"),
    "rsync": Tool("rsync -I $local/f $f"),
    "rsync-backup": Tool("rsync -abI $local/f $f", "f~"),
    "rsync-tree": Tool("rsync -a $dir $to", copy="dir/f"),
    "tar": Tool("tar -C $local -c f | tar -C $dir -x"),
    "tar-tree": Tool("tar -C $dir/.. -c dir | tar -C $to -x", copy="dir/f"),
    "cp": Tool("cp -a $local/f $f"),
    "cp-file": Tool("cp -a $f $to", copy="f"),
    "cp-tree": Tool("cp -a $dir $to", copy="dir/f"),
    "install": Tool("install -m $mode $local/f $f", begins_private=True),
    "install-file": Tool("install -m $mode $f $to", copy="f"),
    "git-checkout": Tool(f"cd $local && {GIT} init -q --template= && {GIT} add f && "
                         f"{GIT} --work-tree=$dir checkout -q -- f", uses_umask=True),
    "git-commit": Tool(f"cd $dir && {GIT} --git-dir=$to/git --work-tree=. init -q --template= && "
                       f"{GIT} --git-dir=$to/git add f && {GIT} --git-dir=$to/git commit -qm f",
                       copy="git", uses_umask=True),
}


@dataclasses.dataclass
class Trial:
    top: str
    name: str
    kind: str       # of the file
    dir_kind: str
    to_kind: str
    mode: int       # of a private file
    umask: int

    def __str__(self):
        return (f"{self.top}: {self.name} with umask {self.umask:03o} on a {self.kind} file in a "
                f"{self.dir_kind} directory, and $to is {self.to_kind}")

    @property
    def tool(self):
        return TOOLS[self.name]

    @property
    def path(self):
        return f"{self.top}/dir/f"

    def value(self, age=""):
        return f"value of {self.top} {age}".encode()

    def asks_for_other_readers(self):
        """Whether the command would also open a secret, or close a public file, on a disk."""
        has_open_umask = not self.umask & 0o4
        if self.kind == PUBLIC:
            is_closed = self.tool.uses_umask and not has_open_umask and not self.tool.copy
            return is_closed or self.dir_kind == PRIVATE
        if not self.tool.copy:
            is_opened = self.kind == PRIVATE and self.tool.uses_umask and has_open_umask
            return is_opened and self.dir_kind != PRIVATE
        if self.to_kind != PUBLIC:
            return False
        return has_open_umask if self.tool.uses_umask else self.mode & 0o4 and self.tool.copy == "f"

    def has_public_copy(self):
        is_open = self.tool.copy == "f" or self.tool.copy == "dir/f" and self.dir_kind == PUBLIC
        return self.kind == self.to_kind == PUBLIC and is_open


def choose_trial(seed, name, kind):
    """A file with the mode 644 is private only by its directory."""
    dice = random.Random(repr((seed, name, kind)))
    while True:
        dir_kind, to_kind = dice.choices(KINDS, [2, 1, 1], k=2)
        mode = dice.choice([0o600, 0o640] + [0o644] * (dir_kind == PRIVATE))
        trial = Trial(f"/{seed}-{name}-{kind}", name, kind, dir_kind, to_kind,
                      mode if kind == PRIVATE else 0, dice.choice(UMASKS))
        if not trial.asks_for_other_readers():
            return trial


def read(zk, path):
    """The value, unpacked if it is an object of git; empty if there is no access."""
    value = b""
    with contextlib.suppress(NoAuthError, NoNodeError, zlib.error):
        value = zk.get(path)[0] or b""
        value = zlib.decompress(value)
    return value


class Bench:
    def __init__(self, options, cleanup):
        def connect(*logins):
            zk = KazooClient(options.server, timeout=30,
                             auth_data=[("digest", login) for login in logins])
            zk.start(PATIENCE_SECONDS)
            cleanup.callback(zk.stop)
            return zk

        self.options, self.mount = options, os.path.abspath(options.mount)
        self.owner, self.app, self.anonymous = connect(LOGIN), connect(APP_LOGIN), connect()

    def sync(self):
        descriptor = os.open(self.mount, os.O_RDONLY)
        os.fsync(descriptor)
        os.close(descriptor)

    def prepare(self, trial):
        """An application creates the public and protected znodes, and a user the private ones."""
        acls = {PUBLIC: OPEN_ACL_UNSAFE, PROTECTED: PROTECTED_ACL}
        self.owner.create(trial.top, None)
        for name, kind in ("dir", trial.dir_kind), ("to", trial.to_kind):
            if kind == PRIVATE:
                self.sync()
                os.mkdir(f"{self.mount}{trial.top}/{name}", 0o700)
            else:
                self.owner.create(f"{trial.top}/{name}", None, acls[kind])
        if trial.kind == PRIVATE:
            self.sync()
            with open(os.open(self.mount + trial.path, os.O_WRONLY | os.O_CREAT, trial.mode),
                      "wb") as file:
                file.write(trial.value("old\n"))
        else:
            self.owner.create(trial.path, trial.value("old\n"), acls[trial.kind])
        self.sync()

    def run_tool(self, trial):
        file = Path(self.mount + trial.path)
        mode = file.stat().st_mode & 0o777
        with tempfile.TemporaryDirectory(dir=".") as local:
            Path(local, "f").write_bytes(trial.value("new\n"))
            Path(local, "f").chmod(mode)
            variables = {"f": file, "dir": file.parent, "to": file.parent.with_name("to"),
                         "local": local, "HOME": local, "mode": f"{mode:o}"}
            done = subprocess.run(
                trial.tool.command, shell=True, umask=trial.umask, timeout=PATIENCE_SECONDS,
                env=os.environ | {name: str(value) for name, value in variables.items()},
                stdin=subprocess.DEVNULL, capture_output=True)
        expect(done.returncode == 0, "the tool succeeds", done.stderr)
        self.sync()

    def paths_below(self, path):
        return [path] + [below for name in self.owner.get_children(path)
                         for below in self.paths_below(f"{path}/{name}")]

    def past_paths_below(self, top):
        """Each znode after each of its changes."""
        log = subprocess.check_output(
            [self.options.zkcli, "-q", "-server", self.options.server, "log", "-R", top],
            env=os.environ | {"ZKCLI_AUTH": "digest:" + LOGIN}, text=True,
            stderr=subprocess.DEVNULL)
        return [f"/zookeeper/at/{line.split()[0]}{path}"
                for line in log.splitlines() for path in re.findall(r" (/\S+)", line)]

    def judge_readers(self, trial):
        """The anonymous client is given every name, because a server checks no directory."""
        paths = self.paths_below(trial.top)
        paths += self.past_paths_below(trial.top) if self.options.zkcli else []
        holders = [path for path in paths if trial.value() in read(self.owner, path)]
        wanted = [f"{trial.top}/dir/{name}" for name in ["f", *trial.tool.leaves.split()]]
        wanted += [f"{trial.top}/to/{trial.tool.copy}"] * bool(trial.tool.copy)
        wanted += ["/zookeeper/at/"] * bool(self.options.zkcli)
        missing = [start for start in wanted if not any(one.startswith(start) for one in holders)]
        expect_none(missing, "the owner finds the value in every file that the tool writes")
        found = [path for path in holders if read(self.anonymous, path)]
        if trial.kind != PUBLIC:
            expect_none(" ".join(found), "an anonymous client finds no secret")
        else:
            public = [trial.path] + [f"{trial.top}/to/{trial.tool.copy}"] * trial.has_public_copy()
            expect_none({*public} - {*found}, "a public file stays public")

    def run(self, trial):
        def acl():
            return permissions_of(self.owner.get_acls(trial.path)[0])

        self.prepare(trial)
        old_acl, seen = acl(), []
        app = {PUBLIC: self.anonymous, PROTECTED: self.app, PRIVATE: self.owner}[trial.kind]
        is_shut_out = (trial.kind == PUBLIC and trial.tool.begins_private
                       and allow("private for a moment"))
        if not is_shut_out:
            app.DataWatch(trial.path, lambda value, _: seen.append(value))
        self.run_tool(trial)
        if is_shut_out:
            seen.append(read(app, trial.path))
        self.judge_readers(trial)
        expect_among(acl(), [old_acl], "the file keeps its ACL")
        value = trial.value("old\n" if trial.tool.copy else "new\n")
        eventually(lambda: seen[-1] != value and f"it has seen {seen}",
                   "the watch of an application delivers the value")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("server")
    parser.add_argument("mount")
    parser.add_argument("seeds", nargs="+", type=int, metavar="SEED")
    parser.add_argument("--tools", default="", metavar="PREFIX", help="run only these")
    parser.add_argument("--zkcli", metavar="FILE", help="search the past too; needs zkfsd")
    options = parser.parse_args()
    trials = [choose_trial(seed, name, kind) for seed in options.seeds
              for name in TOOLS if name.startswith(options.tools) for kind in KINDS]
    if not trials:
        parser.error("no such tool")
    faults = []
    with contextlib.ExitStack() as cleanup:
        bench = Bench(options, cleanup)
        for trial in trials:
            try:
                bench.run(trial)
            except Failure as failure:
                faults.append(f"{trial}\n    FAILED: {failure}")
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main()
