#include "replica/driver/driver_grants.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/quorum/claim.h"
#include "replica/tree/granted.h"
#include "replica/tree/txn.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum { PEERS_MAX = 4 * MEMBERS_MAX, REFUSAL_LOG_INTERVAL_MS = 60000 };

/* ---- the table ---- */

/* While a snapshot replaces the tree, the old tree's table stays in force. */
static const struct zk_grants *current_table(struct driver *driver)
{
	struct driver_grants *grants = driver->grants;
	const struct tree *tree = replica_tree(driver->replica);
	const struct znode *znode = tree ? granted_find_table(tree) : NULL;
	zxid_t zxid = znode ? znode_stored_stat(znode).mzxid : 0;

	if (!tree || zxid == grants->table_zxid)
		return grants->table;
	zk_grants_unref(grants->table);
	grants->table = granted_load_table(tree, driver->config->initial_grants);
	grants->table_zxid = zxid;
	grants->is_review_due = true;
	for (size_t i = 0; i < grants->peer_count; i++)
		grants->peers[i].quiet_until_ms = 0;
	return grants->table;
}

/* The caller frees it. */
static char *identity_of(const char *subject)
{
	return subject ? mem_printf("x509:%s", subject) : NULL;
}

static enum zk_right rank_of(const struct zk_grants *table, const char *identity)
{
	return identity ? zk_grants_rank_of(table, bytes_of_text(identity)) : ZK_RIGHT_NONE;
}

/* Return why the table keeps such a server out, as the rest of a sentence about it; or NULL. */
static const char *find_fault(struct driver *driver, const struct zk_grants *table,
			      const struct grants_peer *peer, bool needs_row)
{
	struct error *why = &driver->grants->refusal;
	const char *name, *quote;

	if (!table)
		return NULL;
	if (!peer->has_grants)
		return "has no grants (Apache's server, or zkfsd 1.3.0); upgrade it";
	if (!peer->identity)
		return "has shown no certificate; it needs sslQuorum=true";
	name = zk_grants_name_of(bytes_of_text(peer->identity)).data;
	quote = strpbrk(name, " \\\"#;<>()&$*") ? "'" : "";
	if (rank_of(table, peer->identity) == ZK_RIGHT_REVOKED)
		error_set(why, 0, "has the certificate of %s, which is revoked", name);
	else if (needs_row && rank_of(table, peer->identity) != ZK_RIGHT_MEMBER)
		error_set(why, 0, "lacks a grant: zkcli grant %s%s%s member", quote, name, quote);
	else
		return NULL;
	return why->text;
}

/* ---- what other servers have shown ---- */

static struct grants_peer *find_peer(const struct driver_grants *grants, int64_t sid)
{
	for (size_t i = 0; i < grants->peer_count; i++)
		if (grants->peers[i].sid == sid)
			return &grants->peers[i];
	return NULL;
}

/* At the limit, a server that is no member is forgotten. */
static struct grants_peer *add_peer(struct driver *driver)
{
	const struct members *members = zab_members(replica_zab(driver->replica));
	struct driver_grants *grants = driver->grants;
	struct grants_peer *peer = grants->peers;

	if (grants->peer_count < PEERS_MAX) {
		grants->peers = mem_grow(grants->peers, grants->peer_count, &grants->peer_capacity,
					 sizeof(*peer));
		peer = &grants->peers[grants->peer_count++];
		*peer = (struct grants_peer){0};
	} else {
		while (members_find(members, peer->sid))
			peer++;
	}
	return peer;
}

static struct grants_peer *note_peer(struct driver *driver, int64_t sid, const char *subject,
				     bool has_grants)
{
	struct grants_peer *peer = find_peer(driver->grants, sid);

	if (!peer)
		peer = add_peer(driver);
	free(peer->identity);
	peer->sid = sid;
	peer->identity = identity_of(subject);
	peer->has_grants = has_grants;
	return peer;
}

