/* What happens to all contenders of a mount: events, and the end of the session. */
#include "fs/lock/contender_impl.h"

#include <errno.h>

#include "fs/request/timer.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

void contenders_end_deletes(struct fs *fs, struct bytes path, bool succeeded)
{
	list_for_each_item (&fs->locks.contenders->all, struct contender, contender) {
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

	list_for_each_item_safe (&fs->locks.contenders->all, struct contender, contender) {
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

void contenders_resume(struct fs *fs)
{
	list_for_each (&fs->locks.contenders->all, at)
		list_item(at, struct contender, link)->must_verify = true;
	contenders_retry(fs);
}

void contenders_session_lost(struct fs *fs)
{
	list_for_each_item_safe (&fs->locks.contenders->all, struct contender, contender) {
		contender->is_lost = contender->state == HELD && !contender->is_unlinked;
		/* What is in flight ends by itself, as EXPIRED. */
		if (contender->is_asking || contender->state == HELD)
			continue;
		contender_tell(contender, EIO);
		contender_free(contender);
	}
}

bool contenders_hold_lock(const struct fs *fs)
{
	list_for_each_item (&fs->locks.contenders->all, const struct contender, contender) {
		if (contender->state == HELD && !contender->is_lost && !contender->is_unlinked)
			return true;
	}
	return false;
}

bool contenders_are_all_held(const struct fs *fs)
{
	list_for_each (&fs->locks.contenders->all, at)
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
	ASSERT(!contender->early_id || contender->is_asking);
}

void contenders_check(const struct contenders *contenders, size_t user_count)
{
	size_t count = 0;

	list_for_each_item (&contenders->all, const struct contender, contender) {
		check(contender, uv_is_active((const uv_handle_t *)&contenders->retry));
		count += contender->state == HELD ? 1 + contender->sharer_count
						  : contender->then != NULL;
	}
	ASSERT(count == user_count);
}

/* ---- life ---- */

struct contenders *contenders_new(struct fs *fs)
{
	struct contenders *contenders = mem_zalloc(sizeof(*contenders));

	contenders->fs = fs;
	list_init(&contenders->all);
	timer_init(&contenders->retry, fs, contenders);
	return contenders;
}

void contenders_free(struct contenders *contenders)
{
	if (!contenders)
		return;
	list_for_each_item_safe (&contenders->all, struct contender, contender) {
		contender->early_id = 0;
		contender_free(contender);
	}
	contenders->fs->locks.contenders = NULL;
	uv_close((uv_handle_t *)&contenders->retry, loop_free_data);
}
