/* The states of one contender. */
#include "fs/lock/contender_impl.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "fs/base/reply.h"
#include "fs/file/file.h"
#include "fs/request/timer.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum { RETRY_MS = 200 };

/* A reader that has just got its lock needs about five round trips to try an upgrade and unlock. */
enum { GRACE_ROUND_TRIPS = 10, GRACE_MIN_MS = 20, GRACE_MAX_MS = 2000 };

static void abandon(const struct contender *contender, uint64_t *id)
{
	if (*id)
		client_abandon(contender->fs->client, *id);
	*id = 0;
}

static void end_grant(struct contender *contender, enum grant_state state)
{
	if (!contender->grant)
		return;
	contender->grant->state = state;
	grant_drop(contender->grant);
	contender->grant = NULL;
}

void contender_release_grant(struct contender *contender, struct grant *grant)
{
	contender->grant = grant_hold(grant);
	grant->state = GRANT_RELEASING;
	if (contender->sharer_count > 0 || contender->is_unlinked)
		end_grant(contender, GRANT_RELEASED); /* no delete follows */
}

void contender_free(struct contender *contender)
{
	end_grant(contender, GRANT_LOST);
	abandon(contender, &contender->early_id);
	list_remove(&contender->link);
	timer_free(contender->grace);
	free(contender->lock);
	free(contender->path);
	free(contender->predecessor);
	free(contender->beside);
	free(contender->who);
	free(contender);
}

void contender_tell(struct contender *contender, int error)
{
	contender_then_fn then = contender->then;

	contender->then = NULL;
	if (then)
		then(contender->data, error);
}

/* Remove its znode, if it has one; then it is freed. */
void contender_end(struct contender *contender)
{
	if (contender->sharer_count > 0) {
		contender->sharer_count--;
		return;
	}
	contender->then = NULL;
	abandon(contender, &contender->verify_id);
	/* A create under way decides what there is to remove. */
	if (contender->state == CREATING && contender->is_asking) {
		contender->may_wait = false;
		return;
	}
	contender->state = ENDING;
	if (!contender->is_asking)
		contender_act(contender);
}

static void contender_fail(struct contender *contender, int error)
{
	contender_tell(contender, error);
	contender_end(contender);
}

/* ---- the client ---- */

void contenders_retry(struct fs *fs)
{
	list_for_each_item_safe (&fs->locks.contenders->all, struct contender, contender) {
		int failed = contender->failed;

		contender->failed = 0;
		if (failed)
			contender_fail(contender, failed);
		if (failed || contender->is_asking)
			continue;
		if (contender->state == WAITING)
			contender->state = LOOKING;
		contender_act(contender);
	}
}

static void on_retry(uv_timer_t *timer)
{
	contenders_retry(((struct contenders *)timer->data)->fs);
}

static void retry_in(struct contender *contender, uint64_t ms)
{
	timer_start(&contender->fs->locks.contenders->retry, on_retry, ms);
}

static void submit(struct contender *contender, struct zk_request *request,
		   zk_client_on_reply *on_reply)
{
	int error;

	request->session_bound = request->skips_barrier = true;
	contender->is_asking = true;
	error = fetch_submit(contender->fs, request, on_reply, contender, NULL);
	if (!error)
		return;
	contender->is_asking = false;
	if (error != -EAGAIN && contender->then)
		contender->failed = error == -ESHUTDOWN ? EIO : -error;
	/* Whoever has given up isn't told, but its znode must go as soon as there is a server. */
	retry_in(contender, contender->failed ? 0 : RETRY_MS);
}

/*
 * A contender outdates what the cache knows of the file, and the next open would wait for that. So
 * the file is asked for at once, unless its list is long with other contenders.
 */
static void refresh_file(const struct contender *contender)
{
	struct bytes path = bytes_of_text(contender->lock);
	const struct znode *znode = znode_peek(fs_cache(contender->fs), path);

	if (znode && znode->stat.num_children <= 1)
		znode_refresh(fs_cache(contender->fs), path, ZNODE_CHILDREN);
}

