"""zkcli apply, undo and revert --from on random trees, judged by zkcli(1) and zkfs(8) alone.

    apply-trees.py [--mount DIR] apply ZKCLI SERVER SEED...
    apply-trees.py plant ZKCLI SERVER SEED...         creates the source trees of revert
    apply-trees.py --source SERVER --from SOURCE revert ZKCLI SERVER SEED...

The servers have the super user super:test, and $TEST_SERVER is the kind of SERVER. A tree is a
dict whose keys are tuples of file names. The top is ().
"""
import argparse
import collections
import contextlib
import io
import os
import random
import re
import shlex
import shutil
import stat
import struct
import subprocess
import sys

import raw
from session import STAT, Refusal, Session, names_in, stat_in, value_in

FILE, DIR, LINK = "file", "dir", "link"
PERSISTENT, CONTAINER, TTL = 0, 4, 5
IS_ZKFSD = os.environ.get("TEST_SERVER", "zkfsd") == "zkfsd"

USUAL_MODES = {FILE: 0o644, DIR: 0o755, LINK: 0o777}
MODES = {FILE: [0o644] * 5 + [0o600, 0o600, 0o400, 0o640, 0o664, 0o755, 0o444, 0o4755],
         DIR: [0o755] * 6 + [0o700, 0o750, 0o711, 0o775, 0o1777, 0o2755], LINK: [0o777]}

WORLD, LOCAL = (31, b"world", b"anyone"), (31, b"ip", b"127.0.0.1")
ALICE = (31, b"digest", b"alice:aYXlLOpEooaV1cRAvUL1fp9Qt7E=")  # alice:secret
BOB = (1, b"digest", b"bob:fyVmFCwVbTJYrznoSu1koqYEYF0=")
ACLS = [[WORLD], [WORLD], [WORLD], [WORLD, BOB], [(1, b"ip", b"192.0.2.0/24"), WORLD], [LOCAL]]
LOGIN_ACLS = [[ALICE], [ALICE, BOB], [ALICE, (1, *WORLD[1:])]]

# File names that are not the names of their znodes.
STORED = {b"%2Edata": b".data", b"%252Edata": b"%2Edata", b"%2Eephemeral": b".ephemeral",
          b"=zkfs=caf%E9": b"=zkfs=%3Dzkfs=caf%25E9"}
NAMES = [*STORED, b"...", b"-n", b"--delete", b".zkfs", b"zookeeper", b".gitignore", b"n" * 255,
         b"\xff" * 255, "\u20ac".encode() * 85]
SYLLABLES = "a b .c - % 50% * \\ ' \" $ \u00e9 \U0001f600 \ue000".encode().split()
SYLLABLES += [b" ", b"\xe9", b"\xc0\xaf"]
FORBIDDEN = re.compile("[\udc80-\udcff\ue000-\uf8ff\ufff0-\U0010ffff]")

# The value of a directory is that of its file .data, or None.
File = collections.namedtuple("File", "kind mode value")
# acl has no attributes. base is the ACL that a private mode has narrowed, or else the same.
Znode = collections.namedtuple("Znode", "value acl base attributes stat")


class Violation(Exception):
    pass


def expect(is_true, claim, *details):
    if not is_true:
        raise Violation(f"it is not true that {claim}" + "".join(
            f"\n    {detail!r:.900}" for detail in details))


def expect_same(expected, actual, claim):
    for path in sorted({*expected, *actual}):
        expect(expected.get(path) == actual.get(path), claim, path, expected.get(path),
               actual.get(path))


def above(path):
    return [path[:size] for size in range(len(path))]


# ---- random trees


def stored_name(name):
    text = os.fsdecode(name)
    if not FORBIDDEN.search(text):
        return STORED.get(name, name)
    return b"=zkfs=" + FORBIDDEN.sub(
        lambda match: "".join(f"%{byte:02X}" for byte in os.fsencode(match[0])),
        text.replace("%", "%25")).encode()


def stored_path(path):
    return tuple(map(stored_name, path))


