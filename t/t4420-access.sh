#!/bin/sh
test_description='zkfs-access(7): a web server gets two subtrees, and loses them with one command'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/day-hosts.sh"
. "$srcdir/t/lib/day-start.sh"

REFUSED='Insufficient permission' DENIED='Permission denied'

# access HEADING: that example of zkfs-access(7). The web server is the host zk4.
access () (
	page=zkfs-access.7 && example "$1" | sed s/root@web1/root@zk4/g
)

# client CLIENT ARGUMENTS: zkcli with the folder of that client.
client () {
	admin "cd clients/$1 && zkcli -q -timeout 4000 $2"
}

test_expect_success 'three commands give a web server its subtrees' - <<\EOT
	stop_writer && provide zk4 &&
	at zk1 "cd /zk && mkdir -p config config2 services/web services/db payroll &&
		echo port >config/web && touch services/web/lock && echo salary >payroll/list &&
		echo db1 >services/db/primary && (umask 077 && echo key >config/key)" &&
	admin "$(access DESCRIPTION | sed '$d')" &&
	wait_for 20 "at zk4 grep port /zk/config/web" &&
	test_equal "config services web" "$(at zk4 "ls /zk; ls /zk/services" | xargs)" &&
	test_equal "web1 read /config web1 register /services/web" "$(at zk4 zkcli -q grants | xargs)"
EOT

test_expect_success 'it sees changes, and reads their history' - <<\EOT
	moment=$(mount_says zk1 zxid) &&
	{ at zk4 "zkrun watch /zk/config sh -c 'cat /zk/config/web >>/seen'" >/dev/null 2>&1 & } &&
	wait_for 20 "at zk4 grep port /seen" &&
	at zk1 "echo changed >/zk/config/web" &&
	test_equal changed "$(at zk4 cat /zk/config/web)" &&
	wait_for 20 "at zk4 grep changed /seen" &&
	test_equal port "$(at zk4 cat /zk/.zkfs/at/$moment/config/web)" &&
	at zk4 zkcli -q log -R / >out &&
	test_grep /config/web out && ! grep -e payroll -e services/db -e writes out
EOT

test_expect_success 'it registers, and locks a file that exists' - <<\EOT
	{ at zk4 "zkrun register /zk/services/web/web1 web1:80 sleep 600" >/dev/null 2>&1 & } &&
	wait_for 20 "at zk1 grep web1:80 /zk/services/web/web1" &&
	hold="touch /held; until test -e /done; do sleep 0.1; done" &&
	{ at zk4 "zkrun lock /zk/services/web/lock sh -c '$hold'" & } &&
	holder=$! &&
	wait_for 20 "at zk4 test -e /held" &&
	test_status 7 at zk1 flock -n -E 7 /zk/services/web/lock true &&
	at zk4 touch /done && wait $holder &&
	at zk4 flock -s /zk/services/web/lock true &&
	test_fails_with "$DENIED" at zk4 zkrun lock /zk/services/web/new-lock true &&
	! at zk4 flock -s -w 5 /zk/config/web true
EOT

test_expect_success 'it can read, list, watch and probe nothing else' - <<\EOT
	for path in /payroll /payroll/list /payroll/absent /absent /config2 /services/db/primary
	do
		for command in get ls stat getAcl addWatch getAllChildrenNumber log
		do
			test_fails_with "$REFUSED" at zk4 zkcli -q $command $path || return 1
		done &&
		test_fails_with "$REFUSED" at zk4 zkcli -q get /zookeeper/at/$moment$path &&
		! at zk4 stat /zk$path && ! at zk4 stat /zk/.zkfs/at/$moment$path || return 1
	done &&
	test_equal "$(at zk4 "cat /zk/payroll 2>&1" | sed 's/.*://')" \
		"$(at zk4 "cat /zk/absent 2>&1" | sed 's/.*://')" &&
	test_fails_with "$DENIED" at zk4 cat /zk/config/key &&
	test_fails_with "$REFUSED : /config/key" at zk4 zkcli -q ls -R / >out &&
	at zk4 zkcli -q ls -R /services >>out &&
	test_grep /services/web/web1 out && ! grep -e payroll -e db -e config2 -e writes out
EOT

