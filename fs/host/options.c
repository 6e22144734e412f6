#include "fs/host/options.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/mistyped.h"
#include "src/base/number.h"
#include "src/base/siphash.h"
#include "src/base/text.h"
#include "src/base/workdir.h"
#include "src/client/auth_file.h"
#include "src/sasl/principal.h"
#include "src/zk/acl.h"
#include "src/zk/client.h"
#include "src/zk/opcode.h"

/* Options of mount(8) and fstab that are for others, or that hold anyway. */
static const char *const ignored_options[] = {
	"defaults",
	"_netdev",
	"nofail",
	"noauto",
	"auto",
	"user",
	"nouser",
	"users",
	"nousers",
	"owner",
	"noowner",
	"group",
	"nogroup",
	"atime",
	"noatime",
	"relatime",
	"norelatime",
	"diratime",
	"nodiratime",
	"strictatime",
	"nostrictatime",
	"lazytime",
	"nolazytime",
	"dirsync",
	"iversion",
	"noiversion",
	"mand",
	"nomand",
	"nodev",
	"nosuid",
	"suid",
	"dev",
	"silent",
	"loud",
	"seclabel",
	"posix",
	"default_permissions",
};

/* The same by their beginnings. A remount passes on what the kernel lists of a FUSE mount. */
static const char *const ignored_prefixes[] = {
	"x-", "X-", "comment=", "user=", "user_id=", "group_id=",
};

static bool is_listed(const char *const *names, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(names[i], name) == 0)
			return true;
	return false;
}

/* Seconds, with decimals, as milliseconds: "10", "2.5". */
static bool parse_seconds(const char *text, int32_t *ret_ms)
{
	char *end;
	double seconds;

	if (!text || !*text)
		return false;
	seconds = strtod(text, &end);
	if (*end || !(seconds > 0) || seconds > 86400)
		return false;
	*ret_ms = (int32_t)(seconds * 1000);
	return *ret_ms > 0;
}

static bool set_timeout(struct fs_options *options, const char *value)
{
	return parse_seconds(value, &options->timeout_ms);
}

static bool set_log_level(struct fs_options *options, const char *value)
{
	return log_parse_level(value, &options->log_level);
}

static bool set_debug(struct fs_options *options, const char *value)
{
	options->log_level = LOG_LEVEL_DEBUG;
	return !value;
}

static bool set_commit(struct fs_options *options, const char *value)
{
	return parse_seconds(value, &options->commit_ms);
}

static bool set_stale(struct fs_options *options, const char *value)
{
	int64_t seconds;
	int32_t ms;

	if (!value)
		options->stale_ms = FS_STALE_UNLIMITED;
	else if (number_parse(value, NUMBER_DIGITS, 0, INT32_MAX,
			      &seconds)) /* it may be more than a day */
		options->stale_ms = seconds * 1000;
	else if (parse_seconds(value, &ms))
		options->stale_ms = ms;
	else
		return false;
	return true;
}

static bool set_acl(struct fs_options *options, const char *value)
{
	struct zk_acls acls;
	struct buf memory;
	bool valid;

	buf_init(&memory, ZK_JUTE_MAXBUFFER_DEFAULT);
	valid = value && zk_acls_parse(value, &memory, &acls) == 0;
	buf_release(&memory);
	if (!valid)
		return false;
	free(options->acl);
	options->acl = mem_strdup(value);
	options->has_acl = true;
	return true;
}

static bool set_uid(struct fs_options *options, const char *value)
{
	const struct passwd *user = value ? getpwnam(value) : NULL;
	int64_t number;

	if (user)
		options->uid = user->pw_uid;
	else if (number_parse(value, NUMBER_DIGITS, 0, UINT32_MAX - 1, &number))
		options->uid = (uid_t)number;
	else
		return false;
	return true;
}

static bool set_gid(struct fs_options *options, const char *value)
{
	const struct group *group = value ? getgrnam(value) : NULL;
	int64_t number;

	if (group)
		options->gid = group->gr_gid;
	else if (number_parse(value, NUMBER_DIGITS, 0, UINT32_MAX - 1, &number))
		options->gid = (gid_t)number;
	else
		return false;
	return true;
}

static bool set_mode(const char *value, mode_t *ret_mode)
{
	int64_t number;

	if (!number_parse(value, NUMBER_OCTAL, 0, 0777, &number))
		return false;
	*ret_mode = (mode_t)number;
	return true;
}

