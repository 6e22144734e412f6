#include "fs/events/moves.h"

#include <stdlib.h>

#include "fs/core/fs.h"
#include "fs/events/change_impl.h"
#include "fs/events/former.h"
#include "fs/events/inject.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"
#include "src/zk/rename_marker.h"

/* The events that may turn out to be a mv. */
struct run {
	char *target; /* NULL: there is no run */
	zxid_t zxid;  /* -1 where the server doesn't tell */
	bool replaces;
	bool has_marker;
	uint64_t source_hash; /* the rename marker's */
	size_t count;         /* of the target and of what was created below it */
	size_t deleted_count;
};

struct moves {
	struct fs *fs;
	struct run run;
	unsigned asking_count;
};

/* A complete run whose Stats are being asked for. */
struct question {
	struct moves *moves;
	struct run run;
	char *source;
	zxid_t target_zxid; /* 0: not known */
	zxid_t source_zxid;
	unsigned pending;
};

static void end_run(struct run *run)
{
	free(run->target);
	*run = (struct run){0};
}

static void begin_run(struct run *run, struct bytes target, zxid_t zxid)
{
	end_run(run);
	*run = (struct run){.target = bytes_dup(target), .zxid = zxid, .count = 1};
}

static struct node *live_dir_of(struct fs *fs, struct bytes path)
{
	struct node *dir =
		fs_is_root(fs, path) ? NULL : node_of_path(fs->nodes, zk_path_parent(path));

	return dir && node_may_have_watchers(dir) ? dir : NULL;
}

static void take_move(struct fs *fs, const struct run *run, struct bytes source)
{
	struct bytes target = bytes_of_text(run->target);
	const struct node *node = node_of_path(fs->nodes, target);

	if (run->replaces && node && node_is_dir(node))
		return; /* the data of a directory was set */
	inject_moved(fs, live_dir_of(fs, source), source, live_dir_of(fs, target), target,
		     run->count > 1);
}

/* ---- the proof by Stats ---- */

static void answered(struct question *question)
{
	if (--question->pending > 0)
		return;
	if (question->target_zxid != 0 && question->target_zxid == question->source_zxid)
		take_move(question->moves->fs, &question->run, bytes_of_text(question->source));
	question->moves->asking_count--;
	end_run(&question->run);
	free(question->source);
	free(question);
}

static void on_target(void *data, int32_t code, int error, struct znode *znode)
{
	struct question *question = data;

	if (code == ZK_OK)
		question->target_zxid =
			question->run.replaces ? znode->stat.mzxid : znode->stat.czxid;
	answered(question);
}

static void on_source_dir(void *data, int32_t code, int error, struct znode *znode)
{
	struct question *question = data;

	if (code == ZK_OK)
		question->source_zxid = znode->stat.pzxid;
	answered(question);
}

/* The question takes the run over. */
static void ask(struct moves *moves, struct bytes source)
{
	struct question *question = mem_alloc(sizeof(*question));

	*question = (struct question){
		.moves = moves, .run = moves->run, .source = bytes_dup(source), .pending = 2};
	moves->run = (struct run){0};
	moves->asking_count++;
	znode_get(moves->fs, zk_path_parent(source), ZNODE_STAT, on_source_dir, question);
	znode_get(moves->fs, bytes_of_text(question->run.target), ZNODE_STAT, on_target, question);
}

static bool is_worth_asking(const struct moves *moves, struct bytes source)
{
	struct fs *fs = moves->fs;
	struct bytes target = bytes_of_text(moves->run.target);

	if (moves->asking_count >= MOVES_ASKING_MAX)
		return false;
	return !inject_off_reason(fs) && (live_dir_of(fs, source) || live_dir_of(fs, target));
}

/* ---- events ---- */

static void take_marker(struct moves *moves, struct bytes target,
			const struct rename_marker *marker)
{
	struct fs *fs = moves->fs;
	struct run *run = &moves->run;

	if (marker->session == (uint64_t)zk_client_session_id(client_session(fs->client))) {
		end_run(run);
		return;
	}
	if (!run->target || !bytes_equal_text(target, run->target))
		begin_run(run, target, run->zxid);
	run->has_marker = true;
	run->source_hash = marker->source_hash;
	/* The source may be outside of the mount, and have no event. */
	if (run->replaces)
		former_replaced(fs, target, 0);
}

static void take_source(struct moves *moves, struct bytes source)
{
	struct run *run = &moves->run;
	struct bytes target = bytes_of_text(run->target);

	/* The kernel has raised the events of an own rename. */
	if (change_own_find(moves->fs->events.change, source) ||
	    zk_path_is_within(target, source) || zk_path_is_within(source, target))
		return;
	if (run->has_marker ? run->source_hash == rename_marker_hash(source) : run->zxid > 0)
		take_move(moves->fs, run, source);
	else if (!run->has_marker && is_worth_asking(moves, source))
		ask(moves, source);
}

static bool continues_creating(const struct run *run, struct bytes path, zxid_t zxid)
{
	return run->target && run->zxid == zxid && !run->replaces && !run->has_marker &&
	       run->deleted_count == 0 && zk_path_is_within(path, bytes_of_text(run->target));
}

static void take_deleted(struct moves *moves, struct bytes path, zxid_t zxid)
{
	struct run *run = &moves->run;
	struct node *node = node_of_path(moves->fs->nodes, path);

	if (node && (!run->target || run->zxid != zxid))
		node->events.is_removed = true;
	if (run->target && run->zxid == zxid) {
		if (++run->deleted_count < run->count)
			return;
		take_source(moves, path);
	}
	end_run(run);
}

bool moves_event(struct moves *moves, enum zk_event_type type, struct bytes path, zxid_t zxid)
{
	struct run *run = &moves->run;
	bool is_root = fs_is_root(moves->fs, path);
	struct rename_marker marker;

	if (!is_root && rename_marker_parse(path, &marker)) {
		if (type == ZK_EVENT_NODE_CREATED)
			take_marker(moves, zk_path_parent(path), &marker);
		return true;
	}
	if (is_root || name_is_contender(zk_path_name(path))) {
		end_run(run);
	} else if (type == ZK_EVENT_NODE_DELETED) {
		take_deleted(moves, path, zxid);
	} else if (type == ZK_EVENT_NODE_CREATED && continues_creating(run, path, zxid)) {
		run->count++;
	} else {
		begin_run(run, path, zxid);
		run->replaces = type != ZK_EVENT_NODE_CREATED;
	}
	return false;
}

struct moves *moves_new(struct fs *fs)
{
	struct moves *moves = mem_zalloc(sizeof(*moves));

	moves->fs = fs;
	return moves;
}

void moves_free(struct moves *moves)
{
	if (!moves)
		return;
	end_run(&moves->run);
	free(moves);
}
