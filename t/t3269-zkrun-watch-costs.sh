#!/bin/sh
test_description='zkrun watch examines only what has changed, and still finds what raises no event'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO,XATTR,ROOT
. "$srcdir/t/lib/zkrun.sh"

# The tree /t has 1,000 files, so no test lasts until its next periodic walk.

script count <<\END
echo >>"$ME/runs"
END

run_count () {
	wc -l <a/runs
}

# watch_tree OPTIONS [PATH]: "a" watches that path of the new mount m, and has run once.
watch_tree () {
	watched=m/${2-t} && mount_for_now m "$1" "$(cat proxy/addr)" && spawn a watch "$watched" count &&
	wait_for 30 'test -s a/runs'
}

# calls: how many requests the kernel has sent to m, roughly. A walk of /t takes over 1,000.
calls () {
	sed -n 's/^syscr: //p' "/proc/$(mount_pid m)/io"
}

requests () {
	four_letter "$server_port" srvr | sed -n 's/^Received: //p'
}

# sleeps: the task of "a" polls the three descriptors of changes_await.
sleeps () {
	find "/proc/$(reaper_of a)/task" -name syscall ! -path "*/task/$(reaper_of a)/*" \
		-exec awk '$3 == "0x3"' {} + | grep .
}

# look: an event without a change makes "a" look at its path; waits for the end of that.
look () {
	look_io=/proc/$(reaper_of a)/io && wait_for 30 sleeps && look_reads=$(grep ^syscr "$look_io") &&
	: >>"$watched/poke" && wait_for 30 "! grep -x '$look_reads' $look_io && sleeps"
}

# runs_after COMMAND...: a run follows. The runs that earlier changes have caused are over by then.
runs_after () {
	look && look && runs_before=$(run_count) &&
	"$@" && wait_for 20 "test \$(run_count) -gt $runs_before"
}

# set_acl PATH PERMISSIONS [ATTRIBUTES]: for everybody, by a client that is no mount.
set_acl () {
	zk run "$@" <<-\EOF
	from kazoo.security import ACL, ANYONE_ID_UNSAFE, Id
	entries = [ACL(0, Id("digest", text + ":0")) for text in args[2:]]
	zk.set_acls(args[0], [ACL(int(args[1]), ANYONE_ID_UNSAFE), *entries])
	EOF
}
all=31 no_read=30

test_expect_success 'a tree of 1,000 files' - <<\EOT
	start_server && start_proxy proxy && mount_zkfs other && echo x >other/unrelated &&
	mkdir other/empty &&
	zk run <<-\EOF
	zk.create("/t", None)
	zk.create("/t/poke", b"x")
	for d in range(10):
	    multi = zk.transaction()
	    multi.create("/t/%d" % d)
	    for f in range(100):
	        multi.create("/t/%d/%d" % (d, f), b"value")
	    multi.commit()
	EOF
EOT

# sync opens its directory. Opening m would continue the first walk, and could start read-ahead in /t.
for options in watch=tree watch=nodes noinotify
do
	test_expect_success "$options: neither a chmod elsewhere nor a change causes a walk" - <<-\EOT
		watch_tree $options && look && chmod 600 other/unrelated &&
		chmod 644 other/unrelated && sync m/empty &&
		calls=$(calls) && requests=$(requests) &&
		runs_after zk set /t/3/4 new && test_equal 2 "$(run_count)" &&
		echo "$(($(calls) - calls)) calls, $(($(requests) - requests)) requests" &&
		test $(($(calls) - calls)) -lt 500 && test $(($(requests) - requests)) -lt 100
	EOT
done

come_and_go () {
	zk run <<-\EOF
	multi = zk.transaction()
	multi.create("/t/5/brief")
	multi.delete("/t/5/brief")
	multi.commit()
	EOF
}

append_and_stay_open () {
	exec 7>>"$1" && test_when_finished 'exec 7>&-' && echo more >&7
}

# Other changes push all earlier ones out of the journal. With watch=nodes, only events of what the
# mount has asked about get there, so its own writes are the flood.
flood () {
	flood_dir=m/flood$(printf "/%0200d" $(seq 15)) && mkdir -p "$flood_dir" &&
	for i in $(seq 400)
	do
		echo "$i" >"$flood_dir/f" || return 1
	done
}

# paused COMMAND...: "a" does not look meanwhile.
paused () {
	silence "$(reaper_of a)" && test_when_finished "kill -s CONT $(reaper_of a)" &&
	"$@" && kill -s CONT "$(reaper_of a)"
}

walk () {
	paused eval 'flood && calls=$(calls)' &&
	wait_for 30 "test \$(calls) -gt $((calls + 1000))" && look
}

for options in watch=tree watch=nodes
do
	test_expect_success "$options: each kind of change is found, and a walk finds no more" - <<-\EOT
		mkdir -p other/t/new/deep && echo 1 >other/t/new/deep/f && watch_tree $options &&
		runs_after append_and_stay_open m/t/1/1 && exec 7>&- &&
		runs_after come_and_go &&
		runs_after chmod 600 other/t/new/deep/f &&
		runs_after zk set /t/2 'data of a directory' &&
		runs_after zk set /t/2 'more data' &&
		runs_after zk create /t/new/deep/f/.ephemeral 'in a former file' &&
		runs_after zk set /t/new/deep/f/.ephemeral 'under an escaped name' &&
		runs_after mv m/t/new m/t/moved &&
		runs_after zk set /t/moved/deep/f/.ephemeral moved &&
		runs_after zk rmr /t/moved &&
		runs_after zk set /t/9/9 last &&
		look && look && count=$(run_count) && walk && test_equal "$count" "$(run_count)"
	EOT
