#!/bin/sh
test_description='what zkfsd serves over HTTP: the commands of the AdminServer, metrics, snapshots'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

is_newer=${APACHE_CLASSPATH-}
# Debian's package leaves out what Jetty needs.
: "${APACHE_CLASSPATH:=/usr/share/java/zookeeper.jar:/usr/share/java/servlet-api.jar}"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without KAZOO
prereq_APACHE_HTTP () {
	prereq_APACHE && case $is_newer in
	'' | *jetty-server*) ;;
	*) echo "no Jetty in APACHE_CLASSPATH"; return 1 ;;
	esac
}
prereq_APACHE_PROMETHEUS () {
	case $is_newer in
	*prometheus-metrics*) ;;
	*) echo "no Prometheus in APACHE_CLASSPATH"; return 1 ;;
	esac
}

# SHA-1 of "super:test"
super_digest='DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU='

# with_http KIND NAME [LINE...]: such a server, with its AdminServer on a port of its own, NAME/http.
with_http () {
	http_kind=$1
	http_name=$2
	shift 2
	free_port && http_port=$ret_port &&
	write_zoo_cfg "$http_name" "admin.serverPort=$http_port" "$super_digest" "$@" &&
	sed -i 's/^admin.enableServer=.*/admin.enableServer=true/' "$http_name/zoo.cfg" &&
	echo "$http_port" >"$http_name/http" &&
	"start_$http_kind" "$http_name" &&
	wait_for 20 "grep forceHttps $http_name/zoo.cfg || http $http_name GET /commands/ruok"
}

# http NAME COMMAND...: see the Python below; what it prints.
http () {
	http_at=$(cat "$1/http") &&
	shift &&
	timeout 60 "$PYTHON" ask.py "$http_at" "$@"
}

# get NAME PATH [HEADER VALUE]...: the status, and the body behind it.
cat >ask.py <<'EOF'
import http.client
import json
import socket
import sys
import time


def request(method, path, headers, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", int(sys.argv[1]), timeout=50)
    connection.request(method, path, body, headers)
    answer = connection.getresponse()
    return answer.status, answer.read()


def shape(value):
    if isinstance(value, dict):
        # Keys that are ids, paths or times are one. Apache 3.10 has renamed os.memory.*.
        return {k.replace("jvm.memory.", "os.memory.") if k[0].isalpha() else "*": shape(v)
                for k, v in value.items()}
    if isinstance(value, list):
        return [shape(v) for v in value[:1]]
    return "number" if isinstance(value, (int, float)) and value is not True else repr(type(value))


def shapes(names):
    for name in names:
        status, body = request("GET", "/commands/" + name, {})
        fields = shape(json.loads(body))
        print(name, status, json.dumps(fields, sort_keys=True))


def flood(count, tries):
    """Requests that do not end, and answers that nobody reads, from many addresses; then a request."""
    sockets = []
    for i in range(count):
        slow = socket.socket()
        slow.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1024)
        slow.bind(("127.0.%d.2" % (i % 60 + 1), 0))
        slow.settimeout(1)
        slow.connect(("127.0.0.1", int(sys.argv[1])))
        slow.sendall([b"GET /ready HTTP/1.1\r\nHos",
                      b"POST /ready HTTP/1.1\r\nHost: x\r\nContent-Length: 60000\r\n\r\nabc",
                      b"GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n" * 9][i % 3])
        sockets.append(slow)
    for i in range(tries):
        try:
            print(request("GET", "/ready", {})[0])
            break
        except OSError:
            time.sleep(1)


what, rest = sys.argv[2], sys.argv[3:]
if what == "shapes":
    shapes(rest)
elif what == "keys":
    for key, value in sorted(json.loads(request("GET", "/commands/" + rest[0], {})[1]).items()):
        print(key, type(value).__name__)
elif what == "flood":
    flood(*map(int, rest))
else:
    content = open(rest.pop(0), "rb").read() if what == "POST" else None
    status, answer = request(what, rest[0], dict(zip(rest[1::2], rest[2::2])), content)
    print(status, file=sys.stderr)
    sys.stdout.buffer.write(answer)
EOF

commands='configuration connection_stat_reset connections dirs dump environment get_trace_mask hash
	initial_configuration is_read_only last_snapshot leader observer_connection_stat_reset observers
	ruok server_stats set_trace_mask set_trace_mask?traceMask=x stats voting_view watch_summary
	watches watches_by_path zabstate nothing conf cons srvr wchp stat_reset'

