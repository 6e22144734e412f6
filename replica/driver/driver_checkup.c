/* The server examines itself regularly, and the view carries the result (zk/ensemble.h). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/utsname.h>

#include "replica/admin/refusal.h"
#include "replica/admin/warnings.h"
#include "replica/data/wrong_tree.h"
#include "replica/driver/driver_admin.h"
#include "replica/driver/driver_budget.h"
#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_limits.h"
#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_ports.h"
#include "replica/driver/driver_repair.h"
#include "replica/driver/driver_room.h"
#include "replica/driver/preflight.h"
#include "replica/peers/peers_loopback.h"
#include "replica/store/store_quarantine.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/io/address.h"

enum {
	INTERVAL_MS = 1000,
	HURRIED_INTERVAL_MS = 50,
	REFUSAL_REPEAT_MS = 60000, /* between equal lines in the log */
	REFUSAL_CHANGE_MS = 5000,  /* between different ones */
	SCAN_SLICE_NS = 500 * 1000,
	SCAN_STEP_COUNT = 256,
	SCAN_SLICE_PAUSE_MS = 5,
	SCAN_PAUSE_FACTOR = 200, /* a pause is this many times as long as the pass before it */
};

struct driver_checkup {
	struct driver *driver;
	uv_timer_t timer;
	msec_t due_ms; /* of the next examination */
	msec_t scan_due_ms;
	uint64_t scan_ns; /* the time that the running pass has taken */
	bool has_logged_loopback;
	const char *volatile_key;
	msec_t examined_ms;
	enum growth_refusal_scope refusal_scope; /* at that time */
	struct ensemble_warning logged_refusal;
	msec_t refusal_logged_ms;
};

/* ---- settings that must be equal on all members ---- */

static void add_text(struct ensemble_checkup *result, const char *key, const char *value)
{
	ensemble_add_setting(result, bytes_of_text(key), bytes_of_text(value));
}

static void add_number(struct ensemble_checkup *result, const char *key, int value)
{
	char text[ENSEMBLE_SETTING_SIZE];

	(void)snprintf(text, sizeof(text), "%d", value); /* it fits */
	add_text(result, key, text);
}

static void add_boolean(struct ensemble_checkup *result, const char *key, bool value)
{
	add_text(result, key, value ? "true" : "false");
}

/* Only the IDs are compared, because servers may know each other under different addresses. */
static void add_voters(struct ensemble_checkup *result, const struct members *members)
{
	struct buf text;

	buf_init(&text, MEMBERS_TEXT_SIZE_MAX);
	for (size_t i = 0; i < members->count; i++)
		if (!members->members[i].is_observer)
			buf_printf(&text, "%s%lld", text.size > 0 ? "," : "",
				   (long long)members->members[i].sid);
	ensemble_add_setting(result, bytes_of_text("The list of voters"), buf_bytes(&text));
	buf_release(&text);
}

/* Members match settings by their keys, so a key must not change between releases. */
static void add_settings(struct ensemble_checkup *result, const struct config *config,
			 const struct zab *zab)
{
	add_number(result, "jute.maxbuffer", config->jute_maxbuffer_size);
	add_number(result, "tickTime", config->tick_time_ms);
	add_boolean(result, "extendedTypesEnabled", config->extended_types);
	add_boolean(result, "reconfigEnabled", config->reconfig_enabled);
	add_boolean(result, "enforceQuota", config->enforce_quota);
	add_text(result, "The extension set_acl_if",
		 config->disabled_features & ZK_FEATURE(SET_ACL_IF) ? "off" : "on");
	add_boolean(result, "digest.enabled", config->digest_enabled);
	add_text(result, "skipACL", config->skip_acl ? "yes" : "no");
	add_text(result, "DigestAuthenticationProvider.digestAlg",
		 auth_digest_name(config->auth.digest));
	if (!config->reconfig_enabled)
		add_voters(result, zab_members(zab));
}

/* ---- the addresses with the most connections ---- */

/* A loopback address is another client on each machine. All releases must compute the same tag. */
static uint16_t tag_of(const char *address)
{
	uint64_t key[2] = {0};
	struct sockaddr_storage parsed;
	struct utsname machine;

	if (address_parse(address, 0, &parsed) == 0 &&
	    address_is_loopback((const struct sockaddr *)&parsed) && uname(&machine) == 0)
		key[0] =
			siphash((const uint64_t[2]){0}, machine.nodename, strlen(machine.nodename));
	return (uint16_t)siphash(key, address, strlen(address));
}

static void add_crowds(struct ensemble_crowds *crowds, const struct clients *clients)
{
	crowds->limit = (int32_t)number_max(clients->per_host_max, 0);
	if (crowds->limit == 0)
		return;
	map_for_each (&clients->hosts, at) {
		const struct client_host *host = map_item(at, struct client_host, entry);

		if (host->count > crowds->largest[ENSEMBLE_CROWDS_MAX - 1].count)
			ensemble_add_crowd(crowds, (struct ensemble_crowd){tag_of(host->address),
									   host->count});
	}
}

