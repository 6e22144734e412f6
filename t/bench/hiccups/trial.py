"""A trial runs one row on a new ensemble: python3 -m hiccups.trial ROW SETUP, with SETUP in JSON.

The process needs namespaces of its own, whose end removes the servers and mounts. It leaves the
logs and outcome.json in its working directory.
"""
import itertools
import json
import os
import random
import re
import resource
import statistics
import sys
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NoReturn

import cluster
import raw

from . import faults, loads
from .clients import LEAD_IN_S, ZNODE, Client, ClientThread, Mount, Witness
from .ensemble import (LAG_MAX_S, Ensemble, NotTried, Setup, becomes_true, count_lease_closes,
                       require)
from .rows import FIREWALL_IDLE_S, ROWS, Row

# A profile says which timeout a witness has, whether it is busy, and whether it knows all servers.
Profile = tuple[int, bool, bool]
CLIENTS = list(itertools.product((4, 6, 10, 30), (False, True), (False, True)))
MOUNTS = [(4, False, True), (6, True, False), (10, True, True), (30, False, False)]
TICK_S = 2
QUIET_S = 5
RECOVERY_MAX_S = 45
OUTCOME = Path("outcome.json").absolute()


def place(profiles: list[Profile], row: Row,
          ensemble: Ensemble) -> list[tuple[str, int, bool, list[str]]]:
    """Return the arguments for a witness of each profile on each member."""
    places = []
    for role, host in ensemble.members.items():
        for timeout_s, is_busy, knows_all in profiles:
            others = [each.address for each in ensemble.select("all") if knows_all and each != host]
            random.Random(f"{role} {timeout_s} {is_busy}").shuffle(others)
            if others or not (row.ends_leader and role == "leader"):
                places.append((role, timeout_s, is_busy, [host.address, *others]))
    return places


def start_witnesses(row: Row, ensemble: Ensemble) -> tuple[ClientThread, list[Witness]]:
    loads.Session(ensemble.leader.address).call(raw.create(ZNODE))
    mounts = [Mount(*each) for each in place(MOUNTS, row, ensemble) if ensemble.setup.has_mounts]
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(Mount.start, mounts, (ensemble.add_host() for _ in mounts)))
    thread = ClientThread(ensemble.add_host(),
                          [Client(*each) for each in place(CLIENTS, row, ensemble)])
    thread.start()
    witnesses = [*thread.clients, *mounts]
    require(becomes_true(lambda: all(map(Witness.is_served, witnesses))), "a client has no server")
    return thread, witnesses


def await_recovery(witnesses: list[Witness]) -> None:
    """Wait until all have been served for QUIET_S. A witness that waits in vain is stranded."""
    ended = troubled = time.monotonic()
    while time.monotonic() < min(troubled + QUIET_S, ended + RECOVERY_MAX_S):
        time.sleep(0.1)
        if not all(map(Witness.is_served, witnesses)):
            troubled = time.monotonic()
    for witness in witnesses:
        if not witness.is_served():
            witness.note("stranded")


def was_closed(witness: Witness) -> bool:
    """Return whether its trouble began when its own member closed the connection."""
    return bool(witness.incidents and re.search("by the server|by peer", witness.incidents[0][2]))


def find_lapsed(witnesses: list[Witness], ensemble: Ensemble) -> list[str]:
    """Return whom a lease has disconnected, on the members whose metric accounts for all closes."""
    lapsed = []
    for host in ensemble.select("all"):
        closed = [each.name for each in witnesses
                  if each.addresses[0] == host.address and was_closed(each)]
        if len(closed) <= count_lease_closes(host):
            lapsed += closed
    return lapsed


def summarize(witnesses: list[Witness], began: float) -> dict[str, Any]:
    pauses = [max(each.pause_s, each.waited_s()) for each in witnesses if each.is_busy]
    counts = {what: sum(each.has(what) for each in witnesses)
              for what in ("disconnected", "expired", "stranded", "failed")}
    hurt = {each.name: [f"{at - began:.1f} {what} {detail}".strip()
                        for at, what, detail in each.incidents]
            for each in witnesses if each.incidents}
    return dict(counts, clients=len(witnesses), pause_s=max(pauses),
                median_pause_s=statistics.median(pauses), hurt=hurt)


def measure(row: Row, setup: Setup) -> dict[str, Any]:
    with os.fdopen(cluster.lock(setup.start_lock)):
        if row.has_firewall:
            faults.install_firewall(FIREWALL_IDLE_S)
        ensemble = Ensemble(setup, row.has_observer)
        event = row.event(ensemble)
        next(event)
        thread, witnesses = start_witnesses(row, ensemble)
    began = time.monotonic() + LEAD_IN_S + random.random() * TICK_S
    thread.announce(began)
    require(ensemble.leader.mode() == "leader", "the leader changed before the event")
    time.sleep(began - time.monotonic())
    require(all(each.is_served() and not each.incidents for each in witnesses),
            "a client was hurt before the event")
    thread.lag_s = 0
    for witness in witnesses:
        witness.pause_s = 0
    epoch, clock = thread.epoch(), time.time()

    next(event, None)
    await_recovery(witnesses)

    require(thread.lag_s < LAG_MAX_S, f"the machine delayed the clients by {thread.lag_s:.1f} s")
    for role, host in ensemble.members.items():
        require(host.zkfsd.poll() is None or (row.ends_leader and role == "leader"),
                f"the server of {host.name} ended with status {host.zkfsd.returncode}")
    return dict(summarize(witnesses, began), elections=thread.epoch() - epoch, began=clock,
                lag_s=thread.lag_s, lapsed=find_lapsed(witnesses, ensemble),
                members={role: host.number for role, host in ensemble.members.items()})


def finish(outcome: dict[str, Any]) -> NoReturn:
    OUTCOME.write_text(json.dumps(outcome))
    os._exit(0)  # Other threads may be waiting for a mount.


def give_up(error: BaseException | None) -> NoReturn:
    traceback.print_exception(error)
    finish({"error": str(error) if isinstance(error, NotTried) else repr(error)})


def main() -> None:
    sys.excepthook = lambda _kind, error, _trace: give_up(error)
    threading.excepthook = lambda failure: give_up(failure.exc_value)
    files_max = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    # The data is in memory, so that concurrent trials do not wait for each other's syncs.
    os.mkdir("on")
    faults.run("mount -t tmpfs none on")
    os.chdir("on")
    finish(measure(ROWS[sys.argv[1]], Setup(**json.loads(sys.argv[2]))))


if __name__ == "__main__":
    main()