static bool set_file_mode(struct fs_options *options, const char *value)
{
	options->has_file_mode = true;
	return set_mode(value, &options->file_mode);
}

static bool set_dir_mode(struct fs_options *options, const char *value)
{
	options->has_dir_mode = true;
	return set_mode(value, &options->dir_mode);
}

/* A smaller buffer holds no useful request; no server takes a larger one. */
enum { JUTE_MAXBUFFER_MIN = 1024, JUTE_MAXBUFFER_MAX = 1 << 30 };

static bool set_jute_maxbuffer(struct fs_options *options, const char *value)
{
	int64_t number;

	if (!number_parse(value, NUMBER_DIGITS, JUTE_MAXBUFFER_MIN, JUTE_MAXBUFFER_MAX, &number))
		return false;
	options->jute_maxbuffer = (size_t)number;
	return true;
}

#define CACHE_SIZE_MIN INT64_C(16384)
#define CACHE_SIZE_MAX (INT64_C(1) << 40)

/* The form is that of size= for tmpfs. */
static bool set_cache(struct fs_options *options, const char *value)
{
	static const char units[] = "kKmMgG";
	const char *unit;
	int64_t number;
	char *end;
	int shift;

	if (!value || *value < '0' || *value > '9')
		return false;
	number = strtoll(value, &end, 10);
	unit = *end && !end[1] ? strchr(units, *end) : NULL;
	shift = unit ? 10 + (int)(unit - units) / 2 * 10 : 0;
	if ((*end && !unit) || number > CACHE_SIZE_MAX >> shift || number << shift < CACHE_SIZE_MIN)
		return false;
	options->cache_size = number << shift;
	return true;
}

/* The form is that of zoo.cfg. */
static bool set_history_retain(struct fs_options *options, const char *value)
{
	static const char *const units[] = {"ms", "s", "m", "h", "d"};
	size_t digit_count = value ? strspn(value, "0123456789") : 0;

	if (digit_count == 0 ||
	    (strcmp(value, "0") != 0 &&
	     !is_listed(units, sizeof(units) / sizeof(*units), value + digit_count)))
		return false;
	free(options->history_retain);
	options->history_retain = mem_strdup(value);
	return true;
}

static bool set_watch(struct fs_options *options, const char *value)
{
	static const char *const names[] = {"auto", "tree", "nodes"};

	for (size_t i = 0; value && i < sizeof(names) / sizeof(*names); i++) {
		if (strcmp(value, names[i]) == 0) {
			options->watch = (enum fs_watch)i;
			return true;
		}
	}
	return false;
}

static bool set_file(char **file, const char *value)
{
	if (!value || !*value)
		return false;
	/* The error of a missing file would show a misplaced login. */
	if (strcmp(mistyped_path(value).text, value) != 0 && access(value, F_OK) < 0)
		return false;
	free(*file);
	*file = workdir_path(value);
	return true;
}

static bool set_principal(struct fs_options *options, const char *value)
{
	struct principal principal;

	if (!value || principal_parse(value, &principal) < 0)
		return false;
	principal_release(&principal);
	free(options->principal);
	options->principal = mem_strdup(value);
	return true;
}

static bool set_onexpire(struct fs_options *options, const char *value)
{
	if (!value || (strcmp(value, "recover") != 0 && strcmp(value, "fail") != 0))
		return false;
	options->fails_on_expire = strcmp(value, "fail") == 0;
	return true;
}

static bool set_link(struct fs_options *options, const char *value)
{
	options->link_copies = value && strcmp(value, "copy") == 0;
	return options->link_copies;
}

static bool set_links(struct fs_options *options, const char *value)
{
	if (!value || (strcmp(value, "inside") != 0 && strcmp(value, "any") != 0))
		return false;
	options->follows_any_link = strcmp(value, "any") == 0;
	return true;
}

static bool add_auth(struct fs_options *options, const char *text)
{
	const char *colon = text ? strchr(text, ':') : NULL;

	if (!colon || colon == text || options->auth_count == ZK_CLIENT_AUTHS_MAX)
		return false;
	options->auths =
		mem_realloc(options->auths, (options->auth_count + 2) * sizeof(*options->auths));
	options->auths[options->auth_count++] = mem_strdup(text);
	options->auths[options->auth_count] = NULL;
	return true;
}

static void print_warning(const char *sentence)
{
	fprintf(stderr, "zkfs: warning: %s\n", sentence);
}

