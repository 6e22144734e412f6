#include "replica/zkfsd/run_as.h"

#include <errno.h>
#include <glob.h>
#include <grp.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "replica/config/dynamic_config.h"
#include "replica/store/data_dir.h"
#include "replica/system/landlock.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/text.h"

enum { PLACES_MAX = 7, OVERRIDE = 1 << CAP_DAC_OVERRIDE };

/* ---- directories ---- */

static bool is_below(const char *path, const char *directory)
{
	return text_begins_with(path, directory) &&
	       (path[strlen(directory)] == '/' || text_ends_with(directory, "/"));
}

static bool has_ancestor_of(uid_t uid, const char *path)
{
	char *copy = mem_strdup(path);
	bool is_found = false;
	struct stat file;

	for (char *slash; !is_found && (slash = strrchr(copy, '/'));) {
		*slash = '\0';
		is_found = stat(copy, &file) == 0 && file.st_uid == uid;
	}
	free(copy);
	return is_found;
}

bool run_as_controls(const struct config *config, const char *path)
{
	const struct passwd *user = getpwnam(config->run_as);

	return is_below(path, config->data_dir) || (user && has_ancestor_of(user->pw_uid, path));
}

/* Root leaves a directory to the user if the user could have put a link on the way to it. */
static int create(const char *path, const struct passwd *user, struct error *ret_error)
{
	bool is_user = geteuid() == user->pw_uid;
	int error;

	if (!path || disk_exists(path) || (!is_user && has_ancestor_of(user->pw_uid, path)))
		return 0;
	error = data_dir_make(path);
	if (!error && !is_user &&
	    (chmod(path, 0750) < 0 || lchown(path, user->pw_uid, user->pw_gid) < 0))
		error = -errno;
	return error ? error_set(ret_error, error, "%s can't be created: %s", path,
				 strerror(-error))
		     : 0;
}

static int create_all(const struct config *config, const struct run_as *how,
		      const struct passwd *user, struct error *ret_error)
{
	int error = 0;

	if (how->creates_data &&
	    (config->data_dir_autocreate || data_dir_may_bootstrap(config->data_dir))) {
		error = create(config->data_dir, user, ret_error);
		if (!error)
			error = create(config->data_log_dir, user, ret_error);
	}
	if (!error)
		(void)create(how->log_dir, user, ret_error); /* opening the log warns */
	return error;
}

/* Other files, such as lost+found and the log of a node, may belong to root. */
static int check_owners(const struct config *config, const char *directory, struct error *ret_error)
{
	static const struct {
		const char *pattern;
		int mode;
	} needs[] = {
		{"", R_OK | W_OK | X_OK},       {"/myid", R_OK},
		{"/*.dynamic.*", R_OK},         {"/zkfs-[0-9]", R_OK | W_OK | X_OK},
		{"/zkfs-[0-9]/*", R_OK | W_OK}, {"/zkfs-[0-9]/*/*", R_OK | W_OK},
	};
	int error = 0;

	for (size_t i = 0; !error && i < sizeof(needs) / sizeof(*needs); i++) {
		char *pattern = mem_printf("%s%s", directory, needs[i].pattern);
		glob_t found = {0};
		struct stat file;

		(void)glob(pattern, GLOB_NOESCAPE, NULL, &found); /* a failure finds nothing */
		for (size_t k = 0; !error && k < found.gl_pathc; k++)
			if (access(found.gl_pathv[k], needs[i].mode) < 0 && errno == EACCES &&
			    stat(found.gl_pathv[k], &file) == 0 && file.st_uid != geteuid())
				error = error_set(ret_error, -EACCES,
						  "%s belongs to user %u; run: chown -R %s: '%s/'",
						  found.gl_pathv[k], (unsigned)file.st_uid,
						  config->run_as, directory);
		globfree(&found);
		free(pattern);
	}
	return error;
}

/* The user can change a link in dataDir, so such a link must not widen the confinement. */
static int check_log_dir(const struct config *config, struct error *ret_error)
{
	char *data = realpath(config->data_dir, NULL), *log = realpath(config->data_log_dir, NULL);
	int error = 0;

	if (data && log && is_below(config->data_log_dir, config->data_dir) &&
	    strcmp(log, data) != 0 && !is_below(log, data))
		error = error_set(
			ret_error, -EINVAL,
			"%s leads out of dataDir through a symbolic link; set dataLogDir=%s",
			config->data_log_dir, log);
	free(data);
	free(log);
	return error;
}

/* ---- privileges ---- */

static int set_capabilities(uint32_t permitted, uint32_t effective)
{
	struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
	struct __user_cap_data_struct sets[2] = {{.effective = effective, .permitted = permitted}};

	return (int)syscall(SYS_capset, &header, sets);
}

