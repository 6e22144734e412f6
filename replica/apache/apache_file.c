#include "replica/apache/apache_file.h"

#include <errno.h>
#include <snappy-c.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "src/base/endian.h"
#include "src/base/mem.h"

enum {
	PIECE_SIZE = 1 << 20,
	SNAPPY_HEADER_SIZE = 16,
	/* SnappyOutputStream's blocks have 32 KiB, unless a property of the JVM says otherwise. */
	SNAPPY_BLOCK_SIZE_MAX = 64 << 20,
};

static const char snappy_magic[] = "\x82SNAPPY";

struct apache_file {
	gzFile stream; /* zlib passes on unchanged what is not gzip. */
	bool has_begun;
	bool is_snappy;
	char *input;
	char *output;
};

int apache_file_open(const char *path, struct apache_file **ret_file)
{
	gzFile stream = gzopen(path, "rbe");

	if (!stream)
		return -errno;
	*ret_file = mem_zalloc(sizeof(**ret_file));
	(*ret_file)->stream = stream;
	return 0;
}

void apache_file_close(struct apache_file *file)
{
	if (!file)
		return;
	(void)gzclose(file->stream); /* it was only read */
	free(file->input);
	free(file->output);
	free(file);
}

/* Return the number of bytes in input, which is less than size only at the end, or an error. */
static int read_input(struct apache_file *file, unsigned size)
{
	int count, code;

	file->input = mem_realloc(file->input, size);
	count = gzread(file->stream, file->input, size);
	if (count > 0)
		return count;
	(void)gzerror(file->stream, &code); /* The code says enough. */
	if (code == Z_ERRNO)
		return errno ? -errno : -EIO;
	return code == Z_OK ? 0 : -EBADMSG;
}

static int read_block(struct apache_file *file, struct bytes *ret_piece)
{
	int count = read_input(file, sizeof(uint32_t));
	size_t size, output_size;

	*ret_piece = bytes_of("", 0);
	if (count <= 0)
		return count;
	size = count == sizeof(uint32_t) ? endian_get_u32((const uint8_t *)file->input) : 0;
	if (size == 0 || size > SNAPPY_BLOCK_SIZE_MAX)
		return -EBADMSG;
	count = read_input(file, (unsigned)size);
	if (count < 0)
		return count;
	if ((size_t)count < size ||
	    snappy_uncompressed_length(file->input, size, &output_size) != SNAPPY_OK ||
	    output_size == 0 || output_size > SNAPPY_BLOCK_SIZE_MAX)
		return -EBADMSG;
	file->output = mem_realloc(file->output, output_size);
	if (snappy_uncompress(file->input, size, file->output, &output_size) != SNAPPY_OK)
		return -EBADMSG;
	*ret_piece = bytes_of(file->output, output_size);
	return 0;
}

int apache_file_read(struct apache_file *file, struct bytes *ret_piece)
{
	int count;

	if (file->is_snappy)
		return read_block(file, ret_piece);
	count = read_input(file, file->has_begun ? PIECE_SIZE : SNAPPY_HEADER_SIZE);
	if (count < 0)
		return count;
	file->is_snappy = !file->has_begun && count == SNAPPY_HEADER_SIZE &&
			  memcmp(file->input, snappy_magic, sizeof(snappy_magic)) == 0;
	file->has_begun = true;
	if (file->is_snappy)
		return read_block(file, ret_piece);
	*ret_piece = bytes_of(file->input, (size_t)count);
	return 0;
}
