#include "replica/data/export.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/data/recovery.h"
#include "replica/data/takeover.h"
#include "replica/data/takeover_fence.h"
#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "replica/store/store.h"
#include "replica/store/store_quarantine.h"
#include "replica/tree/apache_writer.h"
#include "replica/tree/granted.h"
#include "replica/tree/txn.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"

struct export
{
	const struct config *config;
	struct store *store;
	struct recovery_data data;
};

/* ---- our data ---- */

/* A store that isn't there would be made. */
static int check_store_exists(const struct config *config, struct error *ret_error)
{
	char *databases = data_dir_databases(config->data_dir);
	char *state = mem_printf("%s/state.db", databases);
	int error = access(state, F_OK) < 0 ? -errno : 0;

	if (error)
		(void)error_set(ret_error, error, "there is no data in %s: %s", databases,
				strerror(-error));
	free(state);
	free(databases);
	return error;
}

static int open_store(struct export *export, const struct config *config, struct error *ret_error)
{
	const struct store_options options = {
		.data_dir = config->data_dir,
		.log_dir = config->data_log_dir,
		.myid = config_is_ensemble(config) ? config->myid : STORE_MYID_NONE,
		.keeps_format = true,
	};
	int error = check_store_exists(config, ret_error);

	*export = (struct export){.config = config};
	if (!error)
		/* Nothing is written but what a start tidies up, so there is nothing to tell. */
		error = store_open(&options, &(struct store_events){0}, export, &export->store,
				   ret_error);
	return error;
}

static int check_is_whole(const struct export *export, struct error *ret_error)
{
	if (standing_traits(store_state(export->store)->standing).lacks_log)
		return error_set(ret_error, -ENODATA,
				 "%s lacks the log of this server: mount or correct dataLogDir, or "
				 "start the server in its ensemble first",
				 export->config->data_log_dir);
	if (standing_traits(store_state(export->store)->standing).is_given_up)
		return store_quarantine_refuse(export->config->data_dir, ret_error);
	return 0;
}

static int open_export(struct export *export, const struct config *config, struct error *ret_error)
{
	int error = open_store(export, config, ret_error);

	if (!error)
		error = recovery_read(export->store, config, &export->data, ret_error);
	return error ? error : check_is_whole(export, ret_error);
}

static void close_export(struct export *export)
{
	recovery_data_release(&export->data);
	store_close(export->store);
}

/* The counts are those at the last logged zxid, so the tail is applied to the tree. */
static int summarize(struct export *export, struct data_summary *ret_summary,
		     struct error *ret_error)
{
	int error = recovery_apply_tail(&export->data, ret_error);

	if (!error)
		*ret_summary = data_summary_of_tree(export->data.tree);
	return error;
}

/* ---- grants ---- */

/* It has no effect, and keeps the log without a gap. */
static void write_void_txn(struct buf *buf, zxid_t zxid)
{
	const struct txn txn = {.header = {.zxid = zxid, .type = ZK_OP_ERROR},
				.record = {.type = ZK_OP_ERROR}};

	txn_encode(buf, &txn);
}

static bool writes_table(const struct txn *txn, bool is_closed)
{
	if (txn->record.type == ZK_OP_SET_DATA)
		return is_closed && bytes_equal_text(txn->record.set_data.path, ZK_GRANTS_PATH);
	return (txn->record.type == ZK_OP_CREATE || txn->record.type == ZK_OP_CREATE2) &&
	       !bytes_is_null(zk_grants_find_mark(&txn->record.create.acls));
}

/*
 * Remove the table from the tree and from the tail, and return whether there was one. The digest
 * stays, because it covers nothing below /zookeeper.
 */
static bool remove_grants(struct recovery_data *data)
{
	bool is_closed = granted_find_table(data->tree);

	if (is_closed)
		(void)tree_delete(data->tree, bytes_of_text(ZK_GRANTS_PATH), 0); /* It is there. */
	for (struct recovery_txn *at = data->tail; at < data->tail + data->tail_count; at++) {
		struct txn txn;
		struct buf bytes;

		if (txn_decode(blob_bytes(at->txn), &txn) < 0 || !writes_table(&txn, is_closed))
			continue;
		is_closed = true;
		buf_init(&bytes, SIZE_MAX);
		write_void_txn(&bytes, at->zxid);
		blob_unref(at->txn);
		at->txn = blob_new(buf_bytes(&bytes));
		buf_release(&bytes);
	}
	return is_closed;
}

/* ---- files ---- */

static int refuse_file(const char *path, int error, struct error *ret_error)
{
	return error_set(ret_error, error, "%s can't be written: %s", path, strerror(-error));
}

/* fill puts the next piece into buf; false behind the last. */
typedef bool fill_fn(struct buf *buf, void *data);

