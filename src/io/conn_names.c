/*
 * A server that is about to join is in no configuration yet, and its certificate usually has names
 * but no address. Its connection waits here, after the handshake and before anybody is told of it,
 * until one of those names turns out to resolve to the address that it comes from.
 *
 * Apache's ZKTrustManager asks the same question with a reverse look-up, which Java confirms with
 * a forward one. Only fresh answers are accepted: an address that a name once had proves nothing.
 */
#include <errno.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/io/conn_impl.h"
#include "src/io/peer_user.h"
#include "src/io/resolver.h"

struct candidate {
	struct conn *conn;
	const char *name; /* belongs to conn->tls */
	struct resolver_watch watch;
};

struct name_check {
	size_t waiting_count;
	struct candidate candidates[NAME_LIST_MAX];
	const char *unresolved; /* a name that has failed, or NULL; and ... */
	const char *error;      /* why */
};

void conn_cancel_name_check(struct conn *conn)
{
	if (!conn->name_check)
		return;
	for (size_t i = 0; i < NAME_LIST_MAX; i++)
		resolver_unwatch(&conn->name_check->candidates[i].watch);
	free(conn->name_check);
	conn->name_check = NULL;
}

static bool is_at_peer(const struct conn *conn, const struct resolution *resolution)
{
	struct sockaddr_storage peer;

	return !resolution->error && address_parse(conn->peer_host, 0, &peer) == 0 &&
	       address_list_has(&resolution->addresses, (const struct sockaddr *)&peer);
}

static void rule_out(struct candidate *candidate)
{
	struct name_check *check = candidate->conn->name_check;
	const char *error = resolver_result(&candidate->watch)->error;

	if (error) {
		check->unresolved = candidate->name;
		check->error = error;
	}
	resolver_unwatch(&candidate->watch);
	check->waiting_count--;
}

static void refuse_if_none_is_left(struct conn *conn)
{
	const struct name_check *check = conn->name_check;

	if (check->waiting_count > 0)
		return;
	if (check->unresolved)
		tls_note_unresolved(conn->tls, check->unresolved, check->error);
	conn_fail(conn, -EPROTO);
}

static void on_answer(void *data)
{
	struct candidate *candidate = data;
	struct conn *conn = candidate->conn;

	if (is_at_peer(conn, resolver_result(&candidate->watch))) {
		conn_cancel_name_check(conn);
		conn_admit_secured(conn);
		return;
	}
	rule_out(candidate);
	refuse_if_none_is_left(conn);
}

void conn_check_names(struct conn *conn, const struct name_list *names)
{
	struct name_check *check = mem_zalloc(sizeof(*check));

	conn->name_check = check;
	check->waiting_count = names->count;
	for (size_t i = 0; i < names->count; i++) {
		struct candidate *candidate = &check->candidates[i];

		candidate->conn = conn;
		candidate->name = names->names[i];
		resolver_watch(conn->loop, &candidate->watch, candidate->name, on_answer,
			       candidate);
		if (!resolver_result(&candidate->watch)->is_pending)
			rule_out(candidate);
	}
	refuse_if_none_is_left(conn);
}

int conn_peer_user(const struct conn *conn, uid_t *ret_user)
{
	uv_os_fd_t fd;
	int error = uv_fileno((const uv_handle_t *)&conn->tcp, &fd);

	return error < 0 ? error : peer_user_find(fd, ret_user);
}