/*
 * The part of each answer that is the same for all: false if it isn't the last one, or
 * if the contender is at its end.
 */
static bool take_answer(struct contender *contender, const struct zk_reply *reply)
{
	if (reply->outcome == ZK_OUTCOME_LATE) {
		/* The caller has waited long enough; what was sent goes on. */
		contender_tell(contender, ETIMEDOUT);
		return false;
	}
	contender->is_asking = false;
	if (reply->outcome == ZK_OUTCOME_EXPIRED) {
		contender_tell(contender, EIO);
		contender_free(contender);
		return false;
	}
	return true;
}

/* ---- CREATING ---- */

static void on_created(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;
	struct zk_create2_response created;
	int error;

	if (!take_answer(contender, reply))
		return;
	if (reply->outcome == ZK_OUTCOME_UNKNOWN || !contender->then)
		abandon(contender, &contender->early_id);
	if (reply->outcome == ZK_OUTCOME_UNKNOWN) {
		contender->is_uncertain = true;
		contender->state = LOOKING;
		contender_act(contender);
		return;
	}
	if (reply->code == ZK_INVALIDACL && contender->grants_to_auth && contender->then) {
		contender->fs->locks.contenders->is_anonymous = true;
		abandon(contender, &contender->early_id);
		contender_act(contender);
		return;
	}
	error = reply_errno(reply);
	if (!error && !reply_created(reply, &created))
		error = EIO;
	if (error) {
		contender_tell(contender,
			       reply->code == ZK_NOCHILDRENFOREPHEMERALS ? ENOLCK : error);
		contender_free(contender);
		return;
	}
	contender->path = bytes_dup(created.path);
	contender->czxid = created.stat.czxid;
	contender->state = contender->then ? LOOKING : ENDING;
	if (contender->early_id)
		contender->is_asking = true;
	else
		contender_act(contender);
}

static void on_list(const struct zk_reply *reply, void *data);

static void on_early_list(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;

	if (contender->state == CREATING) {
		abandon(contender,
			&contender->early_id); /* it has overtaken the answer to the create */
		return;
	}
	if (reply->outcome != ZK_OUTCOME_LATE)
		contender->early_id = 0;
	on_list(reply, contender);
}

/* A session's requests are executed in order, so this list has the new contender. */
static void send_early_list(struct contender *contender)
{
	struct zk_request request;

	zk_request_get_children2(&request, bytes_of_text(contender->lock), false);
	request.session_bound = true;
	/* After a failure, the list follows the answer. */
	(void)fetch_submit(contender->fs, &request, on_early_list, contender, &contender->early_id);
}

/* An ip entry is assumed to cover this machine. If it does not, commits fail with EACCES. */
static bool lets_creator_read(const struct zk_acls *acls)
{
	struct zk_acl acl;

	for (size_t at = 0; zk_acls_next(acls, &at, &acl);)
		if ((acl.perms & ZK_PERM_READ) &&
		    (bytes_equal_text(acl.scheme, "world") ||
		     bytes_equal_text(acl.scheme, "auth") || bytes_equal_text(acl.scheme, "ip")))
			return true;
	return false;
}

/* The ACL of new znodes, and READ for this session: a fence and a watch both need that. */
static struct zk_acls choose_acls(struct contender *contender, struct buf *memory)
{
	const struct zk_acls *acls = file_acls(contender->fs);
	const struct zk_acl auth = {ZK_PERM_READ, bytes_of_text("auth"), bytes_of_text("")};
	const struct zk_acl world = {ZK_PERM_READ, bytes_of_text("world"), bytes_of_text("anyone")};

	if (lets_creator_read(acls))
		return *acls;
	contender->grants_to_auth = !contender->fs->locks.contenders->is_anonymous;
	buf_append(memory, acls->encoded.data, bytes_size(acls->encoded));
	zk_acl_write(memory, contender->grants_to_auth ? &auth : &world);
	return (struct zk_acls){acls->count + 1, buf_bytes(memory)};
}

