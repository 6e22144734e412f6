#!/bin/sh
test_description='with the option link=copy, link(2) makes an exclusive copy'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/trips.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,ROOT

prereq_SSHD () { needs_program /usr/sbin/sshd && needs_program ssh; }
prereq_SSH_KEYGEN () { needs_program ssh-keygen; }
prereq_PID_NAMESPACE () { unshare -p -f true; }
prereq_DPKG () { needs_program dpkg-deb; }

test_expect_success 'without the option, link fails, and the first refusal names the option' '
	chmod a+x . && start_server server enforceQuota=true extendedTypesEnabled=true \
		znode.container.checkIntervalMs=100 &&
	mount_zkfs a link=copy && mount_zkfs b link=copy &&
	mount_zkfs plain link=copy && mount_zkfs off &&
	echo value >off/f &&
	test_fails_with "not permitted" ln off/f off/g &&
	test_fails_with "not permitted" ln off/f off/h &&
	test_equal 1 "$(grep -c link=copy off.log)" && ! zk exists /g
'

for m in a plain
do
	test_expect_success "$m: the new name has the value, and is another file" - <<\EOT
	mkdir $m/$m && d=$m/$m && echo one >$d/f && : >$d/empty &&
	ln $d/f $d/g && ln $d/empty $d/nothing && test -f $d/nothing &&
	test_equal one "$(zk get /$m/g)" &&
	test_equal '1 1' "$(echo $(stat -c %h $d/f $d/g))" && ! test $d/f -ef $d/g &&
	echo two >$d/f && test_equal one "$(cat $d/g)" &&
	test_fails_with 'File exists' ln $d/f $d/g && test_equal one "$(zk get /$m/g)"
EOT

	test_expect_success "$m: the copy has the caller's uncommitted writes, and nobody else's" - <<\EOT
	zk run $m/$m <<-\EOF
	import os, subprocess, sys
	os.chdir(args[0])
	for name in "unborn", "f":
	    with open(name, "wb", 0) as file:
	        file.write(b"draft")
	        os.link(name, name + ".copy")
	        file.write(b" and more")
	    assert open(name + ".copy").read() == "draft"
	program = "file = open('f', 'wb', 0); file.write(b'half'); print(flush=True); input()"
	writer = subprocess.Popen([sys.executable, "-c", program],
	                          stdin=subprocess.PIPE, stdout=subprocess.PIPE)
	writer.stdout.readline()
	os.link("f", "backup")
	assert open("backup").read() == open("f").read() == "draft and more"
	writer.communicate(b"\n")
	EOF
EOT
done

test_expect_success PID_NAMESPACE 'the copy has the uncommitted writes of a hidden caller' - <<\EOT
	mkdir blind && test_when_finished 'umount_zkfs blind' &&
	{ TEST_MOUNT=$TEST_WORK/blind unshare -p -f "$builddir/zkfs" -f -o link=copy \
		"$server_addr" "$TEST_WORK/blind" 2>blind.log & } &&
	wait_for 60 'test -e blind/.zkfs/status' &&
	zk run <<-\EOF
	import os
	with open("blind/mail", "xb", 0) as file:
	    file.write(b"draft")
	    os.link("blind/mail", "blind/delivered")
	assert zk.get("/delivered")[0] == b"draft"
	EOF
EOT

test_expect_success 'of two mounts that link to one name, exactly one succeeds' - <<\EOT
	echo a >a/of-a && echo b >b/of-b &&
	zk run <<-\EOF
	import os
	from concurrent.futures import ThreadPoolExecutor
	def link(mount):
	    try:
	        os.link(f"{mount}/of-{mount}", f"{mount}/race-{i}")
	        return mount + "\n"
	    except FileExistsError:
	        return ""
	for i in range(100):
	    winners = "".join(ThreadPoolExecutor().map(link, "ab"))
	    assert zk.get(f"/race-{i}")[0].decode() == winners, (i, winners)
	EOF
EOT

