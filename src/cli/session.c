#include "src/cli/session.h"

#include <errno.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/caller.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

enum { REASON_SIZE = 2048 };

struct session {
	struct loop *loop;
	struct client *client;
	struct session_options options;
	char *chroot;
	const struct session_alias *alias;
	size_t server_count;
	char reason[REASON_SIZE]; /* never freed, since several answers may point to it */
	struct buf caller;        /* of its writes; empty until the first */
};

/* ---- paths ---- */

char *session_path(const struct session *session, const char *path)
{
	const struct session_alias *alias = session->alias;
	char *whole = mem_printf("%s%s", session->chroot,
				 *session->chroot && strcmp(path, "/") == 0 ? "" : path);
	char *replaced;

	if (!alias || !zk_path_is_within(bytes_of_text(whole), bytes_of_text(alias->from)))
		return whole;
	replaced = mem_printf("%s%s", alias->to, whole + strlen(alias->from));
	free(whole);
	return replaced;
}

void session_set_alias(struct session *session, const struct session_alias *alias)
{
	session->alias = alias;
}

struct bytes session_path_inside(const struct session *session, struct bytes path)
{
	struct bytes chroot = bytes_of_text(session->chroot);

	if (chroot.size == 0 || !zk_path_is_within(path, chroot))
		return path;
	if (path.size == chroot.size)
		return bytes_of_text("/");
	return bytes_of((const char *)path.data + chroot.size, (size_t)(path.size - chroot.size));
}

/* ---- events ---- */

static void tell(struct session *session, const struct event *event)
{
	if (session->options.on_event)
		session->options.on_event(event, session->options.data);
}

static const char *state_word(const struct session *session, enum zk_client_state state)
{
	switch (state) {
	case ZK_CLIENT_CONNECTED:
		return zk_client_is_read_only(client_session(session->client)) ? "ConnectedReadOnly"
									       : "SyncConnected";
	case ZK_CLIENT_CONNECTING:
	case ZK_CLIENT_DISCONNECTED:
		return "Disconnected";
	case ZK_CLIENT_EXPIRED:
		return "Expired";
	case ZK_CLIENT_AUTH_FAILED:
		return "AuthFailed";
	case ZK_CLIENT_CLOSED:
		break;
	}
	return "Closed";
}

static void on_state(enum zk_client_state state, bool new_session, void *data)
{
	struct session *session = data;
	struct event event = {.state = state_word(session, state),
			      .type = "None",
			      .path = BYTES_NULL,
			      .zxid = -1};

	tell(session, &event);
}

static const char *type_word(int32_t type)
{
	switch (type) {
	case ZK_EVENT_NODE_CREATED:
		return "NodeCreated";
	case ZK_EVENT_NODE_DELETED:
		return "NodeDeleted";
	case ZK_EVENT_NODE_DATA_CHANGED:
		return "NodeDataChanged";
	case ZK_EVENT_NODE_CHILDREN_CHANGED:
		return "NodeChildrenChanged";
	case ZK_EVENT_PERSISTENT_WATCH_REMOVED:
		return "PersistentWatchRemoved";
	default:
		return "None";
	}
}

static void on_event(const struct zk_client_event *from, void *data)
{
	struct session *session = data;
	struct event event = {
		.state = "SyncConnected",
		.type = type_word(from->type),
		.path = session_path_inside(session, from->path),
		.zxid = from->zxid,
	};

	tell(session, &event);
}

/* ---- life ---- */

struct session *session_open(struct loop *loop, const struct session_options *options)
{
	struct session *session = mem_zalloc(sizeof(*session));
	const struct zk_client_callbacks callbacks = {
		.on_state = on_state, .on_event = on_event, .data = session};

	session->loop = loop;
	session->options = *options;
	session->chroot = mem_strdup(options->servers->chroot);
	session->server_count = options->servers->count;
	buf_init(&session->caller, SIZE_MAX); /* zk_caller_format bounds it */
	loop_catch_up(loop);
	session->client = client_new(loop, options->servers, &options->client, &callbacks);
	return session;
}

