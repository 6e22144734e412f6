#!/bin/sh
test_description='who is held back: more connects than tokens, large requests beyond their maximum'
. "${srcdir:-$(dirname "$0")/..}/t/test-lib.sh"
test_on_both_servers
test_skip_file_without KAZOO

# raw: Python from stdin with a few helpers for bytes on a socket.
raw () {
	cat "$srcdir/t/raw.py" - | timeout 60 "$PYTHON" - "$server_port"
}

test_expect_success 'a connect without a token is closed, and one comes back with time' '
	start_server few connection_throttle_tokens=2 connection_throttle_fill_time=2000 &&
	raw <<-\END &&
	import time
	def connects():
	    client = Client(port)
	    try:
	        return client.connect()[0] > 0
	    except (EOFError, ConnectionResetError):
	        return False
	begun = time.monotonic()
	tries = [connects() for at in range(4)]
	assert tries == [True, True, False, False] or time.monotonic() - begun > 2, tries
	while not connects():
	    assert time.monotonic() - begun < 10
	    time.sleep(0.1)
	END
	four_letter "$server_port" mntr >mntr &&
	test_grep "^zk_max_connection_token_deficit	2$" mntr &&
	stop_server few
'

test_expect_success 'a request that is too large with all that are large ends its connection' '
	start_server large largeRequestThreshold=1000 largeRequestMaxBytes=5000 &&
	raw <<-\END &&
	client = Client(port)
	client.connect()
	client.send_frame(client.create_frame(1, b"/small", b"x" * 900))
	client.send_frame(client.create_frame(2, b"/large", b"x" * 4000))
	print(client.reply(), client.reply())
	assert Client(port).connect()[0] > 0
	client.send_frame(client.create_frame(3, b"/huge", b"x" * 6000))
	assert client.is_closed()
	END
	stop_server large
'

test_done
