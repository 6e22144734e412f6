#!/bin/sh
test_description='zkfs-recipes(7): a cluster-wide configuration directory, and publishing a checkout'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without FUSE,ROOT,XATTR

prereq_UTS () { unshare -u true; }
test_skip_file_without UTS

# script N NAME: that program of the page, with the paths of node N.
script () {
	recipe "$2" |
	sed "s|/etc/zkfs/login.auth|$TEST_WORK/auth|; s|/zk\\>|$TEST_WORK/m$1|g"
}

# start_node N: with the options that zkfs-init --stale writes.
start_node () {
	TEST_MOUNT=$TEST_WORK/m$1 unshare -u sh -c 'hostname "node$0" && exec "$@"' "$1" \
		"$builddir/zkfs" -o stale,bg,authfile=auth "$TEST_WORK/$1/zoo.cfg" "$TEST_WORK/m$1"
}

# on N NAME: node N, whose host name is nodeN, runs that program.
on () {
	script "$1" "$2" >"$1/$2" && test -s "$1/$2" &&
	TEST_MOUNT=$TEST_WORK/m$1 PATH=$TEST_WORK/bin:$builddir:$PATH \
		unshare -u sh -c 'hostname "node$0" && exec sh "$1"' "$1" "$1/$2"
}

as_nobody () {
	(cd m2 && setpriv --reuid=65534 --regid=65534 --clear-groups "$@")
}

test_expect_success 'three nodes share a directory, and each has a part of its own' - <<\EOT
	client_parts=yes make_ensemble 3 && mkdir m1 m2 m3 &&
	echo digest:nodes:secret >auth &&
	start_node 1 && start_node 2 && start_node 3 &&
	wait_for 60 'sync m1 m2 m3' &&
	on 1 etc.sh && on 1 etc.sh && sync m2 m3 &&
	on 2 local.sh && on 3 local.sh && sync m2 &&
	test_equal "listen node2:443" "$(cat m2/etc/local/listen.conf)" &&
	test_equal "listen node3:443" "$(cat m3/etc/local/listen.conf)" &&
	test_equal "listen node3:443" "$(cat m2/nodes/node3/listen.conf)"
EOT

test_expect_success 'a secret is closed to local users and at the port' - <<\EOT
	(umask 077 && echo password >m1/etc/db) && sync m2 &&
	test_equal password "$(cat m2/etc/db)" &&
	as_nobody cat etc/local/listen.conf &&
	test_fails_with "Permission denied" as_nobody cat etc/db &&
	test_fails_with "Insufficient permission" \
		"$builddir/zkcli" -q -server "$(address_of 2)" get /etc/db &&
	test_fails_with "Insufficient permission" \
		"$builddir/zkcli" -q -server "$(address_of 2)" set /nodes/node2/listen.conf other
EOT

# publish N VERSION
publish () {
	for file in key.pem cert.pem web.conf
	do
		echo "$2" >"checkout/$file" || return 1
	done &&
	recipe switch.sh | sed "s|zkcli|$builddir/& -server $(address_of "$1") -authfile ../auth|" >switch &&
	(cd checkout && sh ../switch)
}

test_expect_success 'a reader gets key, certificate and configuration of one version' - <<\EOT
	mkdir -p bin checkout/.git && echo old >checkout/removed &&
	cat >bin/reload <<-END && chmod +x bin/reload &&
		#!/bin/sh
		files=\$(cat key.pem cert.pem web.conf) && echo \$files >>"$TEST_WORK/loaded"
	END
	publish 1 1 &&
	{ on 2 switched.sh & } &&
	wait_for 10 'grep "1 1 1" loaded' &&
	rm checkout/removed &&
	publish 3 2 && wait_for 10 'grep "2 2 2" loaded' &&
	publish 1 3 && publish 2 4 && publish 3 5 && wait_for 10 'grep "5 5 5" loaded' &&
	! grep -v '^\(.\) \1 \1$' loaded &&
	test_equal "cert.pem key.pem web.conf" "$(ls -A m3/etc/web | xargs)" &&
	as_nobody cat etc/web/cert.pem &&
	test_fails_with "Permission denied" as_nobody cat etc/web/key.pem
EOT

test_done