# shapes KIND: what each command of such a server answers, while a client is there, in KIND.shapes.
shapes () {
	with_http "$1" "$1" admin.idleTimeout=3600000 &&
	zk run <<-EOF
		import subprocess
		zk.create("/e", b"x", ephemeral=True)
		for i in range(130):
		    zk.set("/e", b"x")
		zk.get("/e", watch=print)
		http = open("$1/http").read().strip()
		with open("$1.shapes", "w") as file:
		    subprocess.check_call(["$PYTHON", "ask.py", http, "shapes"] + """$commands""".split(),
		                          stdout=file)
	EOF
}

test_expect_success 'commands are answered as long as there is a port' '
	shapes zkfsd &&
	http zkfsd GET /commands/ruok >ruok &&
	printf "{\n  \"command\" : \"ruok\",\n  \"error\" : null\n}" >expected &&
	test_cmp expected ruok &&
	write_zoo_cfg other "admin.serverPort=$(cat zkfsd/http)" &&
	sed -i /admin.enableServer/d other/zoo.cfg &&
	start_zkfsd other &&
	test_grep "WARN http: can.t listen on 0.0.0.0, port .*; continuing without" other/log &&
	stop_zkfsd other
'

test_expect_success APACHE_HTTP 'each command has the fields of Apache, by the same types' '
	shapes apache &&
	http apache keys monitor >apache.monitor &&
	stop_apache apache &&
	test_cmp apache.shapes zkfsd.shapes
'

test_expect_success APACHE_HTTP 'each value of monitor is one of Apache, by its type' '
	http zkfsd keys monitor >zkfsd.monitor &&
	test_grep "^znode_count int" zkfsd.monitor &&
	# These are new in 3.9 or 3.10, or our own.
	comm -13 apache.monitor zkfsd.monitor | sed -E "/restore_|snapshot_|^op_count_|^ttl_node_|^client_(memory_|descriptors)|^tree_memory_|limit_(refusals|delays)|failover|^(read_)?lease/d" >unknown &&
	test_cmp /dev/null unknown
'

test_expect_success 'metrics are those of mntr' '
	http zkfsd GET /metrics >metrics &&
	four_letter "$(cat zkfsd/port)" mntr >mntr &&
	grep -c "^# TYPE .* summary" metrics &&
	sed -n "s/^# TYPE \([a-z_]*\) \(gauge\|counter\)$/zk_\1/p" metrics | grep -Ev "zk_(process|zkfs)_" |
		sed "/^zk_op_count_total$/!s/_total$//" | sort -u >in_metrics &&
	cut -f 1 mntr | grep -Ev "^zk_(avg|min|max|cnt|sum|p[0-9]*)_|version|server_state" |
		sed -E "s/^zk_.*_(limit_(refusals|delays)|failover_connections)$/zk_\1/" | sort -u >in_mntr &&
	sed -i -E "/^zk_(avg|min|max)_/d" in_metrics &&
	test_cmp in_mntr in_metrics &&
	# Telegraf takes no other line, and collectd reads no more.
	! grep -Ev "^zk_[a-z0-9_]+	[A-Za-z0-9.-]+" mntr &&
	head -c 4096 mntr >begin &&
	for key in avg_latency packets_received num_alive_connections outstanding_requests znode_count \
		watch_count ephemerals_count approximate_data_size open_file_descriptor_count
	do
		test_grep "^zk_$key	" begin || return 1
	done &&
	test_grep "^znode_count 5.0$" metrics &&
	test_grep "^fsynctime_count [1-9]" metrics &&
	test_grep "^startup_txns_loaded_sum 0.0$" metrics &&
	test_grep "^updatelatency{quantile=\"0.99\",} [0-9]" metrics
'

