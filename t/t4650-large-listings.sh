#!/bin/sh
test_description='a large list of children, of which a server keeps a copy, is current in every role'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

cat >listings.py <<'END'
"""listings.py STEP ADDRESS...: the first server takes the writes, and all of them are read."""
import sys

from kazoo.client import KazooClient

step = sys.argv[1]
clients = [KazooClient(address, read_only=step == "read") for address in sys.argv[2:]]
for one in clients:
    one.start(60)
first = {"n%d" % number for number in range(1500)}


def change(create=(), delete=()):
    multi = clients[0].transaction()
    for path in delete:
        multi.delete(path)
    for path in create:
        multi.create(path)
    assert not any(isinstance(result, Exception) for result in multi.commit())


def expect(path, names):
    """The second answer comes from the copy, which the next change makes stale."""
    for client in clients:
        if step != "read":
            client.sync(path)
        for _ in range(2):
            assert sorted(client.get_children(path)) == sorted(names), client.hosts


if step == "change":
    change(create=["/q"] + ["/q/" + name for name in first])
    expect("/q", first)
    change(create=["/q/new"])
    expect("/q", first | {"new"})
    change(create=["/q/other"], delete=["/q/new"])
    expect("/q", first | {"other"})
    change(delete=["/q/other"])
    expect("/q", first)
    change(delete=["/q/" + name for name in first] + ["/q"],
           create=["/q"] + ["/q/again-" + name for name in first])
expect("/q", {"again-" + name for name in first})
for one in clients:
    one.stop()
END

# listings STEP N...
listings () {
	listings_step=$1
	shift
	# shellcheck disable=SC2046 # one word a member
	timeout 120 "$PYTHON" listings.py "$listings_step" $(address_of "$@" | tr , ' ')
}

test_expect_success 'leader, followers and an observer list each change' '
	observers=4 &&
	make_ensemble 4 localSessionsEnabled=true readonlymode.enabled=true &&
	start_member zkfsd 1 2 3 4 &&
	wait_for_modes 1 2 3 &&
	test_equal 4 "$(member_in observer)" &&
	listings change 1 2 3 4
'

test_expect_success 'a member without a quorum lists the same' '
	stop_member 1 &&
	stop_member 2 &&
	wait_for 60 "test \"\$(member_in read-only)\" = 3" &&
	listings read 3
'

test_done
