/* History on its worst day: damage, missing files, limits, erases; and deltas and authors. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/history/undo_log_impl.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "t/unit/history/recording.h"
#include "t/unit/lib/cmocka.h"

enum { DEADLINE_MS = 60000, FILLER_SIZE = 1000 };

#define AWAIT(condition)                                                                           \
	for (msec_t deadline_ms = msec_monotonic() + DEADLINE_MS; !(condition); usleep(2000))      \
	assert_true(msec_monotonic() < deadline_ms)

static int read_at(struct recording *recording, zxid_t zxid, const char *path,
		   struct undo_log_znode *ret_znode)
{
	return undo_log_read_znode(recording->reader, zxid, bytes_of_text(path), ret_znode,
				   &recording->why);
}

static void assert_value(struct recording *recording, zxid_t zxid, const char *path,
			 const char *value)
{
	struct undo_log_znode znode;

	assert_int_equal(read_at(recording, zxid, path, &znode), 0);
	assert_true(bytes_equal_text(znode.data, value));
}

static void assert_refused(struct recording *recording, zxid_t zxid, const char *path, int error,
			   const char *text)
{
	struct undo_log_znode znode;

	assert_int_equal(read_at(recording, zxid, path, &znode), error);
	if (!strstr(recording->why.text, text))
		fail_msg("'%s' lacks '%s'", recording->why.text, text);
}

/* About count kB of history. */
static void fill(struct recording *recording, size_t count)
{
	static const char filler[FILLER_SIZE];

	recording_create(recording, "/filler", bytes_of(filler, sizeof(filler)));
	for (size_t i = 0; i < count; i++)
		recording_set(recording, "/filler", bytes_of(filler, sizeof(filler)));
	recording_delete(recording, "/filler");
}

static void restart(struct recording *recording)
{
	recording_stop(recording);
	recording_start(recording);
}

/* "old" is in the first of several files, and "new" in the last. Returns the zxid of "old". */
static zxid_t begin_with_files(struct recording *recording)
{
	zxid_t zxid;

	recording->options.size_max = 2 << 20;
	recording_start(recording);
	zxid = recording_create(recording, "/a", bytes_of_text("old"));
	recording_set(recording, "/a", bytes_of_text("new"));
	fill(recording, 300);
	recording_set(recording, "/a", bytes_of_text("present"));
	recording_write_out(recording);
	return zxid;
}

/* A negative offset counts from the end. */
static void damage(const struct recording *recording, size_t file, off_t offset)
{
	char *path = recording_file(recording, file);
	int fd = open(path, O_RDWR | O_CLOEXEC);
	char byte;

	offset += offset < 0 ? (off_t)disk_file_size(path) : 0;
	assert_int_equal(pread(fd, &byte, 1, offset), 1);
	byte ^= 1;
	assert_int_equal(pwrite(fd, &byte, 1, offset), 1);
	assert_int_equal(close(fd), 0);
	free(path);
}

/* ---- damage ---- */

static void test_a_damaged_block_fails_only_the_reads_that_need_it(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid = begin_with_files(recording);

	damage(recording, 0, 300);
	assert_refused(recording, zxid, "/a", -EIO, "is damaged");
	assert_value(recording, zxid + 200, "/a", "new");
}

static void test_a_batch_asks_once_about_a_path_and_the_next_one_sees_later_writes(void **state)
{
	struct recording *recording = *state;
	struct undo_log_znode znode;
	zxid_t zxid;

	recording_start(recording);
	zxid = recording_create(recording, "/a", bytes_of_text("1"));
	undo_log_begin_batch(recording->reader);
	assert_int_equal(undo_log_read_metadata(recording->reader, zxid, bytes_of_text("/a"),
						&znode, &recording->why),
			 0);
	assert_value(recording, zxid, "/a", "1");
	recording_set(recording, "/a", bytes_of_text("2"));
	assert_value(recording, zxid, "/a", "1");
	assert_refused(recording, zxid + 1, "/a", -ERANGE, "out of range");
	undo_log_end_batch(recording->reader);
	undo_log_begin_batch(recording->reader);
	assert_value(recording, zxid + 1, "/a", "2");
}

