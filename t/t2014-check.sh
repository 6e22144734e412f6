#!/bin/sh
test_description='zkfsd --check agrees with a start, and changes nothing'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

zkfsd=$builddir/zkfsd

# configure [LINE...]: a later line overrides an earlier one.
configure () {
	printf '%s\n' "dataDir=$PWD/data" "clientPort=$port" clientPortAddress=127.0.0.1 \
		admin.enableServer=false "$@" >zoo.cfg
}

# The contents of the data. SQLite's readers may add an empty WAL and its index.
contents () {
	find data -type f ! -name '*-shm' -size +0 -exec cksum {} + 2>/dev/null | sort
}

check () {
	contents >before &&
	test_status "$1" "$zkfsd" --check zoo.cfg >said 2>checked &&
	contents >after &&
	test_cmp before after
}

both_refuse () {
	check 2 &&
	test_grep "$1" checked &&
	test_status 2 timeout 20 "$zkfsd" -f zoo.cfg 2>started &&
	test_grep "$1" started
}

start () {
	test_when_finished stop &&
	"$zkfsd" --pid-file pid zoo.cfg
}

stop () {
	test ! -e pid || { pid=$(cat pid) && kill "$pid" && wait_for 20 'flock -n data/zkfs-1 true'; }
}

test_expect_success 'logins, ports and directories' - <<\EOT
	free_port && port=$ret_port &&
	configure && check 0 && test ! -e data &&
	echo 'Server { org.example.Other required a="b"; };' >jaas.conf &&
	configure "java.security.auth.login.config=$PWD/jaas.conf" &&
	both_refuse org.example.Other &&
	configure "dataLogDir=$PWD/jaas.conf/log" && both_refuse "dataLogDir: .* can't be created" &&
	configure dataDir=/proc/zkfs && both_refuse "dataDir: .* can't be created" &&
	configure clientPortAddress=192.0.2.1 && both_refuse "can't listen on 192.0.2.1" &&
	echo 1 >data/myid &&
	configure initLimit=5 syncLimit=5 "server.1=localhost:1:$port" server.2=127.0.0.1:2:3 &&
	both_refuse "clientPort and the election port are both $port" &&
	rm -r data
EOT

test_expect_success '--strict fails for what is unknown or has no effect, and names it' - <<\EOT
	for line in ssl.future.store=x netty.server.requireTls=true zookeeper.sasl.serverMechanisms=x \
		client.Secure=true admin.future=x metricsProvider.ssl.crl=true fips-mode=true \
		forceSync=no metricsProvider.className=org.example.Other
	do
		configure "$line" && sed -i /^admin.enableServer/d zoo.cfg && check 0 &&
		test_status 2 "$zkfsd" --check --strict zoo.cfg 2>checked &&
		test_grep "^zkfsd: --strict: .*: ${line%%=*}$" checked || return 1
	done &&
	configure &&
	for flag in -Dzookeeper.future=1 -Dzookeeper.tickTime=1 -Dcom.sun.security.enableCRLDP=true \
		-javaagent:guard.jar
	do
		SERVER_JVMFLAGS=$flag "$zkfsd" --check zoo.cfg >said &&
		test_status 2 env "SERVER_JVMFLAGS=$flag" "$zkfsd" --check --strict zoo.cfg || return 1
	done
EOT

test_expect_success '--strict passes harmless settings, and its own output' - <<\EOT
	configure snapCount=1 zookeeper.nio.numWorkerThreads=2 watcherCleanThreshold=1 forceSync=yes &&
	SERVER_JVMFLAGS='-Xmx1g -Dzookeeper.log.dir=/ -Djava.security.egd=file:/dev/urandom -Da=b' \
		"$zkfsd" --check --strict zoo.cfg >said &&
	"$zkfsd" --check --strict said >again &&
	test_fails_with "strict needs --check" "$zkfsd" --strict zoo.cfg &&
	test_status 1 "$zkfsd" --status zoo.cfg >said &&
	test_grep "^Client port found" said
EOT

test_expect_success 'the admin port is named if Apache 3.10 would not open it' - <<\EOT
	configure ssl.quorum.client.keyStore.location=unused && check 0 && ! grep 8080 checked &&
	sed -i /^admin.enableServer/d zoo.cfg && check 0 &&
	test_grep "admin.enableServer: .* 3.10, so zkfsd also opens port 8080" checked &&
	echo admin.enableServer=true >>zoo.cfg && check 0 && ! grep 8080 checked &&
	configure && sed -i /^admin.enableServer/d zoo.cfg && check 0 && ! grep 8080 checked &&
	printf '%s\n' "server.2=127.0.0.1:3:4;;5" "server.1=127.0.0.1:1:2" initLimit=5 syncLimit=5 \
		"dataDir=$PWD/member" >>zoo.cfg &&
	mkdir member && echo 1 >member/myid && check 0 &&
	test_grep "also opens port 8080" checked
EOT

test_expect_success 'a multiRead limit that is no number fails only the strict check' - <<\EOT
	for line in multiRead.maxOps=many multiRead.maxResponseBytes=64m
	do
		configure "$line" && check 0 &&
		test_grep "is not a number, and is ignored" checked &&
		test_status 2 "$zkfsd" --check --strict zoo.cfg || return 1
	done
EOT

test_expect_success 'a running server passes, and goes on' - <<\EOT
	configure && start &&
	"$builddir/zkcli" -q -server "127.0.0.1:$port" create /a one &&
	"$zkfsd" --check zoo.cfg >said &&
	test_grep "^# a zkfsd is using dataDir" said &&
	test_grep "^# clientPort, $port, is in use" said &&
	"$builddir/zkcli" -q -server "127.0.0.1:$port" set /a two &&
	stop &&
	check 0 &&
	! grep "in use" said &&
	cp -a data good
EOT

test_expect_success 'damaged data, and that of a newer release' - <<\EOT
	echo damage >data/zkfs-1/tree.1.db &&
	both_refuse tree.1.db &&
	rm data/zkfs-1/state.db* && : >data/zkfs-1/tree.2.db &&
	both_refuse "state.db" &&
	rm -r data && mkdir -p data/zkfs-2 &&
	both_refuse "newer zkfsd"
EOT

test_expect_success "Apache's data: new, damaged, or newer than our own" - <<\EOT
	rm -r data && cp -a good data &&
	"$zkfsd" --export exported zoo.cfg &&
	cp -a exported/version-2 data &&
	both_refuse "Apache's server has served since" &&
	rm -r data && cp -a exported data &&
	check 0 &&
	test ! -e data/zkfs-1 &&
	truncate -s 40 data/version-2/snapshot.* &&
	both_refuse version-2
EOT

test_done
