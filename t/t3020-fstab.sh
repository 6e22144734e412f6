#!/bin/sh
test_description='what mount(8) and fstab pass: user, noexec, ro, remount, auto_unmount, allow_root'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,INOTIFYWAIT

flags_of () {
	findmnt -n -o VFS-OPTIONS "$TEST_WORK/$1"
}

# remount NAME OPTION: the helper gets what the kernel lists, and then the new options.
remount () {
	./mount.zkfs "$server_addr" "$TEST_WORK/$1" \
		-o "$(findmnt -n -o OPTIONS "$TEST_WORK/$1"),remount,$2"
}

# let_fusermount_run_first NAME: fusermount3 preempts the killed mount while that closes its files.
# Where the scheduler refuses this, the test only meets that race less often.
let_fusermount_run_first () {
	for pid in $(mount_pids "$1"); do
		taskset -a -p -c 0 "$pid"
		! grep -q fusermount "/proc/$pid/comm" || chrt -f -p 1 "$pid"
	done
	return 0
}

test_expect_success 'the options that come with user are taken, and noexec holds' - <<\EOT
	start_zkfsd && ln -s "$builddir/zkfs" mount.zkfs &&
	mount_zkfs w fmode=0755 &&
	printf '#!/bin/sh\n' >w/script && w/script &&
	mount_for_now m fmode=0755,rw,noexec,nosuid,nodev,user=bob,strictatime,lazytime,dirsync,nosymfollow &&
	test_status 126 m/script &&
	flags_of m | grep noexec.*nosymfollow
EOT

test_expect_success 'ro is visible, and events and shared locks work on it' - <<\EOT
	echo one >w/f &&
	mount_in_background r ro &&
	! test -w r/f && ! test -w r &&
	flags_of r | grep '^ro,' &&
	watch events r &&
	echo two >w/f && echo new >w/g &&
	wait_for 10 'grep "CLOSE_WRITE.* r/f" events && grep "CREATE r/g" events' &&
	flock -s r/f sh -c '! flock -n -x w/f true' &&
	test_fails_with "Read-only" flock -x r/f true
EOT

test_expect_success 'remount switches between rw and ro, but not while a file is open for writing' - <<\EOT
	remount r rw &&
	flags_of r | grep '^rw,' &&
	echo three >r/f &&
	{ refused 32 "open for writing" ./mount.zkfs - r -o remount,ro; } 8>>r/f &&
	echo four >r/f &&
	remount r ro &&
	! test -w r/f &&
	watch events r &&
	rm w/g &&
	wait_for 10 'grep "DELETE r/g" events' &&
	refused 32 "not a zkfs mount" ./mount.zkfs - server -o remount,ro
EOT

test_expect_success 'a remount with another setting that it cannot change fails, and changes nothing' - <<\EOT
	echo digest:one:word >logins && echo digest:one:other >other-logins &&
	mount_for_now m timeout=5,hard,authfile=logins,cache=1m &&
	for option in timeout=6 soft ephemeral uid=5 links=any acl=world:anyone:cdrwa cache=2m debug \
		authfile=other-logins auth=digest:one:other principal=zk/host allow_root
	do
		refused 32 "option '${option%%=*}' differs" ./mount.zkfs - m -o "remount,ro,$option" || return 1
	done &&
	test -w m/f &&
	remount m ro,timeout=5.0,hard,async,uid=root,links=inside,cache=1024k,auth=digest:one:word,_netdev &&
	! test -w m/f &&
	remount m rw && test -w m/f
EOT

test_expect_success 'a remount compares ACLs, and accepts what the kernel lists for allow_root' - <<\EOT
	mount_for_now m allow_root,acl=world:anyone:cdrw &&
	refused 32 "option 'acl' differs" ./mount.zkfs - m -o remount,acl=world:anyone:cdra &&
	remount m noexec,acl=world:anyone:cdrw && flags_of m | grep noexec
EOT