static void test_a_start_discards_a_file_with_a_damaged_table_and_the_older_ones(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid = begin_with_files(recording);

	recording_stop(recording);
	damage(recording, 1, -20);
	recording_start(recording);
	assert_refused(recording, zxid, "/a", -ERANGE, "damaged, missing");
	assert_value(recording, recording_span(recording).first_zxid, "/a", "new");
	assert_false(recording_files_contain(recording, "old"));
}

static void test_a_missing_file_ends_history_there(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid = begin_with_files(recording);
	char *path = recording_file(recording, 1);

	recording_stop(recording);
	assert_int_equal(unlink(path), 0);
	recording_start(recording);
	assert_refused(recording, zxid, "/a", -ERANGE, "damaged, missing");
	assert_value(recording, recording_span(recording).first_zxid, "/a", "new");
	free(path);
}

/* A power failure leaves any part of what followed the last checkpoint. */
static void test_the_log_restores_whatever_a_crash_cut_off(void **state)
{
	struct recording *recording = *state;
	size_t durable_size;
	char *path;

	recording_start(recording);
	recording_create(recording, "/a", bytes_of_text("1"));
	recording_write_out(recording);
	path = recording_file(recording, 0);
	durable_size = disk_file_size(path);
	recording_set(recording, "/a", bytes_of_text("2"));
	recording_delete(recording, "/a");
	for (size_t extra = 0; extra < 200; extra += 33) {
		recording_stop(recording);
		assert_int_equal(truncate(path, (off_t)(durable_size + extra)), 0);
		recording_start(recording);
		assert_value(recording, 1, "/a", "1");
		assert_value(recording, 2, "/a", "2");
	}
	recording_stop(recording);
	assert_int_equal(truncate(path, (off_t)durable_size - 1), 0);
	recording_start(recording);
	assert_refused(recording, 1, "/a", -ERANGE, "from zxid 0x3 ");
	free(path);
}

static void test_the_history_of_another_tree_with_the_same_zxid_is_discarded(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid = begin_with_files(recording);

	recording_stop(recording);
	assert_int_equal(
		tree_set_data(recording->stored, bytes_of_text("/a"), bytes_of_text("x"), 1, 1, 1),
		0);
	recording_start(recording);
	assert_refused(recording, zxid, "/a", -ERANGE, "did not record older changes");
}

static void test_a_file_that_cannot_be_made_costs_history_alone(void **state)
{
	struct recording *recording = *state;
	char *moved = mem_printf("%s.moved", recording->dir);
	zxid_t zxid = begin_with_files(recording);

	assert_int_equal(rename(recording->dir, moved), 0);
	fill(recording, 200);
	recording_write_out(recording);
	assert_refused(recording, zxid, "/a", -ERANGE, "history is empty");
	assert_int_equal(rename(moved, recording->dir), 0);
	restart(recording);
	zxid = recording_set(recording, "/a", bytes_of_text("again"));
	assert_value(recording, zxid - 1, "/a", "present");
	free(moved);
}

static rlim_t lowest_free_fd(void)
{
	int fd = open(".", O_RDONLY | O_CLOEXEC);

	assert_int_equal(close(fd), 0);
	return (rlim_t)fd;
}

static void test_a_lack_of_descriptors_costs_no_history(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid = begin_with_files(recording);
	struct rlimit limit;
	int error;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
	fill(recording, 300);
	recording_write_out(recording);
	undo_log_unload(recording->undo_log);
	/* This is enough for the directory and the newest file. */
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(
		setrlimit(RLIMIT_NOFILE, &(struct rlimit){lowest_free_fd() + 1, limit.rlim_max}),
		0);
	error = undo_log_load(recording->undo_log, recording->tree, &recording->why);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	assert_int_equal(error, -EMFILE);
	restart(recording);
	assert_value(recording, zxid, "/a", "old");
}

