# shellcheck shell=sh
# What the tests of zkcli revert share.
. "$srcdir/t/lib/past.sh"

# remember PATH: sets moment, and keeps the subtree for is_back.
remember () {
	dump "$1" >remembered &&
	moment=$(now)
}

is_back () {
	dump "$1" >actual &&
	test_cmp remembered actual
}

# race.py PORT SERVER_PORT PATH COUNT: a relay that sets PATH just before it passes on multi COUNT.
# With RACE=replace it deletes and creates PATH instead; with RACE=early, before a question for a log.
# RACE=create and RACE=delete do one of these, and RACE=take creates a sequential znode before every
# multi, whose name goes to the file "ready". RACE=acl sets the ACL of PATH again, before a setACL.
# RACE=cut ends the relay instead.
cat >race.py <<\END
import os
import sys

from kazoo.client import KazooClient

import proxy

port, server_port, path, count = int(sys.argv[1]), int(sys.argv[2]), sys.argv[3], int(sys.argv[4])
race = os.environ.get("RACE")
opcodes = (7, 10020) if race == "acl" else (14,)


def interfere():
    if race == "take":
        if other.exists(os.path.dirname(path)):
            print(other.create(path, sequence=True), flush=True)
    elif race == "cut":
        os._exit(0)
    elif race == "create":
        other.create(path, b"raced")
    elif race == "delete":
        other.delete(path, recursive=True)
    elif race == "acl":
        other.set_acls(path, other.get_acls(path)[0])
    elif race:
        other.delete(path)
        other.create(path, b"raced")
    else:
        other.set(path, b"raced")


def requests(client):
    seen = 0
    for frame in proxy.frames(client):
        if b"//past\0\0\0\0\2" in frame if race == "early" else proxy.opcode_of(frame) in opcodes:
            seen += 1
            if seen == count or race == "take":
                interfere()
        yield frame


listener = proxy.listen(port)
other = KazooClient("127.0.0.1:%d" % server_port)
other.start()
print("ready", flush=True)
proxy.forward(listener.accept()[0], server_port, requests)
other.stop()
END

# raced PATH COUNT COMMAND...: cli through that relay.
raced () {
	free_port &&
	rm -f ready &&
	{ with_lib "$PYTHON" race.py "$ret_port" "$(cat server/port)" "$1" "$2" >ready & } &&
	wait_for 30 "test -s ready" &&
	shift 2 &&
	(server_addr=127.0.0.1:$ret_port && cli "$@")
}

# use_numbers PATH COUNT: creates and deletes so many sequential children.
use_numbers () {
	zk run "$@" <<-\END
	stat = zk.exists(args[0])
	first = (stat.cversion + stat.numChildren) // 2
	numbers = range(first, first + int(args[1]))
	for at in range(0, len(numbers), 2000):
	    multi = zk.transaction()
	    for number in numbers[at:at + 2000]:
	        multi.create(args[0] + "/n-", sequence=True)
	        multi.delete("%s/n-%010d" % (args[0], number))
	    assert multi.commit()[-1] is True
	END
}

# next_is PATH NUMBER: the next sequential child gets that number.
next_is () {
	test_equal "$1/n-$(printf %010d "$2")" "$(zk create -s "$1/n-")"
}

# version_is PATH NUMBER: the znode has that data version.
version_is () {
	test_equal "dataVersion = $2" "$(lines "sync /" "stat $1" | cli | grep ^dataVersion)"
}
