/*
 * Applications store the data version of one znode in the value of another, as ClickHouse does for
 * a table's metadata. So a recreated znode gets its old version (src/zk/first_version.h).
 */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/plan.h"
#include "src/zk/code.h"
#include "src/zk/first_version.h"

enum { NOTES_MAX = 10 };

struct planning {
	struct revert *revert;
	int32_t probe_code; /* It is ZK_OK until the leader has been asked. */
	size_t lost_count;
};

/*
 * Every leader refuses the probe, and only one without the extension blames the path. After any
 * other failure, the revert's own write finds out.
 */
static bool leader_sets_versions(struct planning *planning)
{
	struct session *session = planning->revert->shell->session;
	struct zk_request request;
	struct answer answer;
	size_t part;

	if (planning->probe_code == ZK_OK) {
		zk_request_multi_begin(&request);
		zk_request_multi_first_version(&request, bytes_of_text("/.zkcli-revert"),
					       BYTES_NULL, 1);
		zk_request_multi_end(&request);
		request.intent = ZK_INTENT_AGAIN;
		session_begin(session, &request, &answer);
		planning->probe_code = session_wait_multi(session, &answer, &part);
		answer_release(&answer);
	}
	return planning->probe_code != ZK_BADARGUMENTS;
}

static void note_loss(struct planning *planning, const struct revert_znode *znode, const char *why)
{
	char *text;

	if (++planning->lost_count > NOTES_MAX)
		return;
	text = mem_printf("its data version %" PRId32 " is not restored, because %s",
			  znode->then.znode.stat.version, why);
	revert_note(planning->revert, znode, text);
	free(text);
}

static void plan_created(struct planning *planning, struct revert_znode *znode)
{
	int32_t old = znode->then.znode.stat.version, present = znode->now.znode.stat.version;
	bool is_passed = znode->is_replaced && present > 0 && present >= old;
	const char *why = NULL;

	znode->first_version = is_passed ? (int32_t)((uint32_t)present + 1) : old;
	if (znode->first_version == 0)
		return;
	/* The sequence counter matters more, so it keeps its space in the multi. */
	if (!revert_fits_counter(planning->revert, znode,
				 (int32_t)number_max(znode->advance_count, 1)))
		why = "it does not fit in one multi with the value and the counter";
	if (znode->first_version == -1)
		why = "no znode can begin with version -1";
	if (!leader_sets_versions(planning))
		why = "the leader is Apache ZooKeeper";
	if (why)
		znode->first_version = 0;
	if (znode->first_version != old)
		note_loss(planning, znode, why ? why : "the present znode has reached it");
}

static bool has_successor_with_lower_version(const struct revert_znode *znode)
{
	const struct zk_stat *then = &znode->then.znode.stat, *now = &znode->now.znode.stat;

	return znode->then.exists && znode->now.exists && !znode->is_left &&
	       then->czxid != now->czxid &&
	       then->version > (int64_t)now->version + znode->data_differs;
}

void revert_plan_versions(struct revert *revert)
{
	struct planning planning = {.revert = revert};

	for (size_t i = 0; i < revert->znode_count; i++) {
		struct revert_znode *znode = &revert->znodes[i];

		if (revert_creates(znode))
			plan_created(&planning, znode);
		else if (has_successor_with_lower_version(znode))
			note_loss(&planning, znode, "the znode was created again; delete it first");
	}
	if (planning.lost_count > NOTES_MAX)
		(void)shell_fail(revert->shell, "In all, %zu data versions are not restored",
				 planning.lost_count);
}
