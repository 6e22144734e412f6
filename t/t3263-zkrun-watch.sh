#!/bin/sh
test_description='zkrun watch and zkrun wait: no change is missed, and an outage is no removal'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO
. "$srcdir/t/lib/zkrun.sh"

# record PATH: logs all values below PATH in one line. The locks "before" and "after" delay it.
script record <<\END
mkdir "$ME/running" || echo overlap >>"$ME/runs"
flock before true
echo $(grep -rhs . "$1" | sort | grep . || echo nothing) >>"$ME/runs"
flock after true
rmdir "$ME/running"
END

# sees LINE: the last run of "a" has logged that.
sees () {
	wait_for 20 "test \"\$(tail -n 1 a/runs)\" = '$1'"
}

is_watching () {
	wait_for 10 "grep -q ^inotify /proc/\$(reaper_of $1)/fdinfo/*"
}

test_expect_success 'a path is watched before it exists, and through replacement and removal' - <<\EOT
	start_server && start_proxy proxy && mount_zkfs m2 &&
	mount_zkfs m1 timeout=2 "$(cat proxy/addr)" &&
	spawn a watch m1/d/f record m1/d/f && sees nothing &&
	mkdir m2/d && echo 1 >m2/d/f && sees 1 &&
	echo 2 >m2/new && mv m2/new m2/d/f && sees 2 &&
	rm -r m2/d && sees nothing &&
	mkdir m2/v3 m2/v4 && echo 3 >m2/v3/f && echo 4 >m2/v4/f &&
	ln -s v3 m2/d && sees 3 && ln -sfn v4 m2/d && sees 4 && echo 5 >m1/v4/f && sees 5 &&
	tell a TERM && ends a 143
EOT

test_expect_success 'a tree is watched with each kind of mount' - <<\EOT
	for options in hard watch=nodes noinotify
	do
		mount_zkfs m3 $options && mkdir m2/t && spawn a watch m3/t record m3/t && sees nothing &&
		mkdir -p m2/t/x/y && echo 1 >m2/t/x/y/f && sees 1 &&
		echo 2 >m2/t/x/y/f && zk set /t/x 3 && sees '2 3' &&
		tell a TERM && ends a 143 && rm -r m2/t && stop_mount m3 || return 1
	done
EOT

test_expect_success 'changes during a run are merged; locks and siblings are no changes' - <<\EOT
	echo 0 >m2/f && exec 8>after && flock 8 &&
	spawn a watch m2/f flock -s m2/f record m2/f && sees 0 &&
	for i in 1 2 3 4 5; do echo $i >m1/f || return 1; done &&
	sync m2 && flock -u 8 && sees 5 &&
	touch m2/sibling && flock m2/f true && test_status 1 zkrun wait -w 0.5 m1/absent &&
	echo 6 >m2/f && sees 6 && test_equal '0 5 6' "$(xargs <a/runs)"
EOT

test_expect_success 'a local write is reported when it is committed, which raises no event' - <<\EOT
	spawn a watch m1/f record m1/f && sees 6 &&
	exec 7>>m1/f && test_when_finished 'exec 7>&-' && echo 7 >&7 && sees '6 7'
EOT

test_expect_success 'a run follows a file that came and went during a run' - <<\EOT
	exec 7>before && flock 7 && flock 8 &&
	spawn a watch m1/brief record m1/brief && wait_for 10 'test -d a/running' &&
	echo 1 >m1/brief && flock -u 7 && sees 1 && rm m1/brief && flock -u 8 && sees nothing
EOT

test_expect_success 'a run that has missed the mount is repeated' - <<\EOT
	echo 1 >m1/f && flock 7 && flock 8 &&
	spawn a watch m1/f record m1/f && wait_for 10 'test -d a/running' &&
	umount_zkfs m1 && flock -u 7 && sees nothing &&
	mount_zkfs m1 timeout=2 "$(cat proxy/addr)" && flock -u 8 && sees 1
EOT

# outage NUMBER BEGIN END: both "a" and "b" wait through it, and "a" then sees NUMBER.
outage () {
	: >a/log && : >b/log && $2 && echo "$1" >m2/f &&
	wait_for 20 'grep waiting a/log && grep waiting b/log' && $3 && sees "$1" &&
	wait_for 20 'grep again a/log && grep again b/log'
}

expire () {
	touch m1/.ephemeral/e && stop_proxy proxy && zkrun wait -w 20 --gone m2/e
}

test_expect_success 'neither watch nor wait takes an expiry or a remount for a removal' - <<\EOT
	spawn a watch m1/f record m1/f && spawn b wait --gone m1/f && sees 1 && is_watching b &&
	outage 2 expire 'start_proxy proxy' &&
	outage 3 'stop_mount m1' 'mount_zkfs m1' &&
	outage 4 'kill_mount m1' 'mount_zkfs m1' &&
	! grep nothing a/runs && alive "$(cat b/pid)" && tell a TERM && ends a 143 &&
	rm m2/f && ends b 0
EOT

test_expect_success 'a working directory on the mount works again after a remount' - <<\EOT
	mkdir m1/cwd && echo 1 >m1/cwd/f &&
	{ env -C m1/cwd zkrun watch . cat f >a/runs & } && test_when_finished "kill $!" &&
	sees 1 && stop_mount m1 && echo 2 >m2/cwd/f && mount_zkfs m1 && sees 2 &&
	rm -r m2/cwd && mkdir m2/cwd && echo 3 >m2/cwd/f && sees 3
EOT

test_expect_success 'a subtree of 300 levels hides no change, not even its own' - <<\EOT
	deep=deep$(printf '/d%.0s' $(seq 300)) && mkdir -p "m2/$deep" && echo 1 >"m2/$deep/f" &&
	sync m1 && spawn a watch m1/deep sh -c 'cat m1/deep/top "$0" | xargs >>a/runs' "m1/$deep/f" &&
	sees 1 && echo top >m2/deep/top && sees 'top 1' && echo 2 >"m2/$deep/f" && sees 'top 2'
EOT

test_expect_success 'wait ends when the path exists, by its timeout, or by a signal' - <<\EOT
	spawn a wait m1/x/y && spawn b wait m1/never && is_watching a && is_watching b &&
	test_status 1 zkrun wait -n m1/x/y && zkrun wait -n --gone m1/x/y &&
	zk create /x '' && zk create /x/y '' && ends a 0 && tell b HUP && ends b 129 &&
	refused 66 'not on a zkfs mount' zkrun wait --gone local/barrier &&
	refused 66 'not on a zkfs mount' zkrun watch . true &&
	refused 69 'cannot run' zkrun watch m1 absent
EOT

test_expect_success 'wait does not believe the cache of a mount that is cut off' - <<\EOT
	mount_zkfs m3 stale "$(cat proxy/addr)" && zkrun wait m3/x/y &&
	test_when_finished "kill -s CONT $(cat proxy/pid)" && silence "$(cat proxy/pid)" &&
	rm m2/x/y && test -e m3/x/y && test_status 1 zkrun wait -w 0.5 m3/x/y
EOT

test_done
