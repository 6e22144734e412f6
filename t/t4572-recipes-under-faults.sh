#!/bin/sh
test_description='zkfs-recipes(7) on three hosts under seeded faults; TEST_SEEDS lists the seeds'
: "${TEST_TIMEOUT:=1500}"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
test_skip_file_without XATTR,RSYNC

for seed in ${TEST_SEEDS:-1 2}
do
	for layout in clients nodes
	do
		test_expect_success "the recipes keep their promises on $layout with seed $seed" "
			in_cluster recipes.py $layout --seed $seed
		"
	done
done

for stop in mount-stopped zkrun-stopped
do
	test_expect_success "after $stop, a slow leader keeps its lock, but ends in time at a fault" "
		in_cluster recipes.py clients --options ,timeout=4 --faults \
			$stop+slow $stop+slow+expiry $stop+mount-killed $stop+mount-frozen
	"
done

test_expect_success 'the same holds while a node stops' '
	in_cluster recipes.py nodes --options ,timeout=6 --faults \
		mount-stopped+expiry mount-stopped+mount-killed mount-stopped+slow+mount-frozen
'

# finds VERDICT FAULT [SED]: in the faulty recipes of 1.1.0, with the mount option that they ask for.
finds () {
	test_when_finished "unset ONLY_VERDICT" &&
	export ONLY_VERDICT="$1" &&
	git -C "$srcdir" show "$(commit_of 1.1.0):src/man/zkfs-recipes.7" | sed "${3-}" >page &&
	! in_cluster recipes.py clients --page "$PWD/page" --options ,hard --faults "$2" 2>verdicts &&
	test_grep "^violated: $1" verdicts
}

test_expect_success RELEASED_SOURCE,INOTIFYWAIT 'the judge finds two leaders with the recipes of 1.1.0' '
	finds "two leaders" expiry
'

# The leader's child must not keep the old mount open: inotifywait would then hang instead.
# Other recipes keep it open for a moment, so a quick remount could hide the fault.
test_expect_success RELEASED_SOURCE,INOTIFYWAIT 'it finds a passed barrier with them' '
	finds "a passed barrier" mount-removed "s/^exec lead/& 9>\&-/"
'

test_done
