#!/bin/sh
test_description='zkcli revert makes a subtree what it was'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"

test_expect_success 'revert -n prints the plan, and changes nothing' '
	start_zkfsd server "$super_digest" extendedTypesEnabled=true &&
	lines "create /app top" "create /app/same 1" "create /app/set 2" "create /app/gone" \
		"create /app/gone/child 3 world:anyone:r" | cli &&
	remember /app &&
	lines "set /app/set new" "deleteall /app/gone" "create /app/new" "create /app/new/child" | cli &&
	dump /app >mistake &&
	cli revert -n /app "$moment" >out &&
	lines "delete /app/new/child" "delete /app/new" "create /app/gone" "set /app/set" \
		"@@ -1,1 +1,1 @@" -new +2 "create /app/gone/child" "@@ -0,0 +1,1 @@" +3 \
		"Would revert /app to zxid $moment: 2 created, 2 deleted, 1 values and 0 ACLs set" >expected &&
	test_cmp expected out &&
	dump /app >actual &&
	test_cmp mistake actual
'

test_expect_success 'it is one transaction, which can be reverted too' '
	cli revert /app "$moment" >out 2>err &&
	! grep -e "not atomic" -e "another kind" err &&
	is_back /app &&
	test_equal 1 "$(cli log -R /app | head -n 5 | cut -d " " -f 1 | uniq | wc -l)" &&
	cli $(sed -n "s/^To undo it, run: //p" out) &&
	dump /app >actual &&
	test_cmp mistake actual
'

test_expect_success 'a second revert has nothing to do, and a chroot is respected' '
	(server_addr=$server_addr/app && cli revert / "$moment") &&
	is_back /app &&
	cli revert /app "$moment" >out &&
	test_grep "Nothing to change" out
'

test_expect_success 'ACLs come back, whichever of the two permits the write' '
	lines "create /acl" "create /acl/was-open 1" "create /acl/was-closed 2 world:anyone:ra" \
		"create /acl/sealed" "create /acl/sealed/child" "setAcl /acl/sealed world:anyone:r" |
	as alice &&
	remember /acl &&
	lines "set /acl/was-open new" "setAcl /acl/was-open world:anyone:ra" \
		"setAcl /acl/was-closed world:anyone:cdrwa" "set /acl/was-closed new" \
		"deleteall /acl/sealed" | as super &&
	cli revert /acl "$moment" 2>err &&
	test_grep "not atomic" err &&
	is_back /acl
'

test_expect_success 'no moment of a revert shows a value to a client that could not read it' - <<\EOT
	zk run "$builddir/zkcli" "$server_addr" <<-\END
	import subprocess
	from kazoo.security import make_acl, make_digest_acl
	def acl(text):
	    user, perms = text.split(":")
	    perms = dict(all=True) if perms == "all" else dict(read=True, admin=True)
	    return (make_acl("world", "anyone", **perms) if user == "world"
	            else make_digest_acl(user, "secret", **perms))
	cases = [("alice:all bob:all", "alice:all"), ("world:all", "alice:ra"),
	         ("alice:ra", "world:all"), ("alice:all bob:ra", "alice:all carol:ra"),
	         ("alice:all carol:ra", "alice:all bob:ra"), ("alice:ra", "alice:ra bob:ra")]
	zk.add_auth("digest", "super:test")
	for side in 0, 1:
	    for i, case in enumerate(cases):
	        zk.ensure_path("/shown/%d" % i)
	        zk.set("/shown/%d" % i, b"%d" % side)
	        zk.set_acls("/shown/%d" % i, [acl(text) for text in case[side].split()])
	    moment = moment if side else zk.last_zxid
	first = zk.last_zxid
	subprocess.run([args[0], "-q", "-server", args[1], "-authfile", "alice.auth", "revert", "/shown",
	                hex(moment)], check=True)
	zk.sync("/")
	for zxid in range(first, zk.last_zxid + 1):
	    for i, case in enumerate(cases):
	        path = "/zookeeper/at/0x%x/shown/%d" % (zxid, i)
	        allowed, acls = case[int(zk.get(path)[0])], zk.get_acls(path)[0]
	        for entry in acls:
	            assert "world" in allowed or entry.id.id.split(":")[0] in allowed, (path, entry)
	for i, case in enumerate(cases):
	    assert zk.get("/shown/%d" % i)[0] == b"0"
	    assert zk.get_acls("/shown/%d" % i)[0] == [acl(text) for text in case[0].split()]
	END
EOT

