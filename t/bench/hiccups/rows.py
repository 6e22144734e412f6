"""Each row of the benchmark has an event.

An event is a generator. It prepares the ensemble, yields while the clients start, and then happens.
"""
import contextlib
import signal
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from . import faults, loads
from .ensemble import LAG_MAX_S, Ensemble, require

FIREWALL_IDLE_S = 60
Fault = Callable[[Ensemble, str], contextlib.AbstractContextManager[None]]


@dataclass
class Row:
    name: str
    event: Callable[[Ensemble], Iterator[None]]
    is_heavy: bool = False  # The event needs the machine's cores, so it runs alone.
    ends_leader: bool = False  # The leader stays down, so all of its clients know the others.
    has_observer: bool = False
    has_firewall: bool = False


def calm(_: Ensemble) -> Iterator[None]:
    yield
    time.sleep(10)


def hiccup(fault: Fault, target: str, seconds: float, ensemble: Ensemble) -> Iterator[None]:
    yield
    due = time.monotonic() + seconds
    with fault(ensemble, target):
        time.sleep(seconds)
    late_s = time.monotonic() - due
    print(f"the fault lasted at most {late_s:.3f} s too long")
    require(late_s < LAG_MAX_S, f"the machine prolonged the fault by {late_s:.1f} s")


def pause_on_slow_disks(target: str, delay_ms: int, ensemble: Ensemble) -> Iterator[None]:
    yield
    with faults.slow_syncs(ensemble, target, delay_ms):
        time.sleep(3)
        with faults.paused(ensemble, "leader"):
            time.sleep(3)
        time.sleep(12)


def stop(number: signal.Signals, ensemble: Ensemble) -> Iterator[None]:
    yield
    faults.end_leader(ensemble, number)


def stop_behind_firewall(ensemble: Ensemble) -> Iterator[None]:
    yield
    with faults.forgetting():
        time.sleep(FIREWALL_IDLE_S + 5)
    faults.end_leader(ensemble, signal.SIGTERM)


def import_over_slow_link(megabytes: int, ensemble: Ensemble) -> Iterator[None]:
    yield
    with faults.slow_link(ensemble, "observer", 10):
        loads.import_data(ensemble, megabytes)
        time.sleep(megabytes)  # A megabyte takes 0.8 s.


def quota(ensemble: Ensemble, target: str | None) -> contextlib.AbstractContextManager[None]:
    return faults.cpu_quota(ensemble, target) if target else contextlib.nullcontext()


def stampede(gather: Callable[[Ensemble, int], loads.Herd], count: int, throttled: str | None,
             ensemble: Ensemble) -> Iterator[None]:
    herd = gather(ensemble, count)
    yield
    with quota(ensemble, throttled):
        herd.run(8)


def mass_expiry(throttled: str | None, ensemble: Ensemble) -> Iterator[None]:
    loads.abandon_sessions(ensemble)
    yield
    with quota(ensemble, throttled):
        loads.await_expiry(ensemble)


def hiccups(name: str, fault: Fault, **lengths_s: list[float]) -> list[Row]:
    return [Row(f"{name}-{target}-{seconds}", partial(hiccup, fault, target, seconds))
            for target, lengths in lengths_s.items() for seconds in lengths]


def slow_disks(delay_ms: int, seconds: float) -> list[Row]:
    fault = partial(faults.slow_syncs, delay_ms=delay_ms)
    return [Row(f"sync-{target}-{delay_ms}ms", partial(hiccup, fault, target, seconds))
            for target in ("leader", "follower", "all")]


ROWS = {row.name: row for row in [
    Row("calm", calm),
    Row("kill", partial(stop, signal.SIGKILL), ends_leader=True),
    Row("handover", partial(stop, signal.SIGTERM), ends_leader=True),
    Row("firewall", stop_behind_firewall, ends_leader=True, has_firewall=True),
    *hiccups("pause", faults.paused,
             leader=[0.5, 1.5, 2.5, 4, 8], follower=[0.5, 2.5, 4, 8], all=[0.5, 2.5, 4, 8]),
    *hiccups("sever", faults.severed,
             leader=[0.5, 1.5, 2.5, 4, 8], follower=[0.5, 1.5, 2.5, 4, 8], all=[0.5, 2.5, 4, 8]),
    *hiccups("cut", faults.cut_off, leader=[0.5, 2.5, 8], follower=[2.5, 8], all=[2.5, 8]),
    *slow_disks(500, 20),
    *slow_disks(8000, 7.5),
    Row("sync-leader-300ms+pause", partial(pause_on_slow_disks, "leader", 300)),
    Row("sync-all-100ms+pause", partial(pause_on_slow_disks, "all", 100)),
    Row("sync-all-300ms+pause", partial(pause_on_slow_disks, "all", 300)),
    Row("observer-5MB", partial(import_over_slow_link, 5), has_observer=True),
    Row("observer-20MB", partial(import_over_slow_link, 20), has_observer=True),
    Row("quota-leader", partial(stampede, loads.writers, 200, "leader"), is_heavy=True),
    Row("quota-all", partial(stampede, loads.writers, 200, "all"), is_heavy=True),
    Row("lists", partial(stampede, loads.listers, 1000, None), is_heavy=True),
    Row("lists+quota", partial(stampede, loads.listers, 250, "leader"), is_heavy=True),
    Row("expiry", partial(mass_expiry, None), is_heavy=True),
    Row("expiry+quota", partial(mass_expiry, "leader"), is_heavy=True),
]}
