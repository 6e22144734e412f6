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
	struct plan *plan;
	int32_t probe_code; /* It is ZK_OK until the leader has been asked. */
	size_t lost_count;
};

/*
 * Every leader refuses the probe, and only one without the extension blames the path. After any
 * other failure, the plan's own write finds out.
 */
static bool leader_sets_versions(struct planning *planning)
{
	struct session *session = planning->plan->shell->session;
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

static void note_loss(struct planning *planning, const struct plan_znode *znode, const char *why)
{
	char *text;

	if (planning->plan->is_publication || ++planning->lost_count > NOTES_MAX)
		return;
	text = mem_printf("its data version %" PRId32 " is not restored, because %s",
			  znode->wanted.stat.version, why);
	plan_note(planning->plan, znode, text);
	free(text);
}

static void plan_created(struct planning *planning, struct plan_znode *znode)
{
	int32_t old = znode->wanted.stat.version, present = znode->now.stat.version;
	bool is_passed = znode->is_replaced && present > 0 && present >= old;
	const char *why = NULL;

	znode->first_version = is_passed ? (int32_t)((uint32_t)present + 1) : old;
	if (znode->first_version == 0)
		return;
	/* The sequence counter matters more, so it keeps its space in the multi. */
	if (!plan_fits_counter(planning->plan, znode, (int32_t)number_max(znode->advance_count, 1)))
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

static bool has_successor_with_lower_version(const struct plan_znode *znode)
{
	const struct zk_stat *wanted = &znode->wanted.stat, *now = &znode->now.stat;

	return znode->wanted.exists && znode->now.exists && !znode->is_left && !znode->is_same &&
	       wanted->version > (int64_t)now->version + znode->data_differs;
}

void plan_versions(struct plan *plan)
{
	struct planning planning = {.plan = plan};

	for (size_t i = 0; i < plan->znode_count; i++) {
		struct plan_znode *znode = &plan->znodes[i];

		if (plan_creates(znode))
			plan_created(&planning, znode);
		else if (!plan->is_undo && has_successor_with_lower_version(znode))
			note_loss(&planning, znode, "the znode was created again; delete it first");
	}
	if (planning.lost_count > NOTES_MAX)
		(void)shell_fail(plan->shell, "In all, %zu data versions are not restored",
				 planning.lost_count);
}