test_expect_success APACHE_PROMETHEUS 'each metric is one of Apache, by its type' '
	for kind in apache zkfsd
	do
		free_port && metrics_port=$ret_port &&
		write_zoo_cfg counting-$kind "metricsProvider.httpPort=$metrics_port" \
			metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider &&
		start_$kind counting-$kind &&
		timeout 60 "$PYTHON" ask.py "$metrics_port" GET /metrics >out &&
		stop_server counting-$kind &&
		sed -n "s/^# TYPE //p" out | grep -Ev "^(zkfs_|client_memory_|tree_memory_|client_descriptors|limit_|lease_|(planned_)?failover)" | sort >$kind.types || return 1
	done &&
	# A counter has one name before 3.10, and another since.
	sed -i "s/_total counter$/ counter/; /^op_count/d; /^ttl_node_/d" apache.types zkfsd.types &&
	sort -u apache.types >theirs.types &&
	sort -u zkfsd.types | comm -13 theirs.types - >unknown &&
	test_cmp /dev/null unknown
'

test_expect_success 'from another machine there is only how the server is, but for super' '
	super="digest super:test" &&
	for path in commands/ruok commands/monitor commands/srvr metrics ready
	do
		http zkfsd GET /$path X-Forwarded-For 10.0.0.1 2>&1 >out | grep -x 200 || return 1
	done &&
	for path in connections dump initial_configuration watches stat_reset
	do
		http zkfsd GET /commands/$path X-Forwarded-For 10.0.0.1 2>&1 >out | grep -x 403 &&
		http zkfsd GET /commands/$path X-Forwarded-For 10.0.0.1 Authorization "$super" \
			2>&1 >out | grep -x 200 || return 1
	done &&
	http zkfsd GET "/tree?path=/zookeeper" X-Forwarded-For 10.0.0.1 >out &&
	! grep quota out &&
	http zkfsd GET "/tree?path=/zookeeper" X-Forwarded-For 10.0.0.1 Authorization "$super" >out &&
	test_grep quota out &&
	http zkfsd GET /commands/icfg >out &&
	test_grep "superDigest=\*\*\*" out &&
	http zkfsd GET /commands/sysp >out &&
	test_grep "superDigest. : .\*\*\*" out
'

test_expect_success 'a path is told to whom may read above it' '
	zk_at zkfsd run <<-EOF &&
		import subprocess
		from kazoo.security import make_digest_acl
		zk.add_auth("digest", "me:mine")
		zk.create("/closed", b"", acl=[make_digest_acl("me", "mine", all=True)])
		zk.create("/closed/secret", b"x", ephemeral=True)
		zk.get("/closed/secret", watch=print)
		for who in [], ["Authorization", "digest me:mine"], ["Authorization", "digest super:test"]:
		    for path in "dump", "watches", "watches_by_path":
		        out = subprocess.check_output(["$PYTHON", "ask.py", "$(cat zkfsd/http)", "GET",
		                                       "/commands/" + path] + who)
		        assert (b"secret" in out) == bool(who), (path, who, out)
	EOF
	zk_at zkfsd delete /closed
'

test_expect_success 'a value is text or bytes, and a path of thousands of names no page of megabytes' - <<\EOT
	zk_at zkfsd run <<-\EOF &&
		zk.create("/lines", b"one\r\ntwo")
		zk.create("/bytes", b"a\0b")
	EOF
	http zkfsd GET "/tree?path=/lines" Authorization "digest super:test" >out &&
	test_grep "one.$" out &&
	http zkfsd GET "/tree?path=/bytes" Authorization "digest super:test" >out &&
	test_grep "61 00 62" out &&
	http zkfsd GET "/tree?path=$(printf "/a%.0s" $(seq 5000))" >out &&
	test "$(wc -c <out)" -lt 1000000
EOT

# The idle timeout is an hour, so an answer proves that the server closed slow connections for it.
# The wait is HTTP_SHARE times the flood's CPU time, so it depends on the build and the machine.
test_expect_success 'who is slow keeps nobody out' '
	test_equal 200 "$(http zkfsd flood 900 1)" &&
	zk_at zkfsd create /still-here x
'

test_expect_success 'a snapshot has all that was answered, and takes the place of what came later' '
	stop_zkfsd zkfsd &&
	echo admin.rateLimiterIntervalInMS=0 >>zkfsd/zoo.cfg &&
	start_zkfsd zkfsd &&
	zk_at zkfsd create /before x &&
	http zkfsd GET /commands/snapshot Authorization "digest super:test" >snapshot &&
	zk_at zkfsd create /later x &&
	head -c 300 snapshot >half &&
	http zkfsd POST half /commands/restore Authorization "digest super:test" 2>&1 >out | grep -x 400 &&
	zk_at zkfsd exists /later &&
	http zkfsd POST snapshot /commands/restore Authorization "digest super:test" &&
	server_pid=$(cat zkfsd/pid) &&
	kill -s KILL "$server_pid" &&
	wait_for 10 "! alive $server_pid" &&
	start_zkfsd zkfsd &&
	zk_at zkfsd exists /before &&
	! zk_at zkfsd exists /later &&
	http zkfsd GET /metrics | grep "^startup_txns_load_time_count 1.0$" &&
	zk_at zkfsd create /after x
