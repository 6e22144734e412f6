#!/bin/sh
test_description='one write at a time costs no more system calls, thread switches and messages than it needs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

prereq_ATTACH () {
	prereq_ROOT && prereq_STRACE || return 1
	sleep 60 &
	target=$!
	strace -o /dev/null -p "$target" 2>&1 | { read -r attached; kill "$target"; echo "$attached"; } |
	grep -q "Process .* attached" || { echo "no permission to attach to a process"; return 1; }
}

prereq_DIRECT_IO () {
	dd if=/dev/zero of=direct bs=4096 count=1 oflag=direct 2>/dev/null ||
		{ echo "the file system has no O_DIRECT"; return 1; }
}

prereq_OWN_VFS () {
	! grep -qs "using plain SQLite" 1/log || { echo "this SQLite is used without the VFS for appends"; return 1; }
}

# Sanitizers make system calls of their own.
test_skip_file_without ATTACH,DIRECT_IO,OWN_MEMORY

# counted: runs Python from stdin with the names of counts.py, and those of the members.
counted () {
	{ echo 'import sys; from counts import *; from raw import Client; leader, *others = sys.argv[1].split()' && cat; } |
	with_lib timeout 280 "$PYTHON" - "$leader $(all_but "$leader")"
}

# With long ticks, no pause of the machine causes an election.
patient=tickTime=20000

test_expect_success 'three members serve' '
	make_ensemble 3 $patient &&
	start_member zkfsd 1 2 3 &&
	leader=$(leader)
'

test_skip_file_without OWN_VFS

# Each write is logged everywhere before the next begins, so no two share a commit of the log.
# Each limit has half a unit to spare, and counts.py adds an allowance that grows with the time.
# One more call for every write exceeds both, unless the machine needs over 6 ms for a write.
test_expect_success 'a write through a follower is eight messages from the members, and needs no timer of its own' '
	counted <<-\END
	writer = Writer(others[0])
	with at_most(leader, calls=18.5, turns=4.5, timers=0.5, messages=4.5, wakes=2.5), \
	        at_most(others[0], calls=17.5, turns=4.5, timers=0.5, messages=3.5, wakes=2.5), \
	        at_most(others[1], calls=13.5, turns=3.5, timers=0.5, messages=1.5, wakes=2.5):
	    for _ in range(WRITES):
	        writer.write()
	        wait_until_logged([leader] + others, writer.zxid)
	END
'

test_expect_success 'a write to the only voter is one message, and two turns of its loop' '
	stop_ensemble && rm -r 1 2 3 &&
	make_ensemble 1 $patient standaloneEnabled=false &&
	start_member zkfsd 1 &&
	leader=$(leader) &&
	counted <<-\END
	writer = Writer(leader)
	with at_most(leader, calls=11.5, turns=2.5, timers=0.5, messages=1.5, wakes=2.5):
	    for _ in range(WRITES):
	        writer.write()
	END
'

test_done
