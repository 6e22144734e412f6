#include "replica/store/store_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "replica/sqlite/store_db.h"
#include "replica/store/data_dir.h"
#include "src/base/assert.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/base/text.h"

enum {
	DIRECTORY_MODE = 0750,
	/* A process that was killed has its locks until the kernel is done with it. */
	KILLED_WAIT_MS = 3000,
	/* One that ends in order still writes its tree. */
	ENDING_WAIT_MS = 60000,
	LOCK_RETRY_MS = 10,
	/* A longer wait is told. */
	SILENT_WAIT_MS = 1000,
};

/* ---- names ---- */

char *store_dir_state(const struct store_dir *dir)
{
	return mem_printf("%s/state.db", dir->data);
}

char *store_dir_new_state(const struct store_dir *dir)
{
	return mem_printf("%s/state.new.db", dir->data);
}

char *store_dir_tree(const struct store_dir *dir, uint32_t generation)
{
	return mem_printf("%s/tree.%" PRIu32 ".db", dir->data, generation);
}

char *store_dir_new_tree(const struct store_dir *dir)
{
	return mem_printf("%s/tree.new.db", dir->data);
}

char *store_dir_log(const struct store_dir *dir, uint32_t generation, zxid_t first_zxid)
{
	return mem_printf("%s/log.%" PRIu32 ".%016" PRIx64 ".db", dir->log, generation,
			  (uint64_t)first_zxid);
}

char *store_dir_new_log(const struct store_dir *dir, uint32_t generation, const char *made_when)
{
	return mem_printf("%s/log.%" PRIu32 ".%s.db", dir->log, generation, made_when);
}

char *store_dir_old_log(const struct store_dir *dir, uint32_t generation)
{
	return mem_printf("%s/log.%" PRIu32 ".old.db", dir->log, generation);
}

/* Only a name that we would write ourselves is one: it is written and compared. */
static bool parse_log_name(const char *name, uint32_t *ret_generation, zxid_t *ret_zxid)
{
	char written[64];
	uint64_t zxid;

	if (sscanf(name, "log.%" SCNu32 ".%16" SCNx64 ".db", ret_generation, &zxid) != 2)
		return false;
	snprintf(written, sizeof(written), "log.%" PRIu32 ".%016" PRIx64 ".db", *ret_generation,
		 zxid);
	*ret_zxid = (zxid_t)zxid;
	return strcmp(name, written) == 0;
}

/* The name of the database that SQLite keeps this file beside, or NULL. */
static char *database_of(const char *name)
{
	static const char *const suffixes[] = {"-wal", "-shm", "-journal"};
	size_t size = strlen(name);

	for (size_t i = 0; i < sizeof(suffixes) / sizeof(suffixes[0]); i++) {
		size_t suffix_size = strlen(suffixes[i]);

		if (size > suffix_size && strcmp(name + size - suffix_size, suffixes[i]) == 0)
			return mem_printf("%.*s", (int)(size - suffix_size), name);
	}
	return NULL;
}

/* ---- opening ---- */

static int make_directory(const char *path, struct error *ret_error)
{
	int error = mkdir(path, DIRECTORY_MODE) == 0 ? disk_sync_parent(path) : -errno;

	return error == 0 || error == -EEXIST
		       ? 0
		       : error_set(ret_error, error, "%s: %s", path, strerror(-error));
}

/* The server of a directory has said where it serves, and takes that back when it begins to end. */
static int patience_ms(const struct store_dir *dir, const char *path)
{
	char *address = path == dir->data ? data_dir_read_address(path) : NULL;
	int limit_ms = path == dir->data && !address ? ENDING_WAIT_MS : KILLED_WAIT_MS;

	free(address);
	return limit_ms;
}

/* False: it is in use, or the file system knows no locks; errno says which. */
static bool wait_for_lock(const struct store_dir *dir, const char *path, int fd)
{
	const struct timespec pause = {.tv_nsec = LOCK_RETRY_MS * 1000000};

	for (int waited_ms = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; waited_ms += LOCK_RETRY_MS) {
		if (errno != EWOULDBLOCK)
			return false;
		if (waited_ms >= patience_ms(dir, path)) {
			errno = EWOULDBLOCK;
			return false;
		}
		if (waited_ms == SILENT_WAIT_MS)
			log_info("store", "waiting for the process that has %s open to exit", path);
		(void)nanosleep(&pause, NULL); /* cut short by a signal, it only looks earlier */
	}
	return true;
}

