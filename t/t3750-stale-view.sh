#!/bin/sh
test_description='.zkfs/stale is a current, read-only view of the tree, with its modes and links'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,ROOT

view=b/.zkfs/stale

test_expect_success 'it shows what the tree shows' - <<\EOT
	start_both auth=digest:bob:secret &&
	make_sample a/sample && seq 100000 >a/sample/large && echo own >a/sample/etc/.data &&
	zk create /sample/.data escaped && zk create "/sample/$(printf %0300d 0)" long &&
	sync b && describe b/sample | cut -d ' ' -f 1-4,6 >expected &&
	describe $view/sample | cut -d ' ' -f 1-4,6 | test_cmp expected - &&
	diff -r --no-dereference b/sample $view/sample &&
	test_equal "$(stat -c %y b/sample/bin/run)" "$(stat -c %y $view/sample/bin/run)" &&
	test_equal ran "$($view/sample/bin/run)" &&
	flock a/sample/large test -f $view/sample/large &&
	ls b/.zkfs | grep -x stale
EOT

test_expect_success 'each finished change is visible at once' - <<\EOT
	mkdir a/d && exec 8<$view/d && test_when_finished 'exec 8<&-' &&
	for n in $(seq 30)
	do
		seq "$n" >a/d/f && test_equal "$(seq "$n")" "$(cat $view/d/f)" &&
		test_equal "$(seq "$n" | wc -c)" "$(stat -c %s $view/d/f)" &&
		test_equal f "$(ls /dev/fd/8/)" &&
		rm a/d/f && test ! -e $view/d/f &&
		mkdir a/d/f && test -d $view/d/f && rmdir a/d/f || return 1
	done
EOT

test_expect_success 'each listing of an open directory is current' - <<\EOT
	mkdir a/listed && "$PYTHON" - $view/listed <<-\END
	import os, sys
	directory = os.open(sys.argv[1], os.O_RDONLY)
	for names in ["1"], ["1", "2"]:
	    os.mkdir("a/listed/" + names[-1])
	    assert sorted(os.listdir(directory)) == names
	END
EOT

test_expect_success 'a descriptor keeps its value, and readers of a busy file get whole values' - <<\EOT
	echo first >a/d/f && exec 8<$view/d/f && test_when_finished 'exec 8<&-' &&
	echo the second >a/d/f && test_equal 'the second' "$(cat $view/d/f)" &&
	test_equal first "$(cat <&8)" &&
	zk run $view/d/f <<-\END
	import concurrent.futures, sys
	def read():
	    for _ in range(100):
	        with open(sys.argv[-1], "rb") as file:
	            value = file.read()
	        assert value and value == value[:1] * (value[0] * 100), value[:20]
	zk.set("/d/f", b"\1" * 100)
	with concurrent.futures.ThreadPoolExecutor() as pool:
	    readers, n = [pool.submit(read) for _ in range(3)], 0
	    while not all(reader.done() for reader in readers):
	        n = n % 200 + 1
	        zk.set("/d/f", bytes([n]) * (n * 100))
	    for reader in readers:
	        reader.result()
	END
EOT

test_expect_success 'nothing in it can be changed' - <<\EOT
	for command in "touch $view/new" "mkdir $view/new" "rm $view/d/f" "rmdir $view/sample/empty" \
		"mv $view/d/f $view/d/g" "mv $view/d/f b/d/g" "mv b/d/f $view/d/g" "chmod 600 $view/d/f" \
		"ln -s f $view/d/l" "truncate -s 0 $view/d/f" "tee -a $view/d/f" "flock $view/d/f true"
	do
		test_fails_with Read-only $command || return 1
	done
EOT

denied () {
	test_fails_with 'Permission denied' "$@"
}

test_expect_success 'modes and owners protect, from the moment of a chmod' - <<\EOT
	mkdir a/p && echo value >a/p/f && echo own >a/p/.data &&
	test_equal 'value own' "$(other cat $view/p/f $view/p/.data | xargs)" &&
	chmod 600 a/p/f && denied other cat $view/p/f &&
	chown 1234 a/p/f && other cat $view/p/f &&
	chown 0:4000 a/p/f && chmod 640 a/p/f && other cat $view/p/f &&
	chmod 711 a/p && other cat $view/p/f && denied other ls $view/p && denied other cat $view/p/.data &&
	chmod 700 a/p && denied other cat $view/p/f && denied other stat $view/p/missing &&
	chmod 700 a && denied other ls $view && chmod 755 a && other ls $view
