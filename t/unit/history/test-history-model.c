/*
 * Random transactions, restarts, snapshots and trimming. The model is a description of every znode
 * after every transaction, and a list of the changes. TEST_SEED=N runs one seed, TEST_LONG many.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/history/rollback.h"
#include "replica/history/undo_log_impl.h"
#include "src/base/mem.h"
#include "src/base/prng.h"
#include "src/zk/path.h"
#include "t/unit/history/recording.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/tree-copy.h"

static const char *const paths[] = {
	"/",
	"/zookeeper/config",
	"/a",
	"/a/x",
	"/a/y",
	"/a/x/deep",
	"/ab",
	"/ab/x",
	"/q",
	"/q/1",
	"/q/2",
	"/q/3",
	"/zookeeper/quota/q",
	"/zookeeper/quota/q/zookeeper_limits",
	"/zookeeper/quota/q/zookeeper_stats",
};

enum {
	PATH_COUNT = sizeof(paths) / sizeof(*paths),
	PERMANENT_COUNT = 2, /* The first paths are never deleted. */
	STEP_COUNT = 2500,
	SESSION_COUNT = 3,
	ACLS_COUNT = 4,
	VALUE_SIZE_MAX = 40000,
	/* Some seeds begin with these znodes, and delete them while the disk stalls. */
	BALLAST_COUNT = 100,
	BALLAST_SIZE = 100000,
};

struct moment {
	msec_t time_ms;
	bool has_change;
	bool is_missed;           /* The server did not see this transaction. */
	bool is_unknown;          /* Nor did it see the resulting tree. */
	char *znodes[PATH_COUNT]; /* NULL if it does not exist */
};

struct change {
	struct undo_log_place place;
	int32_t opcode;
	char path[48];
	session_id_t session_id;
	uint32_t new_crc;
	/* A delete of a znode that was not public has its czxid, and the CRC of its ACL. */
	zxid_t private_czxid;
	uint32_t acls_crc;
};

struct model {
	struct recording *recording;
	struct prng prng;
	struct moment moments[STEP_COUNT + 1]; /* by zxid */
	struct change *changes;
	size_t change_count;
	size_t change_capacity;
	/* It gets each operation as a transaction of its own, which shows what each one did. */
	struct tree *shadow;
	uint32_t index;
	bool is_in_multi;
	size_t gap_count;
	/* Of the newest ACL of each path, also after a delete; 0 before its first write. */
	uint32_t newest_acls_crcs[PATH_COUNT];
	zxid_t newest_czxids[PATH_COUNT];
	bool are_private[PATH_COUNT];
	struct zk_acls acls[ACLS_COUNT];
	struct buf acls_memory[2];
	size_t answered;
	size_t asked;
	uint8_t values[2 * VALUE_SIZE_MAX];
	uint8_t edited[VALUE_SIZE_MAX];
};

static uint64_t draw(struct model *model, uint64_t bound)
{
	return prng_below(&model->prng, bound);
}

static zxid_t last_zxid(const struct model *model)
{
	return tree_zxid(model->recording->tree);
}

/* ---- descriptions ---- */

static uint32_t crc_of(struct bytes data)
{
	return bytes_is_null(data) ? 1 : znode_content_crc(bytes_of_text("/"), data);
}

/* The sum of the names' checksums does not depend on their order. */
static char *describe(const struct zk_stat *stat, session_id_t owner, struct bytes data,
		      const struct zk_acls *acls, uint32_t names)
{
	return mem_printf("czxid %" PRId64 " mzxid %" PRId64 " pzxid %" PRId64 " times %" PRId64
			  " %" PRId64 " versions %d %d %d owners %" PRId64 " %" PRId64
			  " size %d children %d %x data %x acl %d %x",
			  stat->czxid, stat->mzxid, stat->pzxid, stat->ctime, stat->mtime,
			  stat->version, stat->cversion, stat->aversion, stat->ephemeral_owner,
			  owner, stat->data_length, stat->num_children, names, crc_of(data),
			  acls->count, crc_of(acls->encoded));
}

