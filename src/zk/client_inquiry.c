/*
 * The inquiry: a session that resumes with writes in doubt first finds out what became of them.
 * The user is told CONNECTED only afterwards, so a reply that was lost comes before every event
 * and reply of the new connection, as it would have without the loss.
 *
 *	barrier, sync --offer--> recall --UNKNOWN--> probe --no proof--> another server, or UNKNOWN
 *	           +----no offer-----------------------^
 *
 * A write that was applied, or that failed, gets its reply at once. One that had no effect is
 * cleared, and is sent again when the session is established. zk/recall.h has the protocol, and
 * zk/client_outcome.h the proofs.
 */
#include <errno.h>
#include <string.h>

#include "src/zk/client_impl.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"
#include "src/zk/recall.h"

static_assert(ZK_RECALL_COUNT >= 2 * ZK_CLIENT_FLIGHT_MAX, "servers recall all that is in flight");

static bool is_open(const struct zk_client *client, const struct call *call)
{
	return !zk_call_is_repeatable(call) && !call->cleared;
}

bool zk_client_has_write_in_doubt(const struct zk_client *client)
{
	list_for_each (&client->doubt, at)
		if (is_open(client, list_item(at, struct call, link)))
			return true;
	return false;
}

/* ---- questions ---- */

static struct call *ask(struct zk_client *client, enum call_kind kind, struct zk_request *request,
			struct call *about)
{
	struct call *question = zk_call_new(kind, request);

	question->about = about;
	list_append(&client->control, &question->link);
	return question;
}

static void ask_barrier(struct zk_client *client)
{
	struct zk_request request;

	zk_request_multi_begin(&request);
	zk_request_multi_check(&request, bytes_of_text("/"), -1);
	zk_request_multi_end(&request);
	(void)ask(client, CALL_BARRIER, &request, NULL);
	zk_request_sync(&request, bytes_of_text(ZK_RECALL_PATH));
	(void)ask(client, CALL_SYNC, &request, NULL);
}

static void ask_recall(struct zk_client *client, struct call *call)
{
	const struct zk_recall_request record = {.xid = call->xid, .since = call->base};
	struct zk_request request;

	zk_request_init(&request, ZK_OP_RECALL, ZK_INTENT_AGAIN);
	zk_recall_request_write(&request.frame, &record);
	(void)ask(client, CALL_RECALL, &request, call);
}

/* Whether another write in doubt may have created the same znode. A multi may have. */
static bool has_twin(const struct zk_client *client, const struct call *call, struct bytes path)
{
	struct zk_change change;

	list_for_each (&client->doubt, at) {
		const struct call *other = list_item(at, struct call, link);

		if (other == call || !is_open(client, other))
			continue;
		if (other->opcode == ZK_OP_MULTI ||
		    (zk_change_read(other->opcode, zk_call_record(other), &change) &&
		     zk_create_is_ephemeral(change.flags) && bytes_equal(change.path, path)))
			return true;
	}
	return false;
}

/* False: no znode can prove anything about the call. */
static bool read_doubt(const struct zk_client *client, const struct call *call,
		       bool looks_at_parent, struct zk_doubt *ret_doubt)
{
	struct zk_doubt doubt = {.base = call->base, .looks_at_parent = looks_at_parent};

	if (!zk_change_read(call->opcode, zk_call_record(call), &doubt.change))
		return false;
	if (call->opcode != ZK_OP_MULTI && doubt.change.flags == ZK_EPHEMERAL &&
	    !has_twin(client, call, doubt.change.path))
		doubt.creator = client->session_id;
	*ret_doubt = doubt;
	return true;
}

static void ask_probe(struct zk_client *client, struct call *call, bool looks_at_parent)
{
	struct zk_request request;
	struct zk_doubt doubt;

	/* A probe may be what breaks the connection, by a value that is too long to receive. */
	if (client->inquiry.begun_count > LOSSES_MAX ||
	    !read_doubt(client, call, looks_at_parent, &doubt))
		return;
	zk_doubt_probe(&doubt, &request);
	ask(client, CALL_PROBE, &request, call)->looks_at_parent = looks_at_parent;
}

/* ---- answers ---- */

/* The transactions of a session's writes are in the order in which the writes were sent. */
static void end_decided(struct zk_client *client, struct call *call, struct zk_reply *reply)
{
	bool is_later = false;

	list_for_each (&client->doubt, at) {
		struct call *other = list_item(at, struct call, link);

		if (is_later && other->base < reply->zxid)
			other->base = reply->zxid;
		if (!is_later && other->ceiling > reply->zxid)
			other->ceiling = reply->zxid;
		is_later = is_later || other == call;
	}
	zk_client_notify(client, client->callbacks.on_recall);
	zk_client_end_call(client, call, reply);
}

static void take_sync(struct zk_client *client, struct jute_reader *body)
{
	struct zk_path_record path;
	bool recalls;

	client->inquiry.begun_count++;
	zk_path_record_read(body, &path);
	recalls = zk_recall_offer_read(body);
	client->inquiry.has_met_recall |= recalls;
	list_for_each (&client->doubt, at) {
		struct call *call = list_item(at, struct call, link);

		if (!is_open(client, call))
			continue;
		if (recalls)
			ask_recall(client, call);
		else
			ask_probe(client, call, false);
	}
}

