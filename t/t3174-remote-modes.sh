#!/bin/sh
test_description='modes and links that other clients change without an event that names the change'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT,ROOT

# set_attributes PATH [FIELDS]: a bare setACL. Without FIELDS it removes the attributes.
set_attributes () {
	zk run "$@" <<-\EOF
	from kazoo.security import ACL, Id, OPEN_ACL_UNSAFE
	zk.set_acls(args[0], OPEN_ACL_UNSAFE + [ACL(0, Id("digest", ";".join(["zkfs=1", *args[1:]]) + ":0"))])
	EOF
}

# begin DIR MOUNT: MOUNT watches a new DIR. It has accessed only the names that begin with "seen".
begin () {
	mkdir -p "a/hidden/$1" &&
	for name in seen unseen
	do
		ln -s v2 "a/hidden/$1/$name-link" && echo key >"a/hidden/$1/$name-key" &&
		echo old >"a/hidden/$1/$name-file" || return 1
	done &&
	mv "a/hidden/$1" a && sync "$2" &&
	stat "$2/$1/seen-link" "$2/$1/seen-key" "$2/$1/seen-file" &&
	watch out -e create,delete,moved_to,close_write,attrib "$2/$1" && after_a_marker out "$2/$1"
}

change () {
	for name in seen unseen
	do
		ln -sfn v1 "a/$1/$name-link" && chmod 600 "a/$1/$name-key" &&
		(umask 077 && echo new >a/hidden/new) && mv a/hidden/new "a/$1/$name-file" || return 1
	done
}

# has_events DIR
has_events () {
	for name in seen unseen
	do
		wait_for 30 "grep 'MOVED_TO $1/$name-link' out && grep 'ATTRIB $1/$name-key' out &&
			grep 'CLOSE $1/$name-file' out" &&
		test_equal 'v1 600' "$(readlink "$1/$name-link") $(stat -c %a "$1/$name-key")" || return 1
	done
}

test_expect_success 'a server and its mounts' - <<\EOT
	chmod a+x . && start_server server maxSessionTimeout=120000 && start_proxy way &&
	mount_zkfs a timeout=120 &&
	mount_zkfs b timeout=120 "$(cat way/addr)" &&
	mount_zkfs nodes timeout=120,watch=nodes "$(cat way/addr)"
EOT

for mount in b nodes
do
	test_expect_success "$mount: a switched link, a chmod and a replacement raise events" - <<-\EOT
		begin live-$mount $mount && change live-$mount && has_events $mount/live-$mount
	EOT

	test_expect_success "$mount: they do so after a reconnection" - <<-\EOT
		begin away-$mount $mount && stop_proxy way && change away-$mount && start_proxy way &&
		has_events $mount/away-$mount
	EOT

	test_expect_success "$mount: sync refreshes the modes and types that the kernel has" - <<-\EOT
		dir=synced-$mount && mkdir a/$dir && echo key >a/$dir/key && ln -s key a/$dir/link &&
		sync $mount && other cat $mount/$dir/link && ls -l $mount/$dir &&
		set_attributes /$dir 'type=dir;mode=0700' && set_attributes /$dir/link &&
		sync $mount &&
		test_fails_with 'Permission denied' other cat $mount/$dir/key &&
		test_equal 'regular file' "$(stat -c %F $mount/$dir/link)"
	EOT

	test_expect_success "$mount: after a sync, a path leads through what was a file" - <<-\EOT
		dir=walked-$mount && mkdir $mount/$dir && echo . | tee $mount/$dir/link >$mount/$dir/dir &&
		ls -l $mount/$dir && hold_notifier $mount && zk run /$dir <<-\EOF &&
		for number in range(2000):
		    zk.create_async(f"{args[0]}/backlog-{number}")
		zk.set(args[0] + "/dir", None)
		EOF
		set_attributes /$dir/link type=link && zk set /$dir/link dir && sync $mount &&
		test_fails_with 'No such file' cat $mount/$dir/dir/missing &&
		test_fails_with 'No such file' cat $mount/$dir/link/missing
	EOT
done

test_expect_success 'a mount keeps a file private whose mode a setACL has removed' - <<\EOT
	(umask 077 && echo secret >a/stripped) && chown 7 a/stripped && both_show 600 %a stripped &&
	set_attributes /stripped && sync b &&
	test_fails_with 'Permission denied' other cat b/stripped &&
	test_grep 'WARN.*/stripped: a setACL has removed its mode 0600' b.log &&
	chmod 600 b/stripped && mount_for_now fresh &&
	test_equal '600 7' "$(stat -c '%a %u' fresh/stripped)"
EOT

test_expect_success 'mv does not reveal a private value' - <<\EOT
	(umask 077 && echo secret >a/private) && echo text >a/public && mkdir a/open &&
	mount_for_now plain &&
	test_fails_with 'Permission denied' mv plain/private plain/open/.data &&
	mv plain/private plain/public && sync a &&
	test_fails_with 'Permission denied' other cat a/public
EOT

test_expect_success 'nor one whose mode only that mount still knows' - <<\EOT
	mkdir a/kept && (umask 077 && echo secret | tee a/kept/in-dir a/kept-file) &&
	mount_for_now plain && cat plain/kept/in-dir plain/kept-file &&
	set_attributes /kept/in-dir && set_attributes /kept-file && sync plain &&
	mv plain/kept plain/moved && mv plain/kept-file plain/moved/file && sync a &&
	both_show 600 %a moved/in-dir && both_show 600 %a moved/file
EOT

test_expect_success 'the former owner of a file cannot change its mode' - <<\EOT
	echo secret >a/given && chown 1234 a/given && both_show 1234 %u given &&
	set_attributes /given 'type=file;mode=0600;uid=7' &&
	test_fails_with 'not permitted' other chmod 666 b/given
EOT

test_expect_success 'a write that clears the setuid bit does not restore an old mode' - <<\EOT
	echo text >b/program && chmod 4777 b/program &&
	{ set_attributes /program 'type=file;mode=0600' && other echo secret; } >>b/program &&
	sync b && sync a && both_show 600 %a program
EOT

test_expect_success 'a write clears a setuid bit that was set while the file was open' - <<\EOT
	echo text >b/opened &&
	{ set_attributes /opened 'type=file;mode=4777' && other echo more; } >>b/opened &&
	sync b && sync a && both_show 777 %a opened
EOT

test_expect_success 'a refused write to a setuid file leaves no error for the next fsync' - <<\EOT
	echo text >b/refused && chmod 4777 b/refused &&
	{
		flock 8 && zk delete "/refused/$(zk ls /refused)" && sync b &&
		test_fails_with Input/output other sh -c '/bin/echo more >&8'
	} 8>>b/refused &&
	sync b/refused && both_show 4777 %a refused
EOT

test_expect_success 'a new type raises events although a lookup finds it first' - <<\EOT
	mkdir b/retyped && echo value >b/retyped/f && watch out -e create b/retyped &&
	hold_notifier b && zk create /retyped/first && zk run <<-\EOF &&
	zk.set("/retyped/f", None)
	EOF
	sync b && test_fails_with exists mkdir b/retyped/f && kill -s CONT "$notifier" &&
	wait_for 30 'grep -x "CREATE,ISDIR b/retyped/f" out'
EOT

test_done