static char *describe_present(const struct tree *tree, const char *path)
{
	const struct znode *znode = tree_find(tree, bytes_of_text(path));
	struct zk_acls acls;
	struct zk_stat stat;
	uint32_t names = 0;

	if (!znode)
		return NULL;
	znode_stat(znode, true, &stat);
	acls = acl_list_acls(znode->acls);
	for (const struct znode *child = NULL; (child = znode_next_child(znode, child));)
		names += crc_of(znode_name(child));
	return describe(&stat, znode_stored_stat(znode).ephemeral_owner, znode_data(znode), &acls,
			names);
}

static void remember(struct model *model)
{
	struct moment *moment = &model->moments[last_zxid(model)];

	for (size_t i = 0; i < PATH_COUNT; i++)
		moment->znodes[i] = describe_present(model->recording->tree, paths[i]);
	moment->time_ms = model->recording->time_ms;
	moment->has_change = model->index > 0;
}

/* ---- writes ---- */

static struct bytes draw_value(struct model *model)
{
	size_t size = draw(model, draw(model, 50) == 0 ? VALUE_SIZE_MAX : 400);

	if (draw(model, 10) == 0)
		return draw(model, 2) ? BYTES_NULL : bytes_of("", 0);
	return bytes_of(model->values + draw(model, VALUE_SIZE_MAX), size);
}

/* It replaces a piece of the value by one of another size, so that history can record a delta. */
static struct bytes draw_edit(struct model *model, struct bytes old)
{
	uint8_t *value = model->edited;
	size_t at = draw(model, bytes_size(old) + 1);
	size_t tail = bytes_size(old) - at;
	size_t added = draw(model, 100);

	tail -= draw(model, tail < 80 ? tail + 1 : 80);
	if (at + added + tail > VALUE_SIZE_MAX)
		added = 0;
	memcpy(value, old.data, at);
	memcpy(value + at, model->values + draw(model, VALUE_SIZE_MAX), added);
	memcpy(value + at + added, (const uint8_t *)old.data + bytes_size(old) - tail, tail);
	return bytes_of(value, at + added + tail);
}

static struct txn_record draw_create(struct model *model, struct bytes path)
{
	static const int32_t types[] = {ZK_OP_CREATE, ZK_OP_CREATE2, ZK_OP_CREATE_CONTAINER,
					ZK_OP_CREATE_TTL};
	struct txn_record record = {.type = types[draw(model, 4)]};
	bool is_leaf = bytes_begins_with(path, bytes_of_text("/q/"));

	record.create = (struct txn_create){
		.path = path,
		.data = zk_path_is_system(path) ? bytes_of_text("count=0,bytes=0")
						: draw_value(model),
		.acls = model->acls[draw(model, ACLS_COUNT)],
		.ephemeral = is_leaf && record.type == ZK_OP_CREATE,
		.parent_cversion = -1,
		.ttl_ms = record.type == ZK_OP_CREATE_TTL ? 5000 : 0,
	};
	return record;
}

/* Now and then an operation does not fit the tree, as in a replay over a newer snapshot. */
static struct txn_record draw_operation(struct model *model, size_t at)
{
	struct bytes path = bytes_of_text(paths[at]);
	const struct znode *znode = tree_find(model->shadow, path);
	uint64_t choice = draw(model, 10);
	int32_t version = (int32_t)draw(model, 1000);