test_expect_success 'the copy has the value that the source has at its transaction' - <<\EOT
	zk create /hot 0 && sync a &&
	zk run <<-\EOF
	import os
	from concurrent.futures import ThreadPoolExecutor
	linker, zxids = ThreadPoolExecutor(1), [0]
	for i in range(1, 301):
	    link = linker.submit(os.link, "a/hot", f"a/hot-{i}")
	    for _ in range(i % 5):
	        zxids.append(zk.set("/hot", b"%d" % len(zxids)).mzxid)
	    link.result()
	for i in range(1, 301):
	    value, stat = zk.get(f"/hot-{i}")
	    assert zxids[int(value)] == max(zxid for zxid in zxids if zxid < stat.czxid), i
	EOF
EOT

test_expect_success 'the copy has the mode, owner and time of the source, also that of a symbolic link' '
	echo key >a/key && chown 1234:4000 a/key && chmod 640 a/key && touch -d @1000000 a/key &&
	ln a/key a/key2 && both_show "640 1234:4000 1000000" "%a %u:%g %Y" key2 &&
	sync plain && ln plain/key plain/key3 && sync a && both_show "640 1234:4000" "%a %u:%g" key3 &&
	ln -s key a/symbolic && ln -P a/symbolic a/symbolic2 &&
	both_show "symbolic link" %F symbolic2 && test_equal key "$(readlink a/symbolic2)"
'

test_expect_success XATTR 'the copy has the newest ACL of the source; a hidden one is refused' - <<\EOT
	mount_for_now own link=copy,auth=digest:me:mine &&
	echo secret >own/secret && cat own/secret &&
	zk run <<-\EOF &&
	from kazoo.security import make_acl, make_digest_acl
	mine = make_digest_acl("me", "mine", all=True)
	zk.set_acls("/secret", [mine])
	zk.create("/masked", b"x", [mine, make_acl("world", "anyone", read=True)])
	EOF
	ln own/secret own/secret2 && test_equal secret "$(cat own/secret2)" &&
	test_equal "$(zk_field acl own/secret)" "$(zk_field acl own/secret2)" &&
	sync plain && test_fails_with denied cat plain/secret2 &&
	test_fails_with denied ln plain/secret plain/stolen &&
	test_fails_with denied ln plain/masked plain/stolen && ! zk exists /stolen
EOT

test_expect_success 'users whom a directory above the source keeps out cannot read the copy' '
	mkdir -m 700 a/private a/private2 && mkdir a/private/sub && echo x >a/private/sub/f &&
	ln a/private/sub/f a/out && both_show 600 %a out && test_fails_with denied other cat b/out &&
	sync plain && ln plain/private/sub/f plain/out2 && sync a && both_show 600 %a out2 &&
	ln a/private/sub/f a/private/in && both_show 644 %a private/in &&
	ln a/private/sub/f a/private2/in && both_show 644 %a private2/in &&
	chgrp 4000 a/private a/private/sub/f && chmod 750 a/private &&
	ln a/private/sub/f a/group && both_show 640 %a group && other cat b/group &&
	chown 1234:1234 a/private/sub/f && test_fails_with denied ln a/private/sub/f a/refused &&
	ln -s target a/private/link && test_fails_with denied ln -P a/private/link a/refused
'

for options in rw noinotify
do
	test_expect_success "$options: so does a directory that another mount has just closed or opened" - <<\EOT
	mount_for_now late link=copy,$options && test_when_finished 'rm -r a/closing a/opening' &&
	mkdir -p a/closing/sub && mkdir -m 700 a/opening a/opening/sub && chmod 755 a/opening/sub && sync late &&
	(
		cd late/opening/sub && exec 5<. && cd ../../closing/sub &&
		chmod 700 "$TEST_WORK/a/closing" && chmod 755 "$TEST_WORK/a/opening" &&
		echo secret >"$TEST_WORK/a/closing/sub/f" &&
		wait_for 10 'test -e f' && ln f /proc/self/fd/5/copy
	) &&
	sync a && both_show 600 %a opening/sub/copy