static int write_file(const char *path, fill_fn *fill, void *data, struct error *ret_error)
{
	int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	struct buf buf;
	int error;

	if (fd < 0)
		return refuse_file(path, -errno, ret_error);
	error = privacy_inherit(path,
				path); /* as private as its folder, also when it is copied out */
	buf_init(&buf, SIZE_MAX);
	while (!error && fill(&buf, data)) {
		error = disk_write(fd, buf.data, buf.size);
		buf_reset(&buf);
	}
	if (!error && fsync(fd) < 0)
		error = -errno;
	if (close(fd) < 0 && !error)
		error = -errno;
	if (!error)
		error = disk_sync_parent(path);
	buf_release(&buf);
	return error ? refuse_file(path, error, ret_error) : 0;
}

static bool fill_snapshot(struct buf *buf, void *data)
{
	return apache_writer_next(data, buf);
}

static int write_snapshot(const struct export *export, const char *dir, struct error *ret_error)
{
	char *path =
		mem_printf("%s/snapshot.%" PRIx64, dir, (uint64_t)tree_zxid(export->data.tree));
	struct apache_writer writer;
	int error;

	apache_writer_init(&writer, export->data.tree);
	error = write_file(path, fill_snapshot, &writer, ret_error);
	apache_writer_release(&writer);
	free(path);
	return error;
}

struct log_writer {
	const struct recovery_data *data;
	bool has_header;
	size_t at; /* the next transaction */
};

/*
 * Apache's server truncates its log after the first record at or above the leader's zxid
 * (FileTxnLog.truncate). Without a record for the snapshot's zxid it would keep the first
 * transaction of the tail. This record is never applied, because the snapshot covers it.
 */
static void write_anchor(struct buf *buf, zxid_t zxid)
{
	struct buf bytes;

	buf_init(&bytes, SIZE_MAX);
	write_void_txn(&bytes, zxid);
	apache_write_log_entry(buf, buf_bytes(&bytes));
	buf_release(&bytes);
}

static bool fill_log(struct buf *buf, void *data)
{
	struct log_writer *writer = data;

	if (!writer->has_header) {
		writer->has_header = true;
		apache_write_log_header(buf);
		if (tree_zxid(writer->data->tree) > 0)
			write_anchor(buf, tree_zxid(writer->data->tree));
		return true;
	}
	if (writer->at == writer->data->tail_count)
		return false;
	apache_write_log_entry(buf, blob_bytes(writer->data->tail[writer->at++].txn));
	return true;
}

/* There is a log without a tail too, because an import refuses a folder that has none. */
static int write_log(const struct export *export, const char *dir, struct error *ret_error)
{
	struct log_writer writer = {.data = &export->data};
	zxid_t zxid = tree_zxid(export->data.tree);
	char *path;
	int error;

	if (zxid == 0 && export->data.tail_count > 0)
		zxid = export->data.tail[0].zxid;
	path = mem_printf("%s/log.%" PRIx64, dir, (uint64_t)zxid);
	error = write_file(path, fill_log, &writer, ret_error);
	free(path);
	return error;
}

static int write_epoch(const char *dir, const char *name, int64_t epoch, struct error *ret_error)
{
	char *path = mem_printf("%s/%s", dir, name);
	char *text = mem_printf("%" PRId64, epoch);
	int error = data_dir_write_file(path, text);

	if (error)
		(void)refuse_file(path, error, ret_error);
	free(text);
	free(path);
	return error;
}

/* A standalone that was never part of an ensemble has none. */
static int write_epochs(const struct export *export, const char *dir, struct error *ret_error)
{
	const struct store_state *state = store_state(export->store);
	int error;

	if (state->accepted_epoch == 0 && !config_is_ensemble(export->config))
		return 0;
	error = write_epoch(dir, "acceptedEpoch", state->accepted_epoch, ret_error);
	return error ? error : write_epoch(dir, "currentEpoch", state->current_epoch, ret_error);
}

/* ---- folders ---- */

/* What an export that was interrupted left. */
static int empty_folder(const char *path, struct error *ret_error)
{
	DIR *dir = opendir(path);
	struct dirent *entry;
	int error = 0;

	if (!dir)
		return refuse_file(path, -errno, ret_error);
	while (!error && (entry = readdir(dir)))
		if (entry->d_name[0] != '.' && unlinkat(dirfd(dir), entry->d_name, 0) < 0)
			error = refuse_file(path, -errno, ret_error);
	(void)closedir(dir); /* it was only read */
	return error;
}

/* An empty folder makes room for the one that comes. */
static int check_folder(const char *parent, struct error *ret_error)
{
	char *path = mem_printf("%s/version-2", parent);
	int error = rmdir(path) < 0 && errno != ENOENT ? -errno : 0;

	if (error == -EEXIST || error == -ENOTEMPTY)
		(void)error_set(ret_error, error, "%s already holds data", path);
	else if (error)
		(void)refuse_file(path, error, ret_error);
	free(path);
	return error;
}

static int make_private(const struct export *export, const char *folder, struct error *ret_error)
{
	int error = privacy_take_from_store(folder, export->config->data_dir);

	if (!error)
		error = privacy_take_from_store(folder, export->config->data_log_dir);
	return error ? refuse_file(folder, error, ret_error) : 0;
}

static int write_files(const struct export *export, const char *folder, const char *log_folder,
		       struct error *ret_error)
{
	int error = make_private(export, folder, ret_error);

