/* The files of a configuration: zoo.cfg, its dynamic file, myid; and whether its directories are
 * there. */
#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/config/configuration_impl.h"
#include "replica/config/dynamic_config.h"
#include "replica/config/plain_port.h"
#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/properties.h"
#include "src/base/text.h"
#include "src/base/workdir.h"

enum { MYID_SIZE_MAX = 4096 };

static int fail_to_read(struct config *config, const char *file, int error)
{
	free(config->error);
	config->error = mem_printf("%s: can't be read: %s", file, strerror(-error));
	return -EINVAL;
}

static int load_text(struct config *config, const char *file, size_t size_max,
		     int (*parse)(struct config *config, const char *file, const char *text,
				  size_t size))
{
	char *path = workdir_path(file), *text;
	size_t size;
	int error = disk_read_file(path, size_max, &text, &size);

	free(path);
	if (error == -EACCES) /* the user of runAs may lack access to an ancestor */
		error = disk_read_file(file, size_max, &text, &size);
	if (error < 0)
		return fail_to_read(config, file, error);
	error = parse(config, file, text, size);
	free(text);
	return error;
}

/* myid is one line with a number. */
static int parse_myid(struct config *config, const char *file, const char *text, size_t size)
{
	struct place place = {.file = file, .line = 1, .key = "myid"};
	struct buf decoded;
	const char *fault;
	char *copy, *line;
	int error = 0;

	buf_init(&decoded, 2 * MYID_SIZE_MAX);
	fault = text_decode(&decoded, text, size).phrase;
	copy = bytes_dup(buf_bytes(&decoded));
	buf_release(&decoded);
	line = copy ? copy + strspn(copy, " \t") : "";
	if (copy)
		line[strcspn(line, " \t\r\n")] = '\0';
	if (fault)
		error = config_fail(config, &place, "%s", fault);
	else if (!config_parse_id(line, &config->myid))
		error = config_fail(config, &place, "'%s' is not a number", line);
	free(copy);
	return error;
}

/* dataDir/myid may be missing. */
static int load_myid(struct config *config)
{
	char *file = mem_printf("%s/myid", config->data_dir);
	char *text;
	size_t size;
	int error = disk_read_file(file, MYID_SIZE_MAX, &text, &size);

	if (error == -ENOENT) {
		error = 0;
	} else if (error < 0) {
		error = fail_to_read(config, file, error);
	} else {
		error = parse_myid(config, file, text, size);
		free(text);
	}
	free(file);
	return error;
}

/* ---- datadir.autocreate=false ---- */

/*
 * As FileTxnSnapLog has it, what must be there is not the directory but a server's data in it: the
 * directory is there, and empty, when a disk is not mounted on it.
 */
static int check_directory(struct config *config, const char *key, const char *directory)
{
	char *databases = data_dir_databases(directory);
	bool is_there = access(databases, F_OK) == 0 || disk_exists_in(directory, "version-2");

	free(databases);
	if (is_there)
		return 0;
	return config_fail(
		config, &(struct place){.file = config->file, .key = key},
		"%s has no server data, and datadir.autocreate=false forbids creating it; is its "
		"disk mounted? Use zkServer-initialize.sh only for a new ensemble; otherwise see "
		"Replace a disk in zkfsd-operations(7)",
		directory);
}

static int check_directories(struct config *config)
{
	int error;

	if (config->data_dir_autocreate || data_dir_may_bootstrap(config->data_dir))
		return 0;
	error = check_directory(config, "dataDir", config->data_dir);
	return error < 0 ? error : check_directory(config, "dataLogDir", config->data_log_dir);
}

/*
 * A comment or quotes on the line name another directory, in which the server would start empty.
 * One that exists is used, because Apache's server may have created it.
 */
static int check_odd_directory(struct config *config, const char *key, const char *directory)
{
	const char *oddity = directory ? text_find_oddity(directory) : NULL;
	char *path;
	bool exists;

	if (!oddity)
		return 0;
	path = workdir_path(directory);
	exists = access(path, F_OK) == 0;
	free(path);
	if (exists)
		return 0;
	return config_fail(config, &(struct place){.file = config->file, .key = key},
			   "there is no directory '%s'; %s", directory, oddity);
}

/* ---- SASL ---- */

/* A path, or a URL of one; Java's "=PATH" says that no other file counts, and none does. */
const char *config_jaas_path(const struct config *config)
{
	const char *file = config->jaas_file;

	if (!file)
		return NULL;
	if (*file == '=')
		file++;
	return strncmp(file, "file:", 5) == 0 ? file + 5 : file;
}

static int load_jaas(struct config *config)
{
	if (!config->jaas_file)
		return config_find_logins(config);
	if (config_refuse_empty(config, "java.security.auth.login.config", config->jaas_file) < 0)
		return -EINVAL;
	return load_text(config, config_jaas_path(config), JAAS_SIZE_MAX, config_parse_jaas);
}

/* ---- clientGroup ---- */

static int find_client_group(struct config *config)
{
	const struct group *group = getgrnam(config->client_group);

	if (!group)
		return config_fail(config,
				   &(struct place){.file = config->file, .key = "clientGroup"},
				   "there is no group '%s'", config->client_group);
	config->client_gid = group->gr_gid;
	return 0;
}

/* ---- members in other files ---- */

