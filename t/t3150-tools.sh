#!/bin/sh
test_description='tools on a mount: tar, cp -a, rsync -a, sed -i, vim, rm -rf lose nothing'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# The whole of /NAME as a text: each path with null or its data.
dump () {
	zk run "$1" <<-\EOF
	def walk(top, path):
	    data, stat = zk.get(path)
	    print(path[len(top):] or "/", data)
	    for name in sorted(zk.get_children(path)):
	        walk(top, path + "/" + name)
	walk(args[0], args[0])
	EOF
}

test_expect_success 'a tree with data on inner nodes, empty and null data, long and odd names' - <<\EOT
	start_server &&
	mount_zkfs m1 &&
	mount_zkfs m2 &&
	zk run <<-\EOF &&
	zk.create("/tree", b"data of the top")
	zk.create("/tree/a", b"data of a")
	zk.create("/tree/a/b", None)
	zk.create("/tree/a/b/c", b"data of c")
	zk.create("/tree/a/b/c/leaf", bytes(range(256)))
	zk.create("/tree/empty", b"")
	zk.create("/tree/null", None)
	zk.create("/tree/ein Name mit ü", b"x")
	zk.create("/tree/100%", b"y")
	zk.create("/tree/large", b"l" * 700000)
	for i in range(40):
	    zk.create("/tree/n%d" % i, b"%d" % i)
	EOF
	dump /tree >expected
EOT

test_expect_success 'tar of a tree, and back through the other mount' - <<\EOT
	tar -C m1/tree -cf tree.tar . &&
	mkdir m1/untarred &&
	tar -C m2/untarred -xf tree.tar &&
	dump /untarred >actual &&
	test_cmp expected actual
EOT

test_expect_success 'tar through a local disk' - <<\EOT
	mkdir local &&
	tar -C local -xf tree.tar &&
	mkdir m1/from-local &&
	tar -C local -cf - . | tar -C m1/from-local -xf - &&
	dump /from-local >actual &&
	test_cmp expected actual
EOT

test_expect_success 'cp -a within the mount, and out and back' - <<\EOT
	cp -a m1/tree m1/copied &&
	dump /copied >actual &&
	test_cmp expected actual &&
	cp -a m1/tree copied-out &&
	cp -a copied-out m2/copied-back &&
	dump /copied-back >actual &&
	test_cmp expected actual
EOT

test_expect_success RSYNC 'rsync -a out and back, and again transfers nothing that is the same' - <<\EOT
	rsync -a m1/tree/ synced/ &&
	rsync -a synced/ m1/rsynced/ &&
	dump /rsynced >actual &&
	test_cmp expected actual &&
	zk set /rsynced/n7 'changed by somebody' &&
	wait_for 5 'test "$(cat m1/rsynced/n7)" = "changed by somebody"' &&
	rsync -a -c synced/ m1/rsynced/ &&
	dump /rsynced >actual &&
	test_cmp expected actual &&
	rsync -a -c --delete --itemize-changes synced/ m1/rsynced/ >items &&
	! grep '^>f' items
EOT

test_expect_success 'diff -r finds the copies the same' - <<\EOT
	diff -r m1/tree m2/copied
EOT

test_expect_success 'sed -i' - <<\EOT
	printf 'one\ntwo\n' >m1/edited &&
	czxid=$(zk stat /edited czxid) &&
	sed -i s/two/three/ m1/edited &&
	test_equal "$(printf 'one\nthree')" "$(zk get /edited)" &&
	test_equal "$czxid" "$(zk stat /edited czxid)" &&
	wait_for 5 'test "$(sed -n 2p m2/edited)" = three' &&
	! ls m1 | grep '^sed'
EOT

test_expect_success VIM 'vim saves, and leaves no file of its own' - <<\EOT
	printf 'one\ntwo\n' >m1/vimmed &&
	zk ls / >before &&
	timeout 60 vim.tiny -u NONE -i NONE -es -c '%s/two/three/' -c wq m1/vimmed &&
	test_equal "$(printf 'one\nthree')" "$(zk get /vimmed)" &&
	zk ls / >after &&
	test_cmp before after
EOT

test_expect_success VIM 'vim with a backup copy, and with a swap file' - <<\EOT
	timeout 60 vim.tiny -u NONE -i NONE -es -c 'set backup backupskip= swapfile' \
		-c '%s/three/four/' -c wq m1/vimmed &&
	test_equal "$(printf 'one\nfour')" "$(zk get /vimmed)" &&
	test_equal "$(printf 'one\nthree')" "$(cat m2/vimmed~)"
EOT

test_expect_success 'install, touch -r, find -newer, wc, sort -o, tee -a' - <<\EOT
	install -m 644 expected m1/installed &&
	cmp expected m2/installed &&
	touch -r m1/vimmed m1/installed &&
	printf 'b\na\n' >m1/sorted &&
	sort -o m1/sorted m1/sorted &&
	test_equal "$(printf 'a\nb')" "$(zk get /sorted)" &&
	echo c | tee -a m1/sorted &&
	test_equal 3 "$(wc -l <m2/sorted)"
EOT

prereq_GIT () { needs_program git; }

test_expect_success GIT 'git: a repository in the mount' - <<\EOT
	git init -q m1/repository &&
	(
		cd m1/repository &&
		git config user.email nobody@example.org &&
		git config user.name nobody &&
		echo content >file &&
		git add file &&
		git commit -q -m first &&
		git fsck
	) &&
	git clone -q "$PWD/m2/repository" cloned &&
	test_equal content "$(cat cloned/file)"
EOT

