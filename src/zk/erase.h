#ifndef ZK_ERASE_H
#define ZK_ERASE_H

#include "src/zk/past.h"

/*
 * The record of an erase (past.h) has the erased path as its value, so its ACL must hide a private
 * name. An unreadable znode would make every walk of the tree fail. A client that may not read a
 * record therefore gets an empty value in place of NOAUTH.
 */
static inline bool zk_erase_is_record(struct bytes path, size_t child_count)
{
	return child_count == 0 && bytes_begins_with(path, bytes_of_text(ZK_PAST_ERASED_PATH "/"));
}

/*
 * Whoever can read a server's data may erase on that server without being the super user. The
 * client proves that with a key, which the server writes to a file of mode 600 beside its
 * databases. Both steps are a getData with more bytes after the record, as in past.h:
 *
 *	request  ustring ZK_ERASE_OWNER_PATH, bool false, buffer proof
 *	reply    ustring directory
 *
 * A null proof asks the server to write ZK_ERASE_KEY_NAME in that directory. A right proof lets
 * this one connection create the records of erases, and read the past to follow renames. A wrong
 * proof gets NOAUTH, and so does any request from another machine. A key is valid for seconds.
 *
 * The key never leaves the machine. The proof is an HMAC of both ends of the TCP connection, so it
 * is useless to a proxy or a hostile server, whose connection to this server has other ends.
 */
#define ZK_ERASE_OWNER_PATH "/zookeeper//owner"
#define ZK_ERASE_KEY_NAME   "erase-key"
#define ZK_ERASE_KEY_LABEL  "zkfs erase key\n"

/* The file's content. By the label, a client refuses any other file that a server leads it to. */
struct zk_erase_key {
	char label[sizeof(ZK_ERASE_KEY_LABEL)];
	uint8_t secret[32];
};

struct zk_erase_proof {
	uint8_t bytes[32];
};

/* The ends are texts such as "/127.0.0.1:2181". False: that is no key, or OpenSSL has failed. */
bool zk_erase_make_proof(struct bytes key, const char *client_end, const char *server_end,
			 struct zk_erase_proof *ret_proof);
/* It takes the same time wherever the two differ. */
bool zk_erase_proof_equals(const struct zk_erase_proof *right, struct bytes given);

void zk_request_erase_owner(struct zk_request *request, struct bytes proof);

#endif
