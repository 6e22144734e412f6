#ifndef SERVER_GRANTS_H
#define SERVER_GRANTS_H

#include "replica/server/server_impl.h"

/*
 * The server's part of the grants (src/zk/grants.h). Each connection has its rights under the table
 * that the server has applied, and is closed when they change. They are checked in these places:
 *
 *	writes		tree/prep_grants.c, on the leader, under the table that it has proposed
 *	reads		read_find and read_get_acl; read_list.c for the children of an ancestor
 *	watches		watching.c and holders.c, for each event
 *	the past	driver/past_access.c
 *	HTTP		admin/request.c
 *	words		driver/fourletter.c
 *
 * In a closed ensemble, a session's password is a hash of its ID and of the table's secret. When an
 * ensemble is closed or opened, the clients connect again and get their new passwords. The former
 * ones are accepted for the longest session timeout, so sessions are private only after that.
 */

void grants_init(struct server *server);
void grants_release(struct server *server);

/* The connection's ids may have changed. Return false if that has made it a revoked one. */
bool grants_review(const struct server *server, struct connection *connection);

/* Return whether the applied transaction has changed the table. Then call grants_close_outdated. */
bool grants_note_applied(struct server *server, const struct txn *txn);
void grants_close_outdated(struct server *server);

/* Return the client's name for the log, which is in `identity`, or null. There must be a table. */
struct bytes grants_name_client(const struct server *server, const struct auth_ids *ids,
				struct buf *identity);
/* Tell the administrator which grant a client lacks. The path may be anything. */
void grants_log_missing(struct server *server, const struct auth_ids *ids, struct zk_grant missing);
/* Do that for a connection, and return NOAUTH. */
enum zk_code grants_refuse(struct server *server, const struct connection *connection,
			   enum zk_right right, struct bytes path);

/* These answer a getData of ZK_GRANTS_OWN_PATH and of ZK_GRANTS_USERS_PATH. */
enum zk_code grants_write_own(const struct connection *connection, struct buf *out);
enum zk_code grants_write_users(const struct server *server, const struct connection *asker,
				struct buf *out);

void grants_make_password(const struct server *server, session_id_t session_id,
			  uint8_t ret_password[ZK_PASSWORD_SIZE]);
bool grants_is_password(const struct server *server, session_id_t session_id,
			struct bytes password);

#endif
