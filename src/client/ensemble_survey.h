#ifndef CLIENT_ENSEMBLE_SURVEY_H
#define CLIENT_ENSEMBLE_SURVEY_H

#include "src/client/ensemble_query.h"
#include "src/zk/client_servers.h"

/*
 * Asks all servers of a connect string at once (client/ensemble_query.h), and takes the view that
 * knows most. It ends as soon as one has the leader's view, or a moment later if that view lacks a
 * member's warnings. If no server gives a view, the result has one member for each server, with
 * what srvr says of it.
 */
struct ensemble_survey;

/*
 * tls and client may be NULL. client is a session with those servers, for one that demands a
 * login. on_result is called once, never from within this function, and the survey is gone by then.
 */
struct ensemble_survey *ensemble_survey_begin(struct loop *loop, const struct zk_servers *servers,
					      struct tls_context *tls, struct client *client,
					      ensemble_on_result *on_result, void *data);
/*
 * Makes a new survey wait up to a second longer for all servers, and warn of each one that is
 * foreign, silent or not serving.
 */
void ensemble_survey_check_listed(struct ensemble_survey *survey);
void ensemble_survey_cancel(struct ensemble_survey *survey); /* takes NULL */

#endif