static void send_create(struct contender *contender)
{
	struct zk_request request;
	struct zk_acls acls;
	struct buf memory;
	char *path = mem_printf("%s%s%s%s", contender->lock,
				strcmp(contender->lock, "/") == 0 ? "" : "/", contender->id,
				contender->exclusive ? "__lock__" : "__rlock__");

	buf_init(&memory, SIZE_MAX); /* the option bounds it */
	acls = choose_acls(contender, &memory);
	zk_request_create(&request, bytes_of_text(path), bytes_of_text(contender->who), &acls,
			  ZK_EPHEMERAL_SEQUENTIAL, 0);
	buf_release(&memory);
	free(path);
	author_sign(&contender->fs->authors, &contender->author, &request);
	submit(contender, &request, on_created);
	if (!contender->is_asking)
		return;
	send_early_list(contender);
	refresh_file(contender);
}

/* ---- LOOKING ---- */

/* The counter wraps, so the difference tells which was earlier. */
static bool is_earlier(const struct contender_name *a, const struct contender_name *b)
{
	return (int32_t)((uint32_t)a->number - (uint32_t)b->number) < 0;
}

static bool holds_up(const struct contender_name *a, const struct contender_name *b)
{
	return is_earlier(a, b) && (a->exclusive || b->exclusive);
}

bool contender_waits(const struct contender_name *contender, const struct jute_strings *names)
{
	struct contender_name other;
	struct bytes name;

	for (size_t at = 0; jute_strings_next(names, &at, &name);)
		if (name_parse_contender(name, &other) && holds_up(&other, contender))
			return true;
	return false;
}

struct found {
	struct bytes own; /* null: it isn't there */
	struct contender_name own_name;
	struct bytes before; /* the last one that holds it up; null: none */
	bool is_behind_writer;
	bool is_behind_curator;
};

static bool is_own(const struct contender *contender, struct bytes name,
		   const struct contender_name *parsed)
{
	return parsed->token ? parsed->token == contender->czxid
			     : memcmp(name.data, contender->id, CONTENDER_ID_SIZE) == 0;
}

static bool is_blocker(const struct contender *contender, const struct found *found,
		       struct bytes name, struct contender_name *ret_parsed)
{
	return name_parse_contender(name, ret_parsed) && holds_up(ret_parsed, &found->own_name) &&
	       !(contender->beside && bytes_equal_text(name, contender->beside));
}

static struct found find(const struct contender *contender, const struct jute_strings *names)
{
	struct found found = {.own = BYTES_NULL, .before = BYTES_NULL};
	struct contender_name before = {0};
	struct contender_name other;
	struct bytes name;

	for (size_t at = 0; bytes_is_null(found.own) && jute_strings_next(names, &at, &name);)
		if (name_parse_contender(name, &found.own_name) &&
		    is_own(contender, name, &found.own_name))
			found.own = name;
	for (size_t at = 0; !bytes_is_null(found.own) && jute_strings_next(names, &at, &name);) {
		if (!is_blocker(contender, &found, name, &other))
			continue;
		found.is_behind_writer |= other.exclusive;
		found.is_behind_curator |= other.is_curators;
		if (bytes_is_null(found.before) || is_earlier(&before, &other)) {
			found.before = name;
			before = other;
		}
	}
	return found;
}

static void hold(struct contender *contender)
{
	contender->state = HELD;
	contender->must_verify = !contender->fs->cache->watched || contender->czxid == 0;
	contender_act(contender);
	contender_tell(contender, 0);
}

static void begin_waiting(struct contender *contender, struct bytes predecessor)
{
	free(contender->predecessor);
	contender->predecessor = zk_path_join(bytes_of_text(contender->lock), predecessor);
	contender->state = WAITING;
	contender_act(contender);
}

static void on_grace_over(uv_timer_t *timer)
{
	struct contender *contender = timer->data;

	if (contender->then)
		contender_fail(contender, EWOULDBLOCK);
}

