#!/bin/sh
test_description='read leases in an ensemble: every role, failovers, and members that do not know them'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/fresh.sh"
. "$srcdir/t/lib/status.sh"
test_skip_file_without FUSE,KAZOO

# begin_race WRITER READER...: it runs until end_race.
begin_race () {
	"$PYTHON" "$srcdir/t/lib/fresh.py" race 999999999 "$@" >counts &
	race=$!
	test_when_finished "! alive $race || kill $race" && race_goes_on "$1"
}

race_goes_on () {
	before=$(cat "$1/value" || :) &&
	wait_for 30 "test \"\$(cat $1/value)\" != '$before'"
}

end_race () {
	kill "$race" && wait "$race" && had_no_old_read counts
}

count_timeouts () {
	# shellcheck disable=SC2086 # one word a member
	echo "$(metric read_lease_timeouts $members) $(cat m?/.zkfs/status | grep write_timeouts | xargs)"
}

test_expect_success 'three voters and an observer, each with a mount' '
	observers=4 && make_ensemble 4 "$super_digest" && start_member zkfsd 1 2 3 4 && let_lead 3 &&
	for n in 1 2 3 4
	do
		mount_zkfs m$n "" "$(address_of $n)" || return 1
	done &&
	mkdir m1/race && echo old >m1/f
'

test_expect_success 'no read is old, and no wait ends by its limit, in whichever role the servers are' '
	timeouts=$(count_timeouts) &&
	for writer in 1 3 4
	do
		fresh race 240 m$writer/race $(all_but $writer | sed "s,[0-9],m&/race,g") >counts &&
		had_no_old_read counts && test_grep "^failed 0$" counts || return 1
	done &&
	test_equal "$timeouts" "$(count_timeouts)"
'

test_expect_success 'a handover delays no write, although all mounts read' '
	for n in 2 3 4
	do
		keep_reading m$n/f && wait_for 10 "has_lease m$n f" || return 1
	done &&
	timeouts=$(count_timeouts) &&
	as_super 1 handover 2 && test_equal 2 "$(leader)" &&
	test_equal 0 "$(fresh writes 20 m1/f | count_slow 600)" &&
	test_equal "$timeouts" "$(count_timeouts)"
'

test_expect_success 'a killed leader whose mount is idle delays no write' '
	keep_reading m3/f && umount_zkfs m2 && fresh writes 1 m1/f &&
	sleep 1 && # The members remember the holders of the last leader for as long as a lease lasts.
	kill_member 2 &&
	test_equal 0 "$(fresh writes 20 m1/f | count_slow 800)" &&
	start_member zkfsd 2 && mount_zkfs m2 "" "$(address_of 2)"
'

# stop_beside_writer COMMAND: it ends a follower whose mount reads, while another one's mount writes.
stop_beside_writer () {
	ended=$(a_follower) && writer=$(all_but "$ended" | grep -vx -e "$(leader)" -e 4) &&
	keep_reading "m$ended/f" && keep_reading "m$writer/f" &&
	waits=$(long_waits "$(leader)") && rm -f stop && : >written &&
	{ until test -e stop; do echo x >"m$writer/f" && echo >>written; done & writing=$!; } &&
	test_when_finished 'touch stop' && wait_for 10 'test -s written' &&
	wait_for 10 "has_lease m$ended f" &&
	"$1" "$ended" && echo last >"m$writer/g" && touch stop && wait "$writing" &&
	waits=$(($(long_waits "$(leader)") - waits)) &&
	start_member zkfsd "$ended"
}

test_expect_success 'a killed follower whose mount reads delays a write, and the leader logs that' '
	stop_beside_writer kill_member && test_equal 1 "$waits"
'

test_expect_success 'a follower that is stopped revokes its leases first, and delays no write' '
	stop_beside_writer stop_member && test_equal 0 "$waits"
'

test_expect_success 'the reader of a frozen follower misses nothing, and delays one write' '
	frozen=$(a_follower) && writer=$(leader) && pid=$(cat "$frozen/pid") &&
	echo old >m$writer/f && test_when_finished "kill -s CONT $pid" &&
	wait_for 10 "has_lease m$frozen f" && kill -s STOP "$pid" &&
	fresh writes 5 m$writer/f >times && test_equal 1 "$(count_slow 300 <times)" &&
	test_status 124 timeout 1 cat m$frozen/f &&
	kill -s CONT "$pid" && test_equal 4 "$(cat m$frozen/f)"
'

test_expect_success 'no read is old while leaders are killed and frozen' '
	for n in 1 2 3 4
	do
		umount_zkfs m$n && mount_zkfs m$n "" "$(address_of 1 2 3 4 | xargs | tr " " ,)" || return 1
	done &&
	begin_race m1/race m2/race m3/race m4/race &&
	for _ in 1 2
	do
		victim=$(leader) && kill_member "$victim" && race_goes_on m1/race &&
		start_member zkfsd "$victim" && race_goes_on m1/race || return 1
	done &&
	victim=$(leader) && pid=$(cat "$victim/pid") && test_when_finished "kill -s CONT $pid" &&
	silence "$pid" && wait_for 30 "zk_at $(all_but "$victim" | head -n 1) set /f x" &&
	kill -s CONT "$pid" && race_goes_on m1/race &&
	end_race
'

test_expect_success RELEASED 'a member of the last release makes all mounts close-to-open, until its upgrade' '
	old=$(a_follower) && stop_member "$old" && start_member released "$old" &&
	mount_zkfs old "" "$(address_of "$old")" &&
	for mount in m1 m2 m3 m4 old
	do
		wait_for 20 "cat $mount/f && test \"\$(status_of $mount reads)\" = close-to-open" || return 1
	done &&
	for n in $(seq 100)
	do
		echo "$n" >old/f && test_equal "$n" "$(cat m1/f)" || return 1
	done &&
	stop_member "$old" && start_member zkfsd "$old" &&
	for mount in m1 m2 m3 m4 old
	do
		wait_for 20 "cat $mount/f && test \"\$(status_of $mount reads)\" = current" || return 1
	done
'

test_done
