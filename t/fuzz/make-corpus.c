#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/quorum/claim.h"
#include "replica/quorum/notification.h"
#include "replica/quorum/packet.h"
#include "replica/quorum/readers_note.h"
#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/zk/changed.h"
#include "src/zk/ensemble.h"
#include "src/zk/load.h"
#include "src/zk/opcode.h"
#include "src/zk/past.h"
#include "src/zk/read_lease.h"
#include "src/zk/record.h"
#include "t/fuzz/corpus-folders.h"
#include "t/unit/lib/vectors.h"

/*
 * make-corpus DIR: makes the fuzzers' first inputs, DIR/FUZZER/NUMBER, from
 * what was captured (t/unit/lib/vectors-*.txt) and from the texts below.
 */
static const char *directory;
static const struct bytes nothing = {.data = "", .size = 0};

static void check(int result, const char *path)
{
	if (result < 0 && errno != EEXIST) {
		perror(path);
		exit(1);
	}
}

static void make_directory(const char *fuzzer)
{
	char *path = mem_printf("%s/%s", directory, fuzzer);

	check(mkdir(path, 0777), path);
	free(path);
}

static void add(const char *fuzzer, int number, struct bytes prefix, struct bytes bytes)
{
	char *path = mem_printf("%s/%s/%03d", directory, fuzzer, number);
	FILE *file = fopen(path, "wb");

	check(file ? 0 : -1, path);
	(void)fwrite(prefix.data, 1, bytes_size(prefix), file); /* ferror tells */
	(void)fwrite(bytes.data, 1, bytes_size(bytes), file);
	check(ferror(file) || fclose(file) ? -1 : 0, path);
	free(path);
}

static struct bytes behind(struct bytes bytes, size_t offset)
{
	ASSERT(offset <= bytes_size(bytes));
	return bytes_of((const uint8_t *)bytes.data + offset, bytes_size(bytes) - offset);
}

static uint32_t int_at(struct bytes bytes, size_t offset)
{
	ASSERT(offset + 4 <= bytes_size(bytes));
	return endian_get_u32((const uint8_t *)bytes.data + offset);
}

/* The opcode of the latest request with this reply's xid; a notification's and connect's is 0. */
static uint32_t opcode_of_reply(const struct vectors *vectors, int index)
{
	uint32_t xid = int_at(vectors->items[index].bytes, 4);

	for (int i = index; i-- > 0;) {
		if (vectors->items[i].direction == '>' && int_at(vectors->items[i].bytes, 4) == xid)
			return int_at(vectors->items[i].bytes, 8);
	}
	return ZK_OP_NOTIFICATION;
}

static void add_frames(void)
{
	struct vectors vectors;

	vectors_load(&vectors, "vectors-client.txt");
	for (int i = 0; i < (int)vectors.count; i++) {
		const struct vector *vector = &vectors.items[i];
		uint8_t opcode[4];

		if (vector->direction == '>') {
			add("request", vector->line, nothing, behind(vector->bytes, 4));
		} else if (vector->direction == '<') {
			endian_put_u32(opcode, opcode_of_reply(&vectors, i));
			add("response", vector->line, bytes_of(opcode, 4),
			    behind(vector->bytes, 4));
		}
	}
	vectors_release(&vectors);
}

static void append_txn(struct buf *run, struct bytes txn)
{
	uint8_t size[2] = {(uint8_t)(txn.size >> 8), (uint8_t)txn.size};

	buf_append(run, size, sizeof(size));
	buf_append(run, txn.data, bytes_size(txn));
}

/* Each alone, and for fuzz-apply each behind those before it. */
static void add_txns(void)
{
	struct vectors vectors;
	struct buf run;

	vectors_load(&vectors, "vectors-log.txt");
	buf_init(&run, 1 << 20);
	for (size_t i = 0; i < vectors.count; i++) {
		const struct vector *vector = &vectors.items[i];
		struct bytes txn;

		if (vector->direction != '=' || strcmp(vector->note, "file header") == 0)
			continue;
		txn = behind(vector->bytes, 12); /* checksum and length */
		txn.size--;                      /* 'B' */
		add("txn", vector->line, nothing, txn);
		append_txn(&run, txn);
		add("apply", vector->line, nothing, buf_bytes(&run));
	}
	buf_release(&run);
	vectors_release(&vectors);
}

