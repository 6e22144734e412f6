#!/bin/sh
test_description='a reconnection or a setACL costs a mount only what has changed'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"
test_skip_file_without FUSE,KAZOO,INOTIFYWAIT

make_tree () {
	lines "create /tree" "create /w" "create /far" "create /far/g" | cli &&
	seq 500 | sed 's,.*,create /tree/& old,' | cli
}

# serve NAME [LINE...]: a server with 500 files in /tree, and the proxy NAME.way to it.
serve () {
	serve_name=$1
	shift
	start_zkfsd "$serve_name" maxSessionTimeout=120000 "$@" &&
	make_tree && way=$serve_name.way && start_proxy "$way"
}

# attach NAME [OPT]: mounts that server, and reads all files.
attach () {
	mount_zkfs "$1" "timeout=120,nocto${2:+,$2}" "$(cat "$way/addr")" &&
	cat "$1"/tree/* >/dev/null
}

# requests NAME: what the connection of that mount has carried, pings included.
requests () {
	four_letter "$server_port" cons |
		sed -n "/sid=$(status_of "$1" session),/s/.*recved=\([0-9]*\).*/\1/p" | grep .
}

# is_cached NAME: the first read renews the cache, and the next hundred need no requests.
is_cached () {
	cached_before=$(requests "$1") && cat "$1/tree/1" >/dev/null &&
	seq 100 199 | sed "s,^,$1/tree/," | xargs cat >/dev/null &&
	cached_cost=$(($(requests "$1") - cached_before)) && test "$cached_cost" -lt 30
}

disconnect () {
	stop_proxy "$way" && wait_for 30 "! grep '^state CONNECTED' $1/.zkfs/status"
}

# The comparison is over when the sync returns.
reconnect () {
	start_proxy "$way" && wait_for 60 "grep '^state CONNECTED' $1/.zkfs/status" && sync "$1"
}

# No mount looks /far up, so these events cause no requests.
raise_unread_events () {
	lines "set /far/g 1" "set /far/g 2" | cli
}

has_walked () {
	grep "comparing all files" "$1.log"
}

# raises_missed_events NAME [BEFORE AFTER]: those commands run around the changes that it misses.
# Only the files with "held" in their names are looked up.
raises_missed_events () {
	for name in set gone again
	do
		lines "create /w/$name old" "create /w/held-$name old" || return 1
	done | cli &&
	lines "create /w/to-dir old" "create /w/dir" "create /w/dir/f old" | cli && sync "$1" &&
	ls "$1/w" && cat "$1"/w/held-* "$1/w/to-dir" "$1/w/dir/f" &&
	watch events -e create,delete,close_write "$1/w" &&
	disconnect "$1" && ${2:-:} &&
	for name in "" held-
	do
		lines "set /w/${name}set new" "delete /w/${name}gone" \
			"delete /w/${name}again" "create /w/${name}again new" || return 1
	done | cli &&
	lines "create /w/new new" "create /w/brief" "delete /w/brief" "create /w/to-dir/f new" \
		"deleteall /w/dir" | cli &&
	${3:-:} && reconnect "$1" &&
	test_equal newnewnewnewnewnew "$(cd "$1/w" && cat ./*set ./*again new to-dir/f)" &&
	after_a_marker events "$1/w" &&
	grep -v "CLOSE.*\(again\|new\|to-dir\)$" events.before |
		sed "s/,.* / /; s, $1/w/, ," | sort >actual &&
	lines "CLOSE_WRITE held-set" "CLOSE_WRITE set" "CREATE again" "CREATE held-again" \
		"CREATE new" "CREATE to-dir" "DELETE again" "DELETE dir" "DELETE gone" \
		"DELETE held-again" "DELETE held-gone" "DELETE to-dir" >expected &&
	test_cmp expected actual
}

test_expect_success 'without changes, a reconnection takes few requests and keeps the cache' '
	serve server && attach m &&
	disconnect m && reconnect m &&
	test "$(requests m)" -lt 20 &&
	is_cached m
'

test_expect_success 'what has changed is read again and raised, and nothing else' '
	raises_missed_events m && ! has_walked m &&
	test "$(requests m)" -lt 150
