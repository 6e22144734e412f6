#!/bin/sh
test_description="the image's entry point makes servers of ZOO_* variables and of a StatefulSet's names"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

entrypoint=$srcdir/scripts/container/entrypoint
PATH=$builddir:$srcdir/scripts:$PATH
export ALLOW_ANONYMOUS_LOGIN=yes

# enter [VARIABLE=VALUE...] COMMAND...: the entry point, with its folders in the current one.
enter () {
	(
		while case $1 in *=*) true ;; *) false ;; esac
		do
			export "${1?}"
			shift
		done
		ZOO_CONF_DIR=$PWD/conf ZOO_DATA_DIR=$PWD/data ZOO_DATA_LOG_DIR=$PWD/datalog "$entrypoint" "$@"
	)
}

start_over () {
	rm -rf conf data datalog
}

test_expect_success 'the defaults are those of the official image' - <<\EOT
	enter true &&
	for line in tickTime=2000 initLimit=5 syncLimit=2 maxClientCnxns=60 "dataLogDir=$PWD/datalog"
	do
		test_grep "^$line$" conf/zoo.cfg || return 1
	done &&
	test_equal 1 "$(cat data/myid)"
EOT

test_expect_success 'variables become lines, and a * stays what it is' - <<\EOT
	start_over &&
	: >a=b &&
	enter ZOO_MY_ID=7 ZOO_TICK_TIME=300 'ZOO_4LW_COMMANDS_WHITELIST=srvr, mntr' 'ZOO_CFG_EXTRA=a=* c=d' true &&
	for line in tickTime=300 '4lw.commands.whitelist=srvr, mntr' 'a=*' c=d
	do
		grep -Fx "$line" conf/zoo.cfg || return 1
	done &&
	test_equal 7 "$(cat data/myid)"
EOT

test_expect_success "an existing zoo.cfg stays, and another server's volume is refused" - <<\EOT
	cp conf/zoo.cfg before &&
	enter ZOO_TICK_TIME=400 true &&
	test_cmp before conf/zoo.cfg &&
	test_fails_with 'myid says 7' enter ZOO_MY_ID=2 true
EOT

test_expect_success "other images' variables for security are refused, with a replacement" - <<\EOT
	for pair in ZOO_ENABLE_AUTH:SASLAuth ZOO_SERVER_USERS:SASLAuth ZOO_CLIENT_USER:SASLAuth \
		ZOO_SERVER_PASSWORDS_FILE:SASLAuth ZOOKEEPER_SASL_SERVICE_NAME:SASLAuth \
		ZOO_TLS_CLIENT_ENABLE:secureClientPort \
		ZOOKEEPER_SECURE_CLIENT_PORT:secureClientPort \
		ZOO_TLS_QUORUM_ENABLE:sslQuorum ZOO_ENABLE_QUORUM_AUTH:quorum.auth \
		ZOO_QUORUM_LEARNER_USER:quorum.auth ZOO_FIPS_MODE:OpenSSL KAFKA_OPTS:JVMFLAGS
	do
		test_status 2 enter "${pair%:*}=hunter2.auth" true 2>err &&
		test_grep "${pair%:*} has no effect.*${pair#*:}" err &&
		! grep "entrypoint:.*hunter2" err || return 1
	done
EOT

test_expect_success 'those that are off pass, and those for members get a warning' - <<\EOT
	enter ZOO_ENABLE_AUTH=no ZOO_TLS_CLIENT_ENABLE=False ZOO_ENABLE_QUORUM_AUTH=0 \
		ZOO_SERVER_USERS= \
		ZOO_TLS_CLIENT_AUTH=none ZOO_USER=zookeeper ZOOKEEPER_SERVICE_PORT_TLS=2281 \
		ZOOKEEPER_TLS_PORT=tcp://a:1 ZOOKEEPER_TLS_PORT_2281_TCP_PORT=2281 true 2>err &&
	! grep entrypoint: err &&
	enter ZOOKEEPER_SERVERS=a KAFKA_OPTS=-Xmx1g true 2>err &&
	test_equal 2 "$(grep -c 'entrypoint: warning: .* has no effect' err)"
