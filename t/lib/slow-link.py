#!/usr/bin/env python3
"""slow-link.py PORT TARGET_PORT FILE: a proxy that delays each reply by the seconds in FILE.

It reads FILE for each reply, and delivers at once while there is none.
"""
import contextlib
import queue
import socket
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import proxy


def read_delay() -> float:
    try:
        return float(Path(sys.argv[3]).read_text())
    except (OSError, ValueError):
        return 0


def delayed(source: socket.socket) -> Iterator[bytes]:
    line = queue.Queue()

    def take() -> None:
        with contextlib.suppress(ConnectionError):
            for data in proxy.chunks(source):
                line.put((time.monotonic() + read_delay(), data))
        line.put(None)

    proxy.spawn(take)
    for due, data in iter(line.get, None):
        time.sleep(max(0, due - time.monotonic()))
        yield data


if __name__ == "__main__":
    proxy.serve(proxy.listen(int(sys.argv[1])), int(sys.argv[2]), replies=delayed)
