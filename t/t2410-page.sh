#!/bin/sh
test_description='the page of zkfsd in a browser: members, sessions and the tree, while a member is killed'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

prereq_CHROMIUM () { needs_program chromium; }
test_skip_file_without KAZOO,CHROMIUM

# browse [ARG...]: Python from stdin with the pages of a; see t/lib/browser.py.
browse () {
	timeout 100 "$PYTHON" "$srcdir/t/lib/browser.py" "http://127.0.0.1:$http_port" "$@"
}

test_expect_success 'an ensemble serves, and its first member a page' '
	client_parts=yes &&
	write_ensemble a b c &&
	free_port && http_port=$ret_port &&
	sed -i "s/^admin.enableServer=false/admin.serverPort=$http_port/" a/zoo.cfg &&
	echo DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU= >>a/zoo.cfg &&
	launch_zkfsd a b c &&
	wait_for_modes a b c &&
	zk_at a run <<-\EOF
		from kazoo.security import make_digest_acl
		zk.create("/<script>document.title=1", b"")
		zk.create("/a&b", b"<img src=x onerror=document.title=1>")
		zk.create("/a&b/100%\"", b"\0\1")
		zk.add_auth("digest", "me:mine")
		zk.create("/closed", b"hidden", acl=[make_digest_acl("me", "mine", all=True)])
	EOF
'

cat >watch.py <<'EOF'
zk.get("/a&b", watch=print)
print("watches", flush=True)
wait_for(90, lambda: zk.exists("/over"))
EOF

test_expect_success 'it shows what there is, as text, and what is wrong' '
	test_when_finished "zk_at a create /over x" &&
	{ zk_at a run <watch.py >watching 2>&1 & } &&
	wait_for 10 "grep watches watching" &&
	browse "$(cat b/pid)" <<-\EOF
		import os
		import signal

		def verdict():
		    open("/")
		    return evaluate("document.querySelector(\"#verdict h2\").innerText")
		# On a busy machine the disk is slow, which needs attention.
		wait_for(20, lambda: verdict() in ("Healthy", "Needs attention"))
		roles = evaluate("[...document.querySelectorAll(\"[data-role]\")].map(row => row.dataset.role)")
		assert sorted(roles) == ["follower", "follower", "leader"], text()
		assert os.uname().nodename in evaluate("document.title")
		assert "This server started" in text()
		assert "joined leader" in text() or "was elected" in text(), text()
		assert html().count("<svg") == 4

		click("Sessions")
		assert "/a&b" in text() and "anonymous" in text(), text()

		click("Tree")
		assert "<script>document.title=1" in text(), text()
		click("closed")
		assert "nothing here that you may read" in text() and "hidden" not in html(), text()
		click("/")
		click("a&b")
		assert "onerror" not in html() and "needs a login" in text(), text()
		log_in("super", "test")
		assert "<img src=x onerror=document.title=1>" in text(), text()
		click("100%\"")
		assert "00 01" in text(), text()
		assert "server 1" in evaluate("document.title"), "a name was taken for markup"

		os.kill(int(args[0]), signal.SIGKILL)
		wait_for(20, lambda: verdict() == "Degraded" and "Server 2 dropped out" in text())
		assert "since" in text() and "WHAT TO DO" in text(), text()

		backs = set()
		for width in 390, 1200:
		    for scheme in "light", "dark":
		        emulate(width, scheme)
		        for path in "/", "/sessions", "/tree":
		            open(path)
		            wide = evaluate("document.documentElement.scrollWidth")
		            assert wide <= width, (path, width, wide)
		        backs.add(evaluate("getComputedStyle(document.body).backgroundColor"))
		assert len(backs) == 2, backs
	EOF
'

test_done