test_expect_success 'a watch on the root reports only its subtrees' - <<\EOT
	{
		echo "addWatch /" && echo "get /config/web" && wait_for 20 "grep changed events" >&2 &&
		at zk1 "echo more >/zk/payroll/list && mkdir /zk/services/new && echo again >/zk/config/web" &&
		wait_for 20 "grep path:/config/web events" >&2
	} | client web1 "" >events &&
	test_grep path:/config/web events && ! grep -e payroll -e services/new events
EOT

test_expect_success "it changes neither files nor another machine's registration" - <<\EOT
	admin "zkfs-init --client web2 && zkcli grant web2 register /services/web" &&
	test_fails_with "$REFUSED" client web2 "set /services/web/web1 other" &&
	test_fails_with "$REFUSED" client web2 "delete /services/web/web1" &&
	test_fails_with "grant web2 write /services/web" client web2 "deleteall /services/web" &&
	at zk1 "echo zk1:80 >/zk/services/web/.ephemeral/zk1" &&
	for command in "echo x >services/web/zk1" "rm -f services/web/zk1" "echo x >config/web" \
		"touch services/web/file" "mkdir own"
	do
		test_fails_with "" at zk4 "cd /zk && $command" || return 1
	done &&
	test_equal "web1:80 zk1:80 again" \
		"$(at zk2 "cd /zk && grep -h . services/web/web1 services/web/zk1 config/web" | xargs)" &&
	test_equal "lock web1 zk1" "$(at zk2 ls /zk/services/web | xargs)"
EOT

test_expect_success 'a refusal names the grant, and a mount gets it without a restart' - <<\EOT
	! at zk4 zkcli -q get /payroll/list 2>said &&
	session=$(mount_says zk4 session) &&
	admin "$(sed -n 's/^An administrator can allow this with: //p' said | grep .)" &&
	wait_for 20 "at zk4 grep more /zk/payroll/list" &&
	admin "zkcli revoke web1 /payroll/list" &&
	wait_for 20 "! at zk4 cat /zk/payroll/list" &&
	test_equal "$session" "$(mount_says zk4 session)"
EOT

test_expect_success 'a node may write everything, but is no administrator' - <<\EOT
	at zk1 "zkcli status && zkcli -q ls -R / && zkcli -q compare /config && zkcli -q deleteall /services/new" &&
	for command in "grant web2 read /" top handover "setquota -n 5 /config" "reconfig -remove 3"
	do
		test_fails_with "zkcli grant client-1 admin" at zk1 zkcli -q "$command" || return 1
	done
EOT

# is_shut_out SERVER...
is_shut_out () {
	for server
	do
		test_fails_with "web1 is revoked" client web1 "-server $server get /config/web" || return 1
	done
}

test_expect_success 'the fourth command revokes it on every member within a second' - <<\EOT
	readers= &&
	for node in $nodes
	do
		{
			while test ! -e stop; do echo "get /config/web" && sleep 0.05; done |
			client web1 "-server $node" 2>/dev/null |
			while read -r line; do test "$line" != again || now_ms; done >read-$node &
		} && readers="$readers $!" || return 1
	done &&
	each_node 'wait_for 20 "test -s read-$node"' &&
	admin "$(access DESCRIPTION | tail -n 1)" && revoked_ms=$(now_ms) &&
	is_shut_out $nodes &&
	wait_for 20 "! at zk4 timeout 5 cat /zk/config/web" &&
	wait_for 60 "at zk1 test ! -e /zk/services/web/web1" &&
	touch stop && { wait $readers || :; } &&
	each_node 'test "$(tail -n 1 read-$node)" -lt $((revoked_ms + 1000))' &&
	admin "zkcli -q log -n 1 /zookeeper/grants" >out &&
	test_grep "setData .* as .*CN=admin" out && test_grep "^+x509:CN=web1.revoked" out
EOT

test_expect_success 'zkfs-install names a revocation or a missing grant, and the grant then suffices' - <<\EOT
	provide zk4 && admin "$(access DESCRIPTION | grep ^scp) 2>&1" >out &&
	test_grep "web1 is revoked" out &&
	provide zk4 && admin "zkfs-init --client web3" >steps &&
	admin "$(access DESCRIPTION | grep ^scp | sed s/web1/web3/g) 2>&1" >out &&
	test_grep "has no grant.*zkcli grant web3 " out &&
	test_fails_with "$DENIED" at zk4 cat /zk/config/web &&
	admin "$(grep '^    zkcli' steps)" &&
	wait_for 20 "at zk4 grep again /zk/config/web"
