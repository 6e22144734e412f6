#!/bin/sh
test_description='watchers hear of what has gone back when the servers return with older data'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT,KAZOO,INOTIFYWAIT

# begin NAME [OPT]: the server NAME with a tree, and its mount m. "copy" has the server's data.
begin () {
	start_server "$1" maxSessionTimeout=120000 && start_proxy "$1.way" &&
	zk run <<-\EOF &&
	for path in "/w", "/w/dir", "/w/emptied":
	    zk.create(path, None)
	for path in "/w/set", "/w/same", "/w/gone", "/w/emptied/f", "/far":
	    zk.create(path, b"old")
	EOF
	test_when_finished "umount_zkfs m && stop_proxy $1.way && stop_server $1" &&
	rm -rf m.log copy && mount_zkfs m "timeout=120${2:+,$2}" "$(cat "$1.way/addr")" &&
	stop_server "$1" && cp -a "$1/data" copy && start_server "$1" && wait_for 60 'sync m'
}

change_and_watch () {
	zk set /w/set new && zk delete /w/gone && zk delete /w/emptied/f && zk create /w/late new &&
	sync m && ls -lR m/w && test_equal new "$(cat m/w/set)" &&
	watch events -e create,delete,close_write m/w m/w/dir m/w/emptied
}

forget_files () {
	forget_count=$(status_of m inodes) && drop_unused_inodes m &&
	wait_for 10 "test \$(status_of m inodes) -le $((forget_count - 3))"
}

# go_back NAME: to the copy, which overtakes the mount before that can connect.
go_back () {
	stop_proxy "$1.way" && stop_server "$1" && rm -r "$1/data" && mv copy "$1/data" &&
	start_server "$1" && echo 'for _ in range(40): zk.set("/far", b"")' | zk run &&
	start_proxy "$1.way"
}

restore () {
	stop_server "$1" && "$builddir/zkfsd" --restore backup "$1/zoo.cfg" && start_server "$1"
}

hears_of_old_tree () {
	wait_for 60 'sync m' &&
	for event in "CLOSE_WRITE,CLOSE m/w/set" "CREATE m/w/gone" "CREATE m/w/emptied/f"
	do
		wait_for 10 "grep -x '$event' events" || return 1
	done &&
	after_a_marker events m/w && grep -e DELETE -e CREATE events.before | sort >actual &&
	printf '%s\n' "CREATE m/w/emptied/f" "CREATE m/w/gone" "DELETE m/w/late" >expected &&
	test_cmp expected actual && test_equal oldold "$(cat m/w/set m/w/gone)"
}

test_expect_success 'an old copy that has overtaken the mount shows in the Stats' '
	begin held && change_and_watch && go_back held && hears_of_old_tree &&
	test_grep "lack changes that this mount has seen" m.log
'

test_expect_success 'after an expiry alone, nothing is raised' '
	begin expired timeout=2 && change_and_watch && session=$(status_of m session) &&
	stop_proxy expired.way &&
	wait_for 30 "! four_letter $server_port dump | grep $session" &&
	start_proxy expired.way && wait_for 60 "sync m" && after_a_marker events m/w &&
	test "$(status_of m session)" != "$session" && test_cmp /dev/null events.before
'

test "$TEST_SERVER" = zkfsd || test_done

for watch in tree nodes
do
	test_expect_success "watch=$watch: a restore is noticed without the inodes of the files" '
		begin "restored-$watch" "watch=$watch" && rm -rf backup &&
		"$builddir/zkfsd" --backup backup "restored-$watch/zoo.cfg" &&
		change_and_watch && forget_files && restore "restored-$watch" && hears_of_old_tree
	'
done

test_expect_success 'zkfsd says that it is an old copy if no Stat shows that' '
	begin unheld && zk set /w/set new && sync m && cat m/w/set m/w/same m/w/gone &&
	watch events -e close_write m/w && forget_files && go_back unheld &&
	wait_for 60 "grep m/w/set events"
'

test_done
