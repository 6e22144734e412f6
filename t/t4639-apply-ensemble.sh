#!/bin/sh
test_description='apply, undo and revert --from on members in every role, and beside Apache'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
test_with_recent_apache
test_skip_file_without APACHE

on () {
	server_addr=$(address_of "$@" | paste -s -d ,)
}

# publish TEXT: the directory conf gets that text, and a file of that name in place of the last one.
publish () {
	rm -f conf/* && echo "$1" | tee conf/a "conf/$1" >conf/b && cli apply --delete conf /app >out
}

# works_on N: an apply, its undo, and a copy from another member.
works_on () {
	on "$1" && publish "first$1" && dump /app >first && publish "second$1" &&
	cli undo "$(sed -n "s/^To undo it, run: undo //p" out)" && dump /app >actual && test_cmp first actual &&
	cli create "/copy$1" &&
	(server_addr=$server_addr/copy$1 && cli revert --from "$(address_of 3)" /app) &&
	dump "/copy$1/app" | sed "s,^/copy$1,," >actual && test_cmp first actual
}

test_expect_success 'they work on a leader, a follower and an observer' '
	mkdir conf && observers=4 make_ensemble 4 &&
	launch_member zkfsd 1 && launch_member zkfsd 2 && start_member apache 3 &&
	start_member zkfsd 4 && serves 1 && serves 2 && let_lead 2 &&
	test_equal 4 "$(member_in observer)" && works_on 2 && works_on 1 && works_on 4
'

test_expect_success 'and under an Apache leader' '
	let_lead 3 && on 1 && cli deleteall /copy1 && works_on 1 && same_trees && never_a_mismatch
'

test_expect_success 'an apply is whole or absent when the leader dies, and succeeds only if it is whole' - <<\EOT
	let_lead 2 && on 1 2 4 &&
	{ for i in $(seq 60); do ! publish "v$i" || echo "v$i" >>acknowledged; done & } &&
	writer=$! && wait_for 30 'test -s acknowledged' && kill_member 2 && wait $writer &&
	on 1 && cli apply --check --delete conf /app &&
	cli log -R --json /app | "$PYTHON" -c '
import collections, json, sys
changes = collections.defaultdict(set)
for change in map(json.loads, sys.stdin):
    changes[change["zxid"]].add(change["path"])
published = {path[5:]: paths for paths in reversed(changes.values()) for path in paths}
assert all({"/app/a", "/app/b"} < published[name] for name in open("acknowledged").read().split())'
EOT

test_expect_success 'without a quorum, nothing is changed' '
	dump /app >before && stop_member 3 && wait_for 30 "! cli ls /" &&
	! publish lost && test_status 2 cli apply --check conf /app &&
	start_member zkfsd 2 && serves 1 && dump /app >actual && test_cmp before actual
'

test_done
