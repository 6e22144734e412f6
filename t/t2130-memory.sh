#!/bin/sh
test_description='no client exhausts the memory of a server, and a client that reads gets all its answers'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

test_expect_success 'one setData and 900 getData of 1 MB are all answered, in 32 MB more memory' '
	start_zkfsd reads &&
	limit_mb=32 &&
	{ prereq_OWN_MEMORY || limit_mb=2000; } &&
	greedy "$server_port" "$server_pid" "$limit_mb" <<-\END
	client = Session()
	client.do(create(b"/big"))
	before = peak_mb(args[0])
	client.ask(set_data(b"/big", b"a" * MB), *[read(GET_DATA, b"/big")] * 900,
	           set_data(b"/big", b"b" * MB), read(GET_DATA, b"/big"), (CLOSE, b""))
	assert client.reply() == (2, 0)
	value = string(b"a" * MB)
	for xid in range(3, 903):
	    frame = client.frame()
	    assert frame[:4] == number(xid) and frame.startswith(value, 16), xid
	assert client.reply() == (903, 0)
	assert client.frame().startswith(string(b"b" * MB), 16)
	assert client.reply() == (905, 0) and client.is_closed()
	print("grown by MB:", peak_mb(args[0]) - before)
	assert peak_mb(args[0]) - before <= int(args[1])
	END
'

test_expect_success 'long lists between writes are answered in order, each from its own state' '
	greedy "$server_port" "$server_pid" "$limit_mb" <<-\END
	client = Session()
	client.do(create(b"/d"), multi([create(b"/d/%0900d" % at) for at in range(1000)]))
	before = peak_mb(args[0])
	client.ask(*[operation for at in range(5)
	             for operation in [create(b"/d/%d" % at)] + [read(GET_CHILDREN, b"/d")] * 30])
	for at in range(5):
	    assert client.reply()[1] == 0
	    for _ in range(30):
	        assert client.frame()[16:20] == number(1001 + at)
	assert peak_mb(args[0]) - before <= int(args[1])
	END
'

test_expect_success 'a long multiRead shows one state, and a later event follows it' '
	greedy "$server_port" "$server_pid" "$limit_mb" <<-\END
	client, other = Session(), Session()
	before = peak_mb(args[0])
	client.do(read(EXISTS, b"/big", watch=True))
	client.ask(multi([read(GET_DATA, b"/big"), read(GET_CHILDREN, b"/d")] * 150, MULTI_READ))
	size = struct.unpack(">i", client.receive(4))[0]
	other.do(set_data(b"/big", b"c" * MB), create(b"/d/later"))
	assert client.receive(16)[12:] == number(0)
	pair = client.receive((size - 16 - 9) // 150)
	assert pair.startswith(string(b"b" * MB), 9) and pair.startswith(number(1005), MB + 90)
	for _ in range(149):
	    assert client.receive(len(pair)) == pair
	assert client.receive(9) == multi([])[1]
	assert client.reply() == (-1, 0)
	assert peak_mb(args[0]) - before <= int(args[1])
	END
'

test_expect_success 'a session lives while its client reads one answer for longer than its timeout' '
	greedy "$server_port" <<-\END &&
	client = Session(timeout_ms=2000)
	client.ask(multi([read(GET_DATA, b"/big")] * 200, MULTI_READ))
	size = struct.unpack(">i", client.receive(4))[0]
	began = time.monotonic()
	for at in range(200):
	    client.receive(MB)
	    time.sleep(max(0, began + at * 0.016 - time.monotonic()))  # It reads at 60 MB a second.
	client.receive(size - 200 * MB)
	client.do(read(EXISTS, b"/"))
	END
	stop_zkfsd reads
'

test_expect_success OWN_MEMORY 'under a cap of 1 GiB, 200 connections ask for 250 MB each and read nothing' '
	prepare_server capped maxSessionTimeout=60000 &&
	launch capped prlimit --as=1073741824 "$builddir/zkfsd" -f capped/zoo.cfg &&
	wait_until_it_serves &&
	greedy "$server_port" <<-\END &&
	assert metric("client_memory_limit_bytes") <= 256 << 20
	Session().do(create(b"/big", b"x" * MB), create(b"/small", b"x" * 250), create(b"/d"),
	             multi([create(b"/d/%0990d" % at) for at in range(1000)]))
	values, lists = [read(GET_DATA, b"/big")] * 250, [read(GET_CHILDREN, b"/d")] * 250
	write = set_data(b"/", b"")
	with Bystander():
	    for operations in ([multi(values, MULTI_READ)], [multi(lists, MULTI_READ)], values,
	                       [write] + values, [write] + lists):
	        clients = [Session() for _ in range(200)]
	        for client in clients:
	            client.ask(*operations)
	        for client in clients:
	            try:
	                client.socket.recv(1)
	            except ConnectionResetError:
	                pass
	        assert metric("client_memory_bytes") <= metric("client_memory_limit_bytes")
	        for client in clients:
	            client.socket.close()
	END
	stop_zkfsd capped
'

test_expect_success 'past clientMemoryLimitMb the worst connection is closed: for its watches' '
	start_zkfsd small clientMemoryLimitMb=8 maxSessionTimeout=60000 &&
	greedy "$server_port" <<-\END &&
	assert metric("client_memory_limit_bytes") == 8 << 20
	worst, modest = Session(), Session()
	worst.do(watch_missing([b"/w%d" % at for at in range(30000)]))
	assert metric("client_memory_bytes") > 4 << 20
	modest.do(watch_missing([b"/m%d" % at for at in range(15000)]))
	assert worst.is_closed()
	modest.do(read(EXISTS, b"/"))
	assert metric("client_memory_closed_connections") == 1 and metric("watch_count") == 15000
	END
	test_grep "WARN.*closed: all connections together hold more than 8 MiB" small/log
'

test_expect_success '... for unfinished requests, and for events that it does not read' '
	greedy "$server_port" <<-\END &&
	with Bystander():
	    clients = [Session() for _ in range(30)]
	    for client in clients:
	        try:
	            client.send(number(MB) + bytes(MB - 1))
	        except ConnectionError:
	            pass
	    wait_until(lambda: metric("client_memory_closed_connections") > 20)
	    clients = [Session() for _ in range(100)]
	    path = b"/" + b"p" * 300000
	    writer = Session()
	    writer.do(create(b"/top"))
	    for client in clients:
	        client.do((ADD_WATCH, string(b"/top") + number(1)))
	    writer.do(create(b"/top" + path), *[set_data(b"/top" + path, b"")] * 60)
	    assert metric("client_memory_bytes") <= 8 << 20 and metric("watch_count") <= 1
	    for client in clients + [writer]:
	        client.socket.close()
	wait_until(lambda: metric("watch_count") == 0)
	END
	stop_zkfsd small
'

test_expect_success 'the kernel holds little output for a client that does not read' - <<\EOT
	start_zkfsd unread && greedy "$server_port" <<-\END && stop_zkfsd unread
	import os
	def queued():
	    with open("/proc/net/tcp") as four, open("/proc/net/tcp6") as six:
	        rows = [line.split() for line in list(four) + list(six)]
	    return max(int(row[4].split(":")[0], 16) for row in rows if row[1].endswith(":%04X" % port))
	writer, reader = Session(), Session()
	writer.do(create(b"/big", os.urandom(1000000)))
	reader.ask(*[read(GET_DATA, b"/big")] * 5)
	wait_until(lambda: queued() > 0)
	for number in range(20):
	    writer.do(create(b"/turn%d" % number, b""))
	    assert queued() < 512 * 1024, queued()
	END
EOT

test_done
