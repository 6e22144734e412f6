#!/bin/sh
test_description='sync DIR: the mount obeys new ACLs, and a leader without a quorum does not answer it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

test_expect_success 'a mount of the leader of two servers' - <<\EOT
	write_ensemble s1 s2 -- syncLimit=60 &&
	for name in s1 s2
	do
		"launch_$TEST_SERVER" $name || return 1
	done &&
	wait_for_modes s1 s2 &&
	server_addr=127.0.0.1:$(cat "$leader/port") &&
	mount_zkfs m1
EOT

test_expect_success 'after sync, what the mount has cached is subject to the new ACL' - <<\EOT
	zk run <<-\EOF
	import os
	from kazoo.security import make_acl
	def is_refused(step):
	    try:
	        step()
	    except PermissionError:
	        return True
	    return False
	for synced in "m1", "m1/other":
	    top = "/" + synced.replace("/", "-")
	    zk.create(top, None)
	    zk.create(top + "/file", b"value")
	    open("m1/other", "w").close()
	    steps = (lambda: open("m1" + top + "/file").close(), lambda: os.listdir("m1" + top),
	             lambda: os.close(os.open("m1" + top + "/file", os.O_WRONLY | os.O_TRUNC)))
	    assert not any(is_refused(step) for step in steps)
	    for path in top, top + "/file":
	        zk.set_acls(path, [make_acl("world", "anyone", admin=True)])
	    os.fsync(os.open(synced, os.O_RDONLY))
	    assert [is_refused(step) for step in steps] == [True] * 3, synced
	EOF
EOT

test_expect_success 'sync is a transaction only where the server does not confirm its leader' - <<\EOT
	sync m1 &&
	before=$(status_of m1 zxid) &&
	sync m1 &&
	case $TEST_SERVER in
	zkfsd) test_equal "$before" "$(status_of m1 zxid)" ;;
	*) test "$before" != "$(status_of m1 zxid)" ;;
	esac
EOT

test_expect_success 'sync does not succeed while the follower is silent' - <<\EOT
	follower=$(cat "${followers# }/pid") &&
	test_when_finished "kill -s CONT $follower" &&
	silence "$follower" &&
	test_status 124 timeout 2 sync m1 &&
	kill -s CONT "$follower" &&
	sync m1
EOT

test_done
