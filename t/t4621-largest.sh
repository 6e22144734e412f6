#!/bin/sh
test_description='zkcli top and the page name the largest values and lists'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
test_skip_file_without KAZOO

top () { "$zkcli" -server "$(address_of 1)" top "$@" >out; }

test_expect_success 'top ranks values and lists by their bytes, and warns before the limit' - <<\EOT
	make_watched 1 && start_member zkfsd 1 &&
	zk_at 1 run <<-\END &&
		zk.create("/app/<b>", bytes(900000), makepath=True)
		zk.create("/app/small", bytes(800000))
		zk.create("/app/" + "long" * 500, bytes(5000))
		for i in range(30):
		    zk.create("/app/queue/%040000d" % i, makepath=True)
		for i in range(50):
		    zk.create("/app/many/%02d/below" % i, bytes(i), makepath=True)
	END
	wait_for 30 'top && says " 300 50 /app/many"' && cat out &&
	says "1200120 30 /app/queue 2037 5 /app 300 50 /app/many" &&
	says "900000 0 /app/<b> 800000 0 /app/small 5000 0 /app/longlong" &&
	grep 'long\.\.\.$' out &&
	says "The value of /app/<b> is near" &&
	says "The list of children of /app/queue exceeds" &&
	test_equal 2 "$(grep -c '^!' out)" &&
	top -n 1 && ! says /app/small
EOT

test_expect_success 'the page names them too, and status warns without a path' - <<\EOT
	page_at 1 /load &&
	test_grep '/app/&lt;b&gt;.* is near' page && test_grep '/app/queue.* exceeds' page &&
	soon_says 1 "A list of children is too large" && says "A value is nearly too large" &&
	test_equal 0 $status && ! says /app
EOT

test_expect_success 'an ACL above a znode hides its path at once' - <<\EOT
	as_super 1 setAcl /app world:anyone:cd &&
	top && ! says /app/ && says "The value of (hidden) is near" &&
	page_at 1 /load && ! grep /app/ page &&
	as_super 1 top && says /app/queue
EOT

test_expect_success 'a deleted znode is not named, and its warning ends' - <<\EOT
	as_super 1 delete '/app/<b>' &&
	as_super 1 top && ! says '/app/<b>' &&
	wait_for 30 'status_at 1 && ! says "A value"'
EOT

test_done
