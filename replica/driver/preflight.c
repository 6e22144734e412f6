#include "replica/driver/preflight.h"

#include <errno.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "replica/peers/peers_loopback.h"
#include "replica/store/data_dir.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/resolver.h"

/* ---- directories ---- */

/* access(2) lets root write to /proc and /sys, but mkdir(2) does not. */
static int try_directory(const char *path)
{
	struct statfs disk;
	struct stat file;

	if (stat(path, &file) < 0 || statfs(path, &disk) < 0)
		return -errno;
	if (!S_ISDIR(file.st_mode))
		return -ENOTDIR;
	if (disk.f_type == PROC_SUPER_MAGIC || disk.f_type == SYSFS_MAGIC)
		return -EPERM;
	return eaccess(path, W_OK | X_OK) < 0 ? -errno : 0;
}

/* Return the nearest path that exists, from the databases upwards. The caller frees it. */
static char *find_existing(const char *directory)
{
	char *path = data_dir_databases(directory);
	struct stat file;
	char *slash;

	while (lstat(path, &file) < 0 && (slash = strrchr(path, '/')) && path[1])
		slash[slash == path] = '\0';
	return path;
}

static bool is_in_memory(const char *directory)
{
	char *path = find_existing(directory);
	struct statfs disk;
	bool is_so = statfs(path, &disk) == 0 &&
		     (disk.f_type == TMPFS_MAGIC || (uint32_t)disk.f_type == RAMFS_MAGIC);

	free(path);
	return is_so;
}

const char *preflight_find_volatile(const struct config *config)
{
	if (is_in_memory(config->data_dir))
		return "dataDir";
	return is_in_memory(config->data_log_dir) ? "dataLogDir" : NULL;
}

static void warn_if_in_memory(const char *key, const char *directory)
{
	if (is_in_memory(directory))
		log_warn("store",
			 "%s, %s, is not durable: it is on tmpfs or ramfs, and a reboot loses the "
			 "acknowledged writes in it; move it to a disk",
			 key, directory);
}

static int check_directory(const struct config *config, const char *key, const char *directory,
			   struct error *ret_error)
{
	char *path = find_existing(directory);
	struct stat file;
	bool is_made;
	int error;

	error = try_directory(path);
	is_made = strlen(path) >= strlen(directory);
	if (error == -EACCES && !is_made && config->root_creates_dirs && eaccess(path, X_OK) == 0)
		error = 0;
	if (error)
		error_set(ret_error, error, "%s: %s: %s can't be %s: %s", config->file, key,
			  is_made ? path : directory, is_made ? "written to" : "created",
			  strerror(-error));
	if (error == -EACCES && stat(path, &file) == 0)
		error_set(ret_error, error, "%s; %s belongs to user %u, and zkfsd runs as user %u",
			  ret_error->text, path, (unsigned)file.st_uid, (unsigned)geteuid());
	free(path);
	return error;
}

/* ---- ports ---- */

struct port {
	const char *key;
	const char *host; /* NULL: all addresses */
	int number;
	bool is_for_peers; /* a foreign address then means all addresses (peers_listen.h) */
};

enum { PORTS_MAX = 2 + 2 * QUORUM_SERVER_ADDRESSES_MAX };

static const struct quorum_server *own_line(const struct config *config)
{
	return config_is_ensemble(config) ? config_self(config) : NULL;
}

/* The ports without which a start fails. The HTTP ports are not among them. */
static size_t list_ports(const struct config *config, const struct quorum_server *self,
			 struct port ports[PORTS_MAX])
{
	size_t count = 0;

	if (config->client_port >= 0)
		ports[count++] = (struct port){"clientPort", config->client_port_address,
					       config->client_port, false};
	if (config->secure_client_port >= 0)
		ports[count++] =
			(struct port){"secureClientPort", config->secure_client_port_address,
				      config->secure_client_port, false};
	for (size_t i = 0; self && i < self->address_count; i++) {
		const struct quorum_address *at = &self->addresses[i];
		const char *host = config->quorum_listen_on_all_ips ? NULL : at->host;

		ports[count++] = (struct port){"the quorum port", host, at->quorum_port, true};
		ports[count++] = (struct port){"the election port", host, at->election_port, true};
	}
	return count;
}

