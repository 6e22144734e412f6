/* What the driver sees of the cache: outputs leave it, and come back when they are done. */
#include "fs/cache/cache_impl.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/unreported.h"

static void output_free(struct cache *cache, struct cache_output *output)
{
	list_remove(&output->link);
	if (output->kind == CACHE_WARNING)
		free(output->warning.text);
	if (output->kind == CACHE_OLD_LIST)
		free(output->old.list.memory);
	if (output->znode)
		znode_unuse(cache, output->znode);
	free(output);
}

struct cache_output *cache_next_of(struct cache *cache, enum cache_output_kind kind)
{
	struct list *first = list_first(&cache->outputs[kind]);

	if (!first)
		return NULL;
	list_remove(first);
	if (kind == CACHE_REQUEST)
		list_append(&cache->sent, first);
	return list_item(first, struct cache_output, link);
}

struct cache_output *cache_next(struct cache *cache)
{
	struct cache_output *output = NULL;

	for (int kind = 0; !output && kind < CACHE_OUTPUT_KINDS; kind++)
		output = cache_next_of(cache, (enum cache_output_kind)kind);
	return output;
}

void cache_finish(struct cache *cache, struct cache_output *output)
{
	if (output->kind == CACHE_SEEN)
		ask_answer(cache, output);
	else if (output->kind == CACHE_SETTLED)
		ask_settle(cache, output);
	else
		output_free(cache, output);
}

/* ---- requests ---- */

static bool is_for_stat(const struct cache_output *output)
{
	return output->request.question <= ASK_CHILDREN;
}

void cache_build_request(struct cache *cache, struct cache_output *output,
			 struct zk_request *ret_request)
{
	enum cache_question question = output->request.question;

	if (is_for_stat(output))
		ask_build(cache, output, ret_request);
	else if (question == ASK_ACL)
		znode_build_get_acl(cache, znode_path(output->znode), ret_request);
	else if (question == ASK_UNWATCH)
		zk_request_remove_watches(ret_request, znode_path(output->znode), ZK_WATCHER_DATA);
	else if (question == ASK_CHANGED)
		zk_request_changed(ret_request, &(struct zk_changed_question){
							.path = bytes_of_text(cache->root_path),
							.since_zxid = cache->proof.settled_zxid,
							.is_only_unreported = true});
	else
		zk_request_unreported(ret_request);
	ret_request->connection_bound |= question > ASK_ACL;
}

/* End a request that brings no Stat. reply is NULL if it could not be sent. */
static void end_other(struct cache *cache, struct cache_output *output,
		      const struct zk_reply *reply)
{
	enum cache_question question = output->request.question;

	if (question == ASK_ACL)
		ask_take_acl(cache, output->znode, reply);
	else if (question == ASK_LIMITS)
		cache->limits_lists |=
			reply && reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_OK;
	else if (question != ASK_UNWATCH)
		proof_take_reply(cache, question, reply);
	output_free(cache, output);
}

void cache_take_reply(struct cache *cache, struct cache_output *output,
		      const struct zk_reply *reply)
{
	if (is_for_stat(output))
		ask_take_reply(cache, output, reply);
	else
		end_other(cache, output, reply);
}

void cache_take_unsent(struct cache *cache, struct cache_output *output, int error)
{
	if (is_for_stat(output))
		ask_take_unsent(cache, output, error);
	else
		end_other(cache, output, NULL);
}

/* ---- life ---- */

struct cache *cache_new(const struct fs_options *options, const char *root_path)
{
	struct cache *cache = mem_alloc(sizeof(*cache));

	*cache = (struct cache){.options = options,
				.root_path = root_path,
				.recent_round = 1,
				.unpinned_max = SIZE_MAX};
	for (int kind = 0; kind < CACHE_OUTPUT_KINDS; kind++)
		list_init(&cache->outputs[kind]);
	slabs_init(&cache->slabs, sizeof(struct znode));
	map_init(&cache->by_path);
	map_init(&cache->by_hash);
	list_init(&cache->sent);
	list_init(&cache->lru);
	list_init(&cache->spared);
	list_init(&cache->to_arm);
	return cache;
}

static void free_outputs(struct cache *cache, struct list *outputs)
{
	list_for_each_item_safe (outputs, struct cache_output, output) {
		output->znode = NULL;
		output_free(cache, output);
	}
}

void cache_free(struct cache *cache)
{
	map_for_each (&cache->by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		free_outputs(cache, &znode->asking.waiting);
		list_remove(&znode->asking.arming);
		znode->use_count = 0;
		znode_free(cache, znode);
	}
	for (int kind = 0; kind < CACHE_OUTPUT_KINDS; kind++)
		free_outputs(cache, &cache->outputs[kind]);
	free_outputs(cache, &cache->sent);
	ASSERT(cache_cost(cache) == 0 && cache->pinned_cost == 0);
	map_release(&cache->by_path);
	map_release(&cache->by_hash);
	journal_release(&cache->journal);
	free(cache);
}
