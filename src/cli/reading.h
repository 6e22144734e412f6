#ifndef CLI_READING_H
#define CLI_READING_H

#include "src/cli/plan.h"

/*
 * The requests for one side of a znode: a question about the past, or three ordinary requests,
 * which cost a server less. A plan that reads the history reads the present as a moment of it too,
 * so both sides are consistent, however long the survey takes.
 *
 * A reading begins zeroed, and must stay in place until it is ended.
 */
struct reading {
	struct session *session;
	struct zk_past_question question;
	bool is_past;
	struct past_answer answer; /* Without history, its wire is that of the getACL. */
	struct answer data, children;
};

enum { READING_ALL = ZK_PAST_DATA | ZK_PAST_ACL | ZK_PAST_CHILDREN };

void reading_begin_now(struct reading *reading, struct plan *plan, struct bytes path,
		       int32_t parts);
/* These two read all parts. The path is borrowed. */
void reading_begin_past(struct reading *reading, struct plan *plan, struct bytes path, zxid_t zxid);
void reading_begin_live(struct reading *reading, struct session *session, struct bytes path,
			bool asks_for_kind);

/* Wait, and fill in the side. A znode that can't be read is left as it is. Returns a status. */
int reading_take(struct reading *reading, struct plan *plan, struct plan_znode *znode,
		 struct plan_side *side);
void reading_end(struct reading *reading);

/* Fill in a side from an answer. The permissions follow from the ACL unless has_perms. */
void reading_fill(struct plan *plan, const struct zk_past_znode *znode, bool has_perms,
		  struct plan_side *ret_side);

/* Read the present Stat and ACL of a whole path. */
enum zk_past_status reading_ask_acl(struct plan *plan, struct bytes path,
				    struct plan_side *ret_side);
/* Whether the server tells containers and TTLs (src/zk/kind.h). */
bool reading_shows_kinds(struct session *session);

#endif
