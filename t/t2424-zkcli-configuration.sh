#!/bin/sh
test_description='zkcli finds client.properties, and uses it only for the servers that it names'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OPENSSL

# Every search in this script ends at a file of its own, before it reaches the machine's /etc.
unset ZKCLI_CONFIG XDG_CONFIG_HOME
export HOME="$TEST_WORK/home"

zkcli () {
	timeout 30 "$builddir/zkcli" -q "$@"
}

# with VARIABLE=VALUE ARGUMENT...
with () {
	(export "${1?}" && shift && zkcli "$@")
}

# here LINE...: writes ./client.properties for the length of the test.
here () {
	test_when_finished 'rm -f client.properties' &&
	printf '%s\n' "$@" >client.properties
}

# edited SCRIPT ARGUMENT...: runs zkcli with a copy of the user's file that sed has changed.
edited () {
	sed "$1" admin/client.properties >admin/edited &&
	shift &&
	with ZKCLI_CONFIG=admin/edited "$@"
}

test_expect_success "two servers that accept TLS and plain text, and the user's file for one" - <<\EOT
	make_authority && make_certificate server && make_certificate client &&
	start_zkfsd ours client.portUnification=true $(tls_lines) && ours=$server_addr &&
	start_zkfsd other client.portUnification=true $(tls_lines) && other=$server_addr &&
	with ZKCLI_CONFIG= -server "$ours" create /name ours &&
	with ZKCLI_CONFIG= -server "$other" create /name other &&
	mkdir -p admin home/.config/zkfs &&
	echo digest:alice:secret >admin/auth &&
	cat >admin/client.properties <<-END &&
		zkcli.server=$ours
		zkcli.authfile=auth
		zookeeper.client.secure=true
		zookeeper.ssl.keyStore.location=../tls/client.pem
		zookeeper.ssl.trustStore.location=../tls/ca.pem
	END
	ln -s "$PWD/admin/client.properties" home/.config/zkfs/
EOT

test_expect_success 'the file applies without -server, and to its server with or without a port' - <<\EOT
	zkcli status &&
	zkcli whoami >known 2>err &&
	test_grep alice known && test_grep CN=client known && ! grep ^zkcli: err &&
	zkcli -server "$ours" whoami >out && test_cmp known out &&
	test_equal ours "$(zkcli -server "${ours%:*}/name" get /)"
EOT

test_expect_success 'another server gets neither the login nor the certificate' - <<\EOT
	with ZKCLI_CONFIG= -server "$ours" whoami >unknown && ! grep -e alice -e CN= unknown &&
	zkcli -server "$other" whoami >out 2>err && ! grep ^zkcli: err && test_cmp unknown out &&
	zkcli -server "$ours,$other" whoami >out && test_cmp unknown out &&
	edited "" -server "$other" whoami >out && test_cmp unknown out &&
	printf '%s\n' "connect $other" whoami connect whoami "connect $ours" whoami | zkcli >out &&
	cat unknown unknown known >expected && test_cmp expected out
EOT

test_expect_success 'options and variables override the file' - <<\EOT
	echo digest:bob:secret >bob &&
	zkcli -authfile bob whoami >out && test_grep bob out && ! grep alice out &&
	with ZKCLI_AUTH=digest:bob:x whoami >out && test_grep bob out && ! grep alice out &&
	flags=CLIENT_JVMFLAGS=-Dzookeeper.ssl.keyStore.location=tls/server.pem &&
	with "$flags" whoami >out && test_grep CN=server out && ! grep alice out &&
	test_fails_with 'use -server' with "CLIENT_JVMFLAGS=-Dzkcli.server=$other" whoami &&
	with "$flags" -client-configuration admin/client.properties -server "$other" whoami >out &&
	test_cmp known out
EOT

test_expect_success 'the variable precedes the current directory, which precedes the home' - <<\EOT
	mkdir -p xdg/zkfs && echo "zkcli.server=$other" >xdg/zkfs/client.properties &&
	test_equal other "$(with XDG_CONFIG_HOME="$PWD/xdg" get /name)" &&
	here "zkcli.server=$other" &&
	test_equal other "$(zkcli get /name)" &&
	test_equal ours "$(edited "" get /name)"
