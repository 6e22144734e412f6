#include "replica/quorum/quorum_server.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/text.h"

enum { PARTS_MAX = 5, PORT_MAX = 65535 };

static const char grammar[] =
	"needs host:quorumPort:electionPort[:participant|observer][;[[clientHost:]clientPort]"
	"[;[clientHost:]secureClientPort]]";

/*
 * Cuts text at its colons, in place, but not at those inside brackets, and
 * takes the brackets away (ConfigUtils.getHostAndPort). Returns the number of
 * parts; PARTS_MAX for that many or more, 0 for brackets that don't match.
 */
static size_t split_at_colons(char *text, char *parts[PARTS_MAX])
{
	size_t count = 0;
	char *close;

	if (*text == '[') {
		close = strchr(text, ']');
		if (!close || (close[1] != ':' && close[1] != '\0'))
			return 0;
		parts[count++] = text + 1;
		*close = '\0';
		if (close[1] == '\0')
			return count;
		text = close + 2;
	}
	for (;;) {
		parts[count++] = text;
		text = strchr(text, ':');
		if (!text || count == PARTS_MAX)
			return count;
		*text++ = '\0';
	}
}

static bool parse_port(const char *text, int *ret_port)
{
	int64_t port;

	if (!number_parse(text, NUMBER_DIGITS, 0, PORT_MAX, &port))
		return false;
	*ret_port = (int)port;
	return true;
}

static int parse_role(const char *text, bool *ret_is_observer, struct error *ret_error)
{
	bool is_observer = strcasecmp(text, "observer") == 0;

	if (!is_observer && strcasecmp(text, "participant") != 0)
		return error_set(ret_error, -EINVAL,
				 "the role is '%s', not participant or observer", text);
	*ret_is_observer = is_observer;
	return 0;
}

/* What would be read as something else from a file or a transaction is part of no name. */
static int parse_host(const char *text, char **ret_host, struct error *ret_error)
{
	for (const char *at = text; *at; at++)
		if (((unsigned char)*at < ' ' && *at != '\t') || *at == '\\' || *at == '\x7f')
			return error_set(ret_error, -EINVAL, "'%s' is not a valid host", text);
	*ret_host = mem_strdup(text);
	return 0;
}

/* Appends one host:quorumPort:electionPort[:role]. */
static int parse_address(struct quorum_server *server, char *text, struct error *ret_error)
{
	struct quorum_address *address = &server->addresses[server->address_count];
	bool is_observer = false;
	char *parts[PARTS_MAX];
	size_t count = split_at_colons(text, parts);
	int error;

	if (count < 3 || count > 4 || !*parts[0])
		return error_set(ret_error, -EINVAL, "%s", grammar);
	if (!parse_port(parts[1], &address->quorum_port))
		return error_set(ret_error, -EINVAL, "'%s' is not a valid quorum port", parts[1]);
	if (!parse_port(parts[2], &address->election_port))
		return error_set(ret_error, -EINVAL, "'%s' is not a valid election port", parts[2]);
	if (address->quorum_port == address->election_port)
		return error_set(ret_error, -EINVAL, "quorum port and election port are the same");
	if (count == 4) {
		error = parse_role(parts[3], &is_observer, ret_error);
		if (error < 0)
			return error;
	}
	if (server->address_count > 0 && is_observer != server->is_observer)
		return error_set(ret_error, -EINVAL, "its addresses have different roles");
	server->is_observer = is_observer;
	error = parse_host(parts[0], &address->host, ret_error);
	if (error == 0)
		server->address_count++;
	return error;
}

static int parse_addresses(struct quorum_server *server, char *text, struct error *ret_error)
{
	int error = 0;

	while (error == 0 && text) {
		char *next = strchr(text, '|');

		if (next)
			*next++ = '\0';
		if (server->address_count == QUORUM_SERVER_ADDRESSES_MAX)
			return error_set(ret_error, -EINVAL, "too many addresses");
		error = parse_address(server, text_trim(text, " \t"), ret_error);
		text = next;
	}
	return error;
}

/* Reads [host:]port. A part that is missing or empty leaves the outputs as they are. */
static int parse_client_part(char *text, const char *name, char **ret_host, int *ret_port,
			     struct error *ret_error)
{
	char *parts[PARTS_MAX];
	size_t count;

	if (!text || !*(text = text_trim(text, " \t")))
		return 0;
	count = split_at_colons(text, parts);
	if (count < 1 || count > 2)
		return error_set(ret_error, -EINVAL, "%s", grammar);
	if (!parse_port(parts[count - 1], ret_port))
		return error_set(ret_error, -EINVAL, "'%s' is not a valid %s", parts[count - 1],
				 name);
	return parse_host(count == 2 && *parts[0] ? parts[0] : "0.0.0.0", ret_host, ret_error);
}

int quorum_server_parse(int64_t id, const char *value, struct quorum_server *ret_server,
			struct error *ret_error)
{
	struct quorum_server server = {.id = id, .weight = 1};
	char *text = mem_strdup(value);
	char *rest = text;
	int error = parse_addresses(&server, strsep(&rest, ";"), ret_error);

