/*
 * How the cache of znodes asks the server.
 *
 * At most one question of a kind is in flight for an entry. All who want its
 * answer wait in the entry's list:
 *
 *	question    asks          brings
 *	EXISTS      exists        Stat
 *	DATA        getData       Stat, data
 *	CHILDREN    getChildren2  Stat, children
 *
 * A Stat alone is asked for by CHILDREN first, as only a request that needs READ
 * shows that events will come, and as it tells the type too; by EXISTS once the
 * znode is known to be readable. CHILDREN brings only the Stat if the list exceeds its limit.
 * DATA takes its place for a znode that is known to be unlistable.
 *
 * Without a recursive watch each question sets a one-shot watch, and CHILDREN is
 * followed by EXISTS, so that both watches are armed. EXISTS never goes first:
 * of a missing znode it would leave a watch for ever.
 */
#include "fs/cache/cache_impl.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/cache/name_set.h"
#include "fs/cache/root.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/list_limit.h"

/* A list that is asked for only because of its Stat has this limit. */
enum { UNWANTED_LIST_SIZE_MAX = 1 << 20 };

static unsigned parts_of(enum cache_question question)
{
	return ZNODE_STAT | (question == ASK_DATA ? ZNODE_DATA : 0) |
	       (question == ASK_CHILDREN ? ZNODE_CHILDREN : 0);
}

static struct cache_output *waiter_at(const struct list *link)
{
	return list_item(link, struct cache_output, link);
}

/* Return whether a waiter still misses all of some, and nothing beyond at_most. */
static bool is_awaited(const struct znode *znode, unsigned some, unsigned at_most)
{
	list_for_each (&znode->asking.waiting, at) {
		unsigned missing = waiter_at(at)->answer.missing;

		if ((missing & some) == some && !(missing & ~at_most))
			return true;
	}
	return false;
}

/* ---- questions ---- */

static void ask_acl(struct cache *cache, struct znode *znode)
{
	if ((znode->acl.is_known && !znode->acl.is_doubted) || znode->asking.awaits_acl)
		return;
	(void)cache_request(cache, ASK_ACL, znode);
	znode->asking.awaits_acl = true;
	znode->use_count++;
}

void ask_take_acl(struct cache *cache, struct znode *znode, const struct zk_reply *reply)
{
	znode->asking.awaits_acl = false;
	if (reply)
		acl_take_reply(cache, znode, reply);
}

static void ask(struct cache *cache, struct znode *znode, enum cache_question question)
{
	znode->asking.asked |= question;
	ask_acl(cache, znode);
	cache_request(cache, question, znode)->request.sets_watch = cache->one_shot;
}

static bool must_ask_children_first(const struct cache *cache, const struct znode *znode)
{
	return !znode->readable || (cache->one_shot && !(znode->trust.armed & ZNODE_CHILD_WATCH));
}

/* The questions that bring those parts. */
static unsigned questions_for(const struct cache *cache, const struct znode *znode,
			      unsigned missing)
{
	unsigned questions = 0;

	if (missing & ZNODE_DATA)
		questions |= ASK_DATA;
	if (missing & ZNODE_CHILDREN)
		questions |= ASK_CHILDREN;
	if (questions == 0 && znode->asking.asked != 0)
		return 0; /* any answer brings the Stat */
	if (questions == 0)
		questions = must_ask_children_first(cache, znode) ? ASK_CHILDREN : ASK_EXISTS;
	return (questions & ASK_CHILDREN) && znode_is_unlistable(znode) ? ASK_DATA : questions;
}

