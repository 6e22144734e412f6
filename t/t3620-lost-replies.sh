#!/bin/sh
test_description='the reply to a change is lost: what the caller is told after a restart, a gap, a signal or a timeout'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# mount_by_relay NAME OPTIONS PORT...: the relay of the helpers below is that of this mount.
mount_by_relay () {
	relay=relay-$1
	relay_mount=$1
	relay_options=$2
	shift 2
	mkdir "$relay" &&
	launch "$relay" "$PYTHON" -B "$srcdir/t/model/relay.py" 0 0 "$@" &&
	wait_for 20 "grep 127.0.0.1 $relay/log" &&
	mount_zkfs "$relay_mount" "$relay_options" "$(cat "$relay/log")"
}

# tell_relay SIGNAL WORD: and waits for the line that confirms it.
tell_relay () {
	: >"$relay/log" &&
	kill -s "$1" "$(cat "$relay/pid")" &&
	wait_for 20 "grep ^$2 $relay/log"
}

# lose_reply COMMAND: it runs in the background as $caller. When this returns, its first change has
# been applied, and the mount can't reach a server.
lose_reply () {
	tell_relay USR1 armed &&
	{ sh -c "exec $1" 2>caller.err & } &&
	caller=$! &&
	wait_for 20 "grep ^closed $relay/log"
}

reconnect () {
	tell_relay USR2 open
}

# ends_unknown PATH: the caller gets EIO, and the log of its mount names the path.
ends_unknown () {
	! wait "$caller" &&
	test_grep 'Input/output error' caller.err &&
	test_grep " $1: outcome unknown" "$relay_mount.log"
}

# A program that handles SIGUSR1, and appends with O_SYNC: after EINTR, Python would write again.
cat >append.py <<'EOF'
import os, signal, sys
signal.signal(signal.SIGUSR1, lambda *_: None)
file = os.open(sys.argv[1], os.O_WRONLY | os.O_APPEND | os.O_SYNC)
os.write(file, b"+")
os.close(file)
EOF

test_expect_success 'a mount behind a relay' '
	start_server server maxSessionTimeout=60000 &&
	zk create /f 1 &&
	mount_by_relay m timeout=30,noinotify,link=copy "$server_port"
'

test_expect_success XATTR 'a lock whose reply was lost has the right fencing token' - <<\EOT
	zk create /lock 1 &&
	echo 'echo $ZKFS_LOCK_TOKEN >token; getfattr --only-values -n user.zk.holders m/lock' >tell &&
	lose_reply "$builddir/zkrun lock m/lock sh tell >holders" && reconnect && wait "$caller" &&
	test_grep "^exclusive $(cat token) " holders
EOT

# 5 is setData, and 14 is the multi with which zkfsd also checks the czxid.
# The mount may ask for a read lease (9), and read the file or its ACL before it. Only the question
# about visible writes (4) follows, after the first write of a connection.
test_expect_success 'without a loss, a write is one request and needs no barrier' '
	cat m/f &&
	tell_relay HUP opcodes &&
	/bin/echo 2 >m/f &&
	tell_relay HUP opcodes &&
	if test "$TEST_SERVER" = apache; then opcode=5; else opcode=14; fi &&
	test_grep "^opcodes\( [3469]\)* $opcode\( 4\)\?$" "$relay/log"
'

test_expect_success 'the owner proves that an ephemeral was created' '
	lose_reply "touch m/.ephemeral/mine" &&
	reconnect &&
	wait "$caller" &&
	test_equal "$(($(status_of m session)))" "$(zk stat /mine ephemeralOwner)"
'

test_expect_success 'a file in .ephemeral/.ttl=0 goes if its writer is killed during the create' '
	lose_reply "dd if=/dev/null of=m/.ephemeral/.ttl=0/tied conv=fsync" &&
	zk exists /tied &&
	kill -s KILL "$caller" &&
	reconnect &&
	wait_for 20 "! zk exists /tied" &&
	zk exists /mine
'

