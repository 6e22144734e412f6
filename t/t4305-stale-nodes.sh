#!/bin/sh
test_description='stale with a server that has no quorum: the own replica of a node, or read-only mode'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without FUSE,INOTIFYWAIT,KAZOO

# boot N [OPTIONS]
boot () {
	mount_zkfs "m$1" "${2:-stale,bg,auth=digest:bob:secret}" "$1/zoo.cfg"
}

# power_off N...: mount, replica and notifier are killed at once.
power_off () {
	for off
	do
		kill_mount "m$off" &&
		unmount "m$off" || return 1
	done
}

reads_from_server () {
	status_of "$1" stale_source | grep '^127'
}

has_all_files () {
	diff -r --no-dereference files "$1/etc" && test 600 = "$(stat -L -c %a "$1/etc/link")"
}

test_expect_success 'a node that has never had data does not show an empty tree' - <<\EOT
	client_parts=yes make_ensemble 3 &&
	boot 3 stale,bg,timeout=1 &&
	wait_for 10 'test "$(status_of m3 stale_source)" = none' &&
	test_fails_with "timed out" ls m3 &&
	test_fails_with "timed out" cat m3/f &&
	umount_zkfs m3
EOT

test_expect_success 'with two of three nodes powered off, the third reads every file' - <<\EOT
	mkdir -p files/sub files/empty && seq 50000 >files/large && : >files/nothing &&
	for n in $(seq 20)
	do
		echo "$n" >"files/sub/$n" || return 1
	done &&
	ln -s sub/1 files/link && chmod 600 files/sub/1 &&
	boot 1 && boot 2 && boot 3 &&
	wait_for 60 'sync m1 m2 m3' &&
	cp -a files m1/etc &&
	"$builddir/zkcli" -q -server "$(address_of 1)" <<-\END &&
		addauth digest bob:secret
		create /of-bob his auth::cdrwa
		create /of-others theirs ip:192.0.2.1:cdrwa
	END
	touch m3/.ephemeral/alive && sync m3 && session=$(status_of m3 session) &&
	power_off 1 2 &&
	wait_for 20 'reads_from_server m3' &&
	has_all_files m3 &&
	test_fails_with "No such file" cat m3/etc/missing
EOT

test_expect_success 'ACLs apply, writes fail, and other clients are not served' - <<\EOT
	test_equal his "$(cat m3/of-bob)" &&
	test_fails_with "Permission denied" cat m3/of-others &&
	wait_for 20 'test "$(status_of m3 stale_changes)" = fail' &&
	test_fails_with "Read-only" mkdir m3/new &&
	test_fails_with "Read-only" flock m3/etc/large true &&
	answers 3 srvr "not currently serving" &&
	answers 3 isro null &&
	! timeout 2 "$builddir/zkcli" -q -r -server "$(address_of 3)" get /etc/sub/1
EOT

test_expect_success 'reads do not fail while its replica restarts' - <<\EOT
	kill "$(status_of m3 replica_pid)" &&
	wait_for 20 'test "$(status_of m3 replica_restarts)" = 1' &&
	has_all_files m3
EOT

test_expect_success 'the session goes on when the quorum returns, and no read fails meanwhile' - <<\EOT
	boot 1 &&
	wait_for 60 'has_all_files m3 2>>errors; sync m3' &&
	test_cmp /dev/null errors &&
	test_equal "$session" "$(status_of m3 session)" &&
	test -e m3/alive &&
	test -z "$(status_of m3 stale_since)"
EOT

test_expect_success 'after a boot alone it reads every file, and not a write that was never committed' - <<\EOT
	boot 2 && wait_for_modes 1 2 3 &&
	while test "$leader" != 3
	do
		old=$(status_of "m$leader" replica_pid) && kill "$old" &&
		wait_for 60 "! alive $old && modes_are_good 1 2 3" || return 1
	done &&
	mount_zkfs writer timeout=10 "$(address_of 3)" &&
	wait_for 60 'sync m3' &&
	silence "$(status_of m1 replica_pid)" && silence "$(status_of m2 replica_pid)" &&
	{ /bin/echo never-committed >writer/etc/sub/2 & } &&
	wait_for 20 'grep -rq never-committed 3/data' &&
	kill_mount writer &&
	power_off 1 2 &&
	wait_for 20 'reads_from_server m3' &&
	power_off 3 &&
	boot 3 &&
	has_all_files m3 &&
	reads_from_server m3
EOT

test_expect_success 'it catches up with events for what the others did without it, and with no others' - <<\EOT
	watch events -r -e create -e delete -e close_write m3/etc &&
	replica=$(status_of m3 replica_pid) && silence "$replica" &&
	boot 1 && boot 2 && wait_for 60 'sync m1' &&
	echo new >m1/etc/sub/new && echo changed >m1/etc/sub/2 && rm m1/etc/sub/3 &&
	kill -s CONT "$replica" &&
	wait_for 60 'grep "CREATE m3/etc/sub/new" events && grep "CLOSE_WRITE.* m3/etc/sub/2$" events &&
		grep "DELETE m3/etc/sub/3" events' &&
	test_equal changed "$(cat m3/etc/sub/2)" &&
	server_addr=$(address_of 1) && after_a_marker events m3/etc &&
	! grep -v 'sub/new$\|sub/2$\|sub/3$' events.before
EOT

test_expect_success 'a boot alone needs no bg, and an enforced login applies to it' - <<\EOT
	umount_zkfs m1 && umount_zkfs m2 && umount_zkfs m3 &&
	cp 3/zoo.cfg open.cfg &&
	printf '%s\n' enforce.auth.enabled=true enforce.auth.schemes=digest >>3/zoo.cfg &&
	refused 32 authentication "$builddir/zkfs" -o stale,timeout=1 3/zoo.cfg m3 &&
	mount_for_now m3 stale,timeout=1,auth=digest:bob:secret 3/zoo.cfg &&
	test_equal changed "$(cat m3/etc/sub/2)"
EOT

test_expect_success 'a client mount uses a read-only server, but none that is behind what it has seen' - <<\EOT
	cp open.cfg 3/zoo.cfg &&
	for n in 1 2 3
	do
		printf '%s\n' readonlymode.enabled=true localSessionsEnabled=true >>"$n/zoo.cfg" || return 1
	done &&
	start_member zkfsd 1 2 3 && wait_for_modes 1 2 3 &&
	mount_zkfs c stale,timeout=4 "$(address_of 1),$(address_of 2),$(address_of 3)" &&
	stop_member 3 &&
	wait_for 60 'echo newest >c/etc/sub/4 && sync c/etc/sub/4 c' &&
	cat c/etc/sub/4 &&
	stop_member 1 && stop_member 2 &&
	launch_zkfsd 3 &&
	wait_for 20 'answers 3 isro ro && grep "refused: it has seen zxid" 3/log' &&
	wait_for 20 'test "$(status_of c stale_source)" = cache' &&
	test_equal newest "$(cat c/etc/sub/4)" &&
	test_fails_with "timed out" cat c/etc/sub/5 &&
	stop_member 3 && launch_zkfsd 1 &&
	wait_for 20 'reads_from_server c' &&
	test_equal "newest 5" "$(echo $(cat c/etc/sub/4 c/etc/sub/5))"
EOT

test_done