	if (at > 0 && (draw(model, 20) == 0 ? znode != NULL : !znode))
		return draw_create(model, path);
	if (znode && znode->data_size > 200 && draw(model, 4) > 0)
		return (struct txn_record){.type = ZK_OP_SET_DATA,
					   .set_data = {path, draw_edit(model, znode_data(znode)),
							znode_stored_stat(znode).version + 1}};
	if (choice < 3 && at >= PERMANENT_COUNT && (!znode || znode_child_count(znode) == 0))
		return (struct txn_record){.type = ZK_OP_DELETE, .delete = {path}};
	if (choice < 5 && !model->is_in_multi)
		return (struct txn_record){
			.type = ZK_OP_SET_ACL,
			.set_acl = {path, model->acls[draw(model, ACLS_COUNT)], version}};
	return (struct txn_record){
		.type = ZK_OP_SET_DATA,
		.set_data = {path,
			     zk_path_is_system(path) ? bytes_of_text("count=9,bytes=9")
						     : draw_value(model),
			     version},
	};
}

static uint32_t shadow_crc(const struct model *model, size_t at)
{
	const struct znode *znode = tree_find(model->shadow, bytes_of_text(paths[at]));

	return crc_of(znode ? znode_data(znode) : BYTES_NULL);
}

static void expect_change(struct model *model, int32_t opcode, const char *path, uint32_t new_crc)
{
	model->changes = mem_grow(model->changes, model->change_count, &model->change_capacity,
				  sizeof(*model->changes));
	model->changes[model->change_count++] = (struct change){
		.place = {last_zxid(model) + 1, model->index++},
		.opcode = opcode,
		.session_id = model->recording->session_id,
		.new_crc = new_crc,
	};
	(void)snprintf(model->changes[model->change_count - 1].path, sizeof(model->changes->path),
		       "%s", path);
}

static void note_delete(struct model *model, size_t at)
{
	struct change *change = &model->changes[model->change_count - 1];

	change->private_czxid = model->are_private[at] ? model->newest_czxids[at] : 0;
	change->acls_crc = model->newest_acls_crcs[at];
}

static bool apply_to_shadow(struct model *model, struct txn_record record)
{
	const struct txn txn = {
		.header = {.session_id = model->recording->session_id,
			   .zxid = tree_zxid(model->shadow) + 1,
			   .type = record.type},
		.record = record,
	};
	struct apply apply;
	bool is_done;

	apply_init(&apply, model->shadow, NULL, NULL, NULL);
	apply_txn(&apply, &txn);
	is_done = !apply_find_failure(&apply);
	apply_release(&apply);
	return is_done;
}

static struct txn_record next_operation(struct model *model)
{
	size_t at = draw(model, PATH_COUNT);
	struct txn_record record = draw_operation(model, at);
	uint32_t old_crc = shadow_crc(model, at);
	bool is_create = record.type != ZK_OP_DELETE && record.type != ZK_OP_SET_DATA &&
			 record.type != ZK_OP_SET_ACL;
	const struct znode *znode;
	bool is_done;

	is_done = apply_to_shadow(model, record);
	if (is_done)
		expect_change(model, is_create ? ZK_OP_CREATE : record.type, paths[at],
			      is_create                       ? crc_of(record.create.data)
			      : record.type == ZK_OP_SET_DATA ? crc_of(record.set_data.data)
							      : old_crc);
	if (is_done && is_create)
		model->newest_czxids[at] = last_zxid(model) + 1;
	if ((znode = tree_find(model->shadow, bytes_of_text(paths[at])))) {
		const struct zk_acls acls = acl_list_acls(znode->acls);

		model->newest_acls_crcs[at] = crc_of(acls.encoded);
		model->are_private[at] = !zk_acls_are_public(&acls);
	} else if (is_done) {
		note_delete(model, at);
	}
	return record;
}

static size_t find_path(struct bytes path)
{
	size_t at = 0;

	while (!bytes_equal_text(path, paths[at]))
		at++;
	return at;
}

