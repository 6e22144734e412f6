#!/bin/sh
test_description='.zkfs/stale on the default nodes of zkfs-init, with and without a quorum'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE,ROOT,OPENSSL

prereq_SSHD () { needs_program /usr/sbin/sshd && needs_program ssh && prereq_MOUNT_NAMESPACE; }

PATH=$builddir:$srcdir/scripts:$PATH

# A node's ports are thousands apart, so the nodes get loopback addresses of their own.
free_port
net=127.$((ret_port / 256)).$((ret_port % 256))
view=m3/.zkfs/stale

# boot MOUNT [ARGUMENT...]
boot () {
	node=$1 && shift &&
	{ TEST_MOUNT=$TEST_WORK/$node "nodes/$net.${node#m}-50000/start" -f "$@" >>"$node.log" 2>&1 & } &&
	wait_while_alive $! 60 "is_mounted $node && test -e $node/.zkfs/status"
}

power_off () {
	kill_mount "$1" && unmount "$1"
}

# The files belong to the nodes' login, or to the third node's certificate.
shows_files () {
	diff -r --no-dereference files $view/etc &&
	test_equal secret "$(cat $view/by-certificate)" &&
	other cat $view/etc/public &&
	test_fails_with 'Permission denied' other cat $view/etc/private &&
	test_fails_with 'Permission denied' cat $view/of-others &&
	test_equal public "$(cat $view/absolute)" &&
	test_fails_with 'No such file' cat $view/etc/missing &&
	test_fails_with Read-only touch $view/etc/new
}

# follows VALUE: the view has each write of another node at once.
follows () {
	wait_for 60 "sync m1 m3" &&
	for n in $(seq 20) "$1"
	do
		echo "$n" >m1/counter && test_equal "$n" "$(cat $view/counter)" || return 1
	done
}

test_expect_success 'a node that has never had data does not show an empty tree' - <<\EOT
	chmod a+x . && zkfs-init --mount "$PWD/zk" nodes $net.1:50000 $net.2:50000 $net.3:50000 &&
	for n in 1 2 3
	do
		sed -i "s,/zk-50000,/m$n," nodes/$net.$n-50000/start || return 1
	done &&
	boot m3 -o timeout=1 &&
	test_fails_with 'timed out' ls $view/ &&
	umount_zkfs m3
EOT

test_expect_success 'with a quorum, it is current' - <<\EOT
	mkdir -p files/sub && seq 50000 >files/sub/large && echo public >files/public &&
	echo private >files/private && chmod 600 files/private && ln -s sub/large files/link &&
	boot m1 && boot m2 && boot m3 && wait_for 60 "sync m1 m2 m3" &&
	cp -a files m1/etc && ln -s "$PWD/m3/etc/public" m1/absolute &&
	ZKCLI_CONFIG=nodes/client.properties zkcli -q <<-\END &&
		create /by-certificate secret x509:CN=client-3:cdrwa
		create /of-others theirs x509:CN=client-1:cdrwa
	END
	shows_files && follows first
EOT

test_expect_success 'a change of leader fails no read, and shows nothing old' - <<\EOT
	for node in m1 m2 m3
	do
		replica=$(status_of $node replica_pid) && kill "$replica" &&
		for n in $(seq 10)
		do
			echo "$node $n" >m1/counter && test_equal "$node $n" "$(cat $view/counter)" || return 1
		done &&
		wait_for 60 "! alive $replica && zkcli -client-configuration nodes/client.properties status" ||
			return 1
	done &&
	follows first
EOT

test_expect_success 'when the others fall silent, it answers within seconds, and changes keep waiting' - <<\EOT
	wait_for 60 "status_of m3 server | grep -F 127.0.0.1:" &&
	exec 7<$view/etc 8<$view/counter && others=$(status_of m1 replica_pid; status_of m2 replica_pid) &&
	for pid in $others; do silence "$pid" || return 1; done &&
	begun=$(now_ms) &&
	{ mkdir m3/etc/sub/waits & call=$!; } &&
	test_equal first "$(cat $view/counter)" && test_took_less_than 6000 "$begun" &&
	shows_files && alive "$call" &&
	kill -s CONT $others && wait "$call" && rmdir m3/etc/sub/waits &&
	follows second
