#!/bin/sh
test_description='erase in an ensemble with Apache'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without APACHE,FUSE

on () {
	server_addr=$(address_of "$1") && cli sync / >/dev/null
}

test_expect_success 'an erase follows a rename, and both zkfsd obey it' '
	SERVER_JVMFLAGS=-Dzookeeper.$super_digest &&
	make_ensemble 3 &&
	echo "$super_digest" | tee -a 1/zoo.cfg >>2/zoo.cfg &&
	launch_member zkfsd 1 && launch_member zkfsd 2 && launch_member apache 3 &&
	serves 1 && serves 2 && serves 3 &&
	on 2 &&
	mount_for_now a &&
	mkdir a/keys && echo hunter2 >a/keys/tmp &&
	at=/zookeeper/at/$(now) &&
	mv a/keys/tmp a/keys/one && rm -r a/keys &&
	as super erase /keys/one &&
	test_fails_with "was erased" cli get "$at/keys/tmp" &&
	on 1 &&
	test_fails_with "was erased" cli get "$at/keys/tmp"
'

test_expect_success 'every member can be walked, although the public directory is gone' '
	for member in 1 2 3
	do
		on $member && cli ls -R / || return 1
	done
'

test_expect_success 'a private name is erased, and no member reveals it' '
	on 1 &&
	as alice create /private x auth::cdrwa && as alice create /private/name hunter2 &&
	at=/zookeeper/at/$(now) &&
	as alice deleteall /private &&
	as super erase /private/name &&
	record=/zookeeper/erased/0000000002 &&
	cli get $record >out && test_equal "" "$(cat out)" &&
	on 2 &&
	test_fails_with "was erased" as super get "$at/private/name" &&
	on 3 &&
	test_fails_with "nsufficient permission" cli get $record
'

test_expect_success "a member's owner erases without a login, whoever leads" '
	on 1 &&
	cli create /owned hunter2 && at=/zookeeper/at/$(now) && cli delete /owned &&
	cli erase /owned &&
	on 2 &&
	test_fails_with "was erased" cli get "$at/owned"
'

test_expect_success 'a member with a new disk says that it lacks renames, and the others supply them' '
	on 1 &&
	mount_for_now a &&
	echo hunter2 >a/first && mv a/first a/second && rm a/second &&
	umount_zkfs a &&
	stop_member 3 && rm -r 3/data/version-2 && serves 1 && serves 2 &&
	stop_member 1 && start_member zkfsd 1 3 &&
	stop_member 3 && start_member zkfsd 3 && wait_for_modes 1 2 3 &&
	stop_member 2 && rm -r 2/data/zkfs-1 && start_member zkfsd 2 &&
	on 2 &&
	as super erase /second >out 2>err &&
	test_grep incomplete err &&
	! grep /first out &&
	server_addr=$(address_of 1),$(address_of 2) &&
	as super erase /second >out &&
	test_grep /first out
'

test_done
