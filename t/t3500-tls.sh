#!/bin/sh
test_description='a mount by TLS: whose certificate is shown, whose counts, and what a refusal says'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without FUSE,KAZOO,OPENSSL

test_expect_success 'a server for TLS alone' '
	make_authority &&
	for name in server alice
	do
		make_certificate $name || return 1
	done &&
	make_certificate elsewhere DNS:elsewhere &&
	make_certificate expired "" $expired &&
	free_port && secure=127.0.0.1:$ret_port &&
	start_zkfsd server secureClientPort=$ret_port client.certReload=true "$(tls_lines)" &&
	ca=ca=$TEST_WORK/tls/ca.pem
'

test_expect_success 'it is mounted, with one certificate in one file, or the key in another' '
	mount_for_now mnt "tls,$ca,cert=$TEST_WORK/tls/alice.pem" "$secure" &&
	echo one >mnt/a &&
	test_equal one "$(zk get /a)" &&
	wait_for 10 "status_of mnt mode | grep -x standalone" &&
	mount_for_now other "tls,$ca,cert=tls/alice.crt,key=tls/alice.key" "$secure" &&
	test_equal one "$(cat other/a)" &&
	setfattr -n user.zk.acl -v "x509:CN=alice,O=Example:cdrwa" other/a &&
	test_equal one "$(cat mnt/a)" &&
	test_fails_with NoAuthError zk get /a
'

test_expect_success 'who is refused reads why' '
	mkdir -p not &&
	refused 32 "certificate required" "$builddir/zkfs" -o "timeout=2,tls,$ca" "$secure" not &&
	refused 32 "certificate expired" "$builddir/zkfs" \
		-o "timeout=2,tls,$ca,cert=tls/expired.pem" "$secure" not &&
	refused 2 "missing.pem can.t be read" "$builddir/zkfs" -o "tls,$ca,cert=tls/missing.pem" \
		"$secure" not &&
	refused 1 "need option .tls" "$builddir/zkfs" -o "$ca" "$secure" not
'

test_expect_success 'a server for another host, or of another authority, is refused' '
	refused 32 "certificate is refused" "$builddir/zkfs" \
		-o "timeout=2,tls,cert=tls/alice.pem" "$secure" not &&
	mount_for_now mnt "tls,$ca,cert=$TEST_WORK/tls/alice.pem" "$secure" &&
	cp tls/server.pem tls/before.pem && cat tls/elsewhere.pem >tls/server.pem &&
	refused 32 "is not valid for 127.0.0.1" "$builddir/zkfs" \
		-o "timeout=2,tls,$ca,cert=tls/alice.pem" "$secure" not &&
	cat tls/before.pem >tls/server.pem &&
	test_equal one "$(cat mnt/a)"
'

prereq_SASL () {
	! grep -qs '^HAVE_SASL_TRUE=.#' "$builddir/config.log" || { echo "built without SASL"; return 1; }
}

# The server's refusal and its TLS close_notify arrive in one read.
test_expect_success SASL 'a refused or missing SASL login is named' - <<\EOT
	module=org.apache.zookeeper.server.auth.DigestLoginModule &&
	echo "Server { $module required user_bob=\"right\"; };" >server.jaas &&
	echo "Client { $module required username=\"bob\" password=\"wrong\"; };" >client.jaas &&
	free_port && secure=127.0.0.1:$ret_port &&
	start_zkfsd strict secureClientPort=$ret_port "$(tls_lines)" sessionRequireClientSASLAuth=true \
		"java.security.auth.login.config=$TEST_WORK/server.jaas" \
		authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider &&
	refused 32 "refuses this client's SASL login" "$builddir/zkfs" \
		-o "tls,$ca,cert=tls/alice.pem,sasl,jaas=client.jaas" "$secure" not &&
	refused 32 "requires an authentication scheme" "$builddir/zkfs" \
		-o "tls,$ca,cert=tls/alice.pem" "$secure" not
EOT

# owner_of_secret OPTIONS: the ACL of a private file that such a mount has created.
owner_of_secret () {
	mount_zkfs secret "tls,$ca,cert=tls/alice.pem$1" "$secure" && (umask 077 && : >secret/key) &&
	getfattr --only-values -n user.zk.acl secret/key | sed -E 's/^(digest:[a-z]*):[^:]*/\1/' &&
	rm secret/key && umount_zkfs secret
}

test_expect_success SASL,XATTR 'private files belong to a user, and not to a certificate or a host' - <<\EOT
	echo "Server { $module required user_bob=\"right\" \"user_host/web1\"=\"right\"; };" >server.jaas &&
	echo "Client { $module required username=\"bob\" password=\"right\"; };" >user.jaas &&
	sed s,bob,host/web1, user.jaas >host.jaas &&
	free_port && secure=127.0.0.1:$ret_port &&
	start_zkfsd logins secureClientPort=$ret_port "$(tls_lines)" \
		"java.security.auth.login.config=$TEST_WORK/server.jaas" \
		authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider &&
	for row in =world:anyone ,sasl,jaas=host.jaas=world:anyone ,sasl,jaas=user.jaas=sasl:bob \
		,auth=digest:carol:word=digest:carol
	do
		owner_of_secret "${row%=*}" >acl && test_equal "${row##*=}:cdrwa" "$(cat acl)" || return 1
	done
EOT

test_done
