#!/bin/sh
test_description='only clientMemoryLimitMb limits the watches of a connection'
: "${TEST_TIMEOUT:=300}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# The memory suffices for one copy of the watches, and not for two.
test_expect_success 'a client has 1.5 million watches, and sets them again when it reconnects' '
	start_zkfsd server clientMemoryLimitMb=512 maxSessionTimeout=600000 &&
	greedy "$server_port" <<-\END &&
	COUNT, BATCH = 1500000, 2500
	paths = [b"/%045d" % at for at in range(COUNT)]
	# A Java client sends batches of 128 kB without waiting for the replies.
	batches = [watch_missing(paths[at:at + BATCH]) for at in range(0, COUNT, BATCH)]
	def connect(*identity):
	    client = Client(port)
	    client.socket.settimeout(120)
	    timeout, *identity = client.connect(*identity, timeout_ms=600000)
	    assert timeout > 0
	    for opcode, body in batches:
	        client.send_frame(request(-8, opcode) + body)
	    assert all(client.reply() == (-8, 0) for _ in batches)
	    assert metric("watch_count") == COUNT and metric("client_memory_bytes") > 256 << 20
	    return client, identity
	with Bystander():
	    old, identity = connect()
	    new, _ = connect(*identity)
	    assert old.is_closed()
	    for path in paths[0], paths[-1]:
	        Session().do(create(path))
	        assert new.frame().endswith(path)
	END
	stop_zkfsd server
'

test_done
