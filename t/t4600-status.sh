#!/bin/sh
test_description='the page, the metrics and zkcli status of every member tell the truth about the ensemble'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"

ok='in sync'

test_expect_success 'a server that is down gives no answer; a single one is healthy' '
	write_zoo_cfg single &&
	status_at single && test_equal 2 $status &&
	says "refused" &&
	start_zkfsd single &&
	status_at single && test_equal 0 $status &&
	grep "^0  *standalone  *yes  *in sync  *0x0 " out &&
	test_equal 0x0 "$(zxid_of single)" &&
	stop_server single
'

test_expect_success 'a new ensemble waits for its last voter, and says so' '
	observers=4 &&
	make_watched 4 &&
	launch_member zkfsd 1 && launch_member zkfsd 2 &&
	all_say "1 2" "not serving" - empty empty unreachable unknown &&
	status_at 1 && says "for all voters to form an ensemble"
'

test_expect_success 'three voters and an observer on one machine are healthy' '
	start_member zkfsd 3 4 &&
	hand_over 1 &&
	all_say "$members" healthy 1 "leader:$ok" "follower:$ok" "follower:$ok" "observer:$ok" &&
	row="^4  *observer  *no  *in sync  *0x[0-9a-f]*  *0 .*:$(cat 4/quorum_port)  *zkfs [0-9]" &&
	wait_for 20 "status_at 4 && grep \"$row\" out"
'

test_expect_success FUSE 'a mount shows the same table' '
	mount_for_now mnt "" "$(address_of 2)" &&
	ls mnt/.zkfs >names && grep -x members names &&
	cat mnt/.zkfs/members >table &&
	test_equal 5 "$(grep -c -v "^! " table)" &&
	grep "^1  *leader  *yes  *in sync " table
'

test_expect_success 'a single server in the connect string does not speak for the others' '
	start_zkfsd single &&
	test_when_finished "stop_server single" &&
	write_zoo_cfg down &&
	test_status 1 "$zkcli" -server "$(address_of single),$(address_of down)" status >out &&
	says "1 of the 2 servers" &&
	says "runs alone"
'

# status_of NAME...: the servers are listed together, and the ensemble is healthy.
status_of () {
	"$zkcli" -server "$(address_of "$@" | paste -s -d ,)" status >out
}

test_expect_success 'each listed server that is foreign, silent or not serving gets a warning' - <<\EOT
	status_of 1 2 3 4 && ! says "listed server" &&
	write_ensemble other -- standaloneEnabled=false &&
	write_ensemble waiting absent &&
	write_zoo_cfg frozen &&
	launch_zkfsd waiting && start_member zkfsd single other frozen &&
	test_when_finished "kill_member single; kill_member other; kill_member frozen; kill_member waiting" &&
	silence "$(cat frozen/pid)" &&
	soon_says waiting "not serving" &&
	status_of single 1 other down frozen waiting &&
	says "! The listed server $(address_of single) runs alone" &&
	says "$(address_of other) belongs to another ensemble" &&
	says "$(address_of down) does not answer" &&
	says "$(address_of frozen) does not answer" &&
	says "$(address_of waiting) is not serving" &&
	! says "list of voters" &&
	"$zkcli" -server "$(address_of 1),$(address_of down)" status --json >out &&
	"$PYTHON" -m json.tool out &&
	says '"member": null, "kind": "listed"'
EOT

test_expect_success 'a dead observer degrades the ensemble, but costs no tolerance' '
	kill_member 4 &&
	all_say "1 2 3" degraded 1 "$ok" "$ok" "$ok" unreachable &&
	start_member zkfsd 4
'

test_expect_success 'a frozen voter is silent, then disconnected' '
	test_when_finished "kill -s CONT $(cat 3/pid)" &&
	silence "$(cat 3/pid)" &&
	wait_for 20 "status_at 2 && says \"Server 3 has stopped answering\"" &&
	all_say "1 2 4" degraded 0 "$ok" "$ok" disconnected "$ok" &&
	test_status 1 "$zkcli" -server "$(address_of 3),$(address_of 2)" status
