#!/bin/sh
test_description='a member does not serve alone because its zoo.cfg has lost the server lines'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/restore.sh"
. "$srcdir/t/lib/last-writes.sh"

# is_refused N: --check and the start both name the command.
is_refused () {
	for option in --check -f
	do
		test_fails_with "data of server $1 of an ensemble" zkfsd $option "$1/zoo.cfg" &&
		test_grep "zkfsd --recover .*$1/zoo.cfg" "$TEST_STATE/stderr" || return 1
	done
}

test_expect_success '--check finds the loss while the member still runs' '
	observers=4 &&
	make_ensemble 4 &&
	start_member zkfsd 1 2 3 4 &&
	write_at 1 &&
	configure 3 &&
	test_fails_with "does not start standalone" zkfsd --check 3/zoo.cfg
'

test_expect_success 'neither a voter nor an observer starts, with no line or with its own' '
	each stop_member 3 4 &&
	is_refused 3 &&
	configure 3 3 && is_refused 3 &&
	configure 4 && is_refused 4
'

test_expect_success 'nor does an embedded server, or a copy of a member that has crashed' '
	test_fails_with "zkfsd --restore" zkfsd --embedded 3/data &&
	kill_member 2 &&
	cp -a 2/data copy && rm copy/zkfs-1/log.*-wal &&
	test_fails_with "does not start standalone" zkfsd --embedded copy &&
	boot 2
'

test_expect_success 'as an ensemble of one, it waits for the former voters' '
	echo standaloneEnabled=false >>3/zoo.cfg &&
	boot 3 &&
	all_wait "voters too: 1, 2, 3" 3 &&
	stop_member 3 &&
	sed -i /^standaloneEnabled/d 3/zoo.cfg
'

test_expect_success 'with its lines back, it joins again' '
	wait_for_modes 1 2 && write_at 1 &&
	configure 3 1 2 3 4 && boot 3 &&
	have_last 1 2 3
'

test_expect_success 'after --recover, it serves alone with every write' '
	each stop_member 1 2 3 &&
	configure 3 &&
	zkfsd --recover 3/zoo.cfg &&
	start_member zkfsd 3 &&
	test_equal "standalone $last" "$(mode_of 3) $(cli 3 get /last)" &&
	stop_member 3
'

test_expect_success 'the only voter of an ensemble needs no command' '
	echo standaloneEnabled=false >>3/zoo.cfg &&
	configure 3 3 &&
	start_member zkfsd 3 && write_at 3 && stop_member 3 &&
	configure 3 && sed -i /^standaloneEnabled/d 3/zoo.cfg &&
	start_member zkfsd 3 &&
	test_equal "standalone $last" "$(mode_of 3) $(cli 3 get /last)"
'

test_done
