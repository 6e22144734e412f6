#!/bin/sh
test_description='symbolic links, atomic switches, RENAME_EXCHANGE and .zkfs/local'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,ROOT,KAZOO,XATTR

test_expect_success 'two mounts' - <<\EOT
	start_both
EOT

test_expect_success 'a link is a znode whose value is the literal target' - <<\EOT
	echo value >a/f &&
	ln -s ./.././/odd%2E a/odd && ln -s f a/link && sync b &&
	test_equal './.././/odd%2E ./.././/odd%2E' "$(readlink b/odd) $(zk get /odd)" &&
	both_show 'symbolic link 777 1' '%F %a %s' link &&
	test_equal value "$(cat b/link)" &&
	test_equal 'b/link b/odd' "$(echo $(find b -maxdepth 1 -type l | sort))" &&
	test_fails_with exists ln -s other b/link &&
	chown -h 5:6 a/link && touch -h -d @4 a/link &&
	both_show '5 6 4' '%u %g %Y' link &&
	both_show 0 %u f
EOT

test_expect_success 'a link and a file can replace each other' - <<\EOT
	echo text >a/name && sync b && cat b/name &&
	ln -sf f a/name &&
	both_show 'symbolic link' %F name &&
	echo text >a/new && mv a/new a/name &&
	both_show 'regular file' %F name &&
	test_equal 'text value' "$(cat b/name) $(cat b/f)"
EOT

test_expect_success 'a value that can be no target is never followed' - <<\EOT
	ln -s f a/empty && ln -s f a/zero && ln -s f a/long && sync b && ls -l b &&
	zk run <<-\EOF &&
	for name, value in ("empty", b""), ("zero", b"f\0g"), ("long", b"f" * 5000):
	    zk.set("/" + name, value)
	EOF
	sync b &&
	test -f b/empty && ! test -L b/empty && test -f b/long &&
	test_fails_with 'Input/output error' cat b/zero
EOT

test_expect_success 'readers on both mounts never miss a directory that is being switched' - <<\EOT
	mkdir -p a/map/v0 a/map/v1 &&
	for v in v0 v1
	do
		echo $v >a/map/$v/key && echo $v >a/map/$v/cert || return 1
	done &&
	ln -s v0 a/map/..data && ln -s ..data/key a/map/key && sync b &&
	"$PYTHON" - <<-\EOF &&
	import os, subprocess
	switch = subprocess.Popen("""for i in $(seq 15); do
	    ln -sfn v1 a/map/..data && ln -s v0 a/map/tmp || exit
	    test $((i % 2)) = 0 || chown -h $i a/map/tmp
	    mv -T a/map/tmp a/map/..data || exit; done""", shell=True)
	while switch.poll() is None:
	    for mount in "ab":
	        assert open(mount + "/map/key").read() in ("v0\n", "v1\n")
	        fd = os.open(mount + "/map/..data", os.O_DIRECTORY)
	        assert len({open(os.open(name, 0, dir_fd=fd)).read() for name in ("key", "cert")}) == 1
	        os.close(fd)
	assert switch.returncode == 0
	EOF
	ln -sfn v1 a/map/..data && sync b &&
	test_equal v1 "$(cat b/map/key)"
EOT

test_expect_success INOTIFYWAIT 'links raise events on other mounts, and the mount never follows one' - <<\EOT
	mkdir a/seen outside && echo local >outside/file && sync b &&
	watch events b/seen outside &&
	ln -s "$PWD/outside/file" a/seen/l &&
	wait_for 10 "grep -x 'CREATE b/seen/l' events" &&
	ln -sfn "$PWD/outside" a/seen/l &&
	wait_for 10 "grep -x 'MOVED_TO b/seen/l' events" &&
	chown -h 5 a/seen/l &&
	zk create /seen/l/file x && zk rmr /seen/l &&
	after_a_marker events b/seen &&
	! grep outside events &&
	test_equal on "$(status_of b inotify)"
EOT

test_expect_success 'RENAME_EXCHANGE swaps files, links and trees in one transaction' - <<\EOT
	mkdir a/x && make_sample a/x/one && mkdir -p a/x/two/etc && echo two >a/x/two/etc/readonly &&
	chown -R 5 a/x/two &&
	describe a/x/one >one && describe a/x/two >two && sync b && describe b/x &&
	exec 3<a/x/two/etc/readonly 4>>a/x/one/etc/readonly &&
	exchange a/x/one a/x/two &&
	echo more >&4 && test_equal two "$(cat <&3)" && exec 3<&- 4>&- &&
	test_equal "$(zk stat /x/one czxid)" "$(zk stat /x/two/etc/private/key czxid)" &&
	sync b &&
	for mount in a b
	do
		describe $mount/x/one | test_cmp two - &&
		test_equal 'text more' "$(echo $(cat $mount/x/two/etc/readonly))" || return 1
	done &&
	exchange a/x/two/dangling a/x/one/etc && exchange a/f a/name && sync b &&
	test_equal '/no/such/file two text' "$(readlink b/x/one/etc) $(cat b/x/two/dangling/readonly) $(cat b/f)" &&
	test_fails_with busy flock b/f sh -c ". '$srcdir/t/lib/posix.sh' && exchange a/name a/f" &&
	test_fails_with 'not permitted' exchange a/f a/zookeeper