'

test_expect_success 'a dead voter is unreachable, and its lag grows' '
	kill_member 3 &&
	as_super 1 create /a &&
	all_say "1 2 4" degraded 0 "$ok" "$ok" unreachable "$ok" &&
	lagging="^3  *-  *yes  *unreachable  *0x[0-9a-f]*  *[1-9]" &&
	status_at 1 && grep "$lagging" out &&
	# A follower learns the new lag with the next ping.
	wait_for 20 "status_at 2 && grep \"$lagging\" out" &&
	says "If one more voter fails, writes stop"
'

test_expect_success 'a voter that is cut off does not serve, and the others miss it' '
	cp 3/zoo.cfg connected.cfg &&
	test_when_finished "cp connected.cfg 3/zoo.cfg" &&
	for at in $members
	do
		free_port && sed -i "s/:$(cat $at/election_port):/:$ret_port:/" 3/zoo.cfg || return 1
	done &&
	launch_member zkfsd 3 &&
	all_say 3 "not serving" - unreachable unreachable looking unknown &&
	all_say "1 2 4" degraded 0 "$ok" "$ok" unreachable "$ok" &&
	kill_member 3
'

test_expect_success 'a voter that runs as an observer does not count' '
	test_when_finished "cp connected.cfg 3/zoo.cfg" &&
	sed -i "/^server.3=/s/participant/observer/" 3/zoo.cfg &&
	start_member zkfsd 3 &&
	all_say "$members" degraded 0 "$ok" "$ok" "observer:$ok" "$ok" &&
	status_at 2 && says "Server 3 is a voter, but runs as an observer" &&
	test_fails_with "server 3 is an observer" as_super 2 handover 3 &&
	kill_member 3
'

test_expect_success 'without a quorum, an empty voter and the newest data are named' '
	kill_member 4 && kill_member 1 &&
	mv 3/data/zkfs-1 old-data &&
	launch_member zkfsd 3 &&
	all_say "3" "not serving" - unreachable looking empty unknown &&
	wait_for 20 "status_at 2 && says \"Server 3 has no data and no vote\"" &&
	status_at 2 && test_equal 2 $status &&
	says "server 2 has the newest data" &&
	! says "listed server" &&
	status_at 3 --json && grep "\"newest_data\": 2," out
'

test_expect_success 'a voter with the data of another ensemble is foreign' '
	observers= &&
	make_watched 3 &&
	start_member zkfsd 1 2 3 &&
	kill_member 3 &&
	rm -r 3/data/zkfs-1 && mv old-data 3/data/zkfs-1 &&
	launch_member zkfsd 3 &&
	all_say "1 2" degraded 0 "$ok" "$ok" foreign &&
	all_say 3 "not serving" - foreign foreign looking &&
	status_at 1 && says "Two histories"
'

cat >only-srvr.py <<\END
import sys, proxy
def requests(source):
    for data in proxy.chunks(source):
        if data == b"srvr" or not data.startswith(b"srvr"):
            yield data
        elif sys.argv[3] != "stalls":
            source.sendall(bytes(2 if sys.argv[3] == "truncates" else 0))
            return
proxy.serve(proxy.listen(int(sys.argv[1])), int(sys.argv[2]), requests)
END

for fault in closes stalls truncates
do
	test_expect_success "a server that $fault after srvr is not taken for Apache's" '
		free_port && mkdir $fault && echo $ret_port >$fault/port &&
		{ PYTHONPATH=$srcdir/t/lib "$PYTHON" only-srvr.py $ret_port "$(cat 1/port)" $fault & } &&
		test_when_finished "kill $!" &&
		wait_for 30 "mode_of $fault | grep ." &&
		status_at $fault && test_equal 1 $status &&
		! says Apache &&
		says "answered srvr, but not" &&
		test_fails_with "did not report on the ensemble" as_super $fault handover
	'
done

test_done
