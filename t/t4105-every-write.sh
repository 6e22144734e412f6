#!/bin/sh
test_description="Apache's followers apply every kind of write that a zkfsd leads, alone and in a multi"
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
test_skip_file_without APACHE,KAZOO

SERVER_JVMFLAGS=-Dzookeeper.extendedTypesEnabled=true
export SERVER_JVMFLAGS

# write_all N: through member N. Prints the type of the first result of each multi.
write_all () {
	"$PYTHON" -B - "$srcdir/t/lib" "$(cat "$1/port")" "/by-$1" <<-\END
		import importlib, sys
		sys.path.insert(0, sys.argv[1])
		zk = importlib.import_module("same-answers")
		string, integer = zk.string, zk.integer
		root = sys.argv[3]
		connection = zk.Connection(int(sys.argv[2]))

		def ask(opcode, body):
		    connection.send_frame(integer(1) + integer(opcode) + body)
		    reply = connection.frame()
		    assert reply[12:16] == integer(0), opcode
		    return reply[16:]

		def create(path, flags):
		    return string(path) + string("value") + zk.acls(zk.OPEN) + integer(flags)

		def writes(path):
		    return [(zk.CREATE, create(path + "1", 0)),
		            (zk.CREATE2, create(path + "2", 0)),
		            (zk.CREATE2, create(path + "-", 2)),
		            (zk.CREATE_CONTAINER, create(path + "3", 4)),
		            (zk.CREATE_TTL, create(path + "4", 5) + zk.long(3600000)),
		            (zk.SET_DATA, string(path + "2") + string("new") + integer(0)),
		            (zk.DELETE, string(path + "1") + integer(0))]

		for opcode, body in writes(root + "-alone"):
		    ask(opcode, body)
		check = zk.part(zk.CHECK, string("/") + integer(-1))
		for opcode, body in writes(root + "-multi"):
		    reply = ask(zk.MULTI, zk.part(opcode, body) + check + zk.END)
		    print(zk.Reader(reply).integer(), end=" ")
	END
}

test_expect_success 'a zkfsd leads a zkfsd and an Apache server' '
	make_ensemble 3 extendedTypesEnabled=true &&
	launch_member apache 1 &&
	start_member zkfsd 2 3 && serves 1 &&
	let_lead 3
'

test_expect_success 'leader and follower answer a create2 in a multi with its Stat' '
	test_equal "1 15 15 15 15 5 2 " "$(write_all 3)" &&
	test_equal "1 15 15 15 15 5 2 " "$(write_all 2)"
'

test_expect_success "Apache's follower answers all of them, and has the same tree" '
	write_all 1 &&
	same_trees &&
	never_a_mismatch
'

test_done
