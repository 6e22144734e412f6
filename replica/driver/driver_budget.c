#include "replica/driver/driver_budget.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/admin/warnings.h"
#include "replica/driver/driver_history.h"
#include "replica/driver/driver_memory.h"
#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_store.h"
#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"

#define BASELINE_NAME "memory-baseline"

enum {
	BASELINE_SIZE_MAX = 64,
	/* A machine's memory can differ by this share after a reboot. */
	TOLERANCE_SHARE = 64,
	CONNECTION_SIZE = 4096,
	TRIM_HEADROOM_SIZE = 96 << 20,
	TRIM_STEP_SIZE = 4 << 20,
	MEASURE_INTERVAL_MS = 100,
	MEASURE_GROWTH_SIZE = 1 << 20,
	/* A learner that catches up gets a batch at once. */
	LINK_SIZE_MIN = 8 << 20,
	RELIEF_PERCENT = WARNINGS_MEMORY_PERCENT - 10,
};

/* ---- the baseline ---- */

static void write_baseline(const char *dir, const char *text)
{
	char *path = mem_printf("%s/" BASELINE_NAME, dir);

	(void)data_dir_write_file(path, text); /* After a failure, the next start allows more. */
	free(path);
}

static bool is_about_at_most(int64_t size, int64_t size_max)
{
	return size - size / TOLERANCE_SHARE <= size_max;
}

/* A record from a time with more memory is cut to the present tree, and then written again. */
static void parse_baseline(struct driver_budget *state, const char *text, int64_t tree_size)
{
	char *rest;
	int64_t hard_size = state->budget.size + state->withheld_size;
	int64_t inherited_size = number_min(strtoll(text, &rest, 10), hard_size);
	int64_t budget_size = strtoll(rest, &rest, 10);
	char *end;
	int64_t withheld_size = strtoll(rest, &end, 10);

	/* A file that 1.2.0 has stored may record a tree that was too small for an allowance. */
	if (end == rest && inherited_size <= number_min(budget_size, hard_size) / 2)
		inherited_size = 0;
	if (budget_size > 0 && !is_about_at_most(state->withheld_size, withheld_size) &&
	    is_about_at_most(budget_size, hard_size)) {
		state->budget.inherited_size = number_max(inherited_size, tree_size);
		return;
	}
	state->has_baseline = budget_size > 0 && is_about_at_most(budget_size, state->budget.size);
	state->budget.inherited_size =
		state->has_baseline ? inherited_size : number_min(inherited_size, tree_size);
}

static void read_baseline(struct driver *driver)
{
	struct budget *budget = &driver->budget->budget;
	char *path = mem_printf("%s/" BASELINE_NAME, driver->data_path);
	int64_t tree_size = replica_memory_use(driver->replica).tree_size;
	char *text = NULL;
	size_t size;

	if (disk_read_file(path, BASELINE_SIZE_MAX, &text, &size) == 0)
		parse_baseline(driver->budget, text, tree_size);
	else
		budget->inherited_size = tree_size;
	/* A smaller tree needs no allowance now, and must not get one when the budget shrinks. */
	if (budget->inherited_size <= budget->size / 2 && !driver->budget->has_baseline)
		budget->inherited_size = 0;
	free(text);
	free(path);
}

static void update_baseline(struct driver *driver, int64_t tree_size)
{
	struct driver_budget *state = driver->budget;
	int64_t inherited_size = state->budget.inherited_size;
	/* The allowance outlasts a larger budget, which may be temporary. */
	bool is_large = tree_size > state->budget.size / (state->has_baseline ? 4 : 2) ||
			(inherited_size > 0 && tree_size > inherited_size / 2);
	char *text = NULL;

	if (is_large == state->has_baseline && !(is_large && state->is_baseline_outdated))
		return;
	state->has_baseline = is_large;
	state->is_baseline_outdated = false;
	if (is_large)
		text = mem_printf("%" PRId64 " %" PRId64 " %" PRId64 "\n",
				  state->budget.inherited_size, state->budget.size,
				  state->withheld_size);
	else
		state->budget.inherited_size = 0;
	driver_change_file(driver, driver->data_path, text, write_baseline);
	free(text);
}

