#!/usr/bin/env python3
"""What zkfs(8) promises of one directory, and whether a history keeps it.

A history is right if its calls can be put in one order that agrees with the clock, in which each
call that succeeded takes effect exactly once, each that failed takes none, and each whose outcome
is unknown takes effect at most once, and which leads to the state that the server has in the end.

A state maps each name to (value, version); a directory has the value None. The version shows a
write that was applied twice, even where the bytes are the same.

Run by itself, this file checks the checker.
"""
import collections
import functools

DONE, FAILED, UNKNOWN = "done", "failed", "unknown"

# seen is what a read or an update has read; None if the file was not there.
Call = collections.namedtuple("Call", "verb name argument outcome begun ended seen who detail",
                              defaults=(None, "", ""))


def stored(state, name, value):
    return {**state, name: (value, state[name][1] + 1 if name in state else 0)}


def removed(state, name):
    return {other: file for other, file in state.items() if other != name}


def effect(state, call):
    """The state after the call has succeeded, or None if it can't succeed in this state."""
    verb, name, argument = call[:3]
    exists = name in state
    value = state[name][0] if exists else None
    if verb == "read":
        return state if value == call.seen else None
    if verb == "write":
        return stored(state, name, argument)
    if verb == "append":
        return stored(state, name, (value or b"") + argument)
    if verb == "update":
        return stored(state, name, value + argument) if exists and value == call.seen else None
    if verb == "enqueue":
        count = sum(other.startswith(name) for other in state)
        return stored(state, "%s%d" % (name, count), argument)
    if verb in ("create", "claim", "mkdir"):
        return None if exists else stored(state, name, None if verb == "mkdir" else b"")
    if verb in ("unlink", "rmdir"):
        return removed(state, name) if exists else None
    if verb == "rename":
        return stored(removed(state, name), argument, value) if exists else None
    raise ValueError(verb)


def is_right(first, calls, last):
    calls = [call for call in calls if call.outcome != FAILED]

    @functools.cache
    def can_finish(items, left):
        state = dict(items)
        if not left:
            return state == last
        horizon = min(calls[at].ended for at in left)
        for at in left:
            if calls[at].begun > horizon:
                continue
            choices = [effect(state, calls[at])] + [state] * (calls[at].outcome == UNKNOWN)
            if any(after is not None and can_finish(frozenset(after.items()), left - {at})
                   for after in choices):
                return True
        return False

    return can_finish(frozenset(first.items()), frozenset(range(len(calls))))


def check_the_checker():
    def call(verb, argument=None, outcome=DONE, time=(0, 9), seen=None):
        return Call(verb, "f", argument, outcome, *time, seen)

    def at(value, version):
        return {"f": (value, version)}

    start = at(b"5", 0)
    update = call("update", b"+", seen=b"5")
    append = call("append", b"x")
    assert is_right(start, [update, update._replace(outcome=FAILED)], at(b"5+", 1))
    assert not is_right(start, [update, update], at(b"5+", 1)), "a lost update"
    assert not is_right(start, [append, append], at(b"5x", 1)), "a lost append"
    assert not is_right(start, [call("unlink"), call("rename", "g")], {}), "a job taken twice"
    assert not is_right(start, [call("write", b"A")], at(b"A", 2)), "a write applied twice"
    assert not is_right(start, [append._replace(outcome=FAILED)], at(b"5x", 1)), "a false error"
    for last, right in (start, True), (at(b"5x", 1), True), (at(b"5xx", 2), False):
        assert is_right(start, [append._replace(outcome=UNKNOWN)], last) == right
    write = call("write", b"A", time=(0, 2))
    assert is_right(start, [write, call("read", seen=b"5", time=(1, 4))], at(b"A", 1))
    assert not is_right(start, [write, call("read", seen=b"5", time=(3, 4))], at(b"A", 1))


if __name__ == "__main__":
    check_the_checker()
