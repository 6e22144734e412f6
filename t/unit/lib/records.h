#ifndef T_UNIT_RECORDS_H
#define T_UNIT_RECORDS_H

#include "src/zk/record.h"

/* Operations on records that only tests need. The server writes these replies from its tree. */

static inline bool zk_acls_equal(const struct zk_acls *a, const struct zk_acls *b)
{
	return a->count == b->count && bytes_equal(a->encoded, b->encoded);
}

static inline void zk_get_data_response_write(struct buf *buf,
					      const struct zk_get_data_response *record)
{
	jute_write_buffer(buf, record->data);
	zk_stat_write(buf, &record->stat);
}

static inline void zk_get_acl_response_write(struct buf *buf,
					     const struct zk_get_acl_response *record)
{
	zk_acls_write(buf, &record->acls);
	zk_stat_write(buf, &record->stat);
}

static inline void zk_get_children2_response_write(struct buf *buf,
						   const struct zk_get_children2_response *record)
{
	jute_write_strings(buf, &record->children);
	zk_stat_write(buf, &record->stat);
}

#endif