static bool collide(struct loop *loop, const struct port *a, const struct port *b)
{
	char texts[2][ADDRESS_TEXT_SIZE];
	union address addresses[2];

	if (a->number != b->number || a->number == 0 || strcmp(a->key, b->key) == 0)
		return false;
	if (address_is_any(a->host) || address_is_any(b->host))
		return true;
	if (resolver_first_address(loop, a->host, &addresses[0]) < 0 ||
	    resolver_first_address(loop, b->host, &addresses[1]) < 0)
		return false;
	address_host(&addresses[0].any, texts[0]);
	address_host(&addresses[1].any, texts[1]);
	return strcmp(texts[0], texts[1]) == 0;
}

bool preflight_is_peer_port(struct loop *loop, const struct config *config,
			    const struct quorum_server *self, const char *host, int port)
{
	const struct port client = {"clientPort", host, port, false};
	struct port ports[PORTS_MAX];
	size_t count = list_ports(config, self, ports);

	for (size_t i = 0; i < count; i++)
		if (ports[i].is_for_peers && collide(loop, &client, &ports[i]))
			return true;
	return false;
}

/* A client port gives way to a port for peers that a reconfig has chosen (driver_move.h). */
static bool gives_way(const struct config *config, const struct port *a, const struct port *b)
{
	return config_version(config) > 0 && a->is_for_peers != b->is_for_peers;
}

int preflight_check(struct loop *loop, const struct config *config, struct error *ret_error)
{
	struct port ports[PORTS_MAX];
	size_t count = list_ports(config, own_line(config), ports);
	int error;

	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < i; k++)
			if (collide(loop, &ports[k], &ports[i]) &&
			    !gives_way(config, &ports[k], &ports[i]))
				return error_set(ret_error, -EADDRINUSE,
						 "%s: %s and %s are both %d", config->file,
						 ports[k].key, ports[i].key, ports[i].number);
	warn_if_in_memory("dataDir", config->data_dir);
	if (strcmp(config->data_log_dir, config->data_dir) != 0)
		warn_if_in_memory("dataLogDir", config->data_log_dir);
	error = check_directory(config, "dataDir", config->data_dir, ret_error);
	return error ? error
		     : check_directory(config, "dataLogDir", config->data_log_dir, ret_error);
}

static int try_port(struct loop *loop, const struct port *port)
{
	const char *host = address_is_any(port->host) ? "0.0.0.0" : port->host;
	const int on = 1;
	union address address;
	int fd, error = resolver_first_address(loop, host, &address);

	if (error)
		return error;
	address_set_port(&address, (uint16_t)port->number);
	fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -errno;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
	    bind(fd, &address.any, sizeof(address)) < 0)
		error = -errno;
	(void)close(fd); /* nothing was sent */
	return error;
}

static void warn_of_loopback(struct loop *loop, const struct config *config)
{
	const struct quorum_server *self = config_is_ensemble(config) ? config_self(config) : NULL;
	struct peers_places places;
	const struct peers_loopback_check check = {.places = &places,
						   .myid = config->myid,
						   .servers = config->servers,
						   .server_count = config->server_count,
						   .may_block = true};
	union address address;
	char *warning;

	if (!self || config->quorum_listen_on_all_ips)
		return;
	/* A name that does not resolve is no fault here: the file may be for another machine. */
	for (size_t i = 0; i < self->address_count; i++)
		if (resolver_first_address(loop, self->addresses[i].host, &address) < 0)
			return;
	peers_places_find(loop, &places, self, false, 0);
	warning = peers_loopback_warning(loop, &check);
	if (warning)
		log_warn("peers", "%s", warning);
	free(warning);
}

int preflight_try_ports(struct loop *loop, const struct config *config, struct buf *notes,
			struct error *ret_error)
{
	struct port ports[PORTS_MAX];
	size_t count = list_ports(config, own_line(config), ports);

	for (const struct port *port = ports; port < ports + count; port++) {
		int error = try_port(loop, port);

		if (error == -EADDRINUSE)
			buf_printf(notes, "# %s, %d, is in use: a start fails until it is free\n",
				   port->key, port->number);
		else if (error && !(port->is_for_peers && error == -EADDRNOTAVAIL))
			return error_set(ret_error, error, "can't listen on %s port %d: %s",
					 port->host ? port->host : "any address,", port->number,
					 strerror(-error));
	}
	warn_of_loopback(loop, config);
	return 0;
}
