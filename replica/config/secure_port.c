#include "replica/config/secure_port.h"

#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"

static void take(struct config *config, const char *host, int port)
{
	config->is_secure_port_of_line = true;
	config->secure_client_port = port;
	if (strcmp(host, "0.0.0.0") == 0)
		return;
	free(config->secure_client_port_address);
	config->secure_client_port_address = mem_strdup(host);
}

/* Returns whether a note overrides the line. The key wins over a note, except over "closed". */
static bool take_note(struct config *config)
{
	struct noted_port note = port_notes_get(&config->port_notes, PORT_SECURE, config->myid);

	/* A TLS-only zoo.cfg would be left without a port. */
	config->is_secure_port_closed =
		note.is_closed && config->has_members_in_data_dir && !config->is_plain_port_fixed;
	if (config->is_secure_port_closed && config->secure_client_port >= 0) {
		config_warn_of(config, "secureClientPort",
			       "is ignored, because a reconfig has closed the port");
		config->secure_client_port = -1;
	}
	if (note.host && config->secure_client_port < 0)
		take(config, note.host, note.number);
	free(note.host);
	return note.is_noted && !note.is_closed;
}

/* As QuorumPeerConfig.setupSecureClientPort, but a reconfig can't update a read-only zoo.cfg. */
static int take_line(struct config *config, const struct quorum_server *self)
{
	if (config->secure_client_port >= 0 &&
	    config->secure_client_port != self->secure_client_port) {
		if (!config->has_members_in_data_dir)
			return config_fail_missing(
				config, "secureClientPort",
				"contradicts the TLS port in this server's own server line");
		config_warn_of(config, "secureClientPort",
			       "is ignored, because a reconfig has moved the port");
	}
	take(config, self->secure_client_host, self->secure_client_port);
	return 0;
}

int secure_port_choose(struct config *config, const struct quorum_server *self)
{
	if (!self)
		return 0;
	config->is_secure_line_ignored = take_note(config);
	return self->secure_client_host && !config->is_secure_line_ignored ? take_line(config, self)
									   : 0;
}