/* A second sync would succeed without writing anything. */
static void test_a_sync_that_fails_without_a_free_descriptor_is_not_repeated(void **state)
{
	struct recording *recording = *state;
	int unsyncable = open(".", O_PATH | O_CLOEXEC);
	struct undo_log_archive *archive;
	struct rlimit limit;
	uint32_t first, number;
	bool is_kept;

	begin_with_files(recording);
	archive = &recording->undo_log->archive;
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
	undo_log_lock_archive(recording->undo_log);
	first = archive->files[0].number;
	assert_true(dup2(unsyncable, archive->files[0].fd) >= 0);
	archive->files[0].is_dirty = true;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
	assert_int_equal(undo_log_archive_take_dirty(archive, &number), -1);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
	is_kept = undo_log_archive_file(archive, first);
	undo_log_unlock_archive(recording->undo_log);
	assert_int_equal(close(unsyncable), 0);
	assert_false(is_kept);
}

/* ---- limits ---- */

static uint64_t size_on_disk(const struct recording *recording)
{
	uint64_t size = 0;
	char *path;

	for (size_t i = 0; (path = recording_file(recording, i)); i++) {
		size += disk_file_size(path);
		free(path);
	}
	return size;
}

/* Files of 128 KiB take direct writes, where the file system has them. */
static void test_history_fills_its_limit_and_stays_within_it(void **state)
{
	struct recording *recording = *state;
	struct undo_log_span span;

	recording->options.size_max = 4 << 20;
	recording_start(recording);
	recording_create(recording, "/a", bytes_of_text("old"));
	for (int round = 0; round < 6; round++) {
		fill(recording, 1200);
		recording_write_out(recording);
		assert_true(size_on_disk(recording) <= recording->options.size_max);
	}
	recording_delete(recording, "/a");
	restart(recording);
	span = recording_span(recording);
	assert_true(span.size > recording->options.size_max / 10 * 9);
	assert_value(recording, span.first_zxid, "/a", "old");
	assert_refused(recording, span.first_zxid - 1, "/a", -ERANGE, "history.maxBytes");
	assert_refused(recording, span.last_zxid + 1, "/a", -ERANGE, "history reaches");
	assert_refused(recording, INT64_MAX, "/a", -ERANGE, "history reaches");
}

static void test_a_value_beyond_the_limit_ends_history_and_it_begins_again(void **state)
{
	static const char large[200000];
	struct recording *recording = *state;
	zxid_t zxid;

	recording->options.size_max = sizeof(large) / 2;
	recording_start(recording);
	recording_create(recording, "/a", bytes_of(large, sizeof(large)));
	zxid = recording_set(recording, "/a", bytes_of_text("small"));
	recording_delete(recording, "/a");
	assert_refused(recording, zxid - 1, "/a", -ERANGE, "history.maxBytes");
	assert_value(recording, zxid, "/a", "small");
}

/* The archive's lock stands for a disk that does not answer. */
static void test_writes_go_on_while_history_is_stalled_and_its_memory_is_bounded(void **state)
{
	enum { VALUE_SIZE = 1 << 20, VALUE_COUNT = 70 };
	struct recording *recording = *state;
	char *value = mem_zalloc(VALUE_SIZE);
	zxid_t zxid;

	recording_start(recording);
	recording_create(recording, "/a", bytes_of_text("old"));
	undo_log_lock_archive(recording->undo_log);
	for (int i = 0; i < VALUE_COUNT; i++)
		recording_set(recording, "/a", bytes_of(value, VALUE_SIZE));
	zxid = recording_set(recording, "/a", bytes_of_text("new"));
	recording_delete(recording, "/a");
	undo_log_unlock_archive(recording->undo_log);
	assert_refused(recording, 1, "/a", -ERANGE, "were lost");
	assert_true(recording_span(recording).size < (uint64_t)8 * VALUE_SIZE);
	assert_value(recording, zxid, "/a", "new");
	free(value);
}

