#!/bin/sh
test_description='the recipes of 1.1.0 and 1.2.0 pass the tests of their releases, with the current programs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/releases.sh"
use_release 1.1.0
test_skip_file_without FUSE,ROOT,KAZOO,INOTIFYWAIT,RSYNC,XATTR,RELEASED_SOURCE

# passes SCRIPT COUNT: that many points of the release's script have run, and all have passed.
passes () {
	env -i -C "$release" PATH="$PATH" PYTHON="$PYTHON" "t/$1" -s zkfsd | tee out &&
	test_equal "$2" "$(grep '^ok' out | grep -vci '# skip')" && ! grep '^not ok' out
}

# recipes_pass: those of $release.
recipes_pass () {
	mkdir "$release" &&
	git -C "$srcdir" archive "$release_commit" t scripts src/man | tar -C "$release" -x &&
	ln -s "$builddir/zkfs" "$builddir/zkfsd" "$builddir/zkcli" "$builddir/zkrun" "$release" &&
	passes t3160-recipes.sh 11 && passes t3161-etc-recipes.sh 3
}

test_expect_success 'the scripts and the kazoo programs of 1.1.0' recipes_pass

test_expect_success RELEASED 'zkrun refuses a mount of that release, which has no leases' '
	start_zkfsd && mkdir m && "$release_dir/zkfs" "$server_addr" m &&
	refused 66 "older release" "$builddir/zkrun" lock m/f true
'

use_release 1.2.0

test_expect_success RELEASED_SOURCE 'the scripts and the kazoo programs of 1.2.0' recipes_pass

test_done
