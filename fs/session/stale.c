#include "fs/session/stale.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "fs/events/change.h"
#include "fs/events/compare.h"
#include "fs/past/latest_ask.h"
#include "fs/session/drain.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/word.h"

enum state { CONNECTED, WAITING, READING, REFUSING, EXPIRED };

enum { POLLS_PER_GRACE = 8, SRVR_SIZE_MAX = 4096 };

/* The question to one server whether it has a quorum. */
struct poll {
	struct stale *stale;
	struct word_query *query; /* NULL: none is under way */
	struct buf answer;
	bool is_electing; /* its last answer had no mode */
	bool is_silent;   /* the last question got no answer */
};

struct stale {
	struct fs *fs;
	struct stale_source source;
	enum state state;
	uv_timer_t timer;
	struct loop_hook hook; /* on a node */
	msec_t quiet_ms;  /* requests have had no reply since then; INT64_MAX: none is pending */
	msec_t read_ms;   /* when WAITING ends */
	msec_t refuse_ms; /* when READING ends */
	msec_t held_ms;   /* READING lasts at least until then */
	msec_t poll_ms;   /* when the servers are polled next */
	msec_t lost_ms;
	time_t lost_time;
	zxid_t event_zxid; /* of the last watch event */
	zxid_t zxid;       /* the state that reads show; 0: nothing is known */
	unsigned older_count;
	bool has_news;     /* the standby has shown changes that have raised no events yet */
	bool has_compared; /* on this connection of the standby */
	enum zk_client_state standby_state; /* for stale_take_standby_state */
	struct poll polls[ZK_SERVERS_MAX];
};

static bool has_option(const struct stale *stale)
{
	return stale->fs->options->stale_ms > 0;
}

/* Without the option, it must end before the requests that a silent server has left time out. */
static msec_t grace_ms(const struct fs_options *options)
{
	msec_t span_ms = options->stale_ms > 0 ? msec_min(options->timeout_ms, options->stale_ms)
					       : options->timeout_ms / 2;

	return msec_min(STALE_GRACE_MS, span_ms / 2 + 1);
}

static void set_cut_off(struct stale *stale, bool is_cut_off)
{
	struct fs *fs = stale->fs;

	if (fs->options->source_kind != FS_SOURCE_CONFIG || fs->outage.is_cut_off == is_cut_off)
		return;
	fs->outage.is_cut_off = is_cut_off;
	latest_source_switch(fs->past->latest);
}

/* ---- the quorum ---- */

static bool is_majority_electing(const struct stale *stale)
{
	size_t count = client_servers(stale->fs->client)->count;
	size_t electing = 0;

	for (size_t i = 0; i < count; i++)
		electing += stale->polls[i].is_electing;
	return electing > 1 && electing > count / 2;
}

static void on_srvr(int error, const struct error *why, void *data)
{
	struct poll *poll = data;
	struct stale *stale = poll->stale;
	const char *mode = word_srvr_mode(buf_bytes(&poll->answer));

	poll->query = NULL;
	poll->is_silent = error != 0;
	poll->is_electing = !error && !mode;
	if (is_majority_electing(stale))
		stale->refuse_ms = msec_max(stale->refuse_ms,
					    msec_min(stale->poll_ms + grace_ms(stale->fs->options),
						     stale->lost_ms + STALE_ELECTION_MS));
	/* The claim stands until the next poll. */
	if (mode && strcmp(mode, "read-only") != 0)
		stale->refuse_ms = stale->poll_ms + grace_ms(stale->fs->options);
}

static void poll_servers(struct stale *stale)
{
	struct fs *fs = stale->fs;
	const struct zk_servers *servers = client_servers(fs->client);

	stale->poll_ms = loop_now_ms(fs->loop) + grace_ms(fs->options) / POLLS_PER_GRACE + 1;
	for (size_t i = 0; i < servers->count; i++) {
		struct poll *poll = &stale->polls[i];
		const struct word_request request = {
			.host = servers->servers[i].host,
			.port = servers->servers[i].port,
			.word = "srvr",
			.tls = fs->session.word_tls,
			.timeout_ms = STALE_GRACE_MS,
		};

		if (poll->query)
			continue;
		buf_reset(&poll->answer);
		poll->query = word_ask(fs->loop, &request, &poll->answer, on_srvr, poll);
	}
}

/* ---- a connection that waits for the quorum ---- */

