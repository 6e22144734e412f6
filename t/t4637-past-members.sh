#!/bin/sh
test_description='zkcli asks the other members for the history that one lacks'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without OPENSSL

on () {
	server_addr=$(address_of "$@" | paste -sd , -)
}

# until_seen PATTERN COMMAND...: zkcli begins with a random server, so repeat the command until its
# standard error matches. It must succeed each time.
until_seen () {
	seen_pattern=$1
	shift
	for _ in $(seq 100)
	do
		"$@" 2>err || { cat err >&2; return 1; }
		! grep "$seen_pattern" err || return 0
	done
	return 1
}

# prints TEXT COMMAND...: as alice.
prints () {
	prints_text=$1
	shift
	as alice "$@" >out &&
	test_equal "$prints_text" "$(cat out)"
}

# logs SIZES ARGUMENT...: the sizes in the lines of that log.
logs () {
	logs_sizes=$1
	shift
	as alice log "$@" >out &&
	test_equal "$logs_sizes" "$(awk '/^0x/ { printf "%s", $4 }' out)"
}

# miss N COMMAND...: member N is down during these commands, and then needs a snapshot.
miss () {
	miss_at=$1
	shift
	on "$miss_at" && cli sync / && stop_member "$miss_at" &&
	on 1 && lines "$@" | as alice &&
	zk run <<-\END &&
	zk.ensure_path("/busy")
	for _ in range(70):
	    zk.set("/busy", bytes(1000000))
	END
	start_member zkfsd "$miss_at"
}

test_expect_success 'member 1 keeps no history, 2 has lost its own, and observer 3 has all' '
	make_authority && make_certificate server &&
	observers="3 4" &&
	make_ensemble 4 client.portUnification=true $(tls_lines) &&
	echo history.retain=0 >>1/zoo.cfg &&
	free_port && http_port=$ret_port &&
	lines admin.enableServer=true "admin.serverPort=$http_port" >>3/zoo.cfg &&
	start_member zkfsd $members &&
	on 3 && cli log /never &&
	cli create /app && as alice create /app/a 1 auth::cdrwa &&
	zxid=$(now) && time=$(date -u +%Y-%m-%dT%H:%M:%S.%3NZ) &&
	as alice set /app/a 22 &&
	on 2 && cli sync / && stop_member 2 && rm -r 2/data/zkfs-1/history* &&
	start_member zkfsd 2 && serves 1 && serves 3 && serves 4 &&
	using_3="Using the history of $(address_of 3)"
'

test_expect_success 'log fails instead of listing nothing, and logs in at no unlisted server' '
	on 2 && test_fails_with "list all members in -server" as alice log /app/a &&
	test_fails_with "list all members in -server" as alice revert /app "$zxid" &&
	on 1 2 && test_fails_with "list all members in -server" as alice log /app/a &&
	on 1 2 3 && logs "" /never
'

test_expect_success 'reads and log go to a member that has the moment' '
	as alice set /app/a 333 &&
	for member in 1 2
	do
		on $member 3 &&
		until_seen "$using_3" prints 1 get "/zookeeper/at/$zxid/app/a" &&
		until_seen "$using_3" prints "[a]" ls "/zookeeper/at/$time/app" &&
		until_seen "^$(address_of $member): " logs 32 --since "$time" /app/a &&
		until_seen "^$(address_of $member): " logs 321 -p /app/a &&
		test_grep "^$(address_of 3): History reaches" err &&
		test_grep "^+22$" out || return 1
	done
'

test_expect_success 'the next command uses the original session again' '
	read_between () {
		lines "create -e /e" "ls /zookeeper/at/$zxid/app" "getEphemerals /" quit | cli >out &&
		grep -Fx "[/e]" out
	} &&
	until_seen "$using_3" read_between
'

test_expect_success 'if nobody has the moment, each member says why' '
	on 1 2 3 &&
	test_status 1 cli get /zookeeper/at/1w/app 2>err &&
	test_grep "^$(address_of 1): This server keeps no history" err &&
	test_equal 2 "$(grep -c "^127.0.0.1:.*history reaches" err)"
