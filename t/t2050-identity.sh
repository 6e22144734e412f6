#!/bin/sh
test_description='who a client is: zkfsd and Apache with the same zoo.cfg take the same for it'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
test_skip_file_without APACHE

PROVIDER=org.apache.zookeeper.server.auth

# both [LINE...]: new servers, with these LINEs in each configuration.
both () {
	for name in apache ours
	do
		test ! -e $name/pid || stop_server $name || return 1
	done
	rm -rf apache ours &&
	start_apache apache "$@" && start_zkfsd ours "$@"
}

same_identities () {
	timeout 200 "$PYTHON" -B "$srcdir/t/lib/same-answers.py" identity "$(cat apache/port)" \
		"$(cat ours/port)"
}

test_expect_success 'without any option' '
	both && same_identities
'

test_expect_success 'digests of another algorithm, and the names of the ensemble' '
	both DigestAuthenticationProvider.digestAlg=SHA3-256 "ensembleAuthName=one, two" \
		"authProvider.1=$PROVIDER.EnsembleAuthenticationProvider" &&
	same_identities &&
	four_letter "$(cat apache/port)" mntr | grep ensemble_auth | sort >expected &&
	four_letter "$(cat ours/port)" mntr | grep ensemble_auth | sort >counts &&
	test_grep "fail	[1-9]" counts &&
	test_cmp expected counts
'

test_expect_success 'an ensemble without a name' '
	both "authProvider.x=$PROVIDER.EnsembleAuthenticationProvider" && same_identities
'

test_expect_success 'no digests' '
	both DigestAuthenticationProvider.enabled=false && same_identities
'

test_expect_success 'who is nobody by a scheme that is enforced is sent away' '
	both enforce.auth.enabled=true enforce.auth.schemes=digest && same_identities
'

test_expect_success 'with the address enough, all may stay' '
	both enforce.auth.enabled=true "enforce.auth.schemes=digest, ip" && same_identities
'

test_expect_success 'a class that is not there is refused by its name' '
	write_zoo_cfg other authProvider.1=com.example.Provider &&
	refused 2 com.example.Provider "$builddir/zkfsd" --check other/zoo.cfg
'

test_done
