/*
 * The cache of znodes.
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
 * znode is known to be readable.
 *
 * Without a recursive watch each question sets a one-shot watch, and CHILDREN is
 * followed by EXISTS, so that both watches are armed. EXISTS never goes first:
 * of a missing znode it would leave a watch for ever.
 */
#include "fs/core/znode.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/announced.h"
#include "fs/core/fs.h"
#include "fs/core/reply.h"
#include "fs/core/request.h"
#include "fs/core/znode_stale.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum { ZXID_OF_NOTHING = -1 }; /* no transaction has it */

enum question { ASK_EXISTS = 1, ASK_DATA = 2, ASK_CHILDREN = 4 };

struct asker {
	struct list link; /* in znode->waiting */
	unsigned missing; /* ZNODE_* that it still waits for */
	unsigned want;
	znode_then_fn then;
	void *data;
};

/* A question in flight. */
struct asking {
	struct fs *fs;
	struct znode *znode;
	enum question question;
	bool sets_watch;
	bool is_arming; /* counts in cache->arming_count */
	uint64_t id;
};

/* ---- entries ---- */

static struct bytes znode_path(const struct znode *znode)
{
	return map_entry_key(&znode->by_path);
}

static size_t memory_of(const struct znode *znode)
{
	size_t size = znode->value ? znode->value->size : 0;

	return znode->children_memory ? size + (size_t)znode->children.encoded.size : size;
}

static void set_value(struct znode_cache *cache, struct znode *znode, struct value *value)
{
	cache->size -= memory_of(znode);
	value_drop(znode->value);
	znode->value = value;
	cache->size += memory_of(znode);
	if (!value)
		znode->known &= ~(unsigned)ZNODE_DATA;
}

static void set_children(struct znode_cache *cache, struct znode *znode,
			 const struct jute_strings *children)
{
	cache->size -= memory_of(znode);
	free(znode->children_memory);
	znode->children_memory = NULL;
	znode->children = JUTE_STRINGS_NULL;
	if (children) {
		znode->children_memory =
			mem_dup(children->encoded.data, bytes_size(children->encoded));
		znode->children = *children;
		znode->children.encoded.data = znode->children_memory;
	} else {
		znode->known &= ~(unsigned)ZNODE_CHILDREN;
	}
	cache->size += memory_of(znode);
}

static struct znode *entry_new(struct znode_cache *cache, struct bytes path)
{
	struct znode *znode = mem_zalloc(sizeof(*znode));

	znode->path = bytes_dup(path);
	znode->children = JUTE_STRINGS_NULL;
	list_init(&znode->waiting);
	list_init(&znode->arming);
	list_init(&znode->formers);
	list_init(&znode->lru);
	list_append(&cache->lru, &znode->lru);
	map_insert(&cache->by_path, &znode->by_path, bytes_of_text(znode->path));
	return znode;
}

static void entry_free(struct znode_cache *cache, struct znode *znode)
{
	ASSERT(list_is_empty(&znode->waiting) && znode->asked == 0);
	set_value(cache, znode, NULL);
	set_children(cache, znode, NULL);
	znode_acl_drop(cache, znode);
	map_remove(&cache->by_path, &znode->by_path);
	list_remove(&znode->lru);
	announced_free(znode->announced);
	free(znode->path);
	free(znode);
}

static bool is_busy(const struct znode *znode)
{
	return znode->asked != 0 || !list_is_empty(&znode->waiting) ||
	       list_is_linked(&znode->arming);
}

/* Whether it tells what no server knows. */
static bool is_remembered(const struct znode *znode)
{
	return znode->listed_ms || znode->file_czxid || znode->replaced_count || znode->is_kept;
}

/*
 * Drop memory, least recently used first; then entries that no node uses. Only a
 * few entries are looked at each time, for all may be in use.
 */