EOT

test_expect_success 'a directory that is open does not lead into its private successor' - <<\EOT
	mkdir a/q && exec 8<$view/q && test_when_finished 'exec 8<&-' && other ls /dev/fd/8/ &&
	rmdir a/q && mkdir -m 700 a/q && echo secret >a/q/f &&
	! other cat /dev/fd/8/f && ! other ls /dev/fd/8/
EOT

test_expect_success 'ACLs protect, and so does a mode that a setACL has removed' - <<\EOT
	echo secret >a/in-tree && echo secret >a/in-view && chmod 600 a/in-tree a/in-view &&
	sync b && cat b/in-tree $view/in-view &&
	zk run <<-\END &&
	from kazoo.security import OPEN_ACL_UNSAFE, make_acl
	no_attributes = make_acl("digest", "zkfs=1:0")
	zk.add_auth("digest", "bob:secret")
	zk.create("/of-others", b"theirs", acl=[make_acl("ip", "192.0.2.1", all=True)])
	zk.create("/of-bob", b"his", acl=[make_acl("auth", "", all=True)])
	zk.set_acls("/in-tree", [*OPEN_ACL_UNSAFE, no_attributes])
	zk.set_acls("/in-view", [*OPEN_ACL_UNSAFE, no_attributes])
	zk.set("/in-view", b"new secret")
	END
	denied cat $view/of-others &&
	test_equal his "$(cat $view/of-bob)" && denied other cat $view/of-bob &&
	denied other cat $view/in-tree && denied other cat $view/in-view
EOT

# leads_to PATH TARGET: in the view, a link l/sub/link with that target resolves to PATH.
leads_to () {
	ln -sfn "$2" a/l/sub/link && test_equal "$PWD/$1" "$(realpath -e $view/l/sub/link)" &&
	test $view/l/sub/link -ef "$1"
}

test_expect_success 'links resolve inside the view, also absolute ones' - <<\EOT
	mkdir -p a/l/sub "a/nodes/$(uname -n)" && echo value >a/l/f &&
	leads_to $view/l/f ../f && leads_to $view/l/f ../../l/f && leads_to $view ../.. &&
	leads_to $view/l/f "$PWD/b/l/f" && leads_to $view "$PWD/b/" &&
	leads_to $view/l/f "$PWD/$view/l/f" && leads_to $view/l/f ../../.zkfs/stale/l/f &&
	leads_to "$view/nodes/$(uname -n)" ../../.zkfs/local &&
	leads_to "$view/nodes/$(uname -n)" "$PWD/b/.zkfs/local" &&
	leads_to b/.zkfs/status ../../.zkfs/status &&
	ln -s "$PWD/b/l/f" a/top && test_equal l/f "$(readlink $view/top)"
EOT

test_expect_success 'a link leaves the mount only with links=any, and then as in the tree' - <<\EOT
	echo outside >outside && mount_for_now any links=any &&
	for target in "$PWD/outside" ../../../outside
	do
		ln -sfn "$target" a/l/sub/link && denied cat $view/l/sub/link &&
		test_equal outside "$(cat any/.zkfs/stale/l/sub/link)" || return 1
	done &&
	ln -sfn ../../../../l/f a/l/sub/link && denied cat $view/l/sub/link
EOT

test_expect_success 'with a chroot, or through a bind mount, links stay in the view too' - <<\EOT
	mount_for_now inner '' "$server_addr/l" && ln -sfn "$PWD/inner/f" a/l/sub/link &&
	test_equal 'f sub' "$(ls inner/.zkfs/stale | xargs)" &&
	test_equal "$PWD/inner/.zkfs/stale/f" "$(realpath -e inner/.zkfs/stale/sub/link)" &&
	mkdir bound && mount --bind b/l bound && test_when_finished 'umount bound' &&
	leads_to $view/l/f "$PWD/bound/f"
EOT

test_expect_success 'without a server, it fails like the tree, but .zkfs can be listed' - <<\EOT
	mount_for_now c timeout=2 && cat c/.zkfs/stale/l/f &&
	stop_server && wait_for 10 'test "$(status_of c state)" != CONNECTED' &&
	ls -l c/.zkfs &&
	test_fails_with 'timed out' cat c/.zkfs/stale/l/f
EOT

test_done
