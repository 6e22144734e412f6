#!/bin/sh
test_description='a server says which paths have changed since a zxid, or refuses (src/zk/changed.h)'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"
. "$srcdir/t/lib/ensemble.sh"
. "$srcdir/t/lib/past.sh"

cat >names.py <<\EOT
import struct
OWNER = [(31, b"auth", b"")]
NO_NODE, MARSHALLING_ERROR = -101, -5

class Session(Client):
    def __init__(self, login=None):
        super().__init__(port)
        self.connect(timeout_ms=10000)
        if login:
            self.do(add_auth(login))

    def call(self, operation):
        self.send_frame(request(1, *operation))
        reply = self.frame()
        self.zxid, code = struct.unpack_from(">4xqi", reply)
        return code, bytes(reply[16:])

    def do(self, *operations):
        for operation in operations:
            assert self.call(operation)[0] == 0, operation
        return self.zxid

    def ask(self, *arguments, **options):
        """The refusal, the error code, or a text like 'znode /a, children /'."""
        self.do((SYNC, string(b"/")))
        code, body = self.call(question(*arguments, **options))
        if code or body[:4] != number(-1):
            return code or body[4:].decode()
        found, at = [], 16
        while at < len(body):
            size, = struct.unpack_from(">i", body, at + 4)
            path, kind = struct.unpack_from(f">{size}si", body, at + 8)
            found.append(("children", "znode", "acl")[kind] + " " + path.decode())
            at += size + 20
        return ", ".join(found)

def question(path, since, only_unreported=False, witness=0, age_ms=0):
    return GET_DATA, (string(b"/zookeeper//changed") + b"\0" + string(path) +
                      struct.pack(">q?qq", since, only_unreported, witness, age_ms))

def set_acl(path, entries):
    return SET_ACL, string(path) + acl(entries) + number(-1)

def equal(expected, actual):
    assert expected == actual, actual

def refused(word, answer):
    assert word in answer and "/" not in answer, answer

owner, other = Session(b"owner:word"), Session()
EOT

# asking [ARG...]: runs Python from stdin against $server_port, with those names.
# shellcheck disable=SC2120 # only the bodies of tests pass arguments
asking () {
	cat names.py - | raw "$server_port" "$@"
}

test_expect_success 'each changed path is named once, and only at or below the path' - <<\EOT
	start_zkfsd server "$super_digest" &&
	asking <<-\END
	since = owner.do(*map(create, [b"/a", b"/a/set", b"/a/gone", b"/a/mode", b"/a/same", b"/ab"]))
	equal("", other.ask(b"/", since, witness=since))
	last = owner.do(set_data(b"/a/set", b"1"), set_data(b"/a/set", b"2"), delete(b"/a/gone"),
	                set_acl(b"/a/mode", ANYONE), set_data(b"/a/mode", b""), set_data(b"/ab", b""),
	                multi([create(b"/a/new"), create(b"/a/new/x")]))
	equal("znode /a/set, znode /a/gone, children /a, acl /a/mode, znode /a/new, znode /a/new/x",
	      other.ask(b"/a", since))
	equal("znode /a/gone", other.ask(b"/a/gone", since))
	equal("acl /a/mode", other.ask(b"/", since, only_unreported=True))
	equal("", other.ask(b"/", last))
	END
EOT

test_expect_success 'unreadable znodes are not named, unless they were or have become readable' - <<\EOT
	asking <<-\END
	since = owner.do(create(b"/h"), create(b"/h/closed"), create(b"/h/opened", entries=OWNER),
	                 create(b"/h/secret", entries=OWNER), create(b"/h/secret/x", entries=OWNER))
	owner.do(set_data(b"/h/secret", b"1"), set_acl(b"/h/secret", OWNER), delete(b"/h/secret/x"))
	equal("", other.ask(b"/", since))
	equal("", other.ask(b"/h/secret", since))
	equal("acl /h/secret, znode /h/secret/x", owner.ask(b"/", since))
	owner.do(delete(b"/h/secret"), set_acl(b"/h/closed", OWNER), set_acl(b"/h/opened", ANYONE))
	for only_unreported in False, True:
	    equal("children /h, acl /h/closed, acl /h/opened", other.ask(b"/", since, only_unreported))
	END
EOT

test_expect_success 'a name in a directory that is or was unreadable causes a refusal' - <<\EOT
	asking <<-\END
	since = owner.do(create(b"/p", entries=OWNER), create(b"/p/d"), create(b"/p/d/f"))
	owner.do(set_data(b"/p/d/f", b"1"))
	refused("unreadable", other.ask(b"/", since))
	equal("znode /p/d/f", other.ask(b"/p/d", since))
	opened = owner.do(set_acl(b"/p", ANYONE))
	refused("unreadable", other.ask(b"/", since))
	owner.do(set_data(b"/p/d/f", b"2"))
	equal("znode /p/d/f", other.ask(b"/", opened))
	since = owner.do(set_acl(b"/p", OWNER))
	owner.do(multi([delete(b"/p/d/f"), delete(b"/p/d"), delete(b"/p"), create(b"/p")]))
	refused("unreadable", other.ask(b"/", since))
	END
EOT

test_expect_success 'an erase hides no change' - <<\EOT
	cli create /key old && since=$(now) && cli set /key new && as super erase /key &&
	asking "$since" <<-\END
	equal("znode /key", other.ask(b"/key", int(args[0], 16)))
	END
