#!/bin/sh
test_description='the procedures in zkfsd-operations(7) work on bare servers, with the changes that it names'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without KAZOO,OPENSSL

page=zkfsd-operations.7
host=1

localize () {
	sed "s,/backup/,$PWD/backup/,; s,/etc/zkfs,$PWD/$host,; s,/var/lib/zkfs,$PWD/$host/data,g
		s|zkcli |&-server $(address_of 1 2 3 | paste -sd,) -authfile super.auth |
		s,zkfs-install --repair,mkdir $host/data; echo $host >$host/data/myid; zkServer.sh start,
		/^zkfs-init /d; / grant /d; / revoke /d; /^scp /d; /^ssh /d; s,server.4=zk4.*,'$(line_of 4)',
		s,/srv/embedded,$PWD/embedded/data,; s,10m,${moment-},"
}

# all_serve VALUE N...: they are one ensemble, and have that value.
all_serve () {
	all_value=$1
	shift
	wait_for_modes "$@" &&
	all_have /value "$all_value" "$@"
}

lose_disk () {
	on "$1" "zkServer.sh stop" &&
	rm -r "$1/data"
}

# list_in "N..." MEMBER...: these configurations get the lines of these members.
list_in () {
	list_places=$1
	shift
	for list_at in $list_places
	do
		configure "$list_at" "$@" || return 1
	done
}

test_expect_success 'Create a super user, for three servers of five machines' '
	run_example "Create a super user" >super.digest &&
	client_parts=yes &&
	make_ensemble 5 "DigestAuthenticationProvider.superDigest=$(cat super.digest)" &&
	install "$builddir/zkfsd" $members &&
	list_in "1 2 3" 1 2 3 &&
	each "zkServer.sh start" 1 2 3 &&
	wait_for_modes 1 2 3 &&
	zk_at 1 create /value monday
'

test_expect_success 'Check the ensemble, and Find the source of load' '
	wait_for 30 "run_example \"Check the ensemble\" >out" &&
	test_grep "^Status: healthy" out &&
	run_example "Find the source of load" >out &&
	test_grep 127.0.0.1 out
'

test_expect_success 'Move the leadership, and Restart without an outage' '
	run_example "Move the leadership" &&
	test_equal leader "$(mode_of 3)" &&
	wait_for_modes 1 2 3 &&
	follow "Restart without an outage" &&
	all_serve monday 1 2 3
'

super_cli () {
	"$builddir/zkcli" -q -server "$(address_of 1)" -authfile super.auth "$@"
}

# The history of these servers is younger than the example's ten minutes.
test_expect_success 'Undo a mistake' '
	super_cli create /app &&
	super_cli create /app/config good ip:127.0.0.1:r &&
	moment=$(zxid_of 1) &&
	super_cli deleteall /app &&
	run_example "Undo a mistake" 1 >out &&
	test_grep " delete .* /app/config by session .* as digest:super" out &&
	test_grep "^good$" out &&
	run_example "Undo a mistake" 2 &&
	all_have /app/config good 1 2 3 &&
	super_cli getAcl /app/config >out &&
	test_grep 127.0.0.1 out &&
	super_cli delete /app/config &&
	super_cli create /app/offsets busy &&
	run_example "Undo a mistake" 3 &&
	all_have /app/config good 1 2 3 &&
	all_have /app/offsets busy 1 2 3 &&
	follow "Undo a mistake" 4 &&
	zkfsd --verify backup/before-mistake >out &&
	test_grep "$moment" out
'

test_expect_success 'Erase a secret' '
	super_cli create /app/password hunter2 &&
	moment=$(zxid_of 1) &&
	run_example "Erase a secret" &&
	test_fails_with erased super_cli get "/zookeeper/at/$moment/app/password"
'

test_expect_success 'Purge the disks of an ensemble' '
	grep -rl hunter2 1/data &&
	for member in 1 2 3
	do
		on $member "zkServer.sh restart" && wait_for_modes 1 2 3 || return 1
	done &&
	for host in 1 2 3
	do
		on $host "$(example "Purge the disks" | cut -d" " -f2- | localize)" &&
		all_serve monday 1 2 3 || return 1
	done &&
	! grep -rl hunter2 1/data 2/data 3/data
'

