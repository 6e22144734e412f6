"""keeper-model.py PORT SEED ROUNDS: Keeper's requests equal their equivalents in plain operations.

Pipelined random writes go to one subtree. A model translates them into plain ones for another. The
replies, the trees and the events must agree. The rounds go on while the file "running" exists, and
each appends a line to the file "rounds.SEED".
"""
import collections
import itertools
import os
import random
import sys

import keeper as k

port, seed, rounds = map(int, sys.argv[1:])
chance = random.Random(seed)
NEW, PLAIN = f"/new{seed}", f"/old{seed}"
PATHS = ["".join(names) for depth in (1, 2, 3)
         for names in itertools.product(("/a", "/b"), repeat=depth)]
Znode = collections.namedtuple("Znode", "version is_ephemeral")


def below(tree, path):
    return sorted((other for other in tree if other.startswith(path + "/")), reverse=True)


# Each operation changes the model, and returns its request, its result and its plain requests.

def ensure(tree, path, version):
    flags, value = int(chance.random() < 0.2), str(chance.random())
    request, parent = k.ensure(NEW + path, value, flags), tree.get(path[:-2])
    if path in tree:
        return request, NEW + path, []
    if not parent or parent.is_ephemeral:
        return request, k.EPHEMERAL_PARENT if parent else k.NONODE, []
    tree[path] = Znode(0, flags)
    return request, NEW + path, [k.create(PLAIN + path, value, flags)]


def set_data(tree, path, version):
    if path not in tree:
        return k.set_data(NEW + path, ""), k.NONODE, []
    tree[path] = tree[path]._replace(version=tree[path].version + 1)
    return k.set_data(NEW + path, "set"), tree[path].version, [k.set_data(PLAIN + path, "set")]


def matches(tree, path, version):
    return path in tree and version in (-1, tree[path].version)


def check_absent(tree, path, version):
    result = k.NODEEXISTS if matches(tree, path, version) else None
    return k.check_absent(NEW + path, version), result, []


def check_stat(tree, path, version):
    count = chance.randrange(-1, 3)
    request = k.check_stat(NEW + path, version, children=count)
    child_count = (path + "/a" in tree) + (path + "/b" in tree)
    if matches(tree, path, version) and count in (-1, child_count):
        return request, None, []
    return request, k.BADVERSION if path in tree else k.NONODE, []


def remove(tree, paths):
    for path in paths:
        del tree[path]
    return [k.delete(PLAIN + path) for path in paths]


def try_remove(tree, path, version):
    goes = matches(tree, path, version) and not below(tree, path)
    return k.try_remove(NEW + path, version), None, remove(tree, [path] if goes else [])


def remove_all(tree, path, version):
    limit = chance.choice([0, 1, 2, 3, 5, k.UNLIMITED, k.UNLIMITED])
    paths = below(tree, path) + [path] if path in tree else []
    if len(paths) > max(limit, 1):
        return k.remove_all(NEW + path, limit), k.NOTEMPTY, []
    return k.remove_all(NEW + path, limit), None, remove(tree, paths)


def draw_operation(tree):
    operation = chance.choice([ensure] * 7 + [remove_all] * 2 +
                              [set_data, check_absent, check_stat, try_remove])
    path = chance.choice(PATHS)
    while path[:-2] not in tree and chance.random() < 0.9:
        path = path[:-2]
    return operation(tree, path, chance.choice([-1, -1, 0, 1]))


def draw_multi(tree):
    changed = dict(tree)
    requests, results, plain = zip(*(draw_operation(changed) for _ in range(chance.randint(1, 6))))
    for at, result in enumerate(results):
        if isinstance(result, int) and result < 0:
            codes = [0] * at + [result] + [-2] * (len(results) - at - 1)
            return k.multi(*requests), [(-1, code) for code in codes], []
    tree.clear()
    tree.update(changed)
    parts = [(opcode, result) for (opcode, _), result in zip(requests, results)]
    return k.multi(*requests), parts, sum(plain, [])


def with_versions(result):
    """The model knows only the version of a Stat."""
    if isinstance(result, list):
        return [(opcode, with_versions(part)) for opcode, part in result]
    return result.version if isinstance(result, k.Stat) else result


def read_tree(client, top):
    results = client.pipeline(*(k.get(top + path) for path in [""] + PATHS))
    return {path: result for path, result in zip([""] + PATHS, results) if result != k.NONODE}


def without_times(znodes):
    return {path: (value, stat[4:10]) for path, (value, stat) in znodes.items()}


def events_by_path(client, top):
    events = [(path[len(top):], kind) for kind, path in client.events if path.startswith(top)]
    return sorted(events, key=lambda event: event[0])


def compare_lists(client, znodes):
    path, kind = chance.choice(list(znodes)), chance.randrange(3)
    names, stat = client(k.children(NEW + path))
    names = [name for name in names if kind in (0, 1 + bool(znodes[f"{path}/{name}"][1].owner))]
    values, stats = ([znodes[f"{path}/{name}"][field] for name in names] for field in (0, 1))
    reads = [k.filtered(NEW + path, kind), k.with_data(NEW + path, kind), k.descendants(NEW + path)]
    results = client.pipeline(*reads)
    k.equal(results[:2], [(names, stat), (names, stat, stats, values)])
    k.equal(sorted(results[2], reverse=True), [NEW + other for other in below(znodes, path)])
    k.equal(results[2], sorted(results[2], key=len))
    k.equal(client(k.multi_read(*reads)), list(zip((500, 506, 507), results)))


def run_round(client, tree):
    draws = [chance.choice([draw_operation, draw_multi])(tree)
             for _ in range(chance.randint(1, 30))]
    first_xid = client.xid + 1
    results = client.pipeline(*(request for request, _, _ in draws))
    k.equal([with_versions(result) for result in results], [result for _, result, _ in draws])
    k.equal([client.recall(first_xid + at, draw[0][0]) for at, draw in enumerate(draws)], results)
    client.pipeline(*(k.multi(*plain) for _, _, plain in draws))
    znodes = read_tree(client, NEW)
    k.equal(set(znodes), set(tree))
    k.equal(without_times(znodes), without_times(read_tree(client, PLAIN)))
    k.equal(events_by_path(client, NEW), events_by_path(client, PLAIN))
    k.equal(bool(client.events), any(plain for _, _, plain in draws))
    client.events.clear()
    compare_lists(client, znodes)


def main():
    client, tree, count = k.Client(port, xid_64=seed % 2), {"": Znode(0, False)}, 0
    assert client.flags() >= k.WRITE_FLAGS
    client.make(NEW, PLAIN)
    client.pipeline(*((106, k.text(top + path) + k.pack("i", 0))
                      for top in (NEW, PLAIN) for path in [""] + PATHS))
    with open(f"rounds.{seed}", "w", buffering=1) as progress:
        while count < rounds or os.path.exists("running"):
            run_round(client, tree)
            count += 1
            print(count, file=progress)
    client((-11, b""))


main()
