#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/http/http_impl.h"
#include "src/base/mem.h"

enum { BODY_BLOCK_SIZE = 32 << 10 };

struct body {
	struct http *http;
	uint8_t *bytes;
	size_t size;
};

static ssize_t read_body(void *data, uint64_t offset, char *block, size_t block_size)
{
	const struct body *body = data;
	size_t size = body->size - offset < block_size ? body->size - offset : block_size;

	if (size == 0)
		return MHD_CONTENT_READER_END_OF_STREAM;
	memcpy(block, body->bytes + offset, size);
	return (ssize_t)size;
}

static void free_body(void *data)
{
	struct body *body = data;

	atomic_fetch_sub(&body->http->answers_size, body->size);
	free(body->bytes);
	free(body);
}

static struct MHD_Response *make_response(struct job *job)
{
	struct buf *buf = &job->exchange.answer.body;
	struct body *body;

	if (job->exchange.file >= 0) {
		int file = job->exchange.file;
		off_t size = lseek(file, 0, SEEK_END);

		job->exchange.file = -1;
		return size < 0 ? NULL : MHD_create_response_from_fd64((uint64_t)size, file);
	}
	body = mem_alloc(sizeof(*body));
	*body = (struct body){.http = job->http, .bytes = buf->data, .size = buf->size};
	atomic_fetch_add(&job->http->answers_size, body->size);
	buf_init(buf, buf->size_max); /* its memory is the response's now */
	return MHD_create_response_from_callback(body->size, BODY_BLOCK_SIZE, read_body, body,
						 free_body);
}

static void add_headers(struct MHD_Response *response, const struct admin_answer *answer)
{
	/* Each fails without memory only, and leaves a good answer. */
	(void)MHD_add_response_header(response, "Content-Type", answer->type);
	(void)MHD_add_response_header(response, "Cache-Control", "no-store");
	(void)MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
	if (answer->asks_for_name)
		(void)MHD_add_response_header(response, "WWW-Authenticate",
					      "Basic realm=\"ZooKeeper\", charset=\"UTF-8\"");
	for (size_t i = 0; i < answer->header_count; i++) {
		const struct admin_header *header = &answer->headers[i];

		(void)MHD_add_response_header(response, header->name,
					      header->value ? header->value : header->text);
	}
}

/* For one day, as Apache's JettyAdminServer does. */
static void require_https(struct MHD_Response *response)
{
	(void)MHD_add_response_header(response, "Strict-Transport-Security", /* as above */
				      "max-age=86400; includeSubDomains");
}

void http_say(struct admin_answer *answer, int status, const char *text)
{
	buf_reset(&answer->body);
	buf_append_text(&answer->body, text);
	answer->status = status;
	answer->type = "text/plain; charset=utf-8";
}

enum MHD_Result http_reply(struct job *job)
{
	struct admin_answer *answer = &job->exchange.answer;
	struct MHD_Response *response;
	enum MHD_Result result;

	if (answer->body.error ||
	    atomic_load(&job->http->answers_size) + answer->body.size > HTTP_ANSWERS_SIZE_MAX) {
		http_report_limit(&job->exchange, LIMIT_HTTP_RESPONSE_SIZE,
				  HTTP_ANSWERS_SIZE_MAX / 2);
		http_say(answer, 503,
			 "The response is too large, or too many responses are waiting to be "
			 "read\n");
	}
	response = make_response(job);
	if (!response)
		return MHD_NO;
	add_headers(response, answer);
	if (job->http->options.open_tls && !job->http->options.takes_plain)
		require_https(response);
	result = MHD_queue_response(job->connection, (unsigned)answer->status, response);
	MHD_destroy_response(response);
	return result;
}
