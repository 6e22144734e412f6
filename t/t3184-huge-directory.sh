#!/bin/sh
test_description='a directory whose names exceed 64 MiB harms no mount'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/huge.sh"
test_skip_file_without FUSE,KAZOO

# The long form overflows the queue of events (fs/events/overflow.h).
burst_count=10
test -z "${TEST_LONG-}" || { burst_count=160000; unset ZKFS_CHECK; }

fill_huge () {
	lines "create /top" "create /top/huge" "create /top/huge/file value" | cli &&
	fill /top/huge 680 100000
}

is_refused () {
	ls -l "$1/top" >out && test_grep "^d.* huge$" out &&
	test_fails_with "File too large" ls "$1/top/huge" &&
	test_fails_with "File too large" find "$1/top" &&
	test_status 1 rm -r "$1/top/huge" &&
	test_equal value "$(cat "$1/top/huge/file")" &&
	touch "$1/top/huge/$1" &&
	test_fails_with "File too large" ls "$1/top/huge" &&
	test_equal 1 "$(grep -c "/top/huge can.t be listed" "$1.log")" &&
	! grep "is lost" "$1.log"
}

test_expect_success 'a long list is not fetched until it is needed' '
	start_zkfsd && fill /long 11000 200 && (unset ZKFS_CHECK && mount_in_background long) &&
	stat long/long && ls -l long &&
	test "$(largest_reply)" -lt 600000 &&
	test_equal 11000 "$(ls long/long | wc -l)" && umount_zkfs long
'

test_expect_success 'a huge list is refused and never fetched, with both kinds of watches' '
	fill_huge && mount_zkfs m && mount_zkfs nodes watch=nodes &&
	is_refused m && is_refused nodes &&
	test "$(largest_reply)" -lt 3000000
'

test_expect_success INOTIFYWAIT 'a watcher of the directory gets events after a burst' '
	watch events -e create m/top/huge &&
	fill /top/huge $burst_count 10 &&
	wait_for 240 "cli create -s /top/huge/later && grep later events"
'

test_expect_success 'zkcli lists it' '
	test_equal "$(zk stat /top/huge numChildren)" "$(cli ls /top/huge | wc -w)"
'

test_expect_success 'the mount lists it again once it has shrunk' - <<\EOT
	zk run <<-\END &&
	for number in range(1, 671):
	    zk.delete_async("/top/huge/%s%010d" % ("n" * 99990, number))
	zk.sync("/")
	END
	wait_for 30 "ls m/top/huge >names" && test_grep "^file$" names &&
	cli deleteall /top && ! zk exists /top
EOT

test_expect_success 'a server with little memory withholds only the lists that it cannot send' '
	start_zkfsd small clientMemoryLimitMb=8 &&
	lines "create /top" "create /top/huge" "create /top/huge/file value" | cli &&
	fill /top/huge 420 10000 && fill /fits 419 10000 &&
	mount_zkfs tight &&
	ls tight/fits && is_refused tight
'

requests_received () {
	four_letter "$server_port" srvr | sed -n "s/^Received: //p"
}

test_expect_success 'a file with too many children is not read again and again' '
	mount_zkfs maker && mkdir maker/d && touch maker/d/f && chmod 755 maker/d/f &&
	umount_zkfs maker && fill /d/f 420 10000 &&
	mount_zkfs quiet watch=nodes && stat quiet/d && before=$(requests_received) &&
	for round in 1 2 3 4 5
	do
		zk create /d/f/$round && zk set /d/f $round || return 1
	done &&
	test $(($(requests_received) - before)) -lt 1000 && umount_zkfs quiet
'

test_expect_success 'the mount lists the directory once the server has more memory' '
	stop_server small && sed -i /clientMemoryLimitMb/d small/zoo.cfg && start_zkfsd small &&
	wait_for 30 "ls tight/top/huge >names" && test_grep "^file$" names && umount_zkfs tight
'

test_expect_success APACHE 'a server that ignores the limit sends the list to a mount only once' '
	export _JAVA_OPTIONS=-Xmx2g && start_apache apache maxSessionTimeout=60000 &&
	fill_huge && before=$(sent_mib) &&
	mount_zkfs old timeout=60 && is_refused old &&
	mount_zkfs old-nodes timeout=60,watch=nodes && is_refused old-nodes &&
	test $(($(sent_mib) - before)) -lt 140 &&
	cli deleteall /top && ! zk exists /top
'

# The burst fills the queue of events, so the mount leaves out those of /w until it has drained.
test_expect_success INOTIFYWAIT 'a multi makes an open file a directory while the queue is full' - <<\EOT
	start_zkfsd crowded &&
	lines "create /burst" "create /w" "create /w/f value" | cli &&
	(unset ZKFS_CHECK && mount_in_background full) &&
	watch held -e delete_self full/burst &&
	watch out -e create -e delete full/w &&
	{ exec 4<full/w/f; } &&
	hold_notifier full &&
	fill /burst 101000 10 && sync full &&
	zk run <<-\END &&
	from kazoo.protocol.serialization import SetData
	multi = zk.transaction()
	multi.operations.append(SetData("/w/f", None, -1))
	multi.create(f"/w/f/{0:032}__lock__{0:010}")
	assert not any(isinstance(result, Exception) for result in multi.commit())
	END
	wait_for 30 'test -d full/w/f' &&
	{ exec 4<&-; } &&
	kill -s CONT $notifier &&
	wait_for 30 'grep "^DELETE full/w/f$" out' &&
	wait_for 240 'grep "^CREATE,ISDIR full/w/f$" out'
EOT

test_done