test_expect_success 'no moment of a revert has a mode that opens a value to another user' - <<\EOT
	zk run "$builddir/zkcli" "$server_addr" <<-\END
	import itertools, subprocess
	from kazoo.security import OPEN_ACL_UNSAFE, make_acl
	def acl(*attrs):
	    return OPEN_ACL_UNSAFE + [make_acl("digest", "zkfs=1;type=%s;mode=%s;uid=%s;gid=%s:0"
	                                       % tuple(text.split())) for text in attrs if text]
	def rights(acls):
	    assert acls[0] == OPEN_ACL_UNSAFE[0], acls
	    text = acls[1].id.id[:-2] if acls[1:] else "mode=0777;uid=0;gid=0"
	    attrs = dict(field.split("=") for field in text.split(";"))
	    mode = int(attrs["mode"], 8)
	    if below and attrs.get("type") == "file":
	        mode |= (mode & 0o444) >> 2
	    found = {(uid, gid, bit) for uid in "123" for gid in "123" for bit in (4, 2, 1)
	             if uid == attrs["uid"] or mode & (bit << 3 if gid == attrs["gid"] else bit)}
	    found |= {(uid, gid, "unlink") for uid, gid, bit in found
	              if bit == 2 and (uid == attrs["uid"] or not mode & 0o1000)}
	    return found | ({"setuid " + attrs["uid"]} if mode & 0o4000 else set())
	files = ["", "link 0777 1 1", "file 0644 1 1", "file 0600 1 1", "file 0600 2 1",
	         "file 0640 1 1", "file 0640 1 2", "file 0640 2 1", "file 0604 1 2", "file 4750 1 1",
	         "file 4711 1 1", "file 4700 0 0", "file 0666 1 1"]
	dirs = ["", "file 0644 1 1", "dir 0755 1 1", "dir 0700 1 1", "dir 0700 2 2", "dir 0750 1 2",
	        "dir 0744 2 1", "dir 0777 1 1", "dir 1777 1 1"]
	for kinds, below in (files, ""), (dirs, "/sub/file"):
	    zk.ensure_path("/modes" + below)
	    for case in itertools.permutations(kinds, 2):
	        zxids = []
	        for side in 0, 1:
	            if case[side]:
	                zk.set_acls("/modes", acl(case[side]))
	            else:
	                subprocess.run([args[0], "-q", "-server", args[1], "setAcl", "-D", "/modes",
	                                "world:anyone:cdrwa"], check=True)
	            zxids.append(zk.set("/modes" + below, b"%d" % side).mzxid)
	        subprocess.run([args[0], "-q", "-server", args[1], "revert", "/modes", hex(zxids[0])],
	                       check=True, capture_output=True)
	        assert zk.get("/modes" + below)[0] == b"0" and zk.get_acls("/modes")[0] == acl(case[0])
	        for zxid in range(zxids[1], zk.last_zxid + 1):
	            path = "/zookeeper/at/0x%x/modes" % zxid
	            allowed, shown = acl(case[int(zk.get(path + below)[0])]), zk.get_acls(path)[0]
	            assert rights(shown) <= rights(allowed), (case, shown)
	END
EOT

test_expect_success 'the command that undoes a revert has the path as one word' - <<\EOT
	for path in "/two words" "/it's" "/it's \$HOME;"
	do
		cli create "$path" old &&
		moment=$(now) &&
		cli set "$path" new &&
		cli revert "$path" "$moment" >out &&
		eval "cli $(sed -n "s/^To undo it, run: //p" out)" &&
		test_equal new "$(cli get "$path")" || return 1
	done
EOT

test_expect_success 'the attributes of a mount come back, also without the admin permission' - <<\EOT
	cli create /attrs x "world:anyone:rw,digest:zkfs=1;type=file;mode=0640:0:" &&
	remember /attrs &&
	test_grep mode=0640 remembered &&
	cli delete /attrs &&
	cli revert /attrs "$moment" &&
	is_back /attrs
EOT

test_expect_success FUSE 'files that were removed on a mount get their modes, owners and times back' '
	mount_for_now mnt &&
	mkdir -p mnt/etc/dir &&
	echo text >mnt/etc/dir/file &&
	ln -s dir/file mnt/etc/link &&
	chmod 640 mnt/etc/dir/file && chmod 750 mnt/etc/dir mnt/etc &&
	touch -h -d 2020-01-01 mnt/etc/dir/file mnt/etc/link mnt/etc/dir mnt/etc &&
	find mnt/etc -printf "%p %y %m %U %G %T@ %l\n" | sort >expected &&
	moment=$(now) &&
	rm -r mnt/etc &&
	cli revert /etc "$moment" &&
	wait_for 30 "test -e mnt/etc/link" &&
	find mnt/etc -printf "%p %y %m %U %G %T@ %l\n" | sort >actual &&
	test_cmp expected actual &&
	cli revert /etc "$moment" >out &&
	test_grep "Nothing to change" out
