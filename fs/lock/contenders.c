/* What happens to all contenders of a mount: events, retries, and the end of the session. */
#include "fs/lock/contender_impl.h"

#include <errno.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

void contenders_end_deletes(struct fs *fs, struct bytes path, bool succeeded)
{
	list_for_each (&fs->contenders->all, at) {
		struct contender *contender = list_item(at, struct contender, link);

		if (contender->state != HELD || !contender->is_unlinking ||
		    !bytes_equal_text(path, contender->lock))
			continue;
		contender->is_unlinking = false;
		contender->is_unlinked = succeeded;
		contender->must_verify = true;
		contender_verify(contender);
	}
}

void contenders_deleted(struct fs *fs, struct bytes path)
{
	struct contender *holder = NULL;

	list_for_each_safe (&fs->contenders->all, at) {
		struct contender *contender = list_item(at, struct contender, link);

		if (contender->state == HELD && bytes_equal_text(path, contender->path))
			holder = contender;
		if (contender->state != WAITING || !bytes_equal_text(path, contender->predecessor))
			continue;
		if (contender->is_asking) {
			contender->must_look_again = true;
		} else {
			contender->state = LOOKING;
			contender_act(contender);
		}
	}
	if (holder)
		contender_take_deletion(holder);
}

static void retry_all(struct fs *fs)
{
	list_for_each_safe (&fs->contenders->all, at) {
		struct contender *contender = list_item(at, struct contender, link);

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
	retry_all(((struct contenders *)timer->data)->fs);
}

void contender_retry_in(struct contender *contender, uint64_t ms)
{
	/* Fails for a closing timer alone. */
	(void)uv_timer_start(&contender->fs->contenders->retry, on_retry, ms, 0);
}

void contenders_resume(struct fs *fs)
{
	list_for_each (&fs->contenders->all, at)
		list_item(at, struct contender, link)->must_verify = true;
	retry_all(fs);
}

void contenders_session_lost(struct fs *fs)
{
	list_for_each_safe (&fs->contenders->all, at) {
		struct contender *contender = list_item(at, struct contender, link);

		contender->is_lost = contender->state == HELD && !contender->is_unlinked;
		/* What is in flight ends by itself, as EXPIRED. */
		if (contender->is_asking || contender->state == HELD)
			continue;
		contender_tell(contender, EIO);
		contender_free(contender);
	}
	fs->contenders->on_lost(fs, "the session has expired");
}

bool contenders_hold_lock(const struct fs *fs)
{
	list_for_each (&fs->contenders->all, at) {
		const struct contender *contender = list_item(at, struct contender, link);

		if (contender->state == HELD && !contender->is_lost && !contender->is_unlinked)
			return true;
	}
	return false;
}

bool contenders_are_all_held(const struct fs *fs)
{
	list_for_each (&fs->contenders->all, at)
		if (list_item(at, struct contender, link)->state != HELD)
			return false;
	return true;
}

/* ---- invariants ---- */

static void check(const struct contender *contender, bool will_retry)
{
	enum contender_state state = contender->state;

	if (contender->path)
		ASSERT(bytes_equal_text(zk_path_parent(contender_path(contender)),
					contender->lock));
	if (state == WAITING || state == HELD) {
		ASSERT(contender->path);
		ASSERT(!contender->is_uncertain);
	} else {
		ASSERT(contender->is_asking || will_retry); /* no event would wake it */
	}
	if (state == HELD) {
		ASSERT(!contender->is_asking);
		ASSERT(!contender->must_verify || will_retry || contender->is_lost ||
		       contender->is_unlinked);
	} else {
		ASSERT(contender->sharer_count == 0);
		ASSERT(contender->verify_id == 0);
		ASSERT(!contender->is_lost);
	}
	ASSERT(state != CREATING || !contender->path);
	ASSERT(state != WAITING || contender->predecessor);
	ASSERT(state < HELD || !contender->then);
	ASSERT(!contender->lists_early || contender->is_asking);
}

void contenders_check(const struct contenders *contenders, size_t user_count)
{
	size_t count = 0;

	list_for_each (&contenders->all, at) {
		const struct contender *contender = list_item(at, struct contender, link);

		check(contender, uv_is_active((const uv_handle_t *)&contenders->retry));
		count += contender->state == HELD ? 1 + contender->sharer_count
						  : contender->then != NULL;
	}
	ASSERT(count == user_count);
}

/* ---- life ---- */

struct contenders *contenders_new(struct fs *fs, contenders_lost_fn on_lost)
{
	struct contenders *contenders = mem_zalloc(sizeof(*contenders));

	contenders->fs = fs;
	contenders->on_lost = on_lost;
	list_init(&contenders->all);
	(void)uv_timer_init(&fs->loop->uv, &contenders->retry); /* never fails */
	contenders->retry.data = contenders;
	return contenders;
}

void contenders_free(struct contenders *contenders)
{
	if (!contenders)
		return;
	list_for_each_safe (&contenders->all, at) {
		struct contender *contender = list_item(at, struct contender, link);

		contender->lists_early = false;
		contender_free(contender);
	}
	contenders->fs->contenders = NULL;
	uv_close((uv_handle_t *)&contenders->retry, loop_free_data);
}