/* A leader that is cut off still claims a quorum, and the servers include observers. */
static bool seems_cut_off(const struct stale *stale)
{
	size_t count = client_servers(stale->fs->client)->count;
	size_t answering = 0, electing = 0;

	for (size_t i = 0; i < count; i++) {
		answering += !stale->polls[i].is_silent;
		electing += stale->polls[i].is_electing;
	}
	return answering <= count / 2 || answering == electing;
}

static bool is_overdue(const struct stale *stale, msec_t now_ms)
{
	return stale->quiet_ms <= now_ms - STALE_QUIET_MS - STALE_GRACE_MS;
}

static void begin_quiet(struct stale *stale, msec_t quiet_ms)
{
	stale->quiet_ms = quiet_ms;
	stale->poll_ms = quiet_ms + STALE_QUIET_MS;
	for (size_t i = 0; i < ZK_SERVERS_MAX; i++)
		stale->polls[i].is_silent = stale->polls[i].is_electing = false;
}

static bool awaits_reply(const struct stale *stale)
{
	return stale->fs->session.is_live &&
	       zk_client_pending(client_session(stale->fs->client)) > 0;
}

static void check_connection(struct stale *stale, msec_t now_ms)
{
	msec_t heard_ms = zk_client_last_progress(client_session(stale->fs->client));

	if (heard_ms > stale->quiet_ms) {
		set_cut_off(stale, false);
		begin_quiet(stale, heard_ms);
		return;
	}
	poll_servers(stale);
	if (!is_overdue(stale, now_ms) || !seems_cut_off(stale))
		return;
	if (has_option(stale))
		client_release_reads(stale->fs->client);
	set_cut_off(stale, true);
}

/* ---- the standby ---- */

/* A server that has a quorum again may advance with each reply of the comparison itself. */
static void compare_once(struct stale *stale)
{
	if (stale->state != REFUSING || !stale->has_news || stale->has_compared)
		return;
	stale->has_news = false;
	stale->has_compared = true;
	change_compare_all(stale->fs);
}

static void on_standby_state(enum zk_client_state state, bool new_session, void *data)
{
	struct stale *stale = data;
	const char *server = client_server(client_standby(stale->fs->client));
	struct zk_request request;

	stale->fs->outage.standby_live = state == ZK_CLIENT_CONNECTED;
	if (stale->fs->outage.standby_live) {
		stale->has_compared = false;
		log_info("stale", "reads are served by %s", server);
		/* The reply has the server's zxid; if this fails, so has the next one. */
		zk_request_exists(&request, bytes_of_text("/"), false);
		(void)fetch_submit(stale->fs, &request, NULL, NULL, NULL);
	} else {
		log_warn("stale", "%s %s", server,
			 state == ZK_CLIENT_AUTH_FAILED ? "refuses the login"
							: "has stopped serving reads");
	}
	if (state == ZK_CLIENT_CONNECTED || state == ZK_CLIENT_AUTH_FAILED)
		stale->standby_state = state;
	loop_again(stale->fs->loop);
}

enum zk_client_state stale_take_standby_state(struct stale *stale)
{
	enum zk_client_state state = stale ? stale->standby_state : ZK_CLIENT_DISCONNECTED;

	if (stale)
		stale->standby_state = ZK_CLIENT_DISCONNECTED;
	return state;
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
	znode_suspend(fs_cache(fs));
	if (before == 0)
		compare_from(fs->events.compare, zxid);
	else
		stale->has_news = true;
	compare_once(stale);
}

static void after_callback(void *data)
{
	const struct stale *stale = data;

	(void)drain(stale->fs);
}

static void begin_reading(struct stale *stale)
{
	struct fs *fs = stale->fs;
	const struct zk_client_callbacks callbacks = {
		.on_state = on_standby_state,
		.on_event = ignore_event,
		.on_advance = on_standby_advance,
		.after_each = after_callback,
		.data = stale,
	};

	log_info("stale", "the session has no server: reads may be out of date");
	stale->state = READING;
	fs->outage.is_stale = true;
	client_note_zxid(fs->client, stale->event_zxid);
	client_begin_standby(fs->client, stale->source.servers, &stale->source.options, &callbacks);
}

