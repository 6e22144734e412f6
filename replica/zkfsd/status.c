#include "replica/zkfsd/status.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include "replica/config/configuration.h"
#include "replica/store/data_dir.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/io/address.h"
#include "src/tls/tls.h"

enum { STATUS_FAILED = 1, STATUS_REFUSED = 2, TIMEOUT_SECONDS = 10, ANSWER_SIZE_MAX = 64 << 10 };

/* ---- asking ---- */

static int connect_to(const char *host, const char *port)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct timeval timeout = {.tv_sec = TIMEOUT_SECONDS};
	struct addrinfo *addresses;
	int fd = -1;

	if (getaddrinfo(host, port, &hints, &addresses) != 0)
		return -1;
	for (struct addrinfo *at = addresses; at && fd < 0; at = at->ai_next) {
		fd = socket(at->ai_family, at->ai_socktype | SOCK_CLOEXEC, 0);
		if (fd < 0)
			continue;
		/* Without its timeouts it only takes longer. */
		(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
		(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
		if (connect(fd, at->ai_addr, at->ai_addrlen) < 0) {
			(void)close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(addresses);
	return fd;
}

static bool ask_plainly(int fd, struct buf *answer)
{
	char part[4096];
	ssize_t size = send(fd, "srvr", 4, MSG_NOSIGNAL);

	while (size > 0) {
		size = recv(fd, part, sizeof(part), 0);
		if (size > 0)
			buf_append(answer, part, (size_t)size);
	}
	return size == 0;
}

static bool send_output(int fd, struct tls *tls)
{
	struct buf *output = tls_output(tls);
	ssize_t size = output->size > 0 ? send(fd, output->data, output->size, MSG_NOSIGNAL) : 0;
	bool is_sent = size == (ssize_t)output->size;

	buf_reset(output);
	return is_sent;
}

/* True: the answer is whole, and the server has ended it. */
static bool talk(int fd, struct tls *tls, struct buf *answer)
{
	int state = tls_handshake(tls);
	bool is_asked = false;
	char part[4096];
	ssize_t size;

	while (state >= 0 && send_output(fd, tls)) {
		size = recv(fd, part, sizeof(part), 0);
		if (size <= 0)
			return false;
		tls_receive(tls, bytes_of(part, (size_t)size));
		if (!is_asked)
			state = tls_handshake(tls);
		if (state > 0 && !is_asked) {
			is_asked = true;
			state = tls_write(tls, bytes_of_text("srvr"));
		}
		while (is_asked && (state = tls_read(tls, part, sizeof(part))) > 0)
			buf_append(answer, part, (size_t)state);
	}
	return state == -ECONNRESET;
}

/* By the server's own certificate, which may be signed by anybody: it is this machine's own server.
 */
static bool ask_secured(const struct config *config, int fd, struct buf *answer)
{
	static const struct tls_peer peer = {.host = "localhost", .address = "127.0.0.1"};
	const struct tls_file own = {.name = config->client_tls.key_store,
				     .password = config->client_tls.key_password,
				     .password_file = config->client_tls.key_password_file};
	const struct tls_options options = {.key_store = own, .trusts_own_chain = true};
	struct tls_context *context;
	struct error why;
	struct tls *tls;
	bool is_answered;

	if (tls_context_new(&options, &context, &why) < 0) {
		fprintf(stderr, "zkfsd: %s\n", why.text);
		return false;
	}
	tls = tls_new(context, TLS_CLIENT, &peer, ANSWER_SIZE_MAX);
	is_answered = talk(fd, tls, answer);
	if (*tls_error(tls))
		fprintf(stderr, "zkfsd: %s\n", tls_error(tls));
	tls_free(tls);
	tls_context_free(context);
	return is_answered;
}

/* False: there is no answer, or not the whole of it. */
static bool ask(const struct config *config, const char *host, const char *port, struct buf *answer)
{
	int fd = connect_to(host, port);
	bool is_answered;

	if (fd < 0)
		return false;
	is_answered = config->client_port >= 0 ? ask_plainly(fd, answer)
					       : ask_secured(config, fd, answer);
	(void)close(fd); /* it was only read */
	return is_answered && !answer->error;
}

/* ---- printing ---- */

/* The line that says the mode. */
static bool print_mode(struct buf *answer)
{
	char *text = bytes_dup(buf_bytes(answer));
	char *mode = text ? strstr(text, "Mode: ") : NULL;

	if (mode)
		printf("%.*s\n", (int)strcspn(mode, "\n"), mode);
	free(text);
	return mode;
}

/* Where it listens; what it found out itself (clientPort=0) it has written down. */
static char *find_port(const struct config *config)
{
	int configured =
		config->client_port >= 0 ? config->client_port : config->secure_client_port;
	char *databases = data_dir_databases(config->data_dir);
	char *address = data_dir_read_address(databases);
	char *colon = address ? strrchr(address, ':') : NULL;
	char *port;

	if (configured == 0 && colon)
		port = mem_strdup(colon + 1);
	else
		port = mem_printf("%d", configured);
	free(address);
	free(databases);
	return port;
}

static int print_status(const struct config *config)
{
	bool is_secure = config->client_port < 0;
	const char *configured =
		is_secure ? config->secure_client_port_address : config->client_port_address;
	const char *host = address_is_any(configured) ? "localhost" : configured;
	char *port = find_port(config);
	struct buf answer;
	bool serves;

	if (config->is_client_port_of_line)
		printf("Client port not found in static config file. Looking in dynamic config "
		       "file.\n");
	if (is_secure)
		printf("Client port not found. Looking for secureClientPort in the static "
		       "config.\n");
	printf("Client port found: %s. Client address: %s. Client SSL: %s.\n", port, host,
	       is_secure ? "true" : "false");
	buf_init(&answer, ANSWER_SIZE_MAX);
	serves = ask(config, host, port, &answer) && print_mode(&answer);
	if (!serves)
		printf("Error contacting service. It is probably not running.\n");
	buf_release(&answer);
	free(port);
	return serves ? 0 : STATUS_FAILED;
}

int status_print(const char *config_file)
{
	struct config config;
	int status = STATUS_REFUSED;

	config_init(&config);
	if (config_load(&config, config_file, getenv("SERVER_JVMFLAGS")) < 0)
		fprintf(stderr, "zkfsd: %s\n", config.error);
	else
		status = print_status(&config);
	config_release(&config);
	return status;
}
