#!/bin/sh
test_description='localSessionsEnabled: sessions that one server alone knows, as Apache has them and beside it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

test_skip_file_without KAZOO

# What a session is, and becomes with an ephemeral; its member's port is the argument.
cat >life.py <<\END
import re
import socket

def ask(word):
    with socket.create_connection(("127.0.0.1", int(args[0]))) as asking:
        asking.sendall(word)
        return asking.makefile().read()

def count():
    print("global %s, local %s" % tuple(
        re.search(r"zk_%s_sessions\t(\d+)" % kind, ask(b"mntr")).group(1)
        for kind in ("global", "local")))

count()
path = zk.create("/life-", b"x", sequence=True)
zk.create(path + "-own", b"", ephemeral=True)
print("owns", zk.exists(path + "-own").ephemeralOwner == zk.client_id[0])
count()
print(re.findall("\\w+ Session.*", ask(b"dump").split("ephemeral")[0]))
END

# lives_at N: the same with a session of that member.
lives_at () {
	zk_at "$1" run "$(cat "$1/port")" <life.py >actual &&
	cat >expected <<-\END &&
		global 0, local 1
		owns True
		global 1, local 0
	END
	grep -v Session actual >said &&
	test_cmp expected said &&
	test_grep "Local Session Sets (.)/(0):" actual
}

all_live () {
	for live_at in $members
	do
		lives_at "$live_at" || return 1
	done
}

# refused_at N: an ephemeral of a local session, which stays one and goes on to write.
refused_at () {
	raw "$(cat "$1/port")" >actual <<-END &&
		client = Client(port)
		client.connect()
		client.send_frame(request(1, *create(b"/refused", b"x", 1)))
		print(client.reply())
		client.send_frame(request(2, *create(b"/refused-", b"x", 2)))
		print(client.reply())
		client.send_frame(request(3, -11))
		print(client.reply(), client.is_closed())
	END
	printf "%s\n" "(1, -120)" "(2, 0)" "(3, 0) True" >expected &&
	test_cmp expected actual
}

all_are_refused () {
	for refused_at in $members
	do
		refused_at "$refused_at" || return 1
	done
}

test_expect_success 'a session is its own server'\''s until it has an ephemeral' '
	make_ensemble 3 localSessionsEnabled=true localSessionsUpgradingEnabled=true &&
	start_member zkfsd 1 2 3 &&
	all_live &&
	never_a_mismatch
'

test_expect_success APACHE 'so it is beside Apache members, whoever leads' '
	stop_member 1 && start_member apache 1 &&
	stop_member 2 && start_member apache 2 &&
	let_lead 3 &&
	all_live &&
	let_lead 2 &&
	all_live &&
	same_trees
'

test_expect_success APACHE 'without upgrades it can have none, whoever leads' '
	stop_ensemble &&
	make_ensemble 3 localSessionsEnabled=true &&
	start_member apache 1 2 &&
	start_member zkfsd 3 &&
	let_lead 3 &&
	all_are_refused &&
	let_lead 2 &&
	all_are_refused &&
	same_trees
'

test_done
