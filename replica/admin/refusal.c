#include "replica/admin/refusal.h"

#include "src/zk/ensemble_text.h"

/* A voter whose limit is only this share higher would soon stop the writes again. */
enum { MARGIN_SHARE = 16 };

static bool is_short(const struct ensemble_member *member, const void *data)
{
	const struct growth_refusal *refusal = data;
	const struct ensemble_capacity *capacity = &member->checkup.capacity;

	return member->is_voter && member->checkup.freshness == ENSEMBLE_CURRENT &&
	       capacity->size_max > 0 &&
	       capacity->bulk_size_max < refusal->tree_size + refusal->tree_size / MARGIN_SHARE;
}

static bool needs_restart(const struct ensemble_member *member, const void *refusal)
{
	return is_short(member, refusal) &&
	       ensemble_has_warning(&member->checkup, ENSEMBLE_KIND_FRAGMENTATION);
}

static bool has_many_watches(const struct ensemble_member *member, const void *refusal)
{
	return is_short(member, refusal) && ensemble_has_warning(&member->checkup, "watches");
}

/* A remedy at other servers does not raise the leader's own limit. */
static bool is_due_to(ensemble_filter_fn *has_cause, const struct growth_refusal *refusal,
		      const struct ensemble_view *view)
{
	const struct ensemble_member *leader = ensemble_find(view, view->self);

	if (leader && is_short(leader, refusal))
		return has_cause(leader, refusal);
	for (size_t i = 0; i < view->member_count; i++)
		if (has_cause(&view->members[i], refusal))
			return true;
	return false;
}

static void write_scope(struct buf *text, const struct growth_refusal *refusal)
{
	if (refusal->scope == GROWTH_REFUSES_SIZE)
		buf_printf(text, "Writes that add %lld bytes or more", (long long)refusal->size);
	else if (refusal->scope == GROWTH_REFUSES_BULK)
		buf_append_text(text, "Writes that add data");
	else if (refusal->scope == GROWTH_REFUSES_LOCKS)
		buf_append_text(text, "Writes that add data, and new locks,");
	else
		buf_append_text(text, "Writes that add data, and new locks and sessions,");
	buf_append_text(text, " are refused: ");
}

/* Returns whether it has named several servers. */
static bool write_servers(struct buf *text, const struct ensemble_view *view,
			  ensemble_filter_fn *filter, const struct growth_refusal *refusal)
{
	size_t count;

	if (view->member_count == 1 && view->members[0].role == ENSEMBLE_STANDALONE) {
		buf_append_text(text, "this server");
		return false;
	}
	count = ensemble_write_servers(text, view, filter, refusal);
	/* The limit of a voter that has reconnected applies before its next report. */
	if (count == 0)
		buf_append_text(text, "a voter");
	return count > 1;
}

/*
 * All members have had the same writes. Once a quorum has restarted, the leader no longer protects
 * the rest, which could then run out of memory.
 */
static void explain_fragmentation(struct buf *text, const struct growth_refusal *refusal,
				  const struct ensemble_view *view)
{
	bool are_several;

	buf_append_text(text, "fragmentation has exhausted the memory of ");
	are_several = write_servers(text, view, needs_restart, refusal);
	buf_printf(text, ". Restart %s%s.", are_several ? "them" : "it",
		   view->member_count > 1 ? " and then the other members, one at a time" : "");
}

/* Watches lower only the limit for bulk growth, and ending them loses no data. */
static void explain_watches(struct buf *text, const struct growth_refusal *refusal,
			    const struct ensemble_view *view)
{
	buf_append_text(text, "the tree and the watches fill the memory of ");
	(void)write_servers(text, view, has_many_watches, refusal);
	buf_append_text(text, ". Stop the clients with the most watches, which the page /sessions "
			      "shows, or add memory.");
}

static void explain_limit(struct buf *text, const struct growth_refusal *refusal,
			  const struct ensemble_view *view)
{
	bool are_several;

	buf_append_text(text, "the tree has reached the memory limit of ");
	are_several = write_servers(text, view, is_short, refusal);
	buf_printf(text, ". Give %s more memory, or delete znodes %s.", are_several ? "them" : "it",
		   refusal->scope == GROWTH_REFUSES_SESSIONS
			   ? "through a session that is still open"
			   : "with \"zkcli deleteall PATH\"; \"zkcli top\" names the largest "
			     "subtrees");
}

struct ensemble_warning refusal_explain(const struct growth_refusal *refusal,
					const struct ensemble_view *view)
{
	struct ensemble_warning warning = {.kind = ENSEMBLE_KIND_REFUSAL};
	struct buf text;

	buf_init(&text, ENSEMBLE_TEXT_SIZE);
	write_scope(&text, refusal);
	if (is_due_to(needs_restart, refusal, view))
		explain_fragmentation(&text, refusal, view);
	else if (refusal->scope <= GROWTH_REFUSES_BULK &&
		 is_due_to(has_many_watches, refusal, view))
		explain_watches(&text, refusal, view);
	else
		explain_limit(&text, refusal, view);
	ensemble_set_text(warning.text, sizeof(warning.text), buf_bytes(&text));
	buf_release(&text);
	return warning;
}