struct znode *znode_ask(struct cache *cache, struct bytes path, unsigned want, znode_then_fn then,
			void *data)
{
	struct znode *znode = znode_entry(cache, path);
	struct cache_output *waiter;
	unsigned questions;
	unsigned known;

	proof_renew(cache, znode);
	if (want & ZNODE_CHILDREN)
		facts_restore_children(cache, znode);
	/* A new Stat alone could show that the other parts are outdated. */
	known = znode_is_fresh(cache, znode) && (znode->known & ZNODE_STAT) ? znode->known : 0;
	want |= ZNODE_STAT;
	if ((want & known) == want || znode_recall(cache, znode, want))
		return znode;
	/* Only a new Stat can confirm the refusal. */
	if (znode_is_unlistable(znode))
		known = 0;
	waiter = mem_alloc(sizeof(*waiter));
	*waiter = (struct cache_output){.znode = znode,
					.answer = {then, data, want, .missing = want & ~known}};
	waiter->answer.joined = znode->asking.asked;
	list_init(&waiter->link);
	list_append(&znode->asking.waiting, &waiter->link);
	questions = questions_for(cache, znode, waiter->answer.missing) & ~znode->asking.asked;
	for (unsigned question = ASK_EXISTS; question <= ASK_CHILDREN; question <<= 1) {
		if (questions & question)
			ask(cache, znode, (enum cache_question)question);
	}
	return NULL;
}

void znode_refresh(struct cache *cache, struct bytes path, unsigned part)
{
	struct znode *znode;
	unsigned question;

	if (!cache->now.is_live)
		return;
	znode = znode_use(cache, path);
	question = questions_for(cache, znode, part) & ~znode->asking.asked;
	if (question)
		ask(cache, znode, (enum cache_question)question);
	znode_unuse(cache, znode);
}

void znode_refresh_acl(struct cache *cache, struct bytes path)
{
	struct znode *znode = znode_peek(cache, path);

	if (!znode || !cache->now.is_live)
		return;
	acl_doubt(znode);
	ask_acl(cache, znode);
}

/* One-shot watches find the events in the lists. The Stat of a readable znode needs no list. */
static uint32_t list_size_max(const struct cache *cache, const struct znode *znode)
{
	return cache->one_shot || znode->readable || is_awaited(znode, ZNODE_CHILDREN, ZNODE_ALL)
		       ? ZNODE_LIST_SIZE_MAX
		       : UNWANTED_LIST_SIZE_MAX;
}

void ask_build(struct cache *cache, struct cache_output *output, struct zk_request *ret_request)
{
	struct bytes path = znode_path(output->znode);
	enum cache_question question = output->request.question;

	output->request.sent_ms = cache->now.ms;
	if (question == ASK_DATA)
		zk_request_get_data(ret_request, path, output->request.sets_watch);
	else if (question == ASK_CHILDREN)
		zk_request_get_children2(ret_request, path, output->request.sets_watch);
	else
		zk_request_exists(ret_request, path, output->request.sets_watch);
	if (question == ASK_CHILDREN && cache->limits_lists) {
		output->request.list_size_max = list_size_max(cache, output->znode);
		zk_request_limit_list(ret_request,
				      (struct zk_list_limit){output->request.list_size_max, false});
	}
}

/* ---- one-shot watches ---- */

void znode_disarm(struct cache *cache, struct bytes path, unsigned watches)
{
	struct znode *znode = znode_peek(cache, path);

	journal_add(&cache->journal, path);
	if (!znode)
		return;
	name_set_drop(cache, znode);
	trust_note_armed(znode, znode->trust.armed & ~watches);
	znode->known = 0;
	znode->last_known &= watches == ZNODE_CHILD_WATCH ? ~(unsigned)ZNODE_CHILDREN : 0;
	if (watches == ZNODE_BOTH_WATCHES)
		lru_note_gone(cache, znode);
}

/* Ask the next question that arms a watch, if one is needed. */
static void arm(struct cache *cache, struct znode *znode)
{
	bool wants_both = (znode->use_count > 0 || znode->asking.has_lost_list) &&
			  !znode_is_unlistable(znode);
	unsigned unarmed =
		(wants_both ? ZNODE_BOTH_WATCHES : ZNODE_DATA_WATCH) & ~znode->trust.armed;
	enum cache_question question = unarmed & ZNODE_CHILD_WATCH ? ASK_CHILDREN : ASK_EXISTS;
	struct cache_output *output;

	/* A question in flight arms its watch, and its answer asks for the other one. */
	if (!unarmed || (znode->asking.asked & question))
		return;
	output = cache_request(cache, question, znode);
	output->request.sets_watch = output->request.is_arming = true;
	znode->asking.asked |= question;
	cache->arming_count++;
}