static void test_old_values_leave_the_disk_of_an_idle_server(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid;

	recording->options.retain_ms = 100;
	recording_start(recording);
	recording_create(recording, "/a", bytes_of_text("expiring"));
	zxid = recording_set(recording, "/a", bytes_of_text("present"));
	recording_write_out(recording);
	AWAIT(recording_span(recording).first_zxid == zxid);
	assert_false(recording_files_contain(recording, "expiring"));
	restart(recording);
	assert_refused(recording, zxid - 1, "/a", -ERANGE, "history.retain");
	assert_value(recording, zxid, "/a", "present");
}

static void test_the_queue_fits_a_small_memory_and_a_replay_waits_for_the_disk(void **state)
{
	static const char value[1 << 20];
	struct recording *recording = *state;

	recording->options.memory_size = 16 << 20;
	recording_start(recording);
	recording_create(recording, "/a", bytes_of_text("old"));
	for (int i = 0; i < 30; i++) {
		recording_set(recording, "/a", bytes_of(value, sizeof(value)));
		assert_int_equal(recording_span(recording).first_zxid, 0);
	}
	restart(recording);
	assert_value(recording, 1, "/a", "old");
	undo_log_lock_archive(recording->undo_log);
	for (int i = 0; i < 4; i++)
		recording_set(recording, "/a", bytes_of(value, sizeof(value)));
	undo_log_unlock_archive(recording->undo_log);
	assert_refused(recording, 1, "/a", -ERANGE, "were lost because the disk was too slow");
	recording_write_out(recording);
	restart(recording);
	assert_refused(recording, 1, "/a", -ERANGE, "were lost to a slow disk, or");
}

static void test_a_record_omits_the_long_value_or_acl_that_its_change_keeps(void **state)
{
	enum { SIZE = 60000, COUNT = 1000 };
	static const char value[SIZE];
	struct recording *recording = *state;
	struct txn_record set_acl = {.type = ZK_OP_SET_ACL,
				     .set_acl = {bytes_of_text("/a"), zk_acls_open(), 1}};
	struct undo_log_znode znode;
	struct buf memory;
	zxid_t zxid;

	recording_start(recording);
	recording_create(recording, "/a", bytes_of(value, SIZE));
	for (int i = 0; i < COUNT; i++)
		recording_apply(recording, set_acl);
	set_acl.set_acl.acls = recording_long_acls('a', SIZE, &memory);
	zxid = recording_apply(recording, set_acl);
	for (int i = 0; i < COUNT; i++)
		recording_set(recording, "/a", BYTES_NULL);
	recording_delete(recording, "/a");
	assert_true(recording_span(recording).size < 2 * SIZE + 2 * COUNT * 60);
	assert_int_equal(read_at(recording, 1, "/a", &znode), 0);
	assert_true(bytes_equal(znode.data, bytes_of(value, SIZE)));
	assert_int_equal(read_at(recording, zxid, "/a", &znode), 0);
	assert_true(bytes_equal(znode.acls.encoded, buf_bytes(&memory)));
	buf_release(&memory);
}

/* ---- erasing ---- */

static void erase(struct recording *recording, const char *path, zxid_t zxid)
{
	undo_log_erase(recording->undo_log, bytes_of_text(path), zxid);
	undo_log_serve(recording->undo_log, recording->tree);
}

static void test_an_erase_removes_the_values_of_a_subtree_and_no_others(void **state)
{
	struct recording *recording = *state;
	zxid_t before, erased;

	begin_with_files(recording);
	recording_create(recording, "/s", bytes_of_text("secret-1"));
	recording_create(recording, "/s/below", bytes_of_text("secret-2"));
	before = recording_create(recording, "/sibling", bytes_of_text("public"));
	recording_delete(recording, "/s/below");
	fill(recording, 200);
	recording_write_out(recording);
	recording_delete(recording, "/sibling");
	erased = recording_set(recording, "/s", bytes_of_text("later"));
	recording_delete(recording, "/s");
	/* The second time, the replay of the log has recorded one of the values again. */
	for (int round = 0; round < 2; round++) {
		assert_value(recording, before, "/sibling", "public");
		assert_true(recording_files_contain(recording, "secret-1"));
		erase(recording, "/s", erased);
		AWAIT(!recording_files_contain(recording, "secret-"));
		assert_refused(recording, before, "/s", -EIDRM, "erased");
		assert_refused(recording, before, "/s/below", -EIDRM, "erased");
		assert_value(recording, before, "/sibling", "public");
		assert_value(recording, erased, "/s", "later");
		restart(recording);
	}
}

