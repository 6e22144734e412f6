#!/bin/sh
test_description='random grants and requests agree with a model, through failovers and snapshots'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/closed.sh"

test_skip_file_without OPENSSL

seed=${TEST_SEED:-115}
first_rows='server-1 member server-2 member server-3 member server-4 member'

# play N...: some rounds on these members.
# shellcheck disable=SC2046 # one word for each port
play () {
	seed=$((seed + 1)) &&
	with_lib timeout 120 "$PYTHON" "$srcdir/t/lib/grants-model.py" "$seed" "${TEST_ROUNDS:-3}" \
		$(for at; do cat "$at/port"; done)
}

test_expect_success 'a new ensemble with an observer' '
	make_certified 4 commitLogCount=1 enforce.auth.enabled=true enforce.auth.schemes=grants \
		"grants.initial=$first_rows" &&
	sed -i "/^server\.4=/s/\(:participant\)\?;/:observer;/" [1-4]/zoo.cfg &&
	start_member zkfsd 1 2 3 4 &&
	test_equal observer "$(mode_of 4)" &&
	play 1 2 3 4
'

test_expect_success 'after the leader is killed' '
	old=$(leader) && kill_member "$old" &&
	wait_for 30 "leader | grep ." &&
	for at in $(all_but "$old"); do serves "$at" || return 1; done &&
	play $(all_but "$old")
'

test_expect_success 'on a member that got the table in a snapshot' '
	wait_for 60 "tree_is_written $(leader)" &&
	rm -r "$old/data/zkfs-1" && start_member zkfsd "$old" &&
	test_grep "is sent a snapshot" "$(leader)/log" &&
	play "$old"
'

test_expect_success 'after all members are killed' '
	for at in 1 2 3 4; do kill_member $at || return 1; done &&
	start_member zkfsd 1 2 3 4 &&
	play 1 2 3 4
'

test_expect_success 'only an administrator hands over the leadership' '
	cli 1 grant "digest:ann:$(printf ann:pw | openssl dgst -sha1 -binary | openssl base64)" write / &&
	with_lib "$PYTHON" - "$(cat 1/port)" <<-\EOF
	import struct, sys, raw
	client = raw.Client(int(sys.argv[1]))
	client.connect()
	for operation, code in (raw.add_auth(b"ann:pw"), 0), ((10011, struct.pack(">q", 2)), raw.NO_AUTH):
	    client.send_frame(raw.request(1, *operation))
	    assert client.reply() == (1, code)
	EOF
'

test_done
