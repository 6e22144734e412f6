#!/bin/sh
test_description='zkcli revert beside other clients, mounts and quotas'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/revert.sh"

test_expect_success 'a write to a znode that needs no change is no conflict' '
	start_zkfsd server "$super_digest" enforceQuota=true &&
	lines "create /app" "create /app/busy 1" "create /app/config good" | cli &&
	moment=$(now) && cli set /app/config bad &&
	raced /app/busy 1 revert /app "$moment" &&
	test_equal "good raced" "$(cli get /app/config) $(cli get /app/busy)"
'

test_expect_success 'a conflict changes nothing, and names the znode and the ways out' '
	cli set /app/config bad &&
	test_status 1 raced /app/busy 1 revert /app "$moment" 2>err &&
	test_grep "/app/busy: another client" err &&
	test_grep "with --exclude.* with --missing" err &&
	test_grep "Nothing was changed" err &&
	test_equal bad "$(cli get /app/config)"
'

test_expect_success '--exclude leaves subtrees alone, even unreadable ones, and so does the undo' '
	lines "create /app/new" "create /app/new/other" "create /app/new/own x auth::cdrwa" | as alice &&
	raced /app/busy 1 revert --exclude /app/busy --exclude=/app/new/own /app "$moment" >out &&
	test_equal "good raced [own]" "$(cli get /app/config) $(cli get /app/busy) $(cli ls /app/new)" &&
	cli set /app/busy later &&
	cli $(sed -n "s/^To undo it, run: //p" out) &&
	test_equal "bad later" "$(cli get /app/config) $(cli get /app/busy)" &&
	test_fails_with "not below" cli revert --exclude /application /app "$moment" &&
	test_status 1 as alice revert --exclude /app/bsuy /app "$moment" 2>err &&
	test_grep "/app/bsuy: is excluded, but was not found" err
'

test_expect_success '--missing neither sets nor deletes' '
	cli delete /app/config &&
	cli revert --missing /app "$moment" >out &&
	test_grep "1 created, 0 deleted, 0 values" out &&
	cli revert --missing /app/new "$moment" >out &&
	test_grep "Nothing to change" out &&
	test_equal "good later" "$(cli get /app/config) $(cli get /app/busy)"
'

test_expect_success '--missing gives way to a client that creates or deletes a znode meanwhile' '
	lines "create /m" "create /m/a old" "create /m/a/child" "create /m/b" "create /m/c" | cli &&
	moment=$(now) && cli deleteall /m/a &&
	(export RACE=create && raced /m/a 1 revert --missing /m "$moment" 2>err) &&
	test_grep "/m/a: another client has created it" err &&
	test_equal "raced [child]" "$(cli get /m/a) $(cli ls /m/a)" &&
	cli delete /m/a/child && cli delete /m/c &&
	(export RACE=delete && raced /m/a 1 revert --missing /m "$moment" 2>err) &&
	test_grep "/m/a: was deleted" err &&
	test_equal "[b, c]" "$(cli ls /m)"
'

test_expect_success '--missing restores 5,000 znodes while ten clients write among them' - <<\EOT
	zk run "$builddir/zkcli" "$server_addr" <<-\END
	import contextlib, random, subprocess, threading
	from concurrent.futures import ThreadPoolExecutor
	from kazoo.client import KazooClient
	from kazoo.exceptions import NodeExistsError
	paths = ["/many/%d" % i for i in range(5000)]
	zk.create("/many/busy", makepath=True)
	[reply.get() for reply in [zk.create_async(path, b"old") for path in paths]]
	moment = hex(zk.last_zxid)
	[reply.get() for reply in [zk.delete_async(path) for path in paths]]
	begun, is_over, created = threading.Barrier(11, timeout=60), threading.Event(), set()
	def write(seed):
	    client, chance = KazooClient(args[1]), random.Random(seed)
	    client.start()
	    begun.wait()
	    while not is_over.is_set():
	        client.set("/many/busy", b"new")
	        client.delete(client.create("/many/n-", sequence=True, ephemeral=seed % 2 == 0))
	        with contextlib.suppress(NodeExistsError):
	            created.add(client.create(chance.choice(paths[::5]), b"new"))
	    client.stop()
	with ThreadPoolExecutor(10) as pool:
	    writers = pool.map(write, range(10))
	    begun.wait()
	    done = subprocess.run([args[0], "-q", "-server", args[1], "revert", "--missing", "/many", moment])
	    is_over.set()
	    list(writers)
	assert done.returncode == 0
	for path, reply in [(path, zk.get_async(path)) for path in paths]:
	    assert reply.get()[0] == (b"new" if path in created else b"old"), path
	END
EOT

test_expect_success 'a live ephemeral keeps its value, and is named' - <<\EOT
	zk run "$builddir/zkcli" "$server_addr" <<-\END
	import subprocess
	zk.create("/group/member", b"primary", ephemeral=True, makepath=True)
	moment = hex(zk.last_zxid)
	zk.set("/group/member", b"replica")
	said = subprocess.run([args[0], "-q", "-server", args[1], "revert", "/group", moment],
	                      check=True, text=True, capture_output=True).stderr
	assert "/group/member: is ephemeral" in said, said
	assert zk.get("/group/member")[0] == b"replica"
	END
EOT

test_expect_success 'a revert between two states that fill a quota succeeds' '
	lines "create /bytes" "create /bytes/a 12345678" "create /bytes/b 1" "setquota -B 9 /bytes" | cli &&
	remember /bytes &&
	lines "set /bytes/a 1" "set /bytes/b 12345678" | cli -e &&
	cli revert /bytes "$moment" 2>err &&
	test_grep "not atomic.*quota" err && is_back /bytes &&
	lines "create /count" "create /count/a" | cli && use_numbers /count/a 3 &&
	cli setquota -N 2 /count && remember /count &&
	lines "delete /count/a" "create /count/b" | cli -e &&
	cli revert /count "$moment" && is_back /count &&
	lines "delete /count/a" "create /count/a" | cli -e &&
	cli revert /count "$moment" && cli delquota /count && next_is /count/a 3
