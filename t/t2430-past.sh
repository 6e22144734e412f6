#!/bin/sh
test_description='any client reads the past, within the ACLs; zkcli log and erase'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"

test_expect_success 'the four reads show the tree of a zxid' - <<\EOT
	free_port && http_port=$ret_port &&
	start_zkfsd server "$super_digest" admin.enableServer=true "admin.serverPort=$http_port" &&
	zk run <<-\END
	zk.create("/app", b"top")
	zk.create("/app/a", b"one")
	zk.create("/app/b", None)
	then = zk.get("/app/a"), zk.get_children("/app", include_data=True), zk.get_acls("/app/b")
	at = "/zookeeper/at/0x%x" % zk.last_zxid
	zk.set("/app/a", b"two")
	zk.delete("/app/b")
	zk.create("/app/c")
	assert zk.get(at + "/app/a") == then[0]
	assert zk.exists(at + "/app/a") == then[0][1]
	names, stat = zk.get_children(at + "/app", include_data=True)
	assert (sorted(names), stat) == (["a", "b"], then[1][1])
	assert zk.get_acls(at + "/app/b") == then[2]
	assert zk.get(at + "/app/b")[0] is None
	assert zk.exists(at + "/app/c") is None
	assert sorted(zk.get_children(at)) == ["app", "zookeeper"]
	assert "at" not in zk.get_children("/zookeeper")
	END
EOT

test_expect_success 'a time and an age name a moment, too' - <<\EOT
	zk run <<-\END
	import datetime, time
	old = zk.create("/time", b"old", include_data=True)[1].mtime
	wait_for(10, lambda: time.time() * 1000 > old + 2)
	zk.set("/time", b"new")
	moment = datetime.datetime.fromtimestamp((old + 1.5) / 1000)
	for form in moment, moment.astimezone(datetime.timezone(datetime.timedelta(hours=-5))):
	    assert zk.get("/zookeeper/at/%s/time" % form.isoformat())[0] == b"old"
	assert zk.get("/zookeeper/at/0s/time")[0] == b"new"
	END
EOT

test_expect_success 'a moment outside the span gets an error that names the span' '
	cli get /zookeeper/at >span &&
	test_grep "zxid 0x" span &&
	for when in 1d 2001-01-01T00:00Z 9999-01-01 0x7fffffff
	do
		test_fails_with "zxid 0x" cli get "/zookeeper/at/$when/app" &&
		test_fails_with "zxid 0x" cli revert /app "$when" || return 1
	done &&
	test_fails_with "or an age" cli ls /zookeeper/at/yesterday
'

test_expect_success 'the past is read-only' - <<\EOT
	zk run <<-\END
	from kazoo.exceptions import NotReadOnlyCallError
	def multi():
	    transaction = zk.transaction()
	    transaction.create("/zookeeper/at")
	    transaction.commit()
	for write in (lambda: zk.create("/zookeeper/at"), lambda: zk.delete("/zookeeper/at/0s/time"),
	              lambda: zk.set("/zookeeper/at/0s/time", b""), multi):
	    try:
	        write()
	        assert False
	    except NotReadOnlyCallError:
	        pass
	END
EOT

test_expect_success 'reads of the past keep their place among the requests of a session' - <<\EOT
	zk run <<-\END
	zk.create("/order", b"start")
	asked = []
	for i in range(100):
	    value = b"%d" % i
	    zk.set_async("/order", value)
	    asked += [(value, zk.get_async(prefix + "/order"))
	              for prefix in ("/zookeeper/at/0s", "", "/zookeeper/at/0s")]
	first = "/zookeeper/at/0x%x/order" % zk.exists("/order").czxid
	asked += [(b"start", zk.get_async(first)) for _ in range(300)]
	for value, answer in asked:
	    assert answer.get()[0] == value
	END
EOT

