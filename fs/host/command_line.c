#include "fs/host/command_line.h"

#include <errno.h>
#include <getopt.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config.h"
#include "src/base/bytes.h"
#include "src/base/mem.h"
#include "src/base/memory_limit.h"
#include "src/base/mistyped.h"
#include "src/base/needs.h"
#include "src/base/number.h"
#include "src/base/text.h"
#include "src/zk/client_servers.h"
#include "src/zk/version.h"

static const char usage[] =
	"usage: zkfs [-f] [-o OPTION[,OPTION...]] SOURCE DIR\n"
	"       mount -t zkfs SOURCE DIR [-o OPTION[,OPTION...]]\n"
	"\n"
	"Mount the znodes of a ZooKeeper ensemble at DIR. SOURCE is one of:\n"
	"  host[:port][,...][/chroot]         connect to these servers, as zkcli would\n"
	"  a file, e.g. /etc/zkfs/zoo.cfg     start that server, and mount it\n"
	"  a directory, e.g. /var/lib/zkfs/   start a private server with its data there\n"
	"                                     (created if the name ends in '/')\n"
	"\n"
	"  -f                     stay in the foreground, and log to standard error\n"
	"  -o OPTION[,OPTION...]  set mount options\n"
	"  -h, --help             print this help\n"
	"  -V, --version          print the version\n"
	"\n"
	"Mount options for the connection:\n"
	"  timeout=SECONDS        session timeout, and the wait for a server (default 10)\n"
	"  soft, hard             without a server: fail after timeout (default), or wait\n"
	"  fg, bg                 wait for a server before mounting (default), or do not\n"
	"  stale[=SECONDS]        keep serving reads while there is no quorum\n"
	"  cto, nocto             reads show all finished writes (default), or may lag\n"
	"  onexpire=recover|fail  after the session expires: open a new one (default),\n"
	"                         or fail every operation\n"
	"  jute.maxbuffer=BYTES   the limit for a request (default: zkfsd's, or 1048575)\n"
	"  watch=auto|tree|nodes  one recursive watch, or one per znode (default auto)\n"
	"\n"
	"Mount options for files:\n"
	"  uid=USER, gid=GROUP    owner and group of znodes that have none stored\n"
	"  fmode=OCTAL            mode of files that have none stored (default 0644)\n"
	"  dmode=OCTAL            mode of directories that have none (default 0755)\n"
	"  acl=ACL                ACL of new znodes (default: that of the directory)\n"
	"  link=copy              let link(2) copy the file, instead of failing\n"
	"  ephemeral              create files as ephemeral znodes\n"
	"  emptydir               show empty znodes without children as directories\n"
	"  sync, async            commit each write, or commit on close (default)\n"
	"  commit=SECONDS         also commit an open file after this idle time\n"
	"  noinotify              raise no inotify events for changes by other clients\n"
	"\n"
	"Mount options for local access:\n"
	"  rw, ro                 allow changes (default), or refuse them\n"
	"  exec, noexec           allow programs to run (default), or refuse them\n"
	"  symfollow, nosymfollow\n"
	"                         follow symbolic links (default), or refuse to\n"
	"  links=inside|any       follow only links within the mount (default), or all\n"
	"  allow_other            let all users use the mount (default for root)\n"
	"  allow_root             let only the mounting user and root use it\n"
	"  public                 open a private server's port to all local users\n"
	"\n"
	"Mount options for authentication and encryption:\n"
	"  auth=SCHEME:LOGIN      log in, e.g. auth=digest:user:password\n"
	"  authfile=FILE          read such logins from FILE, one per line\n"
	"  tls                    connect with TLS\n"
	"  ca=FILE                trusted CAs (default: those of the system)\n"
	"  cert=FILE, key=FILE    client certificate and its private key\n"
	"  sasl                   log in with SASL, by default with a Kerberos ticket\n"
	"  jaas=FILE              take the SASL login from this JAAS file\n"
	"  principal=NAME         the servers' principal (default zookeeper/HOST)\n"
	"\n"
	"Other mount options:\n"
	"  cache=SIZE             memory for cached znodes and inodes, e.g. 64m\n"
	"                         (default 230m, or less if memory is limited)\n"
	"  history.retain=TIME    how long a private server keeps old values, e.g. 2h\n"
	"                         (default 1d; 0 turns history off)\n"
	"  loglevel=LEVEL         error, warn, info (default) or debug\n"
	"  debug                  the same as loglevel=debug: trace each request\n"
	"  auto_unmount           unmount when zkfs is killed\n"
	"  remount                change ro, noexec and nosymfollow of an existing mount\n"
	"\n"
	"Unmount with 'umount DIR' or 'fusermount3 -u DIR'. See zkfs(8).\n";

/* ---- SOURCE and DIR ---- */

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

/* Set options->source_kind from options->source. Returns 0, or an exit status. */
static int classify_source(struct fs_options *options, struct error *ret_error)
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
 * Set options->dir to DIR as an absolute path, or return an exit status. A mount whose daemon died
 * answers every call on it with ENOTCONN; it is named by its parent then, to be cleaned up.
 */
static int resolve_dir(struct fs_options *options, const char *dir, struct error *ret_error)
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

/* ---- the whole line ---- */

