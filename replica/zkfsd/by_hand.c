#include "replica/zkfsd/by_hand.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "replica/config/configuration.h"
#include "replica/data/backup_at.h"
#include "replica/data/export.h"
#include "replica/data/membership.h"
#include "replica/data/restore.h"
#include "replica/data/restore_source.h"
#include "replica/data/salvage.h"
#include "replica/data/takeover.h"
#include "replica/data/verify.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_backup.h"
#include "replica/store/store_replace.h"
#include "replica/system/process.h"
#include "replica/zkfsd/run_as.h"
#include "replica/zkfsd/status.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/workdir.h"
#include "src/io/conn.h"
#include "src/io/loop.h"

enum { STATUS_REFUSED = 2 };

struct arguments {
	const char *dir; /* absolute, or NULL */
	int64_t epoch_min;
	const struct zk_when *when;
	bool creates_data;
};

/* What one of the commands does. */
typedef int command_fn(const struct config *config, const struct arguments *arguments,
		       struct error *ret_error);

static char *absolute_path(const char *dir)
{
	char path[PATH_MAX];

	/* A directory that isn't there yet is made below the current one. */
	return realpath(dir, path) ? mem_strdup(path) : workdir_path(dir);
}

static int run(command_fn *command, struct arguments arguments, const char *config_file)
{
	struct error why = {0};
	char *path = arguments.dir ? absolute_path(arguments.dir) : NULL;
	const struct run_as how = {
		.is_command = true, .creates_data = arguments.creates_data, .operand = path};
	struct config config;
	int status = 0;

	arguments.dir = path;
	config_init(&config);
	log_set_level(LOG_LEVEL_WARN);
	if (run_as_load(&config, config_file, &how) < 0) {
		fprintf(stderr, "zkfsd: %s\n", config.error);
		status = STATUS_REFUSED;
	} else if (command(&config, &arguments, &why) < 0) {
		fprintf(stderr, "zkfsd: %s\n", why.text);
		if (store_replace_is_pending(config.data_dir))
			fprintf(stderr,
				"zkfsd: a restore into %s is unfinished; the next start of "
				"the server completes it\n",
				config.data_dir);
		status = STATUS_REFUSED;
	}
	config_release(&config);
	free(path);
	return status;
}

static void say(const char *what, const struct data_summary *summary)
{
	printf("%s: %zu znodes and %zu sessions, up to zxid 0x%" PRIx64 "\n", what,
	       summary->znode_count, summary->session_count, (uint64_t)summary->zxid);
}

static int verify(const struct config *config, const struct arguments *arguments,
		  struct error *ret_error)
{
	char *databases = data_dir_databases(config->data_dir);
	char *log = data_dir_databases(config->data_log_dir);
	struct data_summary summary = {0};
	int error = export_verify(config, &summary, ret_error);

	if (!error) {
		say(databases, &summary);
		error = verify_rest_of_store(databases, log, ret_error);
	}
	free(log);
	free(databases);
	return store_advise(error, ret_error);
}

static void say_time(msec_t time_ms)
{
	time_t seconds = (time_t)(time_ms / 1000);
	char text[64];
	struct tm parts;

	if (time_ms > 0 && gmtime_r(&seconds, &parts) &&
	    strftime(text, sizeof(text), "%Y-%m-%d %H:%M:%S UTC", &parts) > 0)
		printf("The newest znode was written at %s.\n", text);
	else
		printf("No znode has a time.\n");
}

static void say_missing(zxid_t zxid, zxid_t last_zxid)
{
	if (zxid < last_zxid)
		printf("The writes after zxid 0x%" PRIx64 " are missing, at least up to 0x%" PRIx64
		       ". They may have changed ACLs.\n",
		       (uint64_t)zxid, (uint64_t)last_zxid);
}

static int verify_source(const char *name)
{
	struct error why = {0};
	struct restore_source source;
	char *path = absolute_path(name);
	int error;

	log_set_level(LOG_LEVEL_WARN);
	error = restore_source_summarize(path, &source, &why);
	if (!error) {
		say(path, &source.summary);
		say_time(source.summary.newest_ms);
		say_missing(source.summary.zxid, source.last_zxid);
		if (source.flaw.text[0])
			error = error_set(&why, -EBADMSG,
					  "%s; zkfsd --restore still takes the data above",
					  source.flaw.text);
		else
			error = verify_rest_of_store(path, NULL, &why);
	}
	if (store_advise(error, &why))
		fprintf(stderr, "zkfsd: %s\n", why.text);
	free(path);
	return error ? STATUS_REFUSED : 0;
}

int by_hand_verify(const char *name)
{
	process_yield_memory();
	return restore_source_is_one(name) ? verify_source(name)
					   : run(verify, (struct arguments){0}, name);
}

/*
 * A young server has its znodes only in the log, so the count of its tree database would suggest
 * an empty backup. A larger tree is not read again for that.
 */
