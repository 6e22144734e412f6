#!/bin/sh
test_description="whoever can read a server's data erases without a login, and nobody inherits that"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/posix.sh"

cat >common.py <<'EOF'
import hmac, os, socket, subprocess, sys, time
import proxy, raw

port, zkcli = int(sys.argv[1]), sys.argv[2]
OWNER = raw.string(b"/zookeeper//owner") + b"\0"
KEY = "server/data/zkfs-1/erase-key"


def connect(source="127.0.0.1"):
    client = raw.Client(port)
    client.close()
    client.socket = socket.create_connection(("127.0.0.1", port), 10, (source, 0))
    client.connect(timeout_ms=30000)
    return client


def code(client, operation):
    client.send_frame(raw.request(1, *operation))
    return client.reply()[1]


def ask(client):
    return code(client, (raw.GET_DATA, OWNER + raw.number(-1)))


def prove(client, proof):
    return code(client, (raw.GET_DATA, OWNER + raw.string(proof)))


def proof_of(client):
    ends = "/%s:%d /%s:%d" % (client.socket.getsockname() + client.socket.getpeername())
    return hmac.digest(open(KEY, "rb").read(), ends.encode(), "sha256")


def may_erase(client):
    return code(client, raw.create(b"/zookeeper/erased/", b"/none", 2)) == 0
EOF

# script: runs the Python of standard input after common.py.
script () {
	cat common.py - | PYTHONPATH=$srcdir/t/lib timeout 120 "$PYTHON" -B - "$server_port" \
		"$builddir/zkcli"
}

# leak PATH: a deleted secret, which $at$PATH still has.
leak () {
	cli create "$1" SECRET && at=/zookeeper/at/$(now) && cli delete "$1"
}

test_expect_success 'the owner erases with default settings, and follows a private rename' - <<\EOT
	start_zkfsd server &&
	as alice create /tmp SECRET auth::cdrwa && at=/zookeeper/at/$(now) &&
	lines "delete /tmp" "create /pw SECRET auth::cdrwa" | as alice multi &&
	as alice delete /pw &&
	cli erase -n /pw >out && test_grep "Would erase the history of /tmp" out &&
	test_equal SECRET "$(as alice get "$at/tmp")" &&
	cli erase /pw &&
	test_fails_with "was erased" as alice get "$at/tmp" &&
	test_grep "may erase" server/log
EOT

test_expect_success 'the session of zkcli has no more rights afterwards' '
	as alice create /private x auth::cdrwa &&
	for command in "get /private" "get /zookeeper/at/0s/private" "create /zookeeper/erased/x"
	do
		lines "erase /pw" "$command" |
		test_fails_with "nsufficient permission" cli || return 1
	done
'

test_expect_success 'a proof allows the records of erases, and no other request' - <<\EOT
	as alice create /zookeeper/erasedx x auth::cdrwa &&
	script <<-\END
	client = connect()
	assert ask(client) == 0 and not may_erase(client)
	assert prove(client, proof_of(client)) == 0 and may_erase(client)
	record = b"/zookeeper/erased/0000000000"
	for operation in (raw.read(raw.GET_DATA, b"/private"), raw.set_data(b"/private", b""),
	                  raw.create(b"/private/child"), raw.create(b"/zookeeper/erasedx/child"),
	                  raw.delete(record), raw.set_data(record, b"/other")):
	    assert code(client, operation) == raw.NO_AUTH, operation
	assert not may_erase(connect())
	END
EOT

test_expect_success "a wrong proof is refused, as is another connection's or machine's" - <<\EOT
	script <<-\END
	client, other, remote = connect(), connect(), connect("127.0.0.2")
	assert ask(client) == 0
	right = proof_of(client)
	for proof in b"", bytes(32), right[:-1], right + b"x", proof_of(other):
	    assert prove(client, proof) == raw.NO_AUTH and not may_erase(client)
	assert code(client, (raw.GET_DATA, OWNER + b"\0")) == -5
	assert ask(remote) == prove(remote, proof_of(remote)) == raw.NO_AUTH
	assert prove(remote, bytes(32)) == raw.NO_AUTH and not may_erase(remote)
	END
EOT

test_expect_success 'the key is private, is in no backup, and soon expires' - <<\EOT
	test_equal 600 "$(stat -c %a server/data/zkfs-1/erase-key)" &&
	"$builddir/zkfsd" --backup backup server/zoo.cfg &&
	! grep -r "zkfs erase key" backup server/log &&
	script <<-\END
	client = connect()
	assert ask(client) == 0
	proof, deadline = proof_of(client), time.time() + 60
	while prove(client, proof) == 0:
	    assert time.time() < deadline
	    time.sleep(0.5)
	END
