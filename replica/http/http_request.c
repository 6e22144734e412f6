#include <arpa/inet.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "replica/http/http_impl.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/io/peer_user.h"

enum {
	NICENESS = 10,
	/* A body that nobody has asked for is read so far. */
	IGNORED_SIZE_MAX = 64 << 10,
};

void http_be_nice(void)
{
	(void)setpriority(PRIO_PROCESS, (id_t)syscall(SYS_gettid), NICENESS); /* or be equal */
}

static enum admin_method method_of(const char *name)
{
	if (strcmp(name, "GET") == 0 || strcmp(name, "HEAD") == 0)
		return ADMIN_GET;
	if (strcmp(name, "POST") == 0)
		return ADMIN_POST;
	return strcmp(name, "TRACE") == 0 ? ADMIN_TRACE : ADMIN_OTHER;
}

static enum MHD_Result take_argument(void *data, enum MHD_ValueKind kind, const char *key,
				     const char *value)
{
	struct admin_request *request = data;

	if (request->argument_count == ADMIN_ARGUMENTS_MAX)
		return MHD_NO;
	request->arguments[request->argument_count++] = (struct admin_argument){
		.key = mem_strdup(key), .value = mem_strdup(value ? value : "")};
	return MHD_YES;
}

static const char *header(struct MHD_Connection *connection, const char *name)
{
	return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

static void print_peer(struct MHD_Connection *connection, char *text, socklen_t size)
{
	const union MHD_ConnectionInfo *info =
		MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
	const struct sockaddr *address = info ? info->client_addr : NULL;

	*text = '\0'; /* of an address that is neither */
	if (address && address->sa_family == AF_INET6)
		(void)inet_ntop(AF_INET6, &((const struct sockaddr_in6 *)address)->sin6_addr, text,
				size);
	else if (address && address->sa_family == AF_INET)
		(void)inet_ntop(AF_INET, &((const struct sockaddr_in *)address)->sin_addr, text,
				size);
}

/* A port with TLS hands over a socket pair, so the user of its visitors is unknown. */
static bool is_outsider(struct MHD_Connection *connection, gid_t group)
{
	int fd = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
	uid_t user;

	return peer_user_find(fd, &user) < 0 ||
	       !(peer_user_is_owner(user) || peer_user_is_member(user, group));
}

static void identify(struct job *job)
{
	static const char *const of_proxies[] = {"Forwarded", "X-Forwarded-For", "X-Real-IP",
						 "Via"};
	struct MHD_Connection *connection = job->connection;
	const gid_t *group = job->http->options.client_group;
	struct admin_origin origin = {
		.address = job->host,
		.host = header(connection, "Host"),
		.fetch_site = header(connection, "Sec-Fetch-Site"),
		.page = header(connection, "Origin"),
		.referrer = header(connection, "Referer"),
		.agent = header(connection, "User-Agent"),
		.hostname = job->http->hostname,
	};

	print_peer(connection, job->host, sizeof(job->host));
	origin.is_outsider =
		group && (!auth_is_loopback(job->host) || is_outsider(connection, *group));
	for (size_t i = 0; i < 4 && !origin.forwarded; i++)
		origin.forwarded = header(connection, of_proxies[i]);
	admin_visitor_init(&job->exchange.request.visitor, &job->http->options.rules, &origin,
			   header(connection, "Authorization"));
}

static struct job *begin_job(struct http *http, struct MHD_Connection *connection, const char *path,
			     const char *method)
{
	struct job *job = mem_zalloc(sizeof(*job));
	struct http_exchange *exchange = &job->exchange;

	job->http = http;
	job->connection = connection;
	list_init(&job->link);
	exchange->file = exchange->upload = -1;
	exchange->request.method = method_of(method);
	exchange->request.path = mem_strdup(path);
	exchange->answer.status = 200;
	exchange->answer.type = "text/plain; charset=utf-8";
	buf_init(&exchange->answer.body, HTTP_ANSWERS_SIZE_MAX / 2);
	(void)MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, take_argument,
					&exchange->request);
	identify(job);
	return job;
}

