#include "replica/server/answer.h"

#include "replica/tree/request.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

int32_t answer_opcode(const struct apply_outcome *outcome)
{
	return outcome->origin.role == TXN_PLAIN ? outcome->type : outcome->origin.opcode;
}

static void write_outcome(const struct answer *answer, struct buf *out,
			  const struct apply_outcome *outcome)
{
	int32_t opcode = answer_opcode(outcome);

	if (zk_opcode_is_create(opcode))
		jute_write_ustring(out, outcome->path);
	/* A reconfig is answered like getData, with the new configuration. */
	if (outcome->type == ZK_OP_RECONFIG)
		jute_write_buffer(out, answer->txn->record.set_data.data);
	if (zk_opcode_is(opcode, ZK_OPCODE_WITH_STAT))
		zk_stat_write(out, &outcome->stat);
}

static int32_t result_type(const struct apply_outcome *outcome)
{
	if (outcome->type == ZK_OP_CREATE_CONTAINER || outcome->type == ZK_OP_CREATE_TTL)
		return ZK_OP_CREATE2;
	return answer_opcode(outcome);
}

static void write_part(const struct answer *answer, struct buf *out,
		       const struct apply_outcome *outcome)
{
	const struct zk_multi_header header = {.type = result_type(outcome),
					       .err = outcome->type == ZK_OP_ERROR ? outcome->err
										   : ZK_OK};

	zk_multi_header_write(out, &header);
	if (outcome->type == ZK_OP_ERROR)
		jute_write_int(out, outcome->err);
	else
		write_outcome(answer, out, outcome);
}

static void write_multi(const struct answer *answer, struct buf *out)
{
	const struct zk_multi_header end = {.type = -1, .done = true, .err = -1};
	struct request_multi multi;
	struct request part;

	request_multi_init(&multi, bytes_size(answer->request) ? answer->request : bytes_of("", 0));
	for (size_t at = 0; at < answer->outcome_count; at++) {
		struct apply_outcome outcome = answer->outcomes[at];

		if (outcome.origin.role == TXN_IMPLIED)
			continue;
		if (request_multi_next(&multi, &part) && part.opcode == ZK_OP_CREATE2 &&
		    outcome.type == ZK_OP_CREATE)
			outcome.type = ZK_OP_CREATE2;
		write_part(answer, out, &outcome);
	}
	zk_multi_header_write(out, &end);
}

struct answer answer_of(const struct txn *txn, const struct apply *apply)
{
	return (struct answer){
		.txn = txn, .outcomes = apply->outcomes, .outcome_count = apply->outcome_count};
}

static const struct apply_outcome *last_outcome(const struct answer *answer)
{
	return &answer->outcomes[answer->outcome_count - 1];
}

bool answer_is_multi(const struct answer *answer)
{
	return answer->txn->header.type == ZK_OP_MULTI &&
	       (answer->outcome_count == 0 || last_outcome(answer)->origin.role != TXN_WHOLE);
}

enum zk_code answer_code(const struct answer *answer)
{
	return answer_is_multi(answer) ? ZK_OK : last_outcome(answer)->err;
}

void answer_write(const struct answer *answer, struct buf *out)
{
	if (answer_is_multi(answer))
		write_multi(answer, out);
	else if (answer_code(answer) == ZK_OK)
		write_outcome(answer, out, last_outcome(answer));
	else if (bytes_size(answer->txn->reason) > 0) /* Other clients skip the body of an error. */
		jute_write_buffer(out, answer->txn->reason);
}

static bool is_error(const struct txn_record *record, enum zk_code code)
{
	return record->type == ZK_OP_ERROR && record->error.err == code;
}

bool answer_is_refused(const struct txn *txn, enum zk_code code)
{
	struct txn_record record;

	if (txn->header.type != ZK_OP_MULTI)
		return is_error(&txn->record, code);
	for (size_t at = 0; txn_multi_next(&txn->record.multi, &at, &record);)
		if (is_error(&record, code))
			return true;
	return false;
}