static bool is_log_due(const struct driver *driver, msec_t *quiet_until_ms)
{
	if (loop_now_ms(driver->loop) < *quiet_until_ms)
		return false;
	*quiet_until_ms = loop_now_ms(driver->loop) + REFUSAL_LOG_INTERVAL_MS;
	return true;
}

/* ---- votes ---- */

static bool announces_grants(struct bytes vote)
{
	struct notification notification;
	struct claim claim;

	return notification_read(vote, &notification) == 0 &&
	       claim_read(notification.rest, &claim) == CLAIM_VALID && claim.has_grants;
}

static bool is_voter_of(const struct members *members, int64_t sid, const struct conn *conn)
{
	const struct member *member = members ? members_find(members, sid) : NULL;
	struct quorum_server line;
	struct error ignored;
	bool is_on_host = false;

	if (!member || member->is_observer ||
	    quorum_server_parse(sid, member->address, &line, &ignored) < 0)
		return false;
	for (size_t at = 0; at < line.address_count; at++)
		is_on_host |= conn_peer_is_for_host(conn, line.addresses[at].host);
	quorum_server_release(&line);
	return is_on_host;
}

static const char *find_fault_of(struct driver *driver, const struct grants_peer *peer,
				 const struct conn *conn)
{
	const struct zab *zab = replica_zab(driver->replica);
	const struct zk_grants *table = current_table(driver);
	bool needs_row = table && rank_of(table, peer->identity) != ZK_RIGHT_MEMBER &&
			 !is_voter_of(zab_members(zab), peer->sid, conn) &&
			 !is_voter_of(zab_last_seen(zab), peer->sid, conn);

	return find_fault(driver, table, peer, needs_row);
}

/* A server that is refused before its first vote is noted too, for the reason of a reconfig. */
const char *driver_refuse_voter(struct driver *driver, int64_t sid, const struct conn *conn,
				struct bytes vote)
{
	const char *subject = conn_peer_subject(conn), *fault;
	struct grants_peer peer = {.sid = sid, .has_grants = true};

	if (!bytes_is_null(vote))
		return find_fault_of(driver,
				     note_peer(driver, sid, subject, announces_grants(vote)), conn);
	peer.identity = identity_of(subject);
	fault = find_fault_of(driver, &peer, conn);
	free(peer.identity);
	if (fault && !find_peer(driver->grants, sid))
		(void)note_peer(driver, sid, subject, true); /* Only the note is needed. */
	return fault;
}

/* ---- links ---- */

static const char *subject_of(const struct driver *driver, zab_link_t link)
{
	return conn_peer_subject(peers_links_conn(driver->grants->peers_links, link));
}

/* Return false if the link has to end, and has. */
static bool check_link(struct driver *driver, struct grants_link link)
{
	struct grants_peer *peer =
		note_peer(driver, link.sid, subject_of(driver, link.id), link.has_grants);
	const char *fault =
		find_fault_of(driver, peer, peers_links_conn(driver->grants->peers_links, link.id));
	const char *address = peers_links_address(driver->grants->peers_links, link.id);

	if (!fault)
		return true;
	if (is_log_due(driver, &peer->quiet_until_ms))
		log_warn("quorum", "%s: server %" PRId64 " is %s, because it %s", address, link.sid,
			 link.is_to_leader ? "not followed" : "refused", fault);
	peers_links_fail(driver->grants->peers_links, link.id, "the grants do not admit it");
	return false;
}

static void forget_ended_links(struct driver *driver)
{
	struct driver_grants *grants = driver->grants;

	for (size_t i = grants->link_count; i > 0; i--)
		if (!peers_links_has(driver->grants->peers_links, grants->links[i - 1].id))
			grants->links[i - 1] = grants->links[--grants->link_count];
}

/* The core refuses any other first packet. */
static struct grants_link read_link(zab_link_t id, int64_t leader, const struct zab_packet *first)
{
	struct zab_learner_info info = {.sid = -1};

