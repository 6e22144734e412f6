#!/bin/sh
test_description='who causes the load: zkcli top, the page, and what Prometheus gets'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without KAZOO

prereq_PROMETHEUS () { needs_program prometheus && needs_program promtool; }
shipped=$srcdir/scripts/monitoring

monitoring () { "$PYTHON" "$srcdir/t/lib/monitoring.py" "$@"; }
get () { monitoring get "$(cat "$1/http")" "$2"; }
top () { "$builddir/zkcli" -server "$1" top >top.out; }

# first_row TITLE: the name in the first row of that table of top.out.
first_row () {
	awk -v title="$1" 'is_next { print $5; exit } $0 ~ "B/s  " title { is_next = 1 }' top.out
}

# requests MEMBER PATH READS WRITES: one session does that, and stays until the file "enough" exists.
requests () {
	zk_at "$1" run "$2" "$3" "$4" <<-\END &
		import os
		path, reads, writes = args[0], int(args[1]), int(args[2])
		zk.ensure_path(path)
		for result in [zk.set_async(path, b"x" * 100) for _ in range(writes)]:
		    result.get()
		for result in [zk.get_async(path) for _ in range(reads)]:
		    result.get()
		with open("session" + path.replace("/", "-"), "w") as file:
		    file.write(hex(zk.client_id[0]))
		wait_for(120, lambda: os.path.exists("enough"))
	END
	wait_for 60 "test -s session$(echo "$2" | tr / -)"
}

test_expect_success 'two voters and an observer, of which two export namespaces' - <<\EOT
	observers=3 &&
	make_ensemble 3 enforceQuota=true dataCheck.interval=1s &&
	hosts=$(address_of $members | paste -s -d ,) &&
	for n in $members
	do
		free_port && echo "$ret_port" >"$n/http" &&
		sed -i "s/^admin.enableServer=.*/admin.serverPort=$ret_port/" "$n/zoo.cfg" || return 1
	done &&
	echo jute.maxbuffer=2000000 >>3/zoo.cfg &&
	echo metricsProvider.exportNamespaces=true | tee -a 1/zoo.cfg >>2/zoo.cfg &&
	start_member zkfsd 1 2 3
EOT

test_expect_success 'top adds up all servers, and names the busiest subtree and session' - <<\EOT
	requests 1 /shared/one 300 0 &&
	requests 3 /shared/two 0 300 &&
	requests 2 /single/node 400 50 &&
	top "$hosts" && cat top.out &&
	test_grep "at 3 of 3 listed servers" top.out &&
	test_equal /shared "$(first_row Subtree)" &&
	test_equal 127.0.0.1 "$(first_row Client)" &&
	test_equal "$(cat session-single-node)" "$(first_row Session)"
EOT

test_expect_success 'one server shows only its own clients, in top and on its page' - <<\EOT
	top "$(address_of 2)" &&
	test_equal /single "$(first_row Subtree)" &&
	! sed '/Largest values/,$d' top.out | grep /shared &&
	get 2 /load >page &&
	test_grep ">/single<" page &&
	test_grep "$(cat session-single-node)" page &&
	! sed '/Largest values/,$d' page | grep /shared
EOT

test_expect_success 'a name with markup, control characters or quotes stays text' - <<\EOT
	zk_at 1 run <<-\END &&
		zk.exists("/<b>\"x\\")
		zk.create("/<b>\"x\\")
	END
	top "$(address_of 1)" && test_grep '/<b>"x' top.out &&
	get 1 /load >page && test_grep '/&lt;b&gt;' page && ! grep '<b>"x' page &&
	get 1 /metrics >metrics && grep -F 'write_per_namespace_count{key="<b>\"x\\",} 1.0' metrics
EOT

test_expect_success "namespaces are counted as Apache does, and only where the key is set" - <<\EOT
	zk_at 2 sync / && get 2 /metrics >metrics &&
	grep -Fx 'write_per_namespace_count{key="shared",} 303.0' metrics &&
	grep -Fx 'write_per_namespace_sum{key="single",} 5619.0' metrics &&
	grep -Fx 'read_per_namespace{key="single",quantile="0.5",} 176.0' metrics &&
	get 3 /metrics >metrics &&
	! grep -e per_namespace -e shared metrics
