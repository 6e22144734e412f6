#!/bin/sh
test_description='clients with the right register leave memory for writers, and for each other'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/closed.sh"

test_skip_file_without OPENSSL

# clients [ARGUMENT...]: runs the program on the standard input, connected to a follower.
clients () {
	{ cat <<-\END && cat; } | greedy "$(cat "$(a_follower)/port")" "$@"
	from raw import CLOSE, SET_ACL, acl
	import subprocess
	QUOTA, LOCK = -125, 3

	def log_in(name):
	    session = Session()
	    session.do(add_auth(name + b":secret"))
	    return session

	def codes(session, operations):
	    operations = list(operations)
	    session.ask(*operations)
	    return {session.reply()[1] for _ in operations}

	def leak(session, operation, depth=20):
	    for n in itertools.count(0, depth):
	        found = codes(session, map(operation, range(n, n + depth)))
	        if found != {0}:
	            assert found <= {0, QUOTA}, found
	            return

	def writer_goes_on():
	    log_in(b"app").do(create(b"/w", bytes(MB)), create(b"/w/e", bytes(MB), 1),
	                      delete(b"/w/e"), delete(b"/w"))

	def others_go_on():
	    other = log_in(b"web2")
	    other.do(*[create(b"/s/lock-", bytes(100), LOCK)] * 10, (CLOSE, b""))
	    writer_goes_on()

	def big(_):
	    return create(b"/s/big-", bytes(20000), LOCK)

	def long_acl(n):
	    return ANYONE + [(1, b"digest", b"%d:" % n + b"h" * 10000)]
	END
}

login () {
	echo "digest:$1:$(printf %s "$1:secret" | openssl sha1 -binary | openssl base64)"
}

test_expect_success 'a small ensemble has a writer and two registrants' '
	make_certified 3 memoryLimitMb=64 maxClientCnxns=0 maxSessionTimeout=60000 \
		enforce.auth.enabled=true enforce.auth.schemes=grants \
		"grants.initial=server-1 member server-2 member server-3 member" &&
	start_member zkfsd 1 2 3 && cli 1 create /s &&
	cli 1 grant "$(login web1)" register /s "$(login web2)" register /s \
		"$(login app)" write / register /s
'

test_expect_success 'thousands of registrations pass, also beside much other data' - <<\EOT
	clients <<-\END
	app, web = log_in(b"app"), log_in(b"web1")
	paths = [b"/data%d" % n for n in range(18)]
	app.do(*(create(path, bytes(MB)) for path in paths))
	assert codes(web, [create(b"/s/web-", bytes(100), LOCK)] * 8000) == {0}
	others_go_on()
	web.do((CLOSE, b""))
	app.do(*map(delete, paths))
	END
EOT

test_expect_success 'a leak of znodes, values or ACLs is refused, until its session ends' - <<\EOT
	clients <<-\END &&
	paths = [b"/s/%d" % n for n in range(2000)]
	for operation in (big, lambda n: create(b"/s/tiny-", b"", LOCK),
	                  lambda n: create(b"/s/acl-", b"", LOCK, long_acl(n)),
	                  lambda n: set_data(paths[n], bytes(50000)),
	                  lambda n: (SET_ACL, string(paths[n]) + acl(long_acl(n)) + number(-1))):
	    web = log_in(b"web1")
	    assert codes(web, (create(path, b"x", 1) for path in paths)) == {0}
	    leak(web, operation, 200)
	    others_go_on()
	    web.do(set_data(paths[-1], b"y"), delete(paths[0]), (CLOSE, b""))
	END
	grep -h "limit=register_memory" [1-3]/log >lines &&
	test_grep 'client="digest:web1:HASH"' lines && test "$(wc -l <lines)" -lt 20
EOT

test_expect_success "a writer's ephemerals are not limited, and leave registrants their locks" - <<\EOT
	clients <<-\END
	app = log_in(b"app")
	app.do(*[create(b"/s/app-", bytes(MB), LOCK)] * 24)
	others_go_on()
	app.do((CLOSE, b""))
	END
EOT

test_expect_success 'the limit holds after a handover, in a multi, and for many sessions' - <<\EOT
	clients "$builddir/zkcli" "$(all_but "$(leader)" | grep -vx "$(a_follower)")" <<-\END
	web = log_in(b"web1")
	leak(web, big)
	subprocess.check_call([args[0], "-server", "127.0.0.1:%d" % port, "handover", args[1]],
	                      env={"ZKCLI_AUTH": "digest:super:secret"})
	assert web.call(big(0)) == QUOTA
	web.ask(multi([big(0)]))
	assert number(QUOTA) in web.frame()
	others_go_on()
	sessions = [log_in(b"web1") for _ in range(400)]
	for session in sessions:
	    leak(session, lambda n: create(b"/s/small-", bytes(3000), LOCK), 10)
	assert sessions[-1].call(create(b"/s/small-", bytes(3000), LOCK)) == QUOTA
	writer_goes_on()
	END
EOT

test_done
