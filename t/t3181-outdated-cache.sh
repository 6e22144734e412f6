#!/bin/sh
test_description='a change that meets what another machine has just done, before any event reports it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"
. "$srcdir/t/lib/posix.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

# begin [MOUNT]: makes an empty directory, which MOUNT has just listed. It is $far there, and $near
# on the other machine.
begin () {
	dir_count=$((${dir_count-0} + 1)) &&
	far=${1:-$mount}/$dir_count && near=near/$dir_count &&
	mkdir "$far" && sync near && test ! -e "$far/none"
}

# race OTHER OWN: the other machine runs OTHER, and $mount runs OWN before it hears of that.
race () {
	hold_replies "$mount" &&
	eval "$1" &&
	count_trips "$mount" eval "$2" &&
	sync near
}

has () {
	test_equal "$1" "$(cat "$far/$2")" &&
	test_equal "$1" "$(cat "$near/$2")"
}

# hide PATH: creates a znode that only near may read, so that no other mount gets an event.
hide () {
	echo hidden >"private/${1#*/}"
}

# is_found PATH: newer servers refuse the Stat of an unreadable znode, but that is not ENOENT.
is_found () {
	! stat "$1" 2>&1 | grep 'No such file'
}

test_expect_success 'a server and its mounts' - <<\EOT
	start_server server maxSessionTimeout=120000 &&
	mount_zkfs near auth=digest:owner:word &&
	mount_zkfs private auth=digest:owner:word,acl=auth::cdrwa &&
	mount_counted plain &&
	mount_counted nodes watch=nodes &&
	mount_counted trusted auth=digest:owner:word
EOT

for mount in plain nodes
do
	test_expect_success "$mount: a redirection replaces or extends a file just created" - <<-\EOT
		begin && race 'echo theirs >$near/f' '/bin/echo mine >$far/f' &&
		has mine f && test_equal 1 "$(zk_field version $near/f)" &&
		begin && race 'printf theirs, >$near/f' '/bin/echo mine >>$far/f' &&
		has theirs,mine f
	EOT

	test_expect_success "$mount: O_EXCL and mkdir fail for a name just created" - <<-\EOT
		begin && race 'echo theirs >$near/f' '! (set -C && echo mine >$far/f)' &&
		has theirs f &&
		begin && race 'mkdir $near/d' '! mkdir $far/d && test -d $far/d' &&
		begin && race 'mkdir $near/d' 'mkdir -p $far/d/e' && test -d $near/d/e
	EOT

	test_expect_success "$mount: mv meets a file or a directory just created" - <<-\EOT
		begin && echo mine >$far/a && race 'echo theirs >$near/f' 'mv $far/a $far/f' &&
		has mine f && test_equal f "$(ls $near)" &&
		begin && echo mine >$far/a && race 'echo theirs >$near/f' 'mv -n $far/a $far/f || :' &&
		has theirs f && has mine a &&
		begin && echo mine >$far/a && race 'mkdir $near/d' 'mv $far/a $far/d' &&
		has mine d/a
	EOT

	test_expect_success "$mount: mv moves the value that was written last" - <<-\EOT
		begin && echo old >$far/a && sync near &&
		race 'echo new >$near/a' 'mv $far/a $far/b' && has new b
	EOT

	test_expect_success "$mount: mv moves a source that was just replaced, with its ACL" - <<-\EOT
		for target in absent there
		do
			begin && echo >$far/there && echo old >$far/a && sync near &&
			race 'rm $near/a && echo new >$near/a &&
				setfattr -n user.zk.acl -v ip:127.0.0.1:cdrwa $near/a' 'mv $far/a $far/$target' &&
			has new $target && test ! -e $far/a && test ! -e $near/a &&
			test_equal ip:127.0.0.1:cdrwa "$(zk_field acl $near/$target)" || return 1
		done &&
		begin && echo old >$far/a && sync near &&
		race 'rm $near/a && echo new >$near/a' 'mv $far/a $far/.sequential/b' &&
		test_equal new "$(cat $near/*)"
	EOT

	test_expect_success "$mount: such a mv keeps the znode of a target that is locked" - <<-\EOT
		begin && echo >$far/b && sync near && czxid=$(zk_field czxid $near/b) &&
		{
			flock 9 && sync $far && cat $far/b && echo old >$far/a && sync near &&
			race 'rm $near/a && echo new >$near/a' 'mv $far/a $far/b'
		} 9<$near/b &&
		has new b && test_equal "$czxid" "$(zk_field czxid $near/b)"
	EOT

	test_expect_success "$mount: mv fails for a source that has just become ephemeral" - <<-\EOT
		begin && echo old >$far/a && sync near &&
		race 'rm $near/a && : >$near/.ephemeral/a' '! mv $far/a $far/b' &&
		test_equal a "$(ls $near)"
	EOT

	test_expect_success "$mount: mv of a new file keeps an ACL that was just set" - <<-\EOT
		begin && echo new >$far/a && sync near &&
		race 'setfattr -n user.zk.acl -v world:anyone:cdra $near/a' 'mv $far/a $far/b' &&
		has new b && test_equal world:anyone:cdra "$(zk_field acl $near/b)" &&
		begin && echo new >$far/a && sync near &&
		race 'setfattr -n user.zk.acl -v auth::cdrwa $near/a' '! mv $far/a $far/b' &&
		test_equal a "$(ls $near)"
	EOT

	test_expect_success "$mount: an unreadable name is found after a sync, a lock or EEXIST" - <<-\EOT
		begin && hide $far/f && sync $far && is_found $far/f &&
		begin && echo >$far/lock && hide $far/f && { flock 9 && is_found $far/f; } 9<$far/lock &&
		begin && hide $far/f && ! mkdir $far/f && is_found $far/f &&
		begin && ! is_found $far/f && hide $far/f && wait_for 30 'is_found $far/f'
	EOT