test_expect_success FUSE 'Purge the disk of an embedded server' '
	host=embedded && mkdir $host &&
	mount_zkfs mnt "" $host/data/ &&
	echo hunter2 >mnt/password && echo monday >mnt/value &&
	wait_for 30 "grep -l hunter2 $host/data/zkfs-1/tree.*" &&
	rm mnt/password &&
	"$builddir/zkcli" -q -server "$(status_of mnt server)" erase /password &&
	umount_zkfs mnt &&
	grep -rl hunter2 $host &&
	run_example "Purge the disks" 2 &&
	mount_for_now mnt "" $host/data/ &&
	test_equal monday "$(cat mnt/value)" &&
	rm -r $host/data/before-restore-* &&
	! grep -rl hunter2 $host
'

test_expect_success 'Back up, and Restore' '
	follow "Back up" &&
	zk_at 1 set /value tuesday &&
	follow Restore 2 &&
	all_serve monday 1 2 3
'

test_expect_success 'Replace a disk' '
	zk_at 3 set /value wednesday &&
	lose_disk 3 &&
	follow "Replace a disk" &&
	all_serve wednesday 1 2 3
'

test_expect_success BIRTH_TIME 'Move a data directory' '
	on 3 "zkServer.sh stop" &&
	cp -a 3/data 3/moved && rm -r 3/data && mv 3/moved 3/data &&
	follow "Move a data directory" >out &&
	test_grep "marked as current" out &&
	all_serve wednesday 1 2 3
'

test_expect_success 'A wrong tree' '
	run_example "Damaged data" 2 >out &&
	test_grep " 0 different" out &&
	follow "Damaged data" 3 &&
	all_serve wednesday 1 2 3 &&
	"$builddir/zkfsd" --verify 1/data/replaced-tree
'

test_expect_success 'Recover from a lost quorum' '
	on 3 "zkServer.sh stop" &&
	mv 3/data 3/thought-lost &&
	lose_disk 2 &&
	follow "Recover from a lost quorum" &&
	all_serve wednesday 1 2 3
'

test_expect_success 'Two histories' '
	zk_at 1 set /value thursday &&
	lose_disk 3 &&
	mv 3/thought-lost 3/data &&
	on 3 "zkServer.sh start" &&
	wait_for 30 "says 3 \"Two histories\"" &&
	follow "Two histories" 1 &&
	follow "Two histories" 2 &&
	all_serve thursday 1 2 3
'

test_expect_success 'Grow and Shrink by restarts' '
	list_in "$members" $members &&
	follow Grow 2 &&
	all_serve thursday $members &&
	list_in "1 2 3" 1 2 3 &&
	follow Shrink 2 &&
	all_serve thursday 1 2 3
'

test_expect_success 'Grow and Shrink by reconfig' '
	wipe 4 &&
	list_in 4 1 2 3 4 &&
	each "echo reconfigEnabled=true >>\$ZOOCFGDIR/zoo.cfg" 1 2 3 4 &&
	each "zkServer.sh restart" 1 2 3 &&
	wait_for_modes 1 2 3 &&
	on 4 "zkServer.sh start" &&
	run_example Grow 1 &&
	all_serve thursday 1 2 3 4 &&
	all_have_voters "1 2 3 4" "1 2 3 4" &&
	run_example Shrink 1 &&
	on 4 "zkServer.sh stop" &&
	all_serve thursday 1 2 3 &&
	all_have_voters "1 2 3" "1 2 3"
'

runs () {
	test "$(readlink "/proc/$(cat "$1/data/zookeeper_server.pid")/exe")" = "$(readlink -f "$2")"
}

test_expect_success RELEASED 'Upgrade an ensemble of the latest release, the leader last' '
	install "$release_dir/zkfsd" 1 2 3 &&
	each "zkServer.sh restart" 1 2 3 &&
	wait_for_modes 1 2 3 &&
	for host in $followers $leader
	do
		runs $host "$release_dir/zkfsd" &&
		zk_at $host set /value saturday-$host &&
		install "$builddir/zkfsd" $host &&
		example Upgrade 2 >commands &&
		on $host "$(sed "s/^zk1# //" commands | localize)" &&
		runs $host "$builddir/zkfsd" &&
		all_serve saturday-$host 1 2 3 || return 1
	done
'

test_done
