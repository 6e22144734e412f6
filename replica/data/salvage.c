#include "replica/data/salvage.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "replica/data/backup_tree.h"
#include "replica/store/data_dir.h"
#include "replica/store/path_set.h"
#include "replica/store/store_position.h"
#include "replica/store/store_quarantine.h"
#include "replica/store/store_salvage_log.h"
#include "replica/store/store_salvage_tree.h"
#include "replica/store/store_tree_schema.h"
#include "replica/tree/replay.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/path.h"

/* No password has this hash. */
#define LOCKED_ACL "digest:salvage:locked:a"

enum { LOCKED_ACL_SIZE_MAX = 128, SEQUENCE_SIZE = 10 };

/* The files hold several versions of the tree. */
struct candidate {
	struct store_salvaged_tree rows;
	bool may_be_outdated;
	zxid_t reach; /* The log brings it up to this zxid. */
};

struct salvage {
	FILE *report;
	struct store_dir dir;
	bool has_state;
	bool has_doubt; /* A start has dropped a torn commit. */
	struct store_state_row state;
	struct store_carving carving;
	struct store_salvaged_log log;
	struct candidate best;

	struct tree *tree;
	struct zk_acls locked;
	struct path_set stand_ins;
	struct path_set outdated;
};

/* ---- the source ---- */

static int read_state(struct salvage *salvage, struct error *ret_error)
{
	salvage->state = (struct store_state_row){
		.generation = store_dir_lowest_generation(&salvage->dir),
		.truncate_zxid = STORE_TRUNCATE_NONE,
	};
	return store_state_salvage(&salvage->dir, &salvage->state, &salvage->has_state, ret_error);
}

static void enter_quarantine(char **folder)
{
	char *kept = mem_printf("%s/" STORE_QUARANTINE_FOLDER, *folder);

	free(*folder);
	*folder = kept;
}

static bool has_log(const struct salvage *salvage)
{
	zxid_t *first_zxids = NULL;
	struct error why;
	size_t count = 0;
	int error = store_dir_list_remains(&salvage->dir, salvage->state.generation, &first_zxids,
					   &count, &why);

	free(first_zxids);
	return count > 0 || (error && error != -ENOENT);
}

static int find_source(struct salvage *salvage, struct error *ret_error)
{
	struct store_dir *dir = &salvage->dir;
	int error = read_state(salvage, ret_error);

	salvage->has_doubt = store_position_has_doubt(dir);
	if (!error && salvage->state.standing == ZAB_DAMAGED) {
		if (store_dir_lowest_generation(dir) == salvage->state.generation - 1)
			return error_set(ret_error, -EBUSY,
					 "the server has not moved all its damaged files yet: "
					 "start it once");
		enter_quarantine(&dir->data);
		enter_quarantine(&dir->log);
		error = read_state(salvage, ret_error);
	}
	if (error)
		return error;
	if (data_dir_is_locked(dir->data))
		return error_set(ret_error, -EBUSY,
				 "a server is using %s: try --backup, or " STORE_DAMAGE_ADVICE,
				 dir->data);
	if (salvage->state.generation == 0 || !disk_exists(dir->data))
		return error_set(ret_error, -ENOENT, "%s has no data: check dataDir", dir->data);
	salvage->state.logged_zxid = store_position_find(dir, &salvage->state);
	if (salvage->has_doubt)
		salvage->state.log_ends = 0;
	/* A start moves the log to a new dataLogDir only after it has opened the tree. */
	if (!has_log(salvage)) {
		free(dir->log);
		dir->log = mem_strdup(dir->data);
	}
	return 0;
}

/* ---- the best version of the tree ---- */

static bool is_complete(const struct store_salvaged_tree *rows)
{
	return rows->is_accounted && (int64_t)rows->intact_count == rows->head.row_count;
}

static bool is_better(const struct candidate *a, const struct candidate *b)
{
	if (a->reach != b->reach)
		return a->reach > b->reach;
	if (is_complete(&a->rows) || is_complete(&b->rows))
		return !is_complete(&b->rows);
	return a->rows.is_accounted && !b->rows.is_accounted;
}