/* ---- snapshots ---- */

/* The parts of one file between its header and its seals, each piece size in front of the stream.
 */
static void add_snapshots(void)
{
	static const uint8_t piece_sizes[] = {0, 3, 255};
	struct vectors vectors;
	struct buf stream;

	vectors_load(&vectors, "vectors-snapshot.txt");
	buf_init(&stream, 1 << 20);
	for (size_t i = 0; i < vectors.count; i++) {
		if (vectors.items[i].direction != '=')
			continue;
		if (strncmp(vectors.items[i].note, "file header", 11) != 0)
			buf_append(&stream, vectors.items[i].bytes.data,
				   bytes_size(vectors.items[i].bytes));
		if (strcmp(vectors.items[i].note, "terminator") == 0)
			break;
	}
	buf_append(&stream, "\0\0\0\012BenWasHere", 14);
	for (size_t i = 0; i < sizeof(piece_sizes); i++)
		add("snapshot", (int)i + 1, bytes_of(&piece_sizes[i], 1), buf_bytes(&stream));
	buf_release(&stream);
	vectors_release(&vectors);
}

/* ---- Apache's files ---- */

static bool begins_file(const struct vector *vector)
{
	return strncmp(vector->note, "file header", 11) == 0 || strcmp(vector->note, "3.8.0") == 0;
}

/* Each file of a capture, in pieces of three sizes. */
static void add_files(const char *name, int number)
{
	static const uint8_t piece_sizes[] = {0, 3, 255};
	struct vectors vectors;
	struct buf file;

	vectors_load(&vectors, name);
	buf_init(&file, 1 << 20);
	for (size_t i = 0; i <= vectors.count; i++) {
		bool ends = i == vectors.count || begins_file(&vectors.items[i]);

		for (size_t j = 0; ends && file.size > 0 && j < sizeof(piece_sizes); j++)
			add("apache", number++, bytes_of(&piece_sizes[j], 1), buf_bytes(&file));
		if (ends)
			buf_reset(&file);
		if (i < vectors.count)
			buf_append(&file, vectors.items[i].bytes.data,
				   bytes_size(vectors.items[i].bytes));
	}
	buf_release(&file);
	vectors_release(&vectors);
}

/* ---- fuzz-server's events ---- */

enum { EVENT_FRAME = 0x00, EVENT_CLOSE = 0x20, EVENT_TIME = 0x30 };

static void append_frame(struct buf *events, uint8_t connection, struct bytes frame)
{
	uint8_t head[3] = {EVENT_FRAME | connection, (uint8_t)(frame.size >> 8),
			   (uint8_t)frame.size};

	buf_append(events, head, sizeof(head));
	buf_append(events, frame.data, bytes_size(frame));
}

static uint8_t connection_of(const char *note)
{
	if (strncmp(note, "(w)", 3) == 0)
		return 1;
	if (strncmp(note, "(third", 6) == 0)
		return 2;
	return strncmp(note, "(own", 4) == 0 ? 3 : 0;
}

/* Each "(own connection)" of the captured exchange is a new one. */
static void append_request(struct buf *events, const struct vector *vector, struct bytes connect,
			   bool is_connected[4])
{
	static const uint8_t close_own[] = {EVENT_CLOSE | 3};
	uint8_t connection = connection_of(vector->note);

	if (connection == 3 && is_connected[3])
		buf_append(events, close_own, sizeof(close_own));
	if (connection == 3 || !is_connected[connection])
		append_frame(events, connection, connect);
	is_connected[connection] = true;
	append_frame(events, connection, behind(vector->bytes, 4));
}

