/* What zkfsd serves over HTTP: who asks, and for what (replica/admin/routes.h), meets the driver.
 */
#include "replica/driver/driver_admin.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "replica/admin/commands.h"
#include "replica/admin/page.h"
#include "replica/admin/routes.h"
#include "replica/admin/task.h"
#include "replica/config/config_show.h"
#include "replica/driver/descriptors.h"
#include "replica/driver/driver_metrics.h"
#include "replica/driver/driver_past.h"
#include "replica/driver/driver_peers.h"
#include "replica/driver/driver_ports.h"
#include "replica/driver/driver_store.h"
#include "replica/driver/driver_words.h"
#include "replica/driver/tls_setup.h"
#include "replica/system/process.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/properties.h"
#include "src/io/address.h"

enum { SLICE_NS = 2 * 1000 * 1000 };

/* ---- exchanges ---- */

/* The command that the request is for, by its own name; NULL: it is for none. */
static const struct command *find_command(const struct driver *driver,
					  const struct admin_request *request)
{
	const char *path = admin_command_path(driver->config->http.command_url, request->path);

	return path && *path ? command_find(path + 1) : NULL;
}

/* The loop has no time to say that the server is well. */
static bool tell_of_restore(struct http_exchange *exchange, const struct command *command)
{
	static const char text[] = "This server is restoring a snapshot";

	if (command) {
		command_refuse(command->names[0], 200, text, &exchange->answer);
	} else {
		exchange->answer.status = 503;
		buf_printf(&exchange->answer.body, "not ready: %s\n", text);
	}
	return true;
}

/* True: the request is refused. One that command_check refuses gets its answer from the loop. */
static bool begin_body(const struct driver *driver, const struct command *command,
		       struct http_exchange *exchange)
{
	struct driver_sight *sight = exchange->data;
	struct error why;

	if (command_check(command, &exchange->request, &why) != 200 ||
	    driver_body_open(&sight->body, &driver->admin->body_count, exchange))
		return false;
	command_refuse(command->names[0], 503, "Too many such commands are in progress; try again",
		       &exchange->answer);
	return true;
}

static bool begin(struct http_exchange *exchange, void *data)
{
	const struct driver *driver = data;
	const struct command *command = find_command(driver, &exchange->request);
	struct driver_sight *sight = mem_zalloc(sizeof(*sight));

	exchange->data = sight;
	exchange->pace = admin_pace_of(driver->config->http.command_url, exchange->request.path);
	if (exchange->pace == ADMIN_URGENT && transfer_is_restoring(driver->admin->transfer))
		return tell_of_restore(exchange, command);
	if (exchange->pace == ADMIN_URGENT)
		return false;
	exchange->takes_long = command && !command->run && exchange->request.visitor.is_super;
	process_look(&sight->process);
	sight->data_size = process_directory_size(driver->data_path);
	sight->log_size = process_directory_size(driver->log_path);
	if (command && command->json_member)
		return begin_body(driver, command, exchange);
	return command && command->is_upload && transfer_begin(driver->admin->transfer, exchange);
}

static void end(struct http_exchange *exchange, void *data)
{
	struct driver_sight *sight = exchange->data;

	if (!sight)
		return;
	buf_release(&sight->history);
	driver_body_release(&sight->body);
	free(sight);
}

/* Snapshots take their time. True: it is answered. */
static bool answer_transfer(struct driver *driver, const struct command *command,
			    struct http_exchange *exchange)
{
	struct error why;
	int status = command_check(command, &exchange->request, &why);

	if (status == 200)
		return transfer_answer(driver->admin->transfer, command->names[0], exchange);
	command_refuse(command->names[0], status, why.text, &exchange->answer);
	return true;
}

static void on_history(struct past_job *job)
{
	struct http_exchange *exchange = job->asker.data;
	struct driver_sight *sight = exchange->data;
	struct driver *driver = job->owner;

	sight->history = job->replies;
	job->replies = (struct buf){0};
	driver_free_past_job(job);
	http_resume(driver->admin->http, exchange);
}

