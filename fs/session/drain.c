#include "fs/session/drain.h"

#include "fs/events/change.h"
#include "fs/events/compare.h"
#include "fs/events/inject.h"
#include "fs/lock/lock.h"
#include "src/base/log.h"

static void take(struct fs *fs, const struct cache_output *output)
{
	if (output->kind == CACHE_ANSWER)
		output->answer.then(output->answer.data, output->answer.code, output->answer.error,
				    output->znode);
	else if (output->kind == CACHE_WARNING)
		log_warn(output->warning.area, "%s", output->warning.text);
	else if (output->kind != CACHE_SETTLED)
		change_take_output(fs, output);
}

static bool take_next(struct fs *fs)
{
	struct cache_output *output;

	fetch_send(fs);
	compare_take_records(fs->events.compare);
	if (fs->handoff.has_lost_lock) {
		fs->handoff.has_lost_lock = false;
		lock_end_lost(fs, "its znode was deleted");
	} else if (fs->handoff.may_inject) {
		/* It comes first, because a command that starts may need one of the answers. */
		inject_pump(fs);
		fs->handoff.may_inject = false;
	} else if ((output = cache_next(fs->cache))) {
		take(fs, output);
		cache_finish(fs_cache(fs), output);
	} else {
		return false;
	}
	return true;
}

bool drain(struct fs *fs)
{
	bool has_taken = false;

	/* Whoever closes the session gets the client's last callbacks at once. */
	if (fs->handoff.is_draining)
		return false;
	fs->handoff.is_draining = true;
	while (take_next(fs))
		has_taken = true;
	fs->handoff.is_draining = false;
	return has_taken;
}
