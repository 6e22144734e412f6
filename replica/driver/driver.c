#include "replica/driver/driver.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "replica/data/rehearsal.h"
#include "replica/data/wrong_tree.h"
#include "replica/driver/driver_admin.h"
#include "replica/driver/driver_budget.h"
#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_commit.h"
#include "replica/driver/driver_feeds.h"
#include "replica/driver/driver_grants.h"
#include "replica/driver/driver_history.h"
#include "replica/driver/driver_limits.h"
#include "replica/driver/driver_listen.h"
#include "replica/driver/driver_members.h"
#include "replica/driver/driver_memory.h"
#include "replica/driver/driver_metrics.h"
#include "replica/driver/driver_move.h"
#include "replica/driver/driver_open.h"
#include "replica/driver/driver_past.h"
#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_repair.h"
#include "replica/driver/driver_room.h"
#include "replica/driver/driver_sasl.h"
#include "replica/driver/driver_store.h"
#include "replica/driver/driver_turn.h"
#include "replica/driver/driver_words.h"
#include "replica/driver/driver_wrong_tree.h"
#include "replica/driver/preflight.h"
#include "replica/store/data_dir.h"
#include "replica/system/memory.h"
#include "src/base/assert.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum {
	/* The loop was held up if it does what was due by such a part of a tick too late. */
	LATE_SHARE = 4,
	LATE_TURNS = 3,
	/* A stop waits for the holders of read leases, and then for its report to arrive. */
	REVOKE_WAIT_MS = 250,
	REVOKE_REPORT_MS = 20,
};

/* The driver, its parts, and the fields that only this file uses are one allocation. */
struct whole {
	struct driver driver;
	struct driver_limits limits;
	struct driver_measures measures;
	struct driver_room room;
	struct driver_disk disk;
	struct driver_repair repair;
	struct driver_wrong_tree wrong_tree;
	struct driver_past past;
	struct driver_sasl sasl;
	struct driver_memory memory;
	struct driver_budget budget;
	struct driver_ports ports;
	struct driver_feeds feeds;
	struct driver_peers peers;
	struct driver_grants grants;
	struct driver_gather gather;

	struct loop_hook hook;
	uv_poll_t news; /* It polls the driver's news_fd. */
	uv_timer_t timer;
	int handle_count; /* These handles are not closed yet. */
	msec_t timer_ms;  /* The timer is set to this time. */
	msec_t due_ms;    /* The next turn was due at this time. */
	int late_turns;   /* So many turns will only read the sockets, as the loop was late. */
	msec_t revoke_ms; /* A stop waits for the end of the read leases until then; or 0. */
	msec_t stop_ms;   /* The server stops at this time at the latest; or 0. */
};

static struct whole *whole_of(struct driver *driver)
{
	return (struct whole *)driver;
}

/* ---- actions ---- */

static void forget_bootstrap(const char *dir, const char *text)
{
	data_dir_forget_bootstrap(dir);
}

/* What an operator is to know of it, the core says. */
static void perform_role(struct driver *driver, const struct zab_action *action)
{
	log_debug("node", "%s%s", zab_state_name(action->state),
		  action->is_serving ? ", serving" : "");
	driver->measures->proposals = (struct monitor_proposals){-1, -1, -1};
	driver->measures->role_ms = loop_now_ms(driver->loop);
	driver_note_role(driver, action);
	driver_plan_history(driver, action->is_serving);
	if (action->is_serving && data_dir_may_bootstrap(driver->config->data_dir))
		driver_change_file(driver, driver->config->data_dir, NULL, forget_bootstrap);
}

static bool perform_rest(struct driver *driver, const struct zab_action *action)
{
	if (action->type == ZAB_LOG)
		log_say(action->level, "zab", "%s", action->text);
	else if (action->type == ZAB_FATAL)
		driver_fail(driver, "zab", action->text);
	else if (action->type == ZAB_SAVE_TREE)
		driver_save_tree(driver);
	else if (action->type == ZAB_MEMBERS && driver->peers->links)
		driver_follow_members(driver);
	else
		return driver_perform_peer(driver, action);
	return true;
}

