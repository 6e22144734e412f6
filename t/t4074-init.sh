#!/bin/sh
test_description='zkfs-init: from nothing to a mounted ensemble; and the sample configuration'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

PATH=$builddir:$srcdir/scripts:$PATH

# A node's ports are thousands apart, so the nodes get loopback addresses of their own.
free_port
net=127.$((ret_port / 256)).$((ret_port % 256))
nodes="$net.1:50000 $net.1:50010 $net.2:50020"
first=$net.1-50000 second=$net.1-50010 third=$net.2-50020
export no_proxy='*'

# follow INSTRUCTIONS: runs the commands that zkfs-init printed for each server.
follow () {
	sed -n '/^The ensemble/q; s/^    //p' "$1" >commands &&
	test_equal 3 "$(grep -c /start commands)" &&
	ZOO_LOG_DIR=$PWD/logs sh -ex commands
}

# replicates TEXT: a write at one mount reaches the others.
replicates () {
	wait_for 60 "echo $1 >zk-50000/f" &&
	wait_for 20 "grep -x $1 zk-50010/f && grep -x $1 zk-50020/f"
}

stop_nodes () {
	for offset in 50000 50010 50020
	do
		! is_mounted zk-$offset || unmount zk-$offset || return 1
	done &&
	wait_for 60 "! pgrep -f \"^[^ ]*zkfsd? .*$PWD/.*/zoo.cfg\""
}

test_expect_success 'wrong arguments are refused, and nothing is written' '
	for hosts in "a a" "a A." "a a:1000" "a:10 a-10" a:x a:010 a:60000 a: a/b .. ::1 "[a]" \
		1.2.3 1.2.3.256 "a --secure" "a;b"
	do
		set -f && set -- $hosts && set +f &&
		refused 2 "^zkfs-init: " zkfs-init --open new "$@" || return 1
	done &&
	refused 2 "only one of" zkfs-init --open --secure new a &&
	refused 2 "unknown option" zkfs-init --sure new a &&
	refused 2 "needs an absolute path" zkfs-init --target srv new a &&
	refused 2 "choose another path with --target" zkfs-init --open "new dir" a &&
	test_status 2 zkfs-init new &&
	test ! -e new
'

test_expect_success 'each host gets a configuration that zkfsd accepts without a warning' '
	zkfs-init --open named zk1 192.0.2.7:10 "[2001:db8::1]" >out &&
	test_grep "scp -rp $PWD/named/zk1 root@zk1:$" out &&
	test_grep "ssh root@zk1 zkfs-install zk1$" out &&
	id=0 &&
	for name in zk1 192.0.2.7-10 2001_db8__1
	do
		id=$((id + 1)) &&
		zkfsd --check named/$name/zoo.cfg >out 2>err &&
		test_grep "is server $id, a participant, of an ensemble of 3" out &&
		test_cmp /dev/null err || return 1
	done
'

test_expect_success 'it overwrites nothing' '
	cp -a named before &&
	refused 1 "named/zk1 already exists" zkfs-init --open named zk4 zk5 zk1 &&
	diff -r before named
'

test_expect_success 'a wrong change is refused, and changes nothing' '
	refused 1 "named/zk1 already exists" zkfs-init --add zk1 named &&
	refused 2 "another node uses port" zkfs-init --add ZK1. named &&
	refused 1 "zk9 is not a member" zkfs-init --remove zk9 named &&
	refused 1 "has no certificates" zkfs-init --renew named &&
	refused 1 "has no certificates" zkfs-init --client app named &&
	refused 2 "may contain only" zkfs-init --client ../app named &&
	refused 2 "is reserved" zkfs-init --client client-1 named &&
	refused 2 "only one of" zkfs-init --renew --add zk4 named &&
	refused 1 "name the directory" zkfs-init --add zk4 nowhere &&
	refused 1 "another zkfs-init" flock named zkfs-init --add zk4 named &&
	diff -r before named
'

test_expect_success '--add and --remove update all lists, keep other edits, and never reuse an ID' '
	echo maxClientCnxns=7 >>named/zk1/zoo.cfg &&
	zkfs-init --remove "[2001:db8::1]" named &&
	zkfs-init --add "[2001:db8::1]" named &&
	zkfsd --check named/2001_db8__1/zoo.cfg >out &&
	test_grep "is server 4, a participant, of an ensemble of 3" out &&
	test_equal "$(grep ^server named/2001_db8__1/zoo.cfg)" "$(grep ^server named/zk1/zoo.cfg)" &&
	test_grep maxClientCnxns=7 named/zk1/zoo.cfg &&
	zkfs-init --remove zk1 named &&
	test_equal "zkcli.server=192.0.2.7:2191,[2001:db8::1]:2181" "$(cat named/client.properties)" &&
	grep -F "[\"192.0.2.7:8090\",\"[2001:db8::1]:8080\"]" named/prometheus.yml
'

