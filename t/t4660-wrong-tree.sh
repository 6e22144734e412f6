#!/bin/sh
test_description='a member with a wrong tree is outvoted or reported, and its tree does not spread'
: "${TEST_TIMEOUT:=600}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/takeover.sh"
test_with_recent_apache
test_skip_file_without KAZOO

contradicted=digest=100000009,1

# start_over LINE...: the members are down and empty, and have these lines too.
start_over () {
	for n in $members
	do
		{ ! test -e "$n/pid" || kill_member "$n"; } &&
		rm -rf "$n/data" "$n/log" && mkdir "$n/data" && echo "$n" >"$n/data/myid" &&
		printf '%s\n' "$@" | cat "$n/first.cfg" - >"$n/zoo.cfg" || return 1
	done
}

# has_data N ARGUMENT...: the member's first start takes over a snapshot with these znodes.
has_data () {
	data=$1/data
	shift
	apache_data snapshot "$data" 100000009 "$@" &&
	apache_data log "$data" 10000000a=/last &&
	printf 1 >"$data/version-2/currentEpoch" &&
	printf 1 >"$data/version-2/acceptedEpoch"
}

# compare N...: zkcli compare writes to out.
compare () {
	"$zkcli" -q -server "$(address_of "$@" | paste -sd , -)" compare >out ||
	{ status=$? && cat out && return $status; }
}

# all_are_right: every member has /lost, and is in sync.
all_are_right () {
	wait_for 60 "compare $(echo "$members" | xargs) && status_at 1 && test \$status = 0" &&
	as_super 1 stat /lost &&
	test -z "$(find . -name tree-is-wrong)"
}

# replaced: the members that keep a replaced tree.
replaced () {
	find . -name replaced-tree | cut -d / -f 2 | sort | xargs
}

test_expect_success 'two members that differ keep serving, and neither is in sync' '
	make_watched 3 &&
	for n in 1 2 3; do cp $n/zoo.cfg $n/first.cfg || return 1; done &&
	has_data 1 /a /lost && has_data 2 /a /lost && has_data 3 /a /extra &&
	start_member zkfsd 2 3 &&
	test "$(leader)" = 3 &&
	all_say "2 3" degraded 0 unreachable diverged diverged &&
	status_at 2 && says "zkcli compare" &&
	as_super 2 create /written &&
	test_status 1 as_super 3 handover 2 &&
	test -z "$(replaced)"
'

test_expect_success 'compare names what each one lacks' '
	test_status 1 compare 2 3 &&
	test_grep "^/lost: missing on $(address_of 3)$" out &&
	test_grep "^/extra: missing on $(address_of 2)$" out &&
	test_grep "^Znodes on 2 servers: 4 equal, 2 different, 0 not compared$" out
'

test_expect_success 'the third member outvotes the leader, which replaces its tree' '
	launch_member zkfsd 1 &&
	all_are_right &&
	as_super 3 stat /written &&
	test "$(replaced)" = 3 &&
	test_grep "a quorum agrees on another tree" 3/log
'

test_expect_success 'status and erase name the replaced tree' '
	wait_for 30 "status_at 1 && says replaced-tree" &&
	as_super 1 erase /extra 2>err &&
	test_grep "Server 3 .*replaced-tree" err
'

test_expect_success 'the history does not show the repair as a change' '
	! grep "leaves a gap" 3/log &&
	test_status 1 as_super 3 get --at 0x10000000a /extra
'

test_expect_success 'the replaced tree can be inspected, and removed' '
	write_zoo_cfg scratch &&
	"$builddir/zkfsd" --restore 3/data/replaced-tree scratch/zoo.cfg &&
	start_member zkfsd scratch &&
	as_super scratch stat /extra &&
	as_super scratch stat /written &&
	stop_member scratch &&
	rm -r 3/data/replaced-tree &&
	wait_for 30 "status_at 1 && test \$status = 0 && ! says replaced-tree"
'

test_expect_success 'compare finds no difference while clients write' '
	start_load 2 &&
	{ compare 1 2 3 || :; } &&
	end_load &&
	test_grep " 0 different" out
'

test_expect_success 'compare fails if it cannot read a znode or reach a server' '
	as_super 1 create /private x world:anyone:a &&
	test_status 1 compare 1 2 3 &&
	test_grep "^/private: not compared: no permission" out &&
	as_super 1 delete /private &&
	stop_member 3 &&
	wait_for 30 "compare 1 2" &&
	test_status 1 compare 1 2 3 &&
	test_status 1 compare 1
