#!/bin/sh
test_description='members with seeded damage lose no acknowledged write'
: "${TEST_TIMEOUT:=900}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/damage.sh"
test_skip_file_without SQLITE3,STRACE

: "${DAMAGE_TRIALS:=24}" "${DAMAGE_SEED:=1}"

# write_round N: 100 znodes get the next version. has_round N: that member has those versions.
write_round () {
	round=$((round + 1)) && greedy "$(cat "$1/port")" "$round" <<-\END
	client = Session()
	for first in range(0, 100, 20):
	    client.do(*(set_data(b"/n%d" % n, b"%d-%d," % (n, int(args[0])) * 99)
	                for n in range(first, first + 20)))
	client.do((-11, b""))
	END
}

has_round () {
	greedy "$(cat "$1/port")" "$round" <<-\END
	client = Session()
	for n in range(100):
	    client.ask(read(GET_DATA, b"/n%d" % n))
	    assert string(b"%d-%d," % (n, int(args[0])) * 99) in client.frame(), n
	client.do((-11, b""))
	END
}

all_have_round () {
	for at in $members; do serves "$at" || return 1; done &&
	for at in $members; do has_round "$at" || return 1; done
}

begin_again () {
	round=0 && empty_members && start_member zkfsd $members && fill 1 100
}

resize () {
	empty_members && rm -r $members && make_ensemble "$1"
}

# files_of N SEED: a quarter of the trials hit any file, and the others one that has rows.
# A running SQLite maps its -shm files, and ends with SIGBUS if one is cut.
files_of () {
	if test $(($2 % 4)) = 0
	then
		find "$1/data/zkfs-1" -maxdepth 1 -type f | sort |
			if test -e "$1/pid"; then grep -v -e -shm; else cat; fi
	else
		find "$1/data/zkfs-1" -maxdepth 1 -name 'tree.*' -size +12k ! -name '*-shm' | sort &&
		find "$1/data/zkfs-1" -maxdepth 1 -name 'log.*.0*-wal' | sort | tail -n 1
	fi
}

has_ended_or_started () {
	! alive "$(cat "$1/pid")" || grep -q "is server $1 of" "$1/log"
}

# These are the refusals that replica/data/triage.h lists. The operator then empties the member.
await_start () {
	wait_for 60 "has_ended_or_started $1" || return
	if alive "$(cat "$1/pid")"
	then
		grep -o -e "given up its data" -e "nothing is lost" "$1/log" >>outcomes ||
			echo harmless >>outcomes
	else
		grep -o -m 1 -e state.db -e "newer one" "$1/log" | sort -u | grep . >>outcomes &&
		rm -r "$1/pid" "$1/data/zkfs-1" && launch_member zkfsd "$1"
	fi
}

# One member lags, so the victim and the witness alone have the last writes. The witness returns last.
trial () {
	witness=$(leader) && lagging=$(a_follower) && victim=$((6 - witness - lagging)) &&
	{ test $(($1 / 4 % 2)) = 0 || { victim=$witness && witness=$((6 - victim - lagging)); }; } &&
	kill_member "$lagging" && write_round "$victim" &&
	case $(($1 % 3)) in
	0) stop_member "$victim" ;;
	1) kill_member "$victim" ;;
	2) kill -STOP "$(cat "$victim/pid")" ;;
	esac &&
	kill_member "$witness" && unreadable= && files=$(files_of "$victim" "$1") &&
	if test $(($1 % 7)) = 0
	then
		unreadable=$(damage pick "$1" $files) && echo "EIO $unreadable"
	else
		damage any "$1" $files
	fi &&
	if test -e "$victim/pid"
	then
		# A running victim may repair its files while it stops, or fail on them.
		kill "$(cat "$victim/pid")" && kill -CONT "$(cat "$victim/pid")" &&
		{ wait "$(cat "$victim/pid")" || :; } && rm "$victim/pid"
	fi &&
	rm -f "$victim/log" "$victim/data/zkfs-1/repairs" && launch_member zkfsd "$lagging" &&
	if test -n "$unreadable"
	then
		launch_faulty "$victim" -P "$PWD/$unreadable" -e inject=read,pread64:error=EIO
	else
		launch_member zkfsd "$victim"
	fi &&
	await_start "$victim" &&
	{ ! tail -n 1 outcomes | grep -q -e harmless -e nothing || serves "$victim"; } &&
	{ test -z "$unreadable" || { kill_member "$victim" && launch_member zkfsd "$victim"; }; } &&
	launch_member zkfsd "$witness" && all_have_round
}