static int load_dynamic(struct config *config)
{
	const char *file = config->dynamic_config_file;
	const struct place place = {.file = config->file, .key = "dynamicConfigFile"};
	int error = config_refuse_empty(config, place.key, file);

	if (error == 0)
		error = load_text(config, file, PROPERTIES_SIZE_MAX, config_parse_dynamic);
	if (error < 0 || config->server_count > 0)
		return error;
	if (config->client_port < 0 && config->secure_client_port < 0)
		return config_fail(config, &place,
				   "%s has no server.N line; copy the file from another server",
				   file);
	config_warn(config, &place, "%s has no server.N line, so this server runs standalone",
		    file);
	return 0;
}

/*
 * A server that is yet to be added has stored members without itself. It needs its own line to
 * listen, but must neither count itself as a voter nor show that line to the members.
 */
static void keep_own_line(struct config *config, struct quorum_server *own)
{
	if (config_find_server(config, own->id) || config->server_count == CONFIG_SERVERS_MAX)
		return;
	config->is_joiner = own->is_observer = true;
	quorum_server_copy(&config->servers[config->server_count++], own);
	config_warn_of(config, "server.N",
		       "this server is not among the stored members, so it has no vote until a "
		       "reconfig adds it");
}

static int load_newer_members(struct config *config)
{
	char *file = dynamic_config_find(config, config_version(config));
	const struct quorum_server *self = config_find_server(config, config->myid);
	struct quorum_server own = {0};
	int error;

	if (!file)
		return 0;
	config_warn(config, &(struct place){.file = config->file, .key = "server.N"},
		    "the members are read from %s, which overrides the server lines of this file; "
		    "use reconfig to change them",
		    file);
	if (self)
		quorum_server_copy(&own, self);
	plain_port_read_own_line(config, self);
	config_forget_members(config);
	free(config->dynamic_config_file);
	config->dynamic_config_file = file;
	error = load_text(config, file, PROPERTIES_SIZE_MAX, config_parse_dynamic);
	if (error == 0 && self)
		keep_own_line(config, &own);
	quorum_server_release(&own);
	config->has_members_in_data_dir = true;
	return error;
}

/* A copy that an earlier release has stored has mode 644, whatever zoo.cfg has. */
static void check_backup_mode(struct config *config)
{
	char *backup = mem_printf("%s.bak", config->path);
	struct stat original, copy;

	if (stat(config->path, &original) == 0 && stat(backup, &copy) == 0 &&
	    (copy.st_mode & ~original.st_mode & (S_IRGRP | S_IROTH)))
		config_warn(config, &(struct place){.file = config->file, .key = "permissions"},
			    "%s is readable by more users than this file and may hold its secrets; "
			    "restrict or remove it",
			    backup);
	free(backup);
}

/* ---- all of it ---- */

/* A refused start says one sentence, so that names misspelled keys, too. */
static void add_unknown_keys(struct config *config)
{
	char *error = config->error;

	if (!config->unknown_keys)
		return;
	config->error = mem_printf("%s; unknown key %s", error, config->unknown_keys);
	free(error);
}

/* In the order in which java applies them: a later one wins. */
static int load_options(struct config *config, const char *jvm_flags)
{
	int error = config_parse_java_variable(config, "$JAVA_TOOL_OPTIONS");

	if (error == 0)
		error = config_parse_java_variable(config, "$JDK_JAVA_OPTIONS");
	if (error == 0 && jvm_flags)
		error = config_parse_jvm_flags(config, jvm_flags);
	return error ? error : config_parse_java_variable(config, "$_JAVA_OPTIONS");
}

int config_load_main(struct config *config, const char *file, const char *jvm_flags)
{
	int error = load_options(config, jvm_flags);

	if (error == 0)
		error = load_text(config, file, PROPERTIES_SIZE_MAX, config_parse);
	if (error == 0)
		error = check_odd_directory(config, "dataDir", config->data_dir);
	if (error == 0)
		error = check_odd_directory(config, "dataLogDir", config->data_log_dir);
	config->path = mem_strdup(file);
	config_make_absolute(&config->path);
	config->was_data_dir_relative =
		config->data_dir && *config->data_dir && *config->data_dir != '/';
	config_make_absolute(&config->data_dir);
	if (error == 0 && config->run_as)
		error = config_set_directories(config);
	if (error < 0)
		add_unknown_keys(config);
	return error;
}

int config_load_rest(struct config *config)
{
	int error = config->dynamic_config_file ? load_dynamic(config) : 0;

	if (error == 0 && config->data_dir && config->server_count > 0)
		error = load_myid(config); /* a single server has no number */
	if (error == 0 && config->reconfig_enabled && config->data_dir && config->server_count > 0)
		error = load_newer_members(config);
	if (config->noted_joiner.address_count > 0 && config->noted_joiner.id == config->myid)
		keep_own_line(config, &config->noted_joiner);
	if (error == 0)
		error = config_check(config);
	if (error == 0)
		error = load_jaas(config);
	if (error == 0 && config->client_group)
		error = find_client_group(config);
	if (error == 0)
		error = check_directories(config);
	if (error == 0)
		check_backup_mode(config);
	if (error < 0)
		add_unknown_keys(config);
	return error;
}

int config_load(struct config *config, const char *file, const char *jvm_flags)
{
	int error = config_load_main(config, file, jvm_flags);

	return error ? error : config_load_rest(config);
}
