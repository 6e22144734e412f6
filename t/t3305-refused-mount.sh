#!/bin/sh
test_description='a mount that maxClientCnxns keeps out says so, and one without a server does not'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE

# fill: other clients take all connections of this address, for this body.
fill () {
	rm -rf crowd && mkdir crowd &&
	launch crowd env PYTHONPATH="$srcdir/t/lib" "$PYTHON" -c '
import socket, sys, time, raw
kept = []
while len(kept) < 3:
    sock = socket.create_connection(("127.0.0.1", int(sys.argv[1])))
    try:
        sock.sendall(raw.string(raw.connect_request(timeout_ms=120000)))
        if sock.recv(1):
            kept.append(sock)
    except ConnectionError:
        pass
print("connected", flush=True)
time.sleep(300)' "$server_port" &&
	test_when_finished "kill $! || :" && wait_for 20 'grep connected crowd/log'
}

test_expect_success 'at the start, also if another server of the list is down' - <<\EOT
	start_server server maxClientCnxns=3 maxSessionTimeout=120000 && mkdir m && free_port &&
	down=127.0.0.1:$ret_port && fill &&
	refused any "port $server_port at once.*maxClientCnxns" \
		"$builddir/zkfs" -f -o timeout=3 "$down,$server_addr" m &&
	refused any 'is it running' "$builddir/zkfs" -f -o timeout=2 "$down" m
EOT

test_expect_success 'in the log, once, when it cannot connect again' - <<\EOT
	wait_until_it_serves && start_proxy proxy && mount_zkfs m timeout=20 "$(cat proxy/addr)" &&
	stop_proxy proxy && fill &&
	launch proxy "$PYTHON" "$srcdir/t/lib/proxy.py" "$(cat proxy/port)" "$server_port" &&
	wait_for 30 'grep "WARN.*maxClientCnxns" m.log' &&
	kill "$(cat crowd/pid)" && wait_for 20 'grep "back with" m.log' &&
	test_equal 1 "$(grep -c maxClientCnxns m.log)"
EOT

test_expect_success 'a server without a quorum, which closes sessions too, is not blamed' - <<\EOT
	write_ensemble 1 2 3 && launch_zkfsd 1 && wait_for 20 'answers 1 ruok imok' && mkdir alone &&
	refused any 'is it running' "$builddir/zkfs" -f -o timeout=2 "127.0.0.1:$(cat 1/port)" alone
EOT

test_expect_success 'a proxy without a server is named as a possible cause' - <<\EOT
	mkdir orphan unserved && free_port && down=$ret_port && free_port &&
	launch orphan "$PYTHON" "$srcdir/t/lib/proxy.py" $ret_port $down &&
	test_when_finished "kill $!" &&
	wait_for 20 "grep ':$(printf %04X $ret_port) 00000000:0000 0A' /proc/net/tcp" &&
	refused any 'or be a proxy without a server' \
		"$builddir/zkfs" -f -o timeout=3 127.0.0.1:$ret_port unserved
EOT

test_expect_success 'a port without TLS is named as a possible cause' - <<\EOT
	wait_until_it_serves && mkdir plain &&
	refused any 'that port may not use TLS' "$builddir/zkfs" -f -o timeout=3,tls "$server_addr" plain
EOT

# The kernel resets the connections of a process that ends.
test_expect_success 'a hung server that is killed is not blamed' - <<\EOT
	mkdir hung late && free_port &&
	launch hung "$PYTHON" -c '
import socket, sys
listener = socket.create_server(("127.0.0.1", int(sys.argv[1])))
kept = [listener.accept()[0]]
while kept[-1].recv(4, socket.MSG_PEEK) != b"srvr":
    kept.append(listener.accept()[0])
print("asked")' $ret_port &&
	refused any 'is it running' "$builddir/zkfs" -f -o timeout=4 127.0.0.1:$ret_port late &&
	test_grep asked hung/log
EOT

test_done
