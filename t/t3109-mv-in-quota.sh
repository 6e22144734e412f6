#!/bin/sh
test_description='under a hard quota, mv needs free space for the target while the source still counts'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE

set_quota () {
	"$builddir/zkcli" -server "$server_addr" setquota "$@"
}

test_expect_success 'a server that enforces quotas, and a mount' - <<\EOT
	start_server server enforceQuota=true && mount_zkfs m &&
	mkdir m/count m/bytes && printf 123456 | tee m/count/a m/bytes/a &&
	set_quota -N 2 /count && set_quota -B 11 /bytes
EOT

for dir in m/count m/bytes
do
	test_expect_success "$dir: mv to a new name fails, and changes nothing" - <<-\EOT
		test_fails_with 'uota exceeded' mv $dir/a $dir/b &&
		sync m && test_equal 'a 123456' "$(ls $dir) $(cat $dir/a)"
	EOT

	test_expect_success "$dir: a move out of the quota and back succeeds" - <<-\EOT
		mv $dir/a m/outside && mv m/outside $dir/b
	EOT
done

test_expect_success 'one free znode, and the size of the file, are enough' - <<\EOT
	set_quota -N 3 /count && mv m/count/b m/count/a &&
	set_quota -B 12 /bytes && mv m/bytes/b m/bytes/a
EOT

test_expect_success 'mv over a file needs only the bytes by which the target grows' - <<\EOT
	echo new >m/count/b && mv m/count/b m/count/a &&
	printf abcdef >m/bytes/b && mv m/bytes/b m/bytes/a &&
	printf 1 >m/bytes/a && printf 1234567 >m/bytes/b &&
	test_fails_with 'uota exceeded' mv m/bytes/b m/bytes/a
EOT

test_expect_success 'a target that is created again needs one free znode' - <<\EOT
	set_quota -N 4 /count &&
	echo private >m/count/b && chmod 600 m/count/b && mv m/count/b m/count/a &&
	test_equal '600 private' "$(stat -c %a m/count/a) $(cat m/count/a)"
EOT

test_expect_success 'a directory needs one free znode, and the size of its largest file' - <<\EOT
	mkdir -p m/tree/a && printf 123 | tee m/tree/a/1 m/tree/a/2 &&
	set_quota -N 5 /tree && set_quota -B 8 /tree &&
	test_fails_with 'uota exceeded' mv m/tree/a m/tree/b &&
	set_quota -B 9 /tree && mv m/tree/a m/tree/b
EOT

test_done