test_expect_success 'one damaged member of three ends in sync' - <<\EOT
	make_ensemble 3 &&
	for seed in $(seq "$DAMAGE_SEED" $((DAMAGE_SEED + DAMAGE_TRIALS - 1)))
	do
		{ test $(((seed - DAMAGE_SEED) % 8)) != 0 || begin_again; } && trial "$seed" ||
			return 1
	done
EOT

sort outcomes | uniq -c | sed 's/^/# /'

# strace kills the server at its Nth sync, rename or removal, for each N until it has started.
test_expect_success 'a crash at any point of giving up loses no file and no write' - <<\EOT
	observers=4 && resize 4 && begin_again && stop_member 1 && mkdir 1/logs &&
	echo "dataLogDir=$PWD/1/logs" >>1/zoo.cfg && start_member zkfsd 1 &&
	write_round 1 && stop_member 1 && checkpoint 1 && damage text 1/data/zkfs-1/tree.1.db 50-1, &&
	mkdir spoiled && cp -a 1/data 1/logs spoiled &&
	for calls in fsync fdatasync rename
	do
		for count in $(seq 100)
		do
			rm -r 1/data 1/logs 1/log && cp -a spoiled/* 1 &&
			launch_faulty 1 -e "inject=$calls:signal=KILL:when=$count" &&
			wait_for 60 "has_ended_or_started 1" && { kill_member 1 || rm -f 1/pid; } &&
			cp 1/log killed && start_member zkfsd 1 && has_round 1 && stop_member 1 &&
			cmp spoiled/data/zkfs-1/tree.1.db 1/data/zkfs-1/damaged/tree.1.db &&
			(cd spoiled/logs/zkfs-1 && cksum log.1.0*-wal) >expect &&
			(cd 1/logs/zkfs-1/damaged && cksum log.1.0*-wal) >actual &&
			test_cmp expect actual || return 1
			! grep -q "is server 1 of" killed || break
		done &&
		echo "$count crashes at $calls" || return 1
	done && start_member zkfsd 1
EOT

# is_repaired_twice N: first from the leader, and then from memory.
is_repaired_twice () {
	write_round "$1" && stop_member "$1" && rm "$1"/data/zkfs-1/tree.* "$1/log" &&
	start_member zkfsd "$1" && test_grep "has given up" "$1/log" && write_round "$1" &&
	: >"$1/log" && rm "$1"/data/zkfs-1/tree.*.db && soon_logs "$1" "was repaired" &&
	all_have_round
}

test_expect_success 'an observer is repaired' '
	is_repaired_twice 4 && observers= && resize 3
'

beside () {
	round=0 && empty_members &&
	touch 2/data/initialize 3/data/initialize && start_member "$1" 2 3 &&
	start_member zkfsd 1 && fill 1 100
}

test_expect_success APACHE "a member is repaired beside Apache's servers" '
	beside apache && is_repaired_twice 1
'

test_expect_success RELEASED 'a member is repaired beside the latest release, which can open the result' '
	beside released && is_repaired_twice 1 &&
	kill_member 1 && start_member released 1 && write_round 1 &&
	kill_member 1 && start_member zkfsd 1 && all_have_round && ! grep "given up" 1/log
'

test_done
