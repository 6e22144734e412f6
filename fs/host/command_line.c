#include "fs/host/command_line.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config.h"
#include "fs/host/operands.h"
#include "src/base/mem.h"
#include "src/base/memory_limit.h"
#include "src/base/mistyped.h"
#include "src/base/needs.h"
#include "src/base/number.h"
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
		return operands_resolve_dir(options, operands[1], ret_error);
	status = operands_classify_source(options, ret_error);
	if (!status)
		status = check_tls(options, ret_error);
	if (!status)
		status = check_sasl(options, ret_error);
	if (!status)
		status = check_history(options, ret_error);
	if (!status)
		status = operands_resolve_dir(options, operands[1], ret_error);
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
