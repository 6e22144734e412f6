#!/bin/sh
test_description="the README's three nodes admit their own clients, and nobody else"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/day-hosts.sh"
. "$srcdir/t/lib/day-start.sh"

nobody='cd / && setpriv --reuid=65534 --regid=65534 --clear-groups env HOME=/nonexistent'

prereq_CURL () { needs_program curl; }

test_expect_success 'root stores a private file and a public one' '
	stop_writer &&
	provide zk4 &&
	at zk1 "echo public >/zk/public && umask 077 && echo hidden-value >/zk/hidden-name"
'

# say_word HOST SERVER PORT WORD
say_word () {
	at "$1" "$nobody timeout 1 bash -c 'exec 3<>/dev/tcp/$2/$3 && echo $4 >&3 && cat <&3'"
}

# learns_nothing HOST SERVER: a user without credentials tries each port that the node listens on.
learns_nothing () {
	for port in $(sockets zk1 -l | awk '{ sub(/.*:/, "", $4); print $4 }' | sort -u)
	do
		for flags in "" \
			"-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=/ca"
		do
			! at "$1" "$nobody ZKCLI_CONFIG= CLIENT_JVMFLAGS='$flags' \
				zkcli -q -timeout 500 -server $2:$port get /hidden-name" || return 1
		done
		for word in srvr dump wchp cons
		do
			! say_word "$1" "$2" "$port" $word | grep -a -e hidden -e 0x || return 1
		done
	done &&
	at "$1" "$nobody curl -sfk https://$2:8080/metrics" >seen && test_grep ^znode_count seen &&
	for path in "" status.json load sessions tree "tree?path=/" commands/dump \
		commands/watches_by_path commands/watches commands/connections commands/snapshot
	do
		at "$1" "$nobody curl -sk https://$2:8080/$path" >>seen || return 1
	done &&
	! grep -a hidden- seen
}

test_expect_success CURL 'the same questions get answers with a login, or from an open server' '
	at zk1 "touch /zk/.ephemeral/hidden-ephemeral" &&
	for path in tree commands/dump
	do
		at zk4 "curl -sk -u $(cut -d: -f2- ensemble/super.auth) https://zk1:8080/$path" |
			grep hidden- || return 1
	done &&
	at zk4 "zkfs-init --open open 127.0.0.1 && open/127.0.0.1/start" &&
	wait_for 20 "say_word zk4 127.0.0.1 2181 srvr | grep 0x" &&
	provide zk4
'

test_expect_success CURL 'a host without credentials reads nothing' '
	at zk4 "cat >/ca" <ensemble/ca.pem &&
	learns_nothing zk4 zk1 &&
	test_status 32 at zk4 zkfs -o timeout=1 zk1,zk2,zk3 /mnt
'

test_expect_success CURL 'another user of a node reads only what the modes allow' '
	at zk1 "cat >/ca" <ensemble/ca.pem &&
	learns_nothing zk1 127.0.0.1 &&
	test_fails_with "Permission denied" at zk1 "$nobody zkcli get /hidden-name" &&
	test_equal public "$(at zk1 "$nobody cat /zk/public")" &&
	moment=$(mount_says zk1 zxid) &&
	for path in hidden-name .zkfs/at/$moment/hidden-name
	do
		test_fails_with "Permission denied" at zk1 "$nobody cat /zk/$path" || return 1
	done
'

mounts_by_name () {
	at "$1" "mount -t zkfs zk1,zk2,zk3 /mnt && grep public /mnt/public" &&
	test_fails_with "Permission denied" at "$1" "$nobody cat /mnt/hidden-name" &&
	at "$1" umount /mnt
}

test_expect_success 'on a node, mount needs only the names of the hosts' '
	mounts_by_name zk2 &&
	at zk2 "cd / && mount -t zkfs zk2 /mnt && grep public /mnt/public && umount /mnt"
'

test_expect_success "the copy of a node's folder is not taken for a new data directory" '
	test_fails_with "not a data directory" at zk2 mount -t zkfs zk2 /mnt
'

install_client () {
	admin "scp -rp clients/$1 root@zk4: && ssh root@zk4 zkfs-install $1"
}

test_expect_success 'an installed client has a mount, and zkcli and mount need no options' - <<\EOT
	admin "zkfs-init --client app && zkfs-init --client other" &&
	admin "zkcli grant app read / other read /" &&
	printf '# no final newline' | at zk4 "cat >/etc/fstab" &&
	install_client app &&
	wait_for 20 "at zk4 grep public /zk/public" &&
	at zk4 zkcli -q whoami | grep CN=app &&
	mounts_by_name zk4 &&
	test_fails_with "Permission denied" at zk4 "$nobody cat /etc/zkfs/client.pem" &&
	test_fails_with "Permission denied" at zk4 "$nobody cat /zk/hidden-name"
