/* http.h of a zkfsd that was built without libmicrohttpd. */
#include <errno.h>

#include "replica/http/http.h"
#include "src/base/mem.h"

int http_open(struct loop *loop, const struct http_options *options,
	      const struct http_events *events, void *data, struct http **ret_http,
	      struct error *ret_error)
{
	return error_set(ret_error, -ENOTSUP, "this zkfsd was built without HTTP");
}

int http_port(const struct http *http)
{
	return -1;
}

uint64_t http_insecure_count(const struct http *http)
{
	return 0;
}

size_t http_lend(struct http *http, size_t count)
{
	return 0;
}

size_t http_lendable_count(const struct http *http)
{
	return 0;
}

void http_report_limit(struct http_exchange *exchange, enum limit limit, uint64_t max)
{
}

void http_finish(struct http *http, struct http_exchange *exchange)
{
}

void http_resume(struct http *http, struct http_exchange *exchange)
{
}

void http_close(struct http *http)
{
}
