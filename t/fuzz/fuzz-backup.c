#include "t/fuzz/fuzz.h"

#include <fcntl.h>
#include <glob.h>
#include <sqlite3.h>
#include <stdlib.h>
#include <unistd.h>

#include "replica/data/salvage.h"
#include "replica/sqlite/store_db.h"
#include "replica/sqlite/store_format.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"
#include "t/fuzz/scratch-server.h"

/*
 * A zkfs-1 folder, which is also what a backup is, is damaged, salvaged, and served or restored.
 * The input is a byte of SCRATCH_ flags, then edits: a byte for the table, one for the column, one
 * for the row, a letter, a long, and a buffer.
 *
 *	N	the value becomes the long		A	the long is added to the value
 *	B	the value becomes the buffer		Z	the value becomes null
 *	O	the buffer overwrites the value from the offset that the long gives
 *	D	the row is deleted
 *	F	the buffer overwrites the table's file, from that offset
 *
 * After each edit but F the checksums are made right again, unless the flags have KEEPS_CHECKSUMS.
 * Claims: a folder without edits is served, and those of scratch_serve.
 */
enum { KEEPS_CHECKSUMS = 0x80, EDIT_COUNT_MAX = 8, COLUMN_COUNT_MAX = 13, OFFSET_MAX = 1 << 16 };

#define SEAL_TREE                                                                                  \
	"update node set checksum = crc(path, data, acl, coalesce(czxid, id / 256), mzxid, "       \
	"pzxid, "                                                                                  \
	"ctime, mtime, version, cversion, aversion, ephemeral_owner); "                            \
	"update session set checksum = crc(id, timeout_ms); "                                      \
	"update tree set (row_count, checksum_sum) = (select count(*), sum(checksum) from "        \
	"(select checksum from znode union all select checksum from session)); " SEAL_HEAD
#define SEAL_HEAD "update tree set checksum = crc(zxid, digest, row_count, checksum_sum)"
#define SEAL_LOG                                                                                   \
	"update log set checksum = crc(first_zxid, last_zxid, committed_zxid, previous_zxid, "     \
	"txns)"
#define SEAL_STATE                                                                                 \
	"update state set checksum = crc(myid, accepted_epoch, current_epoch, generation, "        \
	"base_zxid, segment_zxid, logged_zxid, truncate_zxid); "                                   \
	"update state set added_to = checksum, "                                                   \
	"added_checksum = crc(standing, log_ends, checksum, marks)"

static const struct table {
	const char *name;
	const char *file; /* a pattern; of several files the last counts */
	const char *key;
	const char *seal;
	const char *columns[COLUMN_COUNT_MAX];
} tables[] = {
	{"node",
	 "tree.*.db",
	 "path",
	 SEAL_TREE,
	 {"path", "data", "acl", "czxid", "mzxid", "pzxid", "ctime", "mtime", "version", "cversion",
	  "aversion", "ephemeral_owner"}},
	{"session", "tree.*.db", "id", SEAL_TREE, {"id", "timeout_ms"}},
	{"tree", "tree.*.db", "id", SEAL_HEAD, {"zxid", "digest", "row_count", "checksum_sum"}},
	{"log",
	 "log.*.*.db",
	 "first_zxid",
	 SEAL_LOG,
	 {"first_zxid", "last_zxid", "committed_zxid", "previous_zxid", "txns"}},
	{"state",
	 "state.db",
	 "id",
	 SEAL_STATE,
	 {"myid", "accepted_epoch", "current_epoch", "generation", "base_zxid", "segment_zxid",
	  "logged_zxid", "truncate_zxid", "standing", "log_ends", "marks"}},
};

struct edit {
	const struct table *table;
	const char *column;
	uint8_t row; /* counted from the last */
	char kind;
	int64_t number;
	struct bytes bytes;
};

/* The store's checksum over the arguments. */
static void crc(sqlite3_context *context, int count, sqlite3_value **values)
{
	uint32_t sum = 0;

	for (int i = 0; i < count; i++) {
		int type = sqlite3_value_type(values[i]);
		const void *data;

		if (type == SQLITE_INTEGER) {
			sum = store_crc_number(sum, sqlite3_value_int64(values[i]));
			continue;
		}
		data = sqlite3_value_blob(values[i]);
		sum = store_crc_bytes(sum,
				      type == SQLITE_NULL
					      ? BYTES_NULL
					      : bytes_of(data ? data : "",
							 (size_t)sqlite3_value_bytes(values[i])));
	}
	sqlite3_result_int64(context, sum);
}

