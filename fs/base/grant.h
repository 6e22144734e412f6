#ifndef FS_GRANT_H
#define FS_GRANT_H

#include <stddef.h>

#include "src/base/bytes.h"

/*
 * A grant is one tenure of an exclusive lock. Requests and drafts keep the grants that they were
 * made under (fs/lock/scope.h), and their transactions check them (fs/core/checks.h). A grant lives
 * as long as anything refers to it.
 */
enum grant_state {
	GRANT_HELD,
	GRANT_REMOVING,  /* its holder is deleting the znode, so a check would fail */
	GRANT_RELEASING, /* the delete of its znode will tell whether it was still held */
	GRANT_RELEASED,  /* final: nothing depends on it any more */
	GRANT_LOST,      /* final: all that was done under it and is not stored yet fails */
};

struct grant {
	unsigned use_count;
	enum grant_state state;
	bool is_marked; /* only within grants_merge */
	char *znode;    /* of the lock's contender; that name is never used again */
};

struct grant *grant_new(struct bytes znode);
struct grant *grant_hold(struct grant *grant);
void grant_drop(struct grant *grant);

/* A set of grants, which it holds. Zero is the empty set. */
struct grants {
	struct grant **items;
	size_t count;
};

/* The set is empty afterwards, and can be used again. */
void grants_release(struct grants *grants);
/* Add a grant that is not in the set. */
void grants_add(struct grants *grants, struct grant *grant);
/* Add those of another set, and forget the released ones. */
void grants_merge(struct grants *grants, const struct grants *more);
bool grants_have(const struct grants *grants, enum grant_state state);

#endif
