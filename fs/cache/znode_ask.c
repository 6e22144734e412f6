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
#include "fs/cache/znode_impl.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/cache/listing.h"
#include "fs/cache/root.h"
#include "fs/cache/znode_stale.h"
#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/code.h"
#include "src/zk/list_limit.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

/* A list that is asked for only because of its Stat has this limit. */
enum { UNWANTED_LIST_SIZE_MAX = 1 << 20 };

enum question { ASK_EXISTS = 1, ASK_DATA = 2, ASK_CHILDREN = 4 };

/* A question in flight. */
struct asking {
	struct fs *fs;
	struct znode *znode;
	enum question question;
	uint32_t list_size_max; /* It is 0 if the request has no limit. */
	bool sets_watch;
	bool is_arming; /* counts in cache->arming_count */
	uint64_t id;
	msec_t sent_ms;
};

static unsigned parts_of(enum question question)
{
	switch (question) {
	case ASK_EXISTS:
		return ZNODE_STAT;
	case ASK_DATA:
		return ZNODE_STAT | ZNODE_DATA;
	case ASK_CHILDREN:
		return ZNODE_STAT | ZNODE_CHILDREN;
	}
	return 0;
}

/* Run those who need nothing else; after a failure, all who need what it should have brought. */
static void wake(struct fs *fs, struct znode *znode, unsigned brought, int32_t code, int error)
{
	struct list ready;

	list_init(&ready);
	list_for_each_safe (&znode->waiting, at) {
		struct asker *asker = list_item(at, struct asker, link);

		if (!(asker->missing & brought))
			continue;
		asker->missing &= ~brought;
		if (asker->missing == 0 || error) {
			list_remove(&asker->link);
			list_append(&ready, &asker->link);
		}
	}
	for (struct list *at; (at = list_first(&ready));) {
		struct asker *asker = list_item(at, struct asker, link);
		znode_then_fn then = asker->then;
		void *data = asker->data;
		bool is_recalled = error == ETIMEDOUT && znode_stale_recall(fs, znode, asker->want);

		list_remove(at);
		free(asker);
		then(data, is_recalled ? ZK_OK : code, is_recalled ? 0 : error, znode);
	}
}

static void ask(struct fs *fs, struct znode *znode, enum question question);
static void arm_next(struct fs *fs);

/* Ask by EXISTS for those who want the Stat only, as READ is missing. */
static bool falls_back_to_exists(struct fs *fs, struct znode *znode)
{
	bool falls_back = false;

	list_for_each_safe (&znode->waiting, at) {
		struct asker *asker = list_item(at, struct asker, link);

		if (asker->missing == ZNODE_STAT)
			falls_back = true;
	}
	if (falls_back && !(znode->asked & ASK_EXISTS))
		ask(fs, znode, ASK_EXISTS);
	return falls_back;
}

static void wake_unreadable(struct fs *fs, struct znode *znode, enum question question)
{
	struct list stat_only;

	list_init(&stat_only);
	list_for_each_safe (&znode->waiting, at) {
		if (list_item(at, struct asker, link)->missing == ZNODE_STAT) {
			list_remove(at);
			list_append(&stat_only, at);
		}
	}
	wake(fs, znode, parts_of(question), ZK_NOAUTH, EACCES);
	list_splice(&znode->waiting, &stat_only);
}

static int store_answer(const struct asking *asking, struct jute_reader *body, unsigned *ret_parts)
{
	struct fs *fs = asking->fs;
	struct znode *znode = asking->znode;
	enum question question = asking->question;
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
	if (is_too_long || (asking->list_size_max > 0 && children.children.count < 0)) {
		is_too_long |= asking->list_size_max == ZNODE_LIST_SIZE_MAX;
		parts = ZNODE_STAT;
	} else if (question == ASK_CHILDREN) {
		znode->unlistable.was_refused = false;
		znode_store_children(&fs->znodes, znode, &children.children);
		znode->children_pzxid = stat.pzxid;
		znode->children_cversion = stat.cversion;
	} else if (question == ASK_DATA) {
		znode_store_value(&fs->znodes, znode, value_new(data.data, &stat));
	}
	znode_store_stat(&fs->znodes, znode, &stat);
	if (is_too_long)
		znode_note_unlistable(znode, children.children.count < 0);
	if (question != ASK_EXISTS)
		znode->readable = true;
	/* Whoever may read the znode may read its ACL, so the refusal is outdated. */
	if (question != ASK_EXISTS && znode->acl.is_refused)
		znode->acl.is_known = false;
	znode->known |= parts;
	znode->last_known = znode->known;
	*ret_parts = parts;
	return 0;
}

