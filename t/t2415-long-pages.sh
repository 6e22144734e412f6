#!/bin/sh
test_description='pages and commands that list much: complete, sorted, and in slices'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

test_skip_file_without KAZOO

cat >common.py <<'EOF'
import html, http.client, json, re, socket
import raw


def ask(path, headers={}):
    connection = http.client.HTTPConnection("127.0.0.1", int(args[0]), timeout=100)
    connection.request("GET", path, None, headers)
    return connection


def get(path, headers={}):
    return ask(path, headers).getresponse().read().decode()


def rows(page):
    """The first table, as lists of the cells' texts."""
    body = page[page.index("<tbody>"):page.index("</tbody>")]
    return [[html.unescape(re.sub("<[^>]*>", "", cell)).strip()
             for cell in re.split("<td[^>]*>", row)[1:]] for row in body.split("<tr>")[1:]]


def watch(paths, timeout_ms=60000):
    """A new session with a watch on each path. It sends no pings, so its timeout is long."""
    client = raw.Client(int(args[1]), patience_s=None)
    client.connect(timeout_ms=timeout_ms)
    for at in range(0, len(paths), 1000):
        some = paths[at:at + 1000]
        client.send(b"".join(raw.string(raw.request(1, raw.EXISTS, raw.string(path.encode()) + b"\1"))
                             for path in some))
        client.receive(20 * len(some))
    return client.socket
EOF

# run: Python from stdin, with a client zk and the functions above.
run () {
	cat common.py - | with_lib zk_at server run "$http_port" "$(cat server/port)"
}

test_expect_success 'the tree is sorted, and every child is on exactly one page' '
	free_port && http_port=$ret_port &&
	write_zoo_cfg server "admin.serverPort=$http_port" maxSessionTimeout=60000 &&
	sed -i /admin.enableServer/d server/zoo.cfg &&
	start_zkfsd server &&
	wait_for 20 "grep \"serves the AdminServer\" server/log" &&
	run <<-\EOF
		names = ["n%d" % (i * 377 % 500) for i in range(500)]
		zk.create("/many")
		transaction = zk.transaction()
		for name in names:
		    transaction.create("/many/" + name, b"x")
		transaction.commit()
		seen, link = [], ["/tree?path=/many"]
		while link:
		    page = get(html.unescape(link[0]))
		    seen += [row[0] for row in rows(page)]
		    link = re.findall("href=\"([^\"]*)\">Next page", page)
		assert seen == sorted(names), seen
	EOF
'

test_expect_success 'sizes, orders and searches of the tree respect ACLs' '
	run <<-\EOF
		from kazoo.security import make_digest_acl
		zk.add_auth("digest", "me:mine")
		mine = make_digest_acl("me", "mine", all=True)
		zk.create("/t/big/leaf", b"x" * 3072, makepath=True)
		zk.create("/t/closed", b"x" * 9216, acl=[mine])
		zk.create("/t/closed/leaflet")
		for name in "abc":
		    zk.create("/t/wide/" + name, makepath=True)
		table = rows(get("/tree?path=/t&sort=size"))
		assert table[0][:4] == ["big", "1", "2", "3.0 KiB"], table
		assert table[0][5] == "world:anyone:cdrwa", table
		assert table[1] == ["closed", "protected by its ACL"], table
		assert rows(get("/tree?path=/t&sort=znodes"))[0][:3] == ["wide", "3", "4"]
		assert [row[0] for row in rows(get("/tree?find=leaf"))] == ["t/big/leaf"]
		me = {"Authorization": "digest me:mine"}
		page = get("/tree?path=/t&sort=size", me)
		assert rows(page)[0][::5] == ["closed", "digest:me:cdrwa"], rows(page)
		assert mine.id.id not in page
		assert len(rows(get("/tree?path=/t&find=leaf", me))) == 2
	EOF
'

test_expect_success 'sessions are sorted by rate, ephemerals or watches, and show their users' '
	run <<-\EOF
		zk.add_auth("digest", "<me>:mine")
		for i in range(120):
		    zk.create("/e", ephemeral=True, sequence=True)
		watcher = watch(["/w1", "/w2", "/w3"])
		for order in "rate", "ephemerals":
		    row = rows(get("/sessions?sort=" + order))[0]
		    assert (row[1], row[3]) == ("<me> digest", "120") and float(row[2]) > 1, row
		page = get("/sessions?sort=watches")
		assert rows(page)[0][1::3][:2] == ["anonymous", "3"], rows(page)
		address = "127.0.0.1:%d" % watcher.getsockname()[1]
		assert rows(page[page.index("id=watches"):])[0] == ["/w1", address]
		dump = json.loads(get("/commands/dump"))
		assert len(dump["session_id_to_ephemeral_paths"][str(zk.client_id[0])]) == 120
		assert sum(map(len, dump["expiry_time_to_session_ids"].values())) == 2
	EOF
'

test_expect_success 'an expired session becomes an event' '
	run <<-\EOF
		watch([], timeout_ms=1000).close()
		wait_for(30, lambda: re.search("sessions? expired", get("/")))
	EOF
'

test_expect_success 'long lists are complete, and metrics and probes overtake them' '
	run <<-\EOF
		import select
		paths = ["/watched/%d" % i for i in range(100000)] + ["/a" * 400000]
		watcher = watch(paths)
		slow = [ask("/commands/" + name) for name in ["wchp", "wchc"] * 3]
		for path in "/metrics", "/ready", "/":
		    get(path)
		answered = select.select([connection.sock for connection in slow], [], [], 0)[0]
		assert len(answered) < len(slow)
		answers = [json.loads(connection.getresponse().read()) for connection in slow]
		assert set(answers[0]["path_to_session_ids"]) >= set(paths)
		assert paths in answers[1]["session_id_to_watched_paths"].values()
		assert len(get("/sessions")) < 100000
	EOF
'

test_expect_success 'a list stays well-formed while its watches go, and the server stops during one' '
	server_pid=$(cat server/pid) &&
	run <<-EOF &&
		import os, signal
		paths = ["/watched/%d" % i for i in range(50000)]
		leaving, staying = watch(paths), watch(paths)
		slow = ask("/commands/wchp")
		get("/metrics")
		leaving.shutdown(socket.SHUT_RDWR)
		assert set(json.loads(slow.getresponse().read())["path_to_session_ids"]) >= set(paths)
		slow = [ask("/commands/wchp") for i in range(8)]
		get("/metrics")
		os.kill($server_pid, signal.SIGTERM)
		os._exit(0)
	EOF
	wait_for 20 "! alive $server_pid" &&
	! grep -E "bug:|Sanitizer" server/log
'

test_done
