#!/bin/sh
test_description='a rename leaves a tree to the copy of mv only if that copy loses nothing'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/kinds.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR

umask 022

set_acl () {
	setfattr -n user.zk.acl -v "$@"
}

is_left_to_copy () {
	test_fails_with 'cross-device' rename "$@"
}

# is_refused TEXT: mv of the tree fails with that, and has copied nothing.
is_refused () {
	sync m && test_fails_with "$1" mv m/tree m/moved && ! zk exists /moved
}

test_expect_success 'a tree of 3,000 znodes, in which files have come and gone' - <<\EOT
	echo digest:owner:word >login && chmod 600 login &&
	start_server server $KEEPING && mount_zkfs m "authfile=$PWD/login" &&
	zk run <<-\EOF &&
	paths = ["/tree", "/tree/z", "/tree/z/z", "/tree/z/z/z", "/tree/z/z/gone"]
	paths += [f"/tree/{i}" for i in range(300)]
	paths += [f"/tree/{i}/{j}" for i in range(300) for j in range(9)]
	for result in [zk.create_async(path, None) for path in paths]:
	    result.get()
	zk.create("/tree/z/z/backup-1700000000")
	zk.delete("/tree/z/z/gone")
	EOF
	deep=m/tree/z/z/z && sync m && is_left_to_copy m/tree m/moved
EOT

test_expect_success 'a file that few may read stops it, and the log names that file' - <<\EOT
	echo secret >$deep/key && set_acl auth::cdrwa $deep/key &&
	mount_for_now cold "authfile=$PWD/login" &&
	test_fails_with 'Permission denied' rename cold/tree cold/moved &&
	is_refused 'Permission denied' && test_grep 'copy of /tree/z/z/z/key would' m.log
EOT

test_expect_success 'so it does on the way into a mode directory' - <<\EOT
	test_fails_with 'Permission denied' mv m/tree/z m/.container/moved && ! zk exists /moved
EOT

test_expect_success 'so does a file that few may write' - <<\EOT
	set_acl world:anyone:r,auth::cdrwa $deep/key && is_refused 'Permission denied'
EOT

test_expect_success 'the ACL that the copies inherit is read again' - <<\EOT
	mkdir m/safe && set_acl auth::cdrwa m/safe && is_left_to_copy m/tree m/safe/tree &&
	"$builddir/zkcli" -q -server "$server_addr" -authfile login setAcl /safe world:anyone:cdrwa &&
	test_fails_with 'Permission denied' rename m/tree m/safe/tree &&
	rm $deep/key
EOT

test_expect_success 'a TTL, a container and an ephemeral stop it' - <<\EOT
	echo x >$deep/.ttl=600/timed && is_refused 'not permitted' && rm $deep/timed &&
	mkdir $deep/.container/c && is_refused 'not permitted' && rmdir $deep/c &&
	echo x >$deep/.ephemeral/e && is_refused 'not permitted' && rm $deep/e
EOT

test_expect_success 'with the option ephemeral, only the ephemerals of other sessions do' - <<\EOT
	mount_for_now brief ephemeral &&
	echo x >brief/tree/own && is_left_to_copy brief/tree brief/moved && rm brief/tree/own &&
	echo x >$deep/.ephemeral/e && sync brief &&
	test_fails_with 'not permitted' rename brief/tree brief/moved && rm $deep/e
EOT

test_expect_success 'a lock stops it' - <<\EOT
	touch $deep/lock && test_fails_with busy flock $deep/lock mv m/tree m/moved
EOT

test_expect_success 'a queue stops it, unless the copy has the same counter' - <<\EOT
	queue /tree/z/z/z/q 3 3 && sync m && is_left_to_copy m/tree m/moved &&
	rm $deep/q/job-0000000000 && is_refused 'not permitted' && rm -r $deep/q
EOT

test_expect_success 'a file that fits into no multi keeps its TTL' - <<\EOT
	long=$(printf %0250d 0) &&
	head -c 1048250 /dev/zero | tee m/plain >m/.ttl=600/timed &&
	is_left_to_copy m/plain m/$long && test_fails_with 'not permitted' mv m/timed m/$long
EOT

test_expect_success 'a file that only just fits is not copied for the sake of its counter' - <<\EOT
	queue /plain 3 0 && sync m && rename m/plain m/$(printf %060d 0)
EOT

test_expect_success 'a copy does not get the wider ACL of its target' - <<\EOT
	set_acl auth::cdrwa m/safe && mkdir m/safe/from m/safe/to &&
	echo secret >m/safe/from/.data && is_left_to_copy m/safe/from/.data m/safe/to/.data &&
	set_acl world:anyone:cdrwa m/safe/to &&
	test_fails_with 'Permission denied' mv m/safe/from/.data m/safe/to/.data
EOT

test_expect_success 'two masked digests of one name do not count as the same' - <<\EOT
	mkdir m/safe/masked && echo secret >m/safe/masked/key &&
	set_acl auth::cdrw m/safe/masked/key && set_acl auth::cdrw m/safe/masked &&
	test_fails_with 'Permission denied' rename m/safe/masked/key m/safe/masked/moved
EOT

test_expect_success 'the value of a directory moves, whatever is below it' - <<\EOT
	mkdir m/.container/box && echo value >m/box/.data && echo x >m/box/.ttl=600/timed &&
	mv m/box/.data m/value && test_equal value "$(cat m/value)"
EOT

test_expect_success 'an ordinary tree that is too large is copied' - <<\EOT
	mkdir m/large && for i in 1 2 3 4; do head -c 400000 /dev/zero >m/large/$i || return 1; done &&
	rm m/large/1 && is_left_to_copy m/large m/copied && mv m/large m/copied &&
	test_equal '2 3 4' "$(names_below /copied)" && ! zk exists /large
EOT

test_done
