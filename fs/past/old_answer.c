/*
 * What the server says about old znodes. One question brings the Stat, the ACLs, and the value and
 * the list if they are small, so a lookup and the open after it take one round trip.
 *
 * Programs walk a directory in different orders: diff by name, cp by inode number, tar as listed.
 * So read-ahead follows no reader. Each lookup that has to wait fetches the next entries of the
 * list, twice as many as the one before.
 */
#include <errno.h>
#include <stdlib.h>

#include "fs/events/change.h"
#include "fs/past/ask.h"
#include "fs/past/latest.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum {
	LOOKUP_SIZE_MAX = 16 << 10,
	/* Read-ahead: */
	EARLY_SIZE_MAX = 4 << 10,
	WINDOW_FIRST = 4,
	WINDOW_MAX = 512,
	/* Nothing is read ahead while so many requests of the session are unanswered. */
	PENDING_MAX = 1024,
	PARTS = OLD_VALUE | OLD_NAMES,
};

struct waiter {
	struct list link;
	unsigned need;
	bool is_use; /* it counts in the root: an election must not end the moment of a diff */
	old_then_fn then;
	void *data;
};

/* ---- what is known ---- */

static struct old_stamp stamp_now(const struct fs *fs)
{
	zxid_t last_zxid = zk_client_last_zxid(client_session(fs->client));

	/* Without the recursive watch no notice arrives, so any transaction may be a chmod. */
	return (struct old_stamp){
		.asked_ms = loop_now_ms(fs->loop),
		.round = fs->cache->round,
		.mode_changes = fs->cache->watched ? change_notice_count(fs) : (uint64_t)last_zxid,
	};
}

static bool is_current(const struct old *old, unsigned need)
{
	const struct fs *fs = old->past->fs;
	struct old_stamp now;

	if (!old->is_answered || old->past->is_closing)
		return false;
	now = stamp_now(fs);
	return now.asked_ms - old->answered.asked_ms <
		       zk_client_timeout_ms(client_session(fs->client)) &&
	       now.round == old->answered.round &&
	       (!(need & OLD_MODES) || now.mode_changes == old->answered.mode_changes);
}

/* Of PARTS. The list tells the type of a znode whose children may all be lock contenders. */
static unsigned missing(const struct old *old, unsigned need)
{
	unsigned has = (old->value ? OLD_VALUE : 0) | (old->names ? OLD_NAMES : 0);

	if (need & OLD_UNSPENT)
		has &= ~old->spent;
	if (old->has_stat && !old->has_type)
		need |= OLD_NAMES;
	return need & PARTS & ~has;
}

/* ---- answers ---- */

static void find_type(struct old *old)
{
	if (!old->names && old != old->root && old->stat.num_children <= ZNODE_CONTENDERS_MAX)
		return;
	old->type = old_type_of(old, &old->stat, &old->attrs, old->value, old->names);
	old->has_type = true;
}

static void take_part(struct old *old, unsigned part, struct value **kept, struct bytes data)
{
	value_drop(*kept);
	*kept = value_new(data, &old->stat);
	old->spent &= ~part;
	if (part == OLD_NAMES)
		old->ahead_at = 0;
}

static int take_answer(struct old *old, const struct zk_past_znode *znode)
{
	const struct zk_stat *stat = &znode->stat;

	/* The servers have come back with another history, which uses the same zxids. */
	if (old->has_stat && (stat->czxid != old->stat.czxid || stat->mzxid != old->stat.mzxid ||
			      stat->mtime != old->stat.mtime)) {
		old_unname(old);
		return ESTALE;
	}
	old->has_stat = true;
	old->stat = *stat;
	old->attrs = old_attrs_of(&znode->acls, stat->aversion, old == old->root);
	old->last_attrs = old_attrs_of(&znode->last_acls, stat->aversion, old == old->root);
	old->newest_attrs = old_attrs_of(&znode->newest_acls, stat->aversion, old == old->root);
	if (old->asked_whole != OLD_NAMES && bytes_size(znode->data) == (size_t)stat->data_length)
		take_part(old, OLD_VALUE, &old->value, znode->data);
	if (stat->num_children == 0)
		take_part(old, OLD_NAMES, &old->names, bytes_of_text(""));
	else if (znode->children.count > 0)
		take_part(old, OLD_NAMES, &old->names, znode->children.encoded);
	if (missing(old, old->asked_whole) & old->asked_whole)
		return EIO;
	if (!old->has_type)
		find_type(old);
	old->answered = old->asked;
	old_keep(old);
	return 0;
}