test_expect_success 'make builds anew what depends on a file or a directory that others have changed' - <<\EOT
	mkdir m1/built m1/built/parts &&
	echo 1 >m1/built/source &&
	printf '%s\n' 'target: source parts' '	cat source >target; ls parts >>target' >m1/built/Makefile &&
	make -C m1/built && make -q -C m1/built &&
	zk set /built/source 2 &&
	wait_for 5 '! make -q -C m1/built' && make -C m1/built && make -q -C m1/built &&
	zk create /built/parts/part x &&
	wait_for 5 '! make -q -C m1/built' && make -C m1/built && make -q -C m1/built &&
	printf '2part\n' >expected &&
	test_cmp expected m1/built/target
EOT

test_expect_success 'python imports a module that somebody else wrote a moment ago' - <<\EOT
	mkdir m1/modules &&
	PYTHONPATH=m1/modules timeout 60 "$PYTHON" - m2/modules <<-\EOF
	import importlib, os, sys, time
	for i in range(20):
	    name = "late%d" % i
	    try:
	        importlib.import_module(name)
	        sys.exit("it isn't there yet")
	    except ImportError:
	        pass
	    with open(os.path.join(sys.argv[1], name + ".py"), "w") as module:
	        module.write("value = %d" % i)
	    end = time.monotonic() + 5
	    while not os.path.exists("m1/modules/%s.py" % name) and time.monotonic() < end:
	        time.sleep(0.001)
	    assert importlib.import_module(name).value == i
	EOF
EOT

# rewrite MOUNT: 4 processes write the 20 files of busy anew, in pieces, until stop is there. A value
# is one letter, repeated.
rewrite () {
	for writer in 1 2 3 4
	do
		timeout 60 "$PYTHON" - "$1/busy" "$writer" <<-\EOF &
		import os, random, string, sys
		prng = random.Random(int(sys.argv[2]))
		while not os.path.exists("stop"):
		    letter = prng.choice(string.ascii_lowercase)
		    with open("%s/f%d" % (sys.argv[1], prng.randrange(20)), "w") as file:
		        for i in range(prng.randrange(1, 20)):
		            file.write(letter * 3000)
		            file.flush()
		EOF
	done
}

# are_whole DIR: each of the 20 files has one letter alone.
are_whole () {
	"$PYTHON" - "$1" <<-\EOF
	import sys
	for i in range(20):
	    value = open("%s/f%d" % (sys.argv[1], i)).read()
	    assert len(set(value)) == 1, (sys.argv[1], i, len(value), value[:10], value[-10:])
	EOF
}

test_expect_success 'tar, rsync and 20 readers of files that 4 processes rewrite: whole values, no warnings' - <<\EOT
	mkdir m1/busy &&
	for i in $(seq 0 19); do echo | tr '\n' a >m1/busy/f$i || return 1; done &&
	wait_for 5 'test -s m2/busy/f19' &&
	test_when_finished "touch stop" &&
	rewrite m1 &&
	for i in $(seq 10)
	do
		for mount in m1 m2
		do
			rm -rf copy && mkdir copy copy/tar &&
			tar -cf copy.tar -C $mount/busy . 2>warnings &&
			tar -xf copy.tar -C copy/tar && are_whole copy/tar &&
			rsync -a $mount/busy/ copy/rsync 2>>warnings && are_whole copy/rsync &&
			test_equal "" "$(cat warnings)" || return 1
		done
	done &&
	timeout 100 "$PYTHON" - <<-\EOF
	import multiprocessing, time
	multiprocessing.set_start_method("fork")
	def reads(number):
	    end = time.monotonic() + 3
	    while time.monotonic() < end:
	        for mount in "m1", "m2":
	            value = open("%s/busy/f%d" % (mount, number)).read()
	            assert len(set(value)) == 1 and len(value) in (1, *range(3000, 60000, 3000)), value[:10]
	with multiprocessing.Pool(20) as pool:
	    pool.map(reads, range(20))
	EOF
EOT

test_expect_success BORG 'borg saves what has changed, though size and second are the same' - <<\EOT
	export BORG_BASE_DIR="$PWD/borg" BORG_UNKNOWN_UNENCRYPTED_REPO_ACCESS_IS_OK=yes &&
	mkdir m1/saved && echo one >m1/saved/f &&
	borg init -e none repo &&
	borg create repo::1 m1/saved &&
	zk set /saved/f 'two
' &&
	wait_for 5 'test "$(cat m1/saved/f)" = two' &&
	borg create repo::2 m1/saved &&
	test_equal two "$(borg extract --stdout repo::2 m1/saved/f)"
EOT

test_expect_success 'rm -rf of trees with data on inner nodes' - <<\EOT
	rm -rf m1/tree m2/copied m1/untarred m1/rsynced &&
	zk ls / >names &&
	! grep -e '^tree$' -e '^copied$' -e '^untarred$' -e '^rsynced$' names
EOT

test_expect_success 'rm -rf while another client adds and removes does end' - <<\EOT
	mkdir m1/contested &&
	{ zk run <<-\EOF & } &&
	import time
	end = time.monotonic() + 3
	i = 0
	while time.monotonic() < end and zk.exists("/contested"):
	    try:
	        zk.create("/contested/%d" % i, b"x")
	        zk.delete("/contested/%d" % max(i - 3, 0))
	    except Exception:
	        pass
	    i += 1
	EOF
	adder=$! &&
	wait_for 10 'test -n "$(ls m1/contested)"' &&
	wait_for 20 'timeout 20 rm -rf m1/contested && ! test -e m1/contested' &&
	wait "$adder"
EOT

test_done
