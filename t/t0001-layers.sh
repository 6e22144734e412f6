#!/bin/sh
test_description='who includes whom: a folder is a layer, and the pure ones know no clock and no I/O'
. "${srcdir:-$(dirname "$0")/..}/t/lib/test-lib.sh"

# A folder, then the folders whose headers it may include besides its own. In fs, a folder stands
# for all that it may include of fs, too.
layers='
src/base
src/zk		src/base
src/tls		src/base
src/io		src/base src/tls
src/sasl	src/base src/io
src/client	src/base src/zk src/tls src/io src/sasl
src/cli		src/base src/zk src/tls src/io src/sasl src/client
src/run		src/base
replica/crc
replica/quorum	src/base src/zk
replica/zab	src/base src/zk replica/quorum
replica/tree	src/base src/zk replica/crc
replica/metrics	src/base src/zk
replica/server	src/base src/zk replica/quorum replica/zab replica/tree replica/metrics
replica/sqlite	src/base replica/crc
replica/store	src/base src/zk replica/crc replica/quorum replica/zab replica/tree replica/sqlite
replica/history	src/base src/zk replica/crc replica/tree
replica/peers	src/base src/zk src/tls src/io src/sasl replica/quorum replica/zab
replica/apache	src/base src/zk replica/tree replica/store
replica/admin	src/base src/zk replica/quorum replica/zab replica/tree replica/metrics replica/server
replica/config	src/base src/zk src/sasl replica/quorum replica/zab replica/tree replica/server replica/store
replica/system	src/base replica/admin replica/store
replica/data	src/base src/zk replica/quorum replica/zab replica/tree replica/server replica/store replica/history replica/apache replica/config replica/system
replica/http	src/base src/tls src/io replica/metrics replica/admin
replica/driver	src/base src/zk src/tls src/io src/client src/sasl replica/quorum replica/zab replica/tree replica/metrics replica/server replica/admin replica/sqlite replica/store replica/history replica/peers replica/apache replica/config replica/system replica/data replica/http
replica/zkfsd	src/base src/zk src/tls src/io src/client replica/tree replica/store replica/history replica/config replica/system replica/data replica/driver
fs/base		src/base src/zk src/client
fs/host		src/base src/zk src/sasl src/client fs/base
fs/cache	src/base src/zk src/client fs/base
fs/inode	src/base src/zk fs/host fs/cache
fs/core		src/base src/zk src/client fs/inode
fs/modes	src/base src/zk src/client fs/core
fs/handle	src/base src/zk fs/modes
fs/request	src/base src/zk src/client fs/handle
fs/events	src/base src/zk src/io src/client fs/request
fs/file		src/base src/zk src/client fs/events
fs/lock		src/base src/zk src/client fs/file
fs/past		src/base src/zk src/client fs/events
fs/names	src/base src/zk src/io src/client fs/lock fs/past
fs/session	src/base src/zk src/tls src/io src/sasl src/client fs/names
fs/server	src/base src/zk src/io src/client fs/host
fs		src/base src/zk src/tls src/io src/sasl src/client fs/session fs/server
'

# A library's headers (what they begin with), then the folders that may include them.
libraries='
uv.h		src/io src/sasl src/client src/cli replica/peers replica/data replica/http replica/driver fs fs/file fs/session
microhttpd.h	replica/http
sqlite3.h	replica/sqlite replica/store
fuse		fs fs/core
sasl/		src/sasl
gssapi/		src/sasl
openssl/	src/zk src/tls src/cli replica/tree fs/base
histedit.h	src/cli
libdeflate.h	replica/crc replica/tree
isa-l/		replica/crc
zlib.h		replica/apache
snappy-c.h	replica/apache
cmocka.h
'

# The driver's parts in their order (replica/driver/driver_impl.h); none includes a later one.
driver_parts='impl limits metrics room history store repair wrong_tree past sasl memory ports turn words grants clients listen move feeds peers budget members commit open restore transfer body admin view checkup'

# The server's modules from the bottom up (replica/server/server_impl.h); none includes a later one.
server_parts='action queue connection grants limiting reply local lease ping touch shed keeper authentication usage holders sides past proposal forecast barrier watching read forward sync move removal relay learners establish intake role hold commit'

