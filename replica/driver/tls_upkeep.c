#include "replica/driver/tls_upkeep.h"

#include <stdlib.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/work_queue.h"
#include "src/tls/revocation.h"

enum {
	/*
	 * For each context that fetches, of which a server has up to five. The pool of a member has
	 * more threads than that, so that its SASL steps never wait for a responder.
	 */
	FETCHES_RUNNING_MAX = 4,
	REFRESH_INTERVAL_MS = 2000,
	COMPLAINT_INTERVAL_MS = 10000,
};

struct upkeep {
	struct loop *loop;
	struct tls_context *context; /* borrowed */
	struct work_queue *queue;
	uv_timer_t *timer;         /* NULL: stopped */
	struct loop_orphan orphan; /* a context may be freed after its loop */
	msec_t quiet_until_ms;
};

/* ---- the log ---- */

static void on_renewed(const char *error, void *data)
{
	if (error)
		log_error("tls", "%s; the previous certificates stay in use", error);
	else
		log_info("tls", "certificates have changed and were reloaded");
}

static void on_warning(const char *sentence, void *data)
{
	log_warn("tls", "%s", sentence);
}

/* One dead responder fails for thousands of certificates. */
static void complain(struct upkeep *upkeep, const char *url, const char *what)
{
	msec_t now_ms = loop_now_ms(upkeep->loop);

	if (now_ms < upkeep->quiet_until_ms)
		return;
	upkeep->quiet_until_ms = now_ms + COMPLAINT_INTERVAL_MS;
	log_error("tls", "%s: %s", url, what);
}

/* ---- workers ---- */

/* A worker of the loop fetches a list, or takes a question to its responder. */
struct fetch {
	struct work work;
	struct upkeep *upkeep;
	char *url;
	X509_CRL *list;
	struct ocsp_question *question;
};

/* The context is kept until it has its answer. */
static struct fetch *new_fetch(struct upkeep *upkeep, const char *url)
{
	struct fetch *fetch = mem_zalloc(sizeof(*fetch));

	(void)tls_context_ref(upkeep->context); /* returns its argument */
	fetch->upkeep = upkeep;
	fetch->url = mem_strdup(url);
	return fetch;
}

static void free_fetch(struct fetch *fetch)
{
	tls_context_free(fetch->upkeep->context);
	free(fetch->url);
	free(fetch);
}

static void fetch_list(struct work *work)
{
	struct fetch *fetch = list_item(work, struct fetch, work);

	fetch->list = revocation_load(fetch->url);
}

static void on_fetched(struct work *work, bool has_run)
{
	struct fetch *fetch = list_item(work, struct fetch, work);

	if (!fetch->list && has_run)
		complain(fetch->upkeep, fetch->url,
			 "can't fetch the certificate revocation list (CRL)");
	tls_context_take_list(fetch->upkeep->context, fetch->url, fetch->list);
	free_fetch(fetch);
}

static void take_question(struct work *work)
{
	question_take(list_item(work, struct fetch, work)->question);
}

static void on_answered(struct work *work, bool has_run)
{
	struct fetch *fetch = list_item(work, struct fetch, work);
	struct upkeep *upkeep = fetch->upkeep;
	bool is_answered = tls_context_answer(upkeep->context, fetch->question);

	if (!is_answered && has_run)
		complain(upkeep, fetch->url, "the OCSP responder gave no valid answer");
	/* Only a few refreshes run at once; the next need not wait for the timer. */
	if (is_answered && upkeep->timer)
		tls_context_refresh(upkeep->context, time(NULL));
	free_fetch(fetch);
}

static void begin_to_fetch(struct tls_context *context, const char *url, void *data)
{
	struct fetch *fetch = new_fetch(data, url);

	fetch->work = (struct work){.run = fetch_list, .done = on_fetched};
	work_queue_add(fetch->upkeep->queue, &fetch->work);
}

static void begin_to_ask(struct tls_context *context, struct ocsp_question *question, void *data)
{
	struct fetch *fetch = new_fetch(data, question_url(question));

	fetch->question = question;
	fetch->work = (struct work){.run = take_question, .done = on_answered};
	work_queue_add(fetch->upkeep->queue, &fetch->work);
}

/* ---- the timer ---- */

static void on_timer(uv_timer_t *timer)
{
	struct upkeep *upkeep = timer->data;

	tls_context_refresh(upkeep->context, time(NULL));
}

static void stop_timer(struct loop_orphan *orphan)
{
	struct upkeep *upkeep = list_item(orphan, struct upkeep, orphan);

	upkeep->timer->data = upkeep->timer;
	uv_close((uv_handle_t *)upkeep->timer, loop_free_data);
	upkeep->timer = NULL;
}

static void start_timer(struct upkeep *upkeep)
{
	upkeep->timer = mem_zalloc(sizeof(*upkeep->timer));
	/* These fail only without a callback. */
	(void)uv_timer_init(&upkeep->loop->uv, upkeep->timer);
	(void)uv_timer_start(upkeep->timer, on_timer, REFRESH_INTERVAL_MS, REFRESH_INTERVAL_MS);
	uv_unref((uv_handle_t *)upkeep->timer);
	upkeep->timer->data = upkeep;
	loop_orphan_init(&upkeep->orphan, stop_timer);
	loop_orphan_add(upkeep->loop, &upkeep->orphan);
}

/* ---- life ---- */

static void free_upkeep(void *data)
{
	struct upkeep *upkeep = data;

	if (upkeep->timer) {
		loop_orphan_remove(&upkeep->orphan);
		stop_timer(&upkeep->orphan);
	}
	work_queue_free(upkeep->queue);
	free(upkeep);
}

int tls_upkeep_open(const struct tls_options *options, struct loop *loop,
		    struct tls_context **ret_context, struct error *ret_error)
{
	struct upkeep *upkeep = mem_zalloc(sizeof(*upkeep));
	struct tls_options all = *options;
	int error;

	all.fetch = loop ? begin_to_fetch : NULL;
	all.ask = begin_to_ask;
	all.asks_responders = loop && options->asks_responders;
	all.on_renewed = on_renewed;
	all.on_warning = on_warning;
	all.on_freed = free_upkeep;
	all.data = upkeep;
	error = tls_context_new(&all, &upkeep->context, ret_error);
	if (error < 0) {
		free(upkeep);
		return error;
	}
	if (loop) {
		upkeep->loop = loop;
		upkeep->queue = work_queue_new(loop, FETCHES_RUNNING_MAX);
		start_timer(upkeep);
	}
	tls_context_check_expiry(upkeep->context);
	*ret_context = upkeep->context;
	return 0;
}
