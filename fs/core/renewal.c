#include "fs/core/renewal.h"

#include <stdlib.h>

#include "fs/core/fs.h"
#include "src/base/mem.h"
#include "src/client/client.h"

struct renewal {
	uv_timer_t timer;
	struct fs *fs;
	struct znode *dir; /* in use; NULL: the renewal has ended */
	msec_t begun_ms;
};

struct renewals {
	struct renewal *all[RENEWALS_MAX];
};

static void end(struct renewal *renewal)
{
	(void)uv_timer_stop(&renewal->timer); /* always 0 */
	if (renewal->dir)
		znode_unuse(renewal->fs, renewal->dir);
	renewal->dir = NULL;
}

static void on_due(uv_timer_t *timer)
{
	struct renewal *renewal = timer->data;
	struct fs *fs = renewal->fs;

	if (fs->closing || loop_now_ms(fs->loop) - renewal->begun_ms >
				   zk_client_timeout_ms(client_session(fs->client)))
		end(renewal);
	else if (znode_is_covered(fs, renewal->dir))
		znode_refresh(fs, bytes_of_text(renewal->dir->path), ZNODE_STAT);
}

/* The renewal of that directory, or else the oldest. */
static struct renewal *renewal_for(const struct renewals *renewals, const struct znode *dir)
{
	struct renewal *oldest = renewals->all[0];

	for (size_t i = 0; i < RENEWALS_MAX; i++) {
		struct renewal *renewal = renewals->all[i];

		if (renewal->dir == dir)
			return renewal;
		if (renewal->begun_ms < oldest->begun_ms)
			oldest = renewal;
	}
	return oldest;
}

void renewal_begin(struct fs *fs, struct bytes dir_path)
{
	struct znode *dir = znode_use(fs, dir_path);
	struct renewal *renewal = renewal_for(fs->renewals, dir);

	end(renewal);
	renewal->dir = dir;
	renewal->begun_ms = loop_now_ms(fs->loop);
	/* It fails only for a closed timer. */
	(void)uv_timer_start(&renewal->timer, on_due, ZNODE_RENEW_MS, ZNODE_RENEW_MS);
}

struct renewals *renewals_new(struct fs *fs)
{
	struct renewals *renewals = mem_alloc(sizeof(*renewals));

	for (size_t i = 0; i < RENEWALS_MAX; i++) {
		struct renewal *renewal = mem_zalloc(sizeof(*renewal));

		renewal->fs = fs;
		(void)uv_timer_init(&fs->loop->uv, &renewal->timer); /* never fails */
		renewal->timer.data = renewal;
		renewals->all[i] = renewal;
	}
	return renewals;
}

void renewals_free(struct renewals *renewals)
{
	if (!renewals)
		return;
	for (size_t i = 0; i < RENEWALS_MAX; i++) {
		end(renewals->all[i]);
		uv_close((uv_handle_t *)&renewals->all[i]->timer, loop_free_data);
	}
	free(renewals);
}