EOT

test_expect_success MOUNT_NAMESPACE "the machine's file comes last" - <<\EOT
	unshare -m sh -c 'mount -n --bind xdg /etc && "$0" -q get /name && HOME= "$0" -q get /name' \
		"$builddir/zkcli" >out &&
	test_equal "ours other" "$(xargs <out)"
EOT

test_expect_success 'the first server of the file is tried first' - <<\EOT
	here "zkcli.server=$other, $ours" &&
	test_equal other "$(for round in $(seq 12); do zkcli get /name; done | sort -u)"
EOT

test_expect_success "another program's file is skipped silently, and a doubtful one with a warning" - <<\EOT
	here bootstrap.servers=kafka:9092 &&
	test_equal ours "$(zkcli get /name 2>err)" && ! grep ^zkcli: err &&
	here "zkcli.servers=$other" &&
	test_equal ours "$(zkcli get /name 2>err)" && test_grep ":1: zkcli.servers is not" err &&
	here "" &&
	test_equal ours "$(zkcli get /name 2>err)" && test_grep "has no properties" err &&
	here "zkcli.server=$other" && chmod o+w client.properties &&
	test_equal ours "$(zkcli get /name 2>err)" && test_grep "everybody can write" err &&
	rm client.properties && mkfifo client.properties &&
	test_equal ours "$(zkcli get /name)"
EOT

test_expect_success ROOT "another user's file is skipped, and an unreadable key is explained" - <<\EOT
	here "zkcli.server=$other" && chown 12345 client.properties &&
	test_equal ours "$(zkcli get /name 2>err)" && test_grep "belongs to another user" err &&
	test_status 2 zkcli deleteall /name &&
	cp "$builddir/zkcli" copy &&
	chmod 0 tls/client.pem && test_when_finished 'chmod 600 tls/client.pem' &&
	test_status 2 setpriv --bounding-set=-all --inh-caps=-all ./copy status 2>err &&
	test_grep "client.pem: Permission denied. Run zkcli as" err &&
	test_grep "the configuration is $HOME/" err
EOT

# is_refused ARGUMENT...
is_refused () {
	test_status 2 zkcli "$@" 2>err &&
	test_grep "was not sent to .* the skipped file ./client.properties" err
}

test_expect_success 'after a distrusted file, no command changes the servers of the next one' - <<\EOT
	zkcli stat /name >before && zkcli ls -R / >>before &&
	here "zkcli.server=$other" && chmod o+w client.properties &&
	for command in 'create /new' 'delete /name' 'deleteall /name' 'rmr /name' 'set /name x' \
		'setAcl /name world:anyone:r' 'setquota -n 1 /name' 'delquota /name' 'erase /name' \
		'revert /name 1s' handover 'reconfig -remove 1'
	do
		is_refused $command || return 1
	done &&
	printf '%s\n' "delete /name" connect "redo 0" | is_refused &&
	zkcli stat /name >after && zkcli ls -R / >>after && test_cmp before after &&
	zkcli revert -n /name "$(sed -n 's/^mZxid = //p' before)"
EOT

test_expect_success 'the same holds for a misspelled, broken or unreadable file, and for a chroot' - <<\EOT
	here "zkcli.servers=$other" && is_refused delete /name &&
	here 'path=\unknown' "zkcli.server=$other" && is_refused delete /name &&
	here "zkcli.server=$ours/staging" && chmod o+w client.properties && is_refused delete /name &&
	here zkcli.server=127.0.0.1:port && is_refused delete /name &&
	ln -sf missing client.properties && is_refused delete /name
EOT

test_expect_success 'servers that the user names can be changed, unless the skipped file has their port' - <<\EOT
	here "zkcli.server=$other" && chmod o+w client.properties &&
	zkcli -server "$ours" create /named &&
	printf '%s\n' "connect $ours" "delete /named" | zkcli &&
	with ZKCLI_CONFIG=client.properties create /named &&
	is_refused -server "${other%:*}" delete /named &&
	zkcli -server "$other" delete /named
