#!/bin/sh
test_description='the programs are hardened, unless configure was given --disable-hardening'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

made_with () {
	sed -n "s/^$1 = //p" "$builddir/Makefile"
}

prereq_READELF () { needs_program readelf; }

# The prerequisites depend on what the user asked of configure, never on what configure found.
prereq_HARDENING () {
	test "$(made_with enable_hardening)" != no || { echo "--disable-hardening"; return 1; }
}

prereq_FORTIFY () {
	test -z "$(made_with SAN_CFLAGS)" || { echo "a build with sanitizers"; return 1; }
	made_with CFLAGS | grep -q -e '-O[^0]' || { echo "a build without optimization"; return 1; }
}

test_skip_file_without READELF,HARDENING

for program in zkfs zkfsd zkcli zkrun
do
	test_expect_success "$program has the stack protector" '
		readelf --wide --dyn-syms "$builddir/$program" >symbols &&
		test_grep " __stack_chk_fail" symbols
	'

	test_expect_success FORTIFY "$program calls the checking functions of libc" '
		test_grep " __[a-z]*printf_chk" symbols
	'

	test_expect_success "$program has RELRO, BIND_NOW and no executable stack" '
		readelf --wide --program-headers --dynamic "$builddir/$program" >headers &&
		test_grep GNU_RELRO headers &&
		test_grep "(FLAGS) .*BIND_NOW" headers &&
		test_grep "GNU_STACK .* RW  " headers
	'
done

test_done
