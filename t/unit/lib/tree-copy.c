#include "t/unit/lib/tree-copy.h"

#include "replica/tree/snapshot.h"
#include "src/base/assert.h"

struct tree_row tree_copy_row(const struct znode *znode, struct buf *path)
{
	return (struct tree_row){.path = znode_path(znode, path),
				 .data = znode_data(znode),
				 .acls = acl_list_acls(znode->acls),
				 .stat = znode_stored_stat(znode)};
}

static void copy_sessions(struct tree *copy, const struct tree *tree)
{
	const struct tree_session *session = NULL;

	while ((session = tree_next_session(tree, session))) {
		int error = session->open
				    ? tree_load_session(copy, session->id, session->timeout_ms)
				    : 0;

		ASSERT(!error);
	}
}

struct tree *tree_copy(const struct tree *tree, bool extended_types)
{
	struct tree *copy = tree_new(extended_types);
	const struct znode *znode = NULL;
	struct buf path;

	if (!tree)
		return copy;
	buf_init(&path, INT32_MAX);
	copy_sessions(copy, tree);
	while ((znode = tree_walk_next(tree, znode))) {
		struct tree_row row = tree_copy_row(znode, &path);
		int error = tree_load_row(copy, &row);

		ASSERT(!error);
	}
	buf_release(&path);
	tree_set_zxid(copy, tree_zxid(tree));
	return copy;
}

void tree_write_stream(const struct tree *tree, struct buf *stream)
{
	struct snapshot_writer writer;
	struct tree_row row;
	struct buf path;

	buf_init(&path, INT32_MAX);
	snapshot_writer_init(&writer);
	for (const struct znode *at = tree_walk_next(tree, NULL); at;
	     at = tree_walk_next(tree, at)) {
		row = tree_copy_row(at, &path);
		snapshot_writer_note_acls(&writer, &row.acls);
	}
	snapshot_writer_begin(&writer, stream, (int32_t)tree_session_count(tree));
	for (const struct tree_session *at = tree_next_session(tree, NULL); at;
	     at = tree_next_session(tree, at))
		if (at->open)
			snapshot_writer_session(&writer, stream, at->id, at->timeout_ms);
	while (snapshot_writer_acls(&writer, stream))
		;
	for (const struct znode *at = tree_walk_next(tree, NULL); at;
	     at = tree_walk_next(tree, at)) {
		row = tree_copy_row(at, &path);
		snapshot_writer_row(&writer, stream, &row);
	}
	snapshot_writer_end(&writer, stream);
	snapshot_writer_release(&writer);
	buf_release(&path);
	ASSERT(!stream->error);
}
