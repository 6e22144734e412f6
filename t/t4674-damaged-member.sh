#!/bin/sh
test_description='a member that finds damage at its start gets the data from the others, or waits'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/damage.sh"
test_skip_file_without SQLITE3

# spoil N: the tree of that stopped member gets a bad bit.
spoil () {
	checkpoint "$1" && damage text "$1"/data/zkfs-1/tree.*.db value-50-
}

# state_of N COLUMNS
state_of () {
	sqlite3 -readonly "$1/data/zkfs-1/state.db" "select $2 from state"
}

gives_up () {
	: >"$1/log" && launch_member zkfsd "$1" && soon_logs "$1" "has given up its data"
}

begin_again () {
	empty_members && start_member zkfsd 1 2 3
}

# crash_two: 1 and 2 have acknowledged writes that are only in their logs, and 3 lags.
crash_two () {
	begin_again && stop_member 3 && stop_member 1 && cp -a 1/data/zkfs-1 1/earlier &&
	start_member zkfsd 1 && serves 2 && fill 1 200 && kill_member 1 && kill_member 2 &&
	rm 1/data/zkfs-1/tree.* && cp 1/earlier/tree.* 1/data/zkfs-1 &&
	wal=$(find 1/data/zkfs-1 -name 'log.*.0*-wal' | sort | tail -n 1)
}

test_expect_success 'a damaged member rejoins, and --check predicts that' '
	make_watched 3 && start_member zkfsd 1 2 3 &&
	fill 1 100 && wait_for 30 "tree_is_written 1" && stop_member 1 && spoil 1 &&
	cp 1/data/zkfs-1/tree.1.db spoiled && touch 1/data/tree-is-wrong &&
	"$builddir/zkfsd" --check 1/zoo.cfg >/dev/null 2>err && test_grep "will give up" err &&
	gives_up 1 && serves 1 && is_filled 1 100 && cmp spoiled 1/data/zkfs-1/damaged/tree.1.db
'

test_expect_success 'status, the metrics and erase tell of the repair and of the kept files' '
	soon_says 2 "no longer needs them" && says "has repaired damaged files" &&
	page_at 1 /metrics && test_grep "^zkfs_data_repairs 1" page &&
	as_super 2 create /secret x && as_super 2 delete /secret &&
	{ as_super 2 erase /secret 2>err || :; } && test_grep "Server 1 keeps.*zkfs-1/damaged" err
'

test_expect_success 'a key, a newer format, state.db or a missing volume prevents the repair' - <<\EOT
	stop_member 1 && spoil 1 && cp -a 1/data 1/saved &&
	{ cat 1/zoo.cfg && echo dataCheck.repair=false; } >1/off.cfg &&
	refuses "dataCheck.repair is false" -f 1/off.cfg &&
	refuses "dataCheck.repair is false" --check 1/off.cfg &&
	grep -v ^server.3 1/zoo.cfg >1/two.cfg && refuses "no quorum" -f 1/two.cfg &&
	sqlite3 1/data/zkfs-1/tree.3.db "pragma user_version = 99" &&
	refuses "newer" -f 1/zoo.cfg &&
	ln -sf /nonexistent/tree.3.db 1/data/zkfs-1 && refuses "tree.3.db" -f 1/zoo.cfg &&
	test_equal 3 "$(state_of 1 generation)" &&
	damage zero 1/data/zkfs-1/state.db 0 && refuses "state.db.*Damaged data" -f 1/zoo.cfg &&
	rm -r 1/data && mv 1/saved 1/data
EOT

test_expect_success 'a member keeps one set of files, and stops at the fourth damage in a day' '
	gives_up 1 && serves 1 && stop_member 1 && spoil 1 &&
	gives_up 1 && serves 1 && stop_member 1 && spoil 1 &&
	test_equal 1 "$(find 1/data/zkfs-1/damaged -name "tree.*.db" | wc -l)" &&
	refuses "replace the disk" -f 1/zoo.cfg &&
	sed -i "\$s/.*/$(($(date +%s) - 86401))/" 1/data/zkfs-1/repairs && gives_up 1 && serves 1
'

test_expect_success STRACE 'only a lasting read error is damage' - <<\EOT
	stop_member 2 && tree=$PWD/2/data/zkfs-1/tree.1.db &&
	launch_faulty 2 -P "$tree" -e inject=openat:error=EACCES &&
	test_status 2 wait "$(cat 2/pid)" && rm 2/pid &&
	launch_faulty 2 -P "$tree" -e inject=pread64:error=EIO:when=1 && serves 2 &&
	test_grep INJECTED 2/trace && kill_member 2 && ! test -e 2/data/zkfs-1/damaged &&
	launch_faulty 2 -P "$tree" -e inject=read,pread64:error=EIO && serves 2 &&
	test_grep "has given up its data" 2/log && is_filled 2 100
