#ifndef REPLICA_DRIVER_PAST_H
#define REPLICA_DRIVER_PAST_H

#include "replica/driver/driver_impl.h"
#include "replica/driver/past_pool.h"
#include "src/io/conn.h"

/* Requests about the past go to other threads, and erases go from the tree to the history. */
struct driver_past {
	struct past_pool *pool; /* NULL before the first request */
	/* The children of ZK_PAST_ERASED_PATH, and its czxid and pzxid when they were read. */
	struct blob *erases;
	zxid_t erases_czxid;
	zxid_t erases_pzxid;
	struct zk_erase_key key; /* It is made when a client asks for it. */
	int64_t key_end_us;
};

/* A job for a client with those ids. The caller adds requests and `done`, and submits it. */
struct past_job *driver_new_past_job(struct driver *driver, const struct auth_ids *ids);
void driver_free_past_job(struct past_job *job);
/* False: no thread can be started, which is logged. The job has been freed. */
bool driver_submit_past_job(struct driver *driver, struct past_job *job);

/* SERVER_PAST. False as above: the connection can't be answered. */
bool driver_ask_past(struct driver *driver, const struct server_action *action,
		     const struct conn *conn);
/* The connection has ended. Its job is dropped, or clients that hang up could queue any number. */
void driver_forget_past(struct driver *driver, connection_id_t connection);

/* Deliver the finished jobs. */
void driver_poll_past(struct driver *driver);
/* Once in a turn: report new erases to the history. */
void driver_follow_erases(struct driver *driver);
/* The history was unloaded. Loading it records erased values again, so report all erases again. */
void driver_repeat_erases(struct driver *driver);
/* Before the HTTP port, the history and news_fd are closed. */
void driver_close_past(struct driver *driver);

#endif
