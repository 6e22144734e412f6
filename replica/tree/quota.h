#ifndef TREE_QUOTA_H
#define TREE_QUOTA_H

#include <stdint.h>

#include "replica/tree/tree.h"
#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/code.h"
#include "src/zk/quota_text.h"

/*
 * Quotas: would a write pass one? What their znodes say is text of its own (zk/quota_text.h).
 */

/* A write that is to be proposed. */
struct quota_use {
	struct bytes path;
	int64_t count; /* that it adds: 0 of a setData */
	int64_t bytes;
	msec_t time_ms; /* wall clock */
};

enum { QUOTA_WARNING_INTERVAL_MS = 60000 };

/*
 * ZooKeeperServer.checkQuota, against what is applied: QUOTAEXCEEDED beyond a hard limit, if
 * is_enforced. The first write beyond a soft limit leaves a sentence and a '\0' in warning.
 * (Apache's server warns at each write beyond it, and only if it enforces quotas.)
 *
 * A quota that can't be parsed limits nothing. It causes one warning per interval, whose time is
 * kept in *warned_ms.
 */
enum zk_code quota_check(struct tree *tree, const struct quota_use *use, bool is_enforced,
			 struct buf *warning, msec_t *warned_ms);

/* Would that create end Apache's servers, then or at a later write? A quota of "/" does. */
bool quota_is_bad_create(struct bytes path);

/*
 * Whether *data may be written to path. Limits and statistics must be parsable, and *data becomes
 * a value that Apache's servers can parse too: trimmed, and empty if a create
 * has none.
 */
bool quota_admit_data(struct bytes path, bool is_create, struct bytes *data);

#endif
