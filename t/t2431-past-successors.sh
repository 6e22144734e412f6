#!/bin/sh
test_description='the newest ACL of a path guards the past of the znodes that the path had before'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without KAZOO

# publish PATH: stores a secret without an ACL, and sets at to that moment.
publish () {
	cli create "$1" "SECRET$1" && zxid=$(now) && at=/zookeeper/at/$zxid &&
	test_equal "SECRET$1" "$(cli get "$at$1")"
}

# is_guarded PATH: only alice gets the secret.
is_guarded () {
	for command in get stat ls getAcl
	do
		test_fails_with "nsufficient permission" cli $command "$at$1" || return 1
	done &&
	{ cli log -p "$1" || :; } >out && cli log -R -p / >>out && ! grep "SECRET$1" out &&
	test_status 1 cli revert "$1" "$zxid" >out 2>&1 && test_grep "may not read" out &&
	test_equal "SECRET$1" "$(as alice get "$at$1")" &&
	as alice log -p "$1" | grep SECRET
}

test_expect_success 'a znode that is deleted, and created again with an ACL' '
	start_zkfsd server &&
	publish /a &&
	lines "delete /a" "create /a SECRET/a auth::cdrwa" | as alice &&
	is_guarded /a
'

test_expect_success 'also after that one is deleted' '
	as alice delete /a &&
	is_guarded /a
'

test_expect_success "another client cannot undo that with a successor of its own" '
	cli create /a public && is_guarded /a &&
	lines "delete /a" "create /a x ip:127.0.0.1:cdrwa" "delete /a" "create /a public" | cli &&
	is_guarded /a
'

test_expect_success 'also with public znodes in between, and an ACL that is set later' '
	publish /b &&
	lines "delete /b" "create /b SECRET/b" "delete /b" "create /b" "setAcl /b auth::cdrwa" \
		"set /b 1" | as alice &&
	is_guarded /b &&
	as alice delete /b &&
	is_guarded /b
'

test_expect_success 'also in one multi, whose last znode counts' - <<\EOT
	publish /c &&
	zk run <<-\END &&
	from kazoo.security import OPEN_ACL_UNSAFE, make_digest_acl
	multi = zk.transaction()
	for acl in OPEN_ACL_UNSAFE, [make_digest_acl("alice", "secret", all=True)]:
	    multi.delete("/c")
	    multi.create("/c", b"SECRET/c", acl)
	multi.delete("/c")
	assert multi.commit()[-1] is True
	END
	is_guarded /c
EOT

test_expect_success 'a protected znode stays so under a public successor, also a deleted one' '
	as alice create /d SECRET/d auth::cdrwa && zxid=$(now) && at=/zookeeper/at/$zxid &&
	lines "delete /d" "create /d public" | cli &&
	is_guarded /d &&
	cli delete /d &&
	is_guarded /d
'

test_expect_success 'a public successor hides nothing' '
	cli create /e old && at=/zookeeper/at/$(now) &&
	lines "delete /e" "create /e new" "delete /e" | cli &&
	test_equal old "$(cli get "$at/e")"
'

test_expect_success 'a protected directory hides the names in its predecessor' '
	cli create /dir && publish /dir/HIDDEN &&
	lines "deleteall /dir" "create /dir x auth::cdrwa" | as alice &&
	test_fails_with "nsufficient permission" cli ls "$at/dir" &&
	cli log -R -p / >out && ! grep HIDDEN out &&
	as alice log -R / | grep HIDDEN
'

# No znode ends up private, so only the ACLs at the time of a change decide.
test_expect_success 'random changes are listed exactly if all directories were readable then' - <<\EOT
	zk run <<-\END &&
	import random
	from kazoo.security import OPEN_ACL_UNSAFE, make_acl
	acls = {True: OPEN_ACL_UNSAFE,
	        False: [make_acl("world", "anyone", write=True, create=True, delete=True, admin=True)]}
	draw, public, listed = random.Random(1), {}, []

	def note(operation, path):
	    if all(is_public for one, is_public in public.items() if (path + "/").startswith(one + "/")):
	        listed.append(f"{operation} {path}")

	def create(target, path):
	    public[path] = draw.random() < 0.9
	    target.create(path, acl=acls[public[path]])
	    note("create", path)

	def set_public(path, is_public):
	    note("setACL", path)
	    zk.set_acls(path, acls[is_public])
	    public[path] = is_public

	create(zk, "/r")
	for _ in range(1500):
	    path, choice = draw.choice(list(public)[:25]), draw.random()
	    child = path + "/" + draw.choice(["a", "ab", "é"])
	    subtree = sorted(one for one in public if (one + "/").startswith(path + "/"))
	    if choice < 0.5 and child not in public:
	        create(zk, child)
	    elif choice < 0.7:
	        zk.set(path, b"")
	        note("setData", path)
	    elif choice < 0.9:
	        private = [one for one in public if not public[one]]
	        set_public(*((private[0], True) if len(private) > 3 else (path, False)))
	    elif len(subtree) < 5 and all(map(public.get, subtree)):
	        multi = zk.transaction()
	        for one in reversed(subtree):
	            note("delete", one)
	            multi.delete(one)
	            del public[one]
	        for one in subtree[:2]:
	            create(multi, one)
	        multi.commit()
	for path in public:
	    set_public(path, True)
	assert 300 < len(listed) < 1400 and sum("delete" in line for line in listed) > 20, len(listed)
	with open("expected", "w", encoding="utf-8") as file:
	    print(*reversed(listed), sep="\n", file=file)
	END
	for top in /r /
	do
		cli log -R $top >out &&
		awk '$5 ~ "^/r(/|$)" { print $3, $5 }' out >actual &&
		test_cmp expected actual || return 1
	done
EOT

test_expect_success 'the hashes in an old ACL need the admin permission under the newest' '
	as alice create /hash x auth::cdrwa,world:anyone:ra && at=/zookeeper/at/$(now) &&
	lines "delete /hash" "create /hash x auth::cdrwa,world:anyone:r" | as alice &&
	cli getAcl "$at/hash" | grep "alice:x$" &&
	as alice getAcl "$at/hash" | grep "alice:.*=$"
'

test_expect_success FUSE 'a mount shows it neither in .zkfs/at nor in .zkfs/since' '
	publish /f &&
	lines "delete /f" "create /f SECRET auth::cdrwa" "create /shown" | as alice &&
	mount_zkfs a &&
	test_fails_with "Permission denied" cat "a/.zkfs/at/$zxid/f" &&
	test_status 1 dd iflag=nonblock bs=4096 if="a/.zkfs/since/$zxid" >out &&
	test_grep /shown out && ! grep "/f$" out
'

test_expect_success FUSE 'a file with an ACL that is renamed over the path guards it too' '
	mount_zkfs b auth=digest:alice:secret,acl=auth::cdrwa &&
	publish /g && sync b &&
	echo other >b/g.new && mv b/g.new b/g &&
	test_fails_with "nsufficient permission" cli get /g &&
	is_guarded /g
'

test_done
