#include "replica/driver/driver_listen.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_store.h"
#include "replica/driver/preflight.h"
#include "replica/store/data_dir.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/client_servers.h"

enum {
	/* Between tries to listen where the clients are to be. */
	MOVE_INTERVAL_MS = 2000,
	/* Names of ZK_SERVERS_MAX servers: no more than a client takes. */
	ADDRESSES_SIZE_MAX = 32 << 10,
};

/* NULL is, too. */
static bool is_any_address(const char *host)
{
	return !host || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0;
}

static char *make_address(const char *host, int port)
{
	if (is_any_address(host))
		host = "127.0.0.1";
	return mem_printf(strchr(host, ':') ? "[%s]:%d" : "%s:%d", host, port);
}

/* Where a mount with or without TLS reaches another server. Nothing is added if it can't. */
static void append_address(struct buf *text, const struct config *config,
			   const struct quorum_server *server)
{
	const char *host = server->client_host;
	int port = host ? server->client_port : config->client_port;

	if (config->mount.has_tls && config->secure_client_port >= 0) {
		host = NULL;
		port = config->secure_client_port;
	} else if (!config->mount.has_tls && config->client_port < 0) {
		return;
	}
	if (is_any_address(host))
		host = server->addresses[0].host;
	if (port > 0)
		buf_printf(text, strchr(host, ':') ? ",[%s]:%d" : ",%s:%d", host, port);
}

char *driver_addresses(const struct driver *driver)
{
	const struct driver_servers *servers = &driver->servers;
	const struct driver_ports *ports = driver->ports;
	size_t count = 1;
	struct buf text;
	char *addresses;

	buf_init(&text, ADDRESSES_SIZE_MAX);
	if (ports->mount_listener && (driver->config->mount.has_tls || !ports->listener))
		buf_printf(&text, "127.0.0.1:%d", listener_port(ports->mount_listener));
	else
		buf_append_text(&text, ports->address);
	for (size_t i = 0; i < servers->count; i++)
		if (&servers->servers[i] != driver->self && ++count <= ZK_SERVERS_MAX)
			append_address(&text, driver->config, &servers->servers[i]);
	addresses = bytes_dup(buf_bytes(&text));
	buf_release(&text);
	return addresses;
}

void driver_log_ports(const struct driver *driver)
{
	const struct driver_ports *ports = driver->ports;
	struct listener *listener = driver->config->mount.is_embedded && ports->mount_listener
					    ? ports->mount_listener
					    : ports->listener;
	char *plain = listener ? listener_describe(listener) : NULL;
	char *secure = ports->secure_listener ? listener_describe(ports->secure_listener) : NULL;

	log_info("node", "serves clients %s%s%s%s%s; its last transaction is 0x%" PRIx64,
		 plain ? "at " : "", plain ? plain : "", plain && secure ? " and " : "",
		 secure ? "with TLS at " : "", secure ? secure : "",
		 (uint64_t)store_state(driver->store)->logged_zxid);
	free(secure);
	free(plain);
}

static int open_listener(struct driver *driver, const char *host, int port, bool is_secure,
			 struct listener **ret_listener, struct error *ret_error)
{
	const struct config *config = driver->config;
	int backlog = config->listen_backlog > 0 ? config->listen_backlog : SOMAXCONN;
	struct conn_options options = driver_client_options(
		driver, is_secure || config->client_port_unification, !is_secure);
	int error = listener_open(driver->loop, host, (uint16_t)port, backlog, &options,
				  driver_accept_client, driver, ret_listener);

	if (error < 0)
		return error_set(ret_error, error, "can't listen on %s port %d: %s",
				 host ? host : "any address,", port, strerror(-error));
	return 0;
}

static void rewrite_address(const char *dir, const char *address)
{
	int error = data_dir_write_address(dir, address);

	if (error < 0)
		log_warn("node", "the new client address can't be written to %s: %s", dir,
			 strerror(-error));
}

/* What others on this machine find in dataDir. Only a start waits for the disk. */
static int tell_address(struct driver *driver, const char *host, int port, struct error *ret_error)
{
	char *address = make_address(host, port);
	int error = 0;

	if (driver->ports->address)
		driver_change_file(driver, driver->data_path, address, rewrite_address);
	else
		error = data_dir_write_address(driver->data_path, address);
	if (error < 0) {
		free(address);
		return error_set(ret_error, error, "%s: can't be written to: %s", driver->data_path,
				 strerror(-error));
	}
	free(driver->ports->address);
	driver->ports->address = address;
	return 0;
}

/* In place of the listener that is there. */
static int listen_at(struct driver *driver, const char *host, int port, struct error *ret_error)
{
	struct listener *listener;
	char *copy;
	int error = open_listener(driver, host, port, false, &listener, ret_error);

	if (error < 0)
		return error;
	error = tell_address(driver, host, listener_port(listener), ret_error);
	if (error < 0) {
		listener_close(listener);
		return error;
	}
	copy = host ? mem_strdup(host) : NULL;
	listener_close(driver->ports->listener);
	free(driver->ports->client_host);
	driver->ports->listener = listener;
	driver->ports->client_host = copy;
	driver->ports->client_port = listener_port(listener);
	return 0;
}