/* ---- the largest znodes ---- */

/* Returns whether the pass has more to do. */
static bool scan_for_a_slice(struct driver_checkup *checkup, msec_t now_ms)
{
	struct replica *replica = checkup->driver->replica;
	uint64_t began_ns = uv_hrtime();
	struct size_scan *scan;
	bool has_more;

	if (!replica_mode(replica))
		return false;
	scan = server_size_scan(replica_server(replica));
	if (now_ms < checkup->scan_due_ms && size_scan_has_result(scan))
		return false;
	do
		has_more = size_scan_step(scan, SCAN_STEP_COUNT);
	while (has_more && uv_hrtime() - began_ns < SCAN_SLICE_NS);
	/* A slice in which the process was descheduled must not prolong the pause. */
	checkup->scan_ns += (uint64_t)number_min((int64_t)(uv_hrtime() - began_ns), SCAN_SLICE_NS);
	if (has_more)
		return true;
	checkup->scan_due_ms = now_ms + (msec_t)(checkup->scan_ns * SCAN_PAUSE_FACTOR / 1000000);
	checkup->scan_ns = 0;
	return false;
}

/* ---- memory ---- */

static int64_t find_unfragmented_size_max(const struct driver *driver)
{
	const struct budget_use use = replica_memory_use(driver->replica);
	struct budget budget = driver->budget->budget;

	if (budget.stop_size == 0)
		return 0;
	budget.stop_size = 0;
	return budget_divide(&budget, &use).capacity.bulk_size_max;
}

static struct growth_refusal get_refusal(const struct driver *driver)
{
	const struct server *server = replica_server(driver->replica);

	return server ? server_get_refusal(server)
		      : (struct growth_refusal){.scope = GROWTH_REFUSES_NOTHING};
}

static void add_first_warning(struct ensemble_checkup *result,
			      const struct ensemble_warning *warning)
{
	if (result->warning_count < ENSEMBLE_WARNINGS_MAX)
		result->warning_count++;
	memmove(&result->warnings[1], &result->warnings[0],
		(result->warning_count - 1) * sizeof(*warning));
	result->warnings[0] = *warning;
}

static void log_refusal(struct driver_checkup *checkup, const struct ensemble_warning *warning)
{
	const char *logged = checkup->logged_refusal.text;
	msec_t pause_ms =
		strcmp(logged, warning->text) == 0 ? REFUSAL_REPEAT_MS : REFUSAL_CHANGE_MS;

	if (*logged && checkup->examined_ms < checkup->refusal_logged_ms + pause_ms)
		return;
	checkup->logged_refusal = *warning;
	checkup->refusal_logged_ms = checkup->examined_ms;
	log_warn("node", "%s", warning->text);
}

/* The explanation depends on the rest of the result. */
static void look_at_refusal(struct driver_checkup *checkup, struct ensemble_checkup *result)
{
	const struct growth_refusal refusal = get_refusal(checkup->driver);
	struct ensemble_warning warning;
	struct ensemble_member *self;
	struct ensemble_view view;

	checkup->refusal_scope = refusal.scope;
	if (refusal.scope == GROWTH_REFUSES_NOTHING)
		return;
	replica_get_ensemble(checkup->driver->replica, &view);
	self = ensemble_find(&view, view.self);
	if (self)
		self->checkup = *result;
	warning = refusal_explain(&refusal, &view);
	ensemble_view_release(&view);
	add_first_warning(result, &warning);
	log_refusal(checkup, &warning);
}

/* ---- the checkup ---- */

static void look_at_loopback(struct driver_checkup *checkup, struct ensemble_checkup *result)
{
	const struct driver *driver = checkup->driver;
	const struct peers_loopback_check check = {.places = &driver->peers->places,
						   .myid = driver->config->myid,
						   .servers = driver->servers.servers,
						   .server_count = driver->servers.count};
	char *warning = peers_loopback_warning(driver->loop, &check);

	if (warning)
		ensemble_add_warning(result, bytes_of_text("loopback"), bytes_of_text(warning));
	if (warning && !checkup->has_logged_loopback)
		log_warn("peers", "%s", warning);
	checkup->has_logged_loopback = warning != NULL;
	free(warning);
}

/* A warning is public, so the paths and reasons are only in the log. */
static void look_at_tls(const struct tls_setup *tls, struct ensemble_checkup *result)
{
	char *warning;

	if (!tls->unapplied)
		return;
	warning = mem_printf("The server could not apply %s. Its log has the reason and the "
			     "effect. Correct that, and restart it.",
			     tls->unapplied);
	ensemble_add_warning(result, bytes_of_text("tls"), bytes_of_text(warning));
	free(warning);
}

