#!/bin/sh
test_description='a snapshot leaves a gap in the history, and what lies before it stays readable'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without KAZOO

on () {
	server_addr=$(address_of "$@" | paste -sd , -)
}

# backup MEMBER WHEN
backup () {
	rm -rf copy &&
	timeout 60 "$builddir/zkfsd" --backup copy --at "$2" "$1/zoo.cfg"
}

time_now () {
	date -u +%Y-%m-%dT%H:%M:%S.%3NZ
}

# outrun: write more than a leader keeps for a member that is down.
outrun () {
	zk run <<-\END
	for answer in [zk.set_async("/busy", bytes(1000)) for _ in range(600)]:
	    answer.get()
	END
}

# leave MEMBER: it stops, and requests go to another.
leave () {
	on "$1" && cli sync / &&
	stop_member "$1" &&
	serves $(($1 % 3 + 1)) &&
	on $(($1 % 3 + 1)) &&
	wait_for 60 "cli sync /"
}

# come_back MEMBER: it returns by a snapshot, and requests go to it.
come_back () {
	outrun &&
	{ test -n "${apache_leads-}" || wait_for 60 "tree_is_written $(leader)"; } &&
	cli set /busy "" &&
	: >"$1/log" &&
	start_member zkfsd "$1" &&
	wait_for 30 "grep 'the snapshot leaves a gap' $1/log" &&
	on "$1"
}

test_expect_success 'after a rolling restart under load, every member has a deleted subtree' '
	observers=4 &&
	make_ensemble 4 "$super_digest" commitLogCount=10 &&
	start_member zkfsd $members &&
	on 1 &&
	lines "create /app" "create /app/config good" "create /busy" "create /key hunter2" | cli &&
	before=$(now) &&
	cli deleteall /app &&
	for member in $members
	do
		leave $member && come_back $member || return 1
	done &&
	for member in $members
	do
		on $member &&
		test_equal good "$(zk get "/zookeeper/at/$before/app/config")" || return 1
	done &&
	test_fails_with "list all members" cli revert /app "$before" &&
	on $members && cli revert /app "$before" &&
	on 1 && cli sync / && test_equal good "$(cli get /app/config)"
'

test_expect_success 'a backup of a recent time needs a member that cannot have missed a change' '
	leave 4 &&
	cli set /app/config missed &&
	missed=$(cli stat /app/config | sed -n "s/^mZxid = //p") &&
	time=$(time_now) &&
	test_fails_with "may have missed changes" backup 4 "$time" &&
	backup 1 "$time" >said &&
	test $(($(grep -o "0x[0-9a-f]*," said | tr -d ,))) -ge $((missed))
'

test_expect_success 'an erase in the gap reaches the value from before it' '
	cli delete /key &&
	test_fails_with incomplete as super erase -n /key &&
	on 1 2 3 && as super erase /key && on 1 &&
	come_back 4 &&
	wait_for 30 "grep \"are complete in the history files\" 4/log" &&
	! grep -l hunter2 4/data/zkfs-1/history.*
'

test_expect_success 'after a restart, the gap is refused and the time before it is not' '
	stop_member 4 &&
	test_fails_with "a snapshot left a gap" backup 4 "$time" &&
	test_fails_with "a snapshot left a gap" backup 4 "$missed" &&
	backup 4 "$before" &&
	start_member zkfsd 4 &&
	test_fails_with BadArguments zk get "/zookeeper/at/$missed/app/config" &&
	test_equal good "$(zk get "/zookeeper/at/$before/app/config")"
'

test_expect_success 'a gap is no way around an ACL that was set in it' '
	lines "create /private hunter3" "create /jobs" "create /jobs/ids" "create /jobs/a value" | cli &&
	cli create /again hunter4 &&
	moment=$(now) &&
	lines "delete /jobs/ids" "delete /again" "create /again" | cli &&
	leave 4 &&
	lines "setAcl /again auth::cdrwa" "delete /again" | as alice &&
	lines "setAcl /private auth::cdrwa" "delete /private" "delete /jobs/a" \
		"create /jobs/ids" "create -s /jobs/ids/" "deleteall /jobs/ids" | as alice &&
	come_back 4 &&
	test_fails_with "its last ACL is unknown" cli get "/zookeeper/at/$moment/private" &&
	test_fails_with "its last ACL is unknown" cli get "/zookeeper/at/$moment/again" &&
	test_equal hunter3 "$(as super get "/zookeeper/at/$moment/private")"
'

test_expect_success 'a revert takes from other members the values and numbers that a gap hides' '
	other=$(a_follower) && leave "$other" && come_back "$other" &&
	on 4 "$other" &&
	for round in 1 2 3 4 5 6 7 8
	do
		test_equal value "$(cli get "/zookeeper/at/$moment/jobs/a")" &&
		cli revert /jobs "$moment" &&
		lines "sync /" "stat /jobs/ids" "deleteall /jobs" | cli >stat &&
		test_grep "^cversion = [1-9]" stat || return 1
	done
'

test_expect_success 'log fails if a gap or the future hides a part of what was asked for' '
	on 4 &&
	test_fails_with "No server that was asked" as super log -n 1 /private &&
	test_fails_with "has not reached that zxid" cli log --since 0xfffffffffff /private
'

test_expect_success 'two members with the same gap do not vouch for each other' '
	other=$(a_follower) &&
	leave 4 && leave "$other" && come_back "$other" && come_back 4 &&
	on 4 "$other" && test_fails_with "may repeat" cli revert -n /jobs "$moment"
'

test_expect_success APACHE 'the snapshot of an Apache leader leaves a gap too' '
	stop_member 3 &&
	echo forceSnapshotSync=true >>3/zoo.cfg &&
	start_member apache 3 &&
	let_lead 3 && apache_leads=yes &&
	leave 4 &&
	come_back 4 &&
	test_equal good "$(zk get "/zookeeper/at/$before/app/config")"
'

test_done