/* The whole exchange in one input, and each request alone behind connect and create. */
static void add_exchanges(void)
{
	static const uint8_t expire[] = {EVENT_TIME, 0xff, 0xff};
	bool is_connected[4] = {false};
	struct bytes connect = BYTES_NULL;
	struct bytes create = BYTES_NULL;
	struct vectors vectors;
	struct buf all;

	vectors_load(&vectors, "vectors-client.txt");
	buf_init(&all, 1 << 20);
	for (size_t i = 0; i < vectors.count; i++) {
		const struct vector *vector = &vectors.items[i];
		struct buf one;

		if (vector->direction != '>')
			continue;
		if (bytes_is_null(connect)) {
			connect = behind(vector->bytes, 4);
			continue;
		}
		if (bytes_is_null(create))
			create = behind(vector->bytes, 4);
		append_request(&all, vector, connect, is_connected);
		buf_init(&one, 1 << 20);
		append_frame(&one, 0, connect);
		append_frame(&one, 0, create);
		append_frame(&one, 0, behind(vector->bytes, 4));
		buf_append(&one, expire, sizeof(expire));
		add("server", vector->line, nothing, buf_bytes(&one));
		buf_release(&one);
	}
	add("server", 0, nothing, buf_bytes(&all));
	buf_release(&all);
	vectors_release(&vectors);
}

/* ---- quorum and election ports ---- */

enum { PACKET_NEWLEADER = 10, PACKET_HEAD_SIZE = 16 };

/* Each alone, and all in one stream; and the configurations in them. */
static void add_packets(void)
{
	struct vectors vectors;
	struct buf all;

	vectors_load(&vectors, "vectors-quorum.txt");
	buf_init(&all, 1 << 20);
	for (size_t i = 0; i < vectors.count; i++) {
		const struct vector *vector = &vectors.items[i];

		if (vector->direction == '#')
			continue;
		add("packet", vector->line, nothing, vector->bytes);
		if (!strstr(vector->note, "BenWasHere"))
			buf_append(&all, vector->bytes.data, bytes_size(vector->bytes));
		if (int_at(vector->bytes, 0) == PACKET_NEWLEADER) {
			struct bytes config = behind(vector->bytes, PACKET_HEAD_SIZE);

			config.size -= 4; /* the null vector behind it */
			add("members", vector->line, nothing, config);
		}
	}
	add("packet", 0, nothing, buf_bytes(&all));
	buf_release(&all);
	vectors_release(&vectors);
}

/* fuzz-election's events: see there. */
static void append_notification(struct buf *events, uint8_t sid, struct bytes frame)
{
	uint8_t head[2] = {sid, (uint8_t)frame.size};

	ASSERT(frame.size <= UINT8_MAX);
	buf_append(events, head, sizeof(head));
	buf_append(events, frame.data, bytes_size(frame));
}

static void add_notifications(void)
{
	static const uint8_t start[] = {0x31};
	static const uint8_t empty[] = {0x30, 0x15, 0x02};
	static const uint8_t end[] = {0x22, 0x40, 0x41, 0x61, 0x31, 0x24};
	struct vectors vectors;
	struct buf all;
	struct buf one;

	vectors_load(&vectors, "vectors-election.txt");
	buf_init(&all, 1 << 20);
	buf_append(&all, empty, sizeof(empty));
	for (size_t i = 0; i < vectors.count; i++) {
		const struct vector *vector = &vectors.items[i];
		struct bytes frame;

		if (vector->direction == '#' || strstr(vector->note, "initiation"))
			continue;
		frame = behind(vector->bytes, 4);
		add("notification", vector->line, nothing, frame);
		buf_init(&one, 1 << 20);
		buf_append(&one, start, sizeof(start));
		for (uint8_t sid = 1; sid <= 6; sid++) {
			append_notification(&one, sid, frame);
			append_notification(&all, sid, frame);
		}
		buf_append(&one, end, sizeof(end));
		buf_append(&all, end, sizeof(end));
		add("election", vector->line, nothing, buf_bytes(&one));
		buf_release(&one);
	}
	add("election", 0, nothing, buf_bytes(&all));
	buf_release(&all);
	vectors_release(&vectors);
}

/* ---- fuzz-replica's events ---- */

enum { REPLICA_LEADS = 0, REPLICA_FOLLOWS = 1, REPLICA_HAS_READERS = 2 };
enum { EVENT_CLIENT = 0x10, EVENT_LINK = 0x20 };

static void append_event(struct buf *events, uint8_t control, struct bytes bytes)
{
	uint8_t head[3] = {control, (uint8_t)(bytes.size >> 8), (uint8_t)bytes.size};

	buf_append(events, head, sizeof(head));
	buf_append(events, bytes.data, bytes_size(bytes));
}

