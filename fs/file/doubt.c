#include "fs/file/commit_impl.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "src/base/mem.h"
#include "src/zk/changed.h"
#include "src/zk/opcode.h"

struct refuting {
	struct fs *fs;
	struct zk_doubt doubt;
	bool is_public_create;
	bool asks_history;
	int32_t opcode; /* of the probe */
	file_then_fn then;
	void *data;
};

static void probe(struct refuting *refuting);

static void conclude(struct refuting *refuting, int error)
{
	struct refuting done = *refuting;

	free(refuting);
	done.then(done.data, error);
}

static enum zk_proof judge_znode(const struct refuting *refuting, const struct zk_reply *reply)
{
	struct jute_reader body = reply->body;
	struct zk_finding finding;

	if (!zk_finding_read(refuting->opcode, reply->code, &body, &finding))
		return ZK_PROOF_NONE;
	return zk_doubt_judge(&refuting->doubt, &finding);
}

/* The name of a sequential znode only begins with the path of its create. */
static enum zk_proof judge_history(const struct refuting *refuting, const struct zk_reply *reply)
{
	struct zk_changed_answer answer;
	struct zk_changed_znode znode;

	zk_changed_answer_read(reply->code, reply->body, &answer);
	if (!bytes_is_null(answer.refusal))
		return ZK_PROOF_NONE;
	for (size_t at = 0; zk_changed_next(&answer.znodes, &at, &znode);) {
		if (bytes_begins_with(znode.path, refuting->doubt.change.path))
			return ZK_PROOF_NONE;
	}
	return ZK_PROOF_NO_EFFECT;
}

static void take_proof(struct refuting *refuting, enum zk_proof proof)
{
	if (proof == ZK_PROOF_AT_PARENT) {
		refuting->doubt.looks_at_parent = true;
		probe(refuting);
	} else if (proof == ZK_PROOF_NONE && refuting->is_public_create &&
		   !refuting->asks_history) {
		refuting->asks_history = true;
		probe(refuting);
	} else {
		conclude(refuting, proof == ZK_PROOF_NO_EFFECT ? 0 : EIO);
	}
}

static void on_probed(const struct zk_reply *reply, void *data)
{
	struct refuting *refuting = data;

	if (reply->outcome == ZK_OUTCOME_EXPIRED)
		probe(refuting);
	else if (reply->outcome != ZK_OUTCOME_REPLIED)
		conclude(refuting, reply_errno(reply));
	else if (refuting->asks_history)
		take_proof(refuting, judge_history(refuting, reply));
	else
		take_proof(refuting, judge_znode(refuting, reply));
}

static void build_question(const struct zk_doubt *doubt, struct zk_request *ret_request)
{
	struct zk_changed_question question = {.path = doubt->change.path,
					       .since_zxid = doubt->base};

	if (zk_create_is_sequential(doubt->change.flags))
		question.path = zk_doubt_parent(doubt);
	zk_request_changed(ret_request, &question);
}

/* No standby session may answer, and the sync brings the server up to date. */
static void probe(struct refuting *refuting)
{
	struct zk_request request;
	int error;

	zk_request_sync(&request, bytes_of_text("/"));
	request.session_bound = true;
	error = fetch_submit(refuting->fs, &request, NULL, NULL, NULL);
	if (!error) {
		if (refuting->asks_history)
			build_question(&refuting->doubt, &request);
		else
			zk_doubt_probe(&refuting->doubt, &request);
		request.session_bound = true;
		refuting->opcode = request.opcode;
		error = fetch_submit(refuting->fs, &request, on_probed, refuting, NULL);
	}
	if (error)
		conclude(refuting, -error);
}

void doubt_refute(struct fs *fs, const struct zk_doubt *doubt, bool is_public_create,
		  file_then_fn then, void *data)
{
	struct refuting *refuting = mem_alloc(sizeof(*refuting));

	*refuting = (struct refuting){fs, *doubt, is_public_create, .then = then, .data = data};
	probe(refuting);
}