/* The time that the create and the first list have taken stands for a round trip. */
static void begin_grace(struct contender *contender)
{
	msec_t trip_ms = loop_now_ms(contender->fs->loop) - contender->begun_ms;
	msec_t grace_ms = number_min(GRACE_MIN_MS + GRACE_ROUND_TRIPS * trip_ms, GRACE_MAX_MS);

	contender->grace = timer_new(contender->fs, contender);
	timer_start(contender->grace, on_grace_over, (uint64_t)grace_ms);
}

/* After a step of placing, the next list decides what remains to be done. */
static void end_placing_step(struct contender *contender, int error)
{
	if (error && contender->then)
		contender_fail(contender, error == ENOENT ? EIO : error);
	else
		contender_act(contender);
}

static void on_token(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;
	struct zk_get_data_response own;
	int error = reply_data(reply, &own);

	if (!take_answer(contender, reply))
		return;
	if (!error)
		contender->czxid = own.stat.czxid;
	end_placing_step(contender, error);
}

static void on_placed(const struct zk_reply *reply, void *data)
{
	int32_t code;
	size_t at;

	if (take_answer(data, reply))
		end_placing_step(
			data, reply_is_unknown(reply) ? 0 : reply_multi_errno(reply, &code, &at));
}

static void place(struct contender *contender)
{
	struct zk_request request;
	struct zk_acls acls;
	struct buf memory;
	char *name;
	char *path;

	if (contender->czxid == 0) {
		zk_request_get_data(&request, contender_path(contender), false);
		submit(contender, &request, on_token);
		return;
	}
	name = name_place_contender(zk_path_name(contender_path(contender)), contender->czxid);
	path = zk_path_join(bytes_of_text(contender->lock), bytes_of_text(name));
	buf_init(&memory, SIZE_MAX); /* the option bounds it */
	acls = choose_acls(contender, &memory);
	zk_request_multi_begin(&request);
	zk_request_multi_create(&request, bytes_of_text(path), bytes_of_text(contender->who), &acls,
				ZK_EPHEMERAL);
	zk_request_multi_delete(&request, contender_path(contender), -1);
	zk_request_multi_end(&request);
	buf_release(&memory);
	free(path);
	free(name);
	free(contender->path);
	contender->path = NULL;
	contender->is_uncertain = true;
	author_sign(&contender->fs->authors, &contender->author, &request);
	submit(contender, &request, on_placed);
}

static uint64_t *refusal_slot(const struct contender *contender)
{
	return &contender->fs->locks.contenders
			->refusals[contender->lock_hash % REFUSAL_SLOT_COUNT];
}

static bool is_try(const struct contender *contender)
{
	return contender->then && !contender->may_wait && !contender->beside;
}

/* Return whether one of Curator's would refuse a new try, and remember that for the next. */
static bool note_refusal(const struct contender *contender, const struct jute_strings *names)
{
	uint64_t *slot = refusal_slot(contender);
	struct contender_name other;
	struct bytes name;

	for (size_t at = 0; jute_strings_next(names, &at, &name);) {
		if (name_parse_contender(name, &other) && other.is_curators &&
		    (other.exclusive || contender->exclusive)) {
			*slot = contender->lock_hash;
			return true;
		}
	}
	if (*slot == contender->lock_hash)
		*slot = 0;
	return false;
}

static void take_list(struct contender *contender, const struct jute_strings *names)
{
	struct found found = find(contender, names);
	bool is_first_upgrade = contender->beside && !found.is_behind_writer;
	bool is_refused = is_try(contender) && note_refusal(contender, names);

	if (bytes_is_null(found.own)) {
		/* The contender's znode was never made; or somebody has removed it. */
		free(contender->path);
		contender->path = NULL;
		if (contender->is_uncertain && contender->then && !is_refused) {
			contender->is_uncertain = false;
			contender->czxid = 0;
			contender->state = CREATING;
			contender_act(contender);
		} else {
			contender_tell(contender, is_refused ? EWOULDBLOCK : EIO);
			contender_free(contender);
		}
		return;
	}
	contender->is_uncertain = false;
	if (!contender->path)
		contender->path = zk_path_join(bytes_of_text(contender->lock), found.own);
	if (!contender->then) {
		contender_end(contender);
	} else if (bytes_is_null(found.before)) {
		hold(contender);
	} else if (!contender->may_wait && !is_first_upgrade) {
		contender_fail(contender, EWOULDBLOCK);
	} else if (contender->beside && found.is_behind_writer) {
		contender_fail(contender, EDEADLK);
	} else if (found.is_behind_curator && !found.own_name.token) {
		place(contender);
	} else {
		if (!contender->may_wait && !contender->grace)
			begin_grace(contender);
		begin_waiting(contender, found.before);
	}
}

