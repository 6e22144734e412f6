#include "src/cli/erase_owner.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/cli/members.h"
#include "src/io/conn.h"
#include "src/zk/code.h"
#include "src/zk/erase.h"

enum {
	ANSWER_TIMEOUT_MS = 3000,
	/* The server may replace its key between the two steps. */
	TRY_COUNT = 2,
};

static int32_t ask(struct session *session, struct bytes proof, struct answer *answer)
{
	struct zk_request request;

	zk_request_erase_owner(&request, proof);
	session_begin(session, &request, answer);
	return session_wait_for(session, answer, ANSWER_TIMEOUT_MS);
}

/* The server chooses the directory, and may be hostile. A FIFO must not block. */
static bool make_proof(struct bytes directory, const struct conn *conn,
		       struct zk_erase_proof *ret_proof)
{
	char *path =
		mem_printf("%.*s/" ZK_ERASE_KEY_NAME, directory.size, (const char *)directory.data);
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY);
	char own_end[CONN_ADDRESS_SIZE], *key = NULL;
	bool is_made;
	size_t size;

	free(path);
	if (fd < 0)
		return false;
	conn_own_end(conn, own_end);
	is_made = disk_read_rest(fd, sizeof(struct zk_erase_key), &key, &size) == 0 &&
		  zk_erase_make_proof(bytes_of(key, size), own_end, conn_peer(conn), ret_proof);
	(void)close(fd); /* it was only read */
	free(key);
	return is_made;
}

static bool find_proof(struct session *session, struct zk_erase_proof *ret_proof)
{
	struct bytes directory = BYTES_NULL;
	const struct conn *conn;
	struct answer answer;
	bool is_found;

	if (ask(session, BYTES_NULL, &answer) == ZK_OK)
		directory = jute_read_ustring(&answer.body);
	conn = client_conn(session_client(session));
	is_found = bytes_size(directory) > 0 && conn && make_proof(directory, conn, ret_proof);
	answer_release(&answer);
	return is_found;
}

static bool prove(struct session *session)
{
	int32_t code = ZK_NOAUTH;
	struct zk_erase_proof proof;
	struct answer answer;

	for (int i = 0; i < TRY_COUNT && code == ZK_NOAUTH && find_proof(session, &proof); i++) {
		code = ask(session, bytes_of(proof.bytes, sizeof(proof.bytes)), &answer);
		answer_release(&answer);
	}
	return code == ZK_OK;
}

/* NULL if there is none. */
static struct session *open_owned(const struct session *first)
{
	const struct zk_servers *servers = client_servers(session_client(first));

	for (size_t i = 0; i < servers->count; i++) {
		const struct zk_servers alone = {
			.servers = {servers->servers[i]}, .count = 1, .chroot = servers->chroot};
		struct session *session = session_open_like(first, &alone);

		if (prove(session))
			return session;
		/* A close would wait for a silent server. */
		session_end(session, zk_client_state(client_session(session_client(session))) !=
					     ZK_CLIENT_CONNECTED);
	}
	return NULL;
}

bool erase_owner_begin(struct shell *shell, struct erase_owner *ret_owner)
{
	struct session *owned;

	members_close(shell);
	owned = open_owned(shell->session);
	if (!owned)
		return false;
	*ret_owner = (struct erase_owner){.session = shell->session, .server = shell->server};
	shell->session = owned;
	shell->server = mem_strdup(members_current(shell));
	return true;
}

void erase_owner_end(struct shell *shell, struct erase_owner *owner)
{
	if (!owner->session)
		return;
	members_close(shell);
	session_end(shell->session, false);
	free(shell->server);
	shell->session = owner->session;
	shell->server = owner->server;
}
