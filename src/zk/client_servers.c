#include "src/zk/client_servers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/mistyped.h"
#include "src/base/number.h"
#include "src/base/text.h"
#include "src/zk/path.h"

/* 1 to 65535 in decimal digits and nothing else; 0 if it is not. */
static uint16_t parse_port(struct bytes text)
{
	int64_t port;

	return number_parse_bytes(text, NUMBER_DIGITS, 1, UINT16_MAX, &port) ? (uint16_t)port : 0;
}

/* Where the host ends and ":port" begins: the end if there is none. */
static const char *find_colon(const char *at, const char *end)
{
	for (; at < end; at++)
		if (*at == ':')
			return at;
	return end;
}

static bool resembles_ipv6(struct bytes text)
{
	const char *at = text.data;
	size_t colon_count = 0;

	for (size_t i = 0; i < bytes_size(text) && at[i] != '%'; i++) {
		if (!strchr("0123456789abcdefABCDEF.:", at[i]) ||
		    (at[i] == '.' && colon_count == 0))
			return false;
		colon_count += at[i] == ':';
	}
	return colon_count >= 6 || memmem(at, bytes_size(text), "::", 2);
}

static const char bad_port[] = "the port is not a number from 1 to 65535";
static const char too_many_colons[] = "there are too many colons; write each server as HOST:PORT";

/*
 * Cut "host", "host:port", "[address]" or "[address]:port". Returns a sentence
 * about what is wrong, or NULL. The port is 0 if it is left out.
 */
static const char *split(struct bytes text, struct bytes *ret_host, uint16_t *ret_port)
{
	const char *begin = text.data;
	const char *end = begin + bytes_size(text);
	const char *host_end;
	const char *rest;

	if (begin < end && *begin == '[') {
		begin++;
		host_end = memchr(begin, ']', (size_t)(end - begin));
		if (!host_end)
			return "the bracket is not closed";
		rest = host_end + 1;
	} else {
		host_end = find_colon(begin, end);
		rest = host_end;
		if (rest < end && find_colon(rest + 1, end) < end)
			return resembles_ipv6(text) ? "an IPv6 address needs brackets"
						    : too_many_colons;
	}
	if (host_end == begin)
		return "there is no host";
	if (rest < end && *rest != ':')
		return "a port was expected after the bracket";
	*ret_host = bytes_of(begin, (size_t)(host_end - begin));
	*ret_port = rest < end ? parse_port(bytes_of(rest + 1, (size_t)(end - rest - 1))) : 0;
	return *ret_port || rest == end ? NULL : bad_port;
}

static const char *add_server(struct zk_servers *servers, struct bytes text)
{
	struct bytes host;
	uint16_t port;
	const char *wrong = split(text, &host, &port);

	if (wrong)
		return wrong;
	if (servers->count == ZK_SERVERS_MAX)
		return "there are too many servers";
	servers->servers[servers->count++] =
		(struct zk_server){.host = bytes_dup(host),
				   .port = port ? port : ZK_PORT_DEFAULT,
				   .has_port = port != 0};
	return NULL;
}

/* Empty elements are skipped, as ConnectStringParser does ("a,,b"). */
static const char *parse_list(struct zk_servers *servers, struct bytes list, struct bytes *ret_at)
{
	const char *at = list.data;
	const char *end = at + bytes_size(list);

	*ret_at = list;
	while (at < end) {
		const char *comma = memchr(at, ',', (size_t)(end - at));
		struct bytes text =
			text_trim_bytes(bytes_of(at, (size_t)((comma ? comma : end) - at)));
		const char *wrong = bytes_size(text) > 0 ? add_server(servers, text) : NULL;

		*ret_at = text;
		if (wrong)
			return wrong;
		at = comma ? comma + 1 : end;
	}
	*ret_at = list;
	return servers->count == 0 ? "there is no server" : NULL;
}

static const char login_in_chroot[] = "auth= can't follow the chroot; put the login in an authfile";
static const char bad_chroot[] = "the chroot is not a valid path";

static const char *parse_chroot(struct zk_servers *servers, const char *text)
{
	bool none = !text || !strcmp(text, "/");

	if (!none && strstr(text, "auth=digest:"))
		return login_in_chroot;
	if (!none && !zk_path_is_valid(bytes_of_text(text)))
		return bad_chroot;
	servers->chroot = mem_strdup(none ? "" : text);
	return NULL;
}

/* A password in place of a port has more than the one wrong character of a slip. */
static bool may_be_login(const char *part, const char *wrong)
{
	size_t other_count = 0;

	if (wrong != bad_port)
		return wrong == too_many_colons;
	for (const char *at = strrchr(part, ':') + 1; *at; at++)
		other_count += *at < '0' || *at > '9';
	return other_count > 1;
}

/* Names the mistake, where the first rule that it breaks would mislead. */
static int explain(const char *text, struct bytes at, const char *wrong, struct error *ret_error)
{
	const char *login_end = strrchr(text, '@'), *scheme_end = strstr(text, "://");
	char *part = bytes_dup(at);
	size_t size = strcspn(part, "; \t\n/");
	struct bytes host;
	uint16_t port;

	if (wrong == login_in_chroot)
		error_set(ret_error, -EINVAL, "%s", wrong);
	else if (login_end && (scheme_end || wrong != bad_chroot))
		error_set(ret_error, -EINVAL,
			  "'...%s': a login can't be part of the servers; put it in an authfile",
			  mistyped_option(login_end).text);
	else if (scheme_end)
		error_set(ret_error, -EINVAL, "'%s': write the servers as HOST:PORT, not as a URL",
			  mistyped_value(text).text);
	else if (part[size] && part[size] != '/' && !split(bytes_of(part, size), &host, &port))
		error_set(ret_error, -EINVAL,
			  "'%.*s' is followed by a %s; separate the servers with commas, as in "
			  "zk1:2181,zk2:2181",
			  (int)size, part, part[size] == ';' ? "semicolon" : "space");
	else
		error_set(ret_error, -EINVAL, "'%s': %s",
			  may_be_login(part, wrong) ? mistyped_value(part).text : part, wrong);
	free(part);
	return -EINVAL;
}

int zk_servers_parse(const char *text, struct zk_servers *ret_servers, struct error *ret_error)
{
	struct zk_servers servers = {.count = 0};
	struct bytes at;
	const char *wrong = parse_list(&servers, bytes_of(text, strcspn(text, "/")), &at);

	/* Beside other servers, such a name is only one that does not resolve. */
	if (!wrong && servers.count == 1 && strpbrk(servers.servers[0].host, "; \t\n@"))
		wrong = "this is not a host name";
	if (!wrong) {
		at = bytes_of_text(text);
		wrong = parse_chroot(&servers, strchr(text, '/'));
	}
	if (wrong) {
		zk_servers_release(&servers);
		return explain(text, at, wrong, ret_error);
	}
	*ret_servers = servers;
	return 0;
}

const char *zk_servers_chroot_advice(const char *text)
{
	const char *chroot = strchr(text, '/');

	if (!chroot || !strpbrk(chroot, ",;"))
		return NULL;
	return "the chroot is everything from the first slash on; write it once, after the last "
	       "server, as in zk1:2181,zk2:2181/app";
}

void zk_servers_release(struct zk_servers *servers)
{
	if (!servers)
		return;
	for (size_t i = 0; i < servers->count; i++)
		free(servers->servers[i].host);
	free(servers->chroot);
	*servers = (struct zk_servers){.count = 0};
}
