#!/bin/sh
test_description='seeded damage to real stores, and a check without pause that raises no false alarm'
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/damage.sh"
test_skip_file_without SQLITE3,KAZOO

: "${DAMAGE_TRIALS:=20}" "${DAMAGE_SEED:=1}" "${DAMAGE_QUIET_S:=10}"
seeds=$(seq "$DAMAGE_SEED" $((DAMAGE_SEED + DAMAGE_TRIALS - 1)))

# check_agrees_with_start: for the server "trial".
check_agrees_with_start () {
	if "$builddir/zkfsd" --check trial/zoo.cfg >/dev/null
	then
		start_zkfsd trial && kill_member trial
	else
		test $? = 2 && test_status 2 timeout 20 "$builddir/zkfsd" -f trial/zoo.cfg
	fi
}

test_expect_success '--check agrees with a start' - <<\EOT
	start_zkfsd stopped && fill stopped 500 && stop_zkfsd stopped && checkpoint stopped &&
	start_zkfsd stopped && is_filled stopped 1 && stop_zkfsd stopped &&
	start_zkfsd crashed && fill crashed 500 && wait_for 30 "tree_is_written crashed" &&
	is_filled crashed 1 && kill_member crashed &&
	write_zoo_cfg trial &&
	for seed in $seeds
	do
		for source in stopped crashed
		do
			rm -rf trial/data trial/log && cp -a $source/data trial &&
			damage any "$seed" $(databases_of trial) &&
			check_agrees_with_start || return 1
		done
	done
EOT

# The other programs may find a database locked, or a segment gone.
disturb () {
	rm -rf backup && "$builddir/zkfsd" --backup backup "$1/zoo.cfg" &&
	for db in $(databases_of "$1" | grep 'db$')
	do
		sqlite3 "file:$db?mode=rw" 'pragma quick_check; pragma wal_checkpoint(truncate)' || :
	done
}

test_expect_success 'load, backups and the sqlite3 shell raise no alarm' - <<\EOT
	observers=4 && make_ensemble 4 dataCheck.interval=1ms && start_member zkfsd $members &&
	fill 1 500 && start_load 8 &&
	end=$(($(date +%s) + DAMAGE_QUIET_S)) && round=0 &&
	while test "$(date +%s)" -lt $end
	do
		round=$((round + 1)) && disturb $((round % 4 + 1)) >>disturbed || return 1
	done &&
	grep -qx ok disturbed &&
	for n in $members; do passes_again "$n" || return 1; done &&
	! grep "check has failed" [1-4]/log
EOT

test_expect_success 'every role repairs its files under load, and loses no write in a crash' - <<\EOT
	for n in $members
	do
		rm "$n"/data/zkfs-1/tree.*.db "$n/data/zkfs-1/state.db-wal" || return 1
	done &&
	for n in $members; do soon_logs "$n" "was repaired" || return 1; done &&
	for n in $members; do kill_member "$n" || return 1; done &&
	sed -i 's/=1ms$/=50ms/' [1-4]/zoo.cfg &&
	start_member zkfsd $members && end_load && prove_load
EOT

test_expect_success 'a member without a quorum repairs its files' '
	kill_member 2 && kill_member 3 && wait_for 30 "test -z \"\$(mode_of 1)\"" &&
	rm 1/data/zkfs-1/tree.*.db && passes_again 1 && kill_member 1 &&
	start_member zkfsd 1 2 3 && serves 4 && prove_load
'

# A failed write ends a server, so the member is idle until it has checked its files. Even then
# it may checkpoint state.db, so that WAL is left to the unit tests.
test_expect_success 'whatever a running member has checked, it can start from' - <<\EOT
	observers= && stop_ensemble && rm -r $members &&
	make_ensemble 3 dataCheck.interval=50ms && start_member zkfsd 1 2 3 && fill 1 500 &&
	for seed in $seeds
	do
		n=$((seed % 3 + 1)) && serves $n && is_filled $n 1 &&
		wait_for 30 "tree_is_written $n" && passes_again $n && zxid=$(zxid_of $n) &&
		damage any "$seed" $(databases_of $n | grep -v state.db-wal) &&
		passes_again $n && kill_member $n &&
		"$builddir/zkfsd" --verify $n/zoo.cfg >out && test_grep "up to zxid $zxid$" out &&
		start_member zkfsd $n && is_filled $n 500 || return 1
	done &&
	same_trees && grep -c "was repaired" [1-3]/log
EOT

test_done
