#!/bin/sh
test_description='the manual pages and --help list exactly the options, commands and metrics that exist'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/tls.sh"

export no_proxy='*' srcdir builddir

compare () {
	"$PYTHON" "$srcdir/t/lib/manual.py" "$@"
}

test_expect_success 'command-line options' '
	compare options
'

test_expect_success 'mount options' '
	compare mount-options
'

test_expect_success 'the commands of zkcli, and their options' '
	compare commands
'

test_expect_success 'the keys that stop a start in combination with others' '
	compare refusals
'

test_expect_success 'the sections that pages and messages refer to' '
	compare references
'

# Some metrics exist only on a leader, with a certificate, with a quota, or after a request.
test_expect_success OPENSSL 'a leader that exports every metric' '
	make_authority && make_certificate server &&
	make_ensemble 2 dataCheck.interval=1s enforceQuota=true metricsProvider.exportNamespaces=true \
		client.portUnification=true $(tls_lines) &&
	for at in $members
	do
		echo 36 >"$at/data/backup-due" &&
		free_port && echo "$ret_port" >"$at/http_port" &&
		printf "%s\n" admin.enableServer=true "admin.serverPort=$ret_port" >>"$at/zoo.cfg" ||
			return 1
	done &&
	start_member zkfsd $members &&
	at=$(leader) &&
	url=http://127.0.0.1:$(cat "$at/http_port") &&
	printf "%s\n" "create /a 1" "get /a" "setquota -N 1 /a" "create /a/b" >commands &&
	test_fails_with "Quota has exceeded" "$builddir/zkcli" -q -server "$(address_of "$at")" <commands
'

test_expect_success OPENSSL 'metrics' '
	wait_for 30 "curl -sSf $url/metrics >metrics && grep zkfs_data_check_age metrics" &&
	compare metrics metrics
'

test_expect_success OPENSSL 'admin commands' '
	curl -sSf "$url/commands" >list &&
	compare admin-commands list
'

test_done