static void perform(struct driver *driver, const struct replica_action *action)
{
	bool is_done;

	if (action->type == REPLICA_CLIENT)
		driver_perform_client(driver, &action->client);
	else if (action->type == REPLICA_ROLE)
		perform_role(driver, &action->zab);
	else if (action->type == REPLICA_FAILOVER)
		driver_note_failover(driver, action->zab.text);
	else if (!driver_perform_store(driver, action)) {
		is_done = perform_rest(driver, &action->zab);
		ASSERT(is_done);
	}
}

static void pump(struct driver *driver)
{
	struct replica_action action;

	do {
		while (driver->state != DRIVER_FAILED &&
		       replica_take_action(driver->replica, &action))
			perform(driver, &action);
	} while (driver_report_sasl(driver) || driver_report_closed(driver));
}

/*
 * A process that was stopped, or waited for its disk, finds that sessions' time is over while
 * their clients' pings wait in the sockets. So these are looked at first, and in some turns
 * more, for who has to connect anew: with no intake nothing expires.
 */
static void note_lateness(struct driver *driver)
{
	msec_t late_ms = loop_now_ms(driver->loop) - whole_of(driver)->due_ms;

	if (late_ms <= driver->config->tick_time_ms / LATE_SHARE ||
	    whole_of(driver)->late_turns > 0)
		return;
	whole_of(driver)->late_turns = LATE_TURNS;
	driver_update_intake(driver, true);
}

/* What a turn appends goes to the log together, at its end. */
static void begin_turn(struct driver *driver)
{
	driver->ticked = true;
	store_cork(driver->store);
	note_lateness(driver);
	metrics_tick(driver->metrics, loop_now_ms(driver->loop));
	replica_tick(driver->replica, loop_now_ms(driver->loop), msec_wall());
	driver_pump(driver);
}

/* ---- turns ---- */

static void on_timer(uv_timer_t *timer)
{
	struct driver *driver = timer->data;

	/* The hook of this turn does what is due; between two timers the sockets are looked at. */
	whole_of(driver)->timer_ms = 0;
	if (whole_of(driver)->late_turns > 0)
		whole_of(driver)->late_turns--;
}

static bool is_revoking(struct driver *driver)
{
	return driver->state == DRIVER_SERVING && whole_of(driver)->revoke_ms != 0 &&
	       whole_of(driver)->stop_ms == 0;
}

static bool is_lingering(struct driver *driver)
{
	return driver->state == DRIVER_SERVING && whole_of(driver)->stop_ms != 0;
}

static void set_timer(struct driver *driver)
{
	struct client_socket *nascent = clients_first_nascent(&driver->ports->clients);
	msec_t now_ms = loop_now_ms(driver->loop);
	msec_t due_ms = replica_next_tick_ms(driver->replica);

	if (nascent)
		due_ms = msec_min(due_ms,
				  nascent->opened_ms + driver->config->sessionless_timeout_ms);
	due_ms = msec_min(due_ms, driver_jobs_due_ms(driver));
	due_ms = msec_min(due_ms, driver_writeout_due_ms(driver));
	due_ms = msec_min(due_ms, driver_intake_due_ms(driver));
	due_ms = msec_min(due_ms, driver_snapshot_due_ms(driver));
	due_ms = msec_min(due_ms, driver_repair_due_ms(driver));
	due_ms = msec_min(due_ms, driver->room->due_ms);
	if (replica_tree(driver->replica))
		due_ms = msec_min(due_ms, driver->budget->trim.due_ms);
	if (driver->wrong_tree->retry_ms != 0)
		due_ms = msec_min(due_ms, driver->wrong_tree->retry_ms);
	if (is_revoking(driver))
		due_ms = msec_min(due_ms, whole_of(driver)->revoke_ms);
	if (is_lingering(driver))
		due_ms = msec_min(due_ms, whole_of(driver)->stop_ms);
	if (driver_move_due_ms(driver) != 0)
		due_ms = msec_min(due_ms, driver_move_due_ms(driver));
	if (whole_of(driver)->late_turns > 0 || driver_words_have_work(driver))
		due_ms = now_ms;
	whole_of(driver)->due_ms = due_ms;
	if (due_ms == whole_of(driver)->timer_ms)
		return;
	whole_of(driver)->timer_ms = due_ms;
	if (due_ms == INT64_MAX)
		(void)uv_timer_stop(&whole_of(driver)->timer); /* never fails */
	else
		(void)uv_timer_start(&whole_of(driver)->timer, on_timer,
				     due_ms > now_ms ? (uint64_t)(due_ms - now_ms) : 0, 0);
}

