#!/bin/sh
test_description='the nodes of 1.3.0 share private files and their /etc throughout an upgrade'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/day-hosts.sh"
test_skip_file_without RELEASED,RELEASED_SOURCE,XATTR

nobody='cd / && setpriv --reuid=65534 --regid=65534 --clear-groups'
nodes="zk1 zk2 zk3"

each_node () {
	for node in $nodes
	do
		eval "$1" || return 1
	done
}

all_serve () {
	wait_for 60 'admin "zkcli status"' && each_node 'wait_for 60 "at $node sync /zk"'
}

# set_up_released: a secure ensemble with the programs and scripts of the release.
set_up_released () {
	rm -rf ensemble && sh released/scripts/zkfs-init --secure ensemble $nodes &&
	for node in $nodes
	do
		provide $node &&
		(cd released/scripts && tar -c zk* -C "$release_dir" zkfs zkfsd -C "$builddir" zkrun) |
			at $node tar -C /usr/bin -x &&
		admin "scp -rp $node root@$node: && ssh root@$node zkfs-install $node" || return 1
	done &&
	all_serve
}

upgrade () {
	(cd "$srcdir/scripts" && tar -c zk* -C "$builddir" zkfs zkfsd) | at "$1" tar -C /usr/bin -x &&
	at "$1" "zkServer.sh stop && zkServer.sh start" &&
	all_serve
}

# share_keys: each node writes a new key, and reads all of them.
share_keys () {
	each_node 'at $node "umask 077 && echo secret >/zk/key-$node-$(now_ms)"' &&
	each_node 'at $node "sync /zk && cat /zk/key-*"'
}

# step NUMBER: those commands of the step in NEWS.
step () {
	sed -n '/^- The nodes of a new zkfs-init/,/^- /p' "$srcdir/NEWS" |
		awk -v wanted="$1" -v RS= '/^      / && ++number == wanted' | grep .
}

released_recipe () {
	srcdir=$PWD/released recipe "$1"
}

test_expect_success 'nodes that have only certificates keep sharing private files' '
	make_network && mkdir released &&
	git -C "$srcdir" archive "$release_commit" scripts src/man | tar -C released -x &&
	set_up_released && share_keys &&
	for upgraded in $nodes
	do
		upgrade $upgraded && share_keys || return 1
	done
'

test_expect_success 'their folders get a new member and new certificates' - <<\EOT
	provide zk4 &&
	admin "zkfs-init --add zk4 && zkfs-init --renew && scp -rp zk4 root@zk4: &&
		ssh root@zk4 zkfs-install zk4 && scp -rp zk1 root@zk1: && ssh root@zk1 zkfs-install zk1" &&
	wait_for 60 "at zk4 'cat /zk/key-*'" && at zk1 zkcli -q ls / &&
	cut_power zk4
EOT

test_expect_success "NEWS gives released nodes a login, with which they follow their /etc recipe" - <<\EOT
	set_up_released && share_keys &&
	step 1 >commands && admin "$(cat commands)" && all_serve && share_keys &&
	at zk1 "$(released_recipe etc.sh)" &&
	each_node 'at $node "sync /zk && $(released_recipe local.sh)"' &&
	at zk1 "echo 1 | tee key.pem cert.pem web.conf /zk/etc/private/db /zk/etc/old.conf &&
		mkdir /zk/etc/old.d && $(released_recipe switch.sh)"
EOT

# serves_services HOST FILE...: another user reads those files and the recipe's, but no secret.
serves_services () {
	host=$1 && shift &&
	at "$host" "sync /zk/etc && cd /zk/etc && cat private/db web/key.pem" &&
	at "$host" "$nobody sh -c 'cd /zk/etc && cat local/listen.conf web/cert.pem web/web.conf $*'" &&
	test_fails_with "Permission denied" at "$host" "$nobody cat /zk/etc/private/db" &&
	test_fails_with "Permission denied" at "$host" "$nobody cat /zk/etc/web/key.pem"
}

test_expect_success 'keys and /etc work on all nodes at each step of the upgrade' '
	for upgraded in $nodes
	do
		upgrade $upgraded && share_keys &&
		each_node "serves_services \$node old.conf" || return 1
	done
'

test_expect_success 'so do the files that are created and edited afterwards' - <<\EOT
	at zk2 "cd /zk/etc && echo 2 >new.conf && mkdir new.d && cp old.conf new.d/copy && echo 2 >old.d/new &&
		sed -i s/1/2/ old.conf private/db && echo more >>local/listen.conf" &&
	at zk3 "echo 2 | tee key.pem cert.pem web.conf && $(released_recipe switch.sh)" &&
	each_node 'serves_services $node old.conf new.conf new.d/copy old.d/new' &&
	test_equal "2 2" "$(at zk1 "$nobody cat /zk/etc/old.conf /zk/etc/web/cert.pem" | xargs)"
EOT

test_expect_success "zkcli and a new member get the login, and a client reads no key or /etc" - <<\EOT
	step 2 >commands && admin "$(cat commands)" &&
	at zk1 "chmod 600 /zk/key-*" && at zk1 ls /zk | grep ^key- >keys &&
	admin "zkfs-init --client app && zkfs-init --add zk4" &&
	for path in $(sed -n '1p; $p' keys) etc/old.conf etc/new.conf
	do
		at zk2 zkcli -q get /$path &&
		test_fails_with "Insufficient permission" admin "cd clients/app && zkcli -q get /$path" ||
			return 1
	done &&
	provide zk4 && admin "scp -rp zk4 root@zk4: && ssh root@zk4 zkfs-install zk4" &&
	wait_for 60 "at zk4 'cat /zk/key-*'"
EOT

test_expect_success 'the upgraded ensemble is closed by one command, and its nodes keep their sessions' - <<\EOT
	cut_power zk4 && at zk2 touch /zk/.ephemeral/held &&
	admin "cd clients/app && zkcli -q stat /zookeeper/quota" &&
	admin "zkcli -q grants -enforce --force" &&
	all_serve && share_keys && at zk1 test -e /zk/held &&
	test_fails_with "zkcli grant app read /zookeeper" admin "cd clients/app && zkcli -q stat /zookeeper/quota"
EOT

nodes="zk1 zk2 zk3 zk4"
each_node 'cut_power $node'

test_done
