#!/bin/sh
test_description='modes and ACLs agree: a private mode closes a znode, and a protected znode looks private'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT,KAZOO,XATTR

umask 022
echo digest:owner:word >login
chmod 600 login

cli () {
	timeout 60 "$builddir/zkcli" -q -server "$server_addr" -authfile login "$@"
}

# acl_is ACL FILE...: ACL has the form "owner:cdrwa,anyone:r".
acl_is () {
	expected_acl=$1 && shift &&
	for file
	do
		test_equal "$file $expected_acl" "$file $(zk_field acl "$file" |
			sed -E 's/digest:([a-z]*):[^:]*/\1/g; s/world://')" || return 1
	done
}

modes () {
	stat -c %a "$@" | xargs
}

test_expect_success 'two mounts with a login, and one without' - <<\EOT
	start_both "authfile=$PWD/login" && mount_zkfs anonymous
EOT

test_expect_success 'a private mode gives the login alone an ACL, in the first transaction' - <<\EOT
	(umask 027 && echo secret >a/key && mkdir a/keys) && install -m 600 a/key a/installed &&
	acl_is owner:cdrwa a/key a/keys a/installed && ! zk get /key &&
	test_equal '0 0' "$(zk_field version a/key) $(zk_field aversion a/key)" &&
	both_show 640 %a key
EOT

test_expect_success 'a mount without a login stores the mode alone' - <<\EOT
	(umask 077 && echo secret >anonymous/local) && acl_is anyone:cdrwa anonymous/local &&
	sync a && test_fails_with 'Permission denied' other cat a/local &&
	sed -i s/s/S/ a/local && mv a/local a/older && acl_is anyone:cdrwa a/older &&
	chmod 600 a/older && acl_is owner:cdrwa a/older
EOT

test_expect_success 'a wider chmod gives back only what the mode has taken away' - <<\EOT
	for acl in anyone:cdrwa anyone:ra,app:rw anyone:r,owner:cdrwa
	do
		echo 1 >a/$acl && setfattr -n user.zk.acl a/$acl -v "$(echo $acl |
			sed 's/^/world:/; s/app/digest:app:aGFzaA==/; s/owner/auth:/')" &&
		chmod 600 a/$acl && ! zk get /$acl && sync b && chown 5 b/$acl && chmod 400 b/$acl &&
		mv b/$acl b/moved && chmod 644 b/moved && acl_is $acl b/moved && rm b/moved || return 1
	done
EOT

test_expect_success 'it never widens an ACL that somebody has set since' - <<\EOT
	(umask 077 && touch a/xattr a/zkcli a/kazoo) &&
	setfattr -n user.zk.acl -v auth::cdrwa a/xattr && cli setAcl /zkcli auth::cdrwa &&
	zk run <<-\EOF &&
	zk.add_auth("digest", "owner:word")
	zk.set_acls("/kazoo", zk.get_acls("/kazoo")[0])
	EOF
	chmod 644 a/xattr a/zkcli a/kazoo && acl_is owner:cdrwa a/xattr a/zkcli a/kazoo
EOT

test_expect_success 'a protected znode shows a private mode, unless an option sets one' - <<\EOT
	cli create /app '' auth::cdrwa && cli create /app/f secret auth::cdrwa &&
	cli create /lone secret auth::cdrwa && sync a && echo new >a/app/new &&
	test_equal '700 600 600 600' "$(modes a/app a/app/f a/app/new a/lone)" &&
	test_fails_with 'Permission denied' other cat a/lone &&
	cp -a a/lone a/copy && acl_is owner:cdrwa a/copy &&
	mount_for_now lending "authfile=$PWD/login,fmode=0644,dmode=0755" &&
	test_equal secret "$(other cat lending/app/f)" &&
	chmod 644 a/lone && acl_is owner:cdrwa a/lone && test_equal secret "$(other cat a/lone)"
EOT

test_expect_success 'the mode follows a setACL' - <<\EOT
	echo secret >a/later && sync b && other cat a/later b/later &&
	setfattr -n user.zk.acl -v auth::cdrwa a/later &&
	test_fails_with 'Permission denied' other cat a/later &&
	sync b && test_fails_with 'Permission denied' other cat b/later
EOT

test_expect_success 'an ACL does not make the root private, but it does its data' - <<\EOT
	cli set /app secret && mount_for_now rooted "authfile=$PWD/login" "$server_addr/app" &&
	test_equal '755 600' "$(modes rooted rooted/.data)" && other cat rooted/.zkfs/status