static void shrink(struct znode_cache *cache)
{
	enum { SCAN_MAX = 32 };

	for (int i = 0; i < SCAN_MAX; i++) {
		bool too_big = cache->size > ZNODE_CACHE_SIZE_MAX;
		bool too_many = cache->by_path.count > ZNODE_COUNT_MAX;
		struct list *oldest = list_first(&cache->lru);
		struct znode *znode;

		if (!oldest || (!too_big && !too_many))
			return;
		list_remove(oldest);
		list_append(&cache->lru, oldest);
		znode = list_item(oldest, struct znode, lru);
		if (is_busy(znode))
			continue;
		if (too_big) {
			set_value(cache, znode, NULL);
			set_children(cache, znode, NULL);
			znode_acl_drop(cache, znode);
		}
		if (znode->use_count == 0 && (too_many || !znode->file_czxid))
			entry_free(cache, znode);
	}
}

static struct znode *entry_find(const struct fs *fs, struct bytes path)
{
	struct map_entry *found = map_find(&fs->znodes.by_path, path);

	return found ? map_item(found, struct znode, by_path) : NULL;
}

static struct znode *entry_get(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_find(fs, path);

	if (!znode)
		return entry_new(&fs->znodes, path);
	list_remove(&znode->lru);
	list_append(&fs->znodes.lru, &znode->lru);
	return znode;
}

void znode_cache_init(struct znode_cache *cache)
{
	*cache = (struct znode_cache){0};
	map_init(&cache->by_path);
	map_init(&cache->by_hash);
	list_init(&cache->lru);
	list_init(&cache->to_arm);
}

void znode_cache_release(struct znode_cache *cache)
{
	map_for_each (&cache->by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		/* The client is gone, so no answers come any more. */
		list_for_each_safe (&znode->waiting, link)
			free(list_item(link, struct asker, link));
		list_init(&znode->waiting);
		znode->asked = 0;
		list_remove(&znode->arming);
		entry_free(cache, znode);
	}
	ASSERT(cache->size == 0);
	map_release(&cache->by_path);
	map_release(&cache->by_hash);
}

struct znode *znode_peek(const struct fs *fs, struct bytes path)
{
	return entry_find(fs, path);
}

struct znode *znode_use(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_get(fs, path);

	znode->use_count++;
	return znode;
}

void znode_unuse(struct fs *fs, struct znode *znode)
{
	ASSERT(znode->use_count > 0);
	/* An entry with known parts may be of use again. */
	if (--znode->use_count == 0 && znode->known == 0 && !is_remembered(znode) &&
	    !is_busy(znode))
		entry_free(&fs->znodes, znode);
}

/* ---- what is known ---- */

static void note_checked(const struct fs *fs, struct znode *znode)
{
	znode->checked_ms = loop_now_ms(fs->loop);
	znode->checked_round = fs->znodes.round;
}

/* Names that came or went without an event are dated by the answer that shows it. */
static void date_list(struct znode *znode, const struct zk_stat *stat)
{
	if (znode->exists && znode->stat.czxid != stat->czxid)
		znode->listed_ms = 0;
	else if (znode->exists && znode->stat.pzxid != stat->pzxid && !znode->is_listed_ms_new)
		znode->listed_ms = msec_wall();
	znode->is_listed_ms_new = false;
}

/* The zxids of a new Stat tell whether the value and the list from before still hold. */
static void set_stat(struct znode *znode, const struct zk_stat *stat)
{
	date_list(znode, stat);
	if (znode->stat.aversion != stat->aversion)
		znode->readable = false;
	znode->exists = true;
	znode->stat = *stat;
	znode_acl_check(znode);
	znode->known = ZNODE_STAT;
	if (znode->value && znode->value->czxid == stat->czxid &&
	    znode->value->mzxid == stat->mzxid)
		znode->known |= ZNODE_DATA;
	if (znode->children_memory && znode->children_pzxid == stat->pzxid &&
	    znode->children_cversion == stat->cversion &&
	    znode->children.count == stat->num_children)
		znode->known |= ZNODE_CHILDREN;
	znode->last_known = znode->known;
}

