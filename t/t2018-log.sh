#!/bin/sh
test_description='the log: its level, the addresses, expired sessions, and why connections close'
. "${srcdir:-$(dirname "$0")/..}/t/test-lib.sh"

# serve [OPTION...]: a server with its log in ./log, until the end of the test.
serve () {
	free_port && port=$ret_port &&
	printf '%s\n' "dataDir=$PWD/data" "clientPort=$port" tickTime=200 ${address:+"clientPortAddress=$address"} \
		admin.enableServer=false >zoo.cfg &&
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

test_done
