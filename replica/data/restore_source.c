#include "replica/data/restore_source.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "replica/apache/apache_source.h"
#include "replica/data/live_copy.h"
#include "replica/data/recovery.h"
#include "replica/data/salvage.h"
#include "replica/store/data_dir.h"
#include "replica/store/store_position.h"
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

/* How a store of zkfsd is read. */
struct reading {
	struct store_files files;
	const struct config *own; /* whose files they are; NULL for the source of a restore */
	bool extended_types;
	bool needs_tree; /* Otherwise, the summary is enough. */
};

/* A copy of last-logged shows that the log's directory was copied, even without a segment. */
static bool may_log_be_elsewhere(const struct store_reader *reader)
{
	return reader->has_bad_log && !store_dir_has_log(&reader->dir, reader->state.generation) &&
	       store_position_of_copy(&reader->dir, &reader->state) == 0;
}

static void advise_on_log(const struct store_reader *reader, struct error *ret_error)
{
	error_set(ret_error, -EBADMSG,
		  "%.250s. If the log is elsewhere, copy its files beside state.db. If it is "
		  "lost, an empty file log-is-lost there gives up everything after zxid "
		  "0x%" PRIx64,
		  ret_error->text, (uint64_t)reader->tree.head.zxid);
}

static void advise_salvage(const struct reading *reading, const struct store_dir *dir,
			   struct error *ret_error)
{
	salvage_advise(reading->own ? salvage_operand(reading->own) : dir->data, ret_error);
	if (!reading->own && strcmp(dir->log, dir->data) != 0)
		error_set(ret_error, -EBADMSG, "%s; first copy the files in %s beside state.db",
			  ret_error->text, dir->log);
}

static int load_consistent(struct store_reader *reader, const struct reading *reading,
			   struct restore_source *ret_source, struct error *ret_error)
{
	const struct data_summary_options options = {.extended_types = reading->extended_types};
	struct restore_source source = {0};
	int error = store_reader_open(reader, &reading->files, ret_error);

	if (!error && store_reader_is_empty_member(reader))
		error = error_set(ret_error, -ENOENT,
				  "%s has no data: its server has not received any from its "
				  "ensemble",
				  reading->files.data);
	if (!error && reading->needs_tree)
		error = recovery_read_whole(reader, reading->extended_types, &source.tree,
					    ret_error);
	else if (!error)
		error = data_summary_of_reader(reader, &options, &source.summary, ret_error);
	if (error)
		return error;
	source.epoch = reader->state.accepted_epoch;
	source.last_zxid = store_position_of_copy(&reader->dir, &reader->state);
	*ret_source = source;
	return 0;
}

static bool load_live_copy(const struct reading *reading, const struct error *flaw,
			   struct restore_source *ret_source)
{
	struct live_copy copy;

	if (!live_copy_load(&reading->files, reading->extended_types, &copy))
		return false;
	if (!copy.lacks_only_end && reading->own) {
		tree_free(copy.tree);
		return false;
	}
	*ret_source = (struct restore_source){
		.tree = copy.tree, .epoch = copy.epoch, .last_zxid = copy.last_zxid, .flaw = *flaw};
	return true;
}

static int load_files(struct reading *reading, struct restore_source *ret_source,
		      struct error *ret_error)
{
	struct store_files *files = &reading->files;
	struct store_reader reader;
	int error;

	files->accepts_copy = true;
	files->skips_log = disk_exists_in(files->data, "log-is-lost");
	if (files->skips_log)
		log_warn("store", "%s/log-is-lost is there, so the log is not read", files->data);
	error = load_consistent(&reader, reading, ret_source, ret_error);
	if (error == -EBADMSG && !files->skips_log &&
	    load_live_copy(reading, ret_error, ret_source))
		error = 0;
	else if (error && may_log_be_elsewhere(&reader))
		advise_on_log(&reader, ret_error);
	else if (error == -EBADMSG)
		advise_salvage(reading, &reader.dir, ret_error);
	store_reader_close(&reader);
	return error;
}

int restore_source_load_own(const struct config *config, const struct store_files *files,
			    struct restore_source *ret_source, struct error *ret_error)
{
	struct reading reading = {
		.files = *files,
		.own = config,
		.extended_types = config->extended_types,
		.needs_tree = true,
	};

	return load_files(&reading, ret_source, ret_error);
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

static int load_store(const char *path, const struct config *config, struct reading reading,
		      struct restore_source *ret_source, struct error *ret_error)
{
	char *log = log_place_of(path, config);
	int error;

	reading.files = (struct store_files){.data = path, .log = log};
	error = load_files(&reading, ret_source, ret_error);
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
		*ret_source = (struct restore_source){.tree = source.tree,
						      .epoch = source.epoch,
						      .is_doubtful = source.has_partial_end ||
								     source.contradicts_digest};
	free(log);
	return error;
}

static int read_source(const char *path, const struct config *config, bool needs_tree,
		       struct restore_source *ret_source, struct error *ret_error)
{
	bool extended_types = !config || config->extended_types;
	const struct reading reading = {.extended_types = extended_types, .needs_tree = needs_tree};
	char *databases = data_dir_databases(path);
	int error;

	if (disk_exists_in(databases, "state.db") ||
	    (disk_exists(databases) && !disk_exists_in(path, "version-2")))
		error = load_store(databases, config, reading, ret_source, ret_error);
	else if (disk_exists_in(path, "state.db"))
		error = load_store(path, config, reading, ret_source, ret_error);
	else if (disk_exists_in(path, "incomplete-backup"))
		error = error_set(ret_error, -ENOENT, "%s holds a backup that did not finish",
				  path);
	else
		error = load_apache(path, config, extended_types, ret_source, ret_error);
	free(databases);
	return error;
}

int restore_source_load(const char *path, const struct config *config,
			struct restore_source *ret_source, struct error *ret_error)
{
	return read_source(path, config, true, ret_source, ret_error);
}

int restore_source_summarize(const char *path, struct restore_source *ret_source,
			     struct error *ret_error)
{
	int error = read_source(path, NULL, false, ret_source, ret_error);

	if (error || !ret_source->tree)
		return error;
	ret_source->summary = data_summary_of_tree(ret_source->tree);
	tree_free(ret_source->tree);
	ret_source->tree = NULL;
	return 0;
}