EOT

test_expect_success '.zkfs/local leads to the directory of this host' - <<\EOT
	test_equal "../nodes/$(uname -n)" "$(readlink a/.zkfs/local)" &&
	mkdir -p "a/nodes/$(uname -n)" && echo mine >a/.zkfs/local/conf &&
	ln -s .zkfs/local/conf a/conf && sync b &&
	test_equal mine "$(cat b/conf)" &&
	test_fails_with 'not permitted' rm a/.zkfs/local
EOT

test_expect_success 'a link that leaves the mount can be read, but not followed' - <<\EOT
	echo local >beside && ln -s "$PWD/beside" a/out && ln -s "$PWD/b/f" a/in && sync b &&
	test_equal "$PWD/beside text" "$(readlink b/out) $(cat b/in)" &&
	test_fails_with 'Permission denied' cat b/out
EOT

test_expect_success 'with nosymfollow a link can be read, but not followed' - <<\EOT
	mount_for_now strict nosymfollow &&
	test_equal f "$(readlink strict/link)" &&
	test_fails_with 'Too many levels' cat strict/link
EOT

# as_admin COMMAND: runs a command of zkcli with a login.
as_admin () {
	printf 'addauth digest admin:word\n%s\n' "$1" | "$builddir/zkcli" -q -server "$server_addr"
}

test_expect_success 'zkcli setAcl -R protects a tree, and keeps its links, modes, owners and times' - <<\EOT
	make_sample a/protected && chgrp -hR 5 a/protected && describe a/protected >expected &&
	as_admin 'setAcl -R /protected auth::cdrwa' &&
	test_fails_with NoAuthError zk set /protected/dangling elsewhere &&
	mount_for_now admin auth=digest:admin:word &&
	describe admin/protected >actual && test_cmp expected actual
EOT

test_expect_success 'setAcl obeys -v, takes attributes that are given, and drops them with -D' - <<\EOT
	ln -s target a/given &&
	test_fails_with version as_admin 'setAcl -v 1 /given world:anyone:ra' &&
	as_admin 'setAcl -v 0 /given world:anyone:ra' &&
	as_admin 'getAcl /given' >acl && test_grep type=link acl &&
	as_admin 'setAcl /given world:anyone:ra,digest:zkfs=1;mode=0400:0:' &&
	as_admin 'getAcl /given' >acl && test_grep mode=0400 acl && ! grep type=link acl &&
	as_admin 'setAcl -D /given world:anyone:ra' &&
	as_admin 'getAcl /given' >acl && test_grep anyone acl && ! grep zkfs= acl
EOT

test "$TEST_SERVER" = apache ||
test_expect_success 'the setACL of another client keeps links, modes, owners and times' - <<\EOT
	make_sample a/foreign && chgrp -hR 5 a/foreign && describe a/foreign >expected &&
	for version in any exact
	do
		zk run $version $(cd a && find foreign) <<-\EOF &&
		from kazoo.security import OPEN_ACL_UNSAFE, make_acl
		acl = OPEN_ACL_UNSAFE + [make_acl("ip", "192.0.2.1", read=args[0] == "any", write=True)]
		for path in args[1:]:
		    zk.set_acls(path, acl, -1 if args[0] == "any" else zk.exists(path).aversion)
		    assert zk.get_acls(path)[0][:2] == acl
		EOF
		mount_for_now $version && describe $version/foreign >actual && test_cmp expected actual ||
		return 1
	done
EOT

# The relay runs a change between zkcli's getACL and its first setACL or setACLIf.
test_expect_success 'setAcl undoes no concurrent chmod, and notices a znode that was replaced' - <<\EOT
	echo value >a/raced && echo value >a/recreated &&
	with_lib zk run "$builddir/zkcli" "$server_port" "$TEST_SERVER" <<-\EOF
	import proxy, subprocess
	def race(path, change):
	    def requests(client):
	        changes = [change]
	        for frame in proxy.frames(client):
	            if proxy.opcode_of(frame) in (7, 10020) and changes:
	                subprocess.check_call(changes.pop(), shell=True)
	            yield frame
	    listener = proxy.listen()
	    cli = subprocess.Popen([args[0], "-q", "-server", "%s:%d" % listener.getsockname(),
	                            "setAcl", path, "ip:127.0.0.1:cdrwa"])
	    proxy.forward(listener.accept()[0], int(args[1]), requests)
	    return cli.wait()
	assert race("/raced", "chmod 600 a/raced") == 0
	acl = zk.get_acls("/raced")[0]
	assert acl[0].id.scheme == "ip" and "mode=0600" in acl[1].id.id, acl
	assert race("/recreated", "rm a/recreated && mkdir -m 700 a/recreated") == (args[2] == "apache")
	assert args[2] == "apache" or "type=d" in zk.get_acls("/recreated")[0][1].id.id
	EOF
EOT

test_done