/* True: the page waits for the history of its znode. */
static bool ask_history(struct driver *driver, struct http_exchange *exchange)
{
	const struct driver_sight *sight = exchange->data;
	struct auth_ids ids = auth_get_ids(&exchange->request.visitor.auth);
	struct zk_past_question question;
	struct zk_request request;
	struct past_job *job;

	if (!driver->undo_log || exchange->answer.task || sight->history.size > 0 ||
	    !page_ask_history(&exchange->request, &question))
		return false;
	job = driver_new_past_job(driver, &ids);
	zk_request_past(&request, &question);
	jute_write_int(&job->requests, request.opcode);
	jute_write_buffer(&job->requests, zk_request_body(&request));
	zk_request_release(&request);
	job->asker.data = exchange;
	job->done = on_history;
	return driver_submit_past_job(driver, job);
}

static const struct zk_past_answer *read_history(const struct driver_sight *sight,
						 struct zk_past_answer *answer)
{
	struct jute_reader reader;
	int32_t code;

	if (sight->history.size == 0)
		return NULL;
	jute_reader_init(&reader, sight->history.data, sight->history.size, sight->history.size);
	code = jute_read_int(&reader);
	(void)jute_read_int(&reader); /* the length of the only reply */
	zk_past_answer_read(code, reader, answer);
	return answer;
}

/* Begins the answer, or continues its task, for one slice of time. */
static void answer_for_a_slice(struct driver *driver, struct http_exchange *exchange)
{
	uint64_t end_ns = uv_hrtime() + SLICE_NS;
	struct admin_answer *answer = &exchange->answer;
	struct ensemble_view ensemble;
	struct zk_past_answer history;
	struct admin_view view;

	driver_look(driver, exchange->data, &view);
	replica_get_ensemble(driver->replica, &ensemble);
	view.ensemble = view.monitor.ensemble = &ensemble;
	events_note_members(&driver->measures->events, &ensemble, view.now_ms);
	view.awaits_voter =
		driver->peers->election &&
		peers_election_awaits(driver->peers->election, &ensemble, &view.awaited_sid);
	view.history = read_history(exchange->data, &history);
	if (!answer->task)
		admin_answer(&view, &exchange->request, answer);
	for (bool has_time = true; answer->task && has_time; has_time = uv_hrtime() < end_ns)
		admin_continue(&view, answer);
	ensemble_view_release(&ensemble);
}

static bool answer(struct http_exchange *exchange, void *data)
{
	struct driver *driver = data;
	const struct command *command = find_command(driver, &exchange->request);
	struct driver_sight *sight = exchange->data;

	if (driver_is_over(driver)) {
		admin_abandon(&exchange->answer);
		return true;
	}
	driver_enter(driver);
	/* The port's threads can't know this, because it changes with the tree. */
	if (driver_is_closed(driver))
		exchange->request.visitor.sees_names = exchange->request.visitor.is_super;
	if (command && !command->run)
		return answer_transfer(driver, command, exchange);
	if (ask_history(driver, exchange))
		return false;
	if (command && exchange->upload >= 0)
		driver_body_read(&sight->body, exchange, command->json_member);
	answer_for_a_slice(driver, exchange);
	driver_pump(driver); /* a command may have closed connections */
	return true;
}

static const struct http_events events = {.begin = begin, .end = end, .answer = answer};

/* At the port for metrics there is nothing else. */
static bool begin_metrics(struct http_exchange *exchange, void *data)
{
	if (exchange->request.method == ADMIN_GET &&
	    strcmp(exchange->request.path, "/metrics") == 0)
		return begin(exchange, data);
	exchange->answer.status = exchange->request.method == ADMIN_GET ? 404 : 405;
	buf_append_text(&exchange->answer.body, "Metrics are at /metrics\n");
	return true;
}

static const struct http_events metrics_events = {
	.begin = begin_metrics, .end = end, .answer = answer};

/* ---- life ---- */

