#!/bin/sh
test_description='shed_connections and zkcli shed move clients, and end no session and no lock'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/zkrun.sh"
test_with_recent_apache

MOUNT_COUNT=18

# with_admin N: as raw, with that member, the names of admin.py, and its HTTP port in http.
with_admin () {
	{ echo "from admin import *; http = int(args[0])" && cat; } |
		raw "$(cat "$1/port")" "$(cat "$1/http_port")"
}

# cli MEMBERS COMMAND...: zkcli, with those members as its servers.
cli () {
	# shellcheck disable=SC2086 # one word a member
	cli_servers=$(address_of $1 | paste -s -d ,)
	shift
	zkcli -q -server "$cli_servers" "$@"
}

# count_at N: its connections that can move.
count_at () {
	cli "$1" shed 0 | sed -n 's/^Closed 0 of \([0-9]*\) .*/\1/p'
}

# all_are_connected COUNT
all_are_connected () {
	wait_for 20 "test \$((\$(count_at 1) + \$(count_at 2) + \$(count_at 3))) = $1"
}

sessions () {
	for number in $(seq "$MOUNT_COUNT")
	do
		status_of "m$number" session || return 1
	done
}

test_expect_success 'zkcli sheds without an HTTP port, and clients return to a single server' - <<\EOT
	start_zkfsd single &&
	raw "$(cat single/port)" "$server_addr" <<-\END &&
		import subprocess
		clients = [Client(port) for _ in range(4)]
		sessions = [client.connect() for client in clients]
		said = subprocess.check_output(["zkcli", "-q", "-server", args[0], "shed", "50"], text=True)
		assert said == f"Closed 2 of 4 connections to {args[0]}.\n", said
		for client, (_, session, password) in list(zip(clients, sessions))[::2]:
		    assert client.is_closed()
		    assert Client(port).connect(session, password)[1] == session
	END
	test_grep "shed 2 of 4 connections (50%) at the request of 127.0.0.1 (no login)" single/log
EOT

test_expect_success 'a client that floods the server gets the reply to each write that was applied' - <<\EOT
	raw "$(cat single/port)" "$server_addr" <<-\END
		import socket, subprocess, threading
		client = Client(port)
		client.connect(timeout_ms=10000)

		def flood():
		    try:
		        while True:
		            client.send_frame(request(1, *create(b"/flood/", bytes(1000), flags=2)))
		    except OSError:
		        pass

		client.send_frame(request(1, *create(b"/flood")))
		assert client.reply() == (1, 0)
		threading.Thread(target=flood, daemon=True).start()
		assert client.reply() == (1, 0)
		zkcli = ["zkcli", "-q", "-server", args[0]]
		subprocess.check_call(zkcli + ["shed", "100"])
		count = 1
		while client.socket.recv(1, socket.MSG_PEEK):
		    assert client.reply() == (1, 0)
		    count += 1
		applied = subprocess.check_output(zkcli + ["getAllChildrenNumber", "/flood"])
		assert int(applied) == count, (applied, count)
	END
EOT

test_expect_success 'zkcli needs all permissions on the root' '
	cli single setAcl / world:anyone:crwa &&
	test_fails_with "you need all permissions on /" cli single shed 100
'

test_expect_success 'mistakes are explained' '
	make_watched 3 maxSessionTimeout=60000 "4lw.commands.whitelist=*" &&
	start_member zkfsd $members &&
	test_fails_with "101 is not a percentage" cli 1 shed 101 &&
	test_fails_with "half is not a percentage" cli 1 shed half &&
	test_fails_with "a percentage is for one server" cli "1 2" shed 50 &&
	test_fails_with "is listed twice in -server" cli "1 1 2" shed &&
	test_fails_with "give a percentage, or list all servers" cli 1 shed
'

test_expect_success APACHE 'so is a server without the extension' '
	start_apache theirs &&
	test_fails_with "runs Apache ZooKeeper" cli theirs shed 50 &&
	stop_server theirs
'

test_expect_success 'over HTTP, another machine needs a login that the server can verify' - <<\EOT
	with_admin 1 <<-\END &&
		import base64, hashlib
		nothing, remote = '{"percentage": 0}', {"X-Forwarded-For": "10.0.0.1"}
		assert shed(http, nothing, "a:b")[0] == 200
		assert shed(http, nothing, "a:b", **remote)[0] == 403
		assert shed(http, nothing, **remote)[0] == 200
		client = Client(port)
		client.connect()
		user = 31, b"digest", b"a:" + base64.b64encode(hashlib.sha1(b"a:b").digest())
		client.send_frame(request(1, SET_ACL, string(b"/") + acl(ANYONE + [user]) + number(-1)))
		client.send_frame(request(2, CLOSE))
		assert client.reply() == (1, 0)
		assert shed(http, nothing, "a:b", **remote)[0] == 200
		assert shed(http, nothing, Referer="http://other.example/")[0] == 403
		assert fetch(http, "GET", "/commands/shed", Authorization="digest a:b")[0] == 405
		assert shed(http, '{"percentage": 1}', "a:b")[0] == 200
	END
	test_grep "(1%) at the request of .*127.0.0.1 (digest:a);" 1/log