# The consensus core's modules from the bottom up (replica/zab/zab_impl.h); none calls a later one.
zab_parts='election_trace election_votes election_send formation candidacy election election_check
	action lead quorum patience self dispute lineage strangers contacts claims reconfig storage
	handover_obstacles view view_exchange leader_answers leader_links leader_sync heartbeat
	leader_inform leader_feed large_txn suspect leader_catch_up digests delivery announce
	slow_disk memory handover duplicate destination leader_broadcast leader_suspect leader_handshake
	leader master learner_broadcast learner waiting health role status mutation zab'

# The mount's modules from the bottom up, each folder before its modules.
fs_parts='
base/
	attrs value reply grant join
host/
	process helper invalidator call options signals caller_mounts command_line program
	configured mountpoint service report new_calls author
cache/
	announced journal output root lru trust name_set acl limit facts entry news proof era ask
	listing type step
inode/
	zkfs_dir retry node_slot forgotten node_bare node predecessor
core/
	budget fs fetch fresh own_grants identity ahead inval node_age place checks
modes/
	privacy privacy_walk attr_store birth
handle/
	commit_state draft content holder state view
request/
	credentials trace shown request pause confine
events/
	event_line readers audience old_names
	command overflow inject_queue change_forgotten path_ring compare_notes compare_forgotten
	inject_move recall change_raise reach notifier prefetch turn inject
	change_one_shot compare_path compare_names compare former moves change inject_answer
	inject_follow
file/
	access allowance admit policy tether ttl
	rescue handle due facts doubt commit_send commit fence closer refresh settle outage
	temporary open create pages sync file
lock/
	contender contenders lock_lease scope lock lock_check lock_holders
	lock_query
past/
	ask old latest_ask latest old_answer visit at at_lookup since past
names/
	gone attr stream dir edit link link_copy namespace skip
	mv_copy subtree rename_tree rename_multi rename statfs xattr
session/
	drain chroot ending failover gate herd home refusal secure stale
server/
	messages child replica
./
	check describe mount_flags past_ops kernel memory virtual mount_setup mount main ops
'

# What is the same function of its arguments on every replica, and nothing else.
pure='src/zk replica/crc replica/quorum replica/zab replica/tree replica/metrics replica/server replica/admin
	fs/base fs/cache'
pure_headers='sys/stat.h sys/types.h
	errno.h inttypes.h limits.h stdarg.h stddef.h stdint.h stdio.h stdlib.h
	string.h strings.h time.h arpa/inet.h openssl/evp.h openssl/sha.h libdeflate.h isa-l/crc.h'
impure_calls='msec_wall time gettimeofday clock_gettime clock timespec_get nanosleep
	localtime localtime_r mktime ctime ctime_r tzset gmtime
	rand random drand48 lrand48 getrandom getentropy arc4random
	getenv setlocale getpid
	fopen open openat read write close printf fprintf vprintf puts putchar perror syslog
	socket connect accept poll select sleep usleep
	log_say log_error log_warn log_info log_debug'

export driver_parts server_parts layers libraries pure pure_headers impure_calls

cat >rules.awk <<'EOF'
function breach(sentence) {
	printf "%s:%d: %s\n", FILENAME, FNR, sentence
}

# The rest of the line of table that begins with key, spaces around each word; "" where none does.
function row(table, key,	lines, count, i, fields) {
	count = split(table, lines, "\n")
	for (i = 1; i <= count; i++) {
		split(lines[i], fields)
		if (fields[1] == key)
			return " " lines[i] " "
	}
	return ""
}

function has(list, word) {
	gsub(/[ \t\n]+/, " ", list)
	return index(" " list " ", " " word " ") > 0
}

function folder_of(path) {
	sub(/\/[^\/]*$/, "", path)
	return path
}

# The place of a file among the parts of the driver; 0 for a file that is none.
function place_in_driver(path) {
	if (!sub(/^replica\/driver\/driver_/, "", path) || !sub(/\.[ch]$/, "", path))
		return 0
	return index(" " ENVIRON["driver_parts"] " ", " " path " ")
}

