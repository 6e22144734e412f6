#!/bin/sh
test_description='boot and supervision: bg, restarts of the replica, the log of a node, TLS-only nodes'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE,INOTIFYWAIT,OPENSSL

test_expect_success 'bg mounts without a server: soft fails, hard waits, and both see the tree later' - <<\EOT
	write_zoo_cfg server && server_addr=127.0.0.1:$(cat server/port) &&
	mount_for_now soft bg,timeout=1 &&
	mount_for_now hard bg,hard &&
	test_equal CONNECTING "$(status_of soft state)" &&
	test_fails_with "timed out" ls soft &&
	watch events soft &&
	{ ls hard >listed & } && lister=$! &&
	start_zkfsd &&
	wait "$lister" && test_grep zookeeper listed &&
	echo one >hard/f &&
	wait_for 10 'grep "CREATE soft/f" events' &&
	test_equal tree "$(status_of soft watch)" &&
	test_equal one "$(cat soft/f)" &&
	unwatch
EOT

# The calls wait while the root shows the default mode.
for options in bg,hard bg,hard,nocto
do
	test_expect_success ROOT "$options: calls that wait for the first server obey the root's mode" - <<\EOT
	mount_for_now m && mkdir -p m/closed m/open && chmod 700 m/closed && chmod a+x . &&
	echo value | tee m/closed/f m/closed/.data m/open/f m/open/.data && stop_zkfsd && jobs= &&
	for root in closed open
	do
		mount_for_now $root $options "$server_addr/$root" && rm -f $root.out &&
		for call in "cat $root/f" "cat $root/.data" "ls $root"
		do
			{ setpriv --reuid=1234 --regid=1234 --clear-groups $call >>$root.out 2>&1 & } &&
			jobs="$jobs $!" && wait_for 10 "grep -e request_wait -e fuse /proc/$!/wchan" ||
			return 1
		done
	done &&
	start_zkfsd && { wait $jobs || :; } &&
	test_equal 3 "$(grep -o 'Permission denied' closed.out | wc -l)" &&
	test_equal 'f value value' "$(sort open.out | xargs)"
EOT
done

test_expect_success 'with bg, a server that refuses the login later ends the mount, with the reason' - <<\EOT
	stop_zkfsd &&
	mount_zkfs refused bg && pid=$(mount_pid refused) &&
	printf '%s\n' enforce.auth.enabled=true enforce.auth.schemes=digest >>server/zoo.cfg &&
	start_zkfsd &&
	wait_for 20 "! alive $pid" &&
	test_status 32 wait "$pid" &&
	test_grep "requires an authentication scheme" refused.log &&
	! is_mounted refused &&
	stop_zkfsd
EOT

test_expect_success 'a node in the background keeps the log of its server, with one time stamp a line' - <<\EOT
	write_zoo_cfg node audit.enable=true no.such.key=1 &&
	ZOO_LOG_DIR=$PWD/logs ZOO_LOG_FILE=node.log mount_in_background m timeout=10 node/zoo.cfg &&
	echo one >m/written && touch m/.ephemeral/mine &&
	wait_for 10 'grep "INFO audit: .*znode=/written" logs/node.log' &&
	test_grep "WARN config: .*no.such.key" logs/node.log &&
	! grep ':[0-9]*,[0-9]* .*:[0-9]*,[0-9]* ' logs/node.log
EOT

test_expect_success 'a killed replica is restarted, and the session goes on' - <<\EOT
	test_equal running "$(status_of m replica)" &&
	kill -9 "$(status_of m replica_pid)" &&
	wait_for 20 'test "$(status_of m replica_restarts)" = 1 && sync m' &&
	test -e m/mine &&
	test_equal "was killed by signal 9" "$(status_of m replica_last_exit)" &&
	test_grep "ERROR replica: it was killed by signal 9; restarting it in 250 ms" logs/node.log
EOT

test_expect_success 'a replica that fails to start is tried after longer pauses, and status says why' - <<\EOT
	cp node/zoo.cfg good.cfg && echo tickTime=never >>node/zoo.cfg &&
	kill "$(status_of m replica_pid)" &&
	wait_for 20 'grep "restarting it in 1000 ms" logs/node.log' &&
	status_of m replica | grep -x 'down\|starting' &&
	status_of m replica_last_exit | grep 'status 2: .*tickTime' &&
	cp good.cfg node/zoo.cfg &&
	wait_for 40 'test "$(status_of m replica)" = running && sync m'
EOT

test_expect_success 'an embedded replica is not restarted with an empty tree while its data is missing' - <<\EOT
	mount_zkfs e '' embedded/ && echo one >e/f &&
	test_grep "serves clients at $(status_of e server)" e.log &&
	old=$(status_of e replica_pid) && silence "$old" &&
	mv embedded away && kill -9 "$old" &&
	wait_for 10 'status_of e replica_last_exit | grep "is gone"' &&
	mv away embedded &&
	wait_for 20 'sync e' &&
	test_equal one "$(cat e/f)" &&
	umount_zkfs e
EOT

