#!/bin/sh
test_description='a crowd of greedy or expiring clients delays neither the loop nor a modest client'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

# Sanitizers make everything several times slower, and their library must be loaded first.
test_skip_file_without OWN_MEMORY,OPENSSL

cat >metered.py <<'EOF'
import contextlib, os, re, signal, ssl

pid = int(args[0])
meter = open("meter", "r+b", buffering=0)
lists = [read(GET_CHILDREN, b"/%d" % (at % 2)) for at in range(300)]
tls = ssl.create_default_context(cafile="tls/ca.pem")
tls.load_cert_chain("tls/client.pem")


def cpu_ms():
    with open("/proc/%d/schedstat" % pid) as file:
        return int(file.read().split()[0]) / 1e6


@contextlib.contextmanager
def at_once():
    """The server finds everything that the block has sent in one turn."""
    os.kill(pid, signal.SIGSTOP)
    try:
        wait_until(lambda: ") T " in open("/proc/%d/stat" % pid).read())
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def check_spread(action, prepare=lambda: None):
    """No turn may take a quarter of the action's CPU time. A noisy machine gets three tries."""
    for _ in range(3):
        prepare()
        word("ruok")
        os.pwrite(meter.fileno(), bytes(8), 0)
        before_ms = cpu_ms()
        action()
        word("ruok")
        total_ms = cpu_ms() - before_ms
        held_ms = struct.unpack("q", os.pread(meter.fileno(), 8, 0))[0] / 1000
        print("the longest turn took %.0f of %.0f ms" % (held_ms, total_ms), flush=True)
        if 0 < held_ms < total_ms / 4:
            return
    raise AssertionError("one turn did too much")


def check_crowd(pipelines):
    crowd = [Session() for _ in pipelines]

    def ask():
        with at_once():
            for client, operations in zip(crowd, pipelines):
                client.ask(*operations)
        for client, operations in zip(crowd, pipelines):
            assert all(client.reply()[1] == 0 for _ in operations)
    check_spread(ask)
EOF

# metered: runs Python from stdin with the above.
metered () {
	cat metered.py - | greedy "$server_port" "$(cat server/pid)"
}

test_expect_success 'a server has a meter on its loop, and two large directories' '
	make_authority && make_certificate server && make_certificate client &&
	prepare_server server maxSessionTimeout=600000 clientMemoryLimitMb=1024 \
		client.portUnification=true $(tls_lines) &&
	head -c 8 /dev/zero >meter &&
	launch server env TURN_METER=meter LD_PRELOAD="$builddir/t/lib/turn-meter.so" \
		"$builddir/zkfsd" -f server/zoo.cfg &&
	wait_until_it_serves &&
	metered <<-\END
	Session().do(create(b"/0"), create(b"/1"), create(b"/value", bytes(250000)),
	             *[multi([create(b"/%d/" % top, flags=2)] * 5000) for top in (0, 1) * 6])
	END
'

test_expect_success 'lists that arrive together take many turns' '
	echo "check_crowd([[one] for one in lists])" | metered
'

test_expect_success '... also if each follows a write' '
	echo "check_crowd([[set_data(b\"/\", b\"\"), one] for one in lists])" | metered
'

test_expect_success 'encrypting large values takes many turns' '
	metered <<-\END
	tls.set_ecdh_curve("prime256v1")  # Its handshakes are the quickest.
	plain = socket.create_connection
	socket.create_connection = lambda address, *patience, **named: (
	    tls.wrap_socket(plain(address, *patience), server_hostname="localhost") if patience
	    else plain(address, **named))  # Only word() names its timeout.
	check_crowd([[read(GET_DATA, b"/value")]] * 400)
	END
'

test_expect_success 'TLS handshakes take many turns' '
	metered <<-\END
	hello = ssl.MemoryBIO()
	with contextlib.suppress(ssl.SSLWantReadError):
	    tls.wrap_bio(ssl.MemoryBIO(), hello, server_hostname="localhost").do_handshake()
	hello = hello.read()

	def greet():
	    crowd = [Client(port) for _ in range(200)]
	    word("ruok")
	    with at_once():
	        for client in crowd:
	            client.send(hello)
	    # On a very slow machine, the later handshakes time out.
	    assert sum(not client.is_closed() for client in crowd) > 10
	check_spread(greet)
	END
'