test_expect_success 'other users cannot test guesses of a password' - <<\EOT
	test_fails_with "not permitted" setpriv --reuid=65534 --regid=65534 --clear-groups \
		"$PYTHON" -c 'import fcntl; fcntl.ioctl(0, 0x40287ae2, b"auth".ljust(40, b"\0"))' <r/.zkfs/status
EOT

test_expect_success 'ro holds at a mount point without the flag, and other users cannot lift it' - <<\EOT
	mkdir bound && mount --bind r bound && test_when_finished "umount bound" &&
	mount -i -o remount,bind,rw bound &&
	test_fails_with "Read-only" touch bound/new &&
	test_fails_with "not permitted" setpriv --reuid=65534 --regid=65534 --clear-groups \
		"$PYTHON" -c 'import fcntl; fcntl.ioctl(0, 0x7ae0)' <r/.zkfs/status
EOT

test_expect_success 'with noinotify, too, ro can be lifted' - <<\EOT
	mount_for_now quiet ro,noinotify &&
	! test -w quiet/f &&
	remount quiet rw &&
	echo five >quiet/f
EOT

test_expect_success 'auth= logs in, and no process of the mount shows its password' - <<\EOT
	mkdir -p m && test_when_finished "umount_zkfs m" &&
	TEST_MOUNT=$PWD/m ./mount.zkfs -s "$server_addr" m -o auth=digest:one:Pa55word,acl=auth::cdrwa \
		-o auth=digest:two:Pa55,Pa55word &&
	echo value >m/secret && sync w && test_fails_with denied cat w/secret &&
	for pid in $(mount_pids m); do tr '\0' ' ' <"/proc/$pid/cmdline" && echo; done >commands &&
	test_equal 3 "$(grep -c auth= commands)" && ! grep Pa55 commands &&
	mount_for_now one auth=digest:one:Pa55word && cat one/secret &&
	! grep -a Pa55 "/proc/$(mount_pid one)/cmdline"
EOT

# autofs makes every process outside the automounter's group wait until the mount command has ended.
test_expect_success STRACE 'no process leaves the group of its caller before it is done with the mount point' - <<\EOT
	mkdir -p m && test_when_finished "umount_zkfs m" &&
	TEST_MOUNT=$PWD/m ASAN_OPTIONS=detect_leaks=0 strace -DDD -f -o trace -e trace=%file,%process,setsid \
		"$builddir/zkfs" "$PWD/own-data/" "$PWD/m" &&
	wait_for 10 'test "$(grep -c "setsid(" trace)" = 4' &&
	test_grep "mount(.*\"$PWD/m\"" trace &&
	awk -v point="\"$PWD/m[\"/]" '
		/setsid\(/ { has_left[$1] = 1 }
		/(clone3?|fork)[( ].* = [0-9]+$/ && has_left[$1] { has_left[$NF] = 1 }
		has_left[$1] && $0 ~ point && !/execve/' trace >late &&
	test_cmp /dev/null late &&
	for pid in $(mount_pids m)
	do
		grep -q strace "/proc/$pid/comm" || test_equal "$pid" $(ps -o sid= -p "$pid") || return 1
	done
EOT

test_expect_success 'allow_root shuts other users out' - <<\EOT
	mount_for_now m allow_root &&
	cat m/f &&
	(cd w && setpriv --reuid=65534 --regid=65534 --clear-groups cat f) &&
	(cd m && test_fails_with "Permission denied" setpriv --reuid=65534 --regid=65534 --clear-groups cat f)
EOT

test_expect_success 'with auto_unmount, a killed mount leaves nothing' - <<\EOT
	for _ in 1 2 3 4 5 6 7 8; do
		test_equal '' "$(TEST_MOUNT=$PWD/m "$builddir/zkfs" -o auto_unmount "$server_addr" m)" &&
		cat m/f &&
		let_fusermount_run_first m &&
		kill -9 "$(mount_pid m)" &&
		wait_for 10 '! is_mounted m && test -z "$(mount_pids m)"' || return 1
	done
EOT

test_done
