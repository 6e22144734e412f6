#ifndef CLI_CONFIG_FILE_H
#define CLI_CONFIG_FILE_H

#include "src/base/properties.h"
#include "src/cli/settings.h"
#include "src/zk/client_servers.h"

/* Finds and reads client.properties, and knows which servers it is for. See zkcli(1). */
#define CONFIG_FILE_SERVER_KEY "zkcli.server"

struct config_file {
	char *path; /* NULL: there is no file */
	struct properties properties;
	bool has_server_key;
	const char *server;        /* the value of zkcli.server, or its default */
	struct zk_servers servers; /* the same, parsed; empty without a file */
};

/* Returns 0 or a negative errno. The caller releases the file in either case. */
int config_file_load(struct config_file *file, const struct settings *settings,
		     struct error *ret_error);
void config_file_release(struct config_file *file);

/*
 * If the file names every server of a connect string, returns that string with the file's ports for
 * those that were left out; the caller frees it. Otherwise returns NULL. Hosts are compared as they
 * are written, so that DNS does not decide who gets a login.
 */
char *config_file_match(const struct config_file *file, const char *server);

#endif