'

test_expect_success 'a disputed leader sends no snapshot until the operator decides' '
	start_over &&
	has_data 2 /a /lost && has_data 3 /a &&
	start_member zkfsd 2 3 &&
	all_say "2 3" degraded 0 unreachable diverged diverged &&
	launch_member zkfsd 1 &&
	wait_for 30 "grep \"learner 1: gets no snapshot\" 3/log" &&
	test -z "$(mode_of 1)" &&
	stop_member 3 &&
	touch 3/data/tree-is-wrong &&
	launch_member zkfsd 3 &&
	all_are_right &&
	test "$(replaced)" = 3
'

test_expect_success 'a disputed tree does not replace that of a member that is far behind' '
	start_over &&
	has_data 2 /a /lost && has_data 3 /a &&
	has_data 1 /a /lost && rm 1/data/version-2/*.1* &&
	apache_data snapshot 1/data 100000001 /a /lost && apache_data log 1/data 100000002=/old &&
	start_member zkfsd 2 3 &&
	all_say "2 3" degraded 0 unreachable diverged diverged &&
	stop_member 2 && stop_member 3 &&
	launch_member zkfsd 1 && launch_member zkfsd 3 &&
	wait_for 30 "grep \"learner 1: gets no snapshot\" 3/log" &&
	! grep "by SNAP" 1/log
'

test_expect_success 'a copy of a disputed tree neither confirms it nor outvotes the other' '
	stop_member 1 &&
	touch 1/data/tree-is-wrong &&
	start_member zkfsd 1 &&
	all_say "1 3" degraded 0 diverged unreachable diverged &&
	stop_member 3 && start_member zkfsd 3 &&
	all_say "1 3" degraded 0 diverged unreachable diverged &&
	start_member zkfsd 2 &&
	all_say "1 2 3" degraded 1 diverged diverged diverged &&
	as_super 2 stat /lost &&
	stop_member 1 && stop_member 3 &&
	touch 1/data/tree-is-wrong 3/data/tree-is-wrong &&
	start_member zkfsd 1 3 &&
	all_are_right
'

test_expect_success 'a sound voter that has missed an epoch gets it from a marked one' '
	start_over &&
	start_member zkfsd 1 2 3 &&
	as_super 1 create /lost &&
	hand_over 3 &&
	stop_member 1 &&
	as_super 3 handover 2 &&
	wait_for 30 "as_super 2 create /newest" &&
	stop_member 2 && stop_member 3 &&
	touch 2/data/tree-is-wrong 3/data/tree-is-wrong &&
	start_member zkfsd 1 2 3 &&
	all_are_right &&
	as_super 1 stat /newest
'

test_expect_success APACHE 'a marked member does not help a lagging Apache server to lead' '
	start_over &&
	has_data 1 /lost && has_data 2 /lost && has_data 3 /lost &&
	apache_data log 2/data 10000000b=/newest && apache_data log 3/data 10000000b=/newest &&
	start_member zkfsd 2 3 &&
	stop_member 2 && stop_member 3 &&
	touch 3/data/tree-is-wrong &&
	launch_member apache 1 && launch_member zkfsd 3 &&
	wait_for 60 "grep \"learner 1: gets no snapshot\" 3/log" &&
	launch_member zkfsd 2 &&
	wait_for 60 "compare 1 2 3" &&
	as_super 1 stat /newest
'

test_expect_success 'a contradicted and a marked takeover serve nobody, and wait for the sound member' '
	start_over readonlymode.enabled=true &&
	has_data 1 /a /lost && has_data 2 /a && has_data 3 /a $contradicted &&
	touch 2/data/tree-is-wrong &&
	apache_data log 3/data 10000000b=/newest &&
	"$builddir/zkfsd" --check 3/zoo.cfg 2>err &&
	test_grep "will not serve" err &&
	launch_member zkfsd 2 && launch_member zkfsd 3 &&
	wait_for 30 "grep \"learner 2: gets no snapshot\" 3/log" &&
	status_at 3 && says "tree is wrong" &&
	test -z "$(mode_of 2)$(mode_of 3)" &&
	launch_member zkfsd 1 &&
	all_are_right &&
	as_super 1 stat /newest &&
	test "$(replaced)" = "2 3"
'

test_expect_success 'if all takeovers are contradicted, the ensemble still forms' '
	start_over &&
	for n in 1 2 3
	do
		has_data $n /lost $contradicted && launch_member zkfsd $n || return 1
	done &&
	all_are_right &&
	grep "no voter has a tree that is known to be right" ?/log
'

test_expect_success 'a tree that cannot be saved is not replaced' '
	stop_member 1 &&
	rm -r 1/data/replaced-tree &&
	touch 1/data/replaced-tree 1/data/tree-is-wrong &&
	launch_member zkfsd 1 &&
	wait_for 30 "grep \"the wrong tree cannot be saved\" 1/log" &&
	test -z "$(mode_of 1)" &&
	rm 1/data/replaced-tree &&
	all_are_right
'

test_expect_success 'an observer of an observer master is outvoted, also without digests in transactions' '
	free_port &&
	start_over digest.enabled=false observerMasterPort=$ret_port &&
	sed -i "s/^\(server.3=[^:]*:[0-9]*:[0-9]*\)[^;]*/\1:observer/" ?/zoo.cfg &&
	has_data 1 /a /lost && has_data 2 /a /lost && has_data 3 /a &&
	start_member zkfsd 1 2 &&
	launch_member zkfsd 3 &&
	all_are_right &&
	test_grep "learner 3" "$(a_follower)/log" &&
	test "$(replaced)" = 3
