#ifndef REPLICA_DRIVER_FEEDS_H
#define REPLICA_DRIVER_FEEDS_H

#include "replica/driver/driver_impl.h"
#include "replica/peers/peers_links.h"
#include "src/base/map.h"

/*
 * The driver's part in feeding learners that catch up (zab/leader_feed.h): it waits for their
 * links to drain, reads the log for them, and keeps that log while the disk has free space.
 */
struct driver_feeds {
	struct map feeds; /* Their keys are links. */
	zxid_t kept_zxid; /* The store keeps its log after this zxid. */
	/* The disks of the tree and of the log had so much free space when the keeping began. */
	uint64_t data_free_size;
	uint64_t log_free_size;
	msec_t check_due_ms;
};

void driver_feeds_init(struct driver_feeds *feeds);
/* Perform ZAB_AWAIT_DRAIN. */
void driver_await_drain(struct driver *driver, const struct zab_action *action);
/* Call it once a turn, before the tree is written. */
void driver_update_feeds(struct driver *driver, struct peers_links *links);
/* The link has ended, or all of them have. */
void driver_end_feed(struct driver *driver, zab_link_t link);
void driver_end_feeds(struct driver *driver);

#endif