EOT

test_expect_success 'a proxy of the same user passes nothing on, not even a proof' '
	leak /behind &&
	test_fails_with "Only the super user" from_afar cli erase /behind &&
	test_equal SECRET "$(cli get "$at/behind")"
'

test_expect_success 'zkcli finds its own server among others, also after a dead one' '
	start_proxy proxy && free_port && others=127.0.0.1:$ret_port,$(cat proxy/addr) &&
	for round in 1 2 3 4
	do
		leak /behind &&
		(server_addr=$others,$server_addr && cli erase /behind) &&
		test_fails_with "was erased" cli get "$at/behind" || return 1
	done
'

test_expect_success 'a server gets nothing of a file that it names, and never the key' - <<\EOT
	mkdir other link fifo short && key=$PWD/server/data/zkfs-1/erase-key &&
	printf %48s secret >other/erase-key && ln -s "$key" link/erase-key &&
	mkfifo fifo/erase-key && head -c 47 "$key" >short/erase-key &&
	script <<-\END
	real = os.path.dirname(os.path.abspath(KEY)).encode()

	def proofs_for(directory):
	    sent, listener = [], proxy.listen()

	    def requests(source):
	        for frame in proxy.frames(source):
	            sent.append(frame)
	            yield frame

	    def replies(source):
	        for frame in proxy.frames(source):
	            yield raw.string(frame[4:].replace(raw.string(real), raw.string(directory)))

	    proxy.spawn(proxy.serve, listener, port, requests, replies)
	    server = "127.0.0.1:%d" % listener.getsockname()[1]
	    assert subprocess.run([zkcli, "-q", "-server", server, "erase", "/"]).returncode == 1
	    assert open(KEY, "rb").read()[16:] not in b"".join(sent)
	    return [it for it in sent if OWNER in it and OWNER + raw.number(-1) not in it]

	assert len(proofs_for(real)) == 2  # It tries again, as the key may be a new one.
	for directory in b"other", b"link", b"fifo", b"short", KEY.encode() + b"\0":
	    assert not proofs_for(os.path.join(os.getcwdb(), directory)), directory
	END
EOT

test_expect_success 'a key that cannot be written is reported' '
	rm server/data/zkfs-1/erase-key && mkdir server/data/zkfs-1/erase-key &&
	test_fails_with "Only the super user" cli erase /pw &&
	test_grep "cannot write .*erase-key" server/log &&
	rmdir server/data/zkfs-1/erase-key && ! ls server/data/zkfs-1/erase-key.*
'

test_expect_success ROOT "another local user cannot erase, but the server's user and root can" '
	chmod a+x . && cp "$builddir/zkcli" "$builddir/zkfsd" . &&
	test_fails_with "Only the super user" other ./zkcli -q -server "$server_addr" erase / &&
	write_zoo_cfg owned && chown -R 1234 owned &&
	launch owned setpriv --reuid=1234 --regid=1234 --clear-groups ./zkfsd -f owned/zoo.cfg &&
	server_addr=127.0.0.1:$(cat owned/port) &&
	wait_for 30 "cli create /a" &&
	other ./zkcli -q -server "$server_addr" erase /a &&
	cli erase /a
'

test_expect_success OPENSSL 'it works over TLS' '
	make_authority && make_certificate server && make_certificate alice &&
	start_zkfsd secure client.portUnification=true $(tls_lines) &&
	leak /pw &&
	CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true
		-Dzookeeper.ssl.keyStore.location=tls/alice.pem
		-Dzookeeper.ssl.trustStore.location=tls/ca.pem" "$builddir/zkcli" -q \
		-server "localhost:$server_port" erase /pw &&
	test_fails_with "was erased" cli get "$at/pw"
'

test_expect_success 'it works through the leader, a follower and an observer' '
	observers=4 &&
	make_ensemble 4 localSessionsEnabled=true localSessionsUpgradingEnabled=true &&
	start_member zkfsd $members &&
	for own in $(leader) $(a_follower) 4
	do
		server_addr=$(address_of "$own") && leak /pw && cli erase /pw &&
		for member in $members
		do
			server_addr=$(address_of "$member") && cli sync / &&
			test_fails_with "was erased" cli get "$at/pw" || return 1
		done || return 1
	done
'

test_done
