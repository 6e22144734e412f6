#include "fs/session/refusal.h"

#include <errno.h>
#include <stdlib.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/word.h"
#include "src/io/loop.h"

enum {
	PAUSE_MIN_MS = 500,
	PAUSE_MAX_MS = 30000,
	SRVR_TIMEOUT_MS = 1000,
	SRVR_SIZE_MAX = 4096,
};

struct refusal {
	struct fs *fs;
	uv_timer_t timer;
	msec_t pause_ms;
	size_t server_at;
	bool was_closed;          /* the last query of that server, without an answer */
	struct word_query *query; /* or NULL */
	struct buf answer;
	char *text; /* or NULL */
};

static void on_timer(uv_timer_t *timer);

static void ask_in(struct refusal *refusal, msec_t pause_ms)
{
	refusal->pause_ms = msec_min(pause_ms, PAUSE_MAX_MS);
	/* This fails only for a closing timer. */
	(void)uv_timer_start(&refusal->timer, on_timer, (uint64_t)refusal->pause_ms, 0);
}

static const struct zk_server *asked_server(const struct refusal *refusal)
{
	return &client_servers(refusal->fs->client)->servers[refusal->server_at];
}

static void note_refusal(struct refusal *refusal)
{
	const struct zk_server *server = asked_server(refusal);

	refusal->text = mem_printf("%s closes each connection to port %u at once: it may have "
				   "reached maxClientCnxns for this address or maxCnxns, or be a "
				   "proxy without a server, or that port may %s TLS",
				   server->host, server->port,
				   refusal->fs->session.word_tls ? "not use" : "need");
	if (refusal->fs->fuse)
		log_warn("session", "%s", refusal->text);
}

static void on_answer(int error, const struct error *why, void *data)
{
	struct refusal *refusal = data;
	bool is_closed = refusal->answer.size == 0 &&
			 (error == 0 || error == -ECONNRESET || error == -EPIPE);

	refusal->query = NULL;
	if (is_closed && refusal->was_closed) {
		note_refusal(refusal);
		return;
	}
	refusal->was_closed = is_closed;
	/* A server that ends closes its connections too, but only once. */
	if (is_closed) {
		ask_in(refusal, refusal->pause_ms);
		return;
	}
	refusal->server_at = (refusal->server_at + 1) % client_servers(refusal->fs->client)->count;
	ask_in(refusal, refusal->server_at == 0 ? 2 * refusal->pause_ms : refusal->pause_ms);
}

static void on_timer(uv_timer_t *timer)
{
	struct refusal *refusal = timer->data;
	const struct word_request request = {.host = asked_server(refusal)->host,
					     .port = asked_server(refusal)->port,
					     .word = "srvr",
					     .tls = refusal->fs->session.word_tls,
					     .timeout_ms = SRVR_TIMEOUT_MS};

	buf_reset(&refusal->answer);
	refusal->query =
		word_ask(refusal->fs->loop, &request, &refusal->answer, on_answer, refusal);
}

static void stop(struct refusal *refusal)
{
	uv_timer_stop(&refusal->timer);
	word_cancel(refusal->query);
	refusal->query = NULL;
	refusal->was_closed = false;
	free(refusal->text);
	refusal->text = NULL;
}

void refusal_connection_changed(struct refusal *refusal)
{
	stop(refusal);
	if (!refusal->fs->session.is_live)
		ask_in(refusal, PAUSE_MIN_MS);
}

const char *refusal_text(const struct refusal *refusal)
{
	return refusal->text;
}

struct refusal *refusal_new(struct fs *fs)
{
	struct refusal *refusal = mem_zalloc(sizeof(*refusal));

	refusal->fs = fs;
	buf_init(&refusal->answer, SRVR_SIZE_MAX);
	(void)uv_timer_init(&fs->loop->uv, &refusal->timer); /* never fails */
	refusal->timer.data = refusal;
	ask_in(refusal, PAUSE_MIN_MS);
	return refusal;
}

void refusal_free(struct refusal *refusal)
{
	stop(refusal);
	buf_release(&refusal->answer);
	uv_close((uv_handle_t *)&refusal->timer, loop_free_data);
}