	if (error == 0)
		error = parse_client_part(strsep(&rest, ";"), "client port", &server.client_host,
					  &server.client_port, ret_error);
	if (error == 0)
		error = parse_client_part(strsep(&rest, ";"), "TLS port",
					  &server.secure_client_host, &server.secure_client_port,
					  ret_error);
	if (error == 0 && rest)
		error = error_set(ret_error, -EINVAL, "more than two ';'");
	free(text);
	if (error < 0)
		quorum_server_release(&server);
	else
		*ret_server = server;
	return error;
}

static bool has_blank(const char *host)
{
	return host && strpbrk(host, " \t");
}

static const char *find_host_with_blank(const struct quorum_server *server)
{
	for (size_t i = 0; i < server->address_count; i++)
		if (has_blank(server->addresses[i].host))
			return server->addresses[i].host;
	if (has_blank(server->client_host))
		return server->client_host;
	return has_blank(server->secure_client_host) ? server->secure_client_host : NULL;
}

int quorum_server_check_hosts(const struct quorum_server *server, struct error *ret_error)
{
	const char *host = find_host_with_blank(server);

	return host ? error_set(ret_error, -EINVAL, "'%s' is not a valid host", host) : 0;
}

void quorum_server_release(struct quorum_server *server)
{
	for (size_t i = 0; i < server->address_count; i++)
		free(server->addresses[i].host);
	free(server->client_host);
	free(server->secure_client_host);
	*server = (struct quorum_server){0};
}

void quorum_server_copy(struct quorum_server *ret_copy, const struct quorum_server *server)
{
	struct quorum_server copy = *server;

	for (size_t i = 0; i < server->address_count; i++)
		copy.addresses[i].host = mem_strdup(server->addresses[i].host);
	if (server->client_host)
		copy.client_host = mem_strdup(server->client_host);
	if (server->secure_client_host)
		copy.secure_client_host = mem_strdup(server->secure_client_host);
	*ret_copy = copy;
}

/* "[::1]" of "::1". */
static void write_host(struct buf *text, const char *host)
{
	buf_printf(text, strchr(host, ':') ? "[%s]" : "%s", host);
}

static void write_client_part(struct buf *text, const char *host, int port)
{
	buf_append_text(text, ";");
	if (!host)
		return;
	write_host(text, host);
	buf_printf(text, ":%d", port);
}

void quorum_server_write(struct buf *text, const struct quorum_server *server)
{
	buf_printf(text, "server.%" PRId64 "=", server->id);
	for (size_t i = 0; i < server->address_count; i++) {
		const struct quorum_address *at = &server->addresses[i];

		if (i > 0)
			buf_append_text(text, "|");
		write_host(text, at->host);
		buf_printf(text, ":%d:%d", at->quorum_port, at->election_port);
	}
	buf_append_text(text, server->is_observer ? ":observer" : ":participant");
	if (server->client_host || server->secure_client_host)
		write_client_part(text, server->client_host, server->client_port);
	if (server->secure_client_host)
		write_client_part(text, server->secure_client_host, server->secure_client_port);
	buf_append_text(text, "\n");
}

bool quorum_server_is_at_same_place(const struct quorum_server *a, const struct quorum_server *b)
{
	if (a->address_count != b->address_count)
		return false;
	for (size_t i = 0; i < a->address_count; i++)
		if (strcmp(a->addresses[i].host, b->addresses[i].host) != 0 ||
		    a->addresses[i].quorum_port != b->addresses[i].quorum_port)
			return false;
	return true;
}

static bool is_any(const char *host)
{
	return !host || host[strspn(host, "0.:")] == '\0';
}

bool quorum_server_shares_place(const struct quorum_server *a, const struct quorum_server *b)
{
	for (size_t i = 0; i < a->address_count; i++) {
		const struct quorum_address *at = &a->addresses[i];

		for (size_t j = 0; j < b->address_count; j++)
			if (at->quorum_port == b->addresses[j].quorum_port && !is_any(at->host) &&
			    strcasecmp(at->host, b->addresses[j].host) == 0)
				return true;
	}
	return false;
}

static bool overlap(const char *a, const char *b)
{
	return is_any(a) || is_any(b) || strcmp(a, b) == 0;
}

bool quorum_server_has_peer_port(const struct quorum_server *server, const char *host, int port)
{
	for (size_t i = 0; port > 0 && i < server->address_count; i++) {
		const struct quorum_address *at = &server->addresses[i];

		if ((at->quorum_port == port || at->election_port == port) &&
		    overlap(at->host, host))
			return true;
	}
	return false;
}

bool quorum_server_has_client_port(const struct quorum_server *server, const char *host, int port)
{
	return port > 0 && server->client_host && server->client_port == port &&
	       overlap(server->client_host, host);
}

bool quorum_server_has_secure_port(const struct quorum_server *server, const char *host, int port)
{
	return port > 0 && server->secure_client_host && server->secure_client_port == port &&
	       overlap(server->secure_client_host, host);
}
