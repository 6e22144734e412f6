#ifndef CLIENT_CONFIG_FILE_H
#define CLIENT_CONFIG_FILE_H

#include "src/base/error.h"
#include "src/base/properties.h"
#include "src/zk/client_servers.h"

/*
 * Finds and reads client.properties for zkcli and the mount, and knows which servers it is for.
 * See PROPERTIES in zkcli(1).
 */
#define CONFIG_FILE_SERVER_KEY "zkcli.server"

typedef void config_warn_fn(const char *format, ...) __attribute__((format(printf, 1, 2)));

struct config_request {
	const char *path; /* NULL: $ZKCLI_CONFIG, or else the file is searched for */
	bool has_servers; /* The user has named the servers. */
	config_warn_fn *warn;
};

struct config_file {
	config_warn_fn *warn;
	char *path; /* NULL: there is no file */
	struct properties properties;
	bool has_server_key;
	bool is_foreign;           /* It was read, and its text does not mention zkcli. */
	const char *server;        /* the value of zkcli.server, or its default */
	struct zk_servers servers; /* the same, parsed; empty without a file */
};

/*
 * Returns 0 or a negative errno. The caller releases both files in either case. skipped becomes the
 * first file that was skipped although it names servers, or may do so. Its list of servers is empty
 * if they are unknown. It is not trusted, and serves only for config_file_allows.
 */
int config_file_load(struct config_file *file, struct config_file *skipped,
		     const struct config_request *request, struct error *ret_error);
void config_file_release(struct config_file *file);

/*
 * If the file names every server of a connect string, returns that string with the file's ports for
 * those that were left out; the caller frees it. Otherwise returns NULL. Hosts are compared as they
 * are written, so that DNS does not decide who gets a login.
 */
char *config_file_match(const struct config_file *file, const char *server);

/*
 * Whether the skipped file would have led to the chosen servers too, so that zkcli may change their
 * data. given is the user's connect string, or NULL.
 */
bool config_file_allows(const struct config_file *skipped, const char *given, const char *chosen);

#endif
