#!/bin/sh
test_description='zkfsd --backup: a copy of a server that runs, or not, from which another starts'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without KAZOO

backup () {
	timeout 60 "$builddir/zkfsd" --backup "$@"
}

# start_copy NAME: a server whose dataDir is NAME/data, where a copy is.
start_copy () {
	write_zoo_cfg "$1" && start_zkfsd "$1"
}

# start_writer: creates one znode after the other, whose numbers go to writer.out.
start_writer () {
	"$PYTHON" "$srcdir/t/lib/zk_run.py" "$server_addr" >writer.out 2>&1 <<-\EOF &
	number = 0
	while True:
	    zk.create("/during-%06d" % number, b"")
	    print(number, flush=True)
	    number += 1
	EOF
	writer_pid=$!
}

files_of () {
	(cd "$1" && find . -name '*.db' -o -name '*-wal' | sort | xargs cksum)
}

test_expect_success 'what a running server had acknowledged is in the copy, and all of it is of one zxid' '
	start_zkfsd &&
	zk run <<-\EOF &&
	for i in range(2000):
	    zk.create_async("/before-%d" % i, b"x" * i)
	zk.sync("/")
	EOF
	start_writer &&
	for round in 1 2 3
	do
		wait_for 20 "test \$(wc -l <writer.out) -ge $((round * 100))" &&
		acknowledged=$(tail -n 1 writer.out) &&
		backup "$PWD/copy-$round/data" server/zoo.cfg &&
		echo "$acknowledged" >"copy-$round/acknowledged" || return 1
	done &&
	kill "$writer_pid" &&
	! wait "$writer_pid" &&
	for round in 1 2 3
	do
		start_copy "copy-$round" &&
		zk run "$(cat "copy-$round/acknowledged")" <<-\EOF &&
		names = zk.get_children("/")
		during = sorted(name for name in names if name.startswith("during"))
		assert during == ["during-%06d" % i for i in range(len(during))], during
		assert len(during) > int(args[0]), (len(during), args)
		for i in range(2000):
		    assert zk.get("/before-%d" % i)[0] == b"x" * i
		zk.create("/goes-on", b"")
		EOF
		stop_zkfsd "copy-$round" || return 1
	done
'

test_expect_success 'a server that was stopped, or killed, is copied Stat for Stat, and not touched' '
	for signal in TERM KILL
	do
		server_addr=127.0.0.1:$(cat server/port) &&
		zk create "/last-$signal" x &&
		all_znodes >before &&
		stop_zkfsd server "$signal" &&
		files_of server/data >files.before &&
		backup "$signal/data" server/zoo.cfg &&
		files_of server/data >files.after &&
		test_cmp files.before files.after &&
		start_copy "$signal" &&
		all_znodes >after &&
		test_cmp before after &&
		stop_zkfsd "$signal" &&
		start_zkfsd || return 1
	done
'

test_expect_success 'a log that was damaged while no server ran is refused, not cut short' '
	zk create /canary this-canary-is-in-the-log &&
	zk create /behind it &&
	zk create /and-that it &&
	stop_zkfsd server KILL &&
	log=$(grep -la this-canary-is-in-the-log server/data/zkfs-1/log.*) &&
	cp "$log" whole &&
	at=$(grep -abo this-canary-is-in-the-log "$log" | head -n 1 | cut -d : -f 1) &&
	printf X | dd of="$log" bs=1 seek="$at" conv=notrunc &&
	test_fails_with "$(basename "${log%-wal}")" backup damaged server/zoo.cfg &&
	test ! -e damaged/zkfs-1/state.db &&
	cat whole >"$log" &&
	start_zkfsd
'

test_expect_success 'a log of its own directory is in the copy' '
	start_zkfsd apart "dataLogDir=$PWD/apart/deep/log" &&
	zk create /a 1 &&
	backup apart-copy/data apart/zoo.cfg >said &&
	test_grep "up to zxid 0x[0-9a-f]*, with" said &&
	cp -r apart-copy copies &&
	start_copy apart-copy &&
	test_equal 1 "$(zk get /a)"
'

test_expect_success 'an ensemble begins with copies, and with one copy beside empty servers' '
	make_ensemble 3 &&
	for with in "1 2 3" 2
	do
		for member in $members
		do
			rm -rf "$member/data/zkfs-1" || return 1
		done &&
		for member in $with
		do
			cp -r copies/data/zkfs-1 "$member/data/" || return 1
		done &&
		start_member zkfsd 1 2 3 &&
		for member in $members
		do
			test_equal 1 "$(zk_at "$member" get /a)" || return 1
		done &&
		stop_ensemble || return 1
	done
'

test_expect_success 'it refuses a directory that holds data, and a server that has none' '
	test_fails_with "already holds data" backup apart-copy/data server/zoo.cfg &&
	mkdir -p apache/version-2 &&
	test_fails_with "already holds data" backup apache server/zoo.cfg &&
	write_zoo_cfg empty &&
	test_fails_with "no data to copy" backup none empty/zoo.cfg &&
	! test -e none &&
	test_fails_with usage: backup none
'
test_done
