#include "t/sim/check/strict.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/tree/txn.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

enum {
	DATA_SIZE_MAX = 16 << 20,
	SUCCESSOR_SIZE = 8, /* before the transaction of INFORMANDACTIVATE */
	ANSWER_US_MAX = 2 * 1000 * 1000,
};

/* A request, a proposal or a revalidation that waits. */
struct sim_strict_entry {
	session_id_t session_id;
	int32_t cxid;
	zxid_t zxid;
	bool is_sync;
	bool was_committed_early;
	int64_t sent_us;
};

/* ---- queues ---- */

static struct sim_strict_entry *oldest(const struct sim_strict_queue *queue)
{
	return queue->count > 0 ? &queue->entries[0] : NULL;
}

static void push(struct sim_strict_queue *queue, struct sim_strict_entry entry)
{
	queue->entries = mem_grow(queue->entries, queue->count, &queue->capacity, sizeof(entry));
	queue->entries[queue->count++] = entry;
}

static void pop(struct sim_strict_queue *queue)
{
	queue->count--;
	memmove(queue->entries, queue->entries + 1, queue->count * sizeof(*queue->entries));
}

void sim_strict_init(struct sim_strict *strict, struct sim_world *world, int64_t sid)
{
	*strict = (struct sim_strict){.world = world, .sid = sid};
}

void sim_strict_release(struct sim_strict *strict)
{
	free(strict->requests.entries);
	free(strict->proposals.entries);
	free(strict->revalidations.entries);
	sim_strict_init(strict, strict->world, strict->sid);
}

static void fail(const struct sim_strict *strict, const char *what)
{
	sim_fail(strict->world, "an Apache server in the place of server %" PRId64 " fails: %s",
		 strict->sid, what);
}

/* ---- what the learner sends ---- */

void sim_strict_sent(struct sim_strict *strict, uint64_t link, struct bytes bytes)
{
	struct zab_packet packet;
	struct zab_request request;
	struct zab_session session;
	struct zab_learner_info info;

	if (zab_packet_read(bytes, DATA_SIZE_MAX, &packet) <= 0)
		return;
	if (packet.type == ZAB_FOLLOWERINFO || packet.type == ZAB_OBSERVERINFO) {
		sim_strict_release(strict);
		strict->link = link;
		strict->has_extensions = zab_learner_info_read(packet.data, &info) == 0 &&
					 bytes_size(info.version) > 0;
	}
	if (link != strict->link)
		return;
	if (packet.type == ZAB_REQUEST && zab_request_read(packet.data, &request) == 0)
		push(&strict->requests,
		     (struct sim_strict_entry){.session_id = request.session_id,
					       .cxid = request.cxid,
					       .is_sync = request.opcode == ZK_OP_SYNC,
					       .sent_us = strict->world->now_us});
	if (packet.type == ZAB_REVALIDATE && zab_session_read(packet.data, &session) == 0)
		push(&strict->revalidations, (struct sim_strict_entry){.session_id = session.id});
}

/* ---- what it is sent ---- */

static void take_committed(struct sim_strict *strict, const struct sim_strict_entry *txn)
{
	struct sim_strict_entry *head = oldest(&strict->requests);

	if (strict->awaits_uptodate && !strict->has_extensions)
		fail(strict, "a commit comes between NEWLEADER and UPTODATE");
	for (size_t i = 0; i < strict->requests.count; i++) {
		struct sim_strict_entry *request = &strict->requests.entries[i];

		if (request->is_sync || request->session_id != txn->session_id ||
		    request->cxid != txn->cxid)
			continue;
		if (request == head)
			pop(&strict->requests);
		else if (head->was_committed_early)
			fail(strict,
			     "the oldest request was committed before an older one was answered");
		else
			request->was_committed_early = true;
		return;
	}
}

static struct sim_strict_entry entry_of_txn(const struct zab_packet *packet, size_t offset)
{
	struct txn_header header = {0};
	size_t size = bytes_size(packet->data);

	/* The server itself refuses a transaction that is malformed. */
	if (size > offset)
		(void)txn_decode_header(
			bytes_of((const uint8_t *)packet->data.data + offset, size - offset),
			&header);
	return (struct sim_strict_entry){
		.session_id = header.session_id, .cxid = header.cxid, .zxid = packet->zxid};
}

static void take_commit(struct sim_strict *strict, zxid_t zxid)
{
	struct sim_strict_entry *proposal = oldest(&strict->proposals);

	for (; strict->has_extensions && proposal && proposal->zxid < zxid;
	     proposal = oldest(&strict->proposals)) {
		take_committed(strict, proposal);
		pop(&strict->proposals);
	}
	if (!proposal || proposal->zxid != zxid) {
		fail(strict, "a commit is not that of the oldest proposal");
		return;
	}
	take_committed(strict, proposal);
	pop(&strict->proposals);
}

static void take_sync(struct sim_strict *strict)
{
	struct sim_strict_entry *head = oldest(&strict->requests);

	if (head && head->is_sync)
		pop(&strict->requests);
	else
		fail(strict, "SYNC comes, and the oldest request is no sync");
}

static void take_revalidation(struct sim_strict *strict, const struct zab_packet *packet)
{
	struct sim_strict_entry *head = oldest(&strict->revalidations);

	if (head && bytes_size(packet->data) >= sizeof(uint64_t) &&
	    (session_id_t)endian_get_u64(packet->data.data) == head->session_id)
		pop(&strict->revalidations);
	else
		fail(strict, "REVALIDATE is answered out of order");
}

static void take(struct sim_strict *strict, const struct zab_packet *packet)
{
	struct sim_strict_entry txn;

	switch (packet->type) {
	case ZAB_NEWLEADER:
	case ZAB_UPTODATE:
		strict->awaits_uptodate = packet->type == ZAB_NEWLEADER;
		break;
	case ZAB_PROPOSAL:
		push(&strict->proposals, entry_of_txn(packet, 0));
		break;
	case ZAB_COMMIT:
	case ZAB_COMMITANDACTIVATE:
		take_commit(strict, packet->zxid);
		break;
	case ZAB_INFORM:
	case ZAB_INFORMANDACTIVATE:
		txn = entry_of_txn(packet, packet->type == ZAB_INFORM ? 0 : SUCCESSOR_SIZE);
		take_committed(strict, &txn);
		break;
	case ZAB_SYNC:
		take_sync(strict);
		break;
	case ZAB_REVALIDATE:
		take_revalidation(strict, packet);
		break;
	default:
		break;
	}
}

void sim_strict_received(struct sim_strict *strict, uint64_t link, struct bytes bytes)
{
	struct zab_packet packet;
	int64_t size;

	while (link == strict->link &&
	       (size = zab_packet_read(bytes, DATA_SIZE_MAX, &packet)) > 0) {
		take(strict, &packet);
		if (packet.type == ZAB_SNAP)
			return; /* its stream follows */
		bytes = bytes_of((const uint8_t *)bytes.data + size,
				 bytes_size(bytes) - (size_t)size);
	}
}

void sim_strict_check_answered(const struct sim_strict *strict)
{
	const struct sim_strict_entry *head = oldest(&strict->requests);

	if (head &&
	    (head->was_committed_early || strict->world->now_us - head->sent_us > ANSWER_US_MAX))
		fail(strict, "a request is never answered");
}