/* The process that had the lock may have been a restore, which moves the directory aside. */
static bool is_still_at(const char *path, int fd)
{
	struct stat opened, named;

	if (fstat(fd, &opened) < 0 || stat(path, &named) < 0)
		return false;
	errno = ESTALE;
	return opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

static int lock_directory(const struct store_dir *dir, const char *path, int *ret_fd,
			  struct error *ret_error)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int error;

	if (fd < 0)
		return error_of_file(ret_error, path);
	/* The sync is for names that a process made which was killed before it synced them. */
	if (wait_for_lock(dir, path, fd) && is_still_at(path, fd) && fsync(fd) == 0) {
		*ret_fd = fd;
		return 0;
	}
	if (errno == EWOULDBLOCK)
		error = error_set(ret_error, -EBUSY, "%s is served by another zkfsd already", path);
	else
		error = error_of_file(ret_error, path);
	close(fd);
	return error;
}

/* A later zkfsd may keep its files in a folder with a higher number, and leave ours behind. */
int store_dir_check_format(const char *parent, struct error *ret_error)
{
	DIR *stream = disk_open_dir(parent);
	struct dirent *entry;
	int format, size;
	int error = 0;

	if (!stream)
		return errno == ENOENT ? 0 : error_of_file(ret_error, parent);
	while (!error && (entry = readdir(stream)))
		if (sscanf(entry->d_name, "zkfs-%d%n", &format, &size) == 1 &&
		    entry->d_name[size] == '\0' && format > STORE_FORMAT)
			error = error_set(ret_error, -ENOTSUP, "%s/%s was written by a newer zkfsd",
					  parent, entry->d_name);
	closedir(stream);
	return error;
}

bool store_dir_is_shared(const struct store_dir *dir)
{
	struct stat data, log;

	return stat(dir->data, &data) == 0 && stat(dir->log, &log) == 0 &&
	       data.st_dev == log.st_dev && data.st_ino == log.st_ino;
}

static int open_data(struct store_dir *dir, const char *parent, struct error *ret_error)
{
	char *state;
	int error;

	error = make_directory(parent, ret_error);
	if (!error)
		error = store_dir_check_format(parent, ret_error);
	if (!error)
		error = make_directory(dir->data, ret_error);
	if (!error)
		error = lock_directory(dir, dir->data, &dir->data_fd, ret_error);
	if (error)
		return error;
	state = store_dir_state(dir);
	dir->is_new = !disk_exists(state);
	free(state);
	return 0;
}

static int lock_log(struct store_dir *dir, struct error *ret_error)
{
	if (!store_dir_is_shared(dir))
		return lock_directory(dir, dir->log, &dir->log_fd, ret_error);
	dir->log_fd = dir->data_fd;
	return 0;
}

int store_dir_make_log(struct store_dir *dir, struct error *ret_error)
{
	char *parent = mem_dup(dir->log, (size_t)(strrchr(dir->log, '/') - dir->log));
	int error = make_directory(parent, ret_error);

	if (!error)
		error = store_dir_check_format(parent, ret_error);
	if (!error)
		error = make_directory(dir->log, ret_error);
	if (!error)
		error = lock_log(dir, ret_error);
	dir->lacks_log = error != 0;
	free(parent);
	return error;
}

/* An old store whose log's directory isn't there has its disk not mounted, say. */
static int open_log(struct store_dir *dir, const char *parent, struct error *ret_error)
{
	int error;

	if (dir->is_new)
		return store_dir_make_log(dir, ret_error);
	dir->lacks_log = !disk_exists(dir->log);
	if (dir->lacks_log)
		return 0;
	error = store_dir_check_format(parent, ret_error);
	return error ? error : lock_log(dir, ret_error);
}

int store_dir_open(struct store_dir *dir, const struct store_options *options,
		   struct error *ret_error)
{
	const char *log_dir = options->log_dir ? options->log_dir : options->data_dir;
	int error;

	*dir = (struct store_dir){.vfs = options->vfs, .data_fd = -1, .log_fd = -1};
	dir->data = mem_printf("%s/zkfs-%d", options->data_dir, STORE_FORMAT);
	dir->log = mem_printf("%s/zkfs-%d", log_dir, STORE_FORMAT);
	error = open_data(dir, options->data_dir, ret_error);
	if (!error)
		error = open_log(dir, log_dir, ret_error);
	return error;
}