EOT
done

test_expect_success 'links between directories do not disturb each other' - <<\EOT
	zk run <<-\EOF
	import os
	from concurrent.futures import ThreadPoolExecutor
	def link_often(number):
	    top = f"a/parallel/{number % 2}/{number}"
	    os.makedirs(top + "/to")
	    open(top + "/f", "w").close()
	    for i in range(100):
	        os.link(top + "/f", f"{top}/to/{i}")
	os.makedirs("a/parallel/0"), os.mkdir("a/parallel/1")
	list(ThreadPoolExecutor(8).map(link_often, range(8)))
	EOF
EOT

test_expect_success 'a source that only the ACL of a directory hides is not copied out of it' - <<\EOT
	mount_for_now own link=copy,auth=digest:me:mine &&
	zk run <<-\EOF &&
	from kazoo.security import make_digest_acl
	mine = [make_digest_acl("me", "mine", all=True)]
	zk.add_auth("digest", "me:mine")
	for directory in "/vault", "/vault2":
	    zk.create(directory, None, mine)
	    zk.create(directory + "/sub/open", b"secret", makepath=True)
	zk.create("/vault/closed", b"secret", mine)
	EOF
	sync own && test_fails_with denied ln own/vault/sub/open own/leaked && ! zk exists /leaked &&
	ln own/vault/sub/open own/vault/inside && ln own/vault/sub/open own/vault2/sub/beside &&
	ln own/vault/closed own/still-closed
EOT

test_expect_success "a copy of the mount's ephemeral is ephemeral; another session's is refused" '
	echo x >a/.ephemeral/mine && ln a/mine a/mine2 &&
	test_equal "$(zk stat /mine ephemeralOwner)" "$(zk stat /mine2 ephemeralOwner)" &&
	sync b && test_fails_with "not permitted" ln b/mine b/theirs &&
	mount_for_now passing link=copy,ephemeral && ln passing/f passing/brief &&
	test 0 != "$(zk stat /brief ephemeralOwner)"
'

test_expect_success 'directories and special names are refused' '
	echo data >a/a/.data &&
	for source in a a/.data .zkfs/status
	do
		test_fails_with "not permitted" link a/$source a/refused || return 1
	done &&
	for target in plain/.data .zkfs/new .ephemeral/new .sequential/new
	do
		test_fails_with "not permitted" link a/f a/$target || return 1
	done &&
	mount_for_now readonly link=copy,ro && test_fails_with Read-only link readonly/f readonly/new
'

test_expect_success 'a source or a directory that another client has removed gives ENOENT' '
	echo x >a/vanishing && mkdir a/nowhere && hold_notifier a &&
	zk delete /vanishing && zk delete /nowhere &&
	test_fails_with "No such file" link a/vanishing a/refused &&
	test_fails_with "No such file" link a/f a/nowhere/new
'

test_expect_success 'a copy that does not fit into a request fails with EFBIG' '
	mount_for_now small link=copy,jute.maxbuffer=4096 &&
	head -c 3900 /dev/zero >small/large && ln small/large small/large2 &&
	test_fails_with "too large" ln small/large "small/$(printf %0200d 0)"
'

test_expect_success 'a copy counts towards a quota' '
	mkdir a/limited && "$builddir/zkcli" -server "$server_addr" setquota -N 2 /limited &&
	ln a/f a/limited/one && test_fails_with "uota exceeded" ln a/f a/limited/two
'

test_expect_success 'a link costs three round trips' '
	mount_counted counted link=copy && ls -l counted/a &&
	at_most_trips 3 counted link counted/a/g counted/a/counted
'

