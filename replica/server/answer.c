#include "replica/server/answer.h"

#include "replica/tree/request.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

static void write_create2(struct buf *out, const struct apply_outcome *outcome)
{
	const struct zk_create2_response response = {.path = outcome->path, .stat = outcome->stat};

	zk_create2_response_write(out, &response);
}

static void write_outcome(const struct answer *answer, struct buf *out,
			  const struct apply_outcome *outcome)
{
	const struct zk_path_record path = {.path = outcome->path};

	switch (outcome->type) {
	case ZK_OP_CREATE:
		zk_path_record_write(out, &path);
		break;
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
		write_create2(out, outcome);
		break;
	case ZK_OP_RECONFIG:
		/* It is answered like getData, with the new configuration. */
		jute_write_buffer(out, answer->txn->record.set_data.data);
		zk_stat_write(out, &outcome->stat);
		break;
	case ZK_OP_SET_DATA:
	case ZK_OP_SET_ACL:
		zk_stat_write(out, &outcome->stat);
		break;
	default:
		break; /* delete, check, closeSession: the header says it all */
	}
}

static int32_t result_type(const struct apply_outcome *outcome)
{
	if (outcome->type == ZK_OP_CREATE_CONTAINER || outcome->type == ZK_OP_CREATE_TTL)
		return ZK_OP_CREATE2;
	return outcome->type;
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

enum zk_code answer_code(const struct answer *answer)
{
	return answer->txn->header.type == ZK_OP_MULTI ? ZK_OK : answer->outcomes[0].err;
}

void answer_write(const struct answer *answer, struct buf *out)
{
	if (answer->txn->header.type == ZK_OP_MULTI)
		write_multi(answer, out);
	else if (answer_code(answer) == ZK_OK)
		write_outcome(answer, out, &answer->outcomes[0]);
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
