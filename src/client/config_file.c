#include "src/client/config_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/mistyped.h"
#include "src/base/spelling.h"
#include "src/base/text.h"

#define DEFAULT_SERVER "localhost:2181"

/* ---- reading ---- */

void config_file_release(struct config_file *file)
{
	free(file->path);
	properties_release(&file->properties);
	zk_servers_release(&file->servers);
	*file = (struct config_file){.warn = file->warn, .server = DEFAULT_SERVER};
}

static bool may_mention_zkcli(const char *text, size_t size)
{
	struct buf decoded;
	bool is_mentioned;

	buf_init(&decoded, SIZE_MAX);
	is_mentioned =
		text_decode(&decoded, text, size).phrase ||
		(decoded.size > 0 && memmem(decoded.data, decoded.size, "zkcli", strlen("zkcli")));
	buf_release(&decoded);
	return is_mentioned;
}

/* The status is that of the very file that was read. */
static int read_properties(struct config_file *file, const char *path, int flags,
			   struct stat *ret_status, struct error *ret_error)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC | flags);
	char *text = NULL;
	size_t size = 0;
	int error;

	file->path = mem_strdup(path);
	if (fd < 0)
		return error_of_file(ret_error, mistyped_path(path).text);
	error = fstat(fd, ret_status) < 0 ? -errno
					  : disk_read_rest(fd, PROPERTIES_SIZE_MAX, &text, &size);
	(void)close(fd); /* nothing was written */
	if (error)
		return error_set(ret_error, error, "%s: %s", path, strerror(-error));
	if (properties_parse(&file->properties, text, size) < 0)
		error = error_set(ret_error, -EINVAL, "%s:%d: %s", path,
				  file->properties.error_line, file->properties.error);
	file->has_server_key = properties_find(&file->properties, CONFIG_FILE_SERVER_KEY);
	file->is_foreign = !may_mention_zkcli(text, size);
	free(text);
	return error;
}

static int parse_servers(struct config_file *file, struct error *ret_error)
{
	const struct property *property =
		properties_find(&file->properties, CONFIG_FILE_SERVER_KEY);
	const char *fault;

	if (!property)
		return zk_servers_parse(file->server, &file->servers, ret_error);
	(void)text_unquote(property->value); /* the quotes are optional */
	file->server = property->value;
	fault = text_find_oddity(file->server);
	if (!fault && zk_servers_parse(file->server, &file->servers, ret_error) == 0)
		return 0;
	return error_set(ret_error, -EINVAL, "%s:%d: %s: %s", file->path, property->line,
			 property->key, fault ? fault : ret_error->text);
}

/* ---- searching ---- */

static bool has_trusted_owner(const struct stat *status)
{
	return status->st_uid == 0 || status->st_uid == geteuid();
}

static const char *find_danger(const struct stat *link, const struct stat *status)
{
	if (!has_trusted_owner(link) || !has_trusted_owner(status))
		return "it belongs to another user";
	return status->st_mode & S_IWOTH ? "everybody can write to it" : NULL;
}

/* Returns whether there is one. */
static bool warn_of_near_miss(const struct config_file *file)
{
	bool has_near_miss = false;

	for (size_t i = 0; i < file->properties.count; i++) {
		const struct property *property = &file->properties.entries[i];

		if (!spelling_is_near_miss(property->key, CONFIG_FILE_SERVER_KEY))
			continue;
		file->warn("%s:%d: %s is not %s, so the file is skipped", file->path,
			   property->line, property->key, CONFIG_FILE_SERVER_KEY);
		has_near_miss = true;
	}
	return has_near_miss;
}

/* A closed directory zkfs hides a file. A closed home or working directory is usual under sudo. */
static bool is_hidden(const char *path, int error)
{
	char *copy = mem_strdup(path);
	bool is_so = error == -EACCES && disk_exists(dirname(copy));

	free(copy);
	return is_so;
}

/* Moves the file to skipped. */
static void remember(struct config_file *file, struct config_file *skipped, bool is_understood)
{
	struct error ignored;

	*skipped = *file;
	*file = (struct config_file){.warn = skipped->warn};
	if (is_understood)
		(void)parse_servers(skipped, &ignored); /* A failure leaves the list empty. */
}

/*
 * Leaves the file empty if it is skipped. A file that may be another program's is mentioned only
 * if zkcli needs a server from it. A FIFO of that name must not block.
 */