static char *read_file_text(const struct config *config)
{
	FILE *file = config->path ? fopen(config->path, "re") : NULL;
	char *text = mem_alloc(PROPERTIES_SIZE_MAX);
	struct buf shown;
	size_t size = 0;
	char *copy;

	buf_init(&shown, (size_t)2 * PROPERTIES_SIZE_MAX);
	if (file) {
		size = fread(text, 1, PROPERTIES_SIZE_MAX, file);
		(void)fclose(file); /* it was only read */
	}
	config_hide_secrets(text, size, &shown);
	copy = bytes_dup(bytes_of(shown.data, shown.size));
	buf_release(&shown);
	free(text);
	return copy;
}

static int open_admin_tls(struct loop *loop, void *data, struct tls_context **ret_context,
			  struct error *ret_error)
{
	struct driver *driver = data;

	return tls_setup_open_admin(&driver->tls, driver->config, loop, ret_context, ret_error);
}

static int open_metrics_tls(struct loop *loop, void *data, struct tls_context **ret_context,
			    struct error *ret_error)
{
	struct driver *driver = data;

	return tls_setup_open_metrics(&driver->tls, driver->config, loop, ret_context, ret_error);
}

static struct admin_rules rules_of(const struct config *config)
{
	return (struct admin_rules){
		.auth = &config->auth,
		.enforced_schemes = config->enforced_schemes,
		.needs_certificates = config->client_port < 0 &&
				      strcasecmp(config->client_tls.client_auth, "need") == 0,
	};
}

/* The options of a port without TLS. */
static struct http_options options_of(struct driver *driver, const char *host, int port)
{
	return (struct http_options){
		.host = host,
		.port = port,
		.idle_timeout_ms = driver->config->http.idle_timeout_ms,
		.descriptors_max = descriptors_plan(driver->config, driver->servers.count).http_max,
		.metrics = driver->metrics,
		.rules = rules_of(driver->config),
		.client_group = driver->config->client_group ? &driver->config->client_gid : NULL,
		.tls_data = driver,
		.takes_plain = true,
	};
}

static void log_port(const struct http *http, const char *what, const char *host)
{
	log_info("http", "serves %s at port %d of %s", what, http_port(http),
		 address_is_any(host) ? "all addresses" : host);
}

/* A port that is taken is no reason to leave clients alone. */
static struct http *open_port(struct driver *driver, const char *what,
			      const struct http_options *options,
			      const struct http_events *port_events)
{
	struct http *http = NULL;
	struct error why;

	if (http_open(driver->loop, options, port_events, driver, &http, &why) < 0) {
		log_warn("http", "%s; continuing without %s", why.text, what);
		return NULL;
	}
	log_port(http, what, options->host);
	return http;
}

static void open_admin_port(struct driver *driver)
{
	const struct config_http *config = &driver->config->http;
	struct http_options options = options_of(driver, config->address, config->port);

	if (config->needs_tls || config->takes_tls)
		options.open_tls = open_admin_tls;
	options.takes_plain = !config->needs_tls;
	driver->admin->http =
		open_port(driver, "the AdminServer (admin.serverPort)", &options, &events);
}

static void give_up_secure_metrics(struct driver *driver, const struct error *why)
{
	tls_setup_note_unapplied(&driver->tls, "metricsProvider.httpsPort", why->text,
				 "that port is not served with HTTPS");
}

/* If both keys name one port, it takes both protocols. Returns whether it serves plain HTTP. */
static bool open_secure_metrics(struct driver *driver)
{
	const struct config_http *config = &driver->config->http;
	struct http_options options =
		options_of(driver, config->metrics_address, config->metrics_https_port);
	struct error why;

	options.open_tls = open_metrics_tls;
	options.takes_plain = config->metrics_port == config->metrics_https_port;
	if (http_open(driver->loop, &options, &metrics_events, driver,
		      &driver->admin->secure_metrics, &why) < 0) {
		give_up_secure_metrics(driver, &why);
		return false;
	}
	log_port(driver->admin->secure_metrics, "metrics (metricsProvider.httpsPort)",
		 options.host);
	return options.takes_plain;
}

