#ifndef IO_ADDRESS_H
#define IO_ADDRESS_H

#include <netinet/in.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

/* Socket addresses in the words of Java, which operators and ACLs know. */
enum { ADDRESS_TEXT_SIZE = 80 };

/*
 * InetAddress.getHostAddress: "127.0.0.1"; an IPv6 address in full,
 * "0:0:0:0:0:0:0:1"; an IPv4-mapped one as IPv4. "" for another family.
 */
void address_host(const struct sockaddr *address, char ret_text[ADDRESS_TEXT_SIZE]);

/* InetSocketAddress.toString: "/127.0.0.1:2181", "/[0:0:0:0:0:0:0:1]:2181". */
void address_text(const struct sockaddr *address, char ret_text[ADDRESS_TEXT_SIZE]);

uint16_t address_port(const struct sockaddr *address);

/*
 * A literal IPv4 or IPv6 address, and a port, as a socket address; -EINVAL if
 * host is a name.
 */
int address_parse(const char *host, uint16_t port, struct sockaddr_storage *ret_address);

bool address_is_loopback(const struct sockaddr *address);

bool address_is_literal(const char *host);

/* Whether a server listens everywhere that is to listen at host: NULL, "0.0.0.0", "::". */
bool address_is_any(const char *host);

/* ---- the addresses of a host ---- */

union address {
	struct sockaddr any;
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;
};

enum { ADDRESS_LIST_MAX = 64 };

struct address_list {
	size_t count;
	union address items[ADDRESS_LIST_MAX];
};

void address_set_port(union address *address, uint16_t port);

/* Leaves out duplicates, families other than IPv4 and IPv6, and whatever exceeds the maximum. */
void address_list_add(struct address_list *list, const struct sockaddr *address);
/* Ports are ignored, and an IPv4-mapped address equals its IPv4 address. */
bool address_list_has(const struct address_list *list, const struct sockaddr *address);

#endif
