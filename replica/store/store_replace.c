#include "replica/store/store_replace.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "replica/store/data_dir.h"
#include "replica/store/privacy.h"
#include "src/base/disk.h"
#include "src/base/log.h"
#include "src/base/mem.h"

#define ASIDE_PREFIX "before-restore-"

enum { DIRECTORY_MODE = 0750, NAME_SIZE_MAX = 64 };

static int refuse_path(struct error *ret_error, int error, const char *path)
{
	return error_set(ret_error, error, "%s: %s", path, strerror(-error));
}

/* ---- owners ---- */

/* Operators restore as root, and the server runs as the user who owns its directory. */
static int give_to_owner_of(const char *model, const char *directory, struct error *ret_error)
{
	struct dirent *entry;
	struct stat owner;
	DIR *stream;
	int error = 0;

	if (geteuid() != 0 || stat(model, &owner) < 0 || owner.st_uid == 0)
		return 0;
	stream = disk_open_dir(directory);
	if (!stream)
		return refuse_path(ret_error, -errno, directory);
	while (!error && (entry = readdir(stream)))
		if (strcmp(entry->d_name, "..") != 0 &&
		    fchownat(dirfd(stream), entry->d_name, owner.st_uid, owner.st_gid,
			     AT_SYMLINK_NOFOLLOW) < 0)
			error = refuse_path(ret_error, -errno, directory);
	(void)closedir(stream); /* it was only read */
	return error;
}

static int make_directory(const char *model, const char *path, struct error *ret_error)
{
	if (mkdir(path, DIRECTORY_MODE) < 0 && errno != EEXIST)
		return refuse_path(ret_error, -errno, path);
	return give_to_owner_of(model, path, ret_error);
}

/* ---- the moves, each of which can be repeated ---- */

static int move_databases(const char *from_dir, const char *to_dir, struct error *ret_error)
{
	char *from = data_dir_databases(from_dir);
	char *to = data_dir_databases(to_dir);
	int error = data_dir_rename(from, to);

	if (error)
		(void)error_set(ret_error, error, "%s can't be moved to %s: %s", from, to,
				strerror(-error));
	free(from);
	free(to);
	return error;
}

static int move_aside(const char *directory, const char *name, struct error *ret_error)
{
	char *databases = data_dir_databases(directory);
	char *aside = mem_printf("%s/%s", directory, name);
	bool has_files = rmdir(databases) < 0 && errno != ENOENT;
	int error = 0;

	if (has_files)
		error = make_directory(directory, aside, ret_error);
	if (has_files && !error)
		error = move_databases(directory, aside, ret_error);
	free(aside);
	free(databases);
	return error;
}

static int swap(const struct store_replacement *replacement, const char *name,
		struct error *ret_error)
{
	char *log = data_dir_databases(replacement->log_dir);
	char *log_aside = mem_printf("%s/%s", replacement->log_dir, name);
	int error = move_aside(replacement->data_dir, name, ret_error);

	if (!error)
		error = move_aside(replacement->log_dir, name, ret_error);
	/* If both directories are one, the new store takes the place of this empty folder. */
	if (!error)
		error = make_directory(replacement->data_dir, log, ret_error);
	if (!error && (privacy_take_from_store(log, replacement->staging) < 0 ||
		       privacy_take_from_store(log, log_aside) < 0))
		error = error_of_file(ret_error, log);
	if (!error)
		error = move_databases(replacement->staging, replacement->data_dir, ret_error);
	free(log_aside);
	free(log);
	return error;
}

/* What would make a move fail is refused while nothing has been moved yet. */
static int check_movable(const char *directory, struct error *ret_error)
{
	char *databases = data_dir_databases(directory);
	struct stat outer, inner;
	int error = 0;

	if (access(directory, W_OK) < 0 || stat(directory, &outer) < 0)
		error = refuse_path(ret_error, -errno, directory);
	else if (lstat(databases, &inner) < 0)
		error = errno == ENOENT ? 0 : refuse_path(ret_error, -errno, databases);
	else if (!S_ISDIR(inner.st_mode) || inner.st_dev != outer.st_dev)
		error = error_set(ret_error, -EXDEV,
				  "%s is a link or a mount point, and can't be moved aside: put "
				  "the link or the mount at %s instead",
				  databases, directory);
	else if (access(databases, W_OK) < 0)
		error = refuse_path(ret_error, -errno, databases);
	free(databases);
	return error;
}

int store_replace_check(const char *data_dir, const char *log_dir, struct error *ret_error)
{
	int error = check_movable(data_dir, ret_error);

	return error ? error : check_movable(log_dir, ret_error);
}

/* ---- the decision ---- */

static char *decision_file(const struct store_replacement *replacement)
{
	return mem_printf("%s/old-data", replacement->staging);
}

/* 0, -ENOENT if nothing was decided, or another error with a sentence. */
static int read_decision(const char *path, char name[NAME_SIZE_MAX], struct error *ret_error)
{
	FILE *file = fopen(path, "re");
	bool is_name;

	if (!file)
		return refuse_path(ret_error, -errno, path);
	is_name = fgets(name, NAME_SIZE_MAX, file) &&
		  strncmp(name, ASIDE_PREFIX, strlen(ASIDE_PREFIX)) == 0 && !strchr(name, '/');
	(void)fclose(file); /* it was only read */
	return is_name ? 0 : error_set(ret_error, -EBADMSG, "%s is damaged", path);
}