EOT

install_fourth () {
	admin "scp -rp zk4 root@zk4: && ssh root@zk4 zkfs-install zk4"
}

test_expect_success 'a new member needs its grant, and refuses the name, even after a renewal' - <<\EOT
	provide zk4 &&
	admin "zkfs-init --add zk4" >steps &&
	test_fails_with "zkcli grant server-4 member client-4 write /" install_fourth &&
	admin "$(grep '^    ' steps)" &&
	nodes="zk1 zk2 zk3 zk4" && all_is_well &&
	is_shut_out zk4 &&
	admin "zkfs-init --renew" &&
	is_shut_out $nodes &&
	client web2 "-server zk4 ls /services/web"
EOT

test_expect_success 'a removed member gets no more data' - <<\EOT
	admin "zkfs-init --remove zk4" >steps &&
	admin "$(grep '^    zkcli' steps)" &&
	at zk4 "zkServer.sh stop && zkServer.sh start" &&
	nodes="zk1 zk2 zk3" &&
	at zk1 "echo later-secret >/zk/later" && all_is_well &&
	! grep "zk4.*in sync\|in sync.*zk4" status &&
	test_status 1 at zk4 grep -r later-secret /var/lib/zkfs &&
	cut_power zk4
EOT

test_expect_success 'revoke refuses to remove the working quorum' '
	test_fails_with "Nothing was changed: " admin "zkcli revoke server-1 server-2" &&
	all_is_well
'

test_expect_success 'root on a member names a new administrator, and backs up' - <<\EOT
	mv ensemble lost &&
	echo password | at zk2 "set -e; $(access "Name a new administrator")" &&
	at zk2 "echo digest:boss:password >boss.auth && zkcli -q -authfile boss.auth revoke admin" &&
	at zk2 zkcli -q -authfile boss.auth grants >out &&
	test_grep "^admin  *revoked" out &&
	at zk2 zkfsd --backup /backup /etc/zkfs/zoo.cfg &&
	at zk2 zkcli -q -authfile boss.auth grant --force admin admin &&
	mv lost ensemble
EOT

test_expect_success 'the ensemble is opened once zoo.cfg no longer closes it' - <<\EOT
	test_fails_with "enforce.auth" admin "$(access "Open an ensemble")" &&
	each_node 'at $node "sed -i /^enforce.auth/d\;/^grants.initial/d /etc/zkfs/zoo.cfg &&
		zkServer.sh restart" && all_is_well' &&
	test_fails_with "Add --force" admin "zkcli grants -open" && is_shut_out zk1 &&
	admin "$(access "Open an ensemble")" &&
	admin "zkcli -q grants" | grep "is open" &&
	client web1 "get /payroll/list"
EOT

losers () {
	sed -n 's/^192\.0\.2\.[0-9]* //p' plan | sort | xargs
}

test_expect_success 'closing it lists who would lose access, and keeps the sessions of the others' - <<\EOT
	admin "zkfs-init --client app && zkcli -q create /app" &&
	at zk3 touch /zk/.ephemeral/held &&
	for client in app web2
	do
		{
			{ echo "create -e /app/$client" && wait_for 60 "test -e closed" >&2 &&
				echo "set /app/$client kept" && echo "get /app/$client"; } |
			client $client "" >$client.out 2>&1 &
		} &&
		wait_for 20 "at zk1 test -e /zk/app/$client" || return 1
	done &&
	test_status 1 admin "$(access "Close an ensemble" | head -n 1)" >plan &&
	test_equal "app web2" "$(losers)" &&
	admin "$(access "Close an ensemble" | tail -n 1)" >plan &&
	test_equal web2 "$(losers)" &&
	touch closed &&
	wait_for 20 "grep -x kept app.out && grep 'zkcli grant web2 read /app/web2' web2.out" &&
	all_is_well && at zk1 test -e /zk/held &&
	admin "zkcli -q grants" >out &&
	test_equal 8 "$(wc -l <out)" && test_grep "^server-3  *member" out
EOT

each_node 'cut_power $node'

test_done