EOT

test_expect_success 'a security key in ZOO_CFG_EXTRA must be in an existing zoo.cfg' - <<\EOT
	test_status 2 enter ZOO_CFG_EXTRA=sslQuorum=true true 2>err &&
	test_grep 'sslQuorum in ZOO_CFG_EXTRA has no effect' err &&
	echo 'sslQuorum = true' >>conf/zoo.cfg &&
	enter 'ZOO_CFG_EXTRA=sslQuorum=true tickTime=1' true
EOT

# closed [VARIABLE=VALUE...] COMMAND...: enter without ALLOW_ANONYMOUS_LOGIN, on a free port.
closed () {
	enter ALLOW_ANONYMOUS_LOGIN= ZOO_ADMINSERVER_ENABLED=false \
		"ZOO_SERVERS=server.1=localhost:2888:3888;$ret_port" "$@"
}

is_refused () {
	test_status 2 closed "$@" 2>err && test_grep 'set ALLOW_ANONYMOUS_LOGIN=yes' err &&
	test_equal '' "$(find conf data -type f)"
}

is_accepted () {
	closed "$@" 2>err && ! grep entrypoint: err && start_over
}

sasl=authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
enforce='enforce.auth.enabled=true enforce.auth.schemes'

test_expect_success 'an open server does not start without data, however often it tries' - <<\EOT
	start_over && free_port &&
	is_refused true && is_refused true && is_refused ALLOW_ANONYMOUS_LOGIN=no true &&
	mkdir -p data/lost+found data/version-2 data/zkfs-1 && is_refused true &&
	for value in yes True 1
	do
		is_accepted ALLOW_ANONYMOUS_LOGIN=$value true || return 1
	done
EOT

test_expect_success 'a required SASL login counts, wherever the server reads it' - <<\EOT
	is_accepted "ZOO_CFG_EXTRA=$sasl sessionRequireClientSASLAuth=true" true &&
	is_accepted "ZOO_CFG_EXTRA=$sasl $enforce=sasl" true &&
	quorum_port=$ret_port && free_port && election_port=$ret_port && free_port &&
	is_accepted "ZOO_CFG_EXTRA=$sasl $enforce=sasl clientPort=$ret_port" ZOO_MY_ID=1 \
		"ZOO_SERVERS=server.1=localhost:$quorum_port:$election_port
			server.2=late.invalid:2888:3888 server.3=later.invalid:2888:3888" true &&
	flag=-Dzookeeper.sessionRequireClientSASLAuth=true &&
	is_accepted "ZOO_CFG_EXTRA=$sasl" JVMFLAGS=$flag true &&
	mkdir conf && echo "JVMFLAGS=$flag" >conf/java.env &&
	is_accepted "ZOO_CFG_EXTRA=$sasl" true &&
	is_refused "ZOO_CFG_EXTRA=$sasl" JVMFLAGS=$flag zkfsd --version
EOT

test_expect_success 'an optional login, a scheme that admits anybody and a mistake do not' - <<\EOT
	for lines in "$sasl" "$enforce=digest" "$enforce=ip" "$sasl $enforce=sasl,ip" \
		"$sasl enforce.auth.schemes=sasl" sessionRequireClientSASLAuth=true
	do
		is_refused "ZOO_CFG_EXTRA=$lines" true || return 1
	done
EOT

test_expect_success OPENSSL 'TLS counts if every client needs a certificate' - <<\EOT
	make_authority && make_certificate server &&
	alone=ZOO_SERVERS=server.1=localhost:2888:3888 &&
	tls="ZOO_CFG_EXTRA=secureClientPort=$ret_port $(tls_lines)" && free_port &&
	is_accepted $alone "$tls" true &&
	is_refused $alone "$tls ssl.clientAuth=want" true &&
	is_refused "$tls" true &&
	is_accepted "$tls $enforce=x509" true
EOT