static bool listens_at(const struct driver *driver, const char *host, int port)
{
	if (!driver->ports->listener || driver->ports->client_port != port)
		return false;
	if (is_any_address(host) || is_any_address(driver->ports->client_host))
		return is_any_address(host) && is_any_address(driver->ports->client_host);
	return strcmp(driver->ports->client_host, host) == 0;
}

/* A listener at all addresses of a port keeps every other one from it. */
static void give_port_up(struct driver *driver)
{
	listener_close(driver->ports->listener);
	driver->ports->listener = NULL;
}

static int move_to(struct driver *driver, const struct quorum_server *self, struct error *ret_error)
{
	/* Only a leader has its quorum port open, so an attempt to listen would not tell. */
	if (preflight_is_client_port_taken(driver->loop, driver->config, self))
		return error_set(ret_error, -EADDRINUSE,
				 "port %d is this server's secure, quorum or election port",
				 self->client_port);
	if (driver->ports->client_port == self->client_port)
		give_port_up(driver);
	return listen_at(driver, self->client_host, self->client_port, ret_error);
}

void driver_move_clients(struct driver *driver)
{
	const struct quorum_server *self = driver->self;
	bool was_open = driver->ports->listener != NULL;
	bool is_known = driver->ports->move_due_ms != 0;
	struct error why;

	driver->ports->move_due_ms = 0;
	if (!self->client_host || listens_at(driver, self->client_host, self->client_port))
		return;
	if (driver->config->client_port < 0) {
		log_warn("node",
			 "this server stays TLS-only and ignores port %d of its new line; to allow "
			 "plain text, set clientPort in %s",
			 self->client_port, driver->config->file);
		return;
	}
	if (driver->config->is_plain_port_fixed) {
		log_warn("node", "this server keeps its clientPort, and ignores the client address "
				 "of its new line");
		return;
	}
	if (move_to(driver, self, &why) == 0) {
		driver_log_ports(driver);
		return;
	}
	driver->ports->move_due_ms = loop_now_ms(driver->loop) + MOVE_INTERVAL_MS;
	if (!is_known)
		log_error("node",
			  "%s; the ensemble's configuration names that address; until it can be "
			  "used, clients are served at %s",
			  why.text, driver->ports->address);
	if (!was_open || driver->ports->listener ||
	    listen_at(driver, driver->ports->client_host, driver->ports->client_port, &why) == 0)
		return;
	driver_fail(driver, "node", why.text);
}

static void make_way(struct driver *driver, struct listener **listener, const char *host, int port)
{
	if (!*listener ||
	    !preflight_is_peer_port(driver->loop, driver->config, driver->self, host, port))
		return;
	log_warn("node",
		 "client port %d is closed, because a reconfig made it this server's quorum or "
		 "election port; to open it again, correct the line and restart the server",
		 port);
	listener_close(*listener);
	*listener = NULL;
}

void driver_make_way_for_peers(struct driver *driver)
{
	struct driver_ports *ports = driver->ports;

	make_way(driver, &ports->listener, ports->client_host, ports->client_port);
	make_way(driver, &ports->secure_listener, driver->config->secure_client_port_address,
		 ports->secure_client_port);
}

static int listen_for_tls(struct driver *driver, struct error *ret_error)
{
	const char *host = driver->config->secure_client_port_address;
	int error = open_listener(driver, host, driver->config->secure_client_port, true,
				  &driver->ports->secure_listener, ret_error);

	if (error < 0)
		return error;
	driver->ports->secure_client_port = listener_port(driver->ports->secure_listener);
	if (driver->ports->listener)
		return 0;
	return tell_address(driver, host, driver->ports->secure_client_port, ret_error);
}

/* This is the only port of an embedded replica. */
static int listen_for_mount(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	struct driver_ports *ports = driver->ports;
	struct conn_options options = driver_client_options(driver, config->mount.has_tls, true);
	int error;

	if (config->mount.has_tls && config->secure_client_port < 0 &&
	    !config->client_port_unification)
		return error_set(ret_error, -EINVAL,
				 "%s: the mount option 'tls' needs secureClientPort or "
				 "client.portUnification",
				 config->file);
	error = listener_adopt(driver->loop, config->mount.fd, SOMAXCONN, &options,
			       driver_accept_client, driver, &ports->mount_listener);
	if (error < 0)
		return error_set(ret_error, error, "can't listen on --mount-fd: %s",
				 strerror(-error));
	if (!config->mount.is_embedded)
		return 0;
	ports->client_port = listener_port(ports->mount_listener);
	return tell_address(driver, NULL, ports->client_port, ret_error);
}

int driver_listen(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	int error = 0;

	driver->ports->client_port = driver->ports->secure_client_port = -1;
	if (config->mount.fd)
		error = listen_for_mount(driver, ret_error);
	if (error == 0 && config->client_port >= 0 && driver->ports->client_port < 0)
		error = listen_at(driver, config->client_port_address, config->client_port,
				  ret_error);
	if (error == 0 && config->secure_client_port >= 0)
		error = listen_for_tls(driver, ret_error);
	return error;
}

void driver_unlisten(struct driver *driver)
{
	listener_close(driver->ports->listener);
	listener_close(driver->ports->secure_listener);
	listener_close(driver->ports->mount_listener);
	driver->ports->mount_listener = NULL;
	driver->ports->listener = NULL;
	driver->ports->secure_listener = NULL;
	driver->ports->move_due_ms = 0;
}