class Chance(random.Random):
    def __init__(self, seed):
        super().__init__(seed)
        self.names = self.sample(NAMES, 3) + [
            b"".join(self.choices(SYLLABLES, k=self.randint(1, 4))) for _ in range(4)]
        self.has_login = self.random() < 0.5

    def value(self):
        return self.choice([b"", b"same\n", b"text %d\n" % self.randrange(100),
                            self.randbytes(self.choice([1, 30, 5000]))])

    def file(self, kind=None):
        kind = kind or self.choice([FILE, FILE, FILE, DIR, DIR, LINK])
        value = {FILE: self.value(), LINK: self.choice([b"../nowhere", b"/", *self.names]),
                 DIR: self.value() if self.random() < 0.15 else None}[kind]
        return File(kind, self.choice(MODES[kind]), value)

    def edit(self, tree, count):
        """Returns a tree with so many random changes."""
        tree = dict(tree)
        for _ in range(count):
            path, how = self.choice(sorted(tree)), self.choice("+++++vvmmt-")
            old = tree[path]
            if how == "+":
                parent = self.choice([one for one in sorted(tree)
                                      if tree[one].kind == DIR and len(one) < 4])
                tree.setdefault((*parent, self.choice(self.names)), self.file())
            elif how == "v":
                tree[path] = old._replace(value=self.file(old.kind).value)
            elif how == "m":
                tree[path] = old._replace(mode=self.file(old.kind).mode)
            elif path:
                tree = {one: tree[one] for one in tree if one[:len(path)] != path}
                tree |= {path: self.file()} if how == "t" else {}
        return tree

    def tree(self):
        return self.edit({(): self.file(DIR)}, self.randint(0, 50))

    def acl(self):
        return self.choice(ACLS + LOGIN_ACLS * self.has_login)


# ---- files


def write_files(top, tree):
    if os.path.exists(top):
        shutil.rmtree(top)
    for path, (kind, mode, value) in sorted(tree.items()):
        name = os.path.join(top, *path)
        if kind == LINK:
            os.symlink(value, name)
            continue
        if kind == DIR:
            os.mkdir(name)
        if value is not None:
            with open(name + b"/.data" * (kind == DIR), "wb") as file:
                file.write(value)
        os.chmod(name, mode)


def read_files(name, path=()):
    mode = os.lstat(name).st_mode
    if stat.S_ISLNK(mode):
        return {path: File(LINK, 0o777, os.readlink(name))}
    if stat.S_ISREG(mode):
        with open(name, "rb") as file:
            return {path: File(FILE, stat.S_IMODE(mode), file.read())}
    tree = {}
    for child in os.listdir(name):
        tree |= read_files(name + b"/" + child, (*path, child))
    data = tree.pop((*path, b".data"), None)
    return tree | {path: File(DIR, stat.S_IMODE(mode), data and data.value)}


# ---- znodes


def decode_znode(data, of_acl):
    at, entries, attributes = 4, [], {}
    while at < len(of_acl) - STAT.size:
        scheme = value_in(of_acl[at + 4:])
        name = value_in(of_acl[at + 8 + len(scheme):])
        if name.startswith(b"zkfs=1;"):
            attributes = dict(field.split("=") for field in name.decode()[7:-2].split(";"))
        else:
            entries.append((int.from_bytes(of_acl[at:at + 4]), scheme, name))
        at += 12 + len(scheme) + len(name)
    world, added, aversion = attributes.pop("private", "0.0.-1").split(".")
    base = entries
    if int(aversion, 16) == stat_in(data).aversion:
        base = [*entries[int(added):], (int(world), *WORLD[1:])]
    return Znode(value_in(data), entries, sorted(base), attributes, stat_in(data))


def is_public(acl):
    return any(perms & 1 and scheme == b"world" for perms, scheme, _ in acl)


def file_of(znode):
    """What a mount shows."""
    stored = znode.attributes.get("type", FILE)
    kind = DIR if znode.stat.numChildren or znode.value is None else stored
    mode = USUAL_MODES[kind] & (0o777 if is_public(znode.base) or kind == LINK else 0o700)
    if "mode" in znode.attributes:
        mode = int(znode.attributes["mode"], 8)
    return File(kind, mode, znode.value or None if kind == DIR else znode.value)


def files_of(znodes):
    return {path: file_of(znode) for path, znode in znodes.items()}


