#include "fs/session/failover.h"

#include "fs/base/reply.h"
#include "fs/lock/contender.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* These are fractions of the session timeout. */
enum { PATIENCE_SHARE = 6, GRACE_SHARE = 25, POLL_SHARE = 100 };

struct scout {
	struct failover *failover;
	struct client *client; /* NULL: none. Between searches it is closing or closed */
	msec_t answered_ms;    /* INT64_MAX: not in this search */
};

struct failover {
	struct fs *fs;
	struct client_options options;
	struct loop_hook hook;
	uv_timer_t timer; /* it runs during a search, and while the session waits with a lock */
	bool is_searching;
	msec_t waiting_ms;  /* the wait that has caused the search began then */
	msec_t searched_ms; /* when a search last found a server */
	struct scout scouts[ZK_SERVERS_MAX];
};

static msec_t share_ms(const struct failover *failover, int share)
{
	return zk_client_timeout_ms(client_session(failover->fs->client)) / share + 1;
}

static size_t server_count(const struct failover *failover)
{
	return client_servers(failover->fs->client)->count;
}

/* ---- the scouts ---- */

static void ignore_state(enum zk_client_state state, bool new_session, void *data)
{
}

static void ignore_event(const struct zk_client_event *event, void *data)
{
}

static void on_synced(const struct zk_reply *reply, void *data)
{
	struct scout *scout = data;

	if (!reply_errno(reply))
		scout->answered_ms = loop_now_ms(scout->failover->fs->loop);
}

static void begin_search(struct failover *failover)
{
	const struct zk_client_callbacks callbacks = {.on_state = ignore_state,
						      .on_event = ignore_event};
	const struct fs *fs = failover->fs;

	log_debug("session", "a lock is held and %s does not answer: trying the other servers",
		  client_server(fs->client));
	failover->is_searching = true;
	for (size_t i = 0; i < server_count(failover); i++) {
		struct scout *scout = &failover->scouts[i];
		struct zk_request sync;

		client_free(scout->client);
		*scout = (struct scout){.failover = failover, .answered_ms = INT64_MAX};
		if (fs->session.is_live && i == client_server_index(fs->client))
			continue;
		scout->client = client_new_at(fs->client, i, &failover->options, &callbacks);
		zk_request_sync(&sync, bytes_of_text("/"));
		/* A scout that can't ask never gets an answer. */
		(void)client_submit(scout->client, &sync, on_synced, scout, NULL);
	}
}

static void end_search(struct failover *failover)
{
	failover->is_searching = false;
	for (size_t i = 0; i < server_count(failover); i++)
		if (failover->scouts[i].client)
			client_close(failover->scouts[i].client);
}

static void follow_first_scout(struct failover *failover, msec_t now_ms)
{
	struct client *client = failover->fs->client;
	const struct scout *scouts = failover->scouts;
	size_t first = 0;

	for (size_t i = 1; i < server_count(failover); i++)
		if (scouts[i].answered_ms < scouts[first].answered_ms)
			first = i;
	if (scouts[first].answered_ms > now_ms - share_ms(failover, GRACE_SHARE))
		return;
	/* The session may be connecting to a server that answers. */
	if (scouts[client_server_index(client)].answered_ms != INT64_MAX)
		first = client_server_index(client);
	if (client_switch_server(client, first))
		log_warn("session", "no answer for %lld ms while a lock is held: moving to %s",
			 (long long)(now_ms - failover->waiting_ms),
			 client_server(scouts[first].client));
	failover->searched_ms = now_ms;
	end_search(failover);
}

/* ---- time ---- */

/* Return INT64_MAX unless the session waits, and the mount holds a lock. */
static msec_t waiting_since_ms(const struct fs *fs)
{
	msec_t since_ms = zk_client_waiting_since(client_session(fs->client));

	return since_ms != INT64_MAX && contenders_hold_lock(fs) ? since_ms : INT64_MAX;
}

static void on_timer(uv_timer_t *timer)
{
	struct failover *failover = timer->data;
	msec_t now_ms = loop_now_ms(failover->fs->loop);
	msec_t waiting_ms = waiting_since_ms(failover->fs);

	if (failover->is_searching && waiting_ms != failover->waiting_ms)
		end_search(failover);
	failover->waiting_ms = waiting_ms;
	if (waiting_ms == INT64_MAX)
		(void)uv_timer_stop(timer); /* always 0 */
	else if (failover->is_searching)
		follow_first_scout(failover, now_ms);
	else if (now_ms - msec_max(waiting_ms, failover->searched_ms) >=
		 share_ms(failover, PATIENCE_SHARE))
		begin_search(failover);
}

static void on_turn(struct loop_hook *hook)
{
	struct failover *failover = list_item(hook, struct failover, hook);
	uint64_t poll_ms;

	if (uv_is_active((uv_handle_t *)&failover->timer) ||
	    waiting_since_ms(failover->fs) == INT64_MAX)
		return;
	poll_ms = (uint64_t)share_ms(failover, POLL_SHARE);
	/* It fails only for a closing timer. */
	(void)uv_timer_start(&failover->timer, on_timer, poll_ms, poll_ms);
}

/* ---- life ---- */

struct failover *failover_new(struct fs *fs, const struct client_options *options)
{
	struct failover *failover = mem_alloc(sizeof(*failover));

	*failover = (struct failover){.fs = fs, .options = *options};
	failover->options.hard = true;
	list_init(&failover->hook.link);
	if (server_count(failover) > 1)
		loop_hook_add(fs->loop, &failover->hook, on_turn);
	(void)uv_timer_init(&fs->loop->uv, &failover->timer); /* never fails */
	failover->timer.data = failover;
	return failover;
}

void failover_free(struct failover *failover)
{
	for (size_t i = 0; i < ZK_SERVERS_MAX; i++)
		client_free(failover->scouts[i].client);
	loop_hook_remove(&failover->hook);
	uv_close((uv_handle_t *)&failover->timer, loop_free_data);
}