/* In SQL, where ?1 is the long and ?2 the buffer. */
static char *new_value(const struct edit *edit)
{
	const char *column = edit->column;

	switch (edit->kind) {
	case 'N':
		return mem_strdup("?1");
	case 'A':
		return mem_printf("%s + ?1", column);
	case 'B':
		return mem_printf("iif(typeof(%s) = 'text', cast(?2 as text), ?2)", column);
	case 'O':
		return mem_printf(
			"cast(substr(%s, 1, ?1) || ?2 || substr(%s, ?1 + length(?2) + 1) as blob)",
			column, column);
	default:
		return mem_strdup("null");
	}
}

static char *statement_of(const struct edit *edit)
{
	const struct table *table = edit->table;
	char *value = new_value(edit);
	char *verb = edit->kind == 'D' ? mem_printf("delete from %s", table->name)
				       : mem_printf("update %s set %s = %s", table->name,
						    edit->column, value);
	char *sql =
		mem_printf("%s where %s = (select %s from %s order by 1 desc limit 1 offset %u)",
			   verb, table->key, table->key, table->name, edit->row);

	free(verb);
	free(value);
	return sql;
}

/* Results are not looked at: an edit that SQLite refuses is one that does no damage. */
static void edit_row(const char *path, const struct edit *edit, bool seals)
{
	char *sql = statement_of(edit);
	sqlite3_stmt *statement;
	sqlite3 *sqlite;

	ASSERT(sqlite3_open(path, &sqlite) == SQLITE_OK);
	(void)sqlite3_create_function(sqlite, "crc", -1, SQLITE_UTF8, NULL, crc, NULL, NULL);
	if (sqlite3_prepare_v2(sqlite, sql, -1, &statement, NULL) == SQLITE_OK) {
		(void)sqlite3_bind_int64(statement, 1, edit->number);
		(void)sqlite3_bind_blob(statement, 2, edit->bytes.data, edit->bytes.size,
					SQLITE_STATIC);
		(void)sqlite3_step(statement);
		(void)sqlite3_finalize(statement);
	}
	if (seals)
		(void)sqlite3_exec(sqlite, edit->table->seal, NULL, NULL, NULL);
	ASSERT(sqlite3_close(sqlite) == SQLITE_OK);
	free(sql);
}

static void edit_file(const char *path, const struct edit *edit)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);

	ASSERT(fd >= 0);
	ASSERT(pwrite(fd, edit->bytes.data, bytes_size(edit->bytes),
		      (off_t)((uint64_t)edit->number % OFFSET_MAX)) >= 0);
	ASSERT(close(fd) == 0);
}

static bool read_edit(struct jute_reader *reader, struct edit *edit)
{
	size_t count = 1;

	edit->table =
		&tables[(uint8_t)jute_read_byte(reader) % (sizeof(tables) / sizeof(tables[0]))];
	while (edit->table->columns[count])
		count++;
	edit->column = edit->table->columns[(uint8_t)jute_read_byte(reader) % count];
	edit->row = (uint8_t)jute_read_byte(reader);
	edit->kind = (char)jute_read_byte(reader);
	edit->number = jute_read_long(reader);
	edit->bytes = jute_read_buffer(reader);
	return !reader->error && !bytes_is_null(edit->bytes);
}

static void apply_edit(const struct config *config, const struct edit *edit, bool seals)
{
	char *pattern =
		mem_printf("%s/zkfs-%d/%s", config->data_dir, STORE_FORMAT, edit->table->file);
	glob_t files;

	ASSERT(glob(pattern, 0, NULL, &files) == 0);
	if (edit->kind == 'F')
		edit_file(files.gl_pathv[files.gl_pathc - 1], edit);
	else
		edit_row(files.gl_pathv[files.gl_pathc - 1], edit, seals);
	globfree(&files);
	free(pattern);
}

static void salvage(const struct config *config, bool is_intact)
{
	char *dir = mem_printf("%s/salvaged", config->data_dir);
	FILE *report = fopen("/dev/null", "we");
	struct error why = {0};

	ASSERT(report);
	ASSERT(salvage_run(config, dir, report, &why) == 0 || (why.text[0] && !is_intact));
	ASSERT(fclose(report) == 0);
	free(dir);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct jute_reader reader;
	struct config config;
	struct edit edit;
	int count = 0;

	if (size == 0 || size > FUZZ_SIZE_MAX)
		return 0;
	scratch_init(&config, data[0]);
	ASSERT(scratch_serve(&config));
	jute_reader_init(&reader, data + 1, size - 1, FUZZ_SIZE_MAX);
	for (; count < EDIT_COUNT_MAX && read_edit(&reader, &edit); count++)
		apply_edit(&config, &edit, !(data[0] & KEEPS_CHECKSUMS));
	salvage(&config, count == 0);
	if (data[0] & SCRATCH_RESTORES)
		scratch_restore(&config, config.data_dir);
	else
		ASSERT(scratch_serve(&config) || count > 0);
	scratch_release(&config);
	return 0;
}