EOT

test_expect_success 'bodies that are long or never end do not keep the super user out' - <<\EOT
	with_admin 1 <<-\END
		import time
		nothing = '{"percentage": 0}'

		def await_status(status):
		    deadline = time.monotonic() + 20
		    while shed(http, nothing, "a:b")[0] != status:
		        assert time.monotonic() < deadline, status

		assert shed(http, nothing.rjust(4096))[0] == 200
		try:
		    assert not shed(http, nothing.rjust(4097))
		except ConnectionError:
		    pass
		slow = [Client(http) for _ in range(8)]
		for client in slow:
		    client.send(b"POST /commands/shed HTTP/1.1\r\nHost: localhost\r\n"
		                b"Authorization: digest a:b\r\nContent-Length: 9\r\n\r\n{")
		await_status(503)
		assert shed(http, nothing)[0] == 200
		for client in slow:
		    client.close()
		await_status(200)
	END
EOT

test_expect_success 'clients that know only one server are shed once, and reported' - <<\EOT
	raw "$(cat 1/port)" "$(address_of $members | paste -s -d ,)" <<-\END
		import subprocess, threading
		returns = []

		def stay(client, session, password):
		    while client.is_closed():
		        returns.append(session)
		        client = Client(port, None)
		        client.connect(session, password, 3000)

		for client in [Client(port, None) for _ in range(3)]:
		    threading.Thread(target=stay, args=(client, *client.connect(timeout_ms=3000)[1:]),
		                     daemon=True).start()
		done = subprocess.run(["zkcli", "-q", "-server", args[0], "shed"], capture_output=True)
		assert done.returncode == 1 and b"check that the clients know all" in done.stderr, done
		assert len(returns) == 2, returns
	END
EOT

test_expect_success 'it stops if clients do not come back' - <<\EOT
	raw "$(cat 1/port)" "$(address_of $members | paste -s -d ,)" <<-\END
		import subprocess
		clients = [Client(port) for _ in range(6)]
		for client in clients:
		    client.connect(timeout_ms=30000)
		done = subprocess.run(["zkcli", "-q", "-server", args[0], "shed"], capture_output=True)
		assert done.returncode == 1 and b"4 clients have not returned" in done.stderr, done
		assert b"had 6 connections, and has 2." in done.stdout, done
	END
EOT

test_expect_success 'but one client that leaves does not stop it' - <<\EOT
	all_are_connected 0 &&
	raw "$(cat 1/port)" "$(address_of $members | paste -s -d ,)" "$(cat 2/port)" "$(cat 3/port)" <<-\END
		import subprocess, threading
		# The first round sheds six. One leaves, and the others crowd member 2.
		targets = [None] + [int(args[1])] * 5 + [int(args[2])] * 9

		def move(client, session, password):
		    while client.is_closed() and (target := targets.pop(0)):
		        client = Client(target, None)
		        client.connect(session, password, 30000)

		for client in [Client(port, None) for _ in range(9)]:
		    threading.Thread(target=move, args=(client, *client.connect(timeout_ms=30000)[1:]),
		                     daemon=True).start()
		done = subprocess.run(["zkcli", "-q", "-server", args[0], "shed"], capture_output=True)
		assert done.returncode == 0 and not done.stderr, done
		assert b"had 0 connections, and has 2." in done.stdout, done
	END
EOT

test_expect_success FUSE 'after a restart, one member has no mounts' '
	servers=$(address_of $members | paste -s -d ,) &&
	for number in $(seq $MOUNT_COUNT)
	do
		mount_zkfs m$number timeout=10 "$servers" || return 1
	done &&
	sessions >sessions.before &&
	stop_member 3 &&
	start_member zkfsd 3 &&
	all_are_connected $MOUNT_COUNT &&
	test_equal 0 "$(count_at 3)"
'

test_expect_success FUSE 'zkcli shed spreads them evenly' '
	cli "$members" shed >out &&
	cat out &&
	test_grep "^$(address_of 3) had 0 connections, and has [1-9]" out &&
	test_equal "6 6 6" "$(count_at 1) $(count_at 2) $(count_at 3)"
'

test_expect_success FUSE 'a mount that is shed goes to another member' '
	for at in $members
	do
		cli "$at" shed 100 &&
		all_are_connected $MOUNT_COUNT &&
		test_equal 0 "$(count_at "$at")" || return 1
	done