done

test_expect_success 'a new file of this mount counts from its commit' - <<\EOT
	watch_tree rw && exec 7>m/t/1/unborn && test_when_finished 'exec 7>&-' &&
	runs_after zk set /t/1/2 new && runs_after sync m/t/1/unborn &&
	runs_after zk set /t/1/unborn new
EOT

# Only servers that check no ACL for exists, such as 3.8.0, let the mount show such a file.
test_expect_success 'an unreadable file is polled, without the rest of the tree' - <<\EOT
	set_acl /t/4/4 $no_read && watch_tree rw && look && calls=$(calls) &&
	if zk exists /t/4/4
	then
		runs_after zk set /t/4/4 secret && runs_after zk set /t/4/4 'another secret'
	else
		runs_after set_acl /t/4/4 $all
	fi &&
	test $(($(calls) - calls)) -lt 1000 && set_acl /t/4/4 $all
EOT

create_unreadable () {
	zk run "$1" <<-\EOF
	from kazoo.security import ACL, ANYONE_ID_UNSAFE
	zk.create(args[0], acl=[ACL(30, ANYONE_ID_UNSAFE)])
	EOF
}

test_expect_success 'what the mount learns without an event is found without a walk' - <<\EOT
	chmod 755 other/t/6/6 && watch_tree rw &&
	runs_after eval "set_acl /t/6/6 $all zkfs=1 && sync m && stat m/t/6/6" &&
	runs_after eval 'create_unreadable /t/6/secret && sync m && stat m/t/6'
EOT

if test "$TEST_SERVER" = zkfsd
then
	test_expect_success 'zkfsd is asked about what no event reports' - <<-\EOT
		chmod 755 other/t/6/7 && watch_tree timeout=2 &&
		runs_after set_acl /t/6/7 $all zkfs=1 && runs_after create_unreadable /t/7/secret
	EOT
fi

test_expect_success 'a directory that this mount makes unreadable loses its entries' - <<\EOT
	watch_tree rw && test_when_finished "set_acl /t/5 $all" &&
	runs_after setfattr -n user.zk.acl -v world:anyone:cdwa m/t/5
EOT

test_expect_success 'a periodic walk finds what no server reports' - <<\EOT
	mkdir -p other/small/d && echo 1 | tee other/small/poke other/small/d/f &&
	chmod 755 other/small/d/f &&
	watch_tree timeout=2,watch=nodes small &&
	runs_after set_acl /small/d/f $all zkfs=1 && runs_after create_unreadable /small/d/secret
EOT

test_expect_success 'a change is found below a bind mount of another directory' - <<\EOT
	mkdir -p other/shared other/t/3/bound && echo 1 >other/shared/f && watch_tree rw &&
	runs_after eval 'mount --bind m/shared m/t/3/bound && chmod 700 other/t/3' &&
	test_when_finished 'umount -l m/t/3/bound' && runs_after zk set /shared/f 2
EOT

# journal DIRECTORY [SUFFIX]
journal () {
	getfattr --only-values -n "user.zk.journal${2+.$2}" "$1"
}

journal_loses_a_change () {
	ticket=$(journal m/t) && zk set /t/7/7 early && sync m &&
	test_equal 7 "$(journal m/t "$ticket")" && flood &&
	test_fails_with 'too large' journal m/t "$ticket"
}

test_expect_success 'a change is found after the journal has dropped it' - <<\EOT
	watch_tree rw && runs_after paused journal_loses_a_change
EOT

# The kernel checks the caller against the mode that the directory has now.
test_expect_success 'the journal reveals no names from a time when the directory was private' - <<\EOT
	mount_for_now m && mkdir m/public && early=$(journal m/public) &&
	mkdir -m 700 m/public/moved m/public/opened &&
	echo x | tee m/public/moved/secret m/public/opened/secret &&
	mv m/public/moved m/private && mkdir m/public/moved &&
	rm m/public/opened/secret && chmod 755 m/public/opened &&
	for dir in m/public/moved m/public/opened
	do
		test_fails_with 'too large' journal $dir "$early" && ticket=$(journal $dir) &&
		test_fails_with 'too large' journal $dir "${early%.*}.${ticket#*.}" && mkdir $dir/new &&
		test_equal new "$(journal $dir "$ticket.${early%.*}")" || return 1
	done &&
	ticket=$(journal m/public/moved) && rm -r m/public/moved && mkdir m/public/moved &&
	test_fails_with 'too large' journal m/public/moved "$ticket"
EOT

# cut_off COMMAND...: neither m nor "a" sees anything of it before the next connection.
cut_off () {
	stop_proxy proxy && "$@" && start_proxy proxy &&
	wait_for 30 'test "$(status_of m state)" = CONNECTED'
}

for options in watch=tree watch=nodes
do
	test_expect_success "$options: a change during a disconnection is found" - <<-\EOT
		watch_tree $options && runs_after paused cut_off zk set /t/8/8 missed &&
		runs_after cut_off come_and_go
	EOT
done

test_expect_success 'a reconnection causes a walk only if the server cannot name the changes' - <<\EOT
	watch_tree rw && look && calls=$(calls) && runs_after cut_off zk set /t/8/9 missed &&
	look && look && calls=$(($(calls) - calls)) &&
	case $TEST_SERVER in
	zkfsd) test $calls -lt 1000 ;;
	*) test $calls -gt 1000 ;;
	esac
EOT

test_expect_success 'the journal of a new mount is not taken for that of the old one' - <<\EOT
	watch_tree rw &&
	runs_after paused eval 'umount_zkfs m && zk set /t/8/7 missed && mount_in_background m &&
		getfattr -n user.zk.journal m/t'
EOT

test_done
