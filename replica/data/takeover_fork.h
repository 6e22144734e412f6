#ifndef REPLICA_DATA_TAKEOVER_FORK_H
#define REPLICA_DATA_TAKEOVER_FORK_H

#include "replica/apache/apache_data.h"
#include "replica/store/store.h"

/*
 * Return a zxid above after_zxid at which Apache's log and the store have different transactions,
 * or 0 if none is known. Such a zxid proves that neither history continues the other. This compares
 * the first transactions of the epochs, which the store remembers (quorum/marks.h).
 */
zxid_t takeover_fork_find(const struct apache_data *data, const struct store_state *state,
			  zxid_t after_zxid);

#endif