test_expect_success 'clients that hang up while they wait do no harm' - <<\EOT
	greedy "$(cat server/port)" <<-\END &&
	for _ in range(20):
	    client = Client(port)
	    client.connect()
	    frame = request(1, 4) + string(b"/zookeeper/at/0s/order") + b"\0"
	    client.send(string(frame) * 200)
	    client.socket.close()
	client = Client(port)
	client.connect()
	client.send_frame(request(1, 4) + string(b"/zookeeper//past") + b"\0\0\0\0\x09")
	assert client.reply() == (1, -5)
	END
	test_equal 99 "$(zk get /zookeeper/at/0s/order)"
EOT

test_expect_success 'an old value needs the ACL of its time and the last ACL of its znode' '
	as alice create /locked-later secret-1 &&
	as alice create /opened-later secret-2 auth::cdrwa &&
	as alice create /replaced secret-3 &&
	at=/zookeeper/at/$(now) &&
	as alice setAcl /locked-later auth::cdrwa &&
	as alice set /opened-later public &&
	as alice setAcl /opened-later world:anyone:r &&
	as alice setAcl /replaced auth::cdrwa &&
	as alice delete /replaced &&
	as bob create /replaced mine &&
	for path in /locked-later /replaced /opened-later
	do
		for command in get stat ls getAcl
		do
			test_fails_with "nsufficient permission" as bob $command "$at$path" || return 1
		done &&
		as alice get "$at$path" >out &&
		test_grep secret out &&
		{ as bob log -p $path >out || test $path = /locked-later; } &&
		! grep secret out || return 1
	done
'

test_expect_success 'an old ACL shows its hashes only to an admin under both ACLs' '
	as alice create /hash x auth::cdrwa,world:anyone:ra &&
	at=/zookeeper/at/$(now) &&
	as alice setAcl /hash auth::cdrwa,world:anyone:r &&
	as bob getAcl "$at/hash" >out &&
	test_grep "alice:x$" out &&
	as alice getAcl "$at/hash" >out &&
	test_grep "alice:.*=$" out
'

test_expect_success 'log lists the changes of a deleted znode, newest first' '
	as alice create /log &&
	as alice create /log/a "$(lines one two)" &&
	as alice set /log/a "$(lines one three)" &&
	as alice setAcl /log/a world:anyone:r &&
	as bob delete /log/a &&
	cli log /log/a >out &&
	changes out >actual &&
	lines "delete - /log/a" "setACL - /log/a" "setData 9 /log/a" "create 7 /log/a" >expected &&
	test_cmp expected actual &&
	cli log -R /log >out &&
	changes out >actual &&
	echo "create 0 /log" >>expected &&
	test_cmp expected actual
'

test_expect_success 'log -p shows the differences' '
	cli log -p /log/a >out &&
	grep "^[-+ ]" out >actual &&
	lines -one -three -world:anyone:cdrwa +world:anyone:r " one" -two +three +one +two >expected &&
	test_cmp expected actual
'

test_expect_success 'only the super user sees addresses and ids, and nobody a hash' '
	as alice log /log/a >out &&
	test_grep "by session 0x[0-9a-f]*$" out &&
	! grep -e 127.0.0.1 -e digest out &&
	as super log /log/a >out &&
	test_grep "delete .* from 127.0.0.1 as digest:bob (claims " out &&
	test_grep "setData .* from 127.0.0.1 as digest:alice (claims " out
'

test_expect_success 'log names nothing below a znode that the client may not list' '
	as alice create /log/private x auth::cdrwa &&
	as alice create /log/private/hidden-name x &&
	as bob log -R / >out &&
	test_grep /log/a out &&
	! grep private out &&
	as alice deleteall /log/private &&
	as bob log -R /log >out &&
	! grep private out &&
	as alice log -R /log >out &&
	test_equal 2 "$(grep -c hidden-name out)"
'

test_expect_success 'a log of many pages has each change once, also of a multi' - <<\EOT
	zk run <<-\END &&
	zk.create("/many")
	transaction = zk.transaction()
	for i in range(1500):
	    transaction.create("/many/%d" % i)
	transaction.commit()
	END
	cli log -R /many >out &&
	changes out >actual &&
	{ seq 1499 -1 0 | sed "s,^,create 0 /many/," && echo "create 0 /many"; } >expected &&
	test_cmp expected actual
