#!/bin/sh
test_description='who is held back: more connects than tokens, large requests beyond their maximum'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without KAZOO

# with_connects: as raw, with connects(), which is true if the server accepts a new session.
with_connects () {
	{
		cat <<-\END
		def connects():
		    client = Client(port)
		    try:
		        return client.connect()[0] > 0
		    except (EOFError, ConnectionResetError):
		        return False
		END
		cat
	} | raw "$server_port"
}

test_expect_success 'a connect without a token is closed' '
	start_server few connection_throttle_tokens=2 connection_throttle_fill_time=3600000 &&
	with_connects <<-\END &&
	tries = [connects() for at in range(4)]
	assert tries == [True, True, False, False], tries
	END
	four_letter "$server_port" mntr >mntr &&
	test_grep "^zk_max_connection_token_deficit	2$" mntr &&
	stop_server few
'

test_expect_success 'a token comes back with time' '
	start_server refilled connection_throttle_tokens=2 connection_throttle_fill_time=1000 &&
	with_connects <<-\END &&
	import time
	end = time.monotonic() + 30
	while connects():
	    if time.monotonic() >= end:
	        raise TimeoutError("no connect is refused")
	while not connects():
	    if time.monotonic() >= end:
	        raise TimeoutError("no token comes back")
	    time.sleep(0.1)
	END
	stop_server refilled
'

test_expect_success 'a request that is too large with all that are large ends its connection' '
	start_server large largeRequestThreshold=1000 largeRequestMaxBytes=5000 &&
	raw "$server_port" <<-\END &&
	client = Client(port)
	client.connect()
	client.send_frame(request(1, *create(b"/small", b"x" * 900)))
	client.send_frame(request(2, *create(b"/large", b"x" * 4000)))
	print(client.reply(), client.reply())
	assert Client(port).connect()[0] > 0
	client.send_frame(request(3, *create(b"/huge", b"x" * 6000)))
	assert client.is_closed()
	END
	stop_server large
'

test_done