static void close_session(struct model *model)
{
	const struct tree_session *session =
		tree_find_session(model->shadow, model->recording->session_id);
	struct txn_record record = {.type = ZK_OP_CLOSE_SESSION, .close_session.has_paths = true};
	struct buf names;

	buf_init(&names, SIZE_MAX);
	buf_append(&names, "", 1);
	buf_reset(&names);
	for (const struct map_entry *at = session ? map_first(&session->ephemerals) : NULL; at;
	     at = map_next(&session->ephemerals, at)) {
		size_t path = find_path(map_entry_key(at));

		jute_write_ustring(&names, map_entry_key(at));
		record.close_session.paths.count++;
		expect_change(model, ZK_OP_DELETE, paths[path], 0);
		note_delete(model, path);
	}
	record.close_session.paths.encoded = buf_bytes(&names);
	assert_true(apply_to_shadow(model, record));
	recording_apply(model->recording, record);
	buf_release(&names);
}

static void write_multi(struct model *model)
{
	struct txn_record multi = {.type = ZK_OP_MULTI};
	struct buf parts;

	buf_init(&parts, SIZE_MAX);
	multi.multi.count = 1 + (int32_t)draw(model, draw(model, 20) == 0 ? 300 : 6);
	for (int32_t i = 0; i < multi.multi.count; i++) {
		const struct txn_record part = next_operation(model);

		txn_multi_append(&parts, &part);
	}
	multi.multi.encoded = buf_bytes(&parts);
	recording_apply(model->recording, multi);
	buf_release(&parts);
}

static void write_once(struct model *model)
{
	uint64_t choice = draw(model, 20);

	model->index = 0;
	model->recording->session_id = 1 + (session_id_t)draw(model, SESSION_COUNT);
	model->recording->time_ms += (msec_t)draw(model, 3);
	model->is_in_multi = choice > 0 && choice < 4;
	if (choice == 0)
		close_session(model);
	else if (model->is_in_multi)
		write_multi(model);
	else
		recording_apply(model->recording, next_operation(model));
	remember(model);
}

/* ---- checks ---- */

static uint32_t repaired_acls_crc(const struct model *model, size_t at, zxid_t czxid)
{
	for (size_t i = 0; i < model->change_count; i++)
		if (model->changes[i].private_czxid > czxid &&
		    strcmp(model->changes[i].path, paths[at]) == 0)
			return model->changes[i].acls_crc;
	return model->newest_acls_crcs[at];
}

static void check_znode(struct model *model, zxid_t zxid, size_t at,
			const struct undo_log_span *span)
{
	struct recording *recording = model->recording;
	struct bytes path = bytes_of_text(paths[at]), name;
	const char *expected = model->moments[zxid].znodes[at];
	struct undo_log_znode znode;
	struct jute_strings names;
	struct undo_log_last_acls last;
	uint32_t sum = 0;
	char *found;
	int error = undo_log_read_znode(recording->reader, zxid, path, &znode, &recording->why);

	model->asked++;
	if (zxid < span->first_zxid || model->moments[zxid].is_unknown) {
		assert_int_equal(error, -ERANGE);
		assert_non_null(strstr(recording->why.text, "history reaches from zxid"));
		return;
	}
	model->answered++;
	assert_int_equal(error, expected ? 0 : -ENOENT);
	assert_int_equal(
		undo_log_read_children(recording->reader, zxid, path, &names, &recording->why),
		error);
	if (!expected)
		return;
	assert_int_equal(names.count, znode.stat.num_children);
	for (size_t i = 0; jute_strings_next(&names, &i, &name);)
		sum += crc_of(name);
	found = describe(&znode.stat, znode.ephemeral_owner, znode.data, &znode.acls, sum);
	assert_string_equal(found, expected);
	free(found);
	assert_in_range(undo_log_read_last_acls(recording->reader, path, znode.stat.czxid, &last,
						&recording->why),
			0, model->gap_count > 0 ? UNDO_LOG_DELETED_IN_GAP : 0);
	/* A gap can hide the newest znode only if that is gone. */
	if (model->newest_acls_crcs[at] != 0 &&
	    (model->gap_count == 0 || tree_find(recording->tree, path)))
		assert_int_equal(crc_of(last.newest.encoded), model->newest_acls_crcs[at]);
	if (model->newest_acls_crcs[at] != 0 && model->gap_count == 0)
		assert_int_equal(crc_of(last.repaired.encoded),
				 repaired_acls_crc(model, at, znode.stat.czxid));
}

