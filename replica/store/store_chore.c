#include "replica/store/store_chore.h"

#include <time.h>

#include "replica/store/store_work.h"
#include "src/base/msec.h"

void store_tell_chore(struct store *store)
{
	struct store_chore *chore = list_item(list_first(&store->chores), struct store_chore, link);

	list_remove(&chore->link);
	chore->done(chore);
	if (!store_has_chores(store))
		store->chore_wait_ms = 0;
}

void store_add_chore(struct store *store, struct store_chore *chore)
{
	struct error why;

	if (!store->has_threads) {
		if (!store->shared.has_failed && chore->run(chore, &why) < 0)
			store_fail(&store->shared, &why);
		chore->done(chore);
		return;
	}
	list_append(&store->chores, &chore->link);
	store_lock(&store->shared);
	store_new_job(store, STORE_JOB_CHORE)->chore = chore;
	store->shared.chores_to_run++;
	store_wake(&store->shared, STORE_LOG_WORKER);
	store_unlock(&store->shared);
}

static bool will_run_chores(struct store *store)
{
	bool will_run;

	store_lock(&store->shared);
	will_run = store->shared.chores_to_run > 0 && !store->shared.has_failed;
	store_unlock(&store->shared);
	return will_run;
}

void store_hurry_chore(struct store *store, struct store_chore *chore)
{
	const struct timespec pause = {.tv_nsec = 200000};
	msec_t began_ms = msec_monotonic();
	msec_t until_ms = began_ms + STORE_CHORE_PATIENCE_MS - store->chore_wait_ms;

	store_add_chore(store, chore);
	while (will_run_chores(store) && msec_monotonic() < until_ms)
		(void)nanosleep(&pause, NULL); /* A signal only shortens the pause. */
	store->chore_wait_ms += msec_monotonic() - began_ms;
}

bool store_has_chores(const struct store *store)
{
	return !list_is_empty(&store->chores);
}