/* The reader is lenient, so that a line of fstab with an empty auth file keeps mounting. */
int fs_options_read_authfile(struct fs_options *options, const char *path, struct error *ret_error)
{
	struct auth_file file = {.warn = print_warning, .is_lenient = true};
	int error = auth_file_read(&file, path, ret_error);

	for (size_t i = 0; !error && i < file.count; i++)
		if (!add_auth(options, file.logins[i]))
			error = error_set(ret_error, -ENOSPC, "%s: there are too many logins",
					  path);
	auth_file_release(&file);
	return error ? error_set(ret_error, FS_EXIT_USAGE, "option authfile=FILE: %s",
				 ret_error->text)
		     : FS_EXIT_OK;
}

/* apply_option reads the file afterwards, because a fault in it has its own message. */
static bool has_authfile(struct fs_options *options, const char *value)
{
	return value && *value;
}

/* The member of struct fs_options that an option sets. A string has the size 0. */
struct field {
	size_t offset;
	size_t size;
};

#define VALUE(member)                                                                              \
	{                                                                                          \
		offsetof(struct fs_options, member), sizeof((struct fs_options){}.member)          \
	}
#define STRING(member)                                                                             \
	{                                                                                          \
		offsetof(struct fs_options, member), 0                                             \
	}

static const struct mount_option {
	const char *name;
	const char *form; /* for the message about a wrong value */
	bool (*set)(struct fs_options *options, const char *value); /* NULL: it is a file */
	struct field field;
} mount_options[] = {
	{"timeout", "timeout=SECONDS, e.g. timeout=10", set_timeout, VALUE(timeout_ms)},
	{"commit", "commit=SECONDS, e.g. commit=5", set_commit, VALUE(commit_ms)},
	{"stale", "stale or stale=SECONDS, e.g. stale=3600", set_stale, VALUE(stale_ms)},
	{"acl", "acl=SCHEME:ID:PERMS, e.g. acl=world:anyone:cdrwa", set_acl, STRING(acl)},
	{"uid", "uid=NUMBER or uid=NAME of a user on this machine", set_uid, VALUE(uid)},
	{"gid", "gid=NUMBER or gid=NAME of a group on this machine", set_gid, VALUE(gid)},
	{"fmode", "fmode=OCTAL, e.g. fmode=0644", set_file_mode, VALUE(file_mode)},
	{"dmode", "dmode=OCTAL, e.g. dmode=0755", set_dir_mode, VALUE(dir_mode)},
	{"jute.maxbuffer", "jute.maxbuffer=BYTES, 1024 or more", set_jute_maxbuffer,
	 VALUE(jute_maxbuffer)},
	{"cache", "cache=SIZE in bytes, or with k, m or g; from 16k to 1024g", set_cache,
	 VALUE(cache_size)},
	{"history.retain", "history.retain=0, or a number with ms, s, m, h or d",
	 set_history_retain, STRING(history_retain)},
	{"watch", "watch=auto, watch=tree or watch=nodes", set_watch, VALUE(watch)},
	{"link", "link=copy", set_link, VALUE(link_copies)},
	{"links", "links=inside or links=any", set_links, VALUE(follows_any_link)},
	{"loglevel", "loglevel=error, warn, info or debug", set_log_level, VALUE(log_level)},
	{"debug", "debug, without a value", set_debug, VALUE(log_level)},
	{"onexpire", "onexpire=recover or onexpire=fail", set_onexpire, VALUE(fails_on_expire)},
	{"auth", "auth=SCHEME:CREDENTIALS, e.g. auth=digest:user:password", add_auth, VALUE(auths)},
	{"authfile", "authfile=FILE, a readable file with SCHEME:CREDENTIALS on each line",
	 has_authfile, VALUE(auths)},
	{"ca", "ca=FILE, the trusted CA certificates", NULL, STRING(ca)},
	{"cert", "cert=FILE, the client certificate", NULL, STRING(cert)},
	{"key", "key=FILE, the private key of cert", NULL, STRING(key)},
	{"jaas", "jaas=FILE, a JAAS configuration with a section Client", NULL, STRING(jaas)},
	{"principal", "principal=SERVICE/HOST, the Kerberos principal of the servers",
	 set_principal, STRING(principal)},
};

