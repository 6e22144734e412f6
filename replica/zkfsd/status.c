#include "replica/zkfsd/status.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration.h"
#include "replica/driver/tls_setup.h"
#include "replica/store/data_dir.h"
#include "replica/zkfsd/run_as.h"
#include "src/client/word.h"
#include "src/io/address.h"
#include "src/tls/context.h"

enum { STATUS_FAILED = 1, STATUS_REFUSED = 2, TIMEOUT_MS = 10000, ANSWER_SIZE_MAX = 64 << 10 };

/* The server's own certificate is trusted, whoever signed it: the server is on this machine. */
static int open_tls(const struct config *config, struct tls_context **ret_tls,
		    struct error *ret_error)
{
	const struct config_tls *tls = &config->client_tls;
	struct tls_options options = {.key_store = tls_setup_file(&tls->client_key_store),
				      .trusted_key_store = tls_setup_file(&tls->key_store)};

	if (options.key_store.name) {
		if (tls_context_new(&options, ret_tls, ret_error) == 0)
			return 0;
		fprintf(stderr, "zkfsd: %s; using ssl.keyStore.location\n", ret_error->text);
	}
	options.key_store = options.trusted_key_store;
	return tls_context_new(&options, ret_tls, ret_error);
}

static void print_failure(const struct config *config, int error, const struct error *why)
{
	char *databases = data_dir_databases(config->data_dir);

	if (error == 0)
		printf("The server is running, but not serving: it is waiting for a quorum, or "
		       "synchronizing with its leader.\n");
	else if (data_dir_is_locked(databases))
		printf("The server is running, but its client port does not answer (%s): it may be "
		       "starting, stopping or stuck.\n",
		       why->text);
	else
		printf("Error contacting service. It is probably not running.\n");
	free(databases);
}

/* The mode is NULL if the server is not serving. */
static int ask_mode(const struct config *config, const char *host, int port, const char **ret_mode,
		    struct error *ret_error)
{
	struct word_request request = {
		.host = host, .port = (uint16_t)port, .word = "srvr", .timeout_ms = TIMEOUT_MS};
	const char *mode;
	struct buf answer;
	int error = config->client_port < 0 ? open_tls(config, &request.tls, ret_error) : 0;

	(void)signal(SIGPIPE, SIG_IGN); /* can't fail */
	buf_init(&answer, ANSWER_SIZE_MAX);
	if (error == 0)
		error = word_ask_and_wait(&request, &answer, ret_error);
	mode = error ? NULL : word_srvr_mode(buf_bytes(&answer));
	if (!error && !mode &&
	    !bytes_begins_with(buf_bytes(&answer),
			       bytes_of_text("This ZooKeeper instance is not currently serving")))
		error = error_set(ret_error, -EPROTO,
				  "the answer is not that of a ZooKeeper server");
	buf_release(&answer);
	tls_context_free(request.tls);
	*ret_mode = mode;
	return error;
}

static int ask(const struct config *config, const char *host, int port)
{
	const char *mode;
	struct error why;
	int error = ask_mode(config, host, port, &mode, &why);

	if (error && error != -ECONNREFUSED)
		fprintf(stderr, "zkfsd: %s\n", why.text);
	if (mode)
		printf("Mode: %s\n", mode);
	else
		print_failure(config, error, &why);
	return mode ? 0 : STATUS_FAILED;
}

/* Where it listens; what it found out itself (clientPort=0) it has written down. */
static int find_port(const struct config *config)
{
	int configured =
		config->client_port >= 0 ? config->client_port : config->secure_client_port;
	char *databases = data_dir_databases(config->data_dir);
	char *address = data_dir_read_address(databases);
	char *colon = address ? strrchr(address, ':') : NULL;
	int port = configured == 0 && colon ? (int)strtol(colon + 1, NULL, 10) : configured;

	free(address);
	free(databases);
	return port;
}

static const char *find_host(const struct config *config)
{
	const char *configured = config->client_port < 0 ? config->secure_client_port_address
							 : config->client_port_address;

	return address_is_any(configured) ? "localhost" : configured;
}

bool status_has_leader(const struct config *config)
{
	const char *mode;
	struct error why;

	return ask_mode(config, find_host(config), find_port(config), &mode, &why) == 0 && mode &&
	       strcmp(mode, "read-only") != 0;
}

static int print_status(const struct config *config)
{
	bool is_secure = config->client_port < 0;
	const char *host = find_host(config);
	int port = find_port(config);

	if (config->is_client_port_of_line)
		printf("Client port not found in static config file. Looking in dynamic config "
		       "file.\n");
	if (is_secure)
		printf("Client port not found. Looking for secureClientPort in the static "
		       "config.\n");
	printf("Client port found: %d. Client address: %s. Client SSL: %s.\n", port, host,
	       is_secure ? "true" : "false");
	return ask(config, host, port);
}

int status_print(const char *config_file)
{
	struct config config;
	int status = STATUS_REFUSED;

	config_init(&config);
	if (run_as_load(&config, config_file, &(struct run_as){.is_command = true}) < 0)
		fprintf(stderr, "zkfsd: %s\n", config.error);
	else
		status = print_status(&config);
	config_release(&config);
	return status;
}