'

test_expect_success 'a revert to a state that exceeds the quota changes nothing' '
	moment=$(now) &&
	lines "delete /bytes/a" "create /bytes/c 123" "setquota -B 5 /bytes" | cli -e &&
	dump /bytes >remembered &&
	test_fails_with "Nothing was changed" cli revert /bytes "$moment" &&
	is_back /bytes
'

test_expect_success 'nor does one that fits the first quota and exceeds the second' '
	lines "create /two" "create /two/a" "create /two/a/old" "create /two/b" "create /two/b/old" | cli &&
	moment=$(now) &&
	lines "delete /two/a/old" "create /two/a/new" "delete /two/b/old" \
		"setquota -N 2 /two/a" "setquota -N 1 /two/b" | cli -e &&
	test_fails_with "Nothing was changed" cli revert /two "$moment" &&
	test_equal "[new]" "$(cli ls /two/a)"
'

test_expect_success 'every command reads a time in the zone of zkcli, and prints its zxid' - <<\EOT
	lines "create /zone old" "create /zone/child" | cli &&
	zxid=$(cli stat /zone | sed -n 's/^pZxid = //p') &&
	utc=$(date -u +%FT%T.%3NZ) && there=$(TZ=EAST-7:13 date -d "$utc" +%FT%T.%3N) &&
	wait_for 10 'test "$(date -u +%FT%T.%3NZ)" != $utc' && cli set /zone new &&
	(
		export TZ=EAST-7:13 &&
		test_equal old "$(cli get /zookeeper/at/$there/zone 2>err)" &&
		cli ls -R /zookeeper/at/$there/zone >out 2>>err &&
		cli revert /zone $there 2>>err
	) &&
	test_grep "^/zookeeper/at/$there/zone/child$" out &&
	test_equal 3 "$(grep -c "^$there is zxid $zxid, the state at $utc$" err)" &&
	cli revert -n /zone 1ms 2>err &&
	test_grep "^1ms is zxid 0x.*, the state at 2.*Z$" err
EOT

# reaches_mount: what was written so far has raised its events. Unlike sync, it refreshes nothing.
reaches_mount () {
	marker=$((${marker-0} + 1)) &&
	cli create /etc/marker$marker x &&
	wait_for 30 "grep CREATE.*marker$marker events"
}

test_expect_success FUSE 'a mount hears of restored modes, also of one that was not stored' '
	mount_zkfs mnt &&
	mkdir mnt/etc && echo secret >mnt/etc/key && chmod 600 mnt/etc/key &&
	cli create /etc/plain x && sync mnt/etc && moment=$(now) &&
	stat -c %a mnt/etc/key mnt/etc/plain >expected &&
	chmod 777 mnt/etc/key && chmod 600 mnt/etc/plain && cat mnt/etc/* &&
	watch events -e attrib,create mnt/etc &&
	cli revert /etc "$moment" && reaches_mount &&
	test_grep "ATTRIB mnt/etc/key" events &&
	stat -c %a mnt/etc/key mnt/etc/plain >actual &&
	test_cmp expected actual
'

# make_as TYPE PATH
make_as () {
	case $1 in
	file) echo text >"$2" && flock "$2" true ;;
	link) ln -s target "$2" ;;
	dir) mkdir "$2" && echo text >"$2/child" && chmod 750 "$2" ;;
	esac
}

test_expect_success FUSE 'a mount shows the old type and time of whatever was replaced' - <<\EOT
	pairs="file-link file-dir link-file link-dir dir-file dir-link" &&
	for pair in $pairs; do make_as ${pair%-*} mnt/etc/$pair || return 1; done &&
	touch -h -d 2020-01-01 mnt/etc/*-*/child mnt/etc/*-* &&
	find mnt/etc/*-* -printf "%p %y %m %T@ %l\n" >expected &&
	moment=$(now) && rm -r mnt/etc/*-* &&
	for pair in $pairs; do make_as ${pair#*-} mnt/etc/$pair || return 1; done &&
	watch events -e create mnt/etc &&
	cli revert /etc/file-dir "$moment" && cli revert /etc "$moment" && reaches_mount &&
	find mnt/etc/*-* -printf "%p %y %m %T@ %l\n" >actual &&
	test_cmp expected actual
EOT

test_expect_success FUSE '--missing does not put files into a directory that is no longer private' '
	mkdir -m 700 mnt/keys && echo secret >mnt/keys/one && moment=$(now) &&
	rm -r mnt/keys && mkdir -m 755 mnt/keys &&
	test_fails_with "/keys: had a stricter mode" cli revert --missing /keys "$moment" &&
	chmod 700 mnt/keys &&
	cli revert --missing /keys "$moment" &&
	test_equal "[one]" "$(cli ls /keys)"
'

test_expect_success FUSE '--missing leaves a file that has replaced a directory' '
	rm -r mnt/keys && echo live >mnt/keys &&
	cli revert --missing /keys "$moment" 2>err &&
	test_grep "/keys: is no longer a directory" err &&
	test_equal "[]" "$(cli ls /keys)"
'

test_expect_success FUSE '--exclude does not leave a secret in a directory that becomes public' '
	mkdir -m 755 mnt/home && moment=$(now) && chmod 700 mnt/home && echo secret >mnt/home/key &&
	test_fails_with "/home: gets a wider mode" cli revert --exclude /home/key /home "$moment"
'

test_done
