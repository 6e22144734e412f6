#include "fs/events/compare_impl.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/events/change_impl.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/client/client.h"
#include "src/zk/changed.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

static void advance(struct compare *compare);
static void go_back_soon(struct compare *compare);

static const struct zk_client *session_of(const struct compare *compare)
{
	return client_session(compare->fs->client);
}

static void note_told_zxid(struct compare *compare)
{
	compare->told_zxid = number_max(number_max(compare->told_zxid, compare->seen_zxid),
					zk_client_seen_zxid(session_of(compare)));
}

/* ---- questions in flight ---- */

static void note_asked(struct compare_item *item)
{
	item->round = item->compare->round;
	list_remove(&item->link);
	list_append(&item->compare->asked, &item->link);
	item->compare->in_flight++;
}

static bool is_of_this_round(const struct compare_item *item)
{
	return item->round == item->compare->round;
}

static void note_answered(struct compare_item *item)
{
	struct compare *compare = item->compare;

	compare_item_free(item);
	compare->in_flight--;
	advance(compare);
}

/* The next round may not find the path again, if its node is gone by then. */
static void ask_again(struct compare_item *item)
{
	struct compare *compare = item->compare;

	list_remove(&item->link);
	list_append(&compare->waiting, &item->link);
	compare->in_flight--;
	advance(compare);
}

static void on_znode(void *data, int32_t code, int error, struct znode *znode)
{
	struct compare_item *item = data;
	struct bytes path = bytes_of_text(item->path);

	if (!is_of_this_round(item)) {
		ask_again(item);
		return;
	}
	if (code == ZK_NONODE && fs_is_root(item->compare->fs, path))
		compare_begin_names(item->compare, path, NULL);
	else
		compare_answer(item, code, znode);
	note_answered(item);
}

static void ask_cache(struct compare_item *item)
{
	struct bytes path = bytes_of_text(item->path);

	if (item->is_name)
		znode_get(item->compare->fs, path, ZNODE_STAT, on_znode, item);
	else
		znode_get_shown(item->compare->fs, path, on_znode, item);
}

static void on_probe(const struct zk_reply *reply, void *data)
{
	struct compare_item *item = data;
	struct zk_stat stat;

	if (!is_of_this_round(item))
		ask_again(item);
	else if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_NONODE)
		on_znode(item, ZK_NONODE, ENOENT, NULL);
	else if (reply_stat(reply, &stat) && compare_is_unchanged(item, &stat))
		note_answered(item);
	else
		ask_cache(item);
}

/* A new entry would need the ACL too, and would push a useful one out of the cache. */
static bool probe(struct compare_item *item)
{
	struct fs *fs = item->compare->fs;
	struct zk_request request;
	uint64_t id;

	if (!item->lacks_attrs || item->is_named || item->is_dir || fs->cache->one_shot)
		return false;
	zk_request_exists(&request, bytes_of_text(item->path), false);
	return fetch_submit(fs, &request, on_probe, item, &id) == 0;
}

static void ask(struct compare_item *item)
{
	const struct znode *znode =
		znode_peek(fs_cache(item->compare->fs), bytes_of_text(item->path));

	item->lacks_attrs = !znode || !znode->attrs_of.czxid;
	note_asked(item);
	if (!probe(item))
		ask_cache(item);
}

static struct compare_item *add_node(struct compare *compare, const struct node *node)
{
	struct compare_item *item = compare_add(compare, bytes_of_text(node->path));

	item->czxid = node->czxid;
	item->mzxid = node->stat.mzxid;
	item->is_dir = node->kind == NODE_DIR;
	return item;
}

/* ---- the walk ---- */

static void begin_walk(struct compare *compare)
{
	compare->phase = COMPARE_NODES;
	map_cursor_begin(&compare->cursor, &compare->fs->nodes->by_id);
	if (compare->fs->session.is_live)
		znode_start_over(fs_cache(compare->fs));
}

