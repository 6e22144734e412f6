#!/bin/sh
test_description='with 1,024 descriptors and 3,000 clients, the members write and answer their operator'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"

prereq_MANY_FILES () {
	prlimit --nofile=3100 true && test "$(cat /proc/sys/net/core/somaxconn)" -ge 4096 && return
	echo "3,000 connections need higher limits"
	return 1
}

test_skip_file_without OPENSSL,MANY_FILES

export no_proxy='*'

# start_members LINE...: with $TEST_TLS, the members have only TLS ports.
start_members () {
	rm -rf 1 2 3 &&
	make_ensemble 3 maxSessionTimeout=600000 syncLimit=60 initLimit=60 history.maxBytes=400M \
		admin.enableServer=true "$@" &&
	for at in $members
	do
		free_port && echo "$ret_port" >"$at/http_port" &&
		echo "admin.serverPort=$ret_port" >>"$at/zoo.cfg" &&
		sed -i "${TEST_TLS+s/^clientPort=/secureClientPort=/}" "$at/zoo.cfg" &&
		launch "$at" prlimit --nofile=1024 "$builddir/zkfsd" -f "$at/zoo.cfg" || return 1
	done &&
	wait_for 60 "zkcli_at 1 status && zkcli_at 2 status && zkcli_at 3 status"
}

zkcli_at () {
	zkcli_port=$(cat "$1/port")
	shift
	"$builddir/zkcli" -q -server "localhost:$zkcli_port" "$@"
}

# metric_of N NAME
metric_of () {
	curl -sSf -m 30 --cacert tls/ca.pem "http${TEST_TLS+s}://localhost:$(cat "$1/http_port")/metrics" |
		sed -n "s/^$2 \(.*\)\.0$/\1/p" | grep .
}

# crowd MODE COUNT PORT-FILE...: each port has such a crowd until the test point ends.
crowd () {
	crowd_mode=$1 crowd_count=$2
	shift 2
	for file
	do
		: >"$file.crowd"
		"$PYTHON" "$srcdir/t/lib/crowd.py" "$crowd_mode" "$crowd_count" "$(cat "$file")" >"$file.crowd" &
		test_when_finished "kill $! && { wait $! || :; }"
	done
	for file
	do
		wait_for 120 "test -s $file.crowd" || return 1
	done
}

is_full () {
	test "$(metric_of "$1" client_descriptors)" -ge "$(metric_of "$1" client_descriptors_limit)"
}

# fill N: when all clients have tried, up to 100 of their handshakes are still to be done. Until
# then the member is not full, and on a slow machine it lags.
fill () {
	cp "$1/port" "$1/same_port" &&
	crowd session 800 "$1/same_port" &&
	wait_for 60 "is_full $1 && zkcli_at $1 status"
}

# answers_operator N: every attempt must succeed.
answers_operator () {
	for _ in 1 2 3
	do
		zkcli_at "$1" status &&
		zkcli_at "$1" set / written &&
		test "$(metric_of "$1" open_file_descriptor_count)" -lt 950 || return 1
	done
}

# client_of N SOURCE: runs Python from stdin as greedy does, from that address and with $TEST_TLS.
client_of () {
	cat connect.py - | greedy "$(cat "$1/port")" "$2"
}

cat >connect.py <<\END
import os, ssl
def connect(address, timeout, plain=socket.create_connection):
    connection = plain(address, timeout, (args[0], 0))
    if "TEST_TLS" not in os.environ:
        return connection
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations("tls/ca.pem")
    context.load_cert_chain(os.environ["TEST_TLS"])
    return context.wrap_socket(connection, server_hostname="localhost")
socket.create_connection = connect
END

# A segment of the log holds at most 64 MiB, and a history file here 12.5 MiB.
write_much () {
	client_of 1 127.0.0.1 <<-\END
	client = Session()
	for _ in range(200):
	    client.do(set_data(b"/", os.urandom(MB)))
	END
}

