#include "fs/host/operands.h"

#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/bytes.h"
#include "src/base/mem.h"
#include "src/base/mistyped.h"
#include "src/base/text.h"
#include "src/zk/client_servers.h"

static int check_servers(const char *source, struct error *ret_error)
{
	struct zk_servers servers;

	if (zk_servers_parse(source, &servers, ret_error) != 0)
		return FS_EXIT_USAGE;
	zk_servers_release(&servers);
	return FS_EXIT_OK;
}

/* "localhost", "zk1,zk2/app": without a port a host is told from a mistyped file by being known. */
static bool begins_with_known_host(const char *source)
{
	char *host = bytes_dup(bytes_of(source, strcspn(source, ",/")));
	struct addrinfo *found = NULL;
	bool is_known = *host && *host != '.' && getaddrinfo(host, NULL, NULL, &found) == 0;

	if (is_known)
		freeaddrinfo(found);
	free(host);
	return is_known;
}

/* Its first name need not resolve, as long as another one does. */
static bool is_list_of_hosts(const char *source)
{
	return source[0] != '.' && strcspn(source, ",;") < strcspn(source, "/");
}

static bool is_ensemble(const char *source)
{
	if (strchr(source, ':') && source[0] != '/' && source[0] != '.')
		return true;
	return !text_ends_with(source, "/") &&
	       (is_list_of_hosts(source) || begins_with_known_host(source));
}

/* "zk1/app/" is a valid name for a new data directory, but was probably not meant as one. */
static void warn_of_final_slash(const char *source)
{
	char *first = bytes_dup(bytes_of(source, strcspn(source, "/")));
	bool has_chroot = strlen(first) + 1 < strlen(source);

	if (access(first, F_OK) < 0 &&
	    (is_list_of_hosts(source) || (has_chroot && begins_with_known_host(source))))
		fprintf(stderr,
			"zkfs: warning: '%s' ends in '/', so it is a new local data directory; to "
			"connect to %s, omit that slash\n",
			source, first);
	free(first);
}

static bool has_entry(const char *dir, const char *name)
{
	char *path = mem_printf("%s/%s", dir, name);
	bool exists = access(path, F_OK) == 0;

	free(path);
	return exists;
}

/* zkfs-init names a node's folder after its host, so "zk1" may find it by accident. */
static bool is_folder_of_node(const char *dir)
{
	return has_entry(dir, "zoo.cfg") && has_entry(dir, "start") && !has_entry(dir, "zkfs-1");
}

int operands_classify_source(struct fs_options *options, struct error *ret_error)
{
	const char *source = options->source;
	size_t size = strlen(source);
	struct stat stat_buf;

	if (size == 0)
		return error_set(ret_error, FS_EXIT_USAGE, "SOURCE is empty; see 'zkfs --help'");
	if (stat(source, &stat_buf) == 0)
		options->source_kind =
			S_ISDIR(stat_buf.st_mode) ? FS_SOURCE_EMBEDDED : FS_SOURCE_CONFIG;
	else if (is_ensemble(source))
		options->source_kind = FS_SOURCE_ENSEMBLE;
	else if (source[size - 1] == '/')
		options->source_kind = FS_SOURCE_EMBEDDED;
	else if (text_ends_with(source, ".cfg"))
		return error_set(ret_error, FS_EXIT_USAGE, "there is no configuration file '%s'",
				 source);
	else
		return error_set(ret_error, FS_EXIT_USAGE,
				 "'%s' is not a known host, file or directory; to create a new "
				 "data directory, write it as '%s/'",
				 source, source);
	if (options->source_kind == FS_SOURCE_EMBEDDED && is_folder_of_node(source))
		return error_set(ret_error, FS_EXIT_USAGE,
				 "'%s' is a node's folder, not a data directory; to connect to the "
				 "host of that name, mount from another directory",
				 source);
	if (options->source_kind == FS_SOURCE_EMBEDDED)
		warn_of_final_slash(source);
	return options->source_kind == FS_SOURCE_ENSEMBLE ? check_servers(source, ret_error)
							  : FS_EXIT_OK;
}

/*
 * DIR as an absolute path. A mount whose daemon died answers every call on it
 * with ENOTCONN; it is named by its parent then, to be cleaned up.
 */
int operands_resolve_dir(struct fs_options *options, const char *dir, struct error *ret_error)
{
	char resolved[PATH_MAX];
	struct stat stat_buf;
	char *copy;
	char *slash;

	if (realpath(dir, resolved)) {
		options->dir = mem_strdup(resolved);
		if (stat(resolved, &stat_buf) < 0 || S_ISDIR(stat_buf.st_mode))
			return FS_EXIT_OK;
		errno = ENOTDIR;
	}
	if (errno != ENOTCONN)
		return error_set(ret_error, FS_EXIT_MOUNT, "%s: %s; create the directory first",
				 mistyped_path(dir).text, strerror(errno));
	copy = mem_strdup(dir);
	for (size_t size = strlen(copy); size > 1 && copy[size - 1] == '/'; size--)
		copy[size - 1] = '\0';
	slash = strrchr(copy, '/');
	if (slash)
		*slash = '\0';
	if (realpath(slash ? (*copy ? copy : "/") : ".", resolved))
		options->dir = mem_printf("%s/%s", strcmp(resolved, "/") == 0 ? "" : resolved,
					  slash ? slash + 1 : copy);
	free(copy);
	if (!options->dir)
		return error_set(ret_error, FS_EXIT_MOUNT, "%s: %s", dir, strerror(ENOTCONN));
	return FS_EXIT_OK;
}