static void ignore_reply(const struct zk_reply *reply, void *data)
{
}

/*
 * An EXISTS that came just after the deletion has left a watch that may never fire. It stays while
 * a question in flight may arm the same watch for a new znode; that answer comes here too.
 */
static void remove_watch_of_missing(struct fs *fs, const struct znode *znode)
{
	struct bytes path = znode_path(znode);
	struct zk_request request;

	if ((znode->asked & (ASK_EXISTS | ASK_DATA)) || fs_is_root(fs, path) ||
	    !zk_client_is_watching(client_session(fs->client), path, ZK_WATCHER_DATA))
		return;
	zk_request_remove_watches(&request, path, ZK_WATCHER_DATA);
	request.connection_bound = true;
	(void)client_submit(fs->client, &request, ignore_reply, NULL, NULL); /* or it stays */
}

/* A question that set a one-shot watch was answered. The watch is armed if the znode exists. */
static void note_armed(struct fs *fs, struct znode *znode, enum question question, unsigned parts,
		       int error, int32_t code)
{
	if (!error)
		znode->armed |= question == ASK_CHILDREN ? ZNODE_CHILD_WATCH : ZNODE_DATA_WATCH;
	if (!error && fs->znodes.on_seen)
		fs->znodes.on_seen(fs, znode, parts);
	else if (code == ZK_NONODE && fs->znodes.on_seen)
		fs->znodes.on_seen(fs, znode, 0);
	if (code == ZK_NONODE)
		remove_watch_of_missing(fs, znode);
	if (!error && znode->readable && znode->armed != ZNODE_BOTH_WATCHES)
		znode_arm(fs, znode_path(znode));
	/* No parent is watched that would report the return of a deleted root. */
	if (code == ZK_NONODE && fs_is_root(fs, znode_path(znode)) &&
	    !((question | znode->asked) & ASK_EXISTS))
		ask(fs, znode, ASK_EXISTS);
}

static bool is_list_awaited(const struct znode *znode)
{
	list_for_each (&znode->waiting, at)
		if (list_item(at, struct asker, link)->missing & ZNODE_CHILDREN)
			return true;
	return false;
}

/* A Stat has come. Those who still wait for the list need a refusal, or another question. */
static void pursue_list(struct fs *fs, struct znode *znode)
{
	if ((znode->asked & ASK_CHILDREN) || !is_list_awaited(znode))
		return;
	if (znode_is_unlistable(znode))
		wake(fs, znode, ZNODE_CHILDREN, ZK_MARSHALLINGERROR, EFBIG);
	else
		ask(fs, znode, ASK_CHILDREN);
}

/* An answer whose ACL is missing or outdated is not passed on: the question is asked again. */
static void wake_with_acl(struct fs *fs, struct znode *znode, enum question question,
			  unsigned parts)
{
	enum { ACL_TRIES_MAX = 32 };
	bool fits = znode->acl.is_known;

	if (root_is_link(fs, znode)) {
		znode->acl_tries = 0;
		znode->known = 0;
		wake(fs, znode, parts_of(question), ZK_NONODE, ENOENT);
	} else if (fits || list_is_empty(&znode->waiting) || ++znode->acl_tries == ACL_TRIES_MAX) {
		znode->acl_tries = 0;
		wake(fs, znode, parts, fits ? ZK_OK : ZK_MARSHALLINGERROR, fits ? 0 : EIO);
		pursue_list(fs, znode);
	} else if (!(znode->asked & question)) {
		ask(fs, znode, question);
	}
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct asking *asking = data;
	struct fs *fs = asking->fs;
	struct znode *znode = asking->znode;
	enum question question = asking->question;
	struct jute_reader body = reply->body;
	bool sets_watch = asking->sets_watch && !reply->is_stale;
	unsigned parts = 0;
	int32_t code = ZK_CONNECTIONLOSS;
	int error;

	znode_catch_up(fs, znode);
	znode->last_known = znode_last_known(fs, znode);
	fs->znodes.arming_count -= asking->is_arming;
	znode->asked &= ~(unsigned)question;
	if (reply->outcome == ZK_OUTCOME_LATE) {
		/* No server for the timeout: a read is given up. */
		client_abandon(fs->client, asking->id);
		error = ETIMEDOUT;
	} else {
		error = reply_errno(reply);
	}
	if (reply->outcome == ZK_OUTCOME_REPLIED) {
		code = reply->code;
		znode_note_checked(fs, znode);
	}
	znode->is_kept |= reply->is_stale && error == 0;

	if (error == 0)
		error = store_answer(asking, &body, &parts);
	else if (code == ZK_NONODE)
		znode_store_missing(fs, znode);
	else if (code == ZK_NOAUTH)
		znode->readable = false;
	if (error == 0)
		znode_note_confirmed(fs, znode, asking->sent_ms);
	/* Without a node, nothing else would arm the watch again, or tell of the change. */
	if (reply->outcome != ZK_OUTCOME_REPLIED && !fs->session_live &&
	    (asking->is_arming || znode->changed) && !list_is_linked(&znode->arming))
		list_append(&fs->znodes.to_arm, &znode->arming);
	free(asking);
	if (question != ASK_EXISTS)
		znode->refused = code == ZK_NOAUTH;

	/* Keep the entry while its callbacks run. */
	znode->use_count++;
	if (sets_watch)
		note_armed(fs, znode, question, parts, error, code);
	znode_recount(&fs->znodes, znode);
	if (!error && znode->use_count > 1 && fs->znodes.on_answered)
		fs->znodes.on_answered(fs, znode);
	if (code == ZK_NOAUTH && question != ASK_EXISTS && falls_back_to_exists(fs, znode))
		wake_unreadable(fs, znode, question);
	else if (!error)
		wake_with_acl(fs, znode, question, parts);
	else
		wake(fs, znode, parts_of(question), code == ZK_OK ? ZK_MARSHALLINGERROR : code,
		     error);
	/* Parts that no event covers are not kept. */
	if (!znode_is_busy(znode) && !znode_is_covered(fs, znode)) {
		znode->known = 0;
		if (znode->exists)
			journal_add(&fs->znodes.journal, znode_path(znode));
	}
	znode_unuse(fs, znode);
	arm_next(fs);
}

