#!/bin/sh
test_description='an old copy of a member elects no leader, and members that have moved keep every write'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/last-writes.sh"
test_skip_file_without BIRTH_TIME

moved='Copied or moved, without a vote'

# move N: its directory goes to a new disk, as with mv(1).
move () {
	cp -a "$1/data" "$1/new" && rm -r "$1/data" && mv "$1/new" "$1/data"
}

# old_copy_waits COMMAND: 1 and 3 write while 2 is down. Then COMMAND gives 3 older data.
old_copy_waits () {
	stop_member 2 &&
	wait_for_modes 1 3 &&
	write_at 1 &&
	stop_member 1 && stop_member 3 "${2:-TERM}" &&
	eval "$1" &&
	each boot 2 3 &&
	all_wait "$moved: server 3\." 2 3 &&
	boot 1 &&
	have_last 1 2 3
}

copy_stopped () {
	stop_member 3 && rm -rf copy && cp "$1" 3/data copy && boot 3 && wait_for_modes 1 2 3
}

test_expect_success 'an old copy and a member that lags wait for the third' '
	observers=4 &&
	make_ensemble 4 &&
	start_member zkfsd 1 2 3 4 &&
	write_at 1 &&
	copy_stopped -r &&
	old_copy_waits "rm -r 3/data && cp -r copy 3/data" &&
	says 3 "3/data was copied or moved.*zkfsd --mark-current .*3/zoo.cfg"
'

test_expect_success 'after it has synchronized, it votes again' '
	each stop_member 1 2 3 &&
	each boot 2 3 &&
	have_last 2 3 &&
	! says 3 "copied or moved" &&
	boot 1 && wait_for_modes 1 2 3
'

test_expect_success 'a copy also waits if it is written over the existing files' '
	copy_stopped -a &&
	old_copy_waits "rm 3/data/zkfs-1/log.* 3/data/zkfs-1/history.* && cp -r copy/. 3/data"
'

test_expect_success 'so does a copy that has no record of its birth time' '
	copy_stopped -a &&
	rm copy/zkfs-1/birth-time &&
	old_copy_waits "rm -r 3/data && mv copy 3/data"
'

test_expect_success 'after a crash, a copied last-logged shows a copy by itself' '
	write_at 3 &&
	kill -s STOP "$(cat 3/pid)" && cp -a 3/data copy && kill -s CONT "$(cat 3/pid)" &&
	old_copy_waits "cp -r --remove-destination copy/zkfs-1/last-logged 3/data/zkfs-1" KILL
'

test_expect_success 'a renamed directory with a new mode is no copy' '
	each stop_member 1 2 3 &&
	mv 3/data 3/renamed && chmod -R g+r 3/renamed && mv 3/renamed 3/data &&
	zkfsd --check 3/zoo.cfg >/dev/null 2>err && ! grep copied err &&
	each boot 2 3 &&
	have_last 2 3 &&
	boot 1 && wait_for_modes 1 2 3
'

test_expect_success 'a copy that hears nobody may be a clone, and its status names no command' '
	each stop_member 1 2 3 && move 3 && boot 3 &&
	all_wait "$moved: server 3\..*no other server has this ID" 3 &&
	! grep "zab:.*mark-current" 3/log &&
	each boot 1 2 && have_last 1 2 3
'

test_expect_success 'one moved member needs no snapshot, and --check announces its wait' '
	stop_member 3 && move 3 &&
	zkfsd --check 3/zoo.cfg >/dev/null 2>err && test_grep "was copied or moved" err &&
	wait_for_modes 1 2 && write_at 1 &&
	boot 3 &&
	have_last 1 2 3 &&
	! says 3 "by SNAP"
'

test_expect_success 'it does get one if its tree is marked as wrong' '
	stop_member 3 && move 3 && touch 3/data/tree-is-wrong &&
	boot 3 &&
	have_last 1 2 3 &&
	says 3 "by SNAP"
'

test_expect_success 'three moved members serve once all run, and keep their observer' '
	stop_member 3 && wait_for_modes 1 2 && write_at 1 &&
	each kill_member 1 2 &&
	each move 1 2 3 &&
	each boot 2 3 &&
	all_wait "$moved: servers 2, 3\. Not answering: server 1" 2 3 &&
	boot 1 &&
	have_last 1 2 3 4 &&
	! says 4 "another history"
'

test_expect_success 'two moved members wait, and all name the command' '
	each stop_member 2 3 &&
	each move 2 3 &&
	each boot 2 3 &&
	all_wait "$moved: servers 2, 3\..*zkfsd --mark-current" 1 2 3 &&
	status_says 1 "zkfsd --mark-current"
