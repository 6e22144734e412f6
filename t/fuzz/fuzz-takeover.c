#include "t/fuzz/fuzz.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/apache/apache_source.h"
#include "replica/data/takeover.h"
#include "replica/tree/apache_writer.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"
#include "t/fuzz/scratch-server.h"

/*
 * A version-2 folder is restored or imported, and then served. The input is a byte
 * of SCRATCH_ flags, then parts: a letter, a long, and a buffer. The checksums are made here, so
 * that the contents get past them.
 *
 *	S	a snapshot with that zxid: the buffer is the zxid of its tail, then its stream
 *	P G Y	a snapshot file with that zxid, as it is: plain, .gz, .snappy
 *	L	a new log file with that zxid
 *	T	a transaction in the last log file
 *	R	bytes in the last log file, as they are
 *	C A	currentEpoch and acceptedEpoch: the long
 *
 * Claims: a refusal has a reason, what was imported can be served, and those of scratch_serve.
 */
enum { PART_COUNT_MAX = 64, NAME_SIZE = 64 };

static void make_snapshot(struct buf *file, struct bytes contents)
{
	struct jute_reader reader;
	zxid_t zxid;

	jute_reader_init(&reader, contents.data, bytes_size(contents), FUZZ_SIZE_MAX);
	zxid = jute_read_long(&reader);
	apache_write_snapshot_header(file);
	if (!reader.error)
		buf_append(file, reader.at, jute_left(&reader));
	apache_write_tail(file, apache_adler(1, buf_bytes(file)), zxid, 0);
}

static const char *suffix_of(char kind)
{
	return kind == 'G' ? ".gz" : kind == 'Y' ? ".snappy" : "";
}

static void write_part(const struct config *config, char kind, int64_t number,
		       struct bytes contents, uint64_t *log_zxid)
{
	char name[NAME_SIZE];
	struct buf file;

	buf_init(&file, SIZE_MAX);
	if (kind == 'L')
		*log_zxid = (uint64_t)number;
	if (kind == 'L' || kind == 'T' || kind == 'R')
		snprintf(name, sizeof(name), "version-2/log.%" PRIx64, *log_zxid);
	else if (kind == 'C' || kind == 'A')
		snprintf(name, sizeof(name), "version-2/%sEpoch",
			 kind == 'C' ? "current" : "accepted");
	else
		snprintf(name, sizeof(name), "version-2/snapshot.%" PRIx64 "%s", (uint64_t)number,
			 suffix_of(kind));
	if (kind == 'S')
		make_snapshot(&file, contents);
	else if (kind == 'L')
		apache_write_log_header(&file);
	else if (kind == 'T')
		apache_write_log_entry(&file, contents);
	else if (kind == 'C' || kind == 'A')
		buf_printf(&file, "%" PRId64, number);
	else
		buf_append(&file, contents.data, bytes_size(contents));
	scratch_append(config, name, buf_bytes(&file));
	buf_release(&file);
}

static void write_parts(const struct config *config, struct jute_reader *reader)
{
	uint64_t log_zxid = 1;

	for (int i = 0; i < PART_COUNT_MAX; i++) {
		char kind = (char)jute_read_byte(reader);
		int64_t number = jute_read_long(reader);
		struct bytes contents = jute_read_buffer(reader);

		if (reader->error || bytes_is_null(contents))
			return;
		write_part(config, kind, number, contents, &log_zxid);
	}
}

static void read_as_source(const struct config *config)
{
	struct error why = {0};
	struct apache_source source;

	if (apache_source_load(config->data_dir, config->data_dir, config->extended_types, &source,
			       &why) < 0) {
		ASSERT(why.text[0]);
		return;
	}
	tree_check(source.tree);
	ASSERT(tree_zxid(source.tree) == tree_highest_zxid(source.tree));
	ASSERT(source.epoch >= zxid_epoch(tree_zxid(source.tree)));
	tree_free(source.tree);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct error why = {0};
	struct jute_reader reader;
	struct config config;

	if (size == 0 || size > FUZZ_SIZE_MAX)
		return 0;
	scratch_init(&config, data[0]);
	jute_reader_init(&reader, data + 1, size - 1, FUZZ_SIZE_MAX);
	write_parts(&config, &reader);
	read_as_source(&config);
	if (data[0] & SCRATCH_RESTORES)
		scratch_restore(&config, config.data_dir);
	else if (takeover_import(&config, config.data_dir, &why) == 0)
		ASSERT(scratch_serve(&config));
	else
		ASSERT(why.text[0]);
	scratch_release(&config);
	return 0;
}
