/*
 * SO_PEERCRED names the peer of a Unix socket only, so the peer's TCP socket is looked up by its
 * addresses: with sock_diag(7), or in /proc/net where netlink is not allowed.
 *
 * A socket that its process has closed is listed with uid 0 and no inode, while the data that it
 * sent can still be read here. Such a socket has no owner.
 */
#include "src/io/peer_user.h"

#include <errno.h>
#include <grp.h>
#include <limits.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "src/base/mem.h"

enum { PASSWD_SIZE_MAX = 16 << 10, END_TEXT_SIZE = 40 };

/* One end of a connection, in network byte order. An IPv4 address is mapped to IPv6. */
struct end {
	struct in6_addr address;
	in_port_t port;
};

struct ends {
	struct end peer;
	struct end own;
};

static int read_end(int fd, bool is_peer, struct end *ret_end)
{
	union {
		struct sockaddr any;
		struct sockaddr_in ipv4;
		struct sockaddr_in6 ipv6;
	} name = {.ipv6 = {0}};
	socklen_t size = sizeof(name);

	if ((is_peer ? getpeername(fd, &name.any, &size) : getsockname(fd, &name.any, &size)) < 0)
		return -errno;
	if (name.any.sa_family == AF_INET6)
		*ret_end = (struct end){name.ipv6.sin6_addr, name.ipv6.sin6_port};
	else if (name.any.sa_family == AF_INET)
		*ret_end = (struct end){
			.address.s6_addr32 = {0, 0, htonl(0xffff), name.ipv4.sin_addr.s_addr},
			.port = name.ipv4.sin_port};
	else
		return -EAFNOSUPPORT;
	return 0;
}

/* The words of the address as a socket of this family has them: the last one, or all four. */
static size_t first_word(int family)
{
	return family == AF_INET ? 3 : 0;
}

static void copy_address(const struct end *end, int family, uint32_t ret_words[4])
{
	for (size_t i = first_word(family); i < 4; i++)
		*ret_words++ = end->address.s6_addr32[i];
}

/* False if the kernel names no socket. It answers before send(2) returns. */
static bool ask_kernel(const struct ends *ends, int family, struct inet_diag_msg *ret_socket)
{
	struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} request = {
		.header = {.nlmsg_len = sizeof(request),
			   .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			   .nlmsg_flags = NLM_F_REQUEST},
		.body = {.sdiag_family = (uint8_t)family,
			 .sdiag_protocol = IPPROTO_TCP,
			 .idiag_states = ~0U,
			 .id = {.idiag_sport = ends->peer.port,
				.idiag_dport = ends->own.port,
				.idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}}},
	};
	struct {
		struct nlmsghdr header;
		struct inet_diag_msg body;
	} reply = {0};
	int fd = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
	bool is_answered;

	if (fd < 0)
		return false;
	copy_address(&ends->peer, family, request.body.id.idiag_src);
	copy_address(&ends->own, family, request.body.id.idiag_dst);
	is_answered = send(fd, &request, sizeof(request), 0) == sizeof(request) &&
		      recv(fd, &reply, sizeof(reply), MSG_DONTWAIT) == sizeof(reply);
	(void)close(fd);
	*ret_socket = reply.body;
	/* If the connection is gone, the kernel names a listener on that port instead. */
	return is_answered && reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
	       reply.body.id.idiag_dport == ends->own.port;
}

/* Print an end as the family's table in /proc/net does. */
static void print_end(const struct end *end, int family, char ret_text[END_TEXT_SIZE])
{
	int size = 0;

	for (size_t i = first_word(family); i < 4; i++)
		size += snprintf(ret_text + size, (size_t)(END_TEXT_SIZE - size), "%08X",
				 end->address.s6_addr32[i]);
	(void)snprintf(ret_text + size, (size_t)(END_TEXT_SIZE - size), ":%04X", ntohs(end->port));
}

static bool search_table(const struct ends *ends, int family, struct inet_diag_msg *ret_socket)
{
	FILE *table = fopen(family == AF_INET ? "/proc/net/tcp" : "/proc/net/tcp6", "re");
	char peer[END_TEXT_SIZE], own[END_TEXT_SIZE];
	char wanted[128];
	char line[512];
	bool is_found = false;

	if (!table)
		return false;
	print_end(&ends->peer, family, peer);
	print_end(&ends->own, family, own);
	(void)snprintf(wanted, sizeof(wanted), ": %s %s ", peer, own);
	while (!is_found && fgets(line, sizeof(line), table)) {
		const char *at = strstr(line, wanted);

		/* The columns: state, queues, timer, retransmissions, uid, timeout, inode. */
		is_found = at && sscanf(at + strlen(wanted), "%*s %*s %*s %*s %u %*s %u",
					&ret_socket->idiag_uid, &ret_socket->idiag_inode) == 2;
	}
	(void)fclose(table); /* it was only read */
	return is_found;
}

static bool find_socket(const struct ends *ends, struct inet_diag_msg *ret_socket)
{
	int family = IN6_IS_ADDR_V4MAPPED(&ends->peer.address) ? AF_INET : AF_INET6;

	/* An IPv6 socket, such as Java's, can have an IPv4 connection. */
	return ask_kernel(ends, family, ret_socket) ||
	       (family == AF_INET && search_table(ends, AF_INET, ret_socket)) ||
	       search_table(ends, AF_INET6, ret_socket);
}

int peer_user_find(int fd, uid_t *ret_user)
{
	struct inet_diag_msg found;
	struct ends ends = {0};
	int error = read_end(fd, true, &ends.peer);

	if (error == 0)
		error = read_end(fd, false, &ends.own);
	if (error < 0)
		return error;
	if (!find_socket(&ends, &found) || found.idiag_inode == 0)
		return -ENOENT;
	*ret_user = found.idiag_uid;
	return 0;
}

bool peer_user_is_owner(uid_t user)
{
	return user == 0 || user == geteuid();
}

bool peer_user_is_member(uid_t user, gid_t group)
{
	char texts[PASSWD_SIZE_MAX];
	struct passwd entry, *found;
	int count = NGROUPS_MAX;
	gid_t *groups;
	bool is_member = false;

	if (getpwuid_r(user, &entry, texts, sizeof(texts), &found) != 0 || !found)
		return false;
	groups = mem_alloc(NGROUPS_MAX * sizeof(*groups));
	if (getgrouplist(entry.pw_name, entry.pw_gid, groups, &count) >= 0)
		for (int i = 0; i < count; i++)
			is_member |= groups[i] == group;
	free(groups);
	return is_member;
}
