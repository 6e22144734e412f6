#ifndef ZK_ENSEMBLE_H
#define ZK_ENSEMBLE_H

#include <stddef.h>
#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/msec.h"
#include "src/zk/zxid.h"

/*
 * The view of an ensemble: the state of each member, and the health of the whole. It is plain data.
 * A server takes it from the replication and election protocols (replica/zab/view.h). The status
 * page, the metrics, .zkfs/members and zkcli status all show it.
 *
 * Times are ages at the moment when the view was taken, so no two clocks have to agree. A number
 * that is not known is ENSEMBLE_NOT_KNOWN, and a text that is not known is empty. Texts are
 * printable ASCII, but they come from other machines: HTML and JSON must escape them.
 */
enum {
	ENSEMBLE_NOT_KNOWN = -1,
	ENSEMBLE_MEMBERS_MAX = 255,
	ENSEMBLE_ADVICE_MAX = 8,
	ENSEMBLE_WARNINGS_MAX = 10, /* of one member, as is the next */
	ENSEMBLE_SETTINGS_MAX = 12,
	ENSEMBLE_CROWDS_MAX = 4,
	/* Sizes include the final '\0'. */
	ENSEMBLE_ADDRESS_SIZE = 264,
	ENSEMBLE_VERSION_SIZE = 64,
	ENSEMBLE_TEXT_SIZE = 640,
	ENSEMBLE_KIND_SIZE = 16,
	ENSEMBLE_WARNING_SIZE = 304,
	ENSEMBLE_SETTING_SIZE = 48,
};

/* The values of these enums are sent to other programs: add new ones at the end. */

enum ensemble_grade {
	ENSEMBLE_GRADE_UNKNOWN, /* this server serves, but cannot vouch for the others */
	ENSEMBLE_HEALTHY,       /* every member is in sync */
	ENSEMBLE_DEGRADED,      /* writes succeed, but a member is not in sync */
	ENSEMBLE_NOT_SERVING,   /* no write succeeds through this server */
	ENSEMBLE_GRADE_COUNT,
};

enum ensemble_role {
	ENSEMBLE_NO_ROLE, /* it has none now, or none is known */
	ENSEMBLE_LEADER,
	ENSEMBLE_FOLLOWER,
	ENSEMBLE_OBSERVER,
	ENSEMBLE_STANDALONE,
	ENSEMBLE_ROLE_COUNT,
};

enum ensemble_state {
	ENSEMBLE_STATE_UNKNOWN,
	ENSEMBLE_IN_SYNC,
	ENSEMBLE_LAGGING,      /* it answers, but does not log transactions in time */
	ENSEMBLE_SYNCING,      /* it is connected to a leader, and does not serve yet */
	ENSEMBLE_SILENT,       /* its connection is open, but it has stopped answering */
	ENSEMBLE_DISCONNECTED, /* it has no connection to the leader; the cause is not known */
	ENSEMBLE_UNREACHABLE,  /* its election port cannot be reached */
	ENSEMBLE_LOOKING,      /* it runs, and looks for a leader */
	ENSEMBLE_EMPTY,        /* it looks for a leader, without data and so without a vote */
	ENSEMBLE_UNCONFIRMED,  /* likewise, with a copy or with data that no ensemble has */
	ENSEMBLE_FOREIGN,      /* its data has another history, so it is kept out */
	ENSEMBLE_SERVING,      /* it says that it serves; its lag is not known */
	ENSEMBLE_DIVERGED,     /* its tree differs from that of another member */
	ENSEMBLE_DAMAGED,      /* it has given up its damaged data, and waits for a leader's */
	ENSEMBLE_UNSUPPORTED,  /* it runs a release of zkfsd that is kept out */
	ENSEMBLE_STATE_COUNT,
};

/* Why the leadership cannot be handed over to a member, as the leader sees it. */
enum ensemble_obstacle {
	ENSEMBLE_OBSTACLE_UNKNOWN, /* no leader that can hand over has said */
	ENSEMBLE_NO_OBSTACLE,
	ENSEMBLE_HAS_NO_VOTE, /* it is an observer, or has weight 0 */
	ENSEMBLE_IS_NOT_IN_SYNC,
	ENSEMBLE_IS_APACHE,
	ENSEMBLE_LACKS_QUORUM, /* too few voters are in sync and can take part */
	ENSEMBLE_IS_CHANGING,  /* a reconfiguration or another handover is in progress */
	ENSEMBLE_OBSTACLE_COUNT,
};

/* How far back a member's history of changes reaches (zk/past.h). */
struct ensemble_history {
	msec_t span_ms; /* 0 if it has none */
	msec_t retain_ms;
	zxid_t first_zxid;
	int64_t gap_count;
};
#define ENSEMBLE_HISTORY_NOT_KNOWN                                                                 \
	((struct ensemble_history){ENSEMBLE_NOT_KNOWN, ENSEMBLE_NOT_KNOWN, ENSEMBLE_NOT_KNOWN,     \
				   ENSEMBLE_NOT_KNOWN})