static void consider(struct salvage *salvage, size_t frame_count)
{
	struct candidate candidate;

	store_salvage_tree(&candidate.rows, &salvage->carving, frame_count);
	/* Where a frame is lost, an earlier version of its page shows. */
	candidate.may_be_outdated = frame_count > salvage->carving.intact_count &&
				    salvage->carving.has_lost_frame && !candidate.rows.is_accounted;
	/* The newest tree had reached the beginning of the log, whatever its rows say. */
	if (!candidate.rows.has_head && frame_count == salvage->carving.committed_count &&
	    salvage->log.count > 0 && candidate.rows.head.zxid > 0)
		candidate.rows.head.zxid =
			number_max(candidate.rows.head.zxid, salvage->log.txns[0].previous_zxid);
	candidate.reach = candidate.rows.head.zxid;
	if (!candidate.may_be_outdated)
		candidate.reach = store_salvaged_log_reach(&salvage->log, candidate.reach);
	if (candidate.rows.znode_count == 0 || !is_better(&candidate, &salvage->best)) {
		store_salvaged_tree_release(&candidate.rows);
		return;
	}
	store_salvaged_tree_release(&salvage->best.rows);
	salvage->best = candidate;
}

static int read_source(struct salvage *salvage, struct error *ret_error)
{
	const struct store_carving *carving = &salvage->carving;
	char *path = store_dir_tree(&salvage->dir, salvage->state.generation);
	int error = store_carve_read(&salvage->carving, path, STORE_TREE_PAGE_SIZE, ret_error);

	free(path);
	if (!error)
		error = store_salvage_log(&salvage->log, &salvage->dir, &salvage->state, ret_error);
	if (error)
		return error;
	/* The first generation begins with an empty tree, and a young log continues from it. */
	salvage->best = (struct candidate){.reach = -1};
	if (salvage->state.generation == 1 && store_salvaged_log_reach(&salvage->log, 0) > 0)
		salvage->best =
			(struct candidate){.rows.is_accounted = true,
					   .reach = store_salvaged_log_reach(&salvage->log, 0)};
	consider(salvage, carving->intact_count);
	if (carving->committed_count > carving->intact_count)
		consider(salvage, carving->committed_count);
	if (carving->intact_count > 0)
		consider(salvage, 0);
	if (salvage->best.reach >= 0)
		return 0;
	return error_set(
		ret_error, -EBADMSG,
		"%s has no readable znode, or has the format of zkfs 0.1.0: restore a backup",
		salvage->dir.data);
}

/* ---- building the tree ---- */

static void name(const struct salvage *salvage, const char *fate, struct bytes path)
{
	if (zk_path_is_valid(path))
		fprintf(salvage->report, "%s: %.*s\n", fate, path.size, (const char *)path.data);
}

static void note_stand_in(struct salvage *salvage, struct bytes path)
{
	path_set_add(&salvage->stand_ins, path);
	name(salvage, "lost, now empty and locked", path);
}

static int32_t cversion_of_parent(const struct tree *tree, struct bytes path)
{
	const struct znode *parent = tree_find(tree, zk_path_parent(path));

	return parent ? znode_stored_stat(parent).cversion : 0;
}

/* A stand-in must not give a sequential child the number of an existing one. */
static void count_child(struct salvage *salvage, struct bytes path, zxid_t czxid)
{
	int64_t number = 0;

	if (path.size < 2 || !path_set_has(&salvage->stand_ins, zk_path_parent(path)))
		return;
	for (int32_t i = path.size - SEQUENCE_SIZE; i > 0 && i < path.size && number >= 0; i++) {
		char digit = ((const char *)path.data)[i];

		number = digit >= '0' && digit <= '9' ? 10 * number + (digit - '0') : -1;
	}
	number = number_max(number < INT32_MAX ? number : 0,
			    cversion_of_parent(salvage->tree, path));
	tree_raise_parent(salvage->tree, path, (int32_t)number_min(number + 1, INT32_MAX), czxid);
}

