#!/usr/bin/env python3
"""Look for reads that miss a finished write.

fresh.py race ROUNDS WRITER READER...: change files in the directory WRITER, and after each change
read them in the same directory of each other mount. Meanwhile, a process for each READER keeps its
cache filled. It stops after ROUNDS, or at SIGTERM, and prints its counts.

fresh.py writes COUNT FILE: write FILE so often, and print the milliseconds of each write.
"""
import contextlib
import multiprocessing
import os
import signal
import sys
import time
from collections.abc import Callable
from pathlib import Path


def keep_reading(top: Path) -> None:
    while True:
        with contextlib.suppress(OSError):
            for name in os.listdir(top):
                (top / name).read_bytes()
        time.sleep(0.002)


def change(top: Path, n: int) -> list[tuple[str, Callable[[Path], object], object]]:
    """Make one change. Return the reads that must show it, each with its right result."""
    value = b"x" * (n % 50) + b"%d" % n
    kind = n % 6
    if kind == 0:
        (top / "value").write_bytes(value)
    elif kind == 1:
        (top / "next").write_bytes(value)
        (top / "next").rename(top / "value")
    elif kind == 2:
        (top / "name").write_bytes(value)
        return [("exists", lambda at: (at / "name").exists(), True),
                ("listed", lambda at: "name" in os.listdir(at), True)]
    elif kind == 3:
        (top / "name").unlink(missing_ok=True)
        return [("exists", lambda at: os.access(at / "name", os.F_OK), False),
                ("listed", lambda at: "name" in os.listdir(at), False)]
    elif kind == 4:
        mode = 0o755 if n % 12 == 4 else 0o644
        (top / "value").chmod(mode)
        return [("mode", lambda at: (at / "value").stat().st_mode & 0o777, mode)]
    else:
        (top / "value").write_bytes(value)
        return [("value", lambda at: (at / "value").read_bytes(), value)]
    return [("size", lambda at: (at / "value").stat().st_size, len(value)),
            ("value", lambda at: (at / "value").read_bytes(), value)]


def race(rounds: int, writer: Path, readers: list[Path]) -> None:
    counts = dict.fromkeys(("rounds", "reads", "old", "old_attributes", "failed"), 0)
    stops = []
    forks = multiprocessing.get_context("fork")
    for reader in readers:
        forks.Process(target=keep_reading, args=(reader,), daemon=True).start()
    signal.signal(signal.SIGTERM, lambda *_: stops.append(True))
    while counts["rounds"] < rounds and not stops:
        counts["rounds"] += 1
        try:
            for what, read, right in change(writer, counts["rounds"] - 1):
                for reader in readers:
                    seen = read(reader)
                    counts["reads"] += 1
                    if seen != right:
                        counts["old"] += 1
                        counts["old_attributes"] += what in ("size", "mode")
                        print(f"round {counts['rounds']}: {reader}: {what} is {seen!r}, "
                              f"not {right!r}", file=sys.stderr)
        except OSError as error:
            counts["failed"] += 1
            print(f"round {counts['rounds']}: {error}", file=sys.stderr)
    for name, count in counts.items():
        print(name, count)


def writes(count: int, path: Path) -> None:
    for n in range(count):
        began = time.monotonic()
        path.write_text(f"{n}\n")
        print(round((time.monotonic() - began) * 1000))


if __name__ == "__main__":
    if sys.argv[1] == "race":
        race(int(sys.argv[2]), Path(sys.argv[3]), [Path(name) for name in sys.argv[4:]])
    else:
        writes(int(sys.argv[2]), Path(sys.argv[3]))
