#include "replica/server/removal.h"

#include <stdlib.h>

#include "replica/server/proposal.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

enum {
	MINUTE_MS = 60 * 1000,
	LOOKS_MAX = 1000,      /* of one turn, which takes a fraction of a millisecond */
	TTL_REMOVALS_MAX = 10, /* of one turn */
};

/* The check of containers and TTL znodes. */
struct removal {
	msec_t due_ms; /* for the next look */
	msec_t begun_ms;
	bool is_checking;
};

struct removals {
	struct removal all;
	struct removal with_ttl;
};

/* What differs between the two checks. */
struct sweep {
	void (*rewind)(struct tree *tree);
	const struct znode *(*next)(struct tree *tree);
	msec_t interval_ms;
	int removals_max; /* before a pause */
	msec_t pause_ms;
};

static msec_t first_due_ms(const struct server *server, msec_t interval_ms)
{
	return server->config.removals_per_minute > 0 && interval_ms > 0
		       ? server->now_ms + interval_ms
		       : INT64_MAX;
}

void removal_begin_role(struct server *server)
{
	struct removals *removals = mem_zalloc(sizeof(*removals));

	ASSERT(server->config.removal_interval_ms > 0);
	removals->all.due_ms = first_due_ms(server, server->config.removal_interval_ms);
	removals->with_ttl.due_ms = first_due_ms(server, server->config.ttl_interval_ms);
	server->role.removals = removals;
}

void removal_end_role(struct server *server)
{
	free(server->role.removals);
}

msec_t removal_next_tick_ms(const struct server *server)
{
	return msec_min(server->role.removals->all.due_ms, server->role.removals->with_ttl.due_ms);
}

static void take_turn(struct server *server, struct removal *removal, const struct sweep *sweep)
{
	int removals = 0;

	if (!removal->is_checking) {
		removal->is_checking = true;
		removal->begun_ms = server->now_ms;
		sweep->rewind(server->tree);
	}
	for (int looks = 0; looks < LOOKS_MAX; looks++) {
		const struct znode *znode = sweep->next(server->tree);

		if (!znode) {
			removal->is_checking = false;
			removal->due_ms = removal->begun_ms + sweep->interval_ms;
			return;
		}
		removals += proposal_remove(server, znode);
		if (removals >= sweep->removals_max && sweep->pause_ms > 0) {
			removal->due_ms = server->now_ms + sweep->pause_ms;
			return;
		}
	}
	removal->due_ms = server->now_ms + 1;
}

void removal_tick(struct server *server)
{
	struct removals *removals = server->role.removals;
	const struct server_config *config = &server->config;

	if (server->intake.is_open && removals->all.due_ms <= server->now_ms) {
		const struct sweep all = {
			.rewind = tree_rewind_removables,
			.next = tree_next_removable,
			.interval_ms = config->removal_interval_ms,
			.removals_max = 1,
			.pause_ms = MINUTE_MS / config->removals_per_minute,
		};

		take_turn(server, &removals->all, &all);
	}
	if (server->intake.is_open && removals->with_ttl.due_ms <= server->now_ms) {
		const struct sweep with_ttl = {
			.rewind = tree_rewind_with_ttl,
			.next = tree_next_with_ttl,
			.interval_ms = config->ttl_interval_ms,
			.removals_max = TTL_REMOVALS_MAX,
			.pause_ms = 1,
		};

		take_turn(server, &removals->with_ttl, &with_ttl);
	}
}
