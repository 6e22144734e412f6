/* The ensemble of a configuration, as the text that its servers exchange. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration.h"
#include "replica/config/dynamic_config.h"

static bool is_member(const struct config *config, const struct quorum_server *server)
{
	return !config->is_joiner || server->id != config->myid;
}

static void write_groups(const struct config *config, struct buf *text)
{
	for (size_t i = 0; i < config->group_count; i++)
		buf_printf(text, "group.%" PRId64 "=%s\n", config->groups[i].id,
			   config->groups[i].members);
	for (size_t i = 0; i < config->server_count; i++)
		if (is_member(config, &config->servers[i]))
			buf_printf(text, "weight.%" PRId64 "=%" PRId64 "\n", config->servers[i].id,
				   config->servers[i].weight);
}

uint64_t config_version(const struct config *config)
{
	return config->dynamic_config_file ? dynamic_config_version(config->dynamic_config_file)
					   : 0;
}

bool config_has_secure_line(const struct config *config)
{
	for (size_t i = 0; i < config->server_count; i++)
		if (config->servers[i].secure_client_host)
			return true;
	return false;
}

void config_write_members(const struct config *config, struct buf *text)
{
	for (size_t i = 0; i < config->server_count; i++)
		if (is_member(config, &config->servers[i]))
			quorum_server_write(text, &config->servers[i]);
	if (config->group_count > 0)
		write_groups(config, text);
	buf_printf(text, "version=%" PRIx64, config_version(config));
}
