#include "replica/zkfsd/check.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "replica/config/config_show.h"
#include "replica/data/takeover_fence.h"
#include "replica/driver/driver.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_replace.h"
#include "replica/zkfsd/run_as.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/properties.h"

enum { CHECK_FAILED = 1, CHECK_REFUSED = 2, TEXT_SIZE_MAX = 1 << 20 };

/* ---- comments ---- */

static void write_role(const struct config *config, struct buf *text)
{
	if (!config_is_ensemble(config)) {
		buf_append_text(text, "# serves alone\n");
		return;
	}
	buf_printf(text, "# is server %" PRId64 ", %s, of an ensemble of %zu with %zu voters\n",
		   config->myid, config_self(config)->is_observer ? "an observer" : "a participant",
		   config->server_count, config_voter_count(config));
}

/* See takeover.h. */
static const char *apaches_state(const char *data_dir)
{
	if (disk_exists_in(data_dir, "served-by-zkfs"))
		return "has old data of Apache's server (version-2), and none of zkfsd";
	if (data_dir_may_bootstrap(data_dir))
		return "has data of Apache's server (version-2), which initialize leaves out";
	return "has data of Apache's server (version-2), which a start takes over";
}

static void write_directory(const struct config *config, const char *key, const char *directory,
			    struct buf *text)
{
	char *databases = data_dir_databases(directory);
	bool is_own = access(databases, F_OK) == 0;
	bool is_apaches = disk_exists_in(directory, "version-2");
	const char *state = "has no server's data";

	if (store_replace_is_pending(config->data_dir))
		state = "has an unfinished restore, which a start completes";
	else if (is_own && is_apaches)
		state = "has data of zkfsd, and older data of Apache's server (version-2)";
	else if (is_own)
		state = "has data of zkfsd";
	else if (is_apaches)
		state = apaches_state(config->data_dir);
	else if (access(directory, F_OK) < 0)
		state = "is not there yet";
	buf_printf(text, "# %s %s\n", key, state);
	free(databases);
}

/* ---- values ---- */

/* A line of properties: a backslash, a blank at its beginning and a line's end would be lost
 * without an escape. */
static void write_text(const char *key, const char *value, struct buf *text)
{
	buf_printf(text, "%s=", key);
	for (const char *at = value; *at; at++) {
		if (*at == '\\' || (at == value && *at == ' '))
			buf_append_text(text, "\\");
		if (*at == '\n')
			buf_append_text(text, "\\n");
		else
			buf_append(text, at, 1);
	}
	buf_append_text(text, "\n");
}

static void write_value(void *data, const struct config_key *key, const char *name,
			const char *value)
{
	if (value)
		write_text(name, value, data);
	else
		buf_printf(data, "# %s is set\n", name);
}

/* Without the last line, their version: it is part of a dynamic file's name. */
static void write_members(const struct config *config, struct buf *text)
{
	config_write_members(config, text);
	while (text->size > 0 && text->data[text->size - 1] != '\n')
		buf_truncate(text, text->size - 1);
}

void check_write(const struct config *config, struct buf *text)
{
	write_role(config, text);
	write_directory(config, "dataDir", config->data_dir, text);
	if (strcmp(config->data_log_dir, config->data_dir) != 0)
		write_directory(config, "dataLogDir", config->data_log_dir, text);
	config_show(config, write_value, text);
	/* With a dynamic file, the members stand there. */
	if (config->server_count > 0 && !config->dynamic_config_file)
		write_members(config, text);
}

static int check_start(const struct config *config, struct buf *notes, struct error *ret_error)
{
	struct loop loop;
	int error = loop_init(&loop);

	if (error < 0)
		return error_set(ret_error, error, "no event loop: %s", strerror(-error));
	log_set_level(LOG_LEVEL_WARN);
	error = driver_check(&loop, config, notes, ret_error);
	(void)loop_release(&loop); /* the program ends */
	/* The driver skips Apache's files while a zkfsd runs, as one does before an upgrade. */
	return error ? error : takeover_fence_check(config, ret_error);
}

static void print_warnings(const struct config *config)
{
	for (size_t i = 0; i < config->warning_count; i++)
		fprintf(stderr, "zkfsd: %s\n", config->warnings[i]);
	if (config_opens_unexpected_port(config))
		fprintf(stderr,
			"zkfsd: %s: admin.enableServer: is true by default here, but false in "
			"Apache ZooKeeper 3.10, so zkfsd also opens port %d; set the key to "
			"choose\n",
			config->file, config->http.port);
}

int check_print(const char *config_file, bool is_strict)
{
	struct config config;
	struct error why = {0};
	struct buf text, notes;
	int status = CHECK_REFUSED;
	int error;

	config_init(&config);
	buf_init(&text, TEXT_SIZE_MAX);
	buf_init(&notes, TEXT_SIZE_MAX);
	error = run_as_load(&config, config_file, &(struct run_as){0});
	print_warnings(&config);
	if (error < 0) {
		fprintf(stderr, "zkfsd: %s\n", config.error);
	} else if (is_strict && config.ignored_keys) {
		fprintf(stderr,
			"zkfsd: --strict: these settings are unknown or have no effect; remove "
			"those that you do not need: %s\n",
			config.ignored_keys);
	} else if (check_start(&config, &notes, &why) < 0) {
		fprintf(stderr, "zkfsd: %s\n", why.text);
	} else {
		check_write(&config, &text);
		buf_append(&text, notes.data, notes.size);
		status = fwrite(text.data, 1, text.size, stdout) == text.size && fflush(stdout) == 0
				 ? 0
				 : CHECK_FAILED;
	}
	buf_release(&notes);
	buf_release(&text);
	config_release(&config);
	return status;
}

int check_print_key(const char *config_file, const char *key)
{
	struct properties properties;
	size_t size, key_size = strlen(key);
	char *text;
	int error = disk_read_file(config_file, PROPERTIES_SIZE_MAX, &text, &size), status = 0;

	if (error < 0) {
		fprintf(stderr, "zkfsd: %s: can't be read: %s\n", config_file, strerror(-error));
		return CHECK_REFUSED;
	}
	properties_init(&properties);
	properties.skips_bad_lines = true;
	(void)properties_parse(&properties, text, size); /* a bad line must not prevent a stop */
	if (properties.error && !properties_find(&properties, key))
		fprintf(stderr, "zkfsd: %s:%d: %s\n", config_file, properties.error_line,
			properties.error);
	if (properties.is_binary)
		status = CHECK_REFUSED;
	for (size_t i = 0; i < properties.count; i++) {
		const struct property *entry = &properties.entries[i];

		if (key[key_size - 1] == '.' && strncmp(entry->key, key, key_size) == 0)
			printf("%s=%s\n", entry->key, entry->value);
		else if (strcmp(entry->key, key) == 0)
			puts(entry->value);
	}
	properties_release(&properties);
	free(text);
	return fflush(stdout) == 0 && !ferror(stdout) ? status : CHECK_FAILED;
}