static void check_change(struct model *model, const struct undo_log_change *found,
			 const struct change *expected)
{
	struct recording *recording = model->recording;
	struct zk_acls acls;
	struct bytes data;

	assert_int_equal(found->place.zxid, expected->place.zxid);
	assert_int_equal(found->place.index, expected->place.index);
	assert_int_equal(found->opcode, expected->opcode);
	assert_true(bytes_equal_text(found->path, expected->path));
	assert_int_equal(found->session_id, expected->session_id);
	assert_int_equal(found->time_ms, model->moments[found->place.zxid].time_ms);
	if (found->opcode == ZK_OP_DELETE)
		return;
	assert_int_equal(
		undo_log_read_result(recording->reader, found, &data, &acls, &recording->why), 0);
	assert_int_equal(crc_of(data), expected->new_crc);
	assert_int_equal(found->size, bytes_size(data));
	assert_true(found->opcode == ZK_OP_SET_ACL ||
		    bytes_equal(found->acls.encoded, acls.encoded));
}

static bool is_listed(const struct change *change, const struct undo_log_query *query, zxid_t low,
		      zxid_t high)
{
	struct bytes path = bytes_of_text(change->path);

	return change->place.zxid >= low && change->place.zxid <= high &&
	       (query->is_recursive ? zk_path_is_within(path, query->path)
				    : bytes_equal(path, query->path));
}

/* With small budgets, and sometimes with a reader that has not seen the earlier calls. */
static int next_change(struct model *model, struct undo_log_query *query,
		       struct undo_log_change *ret_change)
{
	struct recording *recording = model->recording;
	int result;

	do {
		query->budget = 1 + (int64_t)draw(model, 50000);
		if (draw(model, 20) == 0) {
			undo_log_reader_free(recording->reader);
			recording->reader = undo_log_reader_new(recording->undo_log);
		}
		result =
			undo_log_next_change(recording->reader, query, ret_change, &recording->why);
	} while (result == UNDO_LOG_PAUSED);
	return result;
}

static void check_changes(struct model *model, const struct undo_log_span *span)
{
	enum { CHECKED_MAX = 40 };
	zxid_t from = span->first_zxid + 1 +
		      (zxid_t)draw(model, (uint64_t)(span->last_zxid - span->first_zxid) + 1);
	struct undo_log_query query = {
		.path = bytes_of_text(paths[draw(model, PATH_COUNT)]),
		.is_recursive = draw(model, 2),
		.is_forward = draw(model, 2),
		.place = {.zxid = from},
	};
	struct undo_log_change found;
	zxid_t low = from, high = from - 1;
	size_t count = 0;

	while (query.is_forward && high < span->last_zxid && !model->moments[high + 1].is_missed)
		high++;
	while (!query.is_forward && low - 1 > span->first_zxid &&
	       !model->moments[low - 1].is_missed)
		low--;
	for (size_t i = 0; i < model->change_count; i++) {
		const struct change *change =
			&model->changes[query.is_forward ? i : model->change_count - 1 - i];

		if (!is_listed(change, &query, low, high))
			continue;
		assert_int_equal(next_change(model, &query, &found), UNDO_LOG_CHANGE);
		check_change(model, &found, change);
		if (++count == CHECKED_MAX)
			return;
	}
	assert_int_equal(next_change(model, &query, &found),
			 query.is_forward && high < span->last_zxid ? -ERANGE : UNDO_LOG_END);
}

