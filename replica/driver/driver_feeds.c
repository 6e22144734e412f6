#include "replica/driver/driver_feeds.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>

#include "replica/store/store_tail.h"
#include "replica/system/room.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	READ_SIZE = 4 << 20,
	/* After so many portions without a read, the learner has reached what is in memory. */
	IDLE_PORTIONS_MAX = 16,
	/* The log is kept down to this level of free space, plus the segments that come next. */
	ROOM_LEVEL = 2,
	SEGMENTS_AHEAD = 2,
};

struct feed {
	struct list link;
	zab_link_t to;
	bool is_awaited;
	struct store_tail *tail; /* It is NULL while the core feeds from memory. */
	bool is_reading;
	unsigned idle_portions;
};

static struct feed *find_feed(const struct driver *driver, zab_link_t to)
{
	list_for_each (&driver->feeds->feeds, at)
		if (list_item(at, struct feed, link)->to == to)
			return list_item(at, struct feed, link);
	return NULL;
}

void driver_feeds_init(struct driver_feeds *feeds)
{
	*feeds = (struct driver_feeds){.kept_zxid = STORE_KEEP_NOTHING};
	list_init(&feeds->feeds);
}

void driver_end_feed(struct driver *driver, zab_link_t link)
{
	list_for_each_safe (&driver->feeds->feeds, at) {
		struct feed *feed = list_item(at, struct feed, link);

		if (link != ZAB_LINK_NONE && feed->to != link)
			continue;
		list_remove(at);
		store_tail_close(feed->tail);
		free(feed);
	}
}

/* ---- portions ---- */

void driver_await_drain(struct driver *driver, const struct zab_action *action)
{
	struct feed *feed = find_feed(driver, action->link);

	if (!feed) {
		feed = mem_zalloc(sizeof(*feed));
		feed->to = action->link;
		list_append(&driver->feeds->feeds, &feed->link);
	}
	feed->is_awaited = true;
	feed->is_reading = action->zxid != ZAB_NEEDS_NO_LOG;
	feed->idle_portions = feed->is_reading ? 0 : feed->idle_portions + 1;
	if (feed->idle_portions > IDLE_PORTIONS_MAX) {
		store_tail_close(feed->tail);
		feed->tail = NULL;
	} else if (feed->is_reading && !feed->tail) {
		log_info("quorum",
			 "learner %" PRId64 ": catches up from the log on disk, after 0x%" PRIx64,
			 zab_link_sid(replica_zab(driver->replica), feed->to),
			 (uint64_t)action->zxid);
		feed->tail = store_tail_open(driver->store);
	}
	if (feed->is_reading)
		store_tail_ask(feed->tail, action->zxid, READ_SIZE);
	else /* If the kernel takes the whole portion, no other event starts the next turn. */
		(void)!eventfd_write(driver->news_fd, 1);
}

static bool has_drained(const struct peers_links *links, zab_link_t link)
{
	struct peers_links_traffic traffic;

	return peers_links_get_traffic(links, link, &traffic) &&
	       traffic.queued_size < PEERS_LINKS_STREAM_SIZE;
}

/* The feed may be gone afterwards. */
static void send_portion(struct driver *driver, struct peers_links *links, struct feed *feed)
{
	struct history txns = {0};
	struct error why = {0};
	zab_link_t to = feed->to;
	int error = feed->is_reading ? store_tail_take(feed->tail, &txns, &why) : 0;

	if (error == -EINPROGRESS)
		return;
	if (error) {
		log_error("store", "cannot read the log for %s: %s", peers_links_address(links, to),
			  why.text);
		peers_links_fail(links, to, why.text);
		return;
	}
	feed->is_awaited = false;
	replica_link_drained(driver->replica, to, feed->is_reading ? &txns : NULL);
	history_release(&txns);
	driver_pump(driver);
}

/* A portion may end any link, so the round goes on by number. */
static struct feed *find_feed_after(const struct driver *driver, zab_link_t link)
{
	struct feed *next = NULL;

	list_for_each (&driver->feeds->feeds, at) {
		struct feed *feed = list_item(at, struct feed, link);

		if (feed->to > link && (!next || feed->to < next->to))
			next = feed;
	}
	return next;
}

static void send_portions(struct driver *driver, struct peers_links *links)
{
	struct feed *feed;

	for (zab_link_t to = ZAB_LINK_NONE; (feed = find_feed_after(driver, to));) {
		to = feed->to;
		if (feed->is_awaited && has_drained(links, to))
			send_portion(driver, links, feed);
		/* A learner that is not waited for has caught up, or stores what it has. */
		else if (!feed->is_awaited)
			driver_end_feed(driver, to);
	}
}

/* ---- the log that is kept ---- */

static zxid_t find_needed(const struct driver *driver, zab_link_t *ret_link)
{
	zxid_t needed = zab_log_needed_after(replica_zab(driver->replica), ret_link);

	list_for_each (&driver->feeds->feeds, at) {
		const struct feed *feed = list_item(at, struct feed, link);

		if (feed->tail && store_tail_needs(feed->tail) < needed) {
			needed = store_tail_needs(feed->tail);
			*ret_link = feed->to;
		}
	}
	return needed;
}

static bool is_space_short(const struct driver *driver)
{
	struct statvfs disk;

	if (statvfs(driver->log_path, &disk) != 0 || disk.f_blocks == 0)
		return false;
	return (uint64_t)disk.f_bavail * disk.f_frsize <
	       room_mark((uint64_t)disk.f_blocks * disk.f_frsize, ROOM_LEVEL) +
		       SEGMENTS_AHEAD * store_lag(driver->store).size_max;
}

static void keep_log(struct driver *driver, struct peers_links *links)
{
	_Static_assert(ZAB_NEEDS_NO_LOG == STORE_KEEP_NOTHING, "one stands for the other");
	struct driver_feeds *feeds = driver->feeds;
	zab_link_t link = ZAB_LINK_NONE;
	zxid_t needed = find_needed(driver, &link);
	size_t count_before = feeds->kept_count;

	if (needed != feeds->kept_zxid)
		store_keep_log(driver->store, needed);
	feeds->kept_zxid = needed;
	feeds->kept_count = needed == ZAB_NEEDS_NO_LOG ? 0 : store_kept_count(driver->store);
	if (feeds->kept_count <= count_before || !is_space_short(driver))
		return;
	log_warn("store",
		 "learner %" PRId64 ": is dropped, because %s has too little free space to keep "
		 "the log until it has caught up",
		 zab_link_sid(replica_zab(driver->replica), link), driver->log_path);
	peers_links_fail(links, link, "there is too little free space to keep the log");
	(void)!eventfd_write(driver->news_fd, 1); /* the next turn releases that log */
}

void driver_update_feeds(struct driver *driver, struct peers_links *links)
{
	send_portions(driver, links);
	keep_log(driver, links);
}
