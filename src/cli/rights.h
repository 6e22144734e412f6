#ifndef CLI_RIGHTS_H
#define CLI_RIGHTS_H

#include "src/cli/shell.h"
#include "src/zk/grants.h"

/* What the shell's session is granted (src/zk/grants.h). */
struct rights {
	bool is_super;
	struct zk_grants *rows; /* of its identities; NULL in an open ensemble */
};

/* Ask the server. The result is ZK_OK in an open ensemble too. Release both in any case. */
int32_t rights_ask(struct shell *shell, struct answer *ret_answer, struct rights *ret_rights);
void rights_release(struct rights *rights);

/* Return the greatest right that the table gives one identity on a whole path, or on none. */
enum zk_right rights_of(const struct zk_grants *table, struct bytes identity, struct bytes path);
/* The same for all identities of the session. The table need not be the present one. */
enum zk_right rights_in(const struct rights *rights, const struct zk_grants *table,
			struct bytes path);

/*
 * Return the identity by which the session is best granted something, or NULL. The caller frees it.
 * The server does not tell the hash of a digest login, so that ends in the word HASH.
 */
char *rights_identity(struct shell *shell);

/* Note that the server has answered NOAUTH for the user's path, which may be NULL. */
void rights_note_refusal(struct shell *shell, const char *path);
/* If the command's first refusal was for want of a grant, name it and return true. */
bool rights_explain_refusal(struct shell *shell);

#endif
