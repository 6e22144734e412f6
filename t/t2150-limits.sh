#!/bin/sh
test_description='every limit is logged and counted when it is reached'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"

export no_proxy='*' http_port tls_port

test_expect_success 'all rows share these ports and configurations' '
	free_port && tls_port=$ret_port &&
	free_port && http_port=$ret_port &&
	observers=3 &&
	make_ensemble 3 maxSessionTimeout=600000 syncLimit=120 initLimit=120 &&
	mkdir fresh && mv 1 2 3 fresh
'

configure () {
	rm -rf 1 2 3 && cp -R fresh/. . &&
	printf '%s\n' "$@" | tee -a 1/zoo.cfg >>2/zoo.cfg
}

# Each start_SETUP takes settings. It sets entry to the server of the client, and logger to the server
# that enforces the limit.
start_standalone () {
	entry=1 logger=1 members=1
	configure "$@" && sed -i '/^server\./d' 1/zoo.cfg && start_zkfsd 1
}

start_tls () {
	{ test -d tls || { make_authority && make_certificate server; }; } &&
	start_standalone "secureClientPort=$tls_port" "$(tls_lines)"
}

start_http () {
	start_standalone admin.enableServer=true "admin.serverPort=$http_port" admin.snapshot.enabled=true \
		DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU=
}

start_closed () {
	start_standalone "$@" enforce.auth.enabled=true enforce.auth.schemes=grants \
		"grants.initial=boss admin digest:web:9qU9tQe8l2PMWxbZjcn+dJpB0j0= register /"
}

start_follower () {
	entry=1 logger=1 members='1 2'
	configure "$@" && start_member zkfsd 1 2 && test_equal 2 "$(leader)"
}

start_leader () {
	start_follower "$@" && logger=2
}

start_apache_observer () {
	start_leader "$@" && entry=3 members='1 2 3' && start_member apache 3
}

host='127.0.0.1'
peer="/$host:[0-9]+"
session='session=0x[0-9a-f]+'
one=request_throttle_max_requests=1

# The columns are the limit, the setup, its settings, and the line in the log.
cat >table <<END
descriptors|standalone||WARN.* $peer: refused: .* only 120 clients .LimitNOFILE
idle_connections|standalone||WARN.* $peer: closed: .* only 136 connections .LimitNOFILE
connections|standalone|maxCnxns=3|WARN.* $peer: refused: .* 3 connections .maxCnxns
host_connections|standalone|maxClientCnxns=3|WARN.* $peer: refused: .* 3 connections .maxClientCnxns
connection_rate|standalone|connection_throttle_tokens=2 connection_throttle_fill_time=3600000|WARN.* $peer: refused: .* 2 tokens .*connection_throttle_tokens
handshakes|tls||WARN.* $peer: refused: .* 256 TLS handshakes
handshake_time|tls||WARN.* $peer: refused: .* 5000 ms
sessionless_time|standalone|nio.sessionlessCnxnTimeout=2000|WARN.* $peer: closed: .* 2000 ms .nio.sessionlessCnxnTimeout
first_frame|standalone||WARN.* $peer: closed: .* TLS to a plain port, HTTP, or a mistyped
request_size|standalone||WARN.* $peer: closed: .* 1048575 bytes .jute.maxbuffer.* $session opcode=5 .setData. size=1300000 path="/a[\]n[\]"x{196}[.]{3}"$
write_size|standalone||WARN.* $peer: request refused: .* 1048575 bytes .* $session opcode=5 .setData. size=1300022 path="/a"
unknown_opcode|standalone||WARN.* $peer: closed: .* $session opcode=600 .unknown. size=19 path="/keeper"
large_requests|standalone|largeRequestThreshold=1000 largeRequestMaxBytes=5000|WARN.* $peer: closed: .* 5000 bytes .largeRequestMaxBytes.* $session .* size=6053 path="/large"
stale_request|follower|$one request_stale_latency_check=true sessionLeasesEnabled=false|WARN.* $peer: closed: .* 2000 ms .request_stale_latency_check.* $session .* path="/late"
request_wait|follower|$one throttled_op_wait_time=1000 sessionLeasesEnabled=false|WARN.* $peer: .* 1000 ms .throttled_op_wait_time.* $session .* path="/late"
held_requests|follower|$one jute.maxbuffer=70000000|WARN.* $peer: closed: .* 67108864 bytes .* $session
credentials|standalone||WARN.* $peer: closed: .* 65536 bytes.* $session$
ephemerals|standalone||WARN.* $peer: .*jute.maxbuffer.* $session .* path="/2ppp
ephemerals|follower||WARN.* $peer: .*jute.maxbuffer.* $session .* path="/2ppp
transaction_size|standalone||WARN.* $peer: .*jute.maxbuffer.* $session opcode=14 .* path="/m0"
transaction_size|follower||WARN.* $peer: .*jute.maxbuffer.* $session opcode=14 .* path="/m0"
removal_memory|leader|memoryLimitMb=32|WARN.* $host: .* only [0-9]* znodes .*disabledKeeperFeatures=remove_recursive.* $session .* path="/queue"
acl_checks|standalone||WARN.* $peer: .* 134217728 bytes .* $session .* path="/acl"
acl_checks|leader||WARN.* $host: .* 134217728 bytes .* $session .* path="/acl"
multi_read_parts|standalone|multiRead.maxOps=3|WARN.* $peer: .* 3 parts .multiRead.maxOps.* $session opcode=22
multi_read_size|standalone|multiRead.maxResponseBytes=20|WARN.* $peer: .* 20 bytes .multiRead.maxResponseBytes.* $session opcode=22
quota|leader|enforceQuota=true|WARN.* $host: .*enforceQuota.* $session .* path="/q/more"
memory|leader|memoryLimitMb=32|WARN.* $host: .* 16 MiB .*memoryLimitMb.* $session .* path="/n"
register_memory|closed|memoryLimitMb=32|WARN.* $peer: .*right register.* client="digest:web:HASH" $session .* path="/n"
session_memory|standalone|memoryLimitMb=4|WARN.* $peer: refused: .*memoryLimitMb
reply_size|standalone||WARN.* $peer: closed: .*clientMemoryLimitMb.* $session opcode=22 .* path="/big"
unread_replies|standalone|clientMemoryLimitMb=1024 history.retain=0|WARN.* $peer: closed: .* 268435456 bytes .* $session
client_memory|standalone|clientMemoryLimitMb=8|WARN.* $peer: closed: .* 8 MiB .clientMemoryLimitMb.* $session size=8[0-9]{6}$
unread_listings|standalone||WARN.* $peer: closed: more than 16 clients
history_reply_size|standalone||WARN.* $host: .* $session path="/"
forwarded_requests|apache_observer||WARN.* $host: .*globalOutstandingLimit.* $session .* size=1000021 path="/"
forwarded_credentials|apache_observer||WARN.* 131072 bytes .* $session .* path="/ids"
http_connections|http||WARN.* $host: closed: .* HTTP connections
http_host_connections|http||WARN.* $host: refused: .* 32 HTTP connections
http_header_size|http||WARN.* 16384 bytes
http_body_size|http||WARN.*$host: closed: .* 65536 bytes.* path="/commands/ruok"
http_response_size|http||WARN.*$host: .* 67108864 bytes.* path="/commands/watches"
http_transfer_rate|http||WARN.*$host: .*admin.rateLimiterIntervalInMS.* path="/commands/snapshot"
slow_reader|standalone||INFO.* $peer: .* 1048576 bytes .* $session
pipeline|standalone||INFO.* $peer: .* 2097152 bytes.* $session
outstanding_requests|standalone|globalOutstandingLimit=1|INFO.* $peer: .*globalOutstandingLimit.* $session
request_throttle|standalone|$one|INFO.* $peer: .*request_throttle_max_requests.* $session
writes_in_progress|follower||INFO.* $peer: .* 33554432 bytes .* $session
disk_lag|standalone|jute.maxbuffer=61000000 history.retain=0|INFO.* writes wait
END

