#include "fs/core/fresh.h"

#include <stdlib.h>
#include <time.h>

#include "fs/core/fs.h"
#include "src/base/log.h"
#include "src/base/mem.h"

struct waiting_answer {
	struct list link;
	zxid_t zxid;
	unsigned older_count; /* The zxid means nothing after the servers have lost their data. */
	msec_t until_ms;
	void (*then)(void *data);
	void *data;
};

/* ---- the lease ---- */

msec_t fresh_now_ms(void)
{
	struct timespec now;

	(void)clock_gettime(CLOCK_BOOTTIME, &now); /* it is always there */
	return (msec_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

msec_t fresh_left_ms(const struct fs *fs)
{
	return fs->fresh.has_ended ? 0 : zk_read_lease_left_ms(&fs->fresh.lease, fresh_now_ms());
}

msec_t fresh_limit_ms(const struct fs *fs, msec_t cache_ms)
{
	msec_t margin_ms = fs->fresh.lease.grant == ZK_LEASE_UNSUPPORTED ? 0 : KERNEL_MARGIN_MS;

	if (fs->options->nocto || cache_ms == 0)
		return cache_ms;
	return msec_min(cache_ms, msec_max(0, fresh_left_ms(fs) - margin_ms));
}

bool fresh_kernel_may_have_names(const struct fs *fs)
{
	return fresh_now_ms() < fs->nodes->named_until_ms;
}

msec_t fresh_proof_since_ms(const struct fs *fs, msec_t then_ms)
{
	return then_ms - (fs->options->nocto ? fs->options->timeout_ms : FRESH_PROOF_MS);
}

/* ---- the barrier ---- */

bool fresh_has_hidden_writes(const struct fs *fs)
{
	const struct zk_client *session = client_session(fs->client);

	return !zk_client_is_visible(session, zk_client_written_zxid(session));
}

static void give(struct waiting_answer *answer)
{
	list_remove(&answer->link);
	answer->then(answer->data);
	free(answer);
}

static void give_overdue(struct fs *fs, struct waiting_answer *answer, bool has_same_history)
{
	fs->fresh.timeout_count++;
	log_info("fs",
		 "a change has waited %d ms for the other mounts: one of them, or a server, did "
		 "not answer",
		 ZK_READ_LEASE_MS);
	if (has_same_history)
		client_note_visible(fs->client, answer->zxid);
	give(answer);
}

static void on_turn(struct loop_hook *hook)
{
	struct fs *fs = list_item(hook, struct fs, fresh.hook);
	const struct zk_client *session = client_session(fs->client);

	list_for_each_item_safe (&fs->fresh.answers, struct waiting_answer, answer) {
		bool has_same_history = answer->older_count == zk_client_older(session)->count;
		msec_t left_ms = answer->until_ms - fresh_now_ms();

		if (has_same_history && zk_client_is_visible(session, answer->zxid)) {
			give(answer);
		} else if (left_ms <= 0) {
			give_overdue(fs, answer, has_same_history);
		} else {
			(void)uv_timer_start(fs->fresh.timer, loop_wake, (uint64_t)left_ms, 1);
			return;
		}
		loop_again(fs->loop);
	}
	(void)uv_timer_stop(fs->fresh.timer); /* always 0 */
}

void fresh_when_visible(struct fs *fs, void (*then)(void *data), void *data)
{
	const struct zk_client *session = client_session(fs->client);
	struct waiting_answer *answer = mem_alloc(sizeof(*answer));

	*answer = (struct waiting_answer){.zxid = zk_client_written_zxid(session),
					  .older_count = zk_client_older(session)->count,
					  .until_ms = fresh_now_ms() + ZK_READ_LEASE_MS,
					  .then = then,
					  .data = data};
	list_init(&answer->link);
	list_append(&fs->fresh.answers, &answer->link);
	loop_again(fs->loop);
}

/* ---- life ---- */

void fresh_init(struct fs *fs)
{
	struct fresh *fresh = &fs->fresh;

	fresh->limits = ZK_WRITE_LIMITS_NONE;
	list_init(&fresh->answers);
	fresh->timer = mem_alloc(sizeof(*fresh->timer));
	(void)uv_timer_init(&fs->loop->uv, fresh->timer); /* never fails */
	fresh->timer->data = fresh->timer;
	loop_hook_add(fs->loop, &fresh->hook, on_turn);
}

void fresh_release(struct fs *fs)
{
	list_for_each_item_safe (&fs->fresh.answers, struct waiting_answer, answer) {
		uv_sleep((unsigned)msec_max(0, answer->until_ms - fresh_now_ms()));
		give(answer);
	}
	loop_hook_remove(&fs->fresh.hook);
	uv_close((uv_handle_t *)fs->fresh.timer, loop_free_data);
}
