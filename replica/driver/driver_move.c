#include "replica/driver/driver_move.h"

#include <errno.h>
#include <string.h>

#include "replica/driver/driver_clients.h"
#include "replica/driver/driver_listen.h"
#include "replica/driver/preflight.h"
#include "src/base/log.h"

enum { MOVE_INTERVAL_MS = 2000 };

/* A client part of a line. The host is NULL if the line lacks it. */
struct part {
	const char *host;
	int number;
};

static struct part part_of(const struct quorum_server *line, enum port_kind kind)
{
	return kind == PORT_PLAIN
		       ? (struct part){line->client_host, line->client_port}
		       : (struct part){line->secure_client_host, line->secure_client_port};
}

static struct driver_port *port_of(const struct driver *driver, enum port_kind kind)
{
	return kind == PORT_PLAIN ? &driver->ports->plain : &driver->ports->secure;
}

static enum port_kind other_than(enum port_kind kind)
{
	return kind == PORT_PLAIN ? PORT_SECURE : PORT_PLAIN;
}

/* ---- ports that the line has dropped ---- */

/* The mount got its list of servers at its start, and has only ports of one kind in it. */
static bool is_needed_by_mount(const struct driver *driver, enum port_kind kind)
{
	return driver->config->mount.fd && driver->config->mount.has_tls == (kind == PORT_SECURE);
}

static bool is_dropped(const struct driver *driver, enum port_kind kind)
{
	return port_of(driver, kind)->was_in_line && !part_of(driver->self, kind).host &&
	       part_of(driver->self, other_than(kind)).host && !is_needed_by_mount(driver, kind);
}

static void close_if_dropped(struct driver *driver, enum port_kind kind)
{
	struct driver_port *port = port_of(driver, kind);
	const struct driver_port *other = port_of(driver, other_than(kind));
	struct part wanted = part_of(driver->self, other_than(kind));
	struct error why;

	if (port->number < 0 || !is_dropped(driver, kind) ||
	    !driver_listens_at(other, wanted.host, wanted.number))
		return;
	log_info("node", "closes its %s port %d, which its new line does not have",
		 kind == PORT_PLAIN ? "plain" : "TLS", port->number);
	driver_close_port(port);
	port->number = -1;
	if (kind == PORT_SECURE)
		return;
	driver_close_plain_clients(driver);
	if (driver_tell_address(driver, other->host, other->number, &why) < 0)
		log_warn("node", "%s", why.text);
}

/* ---- moves ---- */

static bool is_ignored(const struct driver *driver, enum port_kind kind)
{
	if (kind == PORT_SECURE || !driver->config->is_plain_port_fixed)
		return false;
	if (driver->config->is_plain_port_closed)
		log_warn("node",
			 "this server stays TLS-only and ignores port %d of its new line; to allow "
			 "plain text, remove the first line of its newest dynamic file, and "
			 "restart it",
			 driver->self->client_port);
	else if (driver->config->client_port < 0)
		log_warn("node",
			 "this server stays TLS-only and ignores port %d of its new line; to allow "
			 "plain text, set clientPort in %s",
			 driver->self->client_port, driver->config->file);
	else
		log_warn("node", "this server keeps its clientPort, and ignores the client address "
				 "of its new line");
	return true;
}

static int prepare_tls(struct driver *driver, struct error *ret_error)
{
	if (!config_can_serve_tls(driver->config))
		return error_set(ret_error, -EINVAL,
				 "TLS port %d needs ssl.keyStore.location, ssl.trustStore.location "
				 "and a restart",
				 driver->self->secure_client_port);
	return tls_setup_open_clients(&driver->tls, driver->config, driver->loop, ret_error);
}

/* A listener at all addresses of a port keeps every other one from it. */
static void free_number(struct driver *driver, enum port_kind kind, int number)
{
	struct driver_port *port = port_of(driver, kind);
	struct driver_port *other = port_of(driver, other_than(kind));

	if (port->number == number)
		driver_close_port(port);
	if (other->number == number &&
	    (other->move_due_ms != 0 || is_dropped(driver, other_than(kind))))
		driver_close_port(other);
}

