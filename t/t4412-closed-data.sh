#!/bin/sh
test_description='the configuration, local users, backups, restores and exports of a closed server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/closed.sh"

zkfsd=$builddir/zkfsd
enforce='enforce.auth.enabled=true enforce.auth.schemes=grants'
pair='server.1=127.0.0.1:1:2 server.2=127.0.0.1:3:4'

# is_refused TEXT LINE...
is_refused () {
	refused_text=$1
	shift
	write_zoo_cfg bad "$@" && echo 1 >bad/data/myid &&
	test_fails_with "$refused_text" timeout 20 "$zkfsd" -f bad/zoo.cfg
}

# as_user UID COMMAND...: without a login.
as_user () {
	as_uid=$1
	shift
	timeout 60 setpriv --reuid="$as_uid" --regid="$as_uid" --clear-groups /proc/self/fd/3 -q \
		-server "$(address_of server)" "$@" 3<"$builddir/zkcli"
}

test_expect_success 'a configuration that would not protect, or would lock out, is refused' '
	is_refused "needs enforce.auth.enabled=true" "grants.initial=a admin" &&
	is_refused "needs enforce.auth.enabled=true" "grants.initial=a admin" \
		enforce.auth.enabled=false enforce.auth.schemes=grants &&
	is_refused "grants.initial: is missing" $enforce &&
	is_refused "grants.initial" "grant.initial=a admin" &&
	is_refused "names no administrator" $enforce "grants.initial=a write /" &&
	is_refused "names no administrator" $enforce "grants.initial=a admin a revoked" &&
	is_refused "read needs a path" $enforce "grants.initial=a admin b read" &&
	is_refused "names no member" $enforce $pair "grants.initial=a admin" &&
	is_refused "needs sslQuorum=true" $enforce $pair "grants.initial=a member" &&
	is_refused "overrides enforce.auth.schemes" $enforce "grants.initial=a admin" \
		sessionRequireClientSASLAuth=true \
		authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider
'

test_expect_success 'the scheme grants can stand beside one that clients need' '
	write_zoo_cfg both enforce.auth.enabled=true "enforce.auth.schemes=grants, digest" \
		"DigestAuthenticationProvider.superDigest=$super" "grants.initial=user:$(id -u) admin" &&
	start_member zkfsd both && cli both grants | grep "^user:$(id -u) *admin" &&
	test_status 1 timeout 20 "$builddir/zkcli" -server "$(address_of both)" ls / &&
	stop_server both
'

test_expect_success 'an open server does not look for the local user' '
	start_zkfsd server "DigestAuthenticationProvider.superDigest=$super" &&
	cli server create /a value && cli server create /b &&
	cli server whoami >ids && ! grep user: ids &&
	"$zkfsd" --backup open server/zoo.cfg && test_equal 1 "$(format_of open)"
'

test_expect_success 'the format is raised when the closing is acknowledged, and in backups' '
	cli server grants -enforce --force web1 read /a web2 write /a read /b user:1234 read /a &&
	kill_member server && test_equal 100 "$(format_of server/data)" &&
	"$zkfsd" --backup closed server/zoo.cfg && test_equal 100 "$(format_of closed)" &&
	start_member zkfsd server
'

test_expect_success RELEASED 'the last release restores no closed backup' '
	write_zoo_cfg old &&
	test_fails_with "is of format 100" "$release_dir/zkfsd" --restore closed old/zoo.cfg
'

test_expect_success ROOT 'a local user has the rights of its UID' '
	test_equal value "$(as_user 1234 get /a)" &&
	test_status 1 as_user 1234 get /b &&
	test_status 1 as_user 1235 get /a
'

test_expect_success 'a backup of an earlier moment is closed too' '
	moment=$(zxid_of server) &&
	cli server revoke web1 && cli server revoke web2 write /a && cli server revoke web3 &&
	"$zkfsd" --backup earlier --at "$moment" server/zoo.cfg &&
	test_equal 100 "$(format_of earlier)"
'

test_expect_success 'the status and zkfs-backup need no grant' '
	cli server revoke "user:$(id -u)" &&
	"$zkfsd" --status server/zoo.cfg &&
	PATH=$builddir:$PATH ZKFS_BACKUP_CONFIG=$PWD/server/zoo.cfg ZKFS_BACKUP_DIR=$PWD/backups \
		sh "$srcdir/scripts/zkfs-backup" &&
	test_equal 100 "$(format_of backups/*Z)"
'

test_expect_success 'an export has no table, says so, and Apache serves it' '
	stop_server && write_zoo_cfg apache &&
	"$zkfsd" --export apache/data server/zoo.cfg 2>err &&
	test_grep "carries no grants.*open to everybody" err &&
	! grep -r -e zkfs-grants -e web2 apache/data && "$zkfsd" --verify apache/data &&
	start_apache apache && test_equal value "$(cli apache get /a)" &&
	test_equal "[config, quota]" "$(cli apache ls /zookeeper)" && stop_server apache
'

test_expect_success 'a restore lists the rights that come back' '
	"$zkfsd" --restore earlier server/zoo.cfg >out &&
	test_grep "^  web1 read /a (revoked)" out && test_grep "^  web2 write /a (removed)" out &&
	test_grep "zkcli revoke .web3." out && ! grep -e "web2 read" -e user:1234 out &&
	test_equal 100 "$(format_of server/data)" &&
	"$zkfsd" --restore closed server/zoo.cfg >out && test_grep "^No revoked or removed" out
'

test_expect_success 'without the present data it lists the whole table' '
	rm server/data/zkfs-1/tree.* &&
	"$zkfsd" --restore closed server/zoo.cfg >out &&
	test_grep "^These grants apply now" out && test_grep "^  web2 read /b" out
'

test_expect_success 'it says when it opens the server, and is silent if that was open' '
	"$zkfsd" --restore open server/zoo.cfg >out && test_grep "open to everybody" out &&
	test_equal 1 "$(format_of server/data)" &&
	"$zkfsd" --restore open server/zoo.cfg >out && ! grep -i grants out
'

test_done
