#!/usr/bin/env python3
"""Clients that write while the leader changes, and report all that they notice of it.

    failover.py ADDRESS...

It runs one client for each address, and creates the file "writing" when all have begun. Whenever
the file "probe" exists, it waits until each client has written again, and removes it. It ends when
"writing" is removed, and fails if a client was disconnected or got an error or a wrong result.
t/bench/bench-failover uses the class Writer.
"""
import os
import sys
import threading
import time

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

from zk_run import tls_options, wait_for

IN_FLIGHT = 8
TIMEOUT_S = 10
DEADLINE_S = 60


class Writer(threading.Thread):
    """It pipelines sequential creates, and sets a watch on each name before it exists."""

    def __init__(self, address: str) -> None:
        super().__init__(daemon=True)
        self.zk = KazooClient(address, timeout=TIMEOUT_S, auth_data=[("digest", "app:secret")],
                              connection_retry={"max_tries": -1, "delay": 0.02, "backoff": 1},
                              **tls_options())
        self.zk.start(DEADLINE_S)
        self.zk.add_listener(self.note_state)
        self.parent = self.zk.create("/failover-", sequence=True)
        self.times: list[float] = []
        self.events: list[str] = []
        self.faults: list[str] = []
        self.count = self.errors = self.disconnections = 0
        self.is_over = False

    def note_state(self, state: str) -> None:
        self.disconnections += state == "SUSPENDED"

    def name_of(self, number: int) -> str:
        return f"{self.parent}/{number:010}"

    def write_batch(self) -> None:
        replies = []
        for name in map(self.name_of, range(self.count, self.count + IN_FLIGHT)):
            stat = self.zk.exists_async(name, lambda event: self.events.append(event.path))
            replies.append((name, stat, self.zk.create_async(self.parent + "/", sequence=True)))
        synced = self.zk.sync_async("/")
        for name, stat, created in replies:
            got = stat.get(DEADLINE_S), created.get(DEADLINE_S)
            if got != (None, name) and not self.errors:
                self.faults.append(f"expected to create {name}, and got {got}")
            self.times.append(time.monotonic())
        synced.get(DEADLINE_S)
        self.count += IN_FLIGHT

    def run(self) -> None:
        while not self.is_over:
            try:
                self.write_batch()
            except KazooException:
                self.errors += 1

    def await_write(self) -> None:
        """Waits for a write that was sent after this call."""
        wanted = len(self.times) + IN_FLIGHT + 1
        wait_for(DEADLINE_S, lambda: len(self.times) >= wanted)

    def finish(self) -> None:
        self.is_over = True
        self.join()
        if not self.errors and not self.disconnections:
            wait_for(DEADLINE_S, lambda: len(self.events) >= self.count)
            if self.events != list(map(self.name_of, range(self.count))):
                self.faults.append("the events are not those of the creates")
            if self.zk.exists(self.parent).numChildren != self.count:
                self.faults.append("a create was lost or doubled")
        self.zk.stop()
        self.zk.close()


def main() -> int:
    writers = [Writer(address) for address in sys.argv[1:]]
    for writer in writers:
        writer.start()
        writer.await_write()
    open("writing", "wb").close()
    while os.path.exists("writing"):
        if os.path.exists("probe"):
            for writer in writers:
                writer.await_write()
            os.remove("probe")
        time.sleep(0.01)
    for writer in writers:
        writer.finish()
        print(f"{writer.count} writes, {writer.errors} errors,",
              f"{writer.disconnections} disconnections", *writer.faults[:3])
    return any(writer.errors or writer.disconnections or writer.faults for writer in writers)


if __name__ == "__main__":
    sys.exit(main())
