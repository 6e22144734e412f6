#!/bin/sh
test_description='a package upgrade leaves a server running if the new zkfsd would refuse to start'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without ROOT,MOUNT_NAMESPACE,TMPFS,FUSE

REFUSED=-Dzookeeper.DigestAuthenticationProvider.digestAlg=none

# set_property NAME VALUE: of the one unit that the stand-in for systemctl knows.
set_property () {
	printf '%s\n' "$2" >"unit/$1"
}

# upgrade UNIT: the file "calls" gets each restart, and "said" the messages and needrestart's rules.
upgrade () {
	set_property Id "$1" && : >calls &&
	PATH=$PWD/stubs:$PATH unshare -m sh -ec 'mount -n -t tmpfs none /run; mkdir -p /run/systemd/system
		test ! -e "$1" || mount -n --bind /dev/null "$1"
		"$0/after-upgrade"
		perl -le "do \$ARGV[0]; print qq(needrestart spares \$_) for keys %{\$nrconf{override_rc}}" \
			"$0/debian/needrestart/zkfs.conf"' "$srcdir/scripts" /usr/sbin/policy-rc.d >said 2>&1
}

# is_kept UNIT REASON
is_kept () {
	upgrade "$1" && test_grep "$2" said && test_grep "Then run: systemctl restart $1" said && test ! -s calls
}

# is_restarted UNIT node|server
is_restarted () {
	upgrade "$1" && ! grep "previous version, because" said && test_equal "$2" "$(cat calls)"
}

# Another user may be unable to enter the build directory.
test_expect_success 'a sound server is restarted' - <<\EOT
	public=$(mktemp -d) && chmod 755 "$public" && mkdir unit stubs "$public/data" &&
	cp "$builddir/zkfsd" "$srcdir/scripts/zkEnv.sh" "$public" && chown nobody "$public/data" &&
	printf '%s\n' "dataDir=$public/data" clientPort=0 admin.enableServer=false >"$public/zoo.cfg" &&
	cat >stubs/systemctl <<-END &&
		#!/bin/sh
		case \$1 in
		list-units) cat "$PWD/unit/Id" ;;
		show) cat "$PWD/unit/\$3" 2>/dev/null ;;
		try-restart) echo node >>"$PWD/calls" ;;
		-q) test ! -e "$PWD/unit/activating" ;;
		esac
	END
	printf '#!/bin/sh\necho server >>"%s"\n' "$PWD/calls" >stubs/zkServer.sh && chmod +x stubs/* &&
	set_property ExecStart \
		"{ path=$public/zkfsd ; argv[]=$public/zkfsd -f $public/zoo.cfg ; ignore_errors=no ; pid=1 }" &&
	set_property EnvironmentFiles "$(printf '%s (ignore_errors=yes)\n' "$PWD/absent" "$PWD/default")" &&
	set_property User nobody && set_property MainPID $$ &&
	SERVER_JVMFLAGS=$REFUSED is_restarted zkfsd.service node && ! grep "spares.*zkfsd" said
EOT

test_expect_success "the check has the unit's user and groups, and needrestart respects its failure" '
	chgrp daemon "$public/zoo.cfg" && chmod 640 "$public/zoo.cfg" &&
	is_kept zkfsd.service "Permission denied" && test_grep "spares.*zkfsd" said &&
	set_property SupplementaryGroups daemon && is_restarted zkfsd.service node
'

test_expect_success "it has the unit's variables, in each form that systemd reads" - <<\EOT
	set_property Environment "A=1 \"SERVER_JVMFLAGS=-Da=b $REFUSED\"" && is_kept zkfsd.service digestAlg &&
	printf '%s\n' SERVER_JVMFLAGS= "#SERVER_JVMFLAGS=$REFUSED" >default && is_restarted zkfsd.service node &&
	set_property Environment "" &&
	for form in '-Da=b %s' ' "-Da=b %s" ' "'-Da=b\\n%s'" '-Da=b \\\n%s' '"-Da=\\"b\\" \\\n%s"\r'
	do
		printf "; a comment\\n SERVER_JVMFLAGS =$form\\nB=2\\n" $REFUSED >default &&
		is_kept zkfsd.service digestAlg &&
		sed -i s/=none/=SHA1/ default && is_restarted zkfsd.service node || return 1
	done
EOT

test_expect_success 'a server that is not running yet is restarted without a check' '
	echo "SERVER_JVMFLAGS=$REFUSED" >default && : >unit/activating &&
	is_restarted zkfsd.service node && rm unit/activating
'

test_expect_success 'a node is checked with the options of its java.env' - <<\EOT
	echo "exec $public/zkfs -o stale,bg $public/zoo.cfg /zk" >"$public/start" &&
	set_property ExecStart "{ path=$public/start ; argv[]=$public/start ; ignore_errors=no ; pid=1 }" &&
	set_property User "" && is_kept zkfs-node.service digestAlg &&
	mv default "$public/java.env" && is_kept zkfs-node.service digestAlg &&
	rm "$public/java.env" && is_restarted zkfs-node.service node
EOT

test_expect_success 'a mount that is kept is checked with the variables that it has' - <<\EOT
	start_zkfsd && mount_zkfs plain && set_property MainPID "$(mount_pid plain)" &&
	is_restarted zkfs-node.service server &&
	(export SERVER_JVMFLAGS=$REFUSED && mount_zkfs flagged) && set_property MainPID "$(mount_pid flagged)" &&
	is_kept zkfs-node.service digestAlg
EOT

rm -rf "${public-}"
test_done