/* The zxid that a time gives has every change up to that time, and no later one. */
static void check_time(struct model *model, zxid_t zxid, const struct undo_log_span *span)
{
	struct recording *recording = model->recording;
	msec_t time_ms = model->moments[zxid].time_ms;
	zxid_t found;
	int error = undo_log_find_zxid(recording->reader, time_ms, &found, &recording->why);

	/* The model's clock is not the server's, which dates the end of a gap. */
	if (model->gap_count > 0) {
		assert_true(error == -ERANGE || (!error && !model->moments[found].is_unknown));
		return;
	}
	assert_int_equal(error, time_ms < span->first_ms ? -ERANGE : 0);
	if (error)
		return;
	assert_true(found == span->first_zxid || model->moments[found].time_ms <= time_ms);
	for (zxid_t at = found + 1; at <= last_zxid(model); at++)
		assert_true(!model->moments[at].has_change || model->moments[at].time_ms > time_ms);
}

static void check_rollback(struct model *model, zxid_t zxid, const struct undo_log_span *span)
{
	struct recording *recording = model->recording;
	struct tree *tree = tree_copy(recording->tree, true);
	struct undo_log_rollback *rollback =
		undo_log_rollback_open(recording->dir, tree_zxid(tree), tree_digest(tree));
	bool is_known = zxid >= span->first_zxid && !model->moments[zxid].is_unknown;

	assert_non_null(rollback);
	assert_int_equal(undo_log_rollback_run(rollback, tree, zxid, NULL, NULL, &recording->why),
			 is_known ? 0 : -ERANGE);
	/* The last path has the statistics of a quota, which a rollback counts again. */
	for (size_t i = 0; is_known && i < PATH_COUNT - 1; i++) {
		const char *expected = model->moments[zxid].znodes[i];
		char *found = describe_present(tree, paths[i]);

		assert_string_equal(found ? found : "", expected ? expected : "");
		free(found);
	}
	undo_log_rollback_close(rollback);
	tree_free(tree);
}

static void check(struct model *model)
{
	const struct undo_log_span span = recording_span(model->recording);
	uint64_t age_max = draw(model, 2) ? (uint64_t)last_zxid(model) : 100;
	zxid_t zxid = last_zxid(model) - (zxid_t)draw(model, age_max + 1);

	assert_int_equal(span.last_zxid, last_zxid(model));
	assert_true(span.size <= model->recording->options.size_max);
	/* History begins at the start, unless that much does not fit. */
	if (span.origin == UNDO_LOG_FULL)
		assert_true(span.size > model->recording->options.size_max / 4);
	else if (model->gap_count <= UNDO_LOG_GAP_COUNT_MAX)
		assert_int_equal(span.first_zxid, 0);
	zxid = zxid < 0 ? 0 : zxid;
	if (zxid % 2)
		undo_log_begin_batch(model->recording->reader);
	for (size_t i = 0; i < PATH_COUNT; i++)
		check_znode(model, zxid, i, &span);
	check_changes(model, &span);
	check_time(model, zxid, &span);
	undo_log_end_batch(model->recording->reader);
	if (model->recording->log_count == 0)
		check_rollback(model, zxid, &span);
}

/* ---- the run ---- */

/* The server misses some transactions, or none, and gets the tree from its leader. */
static void take_snapshot(struct model *model, uint64_t missed_count)
{
	recording_fall_behind(model->recording);
	model->gap_count += missed_count > 0;
	while (missed_count-- > 0 && last_zxid(model) < STEP_COUNT) {
		write_once(model);
		model->moments[last_zxid(model)].is_missed = true;
		model->moments[last_zxid(model)].is_unknown = true;
	}
	model->moments[last_zxid(model)].is_unknown = false;
	recording_catch_up(model->recording);
}