test_expect_success "on zkfsd's or Apache's data, an open server only gets a warning" - <<\EOT
	start_zkfsd old && closed ALLOW_ANONYMOUS_LOGIN=yes true &&
	stop_server old && mv old/data/zkfs-1 data && free_port && rm -r conf &&
	closed ZOO_CFG_EXTRA="dataLogDir=$PWD/data" true 2>err &&
	test_grep 'warning: .* empty volume; .*ALLOW_ANONYMOUS_LOGIN=yes' err &&
	test_status 2 closed ALLOW_ANONYMOUS_LOGIN=no true &&
	test -e conf/zoo.cfg && test -e data/myid &&
	printf '%s\n' "$sasl" sessionRequireClientSASLAuth=true >>conf/zoo.cfg &&
	is_accepted true &&
	mkdir -p data/version-2 && : >data/version-2/snapshot.0 &&
	closed true 2>err && test_grep 'warning: .* empty volume' err
EOT

test_expect_success 'the manifests admit no stranger' - <<\EOT
	manifests=$srcdir/scripts/container &&
	! grep -Eo '"[^"]*:(2181|8080|[23]888)"' "$manifests/compose.yaml" |
		grep -v '^"127.0.0.1:' &&
	sed -n '/^  ingress:/,/^---/p' "$manifests/kubernetes.yaml" >rules &&
	test_equal "$(grep -c '^    - ' rules)" "$(grep -c '^      from:' rules)" &&
	test_grep 'zkfs-client: "true"' rules &&
	test_grep 'labels: {zkfs-client: "true"}' "$manifests/sidecar.yaml"
EOT

test_expect_success 'an ID is never guessed, and bad values are named' - <<\EOT
	start_over &&
	test_fails_with 'set ZOO_MY_ID' enter 'ZOO_SERVERS=server.1=a.test:1:2 server.2=b.test:1:2' true &&
	test_fails_with 'must be a number' enter ZOO_MY_ID=one true &&
	test_fails_with 'from 1 to 255' enter ZOO_REPLICAS=0 true &&
	test_fails_with 'not both' enter ZOO_REPLICAS=3 ZOO_SERVERS=server.1=a:1:2 true &&
	test_fails_with USER:HASH enter ZOO_SUPER_DIGEST=super:password true &&
	test_fails_with USER:HASH enter ZOO_SUPER_DIGEST= true &&
	test ! -e data/myid &&
	start_over &&
	enter 'ZOO_SERVERS=server.1=a.test:1:2 server.2=0.0.0.0:1:2' true &&
	test_equal 2 "$(cat data/myid)"
EOT

test_expect_success 'a client needs no volume' - <<\EOT
	start_over &&
	enter "$builddir/zkcli" --version &&
	test ! -e conf && test ! -e data
EOT

# ---------------------------------------------------------------- in namespaces

prereq_CONTAINERS () {
	prereq_VETH && prereq_BRIDGE && needs_program setpriv || return 1
	unshare --mount --uts --pid --fork true 2>/dev/null || { echo "no namespaces"; return 1; }
}

space=$TEST_NETNS
domain=peers.default.svc.cluster.local

make_network () {
	ip netns add "$space-hub" &&
	ip -n "$space-hub" link add hub type bridge &&
	ip -n "$space-hub" addr add 10.213.8.254/24 dev hub &&
	ip -n "$space-hub" link set hub up || return 1
	for n in 1 2 3
	do
		ip netns add "$space-$n" &&
		ip -n "$space-hub" link add "port$n" type veth peer name eth0 netns "$space-$n" &&
		ip -n "$space-hub" link set "port$n" master hub up &&
		ip -n "$space-$n" link set lo up &&
		ip -n "$space-$n" addr add "10.213.8.$n/24" dev eth0 &&
		ip -n "$space-$n" link set eth0 up || return 1
	done
}