static bool begins_conversation(const struct vector *vector)
{
	return vector->direction == '>' && (strncmp(vector->note, "FOLLOWERINFO", 12) == 0 ||
					    strncmp(vector->note, "OBSERVERINFO", 12) == 0);
}

/*
 * What each learner of a capture sent, to one that leads; what its leader sent, to one that
 * follows, behind a link that is ours up to LEADERINFO.
 */
static void add_conversations(char direction, uint8_t role)
{
	static const uint8_t new_link[] = {EVENT_LINK | 1};
	struct vectors vectors;
	struct buf events;
	int line = 0;

	vectors_load(&vectors, "vectors-quorum.txt");
	buf_init(&events, 1 << 20);
	for (size_t i = 0; i < vectors.count; i++) {
		const struct vector *vector = &vectors.items[i];

		if (begins_conversation(vector) && events.size > 0)
			add("replica", 2 * line + role, nothing, buf_bytes(&events));
		if (begins_conversation(vector)) {
			line = vector->line;
			buf_reset(&events);
			buf_append(&events, &role, 1);
			if (role == REPLICA_FOLLOWS)
				buf_append(&events, new_link, sizeof(new_link));
		} else if (vector->direction == direction &&
			   strncmp(vector->note, "LEADERINFO", 10) != 0) {
			append_event(&events, 0, vector->bytes);
		}
	}
	add("replica", 2 * line + role, nothing, buf_bytes(&events));
	buf_release(&events);
	vectors_release(&vectors);
}

/* The clients' exchange, with either. */
static void add_clients(uint8_t role)
{
	static const uint8_t expire[] = {EVENT_TIME, 0xff, 0xff};
	struct vectors vectors;
	struct buf events;

	vectors_load(&vectors, "vectors-client.txt");
	buf_init(&events, 1 << 20);
	buf_append(&events, &role, 1);
	for (size_t i = 0; i < vectors.count; i++)
		if (vectors.items[i].direction == '>')
			append_event(&events, EVENT_CLIENT, behind(vectors.items[i].bytes, 4));
	buf_append(&events, expire, sizeof(expire));
	add("replica", role, nothing, buf_bytes(&events));
	buf_release(&events);
	vectors_release(&vectors);
}

static void append_lease_request(struct buf *events, int32_t xid, int32_t opcode, const char *path)
{
	struct buf frame;

	buf_init(&frame, 1 << 10);
	jute_write_int(&frame, xid);
	jute_write_int(&frame, opcode);
	if (path)
		jute_write_ustring(&frame, bytes_of_text(path));
	if (opcode == ZK_OP_GET_DATA)
		jute_write_boolean(&frame, false);
	append_event(events, EVENT_CLIENT, buf_bytes(&frame));
	buf_release(&frame);
}

static void append_readers_note(struct buf *events, uint8_t kind)
{
	const struct sid_set sids = {2, {1, 3}};
	struct buf data, packet;

	buf_init(&data, 1 << 10);
	buf_init(&packet, 1 << 10);
	readers_note_write(&data, (struct readers_note){kind, .zxid = zxid_make(1, kind)}, &sids);
	zab_packet_write(&packet, &(struct zab_packet){.type = ZAB_READERS,
						       .data = buf_bytes(&data),
						       .auth_count = -1});
	add("packet", 9000 + kind, nothing, buf_bytes(&packet));
	append_event(events, 0, buf_bytes(&packet));
	buf_release(&data);
	buf_release(&packet);
}

/* A holder of read leases that also writes, between the notes of a peer. */
static void add_readers(uint8_t role)
{
	static const uint8_t wait[] = {EVENT_TIME, 0, 30};
	struct buf events, connect;

	buf_init(&events, 1 << 20);
	buf_init(&connect, 1 << 10);
	buf_append(&events, &role, 1);
	append_readers_note(&events, READERS_STATE);
	zk_connect_request_write(&connect, &(struct zk_connect_request){
						   .timeout_ms = 4000,
						   .password = bytes_of_text("sixteen bytes pw")});
	append_event(&events, EVENT_CLIENT, buf_bytes(&connect));
	for (uint8_t kind = READERS_STATE; kind <= READERS_EXPECT; kind++) {
		append_lease_request(&events, 3 * kind, ZK_OP_SYNC, ZK_READ_LEASE_PATH);
		append_readers_note(&events, kind);
		append_lease_request(&events, 3 * kind + 1, ZK_OP_GET_DATA, ZK_VISIBLE_PATH);
		append_lease_request(&events, ZK_XID_LEASE_NOTE, ZK_OP_PING, NULL);
		append_lease_request(&events, 3 * kind + 2, ZK_OP_SYNC, ZK_BARRIER_PATH);
		append_lease_request(&events, 100 + kind, ZK_OP_SYNC, ZK_WRITE_LIMITS_PATH);
		buf_append(&events, wait, sizeof(wait));
	}
	add("replica", 9000 + role, nothing, buf_bytes(&events));
	buf_release(&events);
	buf_release(&connect);
}

