"""Runs seeds side by side, and reports.

usage: python3 -m life "PORT..." SEED...

Each seed lives in the folder seed-N, which is kept if the seed fails.  The file "missed" gets a
line for each feature and step that no seed drew, and "served" one for each program that served.
"""
import logging
import multiprocessing
import os
import shutil
import sys
import time
import traceback
from pathlib import Path
from typing import NamedTuple, Optional

from . import config, steps
from .ensemble import PORT_COUNT
from .expect import Failure
from .life import Life

STEP_COUNT = 5
LOG_LINE_COUNT = 8
EVERYTHING = {*config.FEATURES, *(step.name for step in steps.BEGINNINGS + steps.STEPS)}


class Outcome(NamedTuple):
    seed: int
    drawn: list             # features, then steps
    skipped: set            # steps whose program is missing
    executables: set        # the files that have served
    seconds: float
    failure: Optional[str]


def live(life, drawn, skipped):
    def take(number, choices):
        dice = life.dice(number)
        step = steps.draw(life, dice, choices)
        drawn.append(step.name)
        life.tell(f"==== step {number}: {step.name}")
        if not step.program.is_installed():
            skipped.add(step.name)
        if step.program.is_installed() or choices is steps.BEGINNINGS:
            step.function(life, dice)
        life.check()

    take(0, steps.BEGINNINGS)
    for number in range(1, STEP_COUNT + 1):
        take(number, steps.STEPS)
    life.ensemble.stop()


def run_seed(seed):
    began = time.monotonic()
    folder = Path(f"seed-{seed}").resolve()
    life = Life(seed, folder, own_ports)
    drawn, skipped, failure = sorted(life.features), set(), None
    try:
        live(life, drawn, skipped)
    except Exception as error:
        failure = describe(life, error)
    finally:
        life.end()
    if not failure:
        shutil.rmtree(folder)
    executables = {file for machine in life.ensemble.machines for file in machine.executables}
    return Outcome(seed, drawn, skipped, executables, time.monotonic() - began, failure)


def describe(life, error):
    """The logs' ends and the failed step, with the most important lines last."""
    life.tell(error if isinstance(error, Failure) else "".join(traceback.format_exception(error)))
    story = "\n".join(life.story)
    (life.folder / "story").write_text(story + "\n")
    lines = []
    for member in life.ensemble.members:
        if member.log.exists():
            lines += [f"---- {member.log}",
                      *member.log.read_text(errors="replace").splitlines()[-LOG_LINE_COUNT:]]
    return "\n".join([
        *lines,
        f"---- {life.folder / 'story'}",
        *[event for event in life.story if "====" in event][:-1],
        story[story.rfind("\n", 0, story.rfind("====")) + 1:],
        f"To replay it: cd {os.environ['builddir']} && "
        f"TEST_SEEDS={life.seed} {Path(os.environ['srcdir'], 't/t4400-life.sh')} -v"])


def take_ports(shares):
    global own_ports
    own_ports = shares.get()


def run_seeds(seeds, ports):
    """Runs as many seeds at once as there are ports for."""
    job_count = len(ports) // PORT_COUNT
    multiprocessing.set_start_method("fork")
    shares = multiprocessing.Queue()
    for job in range(job_count):
        shares.put(ports[job * PORT_COUNT:][:PORT_COUNT])
    with multiprocessing.Pool(job_count, take_ports, [shares]) as pool:
        for outcome in pool.imap_unordered(run_seed, seeds):
            print(headline(outcome), flush=True)
            yield outcome


def headline(outcome):
    names = [name + " (skipped)" * (name in outcome.skipped) for name in outcome.drawn]
    return (f"seed {outcome.seed} {'FAILED' if outcome.failure else 'passed'}"
            f" in {outcome.seconds:.1f} s: {', '.join(names)}")


def few_that_cover(outcomes):
    """A short list of seeds that together draw everything that any of them draws."""
    seeds, left = [], {name for outcome in outcomes for name in outcome.drawn}
    while left:
        best = max(outcomes, key=lambda each: (len(left & set(each.drawn)), -each.seconds))
        seeds.append(best.seed)
        left -= set(best.drawn)
    return sorted(seeds)


def main(ports, *seeds):
    logging.disable()   # kazoo reports every lost connection
    outcomes = list(run_seeds(map(int, seeds), [int(port) for port in ports.split()]))
    missed = EVERYTHING.difference(*(outcome.drawn for outcome in outcomes))
    Path("missed").write_text("".join(f"{name}\n" for name in sorted(missed)))
    served = {file for outcome in outcomes for file in outcome.executables}
    Path("served").write_text("".join(f"{file}\n" for file in sorted(served)))
    print("These seeds draw as much as all together:", *few_that_cover(outcomes))
    failures = [outcome for outcome in outcomes if outcome.failure]
    for outcome in failures:
        print(f"\n{outcome.failure}\n{headline(outcome)}")
    print(f"{len(outcomes) - len(failures)} of {len(outcomes)} seeds passed")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
