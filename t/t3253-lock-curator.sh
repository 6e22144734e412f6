#!/bin/sh
test_description='the locks of a mount and those of Apache Curator exclude each other'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/trips.sh"
. "$srcdir/t/lib/zkrun.sh"

prereq_CURATOR () {
	needs_program java || return 1
	java --list-modules | grep -q '^jdk.compiler@' || { echo "java has no compiler"; return 1; }
	test -r /usr/share/java/curator-recipes.jar ||
		{ echo "no Debian package libcurator-recipes-java"; return 1; }
}

test_on_both_servers
test_skip_file_without FUSE,KAZOO,CURATOR

classpath=$(printf '/usr/share/java/%s.jar:' curator-recipes curator-framework curator-client \
	guava slf4j-api zookeeper)

# hold NAME: the file NAME.held has the fencing token, if there is one, until "release NAME".
script hold <<\END
echo "${ZKFS_LOCK_TOKEN-}" >"$1.new" && mv "$1.new" "$1.held" &&
read -r _ <"$1.release" && rm "$1.held"
END

script add-one <<\END
read -r value <counter && echo $((value + 1)) >counter && echo "${ZKFS_LOCK_TOKEN-}" >>"$1"
END

# This relay loses the reply to a mount's first create of a contender, and hits the multi that places
# it with the fault in the lock's name. A zkfsd repeats a lost reply. With Apache's server, the
# mount has to find out what has happened.
cat >loser.py <<\END
import re
import signal
import struct
import sys

from relay import Fault, Relay

CREATE2, MULTI = 15, 14


class Loser(Relay):
    seen = set()

    def fault_for(self, frame):
        opcode = struct.unpack(">i", frame[8:12])[0]
        lock = re.search(rb"/lost-(\w+)/\w+__lock__", frame)
        if opcode not in (CREATE2, MULTI) or not lock or (opcode, lock[1]) in self.seen:
            return None
        self.seen.add((opcode, lock[1]))
        print("hit", opcode, lock[1].decode(), flush=True)
        return Fault(0, lock[1].decode() if opcode == MULTI else "reply", 2)


print(Loser([int(sys.argv[1])]).address, flush=True)
signal.pause()
END

curator () {
	echo "$*" >orders
}

