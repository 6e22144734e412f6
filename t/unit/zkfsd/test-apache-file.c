/* A compressed file of Apache's server is read whole, whatever its name is, or gives an error. */
#include "replica/apache/apache_file.h"

#include <errno.h>
#include <snappy-c.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zlib.h>

#include "src/base/buf.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/zk/jute.h"
#include "t/sim/store/store-rig.h"
#include "t/unit/lib/cmocka.h"

static char *dir, *path;
static struct buf content;

static int set_up(void **state)
{
	dir = rig_make_dir();
	path = mem_printf("%s/download", dir);
	buf_init(&content, SIZE_MAX);
	return 0;
}

static int tear_down(void **state)
{
	rig_remove_dir(dir);
	free(dir);
	free(path);
	buf_release(&content);
	return 0;
}

static void fill(size_t size)
{
	for (size_t line = 0; content.size < size; line++)
		buf_printf(&content, "line %zu\n", line);
}

static void write_file(struct bytes bytes)
{
	FILE *file = fopen(path, "we");

	assert_int_equal(fwrite(bytes.data, 1, bytes_size(bytes), file), bytes_size(bytes));
	assert_int_equal(fclose(file), 0);
}

/* It has two members, as after cat. */
static void write_gzip(void)
{
	for (size_t i = 0, half = content.size / 2; i < 2; i++) {
		gzFile file = gzopen(path, i ? "ab1" : "wb1");

		assert_true(gzwrite(file, content.data + i * half, i ? content.size - half : half));
		assert_int_equal(gzclose(file), Z_OK);
	}
}

static void write_snappy(void)
{
	enum { BLOCK_SIZE = 32768 };
	static char block[2 * BLOCK_SIZE];
	struct buf file;

	buf_init(&file, SIZE_MAX);
	buf_append(&file, "\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
	for (size_t at = 0; at < content.size; at += BLOCK_SIZE) {
		size_t left = content.size - at, size = sizeof(block);

		assert_int_equal(snappy_compress((const char *)content.data + at,
						 left < BLOCK_SIZE ? left : BLOCK_SIZE, block,
						 &size),
				 SNAPPY_OK);
		jute_write_buffer(&file, bytes_of(block, size));
	}
	write_file(buf_bytes(&file));
	buf_release(&file);
}

/* Return 0 if the file gives the content, 1 if it gives something else, or its error. */
static int read_file(void)
{
	struct apache_file *file = NULL;
	struct bytes piece = bytes_of("", 1);
	struct buf whole;
	int error = apache_file_open(path, &file);

	buf_init(&whole, SIZE_MAX);
	while (!error && piece.size > 0 && !(error = apache_file_read(file, &piece)))
		buf_append(&whole, piece.data, bytes_size(piece));
	if (!error && !bytes_equal(buf_bytes(&whole), buf_bytes(&content)))
		error = 1;
	apache_file_close(file);
	buf_release(&whole);
	return error;
}

static void each_kind_is_known_by_its_first_bytes(void **state)
{
	for (size_t size = 2; size < 5000000; size *= 11) {
		fill(size);
		write_file(buf_bytes(&content));
		assert_int_equal(read_file(), 0);
		write_gzip();
		assert_int_equal(read_file(), 0);
		write_snappy();
		assert_int_equal(read_file(), 0);
	}
}

static void a_file_that_is_cut_is_an_error(void **state)
{
	fill(1000);
	write_snappy();
	for (size_t size = disk_file_size(path) - 1; size > 16; size--) {
		assert_int_equal(truncate(path, (off_t)size), 0);
		assert_int_equal(read_file(), -EBADMSG);
	}
	write_gzip();
	for (size_t cut = 1; cut < 100; cut++) {
		assert_int_equal(truncate(path, (off_t)disk_file_size(path) - 1), 0);
		assert_int_equal(read_file(), -EBADMSG);
	}
}

static void an_error_of_the_system_is_passed_on(void **state)
{
	assert_int_equal(read_file(), -ENOENT);
	assert_int_equal(symlink(dir, path), 0);
	assert_int_equal(read_file(), -EISDIR);
	assert_int_equal(unlink(path), 0);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(each_kind_is_known_by_its_first_bytes),
		TEST(a_file_that_is_cut_is_an_error),
		TEST(an_error_of_the_system_is_passed_on),
	};

	return cmocka_run_group_tests_name("apache-file", tests, NULL, NULL);
}