static void make_parents(struct salvage *salvage, struct bytes path, zxid_t zxid)
{
	for (size_t size = 2; size < bytes_size(path); size++) {
		struct tree_create create = {.path = bytes_of(path.data, size),
					     .data = bytes_of("", 0),
					     .acls = salvage->locked,
					     .zxid = zxid};

		if (((const char *)path.data)[size] != '/' || tree_find(salvage->tree, create.path))
			continue;
		create.parent_cversion = cversion_of_parent(salvage->tree, create.path);
		if (tree_create(salvage->tree, &create) != ZK_OK)
			return;
		note_stand_in(salvage, create.path);
		count_child(salvage, create.path, zxid);
	}
}

static bool has_row(const struct store_salvaged_tree *rows, struct bytes path)
{
	for (size_t i = 0; i < rows->znode_count; i++)
		if (bytes_equal(rows->znodes[i].row.path, path))
			return rows->znodes[i].is_intact;
	return false;
}

/* A new tree has these znodes, and they are open to everybody. */
static void lock_lost_system_znodes(struct salvage *salvage)
{
	static const char *const paths[] = {"/", "/zookeeper", TREE_CONFIG_PATH, TREE_QUOTA_PATH};

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		struct bytes path = bytes_of_text(paths[i]);

		if (!has_row(&salvage->best.rows, path) &&
		    tree_set_acls(salvage->tree, path, &salvage->locked, 0) == ZK_OK)
			note_stand_in(salvage, path);
	}
}

static bool is_absolute(struct bytes path)
{
	return bytes_begins_with(path, bytes_of_text("/"));
}

static void load_rows(struct salvage *salvage)
{
	struct store_salvaged_tree *rows = &salvage->best.rows;

	if (!is_complete(rows))
		lock_lost_system_znodes(salvage);
	/* A session that is refused is a duplicate. */
	for (size_t i = 0; i < rows->session_count; i++)
		(void)tree_load_session(salvage->tree, rows->sessions[i].id,
					rows->sessions[i].timeout_ms);
	for (size_t i = 0; i < rows->znode_count; i++) {
		const struct tree_row *row = &rows->znodes[i].row;

		if (!rows->znodes[i].is_intact)
			continue;
		if (is_absolute(row->path))
			make_parents(salvage, row->path, row->stat.czxid);
		if (tree_load_row(salvage->tree, row) == 0)
			count_child(salvage, row->path, row->stat.czxid);
		else
			rows->intact_count--;
	}
	for (size_t i = 0; i < rows->znode_count; i++)
		if (is_absolute(rows->znodes[i].row.path) &&
		    !tree_find(salvage->tree, rows->znodes[i].row.path))
			name(salvage, "lost", rows->znodes[i].row.path);
	tree_set_zxid(salvage->tree, rows->head.zxid);
	tree_recount_quotas(salvage->tree);
}

/* ---- the log ---- */

static bool is_create(const struct txn_record *record)
{
	return record->type == ZK_OP_CREATE || record->type == ZK_OP_CREATE2 ||
	       record->type == ZK_OP_CREATE_CONTAINER || record->type == ZK_OP_CREATE_TTL;
}

static struct bytes path_of(const struct txn_record *record)
{
	if (is_create(record))
		return record->create.path;
	if (record->type == ZK_OP_DELETE || record->type == ZK_OP_DELETE_CONTAINER)
		return record->delete.path;
	if (record->type == ZK_OP_SET_DATA)
		return record->set_data.path;
	return record->type == ZK_OP_SET_ACL ? record->set_acl.path : BYTES_NULL;
}

/* A multi that has failed changes nothing. */
static bool next_change(const struct txn *txn, size_t *at, struct txn_record *ret_record)
{
	*ret_record = txn->record;
	if (txn->record.type != ZK_OP_MULTI)
		return (*at)++ == 0;
	for (size_t i = 0; *at == 0 && txn_multi_next(&txn->record.multi, &i, ret_record);)
		if (ret_record->type == ZK_OP_ERROR)
			return false;
	return txn_multi_next(&txn->record.multi, at, ret_record);
}

