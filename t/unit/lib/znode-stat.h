#ifndef T_UNIT_ZNODE_STAT_H
#define T_UNIT_ZNODE_STAT_H

#include "replica/tree/znode.h"
#include "t/unit/lib/cmocka.h"

/* Field by field: between them there are bytes that may have any value. */
static inline void assert_stat_equal(const struct znode_stat *a, const struct znode_stat *b)
{
	assert_int_equal(a->czxid, b->czxid);
	assert_int_equal(a->mzxid, b->mzxid);
	assert_int_equal(a->pzxid, b->pzxid);
	assert_int_equal(a->ctime, b->ctime);
	assert_int_equal(a->mtime, b->mtime);
	assert_int_equal(a->version, b->version);
	assert_int_equal(a->cversion, b->cversion);
	assert_int_equal(a->aversion, b->aversion);
	assert_int_equal(a->ephemeral_owner, b->ephemeral_owner);
}

#endif