/* ---- texts ---- */

static const char *const texts[] = {
	"CN=zk1,O=Example,C=DE",
	"cn = a\\,b+OU=\"x, \\\"y\" ; 1.2.3=#0c0161,OID.1.2=\\41\\ ",
	"world:anyone:cdrwa",
	"digest:u:Jq7wMyA/w2Vd5WIDAKdu4OIIFEQ=:cdrwa,auth::r",
	"ip:10.0.0.0/8:rw,ip:fe80::/10:r",
	"x509:CN=zk1,O=Example,C=de:cdrwa",
	"zk1,zk2:2181, [::1]:2182/chroot/a",
	"/a/b/c",
	"/zookeeper/quota/gr\xc3\xbc\xc3\x9f/\xe4\xb8\xad",
	"/a/./b/../c//d/",
};

static const char *const configs[] = {
	"tickTime=2000\ndataDir=/var/lib/zookeeper\nclientPort=2181\ninitLimit=5\nsyncLimit=2\n",
	"# an ensemble\ndataDir=/d\ndataLogDir=/l\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n"
	"server.1=zk1:2888:3888\nserver.2=zk2:2888:3888\nserver.3=[::1]:2888:3888:observer\n",
	"dataDir=/d\nstandaloneEnabled=false\nreconfigEnabled=true\n"
	"dynamicConfigFile=/conf/zoo.cfg.dynamic\n",
	"server.1=127.0.0.1:2888:3888:participant;127.0.0.1:2181\n"
	"server.2=127.0.0.1:2889:3889:observer;2182\nversion=100000000\n",
	"dataDir: /d\\\n  /e\n! comment\nclientPort 2181\nclientPortAddress=\\u0061\n"
	"maxClientCnxns=60\nautopurge.snapRetainCount=3\n4lw.commands.whitelist=stat, ruok\n"
	"group.1=1:2:3\nweight.1=2\nserver.1=a:1:2|b:3:4\n",
	"dataDir=/d\nssl.keyStore.location=k\nssl.clientAuth=none\nserver.1=a:1:2;;4\n",
	"tickTime=99999999999\nclientPort=-1\nserver.x=a\nserver.1=:::\n",
};

/* Over HTTP, and in znodes. */
static const char *const said[] = {
	"digest super:test",
	"digest ",
	"Basic c3VwZXI6dGVzdA==",
	"Basic =====",
	"127.0.0.1:8080",
	"http://[::1]:8080",
	"</bdi><script>alert('\"&amp;')</script>",
	"\xff\xed\xa0\x80\xe2\x80\xae \x01\\",
};

static const char *const tables[] = {
	"x509:CN=web1\tread\t/config\nx509:CN=web1\tregister\t/services/web\n",
	"sasl:a\twrite\t/a\nsasl:a\tread\t/a/b\nsasl:a\tread\t/a!\nsasl:a\tread\t/a\n\n"
	"sasl:a\tregister\t/ab/c\nuser:33\tread\t/",
	"digest:boss:hash=\tadmin\nx509:CN=server-1\tmember\nx509:CN=web2\trevoked\n",
	"x509:CN=web1\tread\t/config\r\n",
};

static const char *const attributes[] = {
	"zkfs=1;type=file;mode=0644;uid=0;gid=33",
	"zkfs=1;type=dir;mode=2750;mtime=1577836800.123456789;stamp=00c0ffee;ctime=1577836800000",
	"zkfs=1;type=link;uid=4294967294;mtime=-9223372036854775808.000000000;later=field",
};

