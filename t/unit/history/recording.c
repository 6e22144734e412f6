#include "t/unit/history/recording.h"

#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/tree/tree_observer.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/tree-copy.h"

enum { FILE_SIZE_MAX = 4 << 20 };

static void serve(void *data)
{
	struct recording *recording = data;

	undo_log_serve(recording->undo_log, recording->tree);
}

int recording_setup(void **state)
{
	struct recording *recording = mem_zalloc(sizeof(*recording));

	log_set_level(LOG_LEVEL_ERROR);
	recording->dir = mem_strdup("test-history.XXXXXX");
	assert_non_null(mkdtemp(recording->dir));
	recording->options = (struct undo_log_options){
		.dir = recording->dir,
		.mode = 0600,
		.retain_ms = 3600000,
		.size_max = 64 << 20,
		.memory_size = 1 << 30,
		.notify = serve,
		.data = recording,
	};
	recording->stored = tree_copy(NULL, true);
	recording->session_id = 1;
	*state = recording;
	return 0;
}

static void forget_log(struct recording *recording)
{
	while (recording->log_count > 0)
		blob_unref(recording->log[--recording->log_count]);
}

int recording_teardown(void **state)
{
	struct recording *recording = *state;

	recording_stop(recording);
	(void)undo_log_remove_files(recording->dir); /* rmdir checks it. */
	assert_int_equal(rmdir(recording->dir), 0);
	forget_log(recording);
	tree_free(recording->stored);
	free(recording->log);
	free(recording->dir);
	free(recording);
	return 0;
}

static void apply_bytes(struct recording *recording, const struct blob *blob)
{
	struct txn txn;

	assert_int_equal(txn_decode(blob_bytes(blob), &txn), 0);
	apply_txn(&recording->apply, &txn);
}

static void set_tree(struct recording *recording, struct tree *tree)
{
	apply_release(&recording->apply);
	tree_free(recording->tree);
	recording->tree = tree;
	apply_init(&recording->apply, tree, NULL, NULL, NULL);
}

void recording_start(struct recording *recording)
{
	recording->undo_log = undo_log_new(&recording->options);
	recording->reader = undo_log_reader_new(recording->undo_log);
	set_tree(recording, tree_copy(recording->stored, true));
	assert_int_equal(undo_log_load(recording->undo_log, recording->tree, &recording->why), 0);
	for (size_t i = 0; i < recording->log_count; i++)
		apply_bytes(recording, recording->log[i]);
	(void)undo_log_begin(recording->undo_log, recording->tree); /* The tests check the span. */
	serve(recording);
	if (recording->time_ms <= msec_wall())
		recording->time_ms = msec_wall() + 1;
}

void recording_stop(struct recording *recording)
{
	undo_log_reader_free(recording->reader);
	undo_log_free(recording->undo_log);
	recording->reader = NULL;
	recording->undo_log = NULL;
	set_tree(recording, NULL);
}

void recording_write_out(struct recording *recording)
{
	undo_log_checkpoint(recording->undo_log, recording->tree);
	undo_log_await_checkpoint(recording->undo_log, tree_zxid(recording->tree));
	tree_free(recording->stored);
	recording->stored = tree_copy(recording->tree, true);
	forget_log(recording);
}

void recording_fall_behind(struct recording *recording)
{
	struct tree *leaders = tree_copy(recording->tree, true);

	if (tree_give_to_observer(recording->tree))
		recording->tree = NULL;
	set_tree(recording, leaders);
}

void recording_catch_up(struct recording *recording)
{
	struct tree *tree = recording->tree;

	undo_log_make_way(recording->undo_log, tree);
	undo_log_resume(recording->undo_log, tree);
	recording_write_out(recording);
	(void)undo_log_begin(recording->undo_log, tree); /* The tests check the span. */
}

