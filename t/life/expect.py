"""Failures, and waiting for a condition."""
import time

# No wait is expected to come near this limit, even on a loaded machine.
PATIENCE_SECONDS = 90


class Failure(Exception):
    """The product did not do what its manuals say."""


def expect(condition, complaint):
    if not condition:
        raise Failure(complaint)


def expect_equal(what, expected, actual):
    expect(expected == actual, f"{what}: expected {expected!r}, got {actual!r}")


def wait_for(what, condition):
    """Polls until condition() returns a true value, and returns that value."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    pause = 0.02
    while not (result := condition()):
        expect(time.monotonic() < deadline, f"waited {PATIENCE_SECONDS} s in vain for {what}")
        time.sleep(pause)
        pause = min(2 * pause, 0.2)
    return result