static void set_missing(struct fs *fs, struct znode *znode)
{
	set_value(&fs->znodes, znode, NULL);
	set_children(&fs->znodes, znode, NULL);
	znode_acl_drop(&fs->znodes, znode);
	znode->exists = false;
	znode->readable = false;
	znode->known = znode->last_known = 0;
	znode->file_czxid = 0;
	memset(&znode->stat, 0, sizeof(znode->stat));
}

void znode_listed_anew(struct fs *fs, struct bytes path)
{
	struct znode *dir;

	if (bytes_equal_text(path, "/"))
		return;
	znode_forget(fs, zk_path_parent(path), ZNODE_STAT | ZNODE_CHILDREN);
	dir = entry_find(fs, zk_path_parent(path));
	if (!dir)
		return;
	dir->listed_ms = msec_wall();
	dir->is_listed_ms_new = true;
}

void znode_noticed(struct fs *fs, struct bytes parent)
{
	struct znode *znode = entry_find(fs, parent);

	znode_forget(fs, parent, ZNODE_STAT | ZNODE_CHILDREN);
	if (znode)
		znode->is_listed_ms_new = true;
}

void znode_made_as_file(struct fs *fs, struct bytes path, zxid_t czxid)
{
	if (fs->options->emptydir)
		entry_get(fs, path)->file_czxid = czxid;
}

void znode_created(struct fs *fs, struct bytes path, struct bytes data, const struct zk_stat *stat)
{
	struct znode *znode = entry_get(fs, path);

	if (!bytes_is_null(data) && data.size == 0)
		znode_made_as_file(fs, path, stat->czxid);
	set_stat(znode, stat);
	set_value(&fs->znodes, znode, value_new(data, stat));
	set_children(&fs->znodes, znode, &(struct jute_strings){.encoded = {.data = ""}});
	znode->children_pzxid = stat->pzxid;
	znode->children_cversion = stat->cversion;
	znode->known = znode->last_known = ZNODE_STAT | ZNODE_DATA | ZNODE_CHILDREN;
	note_checked(fs, znode);
	/* With another ACL this session may lack READ, and so events. */
	znode->readable =
		!fs->options->posix && strcmp(fs->options->acl, "world:anyone:cdrwa") == 0;
	znode_listed_anew(fs, path);
	shrink(&fs->znodes);
}

void znode_set(struct fs *fs, struct bytes path, struct value *value, const struct zk_stat *stat)
{
	struct znode *znode = entry_get(fs, path);

	if (value)
		set_value(&fs->znodes, znode, value_hold(value));
	set_stat(znode, stat);
	note_checked(fs, znode);
	shrink(&fs->znodes);
}

void znode_set_replied(struct fs *fs, struct bytes path, struct bytes data,
		       const struct zk_reply *reply)
{
	struct zk_stat stat;
	struct value *value;

	if (!reply_stat(reply, &stat)) {
		znode_forget(fs, path, ZNODE_STAT | ZNODE_DATA);
		return;
	}
	value = value_new(data, &stat);
	znode_set(fs, path, value, &stat);
	value_drop(value);
}

void znode_deleted(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_find(fs, path);

	if (znode)
		set_missing(fs, znode);
	znode_listed_anew(fs, path);
}

void znode_forget(struct fs *fs, struct bytes path, unsigned parts)
{
	struct znode *znode = entry_find(fs, path);

	if (!znode)
		return;
	znode->known &= ~(parts | ZNODE_STAT);
	/* A directory whose names have changed still leads to the files in it. */
	znode->last_known &= parts == (ZNODE_STAT | ZNODE_CHILDREN) ? ~(unsigned)ZNODE_CHILDREN : 0;
	if (parts & ZNODE_ACL)
		znode->acl.is_known = false;
}

