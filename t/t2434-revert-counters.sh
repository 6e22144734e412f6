#!/bin/sh
test_description='no sequence number is given again after zkcli revert'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"

test_expect_success 'a generator without children continues after the numbers that it gave later' '
	start_zkfsd server "$super_digest" &&
	cli create /ids && use_numbers /ids 50 && remember /ids &&
	use_numbers /ids 20 && cli delete /ids &&
	cli revert -n /ids "$moment" >out &&
	test_grep "^advance-counter /ids$" out &&
	cli revert /ids "$moment" 2>err &&
	! grep "not atomic" err &&
	cli revert /ids "$moment" >out &&
	test_grep "Nothing to change" out &&
	is_back /ids && next_is /ids 70
'

test_expect_success 'the highest counter of all earlier and later znodes of the path is used' '
	for counts in "90 5 7" "5 90 7" "5 7 90"
	do
		set -- $counts && path=/lives-$1-$2 && moments= &&
		for count
		do
			cli create $path && use_numbers $path $count &&
			seq 500 | sed "s,^,set $path ," | cli &&
			moments="$moments $(now)" && cli delete $path || return 1
		done &&
		set -- $moments &&
		cli revert $path "$2" && next_is $path 90 || return 1
	done
'

test_expect_success 'a znode that the application has created again gets the counter too' '
	cli deleteall /ids && cli create /ids &&
	cli revert --missing /ids "$moment" && next_is /ids 71 &&
	cli deleteall /ids && cli create /ids "" world:anyone:cdr &&
	cli revert --missing /ids "$moment" && next_is /ids 72
'

test_expect_success 'a counter that the client may not restore stops the revert, unless it is forced' '
	cli deleteall /ids && cli create /ids "" world:anyone:cr &&
	test_fails_with "/ids: its sequence numbers may repeat" cli revert --missing /ids "$moment" &&
	cli revert --missing --force /ids "$moment" 2>err &&
	test_grep "may repeat" err
'

test_expect_success 'a client gets no old number between the transactions of a large revert' - <<\EOT
	zk run <<-\END &&
	zk.create("/queue")
	for _ in range(30):
	    zk.create("/queue/n-", b"x" * 100000, sequence=True)
	END
	moment=$(now) && cli deleteall /queue &&
	(export RACE=take && raced /queue/n- 0 revert /queue "$moment") &&
	test "$(sed -n '2s/.*n-0*//p' ready)" -ge 30
EOT

test_expect_success 'nor does it get one that a later znode of the path gave' - <<\EOT
	zk run <<-\END &&
	for name in "abc":
	    zk.create("/plain/" + name, b"x" * 600000, makepath=True)
	END
	moment=$(now) && cli deleteall /plain &&
	cli create /plain && use_numbers /plain 3 && cli delete /plain &&
	(export RACE=take && raced /plain/n- 0 revert /plain "$moment") &&
	test "$(sed -n '2s/.*n-0*//p' ready)" -ge 3
EOT

test_expect_success 'a queue that is replaced just before it gets a child back is reported' '
	cli create /jobs && use_numbers /jobs 2 && next_is /jobs 2 && moment=$(now) &&
	cli delete /jobs/n-0000000002 &&
	(export RACE=replace && test_status 1 raced /jobs 1 revert --missing /jobs "$moment" 2>err) &&
	test_grep "/jobs: another client replaced it" err &&
	cli revert --missing /jobs "$moment" && next_is /jobs 3
'

test_expect_success 'a container is never empty after its temporary child' - <<\EOT
	lines "create /boxes" "create -c /boxes/a" "create -s /boxes/a/n-" "create -c /boxes/unused" | cli &&
	zk run <<-\END &&
	for name in "bcd":
	    zk.create("/boxes/" + name, b"x" * 600000)
	END
	remember /boxes && cli deleteall /boxes &&
	cli revert /boxes "$moment" && is_back /boxes &&
	zk run <<-\END
	assert zk.exists("/boxes/a").czxid == zk.exists("/boxes/a/n-0000000000").czxid
	assert zk.exists("/boxes/a").czxid < zk.exists("/boxes/d").czxid
	assert zk.exists("/boxes/unused").cversion == 0
	END
EOT

test_expect_success 'a value that leaves no space for its counter needs --force' - <<\EOT
	zk run <<-\END &&
	zk.create("/full", b"x" * (0xfffff - 100))
	END
	use_numbers /full 3 && remember /full && cli delete /full &&
	test_fails_with "do not fit in one multi" cli revert /full "$moment" &&
	cli revert --force /full "$moment" && is_back /full && next_is /full 3
EOT

test_expect_success 'only an admin or the creator may raise a counter, and none goes down' - <<\EOT
	zk run <<-\END
	from kazoo.security import make_acl
	def raise_to(path, number, acl=None, deleted="/x", **options):
	    multi = zk.transaction()
	    if acl:
	        multi.create(path, acl=acl)
	    multi.create(path + "/x", acl=[make_acl("zkfs-counter", str(number))], **options)
	    if deleted:
	        multi.delete(path + deleted)
	    errors = {type(one).__name__ for one in multi.commit() if isinstance(one, Exception)}
	    errors -= {"RolledBackError", "RuntimeInconsistency"}
	    return errors.pop() if errors else zk.exists(path).cversion % 2**32 // 2
	no_admin = [make_acl("world", "anyone", read=True, write=True, create=True, delete=True)]
	assert raise_to("/guarded", 100, no_admin) == 100
	assert raise_to("/guarded", 200) == "NoAuthError"
	zk.create("/open/other", makepath=True)
	for number in "", "-1", "1x", " 1", 2**31, "9" * 30:
	    assert raise_to("/open", number) == "BadArgumentsError", number
	for how in dict(deleted=None), dict(deleted="/other"), dict(value=b"v"), dict(ephemeral=True):
	    assert raise_to("/open", 5, **how) == "BadArgumentsError", how
	assert raise_to("/zookeeper/quota", 5) == "BadArgumentsError"
	assert raise_to("/absent", 5) == "NoNodeError"
	assert raise_to(zk.create("/mine", ephemeral=True), 5) == "NoChildrenForEphemeralsError"
	zk.delete("/open/other")
	assert raise_to("/open", 2000000000) == 2000000000
	assert raise_to("/open", 5) == 2000000001
	zk.create("/open/x")
	assert raise_to("/open", 5) == "NodeExistsError"
	END
EOT

test_expect_success 'a counter of any size comes back in one transaction, and survives a restart' '
	cli delete /open/x && moment=$(now) && cli delete /open &&
	stop_server server && start_zkfsd server &&
	cli revert /open "$moment" &&
	stop_server server && start_zkfsd server &&
	next_is /open 2000000002
'

test_expect_success 'a backup of the past warns that its counters are those of the past' '
	"$builddir/zkfsd" --backup copy --at "$moment" server/zoo.cfg 2>err &&
	test_grep "sequence counters" err
'

test_done