/* -1 with errno on failure. The secure bit also makes access(2) count the kept capabilities. */
static int become(const char *name, const struct passwd *user, uint32_t kept)
{
	for (unsigned long at = 0; prctl(PR_CAPBSET_READ, at, 0L, 0L, 0L) >= 0; at++)
		if (prctl(PR_CAPBSET_DROP, at, 0L, 0L, 0L) < 0)
			return -1;
	if (kept && prctl(PR_SET_SECUREBITS, (long)SECBIT_NO_SETUID_FIXUP, 0L, 0L, 0L) < 0)
		return -1;
	if (initgroups(name, user->pw_gid) < 0 || setgid(user->pw_gid) < 0 ||
	    setuid(user->pw_uid) < 0)
		return -1;
	return set_capabilities(kept, 0);
}

/* ---- confinement ---- */

struct places {
	char *paths[PLACES_MAX]; /* the first is dataDir */
	size_t count;
};

/* Takes the path. A path below dataDir needs no rule, and may be a link that leads elsewhere. */
static void add(struct places *places, char *path)
{
	if (places->count > 0 && is_below(path, places->paths[0]))
		free(path);
	else
		places->paths[places->count++] = path;
}

static char *nearest_existing(const char *path)
{
	char *copy = mem_strdup(path);

	for (char *slash; !disk_exists(copy) && copy[1] && (slash = strrchr(copy, '/'));)
		slash[slash == copy] = '\0';
	return copy;
}

static int confine(const struct config *config, const struct run_as *how, uint32_t kept)
{
	char *config_dir = disk_parent(config->path);
	char *copies = dynamic_config_copies(config);
	struct places places = {0};
	int error = 0;

	add(&places, mem_strdup(config->data_dir));
	add(&places, mem_strdup(config->data_log_dir));
	if (config->reconfig_enabled && access(config_dir, W_OK) == 0)
		add(&places, mem_strdup(config_dir));
	if (copies)
		add(&places, copies);
	if (how->log_dir)
		add(&places, mem_strdup(how->log_dir));
	if (how->pid_file)
		add(&places, disk_parent(how->pid_file));
	if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) < 0 ||
	    (kept && set_capabilities(kept, kept) < 0))
		error = -errno;
	if (how->operand)
		add(&places, nearest_existing(how->operand));
	/* These fail only without memory. */
	(void)setenv("SQLITE_TMPDIR", config->data_dir, 1);
	(void)setenv("KRB5RCACHEDIR", config->data_dir, 1);
	if (!error)
		error = landlock_confine(places.paths, places.count);
	while (places.count > 0)
		free(places.paths[--places.count]);
	free(config_dir);
	return error;
}

/* ---- all of it ---- */

static int enter(struct config *config, const struct run_as *how, struct error *ret_error)
{
	const char *name = config->run_as;
	const struct passwd *found = getpwnam(name);
	struct passwd user;
	uint32_t kept = 0;
	int error;

	if (!found)
		return error_set(ret_error, -EINVAL, "there is no user '%s'", name);
	user = (struct passwd){.pw_uid = found->pw_uid, .pw_gid = found->pw_gid};
	if (geteuid() != 0 && geteuid() != user.pw_uid) {
		if (how->is_command && !how->creates_data)
			return 0;
		return error_set(ret_error, -EPERM,
				 "user %u can't become %s; run zkfsd as root or as %s",
				 (unsigned)geteuid(), name, name);
	}
	if (geteuid() != user.pw_uid) {
		config->root_creates_dirs = true;
		kept = how->is_command ? OVERRIDE : 0;
		(void)umask(022); /* the user must get through new parent directories */
		if (create_all(config, how, &user, ret_error) < 0)
			return -EINVAL;
		if (become(name, &user, kept) < 0)
			return error_set(ret_error, -EPERM, "zkfsd can't become %s: %s", name,
					 strerror(errno));
	}
	(void)umask(027);
	if ((!how->is_command || how->creates_data) &&
	    (check_log_dir(config, ret_error) < 0 ||
	     check_owners(config, config->data_dir, ret_error) < 0 ||
	     check_owners(config, config->data_log_dir, ret_error) < 0 ||
	     create_all(config, how, &user, ret_error) < 0))
		return -EINVAL;
	error = confine(config, how, kept);
	if (error == -ENOSYS)
		config_warn_of(config, "runAs",
			       "Landlock of Linux 5.19 or later is not available, so only file "
			       "permissions confine the server");
	else if (error)
		return error_set(ret_error, error, "zkfsd can't confine itself: %s",
				 strerror(-error));
	return 0;
}

int run_as_load_rest(struct config *config, const struct run_as *how)
{
	struct error why;

	if (config->run_as && enter(config, how, &why) < 0) {
		config->error = mem_printf("%s: runAs: %s", config->file, why.text);
		return -EINVAL;
	}
	/* ACLs apply to the group's members, so they must not be able to read the files. */
	if (config->client_group)
		(void)umask(077);
	return config_load_rest(config);
}

int run_as_load(struct config *config, const char *file, const struct run_as *how)
{
	int error = config_load_main(config, file, getenv("SERVER_JVMFLAGS"));

	return error ? error : run_as_load_rest(config, how);
}
