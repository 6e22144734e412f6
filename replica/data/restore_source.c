#include "replica/data/restore_source.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/apache/apache_source.h"
#include "replica/data/recovery.h"
#include "replica/store/data_dir.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"

bool restore_source_is_one(const char *path)
{
	/* A plain snapshot, one compressed by gzip, and one compressed by Snappy. */
	static const char *const magics[] = {"ZKSN", "\x1f\x8b", "\x82SNA"};
	const char *slash = strrchr(path, '/');
	char begin[4] = "";
	struct stat status;
	FILE *file;

	if (stat(path, &status) < 0 || !S_ISREG(status.st_mode))
		return stat(path, &status) == 0 && S_ISDIR(status.st_mode);
	file = fopen(path, "re");
	if (file) {
		(void)!fread(begin, 1, sizeof(begin), file); /* a short file matches nothing */
		(void)fclose(file);                          /* it was only read */
	}
	for (size_t i = 0; i < sizeof(magics) / sizeof(magics[0]); i++)
		if (memcmp(begin, magics[i], strlen(magics[i])) == 0)
			return true;
	/* A damaged snapshot deserves a better answer than a complaint about missing keys. */
	return strncmp(slash ? slash + 1 : path, "snapshot", strlen("snapshot")) == 0 &&
	       !strstr(slash ? slash : path, ".cfg");
}

static void advise_on_log(const struct store_reader *reader, struct error *ret_error)
{
	error_set(ret_error, -EBADMSG,
		  "%.250s. If the log is elsewhere, copy its files beside state.db. If it is "
		  "lost, an empty file log-is-lost there gives up everything after zxid "
		  "0x%" PRIx64,
		  ret_error->text, (uint64_t)reader->tree.head.zxid);
}

int restore_source_load_store(const struct store_files *files, bool extended_types,
			      struct restore_source *ret_source, struct error *ret_error)
{
	struct store_files wanted = *files;
	struct store_reader reader;
	struct tree *tree;
	int error;

	wanted.skips_log = disk_exists_in(files->data, "log-is-lost");
	if (wanted.skips_log)
		log_warn("store", "%s/log-is-lost is there, so the log is not read", files->data);
	error = store_reader_open(&reader, &wanted, ret_error);
	if (!error && store_reader_is_empty_member(&reader))
		error = error_set(ret_error, -ENOENT,
				  "%s has no data: its server has not received any from its "
				  "ensemble",
				  files->data);
	if (!error)
		error = recovery_read_whole(&reader, extended_types, &tree, ret_error);
	if (!error)
		*ret_source =
			(struct restore_source){.tree = tree, .epoch = reader.state.accepted_epoch};
	else if (reader.has_bad_log)
		advise_on_log(&reader, ret_error);
	store_reader_close(&reader);
	return error;
}

/* The caller frees it. */
static char *log_place_of(const char *path, const struct config *config)
{
	char data_dir[PATH_MAX];
	size_t size;
	char *place;

	if (!config || !realpath(config->data_dir, data_dir))
		return mem_strdup(path);
	size = strlen(data_dir);
	if (strncmp(path, data_dir, size) != 0 || (path[size] != '/' && path[size] != '\0'))
		return mem_strdup(path);
	place = mem_printf("%s%s", config->data_log_dir, path + size);
	if (disk_exists(place))
		return place;
	free(place);
	return mem_strdup(path);
}

static int load_store(const char *path, const struct config *config, bool extended_types,
		      struct restore_source *ret_source, struct error *ret_error)
{
	char *log = log_place_of(path, config);
	int error = restore_source_load_store(&(struct store_files){.data = path, .log = log},
					      extended_types, ret_source, ret_error);

	free(log);
	return error;
}

static int load_apache(const char *path, const struct config *config, bool extended_types,
		       struct restore_source *ret_source, struct error *ret_error)
{
	char *log = log_place_of(path, config);
	struct apache_source source;
	int error = apache_source_load(path, log, extended_types, &source, ret_error);

	if (!error)
		*ret_source = (struct restore_source){.tree = source.tree, .epoch = source.epoch};
	free(log);
	return error;
}

int restore_source_load(const char *path, const struct config *config,
			struct restore_source *ret_source, struct error *ret_error)
{
	bool extended_types = !config || config->extended_types;
	char *databases = data_dir_databases(path);
	int error;

	if (disk_exists_in(databases, "state.db") ||
	    (disk_exists(databases) && !disk_exists_in(path, "version-2")))
		error = load_store(databases, config, extended_types, ret_source, ret_error);
	else if (disk_exists_in(path, "state.db"))
		error = load_store(path, config, extended_types, ret_source, ret_error);
	else if (disk_exists_in(path, "incomplete-backup"))
		error = error_set(ret_error, -ENOENT, "%s holds a backup that did not finish",
				  path);
	else
		error = load_apache(path, config, extended_types, ret_source, ret_error);
	free(databases);
	return error;
}

/* Every start of a server writes the znode of the configuration, so that one tells nothing. */
msec_t restore_source_time_ms(const struct restore_source *source)
{
	const struct tree *tree = source->tree;
	const struct znode *config = tree_find(tree, bytes_of_text(TREE_CONFIG_PATH));
	msec_t newest_ms = 0;

	for (const struct znode *at = tree_walk_next(tree, NULL); at;
	     at = tree_walk_next(tree, at)) {
		msec_t time_ms = znode_stored_stat(at).mtime;

		if (at != config && time_ms > newest_ms)
			newest_ms = time_ms;
	}
	return newest_ms;
}