test_expect_success 'certificates' '
	make_authority && make_certificate server && make_certificate client
'

for ports in plain TLS
do
	test_expect_success "$ports: three members start" '
		if test $ports = plain
		then
			start_members
		else
			export TEST_TLS="$PWD/tls/client.pem" &&
			export CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true $(tls_lines -Dzookeeper.ssl. client | xargs)" &&
			start_members admin.forceHttps=true sslQuorum=true $(tls_lines) $(tls_lines ssl.quorum.)
		fi
	'

	test_expect_success "$ports: full members write several log segments and history files" '
		crowd session 1000 1/port 2/port 3/port &&
		for at in $members
		do
			wait_for 30 "grep WARN.*127.0.0.2.*limit=descriptors $at/log" || return 1
		done &&
		write_much &&
		for at in $members
		do
			wait_for 60 "test \$(find $at/data -name \"history*\" | wc -l) -ge 5" &&
			answers_operator $at &&
			is_full $at || return 1
		done
	'

	test_expect_success "$ports: a member answers while 3,000 clients keep reconnecting to it" '
		crowd session 3000 1/port &&
		answers_operator 1 &&
		# The address 127.0.0.3 stands for an operator on another machine.
		client_of 1 127.0.0.3 <<-\END
		for _ in range(5):
		    client = Client(port)
		    client.send(b"ruok")
		    assert client.receive(4) == b"imok"
		END
	'

	test_expect_success "$ports: a full member answers while 3,000 clients send nothing" '
		fill 2 &&
		crowd silent 3000 2/port &&
		crowd silent 500 2/http_port &&
		wait_for 30 "grep limit=idle_connections 2/log" &&
		answers_operator 2
	'

	test_expect_success "$ports: a full leader keeps and admits members among silent peers" '
		leading=$(zkcli_at 1 status --json | "$PYTHON" -c "import json; print(json.load(open(0))[\"leader\"])") &&
		other=$((leading % 3 + 1)) &&
		fill $leading &&
		crowd silent 400 $leading/quorum_port $leading/election_port &&
		answers_operator $leading &&
		test "$(metric_of $leading open_file_descriptor_count)" -lt 923 &&
		stop_server $other &&
		cp $other/log earlier.log &&
		launch $other prlimit --nofile=1024 "$builddir/zkfsd" -f $other/zoo.cfg &&
		wait_for 60 "zkcli_at $other status" &&
		test_equal 2 "$(metric_of $leading synced_followers)"
	'

	test $ports = plain || for mode in silent handshake
	do
		test_expect_success "$ports: a member without sessions answers among 3,000 idle clients: $mode" '
			crowd $mode 3000 3/port &&
			answers_operator 3
		'
	done

	test_expect_success "$ports: no member has lacked a descriptor" '
		wait_for 30 "test \$(metric_of 1 client_descriptors) = 0" &&
		! grep -e "Too many open files" -e ERROR 1/log 2/log 3/log earlier.log &&
		stop_ensemble
	'
done

test_expect_success 'sessions borrow the descriptors that HTTP does not use, and return them' - <<\EOT
	free_port && http_port=$ret_port &&
	prepare_server single maxSessionTimeout=600000 admin.enableServer=true \
		admin.serverPort=$http_port admin.idleTimeout=600000 &&
	launch single prlimit --nofile=1024 "$builddir/zkfsd" -f single/zoo.cfg &&
	test_when_finished "stop_server single" &&
	wait_until_it_serves &&
	greedy "$server_port" "$http_port" <<-\END
	import contextlib, http.client
	def limit(visitor):
	    visitor.request("GET", "/metrics?name[]=client_descriptors_limit")
	    return float(visitor.getresponse().read().split()[-1])
	def visit(count):
	    visitors = [http.client.HTTPConnection("127.0.0.1", int(args[0])) for _ in range(count)]
	    with contextlib.suppress(OSError):
	        return all(map(limit, 2 * visitors)) and visitors
	def fill():
	    with contextlib.suppress(EOFError, OSError):
	        while True:
	            sessions.append(Session(timeout_ms=600000))
	    return len(sessions)
	sessions, visitors = [], visit(28)
	assert (fill(), limit(visitors[0])) == (834, 826), len(sessions)
	del visitors[1:]
	wait_until(lambda: limit(visitors[0]) == 846)
	assert fill() == 854, len(sessions)
	flood = [http.client.HTTPConnection("127.0.0.1", int(args[0]), source_address=("127.0.0.2", 0))
	         for _ in range(20)]
	assert all(map(limit, flood + visitors))
	for visitor in flood:
	    visitor.close()
	wait_until(lambda: visit(8))
	assert not visit(9)
	del sessions[700:]
	wait_until(lambda: visit(28))
	END
