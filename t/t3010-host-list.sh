#!/bin/sh
test_description='a list of hosts without ports is an ensemble, also if its first name does not resolve'
. "${srcdir:-$(dirname "$0")/..}/t/lib/names.sh"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without FUSE,OWN_NAMES

test_expect_success 'the mount goes to the second host' - <<\EOT
	start_names &&
	write_zoo_cfg server &&
	sed -i 's/^clientPort=.*/clientPort=2181/' server/zoo.cfg &&
	echo 2181 >server/port &&
	start_zkfsd &&
	mount_zkfs m1 '' unknown,localhost &&
	test_equal localhost:2181 "$(status_of m1 server)"
EOT

test_done
