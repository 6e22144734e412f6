#include "replica/store/store_position.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "replica/crc/crc.h"
#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/number.h"

#define NAME       "last-logged"
#define DOUBT_NAME "torn-commit"

enum { MYID, GENERATION, SEGMENT, LOGGED, ACCEPTED_EPOCH, CURRENT_EPOCH, FIELD_COUNT };
enum { CRC_AT = 8 * FIELD_COUNT, RECORD_SIZE = CRC_AT + 4 };

void store_position_write(struct store_position *position, const struct store_dir *dir,
			  const struct store_state_row *row, zxid_t logged_zxid)
{
	const int64_t fields[FIELD_COUNT] = {
		row->myid,   row->generation,     row->segment_zxid,
		logged_zxid, row->accepted_epoch, row->current_epoch,
	};
	uint8_t record[RECORD_SIZE];

	if (!position->is_open) {
		char *path = mem_printf("%s/" NAME, dir->log);

		position->fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
		position->is_open = position->fd >= 0;
		free(path);
	}
	for (size_t i = 0; i < FIELD_COUNT; i++)
		endian_put_u64(record + 8 * i, (uint64_t)fields[i]);
	endian_put_u32(record + CRC_AT, crc_add(0, record, CRC_AT));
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
	if (unlinkat(dir->log_fd, NAME, 0) == 0 || errno == ENOENT)
		return 0;
	return error_of_file(ret_error, dir->log);
}

static bool read_record(const struct store_dir *dir, int64_t fields[FIELD_COUNT])
{
	char *path = mem_printf("%s/" NAME, dir->log);
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	uint8_t record[RECORD_SIZE];
	bool is_valid = fd >= 0 && read(fd, record, sizeof(record)) == sizeof(record) &&
			endian_get_u32(record + CRC_AT) == crc_add(0, record, CRC_AT);

	if (fd >= 0)
		(void)close(fd); /* It was only read. */
	free(path);
	for (size_t i = 0; is_valid && i < FIELD_COUNT; i++)
		fields[i] = (int64_t)endian_get_u64(record + 8 * i);
	return is_valid;
}

/* An earlier release may have run since the record was written, so it must fit the row. */
int store_position_apply(const struct store_dir *dir, struct store_state_row *row,
			 struct error *ret_error)
{
	int64_t fields[FIELD_COUNT];

	if (!read_record(dir, fields) || fields[MYID] != row->myid ||
	    fields[GENERATION] != row->generation)
		return 0;
	if (fields[SEGMENT] == row->segment_zxid && !row->log_ends &&
	    row->truncate_zxid == STORE_TRUNCATE_NONE)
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