/* Without a server, the comparison goes on with this when one is back. */
static void arm_next(struct cache *cache)
{
	size_t count_max = cache->is_client_full ? 1 : CACHE_ARMING_MAX;
	struct list *first;

	while (cache->now.is_live && cache->arming_count < count_max &&
	       (first = list_first(&cache->to_arm))) {
		list_remove(first);
		arm(cache, list_item(first, struct znode, asking.arming));
	}
}

static void arm_later(struct cache *cache, struct znode *znode)
{
	if (!list_is_linked(&znode->asking.arming))
		list_append(&cache->to_arm, &znode->asking.arming);
}

void znode_arm(struct cache *cache, struct bytes path)
{
	arm_later(cache, znode_entry(cache, path));
	arm_next(cache);
}

void znode_held(struct cache *cache, struct znode *znode)
{
	if (!cache->one_shot || !znode)
		return;
	if (znode->trust.armed != ZNODE_BOTH_WATCHES)
		znode_arm(cache, znode_path(znode));
	(void)cache_emit(cache, CACHE_HELD, znode);
}

/* A question that set a one-shot watch was answered. */
static void review_watches(struct cache *cache, const struct cache_output *seen)
{
	struct znode *znode = seen->znode;

	if (!seen->request.error && znode->readable && znode->trust.armed != ZNODE_BOTH_WATCHES)
		znode_arm(cache, znode_path(znode));
	if (seen->request.code != ZK_NONODE)
		return;
	if (cache_is_root(cache, znode_path(znode))) {
		/* No parent is watched that would report the return of a deleted root. */
		if (!((seen->request.question | znode->asking.asked) & ASK_EXISTS))
			ask(cache, znode, ASK_EXISTS);
	} else if (!(znode->asking.asked & (ASK_EXISTS | ASK_DATA))) {
		/*
		 * An EXISTS that came just after the deletion has left a watch that may never fire.
		 * It stays while a question in flight may arm the same watch for a new znode.
		 */
		(void)cache_request(cache, ASK_UNWATCH, znode);
		znode->use_count++;
	}
}

/* ---- answers ---- */

/* Answer those who need nothing else; after a failure, all who need what it should have brought. */
static void wake(struct cache *cache, struct znode *znode, unsigned brought, int32_t code,
		 int error)
{
	list_for_each_safe (&znode->asking.waiting, at) {
		struct cache_output *waiter = waiter_at(at);
		bool is_recalled;

		if (!(waiter->answer.missing & brought))
			continue;
		waiter->answer.missing &= ~brought;
		if (waiter->answer.missing != 0 && !error)
			continue;
		is_recalled = error == ETIMEDOUT && znode_recall(cache, znode, waiter->answer.want);
		waiter->answer.code = is_recalled ? ZK_OK : code;
		waiter->answer.error = is_recalled ? 0 : error;
		znode->use_count++;
		cache_queue(cache, waiter, CACHE_ANSWER);
	}
}

/* READ is missing, so those who want only the Stat get it by EXISTS. */
static void fall_back_to_exists(struct cache *cache, struct znode *znode,
				enum cache_question question)
{
	struct list stat_only;

	if (!(znode->asking.asked & ASK_EXISTS))
		ask(cache, znode, ASK_EXISTS);
	list_init(&stat_only);
	list_for_each_safe (&znode->asking.waiting, at) {
		if (waiter_at(at)->answer.missing == ZNODE_STAT) {
			list_remove(at);
			list_append(&stat_only, at);
		}
	}
	wake(cache, znode, parts_of(question), ZK_NOAUTH, EACCES);
	list_splice(&znode->asking.waiting, &stat_only);
}

/* A Stat has come. Those who still wait for the list need a refusal, or another question. */
static void pursue_list(struct cache *cache, struct znode *znode)
{
	if ((znode->asking.asked & ASK_CHILDREN) || !is_awaited(znode, ZNODE_CHILDREN, ZNODE_ALL))
		return;
	if (znode_is_unlistable(znode))
		wake(cache, znode, ZNODE_CHILDREN, ZK_MARSHALLINGERROR, EFBIG);
	else
		ask(cache, znode, ASK_CHILDREN);
}