'

test_expect_success ROOT 'a file without an inode is not read from the old cache' '
	drop_unused_inodes m && wait_for 10 "test \$(status_of m inodes) -lt 10" &&
	disconnect m && cli set /tree/2 new && cli delete /tree/3 && reconnect m &&
	is_cached m &&
	test_equal new "$(cat m/tree/2)" && test ! -e m/tree/3 && ! has_walked m
'

# hides NUMBER: the mount m finds out that /tree/NUMBER is unreadable, and that a name has come.
hides () {
	is_cached m &&
	test_fails_with "Permission denied" cat "m/tree/$1" &&
	ls m/w >names && test_grep "^hidden$1$" names
}

hide () {
	lines "setAcl /tree/$1 auth::cdrwa" "create /w/hidden$1 secret auth::cdrwa" | as alice
}

test_expect_success 'a setACL and an unreadable child void only what they touch' '
	ls m/w && hide 4 && sync m && hides 4
'

test_expect_success 'so they do before and during a disconnection' '
	hide 5 && disconnect m && reconnect m && hides 5 &&
	disconnect m && hide 6 && reconnect m && hides 6 && ! has_walked m
'

test_expect_success 'after too many such changes, the whole cache is void' '
	raw "$server_port" <<-\END &&
	client = Client(port)
	client.connect()
	paths = [b"/w/%d" % i for i in range(4100)]
	private = [(31, b"digest", b"a:b")]
	client.send_frame(request(1, *multi([create(path, entries=private) for path in paths])))
	assert client.reply() == (1, 0)
	END
	hide 7 && sync m && cat m/tree/1 m/tree/2 m/tree/8 &&
	test_fails_with "Permission denied" cat m/tree/7 &&
	umount_zkfs m
'

test_expect_success 'the option stale still has the files after a reconnection' '
	serve second && attach s stale && cat s/tree/1 &&
	disconnect s && wait_for 60 "grep stale_since s/.zkfs/status" &&
	test_equal old "$(cat s/tree/1)" && cli set /tree/2 new &&
	reconnect s && test "$(requests s)" -lt 30 &&
	disconnect s && wait_for 60 "grep stale_since s/.zkfs/status" &&
	test_equal oldold "$(cat s/tree/1 s/tree/3)" &&
	test "$(timeout 1 cat s/tree/2)" != old &&
	reconnect s && umount_zkfs s
'

test_expect_success ROOT 'what the option stale has recalled is not kept' '
	serve third && attach t stale &&
	drop_unused_inodes t && wait_for 10 "test \$(status_of t inodes) -lt 10" &&
	cli create /tree/2/child && sync t &&
	disconnect t && wait_for 60 "grep stale_since t/.zkfs/status" && test -f t/tree/2 &&
	reconnect t && cat t/tree/1 t/tree/3 &&
	test -d t/tree/2 && umount_zkfs t
'

test_expect_success 'a connection with other rights does not use what the last one has read' '
	serve lax skipACL=yes && as alice setAcl /tree/2 auth::cdrwa && attach l &&
	disconnect l && stop_server lax && sed -i /skipACL/d lax/zoo.cfg && start_zkfsd lax &&
	reconnect l && ! has_walked l && cat l/tree/1 l/tree/3 &&
	test_fails_with "Permission denied" cat l/tree/2 &&
	umount_zkfs l
'

restart_lax () {
	stop_server lax && sed -i /skipACL/d lax/zoo.cfg && echo "skipACL=$1" >>lax/zoo.cfg &&
	start_zkfsd lax
}

# Any access to the mount could renew its cache, so the server shows that it has asked.
has_asked () {
	four_letter "$server_port" cons | grep "queued=0,.*sid=$1,.*lop=GETD"
}

test_expect_success 'a change that one connection could not see is found by the next' '
	restart_lax yes && attach i && session=$(status_of i session) &&
	restart_lax no && wait_for 60 "has_asked $session" &&
	as alice set /tree/2 new && raise_unread_events &&
	restart_lax yes && sync i && cat i/tree/1 i/tree/4 &&
	test_equal new "$(cat i/tree/2)" && umount_zkfs i