def contents_of(znodes):
    return {path: znode[:-1] for path, znode in znodes.items()}


def counter_of(znode):
    return (znode.stat.cversion + znode.stat.numChildren) // 2


class Subtree:
    """A subtree as the super user sees it. Its paths have the names of the znodes."""

    def __init__(self, session, top):
        self.session, self.top = session, top.encode()
        session.do(*raw.add_auth(b"super:test"))

    def full(self, path):
        return b"/".join([self.top, *path])

    def read(self):
        znodes, level = {}, [()]
        self.session.do(raw.SYNC, raw.string(b"/"))
        try:
            self.session.do(*raw.read(raw.EXISTS, self.top))
        except Refusal:
            return {}
        for path in level:
            data, acl, names = self.session.do_all([
                raw.read(raw.GET_DATA, self.full(path)), (raw.GET_ACL, raw.string(self.full(path))),
                raw.read(raw.GET_CHILDREN, self.full(path))])
            znodes[path] = decode_znode(data, acl)
            level += [(*path, name) for name in names_in(names)]
        return znodes

    def lifetime(self, path):
        """The flags and the TTL, which only an answer of src/zk/past.h shows."""
        self.session.send_frame(raw.request(1, *raw.read(raw.EXISTS, self.top)))
        zxid, = struct.unpack_from(">4xq", self.session.frame())
        opcode, record = raw.read(raw.GET_DATA, b"/zookeeper//past")
        answer = self.session.do(opcode, record + struct.pack(">iiq", 1, 0, zxid)
                                 + raw.string(self.full(path)) + bytes(30))
        assert answer.startswith(bytes(8)), answer
        return struct.unpack_from(">iq", answer, 20 + STAT.size)

    def plant(self, chance, tree, has_lifetimes=False):
        """Creates the tree as applications and mounts would, with ACLs of their own."""
        operations = []
        for path, (kind, mode, value) in sorted(tree.items()):
            name, acl = self.full(stored_path(path)), chance.acl()
            if mode != USUAL_MODES[kind] or kind == LINK or chance.random() < 0.2:
                acl = [*acl, (0, b"digest", b"zkfs=1;type=%b;mode=%04o;uid=%d;gid=%d:0" % (
                    kind.encode(), mode, *chance.choice([(os.geteuid(), os.getegid()), (7, 7)])))]
            if value is None and chance.random() < 0.3:
                value = b""
            flags = chance.choice([PERSISTENT] * 4 + [CONTAINER, TTL] * has_lifetimes)
            body = (raw.string(name) + (raw.number(-1) if value is None else raw.string(value))
                    + raw.acl(acl) + raw.number(flags))
            operations.append({
                PERSISTENT: (raw.CREATE, body), CONTAINER: (raw.CREATE_CONTAINER, body),
                TTL: (raw.CREATE_TTL, body + struct.pack(">q", chance.randint(1, 2) * 10 ** 8)),
            }[flags])
            if kind == DIR:
                operations += [raw.create(name + b"/used"),
                               raw.delete(name + b"/used")] * chance.choice([0, 0, 1, 20])
        self.session.do_all(operations)


def zkcli(options, chance, *words, statuses=(0,)):
    login = "digest:alice:secret" if chance.has_login else ""
    done = subprocess.run([options.zkcli, "-q", "-server", options.server, *words], timeout=120,
                          env={**os.environ, "ZKCLI_AUTH": login}, capture_output=True,
                          text=True, errors="replace")
    print("zkcli", *words, f"(as {'alice' if chance.has_login else 'nobody'})")
    print(done.stdout + done.stderr, end="")
    expect(done.returncode in statuses, f"the status is in {statuses}", done.returncode)
    return done.stderr if done.returncode and not done.stdout else done.stdout


# ---- the judges of apply


def is_private(file):
    needed = 0o5 if file.kind == DIR else 0o4
    return file.mode & needed != needed


def is_closed(znodes, path):
    return any("mode" in znodes[one].attributes and is_private(file_of(znodes[one]))
               for one in [*above(path), path])


