#!/bin/sh
test_description='zkfs-init: a new member is as closed as the others, and revocations last'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/manual.sh"
. "$srcdir/t/lib/tls.sh"

test_skip_file_without OPENSSL

PATH=$builddir:$srcdir/scripts:$PATH
page=zkfsd-operations.7

# fresh [OPTION]: the ensemble e has the members a and b.
fresh () {
	rm -rf e && zkfs-init "${1:---secure}" e a b >/dev/null
}

# configure LINE...: for both members. HOME stands for the folder.
configure () {
	for node in a b
	do
		printf '%s\n' "$@" | sed "s,HOME,$PWD/e/$node," >>e/$node/zoo.cfg || return 1
	done
}

# runs_with NODE LINE...: these are among the effective settings.
runs_with () {
	zkfsd --check "e/$1/zoo.cfg" >settings && shift &&
	for line
	do
		grep -xF -- "$line" settings || { echo "missing: $line"; return 1; }
	done
}

# refuses STATUS TEXT ARGUMENT...: and changes nothing.
refuses () {
	refuses_status=$1 refuses_text=$2 && shift 2 &&
	rm -rf before && cp -a e before &&
	refused "$refuses_status" "$refuses_text" zkfs-init "$@" e &&
	diff -r before e
}

revoke () {
	example "Revoke a certificate" | sed "s,clients/app/client.pem,$1," >commands &&
	(cd e && sh -e ../commands)
}

test_expect_success 'a new ensemble is secure, unless it is given --open' '
	zkfs-init e a >out && runs_with a secureClientPort=2281 sslQuorum=true &&
	! grep "^clientPort=2181" settings &&
	fresh --open && runs_with a clientPort=2181 && test ! -e e/ca.key
'

test_expect_success 'no option changes the access of an ensemble' '
	refuses 2 "only for a new ensemble" --secure --add c &&
	zkfs-init --add c e && runs_with c clientPort=2181 &&
	fresh && refuses 2 "only for a new ensemble" --open --add c &&
	zkfs-init --add c e && runs_with c secureClientPort=2281 sslQuorum=true
'

test_expect_success 'only --stale writes that mount option, and later changes keep the choice' - <<\EOT
	rm -rf e && zkfs-init e a b >out && test_grep "reads on a node wait and then fail" out &&
	refuses 2 "only for a new ensemble" --stale --add c &&
	zkfs-init --add c e >out && test_grep /zk/.zkfs/stale out && zkfs-init --renew e &&
	! grep '[ ,]stale,' e/?/start e/?/fstab &&
	rm -rf e && zkfs-init --stale e a b >out && test_grep "whole mount shows the last known state" out &&
	zkfs-init --add c e >out && test_grep "whole mount shows" out && zkfs-init --renew e &&
	test_equal 6 "$(grep -l '[ ,]stale,bg,' e/?/start e/?/fstab | wc -l)" &&
	sed -i s/stale,// e/?/start && zkfs-init --add d e && ! grep '[ ,]stale' e/d/start e/d/fstab
EOT

test_expect_success 'a new member gets the restrictions of the others, with their files' - <<\EOT
	fresh &&
	set -- enforce.auth.enabled=true enforce.auth.schemes=digest ssl.enabledProtocols=TLSv1.3 \
		admin.enableServer=false &&
	configure "$@" java.security.auth.login.config=HOME/jaas.conf \
		DigestAuthenticationProvider.superDigest=super:changed &&
	for node in a b
	do
		echo 'Other { x required keyTab="/etc/zkfs/zk.keytab"; };' >e/$node/jaas.conf &&
		printf '\5\2\0' >e/$node/zk.keytab &&
		echo "SERVER_JVMFLAGS=-Da=$PWD/e/$node/x" >e/$node/java.env &&
		echo digest:mount:word >e/$node/mount.auth &&
		echo zkcli.authfile=mount.auth >>e/$node/client.properties &&
		sed -i "s,-o bg,& -o authfile=$PWD/e/$node/mount.auth\,dmode=0700," \
			e/$node/start &&
		sed -i s/,bg,/,nosymfollow,bg,/ e/$node/fstab || return 1
	done &&
	echo note >e/a/notes &&
	zkfs-init --add c e &&
	for line in "$@" "java.security.auth.login.config=$PWD/e/c/jaas.conf" \
		DigestAuthenticationProvider.superDigest=super:changed
	do
		grep -xF "$line" e/c/zoo.cfg || return 1
	done &&
	test_grep "keyTab=\"$PWD/e/c/zk.keytab" e/c/jaas.conf && cmp e/a/zk.keytab e/c/zk.keytab &&
	test_grep "=$PWD/e/c/x" e/c/java.env &&
	cmp e/a/mount.auth e/c/mount.auth && test ! -e e/c/notes &&
	test_grep ^zkcli.authfile=mount.auth e/c/client.properties &&
	test_grep "authfile=$PWD/e/c/mount.auth,dmode=0700,.*,nosymfollow " e/c/start &&
	test_grep "authfile=$PWD/e/c/mount.auth,dmode=0700,.*,nosymfollow " e/c/fstab &&
	zkfs-init --add d e
