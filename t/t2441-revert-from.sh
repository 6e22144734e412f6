#!/bin/sh
test_description='zkcli revert --from takes a subtree from a backup or another ensemble'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"
test_with_recent_apache

# fill: a subtree with an ACL, a version, a counter, all kinds, and a sibling.
fill () {
	lines "create /app top" "create /app/secret 1 auth::cdrwa" "set /app/secret 2" "create /other" \
		"create /app/queue" "create -c /app/box" "create /app/box/x" "create -t 9000000 /app/ttl" \
		"create /app/sealed" "create /app/sealed/x" "setAcl /app/sealed world:anyone:r" | as alice &&
	use_numbers /app/queue 7 && dump /app >remembered
}

# has_arrived: that subtree is at $server_addr, and its sibling is not.
has_arrived () {
	is_back /app && next_is /app/queue 7 && ! zk exists /other &&
	as alice stat /app/secret | grep "dataVersion = 1"
}

# has_kinds: only the getACL of src/zk/kind.h shows them.
has_kinds () {
	zk run <<-\END
	import socket, struct
	def kind(path):
	    with socket.create_connection(zk.hosts[0]) as server, server.makefile("rb") as replies:
	        def ask(frame):
	            server.sendall(struct.pack(">i", len(frame)) + frame)
	            return replies.read(struct.unpack(">i", replies.read(4))[0])
	        ask(struct.pack(">iqiqi16x", 0, 0, 10000, 0, 16))
	        return struct.unpack(">?q", ask(struct.pack(">iii", 1, 6, len(path)) + path + b"zkk1")[-9:])
	assert (kind(b"/app/box"), kind(b"/app/ttl")) == ((True, 0), (False, 9000000))
	END
}

checksums () {
	find "$1" -type f -exec cksum {} + | sort
}

test_expect_success 'a backup gives values, ACLs, kinds and counters, and is not written' '
	start_zkfsd source "$super_digest" extendedTypesEnabled=true && source_addr=$server_addr &&
	fill && cli create -e /app/member && "$builddir/zkfsd" --backup backup source/zoo.cfg &&
	checksums backup >before &&
	start_zkfsd server "$super_digest" extendedTypesEnabled=true &&
	cli revert -n --from backup /app >out && test_grep "^+top" out && ! zk exists /app &&
	cli revert --from backup /app >out 2>err && test_grep "member: was ephemeral" err &&
	has_arrived && has_kinds && checksums backup >after && test_cmp before after
'

test_expect_success 'the printed command undoes it' '
	as super $(sed -n "s/^To undo it, run: //p" out) && ! zk exists /app
'

test_expect_success 'numbers that were given after the backup are not given again' '
	as super revert --from backup /app && next_is /app/queue 8
'

test_expect_success 'it sets and deletes too, or with --missing only creates' '
	lines "set /app new" "create /app/later" "delete /app/ttl" | cli &&
	as alice revert --missing --from backup /app && zk exists /app/ttl && zk exists /app/later &&
	as alice revert --from backup /app && is_back /app &&
	as alice revert --from backup /app | grep "Nothing to change"
'

