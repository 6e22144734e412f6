#include "replica/apache/apache_file.h"

#include <errno.h>
#include <fcntl.h>
#include <snappy-c.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

#include "src/base/assert.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/text.h"

enum {
	PIECE_SIZE = 1 << 20,
	SNAPPY_HEADER_SIZE = 16,
	/* SnappyOutputStream's blocks are of 32 KiB, unless a property of the JVM says otherwise.
	 */
	SNAPPY_BLOCK_SIZE_MAX = 64 << 20,
	GZIP_WINDOW_BITS = 15 + 16, /* 16: with gzip's header */
};

enum compression { PLAIN, GZIP, SNAPPY };

struct apache_file {
	int fd;
	enum compression kind;
	uint8_t *input; /* read; Snappy's from input_at on is not yet uncompressed */
	size_t input_at;
	size_t input_size;
	size_t input_capacity;
	uint8_t *output;
	size_t output_capacity;
	z_stream inflate;
	bool is_inside;  /* a member of the gzip file that has begun */
	bool has_header; /* Snappy's was read */
};

/* A snapshot that an operator has downloaded or renamed can have any name. */
static enum compression compression_of(const char *path, int fd)
{
	uint8_t begin[2] = {0};

	(void)!pread(fd, begin, sizeof(begin), 0); /* the first read reports an error */
	if (text_ends_with(path, ".gz") || memcmp(begin, "\x1f\x8b", 2) == 0)
		return GZIP;
	return text_ends_with(path, ".snappy") || memcmp(begin, "\x82S", 2) == 0 ? SNAPPY : PLAIN;
}

int apache_file_open(const char *path, struct apache_file **ret_file)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct apache_file *file;

	if (fd < 0)
		return -errno;
	file = mem_zalloc(sizeof(*file));
	file->fd = fd;
	file->kind = compression_of(path, fd);
	file->input_capacity = file->output_capacity = PIECE_SIZE;
	file->input = mem_alloc(file->input_capacity);
	file->output = mem_alloc(file->output_capacity);
	/* Fails without memory only, or for another version of the library. */
	if (file->kind == GZIP)
		ASSERT(inflateInit2(&file->inflate, GZIP_WINDOW_BITS) == Z_OK);
	*ret_file = file;
	return 0;
}

void apache_file_close(struct apache_file *file)
{
	if (!file)
		return;
	if (file->kind == GZIP)
		(void)inflateEnd(&file->inflate); /* what is left of the stream is not wanted */
	(void)close(file->fd);                    /* it was only read */
	free(file->input);
	free(file->output);
	free(file);
}

/* More input behind what there is; *ret_size is 0 at the end of the file. */
static int read_more(struct apache_file *file, size_t *ret_size)
{
	ssize_t size;

	do {
		size = read(file->fd, file->input + file->input_size,
			    file->input_capacity - file->input_size);
	} while (size < 0 && errno == EINTR);
	if (size < 0)
		return -errno;
	file->input_size += (size_t)size;
	*ret_size = (size_t)size;
	return 0;
}

static int read_plain(struct apache_file *file, struct bytes *ret_piece)
{
	size_t size;
	int error;

	file->input_size = 0;
	error = read_more(file, &size);
	if (!error)
		*ret_piece = bytes_of(file->input, size);
	return error;
}

/* ---- gzip ---- */

/* Uncompress what is in the input; where a member ends, another may begin. */
static int inflate_some(struct apache_file *file, size_t *ret_size)
{
	z_stream *stream = &file->inflate;
	int code;

	stream->next_out = file->output;
	stream->avail_out = (uInt)file->output_capacity;
	if (stream->avail_in > 0)
		file->is_inside = true;
	code = inflate(stream, Z_NO_FLUSH);
	*ret_size = file->output_capacity - stream->avail_out;
	if (code == Z_STREAM_END) {
		file->is_inside = false;
		code = inflateReset(stream);
	}
	/* BUF_ERROR says that it needs more input. */
	return code == Z_OK || code == Z_BUF_ERROR ? 0 : -EBADMSG;
}

