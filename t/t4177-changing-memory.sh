#!/bin/sh
test_description='the memory budget follows the limits of the system, also when they change'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"

prereq_IMITATED_CGROUP () {
	grep -q '^0::' /proc/self/cgroup || { echo "no cgroup of version 2"; return 1; }
	unshare --mount true
}
test_skip_file_without ROOT,OWN_MEMORY,IMITATED_CGROUP

# set_limit N FILE MIB|max: changes a file of the imitated cgroup of server N.
set_limit () {
	mkdir -p "$1/cgroup" &&
	if test "$3" = max; then echo max; else echo $(($3 << 20)); fi >"$1/new-limit" &&
	mv "$1/new-limit" "$1/cgroup/$2"
}

# launch_limited N: the server sees that cgroup, and N/meminfo if it exists.
launch_limited () {
	mkdir -p "$1/cgroup" &&
	launch "$1" unshare --mount sh -ec '
		mount --bind "$0/cgroup" /sys/fs/cgroup
		! test -e "$0/meminfo" || mount --bind "$0/meminfo" /proc/meminfo
		exec "$1/zkfsd" -f "$0/zoo.cfg"' "$1" "$builddir"
}

start_limited () {
	launch_limited "$1" && serves "$1"
}

# limit_becomes N MIB
limit_becomes () {
	wait_for 20 "test \$((\$(metric_at $1 tree_memory_limit_bytes) >> 20)) = $2"
}

# add_mib N COUNT
add_mib () {
	greedy "$(cat "$1/port")" <<-END
	client = Session()
	client.call(create(b"/leak"))
	client.do(*[create(b"/leak/n", bytes(1 << 19), 2)] * (2 * $2), (CLOSE, b""))
	END
}

test_expect_success 'writes resume when the limit rises, and stop when it falls' '
	write_zoo_cfg one && set_limit one memory.max 96 && start_limited one &&
	limit_becomes one 48 && cli_at one create /lock && add_mib one 40 && top_up one && is_full one &&
	set_limit one memory.max 256 && limit_becomes one 176 && add_mib one 30 &&
	test_grep "the memory budget has changed from 96 to 256 MiB" one/log &&
	test_equal $((64 << 20)) "$(metric_at one client_memory_limit_bytes)" &&
	set_limit one memory.high 128 && limit_becomes one 64 && is_full one && lock_works one
'

test_expect_success 'a restart after the change gives the tree no allowance' '
	wait_for 20 "grep \"^0 $((128 << 20)) \" one/data/zkfs-1/memory-baseline" &&
	stop_zkfsd one && start_limited one && limit_becomes one 64 && is_full one
'

test_expect_success 'a server that cannot read a limit keeps the last one' '
	rm one/cgroup/memory.high && mkdir one/cgroup/memory.high && set_limit one memory.max 512 &&
	wait_for 20 "grep \"memory limits can.t be read\" one/log" && is_full one &&
	rmdir one/cgroup/memory.high && limit_becomes one 400
'

# The writer's open returns once the server has opened the pipe, whose read then blocks.
test_expect_success 'a stalled read of a limit delays no request' '
	mkfifo one/cgroup/memory.high &&
	(exec 3>one/cgroup/memory.high && add_mib one 1 && cli_at one delete /leak/n0000000000) &&
	stop_zkfsd one
'

test_expect_success 'a tree that was small at the start gets no allowance from a lower limit' '
	rm -r one && write_zoo_cfg one && set_limit one memory.high 160 && start_limited one &&
	add_mib one 70 && stop_zkfsd one && start_limited one && top_up one &&
	wait_for 20 "test -e one/data/zkfs-1/memory-baseline" &&
	set_limit one memory.high 96 && limit_becomes one 48 && stop_zkfsd one
'

test_expect_success "/proc/meminfo has a container's limit, but memoryLimitMb overrides it" '
	rm -r one && write_zoo_cfg one && echo "MemTotal:          98304 kB" >one/meminfo &&
	start_limited one && limit_becomes one 48 && stop_zkfsd one &&
	echo memoryLimitMb=256 >>one/zoo.cfg && start_limited one && add_mib one 110 &&
	limit_becomes one 176 && stop_zkfsd one
'

# Release 1.2.0 ignored memory.high. It wrote two numbers to memory-baseline, at half of its budget.
# The sizes are above the new limit, just below the whole budget, and above that, as with swap.
for mib in 70 90 110
do
	test_expect_success "a tree of $mib MiB from 1.2.0 keeps its creates under memory.high" '
		rm -r one && write_zoo_cfg one && set_limit one memory.max 192 &&
		start_limited one && add_mib one $mib && stop_zkfsd one &&
		rm -f one/data/zkfs-1/memory-baseline &&
		{ test $mib -lt 96 || echo "0 $((192 << 20))" >one/data/zkfs-1/memory-baseline; } &&
		set_limit one memory.high 96 && start_limited one && add_mib one 1 &&
		set_limit one memory.high max && set_limit one memory.max 1024 && limit_becomes one 848 &&
		set_limit one memory.high 96 && set_limit one memory.max 192 &&
		wait_for 20 "grep \"changed from .* to 96 MiB\" one/log" &&
		stop_zkfsd one && start_limited one && add_mib one 1 &&
		top_up one && test "$(tree_mib one)" -le $((mib + 3)) &&
		stop_zkfsd one && start_limited one && is_full one && stop_zkfsd one
	'
done

test_expect_success 'the allowance outlasts a restart after a larger limit' '
	rm -r one && write_zoo_cfg one && start_limited one && add_mib one 70 && stop_zkfsd one &&
	set_limit one memory.high 96 && start_limited one && add_mib one 1 &&
	set_limit one memory.high 1024 &&
	wait_for 20 "grep \" $((1024 << 20)) \" one/data/zkfs-1/memory-baseline" && stop_zkfsd one &&
	set_limit one memory.high 96 && start_limited one && add_mib one 1 && stop_zkfsd one
'

test_expect_success 'a leader hands over when it becomes the only member that is short' '
	make_ensemble 3 "$super_digest" &&
	for n in 1 2 3; do set_limit $n memory.max 96 && launch_limited $n; done &&
	serves 1 && serves 2 && serves 3 && small=$(leader) && add_mib 1 40 && top_up 1 && is_full 1 &&
	test_equal "$small" "$(leader)" &&
	for n in 1 2 3; do test $n = "$small" || set_limit $n memory.max 256; done &&
	wait_for 30 "leader | grep -v $small" && serves "$small" && add_mib "$small" 2 &&
	test_grep "short of memory, so it hands over" "$small/log"
'

test_expect_success 'zkcli handover avoids that member' '
	for round in 1 2 3 4
	do
		wait_for 30 "status_at $small && test \$status = 0" && as_super "$small" handover &&
		test_grep "^Server [^$small] leads" out || return 1
	done
'

# Whether zkcli sees the short term of that member depends on timing.
test_expect_success 'it hands over again whenever it leads' '
	wait_for 30 "status_at $small && test \$status = 0" &&
	{ as_super "$small" handover "$small" || :; } &&
	wait_for 30 "test \$(grep -c \"short of memory, so\" $small/log) = 2" &&
	wait_for 30 "leader | grep -v $small" && serves "$small" && add_mib "$small" 2 &&
	test_equal 2 "$(cat [123]/log | grep -c "short of memory, so")" && same_trees && stop_ensemble
'

test_done