static const char *const logins[] = {
	"Server {\n  org.apache.zookeeper.server.auth.DigestLoginModule required\n"
	"  user_super=\"adminsecret\" // all\n  user_bob=\"b\\\"o\\101\\n\";\n};\n",
	"/* one */ Client{com.sun.security.auth.module.Krb5LoginModule REQUIRED useKeyTab=true\n"
	"keyTab=\"/path/to/keytab\" principal=\"zk/host@REALM\";a.b optional;};\r\nServer{};",
	"\xef\xbb\xbfS{m sufficient a=b;m optional;};A\n{}\n;",
};

static const char *const lines[] = {
	"create -s -e /a \"two words\" world:anyone:cdrwa",
	"set /a 'it is' -v3 -s",
	"reconfig -add server.4=zk4:2888:3888;2181 -n 5",
	"ls /a/./b /a//b /.. /\303\251 -- -s",
	"get \"/open",
};

static const char *const memberships[] = {
	"server.1=a:1:2\nserver.2=b:1:2:participant;2181\nserver.3=[::1]:1:2:observer;h:1\n"
	"version=10000000a",
	"server.1=a:1:2;3;4\nserver.2=b:1:2;;[::1]:4\nserver.3=c:1:2;3;\n",
	"server.1=a:1:2|b:3:4\nserver.2=c:1:2\nserver.3=d:1:2\nserver.4=e:1:2\nserver.5=f:1:2\n"
	"group.1=1:2:3\ngroup.2=4:5\nweight.1=2\nweight.5=0\n",
	"# one\n! two\n server.1 : a\\:1\\:2\\:obs\\\n  erver\nserver.\\u0032 b:1:2\n",
};

/* The members that join, those that leave, or all (fuzz-reconfig.c). */
static const char *const reconfigs[] = {
	"server.3=zk3:2888:3888:participant;2181, 4=[::1]:1:2;h:3\f2\f",
	"server.2=zk1:2888:3888;2181\f1, 2\f",
	"server.2=zk2:2888:3888;2181;zk2:2281,3=zk3:1:2;;3\f\f",
	"\f\fserver.1=zk1:2888:3888;2181,server.2=b:1:2|c:3:4:observer\n",
	"\f\fserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\ngroup.1=1:2:3\nweight.1=3\n",
};

/* Scripts of fuzz-client.c: two options, then a letter a step. */
static const char *const scripts[] = {
	"00ch0123456789oAAAnAAoAAAnAoBBBnAnAnAnAnAq",
	"00ch3456789lt\177choAnAnAnAnAoAAAoBBBoCCCoDDDnAnAnAnAq",
	"00ch4ltzcholtzcholtzcho5ltzchoAoAAAoAAAq",
	"00ch34569ltzchoAAAAoOAAAoVAAA4oVAAA0oVAAA3oVAAA2oVAAA3oBABBoAAAAq",
	"00ch012onnnoAAoe1e2e3e4ltzchoAuAltzchq",
	"01ch34a0a1ltzcx",
	"00kch348993oKAAA\002\377\377oKAAA\0042048oMAAA004.oMAAA214.oMAAA124.oMAAA3114.oMAAA0.q",
	"00kch49oKAAA\002\377\377oKAAA\0019ltzchoAAAAoOAAAoVAAA4oVAAA3nAAnAAq",
	"04ch39oAAAoAAAoAAAvLAAA1vLBAA2vLBAA3vLBAA4vLBAA7ltzch3oAAAnAvAAAAq",
	"00ch0349ltzcx3tzchoAAoAAq",
	"10sch03tztztzpA3lt\177t\177t\177t\177t\177t\177choAyA",
	"08chi0gAAA0i1gAAAltzchdoAAAAltzchfltzchi0rA0q",
	"00ch89w\024\377\377\377\377\377\377\377\377\377\377\377\377\0\0\0\0\0",
};

static void add_texts(const char *fuzzer, const char *const *list, size_t count)
{
	for (size_t i = 0; i < count; i++)
		add(fuzzer, (int)i + 1, nothing, bytes_of_text(list[i]));
}