static void end_recalled(struct zk_client *client, struct call *call,
			 const struct zk_recall_response *response)
{
	struct zk_reply reply = {
		.outcome = ZK_OUTCOME_REPLIED, .code = response->err, .zxid = response->zxid};
	size_t size = bytes_size(response->body);
	size_t failed_at;
	bool has_failed;

	jute_reader_init(&reply.body, size > 0 ? response->body.data : "", size, size);
	has_failed = reply.code != ZK_OK || ((call->opcode == ZK_OP_MULTI || call->has_checks) &&
					     zk_multi_reply_error(reply.body, &failed_at) != ZK_OK);
	if (response->verdict == ZK_RECALL_REPLIED_WITHOUT_STAT && !has_failed)
		reply = (struct zk_reply){.outcome = ZK_OUTCOME_RESOLVED, .zxid = response->zxid};
	end_decided(client, call, &reply);
}

static int take_recall(struct zk_client *client, struct call *call, int32_t err,
		       struct jute_reader *body)
{
	struct zk_recall_response response;

	zk_recall_response_read(body, &response);
	if (err != ZK_OK || body->error)
		return -EBADMSG;
	if (response.verdict == ZK_RECALL_UNKNOWN)
		ask_probe(client, call, false);
	else if (response.verdict == ZK_RECALL_NOT_APPLIED)
		call->cleared = true;
	else
		end_recalled(client, call, &response);
	return 0;
}

static void end_created(struct zk_client *client, struct call *call, const struct zk_stat *stat)
{
	struct zk_reply reply = {.outcome = ZK_OUTCOME_RESOLVED,
				 .zxid = stat->czxid,
				 .has_stat = true,
				 .stat = *stat};

	end_decided(client, call, &reply);
}

static void take_probe(struct zk_client *client, const struct call *probe, int32_t err,
		       struct jute_reader *body)
{
	struct call *call = probe->about;
	struct zk_finding finding;
	struct zk_doubt doubt;

	if (!zk_finding_read(probe->opcode, err, body, &finding) ||
	    !read_doubt(client, call, probe->looks_at_parent, &doubt))
		return;
	switch (zk_doubt_judge(&doubt, &finding)) {
	case ZK_PROOF_NONE:
		return;
	case ZK_PROOF_NO_EFFECT:
		call->cleared = true;
		return;
	case ZK_PROOF_APPLIED:
		/* A later write, whose reply was recalled, may have created the znode. */
		if (finding.stat.czxid < call->ceiling)
			end_created(client, call, &finding.stat);
		return;
	case ZK_PROOF_AT_PARENT:
		ask_probe(client, call, true);
		return;
	}
}

/* ---- the end ---- */

/*
 * This server does not know, but one with a longer record may. The search ends when every server
 * has been asked, or after half of the timeout: everything else waits for it.
 */
static bool should_ask_another(struct zk_client *client)
{
	struct inquiry *inquiry = &client->inquiry;

	if (!inquiry->has_met_recall)
		return false;
	if (inquiry->asked_count == 0) {
		inquiry->search_end_ms = client->now_ms + client->options.timeout_ms / 2;
		client->patience_end_ms = client->now_ms + client->options.timeout_ms;
	}
	inquiry->asked_count += !inquiry->asked[client->server];
	inquiry->asked[client->server] = true;
	return inquiry->asked_count < client->options.server_count &&
	       client->now_ms < inquiry->search_end_ms;
}

static bool has_broken_too_many(const struct zk_client *client, const struct call *call)
{
	return call->losses >= LOSSES_MAX;
}

static void conclude(struct zk_client *client)
{
	struct list unknown;
	struct list dropped;

	client->inquiry.begun_count = 0;
	if (zk_client_has_write_in_doubt(client) && should_ask_another(client)) {
		client->disconnect_wanted = "another server may know what became of a request";
		zk_client_try_next(client);
		return;
	}
	zk_client_take_calls(client, &client->doubt, is_open, &unknown);
	zk_client_take_calls(client, &client->doubt, has_broken_too_many, &dropped);
	zk_client_end_list(client, &unknown, ZK_OUTCOME_UNKNOWN, ZK_CONNECTIONLOSS);
	zk_client_end_list(client, &dropped, ZK_OUTCOME_DROPPED, ZK_CONNECTIONLOSS);
	zk_client_established(client, false);
}

/* ---- for the other parts ---- */

void zk_client_reset_inquiry(struct zk_client *client)
{
	client->inquiry.begun_count = 0;
	client->inquiry.asked_count = 0;
	memset(client->inquiry.asked, 0, client->options.server_count * sizeof(bool));
}

bool zk_client_begin_inquiry(struct zk_client *client)
{
	if (!zk_client_has_write_in_doubt(client))
		return false;
	client->phase = PHASE_INQUIRY;
	ask_barrier(client);
	return true;
}

int zk_client_inquiry_told(struct zk_client *client, const struct call *question,
			   const struct zk_reply_header *header, struct jute_reader *body)
{
	int err = 0;

	if (client->passed_zxid < header->zxid)
		client->passed_zxid = header->zxid;
	if (question->kind == CALL_RECALL)
		err = take_recall(client, question->about, header->err, body);
	else if (question->kind == CALL_PROBE)
		take_probe(client, question, header->err, body);
	else if (header->err != ZK_OK) /* without the barrier, no answer is a proof */
		err = header->err == ZK_SESSIONCLOSEDREQUIRESASLAUTH ? -EACCES : -EBADMSG;
	else if (question->kind == CALL_SYNC)
		take_sync(client, body);
	if (!err && list_is_empty(&client->control) && list_is_empty(&client->flight))
		conclude(client);
	return err;
}
