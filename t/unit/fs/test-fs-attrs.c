#include "t/unit/lib/cmocka.h"

#include "fs/base/attrs.h"
#include "fs/host/options.h"
#include "src/client/protect.h"

static struct attrs parsed(const char *text)
{
	struct attrs attrs;

	assert_true(attrs_parse(bytes_of_text(text), &attrs));
	return attrs;
}

static void the_longest_text_is_written_as_it_was_read(void **state)
{
	const char *longest = "zkfs=1;type=link;mode=7777;uid=4294967294;gid=4294967294;"
			      "mtime=-9223372036854775808.999999999;stamp=ffffffffffffffff;"
			      "ctime=9223372036854775807";
	struct attrs attrs = parsed(longest);
	char text[ATTRS_TEXT_SIZE_MAX];

	assert_true(bytes_equal_text(attrs_format(&attrs, text), longest));
}

static void unknown_fields_are_skipped(void **state)
{
	assert_int_equal(parsed("zkfs=1;color=blue;mode=0640").has, ATTRS_MODE);
}

static void malformed_texts_are_refused(void **state)
{
	static const char *const texts[] = {
		"",
		"zkfs=2",
		"zkfs=1;",
		"zkfs=1;mode",
		"zkfs=1;mode=",
		"zkfs=1;mode=0648",
		"zkfs=1;mode=10000",
		"zkfs=1;mode=0600;mode=0644",
		"zkfs=1;uid=-1",
		"zkfs=1;uid=4294967295",
		"zkfs=1;type=chr",
		"zkfs=1;mtime=1",
		"zkfs=1;mtime=1.5",
		"zkfs=1;mtime=9223372036854775808.000000000",
	};
	struct attrs attrs;

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		assert_false(attrs_parse(bytes_of_text(texts[i]), &attrs));
	assert_false(attrs_parse(BYTES_NULL, &attrs));
}

static void a_masked_entry_is_no_masked_digest_and_is_restored(void **state)
{
	struct buf memory[3];
	struct zk_acls masked;
	struct zk_acls joined;

	for (int i = 0; i < 3; i++)
		buf_init(&memory[i], 1000);
	masked = zk_acls_read_only();
	buf_append(&memory[0], masked.encoded.data, bytes_size(masked.encoded));
	zk_acl_write(&memory[0], &(struct zk_acl){0, bytes_of_text("digest"),
						  bytes_of_text("zkfs=1;mode=0600:x")});
	masked = (struct zk_acls){2, buf_bytes(&memory[0])};
	assert_false(protect_is_masked(&masked));
	joined = attrs_join_text(&masked, attrs_text_of(&masked), &memory[1]);
	zk_acls_format(&memory[2], &joined);
	assert_true(bytes_equal_text(buf_bytes(&memory[2]),
				     "world:anyone:r,digest:zkfs=1;mode=0600:0:"));
	for (int i = 0; i < 3; i++)
		buf_release(&memory[i]);
}

static void a_mode_follows_the_type_that_is_shown(void **state)
{
	const struct fs_options options = {0};
	struct attrs file = parsed("zkfs=1;type=file;mode=4640");
	struct attrs dir = parsed("zkfs=1;type=dir;mode=2751");
	struct attrs link = parsed("zkfs=1;type=link;mode=0777");

	assert_int_equal(attrs_shown(&file, ATTRS_DIR, &options).mode, 0750);
	assert_int_equal(attrs_shown(&dir, ATTRS_FILE, &options).mode, 0640);
	assert_int_equal(attrs_shown(&link, ATTRS_FILE, &options).mode, 0644);
}

static void a_time_ends_with_a_write_and_with_a_copy_to_another_path(void **state)
{
	struct attrs attrs = parsed("zkfs=1;mtime=1.000000000");
	struct zk_stat stat = {.mtime = 5000, .data_length = 3};

	attrs_stamp_new(&attrs, bytes_of_text("/f"), 3, 0);
	assert_true(attrs_mtime_holds(&attrs, bytes_of_text("/f"), &stat, false));
	assert_true(attrs_mtime_holds(&attrs, bytes_of_text("/f0000000007"), &stat, false));
	assert_false(attrs_mtime_holds(&attrs, bytes_of_text("/g"), &stat, false));
	stat.version++;
	assert_false(attrs_mtime_holds(&attrs, bytes_of_text("/f"), &stat, false));
	attrs_stamp(&attrs, &stat, false);
	stat.cversion += 10; /* locks */
	assert_true(attrs_mtime_holds(&attrs, bytes_of_text("/f"), &stat, false));
	stat.version++; /* in the same millisecond */
	assert_false(attrs_mtime_holds(&attrs, bytes_of_text("/f"), &stat, false));
}

static struct attrs owned(mode_t mode, uid_t uid, gid_t gid)
{
	return (struct attrs){.has = ATTRS_ACCESS, .mode = mode, .uid = uid, .gid = gid};
}

/* Whether a user with one group has one of the permissions, or can get it as the owner. */
static bool permits(const struct attrs *attrs, uid_t uid, gid_t gid, mode_t want)
{
	return uid == attrs->uid || (attrs->mode & (gid == attrs->gid ? want << 3 : want));
}

static void no_user_gains_by_a_confined_file_or_a_stricter_directory(void **state)
{
	for (unsigned i = 0; i < 64 * 64 * 4 * 3; i++) {
		const struct attrs dir = owned(0700 | (i & 077), 1, 1);
		struct attrs other = owned(0700 | (i >> 6 & 077), i >> 14, 1 + (i >> 12 & 1));
		gid_t gid = 1 + (i >> 13 & 1);
		const uid_t stranger = 3;

		if (attrs_enter_within(&other, &dir) && permits(&other, stranger, gid, 1))
			assert_true(permits(&dir, stranger, gid, 1));
		if (attrs_enter_within(&other, &dir) && other.uid == 2)
			assert_true(permits(&dir, 2, gid, 1));
		if (attrs_confine(&other, &dir, 0) && other.uid == 2)
			assert_true(permits(&dir, 2, other.gid, 1));
		if (permits(&other, stranger, gid, 4))
			assert_true(permits(&dir, stranger, gid, 1));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_longest_text_is_written_as_it_was_read),
		cmocka_unit_test(unknown_fields_are_skipped),
		cmocka_unit_test(malformed_texts_are_refused),
		cmocka_unit_test(a_masked_entry_is_no_masked_digest_and_is_restored),
		cmocka_unit_test(a_mode_follows_the_type_that_is_shown),
		cmocka_unit_test(a_time_ends_with_a_write_and_with_a_copy_to_another_path),
		cmocka_unit_test(no_user_gains_by_a_confined_file_or_a_stricter_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
