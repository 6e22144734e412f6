#!/bin/sh
test_description='zkcli in scripts: unknown options, help, logins, values from standard input'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/trips.sh"

zkcli () {
	timeout 30 "$builddir/zkcli" -q -server "$server_addr" "$@"
}

test_expect_success 'digest prints the hash that Apache documents, without a server' - <<\EOT
	echo test | "$builddir/zkcli" digest super >digest 2>err &&
	test "$(cat digest err)" = "super:D/InIHSb7yEEbrWz8b9l71RjZJU=" &&
	printf test | "$builddir/zkcli" digest -a SHA-256 super >out &&
	test "$(cat out)" = "super:$(printf super:test | openssl dgst -sha256 -binary | base64)" &&
	test_status 1 "$builddir/zkcli" digest super </dev/null &&
	test_status 1 "$builddir/zkcli" digest super:test <digest &&
	test_status 1 "$builddir/zkcli" digest -a none super <digest
EOT

test_expect_success 'help describes every command, without a server' - <<\EOT
	"$builddir/zkcli" help >list &&
	for command in $(cut -d " " -f 1 list)
	do
		"$builddir/zkcli" help "$command" >out &&
		test "$(wc -l <out)" -ge 2 || { echo "$command has no description"; return 1; }
	done &&
	"$builddir/zkcli" help create >out &&
	test_grep "ephemeral" out &&
	test_status 1 "$builddir/zkcli" help nothing
EOT

test_expect_success 'a server' - <<\EOT
	start_zkfsd server "DigestAuthenticationProvider.superDigest=$(cat digest)"
EOT

test_expect_success 'an unknown option stops zkcli before it does anything' - <<\EOT
	zkcli create /kept &&
	test_status 2 zkcli --server=other deleteall /kept 2>err &&
	test_grep "unknown option --server=" err &&
	zkcli stat /kept &&
	zkcli -V >out &&
	test_grep "^zkcli 3" out
EOT

test_expect_success 'a login comes from a file or the environment, also after connect' - <<\EOT
	zkcli create /private value digest:other:hash:r &&
	test_status 1 zkcli get /private &&
	printf "# the super user\r\ndigest:super:test\r\n" >login &&
	test "$(zkcli -authfile login get /private)" = value &&
	test "$(printf "connect\nget /private\n" | zkcli -authfile login)" = value &&
	test "$(export ZKCLI_AUTH=digest:super:test && zkcli get /private)" = value &&
	echo hunter2 >bad &&
	test_status 2 zkcli -authfile bad ls / 2>err &&
	! grep hunter2 err &&
	test_status 2 zkcli -authfile missing ls /
EOT

test_expect_success 'create -i and set -i take any bytes from standard input' - <<\EOT
	seeded_bytes 200000 >value &&
	zkcli create -i /bytes world:anyone:rw <value &&
	zkcli get -b /bytes | base64 -d >out &&
	cmp value out &&
	zkcli getAcl /bytes >out &&
	test_grep ": rw$" out &&
	zkcli set -i /bytes </dev/null &&
	test "$(zkcli get /bytes)" = "" &&
	test_status 1 zkcli set -i /bytes </dev/zero &&
	test_status 1 zkcli set -i /bytes data <value &&
	test_status 1 zkcli set /bytes &&
	echo "set -i /bytes" >commands &&
	test_status 1 zkcli <commands
EOT

test_expect_success 'comments are skipped, and -e stops at the first failure' - <<\EOT
	printf "# it's a comment\nget /missing\ncreate /after\n" >commands &&
	test_status 1 zkcli -e <commands 2>err &&
	test_grep "^Node does not exist: /missing" err &&
	! grep "not found" err &&
	test_status 1 zkcli stat /after &&
	test_status 1 zkcli <commands &&
	zkcli stat /after
EOT

test_expect_success 'a script has the status of its first failure, also of a command that was not sent' - <<\EOT
	printf '%s\n' nonsense "get /missing" "get /after" quit | test_status 127 zkcli &&
	printf '%s\n' close "create /unsent" | test_status 1 zkcli
EOT

test_expect_success 'no command drops an operand, or a part of an ACL' - <<\EOT
	zkcli create /whole old && zkcli stat /whole >before &&
	"$builddir/zkcli" --help | sed -n 's/^    \([a-zA-Z]*\) .*/\1/p' >names && test_grep deleteall names &&
	for name in $(cat names) exit ls2 rmr
	do
		case $name in setquota) option="-n 1" ;; *) option= ;; esac &&
		test_fails_with "$name " zkcli $name $option /whole 0 0 0 </dev/null || return 1
	done &&
	for line in "set -v 0 /whole hello world" "delete -v 0 /whole /after" "deleteall /whole /after" \
		"setAcl /whole world:anyone:r world:anyone:w" "create -i /new world:anyone:r more" "get /whole /after" \
		"ls /whole /after" "stat /whole /after" "close now" "setAcl /whole world:anyone:r,junk" \
		"setAcl /whole world:anyone:rx" "create /new data world:anyone:r,junk"
	do
		test_status 1 zkcli $line </dev/null || return 1
	done &&
	zkcli stat /whole | test_cmp before - && test_status 1 zkcli stat /new && zkcli get /whole true
EOT

test_expect_success 'after a failed connect, nothing goes to the former server' - <<\EOT
	for line in "connect 127.0.0.1:1/test/" "connect 127.0.0.1:1 127.0.0.1:2" "connect -x" 'connect "127.0.0.1:1'
	do
		printf '%s\n' "$line" "delete /whole" quit >commands && test_status 1 zkcli <commands &&
		test_status 1 timeout 30 script -qec "TERM=dumb '$builddir/zkcli' -q -server $server_addr" /dev/null \
			<commands >out && test_grep "Not connected" out && zkcli stat /whole || return 1
	done
EOT

test_expect_success 'SIGPIPE ends zkcli quietly when its output has no reader' - <<\EOT
	yes "ls /" | {
		timeout 30 env --default-signal=PIPE "$builddir/zkcli" -q -server "$server_addr" 2>err
		echo $? >status
	} | head -n 1 &&
	test "$(cat status)" = 141 &&
	! test -s err
EOT

test_expect_success 'setAcl -R and replaceId do not wait for each znode' - <<\EOT
	{ echo create /many && seq -f "create /many/%.0f" 150; } | zkcli multi &&
	start_counter cli &&
	for line in "setAcl -R /many ip:127.0.0.1:ra" "setAcl -R -D /many ip:127.0.0.1:rwa" \
		"replaceId /many ip:127.0.0.1 world:anyone"
	do
		at_most_trips 25 cli zkcli -server "$counter_addr" $line || return 1
	done &&
	seq -f "getAcl -s /many/%.0f" 150 | zkcli >out &&
	test_equal "150 150" "$(grep -c anyone out) $(grep -cx "aclVersion = 3" out)"
EOT

test_expect_success 'replaceId gives the reason for each ACL that gets too long' - <<\EOT
	long=$(printf %0100000d 0) && zkcli create /long &&
	for name in a b c
	do
		zkcli create /long/$name "" "world:anyone:ra$(printf ",digest:old:y:%s" r w c d a rw rc rd ra wc wd wa)" ||
			return 1
	done &&
	test_status 1 zkcli replaceId /long digest:old:y "digest:new:$long" 2>err &&
	test_equal 3 "$(grep -c "^the request is longer than" err)"
EOT

test_done
