#!/bin/sh
test_description='idle election connections carry data, which disturbs no kind of member'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"

# segments: prints each election connection of member 1, and how often it has sent data there.
# Member 1 has the lowest ID, so it has accepted them all.
segments () {
	ss -HtniO state established "sport = :$(cat 1/election_port)" |
		awk '{ count = $0; sub(/.*data_segs_out:/, "", count); print $4, count + 0 }' | sort
}

# sends_more COUNT: waits until both of its present connections have sent COUNT more segments.
sends_more () {
	wait_for 30 'segments >before && test $(wc -l <before) = 2' &&
	wait_for 30 "test \$(segments | join before - | awk '\$3 >= \$2 + $1' | wc -l) = 2"
}

election_lines () {
	grep -ciE 'election|notification|QuorumCnxManager|QuorumPeerConfig' 1/log 2/log 3/log
}

# start_with KIND: member 1 is this zkfsd, and the others are of that kind.
start_with () {
	rm -rf [123]/log [123]/data/zkfs* [123]/data/version-2 [123]/data/served-by-zkfs &&
	touch 1/data/initialize 2/data/initialize 3/data/initialize &&
	launch_member zkfsd 1 &&
	start_member "$1" 2 3 &&
	serves 1
}

stays_in_use_with () {
	start_with "$1" &&
	sends_more 1 &&
	election_lines >lines.before &&
	sends_more 2 &&
	election_lines >lines.after &&
	test_cmp lines.before lines.after &&
	stop_member 3 &&
	wait_for 60 leader &&
	stop_member 1 && stop_member 2
}

test_expect_success 'the other members are of this version' '
	make_ensemble 3 tickTime=100 initLimit=200 syncLimit=200 leaderTimeoutMs=20000 &&
	stays_in_use_with zkfsd
'

test_expect_success APACHE 'the other members are Apache servers' '
	stays_in_use_with apache
'

test_expect_success RELEASED 'the other members are of the latest release' '
	stays_in_use_with released
'

test_done
