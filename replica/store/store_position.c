#include "replica/store/store_position.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "replica/crc/crc.h"
#include "replica/sqlite/store_wal.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_birth.h"
#include "src/base/disk.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"

#define DOUBT_NAME "torn-commit"

enum { MYID, GENERATION, SEGMENT, LOGGED, ACCEPTED_EPOCH, CURRENT_EPOCH, FIELD_COUNT };
enum {
	CRC_AT = 8 * FIELD_COUNT,
	BIRTH_AT = CRC_AT + 4,
	BIRTH_CRC_AT = BIRTH_AT + 8,
	RECORD_SIZE = BIRTH_CRC_AT + 4,
};

/* A CRC over data and its own CRC would not depend on that data, so the first CRC is left out. */
static uint32_t birth_crc_of(const uint8_t record[RECORD_SIZE])
{
	return crc_add(crc_add(0, record, CRC_AT), record + BIRTH_AT, BIRTH_CRC_AT - BIRTH_AT);
}

void store_position_write(struct store_position *position, const struct store_dir *dir,
			  const struct store_state_row *row, zxid_t logged_zxid)
{
	const int64_t fields[FIELD_COUNT] = {
		row->myid,   row->generation,     row->segment_zxid,
		logged_zxid, row->accepted_epoch, row->current_epoch,
	};
	uint8_t record[RECORD_SIZE];

	if (!position->is_open) {
		char *path = mem_printf("%s/" STORE_POSITION_FILE, dir->log);

		position->fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
		position->is_open = position->fd >= 0;
		position->birth_ns = store_birth_ns(position->fd);
		free(path);
	}
	for (size_t i = 0; i < FIELD_COUNT; i++)
		endian_put_u64(record + 8 * i, (uint64_t)fields[i]);
	endian_put_u32(record + CRC_AT, crc_add(0, record, CRC_AT));
	endian_put_u64(record + BIRTH_AT, (uint64_t)position->birth_ns);
	endian_put_u32(record + BIRTH_CRC_AT, birth_crc_of(record));
	if (position->is_open)
		(void)!pwrite(position->fd, record, sizeof(record), 0);
}

void store_position_close(struct store_position *position)
{
	if (position->is_open)
		(void)close(position->fd); /* Nothing relies on the last record. */
	position->is_open = false;
}

int store_position_remove(const struct store_dir *dir, struct error *ret_error)
{
	if (unlinkat(dir->log_fd, STORE_POSITION_FILE, 0) == 0 || errno == ENOENT)
		return 0;
	return error_of_file(ret_error, dir->log);
}

static bool is_copied(const uint8_t record[RECORD_SIZE], int fd)
{
	int64_t stored_ns = (int64_t)endian_get_u64(record + BIRTH_AT);
	int64_t birth_ns = store_birth_ns(fd);

	if (stored_ns != 0 && endian_get_u32(record + BIRTH_CRC_AT) == birth_crc_of(record))
		return birth_ns != 0 && stored_ns != birth_ns;
	return store_birth_is_after_last_write(fd);
}

static bool read_record(const struct store_dir *dir, int64_t fields[FIELD_COUNT], bool *ret_is_copy)
{
	char *path = mem_printf("%s/" STORE_POSITION_FILE, dir->log);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	uint8_t record[RECORD_SIZE] = {0};
	bool is_valid = fd >= 0 && read(fd, record, sizeof(record)) >= BIRTH_AT &&
			endian_get_u32(record + CRC_AT) == crc_add(0, record, CRC_AT);

	*ret_is_copy = is_valid && is_copied(record, fd);
	if (fd >= 0)
		(void)close(fd); /* It was only read. */
	free(path);
	for (size_t i = 0; is_valid && i < FIELD_COUNT; i++)
		fields[i] = (int64_t)endian_get_u64(record + 8 * i);
	return is_valid;
}