static int ask(struct old *old, unsigned whole, int32_t size_max);

/* Run the waiters that need nothing more, and ask for what the others need. */
static void wake(struct old *old, int error)
{
	unsigned whole = 0;
	struct list ready;

	list_for_each (&old->waiting, at)
		whole |= missing(old, list_item(at, struct waiter, link)->need & PARTS);
	if (!error && whole)
		error = ask(old, whole, 0);
	list_init(&ready);
	list_for_each_safe (&old->waiting, at) {
		if (error || !missing(old, list_item(at, struct waiter, link)->need & PARTS)) {
			list_remove(at);
			list_append(&ready, at);
		}
	}
	list_for_each_item_safe (&ready, struct waiter, waiter) {
		if (waiter->is_use) {
			old_note_use(old);
			old->root->use_count--;
		}
		waiter->then(waiter->data, error);
		free(waiter);
	}
}

static void on_answer(void *data, int error, const struct zk_past_answer *answer)
{
	struct old *old = data;
	struct past *past = old->past;

	old->is_asking = false;
	if (!error)
		error = take_answer(old, &answer->znode);
	old->is_answered = !error;
	wake(old, error);
	old_drop(old, 1);
	old_trim(past);
}

/* ---- questions ---- */

/* Ask for the parts in whole; if that is 0, for all parts of at most size_max bytes. */
static int ask(struct old *old, unsigned whole, int32_t size_max)
{
	struct zk_past_question question = {
		.kind = ZK_PAST_ZNODE,
		.when = {ZK_WHEN_ZXID, old->root->zxid},
		.path = bytes_of_text(old->path),
		.parts = ZK_PAST_ACL | (whole != OLD_NAMES ? ZK_PAST_DATA : 0) |
			 (whole != OLD_VALUE ? ZK_PAST_CHILDREN : 0),
		.size_max = whole ? 0 : size_max,
	};
	int error = ask_past(old->past, &question, on_answer, old);

	if (error)
		return error;
	old_hold(old);
	old->is_asking = true;
	old->asked_whole = whole;
	old->asked = stamp_now(old->past->fs);
	return 0;
}

void old_get(struct old *old, unsigned need, old_then_fn then, void *data)
{
	struct waiter *waiter;
	int error = 0;

	if (old_is_latest(old)) {
		latest_get(old, need, then, data);
		return;
	}
	if (is_current(old, need) && !missing(old, need)) {
		then(data, 0);
		return;
	}
	if (!old->is_asking)
		error = ask(old, missing(old, need), LOOKUP_SIZE_MAX);
	if (error) {
		then(data, error);
		return;
	}
	waiter = mem_alloc(sizeof(*waiter));
	*waiter = (struct waiter){.need = need, .then = then, .data = data};
	waiter->is_use = !old_is_idle(old->root);
	old->root->use_count += waiter->is_use;
	list_append(&old->waiting, &waiter->link);
}

static void read_entry_ahead(struct old *dir, struct bytes name)
{
	struct old *entry;

	if (name_is_contender(name) || !zk_path_name_is_valid(name))
		return;
	entry = old_child(dir->past, dir, OLD_ZNODE, name);
	if (!entry->is_asking && !is_current(entry, 0))
		(void)ask(entry, 0, EARLY_SIZE_MAX); /* its lookup asks again */
	old_drop(entry, 1);
}

void old_read_ahead(struct old *dir)
{
	size_t *window = &dir->root->ahead_window;
	struct jute_strings names;
	struct bytes name;

	if (dir->past->is_closing || !dir->names || !dir->is_listed ||
	    zk_client_pending(client_session(dir->past->fs->client)) > PENDING_MAX)
		return;
	old_keep(dir);
	names = old_names(dir->names);
	for (size_t i = 0; i < *window; i++) {
		if (!jute_strings_next(&names, &dir->ahead_at, &name)) {
			dir->ahead_at = 0;
			break;
		}
		read_entry_ahead(dir, name);
	}
	if (*window < WINDOW_MAX)
		*window = *window ? 2 * *window : WINDOW_FIRST;
}
