#!/bin/sh
test_description='the examples of the reference pages run as they are printed'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/manual.sh"

export no_proxy='*' ZOO_LOG_DIR="$PWD" ZOO_LOG_FILE=log
free_port && port=$ret_port
free_port && http_port=$ret_port
server_addr=127.0.0.1:$port

localize () {
	sed "s,/var/lib/zkfs,$PWD/data,; s,/etc/zkfs,$PWD,;
		s, /zk\\>, $PWD/zk,g; s,\([>\"]\)/zk/,\1$PWD/zk/,; s,zk1:8080,127.0.0.1:$http_port,
		s,-server zk1[^ ]*,,; s,zkcli ,&-server $server_addr ,; s,mount -t zkfs zk1[^ ]*,zkfs $server_addr,
		s,localhost:2181,$server_addr,; s,=2181,=$port,; s,inotifywait -m,! inotifywait -t 1,
		s,10m,${moment-},; s,^diff,! diff,"
}

# own NAME COMMAND: a program that the reader is expected to have.
own () {
	mkdir -p bin &&
	printf '#!/bin/sh\n%s\n' "$2" >"bin/$1" &&
	chmod +x "bin/$1"
}

test_expect_success 'zkfsd(8): a standalone server' '
	page=zkfsd.8 &&
	super=$(echo PASSWORD | "$builddir/zkcli" digest super) &&
	export SERVER_JVMFLAGS="-Dzookeeper.admin.serverPort=$http_port
		-Dzookeeper.DigestAuthenticationProvider.superDigest=$super" &&
	run_example EXAMPLES 1 >out &&
	test_equal 2 "$(grep -c "^Mode: standalone" out)" &&
	"$builddir/zkcli" -q -server "$server_addr" create /config &&
	run_example EXAMPLES 2
'

test_expect_success 'zoo.cfg(5): both configurations pass the check' '
	page=zoo.cfg.5 &&
	example EXAMPLES 1 | localize >example.cfg &&
	"$builddir/zkfsd" --check example.cfg >out &&
	free_port && quorum_port=$ret_port && free_port &&
	example EXAMPLES 2 | sed "s/zk\([123]\):.*/127.0.0.\1:$quorum_port:$ret_port/" >>example.cfg &&
	echo 1 >data/myid &&
	"$builddir/zkfsd" --check example.cfg >out &&
	test_grep "^server.3=" out
'

test_expect_success 'zkcli(1)' '
	page=zkcli.1 &&
	"$builddir/zkcli" -q -server "$server_addr" create /app &&
	echo text >config &&
	run_example EXAMPLES 1 >out &&
	test_grep "^text$" out &&
	run_example EXAMPLES 2 &&
	run_example EXAMPLES 3 &&
	test_equal 4 "$(zk get /a/b)" &&
	head -c 1000 "$builddir/zkcli" >logo.png &&
	run_example EXAMPLES 4 &&
	cmp logo.png copy.png
'

# No other session exists yet, so the mount's last write is the last transaction.
test_expect_success FUSE 'zkfs(8): Past states, and Changes since a moment' '
	page=zkfs.8 &&
	mount_zkfs zk &&
	echo good >zk/app/config &&
	moment=$(status_of zk zxid) &&
	echo bad >zk/app/config &&
	run_example "Past states" >out &&
	test_grep "^< good" out &&
	test_equal good "$(cat zk/app/config)" &&
	echo newer >zk/app/config &&
	own handle "echo \"\$*\" >handled; exit 7" &&
	test_status 7 run_example "Changes since a moment" &&
	test_equal "CHANGED /app/config" "$(cat handled)" &&
	rm -r zk/app &&
	run_example "Past states" 2 >out &&
	test_grep "delete .* /app/config" out &&
	sync zk &&
	test_equal good "$(cat zk/app/config)" &&
	umount_zkfs zk
'

test_expect_success FUSE,INOTIFYWAIT,XATTR 'zkfs(8): Examples, and finding the holder of a lock' '
	page=zkfs.8 &&
	mkdir -p zk &&
	own backup.sh "touch backed-up" &&
	echo work >job &&
	for number in 1 2 3 4
	do
		run_example Examples $number || return 1
	done &&
	test -e backed-up &&
	test_equal "$(hostname)" "$(cat zk/leader)" &&
	test_equal work "$(cat zk/queue/job-*)" &&
	(
		flock 8 &&
		run_example "Finding the holder, and breaking a lock" >out
	) 8>>zk/locks/backup &&
	test_grep "^exclusive .* $(hostname) pid [0-9]* opener [0-9]" out &&
	unmount zk
'

test_expect_success FUSE,XATTR 'zkfs(8): Protecting secrets' '
	page=zkfs.8 &&
	mkdir -p zk &&
	echo digest:nodes:secret >auth &&
	echo key >key.pem &&
	run_example "Protecting secrets" &&
	unmount zk &&
	test_fails_with "Insufficient permission" "$builddir/zkcli" -q -server "$server_addr" get /key.pem
'

test_expect_success FUSE,XATTR 'zkfs-semantics(7): editing' '
	page=zkfs-semantics.7 &&
	mount_zkfs zk auth=digest:nodes:secret &&
	echo port=5432 >zk/db.conf &&
	run_example EDITING >out &&
	test_grep "digest:nodes:" out &&
	test_equal port=5433 "$(cat zk/db.conf)" &&
	umount_zkfs zk
'

test_expect_success 'zkfsd-http(7)' '
	page=zkfsd-http.7 &&
	run_example "ACCESS CONTROL" >out &&
	test_grep "\"error\" : null" out &&
	run_example Snapshots >out &&
	test_grep last_zxid out
'

test_done
