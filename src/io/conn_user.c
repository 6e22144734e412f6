/*
 * Which user owns the other end of a local TCP connection. SO_PEERCRED answers that for Unix
 * sockets only, so the peer's socket is looked up by its addresses: with sock_diag(7), or in
 * /proc/net where netlink is not allowed.
 *
 * A socket that its process has closed is listed with uid 0 and no inode, while the data that it
 * sent can still be read here. Such a socket has no owner.
 */
#include <errno.h>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "src/io/conn_impl.h"

struct ends {
	struct sockaddr_in peer;
	struct sockaddr_in own;
};

static int read_ends(const struct conn *conn, struct ends *ret_ends)
{
	int peer_size = sizeof(ret_ends->peer);
	int own_size = sizeof(ret_ends->own);

	if (uv_tcp_getpeername(&conn->tcp, (struct sockaddr *)&ret_ends->peer, &peer_size) < 0 ||
	    uv_tcp_getsockname(&conn->tcp, (struct sockaddr *)&ret_ends->own, &own_size) < 0)
		return -ENOTCONN;
	return ret_ends->peer.sin_family == AF_INET ? 0 : -EAFNOSUPPORT;
}

/* False if the kernel names no socket. It answers before send(2) returns. */
static bool ask_kernel(const struct ends *ends, struct inet_diag_msg *ret_socket)
{
	const struct {
		struct nlmsghdr header;
		struct inet_diag_req_v2 body;
	} request = {
		.header = {.nlmsg_len = sizeof(request),
			   .nlmsg_type = SOCK_DIAG_BY_FAMILY,
			   .nlmsg_flags = NLM_F_REQUEST},
		.body = {.sdiag_family = AF_INET,
			 .sdiag_protocol = IPPROTO_TCP,
			 .idiag_states = ~0U,
			 .id = {.idiag_sport = ends->peer.sin_port,
				.idiag_dport = ends->own.sin_port,
				.idiag_src = {ends->peer.sin_addr.s_addr},
				.idiag_dst = {ends->own.sin_addr.s_addr},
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
	is_answered = send(fd, &request, sizeof(request), 0) == sizeof(request) &&
		      recv(fd, &reply, sizeof(reply), MSG_DONTWAIT) == sizeof(reply);
	(void)close(fd);
	*ret_socket = reply.body;
	/* If the connection is gone, the kernel names a listener on that port instead. */
	return is_answered && reply.header.nlmsg_type == SOCK_DIAG_BY_FAMILY &&
	       reply.body.id.idiag_dport == ends->own.sin_port;
}

/* prefix is what the table prints before an IPv4 address. */
static bool search_table(const char *name, const char *prefix, const struct ends *ends,
			 struct inet_diag_msg *ret_socket)
{
	FILE *table = fopen(name, "re");
	char wanted[128];
	char line[512];
	bool is_found = false;

	if (!table)
		return false;
	(void)snprintf(wanted, sizeof(wanted), ": %s%08X:%04X %s%08X:%04X ", prefix,
		       ends->peer.sin_addr.s_addr, ntohs(ends->peer.sin_port), prefix,
		       ends->own.sin_addr.s_addr, ntohs(ends->own.sin_port));
	while (!is_found && fgets(line, sizeof(line), table)) {
		const char *at = strstr(line, wanted);

		/* The columns: state, queues, timer, retransmissions, uid, timeout, inode. */
		is_found = at && sscanf(at + strlen(wanted), "%*s %*s %*s %*s %u %*s %u",
					&ret_socket->idiag_uid, &ret_socket->idiag_inode) == 2;
	}
	(void)fclose(table); /* it was only read */
	return is_found;
}

static bool search_proc(const struct ends *ends, struct inet_diag_msg *ret_socket)
{
	char mapped[32];

	(void)snprintf(mapped, sizeof(mapped), "%016X%08X", 0, htonl(0xffff));
	return search_table("/proc/net/tcp", "", ends, ret_socket) ||
	       search_table("/proc/net/tcp6", mapped, ends, ret_socket);
}

int conn_peer_user(const struct conn *conn, uid_t *ret_user)
{
	struct inet_diag_msg found;
	struct ends ends;
	int error = read_ends(conn, &ends);

	if (error)
		return error;
	if ((!ask_kernel(&ends, &found) && !search_proc(&ends, &found)) || found.idiag_inode == 0)
		return -ENOENT;
	*ret_user = found.idiag_uid;
	return 0;
}