/* Clients read warnings without a login, so a warning never names a znode or a session. */
struct ensemble_warning {
	char kind[ENSEMBLE_KIND_SIZE];    /* a word for programs, such as "space" */
	char text[ENSEMBLE_WARNING_SIZE]; /* what is wrong, and what to do */
};

/* The member keeps a copy of a wrong tree, which an erase does not reach. */
#define ENSEMBLE_KIND_REPLACED      "replaced_tree"
#define ENSEMBLE_KIND_DAMAGED_FILES "damaged_files"
/* The member's files are damaged, so it may be unable to send a snapshot. */
#define ENSEMBLE_KIND_DAMAGE "damage"
/* The member's disk is nearly full. */
#define ENSEMBLE_KIND_SPACE "space"
/* The leader refuses writes now. The text is about the ensemble (zk/ensemble_warnings.h). */
#define ENSEMBLE_KIND_REFUSAL "writes_refused"
/* The member's heap is exhausted, which has lowered its capacity. */
#define ENSEMBLE_KIND_FRAGMENTATION "fragmentation"

/* A setting that must be equal on all members. It is as public as a warning. */
struct ensemble_setting {
	char key[ENSEMBLE_SETTING_SIZE];
	char value[ENSEMBLE_SETTING_SIZE];
};

enum ensemble_freshness {
	ENSEMBLE_UNREPORTED,
	ENSEMBLE_CURRENT,
	ENSEMBLE_OUTDATED, /* the last report of a member that has dropped out */
	ENSEMBLE_FRESHNESS_COUNT,
};

/* A member's memory can hold a tree of this size (replica/tree/growth.h). */
struct ensemble_capacity {
	int64_t bulk_size_max; /* Most growth is refused here. */
	int64_t size_max;      /* All growth is refused here; 0 means that no limit is known. */
};

/* The connections of one client address. The tag is a short hash of that address. */
struct ensemble_crowd {
	uint16_t tag;
	int32_t count;
};

/* The addresses with the most connections to a member. */
struct ensemble_crowds {
	int32_t limit; /* maxClientCnxns; 0: there is none, or it is not known */
	struct ensemble_crowd largest[ENSEMBLE_CROWDS_MAX]; /* by falling count; the rest is 0 */
};

/* Adds a crowd, unless all that are there are at least as large. */
void ensemble_add_crowd(struct ensemble_crowds *crowds, struct ensemble_crowd crowd);

/* A checkup is what a member has found out about itself. It never affects the grade. */
struct ensemble_checkup {
	enum ensemble_freshness freshness;
	size_t warning_count;
	struct ensemble_warning warnings[ENSEMBLE_WARNINGS_MAX]; /* the worst first */
	size_t setting_count;
	struct ensemble_setting settings[ENSEMBLE_SETTINGS_MAX];
	msec_t data_check_ms; /* Its stored data last passed a check so long ago; 0 is unknown. */
	struct ensemble_capacity capacity;
	struct ensemble_crowds crowds;
};

bool ensemble_has_warning(const struct ensemble_checkup *checkup, const char *kind);

struct ensemble_member {
	int64_t sid;   /* 0 for a standalone server */
	bool is_voter; /* by the configuration */
	enum ensemble_role role;
	enum ensemble_state state;
	enum ensemble_obstacle obstacle;
	zxid_t zxid;       /* the last transaction that it is known to have */
	int64_t lag;       /* committed transactions that it lacks */
	msec_t contact_ms; /* since the leader, or else this server, last heard from it */
	char address[ENSEMBLE_ADDRESS_SIZE]; /* "host:port" of its quorum port */
	char version[ENSEMBLE_VERSION_SIZE];
	struct ensemble_history history;
	struct ensemble_checkup checkup;
};

struct ensemble_view {
	enum ensemble_grade grade;
	msec_t since_ms;            /* how long the grade has held */
	int64_t self;               /* the sid of the server that answers */
	int64_t leader;             /* its sid, if this server has one and hears from it */
	int64_t newest;             /* without a leader: the voter with the newest known data */
	int64_t epoch;              /* of the leader */
	int64_t tolerated_failures; /* how many more voters may fail, whichever they are */
	char summary[ENSEMBLE_TEXT_SIZE]; /* on the grade, and on refused writes */
	size_t advice_count;              /* what is wrong and what to do, most urgent first */
	char advice[ENSEMBLE_ADVICE_MAX][ENSEMBLE_TEXT_SIZE];
	size_t member_count;
	/* A joiner follows the leader, but is not in its configuration. The grade ignores it. */
	size_t joiner_count;
	struct ensemble_member *members; /* the members by sid, then the joiners; owned */
	uint64_t ensemble_id;            /* It is 0 if the server does not serve, or knows none. */

