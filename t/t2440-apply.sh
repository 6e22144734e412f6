#!/bin/sh
test_description='zkcli apply makes a subtree equal to a directory, in one transaction'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"
test_with_recent_apache
test_on_both_servers
umask 022

prereq_OURS () {
	test "$TEST_SERVER" = zkfsd || { echo "only zkfsd has a history"; return 1; }
}

# acl_of PATH: as the super user sees it, on one line and without hashes.
acl_of () {
	zk run "$1" <<-\END
	zk.add_auth("digest", "super:test")
	print(*(f"{acl.id.id.split(':')[0]}:{acl.perms}" for acl in zk.get_acls(args[0])[0]))
	END
}

# written PATH...: their mzxids, each once.
written () {
	for path
	do
		zk stat "$path" mzxid
	done | sort -u
}

test_expect_success 'apply -n shows the differences, and changes nothing' '
	start_server server "$super_digest" enforceQuota=true &&
	mkdir -p conf/sub conf/.git && echo one >conf/a && echo two >conf/sub/b &&
	printf "\0" >conf/binary && echo head >conf/.git/HEAD &&
	cli apply -n conf /app >out &&
	lines "create /app" "create /app/a" "@@ -0,0 +1,1 @@" +one "create /app/binary" \
		"(Binary values differ)" "create /app/sub" "create /app/sub/b" "@@ -0,0 +1,1 @@" +two \
		"Would apply conf to /app: 5 created, 0 deleted, 0 values and 0 ACLs set" >expected &&
	test_cmp expected out && ! zk exists /app
'

test_expect_success 'it is one transaction, which skips .git and adds nothing to the ACLs' '
	cli apply conf /app >out &&
	test_equal 1 "$(written /app /app/a /app/sub/b | wc -l)" &&
	test_equal two "$(cli get /app/sub/b | head -n 1)" && ! zk exists /app/.git &&
	test_equal anyone:31 "$(acl_of /app/sub/b)" &&
	if test "$TEST_SERVER" = zkfsd
	then test_grep "^To undo it, run: undo 0x[0-9a-f]*$" out
	else test_grep "keeps no history" out
	fi
'

test_expect_success 'only what differs is written, and --check tells it' '
	cli apply --check conf /app && cli apply conf /app | grep "Nothing to change" &&
	before=$(written /app /app/sub /app/sub/b) && echo new >conf/a &&
	test_status 1 cli apply --check conf /app >out && test_equal "/app/a differs" "$(cat out)" &&
	cli apply conf /app && test_equal "$before" "$(written /app /app/sub /app/sub/b)" &&
	test_status 2 cli apply --check absent /app
'

test_expect_success 'only --delete removes, and it spares exclusions, ephemerals and locks' - <<\EOT
	lines "create /app/old" "create /app/old/x" "create /app/local" "create /app/sub/c.tmp" \
		"create /app/.git" "create /app/held v" "create -e /app/member" \
		"create -e /app/held/0123456789abcdef0123456789abcdef__lock__0000000000" | cli &&
	echo junk >conf/d.tmp &&
	cli apply --exclude '*.tmp' conf /app && zk exists /app/old/x && ! zk exists /app/d.tmp &&
	test_fails_with "excluded, but was not found" cli apply --delete --exclude /app/locl conf /app &&
	cli apply --delete --exclude '*.tmp' --exclude /app/local conf /app &&
	test_equal "[.git, a, binary, held, local, member, sub]" "$(cli ls /app)" &&
	zk exists /app/sub/c.tmp && rm conf/d.tmp &&
	ln -s a conf/held && test_fails_with "cannot be replaced" cli apply conf /app && rm conf/held &&
	echo mine >conf/member && test_fails_with "is ephemeral" cli apply conf /app && rm conf/member
EOT

test_expect_success 'existing znodes keep their ACLs, and new ones inherit' '
	mkdir own && echo 1 >own/old &&
	lines "create /own text auth::cdrwa" "create /own/old 0 auth::cdrwa,world:anyone:r" | as alice &&
	echo 2 >own/new && as alice apply own /own &&
	test_equal "alice:31 anyone:1" "$(acl_of /own/old)" && test_equal alice:31 "$(acl_of /own/new)" &&
	test_equal text "$(as alice get /own)" &&
	echo 3 >own/old && test_fails_with "may not read" as bob apply own /own
'

test_expect_success 'a directory with a value is not replaced when it loses its last child' '
	mkdir -p valued/sub && lines "create /valued" "create /valued/sub v" "create /valued/sub/f" | cli &&
	before=$(written /valued/sub) && cli apply --delete valued /valued &&
	test_equal "$before" "$(written /valued/sub)" && cli apply --check valued /valued
'

test_expect_success 'a client that may only read can check' '
	mkdir sealed && echo 1 >sealed/f &&
	lines "create /sealed" "create /sealed/f 0 world:anyone:r" | cli &&
	test_status 1 cli apply --check sealed /sealed && test_fails_with "may not write" cli apply sealed /sealed
'

test_expect_success 'a private file stays private, also by its directory' '
	mkdir -p keys/inner && echo 1 >keys/key && echo 2 >keys/inner/f && chmod 600 keys/key &&
	chmod 700 keys/inner && as alice apply keys /keys && as alice apply --check keys /keys &&
	test_fails_with "Insufficient permission" cli get /keys/key &&
	test_fails_with "Insufficient permission" cli get /keys/inner/f &&
	as alice apply keys/inner /keys/inner/deep && chmod 755 keys/inner &&
	as alice apply keys/inner /keys/inner/deep &&
	test_fails_with "Insufficient permission" cli get /keys/inner/deep/f &&
	cli apply keys /open-keys 2>err && test_grep "only mounts enforce" err
'