/* zkfs-backup(8) writes a number of hours to this file, and touches it after each backup. */
static int64_t read_backup_due_s(const char *data_dir)
{
	char *path = mem_printf("%s/backup-due", data_dir);
	char *text = NULL;
	struct stat file;
	int64_t hours = 0;
	size_t size;

	if (stat(path, &file) == 0 && S_ISREG(file.st_mode) &&
	    disk_read_file(path, sizeof("99999\n"), &text, &size) == 0)
		hours = strtol(text, NULL, 10);
	free(text);
	free(path);
	return hours > 0 ? file.st_mtime + hours * 3600 : 0;
}

static void examine(struct driver_checkup *checkup)
{
	struct ensemble_checkup result = {.freshness = ENSEMBLE_CURRENT};
	struct driver *driver = checkup->driver;
	const struct zab *zab = replica_zab(driver->replica);
	struct admin_view view;

	driver_look_for_room(driver);
	driver->admin->backup_due_s = read_backup_due_s(driver->config->data_dir);
	driver_look(driver, &(struct driver_sight){0}, &view);
	view.has_replaced_tree = wrong_tree_has_backup(driver->config->data_dir);
	view.has_damaged_files = disk_exists_in(driver->data_path, STORE_QUARANTINE_FOLDER) ||
				 disk_exists_in(driver->log_path, STORE_QUARANTINE_FOLDER);
	view.has_given_up_data =
		standing_traits(store_state(driver->store)->standing).is_given_up ||
		driver->repair->awaits_leader;
	view.volatile_key = checkup->volatile_key;
	view.unfragmented_size_max = find_unfragmented_size_max(driver);
	peers_duplicates_warn(&driver->peers->duplicates, loop_now_ms(driver->loop), &result);
	look_at_loopback(checkup, &result);
	look_at_tls(&driver->tls, &result);
	if (driver->peers->move.due_ms != 0)
		ensemble_add_warning(&result, bytes_of_text("port"),
				     bytes_of_text(driver->peers->move.warning.text));
	if (*driver->peers->copy_warning.text)
		ensemble_add_warning(&result, bytes_of_text("members_copy"),
				     bytes_of_text(driver->peers->copy_warning.text));
	warnings_find(&view, &result);
	result.capacity = driver->plan.capacity;
	add_crowds(&result.crowds, &driver->ports->clients);
	driver_warn_of_keeper(driver, &result);
	result.data_check_ms = view.monitor.data_check.age_ms;
	if (zab)
		add_settings(&result, driver->config, zab);
	look_at_refusal(checkup, &result);
	replica_set_checkup(driver->replica, &result);
}

static void on_timer(uv_timer_t *timer)
{
	struct driver_checkup *checkup = timer->data;
	msec_t now_ms = loop_now_ms(checkup->driver->loop);
	bool is_scanning;

	if (driver_is_over(checkup->driver))
		return;
	is_scanning = scan_for_a_slice(checkup, now_ms);
	if (now_ms >= checkup->due_ms) {
		checkup->examined_ms = now_ms;
		checkup->due_ms = now_ms + INTERVAL_MS;
		driver_return_descriptors(checkup->driver);
		examine(checkup);
	}
	(void)uv_timer_start(timer, on_timer,
			     is_scanning ? SCAN_SLICE_PAUSE_MS
					 : (uint64_t)(checkup->due_ms - now_ms),
			     0); /* it has a callback */
}

void driver_tend_checkup(struct driver *driver)
{
	struct driver_checkup *checkup;
	msec_t due_ms;

	if (driver->state != DRIVER_SERVING)
		return;
	checkup = driver->admin->checkup;
	due_ms = checkup->examined_ms + HURRIED_INTERVAL_MS;
	if (checkup->due_ms <= due_ms || get_refusal(driver).scope == checkup->refusal_scope)
		return;
	checkup->due_ms = due_ms;
	(void)uv_timer_start(&checkup->timer, on_timer,
			     (uint64_t)msec_max(due_ms - loop_now_ms(driver->loop), 0),
			     0); /* it has a callback */
}

struct driver_checkup *driver_checkup_new(struct driver *driver)
{
	struct driver_checkup *checkup = mem_zalloc(sizeof(*checkup));

	checkup->driver = driver;
	checkup->volatile_key = preflight_find_volatile(driver->config);
	(void)uv_timer_init(&driver->loop->uv, &checkup->timer); /* always 0 */
	checkup->timer.data = checkup;
	(void)uv_timer_start(&checkup->timer, on_timer, 0, 0); /* it has a callback */
	return checkup;
}

void driver_checkup_free(struct driver_checkup *checkup)
{
	uv_close((uv_handle_t *)&checkup->timer, loop_free_data);
}
