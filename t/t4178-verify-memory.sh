#!/bin/sh
test_description='--verify and --backup need much less memory than the tree'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"
test_skip_file_without OWN_MEMORY

# lean ARGUMENT...: zkfsd succeeds with at most 32 MiB of resident memory, and writes to out.
lean () {
	"$PYTHON" - "$builddir/zkfsd" "$@" <<-\END
	import resource, subprocess, sys
	subprocess.run(sys.argv[1:], stdout=open("out", "w"), check=True)
	peak_kib = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss
	print(*sys.argv[2:], "took", peak_kib >> 10, "MiB")
	assert peak_kib <= 32 << 10
	END
}

# start_anew LINE...
start_anew () {
	rm -rf one copy && start_zkfsd one "$@"
}

# is_verified_leanly [COMMAND]: kills the server, runs COMMAND, and backs up and verifies the files.
is_verified_leanly () {
	count=$(znode_count_at one) &&
	echo "the tree takes $(tree_mib one) MiB" &&
	kill_member one && "${1:-true}" &&
	lean --backup copy one/zoo.cfg &&
	for source in copy one/data one/zoo.cfg
	do
		lean --verify $source && test_grep ": $count znodes" out || return 1
	done
}

for kind in znodes values acls
do
	test_expect_success "a tree that is full of $kind" '
		start_anew memoryLimitMb=160 && leak one $kind && is_verified_leanly
	'
done

test_expect_success 'a tree with many ephemerals' - <<\EOT
	start_anew memoryLimitMb=160 maxSessionTimeout=600000 &&
	greedy "$(cat one/port)" <<-\END &&
	for session in range(200):
	    Session(timeout_ms=600000).do(multi([create(b"/e", b"", 3)] * 1000))
	END
	test_equal 200000 "$(metric_at one ephemerals_count)" &&
	is_verified_leanly
EOT

start_and_save_tree () {
	start_anew memoryLimitMb=512 && stop_zkfsd one &&
	rm -rf saved && mkdir saved && cp one/data/zkfs-1/tree.* saved && start_zkfsd one
}

# The writes fit into one segment, so the log still has all of them.
put_tree_back () {
	rm one/data/zkfs-1/tree.* && cp saved/* one/data/zkfs-1
}

test_expect_success 'a log with many small writes' - <<\EOT
	start_and_save_tree &&
	greedy "$(cat one/port)" <<-\END &&
	client = Session()
	for first in range(0, 100000, 1000):
	    paths = [b"/%d%s" % (n, end) for n in range(first, first + 1000) for end in (b"", b"/x")]
	    client.do(multi(create(path) for path in paths))
	END
	is_verified_leanly put_tree_back
EOT

test_expect_success 'a log with large writes' - <<\EOT
	start_and_save_tree &&
	greedy "$(cat one/port)" <<-\END &&
	Session().do(*(create(b"/%d" % n, bytes(MB)) for n in range(50)))
	END
	is_verified_leanly put_tree_back
EOT

# yields ARGUMENT...: zkfsd waits for a FIFO, and the kernel would kill it first.
yields () {
	"$builddir/zkfsd" "$@" 1<>unread &
	yielding=$!
	wait_for 10 "grep -x 1000 /proc/$yielding/oom_score_adj" &&
	kill $yielding && ! wait $yielding
}

test_expect_success 'the kernel kills them before a server' '
	mkfifo fifo.cfg unread && yields --verify fifo.cfg && yields --backup never fifo.cfg &&
	yields --dump / one/data
'

test_done
