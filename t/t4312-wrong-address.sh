#!/bin/sh
test_description='the address of a peer leads to the leader of another ensemble: both sides keep their data'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

# cli NAME COMMAND...
cli () {
	cli_at=$1
	shift
	"$builddir/zkcli" -q -server "$(address_of "$cli_at")" "$@"
}

# resolve PORT NAME: new connections of member 1 to that port of server 3 lead to member NAME.
resolve () {
	{ ! test -e "$1/pid" || stop_proxy "$1"; } &&
	launch "$1" "$PYTHON" "$srcdir/t/lib/proxy.py" "$(cat "$1/port")" "$(cat "$2/$1")"
}

# misdirect PORT...: starts member 1 while these ports lead to the foreign leader.
misdirect () {
	for port
	do
		resolve "$port" f3 || return 1
	done
	: >1/log &&
	launch_member zkfsd 1
}

# comes_back: member 1 serves its ensemble's data without a restart. It is stopped afterwards.
comes_back () {
	! grep -e SNAP -e --recover 1/log &&
	resolve quorum_port 3 &&
	resolve election_port 3 &&
	serves 1 &&
	test_equal "$(cli 1 get /name)" own &&
	stop_member 1
}

test_expect_success 'two ensembles serve, and the foreign one has the later epoch' '
	write_ensemble f1 f2 f3 &&
	members="f1 f2 f3" &&
	start_member zkfsd $members &&
	cli f3 create /name foreign &&
	stop_ensemble &&
	start_member zkfsd f3 f2 &&
	start_member zkfsd f1 &&
	let_lead f3 &&
	: >f1/log &&
	make_ensemble 3 &&
	start_member zkfsd $members &&
	let_lead 3 &&
	cli 1 create /name own &&
	stop_member 1 &&
	for port in quorum_port election_port
	do
		mkdir $port &&
		free_port && echo $ret_port >$port/port &&
		sed -i "s/:$(cat 3/$port):/:$ret_port:/" 1/zoo.cfg &&
		resolve $port 3 || return 1
	done &&
	line=$(grep "^server.3=" 1/zoo.cfg)
'

test_expect_success 'both sides report a wrong quorum port, and the status names it' '
	misdirect quorum_port &&
	wait_for 20 "cli 1 status | grep -q \"leads to another\"" &&
	wait_for 20 "grep -q \"127.0.0.1:.*this learner is refused\" f3/log" &&
	comes_back &&
	test_grep "leads to another ensemble.*$line" 1/log
'

test_expect_success 'an empty member takes nothing from the foreign leader' '
	rm -r 1/data/zkfs-1 &&
	misdirect quorum_port &&
	wait_for 20 "grep -q \"leads to another ensemble\" 1/log" &&
	comes_back
'

test_expect_success 'the foreign member with the same number has never lost its leader' '
	test_equal "$(cli f1 get /name)" foreign &&
	! grep "follows server" f1/log
'

# Without f1, nothing on the foreign side ends the election connection to member 1.
test_expect_success 'a member names a wholly wrong address, and returns when it is right' '
	stop_member f1 &&
	misdirect quorum_port election_port &&
	wait_for 20 "grep -q \"$line\" 1/log" &&
	comes_back
'

test_done
