#!/bin/sh
test_description='the status warns if maxClientCnxns would keep clients out after a failure'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"

warning='If this server fails, the others accept only 8 of them.'

# connect ADDRESS: each member gets 3 more sessions from that address, for this body.
# shellcheck disable=SC2046 # one word a port
connect () {
	mkdir -p "from-$1" &&
	launch "from-$1" env PYTHONPATH="$srcdir/t/lib" "$PYTHON" -c '
import socket, sys, time, raw
socks = [socket.create_connection(("127.0.0.1", int(port)), source_address=(sys.argv[1], 0))
         for port in sys.argv[2:] * 3]
for sock in socks:
    sock.sendall(raw.string(raw.connect_request(timeout_ms=120000)))
    assert sock.recv(1)
print("connected", flush=True)
time.sleep(300)' "$1" $(cat [123]/port) &&
	test_when_finished "kill $! || :" &&
	wait_for 20 "grep connected from-$1/log"
}

test_expect_success 'the warning comes and goes with the clients of one address' - <<\EOT
	make_watched 3 maxClientCnxns=4 maxSessionTimeout=120000 && start_member zkfsd 1 2 3 &&
	connect 127.0.0.2 &&
	for at in $members
	do
		soon_says $at "Server 2: One address has 9 connections to the ensemble. $warning" &&
		grep "^Status: healthy" out || return 1
	done &&
	page_at 1 /metrics && test_grep 'member="3",kind="connections"} 1' page &&
	kill "$(cat from-127.0.0.2/pid)" &&
	wait_for 30 'status_at 1 && says healthy && ! says warning'
EOT

test_expect_success RELEASED 'a member of the latest release reads the view, as a follower and as the leader' - <<\EOT
	stop_member 3 && echo jute.maxbuffer=2000000 >>1/zoo.cfg && start_member released 3 &&
	stop_member 1 && start_member zkfsd 1 && connect 127.0.0.3 &&
	for leading in 2 3
	do
		hand_over $leading &&
		soon_says 3 'Server 1: jute.maxbuffer is' && soon_says 2 'Server 1: jute.maxbuffer is' &&
		all_say '1 2 3' healthy 1 'in sync' 'in sync' 'in sync' || return 1
	done
EOT

test_done
