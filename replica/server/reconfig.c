#include "replica/server/reconfig.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "replica/quorum/members.h"
#include "replica/quorum/quorum_server.h"
#include "src/base/mem.h"
#include "src/base/text.h"

/* ---- words ---- */

#define BLANKS " \t\r\n"

/* The next of the words between commas that is not empty; NULL at the end. */
static char *next_word(char **at)
{
	char *word;

	while ((word = strsep(at, ",")))
		if (*(word = text_trim(word, BLANKS)))
			return word;
	return NULL;
}

static bool read_sid(const char *text, int64_t *ret_sid)
{
	char *end;

	errno = 0;
	*ret_sid = strtoll(text, &end, 10);
	return errno == 0 && end != text && !*end && !strchr(BLANKS, *text);
}

/* ---- the servers of the next configuration ---- */

struct next {
	struct quorum_server servers[MEMBERS_MAX];
	size_t count;
};

static void leave(struct next *next, int64_t sid)
{
	for (size_t i = 0; i < next->count; i++) {
		if (next->servers[i].id != sid)
			continue;
		quorum_server_release(&next->servers[i]);
		next->servers[i] = next->servers[--next->count];
		return;
	}
}

static void release(struct next *next)
{
	for (size_t i = 0; i < next->count; i++)
		quorum_server_release(&next->servers[i]);
	free(next);
}

static struct next *begin(const struct members *members)
{
	struct next *next = mem_zalloc(sizeof(*next));
	struct error why;

	for (size_t i = 0; i < members->count; i++)
		if (quorum_server_parse(members->members[i].sid, members->members[i].address,
					&next->servers[next->count], &why) == 0)
			next->count++;
	return next;
}

/* Each machine has these, so that they tell no two servers apart. */
static bool is_anybodys(const char *host)
{
	return strncmp(host, "127.", 4) == 0 || strcmp(host, "::1") == 0 ||
	       strcmp(host, "localhost") == 0 || strcmp(host, "0.0.0.0") == 0 ||
	       strcmp(host, "::") == 0;
}

static bool has_port(const struct quorum_server *server, const char *host, int port)
{
	if (server->client_host && server->client_port == port &&
	    strcmp(server->client_host, host) == 0)
		return true;
	for (size_t i = 0; i < server->address_count; i++) {
		const struct quorum_address *at = &server->addresses[i];

		if (strcmp(at->host, host) == 0 &&
		    (at->quorum_port == port || at->election_port == port))
			return true;
	}
	return false;
}

static bool share_a_port(const struct quorum_server *a, const struct quorum_server *b)
{
	if (a->client_host && !is_anybodys(a->client_host) &&
	    has_port(b, a->client_host, a->client_port))
		return true;
	for (size_t i = 0; i < a->address_count; i++) {
		const struct quorum_address *at = &a->addresses[i];

		if (!is_anybodys(at->host) && (has_port(b, at->host, at->quorum_port) ||
					       has_port(b, at->host, at->election_port)))
			return true;
	}
	return false;
}

static enum zk_code join(struct next *next, const struct quorum_server *server)
{
	for (size_t i = 0; i < next->count; i++)
		if (next->servers[i].id != server->id && share_a_port(server, &next->servers[i]))
			return ZK_BADARGUMENTS;
	leave(next, server->id);
	if (next->count == MEMBERS_MAX)
		return ZK_BADARGUMENTS;
	quorum_server_copy(&next->servers[next->count++], server);
	return ZK_OK;
}

/* "server.4=zk4:2888:3888;2181"; before the number may stand what one likes. */
static enum zk_code read_joining(struct next *next, char *word)
{
	char *value = strchr(word, '=');
	struct quorum_server server;
	enum zk_code code;
	char *dot;
	struct error why;
	int64_t sid;

	if (!value || strchr(value + 1, '='))
		return ZK_BADARGUMENTS;
	*value++ = '\0';
	word = text_trim(word, BLANKS);
	dot = strrchr(word, '.');
	/* What is no number ends in an exception there that clients get as this code. */
	if (!read_sid(dot ? dot + 1 : word, &sid))
		return ZK_MARSHALLINGERROR;
	if (quorum_server_parse(sid, text_trim(value, BLANKS), &server, &why) < 0)
		return ZK_BADARGUMENTS;
	code = join(next, &server);
	quorum_server_release(&server);
	return code;
}

/* A server that leaves goes first, so that its address is free. */
static enum zk_code change(struct next *next, char *leaving, char *joining)
{
	enum zk_code code = ZK_OK;
	char *word;
	int64_t sid;

	while ((word = next_word(&leaving))) {
		if (!read_sid(word, &sid))
			return ZK_MARSHALLINGERROR;
		leave(next, sid);
	}
	while (code == ZK_OK && (word = next_word(&joining)))
		code = read_joining(next, word);
	return code;
}

static enum zk_code change_some(const struct members *last,
				const struct zk_reconfig_request *request, struct buf *ret_lines)
{
	struct next *next;
	char *leaving, *joining;
	enum zk_code code;

	if (last->has_groups)
		return ZK_BADARGUMENTS;
	next = begin(last);
	leaving = bytes_dup(request->leaving_servers);
	joining = bytes_dup(request->joining_servers);
	code = change(next, leaving, joining);
	for (size_t i = 0; i < next->count; i++)
		quorum_server_write(ret_lines, &next->servers[i]);
	free(leaving);
	free(joining);
	release(next);
	return code;
}

/* All members: their lines, with commas or ends of lines between them. */
static void take_all(const struct zk_reconfig_request *request, struct buf *ret_lines)
{
	buf_append(ret_lines, request->new_members.data, bytes_size(request->new_members));
	for (size_t i = 0; !ret_lines->error && i < ret_lines->size; i++)
		if (ret_lines->data[i] == ',')
			ret_lines->data[i] = '\n';
}

/* ---- all of it ---- */

static enum zk_code check(const struct zab *zab, const struct reconfig_rules *rules,
			  const struct members *members)
{
	for (size_t i = 0; !rules->may_have_several_addresses && i < members->count; i++)
		if (strchr(members->members[i].address, '|'))
			return ZK_BADARGUMENTS;
	if (members_voter_count(members) < (rules->is_standalone_enabled ? 2 : 1))
		return ZK_BADARGUMENTS;
	return zab_is_synced_quorum(zab, members) ? ZK_OK : ZK_NEWCONFIGNOQUORUM;
}

enum zk_code reconfig_make(const struct zab *zab, const struct reconfig_rules *rules,
			   const struct zk_reconfig_request *request, zxid_t zxid,
			   struct buf *ret_text)
{
	const struct members *last = zab_members(zab);
	enum zk_code code = ZK_OK;
	struct members members;
	struct buf lines;

	if (zab_last_seen(zab))
		return ZK_RECONFIGINPROGRESS;
	if (request->current_config_id != -1 && request->current_config_id != last->version)
		return ZK_BADVERSION;
	buf_init(&lines, MEMBERS_TEXT_SIZE_MAX);
	if (bytes_is_null(request->new_members))
		code = change_some(last, request, &lines);
	else
		take_all(request, &lines);
	if (code == ZK_OK && (lines.error || members_parse(buf_bytes(&lines), &members) < 0))
		code = ZK_BADARGUMENTS;
	buf_release(&lines);
	if (code != ZK_OK)
		return code;
	code = check(zab, rules, &members);
	members_write(&members, zxid, ret_text);
	members_release(&members);
	/* The text is longer than the client's, perhaps too long for any server to read. */
	return ret_text->size > MEMBERS_TEXT_SIZE_MAX ? ZK_BADARGUMENTS : code;
}
