#!/bin/sh
test_description='the extensions of ClickHouse Keeper on one server'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/keeper.sh"

run () {
	keeper "$(port_of server)" "$@"
}

word () {
	four_letter "$(port_of server)" "$1"
}

cli () {
	"$builddir/zkcli" -server "127.0.0.1:$(port_of server)" "$@"
}

# reports TEXT: the status and the log have it.
reports () {
	wait_for 30 "cli status --json | grep -F '$1' && grep -F '$1' server/log"
}

restart_with () {
	stop_server server &&
	printf '%s\n' "$@" >>server/zoo.cfg &&
	launch_zkfsd server &&
	wait_for 30 'test "$(word isro)" = rw'
}

test_expect_success 'the server offers the flags, and /keeper is no znode' '
	start_zkfsd && restart_with clientMemoryLimitMb=512 enforceQuota=true maxSessionTimeout=60000 &&
	run <<-\EOF &&
		equal(zk.flags(), READ_FLAGS | WRITE_FLAGS)
		equal(zk(get("/keeper/api_version"))[0], "2")
		equal(zk(children("/"))[0], ["zookeeper"])
		equal(sorted(zk(descendants("/"))), ["/zookeeper", "/zookeeper/config", "/zookeeper/quota"])
		equal(zk.pipeline(exists("/keeper"), get("/keeper/config")), [NONODE] * 2)
	EOF
	test_equal 2 "$(word apiv)" &&
	word ftfl >flags &&
	test_grep "^multi_read	1$" flags &&
	test_equal "create_ttl	0" "$(grep -v "	1$" flags)"
'

test_expect_success 'a real /keeper hides nothing, and a mount finds no files in it' '
	run <<-\EOF
		zk.make("/keeper")
		equal(zk.flags(), READ_FLAGS | WRITE_FLAGS)
		equal(zk(get("/keeper/max_write_size"))[0], "1048579")
		equal(zk(get("/keeper/feature_flags")), NONODE)
	EOF
'

for name in max_request_size api_version feature_flags
do
	test_expect_success "a real $name is read and reported, and multiRead has the form that it implies" '
		run $name <<-\EOF &&
			path = "/keeper/" + args[0]
			zk.make(path, value="mine")
			equal(zk(get(path))[0], "mine")
			equal(zk(multi_read(get("/none"))), [(4 if "flags" in path else -1, NONODE)])
		EOF
		reports /keeper/$name
	'
done

test_expect_success 'the warning ends with those znodes' '
	cli deleteall /keeper &&
	wait_for 30 "cli status >out && ! grep /keeper out" &&
	test_equal 1 "$(grep -c /keeper/api_version server/log)"
'

test_expect_success 'a multiRead changes its form only for a connection that has read the flags' '
	run <<-\EOF
		other = Client(port)
		zk.flags()
		zk.make("/m")
		stat = zk(exists("/m"))
		equal(other(multi_read(get("/none"), get("/m", True))), [(-1, NONODE), (4, ("", stat))])
		equal(other(multi_read(exists("/m"))), MARSHALLING)
		equal(zk(multi_read(exists("/m/a", True), get("/m", True), filtered("/m", 1, True))),
		      [(3, NONODE), (4, ("", stat)), (500, ([], stat))])
		zk.pipeline(create("/m/a"), set_data("/m", "x"))
		equal(zk.events, [(CREATED, "/m/a"), (CHILDREN, "/m"), (CHANGED, "/m")])
		other(exists("/"))
		equal(other.events, [])
	EOF
'

test_expect_success 'random requests have the results of their plain equivalents' '
	keeper_model "$(port_of server)" 1 150 &&
	keeper_model "$(port_of server)" 2 150
'

test_expect_success 'checkStat and setACLIf compare each field' '
	run <<-\EOF
		zk.make("/s", "/s/a")
		stat = zk(set_data("/s", "value"))._asdict()
		equal(zk(check_stat("/s", 1, **stat)), None)
		for field in stat:
		    wrong = {**stat, field: stat[field] + 1}
		    equal(zk.pipeline(check_stat("/s", **wrong), set_acl_if("/s", READ, **wrong)), [BADVERSION] * 2)
		equal(zk(set_acl_if("/s", READ, **stat)).aversion, 1)
		equal(zk(set_acl_if("/s", ALL)), NOAUTH)
		equal(zk(multi(set_acl_if("/s/a", ALL))), MARSHALLING)
	EOF
'

