"""Damage to the files of a store.

damage.py text FILE TEXT        flips a bit in each place that has the text
damage.py last FILE TEXT        does that only in the last place
damage.py zero FILE OFFSET      zeroes 512 bytes
damage.py any SEED FILE...      damages one of the files, and says how
damage.py pick SEED FILE...     prints one of the files
"""
import mmap
import os
import random
import re
import sys


def flip(file, offset, bit=0):
    byte = os.pread(file.fileno(), 1, offset)
    if byte:
        os.pwrite(file.fileno(), bytes([byte[0] ^ 1 << bit]), offset)


def text(path, wanted, first=0):
    with open(path, "r+b") as file, mmap.mmap(file.fileno(), 0) as content:
        offsets = [match.start() for match in re.finditer(re.escape(wanted.encode()), content)]
        assert offsets, "the file lacks the text"
        for offset in offsets[first:]:
            flip(file, offset)


def last(path, wanted):
    text(path, wanted, -1)


def zero(path, offset):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes(512), int(offset))


def anything(seed, *paths):
    chance = random.Random(int(seed))
    path = chance.choice(paths)
    kind = chance.choice(["flip", "flip", "flip", "zero", "zero", "cut", "remove"])
    with open(path, "r+b") as file:
        used = len(file.read().rstrip(b"\0"))
        # Headers are small, and would hardly ever be hit.
        offset = chance.randrange(max(1, min(used, chance.choice([100, used, used]))))
        if kind == "flip":
            flip(file, offset, chance.randrange(8))
        elif kind == "zero":
            zero(path, offset // 512 * 512)
        elif kind == "cut":
            file.truncate(offset)
        else:
            os.unlink(path)
    print("seed", seed, kind, path, offset)


def pick(seed, *paths):
    print(random.Random(int(seed)).choice(paths))


COMMANDS = {"text": text, "last": last, "zero": zero, "any": anything, "pick": pick}
COMMANDS[sys.argv[1]](*sys.argv[2:])
