#!/bin/sh
test_description='zkcli grant, revoke and grants, on a single server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

cli () {
	timeout 60 "$builddir/zkcli" -q -server "$server_addr" "$@"
}

# login USER COMMAND...: as another local user, who has only that digest login.
login () {
	login_user=$1
	shift
	ZKCLI_AUTH=digest:$login_user:word timeout 60 setpriv --reuid=65534 --regid=65534 \
		--clear-groups /proc/self/fd/3 -q -server "$server_addr" "$@" 3<"$builddir/zkcli"
}

# hear COMMAND...: the file "said" gets its standard error, without the shell's trace.
hear () {
	hear_status=0
	"$@" 2>traced || hear_status=$?
	sed '/^+/d' traced >said
	return $hear_status
}

name_of () {
	echo "digest:$(echo word | cli digest "$1")"
}

# has_rows NAME WORDS
has_rows () {
	cli grants >rows && test_equal "$2" "$(sed -n "s,^$1 ,,p" rows | xargs)"
}

version () {
	cli stat /zookeeper/grants | grep dataVersion
}

test_expect_success 'an open server says so, and how to close it' '
	start_zkfsd && cli create /a && cli create /a/b && cli create /c &&
	cli grants | grep "is open" &&
	test_fails_with "zkcli grants -enforce" cli grant web1 read /a &&
	test_fails_with "zkcli grants -enforce" cli revoke web1
'

test_expect_success 'an ordinary znode of that name closes nothing, and must go first' '
	cli create /zookeeper/grants text && cli grants | grep "is open" &&
	test_fails_with "Delete it first" cli grants -enforce --force &&
	cli delete /zookeeper/grants
'

test_expect_success ROOT 'another local user may not close it' '
	test_fails_with "Only the super user" login ann grants -enforce --force
'

test_expect_success "the server's user closes it, but only with --force" '
	test_fails_with "Nothing was changed" cli grants -enforce sasl:app write /a >plan &&
	test_grep "^user:$(id -u) *admin" plan && test_grep "^(none)" plan &&
	cli grants | grep "is open" &&
	cli grants -enforce --force sasl:app write /a &&
	has_rows sasl:app "write /a" &&
	test_fails_with "already closed" cli grants -enforce --force
'

test_expect_success 'a repeated grant writes nothing' '
	hear cli grant web1 read /a /a register /a/b web2 admin && test ! -s said &&
	has_rows web1 "read /a register /a/b" && has_rows web2 admin &&
	before=$(version) && cli grant x509:CN=web1 read /a CN=web1 read /a &&
	test_equal "$before" "$(version)"
'

test_expect_success 'it notes a missing path and a greater right, and resolves users and a chroot' '
	hear cli grant web1 read /absent /a/b &&
	test_grep "not exist yet: /absent" said && test_grep "greater right .* /a/b" said &&
	cli grant user:daemon read /c && has_rows "user:$(id -u daemon)" "read /c" &&
	"$builddir/zkcli" -q -server "$server_addr/a" grant web3 write / && has_rows web3 "write /a"
'

test_expect_success 'wrong words change nothing' '
	before=$(version) &&
	for words in "web1 raed /a" "web1 read" "web1 read a" "web1 read /a/" "web1 admin /a" \
		"web1 revoked" "web1 write /zookeeper" "user:no-such-user read /a" "ip:127.0.0.1 read /a" \
		"digest:ann:password read /a" "web1 read /c web2" \
		"digest:ann:0123456789abcdef0123456789abcdef0123456789abcdef read /a"
	do
		test_status 1 cli grant $words || return 1
	done &&
	for words in /a "web1 read" "web1 /c" "web1 member" "web1 write /a" "web2 web1 /c" \
		"web1 wirte" "web1 a" super
	do
		test_status 1 cli revoke $words || return 1
	done &&
	test_fails_with "no row for read /c" cli revoke web1 read /c &&
	test_status 1 cli grants web1 &&
	test_equal "$before" "$(version)"
'

test_expect_success 'revoke removes single rows, and says what still covers them' '
	cli revoke web1 read /a/b /absent web2 admin && has_rows web2 "" &&
	has_rows web1 "read /a register /a/b" &&
	hear cli revoke web1 /a/b && test_grep "covers /a/b" said &&
	has_rows web1 "read /a"
'

test_expect_success 'a revoked name is granted again only by force' '
	hear cli revoke web1 && has_rows web1 revoked && test ! -s said &&
	hear cli revoke wbe3 && has_rows wbe3 revoked && test_grep "^wbe3 had no rights" said &&
	test_fails_with "web1 is revoked" cli grant web1 read /c &&
	cli grant --force web1 read /c && has_rows web1 "read /c" && has_rows wbe3 revoked
'

test_expect_success 'an administrator keeps the own last right admin' '
	test_fails_with "your own right" cli revoke "user:$(id -u)" &&
	test_fails_with "your own right" cli revoke "user:$(id -u)" admin
'

test_expect_success "a grant that closes the caller's connection succeeds" '
	cli grant "user:$(id -u)" read /c && has_rows "user:$(id -u)" "admin read /c"
'

test_expect_success 'administrators who write at once lose no row' '
	writers= &&
	for number in 1 2 3 4 5 6 7 8
	do
		{ cli grant many$number read /a & } && writers="$writers $!" || return 1
	done &&
	for writer in $writers; do wait $writer || return 1; done &&
	test_equal 8 "$(cli grants | grep -c ^many)"
'

test_expect_success ROOT 'a refusal names the least grant that would help' - <<\EOT
	cli grant "$(name_of ann)" read /a user:65534 read /a/b &&
	test_equal 2 "$(login ann grants | wc -l)" &&
	while IFS='|' read -r command grant
	do
		test_status 1 hear login ann $command </dev/null &&
		grep -e ^Insufficient -e ^Failed -e "needs the permissions" said &&
		test_grep "zkcli grant user:65534 $grant\$" said || return 1
	done <<-\END &&
		get /c|read /c
		ls -R /c|read /c
		log /c|read /c
		get /zookeeper/at/0s/c|read /c
		set /a value|write /a
		deleteall /a/b|write /a/b
		create -e /a/e|register /a/e
		create -e -s /a/e-|register /a
		setquota -n 1 /a|admin
		revoke web1|admin
		top|admin
	END
	test_fails_with "read '/it'\\''s'" login ann get "/it's"
EOT

test_expect_success ROOT 'a refusal by an ACL names no grant' '
	cli create /a/private secret ip:192.0.2.1:cdrwa &&
	test_status 1 hear login ann get /a/private && ! grep grant said
'

test_expect_success ROOT 'a writer reverts and deletes its subtree' '
	cli grant "$(name_of bob)" write /c && login bob create /c/file old &&
	moment=$(cli stat /c/file | sed -n "s/^mZxid = //p") &&
	login bob deleteall /c/file && login bob revert /c "$moment" &&
	test_equal old "$(cli get /c/file)" &&
	login bob set /c/file new &&
	test_fails_with "zkcli grant user:65534 write /c" login ann revert /c "$moment"
'

test_expect_success 'the log shows the changed rows' '
	cli revoke web3 && cli log -n 1 /zookeeper/grants >out &&
	test_grep "^-x509:CN=web3.write./a" out && test_grep "^+x509:CN=web3.revoked" out
'

test_expect_success 'it is opened only with --force' '
	test_fails_with "Add --force" cli grants -open && has_rows web3 revoked &&
	cli grants -open --force && cli grants | grep "is open"
'

test_done
