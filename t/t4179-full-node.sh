#!/bin/sh
test_description='a node whose tree is at its limit survives its daily work in 256 MiB'
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"
. "$srcdir/t/lib/damage.sh"

parent=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
prereq_MEMORY_CGROUP () {
	test -w "$parent/cgroup.procs" || { echo "no writable memory cgroup of version 1"; return 1; }
}
prereq_CURL () { needs_program curl; }
test_skip_file_without FUSE,ROOT,OWN_MEMORY,MEMORY_CGROUP,CURL

group=$parent/zkfs-full-node-$$
export PATH="$builddir:$PATH" ZKFS_BACKUP_CONFIG=one/zoo.cfg ZKFS_BACKUP_DIR="$TEST_WORK/backups"

join_group='echo $$ >"$0/cgroup.procs" && exec "$@"'

in_group () {
	sh -c "$join_group" "$group" "$@"
}

start_node () {
	rm -rf one backups && write_zoo_cfg one dataCheck.interval=100ms "$super_digest" &&
	free_port && http=$ret_port && echo "$http" >one/http_port &&
	sed -i "s/^admin.enableServer=false/admin.serverPort=$http/" one/zoo.cfg &&
	printf '%s\n' admin.serverAddress=127.0.0.1 admin.rateLimiterIntervalInMS=0 >>one/zoo.cfg &&
	mkdir -p m "$group" && echo $((256 << 20)) >"$group/memory.limit_in_bytes" &&
	echo 0 >"$group/memory.swappiness" &&
	launch one sh -c "$join_group" "$group" \
		env TEST_MOUNT="$TEST_WORK/m" zkfs -f one/zoo.cfg "$TEST_WORK/m" &&
	wait_while_alive "$(cat one/pid)" 60 'is_mounted m && test -e m/.zkfs/status'
}

stop_node () {
	! is_mounted m || umount_zkfs m
	wait_for 60 "! test -e $group || rmdir $group"
}

# fill_with SIZE: creates directories of values of that size, and then takes the remaining memory.
fill_with () {
	mkdir m/leak &&
	greedy "$(cat one/port)" <<-END &&
	client = Session()
	for n in range(100000):
	    parts = [create(b"/d%d/%d" % (n, at), bytes($1)) for at in range(1000000 // ($1 + 1000))]
	    client.ask(multi([create(b"/d%d" % n)] + parts))
	    if not client.frame().startswith(multi_header(1, False, 0)[:4], 16):
	        break
	client.do((CLOSE, b""))
	END
	top_up one 1 && is_full one
}

# The data check runs all the time. Backups and snapshots repeat until the listing has ended.
do_all_at_once () {
	rm -f listed
	{ in_group ls -lR m >listing; echo $? >listed; } &
	repeat_until_listed in_group "$srcdir/scripts/zkfs-backup" &
	backup_pid=$!
	repeat_until_listed get_snapshot
	snapshot_status=$?
	wait $backup_pid && test_equal 0 $snapshot_status && test_equal 0 "$(cat listed)"
}

repeat_until_listed () {
	while "$@"
	do
		! test -s listed || return 0
	done
	return 1
}

get_snapshot () {
	curl -fsS --noproxy '*' -m 200 -H 'Authorization: digest super:test' -o snapshot \
		"http://127.0.0.1:$http/commands/snapshot"
}

for size in 0 2000 900000
do
	test_expect_success "with values of $size bytes" - <<-\EOT
		test_when_finished stop_node &&
		start_node && fill_with $size &&
		count=$(znode_count_at one) && echo "$count znodes in $(tree_mib one) MiB" &&
		do_all_at_once &&
		passes_again one &&
		test_equal 'oom_kill 0' "$(grep 'oom_kill ' "$group/memory.oom_control")" &&
		test_grep " $count 0x" backups/latest/zkfs-backup.record &&
		test "$(wc -l <listing)" -ge $((count - 4)) &&
		zkfsd --verify snapshot >out && test_grep ": $count znodes" out
	EOT
done

test_done