static int try_move(struct driver *driver, enum port_kind kind, struct part to,
		    struct error *ret_error)
{
	/* Only a leader has its quorum port open, so an attempt to listen would not tell. */
	if (preflight_is_peer_port(driver->loop, driver->config, driver->self, to.host, to.number))
		return error_set(ret_error, -EADDRINUSE,
				 "port %d is this server's quorum or election port", to.number);
	if (kind == PORT_SECURE && prepare_tls(driver, ret_error) < 0)
		return -EINVAL;
	free_number(driver, kind, to.number);
	return driver_listen_at(driver, port_of(driver, kind), to.host, to.number, ret_error);
}

/* Returns false if the move has to be tried again. */
static bool move(struct driver *driver, enum port_kind kind)
{
	struct driver_port *port = port_of(driver, kind);
	struct part to = part_of(driver->self, kind);
	struct error why;

	if (!to.host)
		return true;
	if (!driver_listens_at(port, to.host, to.number)) {
		if (is_ignored(driver, kind))
			return true;
		if (try_move(driver, kind, to, &why) < 0) {
			if (!port->has_failed_move)
				log_error("node",
					  "%s; the ensemble's configuration names that address; "
					  "until it can be used, clients are served at %s",
					  why.text, driver->ports->address);
			port->has_failed_move = true;
			return false;
		}
		driver_log_ports(driver);
	}
	port->was_in_line = true;
	return true;
}

/* A failed move has closed the port to free its number. The other port may have that by now. */
static void open_again(struct driver *driver, enum port_kind kind)
{
	struct driver_port *port = port_of(driver, kind);
	struct error why;

	if (port->listener || port->number < 0 ||
	    driver_listen_at(driver, port, port->host, port->number, &why) == 0)
		return;
	port->number = -1;
	if (port_of(driver, other_than(kind))->listener)
		log_error("node", "%s", why.text);
	else
		driver_fail(driver, "node", why.text);
}

bool driver_move_clients(struct driver *driver)
{
	bool was_open[] = {driver->ports->plain.listener, driver->ports->secure.listener};
	bool has_ended = false;

	for (enum port_kind kind = PORT_PLAIN; kind <= PORT_SECURE; kind++) {
		struct driver_port *port = port_of(driver, kind);

		if (port->move_due_ms == 0)
			continue;
		port->move_due_ms =
			move(driver, kind) ? 0 : loop_now_ms(driver->loop) + MOVE_INTERVAL_MS;
		has_ended = has_ended || port->move_due_ms == 0;
	}
	for (enum port_kind kind = PORT_PLAIN; kind <= PORT_SECURE; kind++)
		close_if_dropped(driver, kind);
	for (enum port_kind kind = PORT_PLAIN; kind <= PORT_SECURE; kind++)
		if (was_open[kind])
			open_again(driver, kind);
	return has_ended;
}

msec_t driver_move_due_ms(const struct driver *driver)
{
	msec_t plain_ms = driver->ports->plain.move_due_ms;

	return plain_ms != 0 ? plain_ms : driver->ports->secure.move_due_ms;
}

void driver_begin_moves(struct driver *driver)
{
	const struct config *config = driver->config;
	struct driver_ports *ports = driver->ports;

	ports->plain.was_in_line = config->is_client_port_of_line || config->is_plain_port_closed ||
				   (driver->self->client_host && config->client_port >= 0);
	ports->secure.was_in_line = config->is_secure_port_of_line || config->is_secure_port_closed;
	if (config->is_client_line_ignored && !config->is_plain_port_fixed &&
	    driver->self->client_host)
		ports->plain.move_due_ms = loop_now_ms(driver->loop);
	if (config->is_secure_line_ignored && driver->self->secure_client_host)
		ports->secure.move_due_ms = loop_now_ms(driver->loop);
}

/* ---- notes ---- */

