#!/bin/sh
test_description='a machine with a few grants has an ordinary mount, and other routes show no more'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"
test_skip_file_without FUSE,KAZOO,OPENSSL

PATH=$builddir:$PATH

id_of () {
	echo "digest:$1:$(printf '%s:pw' "$1" | openssl dgst -sha1 -binary | openssl base64)"
}

# as USER COMMAND...
as () {
	as_user=$1
	shift
	ZKCLI_AUTH=digest:$as_user:pw timeout 60 zkcli -q -server "$server_addr" "$@"
}

# refused LINE: dash ignores the errors of close(2), so the status shows an earlier one.
refused () {
	test_fails_with 'Permission denied' dash -c "$1"
}

names () {
	(cd "$1" && find . -mindepth 1 2>/dev/null | LC_ALL=C sort | cut -c 3- | xargs)
}

http () {
	"$PYTHON" - "http://127.0.0.1:$http_port$1" <<-\EOF
	import sys, urllib.error, urllib.request
	try:
	    answer = urllib.request.build_opener(urllib.request.ProxyHandler({})).open(sys.argv[1])
	except urllib.error.HTTPError as error:
	    answer = error
	sys.stdout.buffer.write(answer.read())
	EOF
}

web='read /config register /services/web'

test_expect_success 'a closed server, and the mounts of an administrator and of two web servers' '
	free_port && http_port=$ret_port &&
	write_zoo_cfg server "admin.serverPort=$http_port" "4lw.commands.whitelist=*" \
		metricsProvider.exportNamespaces=true enforce.auth.enabled=true enforce.auth.schemes=grants \
		"grants.initial=$(id_of boss) admin $(id_of web1) $web write /apps/one /single $(id_of web2) $web" &&
	sed -i "s/^admin.enableServer=.*/admin.enableServer=true/" server/zoo.cfg &&
	start_zkfsd &&
	for user in boss web1 web2
	do
		(umask 077 && echo "digest:$user:pw" >$user.auth) &&
		mount_zkfs $user "authfile=$PWD/$user.auth" || return 1
	done &&
	mkdir -p boss/config boss/services/web boss/services/hidden-db boss/hidden boss/apps/one &&
	echo one >boss/config/a && echo key >boss/hidden/key && : >boss/services/web/lock &&
	as boss set /services hidden-value
'

test_expect_success 'it sees its subtrees, and the names that lead there' '
	all="apps apps/one config config/a services services/web services/web/lock" &&
	test_equal "$all" "$(names web1)" &&
	test_equal one "$(cat web1/config/a)" &&
	refused "cat web1/hidden/key" && refused "stat web1/hidden" && refused "stat web1/missing" &&
	test_fails_with "Permission denied" zkrun wait --gone -w 5 web1/hidden
'

test_expect_success 'and the same in the past' '
	test_equal "$all" "$(names web1/.zkfs/at/0s)" &&
	test_equal one "$(cat web1/.zkfs/at/0s/config/a)" &&
	! cat web1/.zkfs/at/0s/hidden/key &&
	as web1 log -R / >log && test_grep /config/a log && ! grep hidden log &&
	! as web1 log /hidden/key
'

test_expect_success 'a file of mode 600 stays closed' '
	(umask 077 && echo key >boss/config/private) &&
	refused "cat web1/config/private" &&
	rm boss/config/private
'

test_expect_success 'a write without the grant fails before its close, and the log names the grant' '
	refused "echo new >web1/config/a" && refused "echo new >>web1/config/a" &&
	refused "echo new >web1/config/b" && refused "echo new >web1/services/web/b" &&
	refused "echo new >web1/services/web/lock" && refused "echo new >web1/b" &&
	refused "rm web1/config/a" && refused "mv web1/config/a web1/apps/one/a" &&
	test_equal "$all" "$(names web1)" && test_equal one "$(cat boss/config/a)" &&
	test_grep "zkcli grant digest:web1:HASH write /config/b$" server/log &&
	! grep "is lost" web1.log
'

test_expect_success 'it has a whole file system where it may write, also in a single file' '
	(cd web1/apps/one && echo 1 >f && mv f g && mkdir d && mv g d && chmod 600 d/g && mv d e &&
		ln -s e/g l && test_equal 1 "$(cat l)" && rm -r e l) &&
	rmdir web1/apps/one && mkdir web1/apps/one && : >web1/apps/one/f && rm web1/apps/one/f &&
	echo new >web1/single && echo more >>web1/single &&
	test_equal "new more" "$(xargs <boss/single)" && rm web1/single
'

test_expect_success 'it registers, and cannot touch the registration of another machine' '
	zkrun register web2/services/web/two address sh -ec "
		test \$(cat web1/services/web/two) = address
		if dash -c \"echo stolen >web1/services/web/two\"; then exit 1; fi
		if rm -f web1/services/web/two; then exit 1; fi
		echo moved >web2/services/web/two
		test \$(cat web1/services/web/two) = moved" &&
	echo three >web1/services/web/.ephemeral/three &&
	test_equal three "$(cat boss/services/web/three)" && rm web1/services/web/three