static void on_list(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;
	struct zk_get_children2_response list;
	int error = reply_children(reply, &list);

	if (!take_answer(contender, reply))
		return;
	if (contender->state == ENDING)
		contender_act(contender); /* it was given up meanwhile */
	else if (!error)
		take_list(contender, &list.children);
	else if (contender->then)
		contender_fail(contender, error == ENOENT ? ESTALE : error);
	else if (reply->outcome == ZK_OUTCOME_REPLIED)
		contender_free(contender); /* the file is gone, and so all in it */
	else
		retry_in(contender, RETRY_MS);
}

static void send_list(struct contender *contender)
{
	struct zk_request request;

	zk_request_get_children2(&request, bytes_of_text(contender->lock), false);
	submit(contender, &request, on_list);
}

/* After a lost answer the server must know all that the leader has done. */
static void on_synced(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;

	if (!take_answer(contender, reply))
		return;
	if (contender->state == ENDING)
		contender->state = LOOKING; /* for what there is to remove */
	send_list(contender);
}

static void look(struct contender *contender)
{
	struct zk_request request;

	if (!contender->is_uncertain) {
		send_list(contender);
		return;
	}
	zk_request_sync(&request, bytes_of_text(contender->lock));
	submit(contender, &request, on_synced);
}

/* ---- WAITING: a recursive watch tells of the end of the predecessor, or one of its own ---- */

static void on_watched(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;

	if (!take_answer(contender, reply))
		return;
	if (contender->state == ENDING || !contender->then) {
		contender_end(contender);
	} else if (reply->code == ZK_NOAUTH) {
		/* No watch tells of a znode that this session may not read. */
		retry_in(contender, RETRY_MS);
	} else if (reply_errno(reply) || contender->must_look_again) {
		contender->must_look_again = false;
		contender->state = LOOKING;
		contender_act(contender);
	}
}

static void wait(struct contender *contender)
{
	struct zk_request request;

	/* getData: of a missing znode, exists would leave a watch for ever. */
	zk_request_get_data(&request, bytes_of_text(contender->predecessor),
			    contender->fs->cache->one_shot);
	submit(contender, &request, on_watched);
}

/* ---- HELD ---- */

void contender_take_deletion(struct contender *contender)
{
	struct fs *fs = contender->fs;

	if (contender->is_unlinking || contender->is_unlinked || fs->ending.closing)
		return;
	contender->is_lost = true;
	fs->handoff.has_lost_lock = true;
}

static void on_verified(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;
	struct zk_get_data_response response;

	if (reply->outcome == ZK_OUTCOME_LATE)
		return;
	contender->verify_id = 0;
	if (reply->outcome != ZK_OUTCOME_REPLIED)
		return; /* the next connection verifies it */
	if (reply_data(reply, &response) == 0) {
		if (contender->czxid == 0)
			contender->czxid = response.stat.czxid;
	} else if (reply->code == ZK_NONODE) {
		contender_take_deletion(contender);
	} else if (reply->code == ZK_THROTTLEDOP) {
		contender->must_verify = true;
		retry_in(contender, RETRY_MS);
	}
}

void contender_verify(struct contender *contender)
{
	struct fs *fs = contender->fs;
	struct zk_request request;

	if (!contender->must_verify || contender->is_lost || contender->is_unlinked)
		return;
	abandon(contender, &contender->verify_id);
	zk_request_get_data(&request, contender_path(contender), !fs->cache->watched);
	request.session_bound = true;
	if (fetch_submit(fs, &request, on_verified, contender, &contender->verify_id) == 0)
		contender->must_verify = false;
	else
		retry_in(contender, RETRY_MS);
}