'

# Events do not keep a session from a server that lacks their changes.
test_expect_success 'what was read from a lagging server is not kept' '
	serve ahead && cli create /far/f old && attach a &&
	prepare_server behind maxSessionTimeout=120000 && silence "$(cat ahead/pid)" &&
	cp -a ahead/data behind/ && kill -s CONT "$(cat ahead/pid)" &&
	cli set /far/f new && raise_unread_events &&
	stop_server ahead && wait_for 30 "grep \"is lost\" a.log" && disconnect a &&
	start_zkfsd behind && reconnect a && has_walked a && test_equal old "$(cat a/far/f)" &&
	disconnect a && start_zkfsd ahead &&
	reconnect a && cat a/tree/1 a/tree/2 &&
	test_equal new "$(cat a/far/f)" && umount_zkfs a
'

test_expect_success 'a server that was set back, and has used the zxids again, is not believed' '
	serve copied && attach c &&
	stop_server copied && cp -a copied/data backup && start_zkfsd copied &&
	wait_for 60 "sync c" && lines "set /tree/2 undone" "set /tree/2 undone" | cli && sync c &&
	test_equal undone "$(cat c/tree/2)" &&
	disconnect c && stop_server copied && rm -r copied/data && mv backup copied/data &&
	start_zkfsd copied && seq 20 | sed "s,^,set /tree/3 ," | cli &&
	reconnect c && has_walked c && cat c/tree/1 &&
	test_equal old20 "$(cat c/tree/2 c/tree/3)" &&
	umount_zkfs c
'

test_expect_success 'without a history, the mount compares everything' '
	serve forgetful history.retain=0 && attach f &&
	raises_missed_events f && has_walked f &&
	test "$(requests f)" -gt 500 && umount_zkfs f
'

# The names are newer than the mount's list of the directory, and the kernel drops their inodes.
test_expect_success ROOT 'it also finds the deletion of a file whose inode is forgotten' '
	cli create /late && mount_zkfs n timeout=120 "$(cat "$way/addr")" &&
	cli create /late/old && sync n && ls n/late && watch late -e create,delete n/late &&
	touch n/late/own &&
	lines "create /late/gone" "create /late/again" "create /late/stays" "create /late/early" | cli &&
	wait_for 30 "test \$(grep -c CREATE late) = 5" &&
	drop_unused_inodes n && wait_for 10 "test \$(status_of n inodes) -lt 5" &&
	cli delete /late/early && wait_for 30 "grep DELETE late" && disconnect n &&
	lines "delete /late/gone" "delete /late/own" "delete /late/again" "create /late/again" | cli &&
	reconnect n && has_walked n && disconnect n && reconnect n && after_a_marker late n/late &&
	sed "1,6d; s/,.* / /; s, n/late/, ," late.before | sort >actual &&
	lines "CREATE again" "DELETE again" "DELETE gone" "DELETE own" >expected &&
	test_cmp expected actual && umount_zkfs n
'

sync_follower () {
	(server_addr=$(address_of "$follower") && cli sync /)
}

# The follower's history has a change after the mount's last one, and then the gap.
stop_follower () {
	cli set /far/g before && sync_follower && stop_member "$follower"
}

catch_up_by_snapshot () {
	seq 100 | sed 's,^,set /far/g ,' | cli && wait_for 60 "tree_is_written $(leader)" &&
	start_member zkfsd "$follower"
}

test_expect_success 'so it does at a member whose history has a gap' '
	make_ensemble 3 commitLogCount=10 maxSessionTimeout=120000 && start_member zkfsd 1 2 3 &&
	server_addr=$(address_of "$(leader)") && follower=$(a_follower) &&
	server_port=$(cat "$follower/port") && make_tree && way=gap.way && start_proxy "$way" &&
	sync_follower && attach g &&
	raises_missed_events g stop_follower catch_up_by_snapshot &&
	has_walked g | grep "has a gap" &&
	disconnect g && reconnect g && test_equal 1 "$(has_walked g | wc -l)" &&
	umount_zkfs g && stop_ensemble
'

test_done