while IFS='|' read -r name setup settings line <&8
do
	case $setup in
	tls) set -- OPENSSL ;;
	apache_observer) set -- APACHE ;;
	*) set -- ;;
	esac
	test_expect_success "$@" "the limit $name has its line and its metric: $setup" '
		test_when_finished stop_ensemble &&
		"start_$setup" $settings &&
		timeout 280 "$PYTHON" -B "$srcdir/t/lib/limits.py" "$(cat "$entry/port")" "$name" "$logger" &&
		wait_for 10 "grep -w limit=$name $logger/log >lines" &&
		cat lines &&
		grep -Eq "$line" lines
	'
done 8<table

test_expect_success 'a frequent limit has one line, is counted each time, and hides no other' '
	start_http &&
	greedy "$server_port" <<-\END &&
	for _ in range(50):
	    assert Session().call((600, b"")) == -6
	assert Session().call(add_auth(b"u" * 70000 + b":p")) == -115
	END
	test_equal "limit=unknown_opcode limit=credentials" "$(grep -o "limit=[a-z_]*" 1/log | xargs)" &&
	curl -sSf "http://127.0.0.1:$http_port/metrics" >metrics &&
	test_grep "^limit_refusals{key=\"unknown_opcode\",} 50.0" metrics &&
	stop_server 1
'

test_expect_success 'this test and the manual list exactly the limits that exist' '
	grep "^limit_" metrics | cut -d \" -f 2 | sort >existing &&
	cut -d "|" -f 1 table | sort -u >tested &&
	test_cmp existing tested &&
	sed -n "/^.Sh LIMITS/,/^.Sh ENV/s/^.It Cm //p" "$srcdir/src/man/zkfsd.8" |
		tr -s " ," "\n" | sort >documented &&
	test_cmp existing documented
'

test_expect_success '--backup --at names a lack of descriptors' '
	start_zkfsd files history.maxBytes=8M &&
	greedy "$server_port" <<-\END &&
	import os
	Session().do(*[set_data(b"/", os.urandom(200000)) for _ in range(60)])
	END
	stop_server files &&
	test_fails_with "be read: Too many open files" \
		prlimit --nofile=24 "$builddir/zkfsd" --backup copy --at 0x30 files/zoo.cfg
'

test_done