static void free_job(struct job *job)
{
	struct http_exchange *exchange = &job->exchange;

	job->http->events->end(exchange, job->http->data);
	if (exchange->file >= 0)
		(void)close(exchange->file);
	if (exchange->upload >= 0)
		(void)close(exchange->upload); /* who wanted it has read it */
	for (size_t i = 0; i < exchange->request.argument_count; i++) {
		free(exchange->request.arguments[i].key);
		free(exchange->request.arguments[i].value);
	}
	admin_visitor_release(&exchange->request.visitor);
	buf_release(&exchange->answer.body);
	free((char *)exchange->request.path);
	free(job);
}

void http_report_limit(struct http_exchange *exchange, enum limit limit, uint64_t max)
{
	const struct job *job = list_item(exchange, struct job, exchange);
	const struct limit_hit hit = {
		.limit = limit,
		.max = max,
		.address = bytes_of_text(job->host),
		.size = job->body_size,
		.path = bytes_of_text(exchange->request.path),
	};

	metrics_report_limit(job->http->options.metrics, &hit);
}

/* False: it is more than anybody wants. */
static bool take_body(struct job *job, const char *bytes, size_t size)
{
	uint64_t size_max =
		job->exchange.upload < 0 ? IGNORED_SIZE_MAX : job->exchange.upload_size_max;

	job->body_size += size;
	if (job->body_size > size_max) {
		http_report_limit(&job->exchange, LIMIT_HTTP_BODY_SIZE, size_max);
		return false;
	}
	return job->exchange.upload < 0 || disk_write(job->exchange.upload, bytes, size) == 0;
}

/* The loop has it from here on, until it resumes the connection. */
static void hand_over(struct job *job)
{
	struct http *http = job->http;
	bool is_closing;

	job->state = JOB_WAITS;
	MHD_suspend_connection(job->connection);
	pthread_mutex_lock(&http->mutex);
	is_closing = http->is_closing;
	if (!is_closing)
		list_append(&http->queues[job->exchange.pace].jobs, &job->link);
	pthread_mutex_unlock(&http->mutex);
	if (is_closing) {
		job->state = JOB_ANSWERED;
		MHD_resume_connection(job->connection);
	} else {
		http_wake_loop(http);
	}
}

static enum MHD_Result begin(struct http *http, struct MHD_Connection *connection, const char *path,
			     const char *method, void **state)
{
	struct job *job = begin_job(http, connection, path, method);

	*state = job;
	if (!http->events->begin(&job->exchange, http->data)) {
		http_hold_line(http, connection, job->exchange.takes_long);
		return MHD_YES;
	}
	job->state = JOB_ANSWERED;
	return http_reply(job);
}

/* MHD_AccessHandlerCallback: for the headers, for each piece of a body, and behind it. */
enum MHD_Result http_on_request(void *data, struct MHD_Connection *connection, const char *path,
				const char *method, const char *version, const char *bytes,
				size_t *size, void **state)
{
	struct http *http = data;
	struct job *job = *state;

	if (!http->is_nice)
		http_be_nice();
	http->is_nice = true;
	if (!job && http_line_is_ended(connection))
		return MHD_NO;
	if (!job)
		return begin(http, connection, path, method, state);
	if (*size > 0 && job->state == JOB_READS) {
		bool is_taken = take_body(job, bytes, *size);

		*size = 0;
		return is_taken ? MHD_YES : MHD_NO;
	}
	if (job->state == JOB_READS) {
		hand_over(job);
		return MHD_YES;
	}
	return job->state == JOB_ANSWERED ? http_reply(job) : MHD_YES;
}

void http_on_completed(void *data, struct MHD_Connection *connection, void **state,
		       enum MHD_RequestTerminationCode code)
{
	struct http *http = data;

	if (*state)
		free_job(*state);
	*state = NULL;
	http_note_end(connection, code);
	http_hold_line(http, connection, false);
}