test_expect_success 'a new member allows TTLs only if the others do, and then its ID is not 255' '
	zkfs-init --open ttl a && zkfs-init --add b ttl &&
	test_grep "^extendedTypesEnabled=true" ttl/b/zoo.cfg &&
	test_grep "^znode.ttl.checkIntervalMs=1000" ttl/b/zoo.cfg &&
	mkdir -p ttl/removed/254 &&
	refused 1 extendedTypesEnabled zkfs-init --add c ttl &&
	sed -i "/^extendedTypes/d; /^znode.ttl/d" ttl/a/zoo.cfg ttl/b/zoo.cfg &&
	zkfs-init --add c ttl &&
	! grep -e ^extendedTypes -e ^znode.ttl ttl/c/zoo.cfg &&
	zkfsd --check ttl/c/zoo.cfg
'

test_expect_success FUSE 'three plain nodes start by the printed commands' '
	test_when_finished stop_nodes &&
	zkfs-init --open --mount "$PWD/zk" plain $nodes >instructions &&
	follow instructions &&
	replicates plain
'

test_expect_success OPENSSL 'by default, only the owner can read the files' '
	zkfs-init --target "$PWD/srv" --mount "$PWD/zk" ensemble $nodes >instructions &&
	test -z "$(find ensemble -mindepth 1 -perm /077)" &&
	test_equal 600 "$(stat -c %a ensemble/ca.key)" &&
	test_equal ensemble/super.auth \
		"$(grep -rlF "$(cut -d: -f3 ensemble/super.auth)" ensemble instructions)"
'

test_expect_success OPENSSL,FUSE 'three nodes with TLS start by a copy and one command each' '
	follow instructions &&
	replicates secure
'

secure_cli () {
	zkcli -q -client-configuration srv/$first/client.properties -server $net.1:52281 "$@"
}

test_expect_success OPENSSL,FUSE 'every port requires TLS, and the client port a certificate' '
	test_equal secure "$(secure_cli get /f)" &&
	curl -sSf --cacert ensemble/ca.pem https://$net.1:58080/metrics >metrics &&
	test_equal 3 "$(grep -c ^zkfs_certificate_expiry_timestamp_seconds metrics)" &&
	! curl -sSf http://$net.1:58080/metrics &&
	! zkcli -q -timeout 1000 -server $net.1:52281 ls / &&
	grep -v keyStore srv/$first/client.properties >anonymous &&
	! zkcli -q -timeout 1000 -client-configuration anonymous -server $net.1:52281 ls /
'

test_expect_success OPENSSL,FUSE 'the super password opens what an ACL closes' '
	secure_cli create /closed hidden x509:CN=client-2:cdrwa &&
	test_fails_with "" secure_cli get /closed &&
	wait_for 20 "grep hidden zk-50010/closed" &&
	printf "addauth digest %s\nget /closed\n" "$(cut -d: -f2- ensemble/super.auth)" |
		secure_cli >out &&
	test_grep hidden out
'

serial_of_server () {
	openssl s_client -connect $net.1:58080 </dev/null | openssl x509 -noout -serial
}

test_expect_success OPENSSL,FUSE '--renew replaces the certificates, and keeps their names' '
	zkfs-init --renew ensemble >instructions &&
	old=$(serial_of_server) &&
	test -s "ensemble/replaced/server-1-${old#serial=}.pem" &&
	sed -n "s/^    //p" instructions | sh -ex &&
	secure_cli whoami | grep CN=client-1 &&
	test "$old" != "$(serial_of_server)" &&
	test_equal secure "$(secure_cli get /f)"
'

test_expect_success OPENSSL,FUSE,ROOT 'the line for fstab and the unit start the same node' '
	test_when_finished stop_nodes &&
	unmount zk-50020 && unmount zk-50010 &&
	read -r source dir type options _ <srv/$third/fstab &&
	test_equal zkfs $type &&
	ln -s "$builddir/zkfs" mount.zkfs &&
	ZOO_LOG_DIR=$PWD/logs ./mount.zkfs "$source" "$dir" -o "$(echo "$options" | sed s/X-mount.mkdir,//)" &&
	mkdir unit &&
	launch unit $(sed -n "s/^ExecStart=//p" srv/$second/zkfs-node-50010.service) &&
	wait_for 20 "is_mounted zk-50010" &&
	replicates again &&
	kill -s KILL "$(cat unit/pid)" &&
	wait_for 30 "! stat zk-50010" &&
	launch unit $(sed -n "s/^ExecStart=//p" srv/$second/zkfs-node-50010.service) &&
	replicates after-a-crash &&
	stop_server unit &&
	! is_mounted zk-50010
'

test_expect_success OPENSSL '--renew gives each folder the CA that has issued its certificates' '
	zkfs-init --client app ensemble &&
	zkfs-init --secure other zk1 &&
	cp other/ca.key other/ca.pem ensemble &&
	zkfs-init --renew ensemble &&
	openssl verify -trusted ensemble/$first/ca.pem ensemble/$first/server.pem &&
	openssl verify -trusted ensemble/clients/app/ca.pem ensemble/clients/app/client.pem
'

test_expect_success 'zkfsd accepts the sample configuration without a warning' '
	sed "s,^dataDir=.*,dataDir=$PWD/sample," "$srcdir/scripts/zoo_sample.cfg" >zoo.cfg &&
	zkfsd --check zoo.cfg >out 2>err &&
	test_grep "^clientPort=2181" out &&
	test_cmp /dev/null err
'

test_done