/* Is all that was begun on disk? What is left of a snapshot's stream is orphaned. */
static bool is_all_written(struct driver *driver)
{
	struct tree *tree = replica_tree(driver->replica);

	if (driver->disk->staging == DRIVER_STAGING_ROWS)
		return true;
	if (store_queue_size(driver->store) > 0 ||
	    driver->disk->staging != DRIVER_STAGING_NOTHING || driver_is_repairing(driver))
		return false;
	return !tree ||
	       (!store_is_writing_tree(driver->store) && tree_zxid(tree) == driver->disk->written);
}

static void write_address(const char *dir, const char *address)
{
	(void)data_dir_write_address(dir, address); /* The repair meets the same error. */
}

/* These may have been removed together with the databases. */
static void write_small_files(struct driver *driver)
{
	if (driver->state == DRIVER_SERVING && driver->ports->address)
		driver_change_file(driver, driver->data_path, driver->ports->address,
				   write_address);
	if (config_is_ensemble(driver->config) && driver->config->reconfig_enabled)
		driver_store_members(driver);
}

/* The file in a directory that has replaced ours is another server's. */
static void remove_address(struct driver *driver)
{
	if (store_has_directories(driver->store))
		data_dir_remove_address(driver->data_path);
}

static void begin_stop(struct driver *driver)
{
	const struct zab *zab = replica_zab(driver->replica);

	if (zab && zab_awaits_apache(zab) && loop_now_ms(driver->loop) < whole_of(driver)->stop_ms)
		return;
	driver->state = DRIVER_STOPPING;
	driver_unlisten(driver);
	driver_close_peers(driver);
	remove_address(driver); /* It comes last, because it may block. */
}

static void begin_lingering(struct driver *driver)
{
	whole_of(driver)->stop_ms = loop_now_ms(driver->loop) + ZAB_FAREWELL_MS;
	if (is_lingering(driver))
		begin_stop(driver);
}

/* Return whether a lease is left. */
static bool end_read_leases(struct driver *driver)
{
	bool has_some = replica_end_read_leases(driver->replica);

	driver_pump(driver);
	return has_some;
}

static void tend_revocation(struct driver *driver)
{
	struct whole *whole = whole_of(driver);
	msec_t now_ms = loop_now_ms(driver->loop);

	if (now_ms >= whole->revoke_ms)
		begin_lingering(driver);
	else if (!end_read_leases(driver))
		whole->revoke_ms = msec_min(whole->revoke_ms, now_ms + REVOKE_REPORT_MS);
}

static void finish_stop(struct driver *driver)
{
	if (!is_all_written(driver))
		return;
	driver->state = DRIVER_STOPPED;
	loop_stop(driver->loop);
}

