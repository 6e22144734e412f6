/* grant, revoke and grants change and list the table of src/zk/grants.h. */
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/cli/command.h"
#include "src/cli/erase_owner.h"
#include "src/cli/members.h"
#include "src/cli/past.h"
#include "src/cli/rights.h"
#include "src/io/conn.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

#define MEMBER_LINE "member\t"
#define SHOWN(text) (int)bytes_size(text), (const char *)(text).data

enum {
	TRY_COUNT = 50,
	RETRY_PAUSE_MS = 20,
	AGAIN = -1, /* in place of a status */
};

/* ---- operands ---- */

static bool is_server_local(const struct shell *shell)
{
	const struct conn *conn = client_conn(session_client(shell->session));

	return conn && conn_is_local(conn);
}

/* In base64, only SHA-384 needs no padding. A generated password often has hex digits only. */
static bool is_hash(const char *text)
{
	size_t size = strlen(text);

	if (size == 64)
		return text[strspn(text, "0123456789abcdefABCDEF")] != '\0';
	return size >= 24 && size % 4 == 0 && text[size - 1] == '=';
}

/* Return the word with a whole path or a user's number, or NULL after a message. */
static char *resolve_word(struct shell *shell, const char *word)
{
	const char *id = strchr(word, ':') ? strchr(word, ':') + 1 : "";
	const struct passwd *user;

	if (*word == '/')
		return shell_path(shell, word);
	if (text_begins_with(word, "digest:") && !is_hash(strrchr(word, ':') + 1)) {
		(void)shell_fail(shell, "A digest login is digest:USER:HASH, without the password. "
					"\"zkcli digest USER\" prints USER:HASH");
		return NULL;
	}
	if (!text_begins_with(word, "user:") || !id[strspn(id, "0123456789")])
		return mem_strdup(word);
	if (!is_server_local(shell))
		(void)shell_fail(shell, "%s: the server is on another machine; write user:UID",
				 word);
	else if (!(user = getpwnam(id)))
		(void)shell_fail(shell, "%s: this machine has no such user", word);
	else
		return mem_printf("user:%u", user->pw_uid);
	return NULL;
}

static int resolve_words(struct shell *shell, const struct arguments *arguments,
			 struct words *words)
{
	for (size_t i = 0; i < arguments->count; i++) {
		char *word = resolve_word(shell, arguments->operands[i]);

		if (!word)
			return SHELL_FAILED;
		words_add(words, bytes_of_text(word));
		free(word);
	}
	return SHELL_OK;
}

static int write_words(struct shell *shell, const struct words *words, struct buf *text)
{
	struct error why;

	if (zk_grants_write_words(text, (const char *const *)words->items, words->count, &why) < 0)
		return shell_fail(shell, "%s", why.text);
	return SHELL_OK;
}

/* ---- tables ---- */

/* Return NULL after a message. */
static struct zk_grants *parse(struct shell *shell, struct bytes text)
{
	struct error why;
	struct zk_grants *table = zk_grants_parse(text, &why);

	if (!table)
		(void)shell_fail(shell, ZK_GRANTS_PATH ": %s", why.text);
	return table;
}

static bool are_equal(const struct zk_grant *a, const struct zk_grant *b)
{
	return a && b && a->right == b->right && bytes_equal(a->identity, b->identity) &&
	       bytes_equal(a->path, b->path);
}

/* Replace the text by the rows of the table, each once. */
static void write_table(struct buf *text, const struct zk_grants *table)
{
	const struct zk_grant *row;

	buf_reset(text);
	for (size_t at = 0; (row = zk_grants_at(table, at)); at++)
		if (!are_equal(row, zk_grants_at(table, at + 1)))
			zk_grant_write(text, row);
}

/* Each line has the words that grant takes. */
static void print_table(struct shell *shell, const struct zk_grants *table)
{
	const struct zk_grant *row;

	for (size_t at = 0; (row = zk_grants_at(table, at)); at++) {
		if (are_equal(row, zk_grants_at(table, at + 1)))
			continue;
		buf_printf(&shell->out, "%-15.*s ", SHOWN(zk_grants_name_of(row->identity)));
		buf_printf(&shell->out, zk_right_has_path(row->right) ? "%-8s %.*s\n" : "%s%.*s\n",
			   zk_right_name(row->right), SHOWN(row->path));
	}
	shell_print(shell);
}

/* Return NULL after a message. */
static struct zk_grants *read_table(struct shell *shell, int32_t *ret_version)
{
	struct zk_get_data_response response;
	struct zk_grants *table = NULL;
	struct zk_request request;
	struct answer answer;

