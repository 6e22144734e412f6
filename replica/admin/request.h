#ifndef ADMIN_REQUEST_H
#define ADMIN_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "replica/tree/auth.h"
#include "src/base/buf.h"

/*
 * A request over HTTP as the pure part sees it, and its answer. Texts are the owner's; the path is
 * without its escapes.
 */
enum admin_method { ADMIN_GET, ADMIN_POST, ADMIN_TRACE, ADMIN_OTHER };

enum { ADMIN_ARGUMENTS_MAX = 8, ADMIN_HEADERS_MAX = 4 };

struct admin_argument {
	char *key;
	char *value;
};

/*
 * A visitor. Everybody may see how the server is; the rest is for this machine and for super, and
 * what an ACL protects is for whom it lets.
 */
struct admin_visitor {
	struct auth auth; /* nobody's while it has not authenticated */
	bool is_local;    /* on this machine, and not by way of another (admin_is_local) */
	bool has_tried;   /* to authenticate */
	bool is_known;    /* and has succeeded */
	bool is_super;
};

struct admin_request {
	enum admin_method method;
	const char *path;
	struct admin_argument arguments[ADMIN_ARGUMENTS_MAX];
	size_t argument_count;
	struct admin_visitor visitor;
};

/* What a request says of where it comes from; NULL: that header is not there. */
struct admin_origin {
	const char *address; /* the peer's, as text */
	const char *host;
	const char *forwarded;  /* any header by which a proxy tells of another client */
	const char *fetch_site; /* Sec-Fetch-Site, of a browser, as is the next */
	const char *page;       /* Origin */
	const char *hostname;   /* this machine's own */
};

struct admin_header {
	const char *name;
	const char *value; /* a constant; NULL: text */
	char text[32];
};

struct admin_answer {
	int status;
	const char *type;
	struct buf body;
	struct admin_header headers[ADMIN_HEADERS_MAX];
	size_t header_count;
	bool asks_for_name; /* a browser is to ask its user for name and password */
};

/* A header of the answer; what text is too long for is cut. */
void admin_add_header(struct admin_answer *answer, const char *name, const char *value);
void admin_print_header(struct admin_answer *answer, const char *name, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* The value of an argument; NULL: there is none of that name. */
const char *admin_argument(const struct admin_request *request, const char *key);

/*
 * Has a page of elsewhere made a browser send it? The browser may add name and password by itself,
 * so these count for nothing then.
 */
bool admin_is_foreign(const struct admin_origin *origin);

/*
 * A page of elsewhere, opened in a browser on this machine, can send requests here; so can a proxy,
 * for everybody. Neither speaks for this machine.
 */
bool admin_is_local(const struct admin_origin *origin);

/*
 * authorization: the header; "digest name:password", as Apache's AdminServer takes it, or "Basic",
 * as browsers send it, for the same. NULL: there is none.
 */
void admin_visitor_init(struct admin_visitor *visitor, const struct auth_rules *rules,
			bool is_local, const char *authorization);
void admin_visitor_release(struct admin_visitor *visitor);

#endif