static void count_logged_znodes(const char *dir, struct store_backup_summary *summary)
{
	enum { SMALL_TREE_COUNT = 100 };
	struct restore_source source;
	struct error why;

	if (summary->znode_count > SMALL_TREE_COUNT ||
	    restore_source_summarize(dir, &source, &why) < 0)
		return;
	summary->znode_count = source.summary.znode_count;
	summary->tree_zxid = source.summary.zxid;
}

static int backup(const struct config *config, const struct arguments *arguments,
		  struct error *ret_error)
{
	const char *dir = arguments->dir;
	struct store_backup_summary summary;
	int error = store_backup(config->data_dir, config->data_log_dir, dir, &summary, ret_error);

	if (error)
		return error;
	count_logged_znodes(dir, &summary);
	printf("%s has a copy of %s up to zxid 0x%" PRIx64 ", with %zu znodes at 0x%" PRIx64 "\n",
	       dir, config->data_dir, (uint64_t)summary.last_zxid, summary.znode_count,
	       (uint64_t)summary.tree_zxid);
	return 0;
}

static void say_erased(struct bytes path, void *data)
{
	fprintf(stderr,
		"zkfsd: the value of %.*s was erased from history, and is empty in the copy\n",
		(int)path.size, (const char *)path.data);
}

static int backup_past(const struct config *config, const struct arguments *arguments,
		       struct error *ret_error)
{
	const struct backup_at_request request = {.dir = arguments->dir,
						  .when = *arguments->when,
						  .has_leader = status_has_leader,
						  .on_erased = say_erased};
	struct backup_at_summary summary = {0};
	int error = backup_at(config, &request, &summary, ret_error);

	if (error)
		return error;
	fputs("zkfsd: warning: the copy has the sequence counters of that moment, so after a "
	      "restore "
	      "sequential znodes get the later numbers again; zkcli revert avoids that\n",
	      stderr);
	printf("%s has a copy of %s as it was at zxid 0x%" PRIx64 ", with %zu znodes\n",
	       arguments->dir, config->data_dir, (uint64_t)summary.zxid, summary.znode_count);
	return 0;
}

int by_hand_backup(const char *dir, const struct zk_when *when, const char *config_file)
{
	process_yield_memory();
	return run(when ? backup_past : backup, (struct arguments){.dir = dir, .when = when},
		   config_file);
}

static int salvage(const struct config *config, const struct arguments *arguments,
		   struct error *ret_error)
{
	int error = salvage_run(config, arguments->dir, stdout, ret_error);

	if (error)
		return error;
	(void)fflush(stdout); /* This only keeps the lines in order. */
	fprintf(stderr, "zkfsd: to continue from this backup, run \"zkfsd --restore %s %s\"%s\n",
		arguments->dir, config->path ? config->path : "zoo.cfg",
		config_is_ensemble(config)
			? " on all stopped servers, unless another member has a higher zxid"
			: "");
	return 0;
}

static int salvage_source(const char *dir, const char *source)
{
	static const char text[] = "clientPort=0\nextendedTypesEnabled=true\n";
	char *path = absolute_path(dir);
	struct error why = {0};
	struct config config;
	int error;

	log_set_level(LOG_LEVEL_WARN);
	config_init(&config);
	config.data_dir = absolute_path(source);
	if (config_parse(&config, "--salvage", text, strlen(text)) < 0 || config_check(&config) < 0)
		error = error_set(&why, -EINVAL, "%s", config.error);
	else
		error = salvage(&config, &(struct arguments){.dir = path}, &why);
	if (error)
		fprintf(stderr, "zkfsd: %s\n", why.text);
	config_release(&config);
	free(path);
	return error ? STATUS_REFUSED : 0;
}

int by_hand_salvage(const char *dir, const char *name)
{
	return restore_source_is_one(name) ? salvage_source(dir, name)
					   : run(salvage, (struct arguments){.dir = dir}, name);
}

/* ---- import ---- */

static void refuse_conn(struct listener *listener, struct conn *conn, void *data)
{
	conn_close(conn); /* none comes: the loop doesn't run */
}

/* An Apache server that runs has the port, and goes on to write what would be read here. */
static int check_port(const struct config *config, struct error *ret_error)
{
	static const struct conn_options options = {0};
	struct listener *listener = NULL;
	bool is_secure = config->client_port < 0;
	int port = is_secure ? config->secure_client_port : config->client_port;
	struct loop loop;
	int error = loop_init(&loop);

	if (error)
		return error_set(ret_error, error, "the event loop can't be created");
	error = listener_open(
		&loop, is_secure ? config->secure_client_port_address : config->client_port_address,
		(uint16_t)port, 1, &options, refuse_conn, NULL, &listener);
	if (error)
		(void)error_set(ret_error, error,
				"port %d: %s: stop the server of that configuration first", port,
				strerror(-error));
	listener_close(listener);
	(void)loop_release(&loop); /* the listener was all there was */
	return error;
}

static int make_dirs(const struct config *config, struct error *ret_error)
{
	int error = data_dir_make(config->data_dir);

	if (!error)
		error = data_dir_make(config->data_log_dir);
	return error ? error_set(ret_error, error, "%s can't be created: %s", config->data_dir,
				 strerror(-error))
		     : 0;
}

