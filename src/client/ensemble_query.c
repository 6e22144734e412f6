#include "src/client/ensemble_query.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/client/word.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

enum { SRVR_SIZE_MAX = 16 * 1024 };

struct ensemble_query {
	struct loop *loop;
	struct ensemble_request request; /* its host is owned */
	ensemble_on_result *on_result;
	void *data;
	char *address;
	struct word_query *word; /* in flight, or NULL */
	bool is_submitted;       /* ZK_OP_ENSEMBLE is in flight, with this id and timer */
	uint64_t id;
	uv_timer_t timer;
	struct buf srvr;
	struct buf answer;
};

/* ---- srvr ---- */

/* What follows key, up to one of the characters of ends; null if key is missing. */
static struct bytes find_value(const char *text, const char *key, const char *ends)
{
	const char *at = strstr(text, key);

	if (!at)
		return BYTES_NULL;
	at += strlen(key);
	return bytes_of(at, strcspn(at, ends));
}

static enum ensemble_role role_of(const char *mode)
{
	for (int role = ENSEMBLE_LEADER; mode && role < ENSEMBLE_ROLE_COUNT; role++)
		if (strcmp(mode, ensemble_role_name((enum ensemble_role)role)) == 0)
			return (enum ensemble_role)role;
	return ENSEMBLE_NO_ROLE;
}

static struct ensemble_member *begin_view(struct ensemble_view *view, const char *address)
{
	struct ensemble_member *member;

	ensemble_view_init(view);
	view->grade = ENSEMBLE_NOT_SERVING;
	member = ensemble_add(view, ENSEMBLE_NOT_KNOWN);
	ensemble_set_text(member->address, sizeof(member->address), bytes_of_text(address));
	return member;
}

static void summarize(struct ensemble_view *view, const char *text)
{
	ensemble_set_text(view->summary, sizeof(view->summary), bytes_of_text(text));
}

void ensemble_read_srvr(struct bytes answer, const char *address, struct ensemble_view *ret_view)
{
	struct ensemble_member *member = begin_view(ret_view, address);
	char *text = mem_dup(answer.data, bytes_size(answer));
	struct bytes zxid = find_value(text, "\nZxid: 0x", "\n");
	const char *mode = word_srvr_mode(answer);

	member->role = role_of(mode);
	member->is_voter = member->role != ENSEMBLE_OBSERVER;
	member->contact_ms = 0;
	ensemble_set_text(member->version, sizeof(member->version),
			  find_value(text, "Zookeeper version: ", ",\n"));
	if (!bytes_is_null(zxid))
		member->zxid = (zxid_t)(strtoull(zxid.data, NULL, 16) & INT64_MAX);
	if (member->role == ENSEMBLE_STANDALONE) {
		member->state = ENSEMBLE_IN_SYNC;
		ret_view->grade = ENSEMBLE_HEALTHY;
		ret_view->tolerated_failures = 0;
		summarize(ret_view, "This server runs alone. If it fails, the service stops.");
	} else if (member->role != ENSEMBLE_NO_ROLE) {
		member->state = ENSEMBLE_SERVING;
		ret_view->grade = ENSEMBLE_GRADE_UNKNOWN;
		summarize(ret_view, "The server serves, but does not report on the other members.");
	} else if (mode || strstr(text, "not currently serving")) {
		member->state = ENSEMBLE_LOOKING;
		summarize(ret_view, "The server is running, but accepts no writes.");
	} else {
		ret_view->is_unanswered = true;
		summarize(ret_view, "The answer is not that of a ZooKeeper server.");
	}
	free(text);
}

/* ---- the query ---- */

const char *ensemble_query_address(const struct ensemble_query *query)
{
	return query->address;
}

void ensemble_cancel(struct ensemble_query *query)
{
	if (!query)
		return;
	word_cancel(query->word);
	if (query->is_submitted)
		client_abandon(query->request.client, query->id);
	free((char *)query->request.host);
	free(query->address);
	buf_release(&query->srvr);
	buf_release(&query->answer);
	uv_close((uv_handle_t *)&query->timer, loop_free_data);
}

static void finish(struct ensemble_query *query, const struct ensemble_result *result)
{
	ensemble_on_result *on_result = query->on_result;
	void *data = query->data;

	ensemble_cancel(query);
	on_result(result, data);
}

/* A TLS port closes a plain connection, or sends an alert. A server at a limit closes any. */
static const char *hint_at_cause(const struct ensemble_query *query, int error)
{
	if (error != 0 && error != -ECONNRESET && error != -EPIPE)
		return "";
	if (query->request.tls)
		return ". The server may have reached maxCnxns or maxClientCnxns.";
	return ". This port may need TLS, or the server may have reached maxCnxns or "
	       "maxClientCnxns.";
}

static void finish_with_srvr(struct ensemble_query *query, enum ensemble_source source)
{
	struct ensemble_result result = {.source = source};

	ensemble_read_srvr(buf_bytes(&query->srvr), query->address, &result.view);
	if (result.view.is_unanswered) {
		result.source = ENSEMBLE_FROM_NOTHING;
		ensemble_advise(&result.view, "%s: the server sent no status%s", query->address,
				hint_at_cause(query, 0));
	}
	finish(query, &result);
}

