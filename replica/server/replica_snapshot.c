/*
 * The stream after SNAP. Its rows build the new tree in memory and pass on to the store, which
 * stages them. The old tree is freed faster than the new one grows, unless the history keeps it for
 * a comparison. It is loaded from the disk again if the stream breaks or the leader goes.
 */
#include <errno.h>

#include "replica/server/replica_impl.h"
#include "replica/tree/footprint.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

static void stage(struct replica *replica, const struct staged *staged)
{
	replica->staged = mem_grow(replica->staged, replica->staged_count,
				   &replica->staged_capacity, sizeof(*replica->staged));
	replica->staged[replica->staged_count++] = *staged;
}

static int take_session(session_id_t id, int32_t timeout_ms, void *data)
{
	struct replica *replica = data;
	const struct staged staged = {.session = {.id = id, .timeout_ms = timeout_ms}};
	int error = tree_load_session(replica->tree, id, timeout_ms);

	if (error == 0 && !MUTATES(replica, SERVER_MUTATION_STAGE_NO_SESSIONS))
		stage(replica, &staged);
	return error;
}

static int take_row(const struct tree_row *row, void *data)
{
	struct replica *replica = data;
	struct staged staged = {0};
	int error = tree_load_row(replica->tree, row);

	if (error < 0)
		return error;
	replica_free_deferred(replica, 2);
	staged.znode = tree_find(replica->tree, row->path);
	stage(replica, &staged);
	return 0;
}

void replica_begin_snapshot(struct replica *replica, zab_link_t link, zxid_t zxid)
{
	static const struct snapshot_handler handler = {.session = take_session, .row = take_row};

	ASSERT(!replica->server && replica->receiving == ZAB_LINK_NONE);
	replica_set_tree(replica, NULL);
	replica_set_tree(replica, tree_new(replica->config.server.extended_types));
	replica->is_staging = true;
	replica->receiving = link;
	replica->receiving_zxid = zxid;
	replica->appended_before = replica->appended;
	replica->appended = zxid;
	snapshot_reader_init(&replica->reader, TXN_SIZE_MAX, &handler, replica);
}

void replica_end_stream(struct replica *replica)
{
	if (replica->receiving == ZAB_LINK_NONE)
		return;
	replica->receiving = ZAB_LINK_NONE;
	snapshot_reader_release(&replica->reader);
}

static void log_refusal(struct replica *replica, int error)
{
	const struct snapshot_reader *reader = &replica->reader;
	bool is_too_large = error != -EBADMSG || reader->acls_size > SNAPSHOT_ACLS_SIZE_MAX ||
			    reader->node_count == SNAPSHOT_NODE_COUNT_MAX;

	if (reader->refused_size > 0)
		replica_log(replica, LOG_LEVEL_WARN,
			    "the leader's snapshot can't be read: a value has %zu bytes, above the "
			    "fixed limit of %d MiB",
			    reader->refused_size, TXN_SIZE_MAX >> 20);
	else
		replica_log(replica, LOG_LEVEL_WARN, "the leader's snapshot can't be read: %s",
			    is_too_large ? "it is too large" : "it is malformed");
}

size_t replica_snapshot_bytes(struct replica *replica, struct bytes bytes)
{
	/* At least this much goes forward: what is not whole is always shorter. */
	size_t size_max = snapshot_reader_rest_size_max(&replica->reader);
	size_t given = bytes_size(bytes);
	zab_link_t link = replica->receiving;
	size_t consumed;
	int error;

	if (bytes_size(bytes) > size_max)
		bytes = bytes_of(bytes.data, size_max);
	error = snapshot_reader_feed(&replica->reader, bytes, &consumed);
	if (error < 0) {
		log_refusal(replica, error);
		replica_end_stream(replica);
		zab_snapshot_received(replica->zab, link, false);
		return given;
	}
	/* A few large znodes may replace many small ones. */
	replica_free_deferred(replica, consumed / FOOTPRINT_ZNODE);
	if (snapshot_reader_is_done(&replica->reader)) {
		replica_end_stream(replica);
		tree_set_zxid(replica->tree, replica->receiving_zxid);
		zab_snapshot_received(replica->zab, link, true);
	}
	return consumed;
}

static void fill_row(struct replica *replica, const struct znode *znode, struct tree_row *ret_row)
{
	*ret_row = (struct tree_row){
		.path = znode_path(znode, &replica->staged_path),
		.data = znode_data(znode),
		.acls = acl_list_acls(znode->acls),
		.stat = znode_stored_stat(znode),
	};
}

bool replica_take_staged(struct replica *replica, struct replica_action *ret_action)
{
	const struct staged *staged;

	if (replica->staged_at == replica->staged_count) {
		replica->staged_at = replica->staged_count = 0;
		return false;
	}
	staged = &replica->staged[replica->staged_at++];
	*ret_action =
		(struct replica_action){.type = REPLICA_STAGE_SESSION, .session = staged->session};
	if (staged->znode) {
		ret_action->type = REPLICA_STAGE_ROW;
		fill_row(replica, staged->znode, &ret_action->row);
	}
	return true;
}

void replica_install_snapshot(struct replica *replica, struct replica_action *action)
{
	ASSERT(replica->is_staging && tree_zxid(replica->tree) == action->zab.zxid);
	/* The rows are staged as the leader sent them; the quotas' statistics and the configuration
	 * are the first changes to them. */
	tree_recount_quotas(replica->tree);
	replica_set_config(replica);
	action->digest = tree_digest(replica->tree);
	replica->is_staging = false;
	replica->is_installing = true;
	replica->committed = action->zab.zxid;
	recall_log_reset(&replica->recall, action->zab.zxid);
	audit_log_flush(&replica->audit);
}

/* The disk has the old tree; what came of the new one is void there as here. */
void replica_abort_snapshot(struct replica *replica)
{
	const struct replica_action reload = {.type = REPLICA_RELOAD};

	ASSERT(replica->is_staging);
	replica_end_stream(replica);
	replica->staged_at = replica->staged_count = 0;
	replica_set_tree(replica, NULL);
	replica->is_staging = false;
	replica->appended = replica->appended_before;
	replica->is_reloading = true;
	replica_put(replica, &reload);
}
