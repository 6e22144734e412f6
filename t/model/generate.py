#!/usr/bin/env -S python3 -B
"""The generated test of the whole product; see README in this folder. It needs root."""
import argparse
import ast
import collections
import itertools
import logging
import os
import random
import signal
import sys
import time
from pathlib import Path

from differences import DIFFERENCES, used
from isolation import isolate
from pick import STEPS
from runs import Run, format_step, shrink

STEP_COUNT = 200
SHOWN_STEP_COUNT = 15
PROGRAMS = "zkfs", "zkfsd", "zkcli"


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("seeds", nargs="*", type=int, metavar="SEED")
    add("--minutes", type=float, help="run seeds for this long, from SEED or a random one on")
    add("--steps", type=int, default=STEP_COUNT, help="steps for each seed (default: %(default)s)")
    add("--without", action="append", default=[], choices=STEPS, metavar="STEP",
        help="leave out this step")
    add("--replay", type=Path, metavar="FILE", help="run these steps on the set-up of SEED")
    add("--shrink", type=float, default=0, metavar="SECONDS", help="shorten a failure's steps")
    add("--keep-going", action="store_true", help="continue after a seed has failed")
    add("--trace", action="store_true", help="print each step with its duration")
    add("--counts", type=argparse.FileType("a"), metavar="FILE",
        help="append how often each step and each difference occurred")
    add("--build", default=os.environ.get("builddir", "."), metavar="DIR",
        help="the directory of the programs (default: $builddir or the current one)")
    add("--zkfs", metavar="FILE", help="another mount program")
    options = parser.parse_args()
    if not options.seeds and not options.minutes:
        parser.error("give seeds or --minutes")
    if os.geteuid() != 0:
        parser.error("this test needs root")
    options.build = Path(options.build).resolve()
    for name in PROGRAMS:
        path = Path(getattr(options, name, None) or options.build / name).absolute()
        if not path.is_file():
            parser.error(f"{path} is missing")
        setattr(options, name, path)
    return options


def seeds_of(options):
    if not options.minutes:
        return options.seeds
    end = time.monotonic() + 60 * options.minutes
    first = options.seeds[0] if options.seeds else random.randrange(10 ** 9)
    return itertools.takewhile(lambda _: time.monotonic() < end, itertools.count(first))


def command_for(options, seed):
    words = [Path(__file__).resolve(), "--build", options.build]
    words += ["--zkfs", options.zkfs] * (options.zkfs != options.build / "zkfs")
    words += ["--steps", options.steps] * (options.steps != STEP_COUNT)
    words += [f"--without={name}" for name in options.without]
    return " ".join(map(str, [*words, seed]))


def report(run):
    setup = run.setup
    folder = Path(f"model-{setup.seed}").absolute()
    run.save(folder)
    shown = run.steps[-SHOWN_STEP_COUNT:]
    print(f"seed {setup.seed}: servers: {setup.servers}, top: {setup.top or '/'}",
          *(mount.describe() for mount in run.world.mounts), sep="\n    ")
    print(f"the last {len(shown)} of {len(run.steps)} steps (all, and the logs, are in {folder}):",
          *map(format_step, shown), sep="\n    ")
    print(f"to repeat it: {command_for(run.options, setup.seed)}")
    print(f"to shorten it, add: --replay {folder}/steps --shrink 300")
    print(f"seed {setup.seed} FAILED: {run.failure}")


def main():
    options = parse_options()
    script = options.replay and list(map(ast.literal_eval, options.replay.read_text().splitlines()))
    sys.stdout.reconfigure(line_buffering=True)
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    isolate()
    counts, has_failed = collections.Counter(), False
    for seed in seeds_of(options):
        begun = time.monotonic()
        run = Run(options, seed, script)
        counts.update(step[0] for step in run.steps)
        if not run.failure:
            print(f"seed {seed} passed: {run.setup.servers}, {time.monotonic() - begun:.1f} s")
            continue
        has_failed = True
        report(shrink(run, options.shrink))
        if not options.keep_going:
            break
    if options.counts:
        lines = [f"step {name}: {counts[name]}" for name in STEPS]
        lines += [f"difference {name}: {used[name]}" for name in DIFFERENCES]
        print(*lines, sep="\n", file=options.counts, flush=True)
    return has_failed


if __name__ == "__main__":
    sys.exit(main())