void store_dir_close(struct store_dir *dir)
{
	/* Closing releases the lock; there is nothing to lose. */
	if (dir->log_fd >= 0 && dir->log_fd != dir->data_fd)
		close(dir->log_fd);
	if (dir->data_fd >= 0)
		close(dir->data_fd);
	free(dir->data);
	free(dir->log);
	*dir = (struct store_dir){.data_fd = -1, .log_fd = -1};
}

/* Other errors, such as a missing permission, say nothing about the directory's place. */
static int check_place(const char *path, int fd, struct error *ret_error)
{
	if (is_still_at(path, fd) || (errno != ENOENT && errno != ENOTDIR && errno != ESTALE))
		return 0;
	return error_set(ret_error, -EBADMSG,
			 "%s was removed, renamed or replaced while the server was using it", path);
}

int store_dir_check_place(const struct store_dir *dir, struct error *ret_error)
{
	int error = check_place(dir->data, dir->data_fd, ret_error);

	return error ? error : check_place(dir->log, dir->log_fd, ret_error);
}

/* ---- changing ---- */

/* The WAL of one database becomes that of another, if there is one. */
static int rename_wal(const char *from, const char *to, bool *ret_has_wal, struct error *ret_error)
{
	char *from_wal = mem_printf("%s-wal", from);
	char *to_wal = mem_printf("%s-wal", to);
	/* Another program that closes the database last removes its WAL. */
	bool has_wal = rename(from_wal, to_wal) == 0;
	int error = 0;

	if (!has_wal && errno != ENOENT)
		error = error_of_file(ret_error, to_wal);
	free(from_wal);
	free(to_wal);
	if (!error)
		*ret_has_wal = has_wal;
	return error;
}

static int remove_file(const struct store_dir *dir, const char *path, bool sync,
		       struct error *ret_error)
{
	sqlite3_vfs *files = sqlite3_vfs_find(dir->vfs);
	int code = files->xDelete(files, path, sync);

	if (code != SQLITE_OK && code != SQLITE_IOERR_DELETE_NOENT)
		return error_set(ret_error, -EIO, "%s can't be removed", path);
	return 0;
}

int store_dir_remove_beside(const struct store_dir *dir, const char *path, struct error *ret_error)
{
	static const char *const suffixes[] = {"-wal", "-shm", "-journal"};
	int error = 0;

	for (size_t i = 0; !error && i < sizeof(suffixes) / sizeof(suffixes[0]); i++) {
		char *name = mem_printf("%s%s", path, suffixes[i]);

		error = remove_file(dir, name, false, ret_error);
		free(name);
	}
	return error;
}

/*
 * The database first, and for good, then what is beside it: a database without
 * its WAL would look as if it had lost commits.
 */
int store_dir_remove(const struct store_dir *dir, const char *path, struct error *ret_error)
{
	int error = remove_file(dir, path, true, ret_error);

	return error ? error : store_dir_remove_beside(dir, path, ret_error);
}

int store_dir_remove_but_wal(const struct store_dir *dir, const char *path, const char *kept,
			     bool *ret_has_wal, struct error *ret_error)
{
	int error = remove_file(dir, path, true, ret_error);

	if (!error)
		error = rename_wal(path, kept, ret_has_wal, ret_error);
	return error ? error : store_dir_remove_beside(dir, path, ret_error);
}

/* ---- looking around ---- */

/* Visit each name in a directory until one is refused. */
static int each_name(const struct store_dir *dir, const char *path,
		     int (*visit)(const struct store_dir *dir, const char *path, const char *name,
				  void *data, struct error *ret_error),
		     void *data, struct error *ret_error)
{
	DIR *stream = disk_open_dir(path);
	struct dirent *entry;
	int error = 0;

	if (!stream)
		return error_of_file(ret_error, path);
	errno = 0;
	while (!error && (entry = readdir(stream))) {
		error = visit(dir, path, entry->d_name, data, ret_error);
		errno = 0;
	}
	if (!error && errno)
		error = error_of_file(ret_error, path);
	closedir(stream);
	return error;
}

struct log_list {
	uint32_t generation;
	bool has_remains;
	zxid_t *zxids;
	size_t count;
};

static int list_log(const struct store_dir *dir, const char *path, const char *name, void *data,
		    struct error *ret_error)
{
	struct log_list *list = data;
	char *beside = list->has_remains ? database_of(name) : NULL;
	uint32_t generation;
	zxid_t zxid;
	bool is_new = parse_log_name(beside ? beside : name, &generation, &zxid) &&
		      generation == list->generation;

