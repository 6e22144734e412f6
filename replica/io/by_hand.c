#include "replica/io/by_hand.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/io/configuration.h"
#include "replica/io/export.h"
#include "replica/io/takeover.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_backup.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/conn.h"
#include "src/io/loop.h"

enum { STATUS_REFUSED = 2 };

/* What one of the commands does; dir is absolute, or NULL. */
typedef int command_fn(const struct config *config, const char *dir,
		       struct store_refusal *ret_refusal);

static char *absolute_path(const char *dir)
{
	char path[PATH_MAX];

	/* A directory that isn't there yet is made below the current one. */
	if (realpath(dir, path))
		return mem_strdup(path);
	if (*dir == '/' || !getcwd(path, sizeof(path)))
		return mem_strdup(dir);
	return mem_printf("%s/%s", path, dir);
}

static int run(command_fn *command, const char *dir, const char *config_file)
{
	struct store_refusal refusal = {0};
	char *path = dir ? absolute_path(dir) : NULL;
	struct config config;
	int status = 0;

	config_init(&config);
	log_set_level(LOG_LEVEL_WARN);
	if (config_load(&config, config_file, getenv("SERVER_JVMFLAGS")) < 0) {
		fprintf(stderr, "zkfsd: %s\n", config.error);
		status = STATUS_REFUSED;
	} else if (command(&config, path, &refusal) < 0) {
		fprintf(stderr, "zkfsd: %s\n", refusal.text);
		status = STATUS_REFUSED;
	}
	config_release(&config);
	free(path);
	return status;
}

static void say(const char *what, const struct export_summary *summary)
{
	printf("%s: %zu znodes and %zu sessions, up to zxid 0x%" PRIx64 "\n", what,
	       summary->znode_count, summary->session_count, (uint64_t)summary->zxid);
}

static int verify(const struct config *config, const char *dir, struct store_refusal *ret_refusal)
{
	char *databases = data_dir_databases(config->data_dir);
	struct export_summary summary = {0};
	int error = export_verify(config, &summary, ret_refusal);

	if (!error)
		say(databases, &summary);
	free(databases);
	return error;
}

int by_hand_verify(const char *config_file)
{
	return run(verify, NULL, config_file);
}

static int backup(const struct config *config, const char *dir, struct store_refusal *ret_refusal)
{
	struct store_backup_summary summary;
	int error =
		store_backup(config->data_dir, config->data_log_dir, dir, &summary, ret_refusal);

	if (!error)
		printf("%s has a copy of %s up to zxid 0x%" PRIx64 ", with %zu znodes at 0x%" PRIx64
		       "\n",
		       dir, config->data_dir, (uint64_t)summary.last_zxid, summary.znode_count,
		       (uint64_t)summary.tree_zxid);
	return error;
}

int by_hand_backup(const char *dir, const char *config_file)
{
	return run(backup, dir, config_file);
}

/* ---- import ---- */

static void refuse_conn(struct listener *listener, struct conn *conn, void *data)
{
	conn_close(conn); /* none comes: the loop doesn't run */
}

/* An Apache server that runs has the port, and goes on to write what would be read here. */
static int check_port(const struct config *config, struct store_refusal *ret_refusal)
{
	static const struct conn_options options = {0};
	struct listener *listener = NULL;
	bool is_secure = config->client_port < 0;
	int port = is_secure ? config->secure_client_port : config->client_port;
	struct loop loop;
	int error = loop_init(&loop);

	if (error)
		return store_refuse(ret_refusal, error, "the event loop can't be made");
	error = listener_open(
		&loop, is_secure ? config->secure_client_port_address : config->client_port_address,
		(uint16_t)port, 1, &options, refuse_conn, NULL, &listener);
	if (error)
		(void)store_refuse(ret_refusal, error,
				   "port %d: %s: the server of that configuration has to be "
				   "stopped first",
				   port, strerror(-error));
	listener_close(listener);
	(void)loop_release(&loop); /* the listener was all there was */
	return error;
}

static int make_dirs(const struct config *config, struct store_refusal *ret_refusal)
{
	int error = data_dir_make(config->data_dir);

	if (!error)
		error = data_dir_make(config->data_log_dir);
	return error ? store_refuse(ret_refusal, error, "%s can't be made: %s", config->data_dir,
				    strerror(-error))
		     : 0;
}

static int import(const struct config *config, const char *dir, struct store_refusal *ret_refusal)
{
	int error = check_port(config, ret_refusal);

	if (!error)
		error = make_dirs(config, ret_refusal);
	if (!error)
		error = takeover_import(config, dir, ret_refusal);
	return error ? error : verify(config, NULL, ret_refusal);
}

int by_hand_import(const char *dir, const char *config_file)
{
	return run(import, dir, config_file);
}

/* ---- export ---- */

static int export(const struct config *config, const char *dir, struct store_refusal *ret_refusal)
{
	bool is_own = strcmp(dir, config->data_dir) == 0;
	struct export_summary summary = {0};
	int error = export_data(config, dir, is_own ? config->data_log_dir : dir, &summary,
				ret_refusal);
	char *folder;

	if (!error && is_own)
		error = takeover_note_export(config, ret_refusal);
	if (error)
		return error;
	folder = mem_printf("%s/version-2", dir);
	say(folder, &summary);
	free(folder);
	return 0;
}

int by_hand_export(const char *dir, const char *config_file)
{
	return run(export, dir, config_file);
}
