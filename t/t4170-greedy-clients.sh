#!/bin/sh
test_description='no client breaks the link of its server to the leader, or evades the audit log'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

port_of () {
	cat "$1/port"
}

# elections: prints how often each member has looked for a leader.
elections () {
	for elections_at in $members
	do
		four_letter "$(port_of "$elections_at")" mntr | grep ^zk_looking_count || return 1
	done
}

# audited PATTERN: prints how many lines of each member's audit log match.
audited () {
	for audited_at in $members
	do
		grep -c " audit: .*$1" "$audited_at/log" || :
	done | xargs
}

test_expect_success 'three voters and an observer start, and 3 leads' '
	echo "Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob=\"pw\"; };" >jaas.conf &&
	observers=4 &&
	make_ensemble 4 audit.enable=true maxSessionTimeout=60000 syncLimit=60 \
		"java.security.auth.login.config=$PWD/jaas.conf" &&
	start_member zkfsd 3 1 2 4 &&
	let_lead 3 &&
	elections >before
'

test_expect_success 'each write has one line at its server, also if the client leaves at once' '
	for at in $members
	do
		greedy "$(port_of "$at")" "$at" <<-\END || return 1
		stays = Session()
		top = b"/gone" + args[0].encode()
		stays.do(create(top))
		for at in range(10):
		    client = Session()
		    # The request and the end of the connection arrive together.
		    client.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
		    client.ask(create(top + b"/one%d" % at),
		               multi([create(top + b"/a%d" % at), create(top + b"/b%d-" % at, flags=2)]))
		    client.socket.close()
		def has_all():
		    stays.ask(read(GET_CHILDREN, top))
		    return stays.frame()[16:20] == number(30)
		wait_until(has_all)
		END
	done &&
	test_equal "30 0 0 0" "$(audited "znode=/gone1/.*result=success")" &&
	test_equal "0 0 30 0" "$(audited "znode=/gone3/.*result=success")" &&
	test_equal "0 0 0 30" "$(audited "znode=/gone4/.*result=success")" &&
	test_equal "10 10 10 10" "$(audited "/b[0-9]-0000.*persistent_sequential")"
'

test_expect_success 'long fields are shortened one by one, and no text makes a field or a line' '
	greedy "$(port_of 1)" <<-\END
	client = Session()
	path = b"/long" + b"\xc3\xa9" * 35000 + b"end"
	client.do(add_auth(b"x\tresult=failure\n\xe2\x80\xa8\xc2\x85" + b"u" * 3000 + b":p"), create(path),
	          (SET_ACL, string(path) + acl([(31, b"digest", b"n%d:h" % at) for at in range(900)]) + number(-1)))
	lines = [line for line in open("1/log", encoding="utf-8").read().splitlines() if "=/long" in line]
	fields = [dict(field.split("=", 1) for field in line.split("audit: ")[1].split("\t")) for line in lines]
	assert [line["operation"] for line in fields] == ["create", "setAcl"], lines
	for line in fields:
	    assert line["user"].startswith("127.0.0.1,x?result=failure???uuu") and line["ip"] == "127.0.0.1"
	    assert line["znode"].endswith("\u00e9end") and " bytes...]" in line["znode"]
	    assert line["result"] == "success"
	assert fields[1]["acl"].endswith("digest:n899:x:cdrwa")
	END
'

test_expect_success 'a SASL id that does not fit beside the others fails the login' '
	greedy "$(port_of 1)" <<-\END &&
	import hashlib, re
	def md5(data):
	    return hashlib.md5(data).hexdigest().encode()
	with Bystander():
	    client = Session()
	    client.do(add_auth(b"x" * 65470 + b":p"))
	    client.ask((102, string(b"")))
	    nonce, uri = re.search(b"nonce=\"([^\"]*)", client.frame()).group(1), b"zookeeper/zk-sasl-md5"
	    secret = md5(hashlib.md5(b"bob:zk-sasl-md5:pw").digest() + b":" + nonce + b":c")
	    proof = md5(secret + b":" + nonce + b":00000001:c:auth:" + md5(b"AUTHENTICATE:" + uri))
	    assert client.call((102, string(
	        b"username=\"bob\",realm=\"zk-sasl-md5\",nonce=\"%s\",cnonce=\"c\",nc=00000001,qop=auth,"
	        b"digest-uri=\"%s\",response=%s" % (nonce, uri, proof)))) == -115
	    assert client.is_closed()
	END
	elections >after &&
	test_cmp before after
