#include "replica/config/plain_port.h"

#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"

static void take(struct config *config, const char *host, int port)
{
	config->is_client_port_of_line = config->client_port != port;
	config->client_port = port;
	if (strcmp(host, "0.0.0.0") == 0)
		return;
	free(config->client_port_address);
	config->client_port_address = mem_strdup(host);
}

/* Whether a reconfig has given the number of clientPort to the TLS port. */
static bool has_become_secure_port(const struct config *config)
{
	return config->has_members_in_data_dir && config->is_secure_port_of_line &&
	       !config->is_client_port_of_line && config->client_port == config->secure_client_port;
}

/* Returns whether a note overrides the line. The key wins over a note, except over "closed". */
static bool take_note(struct config *config)
{
	struct noted_port note = port_notes_get(&config->port_notes, PORT_PLAIN, config->myid);

	config->is_plain_port_closed = note.is_closed && config->has_members_in_data_dir;
	if (config->is_plain_port_closed && config->client_port >= 0) {
		config_warn_of(config, "clientPort",
			       "is ignored, because a reconfig has closed the port");
		config->client_port = -1;
	}
	if (note.is_none)
		config->is_plain_port_fixed = true;
	if (note.host && !config->is_plain_port_fixed &&
	    (config->client_port < 0 || has_become_secure_port(config))) {
		config->client_port = -1; /* The note applies even if it has the key's number. */
		take(config, note.host, note.number);
	}
	free(note.host);
	return note.is_closed ? config->is_plain_port_closed : note.is_noted;
}

static bool collides(const struct config *config, const struct quorum_server *self)
{
	return quorum_server_has_peer_port(self, self->client_host, self->client_port) ||
	       quorum_server_has_client_port(self, config->secure_client_port_address,
					     config->secure_client_port);
}

static void ignore_line(struct config *config, const struct quorum_server *self)
{
	const struct place place = {.file = config->file, .key = "clientPort"};

	config->is_client_line_ignored = true;
	if (config->client_port >= 0)
		config_warn(
			config, &place,
			"this server keeps port %d, regardless of the line that a reconfig gave it",
			config->client_port);
	else if (self->client_host && config->is_plain_port_closed)
		config_warn(config, &place,
			    "port %d of this server's line stays closed until you remove the first "
			    "line of %s",
			    self->client_port, config->dynamic_config_file);
	else if (self->client_host)
		config_warn(
			config, &place,
			"is not set, so this server stays TLS-only and ignores port %d of its line",
			self->client_port);
}

/* As QuorumPeerConfig.setupClientPort, but a reconfig can't update a read-only zoo.cfg. */
static int take_line(struct config *config, const struct quorum_server *self)
{
	if (config->client_port >= 0 && config->client_port != self->client_port) {
		if (!config->has_members_in_data_dir)
			return config_fail_missing(
				config, "clientPort",
				"contradicts the client address in this server's own server line");
		config_warn_of(config, "clientPort",
			       "is ignored, because a reconfig has moved the port");
	}
	take(config, self->client_host, self->client_port);
	return 0;
}

void plain_port_read_own_line(struct config *config, const struct quorum_server *self)
{
	config->is_plain_port_fixed = self && !self->client_host && config->client_port < 0 &&
				      (config->secure_client_port >= 0 || self->secure_client_host);
}

int plain_port_choose(struct config *config, const struct quorum_server *self)
{
	bool is_stored = config_version(config) > 0;
	bool has_part = self && self->client_host;
	bool has_other = config->client_port >= 0 || config->secure_client_port >= 0;
	int error = 0;

	/* Earlier releases stored lines with colliding ports, and wrote no note. */
	if ((self && (take_note(config) || config->is_plain_port_fixed)) ||
	    (has_part && is_stored && has_other && collides(config, self)))
		ignore_line(config, self);
	else if (has_part)
		error = take_line(config, self);
	if (error < 0)
		return error;
	/* A line may have one number for both ports, at different addresses. */
	if ((!has_part || config->is_client_line_ignored) && has_become_secure_port(config)) {
		config_warn_of(config, "clientPort",
			       "is ignored, because a reconfig has made it the TLS port");
		config->client_port = -1;
		config->is_plain_port_closed = true;
	}
	if (config->client_port < 0)
		config->is_plain_port_fixed = true;
	if (config->client_port < 0 && config->client_port_address && !is_stored)
		return config_fail_missing(config, "clientPortAddress", "needs clientPort");
	if (config->client_port < 0 && config->secure_client_port < 0)
		return config_fail_missing(config, "clientPort", "is missing");
	return config_refuse_empty(config, "clientPortAddress", config->client_port_address);
}