struct session *session_open_like(const struct session *first, const struct zk_servers *servers)
{
	const struct session_options options = {.servers = servers,
						.client = first->options.client};
	struct session *session = session_open(first->loop, &options);
	struct bytes scheme, auth;

	/* The first session has accepted them, so they fit. */
	for (size_t i = 0; zk_client_get_auth(client_session(first->client), i, &scheme, &auth);
	     i++)
		(void)client_add_auth(session->client, scheme, auth);
	return session;
}

static bool is_closed(const struct session *session)
{
	return zk_client_state(client_session(session->client)) == ZK_CLIENT_CLOSED;
}

void session_close(struct session *session)
{
	loop_catch_up(session->loop);
	client_close(session->client);
	while (!is_closed(session))
		loop_turn(session->loop, true);
}

void session_end(struct session *session, bool leaves)
{
	if (!session)
		return;
	if (!leaves && !is_closed(session))
		session_close(session);
	client_free(session->client);
	free(session->chroot);
	buf_release(&session->caller);
	free(session);
}

bool session_is_alive(const struct session *session)
{
	switch (zk_client_state(client_session(session->client))) {
	case ZK_CLIENT_EXPIRED:
	case ZK_CLIENT_AUTH_FAILED:
	case ZK_CLIENT_CLOSED:
		return false;
	default:
		return true;
	}
}

const char *session_state(const struct session *session)
{
	const struct zk_client *client = client_session(session->client);

	switch (zk_client_state(client)) {
	case ZK_CLIENT_CONNECTED:
		return zk_client_is_read_only(client) ? "CONNECTEDREADONLY" : "CONNECTED";
	case ZK_CLIENT_CONNECTING:
	case ZK_CLIENT_DISCONNECTED:
		return "CONNECTING";
	case ZK_CLIENT_AUTH_FAILED:
		return "AUTH_FAILED";
	case ZK_CLIENT_EXPIRED:
	case ZK_CLIENT_CLOSED:
		break;
	}
	return "CLOSED";
}

struct client *session_client(const struct session *session)
{
	return session->client;
}

/* ---- is there a server? ---- */

/* Has each server been tried since there were so many tries? The count begins anew with an answer.
 */
static bool has_tried_all(const struct session *session, size_t tries_before)
{
	const struct zk_client *client = client_session(session->client);
	size_t tries = zk_client_tries(client);

	if (tries < tries_before)
		tries_before = 0;
	return zk_client_has_failed(client) && tries - tries_before >= session->server_count;
}

/* A timer that is due at the start of a turn would not keep that turn from blocking. */
static void wake(uv_timer_t *timer)
{
	uv_stop(timer->loop);
}

bool session_wait_connected(struct session *session, msec_t timeout_ms, bool is_patient)
{
	const struct zk_client *client = client_session(session->client);
	size_t tries = zk_client_tries(client);
	uv_timer_t *timer = mem_alloc(sizeof(*timer));
	msec_t end_ms;
	int err = uv_timer_init(&session->loop->uv, timer);

	ASSERT(!err);
	loop_catch_up(session->loop);
	end_ms = loop_now_ms(session->loop) + timeout_ms;
	err = uv_timer_start(timer, wake, (uint64_t)timeout_ms + 1, 0);
	ASSERT(!err);
	while (zk_client_state(client) == ZK_CLIENT_CONNECTING &&
	       (is_patient || !has_tried_all(session, tries)) &&
	       loop_now_ms(session->loop) < end_ms)
		loop_turn(session->loop, true);
	uv_close((uv_handle_t *)timer, (uv_close_cb)free);
	return zk_client_state(client) == ZK_CLIENT_CONNECTED;
}