EOT

test_expect_success 'quotas show their limits, their usage and the writes that they refuse' - <<\EOT
	"$builddir/zkcli" -server "$hosts" setquota -N 1 /shared/one &&
	"$builddir/zkcli" -server "$hosts" setquota -n 7 /shared/two &&
	! "$builddir/zkcli" -server "$hosts" create /shared/one/more &&
	get "$(leader)" /metrics >metrics &&
	grep -Fx 'quota_count_limit_per_namespace{key="shared",} 8.0' metrics &&
	grep -Fx 'quota_count_usage_per_namespace{key="shared",} 2.0' metrics &&
	grep -Fx 'quota_bytes_usage_per_namespace{key="shared",} 100.0' metrics &&
	grep -Fx 'quota_exceeded_error_per_namespace{key="shared",} 1.0' metrics
EOT

test_expect_success PROMETHEUS 'promtool accepts the rules, and every panel has data' - <<\EOT
	promtool check rules --lint-fatal "$shipped/alerts.yml" &&
	echo 36 >1/data/backup-due &&
	mkdir prometheus && free_port && prometheus=$ret_port &&
	cat >prometheus/config.yml <<-END &&
		global: {scrape_interval: 500ms, evaluation_interval: 500ms}
		rule_files: ["$shipped/alerts.yml"]
		scrape_configs:
		  - job_name: zkfs
		    static_configs: [targets: [$(sed 's/.*/"127.0.0.1:&",/' [123]/http | tr -d '\n')]]
	END
	launch prometheus prometheus --config.file=prometheus/config.yml \
		--storage.tsdb.path=prometheus/data --web.listen-address="127.0.0.1:$prometheus" &&
	wait_for 60 'monitoring dashboard "$prometheus" "$shipped/dashboard.json"' &&
	wait_for 30 'monitoring alerts "$prometheus" | grep ZkfsMemberWarning' &&
	test_equal zkfs_certificate_expiry_timestamp_seconds \
		"$(monitoring unknown "$prometheus" "$shipped/alerts.yml")" &&
	wait_for 20 'monitoring alerts "$prometheus" >alerts && ! grep -v -e Disk -e MemberWarning alerts'
EOT

test_expect_success PROMETHEUS 'a leader whose voters do not keep up raises an alert' - <<\EOT
	cat >stalled.yml <<-END &&
		rule_files: ["$shipped/alerts.yml"]
		tests:
		  - interval: 1m
		    input_series:
		      - {series: 'zkfs_has_leader{job="zkfs"}', values: 1+0x5}
		      - {series: 'zkfs_ensemble_grade{job="zkfs",grade="not_serving"}', values: 1+0x5}
		    promql_expr_test:
		      - expr: count(ALERTS{alertname="ZkfsEnsembleNotServing",alertstate="firing"})
		        eval_time: 3m
		        exp_samples: [{labels: '{}', value: 1}]
	END
	promtool test rules stalled.yml
EOT

test_expect_success PROMETHEUS 'damage, a repair and an overdue data check raise alerts' - <<\EOT
	cat >damage.yml <<-END &&
		rule_files: ["$shipped/alerts.yml"]
		tests:
		  - interval: 1m
		    input_series:
		      - {series: 'zkfs_data_damaged{instance="damaged"}', values: 1x1500}
		      - {series: 'zkfs_data_repairs{instance="repaired"}', values: 0x100 1x1400}
		      - {series: 'zkfs_data_repairs{instance="long ago"}', values: 0x10 1x1490}
		      - {series: 'zkfs_data_check_interval_seconds{instance="never"}', values: 86400x1500}
		      - {series: 'zkfs_data_check_interval_seconds{instance="off"}', values: 0x1500}
		      - {series: 'zkfs_data_check_interval_seconds{instance="fine"}', values: 86400x1500}
		      - {series: 'zkfs_data_check_age_seconds{instance="fine"}', values: 0+60x1500}
		    promql_expr_test:
		      - expr: count by (instance) (ALERTS{alertname=~"ZkfsData.*",alertstate="firing"})
		        eval_time: 1490m
		        exp_samples: [$(printf "{labels: '{instance=\"%s\"}', value: 1}," damaged repaired never)]
	END
	promtool test rules damage.yml