'

test_expect_success 'revert moves there with its chroot and its certificate' '
	{ echo zookeeper.client.secure=true && tls_lines zookeeper.ssl.; } >client.properties &&
	secure () { cli -client-configuration client.properties "$@"; } &&
	undo_delete () {
		secure delete /tls && secure revert /tls "$moment" &&
		lines "sync /" "get /tls" | secure | grep -x secret
	} &&
	on 3 && secure create /app/tls secret auth::cdrwa && moment=$(now) &&
	on 1 3 && server_addr=$server_addr/app &&
	until_seen "$using_3" undo_delete
'

test_expect_success 'a member that is silent or down is named and skipped' '
	on 1 3 4 &&
	kill -STOP "$(cat 4/pid)" &&
	{
		cli -timeout 3000 get /zookeeper/at/1w/app 2>err
		kill -CONT "$(cat 4/pid)"
	} &&
	test_grep "Cannot ask $(address_of 4)" err &&
	test_grep "^$(address_of 3): .*history reaches" err &&
	stop_member 4 &&
	until_seen "Cannot ask $(address_of 4)" logs 321 /app/a &&
	start_member zkfsd 4
'

test_expect_success 'log continues before a gap, and says what is missing' '
	on 3 && cli create /ids && before=$(now) &&
	miss 3 "set /app/a 4444" "create -s /ids/" "deleteall /ids" "create /brief" "delete /brief" &&
	inside=$(as alice stat /app/a | sed -n "s/^mZxid = //p") &&
	as alice set /app/a 55555 &&
	on 3 && logs 5321 /app/a 2>err &&
	test_grep "No server that was asked has the changes after zxid .* up to zxid" err &&
	test_fails_with "No server that was asked" cli log /brief &&
	test_fails_with "No server that was asked" as alice log --since "$before" /app/a &&
	test_fails_with "in a gap" as alice revert /app/a "$inside"
'

test_expect_success FUSE 'a mount delivers the changes before a gap, and then fails' '
	mount_for_now mnt &&
	test_status 1 timeout 30 cat "mnt/.zkfs/since/$zxid" >out &&
	test_grep "CREATED /ids$" out
'

test_expect_success 'the page of a znode links to the changes before a gap' '
	page="http://127.0.0.1:$http_port/tree?path=" &&
	older=$(curl -s --noproxy "*" "$page/app" | grep -o "before=0x[0-9a-f]*") &&
	curl -s --noproxy "*" "$page/e&$older" | grep "its session was closed"
'

test_expect_success 'revert prefers a member without a later gap' '
	on 3 && test_fails_with "gap" cli revert -n /ids "$before" &&
	on 3 4 && until_seen "Using the history of $(address_of 4)" cli revert -n /ids "$before"
'

test_expect_success 'two members fill the gaps of each other' '
	miss 4 "set /app/a 666666" &&
	as alice set /app/a 7777777 &&
	on 4 && logs 754321 /app/a &&
	on 3 4 && logs 7654321 /app/a 2>err &&
	! grep "No server" err &&
	logs 7654 -R --since "$before" /app &&
	until_seen "Using the history of $(address_of 4)" prints 4444 get "/zookeeper/at/$inside/app/a"
'

test_expect_success 'status shows the history of all members, through any one of them' - <<\EOT
	shows_all () {
		cli status | sed -n 's/: [0-9.]*\(s\|min\) /: SPAN /; s/^History of server //p' >actual &&
		test_cmp expected actual
	} &&
	stop_member 4 &&
	lines "1: none" "2: SPAN (retention: 24h)" "3: SPAN with 1 gap (retention: 24h)" \
		"4: unknown" >expected &&
	for member in 1 2 3
	do
		on $member && wait_for 30 shows_all || return 1
	done &&
	cli status --json | grep '"id": 3,.*"history_ms": [1-9].*"history_gaps": 1}'
EOT

test_done