/* Options without a value, and the bool that each sets. */
static const struct flag_option {
	const char *name;
	size_t offset;
	bool value;
} flag_options[] = {
	{"sync", offsetof(struct fs_options, sync), true},
	{"async", offsetof(struct fs_options, sync), false},
	{"ro", offsetof(struct fs_options, read_only), true},
	{"rw", offsetof(struct fs_options, read_only), false},
	{"remount", offsetof(struct fs_options, remount), true},
	{"noexec", offsetof(struct fs_options, noexec), true},
	{"exec", offsetof(struct fs_options, noexec), false},
	{"nosymfollow", offsetof(struct fs_options, nosymfollow), true},
	{"symfollow", offsetof(struct fs_options, nosymfollow), false},
	{"auto_unmount", offsetof(struct fs_options, auto_unmount), true},
	{"allow_root", offsetof(struct fs_options, allow_root), true},
	{"ephemeral", offsetof(struct fs_options, ephemeral), true},
	{"emptydir", offsetof(struct fs_options, emptydir), true},
	{"allow_other", offsetof(struct fs_options, has_allow_other), true},
	{"noinotify", offsetof(struct fs_options, inotify), false},
	{"hard", offsetof(struct fs_options, hard), true},
	{"soft", offsetof(struct fs_options, hard), false},
	{"nocto", offsetof(struct fs_options, nocto), true},
	{"cto", offsetof(struct fs_options, nocto), false},
	{"bg", offsetof(struct fs_options, retries_in_background), true},
	{"fg", offsetof(struct fs_options, retries_in_background), false},
	{"public", offsetof(struct fs_options, is_public), true},
	{"tls", offsetof(struct fs_options, tls), true},
	{"sasl", offsetof(struct fs_options, sasl), true},
};

static bool is_ignored(const char *option)
{
	for (size_t i = 0; i < sizeof(ignored_prefixes) / sizeof(*ignored_prefixes); i++)
		if (strncmp(option, ignored_prefixes[i], strlen(ignored_prefixes[i])) == 0)
			return true;
	return is_listed(ignored_options, sizeof(ignored_options) / sizeof(*ignored_options),
			 option);
}

static const struct mount_option *find_option(const char *name)
{
	for (size_t i = 0; i < sizeof(mount_options) / sizeof(*mount_options); i++)
		if (strcmp(mount_options[i].name, name) == 0)
			return &mount_options[i];
	return NULL;
}

static const struct flag_option *find_flag(const char *name)
{
	for (size_t i = 0; i < sizeof(flag_options) / sizeof(*flag_options); i++)
		if (strcmp(flag_options[i].name, name) == 0)
			return &flag_options[i];
	return NULL;
}

static void append_field(const struct fs_options *options, struct field field, struct buf *value)
{
	const void *member = (const char *)options + field.offset;
	const char *string = field.size == 0 ? *(char *const *)member : NULL;

	if (member == &options->auths) {
		for (size_t i = 0; i < options->auth_count; i++)
			buf_append(value, options->auths[i], strlen(options->auths[i]) + 1);
	} else if (member == &options->has_allow_other) {
		/* The kernel lists it also if it was not given, and for allow_root. */
		buf_append(value, &(bool){options->allow_other || options->allow_root},
			   sizeof(bool));
	} else if (member != &options->acl || options->has_acl) {
		buf_append(value, string ? string : member, string ? strlen(string) : field.size);
	}
}

uint64_t fs_options_hash(const struct fs_options *options, const char *name)
{
	const struct mount_option *option = find_option(name);
	const struct flag_option *flag = find_flag(name);
	struct buf value;
	uint64_t hash;

	if (!option && !flag)
		return 0;
	buf_init(&value, SIZE_MAX); /* the options bound it */
	append_field(options, option ? option->field : (struct field){flag->offset, sizeof(bool)},
		     &value);
	buf_append(&value, "", 1);
	hash = siphash((const uint64_t[2]){0}, value.data, value.size);
	buf_release(&value);
	return hash;
}

static void note_given(struct fs_options *options, const char *name)
{
	options->given =
		mem_realloc(options->given, (options->given_count + 1) * sizeof(*options->given));
	options->given[options->given_count++] = name;
}

/* Where an option stands in its list. */
struct list_place {
	bool follows_login; /* so it may be the rest of a password that has a comma */
	bool is_sloppy;     /* mount -s: unknown options are skipped */
};

static int refuse_value(const char *name, const char *value, const char *form,
			const struct list_place *place, struct error *ret_error)
{
	bool is_secret =
		place->follows_login || strcmp(name, "auth") == 0 || strcmp(name, "sasl") == 0;

	return error_set(ret_error, FS_EXIT_USAGE, "option '%s%s%s' is wrong: write it as %s%s",
			 name, value ? "=" : "",
			 is_secret && value ? "..." : mistyped_value(value ? value : "").text,
			 form ? form : name, form ? "" : ", without a value");
}

