#!/bin/sh
test_description='a mount takes its ports and credentials from the client.properties of zkcli'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without FUSE,KAZOO,OPENSSL

unset ZKCLI_CONFIG
export XDG_CONFIG_HOME="$TEST_WORK/own"

# configure LINE...: the user's file names the secure port and alice's certificate, unless these
# lines override that.
configure () {
	mkdir -p own/zkfs &&
	printf '%s\n' "zkcli.server=$secure" zookeeper.client.secure=true \
		zookeeper.ssl.keyStore.location=../../tls/alice.pem \
		zookeeper.ssl.trustStore.location=../../tls/ca.pem "$@" >own/zkfs/client.properties
}

test_expect_success 'a server with both kinds of port, and a secret for each identity' - <<\EOT
	make_authority && make_certificate server && make_certificate bob &&
	subject=/CN=alice && make_certificate alice &&
	free_port && secure=127.0.0.1:$ret_port &&
	start_zkfsd server secureClientPort=$ret_port "$(tls_lines)" &&
	configure && mkdir not &&
	echo digest:boss:word >own/zkfs/boss.auth && echo digest:other:word >other.auth &&
	"$builddir/zkcli" -q create /alice one x509:CN=alice:r &&
	"$builddir/zkcli" -q create /boss two \
		"digest:boss:$(printf boss:word | openssl dgst -sha1 -binary | openssl base64):r"
EOT

# can_read NAMES OPTIONS SOURCE: a mount can read exactly these secrets.
can_read () {
	mount_in_background mnt "$2" "$3" &&
	readable=$(cd mnt && grep -ls . alice boss | paste -sd ' ') &&
	listed=$(grep " $TEST_WORK/mnt " /proc/self/mounts) &&
	umount_zkfs mnt &&
	test_equal "$1" "$readable"
}

test_expect_success 'a host of the file needs no port and no options' '
	can_read alice rw 127.0.0.1 &&
	echo "$listed" | grep "^127.0.0.1 " &&
	can_read alice rw "$secure"
'

test_expect_success 'a key store may have a password' '
	openssl pkcs12 -export -in tls/alice.pem -out own/zkfs/alice.p12 -passout pass:sesame &&
	configure zookeeper.ssl.keyStore.location=alice.p12 \
		zookeeper.ssl.keyStore.password=sesame &&
	can_read alice rw 127.0.0.1
'

test_expect_success 'the login of the file is used, unless the options have one' '
	configure zkcli.authfile=boss.auth &&
	can_read "alice boss" rw 127.0.0.1 &&
	can_read alice authfile=other.auth 127.0.0.1
'

test_expect_success ROOT 'other users can use such a mount, but not its login' '
	"$builddir/zkcli" -q -server "$server_addr" create /public three &&
	mount_in_background mnt rw 127.0.0.1 && test_when_finished "umount_zkfs mnt" &&
	test_equal public "$(cd mnt && setpriv --reuid=65534 --regid=65534 --clear-groups \
		grep -ls . alice boss public)"
'

test_expect_success 'another port, another host or the option tls gets nothing from the file' '
	can_read "" rw "$server_addr" &&
	can_read "" tls,ca=tls/ca.pem,cert=tls/bob.pem "$secure" &&
	refused 32 "no server" "$builddir/zkfs" -o timeout=1 "localhost:${secure#*:}" not &&
	refused 32 "no server" "$builddir/zkfs" -o timeout=1 "$secure,localhost:${secure#*:}" not
'

test_expect_success 'a plain file gives its port, but no login to a mount that has the port' '
	configure "zkcli.server=$server_addr" zookeeper.client.secure=false \
		zkcli.authfile=boss.auth &&
	can_read boss rw 127.0.0.1 &&
	can_read "" rw "$server_addr"
'

test_expect_success 'an unusable or untrusted file does not stop a mount that needs none' - <<\EOT
	for line in zookeeper.ssl.keyStore.location=missing.pem zookeeper.client.secure=maybe \
		'bad=\u1'
	do
		configure "zkcli.server=$server_addr" "$line" &&
		can_read "" rw "$server_addr" || return 1
	done &&
	configure "zkcli.server=$server_addr" && chmod 666 own/zkfs/client.properties &&
	can_read "" rw "$server_addr" && rm own/zkfs/client.properties
EOT

prereq_SASL () {
	! grep -qs '^HAVE_SASL_TRUE=.#' "$builddir/config.log" ||
		{ echo "built without SASL"; return 1; }
}

test_expect_success SASL 'the SASL login of the file is used' - <<\EOT
	module=org.apache.zookeeper.server.auth.DigestLoginModule &&
	echo "Server { $module required user_bob=\"right\"; };" >server.jaas &&
	echo "App { $module required username=\"bob\" password=\"right\"; };" >own/zkfs/app.jaas &&
	free_port && secure=127.0.0.1:$ret_port &&
	start_zkfsd strict secureClientPort=$ret_port "$(tls_lines)" \
		sessionRequireClientSASLAuth=true \
		"java.security.auth.login.config=$TEST_WORK/server.jaas" \
		authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider &&
	configure java.security.auth.login.config=app.jaas zookeeper.sasl.clientconfig=App &&
	mount_for_now mnt rw 127.0.0.1 &&
	touch mnt/file
EOT

test_done
