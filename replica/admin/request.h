#ifndef ADMIN_REQUEST_H
#define ADMIN_REQUEST_H

#include <stddef.h>
#include <stdint.h>

#include "replica/tree/auth.h"
#include "src/base/buf.h"

/*
 * A request over HTTP as the pure part sees it, and its answer. Texts are the owner's; the path is
 * without its escapes.
 */
enum admin_method { ADMIN_GET, ADMIN_POST, ADMIN_TRACE, ADMIN_OTHER };

enum admin_pace {
	ADMIN_QUICK,
	ADMIN_URGENT, /* a probe: whether the server is well is asked with a deadline */
	ADMIN_SLOW,   /* the answer may be a task (task.h) */
	ADMIN_PACE_COUNT,
};

enum { ADMIN_ARGUMENTS_MAX = 8, ADMIN_HEADERS_MAX = 4 };

struct admin_argument {
	char *key;
	char *value;
};

/* Who sent a request. access.h says what a visitor may see. */
struct admin_visitor {
	struct auth auth; /* nobody's while it has not authenticated */
	char address[48]; /* for the log; ACLs do not see it */
	bool is_local;    /* it comes from this machine, and nothing shows that it was relayed */
	bool is_suspect;  /* it is a browser that a page of another site may have sent here */
	bool has_tried;   /* to authenticate */
	bool is_known;    /* and has an id: any name and password make one */
	bool is_super;
	bool sees_names; /* of znodes; also sessions, and the addresses of clients */
};

/* What the client port demands of a client. */
struct admin_rules {
	const struct auth_rules *auth;
	const char *enforced_schemes; /* NULL: clients need not authenticate */
	bool needs_certificates;      /* clients are served only by mutual TLS */
};

struct admin_request {
	enum admin_method method;
	const char *path;
	struct admin_argument arguments[ADMIN_ARGUMENTS_MAX];
	size_t argument_count;
	const char *member; /* the value of the command's json_member in the body, or NULL */
	bool is_malformed;  /* The body is not JSON. */
	struct admin_visitor visitor;
};

/* What a request says of where it comes from; NULL: that header is not there. */
struct admin_origin {
	const char *address; /* the peer's, as text */
	const char *host;
	const char *forwarded;  /* any header by which a proxy tells of another client */
	const char *fetch_site; /* Sec-Fetch-Site */
	const char *page;       /* Origin */
	const char *referrer;   /* Referer */
	const char *agent;      /* User-Agent */
	const char *hostname;   /* this machine's own */
	bool is_outsider;       /* The client port would refuse the peer's user (clientGroup). */
};

struct admin_header {
	const char *name;
	const char *value; /* a constant; NULL: text */
	char text[256];
};

struct admin_answer {
	int status;
	const char *type;
	struct buf body;
	struct admin_header headers[ADMIN_HEADERS_MAX];
	size_t header_count;
	struct admin_task *task; /* NULL: the answer is complete (task.h) */
	bool asks_for_name;      /* a browser is to ask its user for name and password */
};

/* A header of the answer; what text is too long for is cut. */
void admin_add_header(struct admin_answer *answer, const char *name, const char *value);
void admin_print_header(struct admin_answer *answer, const char *name, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* The value of an argument; NULL: there is none of that name. */
const char *admin_argument(const struct admin_request *request, const char *key);
/* Which of `count` names the argument's value is; the first, if it is none of them. */
unsigned admin_choice(const struct admin_request *request, const char *key,
		      const char *const *names, unsigned count);

/*
 * authorization: the header; "digest name:password", as Apache's AdminServer takes it, or "Basic",
 * as browsers send it, for the same. NULL: there is none. It is ignored in a request that is known
 * to come from another site, because browsers add cached credentials by themselves.
 */
void admin_visitor_init(struct admin_visitor *visitor, const struct admin_rules *rules,
			const struct admin_origin *origin, const char *authorization);
void admin_visitor_release(struct admin_visitor *visitor);

/* The id of scheme digest, "name:hash"; null without a login. */
struct bytes admin_visitor_id(const struct admin_visitor *visitor);

#endif