static int refuse_unknown(const char *text, const struct list_place *place, struct error *ret_error)
{
	if (place->follows_login)
		error_set(ret_error, FS_EXIT_USAGE,
			  "an unknown option follows auth=, and may be part of the password; use "
			  "authfile=FILE for a password with a comma, or put auth= last to see the "
			  "option's name");
	else
		error_set(ret_error, FS_EXIT_USAGE, "unknown option '%s'; see 'zkfs --help'",
			  mistyped_option(text).text);
	if (place->is_sloppy && place->follows_login)
		print_warning(ret_error->text);
	return place->is_sloppy ? FS_EXIT_OK : FS_EXIT_USAGE;
}

static bool set_option(struct fs_options *options, const struct mount_option *option,
		       const char *value)
{
	if (option->set)
		return option->set(options, value);
	return set_file((void *)((char *)options + option->field.offset), value);
}

/* Apply one "name" or "name=value". */
static int apply_option(struct fs_options *options, const char *text,
			const struct list_place *place, struct error *ret_error)
{
	char *name = mem_strdup(text);
	char *value = strchr(name, '=');
	const struct mount_option *option;
	const struct flag_option *flag;
	int status = FS_EXIT_OK;

	if (value)
		*value++ = '\0';
	option = find_option(name);
	flag = find_flag(name);
	if (option || flag)
		note_given(options, option ? option->name : flag->name);
	if (flag && value)
		status = refuse_value(name, value, NULL, place, ret_error);
	else if (flag)
		*(bool *)((char *)options + flag->offset) = flag->value;
	else if (option && !set_option(options, option, value))
		status = refuse_value(name, value, option->form, place, ret_error);
	else if (value && strcmp(name, "authfile") == 0)
		status = fs_options_read_authfile(options, value, ret_error);
	else if (!option && !is_ignored(text))
		status = refuse_unknown(text, place, ret_error);
	free(name);
	return status;
}

/* Every local user can read a command line. With mount -s, any later option may be its password. */
static void hide_login(char *argument, const char *text, const struct list_place *place)
{
	size_t kept_size = text_begins_with(text, "auth=") ? strlen("auth=") : 0;

	if (kept_size || (place->follows_login && place->is_sloppy))
		memset(argument + kept_size, '*', strlen(text) - kept_size);
}

int fs_options_apply(struct fs_options *options, char *list, bool sloppy, struct error *ret_error)
{
	struct list_place place = {.is_sloppy = sloppy};
	char *copy = mem_strdup(list);
	char *rest = copy;
	int status = FS_EXIT_OK;

	/* An ACL has commas itself; its further entries have a colon before any '='. */
	for (char *text; status == FS_EXIT_OK && (text = strsep(&rest, ","));) {
		while (strncmp(text, "acl=", 4) == 0 && rest) {
			const char *end = strchrnul(rest, ',');
			const char *colon = memchr(rest, ':', (size_t)(end - rest));

			if (!colon || memchr(rest, '=', (size_t)(colon - rest)))
				break;
			rest[-1] = ',';
			if (!*end) {
				rest = NULL;
			} else {
				rest[end - rest] = '\0';
				rest = (char *)end + 1;
			}
		}
		hide_login(list + (text - copy), text, &place);
		if (*text)
			status = apply_option(options, text, &place, ret_error);
		place.follows_login |= text_begins_with(text, "auth=");
	}
	free(copy);
	return status;
}

void fs_options_init(struct fs_options *options)
{
	*options = (struct fs_options){
		.timeout_ms = 10000,
		.acl = mem_strdup("world:anyone:cdrwa"),
		.uid = geteuid(),
		.gid = getegid(),
		.file_mode = 0644,
		.dir_mode = 0755,
		.inotify = true,
		.jaas_section = "Client",
		.log_level = LOG_LEVEL_INFO,
	};
}

void fs_options_release(struct fs_options *options)
{
	for (size_t i = 0; i < options->auth_count; i++)
		free(options->auths[i]);
	free(options->auths);
	free(options->given);
	free(options->source);
	free(options->dir);
	free(options->acl);
	free(options->ca);
	free(options->cert);
	free(options->key);
	free(options->jaas);
	free(options->principal);
	free(options->history_retain);
	free(options->fsname);
	config_file_release(&options->config);
	*options = (struct fs_options){0};
}
