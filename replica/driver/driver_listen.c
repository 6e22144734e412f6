#include "replica/driver/driver_listen.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_store.h"
#include "replica/store/data_dir.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/client_servers.h"

enum {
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

	if (config->mount.has_tls && server->secure_client_host) {
		host = server->secure_client_host;
		port = server->secure_client_port;
	} else if (config->mount.has_tls && config->secure_client_port >= 0) {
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
	if (ports->mount_listener && (driver->config->mount.has_tls || !ports->plain.listener))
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
					    : ports->plain.listener;
	char *plain = listener ? listener_describe(listener) : NULL;
	char *secure = ports->secure.listener ? listener_describe(ports->secure.listener) : NULL;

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

/* Only a start waits for the disk. */
int driver_tell_address(struct driver *driver, const char *host, int port, struct error *ret_error)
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

int driver_listen_at(struct driver *driver, struct driver_port *port, const char *host, int number,
		     struct error *ret_error)
{
	bool is_secure = port == &driver->ports->secure;
	struct listener *listener;
	char *copy;
	int error = open_listener(driver, host, number, is_secure, &listener, ret_error);

	if (error < 0)
		return error;
	if (!is_secure || !driver->ports->plain.listener)
		error = driver_tell_address(driver, host, listener_port(listener), ret_error);
	if (error < 0) {
		listener_close(listener);
		return error;
	}
	copy = host ? mem_strdup(host) : NULL;
	listener_close(port->listener);
	free(port->host);
	port->listener = listener;
	port->host = copy;
	port->number = listener_port(listener);
	return 0;
}

bool driver_listens_at(const struct driver_port *port, const char *host, int number)
{
	if (!port->listener || port->number != number)
		return false;
	if (is_any_address(host) || is_any_address(port->host))
		return is_any_address(host) && is_any_address(port->host);
	return strcmp(port->host, host) == 0;
}

void driver_close_port(struct driver_port *port)
{
	listener_close(port->listener);
	port->listener = NULL;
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
	ports->plain.number = listener_port(ports->mount_listener);
	return driver_tell_address(driver, NULL, ports->plain.number, ret_error);
}

int driver_listen(struct driver *driver, struct error *ret_error)
{
	const struct config *config = driver->config;
	struct driver_ports *ports = driver->ports;
	int error = 0;

	ports->plain.number = ports->secure.number = -1;
	if (config->mount.fd)
		error = listen_for_mount(driver, ret_error);
	if (error == 0 && config->client_port >= 0 && ports->plain.number < 0)
		error = driver_listen_at(driver, &ports->plain, config->client_port_address,
					 config->client_port, ret_error);
	if (error == 0 && config->secure_client_port >= 0)
		error = driver_listen_at(driver, &ports->secure, config->secure_client_port_address,
					 config->secure_client_port, ret_error);
	return error;
}

void driver_unlisten(struct driver *driver)
{
	struct driver_ports *ports = driver->ports;

	driver_close_port(&ports->plain);
	driver_close_port(&ports->secure);
	listener_close(ports->mount_listener);
	ports->mount_listener = NULL;
	ports->plain.move_due_ms = ports->secure.move_due_ms = 0;
}