test_expect_success 'a modest client overtakes the crowd' '
	metered <<-\END
	crowd, modest = [Session() for _ in lists], Session()
	with at_once():
	    for client, one in zip(crowd + [modest], lists + [read(EXISTS, b"/0")]):
	        client.ask(one)
	assert all(client.reply()[1] == 0 for client in crowd + [modest])
	answered_ms = [int(ms) for ms in re.findall(rb"lresp=(\d+)", word("cons"))]
	assert sum(ms > answered_ms[-1] for ms in answered_ms) > len(crowd) / 2, answered_ms
	END
'

test_expect_success 'a list does not wait until all cheaper ones are answered' '
	metered <<-\END
	crowd, costly = [Session() for _ in lists], Session()
	with at_once():
	    for at, client in enumerate(crowd):
	        client.ask(lists[at])
	        if at == len(crowd) // 3:
	            costly.ask(multi(lists[:2], MULTI_READ))
	assert all(client.reply()[1] == 0 for client in crowd + [costly])
	answered_ms = [int(ms) for ms in re.findall(rb"lresp=(\d+)", word("cons"))]
	assert answered_ms[-1] < max(answered_ms), answered_ms
	END
'

test_expect_success 'a write that waits for its turn is applied although its client has left' '
	metered <<-\END
	crowd, leaving, staying = [Session() for _ in lists], Session(), Session()
	with at_once():
	    for client, one in zip(crowd + [leaving], lists + [create(b"/left", bytes(60000))]):
	        client.ask(one)
	    leaving.close()
	wait_until(lambda: staying.call(read(EXISTS, b"/left")) == 0)
	END
'

test_expect_success 'sessions that expire together take many turns' '
	metered <<-\END &&
	owners = []

	def fill():
	    for _ in range(200):
	        owner = Client(port, 120)
	        owners.append(owner.connect(timeout_ms=600000)[1:])
	        owner.send_frame(request(1, *multi([create(b"/e", flags=3)] * 500)))
	        assert owner.reply() == (1, 0)

	def expire():
	    clients = [Client(port, 120) for _ in owners]
	    with at_once():
	        for client in clients:
	            client.send_frame(connect_request(*owners.pop(), timeout_ms=1000))
	    for client in clients:
	        assert client.frame() and client.is_closed()
	    assert metric("ephemerals_count") == 0
	check_spread(expire, fill)
	END
	stop_zkfsd server
'

test_expect_success 'replies wait for memory, so no client that reads is closed' '
	start_zkfsd small clientMemoryLimitMb=64 maxSessionTimeout=60000 &&
	greedy "$server_port" <<-\END
	from concurrent.futures import ThreadPoolExecutor
	Session().do(create(b"/d"), *[create(b"/d/%d" % at + b"n" * MB) for at in range(8)])
	crowd = [Session() for _ in range(30)]
	for client in crowd:
	    client.ask(read(GET_CHILDREN, b"/d"))
	assert all(code == 0 for _, code in ThreadPoolExecutor(len(crowd)).map(Session.reply, crowd))
	assert metric("client_memory_closed_connections") == 0
	END
'

test_expect_success 'meanwhile a large write passes, and the session of a dead client expires' '
	greedy "$server_port" <<-\END
	import select
	crowd, other, dying = [Session() for _ in range(60)], Session(), Session(timeout_ms=2000)
	dying.do(create(b"/lock", flags=1))
	for client in crowd + [dying]:
	    client.ask(read(GET_CHILDREN, b"/d"))
	dying.close()
	other.do(set_data(b"/", bytes(900000)))
	wait_until(lambda: other.call(read(EXISTS, b"/lock")) != 0)
	assert not all(select.select([client.socket], [], [], 0)[0] for client in crowd)
	END
'

test_expect_success 'a reader keeps its short session while it waits behind clients that never read' '
	greedy "$server_port" <<-\END &&
	crowd, reader = [Session() for _ in range(24)], Session(timeout_ms=2000)
	for client in crowd:
	    client.ask(read(GET_CHILDREN, b"/d"))
	with Bystander():
	    reader.do(read(GET_CHILDREN, b"/d"), read(EXISTS, b"/"))
	assert metric("client_memory_bytes") <= 64 << 20
	END
	stop_zkfsd small
'

test_expect_success 'a silent client is renewed only for maxSessionTimeout' '
	start_zkfsd brief clientMemoryLimitMb=64 maxSessionTimeout=3000 &&
	greedy "$server_port" <<-\END &&
	Session().do(create(b"/d"), *[create(b"/d/%d" % at + b"n" * MB) for at in range(8)])
	crowd = [Session() for _ in range(100)]
	for client in crowd:
	    client.ask(read(GET_CHILDREN, b"/d"))
	assert crowd[-1].is_closed()
	END
	stop_zkfsd brief
'

test_done