/* ---- ENDING ---- */

static void on_deleted(const struct zk_reply *reply, void *data)
{
	struct contender *contender = data;

	if (!take_answer(contender, reply))
		return;
	/* If its reply is lost, the delete may have succeeded, and the next one proves nothing. */
	if (reply->outcome == ZK_OUTCOME_UNKNOWN || reply->outcome == ZK_OUTCOME_RESOLVED)
		end_grant(contender, GRANT_RELEASED);
	if (reply->outcome != ZK_OUTCOME_REPLIED || reply->code == ZK_THROTTLEDOP) {
		retry_in(contender, RETRY_MS);
		return;
	}
	end_grant(contender, reply->code == ZK_NONODE ? GRANT_LOST : GRANT_RELEASED);
	if (reply->code != ZK_OK && reply->code != ZK_NONODE)
		log_error("lock", "%s stays locked until this session ends: deleting %s: %s",
			  contender->lock, contender->path, strerror(reply_errno(reply)));
	refresh_file(contender);
	contender_free(contender);
}

static void send_delete(struct contender *contender)
{
	struct zk_request request;

	if (contender->is_lost || contender->is_unlinked ||
	    (!contender->path && !contender->is_uncertain)) {
		contender_free(contender);
		return;
	}
	if (!contender->path) {
		contender->state = LOOKING; /* for what there is to remove */
		look(contender);
		return;
	}
	zk_request_delete(&request, bytes_of_text(contender->path), -1);
	author_sign(&contender->fs->authors, &contender->author, &request);
	submit(contender, &request, on_deleted);
}

/* ---- all states ---- */

void contender_act(struct contender *contender)
{
	ASSERT(!contender->is_asking);
	switch (contender->state) {
	case CREATING:
		send_create(contender);
		return;
	case LOOKING:
		look(contender);
		return;
	case WAITING:
		wait(contender);
		return;
	case HELD:
		contender_verify(contender);
		return;
	case ENDING:
		send_delete(contender);
		return;
	}
}

static void make_id(struct contender *contender)
{
	uint8_t bytes[CONTENDER_RANDOM_SIZE];

	ASSERT(getrandom(bytes, sizeof(bytes), 0) == sizeof(bytes));
	name_new_contender_id(bytes, contender->id);
}

struct contender *contender_new(struct fs *fs, const struct contest *contest,
				contender_then_fn then, void *data)
{
	static const uint64_t key[2];
	struct contender *contender = mem_zalloc(sizeof(*contender));

	contender->fs = fs;
	contender->lock = bytes_dup(contest->path);
	contender->lock_hash = siphash(key, contest->path.data, bytes_size(contest->path));
	contender->exclusive = contest->exclusive;
	contender->may_wait = contest->may_wait;
	contender->begun_ms = loop_now_ms(fs->loop);
	if (contest->beside)
		contender->beside = bytes_dup(zk_path_name(contender_path(contest->beside)));
	contender->who = mem_strdup(contest->who);
	contender->author = contest->author;
	contender->then = then;
	contender->data = data;
	make_id(contender);
	list_append(&fs->locks.contenders->all, &contender->link);
	contender->is_uncertain =
		is_try(contender) && *refusal_slot(contender) == contender->lock_hash;
	contender->state = contender->is_uncertain ? LOOKING : CREATING;
	contender_act(contender);
	return contender;
}

struct bytes contender_path(const struct contender *contender)
{
	return bytes_of_text(contender->path);
}

struct contender *contender_share(struct contender *contender)
{
	ASSERT(contender->state == HELD);
	contender->sharer_count++;
	contender->author.is_known = false;
	return contender;
}

void contender_add_delete(struct contender *contender, struct zk_request *request)
{
	contender->is_unlinking = true;
	zk_request_multi_delete(request, contender_path(contender), -1);
}
