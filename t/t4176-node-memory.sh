#!/bin/sh
test_description="a node's server and its mount share one memory limit"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/budget.sh"

parent=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)
prereq_MEMORY_CGROUP () {
	test -w "$parent/cgroup.procs" || { echo "no writable memory cgroup of version 1"; return 1; }
}
test_skip_file_without FUSE,ROOT,OWN_MEMORY,MEMORY_CGROUP

group=$parent/zkfs-node-$$
mib=1048576

# start_node [OPTIONS]: in a group of 192 MiB.
start_node () {
	mkdir -p m "$group" && echo $((192 * mib)) >"$group/memory.limit_in_bytes" &&
	{ TEST_MOUNT=$TEST_WORK/m sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group" \
		"$builddir/zkfs" -f -o "${1:-rw}" one/zoo.cfg "$TEST_WORK/m" >>m.log 2>&1 & } &&
	wait_while_alive $! 60 'is_mounted m && test -e m/.zkfs/status'
}

stop_node () {
	! is_mounted m || umount_zkfs m
	wait_for 20 "! test -e $group || rmdir $group"
}

# tree_limit [OPTIONS]: in MiB, of a node that is started for that.
tree_limit () {
	start_node "$@" >&2 && limit=$(metric_at one tree_memory_limit_bytes) && stop_node >&2 &&
	echo $((limit / mib))
}

test_expect_success 'the mount takes a sixteenth, and the server leaves it what cache= says' - <<\EOT
	test_when_finished stop_node &&
	write_zoo_cfg one &&
	start_node &&
	test_equal $((12 * mib)) "$(status_of m cache_limit)" &&
	stop_node &&
	test_equal 104 "$(tree_limit)" &&
	test_equal 85 "$(tree_limit cache=32m)"
EOT

test_expect_success 'an explicit memoryLimitMb is for the server alone' - <<\EOT
	test_when_finished 'stop_node && sed -i /memoryLimitMb/d one/zoo.cfg' &&
	echo memoryLimitMb=192 >>one/zoo.cfg &&
	test_equal 120 "$(tree_limit cache=32m)"
EOT

# Release 1.2.0 left nothing to the mount, and its memory-baseline has only two numbers.
test_expect_success 'a tree at the limit of 1.2.0 gets one allowance after the upgrade' - <<\EOT
	test_when_finished stop_node &&
	echo memoryLimitMb=192 >>one/zoo.cfg && start_node && mkdir m/leak && top_up one 1 &&
	test_fails_with 'No space' cp /bin/true m/leak/usual &&
	stop_node && sed -i /memoryLimitMb/d one/zoo.cfg &&
	echo "0 $((192 * mib))" >one/data/zkfs-1/memory-baseline &&
	start_node &&
	cp /bin/true m/leak/usual &&
	top_up one 1 && cat m/leak/* >/dev/null &&
	test_equal 'oom_kill 0' "$(grep 'oom_kill ' "$group/memory.oom_control")" &&
	stop_node && start_node &&
	test_fails_with 'No space' cp /bin/sh m/leak/more
EOT

test_done