/* One-shot watches find the events in the lists. The Stat of a readable znode needs no list. */
static uint32_t list_size_max(const struct fs *fs, const struct znode *znode)
{
	return fs->znodes.one_shot || znode->readable || is_list_awaited(znode)
		       ? ZNODE_LIST_SIZE_MAX
		       : UNWANTED_LIST_SIZE_MAX;
}

static int submit(struct fs *fs, struct asking *asking, bool watch)
{
	struct bytes path = znode_path(asking->znode);
	struct zk_request request;

	asking->sets_watch = watch;
	asking->sent_ms = loop_now_ms(fs->loop);
	if (asking->question == ASK_DATA)
		zk_request_get_data(&request, path, watch);
	else if (asking->question == ASK_CHILDREN)
		zk_request_get_children2(&request, path, watch);
	else
		zk_request_exists(&request, path, watch);
	if (asking->question == ASK_CHILDREN && fs->znodes.limits_lists) {
		asking->list_size_max = list_size_max(fs, asking->znode);
		zk_request_limit_list(&request,
				      (struct zk_list_limit){asking->list_size_max, false});
	}
	return client_submit(fs->client, &request, on_reply, asking, &asking->id);
}

static void ask(struct fs *fs, struct znode *znode, enum question question)
{
	struct asking *asking = mem_zalloc(sizeof(*asking));
	int error;

	asking->fs = fs;
	asking->znode = znode;
	asking->question = question;
	znode->asked |= question;
	znode_acl_ask(fs, znode);
	error = submit(fs, asking, fs->znodes.one_shot);
	/* The client keeps no more watches, so the znode is asked for each time. */
	if (error == -ENOSPC)
		error = submit(fs, asking, false);
	if (!error)
		return;
	free(asking);
	znode->asked &= ~(unsigned)question;
	znode->use_count++;
	wake(fs, znode, parts_of(question), ZK_CONNECTIONLOSS, -error);
	znode_unuse(fs, znode);
}

static bool must_ask_children_first(const struct fs *fs, const struct znode *znode)
{
	return !znode->readable || (fs->znodes.one_shot && !(znode->armed & ZNODE_CHILD_WATCH));
}

/* The questions that bring those parts. */
static unsigned questions_for(const struct fs *fs, const struct znode *znode, unsigned missing)
{
	unsigned questions = 0;

	if (missing & ZNODE_DATA)
		questions |= ASK_DATA;
	if (missing & ZNODE_CHILDREN)
		questions |= ASK_CHILDREN;
	if (questions == 0 && znode->asked != 0)
		return 0; /* any answer brings the Stat */
	if (questions == 0)
		questions = must_ask_children_first(fs, znode) ? ASK_CHILDREN : ASK_EXISTS;
	return (questions & ASK_CHILDREN) && znode_is_unlistable(znode) ? ASK_DATA : questions;
}