static int inflate_more(struct apache_file *file, size_t *ret_size)
{
	int error;

	file->input_size = 0;
	error = read_more(file, ret_size);
	file->inflate.next_in = file->input;
	file->inflate.avail_in = error ? 0 : (uInt)*ret_size;
	return error;
}

static int read_gzip(struct apache_file *file, struct bytes *ret_piece)
{
	size_t output_size = 0;
	size_t input_size = 1;
	int error = 0;

	while (!error && output_size == 0 && input_size > 0) {
		error = inflate_some(file, &output_size);
		if (!error && output_size == 0 && file->inflate.avail_in == 0)
			error = inflate_more(file, &input_size);
	}
	if (!error && output_size == 0 && file->is_inside)
		error = -EBADMSG;
	if (!error)
		*ret_piece = bytes_of(file->output, output_size);
	return error;
}

/* ---- Snappy ---- */

static size_t input_left(const struct apache_file *file)
{
	return file->input_size - file->input_at;
}

/* At least size bytes from input_at on, or as many as the file still has. */
static int need_input(struct apache_file *file, size_t size)
{
	size_t got = 1;
	int error = 0;

	if (input_left(file) >= size)
		return 0;
	file->input_size = input_left(file);
	memmove(file->input, file->input + file->input_at, file->input_size);
	file->input_at = 0;
	if (size > file->input_capacity) {
		file->input_capacity = size;
		file->input = mem_realloc(file->input, size);
	}
	while (!error && got > 0 && file->input_size < size)
		error = read_more(file, &got);
	return error;
}

static int read_snappy_header(struct apache_file *file)
{
	static const uint8_t magic[] = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
	int error = need_input(file, SNAPPY_HEADER_SIZE);

	if (error)
		return error;
	if (input_left(file) < SNAPPY_HEADER_SIZE || memcmp(file->input, magic, sizeof(magic)) != 0)
		return -EBADMSG;
	file->input_at = SNAPPY_HEADER_SIZE;
	file->has_header = true;
	return 0;
}

static int uncompress_block(struct apache_file *file, size_t size, struct bytes *ret_piece)
{
	const char *block = (const char *)file->input + file->input_at + 4;
	size_t output_size;

	if (snappy_uncompressed_length(block, size, &output_size) != SNAPPY_OK ||
	    output_size == 0 || output_size > SNAPPY_BLOCK_SIZE_MAX)
		return -EBADMSG;
	if (output_size > file->output_capacity) {
		file->output_capacity = output_size;
		file->output = mem_realloc(file->output, output_size);
	}
	if (snappy_uncompress(block, size, (char *)file->output, &output_size) != SNAPPY_OK)
		return -EBADMSG;
	*ret_piece = bytes_of(file->output, output_size);
	return 0;
}

static int read_block(struct apache_file *file, struct bytes *ret_piece)
{
	size_t size;
	int error = need_input(file, 4);

	if (error || input_left(file) == 0) {
		*ret_piece = bytes_of("", 0);
		return error;
	}
	if (input_left(file) < 4)
		return -EBADMSG;
	size = endian_get_u32(file->input + file->input_at);
	if (size == 0 || size > SNAPPY_BLOCK_SIZE_MAX)
		return -EBADMSG;
	error = need_input(file, 4 + size);
	if (!error && input_left(file) < 4 + size)
		error = -EBADMSG;
	if (!error)
		error = uncompress_block(file, size, ret_piece);
	if (!error)
		file->input_at += 4 + size;
	return error;
}

int apache_file_read(struct apache_file *file, struct bytes *ret_piece)
{
	int error = 0;

	switch (file->kind) {
	case GZIP:
		return read_gzip(file, ret_piece);
	case SNAPPY:
		if (!file->has_header)
			error = read_snappy_header(file);
		return error ? error : read_block(file, ret_piece);
	default:
		return read_plain(file, ret_piece);
	}
}