static void end_visits(struct compare *compare)
{
	map_cursor_end(&compare->cursor);
	compare->visited_nodeid = compare->end_nodeid;
	compare->phase = COMPARE_NAMES;
}

static void visit_next_node(struct compare *compare)
{
	struct map_entry *entry = map_cursor_take(&compare->cursor);
	const struct node *node =
		entry ? node_of_slot(compare->fs->nodes, node_slot_at(entry)) : NULL;

	if (!node || node->nodeid >= compare->end_nodeid) {
		compare_add_forgotten(compare);
		end_visits(compare);
		return;
	}
	compare->visited_nodeid = node->nodeid;
	if (!compare_takes_node(compare, node) || !add_node(compare, node)->is_dir)
		return;
	compare->dirs = mem_grow(compare->dirs, compare->dir_count, &compare->dir_capacity,
				 sizeof(*compare->dirs));
	compare->dirs[compare->dir_count++] = node->nodeid;
}

static void take_detached(struct compare *compare, const struct node_record *record)
{
	struct bytes path = bytes_of_text(record->path);
	struct compare_item *item;

	if (compare->phase == COMPARE_COMPLETE || record->nodeid <= compare->visited_nodeid ||
	    record->nodeid >= compare->end_nodeid ||
	    compare_was_told(compare, ZK_EVENT_NODE_DELETED, path))
		return;
	item = compare_add(compare, path);
	item->czxid = record->czxid;
	item->mzxid = record->mzxid;
	item->is_dir = record->is_dir;
}

void compare_take_records(struct compare *compare)
{
	struct fs *fs = compare->fs;
	struct cache_output *output;
	struct node_record *record;

	while ((output = cache_next_of(fs->cache, CACHE_OLD_LIST))) {
		if (compare->phase != COMPARE_COMPLETE || !fs->session.is_live)
			compare_keep_list(compare, znode_path(output->znode), &output->old.children,
					  output->old.list.pzxid);
		cache_finish(fs->cache, output);
	}
	while ((record = node_next_record(&fs->nodes->detach_records))) {
		take_detached(compare, record);
		free(record);
	}
	compare_take_forgotten(compare);
}

static void on_list(void *data, int32_t code, int error, struct znode *znode)
{
	struct compare_item *item = data;

	compare_take_records(item->compare);
	if (is_of_this_round(item) && code == ZK_OK)
		compare_begin_names(item->compare, bytes_of_text(item->path), znode);
	note_answered(item);
}

/* The names come last, so that a node which the kernel forgets before its turn is one of them. */
static void list_next_dir(struct compare *compare)
{
	const struct node *dir =
		node_find(compare->fs->nodes, compare->dirs[compare->listed_count++]);
	struct compare_item *item;

	if (!compare_takes_node(compare, dir))
		return;
	item = add_node(compare, dir);
	note_asked(item);
	znode_get(compare->fs, bytes_of_text(item->path), ZNODE_STAT | ZNODE_CHILDREN, on_list,
		  item);
}

/* ---- the paths that the server names ---- */

static struct compare_item *add_name(struct compare *compare,
				     const struct zk_changed_znode *changed)
{
	const struct node *dir =
		node_of_path_live(compare->fs->nodes, zk_path_parent(changed->path));
	struct compare_item *item;

	if (!dir || !node_is_dir(dir) || name_is_contender(zk_path_name(changed->path)))
		return NULL;
	if (changed->kind == ZK_CHANGED_CHILDREN &&
	    !change_is_forgotten_file(compare->fs, changed->path))
		return NULL;
	item = compare_add(compare, changed->path);
	item->is_name = true;
	item->was_known = changed->czxid <= compare->told_zxid;
	item->czxid = changed->czxid;
	return item;
}