static void run_turn(struct loop_hook *hook)
{
	struct driver *driver = &list_item(hook, struct whole, hook)->driver;

	if (driver_is_over(driver))
		return;
	driver_enter(driver);
	driver_tend_budget(driver);
	driver_drop_sessionless(driver);
	driver_tend_checkup(driver);
	driver_update_clients(driver);
	driver_warn_of_slow_disk(driver);
	if (is_revoking(driver))
		tend_revocation(driver);
	else if (is_lingering(driver))
		begin_stop(driver);
	driver_update_intake(driver, whole_of(driver)->late_turns > 0 || is_lingering(driver) ||
					     driver->disk->awaits_commits);
	driver_tend_wrong_tree(driver);
	driver_reload_if_wanted(driver);
	driver_follow_grants(driver);
	driver_update_peers(driver);
	driver_begin_history_if_due(driver);
	undo_log_make_way(driver->undo_log, replica_partial_tree(driver->replica));
	if (driver_tend_repair(driver))
		write_small_files(driver);
	driver_write_tree(driver);
	driver_checkpoint_epochs(driver);
	driver_follow_erases(driver);
	undo_log_serve(driver->undo_log, replica_tree(driver->replica));
	driver_share_history(driver);
	driver_look_for_room(driver);
	driver_tend_heap(driver);
	driver_repeat_moves(driver);
	if (driver->state == DRIVER_STOPPING)
		finish_stop(driver);
	driver_unblock_jobs(driver);
	set_timer(driver);
	driver->ticked = false;
	driver_commit(driver);
}

/* ---- life cycle ---- */

static void say_where_log_was(const struct driver *driver)
{
	const struct store_state *state = store_state(driver->store);
	uint64_t zxid = (uint64_t)state->tree_zxid;

	if (state->has_torn_log)
		log_warn("store",
			 "an incomplete commit after zxid 0x%" PRIx64
			 " was dropped, which is normal after a crash%s",
			 (uint64_t)state->logged_zxid,
			 config_is_ensemble(driver->config)
				 ? "; this server waits briefly for all voters before it votes"
				 : "");
	if (state->log_place == STORE_LOG_MOVED)
		log_info("store", "the log was in %s, and is in %s now", driver->data_path,
			 driver->log_path);
	else if (state->log_place == STORE_LOG_NOT_NEEDED)
		log_warn("store",
			 "%s had no log, and gets a new one: nothing is lost, as the last "
			 "transaction, 0x%" PRIx64 ", is in %s",
			 driver->log_path, zxid, driver->data_path);
	else if (state->log_place == STORE_LOG_MISSING)
		log_warn("store",
			 "%s lacks the log, with everything that was written after zxid 0x%" PRIx64
			 ": this server has no vote until it has synchronized with a leader. If "
			 "the log still exists, mount or correct dataLogDir, and restart",
			 driver->log_path, zxid);
	else if (state->log_place == STORE_LOG_LOST)
		log_warn("store",
			 "%s is missing, with everything that was written after zxid 0x%" PRIx64
			 ": %s",
			 driver->log_path, zxid,
			 config_is_ensemble(driver->config)
				 ? "this server has no vote until it has synchronized with a leader"
				 : "this server continues without that data, because the file "
				   "log-is-lost exists");
}

/* The steps of a start that change nothing. Revocation lists are fetched on fetch_loop, or not. */
static int prepare(struct driver *driver, struct loop *fetch_loop, struct error *ret_error)
{
	int error = tls_setup_open(&driver->tls, driver->config, fetch_loop, ret_error);

	if (error == 0)
		error = driver_open_sasl(driver, ret_error);
	return error ? error : preflight_check(driver->loop, driver->config, ret_error);
}

static int start(struct driver *driver, struct error *ret_error)
{
	int error = prepare(driver, driver->loop, ret_error);

	if (error == 0)
		error = driver_open_store(driver, ret_error);
	if (error == 0)
		say_where_log_was(driver);
	if (error == 0)
		error = driver_listen(driver, ret_error);
	if (error == 0 && config_is_ensemble(driver->config)) {
		driver_begin_servers(driver);
		driver_make_way_for_peers(driver);
		error = driver_open_peers(driver, ret_error);
	}
	if (error < 0)
		return error;
	driver->measures->started_ms = loop_now_ms(driver->loop);
	events_note_start(&driver->measures->events, driver->measures->started_ms);
	driver->wrong_tree->is_flagged = wrong_tree_is_flagged(driver->config->data_dir);
	store_start(driver->store);
	driver_begin_budget(driver);
	replica_start(driver->replica, driver->measures->started_ms, msec_wall());
	driver_pump(driver);
	return driver->state == DRIVER_FAILED
		       ? error_set(ret_error, -EIO, "the server can't continue")
		       : 0;
}

