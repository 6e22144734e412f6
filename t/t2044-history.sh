#!/bin/sh
test_description='the history files of a server: their limits, their gaps, and zkfsd --backup --at'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without KAZOO

backup () {
	timeout 60 "$builddir/zkfsd" --backup "$@"
}

span () {
	zk get /zookeeper/at
}

has_history_files () {
	ls "$1"/data/zkfs-1/history.* >/dev/null 2>&1
}

# is_as_before DIR: a server that starts from this backup has every znode and Stat of "before".
is_as_before () {
	write_zoo_cfg "$1" extendedTypesEnabled=true &&
	start_zkfsd "$1" &&
	all_znodes >after &&
	stop_zkfsd "$1" &&
	test_cmp before after
}

test_expect_success 'a backup at a zxid has that tree, Stat for Stat, from a running or killed server' - <<\EOT
	start_zkfsd server extendedTypesEnabled=true "$super_digest" &&
	zk run <<-\END &&
	zk.create("/app/config", b"old", makepath=True)
	zk.create("/app/gone/child", None, makepath=True)
	zk.create("/zookeeper/quota/app/zookeeper_limits", b"count=100,bytes=-1", makepath=True)
	zk.create("/zookeeper/quota/app/zookeeper_stats", b"count=0,bytes=0")
	create_container("/app/container")
	create_ttl("/app/ttl", 3600000)
	END
	all_znodes >before &&
	zxid=$(now) &&
	zk run <<-\END &&
	from kazoo.security import READ_ACL_UNSAFE
	zk.set("/app/config", b"a new value")
	zk.set_acls("/app/config", READ_ACL_UNSAFE)
	for name in "gone", "container", "ttl":
	    zk.delete("/app/" + name, recursive=True)
	zk.create("/app/new")
	END
	backup running/data --at "$zxid" server/zoo.cfg >said &&
	test_grep "as it was at zxid $zxid, with 13 znodes" said &&
	stop_zkfsd server KILL &&
	backup killed/data --at "$zxid" server/zoo.cfg &&
	start_zkfsd &&
	stop_zkfsd &&
	backup stopped/data --at "$zxid" server/zoo.cfg &&
	is_as_before running &&
	is_as_before killed &&
	is_as_before stopped
EOT

test_expect_success 'a moment that the server does not have is refused, and leaves no directory' '
	test_fails_with "history reaches from zxid 0x0 " backup none --at 1d server/zoo.cfg &&
	test_fails_with "history reaches from zxid 0x0 " backup none --at 0xffff server/zoo.cfg &&
	test_fails_with "in the future" backup none --at 2999-01-01 server/zoo.cfg &&
	test_fails_with "--at takes a zxid" backup none --at yesterday server/zoo.cfg &&
	test_fails_with usage: "$builddir/zkfsd" --at 1s server/zoo.cfg &&
	! test -e none &&
	test_fails_with "already holds data" backup running/data --at 0s server/zoo.cfg
'

test_expect_success 'a backup at a time leaves out an erased value, and says so' - <<\EOT
	start_zkfsd &&
	zk create /key hunter2-hunter2 &&
	time=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ) &&
	zk delete /key &&
	as super erase /key &&
	wait_for 30 "grep 'are complete in the history files' server/log" &&
	stop_zkfsd &&
	backup erased --at "$time" server/zoo.cfg 2>said &&
	test_grep "the value of /key was erased" said &&
	! grep -ra hunter2 erased server/data/zkfs-1/history.*
EOT

test_expect_success 'so does a backup of a running server just after the erase' '
	start_zkfsd erasing "$super_digest" &&
	lines "create /key hunter2-hunter2" "stat /key" "delete /key" "erase /key" | as super >stat &&
	backup just-erased --at "$(sed -n "s/^cZxid = //p" stat)" erasing/zoo.cfg 2>said &&
	stop_zkfsd erasing &&
	test_grep "the value of /key was erased" said &&
	! grep -ra hunter2 just-erased
'

