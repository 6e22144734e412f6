#!/bin/sh
test_description='a watcher of a directory hears of new types, although the inodes are forgotten'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,KAZOO,INOTIFYWAIT
test_on_both_servers

contender=/w/locked/0123456789abcdef0123456789abcdef__lock__

# begin OPTIONS: m has shown the names in /w, and the kernel has forgotten them.
begin () {
	zk run <<-\EOF &&
	if zk.exists("/w"):
	    zk.delete("/w", recursive=True)
	zk.create("/w", None)
	for name in "null", "child", "locked", "to-dir", "again", "same":
	    zk.create(f"/w/{name}", b"old")
	for name in "to-file", "filled", "parent":
	    zk.create(f"/w/{name}", None)
	zk.create("/w/parent/old", b"old")
	zk.create("/w/empty", b"")
	EOF
	mount_for_now m "$1" "$(cat way/addr)" &&
	ls -l m/w &&
	watch events -e create,delete m/w &&
	test_when_finished 'unwatch && ! wait $watcher' &&
	drop_unused_inodes m && wait_for 10 'test "$(status_of m inodes)" -lt 5'
}

change () {
	zk run "$contender" <<-\EOF
	zk.set("/w/null", None)
	zk.create("/w/child/f", b"new")
	zk.create(args[0], sequence=True)
	for name, value in ("to-dir", None), ("again", b"new"), ("to-file", b"new"):
	    zk.delete(f"/w/{name}")
	    zk.create(f"/w/{name}", value)
	zk.create("/w/filled/f", b"new")
	zk.set("/w/parent", b"new")
	EOF
}

disconnect () {
	stop_proxy way && wait_for 30 '! grep "^state CONNECTED" m/.zkfs/status'
}

reconnect () {
	start_proxy way && wait_for 60 'grep "^state CONNECTED" m/.zkfs/status'
}

# raised NAME...: each was deleted and then created, and there was no other event.
raised () {
	for name in "$@"
	do
		wait_for 30 "grep 'CREATE.* m/w/$name\$' events" >&2 &&
		printf '%s\n' "DELETE m/w/$name" "CREATE m/w/$name" || return 1
	done >expected &&
	sync m && after_a_marker events m/w &&
	sed '/marker-/d; s/,ISDIR//' events | sort -s -k 2 >actual &&
	test_cmp expected actual
}

raised_all () {
	raised again child null to-dir to-file &&
	test_equal 3 "$(grep -c 'CREATE,ISDIR m/w/\(child\|null\|to-dir\)$' events)"
}

test_expect_success 'a server behind a proxy' '
	start_server server minSessionTimeout=2000 maxSessionTimeout=120000 && start_proxy way
'

for options in watch=tree watch=nodes
do
	test_expect_success "$options: while the mount is connected" '
		begin "$options,timeout=120" && change && raised_all
	'

	test_expect_success "$options: after a reconnection" '
		begin "$options,timeout=120" && disconnect && change && reconnect && raised_all
	'

	test_expect_success "$options: if the names are looked up at once" '
		begin "$options,timeout=120" && disconnect && change &&
		start_proxy way && { ls -l m/w || :; } && raised_all
	'

	test_expect_success "$options: after an expiry" '
		begin "$options,timeout=4" && : >m/.ephemeral/here &&
		disconnect && change && wait_for 60 "! zk exists /here" && reconnect && raised_all
	'

	test_expect_success "$options: a lock leaves it a file, and a later child does not" '
		begin "$options,timeout=120" &&
		zk delete "$(zk create -s "$contender")" && raised &&
		zk create /w/locked/f new && raised locked
	'

	test_expect_success "$options: a file that is looked up again gets its events once" - <<-\EOT
		begin "$options,timeout=120" && stat m/w/child &&
		zk run <<-\EOF &&
		multi = zk.transaction()
		multi.create("/w/child/a")
		multi.create("/w/child/b")
		multi.commit()
		EOF
		raised child
	EOT

	test_expect_success "$options,emptydir: an empty directory becomes a file" '
		begin "$options,emptydir,timeout=120" && zk set /w/empty new &&
		wait_for 30 "grep \"^CREATE m/w/empty\" events" &&
		test_equal "DELETE,ISDIR m/w/empty" "$(head -n 1 events)"
	'

	test_expect_success "$options: a later watcher gets no events of what was before" '
		begin "$options,timeout=120" && unwatch && ! wait $watcher &&
		drop_unused_inodes m && wait_for 10 "test \$(status_of m inodes) -lt 4" &&
		change && sync m && watch events -e create,delete m/w && ls -l m/w && raised
	'
done

test_expect_success 'a link that loses its target becomes a file' - <<\EOT
	begin timeout=120 && ln -s same m/w/link && unwatch &&
	watch events -e create,delete m/w &&
	drop_unused_inodes m && wait_for 10 'test "$(status_of m inodes)" -lt 5' &&
	zk set /w/link '' && raised link && test -f m/w/link && ! test -h m/w/link
EOT

test_expect_success 'the types are still known after an own rename of the directory' '
	begin watch=tree,timeout=120 && mv m/w m/v && mv m/v m/w && change && raised_all
'

test_expect_success 'watch=nodes does not take that rename for a replacement' '
	begin watch=nodes,timeout=120 && mv m/w m/v && mv m/v m/w && ls -l m/w && raised
'

test_done
