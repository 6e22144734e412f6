#include "src/client/word.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/io/conn.h"

enum { WORD_SIZE = 4, QUESTION_SIZE_MAX = 2 * WORD_SIZE, CONN_BUFFER_SIZE = 64 << 10 };

struct word_query {
	char word[QUESTION_SIZE_MAX + 1];
	struct conn *conn;
	uv_timer_t deadline;
	struct buf *answer;
	word_on_answer *on_answer;
	void *data;
};

void word_cancel(struct word_query *query)
{
	if (!query)
		return;
	conn_close(query->conn);
	uv_close((uv_handle_t *)&query->deadline, loop_free_data);
}

/* The memory of a cancelled query stays until the end of the loop's turn. */
static void finish(struct word_query *query, int error, const char *reason)
{
	struct error why;

	error_set(&why, error, "%s", reason ? reason : strerror(-error));
	word_cancel(query);
	query->on_answer(error, &why, query->data);
}

static void on_connected(struct conn *conn, void *data)
{
	struct word_query *query = data;

	conn_write(conn, bytes_of_text(query->word));
}

static size_t on_bytes(struct conn *conn, struct bytes bytes, void *data)
{
	struct word_query *query = data;

	buf_append(query->answer, bytes.data, bytes_size(bytes));
	if (query->answer->error)
		finish(query, -EMSGSIZE, "the answer is too long");
	return bytes_size(bytes);
}

static void on_closed(struct conn *conn, int error, void *data)
{
	struct word_query *query = data;

	query->conn = NULL;
	if (error == -ECONNRESET && query->answer->size > 0)
		error = 0;
	finish(query, error, conn_end_reason(conn, error));
}

static void on_deadline(uv_timer_t *timer)
{
	finish(timer->data, -ETIMEDOUT, NULL);
}

struct word_query *word_ask(struct loop *loop, const struct word_request *request,
			    struct buf *answer, word_on_answer *on_answer, void *data)
{
	static const struct conn_callbacks callbacks = {
		.on_connected = on_connected, .on_bytes = on_bytes, .on_closed = on_closed};
	const struct conn_options options = {.frame_size_max = CONN_BUFFER_SIZE,
					     .output_size_max = CONN_BUFFER_SIZE,
					     .callbacks = &callbacks,
					     .tls = request->tls};
	uint64_t timeout_ms = (uint64_t)request->timeout_ms;
	size_t size = strlen(request->word);
	struct word_query *query = mem_alloc(sizeof(*query));

	ASSERT(size >= WORD_SIZE && size <= QUESTION_SIZE_MAX);
	*query = (struct word_query){.answer = answer, .on_answer = on_answer, .data = data};
	memcpy(query->word, request->word, size);
	ASSERT(uv_timer_init(&loop->uv, &query->deadline) == 0);
	query->deadline.data = query;
	query->conn = conn_connect(loop, request->host, request->port, timeout_ms, &options, query);
	ASSERT(uv_timer_start(&query->deadline, on_deadline, timeout_ms, 0) == 0);
	return query;
}

struct waiter {
	struct loop loop;
	int error;
	struct error *why;
};

static void end_wait(int error, const struct error *why, void *data)
{
	struct waiter *waiter = data;

	waiter->error = error;
	*waiter->why = *why;
	loop_stop(&waiter->loop);
}

int word_ask_and_wait(const struct word_request *request, struct buf *answer,
		      struct error *ret_error)
{
	struct waiter waiter = {.why = ret_error};
	int error = loop_init(&waiter.loop);

	if (error < 0)
		return error_set(ret_error, error, "no event loop: %s", strerror(-error));
	(void)word_ask(&waiter.loop, request, answer, end_wait, &waiter); /* it ends by itself */
	loop_run(&waiter.loop);
	ASSERT(loop_release(&waiter.loop) == 0);
	return waiter.error;
}

/* The modes are those of getState in ZooKeeperServer and its subclasses. */
const char *word_srvr_mode(struct bytes answer)
{
	static const char *const modes[] = {"leader", "follower", "observer", "standalone",
					    "read-only"};
	char line[32];

	for (size_t i = 0; answer.size > 0 && i < sizeof(modes) / sizeof(*modes); i++) {
		(void)snprintf(line, sizeof(line), "\nMode: %s\n", modes[i]); /* it fits */
		if (memmem(answer.data, bytes_size(answer), line, strlen(line)))
			return modes[i];
	}
	return NULL;
}