	zk_request_get_data(&request, bytes_of_text(ZK_GRANTS_PATH), false);
	if (session_ask(shell->session, &request, &answer) == ZK_OK) {
		zk_get_data_response_read(&answer.body, &response);
		table = parse(shell, response.data);
		*ret_version = response.stat.version;
	} else {
		(void)shell_fail_code(shell, &answer, ZK_GRANTS_PATH);
	}
	answer_release(&answer);
	return table;
}

/* Release the rights in any case. */
static int read_rights(struct shell *shell, struct rights *ret_rights)
{
	struct answer answer;
	int status = past_catch_up(shell);

	*ret_rights = (struct rights){0};
	if (status != SHELL_OK)
		return status;
	if (rights_ask(shell, &answer, ret_rights) != ZK_OK)
		status = shell_fail_code(shell, &answer, NULL);
	answer_release(&answer);
	return status;
}

static bool is_admin(const struct rights *rights, const struct zk_grants *table)
{
	enum zk_right rank = rights_in(rights, table, BYTES_NULL);

	return rank == ZK_RIGHT_ADMIN || rank == ZK_RIGHT_MEMBER;
}

static int fail_request(struct shell *shell, struct answer *answer)
{
	struct bytes reason = answer->frame.size > 0 ? jute_read_buffer(&answer->body) : BYTES_NULL;

	if (bytes_size(reason) > 0)
		return shell_fail(shell, "Nothing was changed: %.*s", SHOWN(reason));
	return shell_fail_code(shell, answer, ZK_GRANTS_PATH);
}

/* ---- grant and revoke ---- */

struct change {
	struct shell *shell;
	struct rights rights;
	struct words words;
	bool is_forced;
	/* Write the new table's rows in any order, and any notes. Return a status. */
	int (*edit)(struct change *change, const struct zk_grants *old, struct buf *text);
	struct buf notes;
	bool is_in_doubt; /* An earlier try may have had its effect. */
};

static void note(struct change *change, const struct zk_grant *row, const char *text)
{
	if (!change->is_in_doubt)
		buf_printf(&change->notes, "%.*s %s%.*s\n", SHOWN(zk_grants_name_of(row->identity)),
			   text, SHOWN(row->path));
}

static int check_new_row(struct change *change, const struct zk_grants *old,
			 const struct zk_grant *row)
{
	enum zk_right held = rights_of(old, row->identity, row->path);

	if (row->right == ZK_RIGHT_REVOKED)
		return shell_fail(change->shell, "grant: revoked is no right; use revoke");
	if (held == ZK_RIGHT_REVOKED && !change->is_forced)
		return shell_fail(
			change->shell,
			"grant: %.*s is revoked, and its old key would work again. Choose "
			"a new name, or add --force if the key is safe",
			SHOWN(zk_grants_name_of(row->identity)));
	if (zk_right_has_path(row->right) && held != ZK_RIGHT_REVOKED && held > row->right)
		note(change, row, "keeps the greater right that it has on ");
	if (zk_right_has_path(row->right) && !command_exists(change->shell, row->path))
		note(change, row, "is granted a path that does not exist yet: ");
	return SHELL_OK;
}

static int add_rows(struct change *change, const struct zk_grants *old, struct buf *text)
{
	int status = write_words(change->shell, &change->words, text);
	struct zk_grants *added = status == SHELL_OK ? parse(change->shell, buf_bytes(text)) : NULL;
	const struct zk_grant *row;

	if (!added)
		return SHELL_FAILED;
	for (size_t at = 0; status == SHELL_OK && (row = zk_grants_at(added, at)); at++)
		status = check_new_row(change, old, row);
	for (size_t at = 0; (row = zk_grants_at(old, at)); at++)
		if (row->right != ZK_RIGHT_REVOKED ||
		    !zk_grants_find_identity(added, row->identity))
			zk_grant_write(text, row);
	zk_grants_unref(added);
	return status;
}

/* REVOKED selects all rows of the identity, and NONE all those with the path. */
static bool is_selected(const struct zk_grant *row, const struct zk_grant *selection)
{
	if (!bytes_equal(row->identity, selection->identity))
		return false;
	return selection->right == ZK_RIGHT_REVOKED || are_equal(row, selection) ||
	       (selection->right == ZK_RIGHT_NONE && bytes_equal(row->path, selection->path));
}