static void test_an_erase_removes_a_file_that_it_cannot_read(void **state)
{
	struct recording *recording = *state;

	begin_with_files(recording);
	damage(recording, 0, 300);
	erase(recording, "/a", tree_zxid(recording->tree));
	AWAIT(!recording_files_contain(recording, "/a\4old") &&
	      !recording_files_contain(recording, "/a\4new"));
	assert_int_equal(recording_span(recording).origin, UNDO_LOG_LOST);
}

/* ---- gaps and clocks ---- */

/* /a is created at zxid 1, and deleted in a gap that has not ended yet. */
static void miss_a_delete(struct recording *recording)
{
	recording_start(recording);
	recording_create(recording, "/a", bytes_of_text("secret"));
	recording_fall_behind(recording);
	recording_delete(recording, "/a");
	fill(recording, 3);
}

static void test_an_erase_in_a_gap_reaches_the_values_before_it(void **state)
{
	struct recording *recording = *state;
	struct undo_log_znode znode;

	miss_a_delete(recording);
	erase(recording, "/a", 3);
	recording_catch_up(recording);
	AWAIT(read_at(recording, 1, "/a", &znode) == -EIDRM);
	assert_false(recording_files_contain(recording, "secret"));
}

static void test_the_times_and_lost_counters_of_a_gap_are_unknown(void **state)
{
	struct recording *recording = *state;
	int32_t counter;
	zxid_t zxid;

	miss_a_delete(recording);
	AWAIT(msec_wall() > recording->time_ms + 2);
	recording_catch_up(recording);
	assert_value(recording, 1, "/a", "secret");
	assert_refused(recording, 2, "/a", -ERANGE, "a gap from 0x1 to 0x7");
	assert_int_equal(
		undo_log_find_zxid(recording->reader, recording->time_ms, &zxid, &recording->why),
		0);
	assert_int_equal(zxid, 1);
	assert_int_equal(undo_log_find_zxid(recording->reader, recording->time_ms + 1, &zxid,
					    &recording->why),
			 -ERANGE);
	assert_int_equal(undo_log_find_zxid(recording->reader, msec_wall(), &zxid, &recording->why),
			 0);
	assert_int_equal(zxid, 7);
	assert_int_equal(undo_log_read_lost_counter(recording->reader, bytes_of_text("/a"), 1,
						    &counter, &recording->why),
			 0);
	assert_int_equal(counter, -1);
}

static void test_the_old_tree_gives_way_to_a_large_snapshot(void **state)
{
	static const char value[1 << 20];
	struct recording *recording = *state;

	recording->options.memory_size = 2 * sizeof(value);
	miss_a_delete(recording);
	recording_create(recording, "/large", bytes_of(value, sizeof(value)));
	recording_catch_up(recording);
	assert_refused(recording, 1, "/a", -ERANGE, "received a snapshot");
}

static int check_age(const struct undo_log_span *span, zxid_t zxid, msec_t now_ms)
{
	struct error why;

	return undo_log_span_check_time(
		span, &(struct undo_log_time){now_ms - 600000, true, now_ms, zxid}, &why);
}

