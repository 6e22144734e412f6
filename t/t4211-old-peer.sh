#!/bin/sh
test_description='a played member of 1.2.0 gets no vote and no data, and the status names it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/old-peer.sh"
. "$srcdir/t/lib/status.sh"

advice='Upgrade all members to 1.3.0 first, or stop them all and upgrade them together'

test_expect_success 'two members serve, and the third is down' '
	make_watched 3 &&
	start_member zkfsd 1 2 3 &&
	"$zkcli" -server "$(address_of 1)" create /secret value &&
	stop_member 3 &&
	wait_for_modes 1 2
'

test_expect_success 'the leader closes its link without an answer' - <<\EOT
	peer "$(leader)" quorum "$old" "$advice" <<-\EOF
		data = struct.pack(">qiq", 3, 0x10000, 0) + b"zkfs" + string(args[0].encode())
		data += struct.pack(">iqqq", 0, 77, 0, 0)
		s = dial()
		s.sendall(packet(FOLLOWERINFO, 1 << 32, data))
		assert s.recv(1) == b""
		wait_for("the log", lambda: f"server 3 runs {args[0]}. {args[1]}" in logged())
	EOF
EOT

test_expect_success 'the log, the status and the page name it' - <<\EOT
	leader=$(leader) && other=$((3 - leader)) &&
	{ votes_at "$leader" & } && voter=$! &&
	soon_says "$other" "Server 3 runs $old, which this release does not support. $advice." &&
	test_grep "^3 .* unsupported .* $old" out &&
	test_equal 1 $status &&
	test_grep "WARN.*server 3 runs $old, .* $advice" "$leader/log" &&
	page_at "$leader" / && test_grep unsupported page
EOT

test_expect_success 'its vote completes no quorum, and the last member stays up without being ready' - <<\EOT
	elections=$(grep -c 'leading after' "$leader/log") &&
	kill_member "$other" &&
	soon_says "$leader" "Of an unsupported release: server 3." &&
	wait_for 30 'grep "too few voters run a release that this one supports.* $advice" $leader/log' &&
	status_at "$leader" && says 'accepts no writes' && ! says --recover &&
	! page_at "$leader" /ready &&
	test_equal "$elections" "$(grep -c 'leading after' "$leader/log")"
EOT

test_expect_success 'after its upgrade it votes, and is in sync' '
	touch done && wait $voter &&
	start_member zkfsd 3 &&
	start_member zkfsd "$other" &&
	all_say 3 healthy 1 "in sync" "in sync" "in sync" &&
	status_at 3 && ! says "$old"
'

test_done