test_expect_success 'a restore of such a backup begins a new history' '
	"$builddir/zkfsd" --restore stopped/data server/zoo.cfg &&
	start_zkfsd &&
	test_equal old "$(zk get /app/config)" &&
	span >span &&
	test_grep "from zxid 0x[0-9a-f]*00000000 .*did not record older changes" span
'

test_expect_success 'history is as private as the databases' '
	stop_zkfsd &&
	rm server/data/zkfs-1/history.* &&
	chmod 600 server/data/zkfs-1/state.db &&
	start_zkfsd &&
	span &&
	test_equal 600 "$(stat -c %a server/data/zkfs-1/history.*)"
'

test_expect_success 'switching history off removes its files, and leaves a gap' '
	zxid=$(now) &&
	stop_zkfsd &&
	echo history.retain=0 >>server/zoo.cfg &&
	start_zkfsd &&
	! has_history_files server &&
	zk set /app/config unrecorded &&
	test_fails_with "switched off" backup none --at 0s server/zoo.cfg &&
	stop_zkfsd &&
	sed -i /^history.retain/d server/zoo.cfg &&
	start_zkfsd &&
	test_fails_with BadArguments zk get "/zookeeper/at/$zxid/app/config" &&
	stop_zkfsd
'

test_expect_success 'a server that has never written its tree has a past too' '
	start_zkfsd unwritten &&
	wait_for 30 "test \$(cat unwritten/data/zkfs-1/history.* | wc -c) -gt 48" &&
	stop_zkfsd unwritten &&
	backup unwritten-copy --at 0x0 unwritten/zoo.cfg >said &&
	test_grep "with 4 znodes" said
'

test_expect_success 'the limits take units, and a wrong value is refused' '
	write_zoo_cfg keys history.retain=120m history.maxBytes=2048MiB &&
	"$builddir/zkfsd" --check keys/zoo.cfg >checked &&
	test_grep "^history.retain=2h" checked &&
	test_grep "^history.maxBytes=2G" checked &&
	for line in retain=24 retain=-1h retain=999999999999999d maxBytes=1.5G maxBytes=
	do
		write_zoo_cfg keys "history.$line" &&
		test_fails_with "is not a" "$builddir/zkfsd" --check keys/zoo.cfg || return 1
	done
'

test_expect_success 'the metrics have the span and the size' - <<\EOT
	free_port &&
	http_port=$ret_port &&
	start_zkfsd measured admin.enableServer=true "admin.serverPort=$http_port" &&
	wait_for 30 "curl -s http://127.0.0.1:$http_port/metrics >metrics &&
		grep '^zkfs_history_size_bytes [1-9]' metrics" &&
	test_grep '^zkfs_history_first_zxid 0$' metrics &&
	test_grep '^zkfs_history_span_seconds [0-9]*$' metrics &&
	stop_zkfsd measured
EOT

test_expect_success 'a failed restore does not bring an erased value back' - <<\EOT
	free_port &&
	http_port=$ret_port &&
	start_zkfsd refusing admin.enableServer=true "admin.serverPort=$http_port" "$super_digest" &&
	"$PYTHON" "$srcdir/t/lib/apache-data.py" snapshot last-epoch 0 /app@7fffffff00000001 &&
	lines "create /key hunter2-hunter2" "delete /key" "erase /key" | as super &&
	curl -s -H "Authorization: digest super:test" --data-binary @last-epoch/version-2/snapshot.0 \
		"http://127.0.0.1:$http_port/commands/restore" &&
	test_grep "continuing with its old data" refusing/log &&
	span &&
	wait_for 30 "! grep -l hunter2 refusing/data/zkfs-1/history.*" &&
	stop_zkfsd refusing
EOT

