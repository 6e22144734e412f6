#include "replica/driver/driver_feeds.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <sys/statvfs.h>

#include "replica/driver/driver_store.h"
#include "replica/store/store_tail.h"
#include "replica/system/room.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	READ_SIZE = 4 << 20,
	/* After so many batches without a read, the learner has reached what is in memory. */
	IDLE_BATCHES_MAX = 16,
	/* The log is kept down to this level of free space, plus the segments that come next. */
	ROOM_LEVEL = 2,
	SEGMENTS_AHEAD = 4,
	CHECK_INTERVAL_MS = 20,
};

struct feed {
	struct map_entry entry;
	zab_link_t to;
	bool is_awaited;
	struct store_tail *tail; /* It is NULL while the core feeds from memory. */
	bool is_reading;
	unsigned idle_batches;
};

static struct feed *find_feed(const struct driver *driver, zab_link_t to)
{
	struct map_entry *entry = map_find(&driver->feeds->feeds, bytes_of(&to, sizeof(to)));

	return entry ? map_item(entry, struct feed, entry) : NULL;
}

void driver_feeds_init(struct driver_feeds *feeds)
{
	*feeds = (struct driver_feeds){.kept_zxid = STORE_KEEP_NOTHING};
	map_init(&feeds->feeds);
}

void driver_end_feed(struct driver *driver, zab_link_t link)
{
	struct feed *feed = find_feed(driver, link);

	if (!feed)
		return;
	map_remove(&driver->feeds->feeds, &feed->entry);
	store_tail_close(feed->tail);
	free(feed);
}

void driver_end_feeds(struct driver *driver)
{
	map_for_each (&driver->feeds->feeds, at)
		driver_end_feed(driver, map_item(at, struct feed, entry)->to);
	map_release(&driver->feeds->feeds);
}

/* ---- batches ---- */

void driver_await_drain(struct driver *driver, const struct zab_action *action)
{
	struct feed *feed = find_feed(driver, action->link);

	if (!feed) {
		feed = mem_zalloc(sizeof(*feed));
		feed->to = action->link;
		map_insert(&driver->feeds->feeds, &feed->entry,
			   bytes_of(&feed->to, sizeof(feed->to)));
	}
	feed->is_awaited = true;
	feed->is_reading = action->zxid != ZAB_NEEDS_NO_LOG;
	feed->idle_batches = feed->is_reading ? 0 : feed->idle_batches + 1;
	if (feed->idle_batches > IDLE_BATCHES_MAX) {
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
	else /* If the kernel takes the whole batch, no other event starts the next turn. */
		(void)!eventfd_write(driver->news_fd, 1);
}

static bool has_drained(const struct peers_links *links, zab_link_t link)
{
	struct peers_links_traffic traffic;

	return peers_links_get_traffic(links, link, &traffic) &&
	       traffic.queued_size < PEERS_LINKS_STREAM_SIZE;
}

/* The feed may be gone afterwards. */
static void send_batch(struct driver *driver, struct peers_links *links, struct feed *feed)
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
		driver_note_failed_read(driver, error);
		peers_links_fail(links, to, why.text);
		return;
	}
	feed->is_awaited = false;
	replica_link_drained(driver->replica, to, feed->is_reading ? &txns : NULL);
	history_release(&txns);
	driver_pump(driver);
}

/* A batch may end any link. A learner that is not awaited has caught up, or stores what it has. */
static void send_batches(struct driver *driver, struct peers_links *links)
{
	struct map_cursor cursor;
	struct map_entry *entry;

	map_cursor_begin(&cursor, &driver->feeds->feeds);
	while ((entry = map_cursor_take(&cursor))) {
		struct feed *feed = map_item(entry, struct feed, entry);

		if (!feed->is_awaited)
			driver_end_feed(driver, feed->to);
		else if (has_drained(links, feed->to))
			send_batch(driver, links, feed);
	}
	map_cursor_end(&cursor);
}

/* ---- the log that is kept ---- */

static zxid_t find_needed(const struct driver *driver, zab_link_t *ret_link)
{
	zxid_t needed = zab_log_needed_after(replica_zab(driver->replica), ret_link);

	map_for_each (&driver->feeds->feeds, at) {
		const struct feed *feed = map_item(at, struct feed, entry);

		if (feed->tail && store_tail_needs(feed->tail) < needed) {
			needed = store_tail_needs(feed->tail);
			*ret_link = feed->to;
		}
	}
	return needed;
}

/*
 * A disk that was nearly full before is no reason to refuse a learner, so it must also have lost
 * space. The first call sets *first_free_size, which is 0 until then.
 */
static bool is_filling_up(const struct driver *driver, const char *path, uint64_t *first_free_size)
{
	uint64_t segment_size = store_lag(driver->store).size_max;
	uint64_t size, free_size;
	struct statvfs disk;

	if (statvfs(path, &disk) != 0 || disk.f_blocks == 0)
		return false;
	size = (uint64_t)disk.f_blocks * disk.f_frsize;
	free_size = (uint64_t)disk.f_bavail * disk.f_frsize;
	if (*first_free_size == 0)
		*first_free_size = free_size;
	return free_size < room_mark(size, ROOM_LEVEL) + SEGMENTS_AHEAD * segment_size &&
	       free_size + segment_size < *first_free_size;
}

/* The WAL of the tree's database grows too, for as long as a snapshot reads it. */
static const char *find_full_disk(struct driver *driver)
{
	struct driver_feeds *feeds = driver->feeds;

	if (loop_now_ms(driver->loop) < feeds->check_due_ms)
		return NULL;
	feeds->check_due_ms = loop_now_ms(driver->loop) + CHECK_INTERVAL_MS;
	if (is_filling_up(driver, driver->log_path, &feeds->log_free_size))
		return driver->log_path;
	return is_filling_up(driver, driver->data_path, &feeds->data_free_size) ? driver->data_path
										: NULL;
}

static void keep_log(struct driver *driver, struct peers_links *links)
{
	static_assert(ZAB_NEEDS_NO_LOG == STORE_KEEP_NOTHING, "one stands for the other");
	struct driver_feeds *feeds = driver->feeds;
	zab_link_t link = ZAB_LINK_NONE;
	zxid_t needed = find_needed(driver, &link);
	const char *full_path;

	if (needed != feeds->kept_zxid)
		store_keep_log(driver->store, needed);
	feeds->kept_zxid = needed;
	if (needed == ZAB_NEEDS_NO_LOG) {
		feeds->data_free_size = feeds->log_free_size = 0;
		return;
	}
	full_path = find_full_disk(driver);
	if (!full_path)
		return;
	log_warn("store",
		 "learner %" PRId64 ": dropped, because %s has too little free space to keep the "
		 "writes until it has caught up",
		 zab_link_sid(replica_zab(driver->replica), link), full_path);
	peers_links_fail(links, link, "there is too little free space to keep the log");
	(void)!eventfd_write(driver->news_fd, 1); /* the next turn releases that log */
}

void driver_update_feeds(struct driver *driver, struct peers_links *links)
{
	if (driver->feeds->feeds.count > 0)
		send_batches(driver, links);
	keep_log(driver, links);
}