for watch in tree nodes
do
	test_expect_success INOTIFYWAIT "watch=$watch: each mount reports the new name once" - <<\EOT
	mount_for_now own link=copy,watch=$watch &&
	mkdir own/$watch && echo x >own/$watch/f && sync b &&
	watch here -e create,delete own/$watch && watch there -e create,delete b/$watch &&
	ln own/$watch/f own/$watch/g &&
	after_a_marker here own/$watch && test_equal "CREATE own/$watch/g" "$(cat here.before)" &&
	after_a_marker there b/$watch && test_equal "CREATE b/$watch/g" "$(grep -v marker there)"
EOT
done

test_expect_success 'tar -x and cp -a make copies of hard links' '
	mkdir -p tree/sub && echo text >tree/sub/one && ln tree/sub/one tree/two &&
	ln tree/two tree/sub/three && tar -cf tree.tar tree &&
	mkdir a/tar && tar -C a/tar -xf tree.tar && cp -a tree a/copied &&
	diff -r tree a/tar/tree && tar -C plain/plain -xf tree.tar && diff -r tree plain/plain/tree &&
	describe tree >expected && describe a/copied >actual && test_cmp expected actual
'

test_expect_success SSH_KEYGEN 'ssh-keygen -R removes a host, and keeps a backup' '
	ssh-keygen -q -N "" -t ed25519 -f first && ssh-keygen -q -N "" -t ecdsa -f second &&
	for host in one two; do echo "$host $(cat first.pub)"; done >a/hosts &&
	ssh-keygen -R one -f a/hosts &&
	! grep ^one a/hosts && test_grep ^two a/hosts && test_grep ^one a/hosts.old
'

# The client runs the server as its proxy command, in a mount namespace with its own /run.
test_expect_success SSHD,MOUNT_NAMESPACE "ssh learns a host's second key" - <<\EOT
	ssh-keygen -q -N '' -t ed25519 -f user &&
	cat >sshd_config <<-EOF &&
	HostKey $PWD/first
	HostKey $PWD/second
	AuthorizedKeysFile $PWD/user.pub
	StrictModes no
	EOF
	echo "host $(cat first.pub)" >a/known_hosts &&
	timeout 60 unshare -m sh -c 'mount -t tmpfs none /run && mkdir /run/sshd && exec "$@"' - \
		ssh -F none -i user -o BatchMode=yes -o UpdateHostKeys=yes \
		-o "UserKnownHostsFile=$PWD/a/known_hosts" -o GlobalKnownHostsFile=none \
		-o "ProxyCommand=/usr/sbin/sshd -i -f $PWD/sshd_config" host true </dev/null &&
	test_grep ecdsa a/known_hosts && ! grep ecdsa a/known_hosts.old
EOT

test_expect_success DPKG 'dpkg upgrades a package, and keeps the edited conffile, without the option' - <<\EOT
	mkdir -p package/DEBIAN package/etc/app root/etc root/var/lib/dpkg off/app &&
	ln -s "$PWD/off/app" root/etc/app && echo /etc/app/conf >package/DEBIAN/conffiles &&
	for version in 1 2
	do
		printf '%s\n' 'Package: app' "Version: $version" 'Architecture: all' \
			'Maintainer: none' 'Description: none' >package/DEBIAN/control &&
		echo $version | tee package/etc/app/conf >package/etc/app/other &&
		dpkg-deb -b package app.deb &&
		dpkg --root="$PWD/root" --log=/dev/null --force-confnew -i app.deb &&
		test_equal $version$version "$(cat off/app/conf)$(cat off/app/other)" &&
		echo edited >off/app/conf || return 1
	done &&
	test_equal edited "$(cat off/app/conf.dpkg-old)"
EOT

test "$TEST_SERVER" = zkfsd || test_done

test_expect_success 'the past is neither a source nor a target' '
	test_fails_with "not permitted" link a/.zkfs/at/0s/f a/refused &&
	test_fails_with Read-only link a/f a/.zkfs/at/0s/new
'

test_expect_success 'a copy has the TTL of its source' '
	echo x >a/.ttl=5/expiring && ln a/expiring a/also-expiring &&
	wait_for 60 "! zk exists /expiring && ! zk exists /also-expiring"
'

test_done