static void take_changed(struct compare *compare, const struct zk_changed_znode *changed)
{
	const struct node *node = node_of_path(compare->fs->nodes, changed->path);
	struct compare_item *item = compare_takes_node(compare, node) ? add_node(compare, node)
								      : add_name(compare, changed);

	znode_outdate(fs_cache(compare->fs), changed);
	if (!item && changed->kind != ZK_CHANGED_CHILDREN)
		compare_drop_forgotten(compare, changed->path);
	if (!item)
		return;
	item->is_named = true;
	item->has_new_acl = changed->kind == ZK_CHANGED_ACL;
}

static bool is_foreign(const struct compare *compare, const struct zk_changed_answer *answer,
		       zxid_t server_zxid)
{
	return bytes_equal_text(answer->refusal, ZK_CHANGED_FOREIGN) &&
	       server_zxid >= number_max(compare->seen_zxid, compare->witness_zxid);
}

static void take_answer(struct compare *compare, const struct zk_reply *reply)
{
	struct zk_changed_answer answer;
	struct zk_changed_znode changed;

	zk_changed_answer_read(reply->outcome == ZK_OUTCOME_REPLIED ? reply->code
								    : ZK_CONNECTIONLOSS,
			       reply->body, &answer);
	if (!bytes_is_null(answer.refusal))
		log_info("session",
			 "comparing all files with the server, which can't say what has changed: "
			 "%.*s",
			 (int)number_min(answer.refusal.size, 100),
			 (const char *)answer.refusal.data);
	if (is_foreign(compare, &answer, reply->zxid)) {
		go_back_soon(compare);
		return;
	}
	if (!bytes_is_null(answer.refusal) || !compare->may_resume) {
		begin_walk(compare);
		return;
	}
	for (size_t at = 0; zk_changed_next(&answer.znodes, &at, &changed);)
		if (zk_path_is_within(changed.path, bytes_of_text(compare->fs->root_path)))
			take_changed(compare, &changed);
	znode_resume(fs_cache(compare->fs));
	end_visits(compare);
}

static void on_changed(const struct zk_reply *reply, void *data)
{
	struct compare_item *item = data;

	if (is_of_this_round(item))
		take_answer(item->compare, reply);
	note_answered(item);
}

/* The request follows the session's setWatches, so each change is in the answer or has an event. */
static bool ask_what_changed(struct compare *compare)
{
	struct fs *fs = compare->fs;
	const struct zk_changed_question question = {
		.path = bytes_of_text(fs->root_path),
		.since_zxid = compare->seen_zxid,
		.witness_zxid = compare->witness_zxid,
		.age_ms = number_max(0, loop_now_ms(fs->loop) - compare->seen_ms),
	};
	struct compare_item *item = compare_add(compare, question.path);
	struct zk_request request;
	uint64_t id;

	zk_request_changed(&request, &question);
	request.connection_bound = true;
	if (fetch_submit(fs, &request, on_changed, item, &id) < 0) {
		compare_item_free(item);
		return false;
	}
	note_asked(item);
	compare->phase = COMPARE_ASKING;
	return true;
}

/* ---- slices ---- */

static void stop_idle(struct compare *compare)
{
	if (!compare->idle)
		return;
	compare->idle->data = compare->idle;
	uv_close((uv_handle_t *)compare->idle, loop_free_data);
	compare->idle = NULL;
}

static void on_idle(uv_idle_t *idle)
{
	struct compare *compare = idle->data;

	stop_idle(compare);
	if (compare->phase == COMPARE_GOING_BACK) {
		compare_went_back(compare);
		note_told_zxid(compare);
		compare->visited_nodeid = 0;
		begin_walk(compare);
	}
	compare->steps_left = COMPARE_SLICE_STEPS;
	advance(compare);
}

static void await_next_turn(struct compare *compare)
{
	if (compare->idle)
		return;
	compare->idle = mem_alloc(sizeof(*compare->idle));
	/* Both calls fail only without a callback. */
	(void)uv_idle_init(&compare->fs->loop->uv, compare->idle);
	compare->idle->data = compare;
	(void)uv_idle_start(compare->idle, on_idle);
}

