#include "replica/admin/request.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "src/base/assert.h"

enum { CREDENTIALS_SIZE_MAX = 4096 };

const char *admin_argument(const struct admin_request *request, const char *key)
{
	for (size_t i = 0; i < request->argument_count; i++)
		if (strcmp(request->arguments[i].key, key) == 0)
			return request->arguments[i].value;
	return NULL;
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

static bool is_loopback(const char *address)
{
	return strncmp(address, "127.", 4) == 0 || strcmp(address, "::1") == 0 ||
	       strncmp(address, "::ffff:127.", 11) == 0;
}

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

bool admin_is_foreign(const struct admin_origin *origin)
{
	const char *site = origin->fetch_site;

	if (site && strcmp(site, "none") != 0 && strcmp(site, "same-origin") != 0)
		return true;
	return origin->page && !is_at_host(origin->page, origin->host);
}

bool admin_is_local(const struct admin_origin *origin)
{
	return is_loopback(origin->address) && !origin->forwarded && !admin_is_foreign(origin) &&
	       (!origin->host || is_own_host(origin->host, origin->hostname));
}

/* ---- who it is ---- */

static int base64_value(char c)
{
	static const char letters[] =
		"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
	const char *at = c ? strchr(letters, c) : NULL;

	return at ? (int)(at - letters) : -1;
}

/* What is no base64 ends it: the credentials are wrong, then. */
static void decode_base64(const char *text, struct buf *buf)
{
	unsigned bits = 0;
	int bit_count = 0;

	for (int value; (value = base64_value(*text)) >= 0; text++) {
		uint8_t byte;

		bits = bits << 6 | (unsigned)value;
		bit_count += 6;
		if (bit_count < 8)
			continue;
		bit_count -= 8;
		byte = (uint8_t)(bits >> bit_count);
		buf_append(buf, &byte, 1);
	}
}

static bool has_scheme(const struct auth *auth, const char *scheme)
{
	struct auth_ids ids = auth_get_ids(auth);
	struct auth_id id;

	for (size_t at = 0; auth_ids_next(&ids, &at, &id);)
		if (bytes_equal_text(id.scheme, scheme))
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
		decode_base64(credentials, &payload);
	else if (strncmp(authorization, "digest ", 7) == 0)
		buf_append_text(&payload, credentials);
	/* A name and a password make an id, whoever that is. */
	is_known = payload.size > 0 && !payload.error &&
		   auth_add(&visitor->auth, rules, bytes_of_text("digest"), buf_bytes(&payload)) ==
			   ZK_OK;
	buf_release(&payload);
	return is_known;
}

void admin_visitor_init(struct admin_visitor *visitor, const struct auth_rules *rules,
			bool is_local, const char *authorization)
{
	*visitor = (struct admin_visitor){.is_local = is_local, .has_tried = authorization != NULL};
	auth_init(&visitor->auth, bytes_of_text(""));
	if (!authorization)
		return;
	visitor->is_known = authenticate(visitor, rules, authorization);
	visitor->is_super = visitor->is_known && has_scheme(&visitor->auth, "super");
}

void admin_visitor_release(struct admin_visitor *visitor)
{
	auth_release(&visitor->auth);
}
