/*
 * A session that has seen more than the servers have.
 *
 * A server takes no client that has seen a newer zxid than it has itself: it closes the connection
 * without an answer (ZooKeeperServer.processConnectRequest). That is right where it is a little
 * behind, and another server takes the session. Where the whole ensemble has come back with older
 * data, a backup or none at all, it is right for ever.
 *
 * A refusal alone doesn't tell which of the two it is, and an ensemble without a quorum closes
 * connections just so. So the session is held on to until no server has taken it for its timeout,
 * each of them having been tried. Then the one that refused it last is asked, by a session of
 * its own that has seen nothing:
 *
 *	connect	      only a quorum begins a session: the ensemble is there
 *	sync	      the server has all that its leader had committed
 *	closeSession  the zxid of this answer is what it has
 *
 * What is older than the session even then was lost by all of them, not by one that lags. If it is
 * not older, the server has caught up by that sync, and takes the session.
 */
#include <errno.h>

#include "src/zk/client_impl.h"
#include "src/zk/code.h"

/* What the server was to give the session, and what the session's owner has patience for. */
static msec_t refusal_max_ms(const struct zk_client *client)
{
	return client->timeout_ms > client->options.timeout_ms ? client->timeout_ms
							       : client->options.timeout_ms;
}

static bool has_refused_for_long(const struct zk_client *client)
{
	return !client->options.is_standby && zk_client_seen_zxid(client) != 0 &&
	       client->refused_tries >= client->options.server_count &&
	       client->now_ms - client->refused_ms >= refusal_max_ms(client);
}

void zk_client_refused(struct zk_client *client)
{
	bool has_asked = client->asks;

	zk_client_try_next(client);
	if (!client->is_refused) {
		client->is_refused = true;
		client->refused_ms = client->now_ms;
		client->refused_tries = 0;
	} else if (has_asked) {
		client->refused_tries = 0; /* it serves nobody: first all are tried again */
	} else {
		client->asks = has_refused_for_long(client);
	}
}

void zk_client_ask(struct zk_client *client)
{
	client->phase = PHASE_ASKING;
	client->question = QUESTION_SYNC;
	client->auths_sent = 0;
}

/* The next session begins with what there is. */
static void go_back(struct zk_client *client)
{
	client->older.count++;
	client->older.seen_zxid = zk_client_seen_zxid(client);
	client->older.found_zxid = client->found_zxid;
	client->last_zxid = client->found_zxid;
	client->barrier.written_zxid = client->barrier.visible_zxid = 0;
	client->passed_zxid = 0;
	client->noted_zxid = 0;
	client->has_void_watches = true;
	if (client->state == ZK_CLIENT_DISCONNECTED)
		zk_client_expired(client);
	else
		zk_client_try_next(client); /* it had expired before */
}

int zk_client_told(struct zk_client *client, const struct zk_reply_header *header)
{
	if (header->err != ZK_OK)
		return -EBADMSG;
	if (header->zxid > 0) /* that of auth is 0 */
		client->found_zxid = header->zxid;
	if (header->xid != QUESTION_CLOSE)
		return 0;
	client->is_refused = false;
	client->disconnect_wanted = "it only asked how far the server is";
	if (client->found_zxid < zk_client_seen_zxid(client))
		go_back(client);
	else
		zk_client_try_next(client);
	return 0;
}
