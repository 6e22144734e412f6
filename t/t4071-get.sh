#!/bin/sh
test_description='zkfsd --get, with which the scripts read zoo.cfg as the server does'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

PATH=$builddir:$srcdir/scripts:$PATH

# Each file says that dataDir is "data".
mkdir forms
printf '\357\273\277dataDir=data\n' >forms/mark
printf 'dataDir=data\n' | iconv -t UTF-16 >forms/utf-16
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

test_expect_success 'a start still reports the first bad line' - <<\EOT
	printf '%s\n' a=1 'b=\u' 'c=\u' >bad.cfg && refused 2 bad.cfg:2 zkfsd --check bad.cfg
EOT

test_expect_success 'zkServer.sh and zkServer-initialize.sh read every form' - <<\EOT
	each_form 'zkServer-initialize.sh --configfile "$form" && test -e data/initialize &&
		zkServer.sh stop "$form" | grep "file data/zookeeper_server.pid"'
EOT

test_expect_success 'zkServer.sh works beside a zkfsd that lacks --get' - <<\EOT
	mkdir old && cp "$srcdir/scripts/zkServer.sh" "$srcdir/scripts/zkEnv.sh" old &&
	ln -s /bin/false old/zkfsd &&
	old/zkServer.sh stop forms/crlf | grep "file data/zookeeper_server.pid"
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
