#!/bin/sh
test_description='.zkfs/at: the past as a read-only tree, with the attributes of that time and the restrictions of today'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
. "$srcdir/t/lib/trips.sh"
test_skip_file_without FUSE,ROOT,KAZOO

# now [MOUNT]: sets then to the directory that will keep showing what the mount shows now.
now () {
	sync "${1:-a}" &&
	then=${1:-a}/.zkfs/at/$(status_of "${1:-a}" zxid)
}

denied () {
	test_fails_with 'Permission denied' other "$@"
}

test_expect_success 'a deleted tree is there as it was, and cp -a and tar bring it back' - <<\EOT
	chmod a+x . && start_zkfsd server maxSessionTimeout=60000 &&
	mount_zkfs a && mount_zkfs b &&
	make_sample sample && cp -a sample a/tree && describe sample >expected &&
	now && rm -r a/tree &&
	describe $then/tree >actual && test_cmp expected actual &&
	diff -r --no-dereference sample $then/tree &&
	test_equal ran "$($then/tree/etc/relative)" &&
	cp -a $then/tree a/ && describe a/tree >actual && test_cmp expected actual &&
	tar -C $then -cf old.tar tree && tar -C a -df old.tar
EOT

test_expect_success 'old and present files are different files, also with the same size and time' - <<\EOT
	mkdir a/app && echo one >a/app/f && echo same >a/app/g && touch -d 2020-01-01 a/app/f &&
	now && echo two >a/app/f && touch -d 2020-01-01 a/app/f &&
	test ! $then/app/g -ef a/app/g && test ! $then/app -ef a/app &&
	test_status 1 diff -rq $then/app a/app >out && test_equal 1 "$(wc -l <out)" &&
	test_equal "$(stat -c %i $then/app/f)" "$(ls -i $then/app | sed -n 's/ *\([0-9]*\) f$/\1/p')" &&
	cp -a $then/app a/ && test_equal one "$(cat a/app/f)"
EOT

test_expect_success 'nothing in it can be changed' - <<\EOT
	for change in "tee $then/app/f" "tee $then/app/new" "rm -f $then/app/f" "mkdir $then/d" \
		"chmod 600 $then/app/f" "touch $then/app/f" "ln -s f $then/app/l" "flock $then/app/f :" \
		"mv $then/app/f a/moved" "mv a/app/g $then/app/h" "setfattr -n user.zk.acl -v x $then/app/f"
	do
		test_fails_with 'Read-only file system' $change </dev/null || return 1
	done &&
	flock -s $then/app/f true
EOT

test_expect_success 'types, .data, odd names, large values and locks are shown as in the present' - <<\EOT
	mount_zkfs plain &&
	zk run <<-\EOF &&
	zk.create("/odd", b"of the directory")
	for name, value in [("null", None), ("empty", b""), (".data", b"escaped"), ("x" * 300, b"long"),
	                    ("large", b"0123456789" * 50000), ("locked", b"value")]:
	    zk.create("/odd/" + name, value)
	for i in range(400):
	    zk.create_async("/odd/locked/%032x__rlock__" % i, sequence=True)
	zk.sync("/")
	EOF
	now plain &&
	diff -r $then/odd plain/odd &&
	(cd plain/odd && find . -printf '%p %y %s\n' | sort) >expected &&
	(cd $then/odd && find . -printf '%p %y %s\n' | sort) >actual &&
	test_cmp expected actual
EOT

test_expect_success 'a mount with a chroot shows the past of that, and nothing above' - <<\EOT
	mount_for_now inner rw $server_addr/app && now inner &&
	rm inner/g &&
	test_equal 'f g' "$(echo $(ls -A $then))" &&
	test_equal '' "$(ls $then/..)" &&
	test_fails_with 'No such file' ls inner/.zkfs/at/0x1
EOT

test_expect_success 'a link through .zkfs/local stays in the past' - <<\EOT
	mkdir -p "a/nodes/$(uname -n)" && echo old >a/.zkfs/local/f && ln -s .zkfs/local/f a/mine &&
	now && echo new >a/mine &&
	test_equal old "$(cat $then/mine)"
EOT

