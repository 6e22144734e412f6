#!/usr/bin/env -S python3 -B
"""Checks that the generated test and t/sim/mountsim catch the bugs of mutations.py.

    mutate.py list            prints those of the first, and fails if one no longer applies
    mutate.py list-simulated  does the same for mountsim
    mutate.py catch NAME      builds that mutant in the current directory, and runs its seed

A new step changes what the seeds do, so the next seeds are tried too. The build directory is
$builddir, or else the current one.
"""
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from mutations import MUTATIONS, SIMULATED

HERE = Path(__file__).resolve().parent
BUILD = Path(os.environ.get("builddir", ".")).resolve()
SEED_COUNT = 60
SIMULATED_SEED_COUNT = 3000
# A lost event shows as a deadline that passes.
PATIENCE_SECONDS = os.environ.get("MODEL_PATIENCE", "15")


def mutated_source(name):
    mutation = (MUTATIONS | SIMULATED)[name]
    text = (HERE.parent.parent / mutation.file).read_text()
    if text.count(mutation.old) != 1:
        sys.exit(f"{name}: {mutation.file} must have {mutation.old!r} exactly once")
    return text.replace(mutation.old, mutation.new)


def build(name, program="zkfs", target="mutant"):
    """A node looks for zkfsd beside its own program."""
    mutant = Path(name).absolute() / program
    shutil.rmtree(mutant.parent, ignore_errors=True)
    mutant.parent.mkdir()
    mutant.with_name("zkfsd").symlink_to(BUILD / "zkfsd")
    mutant.with_suffix(".c").write_text(mutated_source(name))
    subprocess.run(["make", "-s", "-C", BUILD, target, f"MUTANT={mutant}"], check=True,
                   env={**os.environ, "MAKEFLAGS": ""})
    return mutant


def failed_claim(zkfs, seed):
    """None if the seed passes. The rest is left out, or the harness would report the crashes."""
    done = subprocess.run([HERE / "generate.py", "--build", BUILD, "--zkfs", zkfs, str(seed)],
                          env={**os.environ, "MODEL_PATIENCE": PATIENCE_SECONDS},
                          stdout=subprocess.PIPE, text=True)
    return done.stdout.split(" FAILED: ")[1].partition(":")[0] if done.returncode else None


def catch(name):
    mutant, first = build(name), MUTATIONS[name].seed
    for seed in range(first, first + SEED_COUNT):
        if (claim := failed_claim(mutant, seed)) and not failed_claim(BUILD / "zkfs", seed):
            print(f"{name}: seed {seed} refutes that {claim}")
            return
    sys.exit(f"{name}: none of {SEED_COUNT} seeds fails only with this bug")


def first_failure(mountsim, seed, count):
    """Returns a seed and what it has shown, or None. A failed assertion shows nothing."""
    done = subprocess.run([mountsim, "--seed", str(seed), "--seeds", str(count)],
                          capture_output=True, text=True)
    if done.returncode == 0:
        return None
    found = re.search(r"(?:seed \d+: (.*): )?replay with: \S+ --seed (\d+)", done.stdout)
    if not found:
        sys.exit(f"{mountsim} has crashed: {done.stderr}")
    return int(found[2]), found[1]


def catch_simulated(name):
    mutant, seed = build(name, "mountsim", "mutant-mountsim"), SIMULATED[name].seed
    end = seed + SIMULATED_SEED_COUNT
    while seed < end and (failure := first_failure(mutant, seed, end - seed)):
        seed, shown = failure
        if shown and not first_failure(BUILD / "t/sim/mountsim", seed, 1):
            print(f"{name}: seed {seed} shows that {shown}")
            return
        seed += 1
    sys.exit(f"{name}: none of {SIMULATED_SEED_COUNT} seeds fails only with this bug")


def main():
    if sys.argv[1:] in (["list"], ["list-simulated"]):
        for name in MUTATIONS if sys.argv[1] == "list" else SIMULATED:
            mutated_source(name)
            print(name)
    elif len(sys.argv) == 3 and sys.argv[1] == "catch" and sys.argv[2] in SIMULATED:
        catch_simulated(sys.argv[2])
    elif len(sys.argv) == 3 and sys.argv[1] == "catch" and sys.argv[2] in MUTATIONS:
        catch(sys.argv[2])
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
