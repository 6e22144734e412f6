"""Verdicts and deadlines."""
import os
import time

# Sessions last so long that they expire only on purpose, and that no cache times out, and so hides
# a lost event, while the test waits.
SESSION_SECONDS = 600
PATIENCE_SECONDS = float(os.environ.get("MODEL_PATIENCE", 60))


class Failure(Exception):
    """The product broke a promise. Two failures with the same claim count as the same fault."""

    def __init__(self, claim, detail):
        super().__init__(f"{claim}: {detail}")
        self.claim = claim


class Inapplicable(Exception):
    """The step makes no sense in the present state, and has changed nothing."""


def require(condition):
    if not condition:
        raise Inapplicable


def expect(condition, claim, detail):
    if not condition:
        raise Failure(claim, detail)


def expect_among(actual, allowed, claim):
    expect(actual in allowed, claim, f"got {actual!r}, not {' or '.join(map(repr, allowed))}")


def expect_none(objection, claim):
    expect(not objection, claim, objection)


def eventually(find_objection, claim, seconds=PATIENCE_SECONDS):
    """Waits until find_objection() returns nothing."""
    end, pause = time.monotonic() + seconds, 0.001
    while objection := find_objection():
        expect(time.monotonic() < end, claim, f"after {seconds:g} s, {objection}")
        time.sleep(pause)
        pause = min(2 * pause, 0.05)
