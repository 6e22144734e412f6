#!/bin/sh
test_description='other programs at the databases of a server that runs, and of one that was killed'
: "${TEST_TIMEOUT:=600}"
test -z "${TEST_LONG-}" || TEST_TIMEOUT=1800
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without KAZOO

databases=server/data/zkfs-1
seconds=10
test -z "${TEST_LONG-}" || seconds=60

# In batches: one by one it takes longer than the load took.
remove_load () {
	timeout 120 "$builddir/zkcli" -q -server "$server_addr" deleteall /load
}

# others_come DIRECTORY...: others use all databases there, until others_go.
others_come () {
	"$PYTHON" "$srcdir/t/lib/others.py" loop "$@" >others.out 2>others.log &
	others_pid=$!
	wait_for 10 "grep -qx loops others.out"
}

others_go () {
	kill "$others_pid" && wait "$others_pid" && cat others.out
}

newest_log () {
	basename "$(ls "$databases"/log.*[0-9a-f].db | tail -n 1)"
}

test_expect_success 'no checkpoint nor lock of others on any database holds the server up' '
	start_zkfsd &&
	zk create /n 0 &&
	hosts=$server_addr &&
	number=0 &&
	for statement in "pragma wal_checkpoint(truncate)" "pragma wal_checkpoint(restart)" \
		"begin immediate" "begin exclusive" "pragma journal_mode = delete" vacuum \
		"select * from sqlite_schema"
	do
		for database in "$(newest_log)" state.db tree.1.db
		do
			number=$((number + 1))
			hold "$databases/$database" "$statement" || test_grep locked holder.log || return 1
			zk set /n "$number" &&
			test_equal "$number" "$(zk get /n)" || return 1
			! alive "$holder_pid" || let_go || return 1
		done
	done &&
	stop_zkfsd &&
	start_zkfsd &&
	test_equal "$number" "$(zk get /n)"
'

test_expect_success 'who locked the tree before the server began is named once, and waited for' '
	stop_zkfsd server KILL &&
	hold "$databases/tree.1.db" "begin immediate" &&
	start_zkfsd &&
	zk create /waits 1 &&
	wait_for 10 "grep -q \"tree.1.db is locked by .* (process $holder_pid)\" server/log" &&
	zk create /waits/2 1 &&
	let_go &&
	wait_for 10 "grep -q \"tree.1.db is free again\" server/log" &&
	test_equal 1 "$(grep -c "is locked by" server/log)"
'

test_expect_success 'a start waits for who has locked the state, and needs nobody to try again' '
	stop_zkfsd server KILL &&
	hold "$databases/state.db" "begin immediate" &&
	launch_zkfsd server &&
	wait_for 10 "grep -q \"state.db is locked by .* (process $holder_pid)\" server/log" &&
	! grep "serves at" server/log &&
	let_go &&
	wait_until_it_serves &&
	zk exists /waits/2
'

test_expect_success 'a server that waits for a lock ends in order all the same' '
	stop_zkfsd server KILL &&
	hold "$databases/tree.1.db" "begin immediate" &&
	start_zkfsd &&
	zk create /last 1 &&
	pid=$(cat server/pid) &&
	kill "$pid" &&
	wait "$pid" &&
	rm server/pid &&
	let_go &&
	start_zkfsd &&
	test_equal 1 "$(zk get /last)"
'

# A commit that was written and never seen by those who read would be back once they are gone.
test_expect_success 'after kill -9 readers of all databases keep no server from starting, and nothing is lost' '
	stop_zkfsd &&
	for round in 1 2 3 4 5
	do
		start_zkfsd &&
		zk create "/round-$round" 1 &&
		holders= &&
		for database in "$(newest_log)" state.db tree.1.db
		do
			hold "$databases/$database" "select * from sqlite_schema" || return 1
			holders="$holders $holder_pid"
		done &&
		start_load 2 &&
		stop_zkfsd server KILL &&
		start_zkfsd &&
		zk create "/again-$round" 1 &&
		stop_zkfsd server KILL &&
		for holder_pid in $holders
		do
			let_go KILL || return 1
		done &&
		start_zkfsd &&
		end_load && prove_load && remove_load &&
		zk exists "/again-$round" &&
		stop_zkfsd || return 1
	done
'

# change_mode DATABASE...: as somebody may who finds them without a server.
change_mode () {
	"$PYTHON" - "$@" <<-\END
	import sqlite3, sys
	for database in sys.argv[1:]:
	    mode = sqlite3.connect(database).execute("pragma journal_mode = delete").fetchone()[0]
	    assert mode == "delete", mode
	END
}

test_expect_success 'a journal mode that somebody chose while no server ran is put right' '
	change_mode "$databases"/*.db &&
	start_zkfsd &&
	zk exists /last &&
	stop_zkfsd
'

test_expect_success 'and who writes in that mode as the server starts is waited for' '
	for database in "$(newest_log)" state.db tree.1.db
	do
		change_mode "$databases"/*.db &&
		hold "$databases/$database" "begin immediate" &&
		launch_zkfsd server &&
		wait_for 10 "grep -q \"$database is locked by .* (process $holder_pid)\" server/log" &&
		let_go &&
		wait_until_it_serves &&
		zk exists /last &&
		stop_zkfsd || return 1
	done
'

test_expect_success 'a start waits for the end of who has the directory, as one that was just killed has' '
	{ { flock 9 && exec sleep 60; } 9<"$databases" & } &&
	holder_pid=$! &&
	wait_for 10 "! flock -n \"$databases\" true" &&
	launch_zkfsd server &&
	wait_for 10 "grep \"waiting for the process\" server/log" &&
	let_go &&
	wait_until_it_serves &&
	zk exists /last &&
	stop_zkfsd
'

# A load of SECONDS, whose numbers are shown.
load_for () {
	start_load 4 &&
	wait_for $(($1 + 10)) "test \$(now_ms) -ge $(($(now_ms) + $1 * 1000))" &&
	end_load >&5 && prove_load && remove_load
}

test_expect_success "three members serve on while others check, copy, lock and empty all their databases" '
	make_ensemble 3 &&
	start_member zkfsd 1 2 3 &&
	server_addr=$(address_of 1) &&
	pids=$(cat 1/pid 2/pid 3/pid) &&
	load_for "$seconds" &&
	others_come 1/data/zkfs-1 2/data/zkfs-1 3/data/zkfs-1 &&
	load_for "$seconds" &&
	others_go >&5 &&
	for pid in $pids
	do
		alive "$pid" || return 1
	done
'

test_expect_success 'nor do they lose anything when all are killed meanwhile' '
	others_come 1/data/zkfs-1 2/data/zkfs-1 3/data/zkfs-1 &&
	for round in 1 2 3
	do
		start_load 4 &&
		kill -s KILL $(cat 1/pid 2/pid 3/pid) &&
		start_member zkfsd 1 2 3 &&
		end_load && prove_load && remove_load || return 1
	done &&
	others_go
'
test_done