'

test_expect_success 'what the client may not read or restore stops the revert before any write' '
	lines "create /shared 1" "create /shared/old x auth::cdrwa" | as alice &&
	lines "create /masked" "create /masked/a x auth::cdrwa,world:anyone:r" | as alice &&
	moment=$(now) &&
	lines "set /shared 2" "delete /shared/old" "create /shared/new x auth::cdrwa" \
		"delete /masked/a" | as alice &&
	test_status 1 as bob revert /shared "$moment" 2>err &&
	test_grep "/shared/old: you may not read" err &&
	test_grep "/shared/new: you may not read" err &&
	test_equal 2 "$(cli get /shared)" &&
	test_fails_with "password hashes" as bob revert /masked "$moment" &&
	as alice revert /shared "$moment" &&
	test_equal "[old]" "$(cli ls /shared)"
'

test_expect_success 'ephemerals are neither brought back nor removed, and are named' - <<\EOT
	zk run "$builddir/zkcli" "$server_addr" <<-\END
	import subprocess
	zk.create("/live/old", ephemeral=True, makepath=True)
	moment = "0x%x" % zk.last_zxid
	zk.delete("/live/old")
	zk.create("/live/dir/new", ephemeral=True, makepath=True)
	zk.create("/live/dir/plain")
	said = subprocess.run([args[0], "-q", "-server", args[1], "revert", "/live", moment],
	                      check=True, text=True, capture_output=True).stderr
	assert "/live/old: was ephemeral" in said and "/live/dir/new: is ephemeral" in said, said
	assert zk.get_children("/live") == ["dir"] and zk.get_children("/live/dir") == ["new"]
	END
EOT

test_expect_success 'containers and TTL znodes keep their kind' '
	lines "create /kinds" "create -c /kinds/container" "create -t 3600000 /kinds/ttl" | cli &&
	remember /kinds &&
	cli deleteall /kinds &&
	cli revert /kinds "$moment" &&
	is_back /kinds &&
	cli revert /kinds "$moment" 2>err &&
	! grep -e "not atomic" -e "another kind" err
'

test_expect_success 'a missing parent is named' '
	cli deleteall /kinds &&
	test_fails_with "revert the parent" cli revert /kinds/ttl "$moment"
'

test_expect_success 'a znode that is replaced meanwhile has the same version, and is noticed' '
	moment=$(now) &&
	cli create /app/replaced &&
	(export RACE=early && test_status 1 raced /app/replaced 1 revert /app "$moment" 2>err) &&
	test_grep "Nothing was changed" err &&
	test_equal raced "$(cli get /app/replaced)" &&
	(export RACE=replace && test_status 1 raced /app/replaced 1 revert /app "$moment" 2>err) &&
	test_grep "Nothing was changed" err &&
	test_equal raced "$(cli get /app/replaced)"
'

# store_mode PATH TYPE MODE UID
store_mode () {
	cli setAcl -D "$1" "world:anyone:cdrwa,digest:zkfs=1;type=$2;mode=$3;uid=$4;gid=0:0:"
}

# fails_early PATH: a concurrent setACL of PATH stops a revert of /order before it changes a mode.
fails_early () {
	dump /order >remembered &&
	(export RACE=acl && test_status 1 raced "$1" 1 revert /order "$moment") &&
	is_back /order
}

test_expect_success 'no mode is widened after a conflict has kept another from being narrowed' '
	lines "create /order" "create /order/file x" | cli &&
	store_mode /order dir 0700 1 && store_mode /order/file file 0644 1 && moment=$(now) &&
	store_mode /order dir 0700 2 && store_mode /order/file file 0644 2 && fails_early /order &&
	store_mode /order dir 0755 1 && store_mode /order/file file 0600 1 && fails_early /order &&
	moment=$(now) &&
	store_mode /order dir 0700 1 && store_mode /order/file file 0644 1 && fails_early /order/file
'

test_expect_success 'a revert that is too large for a multi says so, and can be run again' - <<\EOT
	zk run <<-\END &&
	for name in "abc":
	    zk.create("/large/" + name, name.encode() * 600000, makepath=True)
	zk.create("/large/d", b"d")
	zk.set("/large/d", b"d" * (0xfffff - 28))
	END
	remember /large &&
	lines "set /large/a 1" "set /large/b 2" "delete /large/c" "set /large/d 4" | cli &&
	test_status 1 raced /large/b 2 revert /large "$moment" 2>err &&
	test_grep "not atomic" err &&
	cli $(sed -n "s/.*To finish it, run: //p" err) &&
	is_back /large
EOT

test_done
