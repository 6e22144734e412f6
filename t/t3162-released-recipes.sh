#!/bin/sh
test_description='the recipes of the latest release pass the tests of that release, with the current programs'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/releases.sh"
test_skip_file_without FUSE,ROOT,KAZOO,INOTIFYWAIT,RSYNC,XATTR,RELEASED_SOURCE

# passes SCRIPT: all points of the release's script have run, and have passed.
passes () {
	env -i -C released PATH="$PATH" PYTHON="$PYTHON" "t/$1" -s zkfsd | tee out &&
	test_grep "^1\.\.$(grep '^ok' out | grep -vci '# skip')$" out
}

# The recipe for /etc gets the step in NEWS. The test's proxy must skip the parent that a create names.
adapt_release () {
	sed -i '/^setfattr .* \/zk\/etc /a chmod 755 /zk/etc /zk/nodes' released/src/man/zkfs-recipes.7 &&
	sed -i 's/path := re.search/paths := re.findall/; s/path\[0\]/max(paths, key=len)/' \
		released/t/t3160-recipes.sh
}

test_expect_success "the scripts and the kazoo programs of $release" '
	mkdir released &&
	git -C "$srcdir" archive "$release_commit" t scripts src/man | tar -C released -x &&
	adapt_release &&
	ln -s "$builddir/zkfs" "$builddir/zkfsd" "$builddir/zkcli" "$builddir/zkrun" released &&
	passes t3160-recipes.sh && passes t3161-etc-recipes.sh
'

test_done