zxid_t recording_apply(struct recording *recording, struct txn_record record)
{
	const zxid_t zxid = tree_zxid(recording->tree) + 1;
	const struct txn txn = {
		.header = {recording->session_id, 1, zxid, recording->time_ms, record.type},
		.record = record,
		.has_digest = true,
	};
	struct buf bytes;

	buf_init(&bytes, INT32_MAX);
	txn_encode(&bytes, &txn);
	if (recording->author)
		assert_true(txn_append_author(&bytes, bytes_of_text(recording->author), INT32_MAX));
	else if (recording->author_zxid != 0)
		txn_append_author_distance(&bytes, (uint32_t)(zxid - recording->author_zxid));
	recording->log = mem_grow(recording->log, recording->log_count, &recording->log_capacity,
				  sizeof(struct blob *));
	recording->log[recording->log_count] = blob_new(buf_bytes(&bytes));
	apply_bytes(recording, recording->log[recording->log_count++]);
	buf_release(&bytes);
	recording->author = NULL;
	return zxid;
}

zxid_t recording_create(struct recording *recording, const char *path, struct bytes data)
{
	return recording_apply(recording, (struct txn_record){
						  .type = ZK_OP_CREATE,
						  .create = {.path = bytes_of_text(path),
							     .data = data,
							     .acls = zk_acls_open(),
							     .parent_cversion = -1},
					  });
}

zxid_t recording_set(struct recording *recording, const char *path, struct bytes data)
{
	return recording_apply(recording,
			       (struct txn_record){.type = ZK_OP_SET_DATA,
						   .set_data = {bytes_of_text(path), data, 1}});
}

zxid_t recording_delete(struct recording *recording, const char *path)
{
	return recording_apply(recording, (struct txn_record){.type = ZK_OP_DELETE,
							      .delete = {bytes_of_text(path)}});
}

struct zk_acls recording_long_acls(char letter, size_t size, struct buf *memory)
{
	buf_init(memory, SIZE_MAX);
	jute_write_int(memory, ZK_PERM_ALL);
	jute_write_ustring(memory, bytes_of_text("digest"));
	jute_write_int(memory, (int32_t)size);
	memset(buf_extend(memory, size), letter, size);
	return (struct zk_acls){.count = 1, .encoded = buf_bytes(memory)};
}

struct undo_log_span recording_span(struct recording *recording)
{
	struct undo_log_span span;

	assert_int_equal(undo_log_read_span(recording->reader, &span, &recording->why), 0);
	return span;
}

char *recording_file(const struct recording *recording, size_t index)
{
	char *pattern = mem_printf("%s/history.*", recording->dir);
	char *path = NULL;
	glob_t found = {0};

	if (glob(pattern, 0, NULL, &found) == 0 && index < found.gl_pathc)
		path = mem_strdup(found.gl_pathv[index]);
	globfree(&found);
	free(pattern);
	return path;
}

bool recording_files_contain(const struct recording *recording, const char *text)
{
	bool is_found = false;
	char *path, *bytes;
	size_t size;

	for (size_t i = 0; (path = recording_file(recording, i)); i++) {
		int error = disk_read_file(path, FILE_SIZE_MAX, &bytes, &size);

		assert_true(error == 0 || error == -ENOENT);
		if (!error) {
			is_found |= memmem(bytes, size, text, strlen(text)) != NULL;
			free(bytes);
		}
		free(path);
	}
	return is_found;
}

const char *recording_edited_text(int version)
{
	static char text[EDITED_SIZE + 1];

	(void)snprintf(text, sizeof(text), "%2000s<line %d>%*s", "", version, 1000 + version % 3,
		       "");
	return text;
}

zxid_t recording_write_edits(struct recording *recording)
{
	zxid_t zxid = recording_create(recording, "/a", bytes_of_text(recording_edited_text(0)));

	for (int version = 1; version <= EDIT_COUNT; version++)
		recording_apply(recording,
				(struct txn_record){
					.type = ZK_OP_SET_DATA,
					.set_data = {bytes_of_text("/a"),
						     bytes_of_text(recording_edited_text(version)),
						     version}});
	return zxid;
}