EOT

test_expect_success 'it mounts at boot' '
	cut_power zk4 && boot zk4 &&
	at zk4 mount -a -t zkfs &&
	wait_for 20 "at zk4 grep public /zk/public"
'

test_expect_success 'installing again renews it and keeps its mount, but takes no other folder' '
	session=$(mount_says zk4 session) &&
	admin "zkfs-init --renew" && install_client app &&
	at zk4 cat /etc/zkfs/client.pem | cmp - ensemble/clients/app/client.pem &&
	test_equal "$session" "$(mount_says zk4 session)" &&
	test_equal 1 "$(at zk4 grep -c zkfs /etc/fstab)" &&
	test_fails_with "CN=app is installed here" install_client other &&
	at zk4 "zkfs-init foreign zk4 && zkfs-init --client app foreign" &&
	test_fails_with "not valid under" at zk4 zkfs-install foreign/clients/app &&
	test_fails_with "a client is installed here" at zk4 zkfs-install foreign/zk4 &&
	admin "scp -rp clients/app root@zk1:" &&
	test_fails_with "a node is installed here" at zk1 zkfs-install app
'

test_expect_success 'a client is repaired and removed, and its removal can be undone' - <<\EOT
	at zk4 "umount /zk && zkfs-install --repair" &&
	wait_for 20 "at zk4 grep public /zk/public" &&
	test_fails_with "nothing was removed" at zk4 "zkfs-install --remove 3</zk/public" &&
	at zk4 zkfs-install --remove >out &&
	at zk4 "test ! -e /zk && test ! -e /etc/zkfs/client.pem" &&
	test_equal "# no final newline" "$(at zk4 cat /etc/fstab)" &&
	at zk4 "$(sed -n 's/^To undo this, run: //p' out)" &&
	wait_for 20 "at zk4 grep public /zk/public" &&
	at zk4 zkfs-install --remove
EOT

install_fourth () {
	admin "scp -rp zk4 root@zk4: && ssh root@zk4 zkfs-install zk4"
}

test_expect_success "a folder with a running member's ID is not installed" '
	provide zk4 &&
	admin "cp -a . ../unaware && cd ../unaware && zkfs-init --remove zk3 && rm -r removed &&
		zkfs-init --add zk4 && scp -rp zk4 root@zk4:" &&
	test_fails_with "server 3 already runs on zk3" at zk4 zkfs-install zk4
'

test_expect_success 'a member that is added after a revocation refuses the certificate' - <<\EOT
	provide zk4 &&
	admin "$(example "Revoke a certificate")" &&
	admin "zkfs-init --add zk4 && zkcli grant server-4 member client-4 write /" &&
	install_fourth &&
	wait_for 60 'admin "cd clients/other && zkcli -q -timeout 2000 -server zk4 ls /"' &&
	test_fails_with revoked admin "cd clients/app && zkcli -q -timeout 2000 -server zk4 ls /"
EOT

test_expect_success 'reinstalling a node does not lose its revocations' '
	at zk4 "zkfs-install --remove && rm -r /var/lib/zkfs && sed -i /crl=/d zk4/zoo.cfg" &&
	test_fails_with "lacks the revocations" at zk4 zkfs-install zk4
'

test_expect_success 'a folder is not installed without the login that the hosts require' - <<\EOT
	provide zk4 &&
	printf 'enforce.auth.%s\n' enabled=true schemes=grants,digest >lines &&
	each_node 'at $node "cat >>/etc/zkfs/zoo.cfg && zkServer.sh restart" <lines' &&
	wait_for 60 'admin "zkcli -q ls /"' &&
	test_fails_with "the members require a login" install_fourth &&
	cat lines >>ensemble/zk4/zoo.cfg &&
	sed -i 's/-o bg/&,auth=digest:mount:word/' ensemble/zk4/start &&
	install_fourth
EOT

test_expect_success 'a new member follows a node that was installed from where it ran' - <<\EOT
	provide zk4 &&
	at zk4 "zkfs-init /srv/e zk4 && /srv/e/zk4/start && zkfs-install /srv/e/zk4" &&
	at zk4 "echo admin.enableServer=false >>/etc/zkfs/zoo.cfg && zkfs-init --add zk5 /srv/e" &&
	at zk4 "zkfsd --check /srv/e/zk5/zoo.cfg && cat /srv/e/zk5/start" >out &&
	test_grep ^admin.enableServer=false out && test_grep cert=/srv/e/zk5/client.pem out &&
	! grep /etc/zkfs out
EOT

nodes="zk1 zk2 zk3 zk4"
each_node 'cut_power $node'

test_done