/* The timer is active until that time has passed. The caller closes it. */
static uv_timer_t *start_timer(struct session *session, msec_t time_ms)
{
	uv_timer_t *timer = mem_alloc(sizeof(*timer));

	loop_catch_up(session->loop);
	(void)uv_timer_init(&session->loop->uv, timer);          /* always 0 */
	(void)uv_timer_start(timer, wake, (uint64_t)time_ms, 0); /* it has a callback */
	return timer;
}

void session_pause(struct session *session, msec_t pause_ms)
{
	uv_timer_t *timer = start_timer(session, pause_ms);

	while (uv_is_active((uv_handle_t *)timer))
		loop_turn(session->loop, true);
	uv_close((uv_handle_t *)timer, (uv_close_cb)free);
}

void session_await_readers(struct session *session)
{
	const struct zk_client *client = client_session(session->client);
	zxid_t zxid = zk_client_written_zxid(client);
	uv_timer_t *timer;

	if (zk_client_is_visible(client, zxid))
		return;
	timer = start_timer(session, ZK_READ_LEASE_MS);
	while (uv_is_active((uv_handle_t *)timer) && !zk_client_is_visible(client, zxid))
		loop_turn(session->loop, true);
	uv_close((uv_handle_t *)timer, (uv_close_cb)free);
	client_note_visible(session->client, zxid);
}

/* ---- requests ---- */

static void copy_body(struct answer *answer, const struct jute_reader *body)
{
	buf_append(&answer->frame, body->at, jute_left(body));
	jute_reader_init(&answer->body, answer->frame.data, answer->frame.size, answer->frame.size);
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct answer *answer = data;

	/* Not the last word: session_wait gives up by itself. */
	if (reply->outcome == ZK_OUTCOME_LATE)
		return;
	answer->is_done = true;
	answer->code = reply->code;
	answer->is_resolved = reply->outcome == ZK_OUTCOME_RESOLVED;
	answer->is_unsent = reply->outcome == ZK_OUTCOME_NOT_SENT;
	answer->is_in_doubt = reply->outcome == ZK_OUTCOME_UNKNOWN ||
			      (reply->sent && (reply->outcome == ZK_OUTCOME_EXPIRED ||
					       reply->outcome == ZK_OUTCOME_CLOSED));
	answer->zxid = reply->zxid;
	answer->has_stat = reply->has_stat;
	answer->stat = reply->stat;
	if (reply->outcome == ZK_OUTCOME_REPLIED &&
	    (reply->code == ZK_OK || jute_left(&reply->body) > 0))
		copy_body(answer, &reply->body);
	else if (reply->outcome == ZK_OUTCOME_UNKNOWN)
		answer->reason =
			"the connection was lost before the answer came: the outcome is unknown";
	else if (reply->outcome == ZK_OUTCOME_TIMED_OUT)
		answer->code = ZK_CONNECTIONLOSS;
}

static const char *reason_of(struct session *session, int err)
{
	const char *error = client_last_error(session->client);

	if (err == -EFBIG)
		(void)snprintf(session->reason, REASON_SIZE,
			       "the request is longer than %zu bytes (jute.maxbuffer)",
			       zk_client_frame_size_max(client_session(session->client)));
	else if (*error)
		(void)snprintf(session->reason, REASON_SIZE, "%s", error);
	else
		return NULL;
	return session->reason;
}

static void name_caller(struct session *session, struct zk_request *request)
{
	if (session->caller.size == 0) {
		const struct passwd *entry = getpwuid(geteuid());
		char *user =
			entry ? mem_strdup(entry->pw_name) : mem_printf("%u", (unsigned)geteuid());
		char host[HOST_NAME_MAX + 1] = "";

		(void)gethostname(host, sizeof(host)); /* the buffer is large enough */
		zk_caller_format(&session->caller, host, user, ZK_CALLER_SHELL);
		free(user);
	}
	buf_append(&request->caller, session->caller.data, session->caller.size);
}

