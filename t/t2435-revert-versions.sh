#!/bin/sh
test_description='zkcli revert restores data versions, and names the moment before a deletion'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"
. "$srcdir/t/lib/huge.sh"
test_skip_file_without KAZOO

# follow_hint: runs the command that the file err suggests.
follow_hint () {
	sed -n 's/^To undo the deletion.*, run: //p' err >hint && test -s hint && cli -e <hint
}

test_expect_success 'only the multi that creates a znode can choose its version, and only once' - <<\EOT
	start_zkfsd server "$super_digest" &&
	with_lib "$PYTHON" - "$server_port" <<-\END &&
	import struct, sys
	import huge, raw
	client = huge.connect(sys.argv[1])
	def first(path, version, suffix=b"//zkfs-first-version"):
	    return raw.SET_DATA, raw.string(path + suffix) + raw.string(b"v") + raw.number(version)
	def last_code(*parts):
	    body = huge.call(client, raw.multi(parts))
	    return struct.unpack(">i", body[-13:-9])[0] if body[:4] == raw.number(-1) else 0
	assert last_code(raw.create(b"/t"), raw.create(b"/t/many"), first(b"/t/many", 7000000)) == 0
	assert last_code(raw.create(b"/t/wrapped"), first(b"/t/wrapped", -5)) == 0
	assert last_code(first(b"/t", 5)) == -103
	assert last_code(raw.create(b"/u"), first(b"/u", 5), first(b"/u", 4)) == -103
	assert last_code(first(b"/u", 5)) == -101
	assert last_code(first(b"", 5)) == last_code(first(b"/t/", 5)) == raw.BAD_ARGUMENTS
	assert last_code(raw.create(b"/u"), first(b"/u", -1)) == raw.BAD_ARGUMENTS
	assert last_code(raw.create(b"/u"), first(b"/u", 5, b"//version")) == raw.BAD_ARGUMENTS
	client.send_frame(raw.request(1, *first(b"/t", 5)))
	assert client.reply() == (1, raw.BAD_ARGUMENTS)
	END
	version_is /t 0
EOT

test_expect_success 'one transaction restores any version, even of a znode that nobody may write' '
	lines "create /t/sealed a" "set /t/sealed b" "setAcl /t/sealed world:anyone:r" | cli &&
	echo "zk.set(\"/t\", None)" | zk run &&
	remember /t && cli deleteall /t &&
	cli revert /t "$moment" 2>err && ! grep "not atomic\|not restored" err &&
	stop_server server KILL && start_zkfsd && is_back /t &&
	version_is /t 1 && version_is /t/sealed 1 && version_is /t/wrapped -5 &&
	cli set -v 7000000 /t/many new
'

test_expect_success 'the version of an existing znode goes on' '
	cli revert /t "$moment" && version_is /t/many 7000002
'

test_expect_success 'the revert names a version that it cannot restore' '
	cli delete /t/many && cli create /t/many x &&
	cli revert /t "$moment" 2>err &&
	test_grep "/t/many: its data version 7000000 is not restored" err &&
	head -c 1048500 /dev/zero | cli set -i /t/many && remember /t && cli delete /t/many &&
	cli revert /t "$moment" 2>err && test_grep "version 2 is not restored.*fit" err && is_back /t
'

test_expect_success 'a conflict after a restored version is blamed on the right znode' '
	lines "create /r" "set /r x" "create /r/a" "set /r/a x" "create /r/b" "create /r/c" | cli &&
	moment=$(now) && lines "delete /r/a" "delete /r/b" "delete /r/c" | cli &&
	(export RACE=create && raced /r/b 2 revert --missing /r "$moment" 2>err) &&
	test_grep "^/r/b: another client" err && zk exists /r/c && version_is /r/a 1
'

test_expect_success FUSE 'a stored mtime survives, and a replaced type gets no lower version' '
	mount_zkfs m && mkdir m/d && /bin/echo 1 >m/d/f && /bin/echo 2 >m/d/f &&
	touch -d @1000 m/d/f && ln -s f m/d/link && moment=$(now) &&
	rm m/d/f m/d/link && touch m/d/link && lines "set /d/link a" "set /d/link b" | cli &&
	version=$(zk stat /d/link version) &&
	cli revert /d "$moment" && sync m/d &&
	test_equal 1000 "$(stat -c %Y m/d/f)" && version_is /d/link $((version + 1))
'

test_expect_success 'the zxid and the time of a deletion lead to the moment before all its batches' '
	lines "create /h" "create /h/d" "create /h/d/a" "create /h/d/b" | cli && remember /h &&
	for field in 1 2
	do
		cli deleteall /h/d -b 1 && when=$(cli log -n 1 /h/d | cut -d" " -f$field) &&
		test_status 1 cli revert /h/d "$when" 2>err && test_grep "run: revert /h/d 0x" err &&
		cli revert /h "$when" 2>err && follow_hint && is_back /h || return 1
	done
'

test_expect_success 'other moments get no such hint' '
	cli delete /h/d/a && cli revert /h "$(now)" 2>err && ! grep "To undo" err &&
	test_status 1 cli revert /never "$(now)" 2>err && ! grep "To undo" err
'

test_expect_success 'the search for a hint ends soon in a huge deletion' '
	fill /huge 50000 10 && cli deleteall /huge &&
	test_status 1 timeout 30 "$builddir/zkcli" -server "$server_addr" revert /huge "$(now)" 2>err &&
	test_grep "To undo" err
'

test_done
