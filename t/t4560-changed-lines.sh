#!/bin/sh
test_description='static server lines change in a rolling restart, and there is never a second leader'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"

cli () {
	cli_at=$1
	shift
	timeout 30 "$builddir/zkcli" -q -server "$(address_of "$cli_at")" "$@"
}

# roll "MEMBER..." N...: each of them is started, or restarted, with the lines of these members.
roll () {
	roll_lines=$1
	shift
	for roll_at
	do
		{ ! test -e "$roll_at/pid" || stop_member "$roll_at"; } &&
		configure "$roll_at" $roll_lines &&
		launch_member zkfsd "$roll_at" &&
		wait_for 20 "answers $roll_at ruok imok" || return 1
	done
}

# agree N...: they have one leader, and every write so far.
agree () {
	wait_for_modes "$@" &&
	writes=$((writes + 1)) &&
	wait_for 30 "cli $1 create /$writes || cli $1 get /$writes" &&
	for agree_at
	do
		cli "$agree_at" sync / &&
		cli "$agree_at" stat / >stat &&
		test_grep "numChildren = $((writes + 1))$" stat || return 1
	done
}

# give_up N...: these servers leave for good.
give_up () {
	for give_at
	do
		stop_member "$give_at" && wipe "$give_at" || return 1
	done
}

test_expect_success 'one voter becomes three' '
	make_ensemble 5 standaloneEnabled=false &&
	writes=0 &&
	roll 1 1 &&
	agree 1 &&
	roll "1 2 3" 3 2 1 &&
	agree 1 2 3
'

test_expect_success 'three become five, the new servers first: 3, 4 and 5 elect nobody' '
	roll "1 2 3 4 5" 4 5 &&
	agree 1 2 3 4 5 &&
	stop_member 3 &&
	agree 1 2 &&
	silence "$(cat 1/pid)" && silence "$(cat 2/pid)" &&
	roll "1 2 3 4 5" 3 4 5 &&
	wait_for 30 "says 3 \"waits for a majority of these voters too: 1, 2, 3\"" &&
	test -z "$(mode_of 3)$(mode_of 4)$(mode_of 5)" &&
	kill -s CONT "$(cat 1/pid)" "$(cat 2/pid)" &&
	agree 1 2 3 &&
	roll "1 2 3 4 5" 2 1 &&
	agree 1 2 3 4 5
'

test_expect_success 'once they are five, any three are enough' '
	stop_member 1 && stop_member 2 &&
	roll "1 2 3 4 5" 3 4 5 &&
	agree 3 4 5 &&
	roll "1 2 3 4 5" 1 2 &&
	agree 1 2 3 4 5
'

test_expect_success 'five become three while the other two run: 1 and 2 elect nobody' '
	let_lead 5 &&
	roll "1 2 3" 1 2 &&
	wait_for 30 "says 1 \"voters too: 1, 2, 3, 4, 5\"" &&
	agree 3 4 5 &&
	test -z "$(mode_of 1)$(mode_of 2)" &&
	roll "1 2 3" 3 &&
	give_up 4 5 &&
	agree 1 2 3
'

test_expect_success 'three become five, the old servers first, and three again' '
	roll "1 2 3 4 5" 1 2 3 4 5 &&
	agree 1 2 3 4 5 &&
	give_up 4 5 &&
	roll "1 2 3" 3 2 1 &&
	agree 1 2 3
'

test_expect_success '--recover continues without a majority of the former voters' '
	give_up 2 3 &&
	: >1/log &&
	roll "1 4 5" 1 4 5 &&
	wait_for 30 "says 1 \"voters too: 1, 2, 3.*Recover from a lost quorum\"" &&
	stop_member 1 &&
	zkfsd --recover 1/zoo.cfg &&
	roll "1 4 5" 1 &&
	agree 1 4 5
'

test_expect_success 'the only voter of its lines needs --recover too' '
	give_up 4 5 &&
	: >1/log &&
	roll 1 1 &&
	wait_for 30 "says 1 \"voters too: 1, 4, 5\"" &&
	stop_member 1 &&
	zkfsd --recover 1/zoo.cfg &&
	roll 1 1 &&
	agree 1
'

# begin_again LINE...: five new servers, whose configurations have these lines too.
begin_again () {
	for member in $members
	do
		! test -e "$member/pid" || stop_member "$member" || return 1
	done &&
	rm -r $members &&
	make_ensemble 5 "$@" &&
	writes=0
}

# refuse_to_lead VOTERS N...: the first of them waits for these voters, and none of them serves.
refuse_to_lead () {
	wait_for 30 "says $2 \"voters too: $1\\.\"" &&
	shift &&
	for refuse_at
	do
		test -z "$(mode_of "$refuse_at")" || return 1
	done
}

test_expect_success 'lines that replace a lost dynamic configuration are changed lines' '
	begin_again reconfigEnabled=true &&
	cp 1/zoo.cfg 1/static.cfg && cp 2/zoo.cfg 2/static.cfg &&
	roll "1 2 3 4 5" 1 2 3 4 5 &&
	agree 1 2 3 4 5 &&
	stop_ensemble &&
	rm [12]/zoo.cfg.dynamic.* &&
	cp 1/static.cfg 1/zoo.cfg && cp 2/static.cfg 2/zoo.cfg &&
	roll "1 2 3" 1 2 &&
	refuse_to_lead "1, 2, 3, 4, 5" 1 2
'

test_done