/* A configuration that is as long as one may be, and becomes longer when a server writes it. */
static void add_long_reconfig(void)
{
	enum { SIZE_MAX_OF_MEMBERS = 64 * 1024 };
	static const char begin[] = "\f\fserver.1=", end[] = ":1:2";
	struct buf text;

	buf_init(&text, 2 * SIZE_MAX_OF_MEMBERS);
	buf_append_text(&text, begin);
	while (text.size < SIZE_MAX_OF_MEMBERS + 2 - strlen(end))
		buf_append_text(&text, "a");
	buf_append_text(&text, end);
	add("reconfig", 0, nothing, buf_bytes(&text));
	buf_release(&text);
}

static void add_made(const char *fuzzer, int first, corpus_input_fn *make)
{
	struct buf input;

	buf_init(&input, 1 << 20);
	for (int number = 0; make(number, &input); number++) {
		add(fuzzer, first + number, nothing, buf_bytes(&input));
		buf_reset(&input);
	}
	buf_release(&input);
}

/* A view of an ensemble, and the other places where a version is sent. */
static void add_views(void)
{
	const struct bytes version = bytes_of_text("zkfs 1.3.0-\"1\"");
	const struct notification vote = {.version = NOTIFICATION_VERSION, .config = version};
	struct zab_packet packet = {.type = ZAB_FOLLOWERINFO, .auth_count = -1};
	struct ensemble_view view;
	struct buf data, whole;

	buf_init(&data, SIZE_MAX);
	buf_init(&whole, SIZE_MAX);
	ensemble_view_init(&view);
	view.leader = 1;
	ensemble_advise(&view, "Start the server.");
	for (int64_t sid = 1; sid <= 3; sid++)
		ensemble_set_text(ensemble_add(&view, sid)->version, ENSEMBLE_VERSION_SIZE,
				  version);
	view.members[0].history = (struct ensemble_history){1000, 2000, 5, 1};
	view.leader = view.members[0].sid;
	view.members[0].checkup.freshness = ENSEMBLE_CURRENT;
	ensemble_add_warning(&view.members[0].checkup, bytes_of_text(ENSEMBLE_KIND_REFUSAL),
			     bytes_of_text("Writes are refused."));
	ensemble_view_write(&data, &view);
	add("ensemble", 1, nothing, buf_bytes(&data));
	add("ensemble", 2, nothing,
	    bytes_of_text("Zookeeper version: 3.8.0-1, built\nZxid: 0x100000002\nMode: leader\n"));
	buf_reset(&data);
	notification_write(&data, &vote);
	claim_write(&data, &(struct claim){.version = version, .process_id = 1});
	add("notification", 9000, nothing, buf_bytes(&data));
	buf_reset(&data);
	zab_learner_info_write(&data,
			       &(struct zab_learner_info){.version = version, .process_id = 1});
	packet.data = buf_bytes(&data);
	zab_packet_write(&whole, &packet);
	buf_reset(&data);
	zab_leader_info_write(&data, &(struct zab_leader_info){.process_id = 1});
	packet.type = ZAB_LEADERINFO;
	packet.data = buf_bytes(&data);
	zab_packet_write(&whole, &packet);
	add("packet", 9000, nothing, buf_bytes(&whole));
	ensemble_view_release(&view);
	buf_release(&data);
	buf_release(&whole);
}

static void add_load_report(void)
{
	static struct zk_load_report report = {.span_ms = 50000};
	const struct load_counts counts = {.reads = 3, .writes = 1, .read_size = 300};
	struct buf bytes;

	zk_load_table_insert(&report.tables[ZK_LOAD_SUBTREES], bytes_of_text("/app"), &counts);
	zk_load_table_insert(&report.tables[ZK_LOAD_HOSTS], bytes_of_text("::1"), &counts);
	buf_init(&bytes, SIZE_MAX);
	zk_load_report_write(&bytes, &report);
	add("load", 1, nothing, buf_bytes(&bytes));
	buf_release(&bytes);
}