/* An answer whose ACL is missing or outdated is not passed on: the question is asked again. */
static void wake_with_acl(struct cache *cache, struct znode *znode, enum cache_question question,
			  unsigned parts)
{
	enum { ACL_TRIES_MAX = 32 };
	bool fits = znode->acl.is_known;

	if (root_is_link(cache, znode)) {
		znode->asking.acl_tries = 0;
		znode->known = 0;
		wake(cache, znode, parts_of(question), ZK_NONODE, ENOENT);
	} else if (fits || list_is_empty(&znode->asking.waiting) ||
		   ++znode->asking.acl_tries == ACL_TRIES_MAX) {
		znode->asking.acl_tries = 0;
		wake(cache, znode, parts, fits ? ZK_OK : ZK_MARSHALLINGERROR, fits ? 0 : EIO);
		pursue_list(cache, znode);
	} else if (!(znode->asking.asked & question)) {
		ask(cache, znode, question);
	}
}

void ask_answer(struct cache *cache, struct cache_output *seen)
{
	struct znode *znode = seen->znode;
	enum cache_question question = seen->request.question;
	int32_t code = seen->request.code;
	struct list late;

	/* No event outdates a refusal, so it is not for those who came after the question. */
	list_init(&late);
	list_for_each_safe (&znode->asking.waiting, at) {
		bool falls_back =
			question != ASK_EXISTS && waiter_at(at)->answer.missing == ZNODE_STAT;

		if (code == ZK_NOAUTH && !falls_back && (waiter_at(at)->answer.joined & question)) {
			list_remove(at);
			list_append(&late, at);
		}
		waiter_at(at)->answer.joined &= ~question;
	}
	if (seen->request.sets_watch)
		review_watches(cache, seen);
	lru_recount(cache, znode);
	if (code == ZK_NOAUTH && question != ASK_EXISTS &&
	    is_awaited(znode, ZNODE_STAT, ZNODE_STAT))
		fall_back_to_exists(cache, znode, question);
	else if (!seen->request.error)
		wake_with_acl(cache, znode, question, seen->request.parts);
	else
		wake(cache, znode, parts_of(question), code == ZK_OK ? ZK_MARSHALLINGERROR : code,
		     seen->request.error);
	if (!list_is_empty(&late) && !(znode->asking.asked & question))
		ask(cache, znode, question);
	list_splice(&znode->asking.waiting, &late);
	cache_queue(cache, seen, CACHE_SETTLED);
}

void ask_settle(struct cache *cache, struct cache_output *seen)
{
	struct znode *znode = seen->znode;

	/* Parts that no event covers are not kept. */
	if (!znode_is_busy(znode) && !znode_is_covered(cache, znode)) {
		znode->known = 0;
		if (znode->exists)
			journal_add(&cache->journal, znode_path(znode));
	}
	znode_unuse(cache, znode);
	free(seen);
	arm_next(cache);
}

/* ---- replies ---- */

static int store_reply(struct cache *cache, struct cache_output *output, struct jute_reader *body)
{
	struct znode *znode = output->znode;
	enum cache_question question = output->request.question;
	unsigned parts = parts_of(question);
	bool is_too_long;
	struct zk_get_children2_response children = {0};
	struct zk_get_data_response data = {0};
	struct zk_stat stat = {0};

	if (question == ASK_CHILDREN) {
		zk_get_children2_response_read(body, &children);
		stat = children.stat;
	} else if (question == ASK_DATA) {
		zk_get_data_response_read(body, &data);
		stat = data.stat;
	} else {
		zk_stat_read(body, &stat);
	}
	if (body->error)
		return EIO;

	is_too_long = bytes_size(children.children.encoded) > ZNODE_LIST_SIZE_MAX;
	if (is_too_long || (output->request.list_size_max > 0 && children.children.count < 0)) {
		is_too_long |= output->request.list_size_max == ZNODE_LIST_SIZE_MAX;
		parts = ZNODE_STAT;
	} else if (question == ASK_CHILDREN) {
		limit_forget_refusal(znode);
		facts_store_children(cache, znode, &children.children, &stat);
	} else if (question == ASK_DATA) {
		facts_store_value(cache, znode, value_new(data.data, &stat));
	}
	facts_store_stat(cache, znode, &stat);
	if (is_too_long)
		limit_note_refusal(cache, znode, children.children.count < 0);
	if (question != ASK_EXISTS)
		znode->readable = true;
	/* Whoever may read the znode may read its ACL, so the refusal is outdated. */
	if (question != ASK_EXISTS && znode->acl.is_refused)
		acl_outdate(znode);
	znode->known |= parts;
	znode->last_known = znode->known;
	output->request.parts = parts;
	trust_note_confirmed(cache, znode, output->request.sent_ms);
	return 0;
}