# The image is a folder that each container has at /mnt, with its own volumes on top.
make_image () {
	mkdir -p image/bin image/volumes &&
	cp "$builddir/zkfsd" "$builddir/zkcli" "$entrypoint" image/bin &&
	cp "$srcdir/scripts/zkServer.sh" "$srcdir/scripts/zkEnv.sh" image/bin &&
	chmod -R a+rX image &&
	{
		echo 127.0.0.1 localhost &&
		for n in 1 2 3
		do
			echo "10.213.8.$n pod-$((n - 1)).$domain pod-$((n - 1))" &&
			echo "10.213.8.$n zoo$n"
		done
	} >hosts &&
	chmod a+r hosts &&
	cat >contain <<-\END
		set -e
		hostname "$1"
		mount -n --bind hosts /etc/hosts
		mount -n --bind image /mnt
		mount -n --bind "$1/volumes" /mnt/volumes
		shift
		cd /mnt
		exec setpriv --reuid 1000 --regid 1000 --clear-groups env -i PATH=/mnt/bin:/usr/bin:/bin \
			ALLOW_ANONYMOUS_LOGIN=yes ZOO_CONF_DIR=/mnt/volumes/conf \
			ZOO_DATA_DIR=/mnt/volumes/data \
			ZOO_DATA_LOG_DIR=/mnt/volumes/datalog "$@" entrypoint ${POD_ARGS-}
	END
}

# run N HOST [VARIABLE=VALUE...]: a container in network N, whose process 1 is not root.
run () {
	run_net=/run/netns/$space-$1
	shift
	mkdir -p "$1/volumes" && chown 1000 "$1/volumes" &&
	launch "$1" nsenter --net="$run_net" unshare --mount --uts --pid --mount-proc --fork --kill-child \
		sh contain "$@"
}

# stop HOST: as a container engine does, with SIGTERM to process 1. Fails unless that exits with 0.
stop () {
	kill "$(pgrep -P "$(cat "$1/pid")")" && wait "$(cat "$1/pid")"
}

in_hub () {
	nsenter --net="/run/netns/$space-hub" "$@"
}

# probe N PATH: as Kubernetes does.
probe () {
	in_hub "$PYTHON" -c 'import http.client, sys
connection = http.client.HTTPConnection(sys.argv[1], 8080)
connection.request("GET", sys.argv[2])
print(connection.getresponse().status)' "10.213.8.$1" "$2"
}

# all_have PATH VALUE
all_have () {
	for n in 1 2 3
	do
		wait_for 60 "in_hub '$builddir/zkcli' -q -server 10.213.8.$n get $1 | grep -x $2" || return 1
	done
}

test_expect_success CONTAINERS 'a container without ZOO_SERVERS is a single server' - <<\EOT
	make_network &&
	make_image &&
	run 1 single &&
	wait_for 60 'probe 1 /ready | grep -x 200' &&
	in_hub "$builddir/zkcli" -q -server 10.213.8.1 create /alone &&
	stop single
EOT

test_expect_success CONTAINERS 'on its data it only warns, and its user and root erase' - <<\EOT
	run 1 single ALLOW_ANONYMOUS_LOGIN= &&
	wait_for 60 'probe 1 /ready | grep -x 200' &&
	test_grep 'will not start on an empty volume' single/log &&
	test_fails_with 'Only the super user' \
		in_hub "$builddir/zkcli" -q -server 10.213.8.1 erase /alone &&
	for user in 1000 0
	do
		nsenter -t "$(pgrep -P "$(cat single/pid)")" -m -u -n -p -S $user -G $user \
			/mnt/bin/zkcli -q erase /alone || return 1
	done &&
	stop single
EOT

test_expect_success CONTAINERS 'three containers form an ensemble from ZOO_MY_ID and ZOO_SERVERS' - <<\EOT
	servers=$(for n in 1 2 3; do echo "server.$n=zoo$n:2888:3888;2181"; done) &&
	for n in 1 2 3
	do
		run $n zoo$n ZOO_MY_ID=$n "ZOO_SERVERS=$servers" || return 1
	done &&
	wait_for 60 "in_hub '$builddir/zkcli' -server 10.213.8.1 status" &&
	in_hub "$builddir/zkcli" -q -server 10.213.8.1 create /from compose &&
	all_have /from compose &&
	stop zoo1 && stop zoo2 && stop zoo3
EOT