test_expect_success 'a directory takes what the local one lacks along when it closes or opens' '
	test_fails_with "wider mode" as alice apply keys /keys &&
	as alice apply --delete keys /keys && cli get /keys/inner/f &&
	cli create /keys/inner/extra x && chmod 700 keys/inner && as alice apply keys /keys &&
	test_fails_with "Insufficient permission" cli get /keys/inner/extra
'

test_expect_success 'what an interruption, an exclusion or a run without a login has left open is closed' '
	as alice apply keys /open-keys &&
	test_fails_with "Insufficient permission" cli get /open-keys/key &&
	test_fails_with "Insufficient permission" cli get /open-keys/inner/f &&
	lines "create /keys/inner/left x" "create /keys/inner/skipped x" \
		"create /keys/inner/hidden x ip:192.0.2.1:r" | as alice &&
	as alice apply --exclude skipped keys /keys &&
	test_fails_with "Insufficient permission" cli get /keys/inner/left &&
	test_fails_with "Insufficient permission" cli get /keys/inner/skipped
'

test_expect_success 'but an ACL that somebody has opened stays' '
	as alice setAcl /keys/key auth::cdrwa,world:anyone:r && echo 3 >keys/key &&
	as alice apply keys /keys && test_equal 3 "$(cli get /keys/key | head -n 1)"
'

test_expect_success OURS 'a narrower mode is set before the transaction, and a wider one after it' '
	mkdir modes && echo 1 | tee modes/closes >modes/opens && chmod 600 modes/opens &&
	as alice apply modes /modes && dump /modes >first && moment=$(now) &&
	echo 2 | tee modes/closes >modes/opens && chmod 600 modes/closes && chmod 644 modes/opens &&
	as alice apply modes /modes >out &&
	as alice log -R --since "$moment" /modes | grep -v __rlock__ | tac >log &&
	lines "setACL - /modes/closes" "setData 2 /modes/closes" "setData 2 /modes/opens" \
		"setACL - /modes/opens" >expected && changes log >actual && test_cmp expected actual &&
	as alice $(sed -n "s/^To undo it, run: //p" out) &&
	test_equal 1 "$(cli get /modes/closes | head -n 1)" && ! cli get /modes/opens
'

test_expect_success FUSE 'a mount shows the same names, modes, links and types' - <<\EOT
	mkdir -p odd/empty odd/becomes-file/sub odd/valued && mount_for_now m authfile=alice.auth &&
	echo x | tee odd/becomes-dir odd/becomes-link odd/valued/.data odd/%2Edata "odd/$(printf 'caf\351')" >odd/run &&
	chmod 750 odd/run && ln -s run odd/link && : >odd/nothing &&
	is_shown () {
		as alice apply --delete odd /odd && as alice apply --check --delete odd /odd &&
		(cd odd && find . -printf '%p %y %m %l\n' | sort) >expected &&
		wait_for 10 "(cd m/odd && find . -printf '%p %y %m %l\n' | sort) | cmp - expected" &&
		diff -r odd m/odd
	} &&
	is_shown && rm -r odd/becomes-* && mkdir odd/becomes-dir && echo y >odd/becomes-file &&
	ln -s nothing odd/becomes-link && test_fails_with "need --delete" as alice apply odd /odd &&
	is_shown
EOT

test_expect_success ROOT "another user's program does not become setuid for the caller" '
	mkdir tools && echo x >tools/run && chown 65534 tools/run && chmod 4755 tools/run &&
	cli apply tools /tools && acl_of /tools/run | grep "mode=0755" && cli apply --check tools /tools
'

test_expect_success 'what is too large for one transaction needs --force' '
	mkdir large && seeded_bytes 600000 | tee large/a >large/b &&
	test_fails_with "cannot be one transaction" cli apply large /large && ! zk exists /large &&
	seeded_bytes 2000000 >large/c &&
	test_fails_with "too large for the servers" cli apply --force large /large && ! zk exists /large &&
	rm large/c && cli apply --force large /large && cli apply --check large /large
'

test_expect_success OURS 'so does what must first free space in a quota' '
	mkdir full && echo 1 >full/old && cli apply full /full && cli setquota -N 2 /full &&
	mv full/old full/new && test_fails_with "cannot be one transaction" cli apply --delete full /full &&
	zk exists /full/old && cli apply --force --delete full /full && cli apply --check --delete full /full
'

test_expect_success 'a directory that cannot be read as a whole changes nothing' '
	mkdir bad && echo 1 >bad/a && mkfifo bad/pipe &&
	test_fails_with "no file, directory or link" cli apply bad /bad &&
	touch bad/.ephemeral && test_fails_with reserved cli apply --exclude pipe bad /bad &&
	rm bad/.ephemeral bad/pipe && touch "bad/$(printf "a\tb")" &&
	test_fails_with "no new znode can have this name" cli apply bad /bad &&
	rm bad/a?b && (umask 077 && echo secret >bad/.data) && test_fails_with "private .data" cli apply bad /bad &&
	test_fails_with "Not a directory" cli apply bad/a /bad &&
	test_fails_with "No such file" cli apply "" /bad &&
	test_fails_with "parent does not exist" cli apply own /bad/sub && ! zk exists /bad
'

test_expect_success 'it starts again if another client changes a file that it would not write' '
	mkdir race && echo 1 | tee race/a >race/b && cli apply race /race && echo 2 >race/a &&
	raced /race/b 1 apply race /race && cli apply --check race /race
'

test_expect_success OURS 'or if another client adds one, with --delete' '
	echo 3 >race/a && RACE=create raced /race/c 1 apply --delete race /race && ! zk exists /race/c
'

test_expect_success 'a chroot is respected' '
	(server_addr=$server_addr/race && cli apply own /) && zk exists /race/new
'

test_done