void znode_doubt(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_find(fs, path);

	if (!znode)
		return;
	set_value(&fs->znodes, znode, NULL);
	set_children(&fs->znodes, znode, NULL);
	znode->readable = false;
	znode->acl.is_known = false;
	znode->known = znode->last_known = 0;
}

void znode_forget_all(struct fs *fs)
{
	map_for_each (&fs->znodes.by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		znode->known = znode->last_known = 0;
		znode->is_kept = false;
		if (znode->use_count == 0 && !is_remembered(znode) && !is_busy(znode))
			entry_free(&fs->znodes, znode);
	}
}

void znode_forget_zxids(struct fs *fs)
{
	map_for_each (&fs->znodes.by_path, at) {
		struct znode *znode = map_item(at, struct znode, by_path);

		set_value(&fs->znodes, znode, NULL);
		znode->children_pzxid = ZXID_OF_NOTHING;
		znode->acl.is_known = false;
		if (znode->announced)
			znode->announced->mzxid = ZXID_OF_NOTHING;
	}
}

/* ---- asking ---- */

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
static void wake(struct fs *fs, struct znode *znode, enum question question, int32_t code,
		 int error)
{
	unsigned brought = parts_of(question);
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
	wake(fs, znode, question, ZK_NOAUTH, EACCES);
	list_splice(&znode->waiting, &stat_only);
}

static int store_answer(struct fs *fs, struct znode *znode, enum question question,
			struct jute_reader *body)
{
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

	if (question == ASK_CHILDREN) {
		set_children(&fs->znodes, znode, &children.children);
		znode->children_pzxid = stat.pzxid;
		znode->children_cversion = stat.cversion;
	} else if (question == ASK_DATA) {
		set_value(&fs->znodes, znode, value_new(data.data, &stat));
	}
	set_stat(znode, &stat);
	if (question != ASK_EXISTS)
		znode->readable = true;
	/* Whoever may read the znode may read its ACL, so the refusal is outdated. */
	if (question != ASK_EXISTS && znode->acl.is_refused)
		znode->acl.is_known = false;
	znode->known |= parts_of(question);
	znode->last_known = znode->known;
	return 0;
}

/* A question that set a one-shot watch was answered. The watch is armed if the znode exists. */
static void note_armed(struct fs *fs, struct znode *znode, enum question question, int error,
		       int32_t code)
{
	if (!error)
		znode->armed |= question == ASK_CHILDREN ? ZNODE_CHILD_WATCH : ZNODE_DATA_WATCH;
	if (!error && fs->znodes.on_seen)
		fs->znodes.on_seen(fs, znode, parts_of(question));
	else if (code == ZK_NONODE && fs->znodes.on_seen)
		fs->znodes.on_seen(fs, znode, 0);
	if (!error && znode->readable && znode->armed != ZNODE_BOTH_WATCHES)
		znode_arm(fs, znode_path(znode));
}