test_expect_success 'its delete is not repeated on a successor' '
	{ exec 8>m/.ephemeral/.ttl=0/tied; } && echo value >&8 &&
	tell_relay USR1 armed &&
	exec 8>&- &&
	wait_for 20 "grep ^closed $relay/log" &&
	zk create /tied theirs &&
	reconnect &&
	sync m && sync m &&
	test_equal theirs "$(zk get /tied)"
'

test_expect_success 'a write is not repeated over a newer value, and the mount shows that value' '
	echo A >value &&
	lose_reply "cp value m/f" &&
	zk set /f B &&
	reconnect &&
	if test "$TEST_SERVER" = apache
	then
		ends_unknown /f
	else
		wait "$caller"
	fi &&
	test_equal B "$(zk get /f)" &&
	test_equal B "$(cat m/f)"
'

test_expect_success 'an append under a lock is applied once, and the lock survives the lost reply' - <<\EOT
	test_when_finished 'exec 8>&-' &&
	{ exec 8>>m/fenced; } && flock 8 &&
	lose_reply "dd if=value conv=fsync >&8" &&
	reconnect &&
	if test "$TEST_SERVER" = apache
	then
		ends_unknown /fenced
	else
		wait "$caller"
	fi &&
	flock -n 8 && echo B | dd conv=fsync >&8 &&
	test_equal 'A B' "$(zk get /fenced | xargs)"
EOT

test_expect_success 'a link whose reply was lost does not fail because of its own copy' '
	lose_reply "ln m/f m/linked" &&
	reconnect &&
	if test "$TEST_SERVER" = apache
	then
		ends_unknown /linked
	else
		wait "$caller"
	fi &&
	test_equal B "$(cat m/linked)"
'

test_expect_success 'a fatal signal ends the wait at once, and the log says what is unknown' '
	lose_reply "mkdir m/killed" &&
	kill "$caller" &&
	wait_for 10 "! alive $caller" &&
	test_grep " /killed: outcome unknown" m.log &&
	reconnect &&
	wait_for 20 "test -d m/killed"
'

test_expect_success 'without a server for the timeout, the error is EIO and not ETIMEDOUT' '
	mount_by_relay short timeout=3 "$server_port" &&
	lose_reply "mkdir short/late" &&
	ends_unknown /late &&
	reconnect &&
	wait_for 20 "test -d short/late" &&
	lose_reply "cp value short/f" &&
	ends_unknown /f &&
	umount_zkfs short
'

test_expect_success 'so it is when the session expires first' '
	mount_by_relay hard timeout=3,hard "$server_port" &&
	touch hard/.ephemeral/alive &&
	lose_reply "rmdir hard/late" &&
	wait_for 30 "! zk exists /alive" &&
	reconnect &&
	ends_unknown /late &&
	umount_zkfs hard
'

test "$TEST_SERVER" = zkfsd || test_done

# The holder of a lock, whose commit begins when the file go is there.
cat >holder.py <<'EOF'
import fcntl, os, sys, time
file = os.open(sys.argv[1], os.O_RDWR)
fcntl.flock(file, fcntl.LOCK_EX)
os.read(file, 3)
os.pwrite(file, b"new", 0)
print("holds", flush=True)
while not os.path.exists("go"):
    time.sleep(0.01)
os.close(file)
EOF

# The session survives, since a server that starts gives each its whole timeout.
test_expect_success 'a commit that timed out is not sent again after its lock is released' '
	zk create /locked old &&
	mount_zkfs direct timeout=8 &&
	session=$(status_of direct session) &&
	{ "$PYTHON" holder.py direct/locked >holder.out 2>caller.err & } &&
	caller=$! &&
	wait_for 20 "grep holds holder.out" &&
	silence "$(cat server/pid)" &&
	: >go &&
	! wait "$caller" &&
	stop_server server KILL &&
	start_server &&
	wait_for 30 "flock -n direct/locked true" &&
	test_equal "$session" "$(status_of direct session)" &&
	sync direct &&
	test_equal old "$(zk get /locked)" &&
	umount_zkfs direct
'

