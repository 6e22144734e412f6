#include "replica/http/http_listen.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "src/io/address.h"

static int read_port(int fd)
{
	union {
		struct sockaddr any;
		struct sockaddr_in ipv4;
		struct sockaddr_in6 ipv6;
	} address = {.ipv6 = {0}};
	socklen_t size = sizeof(address);

	if (getsockname(fd, &address.any, &size) < 0)
		return -errno;
	return ntohs(address.any.sa_family == AF_INET6 ? address.ipv6.sin6_port
						       : address.ipv4.sin_port);
}

static int listen_at(const struct addrinfo *at, int *ret_port)
{
	int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	int on = 1, off = 0;
	int error;

	if (fd < 0)
		return -errno;
	/* A port that was just in use is free; and "::" takes IPv4, too, where the system can. */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (at->ai_family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off));
	if (bind(fd, at->ai_addr, at->ai_addrlen) < 0 || listen(fd, SOMAXCONN) < 0) {
		error = -errno;
		(void)close(fd);
		return error;
	}
	*ret_port = read_port(fd);
	return fd;
}

int http_listen(const char *host, int port, int *ret_port)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
	struct addrinfo *addresses;
	char service[16];
	int fd;

	(void)snprintf(service, sizeof(service), "%d", port); /* it fits */
	if (address_is_any(host)) {
		hints.ai_family = AF_INET6;
		host = NULL;
	}
	if (getaddrinfo(host, service, &hints, &addresses) != 0)
		return -EADDRNOTAVAIL;
	fd = listen_at(addresses, ret_port);
	freeaddrinfo(addresses);
	if (fd != -EAFNOSUPPORT || host)
		return fd;
	/* A system without IPv6. */
	return http_listen("0", port, ret_port);
}
