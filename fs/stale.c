#include "fs/stale.h"

#include <inttypes.h>
#include <stdlib.h>
#include <time.h>

#include "fs/core/znode_stale.h"
#include "fs/events/change.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum state { CONNECTED, WAITING, SERVING, EXPIRED };

struct stale {
	struct fs *fs;
	struct stale_source source;
	enum state state;
	uv_timer_t timer;    /* it fires at state_end_ms */
	msec_t state_end_ms; /* of WAITING or SERVING; INT64_MAX: never */
	msec_t lost_ms;
	time_t lost_time;
	zxid_t event_zxid; /* of the last watch event */
	zxid_t zxid;       /* the state that reads show; 0: nothing is known */
	unsigned older_count;
};

static msec_t min_ms(msec_t a, msec_t b)
{
	return a < b ? a : b;
}

static msec_t grace_ms(const struct fs_options *options)
{
	return min_ms(STALE_GRACE_MS, min_ms(options->timeout_ms, options->stale_ms) / 2 + 1);
}

/* ---- the standby ---- */

static void on_standby_state(enum zk_client_state state, bool new_session, void *data)
{
	struct stale *stale = data;
	const char *server = client_server(client_standby(stale->fs->client));
	struct zk_request request;

	stale->fs->standby_live = state == ZK_CLIENT_CONNECTED;
	if (stale->fs->standby_live) {
		log_info("stale", "reads are served by %s", server);
		/* The reply has the server's zxid; if this fails, so has the next one. */
		zk_request_exists(&request, bytes_of_text("/"), false);
		(void)client_submit(stale->fs->client, &request, NULL, NULL, NULL);
	} else {
		log_warn("stale", "%s %s", server,
			 state == ZK_CLIENT_AUTH_FAILED ? "refuses the login"
							: "has stopped serving reads");
	}
	stale->source.on_state(stale->source.data, state);
}

static void ignore_event(const struct zk_client_event *event, void *data)
{
}

static void on_standby_advance(void *data)
{
	struct stale *stale = data;
	struct fs *fs = stale->fs;
	zxid_t zxid = zk_client_last_zxid(client_session(client_standby(fs->client)));
	zxid_t before = stale->zxid;

	client_note_zxid(fs->client, zxid);
	if (zxid <= before)
		return;
	stale->zxid = zxid;
	znode_stale_drop(fs);
	if (before == 0)
		change_begins_at(fs, zxid);
	else
		change_compare_all(fs);
}

static void begin_serving(struct stale *stale)
{
	struct fs *fs = stale->fs;
	struct client_options options = stale->source.options;
	const struct zk_client_callbacks callbacks = {
		.on_state = on_standby_state,
		.on_event = ignore_event,
		.on_advance = on_standby_advance,
		.data = stale,
	};

	/* A mount that has never known anything waits as it would without the option. */
	if (stale->zxid != 0) {
		options.hard = false;
		options.first_patience_ms = grace_ms(fs->options);
	}
	log_warn("stale", "no quorum is reachable: reads may be out of date, and writes fail");
	stale->state = SERVING;
	stale->state_end_ms = fs->options->stale_ms == FS_STALE_UNLIMITED
				      ? INT64_MAX
				      : stale->lost_ms + fs->options->stale_ms;
	fs->is_stale = true;
	client_note_zxid(fs->client, stale->event_zxid);
	client_begin_standby(fs->client, stale->source.servers, &options, &callbacks);
}

static void stop_serving(struct stale *stale, enum state next)
{
	stale->state = next;
	stale->state_end_ms = INT64_MAX;
	stale->fs->is_stale = stale->fs->standby_live = false;
	client_end_standby(stale->fs->client);
}

/* ---- time ---- */

static void on_timer(uv_timer_t *timer);