/* ---- the limits ---- */

/* Resource limits apply to each process, so only the resident memory is shared with a mount. */
static uint64_t without_mount(uint64_t resident_size)
{
	const char *text = getenv(MEMORY_LIMIT_MOUNT_VARIABLE);
	uint64_t share = (uint64_t)number_max(text ? strtoll(text, NULL, 10) : 0, 0);

	return resident_size - (share < resident_size / 2 ? share : resident_size / 2);
}

static void set_limits(struct driver *driver, struct memory_limits limits)
{
	int configured_mib = driver->config->memory_mib_max;
	struct driver_budget *state = driver->budget;
	struct memory_limits hard = limits;

	hard.soft_size = UINT64_MAX;
	if (configured_mib == 0) {
		limits.resident_size = without_mount(limits.resident_size);
		limits.soft_size = without_mount(limits.soft_size);
	}
	state->limits = limits;
	state->process_size = configured_mib > 0 ? memory_limit_of_process(configured_mib)
						 : memory_limit_lowest(&limits);
	state->budget.size = configured_mib < 0 ? 0 : (int64_t)state->process_size;
	state->withheld_size = (int64_t)memory_limit_lowest(&hard) - state->budget.size;
	state->budget.clients_size_max = memory_limit_for_clients(
		driver->config->client_memory_mib_max, state->process_size);
}

/* A budget that shrinks gives the tree no new allowance. */
static void note_new_size(struct driver_budget *state, int64_t tree_size)
{
	struct budget *budget = &state->budget;

	log_info("node", "the memory budget has changed from %" PRId64 " to %" PRId64 " MiB",
		 state->logged_size >> 20, budget->size >> 20);
	if (budget->size < state->logged_size)
		budget->inherited_size = number_min(budget->inherited_size, tree_size);
	state->logged_size = budget->size;
	state->is_baseline_outdated = true;
}

static void warn_of_limits(struct driver_budget *state, int error)
{
	if (error != state->logged_error)
		log_warn("node",
			 "the memory limits can't be read, so the budget stays as it is: %s",
			 strerror(-error));
	state->logged_error = error;
}

/* A server that is out of file descriptors must not conclude that it has no limit. */
static void follow_limits(struct driver *driver, int64_t tree_size)
{
	struct driver_budget *state = driver->budget;
	struct memory_limits limits;
	int error = state->watch ? memory_watch_take(state->watch, &limits) : -EAGAIN;

	if (error && error != -EAGAIN && error != -EMFILE)
		warn_of_limits(state, error);
	if (error)
		return;
	state->logged_error = 0;
	set_limits(driver, limits);
	if (!is_about_at_most(state->budget.size, state->logged_size) ||
	    !is_about_at_most(state->logged_size, state->budget.size))
		note_new_size(state, tree_size);
}

/* ---- the heap ---- */

/* Buffers come and go with every burst, so they do not count as data in use. */
void driver_tend_heap(struct driver *driver)
{
	const struct tree *tree = replica_tree(driver->replica);
	struct server *server = replica_server(driver->replica);

	memory_follow_heap(&driver->budget->heap);
	if (tree)
		heap_trim_step(&driver->budget->trim, loop_now_ms(driver->loop),
			       tree_footprint(tree) + tree_session_count(tree) * CONNECTION_SIZE +
				       undo_log_held_size(driver->undo_log) +
				       (server ? server_watches(server)->size : 0));
}

/* A burst leaves free pages in the heap, for which a cgroup still charges. */
static void trim_if_tight(struct driver_budget *state, int64_t headroom, msec_t now_ms)
{
	state->trim.must_not_grow =
		memory_limit_is_virtual(&state->limits) && headroom < TRIM_HEADROOM_SIZE;
	if (headroom > state->trimmed_headroom)
		state->trimmed_headroom = headroom;
	if (!budget_is_tight(&state->budget, headroom) ||
	    headroom > state->trimmed_headroom - TRIM_STEP_SIZE)
		return;
	state->trimmed_headroom = headroom;
	heap_trim_request(&state->trim, now_ms);
}