# The timer commits the first write, whose reply never arrives. The unlock waits for the timeout.
test_expect_success 'nor is a write that waited for such a commit' - <<\EOT
	mount_counted held timeout=20,commit=1 && test_when_finished 'exec 8>&-; umount_zkfs held' &&
	{ exec 8>held/queued; } && flock 8 && hold_replies held &&
	zk run <<-\EOF &&
	import os
	os.write(8, b"first")
	wait_for(30, lambda: zk.get("/queued")[0] == b"first")
	os.write(8, b"second")
	EOF
	stop_server held.counter KILL && stop_server &&
	flock -u 8 &&
	start_server 8>&- &&
	launch held.counter "$PYTHON" "$srcdir/t/lib/proxy.py" "${counter_addr#*:}" "$server_port" 8>&- &&
	wait_for 30 'flock -n held/queued true' &&
	test_fails_with 'Input/output error' sh -c 'dd if=/dev/null conv=fsync >&8' &&
	test_equal first "$(zk get /queued)"
EOT

relay='relay-m'
relay_mount=m

# The deadline of the first look at the signal has long passed when the server is back.
test_expect_success 'a caller that handles its signal waits for the outcome' '
	zk set /f 1 &&
	sync m &&
	lose_reply "$PYTHON append.py m/f" &&
	kill -s USR1 "$caller" &&
	stop_server &&
	start_server &&
	reconnect &&
	wait "$caller" &&
	test_equal 1+ "$(zk get /f)"
'

# After TERM the server has written its tree, so it knows the reply only from its log.
for signal in TERM KILL
do
	test_expect_success "every kind of change succeeds once across a restart by $signal" '
		d=m/$signal &&
		for command in "mkdir $d" "tee $d/a <value" "tee -a $d/a <value" "mv $d/a $d/b" \
			"cp value $d/c" "mv $d/b $d/c" "tee $d/.sequential/q- <value" \
			"mv $d/c $d/.sequential/r-" "mv $d $d-moved" "rm $d-moved/q-*"
		do
			lose_reply "$command" &&
			stop_server server "$signal" &&
			start_server &&
			reconnect &&
			wait "$caller" || { cat caller.err; return 1; }
		done &&
		test_equal 1 "$(ls "$d-moved" | wc -l)" &&
		test_equal "A A" "$(cat "$d-moved"/r-* | xargs)"
	'
done

recall=10001

# skips_by_snapshot N ZXID: member N loses its data, and the leader, member 3, sends it a snapshot
# that includes ZXID. That fails until the leader has written ZXID to its stored tree.
skips_by_snapshot () {
	stop_member "$1" &&
	rm -r "$1"/data/zkfs-* &&
	start_member zkfsd "$1" &&
	sent=$(sed -n "s/.* learner $1: at .* SNAP(\(.*\))/\1/p" 3/log | tail -n 1) &&
	test "$((${sent:-0}))" -ge "$2"
}

# Members 1 and 2 get a gap, and only member 3 remembers.
test_expect_success 'a server that has received a snapshot does not know, and another is asked' '
	make_ensemble 3 maxSessionTimeout=60000 &&
	echo commitLogCount=1 >>3/zoo.cfg &&
	start_member zkfsd 1 2 3 &&
	let_lead 3 &&
	zk_at 1 create /log "" &&
	mount_by_relay e timeout=40 $(cat 1/port 2/port 3/port) &&
	lose_reply "$PYTHON append.py e/log" &&
	written=$(zk_at 3 stat /log mzxid) &&
	wait_for 30 "skips_by_snapshot 1 $written" &&
	wait_for 30 "skips_by_snapshot 2 $written" &&
	stop_member 3 &&
	wait_for_modes 1 2 &&
	reconnect &&
	wait_for 30 "kill -s HUP $(cat relay-e/pid) && grep \"^opcodes.* $recall\" relay-e/log" &&
	alive "$caller" &&
	start_member zkfsd 3 &&
	wait "$caller" &&
	test_equal + "$(cat e/log)" &&
	! grep "outcome unknown" e.log
'

test_done