/* False: nothing is left to do but to wait for answers. */
static bool step(struct compare *compare)
{
	struct list *first;

	compare_take_records(compare);
	first = list_first(&compare->waiting);
	if (first)
		ask(list_item(first, struct compare_item, link));
	else if (compare_next_name(compare))
		return true;
	else if (compare->phase == COMPARE_NODES)
		visit_next_node(compare);
	else if (compare->listed_count < compare->dir_count)
		list_next_dir(compare);
	else
		return false;
	return true;
}

/* The items that wait, and the old lists, are still good for the next round. */
static void end_round(struct compare *compare, enum compare_phase next)
{
	compare->phase = next;
	compare->round++;
	map_cursor_end(&compare->cursor);
	free(compare->dirs);
	compare->dirs = NULL;
	compare->dir_count = compare->dir_capacity = compare->listed_count = 0;
	compare_drop_names(compare);
	compare_clear_notes(&compare->told);
}

static void finish(struct compare *compare)
{
	end_round(compare, COMPARE_COMPLETE);
	/* The zxids of the deletions belong to the lost history, and would hide later ones. */
	if (compare->has_gone_back) {
		path_ring_release(&compare->deleted);
		path_ring_init(&compare->deleted);
	}
	compare->has_gone_back = false;
	compare_drop_lists(compare);
	compare_clear_notes(&compare->own);
}

/* An answer from the cache comes at once, and so calls this function from within itself. */
static void advance(struct compare *compare)
{
	bool has_work = true;

	if (compare->is_advancing || compare->phase < COMPARE_NODES)
		return;
	compare->is_advancing = true;
	while (compare->in_flight < COMPARE_FLIGHT_MAX && compare->steps_left > 0 &&
	       (has_work = step(compare)))
		compare->steps_left--;
	compare->is_advancing = false;
	if (!has_work && compare->in_flight == 0)
		finish(compare);
	else if (compare->steps_left == 0)
		await_next_turn(compare);
}

/* ---- another history ---- */

void compare_went_back(struct compare *compare)
{
	compare_from(compare, 0);
	compare->has_gone_back = true;
	znode_forget_zxids(fs_cache(compare->fs));
}

/* The cache can't be voided while the callers of a reply still wait for their entry. */
static void go_back_soon(struct compare *compare)
{
	log_warn("session",
		 "the servers lack changes that this mount has seen, as after a restore; "
		 "reporting all files as changed");
	end_round(compare, COMPARE_GOING_BACK);
	await_next_turn(compare);
}

/* Within one history, the zxid and the version of a part rise together. */
static bool follows(zxid_t old_zxid, int32_t old_version, zxid_t zxid, int32_t version)
{
	return zxid == old_zxid ||
	       (zxid > old_zxid && (int32_t)((uint32_t)version - (uint32_t)old_version) > 0);
}

static bool can_follow(const struct zk_stat *old, const struct zk_stat *stat)
{
	if (stat->czxid != old->czxid)
		return stat->czxid > old->czxid;
	return follows(old->mzxid, old->version, stat->mzxid, stat->version) &&
	       follows(old->pzxid, old->cversion, stat->pzxid, stat->cversion);
}

static bool was_restored(const struct compare *compare)
{
	return zxid_epoch(zk_client_last_zxid(session_of(compare))) >=
	       zxid_epoch(compare->seen_zxid) + RESTORE_EPOCH_MARGIN;
}

static bool contradicts_node(const struct fs *fs, const struct znode *znode)
{
	struct bytes path = bytes_of_text(znode->path);
	const struct node *node = node_of_path(fs->nodes, path);

	/* Servers change the znodes below /zookeeper without transactions. */
	if (!node || node->stat.pzxid == 0 || zk_path_is_system(path))
		return false;
	/* After an own rename, the node may still have the Stat of the source. */
	return (node->stat.czxid == node->czxid || node_is_root(node)) &&
	       !can_follow(&node->stat, &znode->stat);
}