static struct driver *new_driver(struct loop *loop, const struct config *config)
{
	struct whole *whole = mem_zalloc(sizeof(*whole));
	struct driver *driver = &whole->driver;

	*driver = (struct driver){
		.loop = loop,
		.config = config,
		.begin_turn = begin_turn,
		.pump = pump,
		.limits = &whole->limits,
		.measures = &whole->measures,
		.room = &whole->room,
		.disk = &whole->disk,
		.repair = &whole->repair,
		.wrong_tree = &whole->wrong_tree,
		.past = &whole->past,
		.sasl = &whole->sasl,
		.memory = &whole->memory,
		.budget = &whole->budget,
		.ports = &whole->ports,
		.feeds = &whole->feeds,
		.peers = &whole->peers,
		.grants = &whole->grants,
		.gather = &whole->gather,
	};
	driver->disk->intake = true;
	heap_trim_init(&driver->budget->trim, MEMORY_HUGE_SIZE_MAX);
	whole_of(driver)->due_ms = INT64_MAX;
	driver->data_path = data_dir_databases(config->data_dir);
	driver->log_path = data_dir_databases(config->data_log_dir);
	list_init(&driver->ports->listings);
	list_init(&driver->ports->closing);
	list_init(&driver->sasl->stepped);
	list_init(&driver->peers->streams);
	driver_feeds_init(driver->feeds);
	driver->measures->proposals = (struct monitor_proposals){-1, -1, -1};
	driver->measures->trace_mask = FOURLETTER_TRACE_MASK;
	driver->metrics = metrics_new();
	driver->metrics->counts_namespaces = config->http.has_namespace_metrics;
	driver->measures->tree_wall_ms = -1;
	conn_budget_init(&driver->memory->budget);
	clients_init(&driver->ports->clients, config->max_client_cnxns, config->max_cnxns);
	conn_pool_init(&driver->ports->pool, 0);
	driver_init_limits(driver, &driver->ports->clients);
	fourletter_init(&driver->ports->fourletter, config->fourletter_whitelist);
	return driver;
}

/* The store's workers have done something. */
static void on_news(uv_poll_t *news, int status, int events)
{
	struct driver *driver = news->data;
	eventfd_t count;

	(void)!eventfd_read(driver->news_fd, &count); /* that it is not zero is all it says */
	store_poll(driver->store);
	driver_poll_past(driver);
	driver_update_admin(driver);
}

/* The driver's memory holds its handles, so it goes with the last of them. */
static void on_handle_closed(uv_handle_t *handle)
{
	struct driver *driver = handle->data;

	if (--whole_of(driver)->handle_count == 0)
		free(driver);
}

static int open_handles(struct driver *driver)
{
	int error;

	driver->news_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	if (driver->news_fd < 0)
		return -errno;
	error = uv_poll_init(&driver->loop->uv, &whole_of(driver)->news, driver->news_fd);
	if (error < 0) {
		(void)close(driver->news_fd);
		return error;
	}
	whole_of(driver)->news.data = driver;
	whole_of(driver)->handle_count = 1;
	error = driver_open_gather(driver);
	if (error < 0) {
		(void)close(driver->news_fd);
		return error;
	}
	/* These fail for a handle that is closing only. */
	(void)uv_poll_start(&whole_of(driver)->news, UV_READABLE, on_news);
	(void)uv_timer_init(&driver->loop->uv, &whole_of(driver)->timer);
	whole_of(driver)->timer.data = driver;
	whole_of(driver)->handle_count = 3;
	loop_hook_add(driver->loop, &whole_of(driver)->hook, run_turn);
	return 0;
}

