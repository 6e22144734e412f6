#!/bin/sh
test_description="a leader's lack of memory reaches the program at write(2), on any member"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/status.sh"
. "$srcdir/t/lib/budget.sh"
test_skip_file_without FUSE,KAZOO

# refusals: runs Python from standard input, with the names of refusals.py and fill.
refusals () {
	{
		cat <<-\EOF
		from kazoo.exceptions import SystemZookeeperError
		from refusals import *
		def fill(at):
		    for size in 500000, 20000, 1500:
		        try:
		            while True:
		                zk.create("/leak/n", bytes(size), sequence=True, makepath=True)
		        except SystemZookeeperError:
		            pass
		def empty():
		    for name in sorted(zk.get_children("/leak"), key=lambda n: -zk.exists("/leak/" + n).dataLength)[:1]:
		        zk.delete("/leak/" + name)
		EOF
		cat
	} | with_lib zk run
}

test_expect_success 'three voters and an observer, of which only the voters have little memory' - <<\EOT
	observers=4 && make_ensemble 4 memoryLimitMb=32 enforceQuota=true &&
	sed -i '/memoryLimitMb/d; /enforceQuota/d' 4/zoo.cfg &&
	for at in $members; do launch_member zkfsd $at || return 1; done &&
	for at in $members; do serves $at || return 1; done &&
	server_addr=$(address_of $(leader)) &&
	mount_zkfs leader && mount_zkfs cached nocto &&
	mount_zkfs follower "" "$(address_of $(a_follower))" &&
	mount_zkfs observer "" "$(address_of 4)"
EOT

test_expect_success "the leader's enforcement of quotas counts, not the observer's" - <<\EOT
	refusals <<-\EOF
	all_fail(zk, lambda at: set_quota(zk, at, size=100), "f", WAYS[:1], "observer")
	EOF
EOT

for mount in observer follower leader cached
do
	test_expect_success "$mount: no shell and no tool succeeds" - <<-\EOT
		refusals <<-EOF
		for way in WAYS + APPENDS if "$mount" == "observer" else WAYS[:1]:
		    for name in "f", "new":
		        all_fail(zk, fill, name, [way], "$mount")
		        empty()
		EOF
	EOT
done

test_expect_success 'without memory, a value can shrink or stay as long' - <<\EOT
	refusals <<-\EOF
	at = new_dir(zk, "observer")
	write(f"observer{at}/f", LINE * 10)
	fill(at)
	time.sleep(AGE_S)
	for value in "y" * len(LINE) * 10, LINE:
	    expect(1 + (value != LINE), transactions(zk, lambda: write(f"observer{at}/f", value)))
	    expect(value, stored(zk, at + "/f"))
	EOF
EOT

test_expect_success 'when memory is free again, the dry runs end' - <<\EOT
	refusals <<-\EOF
	zk.delete("/leak", recursive=True)
	for mount in "observer", "cached":
	    at = new_dir(zk, mount)
	    wait_for(30, lambda: transactions(zk, lambda: (write(f"{mount}{at}/f", LINE * 100), write(f"{mount}{at}/f", "x"))) == 2)
	EOF
EOT

test_done
