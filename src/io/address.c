#include "src/io/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <uv.h>

/* Eight groups, none left out (Inet6Address.numericToTextFormat). */
static void format_v6(const uint8_t at[16], char text[ADDRESS_TEXT_SIZE])
{
	unsigned group[8];

	for (size_t i = 0; i < 8; i++)
		group[i] = (unsigned)at[2 * i] << 8 | at[2 * i + 1];
	(void)snprintf(text, ADDRESS_TEXT_SIZE, "%x:%x:%x:%x:%x:%x:%x:%x", group[0], group[1],
		       group[2], group[3], group[4], group[5], group[6], group[7]);
}

void address_host(const struct sockaddr *address, char ret_text[ADDRESS_TEXT_SIZE])
{
	const struct sockaddr_in *v4 = (const void *)address;
	const struct sockaddr_in6 *v6 = (const void *)address;

	ret_text[0] = '\0';
	if (address->sa_family == AF_INET)
		(void)inet_ntop(AF_INET, &v4->sin_addr, ret_text, ADDRESS_TEXT_SIZE); /* it fits */
	else if (address->sa_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr))
		(void)inet_ntop(AF_INET, v6->sin6_addr.s6_addr + 12, ret_text, ADDRESS_TEXT_SIZE);
	else if (address->sa_family == AF_INET6)
		format_v6(v6->sin6_addr.s6_addr, ret_text);
}

void address_text(const struct sockaddr *address, char ret_text[ADDRESS_TEXT_SIZE])
{
	char host[ADDRESS_TEXT_SIZE];

	address_host(address, host);
	(void)snprintf(ret_text, ADDRESS_TEXT_SIZE, strchr(host, ':') ? "/[%.64s]:%u" : "/%.64s:%u",
		       host, address_port(address));
}

uint16_t address_port(const struct sockaddr *address)
{
	if (address->sa_family == AF_INET)
		return ntohs(((const struct sockaddr_in *)(const void *)address)->sin_port);
	if (address->sa_family == AF_INET6)
		return ntohs(((const struct sockaddr_in6 *)(const void *)address)->sin6_port);
	return 0;
}

int address_parse(const char *host, uint16_t port, struct sockaddr_storage *ret_address)
{
	struct sockaddr_in v4;
	struct sockaddr_in6 v6;

	if (!uv_ip4_addr(host, port, &v4)) {
		memcpy(ret_address, &v4, sizeof(v4));
		return 0;
	}
	if (!uv_ip6_addr(host, port, &v6)) {
		memcpy(ret_address, &v6, sizeof(v6));
		return 0;
	}
	return -EINVAL;
}

bool address_is_loopback(const struct sockaddr *address)
{
	char host[ADDRESS_TEXT_SIZE];

	address_host(address, host);
	return strncmp(host, "127.", 4) == 0 || strcmp(host, "0:0:0:0:0:0:0:1") == 0;
}

bool address_is_literal(const char *host)
{
	struct sockaddr_storage address;

	return address_parse(host, 0, &address) == 0;
}

bool address_is_any(const char *host)
{
	return !host || strcmp(host, "0.0.0.0") == 0 || strcmp(host, "::") == 0 ||
	       strcmp(host, "0:0:0:0:0:0:0:0") == 0;
}

void address_set_port(union address *address, uint16_t port)
{
	if (address->any.sa_family == AF_INET6)
		address->v6.sin6_port = htons(port);
	else
		address->v4.sin_port = htons(port);
}

void address_list_add(struct address_list *list, const struct sockaddr *address)
{
	if (list->count == ADDRESS_LIST_MAX || address_list_has(list, address))
		return;
	if (address->sa_family == AF_INET)
		memcpy(&list->items[list->count++], address, sizeof(struct sockaddr_in));
	else if (address->sa_family == AF_INET6)
		memcpy(&list->items[list->count++], address, sizeof(struct sockaddr_in6));
}

bool address_list_has(const struct address_list *list, const struct sockaddr *address)
{
	char wanted[ADDRESS_TEXT_SIZE], item[ADDRESS_TEXT_SIZE];

	address_host(address, wanted);
	for (size_t i = 0; i < list->count; i++) {
		address_host(&list->items[i].any, item);
		if (strcmp(item, wanted) == 0)
			return true;
	}
	return false;
}