static int import(const struct config *config, const struct arguments *arguments,
		  struct error *ret_error)
{
	int error = check_port(config, ret_error);

	if (!error)
		error = make_dirs(config, ret_error);
	if (!error)
		error = takeover_import(config, arguments->dir, ret_error);
	return error ? error : verify(config, NULL, ret_error);
}

int by_hand_import(const char *dir, const char *config_file)
{
	return run(import, (struct arguments){.dir = dir, .creates_data = true}, config_file);
}

/* ---- restore and recover ---- */

static void say_aside(const struct restore_report *report)
{
	if (report->data_aside)
		printf("The data that this server had is now in %s.\n", report->data_aside);
	if (report->log_aside)
		printf("The log that this server had is now in %s.\n", report->log_aside);
}

static void say_restored(const struct config *config, const char *source,
			 const struct restore_report *report)
{
	say(source ? source : config->data_dir,
	    &(struct data_summary){.zxid = report->zxid,
				   .znode_count = report->znode_count,
				   .session_count = report->session_count});
	say_time(report->time_ms);
	if (report->flaw.text[0])
		printf("The files are damaged, or were copied while the server ran: %s.\n",
		       report->flaw.text);
	say_missing(report->zxid, report->last_zxid);
	say_aside(report);
	if (config_is_ensemble(config) && config_self(config)->is_observer) {
		printf("This server is an observer, so it is now empty and gets the data from the "
		       "voters.\nRestore at least one voter too.\n");
		return;
	}
	printf("%s Later writes %s missing, even if they were acknowledged.\n",
	       source ? "This data is restored." : "This data is now the ensemble's.",
	       source ? "are" : "may be");
	printf("All sessions are expired, and %zu ephemeral znodes are removed.\n",
	       report->removed_count);
	printf("The history continues from epoch %" PRId64 ".\n", report->epoch);
	fputs(report->grants, stdout);
	if (config_is_ensemble(config))
		printf("Start all voters, in any order. Every other server, observers included, "
		       "must be empty%s.\n",
		       source ? " or restored from the same source" : "");
	if (config_is_ensemble(config) && source && report->is_closed)
		printf("Restored voters must also keep the same revocations, so leave a server "
		       "empty that had lost its data. If voters refuse each other, keep one that "
		       "has "
		       "listed the most, and empty the others.\n");
	if (config->has_members_in_data_dir)
		printf("The members are in %s. Each empty server needs the same lines, in zoo.cfg "
		       "or "
		       "in zoo.cfg.members: servers with outdated lines can form an empty "
		       "ensemble.\n",
		       config->dynamic_config_file);
}

static int restore(const struct config *config, const struct arguments *arguments,
		   struct error *ret_error)
{
	const struct restore_request request = {.source = arguments->dir,
						.epoch_min = arguments->epoch_min};
	struct restore_report report = {0};
	int error = check_port(config, ret_error);

	if (!error)
		error = make_dirs(config, ret_error);
	if (!error)
		error = restore_run(config, &request, &report, ret_error);
	if (!error)
		say_restored(config, request.source, &report);
	else
		say_aside(&report);
	restore_report_release(&report);
	return request.source ? error : store_advise(error, ret_error);
}

int by_hand_restore(const char *source, int64_t epoch_min, const char *config_file)
{
	return run(restore,
		   (struct arguments){.dir = source, .epoch_min = epoch_min, .creates_data = true},
		   config_file);
}

/* ---- export ---- */

static int export(const struct config *config, const struct arguments *arguments,
		  struct error *ret_error)
{
	const char *dir = arguments->dir;
	struct data_summary summary = {0};
	int error = export_is_in_place(config, dir) ? check_port(config, ret_error) : 0;
	bool was_closed = false;
	char *folder;

	if (error)
		return error;
	error = export_data(config, dir, &summary, &was_closed, ret_error);
	if (error)
		return store_advise(error, ret_error);
	folder = mem_printf("%s/version-2", dir);
	say(folder, &summary);
	free(folder);
	if (was_closed)
		fputs("zkfsd: warning: the export carries no grants, so a server that starts with "
		      "it "
		      "is open to everybody, as far as ACLs allow\n",
		      stderr);
	return 0;
}

int by_hand_export(const char *dir, const char *config_file)
{
	return run(export, (struct arguments){.dir = dir}, config_file);
}

/* ---- mark-current ---- */

static int mark_current(const struct config *config, const struct arguments *arguments,
			struct error *ret_error)
{
	bool was_moved;
	int error = membership_mark_current(config, &was_moved, ret_error);

	if (!error)
		printf("%s: %s\n", config->data_dir,
		       was_moved ? "marked as current; this server votes at its next start"
				 : "already current");
	return store_advise(error, ret_error);
}

int by_hand_mark_current(const char *config_file)
{
	return run(mark_current, (struct arguments){0}, config_file);
}