EOT

test_expect_success 'the page shows the history of a znode, under the same rules' '
	page=http://127.0.0.1:$http_port/tree?path= &&
	curl -s "$page/log/a" >out &&
	test_grep setACL out &&
	! grep digest:alice out &&
	curl -s -u super:test "$page/log/a" >out &&
	test_grep digest:alice out &&
	curl -s "$page/log/private" >out &&
	! grep -e create -e delete out &&
	lines "create /remade" "delete /remade" "create /remade x auth::cdrwa" | as alice &&
	curl -s "$page/remade" >out &&
	! grep -e create -e delete out &&
	curl -s "$page/order" >out &&
	test_equal 20 "$(grep -c setData out)" &&
	test_grep "before=0x" out
'

test_expect_success 'from elsewhere, only the super user erases' '
	cli create /keys &&
	cli create /keys/db hunter2-hunter2 &&
	at=/zookeeper/at/$(now) &&
	cli set /keys/db harmless &&
	test_fails_with "Only the super user" from_afar as alice erase /keys &&
	test_fails_with "nsufficient permission" cli create /zookeeper/erased &&
	test_equal hunter2-hunter2 "$(cli get "$at/keys/db")"
'

test_expect_success 'an erased value is refused at once, and leaves the files of the history' '
	stop_zkfsd && start_zkfsd &&
	grep -rq hunter2 server/data/zkfs-1/history* &&
	as super erase /keys &&
	test_fails_with "was erased" as super get "$at/keys/db" &&
	as super log -p /keys/db >out &&
	! grep hunter2 out &&
	test_equal harmless "$(cli get /zookeeper/at/0s/keys/db)" &&
	test_equal top "$(cli get "$at/app")" &&
	wait_for 30 "! grep -rl hunter2 server/data/zkfs-1/history*"
'

test_expect_success 'the record of an erase is readable unless it would give away a name' '
	cli ls -R /zookeeper &&
	as super erase /log/private/hidden-name &&
	cli get /zookeeper/erased/0000000001 >out &&
	test_equal "" "$(cat out)"
'

test_expect_success 'after an erase, log lists the changes below a deleted directory within its ACL' '
	lines "create /gone" "create /gone/child x" "deleteall /gone" | cli &&
	as super erase /gone &&
	as super erase /log/private &&
	zxid=$(as super stat /zookeeper/erased | sed -n "s/^pZxid = //p") &&
	wait_for 30 "grep \"erases up to zxid $zxid are complete\" server/log" &&
	as bob log -R /gone >out &&
	test_equal 2 "$(grep -c /gone/child out)" &&
	as alice log -R /log >out &&
	test_equal 2 "$(grep -c hidden-name out)" &&
	as bob log -R /log >out &&
	! grep private out
'

test_expect_success 'an erase of a path that history does not know says so' '
	as super erase /kyes 2>err &&
	test_grep "Check the path" err &&
	as super erase /log/a 2>err &&
	! grep "Check the path" err
'

test_expect_success 'history.showAuthors shows them to everybody, also after a restart' '
	stop_zkfsd &&
	echo history.showAuthors=true >>server/zoo.cfg &&
	start_zkfsd &&
	cli log /log/a >out &&
	test_grep "setData .* from 127.0.0.1 as digest:alice (claims " out &&
	test_fails_with "was erased" cli get "$at/keys/db"
'

test_expect_success 'a server without history says so' '
	stop_zkfsd &&
	echo history.retain=0 >>server/zoo.cfg &&
	start_zkfsd &&
	test_fails_with "keeps no history" cli get /zookeeper/at/0s/app &&
	test_fails_with "keeps no history" cli log /app &&
	test_fails_with "keeps no history" cli revert /app 0s
'

test_done