EOT

test_expect_success 'below a stored mode, the umask opens a protected file to local users' - <<\EOT
	chmod 755 a/app && echo shared >a/app/shared && acl_is owner:cdrwa a/app/shared &&
	test_equal shared "$(other cat a/app/shared)"
EOT

test_expect_success 'an edit keeps the ACL, unless the new mode is more private' - <<\EOT
	cli create /shared old auth::cdrwa,digest:app:aGFzaA==:r && cli create /public old && sync a &&
	(umask 077 && sed -i s/old/new/ a/shared a/public && sed -i.bak s/new/old/ a/shared a/public) &&
	file=$(mktemp -p a) && mv $file a/shared &&
	acl_is owner:cdrwa,app:r a/shared && acl_is anyone:cdrwa a/public &&
	setfattr -n user.zk.acl -v world:anyone:ra a/public &&
	file=$(mktemp -p a) && mv $file a/public && acl_is owner:cdrwa a/public &&
	chmod 644 a/public && acl_is anyone:ra a/public
EOT

test_expect_success 'all that is below a private directory is closed, until it is opened again' - <<\EOT
	mkdir -p a/top/sub/deep && mkdir -m 700 a/top/own && touch a/top/own/f a/top/sub/deep/f &&
	install -m 600 /dev/null a/top/key && cli create /top/chosen x auth::cdrwa,digest:app:aGFzaA==:r &&
	chmod 700 a/top && echo new >a/top/sub/new && sync b &&
	acl_is owner:cdrwa b/top/sub b/top/sub/deep/f b/top/sub/new &&
	test_equal '755 644' "$(modes b/top/sub b/top/sub/new)" &&
	test_grep "/top: chmod has closed 3 existing.*chmod 755 '$PWD/a/top'" a.log &&
	chmod 755 b/top/sub/new && acl_is owner:cdrwa b/top/sub/new &&
	chmod 755 b/top && sync a &&
	acl_is anyone:cdrwa a/top a/top/sub a/top/sub/deep/f a/top/sub/new &&
	acl_is owner:cdrwa a/top/own a/top/own/f a/top/key && acl_is owner:cdrwa,app:r a/top/chosen &&
	! cli getAcl /top/sub/deep/f | grep zkfs
EOT

test_expect_success 'mv into a private directory closes, and mv out of it opens' - <<\EOT
	echo 1 >a/file && mkdir -p a/tree/sub && touch a/tree/sub/f && cp -a a/keys a/key a/tree &&
	touch a/tree/keys/f && mv a/file a/tree a/top/own &&
	acl_is owner:cdrwa a/top/own/file a/top/own/tree a/top/own/tree/sub/f &&
	mv a/top/own/file a/top/own/tree a && acl_is anyone:cdrwa a/file a/tree a/tree/sub/f &&
	acl_is owner:cdrwa a/tree/key a/tree/keys a/tree/keys/f
EOT

test_expect_success 'a chmod that cannot close every znode fails, and closes the others' - <<\EOT
	mkdir -p a/partly/sub && touch a/partly/sub/f && setfattr -n user.zk.acl -v world:anyone:r a/partly/sub &&
	test_fails_with 'Permission denied' chmod 700 a/partly &&
	test_grep '/partly/sub: the ACL of this znode' a.log && acl_is owner:cdrwa a/partly/sub/f
EOT

test_expect_success 'a chmod reaches all of a wide tree' - <<\EOT
	zk run <<-\EOF &&
	paths = ["/wide"] + [f"/wide/{i}" for i in range(300)] + [f"/wide/{i}/f" for i in range(300)]
	for result in [zk.create_async(path, b"1") for path in paths]:
	    result.get()
	EOF
	sync a && chmod 750 a/wide && test_grep 'closed 600 existing' a.log &&
	chmod 755 a/wide && sync anonymous && test_equal 300 "$(cat anonymous/wide/*/f | wc -c)"
EOT

test_expect_success 'a private file goes to the first of several logins, also at a repeated chmod' - <<\EOT
	mount_for_now two "auth=digest:next:secret,authfile=$PWD/login" &&
	(umask 077 && touch two/fresh) && acl_is next:cdrwa two/fresh &&
	chmod -R u+r two/top/own && acl_is next:cdrwa two/top/own two/top/own/f &&
	chmod 755 two/top/own && acl_is anyone:cdrwa two/top/own two/top/own/f
EOT

