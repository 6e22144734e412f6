#!/bin/sh
test_description='zkrun with a /proc that hides processes, and with a mount that cannot return'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,ROOT,MOUNT_NAMESPACE
. "$srcdir/t/lib/zkrun.sh"

# start NAME COMMAND...: as spawn, for any command.
start () {
	start_name=$1
	shift
	rm -rf "$start_name" && mkdir -m 777 "$start_name" &&
	launch "$start_name" env ME="$start_name" setsid "$@" &&
	test_when_finished "! alive $! || { kill -s KILL $!; wait $!; :; }"
}

# ---- hidepid ----

# hiding OPTIONS ARGUMENT...: zkrun of an ordinary user, below a /proc with those options.
script hiding <<\END
exec unshare -m sh -c 'mount -t proc -o "$0" proc /proc &&
	exec setpriv --reuid=65534 --regid=65534 --clear-groups bin/zkrun-copy "$@"' "$@"
END

# A process is hidden if it may not read its own executable. This one survives SIGTERM.
cat >secret.sh <<\END
trap 'echo TERM >>"$ME/terms"' TERM
exec 9<alive && flock -s 9
test "$1" = 0 || bin/secret-sh secret.sh $(($1 - 1)) &
test "$1" != 0 || echo $$ >"$ME/command"
while :; do sleep 300 & wait; done
END

as_nobody () { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
prereq_HIDEPID () {
	chmod a+rx . && as_nobody test -x "$TEST_WORK" &&
	unshare -m mount -t proc -o hidepid=invisible,subset=pid proc /proc
}

test_expect_success 'two mounts' - <<\EOT
	start_zkfsd && mount_zkfs m2 allow_other && touch m2/f alive &&
	cp "$builddir/zkrun" bin/zkrun-copy && install -m 711 /bin/sh bin/secret-sh
EOT

test_expect_success HIDEPID 'hidden processes have ended before the next holder starts' - <<\EOT
	for options in hidepid=invisible,subset=pid hidepid=noaccess
	do
		mount_zkfs m1 allow_other,timeout=4 &&
		start a hiding $options lock m1/f bin/secret-sh secret.sh 2 && runs a &&
		spawn b lock m2/f flock -n alive true && contenders 2 /f &&
		kill_mount m1 && ends b 0 && ends a 75 &&
		test_grep 'SIGTERM to a hidden process' a/log && ! grep survived a/log || return 1
	done
EOT

test_expect_success HIDEPID 'a hidden daemon below a start script gets SIGTERM, and keeps the lock' - <<\EOT
	start a hiding hidepid=invisible lock --grace 60 m2/f sh -c 'bin/secret-sh secret.sh 0; :' &&
	runs a && tell a TERM && wait_for 10 'test -s a/terms' && test_status 1 flock -n m2/f true &&
	pkill -P "$(cat a/command)" --signal KILL && tell a KILL &&
	flock -w 10 m2/f flock -n alive true
EOT

test_expect_success HIDEPID 'a hidden worker that zkrun has to stop fails the job' - <<\EOT
	start a hiding hidepid=invisible lock --grace 0 m2/f \
		sh -c 'bin/secret-sh secret.sh 0 & until test -s a/command; do sleep 0.01; done' &&
	ends a 75 && test_grep 'SIGTERM to a hidden process' a/log
EOT

test_expect_success HIDEPID 'watch ends a hidden child of its run' - <<\EOT
	start a hiding hidepid=invisible watch --grace 0.2 m2/f sh -c 'bin/secret-sh secret.sh 0; :' &&
	runs a && tell a TERM && ends a 143 && test -s a/terms && ! alive "$(cat a/command)"
EOT

test_expect_success 'process 1 refuses --keep, because its exit would kill the daemon' - <<\EOT
	refused 64 'process 1' unshare -pf --mount-proc zkrun lock --keep m2/f true &&
	unshare -pf --mount-proc zkrun lock m2/f true
EOT

# ---- bind mounts ----

# contained PROPAGATION SOURCE ARGUMENT...: zkrun in a namespace in which SOURCE is bound to "inside".
# systemd's sandboxes are slaves that share their mounts again, which SHARE=--make-rshared imitates.
script contained <<\END
exec unshare -m --propagation "$1" sh -c '
	mount --rbind $SHARE "$2" inside && shift 2 && exec zkrun "$@"' sh "$@"
END

is_waiting () {
	wait_for 20 "grep 'stopped; waiting' $1/log"
}

# sees NAME VALUE: that watch has printed it.
sees () {
	wait_for 20 "grep -x $2 $1/log"
}

test_expect_success 'a host with a shared parent directory' - <<\EOT
	mkdir host inside && mount --bind host host && mount --make-shared host && mkdir host/zk &&
	mount_zkfs host/zk && echo old >host/zk/w
EOT

test_expect_success 'each verb exits if the mount point itself is bound, and waits with its parent' - <<\EOT
	spawn holder lock m2/f idle && runs holder &&
	start a contained private host/zk lock inside/f true &&
	start b contained slave host/zk register inside/web b:80 idle &&
	start c contained slave host/zk watch inside/w cat inside/w &&
	start d contained private host/zk wait -v inside/absent &&
	start e contained slave host watch inside/zk/w cat inside/zk/w &&
	start f env SHARE=--make-rshared contained slave host/zk watch inside/w cat inside/w &&
	start g env SHARE=--make-rshared contained slave host watch inside/zk/w cat inside/zk/w &&
	sees f old && sees g old &&
	contenders 2 /f && runs b && sees c old && sees e old && wait_for 10 'grep waiting d/log' &&
	begun=$(now_ms) && stop_mount host/zk &&
	ends a 66 && ends b 66 && ends c 66 && ends d 66 && ends f 66 &&
	test_took_less_than 9000 "$begun" &&
	! alive "$(cat b/command)" && test_grep 'no new one reaches' a/log &&
	echo new >m2/w && mount_zkfs host/zk && sees e new && sees g new
EOT

# "own" has mounted in its private namespace itself, as a container with /dev/fuse can.
script own <<\END
mount_own () { zkfs -f "$1" inside & echo $! >own/mount; }
mount_own "$1"
until test -e inside/.zkfs/status; do sleep 0.05; done
zkrun watch inside/w cat inside/w &
until test -e own/again; do sleep 0.05; done
mount_own "$1"
wait
END

test_expect_success 'after a crash, only those exit who cannot get the next mount' - <<\EOT
	start own unshare -m own "$server_addr" &&
	test_when_finished "kill -s TERM -- -$(cat own/pid)" &&
	start a contained slave host watch inside/zk/w cat inside/zk/w &&
	start b contained slave host/zk watch inside/w cat inside/w &&
	sees own new && sees a new && sees b new &&
	kill -9 "$(cat own/mount)" && kill_mount host/zk && is_waiting own && is_waiting a &&
	start late contained private host/zk watch inside/w true && is_waiting late && ends late 66 &&
	echo newer >m2/w && : >own/again && mount_zkfs host/zk &&
	sees own newer && sees a newer && ends b 66
EOT

test_expect_success 'the bind mount is removed' '
	stop_mount host/zk && umount host
'

test_done