/* Return their count. There is at most one for each word. The caller frees the identities. */
static size_t read_selections(const struct words *words, struct zk_grant *selections)
{
	struct zk_grant selection = {0};
	struct buf identity;
	size_t count = 0;

	buf_init(&identity, SIZE_MAX);
	for (size_t i = 0; i < words->count; i++) {
		const char *word = words->items[i];
		const char *next = i + 1 < words->count ? words->items[i + 1] : "";
		enum zk_right right = i > 0 ? zk_right_of(bytes_of_text(word)) : ZK_RIGHT_NONE;

		selection.path = bytes_of_text(*word == '/' ? word : "");
		if (*word == '/') {
			if (!zk_right_has_path(selection.right))
				selection.right = ZK_RIGHT_NONE;
		} else if (right != ZK_RIGHT_NONE) {
			selection.right = right;
			if (zk_right_has_path(right) && *next == '/')
				continue;
		} else {
			buf_reset(&identity);
			zk_grants_append_identity(&identity, bytes_of_text(word));
			selection.right = ZK_RIGHT_REVOKED;
			if (*next == '/' || zk_right_of(bytes_of_text(next)) != ZK_RIGHT_NONE)
				continue;
		}
		selection.identity = bytes_of(bytes_dup(buf_bytes(&identity)), identity.size);
		selections[count++] = selection;
	}
	buf_release(&identity);
	return count;
}

static int check_selection(struct change *change, const struct zk_grants *old,
			   const struct zk_grant *selection, const struct zk_grants *left,
			   bool is_alone)
{
	struct zk_grant checked = *selection;
	const struct zk_grant *row;
	struct error why;
	size_t at = 0;

	if (checked.right == ZK_RIGHT_NONE)
		checked.right = ZK_RIGHT_READ;
	if (zk_grant_check(&checked, &why) < 0)
		return shell_fail(change->shell, "revoke: %s", why.text);
	while ((row = zk_grants_at(old, at)) && !is_selected(row, selection))
		at++;
	if (selection->right == ZK_RIGHT_REVOKED) {
		if (!row && bytes_equal_text(zk_grants_name_of(checked.identity), "super"))
			return shell_fail(change->shell, "revoke: the super user always has all "
							 "rights. Change its password in zoo.cfg");
		/* It may be a mistyped right or path of the name before it. */
		if (!row && !is_alone)
			return shell_fail(
				change->shell,
				"revoke: %.*s has no rights, so nothing was changed. Check "
				"the spelling, or revoke it alone",
				SHOWN(zk_grants_name_of(checked.identity)));
		if (!row)
			note(change, selection,
			     "had no rights, and is revoked now. Check the spelling");
		else if (zk_grants_rank_of(old, checked.identity) == ZK_RIGHT_MEMBER)
			note(change, selection,
			     "was a member. Until reconfig -remove, it counts as unreachable");
	} else if (!row && !change->is_in_doubt) {
		return shell_fail(change->shell,
				  "revoke: %.*s has no row for %s%s%.*s, so nothing was changed",
				  SHOWN(zk_grants_name_of(checked.identity)),
				  selection->right ? zk_right_name(selection->right) : "",
				  selection->right && zk_right_has_path(checked.right) ? " " : "",
				  SHOWN(checked.path));
	} else if (rights_of(left, checked.identity, checked.path) >= checked.right) {
		note(change, selection,
		     zk_right_has_path(checked.right)
			     ? "still has another row that covers "
			     : "still has another row that includes that right");
	}
	return SHELL_OK;
}

static int remove_rows(struct change *change, const struct zk_grants *old, struct buf *text)
{
	struct zk_grant *selections = mem_alloc(change->words.count * sizeof(*selections));
	size_t count = read_selections(&change->words, selections);
	const struct zk_grant *row;
	struct zk_grants *left;
	int status;

	for (size_t at = 0; (row = zk_grants_at(old, at)); at++) {
		size_t i = 0;

		while (i < count && !is_selected(row, &selections[i]))
			i++;
		if (i == count)
			zk_grant_write(text, row);
	}
	left = parse(change->shell, buf_bytes(text));
	status = left ? SHELL_OK : SHELL_FAILED;
	for (size_t i = 0; i < count; i++) {
		if (status == SHELL_OK)
			status = check_selection(change, old, &selections[i], left, count == 1);
		if (selections[i].right == ZK_RIGHT_REVOKED)
			zk_grant_write(text, &selections[i]);
		free((void *)selections[i].identity.data);
	}
	zk_grants_unref(left);
	free(selections);
	return status;
}

