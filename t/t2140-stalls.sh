#!/bin/sh
test_description='no word, page or stream of requests holds the loop of a server for long'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# Sanitizers make everything several times slower, and their library must be loaded first.
test_skip_file_without OWN_MEMORY

watch_count=200000
test -z "${TEST_LONG-}" || watch_count=1000000

cat >metered.py <<'EOF'
import urllib.request

LIMIT_MS = 20
watch_count, http_port = int(args[0]), int(args[1])
meter = open("meter", "r+b", buffering=0)


def held_ms(action):
    """The most CPU time for which the loop was held while the action ran."""
    word("ruok")
    meter.seek(0)
    meter.write(bytes(8))
    action()
    word("ruok")
    word("ruok")
    meter.seek(0)
    held = struct.unpack("q", meter.read(8))[0] / 1000
    assert held > 0
    return held


def check(name, action, limit_ms=LIMIT_MS):
    """A virtual machine sometimes charges a thread for a pause, so the action has three tries."""
    for _ in range(3):
        held = held_ms(action)
        print("%-28s %6.1f ms" % (name, held), flush=True)
        if held <= limit_ms:
            return
    raise AssertionError(name)


def page(path):
    with urllib.request.urlopen("http://127.0.0.1:%d%s" % (http_port, path), timeout=120) as answer:
        return answer.read()


def check_words_and_pages():
    for name in "wchs wchc wchp dump cons stat srvr mntr".split():
        check(name, lambda: word(name))
    for path in ["/", "/sessions", "/tree", "/metrics"] + ["/commands/" + name for name in (
            "watch_summary", "watches", "watches_by_path", "dump", "connections", "stats", "monitor")]:
        check(path, lambda: page(path))


def watch_many(client):
    for first in range(0, watch_count, 2000):
        client.do(watch_missing([b"/w/%d" % at for at in range(first, first + 2000)]))
EOF

# metered: runs Python from stdin with the above.
metered () {
	cat metered.py - | greedy "$server_port" "$watch_count" "$http_port" "$@"
}

test_expect_success 'a server starts with a meter on its loop' '
	free_port && http_port=$ret_port &&
	prepare_server server maxSessionTimeout=600000 clientMemoryLimitMb=1024 admin.showValues=true &&
	sed -i "s/^admin.enableServer=false/admin.serverPort=$http_port/" server/zoo.cfg &&
	head -c 8 /dev/zero >meter &&
	launch server env TURN_METER=meter LD_PRELOAD="$builddir/t/lib/turn-meter.so" \
		"$builddir/zkfsd" -f server/zoo.cfg &&
	wait_until_it_serves
'

test_expect_success 'very many watches are set, listed and dropped in slices' '
	metered <<-\END
	client = Session(timeout_ms=600000)
	check("setting", lambda: watch_many(client))
	assert word("wchs") == b"1 connections watching %d paths\nTotal watches:%d\n" % ((watch_count,) * 2)
	assert word("wchc").split()[1:] == [b"/w/%d" % at for at in range(watch_count)]
	assert word("wchp").split()[::2] == [b"/w/%d" % at for at in range(watch_count)]
	check_words_and_pages()

	def leave():
	    pair = [Session(), Session()]
	    for one in pair:
	        one.do(watch_missing([b"/one"]))
	    client.socket.close()
	    # The count of paths is exact again when the last watch has been freed.
	    wait_until(lambda: word("wchs").startswith(b"2 connections watching 1 paths"))
	held = held_ms(leave)
	print("leaving", held, "ms")
	assert held <= 2 * LIMIT_MS  # This has only one try.
	END
'

test_expect_success 'a new quota counts a large subtree, and its memory goes back after the deletes' '
	metered "$(cat server/pid)" <<-\END
	def memory_size():
	    with open("/proc/%s/status" % args[2]) as status:
	        return next(int(line.split()[1]) for line in status if line.startswith("RssAnon"))

	def for_all(operation):
	    for first in range(0, watch_count, 500):
	        client.do(multi([operation(b"/q/%d" % at) for at in range(first, first + 500)]))

	client = Session(timeout_ms=600000)
	quota = b"/zookeeper/quota/q"
	client.do(create(b"/q"), create(quota))
	for_all(lambda path: create(path, bytes(250)))
	client.do(set_data(b"/q/0", b""), create(b"/last"))
	client.do(create(quota + b"/zookeeper_limits", b"count=-1,bytes=-1"),
	          create(quota + b"/zookeeper_stats", b"count=0,bytes=0"))
	client.ask(read(GET_DATA, quota + b"/zookeeper_stats"))
	assert b"count=%d,bytes=%d" % (watch_count + 1, 250 * (watch_count - 1)) in client.frame()

	def scan():
	    name = b"/scanned-%d" % time.monotonic_ns()
	    client.do(create(name, bytes(1000)))
	    wait_until(lambda: name in page("/load").partition(b"Largest values")[2])
	check("finding the largest", scan)

	full_size = memory_size()
	for_all(delete)
	held = held_ms(lambda: wait_until(lambda: memory_size() < full_size / 2))
	print("giving back", held, "ms;", full_size, "->", memory_size(), "kB")
	assert held <= 2 * LIMIT_MS  # This has only one try.
	END
'

test_expect_success 'a watch on a path of 1 MB, and many ephemerals, hold no word or page' '
	metered <<-\END
	client = Session(timeout_ms=600000)
	client.do(watch_missing([b"/a" * (MB // 2)]), create(b"/e"))
	owners = [Session(timeout_ms=600000) for _ in range(watch_count // 10000)]
	for owner in owners:
	    owner.do(multi([create(b"/e/", flags=3)] * 2500))
	assert word("dump").count(b"\t/e/") == 2500 * len(owners)
	check_words_and_pages()

	def count_often():
	    client.ask(*[(104, string(b"/e"))] * 1000)
	    for _ in range(1000):
	        assert client.frame()[16:] == number(2500 * len(owners))
	check("getAllChildrenNumber", count_often)
	END
'

test_expect_success 'a stream of costly requests shares the loop' '
	metered <<-\END
	client = Session()
	strangers = [(31, b"digest", b"%d:y" % at) for at in range(10000)]
	client.do(*[add_auth(b"%d:x" % at) for at in range(1000)])
	client.do(create(b"/theirs", entries=strangers), create(b"/mine", entries=strangers + [(31, b"auth", b"")]))

	def read_often():
	    client.ask(*[read(GET_DATA, b"/theirs"), read(GET_DATA, b"/mine")] * 100)
	    assert [client.reply()[1] for _ in range(200)] == [NO_AUTH, 0] * 100
	check("checks of a long ACL", read_often, 2 * LIMIT_MS)
	assert client.call(multi([set_data(b"/mine", b"")] * 1000)) == BAD_ARGUMENTS
	END
'

test_expect_success 'clients that do not read their words keep nobody from an answer' '
	metered <<-\END &&
	client = Session()
	client.do(*[watch_missing([b"/%d" % at + b"p" * MB]) for at in range(12)])
	idle = [Client(port) for _ in range(40)]
	for one in idle:
	    one.send(b"wchc")
	assert word("wchc").count(b"p" * MB) == 12 and b"Mode: standalone" in word("stat")
	END
	stop_zkfsd server
'

test_done