static void submit(struct session *session, struct zk_request *request, struct answer *answer)
{
	int err;

	*answer = (struct answer){.tries = zk_client_tries(client_session(session->client))};
	buf_init(&answer->frame, CLIENT_REPLY_SIZE_MAX);
	if (zk_opcode_is_write(request->opcode))
		name_caller(session, request);
	loop_catch_up(session->loop);
	err = client_submit(session->client, request, on_reply, answer, &answer->id);
	if (!err)
		return;
	answer->is_done = true;
	if (zk_client_state(client_session(session->client)) == ZK_CLIENT_AUTH_FAILED)
		answer->code = ZK_AUTHFAILED;
	else if (err == -EIO || err == -ESHUTDOWN)
		answer->code = ZK_SESSIONEXPIRED;
	else
		answer->code = ZK_CONNECTIONLOSS;
	answer->reason = reason_of(session, err);
}

static bool is_awaited(const struct session *session, const struct answer *answer)
{
	return !answer->is_done && !has_tried_all(session, answer->tries);
}

static int32_t end_wait(struct session *session, struct answer *answer)
{
	if (!answer->is_done) {
		session_abandon(session, answer);
		answer->is_in_doubt = true;
		answer->code = ZK_CONNECTIONLOSS;
	}
	if ((answer->code == ZK_CONNECTIONLOSS || answer->code == ZK_AUTHFAILED) && !answer->reason)
		answer->reason = reason_of(session, 0);
	return answer->code;
}

int32_t session_wait(struct session *session, struct answer *answer)
{
	while (is_awaited(session, answer))
		loop_turn(session->loop, true);
	return end_wait(session, answer);
}

int32_t session_wait_for(struct session *session, struct answer *answer, msec_t timeout_ms)
{
	uv_timer_t *timer = start_timer(session, timeout_ms);

	while (timeout_ms > 0 && uv_is_active((uv_handle_t *)timer) && is_awaited(session, answer))
		loop_turn(session->loop, true);
	uv_close((uv_handle_t *)timer, (uv_close_cb)free);
	return end_wait(session, answer);
}

int32_t session_ask_with_offer(struct session *session, struct zk_request *request,
			       struct answer *answer)
{
	const struct zk_client *client = client_session(session->client);

	client_want_offer(session->client);
	submit(session, request, answer);
	(void)session_wait(session, answer); /* the answer has the code */
	while (zk_client_state(client) == ZK_CLIENT_CONNECTED && !zk_client_knows_offer(client))
		loop_turn(session->loop, true);
	return answer->code;
}

/* Return false, with the failure in the answer, if no server accepts this session. */
static bool learn_size_limit(struct session *session, struct answer *answer)
{
	struct zk_request request;
	int32_t code;

	if (session->options.client.frame_size_max ||
	    zk_client_knows_offer(client_session(session->client)))
		return true;
	zk_request_exists(&request, bytes_of_text("/"), false);
	code = session_ask_with_offer(session, &request, answer);
	if (code != ZK_OK && code != ZK_NOAUTH)
		return false;
	answer_release(answer);
	return true;
}

void session_begin(struct session *session, struct zk_request *request, struct answer *answer)
{
	if (zk_request_size(request) <= ZK_CLIENT_LEARNED_SIZE_MIN ||
	    learn_size_limit(session, answer))
		submit(session, request, answer);
	else
		zk_request_release(request);
}

int32_t session_ask(struct session *session, struct zk_request *request, struct answer *answer)
{
	session_begin(session, request, answer);
	return session_wait(session, answer);
}

int32_t session_wait_multi(struct session *session, struct answer *answer, size_t *ret_part)
{
	*ret_part = 0;
	if (session_wait(session, answer) == ZK_OK && !answer->is_resolved)
		answer->code = zk_multi_reply_error(answer->body, ret_part);
	return answer->code;
}

void session_abandon(struct session *session, struct answer *answer)
{
	if (!answer->is_done)
		client_abandon(session->client, answer->id);
	answer->is_done = true;
}

void answer_release(struct answer *answer)
{
	buf_release(&answer->frame);
}
