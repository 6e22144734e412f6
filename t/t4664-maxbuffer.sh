#!/bin/sh
test_description='jute.maxbuffer limits clients, and never keeps a member out'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
test_skip_file_without KAZOO

all_are_in_sync () {
	wait_for 60 "status_at 1 && test \$status = 0"
}

# restart_with N SIZE
restart_with () {
	stop_member "$1" &&
	sed -i /^jute.maxbuffer/d "$1/zoo.cfg" &&
	echo "jute.maxbuffer=$2" >>"$1/zoo.cfg" &&
	start_member zkfsd "$1" &&
	all_are_in_sync
}

# write N PATH MEGABYTES: prints the result.
write () {
	server_addr=$(address_of "$1") &&
	zk run "$2" "$3" <<-\END
	from kazoo.exceptions import BadArgumentsError
	try:
	    zk.create(args[0], bytes(int(args[1]) * 1000000))
	    print("written")
	except BadArgumentsError:
	    print("refused")
	END
}

test_expect_success 'a leader with a smaller limit refuses the write, and keeps the follower' '
	make_watched 3 commitLogCount=1 maxSessionTimeout=60000 &&
	start_member zkfsd 1 2 3 &&
	restart_with 1 10000000 &&
	hand_over 2 &&
	test "$(write 1 /early 5)" = refused
'

test_expect_success 'the limit is raised by a rolling restart while large values are written' '
	for n in 1 2 3
	do
		restart_with $n 10000000 && hand_over $n &&
		test "$(write $n /raised$n 5)" = written &&
		same_trees || return 1
	done
'

test_expect_success 'and lowered again' '
	for n in 1 2 3
	do
		test "$(write 3 /lowered$n 5)" = written &&
		restart_with $n 1048575 || return 1
	done &&
	same_trees
'

test_expect_success '--check and the start warn about the stored values' '
	warning="above jute.maxbuffer=1048575: 6; the largest has 5000000 bytes, at /" &&
	test_grep "$warning" 3/log &&
	stop_member 3 &&
	"$builddir/zkfsd" --check 3/zoo.cfg 2>err &&
	test_grep "$warning" err
'

test_expect_success 'a new disk gets them by a snapshot' '
	rm -r 3/data/zkfs-1 &&
	: >3/log &&
	wait_for 60 "as_super 1 sync /" &&
	wait_for 60 "tree_is_written \$(leader)" &&
	start_member zkfsd 3 &&
	test_grep "by SNAP" 3/log &&
	all_are_in_sync &&
	same_trees
'

test_expect_success 'the largest setting does not let a client exceed what the log can store' '
	restart_with 1 1073741824 &&
	hand_over 1 &&
	test "$(write 1 /huge 68)" = refused &&
	all_are_in_sync
'

test_done
