#!/bin/sh
test_description='a disk that stands still: whoever leads on it is replaced, and nothing is lost'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without ROOT,LOOP,KAZOO

# disk_for N: member N keeps its data on a disk of its own, which can be frozen.
disk_for () {
	truncate -s 256M "$1/disk" &&
	mkfs.ext4 -q "$1/disk" &&
	mount -o loop "$1/disk" "$1/data" &&
	echo "$1" >"$1/data/myid"
}

# another_leads: than the one on the frozen disk.
another_leads () {
	for another in $(all_but "$frozen")
	do
		test "$(mode_of "$another")" != leader || return 0
	done
	return 1
}

test_expect_success 'three serve, each on its own disk' '
	make_ensemble 3 &&
	disk_for 1 && disk_for 2 && disk_for 3 &&
	start_member zkfsd 1 2 3 &&
	start_load 3
'

test_expect_success 'the disk of the leader stands still: another leads, and writes go on' '
	frozen=$(leader) &&
	test_when_finished "fsfreeze -u $TEST_WORK/$frozen/data" &&
	fsfreeze -f "$frozen/data" &&
	wait_for 30 another_leads &&
	zk_at "$another" create /meanwhile x
'

test_expect_success 'when it goes on, its server follows, and has all of it' '
	serves "$frozen" &&
	wait_for 20 "test \"\$(mode_of $frozen)\" = follower" &&
	zk_at "$frozen" exists /meanwhile &&
	end_load && prove_load &&
	never_a_mismatch
'

test_done
