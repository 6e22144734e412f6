#include "src/cli/rights.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/zk/code.h"
#include "src/zk/past.h"
#include "src/zk/path.h"

#define SUPER_ROW "super\tadmin\n"

int32_t rights_ask(struct shell *shell, struct answer *ret_answer, struct rights *ret_rights)
{
	struct zk_request request;
	struct error why;
	char *text, *super;

	*ret_rights = (struct rights){0};
	zk_request_get_data(&request, bytes_of_text(ZK_GRANTS_OWN_PATH), false);
	if (session_ask(shell->session, &request, ret_answer) != ZK_OK)
		return ret_answer->code == ZK_NONODE ? ZK_OK : ret_answer->code;
	text = bytes_dup(jute_read_buffer(&ret_answer->body));
	super = text ? strstr(text, SUPER_ROW) : NULL;
	if (super && (super == text || super[-1] == '\n')) {
		ret_rights->is_super = true;
		memset(super, '\n', strlen(SUPER_ROW));
	}
	ret_rights->rows = zk_grants_parse(bytes_of_text(text), &why);
	free(text);
	if (!ret_rights->rows)
		ret_answer->code = ZK_MARSHALLINGERROR;
	return ret_answer->code;
}

void rights_release(struct rights *rights)
{
	zk_grants_unref(rights->rows);
}

enum zk_right rights_of(const struct zk_grants *table, struct bytes identity, struct bytes path)
{
	enum zk_right right = ZK_RIGHT_NONE;
	const struct zk_grant *row;

	for (size_t at = 0; (row = zk_grants_at(table, at)); at++)
		if (row->right > right && bytes_equal(row->identity, identity) &&
		    (!zk_right_has_path(row->right) ||
		     (bytes_size(path) > 0 && zk_path_is_within(path, row->path))))
			right = row->right;
	return right;
}

enum zk_right rights_in(const struct rights *rights, const struct zk_grants *table,
			struct bytes path)
{
	enum zk_right greatest = ZK_RIGHT_NONE;
	const struct zk_grant *row;

	if (rights->is_super)
		return ZK_RIGHT_ADMIN;
	for (size_t at = 0; (row = zk_grants_at(rights->rows, at)); at++) {
		enum zk_right right = rights_of(table, row->identity, path);

		if (right > greatest)
			greatest = right;
	}
	return greatest;
}

static char *find_identity(struct jute_reader ids, const char *scheme)
{
	struct zk_client_info id;

	for (int32_t left = jute_read_count(&ids, ZK_CLIENT_INFO_SIZE_MIN); left > 0; left--) {
		zk_client_info_read(&ids, &id);
		if (!ids.error && bytes_equal_text(id.scheme, scheme))
			return mem_printf("%s:%.*s%s", scheme, (int)bytes_size(id.user),
					  (const char *)id.user.data,
					  strcmp(scheme, "digest") == 0 ? ":HASH" : "");
	}
	return NULL;
}

char *rights_identity(struct shell *shell)
{
	static const char *const schemes[] = {"x509", "sasl", "user", "digest", NULL};
	struct zk_request request;
	struct answer answer;
	char *identity = NULL;

	zk_request_who_am_i(&request);
	if (session_ask(shell->session, &request, &answer) == ZK_OK)
		for (size_t i = 0; !identity && schemes[i]; i++)
			identity = find_identity(answer.body, schemes[i]);
	answer_release(&answer);
	return identity;
}

/* ---- refusals ---- */

void rights_note_refusal(struct shell *shell, const char *path)
{
	if (!shell->need.refused_path)
		shell->need.refused_path =
			path ? session_path(shell->session, path) : mem_strdup("");
}

/* The past of a znode needs the same grant as its present. */
static struct bytes deciding_path(const struct shell_need *need)
{
	const char *path = need->refused_path;

	if (text_begins_with(path, ZK_PAST_AT_PATH "/"))
		path = strchr(path + strlen(ZK_PAST_AT_PATH "/"), '/');
	if (!path)
		return bytes_of_text("/");
	if (need->is_at_parent && strlen(path) > 1)
		return zk_path_parent(bytes_of_text(path));
	return bytes_of_text(path);
}

/* Append a blank, and the word as a POSIX shell takes it. */
static void append_word(struct buf *text, struct bytes word)
{
	char *letters = bytes_dup(word);
	const char *quote = strpbrk(letters, " !\"#$&'()*;<>?[\\]`{|}~") ? "'" : "";

	buf_printf(text, " %s", quote);
	for (const char *at = letters; *at; at++)
		buf_printf(text, *at == '\'' ? "%c\\''" : "%c", *at);
	buf_append_text(text, quote);
	free(letters);
}

static void name_grant(struct shell *shell, enum zk_right right, struct bytes path)
{
	char *identity = rights_identity(shell);
	struct buf words;

	buf_init(&words, SIZE_MAX);
	append_word(&words, zk_grants_name_of(bytes_of_text(identity ? identity : "NAME")));
	buf_printf(&words, " %s", zk_right_name(right));
	if (zk_right_has_path(right))
		append_word(&words, path);
	(void)shell_fail(shell, "%sAn administrator can allow this with: zkcli grant%.*s",
			 identity ? "" : "This session needs a certificate or a login. ",
			 (int)words.size, (const char *)words.data);
	buf_release(&words);
	free(identity);
}

static bool explain(struct shell *shell, const struct rights *rights)
{
	struct bytes path = deciding_path(&shell->need);
	enum zk_right needed = shell->need.right, held = rights_in(rights, rights->rows, path);
	const struct zk_grant *row;

	if (bytes_size(path) == 0 || (needed > ZK_RIGHT_READ && zk_path_is_system(path)))
		needed = ZK_RIGHT_ADMIN;
	if (held < needed)
		name_grant(shell, needed, path);
	for (size_t at = 0; held == ZK_RIGHT_REVOKED && (row = zk_grants_at(rights->rows, at));
	     at++) {
		struct bytes name = zk_grants_name_of(row->identity);

		if (row->right == ZK_RIGHT_REVOKED)
			(void)shell_fail(shell, "%.*s is revoked, and has no rights", name.size,
					 (const char *)name.data);
	}
	return held < needed || held == ZK_RIGHT_REVOKED;
}

bool rights_explain_refusal(struct shell *shell)
{
	struct answer answer;
	struct rights rights;
	bool is_explained;

	if (!shell->need.refused_path)
		return false;
	is_explained = rights_ask(shell, &answer, &rights) == ZK_OK && rights.rows &&
		       explain(shell, &rights);
	rights_release(&rights);
	answer_release(&answer);
	free(shell->need.refused_path);
	shell->need.refused_path = NULL;
	return is_explained;
}