EOT

test_expect_success 'too many paths, directories or bytes cause a refusal' - <<\EOT
	asking <<-\END
	since = owner.do(create(b"/many"), create(b"/wide"), create(b"/big"))
	owner.do(multi([create(b"/many/%d" % i) for i in range(4095)]))
	equal(4096, len(other.ask(b"/many", since).split(",")))
	owner.do(create(b"/many/more"))
	refused("too many znodes", other.ask(b"/many", since))
	owner.do(multi([create(b"/wide/%d%s" % (i, f)) for i in range(300) for f in (b"", b"/f")]))
	refused("too many ACLs", other.ask(b"/wide", since))
	owner.do(*[create(b"/wide/%d" % i + b"x" * 100000) for i in range(6)])
	refused("too many znodes", other.ask(b"/wide", since))
	since = owner.do(create(b"/long", entries=ANYONE + [(1, b"digest", b"u:" + b"x" * 300)]))
	owner.do(*[set_data(b"/long", b"")] * 300)
	refused("too many ACLs", other.ask(b"/long", since))
	owner.do(*[set_data(b"/big", bytes([i]) * 1000000) for i in range(12)])
	refused("too much history", other.ask(b"/a", since))
	END
EOT

test_expect_success 'zxids of another history cause a refusal' - <<\EOT
	asking <<-\END
	change = owner.do(create(b"/witness"))
	no_change = Session().do((SYNC, string(b"/")))
	equal("", other.ask(b"/", no_change, witness=change))
	refused("lacks", other.ask(b"/", no_change + 1))
	refused("lacks", other.ask(b"/", no_change, witness=no_change))
	refused("lacks", other.ask(b"/", no_change, witness=change, age_ms=60000))
	END
EOT

test_expect_success 'a malformed question gets an error, and the connection goes on' - <<\EOT
	asking <<-\END
	for path, since in (b"", 1), (b"a", 1), (b"/a/", 1), (b"/", -1):
	    equal(MARSHALLING_ERROR, other.ask(path, since))
	equal(MARSHALLING_ERROR, other.call(read(GET_DATA, b"/zookeeper//changed"))[0])
	refused("lacks", other.ask(b"/", 2**63 - 1, witness=2**63 - 1, age_ms=2**63 - 1))
	refused("lacks", other.ask(b"/", other.zxid, age_ms=2**63 - 1))
	END
EOT

test_expect_success '200 sessions that ask at once are all answered' - <<\EOT
	asking <<-\END
	sessions = [Session() for _ in range(200)]
	since = owner.do(create(b"/crowd"))
	owner.do(*[create(b"/crowd/%d" % i) for i in range(20)])
	for session in sessions:
	    session.send_frame(request(1, *question(b"/", since)))
	for session in sessions:
	    equal(number(0) + number(-1), session.frame()[12:20])
	END
EOT

test_expect_success 'the answer survives a restart, but not a run without history' - <<\EOT
	since=$(now) && cli set /key again && stop_server server KILL && start_zkfsd &&
	echo 'equal("znode /key", other.ask(b"/", int(args[0], 16)))' | asking "$since" &&
	stop_server && echo history.retain=0 >>server/zoo.cfg && start_zkfsd &&
	echo 'refused("no history", other.ask(b"/", int(args[0], 16)))' | asking "$since" &&
	stop_server && sed -i /history.retain/d server/zoo.cfg && start_zkfsd &&
	asking "$since" <<-\END &&
	refused("does not reach", other.ask(b"/", int(args[0], 16)))
	equal("", other.ask(b"/", other.zxid, witness=int(args[0], 16) + 2))
	refused("lacks", other.ask(b"/", other.zxid, witness=other.zxid))
	END
	stop_server
EOT

test_expect_success 'every member answers, except across its gap' - <<\EOT
	make_ensemble 3 commitLogCount=10 && start_member zkfsd 1 2 3 &&
	server_addr=$(address_of "$(leader)") && behind=$(a_follower) &&
	cli create /f && since=$(now) && cli set /f before &&
	(server_addr=$(address_of "$behind") && now) && stop_member "$behind" &&
	seq 100 | sed 's,^,set /f ,' | cli && wait_for 60 "tree_is_written $(leader)" &&
	start_member zkfsd "$behind" && later=$(now) && cli set /f later &&
	for member in $(all_but "$behind")
	do
		server_port=$(cat "$member/port") &&
		echo 'equal("znode /f", other.ask(b"/", int(args[0], 16)))' | asking "$since" ||
			return 1
	done &&
	server_port=$(cat "$behind/port") &&
	asking "$since" "$later" <<-\END &&
	refused("gap", other.ask(b"/", int(args[0], 16)))
	equal("znode /f", other.ask(b"/", int(args[1], 16)))
	END
	stop_member 1 && stop_member 2 && stop_member 3
EOT

# is_unknown NAME: that server answers NONODE, keeps the connection, and logs nothing about it.
is_unknown () {
	asking <<-\END &&
	equal(NO_NODE, other.ask(b"/", 0))
	other.do(create(b"/after"))
	END
	! grep -i 'zookeeper//\|marshal' "$1/log" &&
	stop_server "$1"
}

test_expect_success APACHE 'Apache is asked without harm' '
	start_apache apache && is_unknown apache
'

test_done