static int store(struct change *change, struct bytes text, int32_t version)
{
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_set_data(&request, bytes_of_text(ZK_GRANTS_PATH), text, version);
	if (session_ask(change->shell->session, &request, &answer) != ZK_OK)
		status = answer.code == ZK_BADVERSION || answer.is_in_doubt
				 ? AGAIN
				 : fail_request(change->shell, &answer);
	change->is_in_doubt |= answer.is_in_doubt;
	answer_release(&answer);
	return status;
}

static int replace(struct change *change, const struct zk_grants *old, const struct zk_grants *new,
		   int32_t version)
{
	struct buf before, after;
	int status = SHELL_OK;

	if (!is_admin(&change->rights, new))
		return shell_fail(change->shell, "revoke: you would lose your own right admin. "
						 "Another administrator can do that");
	buf_init(&before, SIZE_MAX);
	buf_init(&after, SIZE_MAX);
	write_table(&before, old);
	write_table(&after, new);
	if (!bytes_equal(buf_bytes(&before), buf_bytes(&after)))
		status = store(change, buf_bytes(&after), version);
	buf_release(&after);
	buf_release(&before);
	return status;
}

static int try_change(struct change *change)
{
	int32_t version = 0;
	struct zk_grants *old = read_table(change->shell, &version), *new = NULL;
	int status = SHELL_FAILED;
	struct buf text;

	buf_init(&text, SIZE_MAX);
	if (!change->is_in_doubt)
		buf_reset(&change->notes);
	if (old && change->edit(change, old, &text) == SHELL_OK)
		new = parse(change->shell, buf_bytes(&text));
	if (new)
		status = replace(change, old, new, version);
	zk_grants_unref(new);
	zk_grants_unref(old);
	buf_release(&text);
	return status;
}

/* Compare and set, until no other administrator has come in between. */
static int apply(struct change *change)
{
	struct shell *shell = change->shell;
	int status = try_change(change);

	for (int tries = 1; status == AGAIN && tries < TRY_COUNT; tries++) {
		session_pause(shell->session, RETRY_PAUSE_MS);
		status = past_catch_up(shell) == SHELL_OK ? try_change(change) : SHELL_FAILED;
	}
	if (status != SHELL_OK && change->is_in_doubt) {
		(void)shell_fail(shell, "The table may have been changed. Repeat the command");
		return SHELL_UNKNOWN;
	}
	if (status == AGAIN)
		return shell_fail(shell, "The table keeps changing. Repeat the command");
	if (status == SHELL_OK && change->notes.size > 0)
		(void)shell_fail(shell, "%.*s", (int)change->notes.size - 1,
				 (const char *)change->notes.data);
	return status;
}

static int require_admin(struct shell *shell, const struct rights *rights)
{
	if (!rights->rows)
		return shell_fail(shell, "The ensemble is open, so it has no grants. "
					 "To close it, run: zkcli grants -enforce");
	if (!is_admin(rights, rights->rows))
		return shell_fail_code(shell, &(struct answer){.code = ZK_NOAUTH}, ZK_GRANTS_PATH);
	return SHELL_OK;
}

static int run_change(struct change *change, const struct arguments *arguments)
{
	struct shell *shell = change->shell;
	int status = read_rights(shell, &change->rights);

	buf_init(&change->notes, SIZE_MAX);
	if (status == SHELL_OK)
		status = require_admin(shell, &change->rights);
	if (status == SHELL_OK)
		status = resolve_words(shell, arguments, &change->words);
	if (status == SHELL_OK)
		status = apply(change);
	buf_release(&change->notes);
	words_release(&change->words);
	rights_release(&change->rights);
	return status;
}

int command_grant(struct shell *shell, const struct arguments *arguments)
{
	struct change change = {
		.shell = shell, .edit = add_rows, .is_forced = arguments_have(arguments, "-force")};

	return run_change(&change, arguments);
}

int command_revoke(struct shell *shell, const struct arguments *arguments)
{
	return run_change(&(struct change){.shell = shell, .edit = remove_rows}, arguments);
}

/* ---- closing and opening ---- */

/* Append the lines of ZK_GRANTS_USERS_PATH. */
static int32_t ask_users(struct session *session, struct buf *users)
{
	struct zk_request request;
	struct answer answer;

	zk_request_get_data(&request, bytes_of_text(ZK_GRANTS_USERS_PATH), false);
	if (session_ask(session, &request, &answer) == ZK_OK) {
		struct bytes lines = jute_read_buffer(&answer.body);

		buf_append(users, lines.data, bytes_size(lines));
	}
	answer_release(&answer);
	return answer.code;
}

