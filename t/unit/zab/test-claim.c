/* What a server says of its disk, and the marks that tell histories apart. */
#include "replica/quorum/claim.h"

#include "replica/quorum/notification.h"
#include "replica/quorum/release.h"
#include "t/unit/lib/cmocka.h"

static struct mark mark(zxid_t zxid)
{
	return (struct mark){.zxid = zxid, .hash = (uint64_t)zxid * 3};
}

static void add(struct marks *marks, zxid_t zxid)
{
	struct mark added = mark(zxid);

	marks_add(marks, &added);
}

static struct claim some_claim(void)
{
	struct claim claim = {
		.standing = ZAB_FORMING,
		.part = CLAIM_WAITS,
		.accepted_epoch = 9,
		.current_epoch = 7,
		.logged = 0x700000003,
		.version = bytes_of_text("zkfs 1.3.0-test"),
		.process_id = 5,
	};

	add(&claim.marks, 0x100000001);
	add(&claim.marks, 0x700000003);
	add(&claim.marks, 0x700000001);
	return claim;
}

/* FastLeaderElection.WorkerReceiver reads the configuration's bytes, and no more. */
static void a_claim_is_behind_what_others_read(void **state)
{
	struct notification notification = {
		.vote = {1, 2, 3},
		.version = NOTIFICATION_VERSION,
		.config = bytes_of_text("config"),
	};
	struct claim claim = some_claim();
	struct notification read;
	struct claim again;
	struct buf buf;

	(void)state;
	buf_init(&buf, 4096);
	notification_write(&buf, &notification);
	assert_int_equal(notification_read(buf_bytes(&buf), &read), 0);
	assert_int_equal(claim_read(read.rest, &again), CLAIM_NONE);
	claim_write(&buf, &claim);
	assert_int_equal(notification_read(buf_bytes(&buf), &read), 0);
	assert_true(bytes_equal_text(read.config, "config"));
	assert_int_equal(claim_read(read.rest, &again), CLAIM_VALID);
	assert_int_equal(again.standing, ZAB_FORMING);
	assert_int_equal(again.part, CLAIM_WAITS);
	assert_int_equal(again.accepted_epoch, 9);
	assert_int_equal(again.current_epoch, 7);
	assert_int_equal(again.logged, 0x700000003);
	assert_int_equal(again.marks.count, 3);
	assert_int_equal(again.marks.marks[0].zxid, 0x700000003);
	assert_int_equal(again.marks.marks[2].hash, 0x300000003);
	buf_release(&buf);
}

static void assert_is_unsupported(struct bytes bytes, const char *version)
{
	struct claim claim;

	assert_int_equal(claim_read(bytes, &claim), CLAIM_UNSUPPORTED);
	assert_true(bytes_equal_text(claim.version, version));
	assert_true(release_is_unsupported(claim.version));
}

static void an_unreadable_claim_does_not_pass_for_none(void **state)
{
	struct claim claim = some_claim();
	struct buf buf;

	buf_init(&buf, 4096);
	claim_write(&buf, &claim);
	for (size_t size = sizeof(int32_t); size < buf.size; size++)
		assert_is_unsupported(bytes_of(buf.data, size), "zkfs (version unknown)");
	buf.data[7] = STANDING_COUNT;
	assert_is_unsupported(buf_bytes(&buf), "zkfs (version unknown)");
	buf.data[7] = ZAB_COPY;
	buf_append_text(&buf, "a field of a later release");
	assert_int_equal(claim_read(buf_bytes(&buf), &claim), CLAIM_VALID);
	buf.data[3] ^= 1;
	assert_int_equal(claim_read(buf_bytes(&buf), &claim), CLAIM_NONE);
	buf_release(&buf);
}

