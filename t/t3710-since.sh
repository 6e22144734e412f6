#!/bin/sh
test_description='.zkfs/since: every change from a transaction on; and servers without history'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/posix.sh"
test_skip_file_without FUSE,ROOT,KAZOO

# next_zxid MOUNT: the first that has not been used.
next_zxid () {
	sync "$1" && printf '0x%x\n' $(($(status_of "$1" zxid) + 1))
}

# so_far FILE [COMMAND...]: the lines up to the present, read by way of COMMAND.
so_far () {
	so_far_file=$1
	shift
	test_fails_with 'temporarily unavailable' "$@" dd iflag=nonblock bs=4096 if="$so_far_file"
}

# follow FILE OUTPUT
follow () {
	{ exec 8<"$1"; } && { cat <&8 >"$2" & } && { exec 8<&-; } &&
	test_when_finished "kill $! && { wait $! || :; }"
}

test_expect_success 'it has the lines of .zkfs/events, each with its zxid' - <<\EOT
	chmod a+x . && start_zkfsd && zk create /app && mount_zkfs a rw $server_addr/app &&
	from=$(next_zxid a) && follow a/.zkfs/events events &&
	mkdir a/d && echo 1 >a/d/f && echo 2 >a/d/f && chmod 640 a/d/f && zk create /outside &&
	echo 3 >a/d/g && mv a/d/g a/d/f && flock a/d/f true && rm -r a/d &&
	wait_for 30 'grep "DELETED /d$" events' &&
	so_far a/.zkfs/since/$from >since &&
	cut -d ' ' -f 2- events >expected && grep ^0x since | cut -d ' ' -f 2- >actual &&
	test_cmp expected actual
EOT

test_expect_success 'it begins with the whole transaction of its zxid, or after a time' - <<\EOT
	from=$(sed -n 's, DELETED /d/g$,,p' since) &&
	so_far a/.zkfs/since/$from >actual &&
	sed -n "/^$from /,\$p" since >expected && test "$(grep -c "^$from " expected)" -gt 1 &&
	test_cmp expected actual &&
	time=$(date -u +%FT%T.%3NZ) &&
	wait_for 5 "test \$(date -u +%FT%T.%3NZ) != $time" && echo >a/later &&
	test_equal 'CREATED /later' "$(so_far a/.zkfs/since/$time | cut -d ' ' -f 2-)"
EOT

test_expect_success 'a reader that is far behind loses nothing' - <<\EOT
	from=$(next_zxid a) && { exec 9<a/.zkfs/since/$from; } &&
	zk run <<-\EOF &&
	for i in range(30):
	    transaction = zk.transaction()
	    for j in range(100):
	        transaction.create("/app/%s%d" % ("x" * 400, 100 * i + j))
	        transaction.delete("/app/%s%d" % ("x" * 400, 100 * i + j))
	    transaction.commit()
	EOF
	timeout 60 head -n 6000 <&9 | sed -n 's/.*CREATED .x*//p' >actual && { exec 9<&-; } &&
	seq 0 2999 >expected && test_cmp expected actual
EOT

# has_created NAME COUNT: the file out gets the lines for NAME-1 to NAME-COUNT, and no others.
has_created () {
	wait_for 30 "grep $1-$2 out" &&
	seq -f "CREATED /$1-%g" "$2" >expected && cut -d ' ' -f 2- out >actual &&
	test_cmp expected actual
}

test_expect_success 'it follows the present, also across the end of the session' - <<\EOT
	start_proxy proxy &&
	mount_for_now cut timeout=2 "$(cat proxy/addr)/app" &&
	from=$(next_zxid a) && : >a/cut-1 &&
	wait_for 30 "sync cut" && session=$(status_of cut session) &&
	follow cut/.zkfs/since/$from out && : >a/cut-2 && has_created cut 2 &&
	stop_proxy proxy && : >a/cut-3 &&
	wait_for 30 "! four_letter $server_port dump | grep $session" &&
	start_proxy proxy && : >a/cut-4 && has_created cut 4 &&
	test "$(status_of cut session)" != "$session"
EOT

test_expect_success 'and with watch=nodes, where no event reports the change' - <<\EOT
	mount_for_now nodes watch=nodes $server_addr/app &&
	follow nodes/.zkfs/since/$(next_zxid a) out &&
	: >a/nodes-1 && has_created nodes 1
EOT

test_expect_success 'poll wakes for the next line' - <<\EOT
	"$PYTHON" - a/.zkfs/since/$(next_zxid a) <<-\EOF
	import os, select, sys
	fd = os.open(sys.argv[1], os.O_RDONLY | os.O_NONBLOCK)
	assert not select.select([fd], [], [], 0)[0]
	os.mkdir("a/polled")
	assert select.select([fd], [], [], 30)[0]
	assert os.read(fd, 4096).endswith(b" CREATED /polled\n")
	EOF
EOT

test_expect_success 'other users get no names of directories that were private then, or became so later' - <<\EOT
	from=$(next_zxid a) &&
	mkdir -p a/public a/closed/sub && mkdir -m 700 a/opened &&
	touch a/public/f a/closed/sub/secret a/opened/secret &&
	chmod 700 a/closed && chmod 755 a/opened && touch a/opened/f &&
	rm -r a/public a/closed &&
	so_far a/.zkfs/since/$from other | cut -d ' ' -f 2- | grep -v CHANGED >actual &&
	cat >expected <<-\EOF &&
	CREATED /public
	CREATED /closed
	CREATED /opened
	CREATED /public/f
	CREATED /opened/f
	DELETED /public/f
	DELETED /public
	DELETED /closed
	EOF
	test_cmp expected actual
EOT

test_expect_success 'nor of a directory that was removed, and made again as a private one' - <<\EOT
	from=$(next_zxid a) &&
	mkdir a/remade && touch a/remade/secret && rm -r a/remade && mkdir -m 700 a/remade &&
	so_far a/.zkfs/since/$from other >actual &&
	test_grep 'DELETED /remade$' actual && ! grep secret actual
EOT

test_expect_success 'a start outside the history is an error' - <<\EOT
	test_fails_with 'out of range' cat a/.zkfs/since/1d &&
	test_fails_with 'out of range' cat a/.zkfs/since/0x7fffffff00000000 &&
	status_of a history_error | grep future &&
	test_fails_with 'Invalid argument' cat a/.zkfs/since/17
EOT

# has_no_history NAME: of the server that was started last.
has_no_history () {
	mount_for_now "$1" && echo x >"$1/f" && zxid=$(status_of "$1" zxid) &&
	test_fails_with 'not supported' ls "$1/.zkfs/at/$zxid" &&
	test_fails_with 'not supported' cat "$1/.zkfs/at/10m/f" &&
	test_fails_with 'not supported' cat "$1/.zkfs/since/$zxid" &&
	find "$1/.zkfs" | grep 'at$'
}

test_expect_success 'a zkfsd without history gives EOPNOTSUPP' - <<\EOT
	start_zkfsd off history.retain=0 && has_no_history m-off
EOT

test_expect_success APACHE "so does Apache's" - <<\EOT
	start_apache apache && has_no_history m-apache
EOT

test_done
