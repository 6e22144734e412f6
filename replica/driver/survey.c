#include "replica/driver/survey.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/io/address.h"
#include "src/io/conn.h"

enum { ANSWER_SIZE_MAX = 4096 };

struct question {
	struct survey *survey;
	struct admin_member *member;
	struct conn *conn; /* NULL: it is over */
	struct buf answer;
};

struct survey {
	struct loop *loop;
	survey_done_fn *done;
	void *data;
	uv_timer_t timer;
	struct admin_member *members;
	struct question *questions;
	size_t count;
	size_t open_count;
	msec_t begun_ms; /* 0: never */
};

/* ---- answers ---- */

/* What stands behind the name, up to the line's end; NULL: there is no such line. */
static const char *find_line(const char *text, const char *name)
{
	const char *at = strstr(text, name);

	return at ? at + strlen(name) : NULL;
}

/* What an answer to srvr says. */
static void read_answer(struct admin_member *member, struct bytes answer)
{
	char *text = bytes_dup(answer);
	const char *mode = text ? find_line(text, "Mode: ") : NULL;
	const char *zxid = text ? find_line(text, "Zxid: 0x") : NULL;
	const char *connections = text ? find_line(text, "Connections: ") : NULL;

	if (mode) {
		member->state = ADMIN_MEMBER_SERVES;
		(void)snprintf(member->mode, sizeof(member->mode), "%.*s",
			       (int)strspn(mode, "abcdefghijklmnopqrstuvwxyz-"), mode);
		member->zxid = zxid ? (zxid_t)strtoull(zxid, NULL, 16) : 0;
		member->connection_count = connections ? strtoull(connections, NULL, 10) : 0;
		member->connection_count -= member->connection_count > 0; /* who asked is none */
	} else if (text && strstr(text, "not currently serving")) {
		member->state = ADMIN_MEMBER_LOOKING;
	}
	free(text);
}

/* ---- questions ---- */

static void on_timer(uv_timer_t *timer);

/* done may ask for the members, and for a new survey: it comes from the loop. */
static void end_question(struct question *question)
{
	struct survey *survey = question->survey;

	question->conn = NULL;
	if (--survey->open_count == 0)
		(void)uv_timer_start(&survey->timer, on_timer, 0, 0); /* it has a callback */
}

static void on_timer(uv_timer_t *timer)
{
	struct survey *survey = timer->data;

	for (size_t i = 0; i < survey->count; i++) {
		conn_close(survey->questions[i].conn);
		survey->questions[i].conn = NULL;
	}
	survey->open_count = 0;
	survey->done(survey->data);
}

static void on_connected(struct conn *conn, void *data)
{
	conn_write(conn, bytes_of_text("srvr"));
}

static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	struct question *question = data;

	buf_append(&question->answer, bytes.data, bytes_size(bytes)); /* the rest is left out */
	return bytes_size(bytes);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct question *question = data;

	if (question->answer.size > 0) {
		question->member->state = ADMIN_MEMBER_UNKNOWN;
		read_answer(question->member, buf_bytes(&question->answer));
	}
	end_question(question);
}

static const struct conn_callbacks callbacks = {
	.on_connected = on_connected, .on_bytes = on_bytes, .on_closed = on_closed};

static void ask(struct question *question, const struct quorum_server *server, int default_port)
{
	static const struct conn_options options = {.frame_size_max = ANSWER_SIZE_MAX,
						    .output_size_max = ANSWER_SIZE_MAX,
						    .callbacks = &callbacks};
	const char *host = !server->client_host || address_is_any(server->client_host)
				   ? server->addresses[0].host
				   : server->client_host;
	int port = server->client_host ? server->client_port : default_port;
	struct admin_member *member = question->member;

	buf_init(&question->answer, ANSWER_SIZE_MAX);
	if (port <= 0)
		return;
	member->address = mem_printf(strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
	if (member->is_self)
		return;
	member->state = ADMIN_MEMBER_SILENT;
	question->survey->open_count++;
	question->conn = conn_connect(question->survey->loop, host, (uint16_t)port,
				      SURVEY_TIMEOUT_MS, &options, question);
}

/* ---- surveys ---- */

static void forget(struct survey *survey)
{
	for (size_t i = 0; i < survey->count; i++) {
		conn_close(survey->questions[i].conn);
		buf_release(&survey->questions[i].answer);
		free((char *)survey->members[i].address);
	}
	free(survey->questions);
	free(survey->members);
	survey->count = survey->open_count = 0;
}

bool survey_begin(struct survey *survey, const struct quorum_server *servers, size_t count,
		  int64_t myid, int default_port)
{
	msec_t now_ms = loop_now_ms(survey->loop);

	if (survey->open_count > 0)
		return true;
	if (survey->begun_ms > 0 && now_ms - survey->begun_ms < SURVEY_AGE_MS)
		return false;
	forget(survey);
	survey->begun_ms = now_ms;
	survey->members = mem_zalloc((count + 1) * sizeof(*survey->members));
	survey->questions = mem_zalloc((count + 1) * sizeof(*survey->questions));
	survey->count = count;
	for (size_t i = 0; i < count; i++) {
		survey->members[i] = (struct admin_member){.sid = servers[i].id,
							   .is_self = servers[i].id == myid,
							   .is_observer = servers[i].is_observer};
		survey->questions[i].survey = survey;
		survey->questions[i].member = &survey->members[i];
		ask(&survey->questions[i], &servers[i], default_port);
	}
	if (survey->open_count == 0)
		return false;
	(void)uv_timer_start(&survey->timer, on_timer, SURVEY_TIMEOUT_MS, 0); /* as above */
	return true;
}

struct admin_member *survey_members(struct survey *survey, size_t *ret_count)
{
	*ret_count = survey->count;
	return survey->members;
}

struct survey *survey_new(struct loop *loop, survey_done_fn *done, void *data)
{
	struct survey *survey = mem_zalloc(sizeof(*survey));

	survey->loop = loop;
	survey->done = done;
	survey->data = data;
	(void)uv_timer_init(&loop->uv, &survey->timer); /* always 0 */
	survey->timer.data = survey;
	return survey;
}

void survey_free(struct survey *survey)
{
	if (!survey)
		return;
	forget(survey);
	uv_close((uv_handle_t *)&survey->timer, loop_free_data);
}
