#!/bin/sh
test_description='restored sequence counters beside other servers, and under ClickHouse'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/revert.sh"
test_with_recent_apache
test_skip_file_without APACHE

# Apache keeps its last 500 transactions in memory, and those of use_numbers are large.
export _JAVA_OPTIONS=-Xmx2g

prereq_CLICKHOUSE () {
	command -v clickhouse-server >/dev/null || { echo "clickhouse-server"; return 1; }
}

on () {
	server_addr=$(address_of "$1")
}

sql () {
	curl -sS --fail-with-body --noproxy '*' --max-time 60 --data-binary "$1" "http://127.0.0.1:$http_port/"
}

start_clickhouse () {
	mkdir -p clickhouse && free_port && http_port=$ret_port && free_port &&
	cat >clickhouse/config.xml <<-END &&
	<yandex>
	<logger><console>1</console><level>information</level></logger>
	<listen_host>127.0.0.1</listen_host><http_port>$http_port</http_port>
	<tcp_port>0</tcp_port>
	<interserver_http_host>127.0.0.1</interserver_http_host>
	<interserver_http_port>$ret_port</interserver_http_port>
	<path>$PWD/clickhouse/</path><mark_cache_size>1000000</mark_cache_size>
	<profiles><default/></profiles><quotas><default/></quotas>
	<users><default><password/><networks><ip>127.0.0.1</ip></networks>
	<profile>default</profile><quota>default</quota></default></users>
	<zookeeper><node><host>127.0.0.1</host><port>$(cat 3/port)</port></node></zookeeper>
	</yandex>
	END
	launch clickhouse clickhouse-server --config-file="$PWD/clickhouse/config.xml" &&
	wait_for 60 'sql "select 1"'
}

# insert TABLE FIRST LAST: one part for each row.
insert () {
	wait_for 60 'test "$(sql "select sum(is_readonly) from system.replicas")" = 0' &&
	for row in $(seq "$2" "$3")
	do
		sql "insert into $1 values ($row)" || return 1
	done
}

# skip_blocks TABLE COUNT: a million numbers would not fit into the deadline of one command.
skip_blocks () {
	for _ in $(seq 10)
	do
		use_numbers "/$1/block_numbers/all" $(($2 / 10)) || return 1
	done
}

test_expect_success 'a follower forwards a raise, and an Apache follower applies it' '
	make_ensemble 3 &&
	launch_member zkfsd 1 && launch_member zkfsd 2 && start_member apache 3 &&
	serves 1 && serves 2 && let_lead 2 && on 1 &&
	cli create /ids && use_numbers /ids 9000 && moment=$(now) && cli delete /ids &&
	cli revert /ids "$moment" &&
	on 3 && next_is /ids 9000 &&
	cli stat /ids >out && test_grep "^cversion = 18001$" out &&
	never_a_mismatch
'

# revert_version PATH [OPTION]: deletes and reverts a new znode with the data version 3.
revert_version () {
	lines "create $1" "set $1 a" "set $1 b" "set $1 c" | cli && moment=$(now) &&
	cli delete "$1" && cli revert "$@" "$moment" 2>err && test_equal c "$(cli get "$1")"
}

test_expect_success 'an Apache follower applies a restored data version' '
	on 1 && revert_version /v1 && on 3 && version_is /v1 3 && never_a_mismatch
'

for skipped in 0 1000000
do
	test_expect_success CLICKHOUSE "ClickHouse loses no row, with block numbers above $skipped" - <<\EOT
	on 1 && start_clickhouse && table=t$skipped &&
	sql "create table $table (n UInt32) engine = ReplicatedMergeTree('/$table', 'one') order by n" &&
	insert $table 1 5 && skip_blocks $table $skipped && insert $table 6 10 &&
	wait_for 60 'sql "optimize table $table final" &&
		test "$(sql "select uniq(_part) from $table")" = 1' &&
	before=$(now) && wait_for 30 "cli deleteall /$table" &&
	cli revert /$table "$before" &&
	stop_server clickhouse && start_clickhouse && insert $table 11 15 &&
	test_equal "$(seq 15)" "$(sql "select n from $table order by n")" &&
	stop_server clickhouse &&
	never_a_mismatch
EOT
done

test_expect_success 'under an Apache leader a small counter comes back, and a large one needs --force' '
	stop_member 3 && start_member apache 3 && let_lead 3 && on 1 &&
	cli create /small && use_numbers /small 1234 && moment=$(now) &&
	cli delete /small && cli deleteall /ids &&
	cli revert /small "$moment" && next_is /small 1234 &&
	test_fails_with "may repeat, because the leader is Apache" cli revert /ids "$moment" &&
	test_status 1 cli stat /ids &&
	cli revert --force /ids "$moment" && next_is /ids 9002 &&
	revert_version /v2 && test_grep "version 3 is not restored, because the leader" err &&
	never_a_mismatch
'

test_done