'

test_expect_success 'after a restore a server is ahead of its znodes, and of clients of the lost server' '
	"$PYTHON" "$srcdir/t/lib/apache-data.py" snapshot nameless 0 /app@700000005 &&
	with_http zkfsd fresh &&
	http fresh POST nameless/version-2/snapshot.0 /commands/restore \
		Authorization "digest super:test" &&
	zk_at fresh create /app/new x &&
	test "$(zk_at fresh stat /app/new czxid)" -gt $((0x100 << 32)) &&
	stop_zkfsd fresh &&
	start_zkfsd fresh &&
	zk_at fresh exists /app/new &&
	stop_zkfsd fresh
'

# by_tls NAME [CERTIFICATE]: takes a snapshot of such a server, and gives it back, by TLS; the serial
# number of its certificate.
by_tls () {
	timeout 20 "$PYTHON" - "$(cat "$1/http")" ${2+"tls/$2.pem"} <<-\END
		import http.client, ssl, sys
		context = ssl.create_default_context(cafile="tls/ca.pem")
		for file in sys.argv[2:]:
		    context.load_cert_chain(file)
		connection = http.client.HTTPSConnection("localhost", int(sys.argv[1]), timeout=10,
		                                         context=context)
		connection.connect()
		serial = connection.sock.getpeercert()["serialNumber"]
		who = {"Authorization": "digest super:test"}
		connection.request("GET", "/commands/snapshot", None, who)
		answer = connection.getresponse()
		snapshot = answer.read()
		assert len(snapshot) == int(answer.getheader("snapshot_size")) > 900000
		connection.request("POST", "/commands/restore", snapshot, who)
		assert connection.getresponse().status == 200
		print(serial)
	END
}

test_expect_success OPENSSL 'with admin.forceHttps there is nothing without TLS, and a new certificate counts at once' - <<\EOT
	make_authority && make_certificate server && make_certificate visitor &&
	with_http zkfsd secured admin.forceHttps=true admin.rateLimiterIntervalInMS=0 \
		$(tls_lines ssl.quorum.) &&
	echo 'zk.create("/large", b"x" * 900000)' | zk_at secured run &&
	by_tls secured >first &&
	! http secured GET /ready &&
	make_certificate server &&
	by_tls secured >second &&
	! test_cmp first second &&
	stop_zkfsd secured
EOT

test_expect_success OPENSSL 'admin.portUnification takes both, and by TLS only who has a certificate if that is needed' - <<\EOT
	with_http zkfsd unified admin.portUnification=true admin.needClientAuth=true \
		admin.rateLimiterIntervalInMS=0 $(tls_lines ssl.quorum.) &&
	echo 'zk.create("/large", b"x" * 900000)' | zk_at unified run &&
	http unified GET /ready &&
	by_tls unified visitor &&
	! by_tls unified &&
	# A visitor who comes in the same second as so many others may have to try again.
	http unified flood 900 30 | grep -x 200 &&
	four_letter "$(cat unified/port)" mntr | grep "^zk_insecure_admin_count	[1-9]" &&
	by_tls unified visitor &&
	stop_zkfsd unified
EOT

# Apache's AdminServer has snapshots since 3.9.
test_with_recent_apache
test_expect_success APACHE_HTTP 'Apache restores it, and its snapshot is good here' '
	with_http apache theirs admin.rateLimiterIntervalInMS=0 &&
	http theirs POST snapshot /commands/restore Authorization "digest a:b" &&
	zk_at theirs exists /before &&
	http theirs GET /commands/snapshot Authorization "digest a:b" >their-snapshot &&
	http zkfsd POST their-snapshot /commands/restore Authorization "digest super:test" &&
	zk_at zkfsd exists /before &&
	! zk_at zkfsd exists /after
'

test_done
