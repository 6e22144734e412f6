#!/bin/sh
test_description="a node's server and its mount share one memory limit"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/budget.sh"
. "$srcdir/t/lib/releases.sh"

parent=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
prereq_MEMORY_CGROUP () {
	test -w "$parent/cgroup.procs" || { echo "no writable memory cgroup of version 1"; return 1; }
}
test_skip_file_without FUSE,ROOT,OWN_MEMORY,MEMORY_CGROUP
use_release 1.2.0

group=$parent/zkfs-node-$$
mib=1048576

# start_node DIRECTORY [OPTIONS]: with the programs in DIRECTORY, in a group of 192 MiB.
start_node () {
	mkdir -p m "$group" && echo $((192 * mib)) >"$group/memory.limit_in_bytes" &&
	{ TEST_MOUNT=$TEST_WORK/m sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group" \
		"$1/zkfs" -f -o "${2:-rw}" one/zoo.cfg "$TEST_WORK/m" >>m.log 2>&1 & } &&
	wait_while_alive $! 60 'is_mounted m && test -e m/.zkfs/status'
}

stop_node () {
	! is_mounted m || umount_zkfs m
	wait_for 20 "! test -e $group || rmdir $group"
}

# tree_limit DIRECTORY [OPTIONS]: in MiB, of a node that is started for that.
tree_limit () {
	start_node "$@" >&2 && limit=$(metric_at one tree_memory_limit_bytes) && stop_node >&2 &&
	echo $((limit / mib))
}

test_expect_success 'the mount takes a sixteenth, and the server leaves it what cache= says' - <<\EOT
	test_when_finished stop_node &&
	write_zoo_cfg one &&
	start_node "$builddir" &&
	test_equal $((12 * mib)) "$(status_of m cache_limit)" &&
	stop_node &&
	test_equal 104 "$(tree_limit "$builddir")" &&
	test_equal 85 "$(tree_limit "$builddir" cache=32m)"
EOT

test_expect_success 'an explicit memoryLimitMb is for the server alone' - <<\EOT
	test_when_finished 'stop_node && sed -i /memoryLimitMb/d one/zoo.cfg' &&
	echo memoryLimitMb=192 >>one/zoo.cfg &&
	test_equal 120 "$(tree_limit "$builddir" cache=32m)"
EOT

test_expect_success RELEASED 'a tree at the limit of 1.2.0 gets one allowance after the upgrade' - <<\EOT
	test_when_finished stop_node &&
	start_node "$release_dir" && mkdir m/leak && top_up one 1 &&
	test_fails_with 'No space' cp /bin/true m/leak/usual &&
	stop_node && start_node "$builddir" &&
	cp /bin/true m/leak/usual &&
	top_up one 1 && cat m/leak/* >/dev/null &&
	test_equal 'oom_kill 0' "$(grep 'oom_kill ' "$group/memory.oom_control")" &&
	stop_node && start_node "$builddir" &&
	test_fails_with 'No space' cp /bin/sh m/leak/more
EOT

test_done