static void end_flight(struct cache *cache, const struct cache_output *output)
{
	cache->arming_count -= output->request.is_arming;
	output->znode->asking.asked &= ~output->request.question;
}

void ask_take_reply(struct cache *cache, struct cache_output *output, const struct zk_reply *reply)
{
	struct znode *znode = output->znode;
	enum cache_question question = output->request.question;
	struct jute_reader body = reply->body;
	bool is_replied = reply->outcome == ZK_OUTCOME_REPLIED;
	int32_t code = is_replied ? reply->code : ZK_CONNECTIONLOSS;
	/* Without a server for the timeout, a read is given up. */
	int error = reply->outcome == ZK_OUTCOME_LATE ? ETIMEDOUT : reply_errno(reply);

	facts_catch_up(cache, znode);
	znode->last_known = znode_last_known(cache, znode);
	end_flight(cache, output);
	cache->is_client_full = false;
	if (is_replied)
		trust_note_checked(cache, znode);
	if (reply->is_stale && !error)
		lru_keep(znode, true);
	if (!error)
		error = store_reply(cache, output, &body);
	else if (code == ZK_NONODE)
		facts_store_missing(cache, znode);
	else if (code == ZK_NOAUTH)
		znode->readable = false;
	if (question != ASK_EXISTS)
		znode->refused = code == ZK_NOAUTH;

	output->request.sets_watch &= !reply->is_stale;
	if (output->request.sets_watch && !error)
		trust_note_armed(znode, znode->trust.armed |
						(question == ASK_CHILDREN ? ZNODE_CHILD_WATCH
									  : ZNODE_DATA_WATCH));
	if (question == ASK_CHILDREN)
		znode->asking.has_lost_list = output->request.sets_watch && !is_replied;
	/* Without a node, nothing else would arm the watch again, or tell of the change. */
	if (!is_replied && !cache->now.is_live &&
	    (output->request.is_arming || znode->watchers.changed || znode->asking.has_lost_list))
		arm_later(cache, znode);
	output->request.code = code;
	output->request.error = error;
	znode->use_count++;
	cache_queue(cache, output, CACHE_SEEN);
}

/* ENOSPC: the client keeps no more watches, so the znode is asked for each time. */
void ask_take_unsent(struct cache *cache, struct cache_output *output, int error)
{
	struct znode *znode = output->znode;
	bool is_wanted = !output->request.is_arming || !list_is_empty(&znode->asking.waiting);

	if (error == ENOSPC && output->request.sets_watch && is_wanted) {
		output->request.sets_watch = false;
		list_remove(&output->link);
		list_prepend(&cache->outputs[CACHE_REQUEST], &output->link);
		return;
	}
	end_flight(cache, output);
	znode->use_count++;
	/* A waiter that has its own question in flight does not depend on an arming one. */
	if (!output->request.is_arming || !znode->asking.asked)
		wake(cache, znode, parts_of(output->request.question), ZK_CONNECTIONLOSS, error);
	cache->is_client_full = error != ENOSPC;
	if (output->request.is_arming && error != ENOSPC)
		arm_later(cache, znode); /* The next reply goes on with it. */
	else if (output->request.is_arming)
		arm_next(cache);
	znode_unuse(cache, znode);
	list_remove(&output->link);
	free(output);
}