/* A transaction may need a lost znode, or reveal one. */
static void prepare_for(struct salvage *salvage, const struct txn *txn)
{
	struct txn_record record;
	struct path_set created;

	path_set_init(&created);
	for (size_t at = 0; next_change(txn, &at, &record);) {
		struct bytes path = path_of(&record);

		if (path.size < 2 || !is_absolute(path))
			continue;
		if (is_create(&record) && !path_set_has(&created, zk_path_parent(path)))
			make_parents(salvage, path, txn->header.zxid);
		if (is_create(&record))
			path_set_add(&created, path);
		else if (record.type == ZK_OP_SET_DATA && !path_set_has(&created, path) &&
			 !tree_find(salvage->tree, path))
			name(salvage, "change lost", path);
	}
	path_set_release(&created);
}

/* Return whether the znode lacks the change of that zxid. */
static bool is_outdated(const struct znode *znode, const struct txn_record *record, zxid_t zxid)
{
	const struct znode_stat stat = znode_stored_stat(znode);

	if (record->type == ZK_OP_SET_ACL)
		return stat.czxid <= zxid && stat.aversion < record->set_acl.version;
	return (record->type == ZK_OP_SET_DATA ? stat.mzxid : stat.czxid) < zxid;
}

static const struct znode *find(const struct salvage *salvage, struct bytes path)
{
	return is_absolute(path) ? tree_find(salvage->tree, path) : NULL;
}

/* The tree should contain this transaction. A later ACL may not be meant for an earlier value. */
static void find_outdated(struct salvage *salvage, const struct txn *txn)
{
	struct txn_record record;

	for (size_t at = 0; next_change(txn, &at, &record);) {
		const struct znode *znode = find(salvage, path_of(&record));

		if (znode && is_outdated(znode, &record, txn->header.zxid))
			path_set_add(&salvage->outdated, path_of(&record));
	}
}

static void leave_out(struct salvage *salvage, const struct txn *txn)
{
	struct txn_record record;

	for (size_t at = 0; next_change(txn, &at, &record);) {
		if (record.type != ZK_OP_SET_DATA && find(salvage, path_of(&record)))
			path_set_add(&salvage->outdated, path_of(&record));
		else
			name(salvage, "change lost", path_of(&record));
	}
}

static void lock_outdated(struct salvage *salvage)
{
	const struct znode *znode = NULL;
	struct buf text;

	buf_init(&text, INT32_MAX);
	while (salvage->outdated.count > 0 && (znode = tree_walk_next(salvage->tree, znode))) {
		struct bytes path = znode_path(znode, &text);

		if (path_set_has(&salvage->outdated, path) &&
		    tree_set_acls(salvage->tree, path, &salvage->locked,
				  znode_stored_stat(znode).aversion) == ZK_OK)
			name(salvage, "change lost, now locked", path);
	}
	buf_release(&text);
}

static void apply_log(struct salvage *salvage)
{
	struct replay replay;
	struct txn txn;

	replay_init(&replay, salvage->tree);
	for (size_t i = 0; i < salvage->log.count; i++) {
		const struct store_salvaged_txn *found = &salvage->log.txns[i];
		bool follows = found->previous_zxid == tree_zxid(salvage->tree) &&
			       found->zxid <= salvage->best.reach;

		if (txn_decode(blob_bytes(found->txn), &txn) < 0)
			continue;
		if (found->zxid <= tree_zxid(salvage->tree)) {
			if (!salvage->best.rows.is_accounted)
				find_outdated(salvage, &txn);
			continue;
		}
		if (follows && !is_complete(&salvage->best.rows))
			prepare_for(salvage, &txn);
		if (!follows || replay_txn(&replay, found->zxid, blob_bytes(found->txn)) < 0)
			leave_out(salvage, &txn);
	}
	replay_release(&replay);
}

