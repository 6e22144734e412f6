#!/bin/sh
test_description='the admin commands, four-letter words and counters, beside those of Apache 3.10'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/status.sh"

export APACHE_CLASSPATH
prereq_APACHE_3_10 () {
	{ "$srcdir/scripts/apache" classpath 3.10 >/dev/null; } 2>&1
}
prereq_PROMTOOL () { needs_program promtool; }
test_skip_file_without APACHE_3_10
APACHE_CLASSPATH=$("$srcdir/scripts/apache" classpath 3.10)

# with_admin KIND: as raw, with that server, the names of admin.py, and its HTTP port in http.
with_admin () {
	{ echo "from admin import *; http = int(args[0])" && cat; } |
		raw "$(cat "$1/port")" "$(cat "$1/http")" "$APACHE_CLASSPATH"
}

# both_print: the Python from stdin prints the same for both servers.
both_print () {
	cat >both.py &&
	with_admin apache <both.py >apache.out &&
	with_admin zkfsd <both.py >zkfsd.out &&
	cat zkfsd.out &&
	test_cmp apache.out zkfsd.out
}

test_expect_success 'both servers start' '
	export JAVA_TOOL_OPTIONS=-Dznode.container.checkIntervalMs=100 &&
	for kind in apache zkfsd
	do
		free_port && mkdir $kind && echo "$ret_port" >$kind/http &&
		write_zoo_cfg $kind admin.enableServer=true "admin.serverPort=$ret_port" \
			"$super_digest" extendedTypesEnabled=true maxSessionTimeout=60000 &&
		{ test $kind = apache || echo znode.container.checkIntervalMs=100 >>$kind/zoo.cfg; } &&
		start_$kind $kind &&
		wait_for 20 "echo \"monitor(http)\" | with_admin $kind" || return 1
	done
'

test_expect_success 'the same requests give the same counts' - <<\EOT
	both_print <<-\END
		import time
		client = Client(port)
		_, session, password = client.connect(timeout_ms=60000)
		path, missing, any_version = string(b"/a"), string(b"/missing"), number(-1)

		def with_ttl(name, ttl_ms):
		    return CREATE_TTL, create(name, flags=5)[1] + ttl_ms.to_bytes(8, "big")

		def show(title):
		    counts = monitor(http)
		    print(title, [(name, counts[name]) for name in sorted(counts)
		                  if name.startswith(("op_count_", "ttl_node_"))])

		for opcode, body in [
		        create(b"/a"), create(b"/a"), (15, create(b"/b")[1]),
		        (CREATE_CONTAINER, create(b"/c", flags=4)[1]), delete(b"/c"), delete(b"/c"),
		        with_ttl(b"/t", 10**6), with_ttl(b"/t", 10**6), delete(b"/t"),
		        multi([with_ttl(b"/t", 10**6), delete(b"/t")]),
		        multi([with_ttl(b"/t", 10**6), delete(b"/missing")]),
		        set_data(b"/a", b"x"), set_data(b"/missing", b"x"),
		        (SET_ACL, path + acl(ANYONE) + any_version),
		        (SET_ACL, missing + acl(ANYONE) + any_version),
		        *[read(kind, name) for kind in (EXISTS, GET_DATA, GET_CHILDREN, 12)
		          for name in (b"/a", b"/missing")],
		        (GET_ACL, path), (GET_ACL, missing), (SYNC, path), (PING, b""),
		        multi([read(GET_DATA, b"/a"), read(GET_DATA, b"/missing")], MULTI_READ),
		        watch_missing([b"/w"]), (105, bytes(8) + strings([]) * 5),
		        (ADD_WATCH, missing + number(0)), (17, missing + number(3)),
		        (18, missing + number(3)), (18, missing + number(3)),
		        (103, path), (104, path), (107, b""), add_auth(b"a:b"),
		        (16, number(-1) * 3 + bytes(8))]:
		    client.send_frame(request(1, opcode, body))
		    show((opcode, client.reply()[1]))
		client.close()
		client = Client(port)
		client.connect(session, password, 60000)
		show("resumed")
		client.send_frame(request(1, *with_ttl(b"/expires", 1)))
		client.reply()
		deadline = time.monotonic() + 20
		while monitor(http)["ttl_node_deleted_count"] < 3:
		    assert time.monotonic() < deadline, "the znode does not expire"
		show("expired")
		client.send_frame(request(1, CLOSE))
		show(client.reply())
	END
EOT

