#ifndef ADMIN_REFUSAL_H
#define ADMIN_REFUSAL_H

#include "replica/tree/growth.h"
#include "src/zk/ensemble.h"

/*
 * Explains a leader's refusal for lack of memory: which writes fail, which servers are short, and
 * what helps. The leader's row in the view must have its latest checkup. Something must be refused.
 */
struct ensemble_warning refusal_explain(const struct growth_refusal *refusal,
					const struct ensemble_view *view);

#endif