/* ---- the result ---- */

static zxid_t last_known_zxid(const struct salvage *salvage)
{
	return number_max(salvage->state.logged_zxid, store_salvaged_log_last(&salvage->log));
}

static void summarize(const struct salvage *salvage)
{
	const struct store_salvaged_tree *rows = &salvage->best.rows;
	zxid_t zxid = tree_zxid(salvage->tree);
	FILE *report = salvage->report;

	if (rows->head.row_count > (int64_t)rows->intact_count)
		fprintf(report,
			"Of %" PRId64 " stored znodes and sessions, %zu are intact. The damage may "
			"have changed the name of a lost znode.\n",
			rows->head.row_count, rows->intact_count);
	if (!rows->is_accounted)
		fputs("Znodes whose names are unknown may be lost.\n"
		      "Some znodes may have an earlier value and ACL, or may have been deleted.\n",
		      report);
	if (zxid < last_known_zxid(salvage))
		fprintf(report,
			"The writes after zxid 0x%" PRIx64 " are lost, at least up to 0x%" PRIx64
			". They may have changed ACLs.\n",
			(uint64_t)zxid, (uint64_t)last_known_zxid(salvage));
	else if (!salvage->has_state || salvage->has_doubt ||
		 !((salvage->state.log_ends && zxid == salvage->state.logged_zxid) ||
		   salvage->log.has_intact_end))
		fprintf(report,
			"It is unknown whether there were writes after zxid 0x%" PRIx64 ".\n",
			(uint64_t)zxid);
	else if (is_complete(rows))
		fputs("No loss was found.\n", report);
}

static int write_backup(struct salvage *salvage, const struct config *config,
			const struct store_files *files, const char *dir, struct error *ret_error)
{
	struct backup_tree backup = {.config = config, .source = files};
	struct buf locked;
	size_t count;
	zxid_t zxid;
	int error;

	buf_init(&locked, LOCKED_ACL_SIZE_MAX);
	ASSERT(zk_acls_parse(LOCKED_ACL, &locked, &salvage->locked) == 0);
	backup.tree = salvage->tree = tree_new(config->extended_types);
	load_rows(salvage);
	apply_log(salvage);
	lock_outdated(salvage);
	summarize(salvage);
	zxid = tree_zxid(salvage->tree);
	backup.accepted_epoch = number_max(salvage->state.accepted_epoch,
					   zxid_epoch(number_max(zxid, last_known_zxid(salvage))));
	error = backup_tree_write(&backup, dir, &count, ret_error);
	if (!error)
		fprintf(salvage->report, "%s has %zu znodes from %s, up to zxid 0x%" PRIx64 "\n",
			dir, count, salvage->dir.data, (uint64_t)zxid);
	tree_free(backup.tree);
	buf_release(&locked);
	return error;
}

int salvage_run(const struct config *config, const char *dir, FILE *report, struct error *ret_error)
{
	char *data = data_dir_databases(config->data_dir);
	char *log = data_dir_databases(config->data_log_dir);
	const struct store_files files = {.data = data, .log = disk_exists(log) ? log : data};
	struct salvage salvage = {
		.report = report,
		.dir = {.data = mem_strdup(data),
			.log = mem_strdup(log),
			.data_fd = -1,
			.log_fd = -1},
	};
	int error = store_dir_check_format(config->data_dir, ret_error);

	path_set_init(&salvage.stand_ins);
	path_set_init(&salvage.outdated);
	if (!error)
		error = find_source(&salvage, ret_error);
	if (!error)
		error = read_source(&salvage, ret_error);
	if (!error)
		error = write_backup(&salvage, config, &files, dir, ret_error);
	path_set_release(&salvage.stand_ins);
	path_set_release(&salvage.outdated);
	store_salvaged_tree_release(&salvage.best.rows);
	store_salvaged_log_release(&salvage.log);
	store_carve_release(&salvage.carving);
	store_dir_close(&salvage.dir);
	free(log);
	free(data);
	return error;
}
