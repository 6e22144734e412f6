#!/bin/sh
test_description='the nodes of zkfs-init share a login for private files, and can change it'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/day-hosts.sh"
. "$srcdir/t/lib/day-start.sh"

nobody='cd / && setpriv --reuid=65534 --regid=65534 --clear-groups env HOME=/nonexistent'
REFUSED='Insufficient permission'

install_folder () {
	admin "scp -rp $1 root@$2: && ssh root@$2 zkfs-install ${1##*/}"
}

store_files () {
	at zk1 "cd /zk && echo public >public && mkdir -m 700 keys && echo inside >keys/inner &&
		mkdir chosen && zkcli -q setAcl /chosen auth::cdrwa && echo inherited >chosen/file &&
		ln -s file chosen/link && umask 077 && echo secret >key"
}

reads_files () {
	at "$1" "sync /zk && cd /zk && cat key keys/inner chosen/link && zkcli -q get /key" >out &&
	test_equal "secret inside inherited secret" "$(xargs <out)"
}

# Another user can connect, but gets only public files.
keeps_out_users () {
	for command in "cat /zk/" "zkcli -q get /"
	do
		test_equal public "$(at "$1" "$nobody ${command}public 2>&1")" &&
		test_fails_with ermission at "$1" "$nobody ${command}key" || return 1
	done &&
	test_fails_with "$REFUSED" at "$1" "$nobody zkcli -q set /key other" &&
	test_fails_with "Permission denied" at "$1" "$nobody cat /etc/zkfs/login.auth"
}

# change_login [SED-SCRIPT]: after each restart, that node writes a key that the others must read.
change_login () {
	cat >probe <<-\END &&
		ssh root@$host "umask 077 && echo new >/zk/keys/$host-$(date +%s%N)"
		for other in zk1 zk2 zk3; do ssh root@$other "sync /zk/keys && cat /zk/keys/*"; done
	END
	operate "Change the login" &&
	example "Change the login" 2 | sed -e '/until zkcli/r probe' -e "${1-}" >change &&
	admin "sh ../change" &&
	each_node 'reads_files $node && at $node cat /etc/zkfs/login.auth | cmp - ensemble/new.auth' &&
	for path in key keys/inner chosen/file chosen/link
	do
		test_fails_with "$REFUSED" admin "zkcli $old_login -q get /$path" || return 1
	done
}

test_expect_success 'all nodes read a private file, and so does zkcli for root' '
	stop_writer && store_files && each_node "reads_files \$node"
'

test_expect_success "a node's zkcli publishes a private file for all mounts, and undoes that" - <<\EOT
	at zk1 "mkdir site && echo key >site/key && chmod 600 site/key && zkcli -q apply site /site" >out &&
	test_equal key "$(at zk2 cat /zk/site/key)" &&
	at zk1 zkcli -q getAcl /site/key >acl && test_grep private= acl && ! grep -e world -e x509 acl &&
	at zk3 "zkcli -q $(sed -n 's/^To undo it, run: //p' out)" && at zk1 test ! -e /zk/site
EOT

test_expect_success "a group that may use the node's certificate does not get the login" '
	at zk2 "chgrp 65534 /etc/zkfs/client.pem && chmod g+r /etc/zkfs/client.pem" &&
	keeps_out_users zk2
'

test_expect_success 'a second mount on a node has the login too, and serves other users' '
	at zk2 "cd / && mount -t zkfs zk1,zk2,zk3 /mnt && grep secret /mnt/key" &&
	at zk2 "$nobody grep public /mnt/public" &&
	test_fails_with "Permission denied" at zk2 "$nobody cat /mnt/key" &&
	at zk2 umount /mnt
'

test_expect_success 'a mount that may not read the login works without it' - <<\EOT
	at zk2 "cd / && chmod 0 /etc/zkfs/login.auth && setpriv --bounding-set -dac_override,-dac_read_search \
		zkfs zk1,zk2,zk3 /mnt 2>/said && chmod 600 /etc/zkfs/login.auth" &&
	at zk2 "grep 'without that login' /said && grep public /mnt/public" &&
	test_fails_with "Permission denied" at zk2 cat /mnt/key &&
	at zk2 umount /mnt
EOT