static bool contains(const struct buf *buf, const char *text)
{
	return buf->size > 0 && memmem(buf->data, buf->size, text, strlen(text));
}

static void finish_with_view(struct ensemble_query *query, struct bytes encoded)
{
	struct ensemble_result result = {.source = ENSEMBLE_FROM_VIEW};

	if (ensemble_view_read(encoded, &result.view) == 0)
		finish(query, &result);
	else if (word_srvr_mode(buf_bytes(&query->answer)) ||
		 contains(&query->answer, "not currently serving"))
		finish_with_srvr(query, ENSEMBLE_FROM_SRVR);
	else
		finish_with_srvr(query, ENSEMBLE_FROM_SRVR_THEN_NOTHING);
}

static void finish_with_error(struct ensemble_query *query, int error, const struct error *why)
{
	struct ensemble_result result = {.source = ENSEMBLE_FROM_NOTHING};
	struct ensemble_view *view = &result.view;
	char reason[ENSEMBLE_TEXT_SIZE];

	begin_view(view, query->address)->state =
		error == -ETIMEDOUT ? ENSEMBLE_SILENT : ENSEMBLE_UNREACHABLE;
	view->is_unanswered = true;
	summarize(view, "The server does not answer.");
	ensemble_set_text(reason, sizeof(reason), bytes_of_text(why->text));
	ensemble_advise(view, "%s: %s%s", query->address, reason, hint_at_cause(query, error));
	finish(query, &result);
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct ensemble_query *query = data;
	struct jute_reader body = reply->body;

	if (reply->outcome == ZK_OUTCOME_LATE)
		return;
	query->is_submitted = false;
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_OK)
		finish_with_view(query, jute_read_buffer(&body));
	else
		finish_with_srvr(query, ENSEMBLE_FROM_SRVR_WITHOUT_LOGIN);
}

static void on_timeout(uv_timer_t *timer)
{
	finish_with_srvr(timer->data, ENSEMBLE_FROM_SRVR_WITHOUT_LOGIN);
}

static bool submit(struct ensemble_query *query)
{
	struct client *client = query->request.client;
	struct zk_request request;

	if (!client || zk_client_state(client_session(client)) != ZK_CLIENT_CONNECTED ||
	    strcmp(client_server(client), query->address) != 0)
		return false;
	zk_request_init(&request, ZK_OP_ENSEMBLE, ZK_INTENT_AGAIN);
	request.connection_bound = true; /* the next server may not know the request */
	if (client_submit(client, &request, on_reply, query, &query->id) < 0)
		return false;
	query->is_submitted = true;
	(void)uv_timer_start(&query->timer, on_timeout, ENSEMBLE_QUERY_TIMEOUT_MS,
			     0); /* always 0 */
	return true;
}

static void on_word(int error, const struct error *why, void *data)
{
	struct ensemble_query *query = data;

	query->word = NULL;
	if (!bytes_equal_text(buf_bytes(&query->answer), ENSEMBLE_NEEDS_LOGIN))
		finish_with_view(query, buf_bytes(&query->answer));
	else if (!submit(query))
		finish_with_srvr(query, ENSEMBLE_FROM_SRVR_WITHOUT_LOGIN);
}

static void ask(struct ensemble_query *query, const char *word, struct buf *answer,
		word_on_answer *on_answer)
{
	const struct word_request request = {
		.host = query->request.host,
		.port = query->request.port,
		.word = word,
		.tls = query->request.tls,
		.timeout_ms = ENSEMBLE_QUERY_TIMEOUT_MS,
	};

	query->word = word_ask(query->loop, &request, answer, on_answer, query);
}

/*
 * A server that does not serve does not say what it is. So ENSEMBLE_WORD is sent after another
 * srvr: a server that does not know the word answers srvr, and ignores the rest.
 */
static void on_srvr(int error, const struct error *why, void *data)
{
	struct ensemble_query *query = data;

	query->word = NULL;
	if (error < 0 && !word_srvr_mode(buf_bytes(&query->srvr)))
		finish_with_error(query, error, why);
	else if (contains(&query->srvr, "-zkfs-") ||
		 contains(&query->srvr, "not currently serving"))
		ask(query, "srvr" ENSEMBLE_WORD, &query->answer, on_word);
	else
		finish_with_srvr(query, ENSEMBLE_FROM_SRVR);
}

struct ensemble_query *ensemble_ask(struct loop *loop, const struct ensemble_request *request,
				    ensemble_on_result *on_result, void *data)
{
	struct ensemble_query *query = mem_alloc(sizeof(*query));

	*query = (struct ensemble_query){
		.loop = loop, .request = *request, .on_result = on_result, .data = data};
	query->request.host = mem_strdup(request->host);
	query->address = mem_printf(strchr(request->host, ':') ? "[%s]:%u" : "%s:%u", request->host,
				    request->port);
	buf_init(&query->srvr, SRVR_SIZE_MAX);
	buf_init(&query->answer, ENSEMBLE_ENCODED_SIZE_MAX);
	(void)uv_timer_init(&loop->uv, &query->timer); /* always 0 */
	query->timer.data = query;
	ask(query, "srvr", &query->srvr, on_srvr);
	return query;
}