'

# A write fails at its close, which the shell would ignore. The file "rest" asks for a pause.
cat >append.py <<\END
import os, sys
lines = []
while not os.path.exists("enough"):
    if os.path.exists("rest"):
        open("rest").read()
    lines.append(f"{len(lines)}\n")
    with open(sys.argv[1], "a") as file:
        file.write(lines[-1])
assert open(sys.argv[1]).readlines() == lines
END

script append <<END
exec "$PYTHON" append.py "\$1"
END

# no_outcome_is_unknown MOUNT...
no_outcome_is_unknown () {
	for name
	do
		test -e "$name.log" && ! grep "outcome unknown" "$name.log" || return 1
	done
}

# grows FILE
grows () {
	wait_for 20 "test \$(wc -c <$1) -gt $(wc -c <"$1")"
}

# Apache's own shed drops replies, so the writer rests on a FIFO meanwhile.
return_from_apache () {
	test "$(status_of mixed server)" = "$(address_of 1)" || return 0
	mkfifo rest &&
	with_admin 1 <<-\END &&
		import os
		with open("rest", "w"):
		    os.remove("rest")
		    assert shed(http, '{"percentage": 100}')[0] == 200
	END
	wait_for 20 'test "$(status_of mixed server)" = "$(address_of 2)"' &&
	grows mixed/file
}

test_expect_success FUSE 'commands under locks and their writes survive repeated sheds' - <<\EOT
	mount_zkfs pinned timeout=10 "$(address_of 1)" &&
	test_when_finished "umount_zkfs pinned" &&
	for name in m1 m2 pinned
	do
		spawn "on-$name" lock "$name/lock-$name" append "$name/file-$name" &&
		wait_for 30 "test -s $name/file-$name" || return 1
	done &&
	reaper=$(reaper_of on-pinned) &&
	spawn waiter lock m3/lock-m1 test -e enough &&
	for round in 1 2 3 4 5
	do
		for at in $members
		do
			echo 'assert shed(http, """{"percentage": 100}""")[0] == 200' | with_admin "$at" &&
			all_are_connected $((MOUNT_COUNT + 1)) &&
			cli "$at" shed 100 || return 1
		done
	done &&
	: >enough &&
	ends on-m1 0 && ends on-m2 0 && ends on-pinned 0 && ends waiter 0 &&
	wait_for 20 "! alive $reaper" &&
	no_outcome_is_unknown m1 m2 pinned &&
	sessions >sessions.after &&
	test_cmp sessions.before sessions.after
EOT

test_expect_success 'a member without a quorum sheds nothing, and zkcli does not spread without it' - <<\EOT
	stop_member 3 &&
	test_fails_with "Cannot ask $(address_of 3)" cli "$members" shed &&
	stop_member 2 &&
	wait_for 20 'test -z "$(mode_of 1)"' &&
	with_admin 1 <<-\END
		assert "not currently serving" in shed(http, '{"percentage": 100}')[1]["error"]
	END
EOT

test_expect_success 'zkcli counts the local sessions, which cannot move' - <<\EOT
	for number in $(seq $MOUNT_COUNT)
	do
		! is_mounted m$number || { kill_mount m$number && unmount m$number; } || return 1
	done &&
	make_watched 2 localSessionsEnabled=true &&
	start_member zkfsd $members &&
	raw "$(cat 1/port)" "$(address_of $members | paste -s -d ,)" <<-\END
		import subprocess
		clients = [Client(port) for _ in range(3)]
		for client in clients:
		    client.connect()
		said = subprocess.check_output(["zkcli", "-q", "-server", args[0], "shed"], text=True)
		assert f"{port} had 0 connections, and has 0. Another 3 can't move." in said, said
	END
EOT

test_expect_success APACHE,FUSE 'a writer also survives a move to Apache, which recalls no replies' - <<\EOT
	make_watched 3 maxSessionTimeout=60000 "4lw.commands.whitelist=*" &&
	echo admin.enableServer=true >>1/zoo.cfg &&
	launch_member apache 1 &&
	start_member zkfsd 2 3 &&
	serves 1 &&
	mount_zkfs mixed timeout=20 "$(address_of 1 2 | paste -s -d ,)" &&
	rm -f enough &&
	spawn on-mixed lock mixed/lock append mixed/file &&
	wait_for 30 "test -s mixed/file" &&
	for round in 1 2 3 4 5
	do
		return_from_apache &&
		cli 2 shed 100 &&
		wait_for 20 'test "$(status_of mixed server)" = "$(address_of 1)"' &&
		grows mixed/file || return 1
	done &&
	: >enough &&
	ends on-mixed 0 &&
	no_outcome_is_unknown mixed
EOT

test_done
