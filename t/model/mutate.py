#!/usr/bin/env -S python3 -B
"""Checks that the generated test catches the bugs of mutations.py.

    mutate.py list          prints their names, and fails if one no longer applies to the source
    mutate.py catch NAME    builds that mutant in the current directory, and runs its seed

A new step changes what the seeds do, so the next seeds are tried too. The build directory is
$builddir, or else the current one.
"""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from mutations import MUTATIONS

HERE = Path(__file__).resolve().parent
BUILD = Path(os.environ.get("builddir", ".")).resolve()
SEED_COUNT = 60
# A lost event shows as a deadline that passes.
PATIENCE_SECONDS = os.environ.get("MODEL_PATIENCE", "15")


def mutated_source(name):
    mutation = MUTATIONS[name]
    text = (HERE.parent.parent / mutation.file).read_text()
    if text.count(mutation.old) != 1:
        sys.exit(f"{name}: {mutation.file} must have {mutation.old!r} exactly once")
    return text.replace(mutation.old, mutation.new)


def build(name):
    """A node looks for zkfsd beside its own program."""
    mutant = Path(name).absolute() / "zkfs"
    shutil.rmtree(mutant.parent, ignore_errors=True)
    mutant.parent.mkdir()
    mutant.with_name("zkfsd").symlink_to(BUILD / "zkfsd")
    mutant.with_suffix(".c").write_text(mutated_source(name))
    subprocess.run(["make", "-s", "-C", BUILD, "mutant", f"MUTANT={mutant}"], check=True,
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


def main():
    if sys.argv[1:] == ["list"]:
        for name in MUTATIONS:
            mutated_source(name)
            print(name)
    elif len(sys.argv) == 3 and sys.argv[1] == "catch" and sys.argv[2] in MUTATIONS:
        catch(sys.argv[2])
    else:
        sys.exit(__doc__)


if __name__ == "__main__":
    main()