static int ask_members(struct shell *shell, struct erase_owner *owner, struct buf *users)
{
	struct ensemble_view view = command_survey(shell, shell->server).view;
	size_t member_count = view.member_count, asked_count = 1;
	int32_t code = ask_users(shell->session, users);
	struct session *other;

	ensemble_view_release(&view);
	if (code == ZK_NOAUTH && erase_owner_begin(shell, owner))
		code = ask_users(shell->session, users);
	if (code == ZK_NOAUTH)
		return shell_fail(shell,
				  "Only the super user may close an ensemble, or root or the "
				  "server's user on the machine of a server in -server");
	if (code != ZK_OK)
		return shell_fail(shell, "Cannot ask %s: %s", members_current(shell),
				  code == ZK_NONODE ? "it has no grants; upgrade all members first"
						    : zk_code_name(code));
	for (size_t i = 1; (other = members_get(shell, i)); i++)
		asked_count += ask_users(other, users) == ZK_OK;
	if (asked_count < member_count)
		(void)shell_fail(shell,
				 "Only %zu of %zu members have answered, so the others and their "
				 "clients are missing below. Add their rows to the command",
				 asked_count, member_count);
	return SHELL_OK;
}

static bool is_single(struct bytes users)
{
	return !bytes_begins_with(users, bytes_of_text(MEMBER_LINE));
}

/* A node of zkfs-init mounts the tree as client-N. */
static void write_members(struct buf *text, struct bytes users)
{
	char *lines = bytes_dup(users), *rest = lines;

	for (const char *line; (line = strsep(&rest, "\n"));) {
		const char *number = strrchr(line, '-');

		if (!text_begins_with(line, MEMBER_LINE))
			continue;
		buf_printf(text, "%s\tmember\n", line + strlen(MEMBER_LINE));
		if (number && text_begins_with(line, MEMBER_LINE "x509:CN=server-") &&
		    number == strchr(line, '-') && !number[1 + strspn(number + 1, "0123456789")])
			buf_printf(text, "x509:CN=client%s\twrite\t/\n", number);
	}
	free(lines);
}

/* A single server knows its local users only once it is closed. */
static void write_caller(struct shell *shell, struct buf *text, struct bytes users)
{
	char *identity = rights_identity(shell);

	if (identity && !text_begins_with(identity, "digest:"))
		buf_printf(text, "%s\tadmin\n", identity);
	else if (is_server_local(shell) && is_single(users))
		buf_printf(text, "user:%u\tadmin\n", geteuid());
	free(identity);
}

/* Append one line of users, unless that connection keeps some access. */
static void write_loser(struct buf *out, const struct zk_grants *table, char *line)
{
	size_t line_at = out->size;
	bool keeps_access = false;

	buf_append_text(out, strsep(&line, "\t"));
	for (const char *id; (id = strsep(&line, "\t"));) {
		keeps_access |= strcmp(id, "super") == 0 ||
				zk_grants_find_identity(table, bytes_of_text(id));
		buf_printf(out, " %.*s", SHOWN(zk_grants_name_of(bytes_of_text(id))));
	}
	buf_append_text(out, "\n");
	if (keeps_access)
		buf_truncate(out, line_at);
}

static void print_losers(struct shell *shell, const struct zk_grants *table, struct bytes users)
{
	char *lines = bytes_dup(users), *rest = lines;
	bool has_local_users = false;
	size_t heading_size;

	buf_append_text(&shell->out, "\nThese connections lose all access:\n");
	heading_size = shell->out.size;
	for (char *line; (line = strsep(&rest, "\n"));) {
		if (is_single(users) && strcmp(line, "127.0.0.1") == 0)
			has_local_users = true;
		else if (*line && !text_begins_with(line, MEMBER_LINE))
			write_loser(&shell->out, table, line);
	}
	if (shell->out.size == heading_size)
		buf_append_text(&shell->out, "(none)\n");
	if (has_local_users)
		buf_append_text(&shell->out,
				"Local clients keep access only if their user:NAME has a grant.\n");
	shell_print(shell);
	free(lines);
}

