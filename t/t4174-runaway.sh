#!/bin/sh
test_description='no leak ends a member with 384 MiB, and a full ensemble can be operated'
: "${TEST_TIMEOUT:=1800}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"
test_skip_file_without OWN_MEMORY

# Each member gets a control group below the test's own. Where that is not possible, or with
# RUNAWAY_RLIMIT=1, it gets a resource limit.
size=$((384 << 20))
group=/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)/zkfs-runaway-$$
test -z "${RUNAWAY_RLIMIT-}" && mkdir "$group" 2>/dev/null && rmdir "$group" || group=

launch_member () {
	echo zkfsd >"$2/kind"
	if test -n "$group"
	then
		mkdir -p "$group-$2" && echo $size >"$group-$2/memory.limit_in_bytes" &&
		launch "$2" sh -c 'echo $$ >"$0/cgroup.procs" && exec "$@"' "$group-$2" \
			"$builddir/zkfsd" -f "$2/zoo.cfg"
	else
		launch "$2" prlimit --data=$size "$builddir/zkfsd" -f "$2/zoo.cfg"
	fi
}

all_live () {
	for member in $members
	do
		serves "$member" 120 &&
		echo "# $1, member $member: tree $(tree_mib "$member") MiB," \
			"$(grep -E 'VmHWM|VmData' "/proc/$(cat "$member/pid")/status" | xargs)" >>sizes ||
		return 1
	done
}

end_all () {
	for member in ${members-}
	do
		kill_member "$member" || :
		test -z "$group" || rmdir "$group-$member"
	done
}

begin () {
	test_when_finished end_all &&
	rm -rf 1 2 3 && cp -R fresh/. . && start_member zkfsd 1 2 3 && cli_at 1 create /lock
}

was_warned_first () {
	grep -hE 'the tree takes|limit=memory' 1/log 2/log 3/log | sort | head -n 1 | grep 'tree takes'
}

written_by_leader () {
	sed -n 's/^wchar: //p' "/proc/$(cat "$(leader)/pid")/io"
}

# The leader writes a snapshot once, to the socket. Temporary files would delay its first byte.
can_be_operated () {
	lock_works 1 && old=$(leader) && kill_member "$old" && wait_for 60 leader &&
	start_member zkfsd "$old" &&
	for each in $members
	do
		stop_member "$each" && start_member zkfsd "$each" && lock_works "$each" || return 1
	done &&
	old=$(a_follower) && stop_member "$old" && rm -r "$old/data/zkfs-1" &&
	written=$(written_by_leader) &&
	launch_member zkfsd "$old" && all_live "a snapshot" &&
	test $(($(written_by_leader) - written)) -lt $((size * 5 / 4)) &&
	prlimit --data=$((64 << 20)) "$builddir/zkfsd" --backup copy 1/zoo.cfg && rm -r copy
}

can_be_cleaned () {
	wait_for 120 'test "$(metric_at 1 ephemerals_count)" = 0 && cli_at 1 stat /' &&
	cli_at 1 deleteall /leak && cli_at 2 create /again "$(printf %0100000d 0)" && all_live cleanup
}

test_expect_success 'setup' '
	make_ensemble 3 maxSessionTimeout=60000 &&
	sed -i s/^tickTime=.*/tickTime=2000/ ?/zoo.cfg && mkdir fresh && mv 1 2 3 fresh
'

for kind in ${RUNAWAY_KINDS-values kilobytes acls znodes}
do
	test_expect_success "a leak of $kind is refused, and can be removed" '
		begin && leak "1 2 3" $kind && all_live $kind && was_warned_first &&
		test "$(tree_mib 1)" -ge 270 && can_be_operated && can_be_cleaned
	'
done

everything=values,kilobytes,acls,znodes,ephemerals,watches,sessions
for kind in ${RUNAWAY_OTHER_KINDS-ephemerals watches sessions $everything}
do
	test_expect_success "all members survive a leak of $kind" '
		begin && leak "1 2 3" $kind && all_live $kind && can_be_cleaned
	'
done

test_expect_success 'a full leader survives a frozen follower and a flood of writes' - <<\EOT
	begin && leak "1 2 3" values && frozen=$(a_follower) && port=$(cat "$(leader)/port") &&
	kill -s STOP "$(cat "$frozen/pid")" &&
	greedy "$port" <<-\END &&
	import os
	client = Session()
	client.ask(*[set_data(b"/leak/n%010d" % (at % 200), os.urandom(MB)) for at in range(400)])
	assert all(client.reply()[1] == 0 for _ in range(400))
	END
	kill -s CONT "$(cat "$frozen/pid")" && wait_for 120 "lock_works $frozen" && all_live flood
EOT

test_expect_success 'a full ensemble removes 20,000 znodes in one transaction' - <<\EOT
	begin &&
	greedy "$(cat 1/port)" <<-\END &&
	Session().do(create(b"/q"), *[multi([create(b"/q/" + b"n" * 67, b"", 2)] * 1000)] * 20)
	END
	leak "1 2 3" kilobytes &&
	greedy "$(cat 1/port)" <<-\END &&
	Session().do(multi([(503, string(b"/q") + number(-1))]))
	END
	test_status 1 cli_at 1 stat /q && all_live removal
EOT

test_expect_success 'large values are refused while the free memory is in small holes' - <<\EOT
	begin && leak "1 2 3" kilobytes &&
	greedy "$(cat 1/port)" <<-\END &&
	Session().do(*(multi(delete(b"/leak/n%010d" % at) for at in range(first, first + 2000, 2))
	               for first in range(0, 240000, 2000)))
	END
	leak "1 2 3" values && all_live holes && can_be_cleaned
EOT

cat sizes
test_done
