#include "fs/session/home.h"

#include "fs/base/reply.h"
#include "fs/events/compare.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	/* The pause before a try doubles with each move that the own server refuses. */
	PAUSE_MIN_MS = 1000,
	PAUSE_MAX_MS = 3600 * 1000,
	EVENTS_SIZE_MAX = 64 << 20,
};

enum state { IDLE, SCOUTING, DECLINING, MOVING, BRIDGING };

struct home {
	struct fs *fs;
	struct client_options options;
	struct zk_client_callbacks mount;
	enum state state;
	uv_timer_t timer; /* it ends IDLE, DECLINING or BRIDGING */
	msec_t pause_ms;
	struct client *scout; /* in IDLE it is closing, or NULL */
	struct buf events;    /* the zxid and the record of each event of the scout */
	zxid_t left_zxid;     /* -1: the session has not left yet */
};

static void on_timer(uv_timer_t *timer);

static void set_timer(struct home *home, msec_t delay_ms)
{
	/* It fails only for a closing timer. */
	(void)uv_timer_start(&home->timer, on_timer, (uint64_t)delay_ms, 0);
}

static void end_try(struct home *home)
{
	home->state = IDLE;
	home->fs->fresh.is_declining = false;
	client_hold_input(home->fs->client, false);
	if (home->scout)
		client_close(home->scout);
	buf_release(&home->events);
	set_timer(home, home->pause_ms);
}

static void give_up_events(struct home *home)
{
	log_warn("session",
		 "the move to the own server was disturbed: .zkfs/events may lack lines");
	end_try(home);
}

/* ---- the scout ---- */

/* A scout that has lost a connection has missed events. */
static void on_scout_state(enum zk_client_state state, bool new_session, void *data)
{
	struct home *home = data;

	if (state == ZK_CLIENT_CONNECTED || home->state == IDLE)
		return;
	if (home->state < MOVING)
		end_try(home);
	else
		give_up_events(home);
}

static void on_scout_event(const struct zk_client_event *event, void *data)
{
	struct home *home = data;
	const struct zk_watcher_event record = {.type = event->type, .path = event->path};

	if (home->state == IDLE)
		return;
	jute_write_long(&home->events, event->zxid);
	zk_watcher_event_write(&home->events, &record);
}

static void begin_moving(struct home *home)
{
	/* An interrupted comparison would repeat its events. */
	if (!compare_is_complete(home->fs->events.compare)) {
		end_try(home);
		return;
	}
	log_info("session", "returning to the own server, %s", client_server(home->scout));
	home->state = MOVING;
	home->left_zxid = -1;
	home->pause_ms = home->pause_ms < PAUSE_MAX_MS / 2 ? home->pause_ms * 2 : PAUSE_MAX_MS;
	client_move_home(home->fs->client);
	/* Servers do report what one-shot watches have missed. */
	if (!home->fs->cache->watched)
		end_try(home);
}

static void on_scouted(const struct zk_reply *reply, void *data)
{
	struct home *home = data;
	struct fresh *fresh = &home->fs->fresh;

	if (home->state != SCOUTING)
		return;
	if (reply_errno(reply)) {
		end_try(home);
		return;
	}
	home->state = DECLINING;
	fresh->is_declining = true;
	set_timer(home, msec_max(0, fresh->lease.asked_ms + ZK_READ_LEASE_MS - fresh_now_ms()));
}

static void begin_scouting(struct home *home)
{
	struct fs *fs = home->fs;
	const struct zk_client_callbacks callbacks = {
		.on_state = on_scout_state,
		.on_event = on_scout_event,
		.data = home,
	};
	struct zk_request request;

	home->state = SCOUTING;
	home->scout = client_new_at(fs->client, 0, &home->options, &callbacks);
	buf_init(&home->events, EVENTS_SIZE_MAX);
	if (fs->cache->one_shot)
		zk_request_sync(&request, bytes_of_text(fs->root_path));
	else
		zk_request_add_watch(&request, bytes_of_text(fs->root_path),
				     ZK_WATCH_PERSISTENT_RECURSIVE);
	if (client_submit(home->scout, &request, on_scouted, home, NULL) < 0)
		end_try(home);
}

static void pass_on_events(struct home *home)
{
	zxid_t watched_zxid = zk_client_last_zxid(client_session(home->fs->client));
	struct jute_reader reader;

	jute_reader_init(&reader, home->events.data, home->events.size, home->events.size);
	for (;;) {
		struct zk_client_event event = {.zxid = jute_read_long(&reader)};
		struct zk_watcher_event record;

		zk_watcher_event_read(&reader, &record);
		if (reader.error || event.zxid > watched_zxid)
			return;
		event.type = record.type;
		event.path = record.path;
		if (event.zxid <= home->left_zxid)
			continue;
		home->mount.on_event(&event, home->mount.data);
		home->mount.after_each(home->mount.data);
	}
}

static void on_scout_synced(const struct zk_reply *reply, void *data)
{
	struct home *home = data;

	if (home->state != BRIDGING)
		return;
	if (reply_errno(reply) || home->events.error) {
		give_up_events(home);
		return;
	}
	if (home->events.size > 0)
		pass_on_events(home);
	end_try(home);
}

static void on_timer(uv_timer_t *timer)
{
	struct home *home = timer->data;
	struct fs *fs = home->fs;

	if (home->state == BRIDGING) {
		give_up_events(home);
		return;
	}
	if (home->state == DECLINING) {
		begin_moving(home);
		return;
	}
	client_free(home->scout);
	home->scout = NULL;
	if (fs->session.is_live && !fs->ending.closing && client_server_index(fs->client) != 0)
		begin_scouting(home);
}

/* ---- the mount's session ---- */

void home_session_changed(struct home *home, enum zk_client_state state)
{
	const struct zk_client *session = client_session(home->fs->client);

	if (!home->options.begins_with_first)
		return;
	if (state == ZK_CLIENT_DISCONNECTED)
		home->left_zxid = zk_client_last_zxid(session);
	if (state != ZK_CLIENT_CONNECTED && !zk_client_is_moving(session))
		home->pause_ms = PAUSE_MIN_MS;
	else if (home->state == MOVING)
		return;
	end_try(home);
}

void home_note_watching(struct home *home)
{
	struct fs *fs = home->fs;
	struct zk_request sync;

	if (home->state != MOVING || home->left_zxid < 0)
		return;
	home->state = BRIDGING;
	client_hold_input(fs->client, true);
	set_timer(home, zk_client_timeout_ms(client_session(fs->client)) / 3);
	zk_request_sync(&sync, bytes_of_text(fs->root_path));
	if (client_submit(home->scout, &sync, on_scout_synced, home, NULL) < 0)
		give_up_events(home);
}

/* ---- life ---- */

struct home *home_new(struct fs *fs, const struct client_options *options,
		      const struct zk_client_callbacks *callbacks)
{
	struct home *home = mem_alloc(sizeof(*home));

	*home = (struct home){
		.fs = fs, .options = *options, .mount = *callbacks, .pause_ms = PAUSE_MIN_MS};
	home->options.hard = false;                       /* the next scout learns of a new port */
	(void)uv_timer_init(&fs->loop->uv, &home->timer); /* never fails */
	home->timer.data = home;
	return home;
}

void home_free(struct home *home)
{
	client_free(home->scout);
	buf_release(&home->events);
	uv_close((uv_handle_t *)&home->timer, loop_free_data);
}
