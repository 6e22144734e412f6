#!/bin/sh
test_description='a chroot that is a symbolic link is refused, and no write through it changes the link'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT,XATTR

# is_refused OPTIONS CHROOT MESSAGE
is_refused () {
	test_when_finished '! is_mounted m || unmount m' &&
	refused 32 "$3" "$builddir/zkfs" -o "$1" "$server_addr$2" "$TEST_WORK/m" && ! is_mounted m
}

# is_untouched LINK: neither its value, its children nor its ACL have ever changed.
is_untouched () {
	sync all && test_equal v1 "$(readlink "$1")" &&
	for field in version cversion aversion
	do
		echo "print(zk.exists('${1#all}').$field)"
	done | zk run >versions &&
	test_equal '0 0 0' "$(xargs <versions)"
}

is_missing () {
	wait_for 30 'grep root_missing m/.zkfs/status' &&
	for command in 'ls m' 'cat m/.data' 'touch m/new' 'mkdir m/new' 'ln -s x m/new' \
		'touch m/.ephemeral/new' 'touch m/.sequential/new' 'cp all/app/v1/conf m/.data' \
		'touch m/.data' 'unlink m/.data' 'setfattr -x user.zk.data m' \
		'setfattr -n user.zk.acl -v world:anyone:r m'
	do
		# shellcheck disable=SC2086 # a command with its arguments
		test_fails_with 'No such file' $command || return 1
	done &&
	! chmod 700 m && ! touch m
}

test_expect_success 'a server, and a link to a directory' - <<\EOT
	start_server server maxSessionTimeout=120000 && start_proxy way &&
	mount_zkfs all timeout=120 && mkdir -p m all/app/v1 &&
	echo 1 >all/app/v1/conf && ln -s v1 all/app/current
EOT

test_expect_success 'the refusal names the link, its target and what to mount' - <<\EOT
	is_refused rw /app/current '/app/current is a symbolic link to v1,.* mount /app/v1 instead' &&
	ln -s ../app/v1/ all/app/up && is_refused rw /app/up 'mount /app/v1 instead' &&
	for target in /etc / ../../out "$(printf 'two\nlines')"
	do
		ln -sfn "$target" all/app/odd &&
		is_refused rw /app/odd 'mount its directory /app instead' || return 1
	done
EOT

test_expect_success 'nobody is advised to create a path below a link' - <<\EOT
	is_refused rw /app/current/a/b '/app/current is a symbolic link.* mount /app/v1/a/b instead' &&
	is_refused rw /app/current/a '/app/current is a symbolic link' &&
	is_refused rw /app/v1/a/b 'no znode /app/v1/a/b; create it first'
EOT

test_expect_success 'a link is mounted once it has become a directory' - <<\EOT
	zk create /app/up/child 1 &&
	mount_for_now m rw "$server_addr/app/up" && rm m/child && echo 2 >m/child
EOT

test_expect_success 'a lock on a link does not make it a directory' - <<\EOT
	ln -s v1 all/app/locked && zk create /app/locked/$(printf %032d 0)__lock__0000000000 &&
	is_refused rw /app/locked 'is a symbolic link'
EOT

test_expect_success 'an ACL that hides the attributes does not stop a mount' - <<\EOT
	mkdir -p all/hidden/open && setfattr -n user.zk.acl -v world:anyone:c all/hidden &&
	is_refused rw /hidden/none 'create it first' &&
	mount_for_now below rw "$server_addr/hidden/open" && echo 1 >below/file &&
	mount_for_now m rw "$server_addr/hidden"
EOT

test_expect_success 'bg unmounts when it finds the link, and a write that waited fails' - <<\EOT
	test_when_finished '! is_mounted late || umount_zkfs late' &&
	stop_proxy way && mount_zkfs late bg,hard "$(cat way/addr)/app/current" &&
	daemon=$! && { setfattr -x user.zk.data late & } && writer=$! &&
	wait_for 30 'test "$(status_of late pending)" -gt 0' &&
	start_proxy way && ! wait $writer &&
	wait_for 30 "! alive $daemon" && { wait $daemon || test_equal 32 $?; } &&
	test_grep 'is a symbolic link to v1' late.log && is_untouched all/app/current
EOT

for options in watch=tree watch=nodes stale,acl=world:anyone:cdrwa
do
	test_expect_success "$options: a root that is replaced by a link is missing" - <<-\EOT
		rm -rf all/app/root m.log && mkdir all/app/root &&
		mount_zkfs m $options,timeout=120 "$(cat way/addr)/app/root" &&
		"$PYTHON" - <<-\EOF &&
		import os
		held = [os.open("m/" + name, os.O_WRONLY | os.O_CREAT) for name in ("new", ".data")]
		for fd in held:
		    os.write(fd, b"late")
		os.rmdir("all/app/root")
		os.symlink("v1", "all/app/root")
		os.fsync(os.open("m/.zkfs", os.O_RDONLY))
		for fd in held:
		    try:
		        os.close(fd)
		    except OSError as error:
		        print(error)
		    else:
		        raise SystemExit("a file was committed")
		EOF
		wait_for 30 'grep "WARN.*root of this mount, is a symbolic link" m.log' &&
		is_missing && is_untouched all/app/root
	EOT

	test_expect_success "$options: the mount works again with a new directory" - <<-\EOT
		watch out -e create m && ln -sfn v2 all/app/root &&
		rm all/app/root && mkdir all/app/root && echo 1 >all/app/root/conf &&
		wait_for 30 'grep "CREATE m/conf" out && ! grep root_missing m/.zkfs/status' &&
		echo 2 >m/new && echo 3 >m/.data
	EOT

	test_expect_success "$options: the link appears while the mount is disconnected" - <<-\EOT
		test_when_finished 'umount_zkfs m' && watch out -e delete m && ls m &&
		stop_proxy way && rm -r all/app/root && ln -s v1 all/app/root && start_proxy way &&
		wait_for 30 'grep "DELETE m/conf" out && sync m/.zkfs' &&
		is_missing && is_untouched all/app/root
	EOT
done

test_expect_success 'stale refuses the link at a start without a quorum' - <<\EOT
	umount_zkfs all &&
	write_ensemble one two -- readonlymode.enabled=true localSessionsEnabled=true &&
	launch_zkfsd one two && wait_for_modes one two && server_addr=127.0.0.1:$(cat one/port) &&
	mount_zkfs all && ln -s v1 all/current && umount_zkfs all &&
	stop_server two && wait_for 30 'answers one isro ro' &&
	test_fails_with 'mount /v1 instead' mount_for_now m stale "$server_addr/current"
EOT

test_done