EOT

test_expect_success 'a file that differs between hosts must first be in the new folder' '
	echo other >e/b/zk.keytab &&
	refuses 1 "disagree on the file zk.keytab" --add f &&
	mkdir e/f && echo own >e/f/zk.keytab &&
	zkfs-init --add f e && test_equal own "$(cat e/f/zk.keytab)"
'

test_expect_success 'members that disagree stop it, unless only numbers differ' - <<\EOT
	for line in ssl.clientAuth=want sessionRequireClientSASLAuth=true \
		DigestAuthenticationProvider.superDigest=super:secret
	do
		fresh && echo $line >>e/b/zoo.cfg &&
		refuses 1 "a/zoo.cfg and b/zoo.cfg disagree on ${line%=*};" --add c || return 1
	done &&
	fresh && sed -i s/^secureClientPort/clientPort/ e/a/zoo.cfg &&
	refuses 1 disagree --add c &&
	fresh && sed -i s/bg,/ro,bg,/ e/b/start &&
	refuses 1 "disagree on the mount options" --add c &&
	zkfs-init --remove b e && zkfs-init --add b e &&
	echo maxClientCnxns=7 >>e/b/zoo.cfg && zkfs-init --add c e
EOT

test_expect_success 'a new member listens on no more addresses than the others' '
	fresh --open &&
	configure admin.serverAddress=127.0.0.1 metricsProvider.httpPort=7000 &&
	sed -i "s/^\(server.\(.\)=.*;\)/\1192.0.2.\2:/" e/?/zoo.cfg &&
	zkfs-init --add 192.0.2.3:10 e &&
	test_grep ^admin.serverAddress=127.0.0.1 e/192.0.2.3-10/zoo.cfg &&
	test_grep ^clientPortAddress=192.0.2.3 e/192.0.2.3-10/zoo.cfg &&
	test_grep "^server.3=.*;192.0.2.3:2191" e/a/zoo.cfg &&
	test_grep httpPort=7010 e/192.0.2.3-10/zoo.cfg
'

test_expect_success "an open ensemble's passwords stay private" '
	fresh --open && configure DigestAuthenticationProvider.superDigest=super:secret &&
	chmod 600 e/?/zoo.cfg && zkfs-init --add c e &&
	test_equal 600 "$(stat -c %a e/c/zoo.cfg)"
'

refuses_revoked () {
	runs_with "$1" ssl.crl=true ssl.quorum.crl=true \
		"ssl.trustStore.location=$PWD/e/$1/trusted.pem" \
		"ssl.quorum.trustStore.location=$PWD/e/$1/trusted.pem" &&
	cmp e/trusted.pem "e/$1/trusted.pem"
}

test_expect_success 'each change puts the revocations into all folders' '
	fresh && zkfs-init --client app e && zkfs-init --client kept e &&
	revoke clients/app/client.pem &&
	zkfs-init --add c e && refuses_revoked c && refuses_revoked a &&
	revoke b/server.pem &&
	zkfs-init --add d e && refuses_revoked d &&
	zkfs-init --remove d e && refuses_revoked c
'

test_expect_success 'a revoked client or node gets no new certificate' '
	refuses 1 "already exists" --client app &&
	zkfs-init --renew e >out &&
	for file in clients/app/client.pem b/server.pem b/client.pem
	do
		cmp before/$file e/$file || return 1
	done &&
	! grep -e clients/app -e root@b out &&
	test_grep clients/kept out && test_grep root@a out &&
	! cmp before/clients/kept/client.pem e/clients/kept/client.pem &&
	refuses_revoked a
'

test_expect_success 'a list that has lost a revocation, or has no CRL, is refused' '
	rm e/revoked.txt && revoke clients/kept/client.pem &&
	refuses 1 "lacks the serial number" --add f &&
	refuses 1 "lacks the serial number" --renew &&
	cp e/ca.pem e/trusted.pem &&
	refuses 1 "must have the CA and a CRL" --add f
'

test_done