void compare_answered(struct compare *compare, const struct znode *znode)
{
	if (compare->phase >= COMPARE_ASKING && compare->seen_zxid > 0 &&
	    (was_restored(compare) || contradicts_node(compare->fs, znode)))
		go_back_soon(compare);
}

/* ---- a round ---- */

void compare_event(struct compare *compare, zxid_t zxid)
{
	compare->event_zxid = number_max(compare->event_zxid, zxid);
}

/*
 * Only replies keep a session from a server that lags. So the cache may have read an older state on
 * this connection than the events and pings of an earlier one have shown.
 */
void compare_interrupted(struct compare *compare)
{
	struct cache *cache = compare->fs->cache;
	/* More events of the last transaction may have been on their way. */
	zxid_t reached_zxid =
		number_max(zk_client_watched_zxid(session_of(compare)), compare->event_zxid - 1);

	if (compare->phase == COMPARE_GOING_BACK)
		compare_went_back(compare);
	cache->witness_zxid = number_max(cache->witness_zxid, compare->event_zxid);
	if (compare->phase != COMPARE_COMPLETE) {
		end_round(compare, COMPARE_INTERRUPTED);
		compare->seen_zxid = number_min(compare->seen_zxid, reached_zxid);
	} else {
		compare->seen_zxid = reached_zxid;
		compare->witness_zxid = cache->witness_zxid;
		compare->seen_ms = zk_client_last_heard(session_of(compare));
	}
	note_told_zxid(compare);
	compare->told_zxid = number_max(compare->told_zxid, compare->event_zxid);
	compare->event_zxid = 0;
}

void compare_from(struct compare *compare, zxid_t zxid)
{
	compare->seen_zxid = zxid;
	compare->seen_ms = loop_now_ms(compare->fs->loop);
	compare->told_zxid = compare->event_zxid = compare->witness_zxid = 0;
}

void compare_begin(struct compare *compare, bool may_resume)
{
	const struct cache *cache = compare->fs->cache;
	/* Only a zkfsd limits lists. A new session asks too, because a refusal may be a sign. */
	bool may_ask = cache->watched && cache->limits_lists && compare->seen_zxid != 0;

	end_round(compare, COMPARE_INTERRUPTED);
	note_told_zxid(compare);
	compare->visited_nodeid = 0;
	compare->end_nodeid = compare->fs->nodes->nodeid_next;
	compare->steps_left = COMPARE_SLICE_STEPS;
	compare->may_resume = may_resume;
	if (may_ask)
		znode_proof_compare_ids(fs_cache(compare->fs));
	if (!may_ask || !ask_what_changed(compare))
		begin_walk(compare);
	advance(compare);
}

bool compare_is_complete(const struct compare *compare)
{
	return compare->phase == COMPARE_COMPLETE;
}

/* ---- life ---- */

struct compare *compare_new(struct fs *fs)
{
	struct compare *compare = mem_zalloc(sizeof(*compare));

	compare->fs = fs;
	list_init(&compare->waiting);
	list_init(&compare->asked);
	list_init(&compare->names);
	map_init(&compare->old_lists);
	map_init(&compare->forgotten);
	path_ring_init(&compare->deleted);
	map_init(&compare->own);
	map_init(&compare->told);
	return compare;
}

void compare_free(struct compare *compare)
{
	if (!compare)
		return;
	finish(compare);
	stop_idle(compare);
	list_splice(&compare->waiting, &compare->asked); /* the client is gone: no answer comes */
	list_for_each_safe (&compare->waiting, at)
		compare_item_free(list_item(at, struct compare_item, link));
	map_release(&compare->old_lists);
	compare_release_forgotten(compare);
	path_ring_release(&compare->deleted);
	map_release(&compare->own);
	map_release(&compare->told);
	free(compare);
}