test_expect_success 'a create2 after a recursive remove gets its Stat, and the reply its zxid' '
	run <<-\EOF
		zk.make("/c", "/c/a")
		result, zxid = zk(multi(remove_all("/c"), create("/c", opcode=15))), zk.zxid
		equal(result, [(503, None), (15, ("/c", zk(exists("/c"))._replace(czxid=zxid)))])
	EOF
'

test_expect_success 'ACLs apply' '
	run <<-\EOF
		zk.make("/p", "/p/open", "/p/open/a", "/p/hidden", "/p/hidden/a")
		zk(set_acl_if("/p/hidden", ALL - READ))
		equal(zk(descendants("/p")), ["/p/open", "/p/open/a"])
		equal(zk(descendants("/p", 1)), ["/p/open"])
		equal(zk(filtered("/p", 0)), zk(children("/p")))
		for request in (filtered("/p", 1), with_data("/p", stats=False), with_data("/p", values=False),
		                descendants("/p/hidden"), check_absent("/p/hidden", 7), check_stat("/p/hidden"),
		                remove_all("/p")):
		    equal(zk(request), NOAUTH)
		equal(zk(check_stat("/p/hidden", czxid=1)), BADVERSION)
		equal(zk(check_stat("/p/hidden", czxid=1, size=0)), NOAUTH)
		zk(set_acl_if("/p/hidden", READ))
		for request in (remove_all("/p"), remove_all("/p/hidden/a"), try_remove("/p/hidden/a"),
		                ensure("/p/hidden/b")):
		    equal(zk(request), NOAUTH)
		equal(zk(ensure("/p/hidden/a")), "/p/hidden/a")
		equal(len(zk(descendants("/p"))), 4)
		zk(set_acl_if("/p/hidden/a", CREATE))
		equal(zk(check_stat("/p/hidden/a", czxid=1)), NOAUTH)
	EOF
'

test_expect_success 'bad requests fail, and the connection stays' '
	run <<-\EOF
		for request in (remove_all("/"), remove_all("/zookeeper"), remove_all(""), remove_all("/m/"),
		                try_remove("m"), ensure("/n", flags=2), ensure("/n", flags=4), filtered("/", 3)):
		    equal(zk(request), BADARGUMENTS)
		for make in ensure, check_absent, check_stat, try_remove, remove_all, with_data, descendants:
		    opcode, body = make("/m")
		    equal(zk.pipeline((opcode, body[:-1]), multi((opcode, body[:-1]))), [MARSHALLING] * 2)
		equal(zk(multi(remove_all("/zookeeper/at/1"))), NOTREADONLY)
		equal(zk(multi(remove_all("/zookeeper/erased"))), NOAUTH)
		equal(zk(descendants("/zookeeper/at/1")), UNIMPLEMENTED)
	EOF
'

test_expect_success 'quotas apply' '
	cli create /q && cli setquota -N 3 /q &&
	run <<-\EOF
		zk.make("/q/a", "/q/a/b")
		equal(zk.pipeline(ensure("/q/a"), ensure("/q/c")), ["/q/a", QUOTA])
		equal(zk(remove_all("/q/a")), None)
		equal([zk(ensure("/q/" + name)) for name in "cde"], ["/q/c", "/q/d", QUOTA])
	EOF
'

test_expect_success 'a lone recursive remove that exceeds a transaction removes nothing' '
	run <<-\EOF &&
		halves = "/big/a", "/big/b"
		zk.make("/big", *halves, *(f"{half}/{n:01000}" for half in halves for n in range(1100)))
		equal(zk(remove_all("/big")), NOTEMPTY)
		equal(zk(multi(*map(remove_all, halves), delete("/none"))), [(-1, 0), (-1, 0), (-1, NONODE)])
		equal(len(zk(descendants("/big"))), 2202)
	EOF
	test_grep "removeRecursive.*/big" server/log &&
	! grep disabledKeeperFeatures server/log
'

test_expect_success 'a multi may remove more, and that can be reverted' '
	run >zxid <<-\EOF &&
		zk.make_directory("/queue", 3000)
		print(hex(zk.zxid))
		equal(zk(multi(remove_all("/queue"), create("/queue", "x" * 900000))), [(503, None), (1, "/queue")])
	EOF
	cli revert /queue "$(cat zxid)" >/dev/null &&
	test_equal 3000 "$(cli getAllChildrenNumber /queue | tail -n 1)" &&
	drops server
'

