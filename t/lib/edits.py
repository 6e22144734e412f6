"""zk run TOOL <edits.py: the table of t3152. It edits each kind of file."""
import os
import subprocess
from typing import NamedTuple

from kazoo.security import make_acl, make_digest_acl

VIM = "vim.tiny -N -u NONE -i NONE -es -c 'set backupskip=' "
TOOLS = {
    "vim": VIM + "-c s/old/newer/ -c wq $file",
    "emacs": "emacs -Q --batch --eval '(setq backup-enable-predicate (quote always))' $file "
             "--eval '(progn (setq backup-inhibited nil) (erase-buffer) (insert \"newer\\n\") "
             "(save-buffer))'",
    "sed": "sed -i s/old/newer/ $file",
    "sed-backup": "sed -i.bak s/old/newer/ $file",
    "install": "install -m $mode newer $file",
    "rsync": "rsync newer $file",
}
MOUNT = "plain"

OPEN = [make_acl("world", "anyone", all=True)]
OWNER = make_digest_acl("owner", "word", all=True)
READER = make_digest_acl("reader", "word", read=True)
WRITER = make_digest_acl("owner", "word", read=True, write=True)


class Kind(NamedTuple):
    acl: list = OPEN
    creator: str = ""       # the path on the mount that creates the file; "": another client
    is_ephemeral: bool = False
    is_data: bool = False
    mode: int = 0


KINDS = {
    "plain": Kind(),
    "protected": Kind([OWNER, READER]),
    "write-protected": Kind([OWNER, make_acl("world", "anyone", read=True)]),
    "without-admin": Kind([WRITER]),
    "private-mode": Kind([OWNER], mode=0o640),
    "own-ephemeral": Kind([OWNER], creator=".ephemeral/f"),
    "foreign-ephemeral": Kind([OWNER], is_ephemeral=True),
    "data": Kind(is_data=True),
    "protected-data": Kind([OWNER], is_data=True),
}

# These edits fail and change nothing, because the file can't be renamed.
REFUSED = {("sed-backup", kind)
           for kind in ("without-admin", "foreign-ephemeral", "data", "protected-data")}


def sync():
    fd = os.open(MOUNT, os.O_RDONLY)
    os.fsync(fd)
    os.close(fd)


def prepare(zk, top, kind):
    """Returns the paths of the znode and of the file."""
    path = top + "/f"
    zk.create(top, None)
    if kind.creator:
        sync()
        with open(f"{MOUNT}{top}/{kind.creator}", "w") as file:
            file.write("old\n")
        zk.set_acls(path, kind.acl)
    else:
        zk.create(path, b"old\n", kind.acl, kind.is_ephemeral)
    if kind.is_data:
        zk.create(path + "/child")
    if kind.mode:
        sync()
        os.chmod(MOUNT + path, kind.mode)
    sync()
    return path, MOUNT + path + "/.data" * kind.is_data


def describe(zk, path, file):
    acl, status = zk.get_acls(path)
    return {"acl": sorted((*entry.id, entry.perms) for entry in acl if entry.perms),
            "owner": status.ephemeralOwner,
            "mode": subprocess.check_output(["stat", "--printf=%A", file], text=True),
            "value": zk.get(path)[0]}


def session_of_mount():
    with open(MOUNT + "/.zkfs/status") as status:
        return next(int(line.split()[1], 16) for line in status if line.startswith("session "))


def try_cell(zk, tool, name):
    path, file = prepare(zk, f"/{tool}-{name}", KINDS[name])
    succeeds = (tool, name) not in REFUSED
    expected = describe(zk, path, file) | {"succeeds": succeeds}
    if succeeds:
        expected["value"] = b"newer\n"
    # install removes the file first, and sets the mode last.
    if (tool, name) == ("install", "foreign-ephemeral"):
        expected["owner"] = session_of_mount()
    variables = {"file": file, "mode": "%o" % (os.stat(file).st_mode & 0o777)}
    result = subprocess.run(TOOLS[tool], shell=True, env=os.environ | variables,
                            stdin=subprocess.DEVNULL)
    found = describe(zk, path, file) | {"succeeds": result.returncode == 0}
    return [f"{name}: {key} is {found[key]}, not {value}"
            for key, value in expected.items() if found[key] != value]


def main(zk, tool):
    zk.add_auth("digest", "owner:word")
    faults = [fault for name in KINDS for fault in try_cell(zk, tool, name)]
    assert not faults, "\n" + "\n".join(faults)


main(zk, *args)  # noqa: F821 zk_run.py defines both
