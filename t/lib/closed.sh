# shellcheck shell=sh
# Servers with grants, beside ensemble.sh, reconfig.sh and tls.sh. Member N has the certificate
# server-N, and the tests administer as the super user.

# cli NAME COMMAND...
cli () {
	cli_at=$1
	shift
	ZKCLI_AUTH=digest:super:secret timeout 60 "$builddir/zkcli" -q \
		-server "127.0.0.1:$(cat "$cli_at/port")" "$@"
}

# certify N NAME: member N gets a new certificate with that name.
certify () {
	subject=/CN=$2 make_certificate "$1" "IP:127.0.0.1,IP:127.0.0.$1" >/dev/null 2>&1
}

# make_certified COUNT [LINE...]: an ensemble with TLS between its members.
make_certified () {
	make_authority &&
	client_parts=yes make_ensemble "$@" sslQuorum=true reconfigEnabled=true \
		"DigestAuthenticationProvider.superDigest=$super" &&
	for certified_at in $members
	do
		certify "$certified_at" "server-$certified_at" &&
		tls_lines ssl.quorum. "$certified_at" >>"$certified_at/zoo.cfg" || return 1
	done
}

# format_of DIR: that of the store in a data directory or backup.
format_of () {
	sqlite3 -readonly "$1/zkfs-1/state.db" "pragma user_version"
}

# logs N TEXT: waits for a line after the last forget_log.
logs () {
	wait_for 30 "tail -n +$(($(cat "$1/log_seen" 2>/dev/null || echo 0) + 1)) $1/log | grep -F \"$2\""
}

forget_log () {
	for forget_at
	do
		wc -l <"$forget_at/log" >"$forget_at/log_seen" || return 1
	done
}

# stays_without N WORD: it does not serve, and its files lack the word that the leader now stores.
stays_without () {
	cli "$(leader)" create "/$2" "$2" && cli "$(leader)" sync / &&
	wait_for 20 "test -z \"\$(mode_of $1)\"" &&
	! grep -rq "$2" "$1/data"
}