static void open_metrics_ports(struct driver *driver)
{
	const struct config_http *config = &driver->config->http;
	const struct http_options options =
		options_of(driver, config->metrics_address, config->metrics_port);
	bool serves_plain = config->has_metrics_https && open_secure_metrics(driver);

	if (config->metrics_port >= 0 && !serves_plain)
		driver->admin->metrics = open_port(driver, "metrics (metricsProvider.httpPort)",
						   &options, &metrics_events);
}

void driver_check_admin(struct driver *driver)
{
	const struct config_http *config = &driver->config->http;
	struct tls_context *admin = NULL, *metrics = NULL;
	struct error why;

	if (config->is_enabled && (config->needs_tls || config->takes_tls) &&
	    open_admin_tls(NULL, driver, &admin, &why) < 0)
		log_warn("http", "%s; the server would start without the AdminServer", why.text);
	if (config->has_metrics_https && open_metrics_tls(NULL, driver, &metrics, &why) < 0)
		give_up_secure_metrics(driver, &why);
	tls_context_free(admin);
	tls_context_free(metrics);
}

static void look_for_events(struct driver *driver, msec_t now_ms)
{
	uint64_t expired_count = driver->metrics->counters[METRIC_SESSIONS_EXPIRED];
	uint64_t known_count = driver->admin->expired_count;
	struct ensemble_view ensemble;

	if (expired_count < known_count) /* the statistics were reset */
		known_count = 0;
	if (expired_count > known_count)
		events_note_expiries(&driver->measures->events, expired_count - known_count,
				     now_ms);
	driver->admin->expired_count = expired_count;
	replica_get_ensemble(driver->replica, &ensemble);
	events_note_members(&driver->measures->events, &ensemble, now_ms);
	ensemble_view_release(&ensemble);
}

static void on_clock(uv_timer_t *clock)
{
	struct driver *driver = clock->data;

	trend_take(&driver->admin->trend, driver->metrics, loop_now_ms(driver->loop));
	if (!driver_is_over(driver))
		look_for_events(driver, loop_now_ms(driver->loop));
}

void driver_open_admin(struct driver *driver)
{
	const struct config_http *config = &driver->config->http;

	driver->admin = mem_zalloc(sizeof(*driver->admin));
	driver->admin->file_text = read_file_text(driver->config);
	driver->admin->transfer = transfer_new(driver);
	driver->admin->checkup = driver_checkup_new(driver);
	(void)gethostname(driver->admin->hostname,
			  sizeof(driver->admin->hostname) - 1);        /* or none */
	(void)uv_timer_init(&driver->loop->uv, &driver->admin->clock); /* always 0 */
	driver->admin->clock.data = driver;
	if (config->is_enabled)
		open_admin_port(driver);
	driver->measures->http = driver->admin->http;
	if (driver->admin->http) /* it has a callback */
		(void)uv_timer_start(&driver->admin->clock, on_clock, TREND_INTERVAL_MS,
				     TREND_INTERVAL_MS);
	if (config_has_metrics_port(driver->config))
		open_metrics_ports(driver);
	driver->ports->lenders[0] = driver->admin->http;
	driver->ports->lenders[1] = driver->admin->metrics;
}

void driver_update_admin(struct driver *driver)
{
	if (driver->admin && !driver_is_over(driver))
		transfer_update(driver->admin->transfer, driver->admin->http);
	driver->disk->is_awaited = driver->admin && transfer_awaits_tree(driver->admin->transfer);
}

void driver_close_admin(struct driver *driver)
{
	if (!driver->admin)
		return;
	transfer_stop(driver->admin->transfer, driver->admin->http);
	driver->ports->lenders[0] = driver->ports->lenders[1] = NULL;
	http_close(driver->admin->http);
	http_close(driver->admin->metrics);
	http_close(driver->admin->secure_metrics);
	transfer_free(driver->admin->transfer);
	driver_checkup_free(driver->admin->checkup);
	free(driver->admin->file_text);
	driver->admin->clock.data = driver->admin;
	uv_close((uv_handle_t *)&driver->admin->clock, loop_free_data);
	driver->admin = NULL;
	driver->measures->http = NULL;
}
