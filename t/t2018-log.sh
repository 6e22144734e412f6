#!/bin/sh
test_description='the log: its level, the addresses, expired sessions, and why connections close'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# serve [OPTION...]: a server with its log in ./log, until the end of the test.
serve () {
	free_port && port=$ret_port &&
	printf '%s\n' "dataDir=$PWD/data" "clientPort=$port" tickTime=200 ${address:+"clientPortAddress=$address"} \
		admin.enableServer=false ${audit:+audit.enable=true} >zoo.cfg &&
	{ "$builddir/zkfsd" -f "$@" zoo.cfg 2>log & } &&
	pid=$! &&
	test_when_finished "kill $pid; wait $pid" &&
	wait_for 20 '"$builddir/zkfsd" --status zoo.cfg'
}

logs () {
	wait_for 20 "grep '$1' log"
}

zkcli () {
	"$builddir/zkcli" -q -server "127.0.0.1:$port" "$@"
}

test_expect_success 'a server that listens everywhere says so' - <<\EOT
	address= && serve &&
	logs "serves clients at port $port of all addresses"
EOT

address=127.0.0.1

test_expect_success 'an expired session is logged with its ID, and a closed one is not' - <<\EOT
	serve &&
	zkcli ls / &&
	printf 'create -e /mine\nstat /mine\n' | zkcli -timeout 2000 >stat &&
	id=$(sed -n "s/^ephemeralOwner = //p" stat) &&
	logs "INFO .*session $id has expired: .* 2000 ms" &&
	test "$(grep -c "has expired" log)" = 1
EOT

test_expect_success '--log-level sets the level, and signals change it' - <<\EOT
	test_status 1 "$builddir/zkfsd" --log-level loud zoo.cfg &&
	serve --log-level warn &&
	! grep -e INFO -e DEBUG log &&
	kill -USR1 "$pid" && logs "the level is INFO" &&
	zkcli ls / &&
	! grep DEBUG log &&
	kill -USR1 "$pid" && logs "the level is DEBUG" &&
	zkcli ls / &&
	logs "DEBUG client: /127.0.0.1:[0-9]*: closed: it closed its session" &&
	: >log &&
	kill -USR2 "$pid" && logs "the level is INFO" &&
	zkcli ls / &&
	! grep -a DEBUG log
EOT

test_expect_success 'the audit log does not depend on the level' - <<\EOT
	audit=yes && serve --log-level error && audit= &&
	zkcli create /audited &&
	logs "audit: .*/audited"
EOT

# send BYTES: to the client port, which is closed then.
send () {
	"$PYTHON" -c '
import socket, sys
connection = socket.create_connection(("127.0.0.1", int(sys.argv[1])), 20)
connection.sendall(bytes.fromhex(sys.argv[2]))
# An embedded replica looks up the owner of this socket, so it has to exist until the server closes.
try:
    connection.shutdown(socket.SHUT_WR)
    while connection.recv(4096):
        pass
except OSError:
    pass' "$port" "$1"
}

test_expect_success 'at debug level a closed connection has its reason' - <<\EOT
	serve --log-level debug &&
	logs "closed: its four-letter word was answered" &&
	send "" && logs "closed: the other side closed it" &&
	send 0000000100 && logs "closed: its connect request is malformed" &&
	test_status 1 env ZKCLI_AUTH=nothing:x "$builddir/zkcli" -server "127.0.0.1:$port" ls / &&
	logs "closed: its authentication failed"
EOT

test_expect_success FUSE 'loglevel= and the signals apply to a mount and its replica' - <<\EOT
	mkdir mnt &&
	test_status 1 "$builddir/zkfs" -o loglevel=loud embedded/ mnt &&
	{ "$builddir/zkfs" -f -o loglevel=warn embedded/ mnt 2>log & } &&
	pid=$! &&
	test_when_finished "kill $pid 2>/dev/null; wait $pid || :" &&
	wait_for 20 'mountpoint -q mnt' &&
	port=$(sed -n 's/^server .*://p' mnt/.zkfs/status) &&
	! grep -e INFO -e DEBUG log &&
	kill -USR1 "$pid" && logs "the level is INFO" &&
	kill -USR1 "$pid" && wait_for 20 'test "$(grep -c "the level is DEBUG" log)" = 2' &&
	send "" && logs "DEBUG client: .*closed: the other side closed it" &&
	kill "$pid" && logs "DEBUG session: .*closed: "
EOT

test_expect_success 'connections of peers and of HTTP clients have their reasons too' - <<\EOT
	free_port && election=$ret_port && free_port && quorum=$ret_port && free_port && http=$ret_port &&
	mkdir member && echo 1 >member/myid &&
	printf '%s\n' "dataDir=$PWD/member" clientPort=0 initLimit=5 syncLimit=5 "admin.serverPort=$http" \
		"server.1=127.0.0.1:$quorum:$election" server.2=127.0.0.1:1:2 >member.cfg &&
	{ "$builddir/zkfsd" -f --log-level debug member.cfg 2>log & } &&
	test_when_finished "kill $!; wait $!" &&
	logs "listens for elections at 127.0.0.1:$election" &&
	logs "serves clients at" &&
	logs "election: an attempt to connect: closed: Connection refused" &&
	port=$election && send "" && logs "election: /127.0.0.1:.*closed: the other side closed it" &&
	logs " http: " &&
	if grep "http: serves" log
	then
		# libmicrohttpd may miss the end of a connection that has sent half a request.
		request=$(printf 'GET /ready HTTP/1.0\r\n\r\n' | od -A n -v -t x1 | tr -d ' \n') &&
		port=$http && send "$request" && logs "DEBUG http: 127.0.0.1: closed: "
	fi
EOT

test_expect_success 'SIGUSR1 turns on the trace of votes' - <<\EOT
	: >log &&
	{ "$builddir/zkfsd" -f member.cfg 2>log & } &&
	pid=$! &&
	test_when_finished "kill $pid; wait $pid" &&
	port=$(logs "serves clients at" >/dev/null && sed -n 's/.*serves clients at port \([0-9]*\).*/\1/p' log) &&
	wait_for 20 'four_letter "$port" srvr | grep .' &&
	! grep "vote to" log &&
	kill -USR1 "$pid" && logs "DEBUG zab: vote to server 2"
EOT

test_expect_success 'at level debug, an election gives the reasons for its decisions' - <<\EOT
	: >log &&
	{ "$builddir/zkfsd" -f --log-level debug member.cfg 2>log & } &&
	test_when_finished "kill $!; wait $!" &&
	logs "DEBUG zab: election round 1: does not vote: .* data gives it no vote"
EOT

test_done
