#!/bin/sh
test_description='a free or released lock takes one round trip, and no waiter gets a lock that it has lost'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

contenders_are () {
	wait_for 30 "test \$(getfattr --only-values -n user.zk.numChildren near/f) = $1"
}

# queue_up FILE COUNT [COMMAND]: a waiter for FILE is contender number COUNT. When its wait ends, it
# writes the status of flock, or else of COMMAND, to the FIFO result.
queue_up () {
	{ (exec 7>&- 8>&- 9<>"$1"; flock 9 && eval "${3-}"; echo $? >result) & } &&
	counted_too=$! &&
	contenders_are "$2"
}

result_is () {
	read -r result <result && test_equal "$1" "$result"
}

test_expect_success 'a free lock takes one round trip, for a reader and for a writer' - <<\EOT
	start_server server maxSessionTimeout=120000 &&
	mount_zkfs near && mount_counted far timeout=120 &&
	mkfifo result && echo value >near/f && sync far &&
	{ exec 8<far/f; } && at_most_trips 1 far flock 8 && flock -u 8 &&
	{ exec 8<>far/f; } && at_most_trips 1 far flock 8 && flock -u 8 &&
	count_trips far flock far/f true && at_most_trips 1 far flock far/f true &&
	{ exec 7<near/f 8<near/f; }
EOT

# The waiter keeps the lock until its result is read, so the count cannot include its release.
test_expect_success 'the waiter behind two readers lists the contenders once after the last release' - <<\EOT
	flock -s 7 && flock -s 8 &&
	mkfifo granted &&
	queue_up far/f 3 'echo >granted' &&
	count_trips far flock -u 7 &&
	hold_replies far && flock -u 8 &&
	count_trips far eval 'read -r _ <granted' && test_equal 1 "$trips" &&
	result_is 0 &&
	contenders_are 0
EOT

test_expect_success 'it waits on if only the reader just ahead of it has gone' - <<\EOT
	flock -s 7 && flock -s 8 &&
	queue_up far/f 3 'test -e released' &&
	count_trips far : &&
	flock -u 8 && sync far && count_trips far : &&
	: >released && flock -u 7 &&
	result_is 0 &&
	contenders_are 0
EOT

test_expect_success 'it reads what the holder has written' - <<\EOT
	flock 8 &&
	queue_up far/f 2 'test "$(cat <&9)" = newer' &&
	count_trips far : &&
	hold_replies far && echo newer >near/f && flock -u 8 &&
	count_trips far result_is 0 &&
	contenders_are 0
EOT

test_expect_success 'it finds no ephemeral of a holder whose session has ended' - <<\EOT
	mkfifo go &&
	{ zk run <<-\EOF &
	zk.create("/f/%s__lock__" % (32 * "0"), ephemeral=True, sequence=True)
	for i in range(100):
	    zk.create_async("/owned-%d" % i, b"x", ephemeral=True)
	zk.create("/leader", b"x", ephemeral=True)
	open("go").read()
	EOF
	} &&
	wait_for 30 'test -e far/leader' &&
	queue_up far/f 2 '! ls far | grep -e owned -e leader && test ! -e far/leader' &&
	count_trips far ls far &&
	echo >go &&
	result_is 0 &&
	contenders_are 0
EOT

test_expect_success 'a waiter whose contender was deleted by hand does not get the lock' - <<\EOT
	flock 8 && holder=$(zk ls /f) &&
	queue_up far/f 2 &&
	count_trips far : &&
	zk delete "/f/$(zk ls /f | grep -v "$holder")" &&
	flock -u 8 &&
	read -r result <result && test "$result" != 0
EOT

test_expect_success 'nor does one that was stopped until its session expired, with the release in its socket' - <<\EOT
	mount_zkfs sleeper timeout=2 && sleeper=$(mount_pid sleeper) &&
	flock 8 &&
	queue_up sleeper/f 2 &&
	test_when_finished "kill -s CONT $sleeper" && silence $sleeper &&
	flock -u 8 &&
	flock -w 60 8 &&
	kill -s CONT $sleeper &&
	read -r result <result && test "$result" != 0
EOT

# A failed write uses a zxid too.
last_zxid () {
	four_letter "$server_port" srvr | grep Zxid
}

# With O_TRUNC, a commit needs no reply before it is sent, and would overwrite any version.
test_expect_success 'a holder that has not heard of the loss cannot overwrite the next holder' - <<\EOT
	{ "$PYTHON" - 2>holder.err <<-\EOF &
	import fcntl, os
	file = os.open("far/fenced", os.O_WRONLY | os.O_CREAT | os.O_TRUNC)
	fcntl.flock(file, fcntl.LOCK_EX)
	os.write(file, b"old")
	open("written", "w").close()
	open("go").read()
	os.fsync(file)
	EOF
	} && holder=$! && counted_too= &&
	wait_for 30 'test -e written' &&
	hold_replies far &&
	zk delete "/fenced/$(zk ls /fenced)" &&
	sync near && flock near/fenced sh -c 'echo next >near/fenced' &&
	wait_for 30 'test -z "$(zk ls /fenced)"' && before=$(last_zxid) &&
	echo >go &&
	wait_for 30 'test "$(last_zxid)" != "$before"' &&
	count_trips far : &&
	test_status 1 wait "$holder" && test_grep 'Input/output error' holder.err &&
	test_equal next "$(zk get /fenced)"
EOT

test_done
