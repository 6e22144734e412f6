/* The tests of the cache and of events have a mount that takes no read leases. */
#include "fs/core/fresh.h"
#include "fs/events/recall.h"

msec_t fresh_limit_ms(const struct fs *fs, msec_t cache_ms)
{
	return cache_ms;
}

msec_t fresh_proof_since_ms(const struct fs *fs, msec_t then_ms)
{
	return then_ms;
}

void recall_note_deleted(struct fs *fs, const struct node *node)
{
}

void recall_note_created(struct fs *fs, struct bytes path, recall_retype_fn then)
{
}

void recall_note_retyped(struct fs *fs)
{
}

void recall_note_value(struct fs *fs, const struct node *dir, recall_retype_fn then)
{
}