static void set_timer(struct stale *stale)
{
	msec_t due_ms = stale->state_end_ms;
	msec_t now_ms = loop_now_ms(stale->fs->loop);

	/* Both fail only for a closing timer. */
	if (due_ms == INT64_MAX)
		(void)uv_timer_stop(&stale->timer);
	else
		(void)uv_timer_start(&stale->timer, on_timer,
				     due_ms > now_ms ? (uint64_t)(due_ms - now_ms) : 0, 0);
}

static void on_timer(uv_timer_t *timer)
{
	struct stale *stale = timer->data;
	msec_t now_ms = loop_now_ms(stale->fs->loop);

	if (now_ms >= stale->state_end_ms && stale->state == WAITING) {
		begin_serving(stale);
	} else if (now_ms >= stale->state_end_ms) {
		log_warn("stale",
			 "the limit of option 'stale' is reached: reads need a quorum again");
		stop_serving(stale, EXPIRED);
	}
	set_timer(stale);
}

/* ---- the mount's session ---- */

static void begin_waiting(struct stale *stale)
{
	stop_serving(stale, WAITING);
	stale->lost_ms = loop_now_ms(stale->fs->loop);
	stale->lost_time = time(NULL);
	stale->state_end_ms = stale->lost_ms + grace_ms(stale->fs->options);
}

static void note_loss(struct stale *stale, const struct zk_client *session)
{
	zxid_t watched = zk_client_watched_zxid(session);

	begin_waiting(stale);
	if (watched > stale->zxid)
		stale->zxid = watched;
	if (stale->event_zxid > stale->zxid)
		stale->zxid = stale->event_zxid;
}

/* The zxids that were seen so far belong to a history that the servers have lost. */
static void forget_history(struct stale *stale)
{
	stale->zxid = stale->event_zxid = 0;
	znode_stale_drop(stale->fs);
	if (stale->state == SERVING)
		begin_waiting(stale);
}

void stale_session_changed(struct stale *stale, enum zk_client_state state)
{
	const struct zk_client *session;

	if (!stale)
		return;
	session = client_session(stale->fs->client);
	if (stale->older_count != zk_client_older(session)->count)
		forget_history(stale);
	stale->older_count = zk_client_older(session)->count;
	if (state == ZK_CLIENT_DISCONNECTED) {
		note_loss(stale, session);
	} else if (state != ZK_CLIENT_EXPIRED || stale->fs->options->fails_on_expire) {
		/* The session has a server, or will never have one again. */
		stop_serving(stale, CONNECTED);
	}
	set_timer(stale);
}

void stale_note_event(struct stale *stale, zxid_t zxid)
{
	if (stale && zxid > stale->event_zxid)
		stale->event_zxid = zxid;
}

void stale_print_status(const struct stale *stale, struct buf *buf)
{
	const struct client *standby;
	char since[32];
	struct tm day;

	if (!stale || stale->state < SERVING)
		return;
	standby = client_standby(stale->fs->client);
	(void)strftime(since, sizeof(since), "%Y-%m-%dT%H:%M:%SZ",
		       gmtime_r(&stale->lost_time, &day));
	buf_printf(buf, "stale_since %s\n", since);
	if (stale->fs->standby_live)
		buf_printf(buf, "stale_source %s\n", client_server(standby));
	else
		buf_printf(buf, "stale_source %s\n", standby && stale->zxid ? "cache" : "none");
	buf_printf(buf, "stale_zxid 0x%" PRIx64 "\n", (uint64_t)stale->zxid);
}

/* ---- life ---- */

struct stale *stale_new(struct fs *fs, const struct stale_source *source)
{
	struct stale *stale = mem_alloc(sizeof(*stale));

	*stale = (struct stale){.fs = fs, .source = *source};
	(void)uv_timer_init(&fs->loop->uv, &stale->timer); /* never fails */
	stale->timer.data = stale;
	begin_waiting(stale);
	set_timer(stale);
	return stale;
}

void stale_free(struct stale *stale)
{
	if (stale)
		uv_close((uv_handle_t *)&stale->timer, loop_free_data);
}