test_expect_success 'the work of a multiRead is bounded' '
	run <<-\EOF &&
		zk.flags()
		results = zk(multi_read(*[filtered("/big/a", 2)] * 2000, descendants("/big")))
		equal(results[0][1][0], [])
		equal(results[-2:], [(500, BADARGUMENTS), (507, BADARGUMENTS)])
		equal(zk(multi_read(*[exists("/none")] * 270000))[-1], (3, BADARGUMENTS))
		equal(zk(multi_read(*[exists("/" + "n" * 60)] * (2 ** 18 + 1))), BADARGUMENTS)
		equal(zk(multi(*[delete("/" + "n" * 60)] * (2 ** 18 + 1))), BADARGUMENTS)
		equal(zk.pipeline(remove_all("/big/a"), remove_all("/big"), exists("/big")), [None, None, NONODE])
	EOF
	reports disabledKeeperFeatures=multi_read
'

test_expect_success 'a list can have large values' '
	run <<-\EOF
		values = [letter * 500000 for letter in "abcd"] + ["small"]
		zk.pipeline(create("/v"), *(create("/v/" + value[0], value) for value in values))
		zk.flags()
		first, missing, last = zk(multi_read(with_data("/v"), get("/none"), with_data("/v", stats=False)))
		equal((first[1][3], missing, last[1][2:]), (values, (4, NONODE), ([], values)))
	EOF
'

test_expect_success 'the announced size limits are exact, and a request between them fails by itself' '
	run <<-\EOF &&
		def value_for(limit):
		    return "x" * (int(zk(get("/keeper/" + limit))[0]) - 16 - len(set_data("/m", "")[1]))
		zk = Client(port, xid_64=True)
		zk.flags()
		value, largest = value_for("max_write_size"), value_for("max_request_size")
		stat = zk(set_data("/m", value))
		equal(zk.pipeline(ensure("/m"), set_data("/m", value + "x"), set_data("/m", largest),
		                  multi(ensure("/m/b"), set_data("/m", value)), exists("/m")),
		      ["/m", BADARGUMENTS, BADARGUMENTS, [(-1, BADARGUMENTS), (-1, -2)], stat])
		equal(zk(multi_read(*[exists("/" + "n" * 300)] * 70000)), [(3, NONODE)] * 70000)
		for count, code in (16, NONODE), (17, BADARGUMENTS):
		    equal(zk(multi(*[check_stat("/" + "n" * 10 ** 6)] * count))[0], (-1, code))
		assert closes(lambda: zk(set_data("/m", largest + "x")))
	EOF
	wait_for 30 "grep \"limit=request_size.*setData.*/m\" server/log"
'

test_expect_success 'jute.maxbuffer closes a connection before it has read the flags, and for setWatches' '
	run <<-\EOF
		assert closes(lambda: Client(port)(multi_read(get("/" + "n" * 2 ** 20))))
		zk.flags()
		equal(zk(set_data("/m", "x" * 2 ** 20)), BADARGUMENTS)
		zk.xid = -9
		assert closes(lambda: zk((101, pack("qii", 0, 0, 0) + pack("i", 2) + text("/" + "n" * 2 ** 19) * 2)))
	EOF
'

test_expect_success 'a client that asks for compression with long xids is refused' '
	run <<-\EOF
		equal(Client(port, xid_64=True).version, 11)
		assert closes(lambda: Client(port, xid_64=True, compression=True))
	EOF
'

test_expect_success 'the audit log and the history have each change, and nothing else' '
	restart_with audit.enable=true &&
	run >zxid <<-\EOF &&
		zk.pipeline(ensure("/h"), ensure("/h"), multi(ensure("/h/a", "kept"), try_remove("/h")),
		            set_acl_if("/h", ALL), remove_all("/h", 1),
		            multi(check_stat("/h", czxid=1), set_data("/h", "")))
		print(hex(zk.zxid))
		zk(multi(check_stat("/h"), remove_all("/h"), ensure("/h2")))
	EOF
	wait_for 30 "grep znode=/h2 server/log" &&
	sed -n "s/.*operation=\([a-zA-Z]*\)	znode=\(\/h[^	]*\).*result=/\1 \2 /p" server/log >actual &&
	cat >expected <<-\EOF &&
		create /h success
		create /h/a success
		setAcl /h success
		delete /h failure
		setData /h failure
		delete /h/a success
		delete /h success
		create /h2 success
	EOF
	test_cmp expected actual &&
	test_equal kept "$(cli get "/zookeeper/at/$(cat zxid)/h/a" | tail -n 1)"
