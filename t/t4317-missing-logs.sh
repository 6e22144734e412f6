#!/bin/sh
test_description='voters that start without their logs neither go on with less, nor forget those logs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/last-writes.sh"

# unplug N, plug N: the disk of its dataLogDir. What is written to the mount point stays hidden.
unplug () {
	mv "$1/txlog" "$1/disk" && mkdir "$1/txlog"
}

plug () {
	rm -r "$1/txlog" && mv "$1/disk" "$1/txlog"
}

crash_after_write () {
	write_at 1 && each kill_member 1 2 3
}

test_expect_success 'three voters without their logs wait, and say why' '
	make_ensemble 3 &&
	for member in $members
	do
		echo "dataLogDir=$PWD/$member/txlog" >>"$member/zoo.cfg" || return 1
	done &&
	start_member zkfsd 1 2 3 &&
	crash_after_write &&
	each unplug 1 2 3 &&
	zkfsd --check 1/zoo.cfg >/dev/null 2>err && test_grep "1/txlog/zkfs-1 lacks the log" err &&
	each boot 1 2 3 &&
	all_wait "Log missing: servers 1, 2, 3\. Mount or correct dataLogDir" 1 2 3 &&
	status_says 2 "Log missing: servers 1, 2, 3"
'

test_expect_success 'they still wait after a stop or a crash' '
	stop_member 1 && each kill_member 2 3 &&
	zkfsd --check 2/zoo.cfg >/dev/null 2>err && test_grep "lacks the log" err &&
	each boot 1 2 3 &&
	all_wait "Log missing: servers 1, 2, 3\." 1 2 3
'

test_expect_success 'no command passes their data off as complete' '
	test_fails_with "lacks the log" zkfsd --backup backup 1/zoo.cfg &&
	each stop_member 1 2 3 &&
	test_fails_with "lacks the log" zkfsd --verify 1/zoo.cfg &&
	test_fails_with "lacks the log" zkfsd --export exported 1/zoo.cfg &&
	test_fails_with "lacks the log" zkfsd --mark-current 1/zoo.cfg &&
	test_fails_with "log-is-lost" zkfsd --recover 1/zoo.cfg
'

test_expect_success 'one log is not enough, but two bring back every write, and heal the third' '
	plug 1 &&
	each boot 1 2 3 &&
	all_wait "Log missing: servers 2, 3\." 1 2 3 &&
	stop_member 2 && plug 2 && boot 2 &&
	have_last 1 2 3 &&
	says 3 "by SNAP"
'

test_expect_success 'that one votes again, and also starts when its outdated log is back' '
	each stop_member 1 3 && boot 3 &&
	wait_for_modes 2 3 && write_at 2 &&
	boot 1 && wait_for_modes 1 2 3 &&
	stop_member 3 && plug 3 && boot 3 &&
	have_last 1 2 3
'

test_expect_success 'voters also wait if dataLogDir is gone from zoo.cfg' '
	crash_after_write &&
	sed -i "s/^dataLogDir/#&/" 1/zoo.cfg 2/zoo.cfg 3/zoo.cfg &&
	each boot 1 2 3 &&
	all_wait "Log missing: servers 1, 2, 3\." 1 2 3 &&
	each stop_member 1 2 3 &&
	sed -i "s/^#dataLogDir/dataLogDir/" 1/zoo.cfg 2/zoo.cfg 3/zoo.cfg &&
	each boot 1 2 3 &&
	have_last 1 2 3
'

take_segments () {
	mkdir "$1/taken" && mv "$1"/txlog/zkfs-1/log.* "$1/taken"
}

return_segments () {
	test -e "$1/txlog/zkfs-1/last-logged" && mv "$1"/taken/* "$1/txlog/zkfs-1"
}

test_expect_success 'or if only the segments were moved away' '
	crash_after_write &&
	each take_segments 1 2 3 &&
	each boot 1 2 3 &&
	all_wait "Log missing: servers 1, 2, 3\." 1 2 3 &&
	each stop_member 1 2 3 &&
	each return_segments 1 2 3 &&
	each boot 1 2 3 &&
	have_last 1 2 3
'

test_expect_success 'after a clean stop, they need no log' '
	write_at 1 &&
	each stop_member 1 2 3 &&
	rm -r 1/txlog 2/txlog 3/txlog &&
	each boot 1 2 3 &&
	have_last 1 2 3
'

give_up_log () {
	: >"$1/data/zkfs-1/log-is-lost"
}

test_expect_success 'with log-is-lost, they go on without them, once' '
	crash_after_write &&
	each unplug 1 2 3 &&
	each boot 1 2 3 &&
	each stop_member 1 2 3 &&
	each give_up_log 1 2 3 &&
	each boot 1 2 3 &&
	wait_for_modes 1 2 3 &&
	cli 1 stat /last &&
	! test -e 1/data/zkfs-1/log-is-lost
'

test_expect_success 'a new member with the only copy of some data refuses to start without its log' '
	each stop_member 1 2 3 &&
	wipe 1 2 3 && rm -r 1/disk &&
	cp 1/zoo.cfg member.cfg && sed -i "/^server\./d" 1/zoo.cfg &&
	start_member zkfsd 1 &&
	write_at 1 &&
	kill_member 1 &&
	cp member.cfg 1/zoo.cfg &&
	unplug 1 &&
	test_fails_with "log-is-lost" zkfsd --check 1/zoo.cfg &&
	test_fails_with "log-is-lost" zkfsd -f 1/zoo.cfg &&
	plug 1 &&
	each boot 1 2 3 &&
	have_last 1 2 3
'

test_done