def expected_file(file, old, new):
    """The exceptions that the manuals make to "equal"."""
    if file.kind == DIR:
        is_kept = file.value is None and old and old.stat.czxid == new.stat.czxid
        file = file._replace(value=(old.value if is_kept else file.value) or None)
    if "mode" not in new.attributes and file[:2] == (file.kind, USUAL_MODES[file.kind]):
        file = file._replace(mode=file_of(new._replace(attributes={"type": file.kind})).mode)
    owner = new.attributes.get("uid"), new.attributes.get("gid")
    if file.kind == FILE and owner != (str(os.geteuid()), str(os.getegid())):
        file = file._replace(mode=file.mode & 0o1777 | file_of(new).mode & file.mode)
    return file


def judge_files(wanted, before, after, deletes):
    expected = {} if deletes else files_of(before)
    for path, file in wanted.items():
        expect(path in after, "apply creates each file", path)
        expected[path] = expected_file(file, before.get(path), after[path])
    expect_same(expected, files_of(after), "the subtree equals the directory")
    for path in {*wanted} & {*before}:
        old, file = file_of(before[path]), wanted[path]
        expect(old.kind != file.kind or before[path].stat.czxid == after[path].stat.czxid,
               "a znode that keeps its type is not replaced", path, before[path], after[path])


def judge_acls(before, after, has_login):
    for path, new in after.items():
        old = before.get(path)
        inherited = after[path[:-1]].base if path else [WORLD]
        expect(new.base == (old.base if old else inherited), "a znode keeps or inherits its ACL",
               path, old or inherited, new)
        if old and is_closed(before, path) == is_closed(after, path) and new.acl == old.acl:
            continue  # The first tree has private modes that no mount has set.
        expect(is_public(new.acl) == (is_public(new.base)
                                      and not (has_login and is_closed(after, path))),
               "a private mode and a login close a znode, and nothing else does", path, old, new)


def judge_writes(before, after):
    contents = contents_of(before)
    changed = {path for path, znode in after.items() if znode[:-1] != contents.get(path)}
    changed |= {*before} - {*after}
    zxids = {znode.stat.mzxid for path, znode in after.items()
             if path not in before or znode.stat.mzxid != before[path].stat.mzxid}
    expect(len(zxids) <= 1, "all values are written in one transaction", zxids)
    for path in {*before} - changed:
        old, new = before[path].stat, after[path].stat
        if any(one[:-1] == path for one in changed):
            new = new._replace(cversion=old.cversion, pzxid=old.pzxid, numChildren=old.numChildren)
        if not path and changed and not IS_ZKFSD:
            new = new._replace(mzxid=old.mzxid, mtime=old.mtime, version=old.version)
        expect(old == new, "an unchanged znode keeps its Stat", path, old, new)


def judge_mount(top, wanted, after):
    """The mount lists the names that the directory has."""
    descriptor = os.open(os.path.dirname(top), os.O_RDONLY)
    os.fsync(descriptor)
    os.close(descriptor)
    shown = read_files(top)
    expect({*wanted} <= {*shown}, "a mount shows each name", {*wanted} - {*shown})
    expect_same(files_of(after), {stored_path(path): file for path, file in shown.items()},
                "a mount shows the directory")


def undo_and_judge(run, subtree, output, before):
    command = re.search("^To undo it, run: (.*)", output, re.M)
    expect(command, "the undo command is printed")
    run(*shlex.split(command[1]))
    expect_same(contents_of(before), contents_of(subtree.read()),
                "the undo gives the first tree back, with its ACLs")


def exposes_others(wanted, before):
    """Whether a directory gets a wider mode above a znode that the local one lacks."""
    return any(parent in wanted and wanted[parent].mode & ~file_of(before[parent]).mode & 0o77
               for path in {*before} - {*wanted} for parent in above(path))