'

# The writes fail at the leader, so they cost the disks nothing.
test_expect_success 'a flood of large requests waits at the follower while the leader is stopped' '
	greedy "$(port_of 1)" "$(cat 3/pid)" <<-\END &&
	import os, signal
	with Bystander():
	    clients = [Session() for _ in range(30)]
	    large = [set_data(b"/none", bytes(MB)), (SYNC, string(b"/" * MB))] * 5
	    codes = []
	    senders = [threading.Thread(target=client.ask, args=large, daemon=True) for client in clients]
	    readers = [threading.Thread(target=lambda client=client: codes.append([client.reply()[1] for _ in large]),
	                                daemon=True) for client in clients]
	    os.kill(int(args[0]), signal.SIGSTOP)
	    try:
	        for thread in senders + readers:
	            thread.start()
	        wait_until(lambda: metric("client_memory_bytes") > 55 * MB)
	        assert metric("outstanding_requests") < 40
	    finally:
	        os.kill(int(args[0]), signal.SIGCONT)
	    for reader in readers:
	        reader.join()
	    assert codes == [[-101, 0] * 5] * 30, codes
	END
	elections >after &&
	test_cmp before after
'

test_expect_success 'a write that is applied after its server has lost the leader has its line' '
	client_port=$(port_of 4) &&
	proposals () {
		four_letter "$(port_of 3)" mntr | grep "^zk_proposal_count"
	} &&
	mkfifo go &&
	{ greedy "$client_port" <<-\END &
	client = Session()
	open("go").read()
	assert client.call(create(b"/across")) == 0
	END
	} &&
	client_pid=$! &&
	{
		silence "$(cat 1/pid)" &&
		silence "$(cat 2/pid)" &&
		before=$(proposals)
	} 9>go &&
	wait_for 30 "test \"\$(proposals)\" != \"$before\"" &&
	kill_member 3 &&
	kill -s CONT "$(cat 1/pid)" "$(cat 2/pid)" &&
	wait "$client_pid" &&
	wait_for 60 "grep audit:.*/across 4/log" &&
	serves 4 &&
	greedy "$client_port" >result <<-\END &&
	print("failure" if Session().call(read(EXISTS, b"/across")) else "success")
	END
	test_equal "0 0 0 1" "$(audited "znode=/across")" &&
	test_grep "znode=/across.*result=$(cat result)" 4/log &&
	stop_member 1 && stop_member 2 && stop_member 4
'

# start_pair KIND KIND: two new members, of which the second leads.
start_pair () {
	rm -rf 1 2 &&
	observers= &&
	make_ensemble 2 maxSessionTimeout=60000 syncLimit=60 initLimit=60 &&
	touch 1/data/initialize 2/data/initialize &&
	launch_member "$1" 1 &&
	start_member "$2" 2 &&
	serves 1 &&
	test_equal 2 "$(leader)"
}

test_expect_success APACHE 'a client of an Apache follower with very many ids does not end its link' '
	start_pair apache zkfsd &&
	greedy "$(port_of 1)" <<-\END &&
	with Bystander():
	    client = Session()
	    client.do(*[add_auth(b"%d" % at * 900000 + b":p") for at in range(9)])
	    client.do(create(b"/ids"), (SYNC, string(b"/")), set_data(b"/ids", b"x"), (CLOSE, b""))
	END
	stop_ensemble
'

test_expect_success APACHE 'a request that an Apache leader would blow up is refused by the follower' '
	start_pair zkfsd apache &&
	greedy "$(port_of 1)" <<-\END &&
	with Bystander():
	    client = Session()
	    client.do(add_auth(b"u" * 60000 + b":p"))
	    mine = [(31, b"auth", b"")]
	    for operation in (multi([create(b"/m%d" % at, entries=mine) for at in range(70)]),
	                      create(b"/e", entries=[(perms, b"auth", b"") for perms in range(70)]),
	                      (SET_ACL, string(b"/") + acl([(31, b"digest", b"\xff" * MB + b":h")]) + number(-1))):
	        assert client.call(operation) == BAD_ARGUMENTS
	    client.do(multi([create(b"/m%d" % at, entries=mine) for at in range(30)]))
	    # The follower finds out when the leader has handled the requests of closed connections.
	    for _ in range(50):
	        gone = Session()
	        gone.ask(set_data(b"/none", bytes(MB)))
	        gone.socket.close()
	    client.do(create(b"/after", bytes(MB)))
	END
	stop_ensemble
'

test_done
