#!/bin/sh
test_description='a mount whose chroot is deleted or renamed shows it as gone, and shows it again'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT,XATTR

is_gone () {
	wait_for 30 'grep root_missing m/.zkfs/status' && test -d m &&
	test_fails_with 'No such file' ls m &&
	test_fails_with 'No such file' cat m/config &&
	test_fails_with 'No such file' cat m/.data &&
	test_fails_with 'No such file' mkdir m/new &&
	test_fails_with 'No such file' touch m/new
}

# is_back VALUE: the event comes although nobody looks at the mount.
is_back () {
	wait_for 30 'grep config out | tail -n 1 | grep CREATE' && sync m &&
	test_equal "$1" "$(cat m/config)" && test_equal '' "$(status_of m root_missing)"
}

test_expect_success 'a server, and a mount of the whole tree' - <<\EOT
	start_server server maxSessionTimeout=120000 && start_proxy way &&
	mount_zkfs all timeout=120 && mkdir all/app
EOT

for options in watch=tree watch=nodes
do
	test_expect_success "$options: the root is removed and created again" - <<-\EOT
		echo 1 >all/app/config && echo data >all/app/.data &&
		mount_zkfs m $options,timeout=120 "$(cat way/addr)/app" &&
		cat m/config m/.data && watch out -e create -e delete m &&
		rm -r all/app && is_gone && wait_for 30 'grep "DELETE m/config" out' &&
		test_grep 'WARN.*/app, the root of this mount, was deleted' m.log &&
		mkdir -m 750 all/app && echo 2 >all/app/config && is_back 2 &&
		test_equal 750 "$(stat -c %a m)"
	EOT

	test_expect_success "$options: the root is renamed and renamed back" - <<-\EOT
		watch out -e create -e delete m &&
		mv all/app all/old && is_gone && wait_for 30 'grep "DELETE m/config" out' &&
		mv all/old all/app && is_back 2 &&
		echo 3 >m/config && test_equal 3 "$(zk get /app/config)"
	EOT

	test_expect_success "$options: both happen while the mount is disconnected" - <<-\EOT
		watch out -e create -e delete m &&
		stop_proxy way && mv all/app all/old && start_proxy way &&
		is_gone && wait_for 30 'grep "DELETE m/config" out' &&
		stop_proxy way && mv all/old all/app && start_proxy way && is_back 3 &&
		unwatch && umount_zkfs m && rm m.log
	EOT
done

test_expect_success 'a root that returns without an event is no longer reported as missing' - <<\EOT
	mount_for_now m rw "$server_addr/app" && rm -r all/app && is_gone &&
	mount_for_now private auth=digest:owner:word,acl=auth::cdrwa && mkdir private/app &&
	setfattr -n user.zk.acl -v world:anyone:cdrwa private/app &&
	sync m && test_equal '' "$(status_of m root_missing)"
EOT

test_done