'

test_expect_success 'a restarted server recalls the replies' '
	run >asked <<-\EOF &&
		requests = [ensure("/r"), ensure("/r"), ensure("/r/a"), multi(remove_all("/r"), check_stat("/r")),
		            multi(ensure("/r"), remove_all("/r")), try_remove("/r")]
		print((zk.session, [opcode for opcode, _ in requests], zk.pipeline(*requests)))
	EOF
	restart_with &&
	run <<-\EOF
		import ast
		session, opcodes, results = ast.literal_eval(open("asked").read())
		zk = Client(port, resumes=session)
		equal([zk.recall(xid, opcode) for xid, opcode in enumerate(opcodes, 1)], results)
	EOF
'

test_expect_success 'a multiRead ends without a reply when its watches exceed the memory limit' '
	restart_with clientMemoryLimitMb=32 &&
	run <<-\EOF &&
		zk.flags()
		assert closes(lambda: zk(multi_read(get("/v/a"), *(exists(f"/{n}", True) for n in range(250000)))))
	EOF
	test_grep limit=client_memory server/log
'

test_expect_success 'only removals beyond one transaction must fit in the memory for clients' '
	run <<-\EOF &&
		zk.make_directory("/one", 3826)
		zk.make("/two", "/two/" + "n" * 1000)
		equal(zk(multi(remove_all("/one"), remove_all("/two"))), [(-1, 0), (-1, NOTEMPTY)])
		assert zk.drop("/one")
		zk.make_directory("/short", 40000, path_size=12)
		equal(zk(remove_all("/short")), None)
	EOF
	test_grep "remove_recursive; limit=transaction_size" server/log &&
	reports disabledKeeperFeatures=remove_recursive
'

test_expect_success 'a multiRead may take half of that memory, and only ClickHouse gets advice' '
	run <<-\EOF &&
		def read(size):
		    parts = [exists("/" + "n" * 1009)] * 16383
		    return zk(multi_read(*parts, exists("/" + "n" * (size - 23 - len(multi_read(*parts)[1])))))
		def is_advised():
		    return "Features=multi_read; limit=request_size" in open("server/log").read()
		assert closes(lambda: read(2 ** 21 * 9))
		zk = Client(port)
		zk.flags(), zk(get("/keeper/max_write_size"))
		assert closes(lambda: read(2 ** 24 + 1))
		zk = Client(port)
		zk.flags()
		equal(read(2 ** 24), [(3, NONODE)] * 16384)
		assert not is_advised()
		assert closes(lambda: read(2 ** 24 + 1))
	EOF
	reports disabledKeeperFeatures=multi_read &&
	test_grep "Features=multi_read; limit=request_size" server/log
'

test_expect_success 'without multi_read, an oversized request still fails by itself' '
	restart_with disabledKeeperFeatures=multi_read &&
	run <<-\EOF
		zk.flags()
		equal(zk(get("/keeper/max_request_size"))[0], "1048579")
		equal(zk.pipeline(set_data("/m", "x" * 2 ** 20), multi_read(*[get("/m")] * 70000)), [BADARGUMENTS] * 2)
	EOF
'

test_expect_success 'single features can be disabled' '
	restart_with "disabledKeeperFeatures=try_remove, multi_watches,get_children_recursive,typo" &&
	test_grep "there is no feature .typo." server/log &&
	run <<-\EOF
		equal(zk.flags(), (READ_FLAGS | WRITE_FLAGS) - {5, 9, 11})
		zk.pipeline(multi_read(exists("/w", True)), ensure("/w"))
		equal(zk.events, [])
		equal(zk.pipeline(multi(try_remove("/w")), multi_read(descendants("/w"))), [MARSHALLING] * 2)
		equal(zk(try_remove("/w")), UNIMPLEMENTED)
		assert closes(zk.frame)
	EOF
'

test_expect_success 'all features can be disabled' '
	restart_with disabledKeeperFeatures=all &&
	run <<-\EOF &&
		for name in "feature_flags", "api_version", "max_request_size":
		    equal(zk(get("/keeper/" + name)), NONODE)
		equal(zk(multi_read(get("/none"))), [(-1, NONODE)])
		equal(zk(filtered("/", 0)), UNIMPLEMENTED)
		assert closes(lambda: Client(port, xid_64=True))
	EOF
	test_equal 0 "$(word apiv)"
'

test_done
