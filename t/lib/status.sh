# shellcheck shell=sh
# What the tests of the ensemble's view and of handovers share.

super_digest='DigestAuthenticationProvider.superDigest=super:D/InIHSb7yEEbrWz8b9l71RjZJU='
zkcli=$builddir/zkcli

# make_watched COUNT [LINE...]: make_ensemble anew, with a status page each and the default
# whitelist. A frozen member keeps its connection for 5 seconds.
make_watched () {
	for watched_at in ${members-}
	do
		! test -e "$watched_at/pid" || kill_member "$watched_at" || return 1
		rm -r "$watched_at"
	done
	make_ensemble "$@" "$super_digest" || return 1
	for watched_at in $members
	do
		free_port &&
		echo "$ret_port" >"$watched_at/http_port" &&
		sed -i -e "s/^admin.enableServer=false/admin.serverPort=$ret_port/" -e '/^4lw/d' \
			-e 's/^syncLimit=.*/syncLimit=10/' "$watched_at/zoo.cfg" || return 1
	done
}

# all_say MEMBERS GRADE TOLERATED STATE...: waits until t/lib/status.py agrees.
all_say () {
	wait_for 30 "\"\$PYTHON\" \"\$srcdir/t/lib/status.py\" \"\$zkcli\" $(printf "'%s' " "$@")"
}

# status_at N [OPTION...]: zkcli status writes to out; status is its exit status.
status_at () {
	status_server=$(address_of "$1")
	shift
	status=0
	"$zkcli" -server "$status_server" status "$@" >out || status=$?
	cat out
}

# says TEXT: the last status has it, wherever its lines break.
says () {
	tr -s '\n ' ' ' <out | grep -F -e "$1"
}

# soon_says N TEXT: waits until the status at that member has the text.
soon_says () {
	soon_text=$2
	wait_for 30 "status_at $1 && says \"\$soon_text\""
}

# second_line_says N PATTERN: waits until the second line of the status at that member matches.
second_line_says () {
	second_pattern=$2
	wait_for 30 "status_at $1 && sed -n 2p out | grep -e \"\$second_pattern\""
}

# page_at N PATH: writes that member's answer over HTTP to the file page.
page_at () {
	"$PYTHON" "$srcdir/t/lib/monitoring.py" get "$(cat "$1/http_port")" "$2" >page
}

# as_super N COMMAND...: zkcli runs it at that member, and writes to out.
as_super () {
	super_server=$(address_of "$1")
	shift
	printf 'addauth digest super:test\n%s\n' "$*" | "$zkcli" -q -server "$super_server" >out
}

# hand_over N: the zkfsd N leads, and all members are in sync.
hand_over () {
	wait_for 30 "status_at $1 && test \$status = 0" &&
	as_super "$1" handover "$1" &&
	wait_for 30 "status_at $1 && test \$status = 0"
}
