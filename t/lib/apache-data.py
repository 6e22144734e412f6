#!/usr/bin/env python3
"""Files as Apache's server writes them, for what one that runs leaves only by chance.

usage: apache-data.py snapshot DIR ZXID PATH...     DIR/version-2/snapshot.ZXID with these znodes
       apache-data.py log DIR ZXID=PATH[*SIZE]...   DIR/version-2/log.ZXID with their creates
       apache-data.py lose DIR PATH                 drops the rest of an epoch, from PATH on

Zxids are hexadecimal, znodes have SIZE bytes of data, or none, and an open ACL. A path's parent
comes before it. In a snapshot PATH*COUNT is PATH0, PATH1 and so on, and PATH@CZXID[,OWNER] has
that czxid and ephemeral owner. A last argument digest=ZXID[,ERROR] adds the tree's digest, plus
ERROR, as that of ZXID.
"""
import glob
import os
import struct
import sys
import zlib

TIME_MS = 1700000000000
OPEN = struct.pack(">ii5si6s", 31, 5, b"world", 6, b"anyone")


def ustring(text):
    data = text.encode()
    return struct.pack(">i", len(data)) + data


def open_file(folder, name):
    folder = os.path.join(folder, "version-2")
    os.makedirs(folder, exist_ok=True)
    return open(os.path.join(folder, name), "wb")


def expand(paths):
    for path in paths:
        path, _, count = path.partition("*")
        yield from (path + str(i) for i in range(int(count))) if count else [path]


def sealed(data):
    return data + struct.pack(">q", zlib.adler32(data)) + ustring("/")


def numbers(text):
    """Two hexadecimal numbers; one that is left out is 0."""
    first, _, second = text.partition(",")
    return int(first or "0", 16), int(second or "0", 16)


def snapshot(folder, zxid, *paths):
    tail = paths[-1].partition("digest=")[2] if paths else ""
    digest = 0
    data = bytearray(struct.pack(">iiq", 0x5a4b534e, 2, -1))
    data += struct.pack(">i", 0)  # sessions
    data += struct.pack(">iqi", 1, 1, 1) + OPEN
    for path in ["", "/zookeeper", "/zookeeper/quota", *expand(paths[:-1] if tail else paths)]:
        path, _, stat = path.partition("@")
        czxid, owner = numbers(stat)
        data += ustring(path) + struct.pack(">iqQQ28xQQ", 0, 1, czxid, czxid, owner, czxid)
        if not path.startswith("/zookeeper/"):
            digest += zlib.crc32(path.encode() + struct.pack(">QQQ28xQ", *[czxid] * 3, owner))
    data = sealed(data + ustring("/"))
    if tail:
        digest_zxid, error = numbers(tail)
        data = sealed(data + struct.pack(">QiQ", digest_zxid, 2, digest + error))
    with open_file(folder, "snapshot." + zxid) as file:
        file.write(data)


def log(folder, *creates):
    with open_file(folder, "log." + creates[0].partition("=")[0]) as file:
        file.write(struct.pack(">iiq", 0x5a4b4c47, 2, 0))
        for create in creates:
            zxid, _, path = create.partition("=")
            path, _, size = path.partition("*")
            txn = struct.pack(">qiQqi", 0, 0, int(zxid, 16), TIME_MS, 1) + ustring(path)
            txn += ustring("x" * int(size or 0)) + struct.pack(">i", 1) + OPEN
            txn += struct.pack(">?i", False, -1)
            file.write(struct.pack(">qi", zlib.adler32(txn), len(txn)) + txn + b"B")
        file.write(bytes(4096))


def lose(folder, path):
    epoch = None
    for name in sorted(glob.glob(folder + "/version-2/log.*")):
        with open(name, "rb") as file:
            kept = file.read(16)
            while size := int.from_bytes((head := file.read(12))[8:], "big"):
                txn = file.read(size + 1)
                if epoch is None and ustring(path) in txn:
                    epoch = txn[12:16]
                if txn[12:16] != epoch:
                    kept += head + txn
        with open(name, "wb") as file:
            file.write(kept + bytes(4096))


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    {"snapshot": snapshot, "log": log, "lose": lose}[sys.argv[1]](*sys.argv[2:])