/* The change closes connections, so the reply may be lost. */
static int switch_table(struct shell *shell, struct zk_request *request, bool closes)
{
	struct rights rights = {0};
	struct answer answer;
	int status = SHELL_OK;

	if (session_ask(shell->session, request, &answer) != ZK_OK && !answer.is_in_doubt) {
		status = fail_request(shell, &answer);
	} else if (answer.is_in_doubt &&
		   (read_rights(shell, &rights) != SHELL_OK || (rights.rows != NULL) != closes)) {
		(void)shell_fail(shell, "The ensemble may be open or closed. Repeat the command");
		status = SHELL_UNKNOWN;
	} else {
		buf_printf(&shell->out, "The ensemble is %s.\n", closes ? "closed" : "open");
	}
	shell_print(shell);
	rights_release(&rights);
	answer_release(&answer);
	return status;
}

static int close_with(struct shell *shell, struct buf *text, struct bytes users, bool is_forced)
{
	const struct zk_acls mark = zk_grants_mark();
	struct zk_request request;
	struct zk_grants *table;

	write_members(text, users);
	write_caller(shell, text, users);
	table = parse(shell, buf_bytes(text));
	if (!table)
		return SHELL_FAILED;
	print_table(shell, table);
	print_losers(shell, table, users);
	write_table(text, table);
	zk_grants_unref(table);
	if (!is_forced)
		return shell_fail(shell,
				  "Nothing was changed. Add the rows of other clients to the "
				  "command, and --force to close the ensemble");
	zk_request_create(&request, bytes_of_text(ZK_GRANTS_PATH), buf_bytes(text), &mark,
			  ZK_PERSISTENT, 0);
	return switch_table(shell, &request, true);
}

static int close_ensemble(struct shell *shell, const struct arguments *arguments)
{
	struct erase_owner owner = {0};
	struct words words = {0};
	struct buf text, users;
	int status;

	if (command_exists(shell, bytes_of_text(ZK_GRANTS_PATH)))
		return shell_fail(shell, "A client has created an ordinary znode " ZK_GRANTS_PATH
					 ", which grants nothing. Delete it first");
	buf_init(&text, SIZE_MAX);
	buf_init(&users, SIZE_MAX);
	status = resolve_words(shell, arguments, &words);
	if (status == SHELL_OK && words.count > 0)
		status = write_words(shell, &words, &text);
	if (status == SHELL_OK)
		status = ask_members(shell, &owner, &users);
	if (status == SHELL_OK)
		status = close_with(shell, &text, buf_bytes(&users),
				    arguments_have(arguments, "-force"));
	erase_owner_end(shell, &owner);
	buf_release(&users);
	buf_release(&text);
	words_release(&words);
	return status;
}

static int open_ensemble(struct shell *shell, const struct rights *rights, bool is_forced)
{
	struct zk_request request;

	if (require_admin(shell, rights) != SHELL_OK)
		return SHELL_FAILED;
	if (!is_forced)
		return shell_fail(
			shell, "Nothing was changed. In an open ensemble only ACLs limit a client, "
			       "even a revoked one. Add --force to open it");
	zk_request_delete(&request, bytes_of_text(ZK_GRANTS_PATH), -1);
	return switch_table(shell, &request, false);
}

static int list(struct shell *shell, const struct rights *rights)
{
	struct zk_grants *table;
	int32_t version;

	if (!is_admin(rights, rights->rows)) {
		print_table(shell, rights->rows);
		if (!zk_grants_at(rights->rows, 0))
			(void)shell_fail(shell, "This session has no grants");
		return SHELL_OK;
	}
	table = read_table(shell, &version);
	if (!table)
		return SHELL_FAILED;
	print_table(shell, table);
	zk_grants_unref(table);
	return SHELL_OK;
}

int command_grants(struct shell *shell, const struct arguments *arguments)
{
	bool closes = arguments_have(arguments, "enforce"),
	     opens = arguments_have(arguments, "open");
	bool is_forced = arguments_have(arguments, "-force");
	struct rights rights;
	int status;

	if (!closes && (arguments->count > 0 || (is_forced && !opens)))
		return command_fail_usage(shell, command_named("grants"));
	status = read_rights(shell, &rights);
	if (status != SHELL_OK)
		return status;
	if (closes && rights.rows)
		status = shell_fail(shell, "The ensemble is already closed. Use grant to add rows");
	else if (closes)
		status = close_ensemble(shell, arguments);
	else if (!rights.rows)
		buf_append_text(&shell->out,
				"The ensemble is open: only ACLs limit its clients.\n");
	else
		status = opens ? open_ensemble(shell, &rights, is_forced) : list(shell, &rights);
	shell_print(shell);
	rights_release(&rights);
	return status;
}