'

test_expect_success APACHE 'under an Apache leader, a wrong member reports itself and keeps its tree' '
	start_over &&
	has_data 1 /a && has_data 2 /a /lost && has_data 3 /a /lost &&
	launch_member apache 3 &&
	start_member zkfsd 2 &&
	let_lead 3 &&
	start_member zkfsd 1 &&
	as_super 3 create /written &&
	wait_for 30 "status_at 1 && says diverged" &&
	test_status 1 "$zkcli" -server "$(address_of 3 2 1 | paste -sd , -)" status >out &&
	says degraded && says diverged &&
	test_status 1 compare 1 2 3 &&
	test_grep "^/lost: missing on $(address_of 1)$" out &&
	test -z "$(replaced)"
'

test_expect_success APACHE 'it remembers that, and saves its tree before a snapshot replaces it' '
	stop_ensemble &&
	echo forceSnapshotSync=true >>3/zoo.cfg &&
	launch_member apache 3 &&
	start_member zkfsd 2 &&
	let_lead 3 &&
	start_member zkfsd 1 &&
	test "$(replaced)" = 1 &&
	compare 1 2 3
'

test_expect_success APACHE 'it takes the tree of the Apache leader when the operator says so' '
	stop_member 1 &&
	rm -r 1/data/replaced-tree &&
	touch 1/data/tree-is-wrong &&
	start_member zkfsd 1 &&
	test "$(replaced)" = 1 &&
	status_at 1 && ! says diverged
'

# write_oddly CHARSET: causes harmless mismatches. No transaction follows the last one.
write_oddly () {
	server_addr=$(address_of 3) &&
	zk run "$1" <<-\END
	import os
	from kazoo.protocol.serialization import Create
	from kazoo.security import OPEN_ACL_UNSAFE
	top = "/" + args[0] + "\u00e9\u4e16"
	zk.create(top + "/child", b"x", makepath=True)
	zk.set(top, b"y")
	result = zk.handler.async_result()
	zk._call(Create(top + "/flagged", b"", OPEN_ACL_UNSAFE, 4), result)
	result.get()
	if args[0] == "ISO-8859-1":
	    multi = zk.transaction()
	    multi.set_data("/", b"x")
	    multi.create("/child")
	    multi.commit()
	os._exit(0)
	END
}

for charset in US-ASCII ISO-8859-1
do
	test_expect_success APACHE "the harmless mismatches of Apache in $charset do not disturb a migration" '
		start_over "4lw.commands.whitelist=*" &&
		SERVER_JVMFLAGS=-Dfile.encoding=$charset &&
		start_member apache 2 3 &&
		start_member zkfsd 1 &&
		write_oddly $charset &&
		wait_for 30 "test \$(zxid_of 1) = \$(zxid_of 3)" &&
		four_letter "$(cat 1/port)" mntr | grep "digest_mismatches_count.[1-9]" &&
		status_at 1 && says "in sync" && ! says diverged && ! says "differs" &&
		stop_ensemble &&
		start_member zkfsd 2 3 &&
		test_grep "the tree matches Apache.s digest" 3/log &&
		start_member zkfsd 1 &&
		wait_for 30 "status_at 1 && test \$status = 0" &&
		test -z "$(replaced)"
	'
done

test_done