'

test_expect_success 'the command needs a stopped server, and one is enough beside the third' '
	test_fails_with "served by another zkfsd" zkfsd --mark-current 3/zoo.cfg &&
	stop_member 3 &&
	zkfsd --mark-current 3/zoo.cfg >out && test_grep "marked as current" out &&
	zkfsd --mark-current 3/zoo.cfg >out && test_grep "already current" out &&
	boot 3 &&
	have_last 1 2 3
'

test_expect_success 'if the third is dead, both need it, also before their first start' '
	write_at 1 &&
	each kill_member 1 2 3 &&
	each move 2 3 &&
	zkfsd --mark-current 2/zoo.cfg &&
	each boot 2 3 &&
	all_wait "$moved: server 3\." 2 3 &&
	stop_member 3 && zkfsd --mark-current 3/zoo.cfg && boot 3 &&
	have_last 2 3 &&
	boot 1 && wait_for_modes 1 2 3
'

test_expect_success 'a moved member is not exported for Apache, which would vote with it' '
	each stop_member 1 2 3 &&
	move 3 &&
	test_fails_with "may lack acknowledged writes" zkfsd --export exported 3/zoo.cfg
'

test_expect_success 'a copy founds no ensemble with new disks, until it is recovered' '
	stop_member 4 && wipe 1 2 4 &&
	test_fails_with "no data of a member" zkfsd --mark-current 1/zoo.cfg &&
	each boot 1 2 3 &&
	all_wait "$moved: server 3\. Empty" 1 2 3 &&
	stop_member 1 &&
	test_fails_with "not the directory of a member" zkfsd --mark-current 1/zoo.cfg &&
	stop_member 3 && zkfsd --recover 3/zoo.cfg &&
	each boot 1 3 &&
	have_last 1 2 3
'

# moves_under KIND: 3 moves and loses its log, beside two servers of that kind.
moves_under () {
	each stop_member 1 2 3 &&
	if test "$1" = apache
	then
		zkfsd --export 1/data 1/zoo.cfg && zkfsd --export 2/data 2/zoo.cfg
	fi &&
	start_member "$1" 1 2 &&
	move 3 && write_at 1 && boot 3 &&
	have_last 1 2 3 && says 3 "copied or moved" &&
	write_at 3 && kill_member 3 && rm 3/data/zkfs-1/log.* && boot 3 &&
	have_last 1 2 3 && says 3 "lacks the log" &&
	each stop_member 1 2 && each boot 1 2 &&
	have_last 1 2 3
}

test_expect_success RELEASED 'a leader of the latest release synchronizes such members too' '
	moves_under released
'

test_expect_success APACHE "so does Apache's" '
	moves_under apache
'

# overlay: 3 runs on a new, empty layer above the directory lower.
overlay () {
	rm -rf layers/* && mkdir layers/upper layers/work &&
	mount -t overlay -o "lowerdir=$PWD/lower,upperdir=$PWD/layers/upper,workdir=$PWD/layers/work" none 3/data
}

test_expect_success OVERLAY 'a member on an overlay votes after a restart, but not after losing its layer' '
	stop_member 3 &&
	mv 3/data lower && mkdir 3/data layers && mount -t tmpfs none layers &&
	overlay &&
	boot 3 && have_last 1 2 3 &&
	each stop_member 1 3 && boot 3 &&
	have_last 2 3 &&
	boot 1 && wait_for_modes 1 2 3 &&
	old_copy_waits "umount 3/data && overlay" &&
	stop_member 3 && umount 3/data layers && rmdir 3/data && mv lower 3/data &&
	rm -r 3/data/zkfs-1 && boot 3 && have_last 1 2 3
'

prereq_RAMFS () {
	mkdir -p ramfs && unshare -m sh -c 'mount -t ramfs none ramfs && test "$(stat -c %W ramfs)" = 0' ||
		{ echo 'no file system without birth times'; return 1; }
}

test_expect_success RAMFS 'an unknown birth time is no copy, in either direction' '
	each stop_member 1 2 3 &&
	mv 3/data disk && mkdir 3/data && mount -t ramfs none 3/data && cp -a disk/. 3/data &&
	each boot 2 3 &&
	have_last 2 3 &&
	stop_member 3 &&
	rm -r disk && cp -r 3/data disk && umount 3/data && rmdir 3/data && mv disk 3/data &&
	boot 3 &&
	have_last 2 3
'

test_done