static int try_path(struct config_file *file, struct config_file *skipped, const char *path,
		    bool needs_server, struct error *ret_error)
{
	struct stat link = {0}, status = {0};
	const char *danger;
	bool may_name_servers;
	int error;

	if (lstat(path, &link) < 0 && !is_hidden(path, -errno))
		return 0;
	error = read_properties(file, path, O_NONBLOCK | O_NOCTTY, &status, ret_error);
	danger = find_danger(&link, &status);
	if (file->has_server_key && !danger)
		return error;
	may_name_servers = file->has_server_key || (error && error != -EISDIR && !file->is_foreign);
	if (file->has_server_key)
		file->warn("%s is skipped, because %s", path, danger);
	else if (needs_server && error)
		file->warn("%s; the file is skipped", ret_error->text);
	else if (needs_server && file->properties.count == 0)
		file->warn("%s is skipped, because it has no properties", path);
	else if (warn_of_near_miss(file))
		may_name_servers = true;
	if (may_name_servers && !skipped->path)
		remember(file, skipped, file->has_server_key && !error);
	config_file_release(file);
	return 0;
}

/* Returns NULL if the user has no home. */
static char *user_path(void)
{
	const char *directory = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");

	if (directory && *directory)
		return mem_printf("%s/zkfs/client.properties", directory);
	return home && *home ? mem_printf("%s/.config/zkfs/client.properties", home) : NULL;
}

static int search(struct config_file *file, struct config_file *skipped, bool needs_server,
		  struct error *ret_error)
{
	char *own = user_path();
	const char *paths[] = {"./client.properties", own, "/etc/zkfs/client.properties"};
	int error = 0;

	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths) && !file->path; i++)
		if (paths[i])
			error = try_path(file, skipped, paths[i], needs_server, ret_error);
	free(own);
	return error;
}

int config_file_load(struct config_file *file, struct config_file *skipped,
		     const struct config_request *request, struct error *ret_error)
{
	const char *path = request->path ? request->path : getenv("ZKCLI_CONFIG");
	struct stat status;
	int error = 0;

	*file = *skipped = (struct config_file){.warn = request->warn, .server = DEFAULT_SERVER};
	if (!path)
		error = search(file, skipped, !request->has_servers, ret_error);
	else if (*path || request->path)
		error = read_properties(file, path, 0, &status, ret_error);
	if (!error && file->path)
		error = parse_servers(file, ret_error);
	if (!error || path || !request->has_servers)
		return error;
	/* A broken file that nobody asked for must not stop a script that names its servers. */
	file->warn("%s; the file is skipped", ret_error->text);
	config_file_release(file);
	return 0;
}

/* ---- matching ---- */

/* Returns 0 if the server is not named. */
static uint16_t find_port(const struct zk_servers *named, const struct zk_server *server)
{
	uint16_t port = 0;

	for (size_t i = 0; i < named->count; i++) {
		if (strcasecmp(named->servers[i].host, server->host) != 0)
			continue;
		if (named->servers[i].port == server->port)
			return server->port;
		if (!server->has_port && port == 0)
			port = named->servers[i].port;
	}
	return port;
}

char *config_file_match(const struct config_file *file, const char *server)
{
	struct zk_servers given;
	bool are_named = true;
	struct error why;
	struct buf text;
	char *complete;

	if (zk_servers_parse(server, &given, &why) < 0)
		return NULL;
	buf_init(&text, SIZE_MAX);
	for (size_t i = 0; i < given.count && are_named; i++) {
		const char *host = given.servers[i].host;
		uint16_t port = find_port(&file->servers, &given.servers[i]);

		are_named = port != 0;
		buf_printf(&text, strchr(host, ':') ? "%s[%s]:%u" : "%s%s:%u", i > 0 ? "," : "",
			   host, port);
	}
	buf_append_text(&text, given.chroot);
	complete = are_named ? bytes_dup(buf_bytes(&text)) : NULL;
	buf_release(&text);
	zk_servers_release(&given);
	return complete;
}

/* Whether every server of the connect string is named, with the port that a connection uses. */
static bool names_all(const struct zk_servers *named, const struct zk_servers *servers)
{
	for (size_t i = 0; i < servers->count; i++)
		if (find_port(named, &servers->servers[i]) != servers->servers[i].port)
			return false;
	return true;
}

bool config_file_allows(const struct config_file *skipped, const char *given, const char *chosen)
{
	/* To servers that the user gave, a file can only add ports. */
	char *completed = given ? config_file_match(skipped, given) : NULL;
	bool would_choose = given ? completed != NULL : skipped->path != NULL;
	struct zk_servers servers;
	struct error why;
	bool are_same;

	free(completed);
	if (!would_choose)
		return true;
	if (zk_servers_parse(chosen, &servers, &why) < 0)
		return false;
	are_same = names_all(&skipped->servers, &servers) &&
		   (given || strcmp(skipped->servers.chroot, servers.chroot) == 0);
	zk_servers_release(&servers);
	return are_same;
}