test_expect_success 'an age keeps its zxid while it is used, and takes another after 5 s without use' - <<\EOT
	"$PYTHON" - <<-\EOF
	import os, time
	def write_and_read(value):
	    with open("a/aging", "w") as file:
	        file.write(value)
	    time.sleep(0.01)  # so that the write is older than the age
	    with open("a/.zkfs/at/1ms/aging") as file:
	        return file.read()
	used = time.monotonic()
	assert write_and_read("first") == "first"
	first = os.open("a/.zkfs/at/1ms", os.O_RDONLY)
	assert write_and_read("second") == "first" or time.monotonic() - used > 5
	open("a/.zkfs/status").close()  # the mount has seen the last close, which is a use
	time.sleep(5.2)  # the age expires
	assert os.stat("aging", dir_fd=first).st_size == len("first")
	assert write_and_read("third") == "third"
	EOF
EOT

test_expect_success 'a moment outside the history, and a name that is none, are clear errors' - <<\EOT
	test_fails_with 'out of range' ls a/.zkfs/at/1d &&
	status_of a history_error | grep 0x && test_grep history a.log &&
	test_fails_with 'out of range' ls a/.zkfs/at/0x7fffffff00000000 &&
	test_fails_with 'out of range' ls a/.zkfs/at/2999-01-01 &&
	test_fails_with 'Invalid argument' ls a/.zkfs/at/yesterday &&
	status_of a history_error | grep 'an age'
EOT

test_expect_success 'the modes of that time apply to other users' - <<\EOT
	echo secret >a/opened && chmod 600 a/opened && now && chmod 644 a/opened &&
	denied cat $then/opened
EOT

for where in a b
do
	test_expect_success "so does a later chmod on mount $where, of the file or of a directory above it" - <<-\EOT
		mkdir -p a/$where/sub && echo secret | tee a/$where/f a/$where/sub/f && now &&
		other cat $then/$where/f $then/$where/sub/f && cat $then/$where/f &&
		sync $where && chmod 600 $where/$where/f && { test $where = a || sync a; } &&
		denied cat $then/$where/f &&
		other cat $then/$where/sub/f &&
		chmod 700 $where/$where && { test $where = a || sync a; } &&
		denied cat $then/$where/sub/f && denied ls $then/$where/sub &&
		cat $then/$where/f $then/$where/sub/f
	EOT
done

test_expect_success 'a delete does not lift that, and a later file adds its mode' - <<\EOT
	echo secret >a/gone && echo public >a/again && now &&
	chmod 600 a/gone && rm a/gone a/again && echo public >a/gone && (umask 077 && : >a/again) &&
	denied cat $then/gone &&
	denied cat $then/again &&
	rm a/again && sync b &&
	denied cat b/${then#a/}/again && cat $then/again
EOT

test_expect_success 'so does that of a file that is renamed over it, or of a new directory' - <<\EOT
	mkdir a/remade && echo secret | tee a/over a/remade/f && now &&
	other cat $then/over $then/remade/f &&
	(umask 077 && echo secret >a/over.new) && mv a/over.new a/over &&
	rm -r a/remade && mkdir -m 700 a/remade &&
	denied cat $then/over && denied cat $then/remade/f && denied ls $then/remade
EOT

test_expect_success 'a later ACL applies to the next open' - <<\EOT
	echo secret >plain/guarded && now plain && cat $then/guarded &&
	zk run <<-\EOF &&
	from kazoo.security import make_digest_acl
	zk.set_acls("/guarded", [make_digest_acl("some", "one", all=True)])
	EOF
	test_fails_with 'Permission denied' cat $then/guarded
EOT

test_expect_success 'a walk reads ahead, in whatever order it goes' - <<\EOT
	zk run <<-\EOF &&
	zk.create("/many")
	for result in [zk.create_async("/many/%d" % i, b"value") for i in range(400)]:
	    result.get()
	EOF
	mount_counted far timeout=60 && now far &&
	at_most_trips 20 far cp -a $then/many copy &&
	test_equal 400 "$(grep -l value copy/* | wc -l)"
EOT

test_expect_success 'an open old file can be read after umount -l, and the mount ends with its close' - <<\EOT
	{ exec 8<$then/many/1; } &&
	umount -l far && cat <&8 && { exec 8<&-; } &&
	wait_for 30 'test -z "$(mount_pids far)"'
EOT

test_done