# Apache's Prometheus provider is not in the jars. It appends _total to the name of each counter, and
# gives the quantile 0.95 to the summaries for which monitor has p95.
test_expect_success 'Prometheus gets the names and quantiles of 3.10, and the older ones' - <<\EOT
	echo 'for name in monitor(http): print(name)' | with_admin apache >names &&
	echo 'print(fetch(http, "GET", "/metrics")[1], end="")' | with_admin zkfsd >metrics &&
	for name in $(sed -n "s/^# TYPE \(.*\) counter$/\1/p" metrics | grep -Fx -f names)
	do
		test_grep "^# TYPE ${name%_total}_total counter" metrics || return 1
	done &&
	for name in $(sed -n "s/^# TYPE \(.*\) summary$/p95_\1/p" metrics | grep -Fx -f names)
	do
		test_grep "^${name#p95_}{quantile=\"0.95\"" metrics &&
		test_grep "^${name#p95_}{quantile=\"0.9\"" metrics || return 1
	done &&
	test_grep "^op_count_create_total 5.0$" metrics &&
	test_grep "^readlatency{quantile=\"0.95\",} [0-9]" metrics &&
	sed -n "s/^# TYPE \(.*\)_total counter$/\1/p" metrics | grep -vFx -f names | sort >others &&
	test_equal "op_count process_cpu_seconds" "$(paste -s -d " " others)" &&
	test_equal "" "$(grep -E "^(op_count|ttl_node)_" metrics | grep -v "_total ")" &&
	test_grep "^ttl_node_created_count_total [1-9]" metrics &&
	test_grep "^limit_refusals{key=" metrics &&
	test_equal "" "$(sed "/^#/!s/ [^ ]*$//" metrics | sort | uniq -d)"
EOT

# Status 3 means that promtool has parsed the text, and only dislikes some of Apache's names.
test_expect_success PROMTOOL 'Prometheus can parse them' '
	test_status 3 promtool check metrics <metrics 2>advice
'

test_expect_success 'shed_connections has the same answers' - <<\EOT
	both_print <<-\END
		def show(*arguments, **options):
		    status, fields = shed(http, *arguments, **options)
		    fields["error"] = fields["error"] and fields["error"].split(":")[0]
		    print(arguments, options, status, sorted(fields.items()))

		for value in "0", "100", "101", "-1", '"7"', "7.9":
		    show('{"percentage": %s}' % value)
		for body in "", "{}", "[]", "{", "percentage=5", '{"other": [{}], "percentage": 3}':
		    show(body)
		clients = [Client(port) for _ in range(5)]
		sessions = [client.connect(timeout_ms=60000) for client in clients]
		show('{"percentage": 0}', name="shed")
		show('{"percentage": 100}', name="shed")
		assert all(client.is_closed() for client in clients)
		for _, session, password in sessions:
		    client = Client(port)
		    assert client.connect(session, password)[1] == session
		    client.send_frame(request(1, CLOSE))
		    client.reply()
	END
EOT

test_expect_success 'it needs a login with all permissions on the root' - <<\EOT
	both_print <<-\END
		import base64, hashlib
		client = Client(port)
		client.connect(timeout_ms=60000)
		client.send_frame(request(1, *add_auth(b"super:test")))
		client.reply()
		user = b"digest", b"a:" + base64.b64encode(hashlib.sha1(b"a:b").digest())
		anyone = b"world", b"anyone"
		for entries in [[(31, *user)], *[[(31 - (1 << bit), *user)] for bit in range(5)],
		                [(30, *user), (1, *anyone)], [(30, *anyone)], ANYONE]:
		    client.send_frame(request(1, SET_ACL, string(b"/") + acl(entries) + number(-1)))
		    assert client.reply() == (1, 0)
		    print([shed(http, '{"percentage": 0}', login)[0]
		           for login in (None, "a:b", "a:wrong", "super:test")])
		print(shed(http, '{"percentage": 0}', None, Authorization="nothing a:b"))
	END
EOT

# The candidates are the words in Apache's classes, and the running servers tell which are commands.
test_expect_success 'zkfsd has every admin command and four-letter word, by each name' - <<\EOT
	both_print <<-\END &&
		client = Client(port)
		client.connect()
		for _ in range(128):  # Until then, the word hash has an empty answer.
		    client.send_frame(request(1, *set_data(b"/a", b"")))
		    client.reply()
		for name in sorted(constants(args[1], "admin/")):
		    if has_command(http, name):
		        print("command", name)
		for word in sorted(constants(args[1], "command/FourLetterCommands")):
		    if len(word) == 4 and has_word(port, word):
		        print("word", word)
	END
	test "$(grep -c ^command apache.out)" -ge 54 &&
	test "$(grep -c ^word apache.out)" -ge 18
EOT

test_done