def apply_and_judge(options, chance, subtree, tree):
    def run(*words, **arguments):
        return zkcli(options, chance, *words, **arguments)

    deletes, before = chance.random() < 0.7, subtree.read()
    words = ["apply", *["--delete"] * deletes, "files", subtree.top.decode()]
    wanted = {stored_path(path): file for path, file in tree.items()}
    write_files(b"files", tree)
    if not deletes and any(path in before and before[path].stat.numChildren and file.kind != DIR
                           for path, file in wanted.items()):
        run(*words, statuses=[1])
        expect_same(before, subtree.read(), "without --delete, no file replaces a full directory")
        words.append("--delete")
        deletes = True
    if not deletes and exposes_others(wanted, before):
        if "gets a wider mode" in run(*words, "-n", statuses=[0, 1]):
            words.append("--force")
    plan = run(*words, "-n")
    differences = run(*words, "--check", statuses=[int("Nothing to change" not in plan)])
    expect_same(before, subtree.read(), "-n and --check change nothing")
    output = run(*words)
    after = subtree.read()
    judge_files(wanted, before, after, deletes)
    judge_acls(before, after, chance.has_login)
    judge_writes(before, after)
    expect(bool(differences) == (before != after), "--check finds a difference if there is one")
    if options.mount:
        judge_mount(os.fsencode(options.mount) + subtree.top, tree, after)
    run(*words)
    run(*words, "--check")
    expect_same(after, subtree.read(), "a second apply changes nothing")
    if IS_ZKFSD and before != after:
        undo_and_judge(run, subtree, output, before)
        if chance.random() < 0.7:
            run(*words)
            expect_same(contents_of(after), contents_of(subtree.read()), "a redo is the same")


def try_apply(options, session, seed):
    chance, subtree = Chance(seed), Subtree(session, f"/apply{seed}")
    tree = chance.tree()
    if chance.random() < 0.8:
        subtree.plant(chance, tree, has_lifetimes=True)
    for _ in range(3):
        tree = chance.edit(tree, chance.choice([1, 3, 10, 30]))
        apply_and_judge(options, chance, subtree, tree)


# ---- revert --from


def plant_source(options, session, seed):
    chance = Chance(seed)
    Subtree(session, f"/revert{seed}").plant(chance, chance.tree(), has_lifetimes=True)


def try_revert(options, session, seed):
    def run(*words):
        return zkcli(options, chance, *words)

    chance, subtree = Chance(seed), Subtree(session, f"/revert{seed}")
    session.do_all([raw.delete(subtree.full(path)) for path in reversed(subtree.read())])
    tree = chance.tree()
    if chance.random() < 0.85:
        subtree.plant(chance, chance.edit(tree, chance.choice([3, 30])), has_lifetimes=True)
    words, before = ["revert", "--from", options.name, subtree.top.decode()], subtree.read()
    with Session(options.source) as other:
        source = Subtree(other, subtree.top.decode())
        wanted = source.read()
        lifetimes = {path: source.lifetime(path) for path in wanted}
    output = run(*words)
    after = subtree.read()
    expect_same(contents_of(wanted), contents_of(after), "revert --from gives the source's tree")
    for path in wanted:
        if path not in before or before[path].stat.czxid != after[path].stat.czxid:
            expect(not IS_ZKFSD or subtree.lifetime(path) == lifetimes[path],
                   "containers and TTL znodes keep their type", path, lifetimes[path])
        expect(counter_of(after[path]) >= counter_of(wanted[path]),
               "no sequence number is given again", path, wanted[path], after[path])
    run(*words)
    expect_same(after, subtree.read(), "a second revert changes nothing")
    if IS_ZKFSD and before != after:
        undo_and_judge(run, subtree, output, before)


def main():
    tasks = {"apply": try_apply, "plant": plant_source, "revert": try_revert}
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("--mount")
    parser.add_argument("--source")
    parser.add_argument("--from", dest="name")
    parser.add_argument("task", choices=tasks)
    parser.add_argument("zkcli")
    parser.add_argument("server")
    parser.add_argument("seeds", type=int, nargs="+")
    options, failures = parser.parse_args(), []
    os.umask(0o022)
    for seed in options.seeds:
        print(f"seed {seed}", flush=True)
        try:
            with contextlib.redirect_stdout(io.StringIO()) as said, Session(options.server) as zk:
                tasks[options.task](options, zk, seed)
        except Violation as violation:
            print(f"{said.getvalue()}{violation}")
            failures.append(f"TEST_SEEDS={seed}: {str(violation).splitlines()[0]}")
    sys.stdout.flush()
    sys.exit("\n".join(failures) or None)


main()