static void begin_refusing(struct stale *stale)
{
	struct fs *fs = stale->fs;

	log_warn("stale", "no quorum is reachable: reads may be out of date, and writes fail");
	stale->state = REFUSING;
	fs->outage.lacks_quorum = true;
	/* A mount that has never known anything waits as it would without the option. */
	client_stop_waiting(fs->client, stale->zxid != 0 ? grace_ms(fs->options) : 0);
	compare_once(stale);
}

static void stop_serving(struct stale *stale, enum state next)
{
	stale->state = next;
	stale->standby_state = ZK_CLIENT_DISCONNECTED;
	stale->has_news = false;
	stale->fs->outage.is_stale = stale->fs->outage.lacks_quorum =
		stale->fs->outage.standby_live = false;
	client_end_standby(stale->fs->client);
}

/* ---- time ---- */

static void on_timer(uv_timer_t *timer);

static msec_t limit_ms(const struct stale *stale)
{
	int64_t stale_ms = stale->fs->options->stale_ms;

	return stale_ms == FS_STALE_UNLIMITED ? INT64_MAX : stale->lost_ms + stale_ms;
}

static msec_t refusal_ms(const struct stale *stale)
{
	return msec_max(stale->refuse_ms, stale->held_ms);
}

static msec_t next_due_ms(const struct stale *stale)
{
	if (stale->state == CONNECTED)
		return stale->quiet_ms == INT64_MAX ? INT64_MAX : stale->poll_ms;
	if (stale->state == WAITING)
		return msec_min(stale->poll_ms, stale->read_ms);
	if (stale->state == READING)
		return msec_min(stale->poll_ms, msec_min(refusal_ms(stale), limit_ms(stale)));
	return stale->state == REFUSING ? limit_ms(stale) : INT64_MAX;
}

static void set_timer(struct stale *stale)
{
	msec_t due_ms = next_due_ms(stale);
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

	if (stale->state == CONNECTED && now_ms >= next_due_ms(stale))
		check_connection(stale, now_ms);
	if (stale->state == WAITING && now_ms >= stale->read_ms) {
		if (has_option(stale))
			begin_reading(stale);
		else
			stale->state = EXPIRED;
		set_cut_off(stale, true);
	}
	if (stale->state == READING && now_ms >= refusal_ms(stale))
		begin_refusing(stale);
	if ((stale->state == WAITING || stale->state == READING) && now_ms >= stale->poll_ms)
		poll_servers(stale);
	if (stale->fs->outage.is_stale && now_ms >= limit_ms(stale)) {
		log_warn("stale",
			 "the limit of option 'stale' is reached: reads need a quorum again");
		stop_serving(stale, EXPIRED);
	}
	set_timer(stale);
}

static void on_turn(struct loop_hook *hook)
{
	struct stale *stale = list_item(hook, struct stale, hook);
	msec_t heard_ms = zk_client_last_progress(client_session(stale->fs->client));

	if (stale->state == CONNECTED && (!awaits_reply(stale) || heard_ms > stale->quiet_ms))
		set_cut_off(stale, false);
	if (!awaits_reply(stale)) {
		stale->quiet_ms = INT64_MAX;
	} else if (stale->quiet_ms == INT64_MAX) {
		begin_quiet(stale, loop_now_ms(stale->fs->loop));
		set_timer(stale);
	}
}

/* ---- the mount's session ---- */

static void begin_waiting(struct stale *stale)
{
	stop_serving(stale, WAITING);
	stale->lost_ms = loop_now_ms(stale->fs->loop);
	stale->lost_time = time(NULL);
	for (size_t i = 0; i < ZK_SERVERS_MAX; i++)
		stale->polls[i].is_electing = false;
	stale->read_ms = stale->refuse_ms = stale->lost_ms + grace_ms(stale->fs->options);
	stale->poll_ms = stale->lost_ms + grace_ms(stale->fs->options) / POLLS_PER_GRACE;
	if (!has_option(stale))
		stale->poll_ms = stale->read_ms; /* no state follows that needs the answers */
}

/* Reads overtake a write only after it has had the time of an election. */
static bool may_read_soon(const struct stale *stale, const struct zk_client *session)
{
	return !zk_client_has_write_in_doubt(session) || is_overdue(stale, stale->lost_ms);
}

