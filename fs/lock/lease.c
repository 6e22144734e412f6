#include "fs/lock/lease.h"

msec_t lease_remaining_ms(struct fs *fs)
{
	client_renew_lease(fs->client);
	/* The loop's time is too old if the process was stopped during this turn. */
	return zk_client_lease_ms(client_session(fs->client), msec_monotonic());
}