/* ---- the plan ---- */

static void measure(struct driver *driver, int64_t tree_size)
{
	struct driver_budget *state = driver->budget;
	struct memory_limits limits = state->limits;
	int64_t headroom;

	if (loop_now_ms(driver->loop) < state->measured_ms + MEASURE_INTERVAL_MS &&
	    tree_size < state->budget.measured_tree_size + MEASURE_GROWTH_SIZE)
		return;
	state->measured_ms = loop_now_ms(driver->loop);
	/* A configured budget or an inherited tree may rely on swap above a soft limit. */
	if (driver->config->memory_mib_max != 0 || budget_is_inherited(&state->budget, tree_size))
		limits.soft_size = UINT64_MAX;
	headroom = memory_limit_headroom(&limits);
	budget_note_headroom(&state->budget, headroom, tree_size);
	trim_if_tight(state, headroom, state->measured_ms);
}

static void log_change(struct driver *driver, int64_t tree_size)
{
	struct driver_budget *state = driver->budget;
	int64_t size_max = driver->plan.capacity.bulk_size_max;
	int percent = state->is_short ? RELIEF_PERCENT : WARNINGS_MEMORY_PERCENT;

	if (state->is_short == (tree_size * 100 >= size_max * percent))
		return;
	state->is_short = !state->is_short;
	log_say(state->is_short ? LOG_LEVEL_WARN : LOG_LEVEL_INFO, "node",
		"the tree takes %" PRId64 " of the %" PRId64 " MiB of memory that it may use%s",
		tree_size >> 20, size_max >> 20,
		state->is_short ? ": read \"Out of memory\" in zkfsd-operations(7)" : "");
}

static void apply(struct driver *driver)
{
	const struct budget_plan *plan = &driver->plan;
	size_t txn_size = txn_size_max((uint32_t)driver->config->jute_maxbuffer_size);

	replica_limit_memory(driver->replica, *plan);
	driver->memory->size_max = plan->clients_size_max;
	undo_log_limit_memory(driver->undo_log, driver->budget->process_size,
			      plan->history_size_max);
	if (driver->peers->links && plan->link_size_max != SIZE_MAX)
		peers_links_close_clogged(
			driver->peers->links, driver->peers->leader_link,
			(size_t)number_max((int64_t)plan->link_size_max, LINK_SIZE_MIN) + txn_size);
}

void driver_tend_budget(struct driver *driver)
{
	struct driver_budget *state = driver->budget;
	struct budget_use use;
	bool is_active;

	if (state->planned_ms == loop_now_ms(driver->loop) || driver->state != DRIVER_SERVING)
		return;
	state->planned_ms = loop_now_ms(driver->loop);
	use = replica_memory_use(driver->replica);
	follow_limits(driver, use.tree_size);
	use.buffers_size += (int64_t)driver->memory->budget.size;
	use.history_size = (int64_t)undo_log_held_size(driver->undo_log);
	is_active = state->budget.size > 0 && replica_is_serving(driver->replica);
	if (is_active)
		measure(driver, use.tree_size);
	driver->plan = budget_divide(&state->budget, &use);
	if (is_active)
		log_change(driver, use.tree_size);
	if (is_active && driver->config->memory_mib_max == 0)
		update_baseline(driver, use.tree_size);
	apply(driver);
}

void driver_begin_budget(struct driver *driver)
{
	struct driver_budget *state = driver->budget;
	int error = memory_watch_new(&state->watch);

	if (error)
		warn_of_limits(state, error);
	state->budget.request_size_max = driver->config->jute_maxbuffer_size;
	set_limits(driver, memory_limit_find());
	state->logged_size = state->budget.size;
	if (driver->config->memory_mib_max == 0)
		read_baseline(driver);
	driver_tend_budget(driver);
}