void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	struct znode *znode = znode_entry(fs, path);
	struct asker *asker;
	unsigned questions;
	unsigned known;

	znode_proof_renew(fs, znode);
	if (want & ZNODE_CHILDREN)
		listing_restore(&fs->znodes, znode);
	/* A new Stat alone could show that the other parts are outdated. */
	known = znode_is_fresh(fs, znode) && (znode->known & ZNODE_STAT) ? znode->known : 0;
	want |= ZNODE_STAT;
	if ((want & known) == want || (fs->is_stale && znode_stale_recall(fs, znode, want))) {
		znode->use_count++;
		then(data, ZK_OK, 0, znode);
		znode_unuse(fs, znode);
		return;
	}
	/* Only a new Stat can confirm the refusal. */
	if (znode_is_unlistable(znode))
		known = 0;
	asker = mem_alloc(sizeof(*asker));
	*asker = (struct asker){.missing = want & ~known, .want = want, .then = then, .data = data};
	questions = questions_for(fs, znode, asker->missing) & ~znode->asked;
	list_init(&asker->link);
	list_append(&znode->waiting, &asker->link);

	znode->use_count++;
	for (unsigned question = ASK_EXISTS; question <= ASK_CHILDREN; question <<= 1) {
		if (questions & question)
			ask(fs, znode, (enum question)question);
	}
	znode_unuse(fs, znode);
}

void znode_refresh(struct fs *fs, struct bytes path, unsigned part)
{
	struct znode *znode;
	unsigned question;

	if (!fs->session_live)
		return;
	znode = znode_use(fs, path);
	question = questions_for(fs, znode, part) & ~znode->asked;
	if (question)
		ask(fs, znode, (enum question)question);
	znode_unuse(fs, znode);
}

void znode_refresh_acl(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_peek(fs, path);

	if (!znode || !fs->session_live)
		return;
	znode->acl.is_doubted = true;
	znode_acl_ask(fs, znode);
}

/* ---- one-shot watches ---- */

void znode_disarm(struct fs *fs, struct bytes path, unsigned watches)
{
	struct znode *znode = znode_peek(fs, path);

	journal_add(&fs->znodes.journal, path);
	if (!znode)
		return;
	listing_drop(&fs->znodes, znode);
	znode->armed &= ~watches;
	znode->known = 0;
	znode->last_known &= watches == ZNODE_CHILD_WATCH ? ~(unsigned)ZNODE_CHILDREN : 0;
	if (watches == ZNODE_BOTH_WATCHES)
		znode_note_gone(&fs->znodes, znode);
}

/* Ask the next question that arms a watch. True if it was sent, or isn't needed. */
static bool arm(struct fs *fs, struct znode *znode)
{
	unsigned wanted = znode->use_count > 0 ? ZNODE_BOTH_WATCHES : ZNODE_DATA_WATCH;
	enum question question = ASK_EXISTS;
	struct asking *asking;
	int error;

	if (znode_is_unlistable(znode))
		wanted = ZNODE_DATA_WATCH;
	if (wanted & ~znode->armed & ZNODE_CHILD_WATCH)
		question = ASK_CHILDREN;
	/* A question in flight arms its watch, and its answer asks for the other one. */
	if ((znode->armed & wanted) == wanted || (znode->asked & (unsigned)question))
		return true;
	asking = mem_zalloc(sizeof(*asking));
	asking->fs = fs;
	asking->znode = znode;
	asking->question = question;
	asking->is_arming = true;
	error = submit(fs, asking, true);
	if (error) {
		free(asking);
		return error == -ENOSPC; /* the client keeps no more watches: go on without */
	}
	znode->asked |= question;
	fs->znodes.arming_count++;
	return true;
}

/*
 * Arm the next znodes. If the client takes no more requests, the next answer
 * goes on; if there is no server, the comparison when it is back.
 */
static void arm_next(struct fs *fs)
{
	struct znode_cache *cache = &fs->znodes;
	struct list *first;

	while (fs->session_live && cache->arming_count < ZNODE_ARMING_MAX &&
	       (first = list_first(&cache->to_arm))) {
		struct znode *znode = list_item(first, struct znode, arming);

		if (!arm(fs, znode))
			return;
		list_remove(first);
	}
}

void znode_arm(struct fs *fs, struct bytes path)
{
	struct znode *znode = znode_entry(fs, path);

	if (!list_is_linked(&znode->arming))
		list_append(&fs->znodes.to_arm, &znode->arming);
	arm_next(fs);
}

void znode_held(struct fs *fs, struct znode *znode)
{
	if (!fs->znodes.one_shot || !znode)
		return;
	if (znode->armed != ZNODE_BOTH_WATCHES)
		znode_arm(fs, znode_path(znode));
	if (fs->znodes.on_held)
		fs->znodes.on_held(fs, znode);
}