/* A plain port that the line has dropped stays only if no lasting TLS port replaces it. */
static bool keeps_plain_port(const struct driver *driver)
{
	const struct driver_ports *ports = driver->ports;

	return ports->plain.was_in_line && ports->plain.number >= 0 &&
	       (ports->secure.number < 0 ||
		(ports->secure.was_in_line && !driver->self->secure_client_host));
}

static bool is_member(const struct driver *driver)
{
	return members_find(zab_members(replica_zab(driver->replica)), driver->config->myid) !=
	       NULL;
}

static char *make_note(const struct driver *driver, enum port_kind kind)
{
	const struct driver_port *port = port_of(driver, kind);
	bool has_part = part_of(driver->self, kind).host != NULL;
	bool is_needed;

	if ((!has_part && port->was_in_line && port->number < 0) ||
	    (kind == PORT_PLAIN && driver->config->is_plain_port_closed))
		return port_note_make(kind, driver->config->myid, NULL, PORT_NOTE_CLOSED);
	if (kind == PORT_PLAIN && driver->config->is_plain_port_fixed)
		return has_part ? port_note_make(kind, driver->config->myid, NULL, PORT_NOTE_NONE)
				: NULL;
	/* The next start takes the line of a removed server from zoo.cfg, which may be outdated. */
	if (has_part && (kind == PORT_PLAIN || is_member(driver)))
		is_needed = port->move_due_ms != 0;
	else if (kind == PORT_PLAIN)
		is_needed = keeps_plain_port(driver);
	else
		is_needed = port->was_in_line;
	return is_needed ? port_note_make(kind, driver->config->myid, port->host, port->number)
			 : NULL;
}

struct port_notes driver_port_notes(const struct driver *driver)
{
	return (struct port_notes){.plain = make_note(driver, PORT_PLAIN),
				   .secure = make_note(driver, PORT_SECURE)};
}

/* ---- a new line ---- */

static bool is_same_part(struct part a, struct part b)
{
	return a.host && b.host ? strcmp(a.host, b.host) == 0 && a.number == b.number
				: a.host == b.host;
}

static void warn_of_open_plain_port(const struct driver *driver,
				    const struct quorum_server *old_self)
{
	const struct driver_port *plain = &driver->ports->plain;

	if (driver->self->client_host || plain->number < 0 || keeps_plain_port(driver))
		return;
	if (old_self->client_host && !driver->config->is_plain_port_fixed)
		log_warn("node",
			 "this server's new line has no client port, so port %d closes at the next "
			 "restart unless clientPort is set",
			 plain->number);
	else if (driver->self->secure_client_host && !plain->was_in_line)
		log_warn(
			"node",
			"this server's new line has only a TLS port, but plain port %d stays open, "
			"because clientPort is set",
			plain->number);
}

bool driver_follow_own_line(struct driver *driver, const struct quorum_server *old_self)
{
	bool has_changed = false;

	for (enum port_kind kind = PORT_PLAIN; kind <= PORT_SECURE; kind++) {
		if (is_same_part(part_of(old_self, kind), part_of(driver->self, kind)))
			continue;
		port_of(driver, kind)->move_due_ms = loop_now_ms(driver->loop);
		port_of(driver, kind)->has_failed_move = false;
		has_changed = true;
	}
	if (!has_changed)
		return false;
	(void)driver_move_clients(driver); /* the caller stores the notes in any case */
	warn_of_open_plain_port(driver, old_self);
	return true;
}

static void make_way(struct driver *driver, struct driver_port *port)
{
	if (!port->listener || !preflight_is_peer_port(driver->loop, driver->config, driver->self,
						       port->host, port->number))
		return;
	log_warn("node",
		 "client port %d is closed, because a reconfig made it this server's quorum or "
		 "election port; to open it again, correct the line and restart the server",
		 port->number);
	driver_close_port(port);
}

void driver_make_way_for_peers(struct driver *driver)
{
	make_way(driver, &driver->ports->plain);
	make_way(driver, &driver->ports->secure);
}
