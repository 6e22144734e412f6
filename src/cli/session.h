#ifndef CLI_SESSION_H
#define CLI_SESSION_H

#include "src/cli/show.h"
#include "src/client/client.h"
#include "src/zk/client_servers.h"
#include "src/zk/record.h"

/*
 * A client session for a program that does one thing after the other: to wait for an answer turns
 * the loop, which keeps the session alive meanwhile.
 *
 *	struct answer answer;
 *
 *	zk_request_get_data(&request, path, false);
 *	if (session_ask(session, &request, &answer) == ZK_OK)
 *		zk_get_data_response_read(&answer.body, &response);
 *	answer_release(&answer);
 *
 * Apache's client fails a request once a try to connect has failed. Here each of the servers is
 * tried first; and what was under way when a connection broke goes on with the next one.
 */
struct session;

struct session_options {
	const struct zk_servers *servers;
	struct client_options client;
	/* Not called from within a callback of the client's; NULL for none. */
	void (*on_event)(const struct event *event, void *data);
	void *data;
};

struct session *session_open(struct loop *loop, const struct session_options *options);

/* A session with other servers and the credentials of the first, without events. */
struct session *session_open_like(const struct session *first, const struct zk_servers *servers);

/*
 * Close it, and wait for that; or, if leaves, let the server find out that nobody is there: then
 * ephemeral znodes stay for the session's timeout. Takes NULL.
 */
void session_end(struct session *session, bool leaves);
/* The first half: the session is closed, and can still be looked at. */
void session_close(struct session *session);

/* Can it be asked for anything? Not once it was closed, has expired, or was refused. */
bool session_is_alive(const struct session *session);
/* As Apache's prompt has it: CONNECTING, CONNECTED, CONNECTEDREADONLY, CLOSED, AUTH_FAILED. */
const char *session_state(const struct session *session);
struct client *session_client(const struct session *session);

/*
 * A chroot is the beginning of all paths, which the user never sees. The whole path, for the caller
 * to free; and the user's, of one that may lie outside (the configuration): it stays whole then.
 */
char *session_path(const struct session *session, const char *path);
struct bytes session_path_inside(const struct session *session, struct bytes path);

/* session_path replaces this beginning of whole paths. The caller keeps the alias; NULL ends it. */
struct session_alias {
	char *from, *to;
};
void session_set_alias(struct session *session, const struct session_alias *alias);

/*
 * Wait until it is connected: true; or until the time is over, or, unless it is patient, every
 * server was tried once.
 */
bool session_wait_connected(struct session *session, msec_t timeout_ms, bool is_patient);

/* Let that time pass, and keep the session alive meanwhile. */
void session_pause(struct session *session, msec_t pause_ms);

/* Wait until no mount can miss the session's writes (src/zk/read_lease.h). */
void session_await_readers(struct session *session);

struct answer {
	int32_t code;
	struct jute_reader body; /* if it was not resolved; an error may have a reason here */
	bool is_resolved;        /* done, and its answer was lost: has_stat, or nothing more */
	bool is_unsent;   /* it was bound to a connection that ended, and has had no effect */
	bool is_in_doubt; /* no reply has come, and it may have had its effect */
	zxid_t zxid;
	bool has_stat;
	struct zk_stat stat;
	const char *reason; /* NULL, or what there is to say besides; a later failure replaces it */

	/* for session.c */
	bool is_done;
	struct buf frame;
	uint64_t id;
	size_t tries;
};

/* Begin; the answer must stay where it is until session_wait returns or it is abandoned. */
void session_begin(struct session *session, struct zk_request *request, struct answer *answer);
int32_t session_wait(struct session *session, struct answer *answer);
/* session_wait that gives up after this time, with ZK_CONNECTIONLOSS. */
int32_t session_wait_for(struct session *session, struct answer *answer, msec_t timeout_ms);
int32_t session_ask(struct session *session, struct zk_request *request, struct answer *answer);
/* session_wait for a multi: returns the code and the index of the part that has failed. */
int32_t session_wait_multi(struct session *session, struct answer *answer, size_t *ret_part);
/* session_ask that also learns the server's offer (src/zk/client.h), in the same round trip. */
int32_t session_ask_with_offer(struct session *session, struct zk_request *request,
			       struct answer *answer);
/* Nobody waits for it any more. */
void session_abandon(struct session *session, struct answer *answer);
void answer_release(struct answer *answer);

#endif
