#!/bin/sh
test_description='the configuration, local users, backups, restores and exports of a closed server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/reconfig.sh"
. "$srcdir/t/lib/closed.sh"

zkfsd=$builddir/zkfsd
enforce='enforce.auth.enabled=true enforce.auth.schemes=grants'
pair='server.1=127.0.0.1:1:2 server.2=127.0.0.1:3:4'

prereq_CURL () { needs_program curl; }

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

# read_table: runs the stopped server to write its rows to the file table.
read_table () {
	start_member zkfsd server && cli server grants >table && stop_server server
}

test_expect_success 'a restore keeps the revocations, also when it is repeated' '
	"$zkfsd" --restore earlier server/zoo.cfg >out && read_table && mv table first &&
	test_grep "^web1 *revoked" first && test_grep "^web3 *revoked" first &&
	test_grep "^web2 *read */b" first && ! grep -e "^web1 *read" -e "^web2 *write" first &&
	test_grep "kept: web1 revoked" out && test_grep "stays removed: web2 write /a" out &&
	test_grep "^No revoked or removed" out && test_equal 100 "$(format_of server/data)" &&
	"$zkfsd" --restore closed server/zoo.cfg && read_table && test_cmp first table
'

test_expect_success 'a grant undoes a kept revocation, also for later restores' '
	start_member zkfsd server && cli server grant --force web1 read /a web2 write /a &&
	"$zkfsd" --backup later server/zoo.cfg && stop_server server &&
	"$zkfsd" --restore earlier server/zoo.cfg && read_table && test_grep "^web1 *read" table &&
	"$zkfsd" --restore later server/zoo.cfg && read_table && test_grep "^web2 *write" table
'

test_expect_success "another server's data keeps its rows, except those of revoked names" '
	start_member zkfsd both && cli both grant web3 read / web4 read / && stop_server both &&
	"$zkfsd" --restore later both/zoo.cfg >out && test_grep "^  web2 write /a" out &&
	"$zkfsd" --restore "$(echo both/data/before-restore-*)" server/zoo.cfg && read_table &&
	test_grep "^web4 *read" table && test_grep "^web3 *revoked" table && ! grep "^web3 *read" table
'

test_expect_success 'a replaced administrator stays, and a newer backup can follow' '
	start_member zkfsd server && cli server grant first admin &&
	"$zkfsd" --backup monday server/zoo.cfg && cli server grant web5 read /a &&
	"$zkfsd" --backup thursday server/zoo.cfg &&
	cli server grant second admin && cli server revoke first && stop_server server &&
	"$zkfsd" --restore monday server/zoo.cfg && read_table && ! grep ^web5 table &&
	test_grep "^first *revoked" table && test_grep "^second *admin" table &&
	"$zkfsd" --restore thursday server/zoo.cfg && read_table && test_grep "^web5 *read" table &&
	test_grep "^first *revoked" table && test_grep "^second *admin" table
'

test_expect_success 'an open backup leaves a closed server closed' '
	mv table first && "$zkfsd" --restore open server/zoo.cfg >out &&
	test_equal 100 "$(format_of server/data)" && read_table && test_cmp first table &&
	test_grep "the present ones are kept" out
'

test_expect_success CURL 'a restore over HTTP keeps the revocations too' - <<\EOT
	free_port && url=http://127.0.0.1:$ret_port/commands &&
	printf '%s\n' admin.enableServer=true "admin.serverPort=$ret_port" >>server/zoo.cfg &&
	set -- curl -fsS --noproxy '*' -m 60 -H 'Authorization: digest super:secret' &&
	start_member zkfsd server && "$@" -o snapshot "$url/snapshot?streaming=true" &&
	cli server revoke web4 && "$@" --data-binary @snapshot "$url/restore" &&
	stop_server server && test_grep "kept: web4 revoked" server/log &&
	read_table && test_grep "^web4 *revoked" table
EOT

test_expect_success 'without the present data it lists the whole table' '
	rm server/data/zkfs-1/tree.* &&
	"$zkfsd" --restore closed server/zoo.cfg >out &&
	test_grep "^These grants apply now" out && test_grep "^  web2 read /b" out
'

test_expect_success 'it says when it opens the server, and is silent if that was open' '
	rm server/data/zkfs-1/tree.* &&
	"$zkfsd" --restore open server/zoo.cfg >out && test_grep "open to everybody" out &&
	test_equal 1 "$(format_of server/data)" &&
	"$zkfsd" --restore open server/zoo.cfg >out && ! grep -i grants out
'

test_done