EOT

test_expect_success 'a skipped file stops no write if it names the same servers, or none' - <<\EOT
	here "zkcli.server=$other,$ours" && chmod o+w client.properties && zkcli set /name ours &&
	here bootstrap.servers=kafka:9092 && zkcli set /name ours &&
	here 'ssl.truststore.location=C:\users' && zkcli set /name ours &&
	here "" && zkcli set /name ours &&
	mkdir -p folder/client.properties && (cd folder && zkcli set /name ours)
EOT

# without_privileges ARGUMENT...: runs zkcli with the user's file in closed/zkfs, and the machine's.
without_privileges () {
	XDG_CONFIG_HOME=closed timeout 30 unshare -m sh -c 'mount -n --bind xdg /etc &&
		exec setpriv --bounding-set=-all --inh-caps=-all ./copy -q "$@"' - "$@"
}

test_expect_success ROOT,MOUNT_NAMESPACE 'a closed directory zkfs stops writes, and a closed home does not' - <<\EOT
	mkdir -p closed/zkfs && chmod 0 closed/zkfs &&
	test_status 2 without_privileges delete /name 2>err && test_grep "was not sent to $other" err &&
	chmod 0 closed &&
	without_privileges set /name other
EOT

test_expect_success 'a broken file stops only the commands that need it' - <<\EOT
	here zkcli.server=127.0.0.1:port &&
	test_fails_with "client.properties:1: zkcli.server" zkcli ls / &&
	zkcli help ls && zkcli -V && zkcli -server "$other" ls / &&
	here "zkcli.server=$ours" zkcli.authfile=missing &&
	printf '%s\n' "connect $ours" "delete /name" >script &&
	test_status 2 zkcli -server "$other" <script &&
	test_equal other "$(zkcli -server "$other" get /name 2>err)" && ! grep ^zkcli: err
EOT

test_expect_success 'a failure names the file' - <<\EOT
	test_fails_with "the configuration is $HOME/.config/zkfs/client.properties" zkcli get /none &&
	test_status 1 zkcli -server "$other" get /none 2>err && ! grep ^zkcli: err &&
	free_port &&
	test_fails_with "only for $ours" zkcli -server "127.0.0.1:$ret_port" status
EOT

test_expect_success 'typing mistakes are understood or named' - <<\EOT
	edited 's/=\(.*\)/ = "\1" \r/; 1s/^/\xef\xbb\xbf/' whoami >out 2>err && ! grep ^zkcli: err && test_cmp known out &&
	test_fails_with ":3: zookeeper.client.secure must be true or false" edited s/true/yes/ ls / &&
	edited s/true// ls / 2>err && test_grep ":3: .* the value is empty" err &&
	test_fails_with "is zookeeper.ssl.keyStore.location meant?" edited s/keyStore/keystore/ ls /
EOT

test_expect_success 'a file or a login in UTF-16 without a mark is refused with that cause' - <<\EOT
	iconv -t UTF-16LE admin/auth >wide-auth &&
	test_fails_with 'wide-auth:1: the file contains a zero byte' zkcli -authfile wide-auth whoami &&
	here && echo "zkcli.server=$other" | iconv -t UTF-16LE >client.properties &&
	is_refused set /name ours && test_grep 'client.properties:1: the file contains a zero byte' err
EOT

test_expect_success 'a file without zkcli.server keeps the meaning that it has in Java' - <<\EOT
	sed '/^zkcli/d; s,\.\./,,' admin/client.properties >admin/java &&
	zkcli -client-configuration admin/java -server "$ours" whoami >out && test_grep CN=client out &&
	sed -i 's/true/"true"/' admin/java &&
	zkcli -client-configuration admin/java -server "$ours" whoami >out 2>err &&
	test_cmp unknown out && test_grep "this value means false" err
EOT

test_done