static int carry_out(const struct store_replacement *replacement, const char *name,
		     struct error *ret_error)
{
	char *staged = data_dir_databases(replacement->staging);
	char *decision = decision_file(replacement);
	int error = disk_exists(staged) ? swap(replacement, name, ret_error) : 0;

	if (!error) {
		error = data_dir_write_file(decision, NULL);
		if (error)
			(void)refuse_path(ret_error, error, decision);
	}
	free(decision);
	free(staged);
	return error;
}

static int complete_earlier(const struct store_replacement *replacement, struct error *ret_error)
{
	char *decision = decision_file(replacement);
	char name[NAME_SIZE_MAX];
	int error = read_decision(decision, name, ret_error);

	free(decision);
	if (error)
		return error == -ENOENT ? 0 : error;
	log_warn("store", "completing a restore that was interrupted; any older data goes to %s/%s",
		 replacement->data_dir, name);
	return carry_out(replacement, name, ret_error);
}

static void choose_name(const struct store_replacement *replacement, char name[NAME_SIZE_MAX])
{
	time_t now = time(NULL);
	char stamp[20] = "";
	struct tm parts;

	if (gmtime_r(&now, &parts))
		(void)strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &parts);
	(void)snprintf(name, NAME_SIZE_MAX, ASIDE_PREFIX "%s", stamp);
	for (unsigned number = 2; disk_exists_in(replacement->data_dir, name) ||
				  disk_exists_in(replacement->log_dir, name);
	     number++)
		(void)snprintf(name, NAME_SIZE_MAX, ASIDE_PREFIX "%s-%u", stamp, number);
}

static char *find_aside(const char *directory, const char *name)
{
	return disk_exists_in(directory, name) ? mem_printf("%s/%s", directory, name) : NULL;
}

int store_replace_commit(struct store_replacement *replacement, struct error *ret_error)
{
	char *staged = data_dir_databases(replacement->staging);
	char *decision = decision_file(replacement);
	char name[NAME_SIZE_MAX];
	int error = give_to_owner_of(replacement->data_dir, staged, ret_error);

	choose_name(replacement, name);
	if (!error) {
		error = data_dir_write_file(decision, name);
		if (error)
			(void)refuse_path(ret_error, error, decision);
	}
	if (!error)
		error = carry_out(replacement, name, ret_error);
	replacement->data_aside = find_aside(replacement->data_dir, name);
	if (strcmp(replacement->log_dir, replacement->data_dir) != 0)
		replacement->log_aside = find_aside(replacement->log_dir, name);
	free(decision);
	free(staged);
	return error;
}

/* ---- life ---- */

static void init(struct store_replacement *replacement, const char *data_dir, const char *log_dir)
{
	*replacement = (struct store_replacement){
		.data_dir = data_dir,
		.log_dir = log_dir,
		.staging = mem_printf("%s/restore.new", data_dir),
		.staging_fd = -1,
		.old = {.data_fd = -1, .log_fd = -1},
	};
}

static int take_staging(struct store_replacement *replacement, struct error *ret_error)
{
	int error = data_dir_lock_new(replacement->staging, &replacement->staging_fd);

	if (error == -EWOULDBLOCK)
		return error_set(ret_error, -EBUSY, "a restore into %s is running",
				 replacement->data_dir);
	if (error)
		return refuse_path(ret_error, error, replacement->staging);
	error = complete_earlier(replacement, ret_error);
	if (!error)
		data_dir_remove_databases(replacement->staging);
	return error;
}

int store_replace_begin(struct store_replacement *replacement, const char *data_dir,
			const char *log_dir, struct error *ret_error)
{
	const struct store_options options = {.data_dir = data_dir, .log_dir = log_dir};
	int error;

	init(replacement, data_dir, log_dir);
	error = take_staging(replacement, ret_error);
	if (!error)
		error = store_replace_check(data_dir, log_dir, ret_error);
	if (!error)
		error = give_to_owner_of(data_dir, replacement->staging, ret_error);
	return error ? error : store_dir_open(&replacement->old, &options, ret_error);
}

void store_replace_end(struct store_replacement *replacement)
{
	struct store_dir *old = &replacement->old;

	if (replacement->staging_fd >= 0 && !disk_exists_in(replacement->staging, "old-data")) {
		data_dir_remove_databases(replacement->staging);
		(void)unlinkat(replacement->staging_fd, "old-data.new", 0); /* left by a crash */
		(void)rmdir(replacement->staging); /* one that stays has no effect */
	}
	/* Locking made these folders. The log's stays if a new store has come. */
	if (old->is_new && rmdir(old->data) == 0)
		(void)rmdir(old->log);
	store_dir_close(old);
	if (replacement->staging_fd >= 0)
		(void)close(replacement->staging_fd); /* it was only locked */
	free(replacement->staging);
	free(replacement->data_aside);
	free(replacement->log_aside);
}

int store_replace_resume(const char *data_dir, const char *log_dir, struct error *ret_error)
{
	struct store_replacement replacement;
	int error = 0;

	init(&replacement, data_dir, log_dir);
	if (disk_exists(replacement.staging))
		error = take_staging(&replacement, ret_error);
	store_replace_end(&replacement);
	return error;
}

bool store_replace_is_pending(const char *data_dir)
{
	return disk_exists_in(data_dir, "restore.new/old-data");
}