	if (leader >= 0)
		return (struct grants_link){
			.id = id,
			.sid = leader,
			.is_to_leader = true,
			.has_grants = zab_leader_info_read(first->data).has_grants,
		};
	(void)zab_learner_info_read(first->data, &info); /* A malformed one announces nothing. */
	return (struct grants_link){.id = id, .sid = info.sid, .has_grants = info.has_grants};
}

bool driver_admit_link(struct driver *driver, zab_link_t link, int64_t leader, struct bytes bytes)
{
	struct driver_grants *grants = driver->grants;
	struct zab_packet first;

	for (size_t i = 0; i < grants->link_count; i++)
		if (grants->links[i].id == link)
			return true;
	/* The replica takes nothing from a part of a packet, and refuses a malformed one. */
	if (zab_packet_read(bytes, TXN_SIZE_MAX, &first) <= 0)
		return true;
	forget_ended_links(driver);
	grants->links = mem_grow(grants->links, grants->link_count, &grants->link_capacity,
				 sizeof(*grants->links));
	grants->links[grants->link_count++] = read_link(link, leader, &first);
	return check_link(driver, grants->links[grants->link_count - 1]);
}

void driver_follow_grants(struct driver *driver)
{
	struct driver_grants *grants = driver->grants;
	const struct tree *tree = replica_tree(driver->replica);

	if (!tree)
		return;
	(void)current_table(driver); /* Only its effects are needed. */
	store_note_committed(driver->store, tree_zxid(tree), grants->table_zxid != 0);
	if (!grants->is_review_due || !driver->grants->peers_links)
		return;
	grants->is_review_due = false;
	/* The end of a link may reorder the others, so another review follows. */
	for (size_t i = 0; i < grants->link_count; i++)
		if (peers_links_has(grants->peers_links, grants->links[i].id) &&
		    !check_link(driver, grants->links[i]))
			grants->is_review_due = true;
}

/* ---- changes of the table and of the members ---- */

static const char *get_own_identity(void *data)
{
	struct driver *driver = data;
	struct driver_grants *grants = driver->grants;

	free(grants->own_identity);
	grants->own_identity = config_verifies_members(driver->config)
				       ? identity_of(tls_context_subject(driver->tls.outgoing))
				       : NULL;
	return grants->own_identity;
}

/* A vote may have come from another process that uses the same ID. */
static void note_learners(struct driver *driver)
{
	const struct driver_grants *grants = driver->grants;

	forget_ended_links(driver);
	for (const struct grants_link *at = grants->links; at < grants->links + grants->link_count;
	     at++)
		if (zab_link_sid(replica_zab(driver->replica), at->id) >= 0)
			(void)note_peer(driver, at->sid, subject_of(driver, at->id),
					at->has_grants); /* Only the note is needed. */
}

static bool accepts_server(struct driver *driver, const struct zk_grants *table, int64_t sid,
			   struct buf *ret_reason)
{
	const struct grants_peer *peer = find_peer(driver->grants, sid);
	const char *fault =
		peer ? find_fault(driver, table, peer, true)
		     : "has not been in contact with the leader; start it, or remove it "
		       "with reconfig -remove";

	if (fault)
		buf_printf(ret_reason, "server %" PRId64 " %s", sid, fault);
	return !fault;
}

static bool accepts_closing(struct driver *driver, const struct members *members,
			    const struct zk_grants *table, struct buf *ret_reason)
{
	struct zab_learner_status learner;

	for (size_t i = 0; i < members->count; i++)
		if (!accepts_server(driver, table, members->members[i].sid, ret_reason))
			return false;
	for (size_t at = 0; zab_next_learner(replica_zab(driver->replica), &at, &learner);)
		if (learner.sid >= 0 && !accepts_server(driver, table, learner.sid, ret_reason))
			return false;
	return true;
}

struct change {
	const struct driver *driver;
	const struct zk_grants *table;
};

static enum zk_right rank_of_server(const struct driver *driver, const struct zk_grants *table,
				    int64_t sid)
{
	const struct grants_peer *peer = find_peer(driver->grants, sid);

	return rank_of(table, peer ? peer->identity : NULL);
}