'

test_expect_success 'register is enough to lock an existing file, and read is not' '
	zkrun lock web1/services/web/lock sh -c "! zkrun lock -n web2/services/web/lock true" &&
	test_fails_with "Permission denied" zkrun lock web1/config/a true
'

test_expect_success 'inotify, zkrun watch and zkrun wait report what it may read' '
	{ zkrun watch web1/config sh -c "cat web1/config/a >seen" & watcher=$!; } &&
	{ timeout 60 zkrun wait web1/config/moved & waiter=$!; } &&
	{ inotifywait -m -r -o events web1 2>watching & listener=$!; } &&
	wait_for 20 "grep established watching && grep one seen" &&
	echo new >boss/hidden/new && mkdir boss/hidden-too && mv boss/hidden/new boss/config/moved &&
	echo two >boss/config/a && test_equal two "$(cat web1/config/a)" &&
	wait $waiter && wait_for 20 "grep two seen && grep CLOSE_WRITE.*a events" &&
	kill $watcher $listener && { wait $watcher $listener || :; } &&
	test_grep "CREATE moved" events && ! grep hidden events
'

test_expect_success 'kazoo works in a chroot that it may write' - <<\EOT
	"$PYTHON" - "$server_addr" <<-\EOF
	import sys
	from kazoo.client import KazooClient
	zk = KazooClient(sys.argv[1] + "/apps/one/app", auth_data=[("digest", "web1:pw")])
	zk.start()
	zk.ensure_path("/a/b")
	with zk.Lock("/lock"):
	    zk.Queue("/queue").put(b"item")
	assert zk.Queue("/queue").get() == b"item"
	zk.delete("/a", recursive=True)
	zk.stop()
	EOF
EOT

test_expect_success 'a new grant shows in the running mount, although no znode has changed' '
	names web2 >/dev/null && test_equal "" "$(cat web2/services/.data)" &&
	as boss grant "$(id_of web2)" read /hidden /services &&
	wait_for 20 "ls web2 | grep -x hidden" &&
	test_equal key "$(cat web2/hidden/key)" &&
	test_equal "hidden-db web" "$(cd web2/services && echo *)" &&
	test_equal hidden-value "$(cat web2/services/.data)"
'

test_expect_success 'and a removed one leaves its cache' '
	as boss revoke "$(id_of web2)" /hidden /services &&
	wait_for 20 "ls web2 >listed && ! grep hidden listed" &&
	! cat web2/hidden/key &&
	test_equal web "$(ls web2/services)"
'

test_expect_success 'a revoked machine reads nothing, and its registration ends with its session' '
	echo two >web2/services/web/.ephemeral/two &&
	as boss revoke "$(id_of web2)" &&
	echo three >boss/config/a && ! timeout 20 cat web2/config/a &&
	wait_for 60 "! test -e boss/services/web/two"
'

test_expect_success 'a grant for the whole tree shows neither the table nor its secret, also in the past' '
	as boss grant "$(id_of node)" write / &&
	for path in /zookeeper/grants /zookeeper/at/0s/zookeeper/grants
	do
		as node getAcl $path >acl && test_grep "zkfs-grants.*0:x" acl &&
		test_equal "" "$(as node get $path)" || return 1
	done &&
	as node log -R / >log && ! grep /zookeeper/grants log &&
	as boss log /zookeeper/grants | grep boss
'

test_expect_success 'each four-letter word is about health, or needs an administrator' '
	sed -n "s/^\t{\"\(....\)\", \..*/\1/p" "$srcdir/replica/driver/fourletter.c" >words &&
	test "$(wc -l <words)" -ge 20 &&
	while read -r word
	do
		four_letter "$(cat server/port)" "$word" >answer </dev/null &&
		case $word in
		ruok | srvr | mntr | isro | ftfl | apiv) ! grep "hidden\|not executed" answer ;;
		*) test_grep "needs the right admin" answer ;;
		esac || return 1
	done <words
'

test_expect_success 'no command and no page of HTTP shows a name or a session, even on this machine' '
	echo held >boss/hidden/.ephemeral/held &&
	session=$(sed -n "s/^session *0x//p" boss/.zkfs/status) && test -n "$session" &&
	http /commands | sed -n "s/^<a href=\"\([^\"]*\).*/\1/p" >pages &&
	http / | grep -o "href=\"/[a-z]*\"" | cut -d\" -f2 >>pages &&
	test "$(wc -l <pages)" -ge 30 &&
	for page in $(cat pages) /metrics /status.json
	do
		http "$page?path=/" >answer && ! grep "hidden\|$session\|digest:web1" answer || return 1
	done
'

test_done
