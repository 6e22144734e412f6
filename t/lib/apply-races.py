"""zkcli apply beside a reader and beside rivals.

    apply-races.py reader ZKCLI PORT SEED COUNT    COUNT applies of 20 files
    apply-races.py rivals ZKCLI PORT SEED COUNT    COUNT races of each kind

A tree is a dict from relative paths to values. A directory has the value None.
"""
import contextlib
import itertools
import pathlib
import random
import struct
import subprocess
import sys
import tempfile
import threading

import proxy
import raw
from session import STAT, Session, names_in, value_in

PATIENCE_S = 60


def make_directory(tree):
    top = pathlib.Path(tempfile.mkdtemp(prefix="files.", dir="."))
    top.chmod(0o755)
    for path, value in sorted(tree.items()):
        if value is None:
            (top / path).mkdir()
        else:
            (top / path).write_bytes(value)
    return top


def start_zkcli(zkcli, port, **arguments):
    return subprocess.Popen([zkcli, "-q", "-e", "-server", f"127.0.0.1:{port}"], text=True,
                            **arguments)


# ---- a reader


def read_at_once(session, paths):
    """The values of one multi. That of a missing znode is None."""
    reply = session.do(*raw.multi([raw.read(raw.GET_DATA, path) for path in paths], raw.MULTI_READ))
    values, at = [], 0
    for _ in paths:
        opcode, = struct.unpack_from(">i", reply, at)
        values.append(value_in(reply[at + 9:]) if opcode == raw.GET_DATA else None)
        at += 13 if values[-1] is None else 13 + len(values[-1]) + STAT.size
    return tuple(values)


def read_beside_applies(zkcli, port, chance, count):
    """Every other version lacks some of the files."""
    names = [f"{'sub/' * (number % 2)}{number}" for number in range(20)]
    trees = [{name: b"%d" % version for name in chance.sample(names, 20 - version % 2 * 3)}
             for version in range(8)]
    wholes = {tuple(map(tree.get, names)) for tree in trees}
    tops = [make_directory(tree | {"sub": None}) for tree in trees]
    lines = [f"apply --delete {top} /read\n" for top in tops]
    pathlib.Path("commands").write_text("".join(itertools.islice(itertools.cycle(lines), count)))
    paths, seen = [f"/read/{name}".encode() for name in names], [(None,) * 20]
    with (open("commands") as commands, open("applied", "w") as output,
          start_zkcli(zkcli, port, stdin=commands, stdout=output) as publisher,
          Session(f"127.0.0.1:{port}") as session):
        while publisher.poll() is None:
            if (values := read_at_once(session, paths)) != seen[-1]:
                assert values in wholes, f"the reader sees a mixture: {values}"
                seen.append(values)
    assert publisher.returncode == 0, "an apply has failed"
    assert pathlib.Path("applied").read_text().count("Applied") == count, "an apply did nothing"
    print(f"the reader saw {len(seen) - 1} of {count} versions")
    assert len(seen) > 2, "the reader did not run beside the applies"


# ---- rivals

BASE = {name: None for name in ("d0", "d1", "d2")}
BASE |= {f"{folder}f{n}": b"base" for folder in ("", "d0/", "d1/", "d2/") for n in range(3)}

# What rival n does to BASE. The value ... removes a file.
EDITS = {
    "change the same file": lambda n: {"f0": b"%d" % n},
    "change different files": lambda n: {f"f{n}": b"new"},
    "change files in different directories": lambda n: {f"d{n}/f0": b"new"},
    "add different files": lambda n: {f"new{n}": b"new"},
    "add files to different directories": lambda n: {f"d{n}/new": b"new"},
    "add the same directory": lambda n: {"new": None, f"new/{n}": b"new"},
    "remove different files": lambda n: {f"d{n}/f0": ...},
    "change, add and remove": lambda n: [{"d0/f0": b"new"}, {"d1/new": b""}, {"d2/f0": ...}][n],
    "remove a directory and add to it": lambda n: (
        {f"d0/new{n}": b"new"} if n else {path: ... for path in BASE if path.startswith("d0")}),
    "create the top": lambda n: {f"new{n}": b"new"},
}


class Gate:
    """A relay that can hold the rivals' first multis, until all have read the same tree."""

    def __init__(self, port):
        self.barrier = None
        listener = proxy.listen()
        self.port = listener.getsockname()[1]
        proxy.spawn(proxy.serve, listener, port, self.requests)

    def hold(self, count):
        self.barrier = threading.Barrier(count, lambda: setattr(self, "barrier", None), PATIENCE_S)

    def requests(self, client):
        for frame in proxy.frames(client):
            if proxy.opcode_of(frame) == raw.MULTI and (barrier := self.barrier):
                barrier.wait()
            yield frame


def read_tree(session, top, path=""):
    tree = {}
    for name in names_in(session.do(*raw.read(raw.GET_CHILDREN, f"{top}/{path}"[:-1].encode()))):
        child = path + name.decode()
        tree[child] = value_in(session.do(*raw.read(raw.GET_DATA, f"{top}/{child}".encode())))
        tree |= read_tree(session, top, child + "/")
    return tree


def apply_at_once(rivals, directories, top):
    for rival, directory in zip(rivals, directories):
        print(f"apply --delete {directory} {top}\nwhoami", file=rival.stdin, flush=True)
    for rival, _ in zip(rivals, directories):
        assert any(line.startswith("ip: ") for line in rival.stdout), "a rival has failed"


def race_rivals(zkcli, port, chance, count):
    gate, base, numbers = Gate(port), make_directory(BASE), itertools.count()
    with contextlib.ExitStack() as stack:
        session = stack.enter_context(Session(f"127.0.0.1:{port}"))
        rivals = [stack.enter_context(start_zkcli(zkcli, gate.port, stdin=subprocess.PIPE,
                                                  stdout=subprocess.PIPE)) for _ in range(3)]
        mixtures = {}
        for kind, edit in EDITS.items():
            trees = [{path: value for path, value in (BASE | edit(n)).items() if value is not ...}
                     for n in range(3)]
            directories = [make_directory(tree) for tree in trees]
            for race in range(count):
                top = f"/rivals{next(numbers)}"
                chosen = chance.sample(range(3), chance.randint(2, 3))
                if kind != "create the top":
                    apply_at_once(rivals, [base], top)
                if race % 2 == 0:
                    gate.hold(len(chosen))
                apply_at_once(rivals, [directories[n] for n in chosen], top)
                if (tree := read_tree(session, top)) not in [trees[n] for n in chosen]:
                    mixtures[kind] = tree.items() ^ BASE.items()
        assert not mixtures, f"rivals leave a mixture: {mixtures}"


def main():
    task, zkcli, port, seed, count = sys.argv[1:]
    {"reader": read_beside_applies, "rivals": race_rivals}[task](
        zkcli, int(port), random.Random(int(seed)), int(count))


main()
