#!/bin/sh
test_description='one stalled disk stops neither reads nor writes'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"

test_skip_file_without ROOT,LOOP,KAZOO

leads () {
	test "$(mode_of "$1")" = leader
}

hand_over () {
	printf 'addauth digest super:secret\nhandover %s\n' "$1" | "$builddir/zkcli" -server "$(address_of 1)" &&
	leads "$1"
}

lead_with () {
	serves 1 && serves 2 && serves 3 &&
	wait_for 30 "leads $1 || hand_over $1" &&
	serves 1 && serves 2 && serves 3
}

# while_frozen: runs Python from stdin after the disk of member 3 was frozen, as it stays until the end
# of the test point. zk is a client of member 1; reader and writer are clients of member 3.
# shellcheck disable=SC2120 # a test point passes arguments
while_frozen () {
	test_when_finished "fsfreeze -u $TEST_WORK/3 || :" &&
	{
		cat <<-\EOF && cat && echo 'os._exit(0)'
			import os, subprocess
			from kazoo.client import KazooClient
			reader, writer = KazooClient(args[0], timeout=60), KazooClient(args[0], timeout=60)
			reader.start()
			writer.start()
			for _ in range(50):
			    writer.set("/x", b"before")
			subprocess.check_call(["fsfreeze", "-f", "3"])
		EOF
	} | zk_at 1 run "$(address_of 3)" "$@"
}

# A member runs ahead of its log by at most 2 MiB.
only_its_large_writes_wait () {
	while_frozen <<-\EOF
		writer.set_async("/x", b"own").get(timeout=20)
		assert reader.get_async("/x").get(timeout=20)[0] == b"own"
		for value in b"1", b"2":
		    writer.set_async("/x", value * 1000000).get(timeout=20)
		own = writer.set_async("/x", b"3" * 1000000)
		while zk.get("/x")[0][:1] != b"3":
		    zk.sync("/x")
		for _ in range(10):
		    zk.set_async("/x", b"other").get(timeout=20)
		    zk.sync_async("/x").get(timeout=20)
		    assert reader.get_async("/x").get(timeout=20)[0][:1] == b"2"
		assert not own.ready()
		subprocess.check_call(["fsfreeze", "-u", "3"])
		own.get(timeout=20)
	EOF
}

test_expect_success 'member 3 has its data, its configuration and its log file on a disk of its own' '
	truncate -s 256M disk && mkfs.ext4 -q disk && mkdir 3 && mount -o loop disk 3 &&
	make_ensemble 3 syncLimit=120 maxSessionTimeout=60000 reconfigEnabled=true \
		"DigestAuthenticationProvider.superDigest=$super" commitLogCount=1 &&
	start_member zkfsd 1 2 3 &&
	zk_at 1 create /x
'

test_expect_success 'on a follower, only its own writers wait, and only after 2 MiB' '
	lead_with 2 &&
	only_its_large_writes_wait
'

test_expect_success 'on the leader, only its own writers wait, and only after 2 MiB' '
	lead_with 3 &&
	only_its_large_writes_wait
'

test_expect_success 'a member that is killed ahead of its log starts again, and has the write' - <<\EOT
	lead_with 3 &&
	while_frozen "$(cat 3/pid)" <<-\EOF &&
		for number in range(5000):
		    last = writer.create_async("/x/%d" % number)
		last.get(timeout=60)
		os.kill(int(args[1]), 9)
	EOF
	fsfreeze -u 3 &&
	wait_for 20 "! alive $(cat 3/pid)" &&
	start_member zkfsd 3 &&
	zk_at 3 get /x/4999
EOT

test_expect_success 'a reconfig commits without the disk of the leader, which stores it later' - <<\EOT
	lead_with 3 &&
	free_port && line=server.4=127.0.0.1:$ret_port && free_port &&
	while_frozen "$line:$ret_port:observer" <<-\EOF &&
		zk.add_auth("digest", "super:secret")
		zk.reconfig_async(args[1], None, None, -1).get(timeout=20)
		zk.set_async("/x", b"other").get(timeout=20)
		reader.get_async("/x").get(timeout=20)
	EOF
	fsfreeze -u 3 &&
	wait_for 20 'grep ^server.4 "$(sed -n "s/^dynamicConfigFile=//p" 3/zoo.cfg)"'
EOT

test_expect_success 'the leader goes on while it opens and drops a snapshot for a learner' - <<\EOT
	stop_member 2 && rm -r 2/data/zkfs-1 &&
	wait_for 20 "tree_is_written 3" &&
	test_when_finished "fsfreeze -u $TEST_WORK/3 || :" &&
	fsfreeze -f 3 &&
	launch_member zkfsd 2 &&
	wait_for 20 "answers 3 mntr '^zk_snap_count.[1-9]'" &&
	kill_member 2 &&
	wait_for 20 "answers 3 mntr '^zk_learners.1'" &&
	leads 3 &&
	fsfreeze -u 3 &&
	start_member zkfsd 2
EOT

test_expect_success 'the members agree after these stalls' '
	same_trees &&
	never_a_mismatch
'

test_expect_success 'a leader hands over if only the disk of its tree stalls, and holds writes back' - <<\EOT
	stop_member 3 &&
	echo "dataLogDir=$TEST_WORK/log-of-3" >>3/zoo.cfg &&
	start_member zkfsd 3 &&
	lead_with 3 &&
	while_frozen <<-\EOF &&
		for write in [zk.set_async("/x", bytes(1000000)) for _ in range(80)]:
		    if not write.wait(40):
		        break
	EOF
	wait_for 30 "leads 1 || leads 2" &&
	zk_at 1 set /x again &&
	fsfreeze -u 3 &&
	wait_for 20 'grep "so it hands over: all writes wait for its tree" 3/log'
EOT

test_done
