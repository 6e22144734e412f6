#ifndef SERVER_QUEUE_H
#define SERVER_QUEUE_H

#include "replica/server/server_impl.h"

/* The requests in process wait in the queues of their connections, oldest first. */
struct queued {
	struct list link;
	struct list sync;         /* QUEUED_ZXID: on server->role.syncs */
	struct asked_sync *asked; /* QUEUED_ASKED: it names this */
	struct connection *connection;
	struct client_request request; /* Its body is empty unless queue_add has kept it. */
	enum {
		QUEUED_COMMIT,    /* a write: its transaction, zxid, is proposed */
		QUEUED_FORWARDED, /* a learner's write: its transaction is above zxid */
		QUEUED_ASKED,     /* sync: the leader, or its quorum, has not answered */
		QUEUED_ZXID,      /* sync: everything up to zxid has to be applied */
		QUEUED_READ,      /* waits for the earlier requests */
		QUEUED_PAST,      /* the driver answers it, once it is at the head */
		QUEUED_FAILED,    /* made no transaction: err is the answer */
	} kind;
	zxid_t zxid;
	enum zk_code err;      /* FORWARDED: why the leader will refuse it, if that is known here */
	size_t ephemeral_size; /* FORWARDED: what it adds to the session's, if it succeeds */
	size_t large_size;     /* of a large request; else 0 */
	uint32_t size;         /* The request counts with this size in queued_size. */
	uint32_t answer_size;  /* READ: the answer is expected to have this size */
	uint32_t sent_size;    /* A learner counts it with this size in unapplied_size. */
	uint32_t ids_size;     /* The connection's ids had this size when the request came. */
	bool is_write;         /* It counts in written_size. */
	uint8_t body[];
};

/* A sync was sent to the leader, or to a leader's core. Each SYNC answers the oldest one. */
struct asked_sync {
	struct list link;
	struct queued *queued; /* NULL: its client is gone, or was an observer's */
	zab_link_t observer;   /* This observer gets the answer; or NONE. */
	size_t abandoned_size; /* The answer takes this much from unapplied_size. */
	bool is_barrier;       /* The held connections wait for it. */
};

/* A read or a sync needs its body later, and so does a write that may be sent again. */
struct queued *queue_add(struct server *server, struct connection *connection,
			 const struct client_request *request, bool keeps_body);
/* Return the oldest request, or NULL. */
struct queued *queue_first(const struct connection *connection);
/* The request is answered, or its connection is closed. */
void queue_remove(struct server *server, struct queued *queued);
/* The sync no longer waits for the leader's answer, or for a zxid. */
void queue_detach_sync(struct queued *queued);

/* Return whether request_throttle_max_requests allows another request. */
bool queue_takes_requests(const struct server *server);
/* Return whether another write may begin. */
bool queue_takes_writes(const struct server *server);
/* Return the size of a request above largeRequestThreshold, or else 0. */
size_t queue_large_size(const struct server *server, const struct client_request *request);

#endif