EOT

test_expect_success 'a member with a shortened log waits for the intact one' '
	crash_two && truncate -s 8272 "$wal" && promise=$(state_of 1 accepted_epoch) &&
	echo readonlymode.enabled=true >>1/zoo.cfg &&
	gives_up 1 && launch_member zkfsd 3 && soon_says 3 "Damaged: server 1." &&
	test_equal "$promise" "$(state_of 1 accepted_epoch)" &&
	soon_logs 1 "too few voters have undamaged data" && test -z "$(mode_of 1)$(mode_of 3)" &&
	page_at 1 /metrics && test_grep "^zkfs_data_damaged 1" page &&
	stop_member 1 && sed -i /^readonlymode/d 1/zoo.cfg &&
	start_member zkfsd 1 2 && is_filled 1 200
'

test_expect_success 'a member that has lost a promise with the WAL of state.db knows that' '
	stop_ensemble && cp 2/data/zkfs-1/state.db earlier.db && start_member zkfsd 2 3 &&
	kill_member 2 && promise=$(state_of 2 accepted_epoch) &&
	rm 2/data/zkfs-1/state.db* && cp earlier.db 2/data/zkfs-1/state.db &&
	{ cat 2/zoo.cfg && echo dataCheck.repair=false && echo "dataLogDir=$PWD/2/logs"; } >2/moved.cfg &&
	refuses "has lost epoch" -f 2/moved.cfg && mv 2/logs/zkfs-1/* 2/data/zkfs-1 &&
	gives_up 2 && test_equal "$promise" "$(state_of 2 accepted_epoch)"
'

test_expect_success 'a damaged member stays out of another ensemble' '
	stop_member 2 && stop_member 3 && rm -r [13]/data/zkfs-1 &&
	touch 1/data/initialize 3/data/initialize &&
	start_member zkfsd 1 3 && launch_member zkfsd 2 && soon_logs 2 "another history"
'

test_expect_success 'a log that is elsewhere is no damage' '
	crash_two && mkdir 1/elsewhere && mv 1/data/zkfs-1/l* 1/elsewhere &&
	: >1/log && launch_member zkfsd 1 && soon_logs 1 "lacks the log.*correct dataLogDir" &&
	stop_member 1 && ! grep "given up" 1/log && mv 1/elsewhere/* 1/data/zkfs-1
'

test_expect_success 'after a power failure, a majority with a torn commit elects a leader' '
	rm 1/data/zkfs-1/last-logged && truncate -s 8000 "$wal" &&
	launch_member zkfsd 1 && soon_logs 1 "incomplete commit" && stop_member 1 && rm 1/log &&
	start_member zkfsd 1 2 && test_grep "incomplete commit.*waits briefly" 1/log &&
	is_filled 1 200 && ! test -e 1/data/zkfs-1/torn-commit &&
	start_member zkfsd 3 && wait_for 30 "tree_is_written 3"
'

test_expect_success 'three damaged members wait, also after a restart and more damage' '
	stop_ensemble &&
	for n in 1 2 3; do spoil $n && touch $n/data/initialize && gives_up $n || return 1; done &&
	soon_says 1 "Damaged: servers 1, 2, 3." && stop_ensemble && rm 1/data/zkfs-1/tree.* &&
	gives_up 1 && launch_member zkfsd 2 && launch_member zkfsd 3 &&
	soon_logs 1 "Damaged: servers 1, 2, 3.*former voters.*not serving. Back them up.*--salvage" &&
	! leader && stop_ensemble
'

test_expect_success 'no command takes their empty stores for data' '
	grep -v ^server 1/zoo.cfg >1/alone.cfg && refuses "has given up" -f 1/alone.cfg &&
	for command in --verify --recover "--backup copy" "--export copy" "--restore 2/data"
	do
		refuses "has given up" $command 1/zoo.cfg || return 1
	done
'

test_expect_success 'the ensemble continues from the salvaged files' '
	"$builddir/zkfsd" --salvage salvaged 1/zoo.cfg &&
	for n in 1 2 3; do "$builddir/zkfsd" --restore salvaged $n/zoo.cfg || return 1; done &&
	start_member zkfsd 1 2 3 && is_filled 3 50
'

test_done
