#!/bin/sh
test_description='zkcli log: limits, JSON, the end of an ephemeral, and modes'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/past.sh"
. "$srcdir/t/lib/trips.sh"

# sizes OPTION...: the size in each line of the log of /a.
sizes () {
	cli log "$@" /a >out &&
	awk '{ printf "%s", $4 }' out
}

# field NAME: its value in each JSON object of the file out.
field () {
	"$PYTHON" -c 'import json, sys
print(*(json.loads(line)[sys.argv[1]] for line in open("out")))' "$1"
}

test_expect_success '-n lists the newest changes' '
	start_zkfsd server "$super_digest" minSessionTimeout=500 &&
	cli create /a 1 && cli set /a 22 &&
	zxid=$(cli stat /a | sed -n "s/^mZxid = //p") &&
	time=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ) &&
	cli set /a 333 && as alice set /a 4444 &&
	test_equal 43 "$(sizes -n 2)" &&
	test_equal 4321 "$(sizes -n 9)" &&
	test_fails_with "positive number" cli log -n 0 /a
'

test_expect_success '--since lists the changes after a zxid, a time or an age' '
	test_equal 43 "$(sizes --since "$zxid")" &&
	test_equal 43 "$(sizes -R --since="$time")" &&
	test_equal 4 "$(sizes --since "$zxid" -n 1)" &&
	test_equal 4321 "$(sizes --since 1w)" &&
	cli log --since 0s /a >out && ! test -s out &&
	test_fails_with "in the future" cli log --since 9999-01-01 /a &&
	test_fails_with "or an age" cli log --since yesterday /a
'

test_expect_success '--json prints one object for each change' - <<\EOT
	as super log --json -p -n 2 /a >out &&
	test_equal "4 3" "$(field size)" &&
	test_equal "digest:alice None" "$(field identities)" &&
	field patch | grep -x +4444 &&
	cli create '/a/"\é' && cli delete '/a/"\é' &&
	cli log --json -R -n 1 /a >out &&
	test_equal 'delete None /a/"\é' "$(field operation) $(field size) $(field path)"
EOT

test_expect_success 'a chmod is shown as modes, and another change of an ACL is not' '
	for mode in 0644 0600
	do
		cli setAcl /a "world:anyone:cdrwa,digest:zkfs=1;type=file;mode=$mode:0:" || return 1
	done &&
	cli setAcl /a world:anyone:rwa &&
	cli log -n 3 /a >out &&
	sed "s/.* by session 0x[0-9a-f]*//" out >actual &&
	lines "" " (mode 0644 -> 0600)" " (mode default -> 0644)" >expected &&
	test_cmp expected actual &&
	cli log --json -n 2 /a >out &&
	test_equal "None 0644 None 0600" "$(field old_mode) $(field new_mode)"
'

test_expect_success 'the end of an ephemeral has its cause' '
	lines "create -e /e" "delete /e" "create -e /e" quit | cli &&
	cli -timeout 1500 create -e /e &&
	wait_for 30 "! cli stat /e" &&
	cli log /e >out &&
	sed -n "s/.* delete .* by session 0x[0-9a-f]*//p" out >actual &&
	lines " (its session expired)" " (its session was closed)" "" >expected &&
	test_cmp expected actual &&
	cli log --json -n 3 /e >out &&
	test_equal "expired None closed" "$(field session_end)"
'

# counted TRIPS OPTION...: the log of /many takes at most so many round trips, and goes to the file out.
counted () {
	counted_max=$1
	shift
	at_most_trips "$counted_max" cli cli -server "$counter_addr" log -R "$@" /many >out
}

# A busy server ends its pages early (past_log.c). The shortest pages take 14 and 21 round trips.
test_expect_success 'modes and patches do not take a round trip each' - <<\EOT
	start_counter cli &&
	{ lines "create /many" && seq -f "create /many/%.0f old" 70; } | cli multi &&
	seq 70 | sed "s,.*,set /many/& twice\nset /many/& new&," | cli multi &&
	seq -f "setAcl /many/%.0f world:anyone:ra,digest:zkfs=1;mode=0644:0:" 70 | cli &&
	counted 16 && test_equal 70 "$(grep -c "(mode default -> 0644)" out)" &&
	counted 24 -p && grep "^+new" out >actual && seq -f +new%.0f 70 -1 1 | test_cmp - actual
EOT

test_expect_success '-n asks for nothing that it does not print' '
	counted 12 -p -n 1 && first=$requests &&
	counted 12 -p -n 3 && test_equal $((first + 4)) "$requests"
'

test_expect_success '--since and a lost connection leave the patches as they are' - <<\EOT
	cli log -R -p /many >all &&
	cli log -R -p --since "$(awk '/^0x/ && ++n == 6 { print $1 }' all)" /many >out &&
	test_equal 5 "$(grep -c ^0x out)" && head -n "$(wc -l <out)" all | test_cmp - out &&
	with_lib "$PYTHON" - "$builddir/zkcli" "$server_port" >out <<-\END &&
	import itertools, proxy, subprocess, sys
	listener = proxy.listen()
	proxy.spawn(proxy.serve, listener, int(sys.argv[2]), proxy.chunks,
	            lambda server: itertools.islice(proxy.frames(server), 301))
	subprocess.check_call([sys.argv[1], "-q", "-server", "%s:%d" % listener.getsockname(),
	                       "log", "-R", "-p", "/many"])
	END
	grep -v -e ^WATCHER -e ^Watched -e '^$' out | test_cmp all -
EOT

test_expect_success 'large values have their patches, and are read one change at a time' - <<\EOT
	for number in $(seq 20)
	do
		{ seq 20000 && echo "last$number"; } | cli set -i /many || return 1
	done &&
	cli set /many small && counted 60 -p -n 21 && test "$trips" -gt 20 &&
	grep "^[-+]last" out >actual &&
	seq 20 -1 1 | awk '{ print "-last" $1 } NR > 1 { print "+last" $1 + 1 } END { print "+last1" }' |
		test_cmp - actual
EOT

test_expect_success '--since fails if history does not reach that far, and lists the rest' '
	stop_zkfsd && rm -r server/data/zkfs-1/history* && start_zkfsd &&
	cli log /a >out && ! test -s out &&
	cli set /a 55555 &&
	for when in "$zxid" "$time" 1w
	do
		test_status 1 cli log --since "$when" /a >out 2>err &&
		test_equal "setData 5 /a" "$(changes out)" &&
		test_grep "No server that was asked has the changes up to zxid" err || return 1
	done
'

test_expect_success 'status shows the history of a standalone server' '
	wait_for 10 "cli status | grep \"^History of server 0: [0-9.]*s (retention: 24h)$\""
'

test_done
