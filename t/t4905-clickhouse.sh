#!/bin/sh
test_description='ClickHouse gets the same results with the extensions of Keeper, in fewer requests'
: "${TEST_TIMEOUT:=1200}"

# The test has only loopback, so that the S3 library of ClickHouse can reach nothing but the mock.
if test -n "${TEST_INNER-}" && test -z "${TEST_OWN_NETWORK-}" && unshare -n true 2>/dev/null
then
	TEST_OWN_NETWORK=1 exec unshare -n sh "$0"
fi
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

prereq_CHDB () {
	"${CHDB_PYTHON:-false}" -c 'from importlib.metadata import version; version("chdb-core")' 2>/dev/null ||
		{ echo "CHDB_PYTHON does not name a Python that has chdb-core"; return 1; }
}
prereq_CHDB_LTS () {
	"${CHDB_LTS_PYTHON:-false}" -c 'from importlib.metadata import version; version("chdb")' 2>/dev/null ||
		{ echo "CHDB_LTS_PYTHON does not name a Python that has chdb"; return 1; }
}
test_skip_file_without CHDB,KAZOO,NETNS

python=$CHDB_PYTHON
workloads='map ordered unordered serial replicated'

# run NAME WORKLOAD MEMBER [OPTION...]: ClickHouse connects to that member first. The directory
# NAME.WORKLOAD gets the files results, requests, tree and log.
# shellcheck disable=SC2046 # one word a member
run () (
	directory=$1.$2 workload=$2 &&
	servers=$(address_of "$3" $(all_but "$3")) &&
	shift 3 &&
	mkdir "$directory" &&
	env -i -C "$directory" TEST_STATE="$TEST_STATE" HOME="$PWD" timeout 240 \
		"$python" -B "$srcdir/t/lib/clickhouse.py" "$workload" $servers "$@" \
		>"$directory/results" 2>"$directory/log" &&
	test -s "$directory/results" &&
	take_tree >"$directory/tree"
)

# run_with_kill ROLE WORKLOAD OPCODES: ClickHouse connects to a member in that role. The leader is
# killed at the middle one of the requests that had those opcodes in the run "on".
run_with_kill () {
	kill_at=$(grep ^request "on.$2/requests" |
		awk "/ ($3)\$/ { at[n++] = NR } END { print at[int(n / 2)] }") &&
	victim=$(leader) &&
	victim_pid=$(cat "$victim/pid") &&
	test_when_finished "alive $victim_pid || start_member zkfsd $victim" &&
	run "$1" "$2" "$(member_in "$1")" --kill "$victim_pid" "$kill_at" &&
	! alive "$victim_pid"
}

# take_tree: prints the znodes that ClickHouse has left, and removes them.
take_tree () {
	wait_for 30 'tree_at=$(leader)' &&
	zk_at "$tree_at" run <<-\END
	def show(path):
	    print(path, zk.get(path)[0])
	    for name in sorted(zk.get_children(path)):
	        show(path + "/" + name)
	show("/clickhouse")
	zk.delete("/clickhouse", recursive=True)
	END
}

# same_as_off NAME WORKLOAD
same_as_off () {
	test_cmp "off.$2/results" "$1.$2/results" &&
	test_cmp "off.$2/tree" "$1.$2/tree"
}

# requests DIRECTORY...: how many ClickHouse sent in those runs.
requests () {
	for directory
	do
		cat "$directory/requests"
	done | grep -c ^request
}

test_expect_success 'the workloads run with the extensions off' '
	ip link set lo up &&
	make_ensemble 3 disabledKeeperFeatures=all &&
	start_member zkfsd 1 2 3 &&
	for workload in $workloads
	do
		run off $workload "$(a_follower)" || return
	done
'

test_expect_success 'they give the same results with the extensions on' '
	stop_ensemble &&
	sed -i /^disabledKeeperFeatures/d [123]/zoo.cfg &&
	start_member zkfsd 1 2 3 &&
	for workload in $workloads
	do
		run on $workload "$(a_follower)" && same_as_off on $workload || return
	done
'

test_expect_success 'ClickHouse sends at most half as many requests in all' '
	test $((2 * $(requests on.*))) -le "$(requests off.*)"
'
for workload in $workloads
do
	echo "# $workload: $(requests "on.$workload") requests instead of $(requests "off.$workload")"
done

test_expect_success 'use_xid_64 connects and gives the same results' '
	for workload in $workloads
	do
		run xid $workload "$(a_follower)" --settings "<use_xid_64>true</use_xid_64>" &&
		test_equal "connect 11" "$(grep ^connect xid.$workload/requests)" &&
		same_as_off xid $workload || return
	done
'

for workload in $workloads
do
	test_expect_success "$workload: the client of a follower does not notice a kill of the leader" '
		run_with_kill follower $workload "5|14|503" &&
		test_equal 1 "$(grep -c ^connect follower.$workload/requests)" &&
		same_as_off follower $workload
	'

	# ClickHouse never resumes a session, so it cannot learn the outcome of a write to a server
	# that died. The results are only comparable if the kill interrupts a read.
	test_expect_success "$workload: the client of a killed leader gets the same results elsewhere" '
		run_with_kill leader $workload "4|22" &&
		test "$(grep -c ^connect leader.$workload/requests)" -gt 1 &&
		same_as_off leader $workload
	'
done

# test_sizes PREREQUISITE: it also names the runs.
test_sizes () {
	client=$1

	test_expect_success "$client" "$client: an oversized insert fails by itself, and the session lives" - <<-\EOF
		run $client oversized "$(a_follower)" &&
		test_grep "Bad arguments.*KEEPER_EXCEPTION" $client.oversized/log &&
		grep limit=write_size ?/log &&
		printf '%s\n' '1,"before"' '3,"after"' | test_cmp - $client.oversized/results &&
		test_equal "connect 0" "$(grep ^connect $client.oversized/requests)"
	EOF

	test_expect_success "$client" "$client: a KeeperMap with 66,000 long keys is scanned" '
		run $client large_map "$(a_follower)" &&
		test_equal 66000 "$(cat $client.large_map/results)"
	'

	test_expect_success "$client" "$client: an S3Queue with 30,000 records is dropped and made again" '
		run $client large_queue "$(a_follower)" &&
		cat off.unordered/results off.unordered/results | test_cmp - $client.large_queue/results
	'
}

test_sizes CHDB
python=${CHDB_LTS_PYTHON-}
test_sizes CHDB_LTS

test_expect_success CHDB_LTS 'the LTS release gives the same results as the current one' '
	for workload in $workloads
	do
		run lts $workload "$(a_follower)" &&
		test_cmp off.$workload/results lts.$workload/results || return
	done
'

test_expect_success 'a copy of the flags of Keeper does not break a KeeperMap' '
	python=$CHDB_PYTHON &&
	zk_at "$(leader)" run <<-\END &&
	zk.create("/keeper/feature_flags", b"\xff\x72", makepath=True)
	END
	run copy map "$(a_follower)" &&
	same_as_off copy map
'

test_expect_success 'the members end with equal trees' '
	same_trees &&
	never_a_mismatch
'

test_done
