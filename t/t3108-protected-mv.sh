#!/bin/sh
test_description='after a mv, nobody can read the value who could not read the source'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR

# protected FILE [ACL]: writes "secret" to a new file that only the owner's session may read.
protected () {
	: >"$1" &&
	setfattr -n user.zk.acl -v "${2:-auth::cdrwa}" "$1" &&
	echo secret >"$1"
}

acl_of () {
	getfattr --only-values -n user.zk.acl "$1"
}

is_hidden () {
	sync stranger &&
	test_fails_with 'Permission denied' cat "stranger/$1"
}

test_expect_success 'the mounts of an owner and of a stranger' - <<\EOT
	start_server &&
	mount_zkfs owner auth=digest:owner:word &&
	mount_zkfs stranger
EOT

test_expect_success 'the ACL of the source travels to a target that others may read' - <<\EOT
	echo public >owner/key &&
	sync stranger && cat stranger/key &&
	protected owner/new &&
	acl=$(acl_of owner/new) &&
	mv owner/new owner/key &&
	is_hidden key &&
	test_equal "$acl secret" "$(acl_of owner/key) $(cat owner/key)" &&
	! zk exists /new
EOT

test_expect_success 'a target that is protected as well, or better, stays the same znode' - <<\EOT
	czxid=$(getfattr --only-values -n user.zk.czxid owner/key) &&
	protected owner/new &&
	mv owner/new owner/key &&
	echo public >owner/new &&
	mv owner/new owner/key &&
	is_hidden key &&
	test_equal "$czxid public" "$(getfattr --only-values -n user.zk.czxid owner/key) $(cat owner/key)"
EOT

test_expect_success 'a target whose ACL others may change is replaced too' - <<\EOT
	protected owner/loose auth::cdrwa,world:anyone:a &&
	protected owner/new &&
	mv owner/new owner/loose &&
	test_equal "$(acl_of owner/key)" "$(acl_of owner/loose)"
EOT

test_expect_success 'a locked target that would have to be replaced is busy' - <<\EOT
	echo public >owner/locked &&
	protected owner/new &&
	sync stranger &&
	test_fails_with 'busy' flock stranger/locked mv owner/new owner/locked &&
	test_equal 'public secret' "$(zk get /locked) $(cat owner/new)"
EOT

test_expect_success 'where the ACL cannot travel, the mv is refused' - <<\EOT
	mkdir owner/dir owner/big &&
	test_fails_with 'Permission denied' mv owner/new owner/dir/.data &&
	test_fails_with 'Permission denied' mv owner/new owner/.ttl=60/brief &&
	protected owner/masked auth::rw &&
	test_fails_with 'Permission denied' mv owner/masked owner/locked &&
	test_fails_with 'Permission denied' mv owner/masked owner/absent &&
	for i in 1 2 3
	do
		head -c 400000 /dev/zero >owner/big/$i || return 1
	done &&
	mkdir owner/big/deep &&
	mv owner/new owner/big/deep/key &&
	test_fails_with 'Permission denied' mv owner/big owner/copy &&
	zk null /dir &&
	test_equal public "$(zk get /locked)" &&
	! zk exists /brief && ! zk exists /absent && ! zk exists /copy
EOT

test_done
