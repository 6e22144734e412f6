#ifndef TREE_QUOTA_H
#define TREE_QUOTA_H

#include <stdbool.h>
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
};

/*
 * ZooKeeperServer.checkQuota, against what is applied: QUOTAEXCEEDED beyond a hard limit, and
 * MARSHALLINGERROR where a text can't be read; ZK_OK in any case if not is_enforced. One that
 * passes a soft limit which nothing had passed before leaves a sentence in warning, '\0' behind it.
 * (Apache's server warns at each write beyond it, and only if it enforces quotas.)
 */
enum zk_code quota_check(struct tree *tree, const struct quota_use *use, bool is_enforced,
			 struct buf *warning);

/*
 * Would that create, or that setData, end Apache's servers, then or at a later write? A quota of
 * "/" does, and so do statistics that can't be read.
 */
bool quota_is_bad_create(struct bytes path);
bool quota_is_bad_data(struct bytes path, struct bytes data);

#endif