/* 1.0.0 and 1.1.0 send no process ID. */
static void an_old_claim_gives_its_version(void **state)
{
	struct claim claim = some_claim();
	struct buf buf;

	claim.version = bytes_of_text("zkfs 1.1.0-7bb8734");
	buf_init(&buf, 4096);
	claim_write(&buf, &claim);
	assert_is_unsupported(buf_bytes(&buf), "zkfs 1.1.0-7bb8734");
	assert_is_unsupported(bytes_of(buf.data, buf.size - sizeof(int64_t)), "zkfs 1.1.0-7bb8734");
	buf_release(&buf);
}

static void releases_are_compared_by_number(void **state)
{
	static const char *const supported[] = {"zkfs 1.3.0",       "zkfs 1.3.0-81c08be-dirty",
						"zkfs 1.3.1-dev",   "zkfs 1.10.0-0f3bf59",
						"zkfs 2.0.0-00000", "zkfs 10.0.0-unknown"};
	static const char *const unsupported[] = {
		"zkfs 1.2.0-70270c1", "zkfs 1.2.99-9", "zkfs 0.10.0-9",
		"zkfs 1.0.0-ff7ff07", "zkfs x",        "zkfs "};
	static const char *const others[] = {"Apache ZooKeeper", "3.9.5", "zkfs", "", NULL};

	for (size_t i = 0; i < sizeof(supported) / sizeof(supported[0]); i++) {
		assert_true(release_is_supported(bytes_of_text(supported[i])));
		assert_false(release_is_unsupported(bytes_of_text(supported[i])));
		assert_false(release_is_supported(bytes_of_text(unsupported[i])));
		assert_true(release_is_unsupported(bytes_of_text(unsupported[i])));
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		assert_false(release_is_supported(bytes_of_text(others[i])));
		assert_false(release_is_unsupported(bytes_of_text(others[i])));
	}
}

static void marks_of_the_newest_epochs_and_of_the_oldest_stay(void **state)
{
	struct marks marks = {0};

	(void)state;
	for (uint32_t epoch = 1; epoch <= 3 * MARKS_MAX; epoch++) {
		add(&marks, zxid_make(epoch, 1));
		add(&marks, zxid_make(epoch, 1));
	}
	assert_int_equal(marks.count, MARKS_MAX);
	assert_int_equal(marks.marks[0].zxid, zxid_make(3 * MARKS_MAX, 1));
	assert_int_equal(marks.marks[MARKS_MAX - 2].zxid, zxid_make(2 * MARKS_MAX + 2, 1));
	assert_int_equal(marks.marks[MARKS_MAX - 1].zxid, zxid_make(1, 1));
	assert_null(marks_find(&marks, zxid_make(2, 1)));
	assert_int_equal(marks_find(&marks, zxid_make(1, 1))->hash, 0x300000003);
	marks_truncate(&marks, zxid_make(2 * MARKS_MAX + 2, 0));
	assert_int_equal(marks.count, 1);
	marks_truncate(&marks, 0);
	assert_int_equal(marks.count, 0);
}

/* Some of Apache's servers encode again what follows the header. */
static void a_mark_is_of_the_header_alone(void **state)
{
	struct blob *a = blob_new(bytes_of_text("0123456789abcdef0123456789abcdef and this"));
	struct blob *b = blob_new(bytes_of_text("0123456789abcdef0123456789abcdef or that"));
	struct blob *c = blob_new(bytes_of_text("0123456789abcdef0123456789abcdeF and this"));

	(void)state;
	assert_true(mark_of(1, a).hash == mark_of(1, b).hash);
	assert_true(mark_of(1, a).hash != mark_of(1, c).hash);
	blob_unref(a);
	blob_unref(b);
	blob_unref(c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_claim_is_behind_what_others_read),
		cmocka_unit_test(an_unreadable_claim_does_not_pass_for_none),
		cmocka_unit_test(an_old_claim_gives_its_version),
		cmocka_unit_test(releases_are_compared_by_number),
		cmocka_unit_test(marks_of_the_newest_epochs_and_of_the_oldest_stay),
		cmocka_unit_test(a_mark_is_of_the_header_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
