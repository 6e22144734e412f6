#!/bin/sh
test_description='zkfsd --get, with which the scripts read zoo.cfg as the server does'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

PATH=$builddir:$srcdir/scripts:$PATH

# Each file says that dataDir is "data".
mkdir forms
printf '\357\273\277dataDir=data\n' >forms/mark
printf 'dataDir=data\n' | iconv -t UTF-16 >forms/utf-16
printf '\357\273\277dataDir=data\r\n' | iconv -f UTF-8 -t UTF-16BE >forms/utf-16be
printf 'a=b\r\ndataDir=data \r\n' >forms/crlf
printf '  dataDir: data' >forms/colon
printf '%s\n' 'dataDir data' >forms/blank
printf '%s\n' 'dataDir=da\' '  ta' 'other=\' dataDir=wrong >forms/continued
printf '%s\n' 'data\Dir=\d\u0061ta' >forms/escapes
printf '%s\n' dataDir=wrong dataDir=data '#dataDir=wrong' dataDirs=wrong >forms/duplicates
printf '%s\n' tickTime=soon runAs=no-such-user 'bad=C:\users' dataDir=data >forms/invalid

# each_form COMMAND
each_form () {
	for form in "$PWD"/forms/*
	do
		rm -rf data backups && eval "$1" || return 1
	done
}

test_expect_success 'it prints the value in every form, and creates nothing' - <<\EOT
	echo data >expected &&
	each_form 'zkfsd --get dataDir "$form" >out 2>&1 && test_cmp expected out && ! test -e data'
EOT

test_expect_success 'a missing key prints nothing, and a final dot lists keys' - <<\EOT
	printf '%s\n' 'server.1: a' serverCnxnFactory=x server.2=b server.1=c >zoo.cfg &&
	zkfsd --get tickTime zoo.cfg >out && zkfsd --get server zoo.cfg >>out && ! test -s out &&
	test_equal 'server.1=c server.2=b' "$(zkfsd --get server. zoo.cfg | xargs)"
EOT

test_expect_success 'a missing file, an empty key and a failed write are errors' - <<\EOT
	refused 2 "absent: can't be read" zkfsd --get dataDir absent &&
	test_fails_with 'is empty' zkfsd --get '' zoo.cfg &&
	test_status 1 zkfsd --get server.1 zoo.cfg >/dev/full
EOT

test_expect_success 'every command names the cause for UTF-16 that is unmarked or damaged' - <<\EOT
	printf 'dataDir=data\r\n' | iconv -t UTF-16LE >little.cfg &&
	printf 'dataDir=data\r\n' | iconv -t UTF-16BE >big.cfg &&
	{ cat forms/utf-16 && echo a=12; } >odd.cfg &&
	for file in little.cfg big.cfg odd.cfg
	do
		for options in '--get dataDir' --check --status --verify '--backup backup' -f
		do
			test_fails_with 'save it as UTF-8' zkfsd $options $file || return 1
		done &&
		test_fails_with 'save it as UTF-8' zkServer.sh stop "$PWD/$file" || return 1
	done
EOT

test_expect_success 'so it does for myid and a JAAS file, and for the files that zkfs-init edits' - <<\EOT
	zkfs-init --open --target "$PWD/wide" wide 127.0.0.1 127.0.0.2 127.0.0.3 && node=wide/127.0.0.1 &&
	echo 12 | iconv -t UTF-16LE >$node/data/myid &&
	test_fails_with 'myid: the file contains a zero byte' zkfsd --check $node/zoo.cfg &&
	echo 1 | iconv -t UTF-16 >$node/data/myid &&
	echo 'Server {};' | iconv -t UTF-16LE >jaas.conf &&
	test_fails_with 'the file contains a zero byte' \
		env SERVER_JVMFLAGS=-Djava.security.auth.login.config=jaas.conf zkfsd --check $node/zoo.cfg &&
	iconv -t UTF-16 $node/zoo.cfg >wide.cfg && mv wide.cfg $node/zoo.cfg &&
	test_fails_with 'zoo.cfg contains a zero byte' zkfs-init --add 127.0.0.4 wide
EOT

test_expect_success 'a bad line is named if it may be the one that has the key' - <<\EOT
	zkfsd --get bad forms/invalid >out 2>err && ! test -s out && test_grep invalid:3: err
EOT

test_expect_success 'a start still reports the first bad line' - <<\EOT
	printf '%s\n' a=1 'b=\u' 'c=\u' >bad.cfg && refused 2 bad.cfg:2 zkfsd --check bad.cfg
EOT

test_expect_success 'zkServer.sh and zkServer-initialize.sh read every form' - <<\EOT
	each_form 'zkServer-initialize.sh --configfile "$form" && test -e data/initialize &&
		zkServer.sh stop "$form" | grep "file data/zookeeper_server.pid"'
EOT

test_expect_success 'zkServer.sh asks the program in ZKFSD, and fails if it gets no answer' - <<\EOT
	mkdir old && cp "$srcdir/scripts/zkServer.sh" "$srcdir/scripts/zkEnv.sh" old &&
	ln -s /bin/false old/zkfsd &&
	test_status 1 old/zkServer.sh stop forms/crlf &&
	ZKFSD=$builddir/zkfsd old/zkServer.sh stop forms/crlf | grep "file data/zookeeper_server.pid"
EOT

test_expect_success 'zkfs-backup reads every form' - <<\EOT
	export ZKFS_BACKUP_DIR=backups &&
	test_status 1 env ZKFS_BACKUP_CONFIG=absent zkfs-backup --prepare &&
	each_form 'mkdir data && ZKFS_BACKUP_CONFIG=$form zkfs-backup --prepare && test -d backups'
EOT

test_expect_success 'zkfs-init gives a new member the settings of edited files' - <<\EOT
	zkfs-init --open --target /srv plain a && cp -r plain edited &&
	sed -i 's/=/ : \\\r\n  /; s/$/\r/' edited/a/zoo.cfg &&
	zkfs-init --add b plain && zkfs-init --add b edited &&
	test_cmp plain/b/zoo.cfg edited/b/zoo.cfg &&
	test_equal "$(grep :2888 plain/a/zoo.cfg)" "$(grep :2888 edited/a/zoo.cfg)"
EOT

test_expect_success 'zkfs-init changes an ensemble without a usable zkfsd' - <<\EOT
	cp "$srcdir/scripts/zkfs-init" old && cp -r plain alone &&
	sed -i 's/^server.2=/server.2 : /; s/^server.1=/ &/' alone/?/zoo.cfg &&
	zkfs-init --add c plain && old/zkfs-init --add c alone &&
	test_cmp plain/a/zoo.cfg alone/a/zoo.cfg && test_cmp plain/c/zoo.cfg alone/c/zoo.cfg &&
	sed -i 's/^server.3=/&\\\n/' alone/?/zoo.cfg &&
	test_fails_with 'install zkfsd' old/zkfs-init --add d alone
EOT

test_done