test_expect_success 'zkServer.sh restart restarts the server of a node, and keeps its mount' - <<\EOT
	write_zoo_cfg second &&
	mount_in_background n timeout=10 second/zoo.cfg &&
	old=$(status_of n replica_pid) &&
	ZKFSD=$builddir/zkfsd bash "$srcdir/scripts/zkServer.sh" restart "$PWD/second/zoo.cfg" >said &&
	test_grep STARTED said &&
	! alive "$old" &&
	test_equal 1 "$(status_of n replica_restarts)" &&
	echo one >n/f &&
	umount_zkfs n
EOT

test_expect_success 'zkServer.sh start brings back the mount that stop ended, from any directory' - <<\EOT
	before=$(grep " $PWD/m " /proc/self/mounts) &&
	ZKFSD=$builddir/zkfsd bash "$srcdir/scripts/zkServer.sh" stop "$PWD/node/zoo.cfg" &&
	! is_mounted m &&
	(cd node && ZKFSD=$builddir/zkfsd bash "$srcdir/scripts/zkServer.sh" start ./zoo.cfg) &&
	test_equal "$before" "$(grep " $PWD/m " /proc/self/mounts)" &&
	test ! -e node/zoo.cfg.start
EOT

test_expect_success 'zkServer.sh stop ends the node' - <<\EOT
	ZKFSD=$builddir/zkfsd bash "$srcdir/scripts/zkServer.sh" stop "$PWD/node/zoo.cfg" >said &&
	test_grep STOPPED said &&
	! is_mounted m &&
	wait_for 10 'test -z "$(mount_pids m)"'
EOT

test_expect_success 'a log inside the mount is refused' - <<\EOT
	refused 2 "inside the mount" env ZOO_LOG_DIR="$PWD/m" "$builddir/zkfs" node/zoo.cfg m &&
	test_equal '' "$(ls m)"
EOT

test_expect_success 'a node with bg waits for the others, and its status has the reason of its server' - <<\EOT
	client_parts=yes make_ensemble 3 &&
	mount_for_now m1 bg 1/zoo.cfg &&
	mount_for_now m2 bg 2/zoo.cfg &&
	wait_for 30 'status_of m1 replica_warning | grep "all voters"' &&
	mount_for_now m3 bg 3/zoo.cfg &&
	wait_for 60 'echo formed >m1/f && sync m1/f m2 && test formed = "$(cat m2/f)"' &&
	test -z "$(status_of m1 replica_warning)"
EOT

# only_tls NAME: its client port is a secure one.
only_tls () {
	sed -i 's/^clientPort=/secureClientPort=/' "$1/zoo.cfg" &&
	tls_lines >>"$1/zoo.cfg"
}

test_expect_success 'a node with a secure client port alone mounts, without a certificate or with one' - <<\EOT
	make_authority && make_certificate server DNS:localhost && make_certificate alice &&
	tls=tls,ca=$PWD/tls/ca.pem,cert=$PWD/tls/alice.pem &&
	write_zoo_cfg secure && only_tls secure &&
	mount_zkfs m "$tls,acl=auth::cdrwa" secure/zoo.cfg &&
	echo secret >m/of-alice &&
	umount_zkfs m &&
	mount_zkfs m '' secure/zoo.cfg &&
	echo plain >m/open &&
	test_fails_with "Permission denied" cat m/of-alice &&
	umount_zkfs m &&
	refused 2 "needs secureClientPort" "$builddir/zkfs" -o "$tls" good.cfg m
EOT

test_expect_success 'a node that requires a login refuses its own mount without one, also over TLS' - <<\EOT
	printf '%s\n' enforce.auth.enabled=true enforce.auth.schemes=digest >>secure/zoo.cfg &&
	refused 32 authentication "$builddir/zkfs" -o "$tls" secure/zoo.cfg m &&
	refused 32 authentication "$builddir/zkfs" secure/zoo.cfg m
EOT

test_expect_success 'in a TLS-only ensemble a node moves to another server, and reads without a quorum' - <<\EOT
	make_certificate server IP:127.0.0.2,IP:127.0.0.3,IP:127.0.0.4 &&
	free_port && secure=$ret_port && free_port && quorum=$ret_port && free_port &&
	for n in 2 3 4
	do
		echo "server.$n=127.0.0.$n:$quorum:$ret_port" || return 1
	done >servers.cfg &&
	for n in 2 3 4
	do
		write_zoo_cfg "tls$n" "secureClientPortAddress=127.0.0.$n" "$(cat servers.cfg)" &&
		only_tls "tls$n" && echo "secureClientPort=$secure" >>"tls$n/zoo.cfg" &&
		echo "$n" >"tls$n/data/myid" &&
		mount_zkfs "t$n" "stale,bg,acl=auth::cdrwa,$tls" "tls$n/zoo.cfg" || return 1
	done &&
	wait_for 60 'sync t2 t3 t4' && echo secret >t2/f &&
	replica=$(status_of t2 replica_pid) && silence "$replica" &&
	wait_for 60 'sync t2 t4' &&
	status_of t2 server | grep "^127.0.0.[34]:$secure$" &&
	kill -s CONT "$replica" &&
	wait_for 60 'status_of t2 server | grep "^127.0.0.1:"' &&
	umount_zkfs t2 && umount_zkfs t3 &&
	wait_for 30 'status_of t4 stale_source | grep "^127"' &&
	test_equal secret "$(cat t4/f)"
EOT

test_done
