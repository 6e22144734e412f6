#include "replica/admin/request.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "src/base/assert.h"
#include "src/zk/base64.h"

enum { CREDENTIALS_SIZE_MAX = 4096 };

const char *admin_argument(const struct admin_request *request, const char *key)
{
	for (size_t i = 0; i < request->argument_count; i++)
		if (strcmp(request->arguments[i].key, key) == 0)
			return request->arguments[i].value;
	return NULL;
}

unsigned admin_choice(const struct admin_request *request, const char *key,
		      const char *const *names, unsigned count)
{
	const char *value = admin_argument(request, key);

	for (unsigned i = 0; value && i < count; i++)
		if (strcmp(value, names[i]) == 0)
			return i;
	return 0;
}

static struct admin_header *add_header(struct admin_answer *answer, const char *name)
{
	struct admin_header *header = &answer->headers[answer->header_count];

	ASSERT(answer->header_count < ADMIN_HEADERS_MAX);
	answer->header_count++;
	header->name = name;
	return header;
}

void admin_add_header(struct admin_answer *answer, const char *name, const char *value)
{
	add_header(answer, name)->value = value;
}

void admin_print_header(struct admin_answer *answer, const char *name, const char *format, ...)
{
	struct admin_header *header = add_header(answer, name);
	va_list args;

	va_start(args, format);
	(void)vsnprintf(header->text, sizeof(header->text), format, args);
	va_end(args);
}

/* ---- where it comes from ---- */

/* Without its port. */
static size_t host_size(const char *host)
{
	return *host == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":");
}

static bool is_host(const char *host, const char *name)
{
	return name && strlen(name) == host_size(host) &&
	       strncasecmp(host, name, strlen(name)) == 0;
}

/* A name that somebody else's DNS gives this machine's address is none of its own. */
static bool is_own_host(const char *host, const char *hostname)
{
	return *host == '[' || strspn(host, "0123456789.") == host_size(host) ||
	       is_host(host, "localhost") || is_host(host, hostname);
}

/* "http://zk1:8080" is at Host "zk1:8080". */
static bool is_at_host(const char *page, const char *host)
{
	const char *at = strstr(page, "://");

	return at && host && strcasecmp(at + 3, host) == 0;
}

/* The browser says that a page of another site sent it. */
static bool is_foreign(const struct admin_origin *origin)
{
	const char *site = origin->fetch_site;

	if (site && strcmp(site, "none") != 0 && strcmp(site, "same-origin") != 0)
		return true;
	return origin->page && !is_at_host(origin->page, origin->host);
}

static bool is_local(const struct admin_origin *origin)
{
	return auth_is_loopback(origin->address) && !origin->is_outsider && !origin->forwarded &&
	       !is_foreign(origin) &&
	       (!origin->host || is_own_host(origin->host, origin->hostname));
}

/*
 * A page can suppress Origin and Referer, and browsers send Sec-Fetch-Site only over HTTPS and to
 * localhost. A page can't change User-Agent in a request to another site. PowerShell's begins like
 * a browser's.
 */
static bool is_browser(const struct admin_origin *origin)
{
	const char *agent = origin->agent ? origin->agent : "";

	return origin->fetch_site || origin->page || origin->referrer ||
	       (strncmp(agent, "Mozilla/", 8) == 0 && !strstr(agent, "PowerShell/"));
}

/*
 * A browser is suspect unless it says that one of our own pages sent it. "none" is not enough: that
 * value survives a redirect from another site. After DNS rebinding, a foreign page is of the same
 * origin, but its host name is not ours.
 */
static bool is_suspect(const struct admin_origin *origin)
{
	bool is_from_own_page =
		origin->fetch_site && strcmp(origin->fetch_site, "same-origin") == 0 &&
		!is_foreign(origin) && origin->host && is_own_host(origin->host, origin->hostname);

	return is_browser(origin) && !is_from_own_page;
}

/* ---- who it is ---- */

static bool find_id(const struct auth *auth, const char *scheme, struct auth_id *ret_id)
{
	struct auth_ids ids = auth_get_ids(auth);

	for (size_t at = 0; auth_ids_next(&ids, &at, ret_id);)
		if (bytes_equal_text(ret_id->scheme, scheme))
			return true;
	return false;
}

static bool authenticate(struct admin_visitor *visitor, const struct auth_rules *rules,
			 const char *authorization)
{
	const char *credentials = authorization + strcspn(authorization, " ");
	struct buf payload;
	bool is_known;

	credentials += strspn(credentials, " ");
	buf_init(&payload, CREDENTIALS_SIZE_MAX);
	if (strncasecmp(authorization, "Basic ", 6) == 0)
		(void)base64_decode(&payload, credentials); /* A bad one stays empty. */
	else if (strncmp(authorization, "digest ", 7) == 0)
		buf_append_text(&payload, credentials);
	/* A name and a password make an id, whoever that is. */
	is_known = payload.size > 0 && !payload.error &&
		   auth_add(&visitor->auth, rules, bytes_of_text("digest"), buf_bytes(&payload)) ==
			   ZK_OK;
	buf_release(&payload);
	return is_known;
}

/* HTTP has only the scheme digest, so that is the only demand that a visitor can meet. */
static bool passes_client_port(const struct admin_visitor *visitor, const struct admin_rules *rules)
{
	if (rules->needs_certificates)
		return false;
	return !rules->enforced_schemes ||
	       (visitor->is_known &&
		auth_names_have(rules->enforced_schemes, bytes_of_text("digest")));
}

void admin_visitor_init(struct admin_visitor *visitor, const struct admin_rules *rules,
			const struct admin_origin *origin, const char *authorization)
{
	struct auth_id id;

	*visitor = (struct admin_visitor){.is_local = is_local(origin),
					  .is_suspect = is_suspect(origin),
					  .has_tried = authorization && !is_foreign(origin)};
	(void)snprintf(visitor->address, sizeof(visitor->address), "%s",
		       origin->address); /* it fits */
	auth_init(&visitor->auth, bytes_of_text(""));
	if (authorization && visitor->has_tried)
		visitor->is_known = authenticate(visitor, rules->auth, authorization);
	visitor->is_super = visitor->is_known && find_id(&visitor->auth, "super", &id);
	visitor->sees_names =
		visitor->is_super || (visitor->is_local && passes_client_port(visitor, rules));
}

struct bytes admin_visitor_id(const struct admin_visitor *visitor)
{
	struct auth_id id;

	return find_id(&visitor->auth, "digest", &id) ? id.id : BYTES_NULL;
}

void admin_visitor_release(struct admin_visitor *visitor)
{
	auth_release(&visitor->auth);
}
