#!/bin/sh
test_description='the past on every member: authors, erases, and a large revert after a restart'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"

on () {
	server_addr=$(address_of "$1")
}

test_expect_success 'every member knows the author of a write through any other' '
	observers=4 &&
	make_ensemble 4 "$super_digest" readonlymode.enabled=true localSessionsEnabled=true \
		localSessionsUpgradingEnabled=true &&
	start_member zkfsd $members &&
	on 1 && cli create /a &&
	for member in $members
	do
		on $member &&
		lines "set /a 1" "set /a 2" "addauth digest user$member:secret" "set /a 3" "set /a 4" |
		cli || return 1
	done &&
	for member in 4 3 2 1
	do
		lines " as digest:user$member" " as digest:user$member" "" ""
	done >expected &&
	for member in $members
	do
		on $member &&
		as super log /a >out &&
		sed -n "s/ (claims .*)$//; s/.*setData.* from 127.0.0.1//p" out >actual &&
		test_cmp expected actual || return 1
	done
'

test_expect_success 'an erase reaches a member that was down' '
	down=$(a_follower) &&
	on "$down" &&
	cli create /key hunter2-hunter2 &&
	at=/zookeeper/at/$(now) &&
	cli set /key harmless &&
	stop_member "$down" &&
	grep -rq hunter2 "$down"/data/zkfs-1/history* &&
	on 4 &&
	test_fails_with "Only the super user" from_afar cli erase /key &&
	as super erase /key &&
	start_member zkfsd "$down" &&
	for member in $members
	do
		on $member &&
		cli sync / &&
		test_fails_with "was erased" as super get "$at/key" &&
		wait_for 30 "! grep -rl hunter2 $member/data/zkfs-1/history*" || return 1
	done
'

if test -n "${TEST_LONG-}"
then
	directories=100 writes=100000
else
	directories=12 writes=3000
fi

test_expect_success 'one revert undoes an rm -rf, after a restart of all and many other writes' - <<\EOT
	on 1 &&
	zk run $directories <<-\END &&
	from kazoo.security import make_acl, make_digest_acl
	zk.add_auth("digest", "alice:secret")
	zk.create("/app")
	for directory in range(int(args[0])):
	    transaction = zk.transaction()
	    for i in range(100):
	        path = "/app/%d" % directory + ("/%d" % i if i else "")
	        acl = [make_digest_acl("alice", "secret", all=True),
	               make_acl("ip", "10.0.%d.%d" % (directory, i), read=True)]
	        transaction.create(path, path.encode() * 10, acl)
	    assert all(isinstance(result, str) for result in transaction.commit())
	END
	dump /app >expected &&
	moment=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ) &&
	as alice deleteall /app &&
	stop_ensemble &&
	start_member zkfsd $members &&
	zk run $writes <<-\END &&
	for _ in range(int(args[0]) // 1000):
	    for answer in [zk.set_async("/a", b"%d" % i) for i in range(1000)]:
	        answer.get()
	END
	on "$(a_follower)" &&
	as alice revert /app "$moment" &&
	dump /app >actual &&
	test_cmp expected actual
EOT

test_expect_success 'a server without a quorum answers for a zxid, and not for a time it cannot know' '
	on 1 &&
	cli set /a old &&
	at=/zookeeper/at/$(now) &&
	cli set /a new &&
	test_status 1 cli delete /missing &&
	for member in 2 3 4
	do
		stop_member $member || return 1
	done &&
	wait_for 30 "answers 1 isro ro" &&
	wait_for 30 "cli -r get $at/a >out" &&
	test_grep "^old$" out &&
	test_fails_with "has no leader" cli -r get /zookeeper/at/0s/a &&
	test_fails_with "has no leader" cli -r log /created-elsewhere
'

test_done
