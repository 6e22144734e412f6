#ifndef SERVER_LEARNERS_H
#define SERVER_LEARNERS_H

#include "replica/server/server_impl.h"

/*
 * A leader takes the REQUESTs and REVALIDATEs of its learners (LearnerHandler). Any client can
 * cause them, so none may do harm. Each write gets a transaction, because its client waits for one.
 */

void learners_begin_role(struct server *server);
void learners_end_role(struct server *server);

/* These three implement server_learner_request, _revalidate and _closed. */
void learners_take_request(struct server *server, zab_link_t link,
			   const struct zab_request *request, const struct auth_ids *ids);
void learners_revalidate(struct server *server, zab_link_t link, const struct zab_session *session);
void learners_forget(struct server *server, zab_link_t link);

bool learners_have_backlog(const struct server *server);
/* Take the oldest request of each learner's backlog, as long as writes may begin. */
void learners_take_backlogs(struct server *server);
/* Send the answers that have waited for the commit of zxid. */
void learners_answer(struct server *server, zxid_t zxid);
/* Return the number of transactions that the learners' syncs wait for. */
size_t learners_pending_syncs(const struct server *server);

#endif
