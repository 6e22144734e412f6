#!/bin/sh
test_description='zkcli multi: the lines of standard input are one transaction'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without KAZOO

zkcli () {
	timeout 30 "$builddir/zkcli" -q -server "$server_addr/top" "$@"
}

# changes_nothing TEXT LINE: a transaction with that fourth line fails, and says TEXT.
changes_nothing () {
	printf 'create /first\n\n# comment\n%b\ncreate /last\n' "$2" >input &&
	test_status 1 zkcli multi <input 2>err &&
	test_grep "$1" err &&
	! zk exists /top/first
}

test_expect_success 'all lines take effect at one zxid, with the options and quotes of the commands' - <<\EOT
	start_server server extendedTypesEnabled=true &&
	zk create /top '' && zk create /top/old '' && zk create /top/value 1 &&
	zkcli multi >out 2>err <<-\EOF &&
	check -v 0 /value
	check /old
	create /a "two words" world:anyone:rc
	create -c /container
	create -t 600000 /ttl
	set -s -v 0 -b /value Mg==
	delete -v 0 /old
	create -s -e /a/
	EOF
	printf 'Created %s\n' /a /container /ttl /a/0000000000 >expected &&
	grep ^Created err >actual && test_cmp expected actual &&
	test_grep '^dataVersion = 1' out &&
	test_equal 'two words 2' "$(zk get /top/a) $(zk get /top/value)" &&
	test_equal "$(zk stat /top/a/0000000000 czxid)" "$(zk stat /top/value mzxid)" &&
	! zk exists /top/old &&
	zkcli multi </dev/null
EOT

test_expect_success 'a line that fails is named' '
	for line in "check -v 0 /value" "check /old" "create /a" "set /a x" "delete -v 0 /value"
	do
		changes_nothing "line 4 failed" "$line" || return 1
	done
'

test_expect_success 'so is an invalid line' - <<\EOT
	for line in 'get /a' check 'check /value 1' 'check -v x /a' 'delete a' 'delete -x /a' \
		'set /value' 'set /value a 1' 'set -i /value' 'set /value "a' 'set /value a\0b' \
		'create /b x world:anyone:r,wrong'
	do
		changes_nothing 'line 4 is invalid' "$line" || return 1
	done
EOT

test_expect_success 'input that is too long is refused' '
	printf "create /first %02000000d\n" 0 >input &&
	test_status 1 zkcli multi <input 2>err &&
	test_grep jute.maxbuffer err &&
	test_status 1 zkcli multi </dev/zero
'

test_expect_success 'a script ends at multi, so that the next lines do not run one by one' '
	printf "multi\ncreate /first\n" >input &&
	test_status 1 zkcli <input &&
	! zk exists /top/first
'

test_expect_success 'a lost reply is an unknown outcome, and an absent server is not' '
	mkdir relay && launch relay "$PYTHON" -B "$srcdir/t/model/relay.py" 0 0 "$server_port" &&
	wait_for 20 "grep 127.0.0.1 relay/log" && relay=$(cat relay/log) &&
	kill -s USR1 "$(cat relay/pid)" && wait_for 20 "grep ^armed relay/log" &&
	printf "create /lost" >input &&
	test_status 3 "$builddir/zkcli" -server "$relay" multi <input 2>err &&
	test_grep "outcome is unknown" err &&
	zk exists /lost &&
	test_status 1 "$builddir/zkcli" -server "$relay" multi <input 2>err &&
	test_grep "nothing was changed" err
'

test_expect_success 'a refused TTL names the key' '
	start_server plain && zk create /top "" &&
	test_fails_with extendedTypesEnabled zkcli create -t 1000 /ttl &&
	changes_nothing extendedTypesEnabled "create -t 1000 /ttl"
'

test_done
