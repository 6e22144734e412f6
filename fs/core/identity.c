#include "fs/core/identity.h"

#include "fs/core/fs.h"
#include "src/zk/code.h"

static void on_answer(const struct zk_reply *reply, void *data)
{
	if (reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_OK)
		identity_take_answer(data, reply->body);
}

void identity_ask(struct fs *fs)
{
	struct zk_request request;

	if (fs->identity.is_settled)
		return;
	identity_build_question(&fs->identity, bytes_of_text(fs->root_path), &request);
	request.connection_bound = true;
	/* After a failure, the next connection asks again. */
	(void)fetch_submit(fs, &request, on_answer, &fs->identity, NULL);
}