/* members_has_fn */
static bool goes_on_working(const void *data, int64_t sid)
{
	const struct change *change = data;
	const struct driver *driver = change->driver;
	bool is_working = sid == driver->config->myid;
	struct zab_learner_status learner;

	for (size_t at = 0; zab_next_learner(replica_zab(driver->replica), &at, &learner);)
		is_working |= learner.sid == sid && learner.is_synced && !learner.is_observer;
	return is_working && rank_of_server(driver, change->table, sid) != ZK_RIGHT_REVOKED;
}

static bool accepts_change(struct driver *driver, const struct members *members,
			   const struct zk_grants *old_table, const struct zk_grants *table,
			   struct buf *ret_reason)
{
	for (size_t i = 0; i < members->count; i++) {
		int64_t sid = members->members[i].sid;

		if (members->members[i].is_observer ||
		    rank_of_server(driver, old_table, sid) != ZK_RIGHT_MEMBER ||
		    rank_of_server(driver, table, sid) >= ZK_RIGHT_MEMBER)
			continue;
		buf_printf(ret_reason,
			   "server %" PRId64 " could still vote without its member row; revoke it, "
			   "or first remove it with reconfig -remove",
			   sid);
		return false;
	}
	if (members_is_quorum(members, goes_on_working, &(struct change){driver, table}))
		return true;
	buf_append_text(ret_reason,
			"the working members that keep their grant would be no quorum; start the "
			"others, or first remove the server with reconfig -remove");
	return false;
}

static bool accepts_table(void *data, const struct zk_grants *old_table,
			  const struct zk_grants *table, struct buf *ret_reason)
{
	struct driver *driver = data;
	const struct zab *zab = replica_zab(driver->replica);
	const struct members *sets[] = {zab_members(zab), zab_last_seen(zab)};
	int64_t myid = driver->config->myid;
	const char *own = get_own_identity(driver);

	if (!table)
		return true;
	if (!own) {
		buf_append_text(ret_reason, "members are known by their certificates, so all of "
					    "them need sslQuorum=true first");
		return false;
	}
	if (old_table && rank_of(table, own) != ZK_RIGHT_MEMBER &&
	    (rank_of(old_table, own) == ZK_RIGHT_MEMBER ||
	     rank_of(table, own) == ZK_RIGHT_REVOKED)) {
		buf_printf(ret_reason,
			   "server %" PRId64 " is the leader, and would lose its grant; first hand "
			   "the leadership over, or remove it with reconfig -remove",
			   myid);
		return false;
	}
	note_learners(driver);
	(void)note_peer(driver, myid, tls_context_subject(driver->tls.outgoing), true);
	if (!old_table && !accepts_server(driver, table, myid, ret_reason))
		return false;
	for (size_t i = 0; i < 2 && sets[i]; i++)
		if (old_table ? !accepts_change(driver, sets[i], old_table, table, ret_reason)
			      : !accepts_closing(driver, sets[i], table, ret_reason))
			return false;
	return true;
}

/* A server that has not connected yet may be added, as in an open ensemble. */
static bool accepts_member(void *data, int64_t sid, struct buf *ret_reason)
{
	struct driver *driver = data;

	note_learners(driver);
	return !find_peer(driver->grants, sid) ||
	       accepts_server(driver, current_table(driver), sid, ret_reason);
}

/* ---- life ---- */

void driver_begin_grants(struct driver *driver)
{
	const struct replica_guard guard = {.accepts_table = accepts_table,
					    .accepts_member = accepts_member,
					    .get_identity = get_own_identity,
					    .data = driver};

	driver->grants->table_zxid = -1;
	if (config_is_ensemble(driver->config))
		replica_set_guard(driver->replica, &guard);
}

void driver_close_grants(struct driver *driver)
{
	struct driver_grants *grants = driver->grants;

	for (size_t i = 0; i < grants->peer_count; i++)
		free(grants->peers[i].identity);
	free(grants->peers);
	free(grants->links);
	free(grants->own_identity);
	zk_grants_unref(grants->table);
}
