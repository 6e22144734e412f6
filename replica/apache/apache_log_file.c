#include "replica/apache/apache_log_file.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/apache/apache_file.h"
#include "replica/store/store.h"
#include "replica/tree/apache_log.h"
#include "replica/tree/txn.h"
#include "src/base/buf.h"

struct log_file {
	const char *path;
	struct apache_file *file;
	struct buf read; /* from offset on */
	uint64_t offset;
	bool is_over;
};

static int refuse_file(const struct log_file *log, int error, struct error *ret_error)
{
	return error_set(ret_error, error, "%s can't be read: %s", log->path, strerror(-error));
}

static int read_more(struct log_file *log, struct error *ret_error)
{
	struct bytes piece;
	int error = apache_file_read(log->file, &piece);

	if (error)
		return refuse_file(log, error, ret_error);
	log->is_over = piece.size == 0;
	buf_append(&log->read, piece.data, bytes_size(piece));
	/* What is read is always less than an entry and a piece. */
	ASSERT(!log->read.error);
	return 0;
}

static bool is_blank(const uint8_t *data, size_t size)
{
	return size == 0 || (data[0] == 0 && memcmp(data, data + 1, size - 1) == 0);
}

/* Is all from there on zeros? */
static int look_behind(struct log_file *log, size_t at, bool *ret_is_blank, struct error *ret_error)
{
	int error = 0;

	*ret_is_blank = is_blank(log->read.data + at, log->read.size - at);
	while (!error && *ret_is_blank && !log->is_over) {
		buf_reset(&log->read);
		error = read_more(log, ret_error);
		*ret_is_blank = is_blank(log->read.data, log->read.size);
	}
	return error;
}

/* The rest of the file begins with an entry of that size, as far as that is known. */
static int find_end(struct log_file *log, enum apache_log_item item, size_t size,
		    enum apache_log_end *ret_end, struct error *ret_error)
{
	uint64_t offset = log->offset;
	bool is_last;
	int error;

	*ret_end =
		item == APACHE_LOG_END || log->read.size == 0 ? APACHE_LOG_WHOLE : APACHE_LOG_TORN;
	if (item == APACHE_LOG_SHORT)
		return 0;
	error = look_behind(log, size < log->read.size ? size : log->read.size, &is_last,
			    ret_error);
	if (error || is_last)
		return error;
	*ret_end = APACHE_LOG_DAMAGED;
	(void)error_set(ret_error, -EBADMSG,
			"%s: the entry at byte %" PRIu64 " is damaged, and others follow it",
			log->path, offset);
	return 0;
}

static int take_txn(const struct log_file *log, struct bytes bytes, apache_txn_fn *take, void *data,
		    struct error *ret_error)
{
	struct txn txn;

	if (txn_decode(bytes, &txn) < 0)
		return error_set(ret_error, -EBADMSG,
				 "%s: the entry at byte %" PRIu64 " is not a valid transaction",
				 log->path, log->offset);
	return take(txn.header.zxid, bytes, data, ret_error);
}

static int read_entries(struct log_file *log, apache_txn_fn *take, void *data,
			enum apache_log_end *ret_end, struct error *ret_error)
{
	size_t at = 0;

	for (;;) {
		struct bytes rest = bytes_of(log->read.data + at, log->read.size - at);
		struct bytes txn;
		size_t size;
		enum apache_log_item item = apache_log_next(rest, STORE_TXN_SIZE_MAX, &size, &txn);
		int error = 0;

		if (item == APACHE_LOG_TXN) {
			error = take_txn(log, txn, take, data, ret_error);
			at += size;
			log->offset += size;
		} else {
			buf_consume(&log->read, at);
			at = 0;
			if (item != APACHE_LOG_SHORT || log->is_over)
				return find_end(log, item, size, ret_end, ret_error);
			error = read_more(log, ret_error);
		}
		if (error)
			return error;
	}
}

static int read_header(struct log_file *log, struct error *ret_error)
{
	bool is_empty = false;
	int error = 0;

	while (!error && !log->is_over && log->read.size < APACHE_LOG_HEADER_SIZE)
		error = read_more(log, ret_error);
	/* A server that was killed at once leaves less. */
	if (error || log->read.size < APACHE_LOG_HEADER_SIZE)
		return error;
	/* When the power fails, the zeros ahead can be all that comes to the disk. */
	if (is_blank(log->read.data, APACHE_LOG_HEADER_SIZE))
		error = look_behind(log, 0, &is_empty, ret_error);
	if (error || is_empty)
		return error;
	if (apache_log_check_header(buf_bytes(&log->read)) < 0)
		return error_set(ret_error, -EBADMSG, "%s is not a transaction log", log->path);
	log->offset = APACHE_LOG_HEADER_SIZE;
	buf_consume(&log->read, APACHE_LOG_HEADER_SIZE);
	return 0;
}

int apache_log_file_read(const char *path, apache_txn_fn *take, void *data,
			 enum apache_log_end *ret_end, struct error *ret_error)
{
	struct log_file log = {.path = path};
	int error = apache_file_open(path, &log.file);

	if (error)
		return refuse_file(&log, error, ret_error);
	buf_init(&log.read, 2 * (size_t)STORE_TXN_SIZE_MAX);
	error = read_header(&log, ret_error);
	if (!error && log.offset == 0)
		*ret_end = log.read.size == 0 ? APACHE_LOG_WHOLE : APACHE_LOG_TORN;
	else if (!error)
		error = read_entries(&log, take, data, ret_end, ret_error);
	buf_release(&log.read);
	apache_file_close(log.file);
	return error;
}