static void test_an_age_that_reaches_over_a_step_back_of_the_clock_is_refused(void **state)
{
	struct recording *recording = *state;
	zxid_t before = begin_with_files(recording), after;
	struct undo_log_span span = recording_span(recording);

	assert_int_equal(check_age(&span, before, recording->time_ms), 0);
	recording->time_ms -= 3600000;
	assert_int_equal(check_age(&span, before, recording->time_ms), -EINVAL);
	after = recording_delete(recording, "/a");
	fill(recording, 200);
	recording_write_out(recording);
	restart(recording);
	span = recording_span(recording);
	assert_int_equal(check_age(&span, after - 1, msec_wall() - 3000000), -EINVAL);
	assert_int_equal(check_age(&span, after, msec_wall() - 3000000), 0);
	/* The step was a mistake, and has been corrected. */
	assert_int_equal(check_age(&span, after, msec_wall() + 1000), -EINVAL);
}

/* ---- deltas ---- */

static void test_small_edits_take_little_space_and_read_back_whole(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid;

	recording_start(recording);
	zxid = recording_write_edits(recording);
	assert_true(recording_span(recording).size <
		    EDIT_COUNT * strlen(recording_edited_text(0)) / 5);
	/* The last deltas lead to the present value first, and then to the record of the delete. */
	for (int round = 0; round < 2; round++) {
		for (int version = 0; version <= EDIT_COUNT; version++)
			assert_value(recording, zxid + version, "/a",
				     recording_edited_text(version));
		recording_delete(recording, "/a");
		restart(recording);
	}
}

static void test_an_erase_removes_deltas_and_keeps_the_later_ones(void **state)
{
	struct recording *recording = *state;
	zxid_t zxid;

	recording_start(recording);
	zxid = recording_write_edits(recording);
	assert_value(recording, zxid + 4, "/a", recording_edited_text(4));
	assert_true(recording_files_contain(recording, "<line 4>"));
	erase(recording, "/a", zxid + 5);
	AWAIT(!recording_files_contain(recording, "<line 4>"));
	assert_refused(recording, zxid + 4, "/a", -EIDRM, "erased");
	assert_value(recording, zxid + 5, "/a", recording_edited_text(5));
}

static void test_a_delta_for_another_value_is_an_error(void **state)
{
	struct recording *recording = *state;
	struct tree_observer *observer;
	zxid_t zxid;

	recording_start(recording);
	zxid = recording_write_edits(recording);
	observer = tree_observer(recording->tree);
	tree_set_observer(recording->tree, NULL);
	assert_int_equal(tree_set_data(recording->tree, bytes_of_text("/a"),
				       bytes_of_text(recording_edited_text(EDIT_COUNT) + 100), 0, 0,
				       0),
			 ZK_OK);
	tree_set_observer(recording->tree, observer);
	assert_refused(recording, zxid + EDIT_COUNT - 1, "/a", -EIO, "damaged history");
}

/* ---- ACLs and authors ---- */

static void test_the_last_acls_are_those_of_the_same_and_the_newest_znode(void **state)
{
	struct recording *recording = *state;
	const struct bytes path = bytes_of_text("/a");
	struct undo_log_last_acls acls;
	zxid_t first, second;

	recording_start(recording);
	first = recording_create(recording, "/a", BYTES_NULL);
	recording_apply(recording, (struct txn_record){.type = ZK_OP_SET_ACL,
						       .set_acl = {path, zk_acls_read_only(), 1}});
	recording_delete(recording, "/a");
	second = recording_create(recording, "/a", BYTES_NULL);
	for (int round = 0; round < 2; round++) {
		struct undo_log_reader *reader = recording->reader;

		assert_int_equal(
			undo_log_read_last_acls(reader, path, first, &acls, &recording->why), 0);
		assert_true(bytes_equal(acls.own.encoded, zk_acls_read_only().encoded));
		assert_true(bytes_equal(acls.newest.encoded, zk_acls_open().encoded));
		assert_int_equal(
			undo_log_read_last_acls(reader, path, second, &acls, &recording->why), 0);
		assert_true(bytes_equal(acls.own.encoded, zk_acls_open().encoded));
		assert_true(bytes_equal(acls.newest.encoded, zk_acls_open().encoded));
		recording_delete(recording, "/a");
	}
}

