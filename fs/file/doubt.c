#include "fs/file/doubt.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/core/reply.h"
#include "src/base/mem.h"

struct refuting {
	struct fs *fs;
	struct zk_doubt doubt;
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

static void on_probed(const struct zk_reply *reply, void *data)
{
	struct refuting *refuting = data;
	struct jute_reader body = reply->body;
	struct zk_finding finding;
	enum zk_proof proof = ZK_PROOF_NONE;

	if (reply->outcome == ZK_OUTCOME_REPLIED &&
	    zk_finding_read(refuting->opcode, reply->code, &body, &finding))
		proof = zk_doubt_judge(&refuting->doubt, &finding);
	refuting->doubt.looks_at_parent |= proof == ZK_PROOF_AT_PARENT;
	if (proof == ZK_PROOF_AT_PARENT || reply->outcome == ZK_OUTCOME_EXPIRED)
		probe(refuting);
	else if (reply->outcome == ZK_OUTCOME_REPLIED)
		conclude(refuting, proof == ZK_PROOF_NO_EFFECT ? 0 : EIO);
	else
		conclude(refuting, reply_errno(reply));
}

/* No standby session may answer, and the sync brings the server up to date. */
static void probe(struct refuting *refuting)
{
	struct client *client = refuting->fs->client;
	struct zk_request request;
	uint64_t id;
	int error;

	zk_request_sync(&request, bytes_of_text("/"));
	request.session_bound = true;
	error = client_submit(client, &request, NULL, NULL, &id);
	if (!error) {
		zk_doubt_probe(&refuting->doubt, &request);
		request.session_bound = true;
		refuting->opcode = request.opcode;
		error = client_submit(client, &request, on_probed, refuting, &id);
	}
	if (error)
		conclude(refuting, -error);
}

void doubt_refute(struct fs *fs, const struct zk_doubt *doubt, file_then_fn then, void *data)
{
	const struct refuting refuting = {.fs = fs, .doubt = *doubt, .then = then, .data = data};

	probe(mem_dup(&refuting, sizeof(refuting)));
}