/* An answer whose ACL is missing or outdated is not passed on: the question is asked again. */
static void wake_with_acl(struct fs *fs, struct znode *znode, enum question question)
{
	enum { ACL_TRIES_MAX = 32 };
	bool fits = znode->acl.is_known;

	if (fits || list_is_empty(&znode->waiting) || ++znode->acl_tries == ACL_TRIES_MAX) {
		znode->acl_tries = 0;
		wake(fs, znode, question, fits ? ZK_OK : ZK_MARSHALLINGERROR, fits ? 0 : EIO);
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
	uint64_t id = asking->id;
	int32_t code = ZK_CONNECTIONLOSS;
	int error;

	fs->znodes.arming_count -= asking->is_arming;
	free(asking);
	znode->asked &= ~(unsigned)question;
	if (reply->outcome == ZK_OUTCOME_LATE) {
		/* No server for the timeout: a read is given up. */
		client_abandon(fs->client, id);
		error = ETIMEDOUT;
	} else {
		error = reply_errno(reply);
	}
	if (reply->outcome == ZK_OUTCOME_REPLIED) {
		code = reply->code;
		note_checked(fs, znode);
	}
	znode->is_kept |= reply->is_stale && error == 0;

	if (error == 0)
		error = store_answer(fs, znode, question, &body);
	else if (code == ZK_NONODE)
		set_missing(fs, znode);
	else if (code == ZK_NOAUTH)
		znode->readable = false;
	if (question != ASK_EXISTS)
		znode->refused = code == ZK_NOAUTH;

	/* Keep the entry while its callbacks run. */
	znode->use_count++;
	if (sets_watch)
		note_armed(fs, znode, question, error, code);
	if (!error && znode->use_count > 1 && fs->znodes.on_answered)
		fs->znodes.on_answered(fs, znode);
	if (code == ZK_NOAUTH && question != ASK_EXISTS && falls_back_to_exists(fs, znode))
		wake_unreadable(fs, znode, question);
	else if (!error)
		wake_with_acl(fs, znode, question);
	else
		wake(fs, znode, question, code == ZK_OK ? ZK_MARSHALLINGERROR : code, error);
	/* Parts that no event covers are not kept. */
	if (!is_busy(znode) && !znode_is_covered(fs, znode))
		znode->known = 0;
	znode_unuse(fs, znode);
	arm_next(fs);
	shrink(&fs->znodes);
}

static int submit(struct fs *fs, struct asking *asking, bool watch)
{
	struct bytes path = znode_path(asking->znode);
	struct zk_request request;

	asking->sets_watch = watch;
	if (asking->question == ASK_DATA)
		zk_request_get_data(&request, path, watch);
	else if (asking->question == ASK_CHILDREN)
		zk_request_get_children2(&request, path, watch);
	else
		zk_request_exists(&request, path, watch);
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
	wake(fs, znode, question, ZK_CONNECTIONLOSS, -error);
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
	return questions;
}

void znode_get(struct fs *fs, struct bytes path, unsigned want, znode_then_fn then, void *data)
{
	struct znode *znode = entry_get(fs, path);
	unsigned known = znode_is_fresh(fs, znode) ? znode->known : 0;
	struct asker *asker;
	unsigned questions;

	want |= ZNODE_STAT;
	if ((want & known) == want || (fs->is_stale && znode_stale_recall(fs, znode, want))) {
		znode->use_count++;
		then(data, ZK_OK, 0, znode);
		znode_unuse(fs, znode);
		return;
	}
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

void znode_recheck(struct fs *fs, struct znode *znode)
{
	if (znode->asked == 0 && znode_is_fresh(fs, znode))
		ask(fs, znode, ASK_EXISTS);
}

/* ---- one-shot watches ---- */

void znode_disarm(struct fs *fs, struct bytes path, unsigned watches)
{
	struct znode *znode = entry_find(fs, path);

	if (!znode)
		return;
	znode->armed &= ~watches;
	znode->known = 0;
	znode->last_known &= watches == ZNODE_CHILD_WATCH ? ~(unsigned)ZNODE_CHILDREN : 0;
}

/* Ask the next question that arms a watch. True if it was sent, or isn't needed. */
static bool arm(struct fs *fs, struct znode *znode)
{
	unsigned wanted = znode->use_count > 0 ? ZNODE_BOTH_WATCHES : ZNODE_DATA_WATCH;
	enum question question = ASK_EXISTS;
	struct asking *asking;
	int error;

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

	while (!fs->is_stale && cache->arming_count < ZNODE_ARMING_MAX &&
	       (first = list_first(&cache->to_arm))) {
		struct znode *znode = list_item(first, struct znode, arming);

		if (!arm(fs, znode))
			return;
		list_remove(first);
	}
}

void znode_arm(struct fs *fs, struct bytes path)
{
	struct znode *znode = entry_get(fs, path);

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