test_expect_success 'a source that is damaged, missing or lacks the path changes nothing' '
	cli create /app/later && cp -r backup damaged &&
	for file in damaged/zkfs-1/*.db
	do
		seeded_bytes 20000 | dd of="$file" bs=1 seek=4096 conv=notrunc || return 1
	done &&
	test_fails_with "Nothing was changed" as alice revert --from damaged /app &&
	test_fails_with "No such file" as alice revert --from absent /app &&
	mkdir empty && test_fails_with "Nothing was changed" as alice revert --from empty /app &&
	test_fails_with "does not exist in backup" as alice revert --from backup /app/later &&
	free_port && test_fails_with "Cannot read" as alice revert --from "127.0.0.1:$ret_port" /app &&
	zk exists /app/later
'

test_expect_success 'a plain copy that lacks logged writes needs --force' '
	data=$(sed -n "s/^dataDir=//p" source/zoo.cfg) && cp -r "$data" plain &&
	(server_addr=$source_addr && cli set /other later) &&
	wait_for 30 "! cmp $data/zkfs-1/last-logged plain/zkfs-1/last-logged" &&
	cp "$data/zkfs-1/last-logged" plain/zkfs-1 &&
	test_fails_with "may lack writes" cli revert --from plain /other && ! zk exists /other &&
	cli revert --force --from plain /other && zk exists /other
'

test_expect_success 'a running zkfsd is a source, also by its data directory or with a chroot' '
	start_zkfsd second "$super_digest" extendedTypesEnabled=true &&
	test_fails_with "may not read it in the source" cli revert --from "$source_addr" /app &&
	as alice revert --from "$source_addr" /app && has_arrived && has_kinds &&
	as alice revert --from "$source_addr/app" /secret && test_equal 2 "$(as alice get /secret)" &&
	cli revert --from "$data" /other && zk exists /other
'

test_expect_success 'it says so if the source changes during the copy' - <<\EOT
	cli delete /other && { with_lib "$PYTHON" - "$server_addr" "$source_addr" >ready <<-\END & } &&
	import sys
	from kazoo.client import KazooClient
	import proxy
	source = KazooClient(sys.argv[2])
	source.start()
	def requests(client):
	    for frame in proxy.frames(client):
	        if proxy.opcode_of(frame) == 14:
	            source.set("/other", b"meanwhile")
	        yield frame
	listener = proxy.listen(0)
	print(listener.getsockname()[1], flush=True)
	proxy.forward(listener.accept()[0], int(sys.argv[1].split(":")[1]), requests)
	END
	wait_for 30 'test -s ready' &&
	(server_addr=127.0.0.1:$(cat ready) &&
		test_fails_with "source changed during the copy" cli revert --from "$source_addr" /other)
EOT

test_expect_success 'the login of a configuration file is not sent to the source' '
	printf "zkcli.server=%s\nzkcli.authfile=%s\n" "$server_addr" "$PWD/alice.auth" >found.properties &&
	export ZKCLI_CONFIG="$PWD/found.properties" && test_when_finished "ZKCLI_CONFIG=" &&
	cli get /app/secret &&
	test_fails_with "may not read it in the source" cli revert --from "$source_addr" /app/secret
'

test_expect_success 'values beyond 16 MiB wait in a temporary file' - <<\EOT
	(server_addr=$source_addr && zk run <<-\END && dump /big | cksum >expected) &&
	zk.create("/big")
	for i in range(40):
	    zk.create(f"/big/{i}", bytes([65 + i]) * (900000 + i))
	END
	TMPDIR=$PWD/absent test_fails_with "set TMPDIR" cli revert --from "$source_addr" /big &&
	! zk exists /big && mkdir tmp && TMPDIR=$PWD/tmp cli revert --from "$source_addr" /big &&
	dump /big | cksum >actual && test_cmp expected actual && rmdir tmp
EOT

test_expect_success APACHE "Apache's server is a source, and so are its files" '
	start_apache apache "$super_digest" extendedTypesEnabled=true && apache_addr=$server_addr && fill &&
	start_zkfsd third "$super_digest" extendedTypesEnabled=true &&
	as alice revert --from "$apache_addr" /app 2>err && has_arrived && test_grep "become persistent" err &&
	start_zkfsd fourth "$super_digest" extendedTypesEnabled=true &&
	as alice revert --from "$(sed -n "s/^dataDir=//p" apache/zoo.cfg)" /app && has_arrived && has_kinds
'

test_expect_success APACHE 'a copy of them that is cut short needs --force' '
	cp -r "$(sed -n "s/^dataDir=//p" apache/zoo.cfg)" cut && truncate -s 700 cut/version-2/log.1 &&
	test_fails_with "may lack writes" as alice revert --from cut /app
'

test_expect_success APACHE 'and it is a target' '
	server_addr=$apache_addr && as super deleteall /app &&
	as alice revert --from backup /app && is_back /app && next_is /app/queue 7
'

test_done
