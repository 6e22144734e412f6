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
cat >race.py <<\END
import os
import socket
import struct
import sys
import threading

from kazoo.client import KazooClient

listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
other = KazooClient("127.0.0.1:" + sys.argv[2])
other.start()
print("ready", flush=True)
client = listener.accept()[0]
server = socket.create_connection(("127.0.0.1", int(sys.argv[2])))


def answer():
    while data := server.recv(65536):
        client.sendall(data)
    client.shutdown(socket.SHUT_WR)


threading.Thread(target=answer, daemon=True).start()
requests, left = client.makefile("rb"), int(sys.argv[4])
race = os.environ.get("RACE")
opcodes = [struct.pack(">i", opcode) for opcode in ((7, 10020) if race == "acl" else (14,))]
while head := requests.read(4):
    frame = requests.read(struct.unpack(">i", head)[0])
    if b"//past\0\0\0\0\2" in frame if race == "early" else frame[4:8] in opcodes:
        left -= 1
        if race == "take":
            if other.exists(os.path.dirname(sys.argv[3])):
                print(other.create(sys.argv[3], sequence=True), flush=True)
        elif left == 0 and race == "create":
            other.create(sys.argv[3], b"raced")
        elif left == 0 and race == "delete":
            other.delete(sys.argv[3], recursive=True)
        elif left == 0 and race == "acl":
            other.set_acls(sys.argv[3], other.get_acls(sys.argv[3])[0])
        elif left == 0 and race:
            other.delete(sys.argv[3])
            other.create(sys.argv[3], b"raced")
        elif left == 0:
            other.set(sys.argv[3], b"raced")
    server.sendall(head + frame)
other.stop()
END

# raced PATH COUNT COMMAND...: cli through that relay.
raced () {
	free_port &&
	rm -f ready &&
	{ "$PYTHON" race.py "$ret_port" "$(cat server/port)" "$1" "$2" >ready & } &&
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
