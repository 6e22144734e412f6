#!/bin/sh
test_description='a web server, programs and scripts, while another mount replaces their files all the time'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_on_both_servers
test_skip_file_without FUSE,KAZOO

rounds=30
test -z "${TEST_LONG-}" || rounds=1000

test_expect_success 'two mounts of one server' - <<\EOT
	start_server server forceSync=no &&
	mount_zkfs m1 &&
	mount_zkfs m2 fmode=0755
EOT

test_expect_success "$rounds replacements: no answer is mixed, and no program crashes" - <<\EOT
	free_port &&
	"$PYTHON" "$srcdir/t/lib/replacing.py" "$TEST_WORK/m1" "$TEST_WORK/m2" "$ret_port" $rounds
EOT

test_expect_success LONG 'the same holds where each mv has to delete and create its target' - <<\EOT
	free_port &&
	"$PYTHON" "$srcdir/t/lib/replacing.py" "$TEST_WORK/m1" "$TEST_WORK/m2" "$ret_port" 200 \
		ip:127.0.0.1:cdrwa ip:127.0.0.0/8:cdrwa
EOT

test_done