done

mount=plain

test_expect_success 'a mode that was just set survives the mv of a new file' - <<\EOT
	mount_for_now modes &&
	for target in absent there
	do
		begin && echo old >$far/there && echo new >$far/a && sync modes &&
		race 'chmod 600 modes/$dir_count/a' 'mv $far/a $far/$target' &&
		test_equal 600 "$(stat -c %a $far/$target)" && has new $target || return 1
	done
EOT

test_expect_success 'whatever is created inherits an ACL that was just set' - <<\EOT
	for create in 'echo >$far/f' 'mkdir $far/f' 'ln -s x $far/f' '(set -C && echo >$far/f)' \
		'echo x | tee $far/.sequential/f'
	do
		begin && race 'setfattr -n user.zk.acl -v ip:127.0.0.1:cdrwa $near' "$create" &&
		zk run "/$dir_count/$(ls $near)" <<-\EOF || return 1
		acls, stat = zk.get_acls(args[0])
		assert (acls[0].id.id, stat.aversion) == ("127.0.0.1", 0), (acls, stat)
		EOF
	done
EOT

test_expect_success 'a new file inherits an ACL that was set while it was open' - <<\EOT
	begin &&
	{ echo secret && setfattr -n user.zk.acl -v ip:127.0.0.1:cdrwa $near; } >$far/f &&
	sync near && test_equal ip:127.0.0.1:cdrwa "$(zk_field acl $near/f)" &&
	test_equal 0 "$(zk_field aversion $near/f)"
EOT

test_expect_success 'nothing stays in a directory whose new ACL cannot be inherited' - <<\EOT
	begin && race 'setfattr -n user.zk.acl -v world:anyone:cd,auth::cdrwa $near' '! mkdir $far/d' &&
	sync plain && sync near && test_equal '' "$(ls $near)"
EOT

mount=trusted

test_expect_success 'with credentials, a value never has the earlier ACL of its directory' - <<\EOT
	for create in 'echo secret >$far/f' 'echo secret | tee $far/.sequential/f'
	do
		begin && race 'setfattr -n user.zk.acl -v auth::cdrwa $near' "$create" &&
		test_equal "$(zk_field acl $near)" "$(zk_field acl $near/f*)" &&
		test_equal 0 "$(zk_field aversion $near/f*)" || return 1
	done
EOT

test_expect_success 'the first file in a protected directory is never empty' - <<\EOT
	begin && setfattr -n user.zk.acl -v auth::cdrwa $near && sync $far &&
	/bin/echo value >$far/f && test_equal 0 "$(zk_field version $far/f)" &&
	test_equal 1 "$(zk_field cversion $far)" &&
	setfattr -n user.zk.acl -v auth::drwa $near && sync $far &&
	test_fails_with 'Permission denied' sh -c ": >$far/g"
EOT

mount=plain

test_expect_success 'mv onto the data of the root, which is in no listing' - <<\EOT
	zk create /for-root value && sync plain && mv plain/for-root plain/.data &&
	test_equal value "$(zk get /)"
EOT

test_expect_success 'after a sync, a cached tree shows new ACLs and unreadable names' - <<\EOT
	begin && echo 1 >$far/a && echo 2 >$far/b && grep -r . $far && sync $far && grep -r . $far &&
	hide $far/c && sync $far && stat $far/a && test_equal 'a b c' "$(echo $(ls $far))" &&
	setfattr -n user.zk.acl -v auth::cdrwa $near/b && sync $far && cat $far/a &&
	test_fails_with 'Permission denied' cat $far/b
EOT

test_done