	free(beside);
	for (size_t i = 0; is_new && i < list->count; i++)
		is_new = list->zxids[i] != zxid;
	if (!is_new)
		return 0;
	list->zxids = mem_realloc(list->zxids, (list->count + 1) * sizeof(*list->zxids));
	list->zxids[list->count++] = zxid;
	return 0;
}

static int compare_zxids(const void *a, const void *b)
{
	const zxid_t *of_a = a;
	const zxid_t *of_b = b;

	return (*of_a > *of_b) - (*of_a < *of_b);
}

static int list_logs(const struct store_dir *dir, struct log_list list, zxid_t **ret_zxids,
		     size_t *ret_count, struct error *ret_error)
{
	int error;

	error = each_name(dir, dir->log, list_log, &list, ret_error);
	if (error) {
		free(list.zxids);
		return error;
	}
	if (list.count > 0)
		qsort(list.zxids, list.count, sizeof(*list.zxids), compare_zxids);
	*ret_zxids = list.zxids;
	*ret_count = list.count;
	return 0;
}

int store_dir_list_logs(const struct store_dir *dir, uint32_t generation, zxid_t **ret_zxids,
			size_t *ret_count, struct error *ret_error)
{
	return list_logs(dir, (struct log_list){.generation = generation}, ret_zxids, ret_count,
			 ret_error);
}

int store_dir_list_remains(const struct store_dir *dir, uint32_t generation, zxid_t **ret_zxids,
			   size_t *ret_count, struct error *ret_error)
{
	return list_logs(dir, (struct log_list){.generation = generation, .has_remains = true},
			 ret_zxids, ret_count, ret_error);
}

struct log_range {
	uint32_t generation;
	zxid_t min;
	zxid_t max;
};

/* By the name of the database or of what is beside it: a crash may have left only that. */
static int remove_log_of_range(const struct store_dir *dir, const char *path, const char *name,
			       void *data, struct error *ret_error)
{
	const struct log_range *range = data;
	char *beside = database_of(name);
	const char *database = beside ? beside : name;
	char *file = mem_printf("%s/%s", path, database);
	uint32_t generation;
	zxid_t zxid;
	int error = 0;

	if (parse_log_name(database, &generation, &zxid) && generation == range->generation &&
	    zxid >= range->min && zxid <= range->max)
		error = store_dir_remove(dir, file, ret_error);
	free(file);
	free(beside);
	return error;
}

/* Synced, so that a segment of the same name never finds beside it what was another's. */
int store_dir_remove_logs(const struct store_dir *dir, uint32_t generation, zxid_t min, zxid_t max,
			  struct error *ret_error)
{
	struct log_range range = {.generation = generation, .min = min, .max = max};
	int error = each_name(dir, dir->log, remove_log_of_range, &range, ret_error);

	if (!error && fsync(dir->log_fd) != 0)
		error = error_of_file(ret_error, dir->log);
	return error;
}

static bool is_being_made(const char *name)
{
	uint32_t generation;
	char made_when[8];

	if (strcmp(name, "state.new.db") == 0 || strcmp(name, "tree.new.db") == 0)
		return true;
	return sscanf(name, "log.%" SCNu32 ".%4[a-z].db", &generation, made_when) == 2 &&
	       (strcmp(made_when, "next") == 0 || strcmp(made_when, "now") == 0 ||
		strcmp(made_when, "old") == 0);
}

/* False if it is of none. */
static bool generation_of(const char *name, uint32_t *ret_generation)
{
	return sscanf(name, "tree.%" SCNu32 ".db", ret_generation) == 1 ||
	       sscanf(name, "log.%" SCNu32 ".", ret_generation) == 1;
}

static bool is_of_other_generation(const char *name, uint32_t valid)
{
	uint32_t generation;

	return generation_of(name, &generation) && generation != valid;
}

static int remove_if_void(const struct store_dir *dir, const char *path, const char *name,
			  void *data, struct error *ret_error)
{
	const uint32_t *generation = data;
	char *beside = database_of(name);
	char *database = mem_printf("%s/%s", path, beside ? beside : name);
	bool is_ours = text_begins_with(name, "state.") || text_begins_with(name, "tree.") ||
		       text_begins_with(name, "log.");
	int error = 0;

	if (is_being_made(beside ? beside : name) || is_of_other_generation(name, *generation))
		error = store_dir_remove(dir, database, ret_error);
	else if (is_ours && beside && !disk_exists(database))
		error = store_dir_remove(dir, database, ret_error);
	free(database);
	free(beside);
	return error;
}