# A script plays both voters. Like Apache's leader under load, it sends a snapshot of zxid 1 that
# already has the value of zxid 3, and sends 2 and 3 together with UPTODATE.
test_expect_success 'the history of an observer begins after all that its snapshot may hold' - <<\EOT
	observers=3 &&
	write_ensemble leader follower fuzzy -- initLimit=100 syncLimit=100 &&
	cat "$srcdir/t/lib/peer.py" - >leader.py <<-\END &&
	INFORM, SET_DATA, FOLLOWING, LEADING, EPOCH = 8, 5, 1, 2, 1 << 32
	quorum = socket.create_server(("127.0.0.1", port))
	elections = [socket.create_server(("127.0.0.1", int(arg))) for arg in args]
	print("listening", flush=True)
	voters = [election.accept()[0] for election in elections]
	for voter, state in zip(voters, (LEADING, FOLLOWING)):
	    voter.sendall(string(struct.pack(">iqqqqi", state, 1, 0, 1, 1, 1)))
	s = quorum.accept()[0]
	assert next_packet(s)[0] == OBSERVERINFO
	s.sendall(packet(LEADERINFO, EPOCH, struct.pack(">i", 0x10000)))
	assert next_packet(s)[0] == ACKEPOCH

	def znode(path, data, version=0):
	    return string(path) + string(data) + struct.pack(">5q3i2q", -1, *[0] * 4, version, *[0] * 4)

	def inform(counter):
	    head = struct.pack(">qiqqi", 1, counter, EPOCH + counter, 0, SET_DATA)
	    body = string(b"/a") + string(b"value-%d" % counter) + struct.pack(">i", counter)
	    return packet(INFORM, EPOCH + counter, head + body)

	s.sendall(packet(SNAP, EPOCH + 1) + bytes(8) + znode(b"", b"") + znode(b"/a", b"value-3", 3) +
	          string(b"/") + string(b"BenWasHere") + packet(NEWLEADER, EPOCH))
	assert next_packet(s)[0] == ACK
	s.sendall(inform(2) + inform(3) + packet(UPTODATE, -1))
	is_over(s)
	END
	{
		timeout 120 "$PYTHON" leader.py "$(cat leader/quorum_port)" none \
			"$(cat leader/election_port)" "$(cat follower/election_port)" >leader.out &
	} &&
	leader_pid=$! &&
	wait_for 30 "grep listening leader.out" &&
	launch_zkfsd fuzzy &&
	wait_for 60 "backup exact --at 0x100000003 fuzzy/zoo.cfg" &&
	stop_zkfsd fuzzy &&
	wait "$leader_pid" &&
	test_fails_with "history reaches from zxid 0x100000003 " \
		backup wrong --at 0x100000001 fuzzy/zoo.cfg
EOT

# fill_disk KIB: another program leaves that much of the small disk free.
fill_disk () {
	fallocate -l "$(($(df -k --output=avail small/data | tail -n 1) - $1))K" small/data/ballast
}

test_expect_success TMPFS 'history gives way when the disk runs low, and comes back' - <<\EOT
	mkdir -p small/data &&
	mount -t tmpfs -o size=64m none small/data &&
	start_zkfsd small &&
	zk create /a &&
	zk run <<-\END &&
	for i in range(100):
	    zk.set("/a", bytes([i]) * 100000)
	END
	span | grep history.maxBytes &&
	test "$(cat small/data/zkfs-1/history.* | wc -c)" -le $((64 * 1024 * 1024 / 10)) &&
	fill_disk 1024 &&
	wait_for 30 "! has_history_files small" &&
	test_grep "WARN history: the disk of .* is low on free space" small/log &&
	zk set /a written-meanwhile &&
	rm small/data/ballast &&
	wait_for 30 "span | grep 'reaches.*low on free space'" &&
	zxid=$(now) &&
	zk set /a later &&
	test_equal written-meanwhile "$(zk get "/zookeeper/at/$zxid/a")"
EOT

test_expect_success TMPFS 'a server whose disk was filled while it was down starts in place of its history' '
	zk run <<-\END &&
	for i in range(60):
	    zk.set("/a", bytes([i]) * 100000)
	END
	stop_zkfsd small &&
	fill_disk 0 &&
	start_zkfsd small &&
	zk set /a written &&
	stop_zkfsd small
'
test_done