/* A server of the mount's own needs most of their common memory. */
static int64_t default_cache_size(const struct fs_options *options)
{
	enum { CACHE_SIZE = 230 << 20, SHARE_ALONE = 4, SHARE_WITH_SERVER = 16 };
	size_t share = options->source_kind == FS_SOURCE_ENSEMBLE ? SHARE_ALONE : SHARE_WITH_SERVER;

	return number_min((int64_t)(memory_limit_of_process(0) / share), CACHE_SIZE);
}

/*
 * A link is followed again for each connection, because certbot and Kubernetes renew a certificate
 * by changing one. But a link that will not last, such as /dev/stdin, is followed now.
 */
static void resolve_short_lived(char **file, const char *dir)
{
	char *target = NULL;

	if (*file && (needs_is_hidden(dir, *file) || needs_is_hidden("/proc", *file)))
		target = realpath(*file, NULL);
	if (!target)
		return;
	free(*file);
	*file = target;
}

static int check_tls(const struct fs_options *options, struct error *ret_error)
{
	if (!options->tls && (options->ca || options->cert || options->key))
		return error_set(ret_error, FS_EXIT_USAGE,
				 "options 'ca', 'cert' and 'key' need option 'tls'");
	if (options->key && !options->cert)
		return error_set(ret_error, FS_EXIT_USAGE, "option 'key' needs option 'cert'");
	if (options->tls && options->source_kind == FS_SOURCE_EMBEDDED)
		return error_set(ret_error, FS_EXIT_USAGE,
				 "an embedded replica has no TLS: leave option 'tls' out, or write "
				 "SOURCE as host:port or a zoo.cfg");
	return FS_EXIT_OK;
}

static int check_sasl(const struct fs_options *options, struct error *ret_error)
{
	if (!options->sasl && (options->jaas || options->principal))
		return error_set(ret_error, FS_EXIT_USAGE,
				 "options 'jaas' and 'principal' need option 'sasl'");
	return FS_EXIT_OK;
}

static int check_history(const struct fs_options *options, struct error *ret_error)
{
	if (options->history_retain && options->source_kind != FS_SOURCE_EMBEDDED)
		return error_set(ret_error, FS_EXIT_USAGE,
				 "option 'history.retain' is for an embedded server; for other "
				 "servers, set it in zoo.cfg");
	return FS_EXIT_OK;
}

static int take_operands(struct fs_options *options, int count, char **operands,
			 struct error *ret_error)
{
	int status;

	if (count != 2)
		return error_set(ret_error, FS_EXIT_USAGE,
				 "SOURCE and DIR are needed, %d operand%s given; see "
				 "'zkfs --help'",
				 count, count == 1 ? " was" : "s were");
	options->source = mem_strdup(operands[0]);
	options->fsname = mem_strdup(operands[0]);
	if (options->remount)
		return resolve_dir(options, operands[1], ret_error);
	status = classify_source(options, ret_error);
	if (!status)
		status = check_tls(options, ret_error);
	if (!status)
		status = check_sasl(options, ret_error);
	if (!status)
		status = check_history(options, ret_error);
	if (!status)
		status = resolve_dir(options, operands[1], ret_error);
	if (status)
		return status;
	options->default_cache_size = default_cache_size(options);
	if (options->cache_size == 0)
		options->cache_size = options->default_cache_size;
	resolve_short_lived(&options->ca, options->dir);
	resolve_short_lived(&options->cert, options->dir);
	resolve_short_lived(&options->key, options->dir);
	return FS_EXIT_OK;
}

static bool is_mount_helper(const char *program)
{
	const char *slash = strrchr(program, '/');

	return strncmp(slash ? slash + 1 : program, "mount.", 6) == 0;
}

int command_line_parse(struct fs_options *options, int argc, char **argv, bool *ret_done,
		       struct error *ret_error)
{
	static const struct option long_options[] = {
		{"help", no_argument, NULL, 'h'},
		{"version", no_argument, NULL, 'V'},
		{0},
	};
	bool helper = is_mount_helper(argv[0]);
	char *lists[64];
	size_t list_count = 0;
	bool sloppy = false;
	int status = FS_EXIT_OK;
	int c;

	*ret_done = false;
	fs_options_init(options);
	optind = 1;
	while ((c = mistyped_getopt(argc, argv, helper ? "sfnvN:t:o:" : "fho:V", long_options,
				    ret_error)) != -1) {
		if (c == 'h' || c == 'V') {
			if (c == 'h')
				fputs(usage, stdout);
			else
				printf("zkfs %s (%s)\n", PACKAGE_VERSION, zk_build);
			*ret_done = true;
			return FS_EXIT_OK;
		}
		if (c == '?')
			return error_set(ret_error, FS_EXIT_USAGE, "%s; see 'zkfs --help'",
					 ret_error->text);
		if (c == 'o' && list_count == sizeof(lists) / sizeof(*lists))
			return error_set(ret_error, FS_EXIT_USAGE,
					 "-o is given too often; separate the options with commas");
		if (c == 'f' && helper)
			options->fake = true;
		else if (c == 'f')
			options->foreground = true;
		else if (c == 's')
			sloppy = true;
		else if (c == 'o')
			lists[list_count++] = optarg;
	}
	for (size_t i = 0; i < list_count && status == FS_EXIT_OK; i++)
		status = fs_options_apply(options, lists[i], sloppy, ret_error);
	options->allow_other = !options->allow_root && (options->has_allow_other || geteuid() == 0);
	return status ? status : take_operands(options, argc - optind, argv + optind, ret_error);
}