int store_dir_remove_void(const struct store_dir *dir, uint32_t generation, struct error *ret_error)
{
	int error = each_name(dir, dir->data, remove_if_void, &generation, ret_error);

	if (!error && dir->log_fd != dir->data_fd)
		error = each_name(dir, dir->log, remove_if_void, &generation, ret_error);
	return error;
}

static int remove_if_of_generation(const struct store_dir *dir, const char *path, const char *name,
				   void *data, struct error *ret_error)
{
	const uint32_t *generation = data;
	char *beside = database_of(name);
	char *database = mem_printf("%s/%s", path, beside ? beside : name);
	uint32_t found;
	int error = 0;

	if (generation_of(name, &found) && found == *generation)
		error = store_dir_remove(dir, database, ret_error);
	free(database);
	free(beside);
	return error;
}

int store_dir_remove_generation(const struct store_dir *dir, uint32_t generation,
				struct error *ret_error)
{
	int error = each_name(dir, dir->data, remove_if_of_generation, &generation, ret_error);

	if (!error && dir->log_fd != dir->data_fd)
		error = each_name(dir, dir->log, remove_if_of_generation, &generation, ret_error);
	return error;
}

struct move {
	uint32_t generation;
	const char *folder;
};

static int move_if_of_generation(const struct store_dir *dir, const char *path, const char *name,
				 void *data, struct error *ret_error)
{
	const struct move *move = data;
	char *from = mem_printf("%s/%s", path, name);
	char *folder = mem_printf("%s/%s", path, move->folder);
	char *to = mem_printf("%s/%s", folder, name);
	char *beside = database_of(name);
	uint32_t found;
	int error = 0;

	if (generation_of(name, &found) && found == move->generation &&
	    !is_being_made(beside ? beside : name)) {
		error = make_directory(folder, ret_error);
		if (!error && (rename(from, to) != 0 || disk_sync_parent(to) < 0))
			error = error_of_file(ret_error, to);
	}
	free(beside);
	free(to);
	free(folder);
	free(from);
	return error;
}

int store_dir_move_generation(const struct store_dir *dir, uint32_t generation, const char *folder,
			      struct error *ret_error)
{
	struct move move = {.generation = generation, .folder = folder};
	int error = each_name(dir, dir->data, move_if_of_generation, &move, ret_error);

	if (!error && !dir->lacks_log)
		error = each_name(dir, dir->log, move_if_of_generation, &move, ret_error);
	return error;
}

static int note_generation(const struct store_dir *dir, const char *path, const char *name,
			   void *data, struct error *ret_error)
{
	uint32_t *lowest = data;
	uint32_t found;

	if (generation_of(name, &found) && (*lowest == 0 || found < *lowest))
		*lowest = found;
	return 0;
}

uint32_t store_dir_lowest_generation(const struct store_dir *dir)
{
	uint32_t lowest = 0;
	struct error why;

	/* A directory that cannot be read contributes nothing. */
	(void)each_name(dir, dir->data, note_generation, &lowest, &why);
	(void)each_name(dir, dir->log, note_generation, &lowest, &why);
	return lowest;
}

bool store_dir_has_log(const struct store_dir *dir, uint32_t generation)
{
	zxid_t *first_zxids = NULL;
	struct error why;
	size_t count = 0;
	int error = store_dir_list_remains(dir, generation, &first_zxids, &count, &why);

	free(first_zxids);
	return !error && count > 0;
}

bool store_dir_has_log_beside_data(const struct store_dir *dir, uint32_t generation)
{
	return !store_dir_has_log(dir, generation) &&
	       store_dir_has_log(&(struct store_dir){.log = dir->data}, generation);
}

static int refuse_if_old(const struct store_dir *dir, const char *path, const char *name,
			 void *data, struct error *ret_error)
{
	bool is_old = text_begins_with(name, "log.") || text_begins_with(name, "tree.");

	if (!is_old || text_begins_with(name, "tree.new.db") || text_begins_with(name, "tree.1.db"))
		return 0;
	return error_set(ret_error, -EBADMSG, "%s/state.db is missing, but %s/%s is there",
			 dir->data, path, name);
}

int store_dir_check_new(const struct store_dir *dir, struct error *ret_error)
{
	int error = each_name(dir, dir->data, refuse_if_old, NULL, ret_error);

	if (!error && dir->log_fd != dir->data_fd)
		error = each_name(dir, dir->log, refuse_if_old, NULL, ret_error);
	return error;
}