# The same for the server, whose read_*.c are parts of read.
function place_in_server(path) {
	if (!sub(/^replica\/server\//, "", path) || !sub(/(_.*)?\.[ch]$/, "", path))
		return 0
	return index(" " ENVIRON["server_parts"] " ", " " path " ")
}

function may_include(from, to,	fields, i) {
	if (has(row(layers, from), to))
		return 1
	for (i = split(row(layers, from), fields); i > 1; i--)
		if (fields[i] ~ /^fs\// && to ~ /^fs\// && may_include(fields[i], to))
			return 1
	return 0
}

function check_own_header(path) {
	if (path == "config.h")
		return
	if (path !~ /\//)
		breach("\"" path "\" is included without its folder")
	else if (!may_include(folder, folder_of(path)))
		breach(folder " may not include " path)
	else if (FILENAME != "replica/driver/driver.c" && place_in_driver(path) > place_in_driver(FILENAME))
		breach(path " is a later part of the driver")
	else if (place_in_server(FILENAME) && place_in_server(path) > place_in_server(FILENAME))
		breach(path " is a higher module of the server")
}

function check_library(path,	lines, count, i, fields) {
	count = split(libraries, lines, "\n")
	for (i = 1; i <= count; i++) {
		split(lines[i], fields)
		if (fields[1] != "" && index(path, fields[1]) == 1 && !has(lines[i], folder))
			breach(folder " may not include <" path ">")
	}
	if (is_pure && !has(pure_headers, path))
		breach(folder " is pure and may not include <" path ">")
}

# The line without comments and without what is in quotes.
function code_of(line,	result, at) {
	gsub(/\\./, "", line)
	gsub(/"[^"]*"/, "\"\"", line)
	result = ""
	for (;;) {
		if (in_comment) {
			at = index(line, "*/")
			if (!at)
				return result
			line = substr(line, at + 2)
			in_comment = 0
		}
		at = index(line, "/*")
		if (!at)
			return result line
		result = result substr(line, 1, at - 1) " "
		line = substr(line, at + 2)
		in_comment = 1
	}
}

function check_calls(code,	name) {
	while (match(code, /[A-Za-z_][A-Za-z_0-9]* *\(/)) {
		name = substr(code, RSTART, RLENGTH)
		sub(/ *\($/, "", name)
		if (has(impure_calls, name) && substr(code, 1, RSTART - 1) !~ /(\.|->)$/)
			breach(folder " is pure and may not call " name "()")
		code = substr(code, RSTART + RLENGTH)
	}
}

BEGIN {
	layers = ENVIRON["layers"]
	libraries = ENVIRON["libraries"]
	pure = ENVIRON["pure"]
	pure_headers = ENVIRON["pure_headers"]
	impure_calls = ENVIRON["impure_calls"]
}

FNR == 1 {
	folder = folder_of(FILENAME)
	is_pure = has(pure, folder)
	in_comment = 0
	if (row(layers, folder) == "")
		breach(folder " is no layer")
}

/^[ \t]*#[ \t]*include/ {
	path = $0
	gsub(/^[^"<]*["<]|[">].*$/, "", path)
	if ($0 ~ /"/)
		check_own_header(path)
	else
		check_library(path)
	next
}

is_pure { check_calls(code_of($0)) }
EOF
rules=$PWD/rules.awk

# check_layers DIR: prints FILE:LINE: and a sentence for each breach in the tree at DIR.
check_layers () {
	(
		cd "$1" &&
		find src fs replica -name '*.[ch]' | LC_ALL=C sort | xargs awk -f "$rules"
	)
}

test_expect_success 'each folder includes only what its layer may' '
	check_layers "$srcdir" >breaches &&
	test_cmp /dev/null breaches
'

# refuses FOLDER LINE TEXT: a file there with that line is a breach that is told with TEXT.
refuses () {
	rm -rf tree &&
	mkdir -p tree/src tree/fs tree/replica "tree/$1" &&
	printf "#include <stdint.h>\n%s\n" "$2" >"tree/$1/new.c" &&
	check_layers tree >breaches &&
	cat breaches >&2 &&
	grep -qF "$1/new.c:2: $3" breaches
}

# accepts FOLDER LINE
accepts () {
	! refuses "$1" "$2" "" && test_cmp /dev/null breaches
}

test_expect_success 'a header of a layer above is a breach' - <<\EOT
	refuses src/base '#include "src/zk/acl.h"' 'src/base may not include src/zk/acl.h' &&
	refuses src/zk '#include "src/io/loop.h"' 'src/zk may not include' &&
	refuses replica/tree '#  include "replica/zab/zab.h"' 'replica/tree may not include' &&
	refuses fs '#include "replica/tree/tree.h"' 'fs may not include' &&
	refuses replica/driver '#include "fs/core/fs.h"' 'replica/driver may not include' &&
	refuses fs/events '#include "fs/file/file.h"' 'fs/events may not include' &&
	refuses fs '#include "fs.h"' '"fs.h" is included without its folder' &&
	refuses replica/driver '#include "replica/driver/driver_store.h"' 'replica/driver/driver_store.h is a later' &&
	accepts fs '#include "fs/core/fs.h"' &&
	accepts replica/server '#include "replica/tree/tree.h"'
EOT

test_expect_success 'a module of the server includes no higher one' - <<\EOT
	mkdir -p up/src up/fs up/replica/server &&
	echo '#include "replica/server/intake.h"' |
	tee up/replica/server/read_list.c >up/replica/server/commit.c &&
	check_layers up >breaches &&
	test_grep "read_list.c:1: replica/server/intake.h is a higher module" breaches &&
	! grep commit.c breaches
EOT

test_expect_success 'a library in another layer than its own is a breach' - <<\EOT
	refuses src/base '#include <uv.h>' 'src/base may not include <uv.h>' &&
	refuses fs '#include <sqlite3.h>' 'fs may not include' &&
	refuses replica/driver '#include <fuse3/fuse_lowlevel.h>' 'replica/driver may not include' &&
	refuses fs '#include <cmocka.h>' 'fs may not include' &&
	refuses replica/driver '#include <sqlite3.h>' 'replica/driver may not include' &&
	accepts replica/store '#include <sqlite3.h>'
EOT

test_expect_success 'a clock, chance or I/O in a pure folder is a breach' - <<\EOT
	refuses src/zk '#include <sys/time.h>' 'src/zk is pure and may not include <sys/time.h>' &&
	refuses src/zk 'localtime_r(&t, &tm);' 'src/zk is pure and may not call localtime_r()' &&
	refuses replica/tree '#include <unistd.h>' 'replica/tree is pure and may not include' &&
	refuses replica/zab 'int64_t t = time(NULL);' 'replica/zab is pure and may not call time()' &&
	refuses replica/server 'n = x + random ();' 'replica/server is pure and may not call random()' &&
	refuses src/zk '/* a */ printf("time"); /* b */' 'src/zk is pure and may not call printf()' &&
	accepts src/io 'int64_t t = time(NULL);' &&
	accepts src/zk '/* as open(2) says */ char *text = "time(NULL)";' &&
	accepts src/zk 'server_time(server); file->read(file); zk_stat_write(buf, stat);'
EOT

test_expect_success 'a file in a folder that is no layer is a breach' '
	mkdir -p new/src/extra new/fs new/replica &&
	echo >new/src/extra/new.c &&
	check_layers new >breaches &&
	test_grep "src/extra is no layer" breaches
'

# The modules of the core share one struct, and with it all headers, so its calls are checked. So
# are those of the mount.
# Any mention of a function is a call: a callback hides nothing.
cat >calls.awk <<'EOF'
BEGIN {
	count = split(ENVIRON["parts"], parts)
	for (i = 1; i <= count; i++)
		if (parts[i] ~ /\/$/)
			folder = parts[i] == "./" ? "" : parts[i]
		else
			place[folder parts[i] ".c"] = i
}

FNR == 1 && !(FILENAME in place) { print FILENAME " has no place among the modules" }
/^[ \t]*(\/\*|\*[ \t\/]|#include)/ { next }

/^[a-z]/ && !/^static/ && match($0, /[a-z_0-9]+\(/) {
	owner[substr($0, RSTART, RLENGTH - 1)] = FILENAME
}

{
	gsub(/"[^"]*"|\/\*.*|(\.|->|struct )[a-z_0-9]+/, "")
	for (i = split($0, words, /[^A-Za-z_0-9]+/); i > 0; i--)
		mentions[FILENAME, words[i]] = FNR
}

END {
	for (key in mentions) {
		split(key, pair, SUBSEP)
		if (pair[2] in owner && place[owner[pair[2]]] > place[pair[1]])
			print pair[1] ":" mentions[key] ": " pair[2] " is in the higher module " owner[pair[2]]
	}
}
EOF
calls=$PWD/calls.awk

# check_calls DIR PARTS: prints each call of a higher module in that folder and below it.
check_calls () (
	cd "$1" && parts=$2 find -- * -name '*.c' -exec awk -f "$calls" -- {} +
)

test_expect_success 'a module of the consensus core calls no higher one' '
	check_calls "$srcdir/replica/zab" "$zab_parts" >breaches &&
	test_cmp /dev/null breaches
'

test_expect_success 'such a call is found, also as a callback, and so is a new module' - <<\EOT
	cp -R "$srcdir/replica/zab" zab &&
	chmod -R u+w zab &&
	printf '\tzab_settle(zab);\n' >>zab/leader.c &&
	printf '\tcall_later(zab_tick, zab);\n' >>zab/action.c &&
	printf '\tzab_log(zab);\n' | tee zab/new.c >>zab/role.c &&
	check_calls zab "$zab_parts" >breaches &&
	test_grep "leader.c:.* zab_settle is in the higher module role.c" breaches &&
	test_grep "action.c:.* zab_tick is in the higher module zab.c" breaches &&
	test_grep "new.c has no place" breaches &&
	! grep "^role.c" breaches
EOT

# ---- In the mount, nothing leads upward. ----

# A hook is a stored function pointer that a higher module can set: one in a header, or in a file
# that takes function pointers from others. A pointer that belongs to one operation is no hook:
# "then" answers its caller, and "on_withdraw" cancels it.
cat >hooks.awk <<'EOF'
# Removes the first declaration of a function pointer from the line. Returns its name, or "".
function take_pointer(	name) {
	if (!match($0, /\(\*(const )?[a-z_0-9]+(\[[^]]*\])?\)\(|_(fn|cb) \*?[a-z_0-9]+[[;,) ]/))
		return ""
	name = substr($0, RSTART, RLENGTH)
	$0 = substr($0, RSTART + RLENGTH)
	gsub(/^(\(\*(const )?|_(fn|cb) \*?)|[[;,) ].*/, "", name)
	return name
}

/^[ \t]*(\/\*|\*[ \t\/])/ { next }
/^typedef.*\(/ && !/_fn\)?\(/ { print FILENAME " has a function type whose name lacks _fn" }
/^[a-z].*[{]$/ && !/[(=]/ { is_in_struct = 1 }
/^[}]/ { is_in_struct = 0 }
/^[a-z]/ { is_public = !/^(static|typedef)/ }
/^[{]/ { is_public = 0 }

{
	is_stored = is_in_struct || /^[a-z]/ && !/^typedef/ && !/[a-z_0-9]\(/
	is_open[FILENAME] += FILENAME ~ /\.h$/
	while ((name = take_pointer()) != "") {
		if (name == "then" || name == "on_withdraw")
			continue
		if (is_stored)
			stored[FILENAME " stores " name] = FILENAME
		is_open[FILENAME] += is_public && !is_in_struct
	}
}

END {
	for (hook in stored)
		if (is_open[stored[hook]])
			print hook
}
EOF
hooks=$PWD/hooks.awk

# find_tangles DIR: prints the ways upward in that copy of fs/.
find_tangles () {
	check_calls "$1" "$fs_parts" | sed -E 's/:[0-9]+: ([a-z_0-9]+) .*/ calls \1/' &&
	(cd "$1" && find -- * -name '*.[ch]' -exec awk -f "$hooks" -- {} +)
}

test_expect_success 'the mount has no call and no hook that leads upward' '
	find_tangles "$srcdir/fs" >actual &&
	test_cmp /dev/null actual
'

test_expect_success 'a new call, callback, hook or module is found' - <<\EOT
	cp -R "$srcdir/fs" fs &&
	chmod -R u+w fs &&
	printf '\tznode_get(fs);\n' >>fs/inode/node.c &&
	printf '\tcall_later(lock_release, fs);\n' >>fs/handle/draft.c &&
	sed -i 's/^struct fs {$/&\n\tvoid (*on_new)(struct fs *fs);\n\tznode_then_fn seen;/' fs/core/fs.h &&
	printf 'static pause_fn hook;\nvoid set_hook(pause_fn new_hook)\n{\n}\n' >>fs/inode/retry.c &&
	printf 'struct step {\n\tvoid (*own)(void);\n};\n' >>fs/base/value.c &&
	echo >fs/core/new.c &&
	find_tangles fs | LC_ALL=C sort >actual &&
	cat >expected <<-\END &&
	core/fs.h stores on_new
	core/fs.h stores seen
	core/new.c has no place among the modules
	handle/draft.c calls lock_release
	inode/node.c calls znode_get
	inode/retry.c stores hook
	END
	test_cmp expected actual
EOT

# A part of a struct names its owner, a file or a folder: "struct { /* owner: lru.c */". Only the
# owner assigns to the part's fields or links them, and the files that make and free the struct.
cat >owners.awk <<'EOF'
function folder_of(path) {
	sub(/\/[^\/]*$/, "", path)
	return path
}

function check(part_and_field,	header) {
	header = header_of[part_and_field]
	if (header == "" || FILENAME ~ makers[header])
		return
	if (owner[part_and_field] != FILENAME && owner[part_and_field] != folder_of(FILENAME))
		print FILENAME " writes " part_and_field
}

BEGIN {
	makers["fs/cache/znode.h"] = makers["fs/cache/cache.h"] = "^fs/cache/(entry|step).c$"
	makers["fs/inode/node.h"] = "^fs/inode/node"
	makers["fs/core/fs.h"] = "^fs/mount.c$"
}

FILENAME ~ /\.h$/ {
	if (match($0, /owner: [^ ]+/)) {
		name = substr($0, RSTART + 7, RLENGTH - 7)
		part_owner = name ~ /^fs/ ? name : folder_of(FILENAME) "/" name
	} else if (part_owner && /^\t\} [a-z_]+;/) {
		for (field in fields) {
			owner[substr($2, 1, length($2) - 1) "." field] = part_owner
			header_of[substr($2, 1, length($2) - 1) "." field] = FILENAME
			delete fields[field]
		}
		part_owner = ""
	} else if (part_owner && match($0, /[a-z_]+;/)) {
		fields[substr($0, RSTART, RLENGTH - 1)]
	}
	next
}

{
	for (rest = $0; match(rest, /(->|fs\.)[a-z_]+\.[a-z_.]+/);) {
		before = substr($0, 1, length($0) - length(rest) + RSTART - 1)
		split(substr(rest, RSTART, RLENGTH), words, /->|\./)
		rest = substr(rest, RSTART + RLENGTH)
		if (rest ~ /^( [-+|&]?=( |$)|\+\+|--)/ || before ~ /(\+\+|--)[a-z_>.-]*$/ ||
		    rest ~ /^\);/ && before ~ /list_(append|prepend|remove)\(/)
			check(words[2] "." words[3])
	}
}
EOF
owners=$PWD/owners.awk

# find_trespassers DIR: prints who writes to a part of another file in DIR/fs.
find_trespassers () (
	cd "$1" && { find fs -name '*.h' && find fs -name '*.c'; } | xargs awk -f "$owners"
)

test_expect_success 'each part of a struct of the mount is written by its owner alone' '
	find_trespassers "$srcdir" >actual &&
	test_cmp /dev/null actual
'

test_expect_success 'another writer is found, and a reader is not' - <<\EOT
	printf '\tznode->trust.era++;\n\tera = znode->trust.era;\n' >>fs/cache/ask.c &&
	printf '\tlist_remove(&node->cached.link);\n\tnode->open.due.has |= 1;\n' >>fs/file/due.c &&
	printf '\tfs->outage.is_stale = true;\n\tnode->open.due.has |= 1;\n' >>fs/lock/lock.c &&
	find_trespassers . | LC_ALL=C sort >actual &&
	cat >expected <<-\END &&
	fs/cache/ask.c writes trust.era
	fs/file/due.c writes cached.link
	fs/lock/lock.c writes open.due
	fs/lock/lock.c writes outage.is_stale
	END
	test_cmp expected actual
EOT

# store.c derives the standing of stored data. All other code asks quorum/rights.h.
test_expect_success 'only the store compares a standing, when it opens its data' - <<\EOT
	standing='ZAB_(MEMBER|EMPTY|ALONE|FORMING|COPY|DAMAGED|MOVED|LOGLESS)\b' &&
	(
		cd "$srcdir" &&
		grep -rlE --include='*.[ch]' "([=!<>]=|[^-]>|<|case) $standing|$standing ([=!]=|[<>])" src fs replica
	) >actual &&
	echo replica/store/store.c >expected &&
	test_cmp expected actual
EOT

# ---- Within one program, a name in a header means one thing. ----

client_folders='src/base src/zk src/tls src/io src/sasl src/client'

# configured REGEX: prints the values of those variables of the build's Makefile.
configured () {
	sed -En "s/^($1) = //p" "$builddir/Makefile"
}

is_built_without () {
	grep -qs "^HAVE_$1_TRUE=.#" "$builddir/config.log"
}

prereq_MOUNT_BUILT () {
	! is_built_without FUSE || { echo "built without the mount"; return 1; }
}

# compile_headers DIR FOLDER...: compiles one file that includes all headers of those folders.
# shellcheck disable=SC2046 # one word a flag
compile_headers () (
	builddir=$(cd "$builddir" && pwd) && cd "$1" && shift || exit 1
	for header in $(find "$@" -name '*.h' | LC_ALL=C sort)
	do
		case $header in
		src/sasl/login_impl.h) is_built_without SASL && continue ;;
		replica/http/http_*.h) is_built_without HTTP && continue ;;
		esac
		echo "#include \"$header\""
	done |
	$(configured CC) \
		$(configured 'CPPFLAGS|(UV|SQLITE|DEFLATE|ISAL|CRYPTO|SASL|FUSE|HTTP)_CFLAGS') \
		-std=gnu23 -Werror -fsyntax-only -include "$builddir/config.h" -I. -x c -
)

# A tag is opaque if a header declares it without a body, or uses it while no header defines it.
# The compiler takes a pointer to one definition of such a tag for a pointer to any other.
cat >tags.awk <<'EOF'
/^[ \t]*(\/\*|\* |\*\t)/ { next }

{
	is_header = FILENAME ~ /\.h$/
	for (rest = " " $0; match(rest, /[^a-z_](struct|union|enum) [a-z_0-9]+/);) {
		split(substr(rest, RSTART + 1, RLENGTH - 1), words)
		tag = words[2]
		rest = substr(rest, RSTART + RLENGTH)
		if (rest ~ /^ [{]/) {
			count[tag]++
			files[tag] = files[tag] " " FILENAME
			is_public[tag] += is_header
		} else if (is_header) {
			is_used[tag] = 1
			is_declared[tag] += (rest ~ /^;/)
		}
	}
}

END {
	for (tag in is_used)
		if (count[tag] > 1 && (is_declared[tag] || !is_public[tag]))
			print tag " is defined in" files[tag]
}
EOF
tags=$PWD/tags.awk

# ambiguous_tags DIR FOLDER...: prints the opaque tags that those folders define more than once.
ambiguous_tags () (
	cd "$1" && shift && find "$@" -name '*.[ch]' | LC_ALL=C sort | xargs awk -f "$tags"
)

test_expect_success 'the headers of zkfsd compile together' '
	compile_headers "$srcdir" $client_folders replica
'

test_expect_success MOUNT_BUILT 'the headers of zkfs compile together' '
	compile_headers "$srcdir" $client_folders fs
'

test_expect_success 'the headers of zkcli compile together' '
	compile_headers "$srcdir" $client_folders src/cli
'

test_expect_success 'an opaque tag has one definition in each program' '
	for folder in replica fs src/cli
	do
		ambiguous_tags "$srcdir" $client_folders $folder || return 1
	done >actual &&
	test_cmp /dev/null actual
'

test_expect_success 'a macro or an opaque tag with two definitions is found' '
	mkdir twice &&
	printf "#define SIZE 1\nstruct log;\nstruct map *map_new(void);\n" >twice/a.h &&
	compile_headers . twice &&
	echo "#define SIZE 2" >twice/b.h &&
	! compile_headers . twice &&
	printf "struct %s {\n};\n" log map private | tee twice/a.c >twice/b.c &&
	printf "%s is defined in twice/a.c twice/b.c\n" log map >expected &&
	ambiguous_tags . twice | sort >actual &&
	test_cmp expected actual
'

test_done