static void add_past(void)
{
	static const char *const whens[] = {"0x10000004a",
					    "1h30m",
					    "2026-12-24T18:00:00.25+01:00",
					    "20261224T1800",
					    "/zookeeper/at/10m/app",
					    "xweb1 alice vi\rzkcaller"};
	const struct zk_past_change change = {.path = bytes_of_text("/app")};
	struct zk_past_answer answer = {.kind = ZK_PAST_LOG};
	struct buf changes, bytes;

	add_texts("past", whens, sizeof(whens) / sizeof(whens[0]));
	buf_init(&changes, SIZE_MAX);
	buf_init(&bytes, SIZE_MAX);
	zk_past_change_write(&changes, &change);
	answer.log.changes = (struct jute_strings){.count = 1, .encoded = buf_bytes(&changes)};
	zk_past_answer_write(&bytes, &answer);
	add("past", 100, nothing, buf_bytes(&bytes));
	buf_release(&bytes);
	buf_release(&changes);
}

static void add_changed(void)
{
	const struct zk_changed_znode znode = {.path = bytes_of_text("/app")};
	struct buf znodes, bytes;

	buf_init(&znodes, SIZE_MAX);
	buf_init(&bytes, SIZE_MAX);
	zk_changed_znode_write(&znodes, &znode);
	zk_changed_answer_write(&bytes,
				&(struct zk_changed_answer){.znodes = {1, buf_bytes(&znodes)}});
	add("past", 101, nothing, buf_bytes(&bytes));
	buf_release(&bytes);
	buf_release(&znodes);
}

/* Each input is a list of changes to a file: an offset and a value. */
static void add_history(void)
{
	for (unsigned offset = 0; offset < 512; offset += 16) {
		uint8_t change[] = {(uint8_t)(offset >> 8), (uint8_t)offset,       0xff,
				    (uint8_t)(offset >> 8), (uint8_t)(offset + 7), 1};

		add("history", offset, nothing, bytes_of(change, sizeof(change)));
	}
}

int main(int argc, char **argv)
{
	static const char *const fuzzers[] = {
		"request",  "response", "txn",      "apply",  "snapshot", "server",
		"text",     "config",   "client",   "packet", "members",  "notification",
		"election", "replica",  "apache",   "jaas",   "jks",      "admin",
		"reconfig", "cli",      "takeover", "backup", "attrs",    "ensemble",
		"load",     "past",     "history",  "grants",
	};

	if (argc != 2) {
		fprintf(stderr, "usage: make-corpus DIR\n");
		return 2;
	}
	directory = argv[1];
	check(mkdir(directory, 0777), directory);
	for (size_t i = 0; i < sizeof(fuzzers) / sizeof(fuzzers[0]); i++)
		make_directory(fuzzers[i]);
	add_frames();
	add_txns();
	add_snapshots();
	add_files("vectors-snapshot.txt", 0);
	add_files("vectors-log.txt", 100);
	add_made("takeover", 0, corpus_takeover);
	add_made("backup", 0, corpus_backup);
	add_made("server", 90000, corpus_keeper);
	add_exchanges();
	add_packets();
	add_notifications();
	add_views();
	add_texts("members", memberships, sizeof(memberships) / sizeof(memberships[0]));
	add_texts("reconfig", reconfigs, sizeof(reconfigs) / sizeof(reconfigs[0]));
	add_long_reconfig();
	add_load_report();
	add_past();
	add_changed();
	add_history();
	add_conversations('>', REPLICA_LEADS);
	add_conversations('<', REPLICA_FOLLOWS);
	add_clients(REPLICA_LEADS);
	add_clients(REPLICA_FOLLOWS);
	add_readers(REPLICA_HAS_READERS | REPLICA_LEADS);
	add_readers(REPLICA_HAS_READERS | REPLICA_FOLLOWS);
	add_texts("text", texts, sizeof(texts) / sizeof(texts[0]));
	add_texts("config", configs, sizeof(configs) / sizeof(configs[0]));
	add_texts("admin", said, sizeof(said) / sizeof(said[0]));
	add_texts("jaas", logins, sizeof(logins) / sizeof(logins[0]));
	add_texts("attrs", attributes, sizeof(attributes) / sizeof(attributes[0]));
	add_texts("grants", tables, sizeof(tables) / sizeof(tables[0]));
	add_texts("cli", lines, sizeof(lines) / sizeof(lines[0]));
	/* One without an entry; the regressions have a whole one. */
	add("jks", 1, nothing, bytes_of("\xfe\xed\xfe\xed\0\0\0\2\0\0\0\0", 12));
	add_texts("client", scripts, sizeof(scripts) / sizeof(scripts[0]));
	return 0;
}
