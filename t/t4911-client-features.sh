#!/bin/sh
test_description='the mount and zkcli use the features and the size limit that their server offers'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"
test_skip_file_without FUSE,KAZOO

# restart_with LINE: the mount keeps its session.
restart_with () {
	stop_server &&
	sed -i "/^jute.maxbuffer/d; /^disabledKeeperFeatures/d" server/zoo.cfg &&
	echo "$1" >>server/zoo.cfg &&
	start_zkfsd &&
	wait_for 30 "sync m"
}

# fill FILE SIZE
fill () {
	dd if=/dev/zero of="$1" bs="$2" count=1
}

# set_value SIZE: zkcli sets /f.
set_value () {
	printf "set /f %0${1}d\n" 0 | cli
}

# delete_tree COUNT [OPTION...]: deleteall of so many children. It sets transactions.
delete_tree () {
	{ echo "create /tree" && seq -f "create /tree/child-%g" "$1"; } | cli >/dev/null 2>&1 &&
	shift &&
	before=$(now) &&
	cli deleteall /tree "$@" &&
	# The two runs of zkcli each create and close a session.
	transactions=$(($(now) - before - 4)) &&
	! zk exists /tree
}

changes_work () {
	/bin/echo 1 >m/a && /bin/echo 2 >>m/a && chmod 600 m/a && mv m/a m/b &&
	test_equal "600 4" "$(stat -c "%a %s" m/b)"
}

test_expect_success 'a larger limit is learned' '
	start_zkfsd server jute.maxbuffer=3000000 maxSessionTimeout=60000 &&
	mount_zkfs m timeout=60 &&
	session=$(status_of m session) &&
	fill m/f 2900000 &&
	test_fails_with "File too large" fill m/f 3000000 &&
	set_value 2800000 &&
	test_equal 2800000 "$(zk stat /f dataLength)"
'

test_expect_success 'a limit that is given wins' '
	mount_for_now given jute.maxbuffer=5000 &&
	test_fails_with "File too large" fill given/f 5000 &&
	(export CLIENT_JVMFLAGS=-Djute.maxbuffer=5000 && test_fails_with "than 5000 bytes" set_value 5000)
'

test_expect_success 'deleteall is one transaction, unless -b forbids that' '
	delete_tree 1500 && test_equal 1 "$transactions" &&
	delete_tree 5 -b 2 && test "$transactions" -ge 3 &&
	test_fails_with "Node does not exist: /tree" cli deleteall /tree
'

test_expect_success 'deleteall keeps to its chroot, and needs no delete permission on a leaf' '
	lines "create /in" "create /in/f" "create /in/f/leaf x world:anyone:r" | cli &&
	(server_addr=$server_addr/in && cli deleteall /f) &&
	test_equal "[]" "$(cli ls /in)" &&
	zk exists /f
'

test_expect_success 'the log shows the same changes with and without the checks' '
	for features in xid_64 all
	do
		restart_with disabledKeeperFeatures=$features &&
		moment=$(now) && changes_work && rm m/b &&
		cli log -R / --since "$moment" >log &&
		changes log >"log-$features" || return 1
	done &&
	test_grep /b log-all &&
	test_cmp log-all log-xid_64
'

test_expect_success 'a smaller limit is learned on the next connection, and the largest file fits' '
	restart_with jute.maxbuffer=5000 &&
	fill m/f 4951 &&
	test_equal 4951 "$(zk stat /f dataLength)" &&
	test_fails_with "File too large" fill m/f 4952 &&
	test_fails_with "than 5000 bytes" set_value 5000
'

test_expect_success 'watches are restored in requests that fit the learned limit' '
	seq -f "create /%0100g value" 80 | cli >/dev/null 2>&1 &&
	mount_for_now watching watch=nodes,timeout=60 &&
	cat watching/000* >/dev/null &&
	restart_with jute.maxbuffer=5000 &&
	timeout 30 mkdir watching/back
'

test_expect_success 'deleteall takes several transactions if one is too small' '
	delete_tree 500 && test "$transactions" -gt 1
'

test_expect_success 'a session moves between servers with and without the features' '
	for features in all check_stat set_acl_if all
	do
		restart_with disabledKeeperFeatures=$features && changes_work && fill m/f 9000 || return 1
	done &&
	test_equal "$session" "$(status_of m session)" &&
	delete_tree 1500 && test_equal 2 "$transactions"
'

test_expect_success 'without the features, a revert reports the znode that it has overwritten' '
	moment=$(now) &&
	cli create /in/replaced &&
	(export RACE=replace && test_status 1 raced /in/replaced 1 revert /in "$moment" 2>err) &&
	test_grep "/in/replaced: another client replaced it" err
'

test_expect_success 'a directory /keeper is ordinary, and new clients keep their features' '
	mkdir m/keeper &&
	restart_with "" &&
	test_fails_with "No such file" cat m/keeper/feature_flags &&
	/bin/echo 2 >m/keeper/api_version &&
	delete_tree 1500 && test_equal 1 "$transactions"
'

test_expect_success 'real znodes in /keeper are not taken for an offer' - <<\EOT
	zk run <<-\END &&
	zk.create("/keeper/feature_flags", b"\xff" * 40, makepath=True)
	zk.create("/keeper/max_request_size", b"2000")
	END
	restart_with "" &&
	changes_work && fill m/f 9000 && set_value 9000 && delete_tree 3
EOT

test_done