test_expect_success 'a client reads private files only if it is given the login' - <<\EOT
	provide zk4 && admin "zkfs-init --client app && zkfs-init --client trusted" &&
	admin "zkcli grant app read / trusted read /" &&
	install_folder clients/app zk4 && wait_for 20 "at zk4 grep public /zk/public" &&
	test_fails_with "Permission denied" at zk4 cat /zk/key &&
	test_fails_with "$REFUSED" at zk4 zkcli get /key &&
	admin "cd clients/trusted && cp -p ../../zk1/login.auth . &&
		echo zkcli.authfile=login.auth >>client.properties &&
		sed -i s,bg,bg\\\\,authfile=/etc/zkfs/login.auth, fstab" &&
	at zk4 zkfs-install --remove && install_folder clients/trusted zk4 &&
	wait_for 20 "reads_files zk4" &&
	at zk4 "zkfs-install --remove && test ! -e /etc/zkfs/login.auth"
EOT

test_expect_success 'Change the login: the nodes share keys throughout, and the old one is refused' - <<\EOT
	moment=$(mount_says zk1 zxid) &&
	old_login="-client-configuration clients/trusted/client.properties" &&
	change_login &&
	test_fails_with "$REFUSED" admin "zkcli $old_login -q get /zookeeper/at/$moment/key"
EOT

test_expect_success 'after a revert, replaceId gives the files to the new login again' - <<\EOT
	at zk1 rm /zk/key && admin "zkcli -q revert --missing /key $moment" &&
	test_fails_with "$REFUSED" at zk1 zkcli -q get /key &&
	admin "$(grep -e '^id()' -e replaceId change)" && reads_files zk2
EOT

test_expect_success 'a wider chmod still opens what a private mode has closed' '
	at zk3 chmod 755 /zk/keys &&
	test_equal inside "$(admin "zkcli $old_login -q get /keys/inner")"
'

test_expect_success 'a new member gets the current login' '
	provide zk4 && admin "zkfs-init --add zk4" &&
	admin "zkcli grant server-4 member client-4 write /" && install_folder zk4 zk4 &&
	wait_for 60 "reads_files zk4"
'

test_expect_success 'a folder with only another login does not replace that of a node' '
	cp ensemble/old.auth ensemble/zk4/login.auth &&
	install_folder zk4 zk4 2>said && test_grep "login.auth is kept" said &&
	at zk4 cat /etc/zkfs/login.auth | cmp - ensemble/new.auth
'

test_expect_success 'a client with the login is shut out when its certificate is revoked' - <<\EOT
	cp ensemble/new.auth ensemble/clients/trusted/login.auth &&
	admin "cd clients/trusted && zkcli -q -server zk1 get /key" &&
	admin "$(example "Revoke a certificate" | sed s,/app/,/trusted/,)" &&
	operate "Revoke a certificate" 2 && operate "Restart without an outage" &&
	test_fails_with revoked admin "cd clients/trusted && zkcli -q -timeout 2000 -server zk1 get /key"
EOT

test_expect_success XATTR "the recipe for /etc admits the login, but not the node's certificate" - <<\EOT
	at zk2 "$(recipe etc.sh)" &&
	at zk2 "echo public >/zk/etc/conf && umask 077 && echo secret >/zk/etc/key" &&
	at zk3 "sync /zk/etc && grep secret /zk/etc/key && $nobody grep public /zk/etc/conf" &&
	test_fails_with "$REFUSED" at zk2 "$nobody zkcli -q get /etc/key"
EOT

test_expect_success 'an open ensemble protects private files too' - <<\EOT
	cut_power zk4 && each_node 'provide $node' && rm -r ensemble &&
	admin "zkfs-init --open ensemble $nodes" &&
	test_equal 600 "$(stat -c %a ensemble/*/login.auth | sort -u)" &&
	each_node 'install_folder $node $node' &&
	wait_for 60 status_is_true && wait_for 20 "at zk1 sync /zk" &&
	store_files && each_node 'reads_files $node' && keeps_out_users zk2
EOT

test_expect_success 'it changes its login without a super user' '
	old_login="-authfile old.auth" &&
	change_login "s,zkcli replaceId,zkcli -authfile zk1/login.auth replaceId,"
'

test_expect_success 'replaceId reports what it may not change, and refuses a malformed identity' - <<\EOT
	admin "zkcli -q create /fixed value world:anyone:r,ip:192.0.2.7:w" &&
	test_fails_with "$REFUSED" admin "zkcli replaceId /fixed ip:192.0.2.7 ip:192.0.2.8" &&
	test_fails_with "scheme:id" admin "zkcli replaceId /fixed nodes ip:192.0.2.8"
EOT

each_node 'cut_power $node'

test_done
