#include "replica/driver/driver_budget.h"

#include <inttypes.h>
#include <stdlib.h>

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
	int64_t inherited_size = number_min(strtoll(text, &rest, 10), state->budget.size);
	int64_t budget_size = strtoll(rest, &rest, 10);
	int64_t mount_size = strtoll(rest, NULL, 10);

	if (budget_size > 0 && !is_about_at_most(state->mount_size, mount_size) &&
	    is_about_at_most(budget_size, state->budget.size + state->mount_size)) {
		state->budget.inherited_size = number_max(inherited_size, tree_size);
		return;
	}
	state->has_baseline = budget_size > 0 && is_about_at_most(budget_size, state->budget.size);
	state->budget.inherited_size =
		state->has_baseline ? inherited_size : number_min(inherited_size, tree_size);
}

static void read_baseline(struct driver *driver)
{
	char *path = mem_printf("%s/" BASELINE_NAME, driver->data_path);
	int64_t tree_size = replica_memory_use(driver->replica).tree_size;
	char *text = NULL;
	size_t size;

	if (disk_read_file(path, BASELINE_SIZE_MAX, &text, &size) == 0)
		parse_baseline(driver->budget, text, tree_size);
	else
		driver->budget->budget.inherited_size = tree_size;
	free(text);
	free(path);
}

static void update_baseline(struct driver *driver, int64_t tree_size)
{
	struct driver_budget *state = driver->budget;
	bool is_large = tree_size > state->budget.size / (state->has_baseline ? 4 : 2);
	char *text = NULL;

	if (is_large == state->has_baseline)
		return;
	state->has_baseline = is_large;
	if (is_large)
		text = mem_printf("%" PRId64 " %" PRId64 " %" PRId64 "\n",
				  state->budget.inherited_size, state->budget.size,
				  state->mount_size);
	else
		state->budget.inherited_size = 0;
	driver_change_file(driver, driver->data_path, text, write_baseline);
	free(text);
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
	int64_t headroom;

	if (loop_now_ms(driver->loop) < state->measured_ms + MEASURE_INTERVAL_MS &&
	    tree_size < state->budget.measured_tree_size + MEASURE_GROWTH_SIZE)
		return;
	state->measured_ms = loop_now_ms(driver->loop);
	headroom = memory_limit_headroom(&state->limits);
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
	undo_log_limit_queue(driver->undo_log, plan->history_size_max);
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

/* Resource limits apply to each process, so only the resident memory is shared with a mount. */
static void leave_mount_its_share(struct driver_budget *state)
{
	const char *text = getenv(MEMORY_LIMIT_MOUNT_VARIABLE);
	int64_t resident_size = (int64_t)state->limits.resident_size;
	int64_t share =
		number_min(number_max(text ? strtoll(text, NULL, 10) : 0, 0), resident_size / 2);

	state->limits.resident_size -= (uint64_t)share;
	state->mount_size = number_max(state->budget.size - (resident_size - share), 0);
	state->budget.size -= state->mount_size;
}

void driver_begin_budget(struct driver *driver)
{
	const struct config *config = driver->config;
	struct driver_budget *state = driver->budget;
	size_t size = memory_limit_of_process(config->memory_mib_max);

	state->limits = memory_limit_find();
	state->budget.request_size_max = config->jute_maxbuffer_size;
	state->budget.size = config->memory_mib_max < 0 ? 0 : (int64_t)size;
	if (config->memory_mib_max == 0)
		leave_mount_its_share(state);
	state->budget.clients_size_max = memory_limit_for_clients(config->client_memory_mib_max,
								  size - (size_t)state->mount_size);
	if (config->memory_mib_max == 0)
		read_baseline(driver);
	driver_tend_budget(driver);
}