static void test_a_znode_whose_delete_has_left_the_span_is_not_reported_missing(void **state)
{
	struct recording *recording = *state;
	struct undo_log_last_acls acls;
	zxid_t czxid;

	recording->options.size_max = 128 << 10;
	recording_start(recording);
	czxid = recording_create(recording, "/a", BYTES_NULL);
	recording_delete(recording, "/a");
	fill(recording, 300);
	assert_int_equal(undo_log_read_last_acls(recording->reader, bytes_of_text("/a"), czxid,
						 &acls, &recording->why),
			 -ERANGE);
}

static void assert_last_author(struct recording *recording, const char *author)
{
	struct undo_log_query query = {
		.path = bytes_of_text("/a"), .place = UNDO_LOG_NEWEST, .budget = INT64_MAX};
	struct undo_log_change change;

	assert_int_equal(undo_log_next_change(recording->reader, &query, &change, &recording->why),
			 UNDO_LOG_CHANGE);
	assert_true(bytes_equal_text(change.author, author));
}

static void test_an_author_is_that_of_the_transaction_pointed_to_or_unknown(void **state)
{
	struct recording *recording = *state;

	recording_start(recording);
	recording->author = "alice";
	recording->author_zxid = recording_set(recording, "/missing", BYTES_NULL);
	recording_create(recording, "/a", BYTES_NULL);
	assert_last_author(recording, "alice");
	recording_write_out(recording);
	restart(recording);
	recording->author_zxid = 1;
	recording_set(recording, "/a", BYTES_NULL);
	assert_last_author(recording, "alice");
	recording->author_zxid = 2;
	recording_set(recording, "/a", BYTES_NULL);
	assert_last_author(recording, "");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, recording_setup, recording_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_damaged_block_fails_only_the_reads_that_need_it),
		TEST(test_a_batch_asks_once_about_a_path_and_the_next_one_sees_later_writes),
		TEST(test_a_start_discards_a_file_with_a_damaged_table_and_the_older_ones),
		TEST(test_a_missing_file_ends_history_there),
		TEST(test_the_log_restores_whatever_a_crash_cut_off),
		TEST(test_the_history_of_another_tree_with_the_same_zxid_is_discarded),
		TEST(test_a_file_that_cannot_be_made_costs_history_alone),
		TEST(test_a_lack_of_descriptors_costs_no_history),
		TEST(test_a_sync_that_fails_without_a_free_descriptor_is_not_repeated),
		TEST(test_history_fills_its_limit_and_stays_within_it),
		TEST(test_a_value_beyond_the_limit_ends_history_and_it_begins_again),
		TEST(test_writes_go_on_while_history_is_stalled_and_its_memory_is_bounded),
		TEST(test_old_values_leave_the_disk_of_an_idle_server),
		TEST(test_the_queue_fits_a_small_memory_and_a_replay_waits_for_the_disk),
		TEST(test_a_record_omits_the_long_value_or_acl_that_its_change_keeps),
		TEST(test_an_erase_removes_the_values_of_a_subtree_and_no_others),
		TEST(test_an_erase_removes_a_file_that_it_cannot_read),
		TEST(test_an_erase_in_a_gap_reaches_the_values_before_it),
		TEST(test_the_times_and_lost_counters_of_a_gap_are_unknown),
		TEST(test_the_old_tree_gives_way_to_a_large_snapshot),
		TEST(test_an_age_that_reaches_over_a_step_back_of_the_clock_is_refused),
		TEST(test_small_edits_take_little_space_and_read_back_whole),
		TEST(test_an_erase_removes_deltas_and_keeps_the_later_ones),
		TEST(test_a_delta_for_another_value_is_an_error),
		TEST(test_the_last_acls_are_those_of_the_same_and_the_newest_znode),
		TEST(test_a_znode_whose_delete_has_left_the_span_is_not_reported_missing),
		TEST(test_an_author_is_that_of_the_transaction_pointed_to_or_unknown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
