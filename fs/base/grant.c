#include "fs/base/grant.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

struct grant *grant_new(struct bytes znode)
{
	struct grant *grant = mem_alloc(sizeof(*grant));

	*grant = (struct grant){.use_count = 1, .state = GRANT_HELD, .znode = bytes_dup(znode)};
	return grant;
}

struct grant *grant_hold(struct grant *grant)
{
	grant->use_count++;
	return grant;
}

void grant_drop(struct grant *grant)
{
	ASSERT(grant->use_count > 0);
	if (--grant->use_count > 0)
		return;
	free(grant->znode);
	free(grant);
}

void grants_release(struct grants *grants)
{
	for (size_t i = 0; i < grants->count; i++)
		grant_drop(grants->items[i]);
	free(grants->items);
	*grants = (struct grants){0};
}

void grants_add(struct grants *grants, struct grant *grant)
{
	grants->items = mem_realloc(grants->items, (grants->count + 1) * sizeof(struct grant *));
	grants->items[grants->count++] = grant_hold(grant);
}

static void add_unmarked(struct grants *grants, const struct grants *more)
{
	for (size_t i = 0; i < more->count; i++) {
		struct grant *grant = more->items[i];

		if (grant->is_marked || grant->state == GRANT_RELEASED)
			continue;
		grant->is_marked = true;
		grants_add(grants, grant);
	}
}

void grants_merge(struct grants *grants, const struct grants *more)
{
	struct grants merged = {0};

	add_unmarked(&merged, grants);
	add_unmarked(&merged, more);
	for (size_t i = 0; i < merged.count; i++)
		merged.items[i]->is_marked = false;
	grants_release(grants);
	*grants = merged;
}

bool grants_have(const struct grants *grants, enum grant_state state)
{
	for (size_t i = 0; i < grants->count; i++) {
		if (grants->items[i]->state == state)
			return true;
	}
	return false;
}
