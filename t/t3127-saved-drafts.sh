#!/bin/sh
test_description='a draft that is dropped is saved on the machine: what, for whom, and how much'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,KAZOO,FDINFO_INO

drafts=$XDG_STATE_HOME/zkfs-drafts

as_nobody () { setpriv --reuid 65534 --regid 65534 --clear-groups "$@"; }
prereq_NOBODY () { as_nobody test -x "$TEST_WORK"; }

# saved_as MOUNT ZNODE: waits for the log, and prints the name of the latest file.
saved_as () {
	wait_for 20 "grep -F ' $2: its draft is saved as ' $1.log" >&2 &&
	sed -n "s|.* $2: its draft is saved as ||p" "$1.log" | tail -n 1
}

# drop_drafts COUNT SIZE: the file is removed while each draft, which begins with its number, is open.
drop_drafts () {
	drafts_before=$(status_of m drafts_saved) &&
	zk run "$1" "$2" <<-\EOF &&
	import contextlib, os
	for n in range(int(args[0])):
	    zk.create("/many", b"old")
	    with contextlib.suppress(OSError), open("m/many", "w") as file:
	        file.write(f"{n}\n".ljust(int(args[1])))
	        file.flush()
	        zk.delete("/many")
	    os.fsync(directory := os.open("m", os.O_RDONLY))
	    os.close(directory)
	EOF
	wait_for 20 "test \$(status_of m drafts_saved) = $((drafts_before + $1))"
}

test_expect_success 'a mount that has dropped nothing has made no directory' - <<\EOT
	start_zkfsd &&
	mount_zkfs m &&
	echo old >m/f && : >m/empty &&
	{ echo unlinked && rm m/gone; } >m/gone &&
	test_equal '0 0' "$(status_of m drafts_saved) $(status_of m drafts_lost)" &&
	test ! -e "$drafts"
EOT

test_expect_success "a killed writer's draft is saved, and counted" - <<\EOT
	! sh -c 'echo half; kill -s KILL $$' >m/f &&
	test_equal half "$(cat "$(saved_as m /f)")" &&
	test_equal 'old 1' "$(cat m/f) $(status_of m drafts_saved)" &&
	test -n "$(status_of m drafts_saved_at)"
EOT

test_expect_success 'of an append, only the new bytes are saved' - <<\EOT
	echo old >m/log &&
	zk run <<-\EOF &&
	import contextlib
	with contextlib.suppress(OSError), open("m/log", "a") as log:
	    log.write("line\n")
	    log.flush()
	    zk.delete("/log")
	EOF
	test_equal line "$(cat "$(saved_as m /log)")"
EOT

test_expect_success NOBODY 'a draft belongs to its writer, and nobody else sees it' - <<\EOT
	echo old >m/theirs && chmod 666 m/theirs &&
	! as_nobody sh -c 'exec >m/theirs; echo secret; kill -s KILL $$' &&
	file=$(saved_as m /theirs) &&
	test_equal "$drafts/65534" "${file%/*}" &&
	test_equal '65534 700 65534 600' "$(stat -c '%u %a' "${file%/*}" "$file" | xargs)" &&
	test_equal secret "$(as_nobody cat "$file")" &&
	! as_nobody ls "$drafts/0" &&
	! as_nobody ls "$drafts"
EOT

test_expect_success NOBODY 'a draft does not reveal a value that its writer may not read' - <<\EOT
	echo secret >m/blind && chmod 622 m/blind &&
	! as_nobody perl -e 'sysopen F, "m/blind", 1; syswrite F, "x"; truncate F, 2e6 or die' &&
	file=$(saved_as m /blind) &&
	test_equal x "$(tr -d '\0' <"$file")"
EOT

test_expect_success 'conflicts and refused writes have a directory of their own' - <<\EOT
	echo 1 >m/counter &&
	zk run <<-\EOF &&
	import contextlib, os
	with contextlib.suppress(OSError), open("m/counter", "r+b", buffering=0) as file:
	    file.read()
	    os.pwrite(file.fileno(), b"2\n", 0)
	    zk.set("/counter", b"7\n")
	EOF
	file=$(saved_as m /counter) &&
	test_equal "$drafts/$(id -u)-refused 2" "${file%/*} $(cat "$file")" &&
	! { echo first && head -c 2000000 /dev/zero; } >m/large &&
	file=$(saved_as m /large) &&
	test_equal "$drafts/$(id -u)-refused first" "${file%/*} $(head -n 1 "$file")"
EOT

test_expect_success 'a long path gives a name that fits' - <<\EOT
	long=$(printf %0250d 1) &&
	mkdir "m/$long" && echo old >"m/$long/$long" &&
	! sh -c 'echo half; kill -s KILL $$' >"m/$long/$long" &&
	test_equal half "$(cat "$(saved_as m "/$long/$long")")"
EOT

test_expect_success 'the newest 1,000 files stay, within 64 MiB' - <<\EOT
	own=$drafts/$(id -u) &&
	drop_drafts 1010 10 &&
	test_equal "$(seq 10 1009)" "$(head -q -n 1 "$own"/* | sort -n)" &&
	drop_drafts 70 1000000 &&
	test_equal "$(seq 3 69)" "$(head -q -n 1 "$own"/* | sort -n)" &&
	test_equal 2 "$(find "$own-refused" -type f | wc -l)"
EOT

test_expect_success 'a mount that ends saves the drafts of its open files' - <<\EOT
	test_when_finished 'exec 7>&- 8>&-' &&
	mount_zkfs ending && ending=$! &&
	{ exec 7>ending/one 8>ending/two; } && echo 1 >&7 && echo 2 >&8 &&
	kill "$ending" &&
	test_equal '1 2' "$(cat "$(saved_as ending /one)" "$(saved_as ending /two)" | xargs)"
EOT

test_expect_success 'if a draft cannot be saved, the log and the status say so' - <<\EOT
	: >no-directory &&
	(XDG_STATE_HOME=$PWD/no-directory && mount_zkfs unable) &&
	! sh -c 'echo half; kill -s KILL $$' >unable/f &&
	wait_for 20 "grep \"/f: its draft can't be saved in .*: Not a directory\" unable.log" &&
	test_equal '0 1' "$(status_of unable drafts_saved) $(status_of unable drafts_lost)"
EOT

test_done