test_expect_success 'a private mode protects a file that only fmode has shown as private' - <<\EOT
	mount_for_now strict "authfile=$PWD/login,fmode=0600" && echo old >strict/hardened &&
	cp -p a/key strict/hardened && acl_is owner:cdrwa strict/hardened
EOT

test_expect_success RSYNC 'a new secret does not inherit the open ACL of an old private file' - <<\EOT
	(umask 077 && touch anonymous/rotated anonymous/synced) && sync a &&
	install -m 600 a/key a/rotated && rsync -a a/key a/synced &&
	acl_is owner:cdrwa a/rotated a/synced
EOT

test_expect_success 'a mount below a private directory opens nothing' - <<\EOT
	mkdir -p a/tenant/root/sub && touch a/tenant/root/f a/tenant/root/sub/f &&
	mount_for_now below "authfile=$PWD/login" "$server_addr/tenant/root" && ls -lR below &&
	chmod 700 a/tenant && mv below/f below/g && mv below/sub below/moved && chmod 755 below &&
	acl_is owner:cdrwa below below/g below/moved/f
EOT

test_expect_success 'a file follows the mode that its directory has at the commit' - <<\EOT
	mount_for_now given "authfile=$PWD/login,acl=world:anyone:cdrwa" &&
	for mount in a given
	do
		mkdir $mount/late-$mount && sync b &&
		{ echo secret && chmod 700 b/late-$mount; } >$mount/late-$mount/closed &&
		acl_is owner:cdrwa $mount/late-$mount/closed &&
		{ echo text && chmod 755 b/late-$mount; } >$mount/late-$mount/open &&
		acl_is anyone:cdrwa $mount/late-$mount/open || return 1
	done
EOT

test_expect_success "another password of the login's name does not lock the mount out" - <<\EOT
	cli create /namesake value world:anyone:cdrwa,digest:owner:aGFzaA==:cdrwa && sync a &&
	chmod 600 a/namesake && test_equal value "$(cli get /namesake)" &&
	chmod 644 a/namesake && acl_is anyone:cdrwa,owner:cdrwa a/namesake
EOT

test_expect_success 'a file that was prepared in a protected directory stays protected' - <<\EOT
	cli create /vault '' auth::cdrwa && cli create /vault/f && echo public >a/exposed && sync a &&
	"$PYTHON" -c 'import os; open("a/vault/new", "w").close(); os.rename("a/vault/new", "a/exposed")' &&
	acl_is owner:cdrwa a/exposed
EOT

test_expect_success 'replaceId fails where a hidden digest may be the old one' - <<\EOT
	cli create /hashed value auth::rw &&
	test_fails_with permission cli replaceId /hashed digest:owner:aGFzaA== digest:new:aGFzaA==
EOT

if test "$TEST_SERVER" = zkfsd
then
	test_expect_success 'the past shows a protected file as private' - <<-\EOT
		cli create /bygone secret auth::cdrwa && sync a && then=$(sed -n 's/^zxid //p' a/.zkfs/status) &&
		rm a/bygone && test_equal 600 "$(modes a/.zkfs/at/$then/bygone)" &&
		test_fails_with 'Permission denied' other cat a/.zkfs/at/$then/bygone
	EOT

	test_expect_success 'after a revert, a wider chmod still opens a file' - <<-\EOT
		mkdir a/undo && touch a/undo/removed a/undo/opened && chmod 600 a/undo/* && sync a &&
		then=$(sed -n 's/^zxid //p' a/.zkfs/status) && rm a/undo/removed && chmod 644 a/undo/opened &&
		cli revert /undo $then && sync a && acl_is owner:cdrwa a/undo/removed a/undo/opened &&
		before=$(zk_field aversion a/undo/opened) && cli revert /undo $then && sync a &&
		test_equal $before "$(zk_field aversion a/undo/opened)" &&
		chmod 644 a/undo/* && acl_is anyone:cdrwa a/undo/removed a/undo/opened
	EOT

	test_expect_success 'with another digestAlg, a mount with several logins can read its files' - <<-\EOT
		start_server sha256 DigestAuthenticationProvider.digestAlg=SHA-256 &&
		mount_for_now hashed "auth=digest:next:secret,authfile=$PWD/login" &&
		(umask 077 && echo secret >hashed/key) && sync hashed &&
		acl_is next:cdrwa,owner:cdrwa hashed/key && test_equal secret "$(cat hashed/key)"
	EOT
fi

test_done
