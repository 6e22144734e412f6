#!/bin/sh
test_description='sessions of zkfsd beside Apache servers: their ephemerals, their connections, who is refused'
: "${TEST_TIMEOUT:=300}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

test_expect_success 'a client that has seen more is refused, and one line tells both zxids' '
	start_zkfsd lost &&
	raw "$(cat lost/port)" <<-END &&
		for _ in range(20):
		    client = Client(port)
		    client.send_frame(connect_request(timeout_ms=10000, last_zxid=0x1234))
		    assert client.socket.recv(1) == b""
	END
	test_grep "refused: it has seen zxid 0x1234, and the last one here is 0x0" lost/log &&
	test_equal 1 "$(grep -c "refused: it has seen" lost/log)" &&
	stop_server lost
'

test_expect_success 'the end of a connection whose client has moved, and says no more, is closed' '
	make_ensemble 3 &&
	start_member zkfsd 1 2 3 &&
	old=$(a_follower) &&
	new=$(leader) &&
	answers "$new" mntr "^zk_pending_syncs	0$" &&
	raw "$(cat "$old/port")" "$(cat "$new/port")" <<-END &&
		import threading, time
		here = Client(port)
		timeout, session, password = here.connect(timeout_ms=1000)
		moved = Client(int(args[0]))
		assert moved.connect(session, password, 1000)[1] == session
		ended = threading.Event()
		def ping():
		    while not ended.wait(0.2):
		        moved.send_frame(request(-2, 11))
		        assert moved.reply() == (-2, 0)
		pings = threading.Thread(target=ping)
		pings.start()
		begun = time.monotonic()
		assert here.is_closed()
		assert time.monotonic() - begun > 0.7  # its lease ends 0.9 s after it connected
		ended.set()
		pings.join()
		moved.send_frame(request(-2, 11))
		assert moved.reply() == (-2, 0), "the session has ended, too"
	END
	stop_ensemble &&
	mkdir moved && mv 1 2 3 moved
'

# fill_session N: a session of member N creates ephemerals until it is refused, with many on their way
# at a time, some by one multi. It had room for what Apache reads in a closeSession, 2097150 bytes less
# the 48 around the paths; then it ends.
fill_session () {
	zk_at "$1" run <<-END
		from kazoo.exceptions import BadArgumentsError
		room = 2 * 1048575 - 48
		size = 0
		refused = 0
		def path(number):
		    return "/" + "%07d" % number + "e" * 992
		def note(result, sizes):
		    global size, refused
		    try:
		        # Of a multi that the leader refused, the results are exceptions.
		        results = result.get(60)
		        if isinstance(results, list) and isinstance(results[0], Exception):
		            raise results[0]
		        size += sizes
		    except BadArgumentsError:
		        refused += 1
		pending = []
		for number in range(0, 2200, 2):
		    pending.append((zk.create_async(path(number), ephemeral=True), 1004))
		    both = zk.transaction()
		    both.create(path(number + 1), ephemeral=True)
		    both.check("/", -1)
		    pending.append((both.commit_async(), 1004))
		for result, sizes in pending:
		    note(result, sizes)
		assert refused > 0 and size <= room < size + 1004, (size, refused)
		# One that fits exactly, and not one byte more.
		left = room - size
		if left > 5:
		    zk.create("/" + "x" * (left - 5), ephemeral=True)
		try:
		    zk.create("/y", ephemeral=True)
		    assert False, "it was not refused"
		except BadArgumentsError:
		    pass
	END
}

# all_live: every member serves, and has the same tree, without an ephemeral.
all_live () {
	for live_at in $members
	do
		alive "$(cat "$live_at/pid")" && serves "$live_at" || return 1
	done &&
	same_trees &&
	test_equal zookeeper "$(zk_at 1 ls /)"
}

for kind in zkfsd apache
do
	test_expect_success APACHE "$kind leads: the largest closeSession that is let happen ends nobody" '
		make_ensemble 3 &&
		case $kind in
		zkfsd) start_member apache 1 2 && start_member zkfsd 3 && let_lead 3 ;;
		apache) start_member apache 1 2 && start_member zkfsd 3 && test "$(leader)" != 3 ;;
		esac &&
		fill_session 3 &&
		all_live
	'

	test_expect_success APACHE "$kind leads: nor does it when the servers read their logs again" '
		stop_ensemble &&
		start_member apache 1 2 &&
		start_member zkfsd 3 &&
		all_live &&
		stop_ensemble &&
		mkdir "of-$kind" && mv 1 2 3 "of-$kind"
	'
done

test_done