# begin NAME: the next contenders want that lock. Its counter has left 0 behind, which is the one
# number that Curator sorts before a new contender of a mount.
begin () {
	lock=$1 queued=0 &&
	rm -f ./*.held ./*.release &&
	flock "m/$lock" true && sync m n
}

# queue NAME KIND [MOUNT]: KIND is one of Curator's, an option of flock, zkrun, or kazoo.
queue () {
	case $2 in
	mutex | write | read) curator take "$1" "$2" "/$lock" ;;
	zkrun) mkfifo "$1.release" && { zkrun lock "$3/$lock" hold "$1" & } ;;
	kazoo)
		mkfifo "$1.release" &&
		{ echo "with zk.Lock('/$lock'): __import__('os').system('hold $1')" | zk run & } ;;
	*) mkfifo "$1.release" && { flock "$2" "$3/$lock" hold "$1" & } ;;
	esac &&
	queued=$((queued + 1)) &&
	wait_for 20 "test \$(zk ls /$lock | wc -l) = $queued"
}

# turn NAME...: these get the lock, and nobody else has it. Then they release it.
turn () {
	for name
	do
		wait_for 20 "test -e $name.held" || return
	done &&
	zk ls "/$lock" >/dev/null &&
	test_equal "$(printf '%s.held\n' "$@")" "$(ls -- *.held)" &&
	for name
	do
		if test -p "$name.release"; then echo >"$name.release"; else curator release "$name"; fi &&
		wait_for 20 "test ! -e $name.held" || return
	done
}

turns () {
	for each
	do
		turn "$each" || return
	done &&
	wait_for 20 "test -z \"\$(zk ls /$lock)\""
}

# token_of NAME: waits for its turn, and compares its token with that of user.zk.holders.
token_of () {
	wait_for 20 "test -e $1.held" &&
	test_equal "$(cat "$1.held")" \
		"$(getfattr --only-values -n user.zk.holders "n/$lock" | cut -d ' ' -f 2)" &&
	cat "$1.held"
}

test_expect_success 'Curator connects' - <<\EOT
	start_server && mount_zkfs m && mount_zkfs n watch=nodes &&
	mkdir java && mkfifo orders &&
	launch java sh -c 'exec "$@" <>orders' - java -XX:+UseSerialGC -XX:TieredStopAtLevel=1 \
		-cp "$classpath" "$srcdir/t/lib/CuratorLocks.java" "$server_addr" &&
	wait_for 60 'grep ^connected java/log'
EOT

test_expect_success 'a mount locks a path that Curator has created' - <<\EOT
	lock=made queued=1 && curator take a mutex /made && wait_for 20 'test -e a.held' && sync m &&
	queue b -x m && queue c mutex && turn a && turn b && turn c
EOT

for kind in mutex write
do
	test_expect_success "a $kind lock waits for an exclusive lock and for a shared one" - <<-\EOT
		begin "$kind-x" && queue a -x m && queue b "$kind" && turns a b &&
		begin "$kind-s" && queue a -s m && queue b "$kind" && turns a b
	EOT

	test_expect_success "a mount waits for a $kind lock" - <<-\EOT
		begin "$kind-first" && queue a "$kind" && wait_for 20 'test -e a.held' &&
		test_status 1 flock -n "m/$lock" true && test_status 1 flock -n -s "m/$lock" true &&
		test_status 1 flock -w 0.2 "m/$lock" true &&
		wait_for 20 "test \$(zk ls /$lock | wc -l) = 1" &&
		queue b -x m && turns a b && flock -n "m/$lock" true
	EOT

	test_expect_success "waiters for $kind locks and those of mounts take turns in order" - <<-\EOT
		begin "$kind-queue" &&
		queue a -x m && queue b "$kind" && queue c "$kind" && queue d -x n && queue e -x m &&
		queue f "$kind" && queue g -s m && queue h -s n && queue i "$kind" &&
		turn a && turn b && turn c && turn d && turn e && turn f && turn g h && turns i
	EOT
done

test_expect_success 'a read lock goes with shared locks, and an exclusive lock waits for it' - <<\EOT
	begin readers &&
	queue a read && queue b -s m && queue c read && queue d -x n && queue e write &&
	turn a b c && turns d e
EOT

test_expect_success 'a conversion lets no Curator in' - <<\EOT
	begin converted && queue a mutex && mkfifo step &&
	{ "$PYTHON" - <<-\EOF &
	import errno, fcntl
	file = open("m/converted", "r+")
	for kind in fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_SH:
	    fcntl.lockf(file, kind)
	open("b.held", "w").close()
	open("step").read()
	try:
	    fcntl.lockf(file, fcntl.LOCK_EX)
	except OSError as error:
	    open("upgrade", "w").write(errno.errorcode[error.errno])
	open("step").read()
	EOF
	} &&
	wait_for 20 'grep waiting m/.zkfs/locks' &&
	curator release a && wait_for 20 'test -e b.held' &&
	queue c mutex && echo >step &&
	wait_for 20 'grep EDEADL upgrade' && test ! -e c.held &&
	rm b.held && echo >step && turns c
EOT

test_expect_success 'kazoo waits for a contender that has waited for Curator' - <<\EOT
	begin kazoo && queue a mutex && queue b -x m && queue c kazoo && queue d -x n && turns a b c d
EOT

# Release 1.3.0 takes a path for a directory once it has seen a contender of Curator's in it.
test_expect_success RELEASED 'so does a mount of the last release, and it is waited for' - <<\EOT
	begin released && queue a mutex && queue b -x m && turn a && wait_for 20 'test -e b.held' &&
	(builddir=$release_dir && mount_zkfs old) &&
	queued=1 && queue c -x old && queue d -x n && queue e -s old && turns b c d e
EOT

# b gets no replies until c is in the queue, so c's znode is older than the one with which b holds.
test_expect_success 'fencing tokens follow the order of the grants' - <<\EOT
	mount_counted slow timeout=40 &&
	begin tokens && queue a mutex &&
	{ exec 9<slow/tokens; } && hold_replies slow && mkfifo b.release &&
	{ "$PYTHON" - <<-\EOF &
	import fcntl, os, struct, time
	fcntl.flock(9, fcntl.LOCK_EX)
	while not (token := struct.unpack("qqq", fcntl.ioctl(9, 0xC0187A01, bytes(24)))[0]):
	    time.sleep(0.01)
	os.system(f"ZKFS_LOCK_TOKEN={token} hold b")
	EOF
	} && { exec 9<&-; } &&
	queued=2 && wait_for 20 'test $(zk ls /tokens | wc -l) = 2' &&
	queue c zkrun m && count_trips slow : &&
	turn a && first=$(token_of b) && turn b && second=$(token_of c) && turns c &&
	test "$first" -lt "$second"
EOT

test_expect_success 'a waiter keeps its place and its token if requests or replies are lost' - <<\EOT
	mkdir relay &&
	launch relay env PYTHONPATH="$srcdir/t/model" "$PYTHON" loser.py "$server_port" &&
	wait_for 20 'grep 127.0.0.1 relay/log' && mount_zkfs lossy '' "$(head -n 1 relay/log)" &&
	for fault in request reply cut late
	do
		begin "lost-$fault" && sync lossy &&
		queue a mutex && queue b zkrun lossy && queue c mutex && queue d zkrun m &&
		wait_for 20 "grep 'hit 14 $fault' relay/log" &&
		turn a && first=$(token_of b) && turn b && turn c && second=$(token_of d) && turns d &&
		test "$first" -lt "$second" || return
	done
EOT

# Curator's threads ask again at once, so a mount gets through only if it keeps its place.
for kind in mutex write
do
	test_expect_success "no increment is lost among busy $kind locks, flock and zkrun" - <<-\EOT
		begin "$kind-busy" && echo 0 >counter && rm -f stop tokens others ./*.turns &&
		test_when_finished ': >stop' &&
		for name in a b c
		do
			curator count $name "$kind" "/$lock" || return
		done &&
		pids= &&
		for command in "flock m/$lock add-one others" "flock n/$lock add-one others" \
			"zkrun lock m/$lock add-one tokens" "zkrun lock n/$lock add-one tokens"
		do
			{ seq 40 | timeout 60 xargs -I{} $command & } && pids="$pids $!" || return
		done &&
		for pid in $pids
		do
			wait "$pid" || return
		done &&
		: >stop && wait_for 20 'test -s a.turns && test -s b.turns && test -s c.turns' &&
		test_equal "$(cat counter)" "$(awk '{ sum += $1 } END { print sum + 160 }' ./*.turns)" &&
		sort -c -n -u tokens
	EOT
done

test_expect_success 'programs that poll the lock do not keep Curator from its turn' - <<\EOT
	begin polled && rm -f stop && test_when_finished ': >stop' &&
	queue a -x m && queue b mutex &&
	{ "$PYTHON" - <<-\EOF &
	import contextlib, fcntl, os, threading
	def poll(mount):
	    with open(mount + "/polled") as file:
	        while not os.path.exists("stop"):
	            with contextlib.suppress(BlockingIOError):
	                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
	                fcntl.flock(file, fcntl.LOCK_UN)
	            open("polling", "w").close()
	for mount in "mn" * 16:
	    threading.Thread(target=poll, args=[mount]).start()
	EOF
	} && pollers=$! &&
	wait_for 20 'test -e polling' && turn a && turn b &&
	: >stop && wait "$pollers" && flock -n m/polled true
EOT

test_done