EOT

test_expect_success 'when the others are powered off, only the view shows old data' - <<\EOT
	power_off m1 && power_off m2 && begun=$(now_ms) &&
	test_equal second "$(cat $view/counter)" && test_took_less_than 6000 "$begun" &&
	wait_for 60 "cat m3/counter 2>&1 | grep 'timed out'" &&
	test_fails_with 'timed out' mkdir m3/new &&
	test -z "$(status_of m3 stale_since)" &&
	shows_files && test_grep 'shows the last known state' m3.log
EOT

test_expect_success 'no read fails while its server restarts, or while the quorum returns' - <<\EOT
	replica=$(status_of m3 replica_pid) && kill "$replica" && wait_for 20 "! alive $replica" &&
	shows_files && boot m1 &&
	wait_for 60 "cat $view/counter /dev/fd/7/public 2>>errors; sync m3" &&
	test_cmp /dev/null errors && follows third
EOT

test_expect_success 'descriptors have lasted through all that' - <<\EOT
	test_when_finished 'exec 7<&- 8<&-' &&
	test_equal first "$(cat <&8)" && diff -r files /dev/fd/7/
EOT

test_expect_success SSHD 'the tree has the keys for sshd' - <<\EOT
	ssh-keygen -q -t ed25519 -N '' -f host-key && ssh-keygen -q -t ed25519 -N '' -f key &&
	mkdir -m 700 m1/keys m1/ssh && cp key.pub m1/keys/admin && cp key.pub m1/keys/open &&
	chmod 600 m1/keys/admin && chmod 666 m1/keys/open &&
	ln -s /run/zk/keys/admin m1/ssh/root && sync m3
EOT

test_expect_success 'a node that boots alone shows the files in the view, and nowhere else' - <<\EOT
	power_off m1 && umount_zkfs m3 && boot m3 && begun=$(now_ms) &&
	test_equal third "$(other cat $view/counter)" && test_took_less_than 6000 "$begun" &&
	shows_files &&
	test_fails_with 'timed out' cat m3/counter
EOT

# logs_in FILE: with an sshd that reads that file of the view. It checks the directories above it,
# so the mount is at /run/zk in its namespace.
logs_in () {
	free_port && rm -rf sshd && mkdir sshd &&
	launch sshd unshare -m sh -c 'mount -t tmpfs -o mode=755 none /run && mkdir /run/sshd /run/zk &&
		mount --bind "$0" /run/zk && exec /usr/sbin/sshd -D -e -f /dev/null "$@"' m3 \
		-h "$PWD/host-key" -o "ListenAddress=127.0.0.1:$ret_port" -o PidFile=none -o UsePAM=yes \
		-o StrictModes=yes -o "AuthorizedKeysFile=/run/zk/.zkfs/stale/$1" &&
	wait_for 20 'grep listening sshd/log' || return
	ssh -F none -p "$ret_port" -i key -o BatchMode=yes -o IdentitiesOnly=yes \
		-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null root@127.0.0.1 true
	login_status=$?
	stop_server sshd && return $login_status
}

test_expect_success SSHD 'there sshd accepts a key from the view, unless others can write it' - <<\EOT
	logs_in ssh/%u &&
	! logs_in keys/open && test_grep 'bad ownership or modes' sshd/log
EOT

test_expect_success 'with the option stale, the view works too, also after its limit' - <<\EOT
	umount_zkfs m3 && boot m3 -o stale && shows_files && test_equal third "$(cat m3/counter)" &&
	boot m1 && follows fourth &&
	umount_zkfs m3 && boot m3 -o stale=1,timeout=4 && wait_for 60 "sync m3" && power_off m1 &&
	wait_for 60 "cat m3/counter 2>&1 | grep 'timed out'" &&
	shows_files && test_equal fourth "$(cat $view/counter)"
EOT

test_done
