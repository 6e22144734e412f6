#!/bin/sh
test_description='zkfs-recipes(7) restarts real haproxy on three hosts, and lists them for real nginx'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/cluster.sh"

PATH=$PATH:/usr/sbin
prereq_CURL () { needs_program curl; }
prereq_HAPROXY () { needs_program haproxy; }
prereq_NGINX () { needs_program nginx; }
test_skip_file_without CURL,HAPROXY

test_expect_success 'two of three hosts restart at a time, and all three answer afterwards' '
	in_cluster web-servers.py restart
'

test_expect_success NGINX 'nginx follows the registry, and keeps its list instead of a bad or empty one' '
	in_cluster web-servers.py upstream
'

test_done