EOT

test_expect_success PROMETHEUS 'an overdue backup raises an alert' - <<\EOT
	cat >backup.yml <<-END &&
		rule_files: ["$srcdir/scripts/monitoring/alerts.yml"]
		tests:
		  - interval: 1m
		    input_series:
		      - {series: 'zkfs_backup_due_timestamp_seconds{instance="late"}', values: 60x130}
		      - {series: 'zkfs_backup_due_timestamp_seconds{instance="caught up"}', values: 60x60 99999x70}
		    promql_expr_test:
		      - expr: count by (instance) (ALERTS{alertname="ZkfsBackupOverdue",alertstate="firing"})
		        eval_time: 125m
		        exp_samples: [{labels: '{instance="late"}', value: 1}]
	END
	promtool test rules backup.yml
EOT

# history_series JOB INSTANCE SPAN GAP TRUNCATED: an hour of metrics, with a retention of one day.
history_series () {
	for metric in "span_seconds $3" "gap_seconds $4x60" "truncated $5x60" "retain_seconds 86400x60"
	do
		echo "      - series: 'zkfs_history_${metric%% *}{job=\"$1\",instance=\"$2\"}'"
		echo "        values: ${metric#* }"
	done
}

test_expect_success PROMETHEUS 'a short history raises an alert, unless the ensemble is young' - <<\EOT
	cat >history.yml <<-END &&
		rule_files: ["$shipped/alerts.yml"]
		tests:
		  - interval: 1m
		    input_series:
		$(history_series a young 0+60x60 0 0)
		$(history_series b whole 86400x60 0 0)
		$(history_series b enough 40000x60 0 1)
		$(history_series b replaced 0+60x60 0 0)
		$(history_series b gap 86400x60 80000 0)
		$(history_series c full 600x60 0 1)
		$(history_series d restored "86400x5 0+60x55" 0 0)
		    promql_expr_test:
		      - expr: count by (instance) (ALERTS{alertname="ZkfsHistoryShort",alertstate="firing"})
		        eval_time: 30m
		        exp_samples: [$(printf "{labels: '{instance=\"%s\"}', value: 1}," replaced gap full restored)]
	END
	promtool test rules history.yml
EOT

test_expect_success 'top needs read and admin on the root, and uses the login at every server' - <<\EOT
	printf '%s\n' 'addauth digest ops:secret' 'setAcl / world:anyone:cdrw,auth::cdrwa' top |
		"$builddir/zkcli" -server "$hosts" >top.out &&
	test_grep "at 3 of 3 listed servers" top.out &&
	test_fails_with "read and admin" top "$hosts" &&
	! grep /shared top.out &&
	printf '%s\n' 'addauth digest ops:secret' 'setAcl / world:anyone:cdrwa' |
		"$builddir/zkcli" -server "$hosts"
EOT

test_expect_success 'top names a server that is down, and shows the others' - <<\EOT
	>enough &&
	kill_member 3 &&
	test_fails_with "$(address_of 3) is not counted" top "$hosts" &&
	test_grep "at 2 of 3 listed servers" top.out
EOT

test_expect_success PROMETHEUS 'the alerts report a lost quorum' - <<\EOT
	kill_member 2 &&
	wait_for 30 'monitoring alerts "$prometheus" >alerts && grep ZkfsEnsembleNotServing alerts' &&
	test_grep ZkfsServerDown alerts &&
	test_grep ZkfsServerHasNoLeader alerts
EOT

test_expect_success APACHE "top says that Apache's server does not count" - <<\EOT
	write_zoo_cfg java && start_apache java &&
	test_fails_with "does not count its load" top "127.0.0.1:$(cat java/port)"
EOT

test_done