EOT

test_expect_success 'idle HTTPS connections do not end a paused snapshot download' '
	free_port && https_port=$ret_port &&
	prepare_server https admin.enableServer=true admin.serverPort=$https_port admin.forceHttps=true \
		admin.snapshot.enabled=true $(tls_lines ssl.quorum.) \
		DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU= &&
	launch https prlimit --nofile=1024 "$builddir/zkfsd" -f https/zoo.cfg &&
	test_when_finished "stop_server https" &&
	wait_until_it_serves &&
	greedy "$server_port" "$https_port" <<-\END
	import http.client, os, ssl
	Session().do(*[create(b"/%d" % at, os.urandom(MB)) for at in range(30)])
	context = ssl.create_default_context(cafile="tls/ca.pem")
	download = http.client.HTTPSConnection("localhost", int(args[0]), context=context)
	download.request("GET", "/commands/snapshot", headers={"Authorization": "digest super:test"})
	response = download.getresponse()
	# Each round takes at least half a second, so the download becomes idle.
	for _ in range(6):
	    idle = [socket.create_connection(("127.0.0.1", int(args[0])), 60) for _ in range(40)]
	    assert idle[0].recv(1) == b""
	assert len(response.read()) > 30 * MB
	END
'

# The server is stopped, so it finds all attempts in one turn of its loop. Then strace slows it down.
test_expect_success ROOT,STRACE 'a full and slow server grants refused clients only one handshake' '
	prepare_server slow maxSessionTimeout=600000 client.portUnification=true $(tls_lines) &&
	launch slow prlimit --nofile=128 "$builddir/zkfsd" -f slow/zoo.cfg &&
	test_when_finished "stop_server slow KILL" &&
	wait_until_it_serves &&
	greedy "$server_port" "$server_pid" <<-\END
	import contextlib, os, signal, ssl, subprocess
	def connect(address, timeout, plain=socket.create_connection):
	    return plain(address, timeout, ("127.0.0.2", 0))
	socket.create_connection = connect
	sessions = [Client(port) for _ in range(8)]
	for client in sessions:
	    client.connect(timeout_ms=600000)
	hello = ssl.MemoryBIO()
	context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
	context.check_hostname = False
	with contextlib.suppress(ssl.SSLWantReadError):
	    context.wrap_bio(ssl.MemoryBIO(), hello).do_handshake()
	hello = hello.read()
	retries = [Client(port) for _ in range(10)]
	with contextlib.suppress(EOFError):
	    Client(port).connect()
	    sys.exit("the server is not full")
	os.kill(int(args[0]), signal.SIGSTOP)
	while "(stopped)" not in open(f"/proc/{args[0]}/status").read():
	    os.sched_yield()
	for client in retries:
	    client.send(hello)
	tracer = subprocess.Popen(["strace", "-o", "trace", "-e", "inject=read:delay_exit=30000",
	                           "-p", args[0]], stderr=subprocess.PIPE)
	assert b"attached" in tracer.stderr.readline()
	os.kill(int(args[0]), signal.SIGCONT)
	granted = sum(not client.is_closed() for client in retries)
	tracer.kill()
	assert granted == 1, granted
	END
'

test_done
