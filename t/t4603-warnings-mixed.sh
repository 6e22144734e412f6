#!/bin/sh
test_description='warnings in an ensemble with Apache'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
test_with_recent_apache

differs='Server 2: jute.maxbuffer is 2000000, but server 1 has 1048575.'

# Server 3 is Apache's. It leads first, then follows. Server 4 is no member.
test_expect_success APACHE 'zkcli collects the warnings that an Apache leader does not pass on' - <<\EOT
	make_watched 4 &&
	sed -i /^server.4/d [123]/zoo.cfg &&
	echo jute.maxbuffer=2000000 >>2/zoo.cfg &&
	launch_member apache 3 &&
	wait_for 60 "status_at 3 && says \"accepts no writes\"" &&
	start_member zkfsd 1 2 && serves 3 &&
	let_lead 3 &&
	start_member zkfsd 4 &&
	soon_says 1 "warnings are unknown: 2, 3" &&
	all=$(address_of 3 1 2 4 | paste -s -d ,) &&
	wait_for 30 '"$zkcli" -server "$all" status >out; says "$differs" && grep "^4  *follower  *no " out' &&
	kill_member 3 &&
	wait_for_modes 1 2 &&
	start_member apache 3 &&
	soon_says 1 "$differs" &&
	soon_says 1 "warnings are unknown: 3"
EOT

test_done
