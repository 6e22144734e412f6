/*
 * The lease is the time before which no leader can expire the session.
 *
 * A reply alone proves nothing. A learner answers pings and reads by itself, and reports these
 * contacts only in its answer to the leader's next PING (Learner.ping). A request that it forwards
 * does not renew the session. A renewal therefore takes two requests, one after the other:
 *
 *	contact   a message that the server answered at least report_delay_ms before the renewal
 *	          began. The leader has sent a PING since.
 *	REPORT    a sync. Its answer follows that PING on the leader's link, so the learner has
 *	          sent its report by then.
 *	CONFIRM   follows that report on the learner's link. Its answer shows that the leader had
 *	          the report, had not begun to expire the session, and still had a quorum.
 *
 * That leader waits for the timeout after the contact, and a successor for the timeout after its
 * own start, which is later. The handshake is a contact that reaches the leader at once.
 *
 * The lease assumes that all clocks run at the same rate, that the servers agree on the bounds of
 * session timeouts, and that a leader which answers requests also sends its PINGs in time. It
 * has two known gaps. An observer master keeps a report until the leader's next PING, so CONFIRM
 * can overtake one that was delayed. And Apache's leader picks the expired sessions a moment before
 * it marks them, so a session whose lease has lapsed can pass a renewal in between.
 */
#include "src/zk/client_impl.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

enum {
	/* These are fractions of the session timeout. */
	RENEWAL_SHARE = 20,
	REPORT_SHARE = 4,
	CONTACT_SHARE = 32,
	/* A zkfsd sends four heartbeats in this time, or more. */
	HEARTBEATS_MS = 1000,
};

/*
 * A server offers this feature only under a leader that sends heartbeats, and that has its quorum
 * confirm each sync (replica/zab/heartbeat.h, leader_sync.h).
 */
static bool has_zkfsd_leader(const struct zk_client *client)
{
	return client->offer.features & ZK_FEATURE(SET_ACL_IF);
}

/*
 * Any leader sends two PINGs in a tick, and the default minSessionTimeout is two ticks. An observer
 * master doubles the delay, so its clients need a timeout of four ticks.
 */
static msec_t report_delay_ms(const struct zk_client *client)
{
	msec_t delay_ms = client->timeout_ms / REPORT_SHARE;

	return has_zkfsd_leader(client) ? msec_min(delay_ms, HEARTBEATS_MS) : delay_ms;
}

/* ---- contacts ---- */

void zk_client_begin_lease(struct zk_client *client, bool new_session)
{
	struct client_lease *lease = &client->lease;

	if (new_session)
		lease->is_confirmed = false;
	if (new_session || client->timeout_ms < lease->timeout_ms)
		lease->timeout_ms = client->timeout_ms;
	lease->is_renewing = false;
	lease->renew_at_ms = client->now_ms;
	for (size_t i = 0; i < LEASE_CONTACTS_MAX; i++)
		lease->contacts[i] = (struct lease_contact){lease->handshake_ms, client->now_ms};
}

void zk_client_note_contact(struct zk_client *client, msec_t sent_ms)
{
	uint64_t period = (uint64_t)(client->now_ms / (client->timeout_ms / CONTACT_SHARE + 1));

	client->lease.contacts[period % LEASE_CONTACTS_MAX] =
		(struct lease_contact){sent_ms, client->now_ms};
}

static msec_t find_contact_ms(const struct zk_client *client)
{
	const struct client_lease *lease = &client->lease;
	msec_t limit_ms = client->now_ms - report_delay_ms(client);
	msec_t sent_ms = lease->handshake_ms;

	for (size_t i = 0; i < LEASE_CONTACTS_MAX; i++)
		if (lease->contacts[i].answered_ms <= limit_ms)
			sent_ms = msec_max(sent_ms, lease->contacts[i].sent_ms);
	return sent_ms;
}

/* ---- a renewal ---- */

/* No request may follow the last one of a connection. */
static bool may_ask(const struct zk_client *client)
{
	return client->phase == PHASE_ESTABLISHED && !client->is_read_only && !client->is_leaving &&
	       !client->closing;
}

static void ask(struct zk_client *client, enum call_kind kind)
{
	struct bytes path = bytes_of_text("/zookeeper");
	struct zk_request request;

	if (kind == CALL_LEASE_REPORT || has_zkfsd_leader(client)) {
		zk_request_sync(&request, path);
	} else {
		zk_request_multi_begin(&request);
		zk_request_multi_check(&request, path, -1);
		zk_request_multi_end(&request);
	}
	list_append(&client->control, &zk_call_new(kind, &request)->link);
	client->lease.is_renewing = true;
}

void zk_client_renew_lease(struct zk_client *client, msec_t now_ms)
{
	struct client_lease *lease = &client->lease;

	zk_client_set_now(client, now_ms);
	if (!may_ask(client) || lease->is_renewing || now_ms < lease->renew_at_ms)
		return;
	lease->renew_at_ms = now_ms + client->timeout_ms / RENEWAL_SHARE;
	lease->pending_ms = find_contact_ms(client);
	ask(client, CALL_LEASE_REPORT);
}

/* A leader checks the session before the znode, and commits a failed check like any other. */
static bool has_passed(const struct call *call, int32_t code, const struct jute_reader *body)
{
	size_t failed_at;

	if (call->opcode == ZK_OP_SYNC)
		return code == ZK_OK;
	if (code == ZK_OK)
		code = zk_multi_reply_error(*body, &failed_at);
	return code == ZK_OK || code == ZK_NOAUTH || code == ZK_NONODE;
}

void zk_client_take_renewal(struct zk_client *client, const struct call *call, int32_t err,
			    const struct jute_reader *body)
{
	struct client_lease *lease = &client->lease;

	lease->is_renewing = false;
	if (!has_passed(call, err, body) || !may_ask(client))
		return;
	client->attempts = 0; /* renewals take the place of pings */
	if (call->kind == CALL_LEASE_REPORT) {
		ask(client, CALL_LEASE_CONFIRM);
	} else if (!lease->is_confirmed || lease->pending_ms > lease->confirmed_ms) {
		lease->is_confirmed = true;
		lease->confirmed_ms = lease->pending_ms;
	}
}

msec_t zk_client_lease_ms(const struct zk_client *client, msec_t now_ms)
{
	const struct client_lease *lease = &client->lease;

	if (!lease->is_confirmed || client->session_id == 0 || client->closing)
		return 0;
	return msec_max(0, lease->confirmed_ms + lease->timeout_ms - now_ms);
}
