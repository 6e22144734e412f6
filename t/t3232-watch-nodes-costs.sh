#!/bin/sh
test_description='watch=nodes: an unlock wakes only the next waiter, and no watch is left behind'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT

# The long timeout keeps pings out of the counts.
options=watch=nodes,timeout=120

requests () {
	four_letter "$server_port" srvr | sed -n 's/^Received: //p'
}

contenders_are () {
	wait_for 30 "test \$(zk stat $1 numChildren) = $2"
}

test_expect_success 'a grant costs under 10 requests with 20 waiters on 20 mounts' - <<\EOT
	start_server server maxSessionTimeout=120000 && mount_zkfs other timeout=120 &&
	echo x >other/lock && exec 8<other/lock && flock 8 && waiters= &&
	for i in $(seq 20)
	do
		mount_for_now m$i $options 8<&- &&
		{ flock m$i/lock sh -c "echo $i >>granted" 8<&- & } && waiters="$waiters $!" &&
		contenders_are /lock $((i + 1)) || return 1
	done &&
	before=$(requests) && exec 8<&- && wait $waiters &&
	count=$(($(requests) - before)) && echo "$count requests for 20 grants" &&
	test_equal "$(seq 20)" "$(cat granted)" && test $count -lt 200
EOT

# queue PATH COUNT: so many contenders of other clients are below that znode.
queue () {
	for i in $(seq "$2")
	do
		zk create -s "$1/$(printf %032d "$i")__lock__" x || return 1
	done
}

test_expect_success 'a chmod and a real child of a contended file are still raised' - <<\EOT
	mkdir other/d && echo x | tee other/d/seen other/d/unseen && chmod 664 other/d/unseen &&
	queue /d/seen 2 &&
	mount_for_now m $options && cat m/d/seen && watch out -e attrib -e create m/d &&
	sync m && queue /d/unseen 2 && sync m &&
	chmod 755 other/d/seen other/d/unseen &&
	wait_for 20 'grep "ATTRIB m/d/seen" out && grep "ATTRIB m/d/unseen" out' &&
	zk create /d/seen/child x && wait_for 20 'grep "CREATE,ISDIR m/d/seen" out'
EOT

# Each of these queues delays the list for longer than the test waits.
long_queue () {
	zk run "$1" <<-\EOF
	for i in range(100):
	    zk.create("%s/%032d__lock__" % (args[0], i), sequence=True)
	EOF
}

test_expect_success 'a stat and a sync do not wait for the delayed list' - <<\EOT
	echo x | tee other/mode other/type && long_queue /mode && long_queue /type &&
	mount_for_now m $options && cat m/mode m/type &&
	chmod 755 other/mode && wait_for 10 'test $(stat -c %a m/mode) = 755' &&
	zk create /type/child inside && sync m && test_equal inside "$(cat m/type/child)"
EOT

test_expect_success 'the entries of a locked directory are raised at once' - <<\EOT
	mkdir other/locked && long_queue /locked && mount_for_now m $options && ls m/locked &&
	watch out -e create m/locked && zk create /locked/new x &&
	wait_for 10 'grep "CREATE m/locked/new" out'
EOT

watches_on () {
	four_letter "$server_port" wchp | grep -cx "$1"
}

# The mount hears of the file, and asks for its data watch, only after the file is gone.
test_expect_success 'a file that is deleted while its watch is being set leaves no watch' - <<\EOT
	zk create /brief && zk create /brief/kept x && mount_counted far $options &&
	test_when_finished 'umount_zkfs far' && count_trips far ls far/brief &&
	hold_replies far && zk set /brief/kept y && zk delete /brief/kept &&
	count_trips far sync far && count_trips far sync far &&
	test_equal 1 "$(watches_on /brief)" && test_equal 0 "$(watches_on /brief/kept)" &&
	zk create /brief/kept again && wait_for 10 'test "$(cat far/brief/kept)" = again' &&
	zk set /brief/kept last && wait_for 10 'test "$(cat far/brief/kept)" = last'
EOT

test_done