	/* A client sets the remaining fields. They are not encoded. */
	bool is_unanswered; /* No server answered. */
	size_t listed_warning_count;
	struct ensemble_warning *listed_warnings; /* about servers of the connect string; owned */
};

/* The number of members and joiners; at most ENSEMBLE_MEMBERS_MAX. */
static inline size_t ensemble_row_count(const struct ensemble_view *view)
{
	return view->member_count + view->joiner_count;
}

/* A view in which nothing is known. */
void ensemble_view_init(struct ensemble_view *view);
void ensemble_view_release(struct ensemble_view *view); /* takes a zeroed one */

/* Appends a member of which nothing is known. The result is valid until the next call. */
struct ensemble_member *ensemble_add(struct ensemble_view *view, int64_t sid);
struct ensemble_member *ensemble_find(const struct ensemble_view *view, int64_t sid); /* or NULL */
/* Appends a joiner, after which no member may be added. Returns NULL if the view is full. */
struct ensemble_member *ensemble_add_joiner(struct ensemble_view *view, int64_t sid);
/* Finds a member or a joiner. */
struct ensemble_member *ensemble_find_row(const struct ensemble_view *view, int64_t sid);
/* Corrects a view that does not know that this member has diverged. False: it knew. */
bool ensemble_set_diverged(struct ensemble_view *view, int64_t sid);
/* These two append an entry unless the list is full. They cut long texts. */
void ensemble_add_warning(struct ensemble_checkup *checkup, struct bytes kind, struct bytes text);
void ensemble_add_setting(struct ensemble_checkup *checkup, struct bytes key, struct bytes value);
/* Appends a paragraph of advice, unless ENSEMBLE_ADVICE_MAX are there. A long one is cut. */
void ensemble_advise(struct ensemble_view *view, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* Copies foreign bytes into a text field: cut to fit, with '?' for what is not printable. */
void ensemble_set_text(char *field, size_t size, struct bytes text);

const char *ensemble_grade_name(enum ensemble_grade grade); /* "healthy", "not serving", ... */
const char *ensemble_role_name(enum ensemble_role role);    /* "leader", ...; "none" */
const char *ensemble_state_name(enum ensemble_state state); /* "in sync", "silent", ... */

/*
 * The encoding, between servers and towards our own clients:
 *
 *	int "zkfs" | int grade | long since | long self | long leader | long newest | long epoch |
 *	long tolerated | ustring summary | vector<ustring> advice | vector<buffer> members |
 *	vector<buffer> joiners | long ensemble ID
 *
 *	member: long sid | bool voter | int role | int state | int obstacle | long zxid |
 *	        long lag | long contact | ustring address | ustring version |
 *	        long span | long retention | long first zxid | long gaps | checkup
 *
 *	checkup: int freshness | vector<ustring kind, ustring text> warnings |
 *	         vector<ustring key, ustring value> settings | long data check |
 *	         long bulk capacity | long capacity | int limit | vector<int tag, int count> crowds
 *
 * Fields at the end are left out if they are not known: the ensemble ID, a member's checkup, and a
 * checkup's last three groups. A checkup is also left out if all of them together would exceed half
 * of ENSEMBLE_ENCODED_SIZE_MAX.
 *
 * A later version may append fields to the view and to each member. A value of an enum that this
 * version does not have is read as unknown.
 */
enum { ENSEMBLE_ENCODED_SIZE_MAX = 256 * 1024 };
void ensemble_view_write(struct buf *buf, const struct ensemble_view *view);
/* 0, or -EBADMSG and ret_view is untouched. */
int ensemble_view_read(struct bytes bytes, struct ensemble_view *ret_view);

/*
 * How a client gets the view. Only a zkfsd is asked: srvr shows what a server is.
 *
 *  - The four-letter word ENSEMBLE_WORD needs neither a session nor a quorum. Its answer is the
 *    encoded view. A server that enforces authentication answers ENSEMBLE_NEEDS_LOGIN instead,
 *    unless the client's certificate satisfies it or 4lw.commands.whitelist names the word.
 *  - ZK_OP_ENSEMBLE is a request of a session, without a body. Its response is a buffer with the
 *    encoded view.
 *
 * ZK_OP_HANDOVER (long sid; no response body) lets the super user ask for a new leader. ZK_OK means
 * only that the request is on its way to the leader: the view shows whether it has succeeded.
 */
#define ENSEMBLE_WORD        "ensv"
#define ENSEMBLE_NEEDS_LOGIN ENSEMBLE_WORD " is not executed because authentication is enforced.\n"

#endif