	if (!error)
		error = make_private(export, log_folder, ret_error);
	if (!error)
		error = write_log(export, log_folder, ret_error);
	if (!error)
		error = write_epochs(export, folder, ret_error);
	return error ? error : write_snapshot(export, folder, ret_error);
}

/* The folder is made under another name, and gets its own when it is whole. */
static int write_new_folder(const struct export *export, const char *parent,
			    struct error *ret_error)
{
	char *path = mem_printf("%s/version-2", parent);
	char *made = mem_printf("%s.new", path);
	int error = check_folder(parent, ret_error);

	if (!error)
		error = data_dir_make(made);
	if (!error)
		error = empty_folder(made, ret_error);
	if (!error)
		error = write_files(export, made, made, ret_error);
	if (!error)
		error = data_dir_rename(made, path);
	if (error && !ret_error->text[0])
		(void)refuse_file(path, error, ret_error);
	free(made);
	free(path);
	return error;
}

static bool is_apaches_file(DIR *dir, const char *name)
{
	struct stat status;

	return strcmp(name, TAKEOVER_FENCE_NAME) != 0 &&
	       fstatat(dirfd(dir), name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
	       !S_ISDIR(status.st_mode);
}

/* The files stay below the folder, which may be a mount point. */
static int move_files_aside(const char *folder, struct error *ret_error)
{
	DIR *dir = opendir(folder);
	struct dirent *entry;
	char *aside;
	int error;

	if (!dir)
		return refuse_file(folder, -errno, ret_error);
	aside = mem_printf("%s/before-export-XXXXXX", folder);
	error = mkdtemp(aside) ? 0 : -errno;
	while (!error && (entry = readdir(dir))) {
		char *from = mem_printf("%s/%s", folder, entry->d_name);
		char *to = mem_printf("%s/%s", aside, entry->d_name);

		if (is_apaches_file(dir, entry->d_name))
			error = data_dir_rename(from, to);
		free(to);
		free(from);
	}
	(void)rmdir(aside);  /* only if there were no files */
	(void)closedir(dir); /* it was only read */
	free(aside);
	return error ? refuse_file(folder, error, ret_error) : 0;
}

static int write_own_folders(const struct export *export, struct error *ret_error)
{
	const struct config *config = export->config;
	char *folder = mem_printf("%s/version-2", config->data_dir);
	char *log_folder = mem_printf("%s/version-2", config->data_log_dir);
	int error = takeover_begin_export(config, ret_error);

	if (!error)
		error = move_files_aside(folder, ret_error);
	if (!error)
		error = move_files_aside(log_folder, ret_error);
	if (!error)
		error = write_files(export, folder, log_folder, ret_error);
	if (!error)
		error = takeover_end_export(config, ret_error);
	free(log_folder);
	free(folder);
	return error;
}

/* An Apache server votes with whatever it has. */
static int check_standing(const struct export *export, struct error *ret_error)
{
	struct standing_traits traits = standing_traits(store_state(export->store)->standing);

	if (traits.is_blank)
		return error_set(ret_error, -ENOENT, "there is no data in %s/zkfs-%d",
				 export->config->data_dir, STORE_FORMAT);
	if (traits.may_lack_writes || traits.may_be_old)
		return error_set(ret_error, -EBADMSG,
				 "%s/zkfs-%d may lack acknowledged writes: start this server in "
				 "its ensemble first",
				 export->config->data_dir, STORE_FORMAT);
	return 0;
}

bool export_is_in_place(const struct config *config, const char *dir)
{
	struct stat named, own;

	return stat(dir, &named) == 0 && stat(config->data_dir, &own) == 0 &&
	       named.st_dev == own.st_dev && named.st_ino == own.st_ino;
}

int export_data(const struct config *config, const char *dir, struct data_summary *ret_summary,
		bool *ret_was_closed, struct error *ret_error)
{
	struct export export;
	int error = open_export(&export, config, ret_error);

	if (!error)
		error = check_standing(&export, ret_error);
	if (!error)
		*ret_was_closed = remove_grants(&export.data) || config->initial_grants;
	if (!error)
		error = export_is_in_place(config, dir) ? write_own_folders(&export, ret_error)
							: write_new_folder(&export, dir, ret_error);
	if (!error)
		error = summarize(&export, ret_summary, ret_error);
	close_export(&export);
	return error;
}

int export_verify(const struct config *config, struct data_summary *ret_summary,
		  struct error *ret_error)
{
	char *data = data_dir_databases(config->data_dir);
	char *log = data_dir_databases(config->data_log_dir);
	const struct store_files files = {.data = data,
					  .log = log,
					  .is_locked = true,
					  .may_be_given_up = true,
					  .accepts_copy = true};
	const struct data_summary_options options = {.extended_types = config->extended_types};
	struct export export;
	int error = open_store(&export, config, ret_error);

	if (!error)
		error = data_summary_of_store(export.store, &files, &options, ret_summary,
					      ret_error);
	if (!error)
		error = check_is_whole(&export, ret_error);
	close_export(&export);
	free(log);
	free(data);
	return error;
}
