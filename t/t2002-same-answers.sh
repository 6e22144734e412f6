#!/bin/sh
test_description='zkfsd and Apache, side by side: the same requests bring the same answers and events'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_with_recent_apache
test_skip_file_without APACHE

same_answers () {
	timeout 200 "$PYTHON" -B "$srcdir/t/lib/same-answers.py" "$1" "$(cat apache/port)" "$(cat ours/port)" \
		"$2" "$3"
}

test_expect_success 'both serve' '
	start_apache apache &&
	start_zkfsd ours
'

# Watches are standard and persistent with an even seed, standard and recursive with an odd one.
for seed in ${TEST_LONG:+1 2 3 4 5 6 7 8} 9 10
do
	test_expect_success "a random conversation, whose sessions move and come back, and the same tree, seed $seed" '
		stop_server apache && stop_server ours && rm -rf apache ours &&
		start_apache apache && start_zkfsd ours &&
		same_answers random '$seed' 3000
	'
done

for seed in ${TEST_LONG:+1 2 3 4} 5
do
	test_expect_success "a random conversation below quotas, and the same tree behind it, seed $seed" '
		stop_server apache && stop_server ours && rm -rf apache ours &&
		start_apache apache enforceQuota=true && start_zkfsd ours enforceQuota=true &&
		same_answers quotas '$seed' 3000
	'
done

test_expect_success 'requests of all kinds that are pipelined' '
	"$PYTHON" "$srcdir/t/lib/pipelined.py" 1 "$(cat apache/port)" "$(cat ours/port)"
'

test_expect_success 'requests that are cut, too long, or have lengths that are none' '
	same_answers cut
'

test_expect_success 'the trace mask, by the words gtmk and stmk' '
	same_answers words
'

test_expect_success 'what is left when time has removed containers and znodes with a time to live' '
	stop_server apache && stop_server ours && rm -rf apache ours &&
	JAVA_TOOL_OPTIONS="-Dznode.container.checkIntervalMs=100 -Dzookeeper.extendedTypesEnabled=true" &&
	export JAVA_TOOL_OPTIONS &&
	start_apache apache &&
	start_zkfsd ours znode.container.checkIntervalMs=100 extendedTypesEnabled=true &&
	same_answers time
'

# Before Java 18 the server takes credentials in the encoding of its locale.
test_expect_success 'credentials, ids and paths that are null, odd, or no UTF-8' '
	stop_server apache && stop_server ours && rm -rf apache ours &&
	JAVA_TOOL_OPTIONS=-Dfile.encoding=UTF-8 && export JAVA_TOOL_OPTIONS &&
	start_apache apache && start_zkfsd ours &&
	same_answers odd
'

test_expect_success 'requests around a jute.maxbuffer of 100' '
	stop_server apache && stop_server ours && rm -rf apache ours &&
	JAVA_TOOL_OPTIONS=-Djute.maxbuffer=100 && export JAVA_TOOL_OPTIONS &&
	start_apache apache && start_zkfsd ours jute.maxbuffer=100 &&
	same_answers long
'

test_done