test_expect_success CONTAINERS 'the first pod of a StatefulSet is alive, but not ready' - <<\EOT
	run 1 pod-0 ZOO_REPLICAS=3 &&
	wait_for 60 'probe 1 /commands/ruok | grep -x 200' &&
	test_equal 503 "$(probe 1 /ready)" &&
	grep -Fx "server.3=pod-2.$domain:2888:3888;2181" pod-0/volumes/conf/zoo.cfg
EOT

test_expect_success CONTAINERS 'three pods form an ensemble from their ordinals' - <<\EOT
	run 2 pod-1 ZOO_REPLICAS=3 &&
	run 3 pod-2 ZOO_REPLICAS=3 &&
	wait_for 60 'probe 1 /ready | grep -x 200' &&
	in_hub "$builddir/zkcli" -q -server 10.213.8.1 create /from pods &&
	all_have /from pods &&
	test_equal '1 2 3' "$(cat pod-?/volumes/data/myid | xargs)"
EOT

test_expect_success CONTAINERS 'a pod that is replaced keeps only its data, and joins again' - <<\EOT
	stop pod-1 &&
	rm -r pod-1/volumes/conf &&
	run 2 pod-1 ZOO_REPLICAS=3 &&
	all_have /from pods &&
	stop pod-0 && stop pod-1 && stop pod-2
EOT

# in_pod HOST ARGUMENT...: zkfsd with the pod's zoo.cfg, as kubectl exec runs it.
in_pod () {
	in_pid=$(pgrep -P "$(cat "$1/pid")") &&
	shift &&
	nsenter -t "$in_pid" -m -u -n -p -S 1000 -G 1000 /mnt/bin/zkfsd "$@" /mnt/volumes/conf/zoo.cfg
}

run_pods () {
	digest=$(echo secret | "$builddir/zkcli" digest super) &&
	rm -rf pod-?/volumes/conf &&
	for n in 1 2 3
	do
		run $n pod-$((n - 1)) ZOO_REPLICAS=3 "ZOO_SUPER_DIGEST=$digest" || return 1
	done
}

test_expect_success CONTAINERS 'ZOO_SUPER_DIGEST makes a super user' - <<\EOT
	run_pods &&
	all_have /from pods &&
	set -- "$builddir/zkcli" -q -server 10.213.8.1 &&
	in_hub "$@" create /closed value world:anyone:c &&
	test_status 1 in_hub "$@" get /closed &&
	in_hub env ZKCLI_AUTH=digest:super:secret "$@" get /closed
EOT

# maintain ARGUMENT...: the steps of zkfsd-operations(7) around that command.
maintain () {
	stop pod-0 && stop pod-1 && stop pod-2 &&
	rm -r pod-0/volumes/conf &&
	export POD_ARGS='sleep infinity' &&
	run 1 pod-0 ZOO_REPLICAS=3 &&
	unset POD_ARGS &&
	wait_for 30 'sleeper=$(pgrep -x -P "$(cat pod-0/pid)" sleep)' &&
	in_pod pod-0 "$@" &&
	kill -s KILL "$sleeper" &&
	! wait "$(cat pod-0/pid)" &&
	rm -r pod-1/volumes pod-2/volumes &&
	run_pods
}

test_expect_success CONTAINERS 'a running pod is backed up, and a pod without a server recovers and restores' - <<\EOT
	in_pod pod-0 --backup /mnt/volumes/backup &&
	in_hub "$builddir/zkcli" -q -server 10.213.8.1 set /from later &&
	maintain --recover &&
	all_have /from later &&
	maintain --restore /mnt/volumes/backup &&
	all_have /from pods &&
	stop pod-0 && stop pod-1 && stop pod-2
EOT

test_expect_success CONTAINERS 'a pod beyond ZOO_REPLICAS does not start' - <<\EOT
	run 3 pod-3 ZOO_REPLICAS=3 &&
	test_status 2 wait "$(cat pod-3/pid)" &&
	test_grep 'pod-3 is not one of ZOO_REPLICAS=3' pod-3/log
EOT

test_done