/* The disk stalls, and the tree loses more than the queue's limit amid other writes. */
static void delete_much(struct model *model)
{
	struct recording *recording = model->recording;

	(void)recording_span(recording); /* The call empties the queue. */
	undo_log_lock_archive(recording->undo_log);
	for (int i = 0; i < BALLAST_COUNT; i++) {
		char *path = mem_printf("/zookeeper/%d", i);

		undo_log_make_way(recording->undo_log, recording->tree);
		model->index = 0;
		expect_change(model, ZK_OP_DELETE, path, 0);
		recording_delete(recording, path);
		remember(model);
		free(path);
		for (uint64_t count = draw(model, 8); count > 0; count--)
			write_once(model);
	}
	undo_log_unlock_archive(recording->undo_log);
}

static void add_ballast(struct model *model)
{
	static const char value[BALLAST_SIZE];

	model->recording->options.size_max = 64 << 20;
	model->recording->options.memory_size = (uint64_t)5 * BALLAST_COUNT * BALLAST_SIZE;
	for (int i = 0; i < BALLAST_COUNT; i++) {
		char *path = mem_printf("/zookeeper/%d", i);
		const struct tree_create create = {.path = bytes_of_text(path),
						   .data = bytes_of(value, sizeof(value)),
						   .acls = zk_acls_open(),
						   .parent_cversion = -1};

		assert_int_equal(tree_create(model->recording->stored, &create), ZK_OK);
		free(path);
	}
}

static void step(struct model *model)
{
	uint64_t choice = draw(model, 3000);

	if (choice < 9) {
		take_snapshot(model, choice < 3 ? choice : draw(model, 60));
	} else if (choice < 20) {
		recording_stop(model->recording);
		recording_start(model->recording);
	} else if (choice < 60) {
		recording_write_out(model->recording);
		if (choice < 30)
			check(model);
	} else if (choice < 150) {
		check(model);
	} else {
		write_once(model);
	}
}

static void run(uint64_t seed, size_t *answered, size_t *asked)
{
	struct model *model = mem_zalloc(sizeof(*model));
	bool has_ballast = seed % 5 == 0;
	void *state;

	print_message("seed %" PRIu64 "\n", seed);
	assert_int_equal(recording_setup(&state), 0);
	model->recording = state;
	model->recording->options.size_max = seed % 2 ? 1 << 20 : 8 << 20;
	model->shadow = tree_new(true);
	model->acls[0] = zk_acls_open();
	model->acls[1] = zk_acls_read_only();
	model->acls[2] = recording_long_acls('a', 300, &model->acls_memory[0]);
	model->acls[3] = recording_long_acls('b', 300, &model->acls_memory[1]);
	prng_init(&model->prng, seed);
	for (size_t i = 0; i < sizeof(model->values); i++)
		model->values[i] = (uint8_t)prng_next(&model->prng);
	if (has_ballast)
		add_ballast(model);
	recording_start(model->recording);
	remember(model);
	while (last_zxid(model) < STEP_COUNT / 4)
		step(model);
	if (has_ballast)
		delete_much(model);
	while (last_zxid(model) < STEP_COUNT)
		step(model);
	*answered += model->answered;
	*asked += model->asked;
	for (size_t i = 0; i <= STEP_COUNT; i++)
		for (size_t at = 0; at < PATH_COUNT; at++)
			free(model->moments[i].znodes[at]);
	assert_int_equal(recording_teardown(&state), 0);
	tree_free(model->shadow);
	buf_release(&model->acls_memory[0]);
	buf_release(&model->acls_memory[1]);
	free(model->changes);
	free(model);
}

static void test_the_past_equals_the_model(void **state)
{
	const char *seed = getenv("TEST_SEED");
	uint64_t first = seed ? strtoull(seed, NULL, 10) : 1;
	uint64_t count = seed ? 1 : getenv("TEST_LONG") ? 375 : 5;
	size_t answered = 0, asked = 0;

	for (uint64_t i = 0; i < count; i++)
		run(first + i, &answered, &asked);
	print_message("%zu of %zu questions were within the span\n", answered, asked);
	assert_true(answered > asked / 2);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_past_equals_the_model),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