static void release(struct driver *driver)
{
	driver_close_wrong_tree(driver);
	driver_close_past(driver);
	driver_close_admin(driver);
	driver_close_clients(driver);
	driver_unlisten(driver);
	driver_close_peers(driver);
	driver_close_grants(driver);
	driver_close_sasl(driver);
	if (driver->store && driver->replica)
		remove_address(driver);
	driver_end_repair(driver);
	history_release(&driver->disk->unapplied);
	reload_free(driver->disk->reload);
	undo_log_unload(driver->undo_log);
	store_close(driver->store);
	if (memory_has_leak_check())
		replica_free(driver->replica);
	else
		replica_leave_to_exit(driver->replica);
	heap_trim_release(&driver->budget->trim);
	memory_watch_free(driver->budget->watch);
	undo_log_free(driver->undo_log);
	metrics_free(driver->metrics);
	conn_budget_release(&driver->memory->budget);
	clients_release(&driver->ports->clients);
	tls_setup_close(&driver->tls);
	driver_release_servers(&driver->servers);
	free(driver->data_path);
	free(driver->log_path);
	free(driver->ports->address);
	free(driver->ports->plain.host);
	free(driver->ports->secure.host);
	loop_hook_remove(&whole_of(driver)->hook);
	(void)uv_poll_stop(&whole_of(driver)->news); /* always 0 */
	(void)close(driver->news_fd);
	uv_close((uv_handle_t *)&whole_of(driver)->news, on_handle_closed);
	driver_close_gather(driver, on_handle_closed);
	uv_close((uv_handle_t *)&whole_of(driver)->timer, on_handle_closed);
}

static int create(struct loop *loop, const struct config *config, struct driver **ret_driver,
		  struct error *ret_error)
{
	struct driver *driver = new_driver(loop, config);
	int error = open_handles(driver);

	if (error < 0) {
		error_set(ret_error, error, "no event loop: %s", strerror(-error));
		free(driver->data_path);
		free(driver->log_path);
		metrics_free(driver->metrics);
		if (whole_of(driver)->handle_count > 0)
			uv_close((uv_handle_t *)&whole_of(driver)->news, on_handle_closed);
		else
			free(driver);
		return error;
	}
	*ret_driver = driver;
	return 0;
}

int driver_check(struct loop *loop, const struct config *config, struct buf *notes,
		 struct error *ret_error)
{
	struct driver *driver;
	int error = create(loop, config, &driver, ret_error);

	if (error < 0)
		return error;
	error = prepare(driver, NULL, ret_error);
	if (error == 0)
		error = rehearsal_run(config, notes, ret_error);
	if (error == 0)
		error = preflight_try_ports(loop, config, notes, ret_error);
	if (error == 0)
		driver_check_admin(driver);
	if (error == 0 && driver->tls.unapplied)
		error = error_set(ret_error, -EINVAL, "%s: the server would start without %s",
				  config->file, driver->tls.unapplied);
	release(driver);
	return error;
}

int driver_open(struct loop *loop, const struct config *config, struct driver **ret_driver,
		struct error *ret_error)
{
	struct driver *driver;
	int error = create(loop, config, &driver, ret_error);

	if (error < 0)
		return error;
	error = start(driver, ret_error);
	if (error < 0) {
		release(driver);
		return error;
	}
	if (!config_is_ensemble(config))
		data_dir_forget_bootstrap(config->data_dir); /* a member first has to find others */
	driver_budget_descriptors(driver);
	driver_log_ports(driver);
	driver_open_admin(driver);
	*ret_driver = driver;
	return 0;
}

void driver_stop(struct driver *driver)
{
	if (driver->state != DRIVER_SERVING || is_revoking(driver) || is_lingering(driver))
		return;
	log_info("node", "stops");
	driver_enter(driver);
	if (end_read_leases(driver))
		whole_of(driver)->revoke_ms = loop_now_ms(driver->loop) + REVOKE_WAIT_MS;
	else
		begin_lingering(driver);
}

int driver_close(struct driver *driver)
{
	int error = driver->state == DRIVER_FAILED ? -EIO : 0;

	release(driver);
	return error;
}