/* Any reader replaces a missing WAL with an empty one. */
static bool has_newest_wal(const struct store_dir *dir, const struct store_state_row *row)
{
	char *path = store_dir_log(dir, row->generation, row->segment_zxid);
	bool has = store_wal_has_header(path);

	free(path);
	return has;
}

/* An earlier release may have run since the record was written, so it must fit the row. */
int store_position_apply(const struct store_dir *dir, struct store_state_row *row,
			 struct error *ret_error)
{
	int64_t fields[FIELD_COUNT];
	bool is_copy;

	if (!read_record(dir, fields, &is_copy) || fields[MYID] != row->myid ||
	    fields[GENERATION] != row->generation)
		return 0;
	if (is_copy && dir->accepts_copy && has_newest_wal(dir, row))
		return 0;
	if ((fields[SEGMENT] == row->segment_zxid ||
	     (is_copy && fields[SEGMENT] > row->segment_zxid)) &&
	    !row->log_ends && row->truncate_zxid == STORE_TRUNCATE_NONE)
		row->logged_zxid = number_max(row->logged_zxid, fields[LOGGED]);
	if (row->myid == STORE_MYID_NONE || (fields[ACCEPTED_EPOCH] <= row->accepted_epoch &&
					     fields[CURRENT_EPOCH] <= row->current_epoch))
		return 0;
	row->accepted_epoch = number_max(row->accepted_epoch, fields[ACCEPTED_EPOCH]);
	row->current_epoch = number_max(row->current_epoch, fields[CURRENT_EPOCH]);
	return error_set(ret_error, -EBADMSG, "%s/state.db is damaged: it has lost epoch %" PRId64,
			 dir->data, row->accepted_epoch);
}

zxid_t store_position_find(const struct store_dir *dir, const struct store_state_row *row)
{
	struct store_state_row known = *row;
	struct error why;

	(void)store_position_apply(dir, &known, &why); /* A running server may have newer epochs. */
	return known.logged_zxid;
}

bool store_position_is_current(const struct store_dir *dir, const struct store_state_row *row)
{
	int64_t fields[FIELD_COUNT];
	bool is_copy;

	return read_record(dir, fields, &is_copy) && fields[GENERATION] >= row->generation &&
	       fields[SEGMENT] >= row->segment_zxid && fields[LOGGED] >= row->logged_zxid &&
	       fields[ACCEPTED_EPOCH] >= row->accepted_epoch;
}

zxid_t store_position_of_copy(const struct store_dir *dir, const struct store_state_row *row)
{
	int64_t fields[FIELD_COUNT];
	bool is_copy;

	if (!read_record(dir, fields, &is_copy) || !is_copy || fields[GENERATION] < row->generation)
		return 0;
	return fields[LOGGED];
}

void store_position_warn_of_copy(const char *folder, zxid_t end_zxid, zxid_t recorded_zxid)
{
	if (end_zxid < recorded_zxid)
		log_warn("store",
			 "%s is a copy of a server that had not stopped. It lacks the writes after "
			 "zxid 0x%" PRIx64 ", at least up to 0x%" PRIx64
			 "; zkfsd --backup makes consistent copies",
			 folder, (uint64_t)end_zxid, (uint64_t)recorded_zxid);
}

bool store_position_has_doubt(const struct store_dir *dir)
{
	return disk_exists_in(dir->data, DOUBT_NAME);
}

bool store_position_doubt(struct store_position *position, const struct store_dir *dir,
			  bool is_torn)
{
	char *path = mem_printf("%s/" DOUBT_NAME, dir->data);

	if (is_torn)
		(void)data_dir_write_file(path, ""); /* This start waits even without the file. */
	position->has_doubt = is_torn || store_position_has_doubt(dir);
	free(path);
	return position->has_doubt;
}

void store_position_end_doubt(struct store_position *position, const struct store_dir *dir)
{
	if (position->has_doubt)
		(void)unlinkat(dir->data_fd, DOUBT_NAME, 0); /* A file that stays costs a wait. */
	position->has_doubt = false;
}