static void note_loss(struct stale *stale, const struct zk_client *session)
{
	zxid_t watched = zk_client_watched_zxid(session);

	begin_waiting(stale);
	if (!has_option(stale))
		return;
	if (stale->fs->options->source_kind == FS_SOURCE_CONFIG && may_read_soon(stale, session))
		stale->read_ms = msec_min(stale->read_ms, stale->lost_ms + STALE_NODE_DELAY_MS);
	/* The server might have held the connection through a short outage. */
	if (is_overdue(stale, stale->lost_ms))
		stale->held_ms = stale->quiet_ms + STALE_ELECTION_MS + STALE_GRACE_MS;
	if (watched > stale->zxid)
		stale->zxid = watched;
	if (stale->event_zxid > stale->zxid)
		stale->zxid = stale->event_zxid;
}

/* The zxids that were seen so far belong to a history that the servers have lost. */
static void forget_history(struct stale *stale)
{
	stale->zxid = stale->event_zxid = 0;
	znode_suspend(fs_cache(stale->fs));
	if (stale->fs->outage.is_stale)
		begin_waiting(stale);
}

void stale_session_changed(struct stale *stale, enum zk_client_state state)
{
	const struct zk_client *session;

	if (!stale)
		return;
	session = client_session(stale->fs->client);
	if (has_option(stale) && stale->older_count != zk_client_older(session)->count)
		forget_history(stale);
	stale->older_count = zk_client_older(session)->count;
	if (state == ZK_CLIENT_DISCONNECTED) {
		note_loss(stale, session);
	} else if (state != ZK_CLIENT_EXPIRED || stale->fs->options->fails_on_expire) {
		/* The session has a server, or will never have one again. */
		stop_serving(stale, CONNECTED);
		set_cut_off(stale, false);
	}
	set_timer(stale);
}

void stale_note_event(struct stale *stale, zxid_t zxid)
{
	if (stale && zxid > stale->event_zxid)
		stale->event_zxid = zxid;
}

void stale_note_recall(struct stale *stale)
{
	if (!stale)
		return;
	if (has_option(stale))
		znode_suspend(fs_cache(stale->fs));
	begin_waiting(stale);
	set_cut_off(stale, false);
	set_timer(stale);
}

void stale_print_status(const struct stale *stale, struct buf *buf)
{
	const struct client *standby;
	char since[32];
	struct tm day;

	if (!stale || !has_option(stale) || stale->state < READING)
		return;
	/* Monitoring must not take an ordinary election for an outage. */
	if (stale->state == READING &&
	    loop_now_ms(stale->fs->loop) - stale->lost_ms <= grace_ms(stale->fs->options))
		return;
	standby = client_standby(stale->fs->client);
	(void)strftime(since, sizeof(since), "%Y-%m-%dT%H:%M:%SZ",
		       gmtime_r(&stale->lost_time, &day));
	buf_printf(buf, "stale_since %s\n", since);
	if (stale->fs->outage.standby_live)
		buf_printf(buf, "stale_source %s\n", client_server(standby));
	else
		buf_printf(buf, "stale_source %s\n", standby && stale->zxid ? "cache" : "none");
	buf_printf(buf, "stale_zxid 0x%" PRIx64 "\n", (uint64_t)stale->zxid);
	buf_printf(buf, "stale_changes %s\n", stale->fs->outage.lacks_quorum ? "fail" : "wait");
}

/* ---- life ---- */

struct stale *stale_new(struct fs *fs, const struct stale_source *source)
{
	struct stale *stale = mem_alloc(sizeof(*stale));

	*stale = (struct stale){.fs = fs, .source = *source, .quiet_ms = INT64_MAX};
	list_init(&stale->hook.link);
	if (fs->options->source_kind == FS_SOURCE_CONFIG) {
		loop_hook_add(fs->loop, &stale->hook, on_turn);
		latest_source_set_own(fs->past->latest, source->servers, &source->options);
	}
	(void)uv_timer_init(&fs->loop->uv, &stale->timer); /* never fails */
	stale->timer.data = stale;
	for (size_t i = 0; i < ZK_SERVERS_MAX; i++) {
		stale->polls[i].stale = stale;
		buf_init(&stale->polls[i].answer, SRVR_SIZE_MAX);
	}
	begin_waiting(stale);
	set_timer(stale);
	return stale;
}

void stale_free(struct stale *stale)
{
	if (!stale)
		return;
	for (size_t i = 0; i < ZK_SERVERS_MAX; i++) {
		word_cancel(stale->polls[i].query);
		buf_release(&stale->polls[i].answer);
	}
	loop_hook_remove(&stale->hook);
	uv_close((uv_handle_t *)&stale->timer, loop_free_data);
}
