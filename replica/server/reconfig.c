#include "replica/server/reconfig.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/quorum/members.h"
#include "replica/quorum/quorum_server.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/text.h"

enum { REASON_SIZE_MAX = 240, EXTENDED_SID_MAX = 254 };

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
	return !strchr(BLANKS, *text) &&
	       number_parse(text, NUMBER_SPACE | NUMBER_SIGN, INT64_MIN, INT64_MAX, ret_sid);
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
	if (server->secure_client_host && server->secure_client_port == port &&
	    strcmp(server->secure_client_host, host) == 0)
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
	if (a->secure_client_host && !is_anybodys(a->secure_client_host) &&
	    has_port(b, a->secure_client_host, a->secure_client_port))
		return true;
	for (size_t i = 0; i < a->address_count; i++) {
		const struct quorum_address *at = &a->addresses[i];

		if (!is_anybodys(at->host) && (has_port(b, at->host, at->quorum_port) ||
					       has_port(b, at->host, at->election_port)))
			return true;
	}
	return false;
}

static enum zk_code join(struct next *next, const struct quorum_server *server,
			 struct error *ret_error)
{
	for (size_t i = 0; i < next->count; i++)
		if (next->servers[i].id != server->id && share_a_port(server, &next->servers[i]))
			return error_set(ret_error, ZK_BADARGUMENTS,
					 "server.%" PRId64
					 " has an address and port of server.%" PRId64,
					 server->id, next->servers[i].id);
	leave(next, server->id);
	if (next->count == MEMBERS_MAX)
		return error_set(ret_error, ZK_BADARGUMENTS, "an ensemble has at most %d servers",
				 MEMBERS_MAX);
	quorum_server_copy(&next->servers[next->count++], server);
	return ZK_OK;
}

/* "server.4=zk4:2888:3888;2181"; before the number may stand what one likes. */
static enum zk_code read_joining(struct next *next, char *word, struct error *ret_error)
{
	char *value = strchr(word, '=');
	struct quorum_server server;
	enum zk_code code;
	char *dot;
	struct error why;
	int64_t sid;

	if (!value || strchr(value + 1, '='))
		return error_set(ret_error, ZK_BADARGUMENTS,
				 "'%.80s' is not of the form server.N=host:port:port", word);
	*value++ = '\0';
	word = text_trim(word, BLANKS);
	dot = strrchr(word, '.');
	/* What is no number ends in an exception there that clients get as this code. */
	if (!read_sid(dot ? dot + 1 : word, &sid))
		return error_set(ret_error, ZK_MARSHALLINGERROR, "'%.80s' is not a server ID",
				 word);
	if (quorum_server_parse(sid, text_trim(value, BLANKS), &server, &why) < 0)
		return error_set(ret_error, ZK_BADARGUMENTS, "server.%" PRId64 ": %s", sid,
				 why.text);
	code = join(next, &server, ret_error);
	quorum_server_release(&server);
	return code;
}

/* A server that leaves goes first, so that its address is free. */
static enum zk_code change(struct next *next, char *leaving, char *joining, struct error *ret_error)
{
	enum zk_code code = ZK_OK;
	char *word;
	int64_t sid;

	while ((word = next_word(&leaving))) {
		if (!read_sid(word, &sid))
			return error_set(ret_error, ZK_MARSHALLINGERROR,
					 "'%.80s' is not a server ID", word);
		leave(next, sid);
	}
	while (code == ZK_OK && (word = next_word(&joining)))
		code = read_joining(next, word, ret_error);
	return code;
}

static enum zk_code change_some(const struct members *last,
				const struct zk_reconfig_request *request, struct buf *ret_lines,
				struct error *ret_error)
{
	struct next *next;
	char *leaving, *joining;
	enum zk_code code;

	if (last->has_groups)
		return error_set(
			ret_error, ZK_BADARGUMENTS,
			"an ensemble with groups can only be changed with -members or -file");
	next = begin(last);
	leaving = bytes_dup(request->leaving_servers);
	joining = bytes_dup(request->joining_servers);
	code = change(next, leaving, joining, ret_error);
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

/* members_parse gives no reason, so the server lines are read again to find one. */
static enum zk_code explain(const struct buf *lines, struct error *ret_error)
{
	struct next *next = mem_zalloc(sizeof(*next));
	char *text = bytes_dup(buf_bytes(lines));
	enum zk_code code = ZK_OK;

	error_set(ret_error, 0,
		  "the members need a participant, only server.N, group.N and weight.N lines, and "
		  "with groups each participant in exactly one");
	for (char *rest = text, *line; code == ZK_OK && (line = strsep(&rest, "\n"));)
		if (text_begins_with(line + strspn(line, BLANKS), "server."))
			code = read_joining(next, line, ret_error);
	free(text);
	release(next);
	return ZK_BADARGUMENTS;
}

/* ---- lines with which a server could not start ---- */

static const char *find_fault_within(const struct quorum_server *server)
{
	const char *secure_host = server->secure_client_host;

	if (server->client_host &&
	    quorum_server_has_peer_port(server, server->client_host, server->client_port))
		return "its client port is also its quorum or election port";
	if (secure_host &&
	    quorum_server_has_peer_port(server, secure_host, server->secure_client_port))
		return "its TLS port is also its quorum or election port";
	if (secure_host &&
	    quorum_server_has_client_port(server, secure_host, server->secure_client_port))
		return "its TLS port is also its plain client port";
	return NULL;
}

static const char *find_fault_of_leader(const struct reconfig_rules *rules,
					const struct quorum_server *server)
{
	if (!server->secure_client_host &&
	    quorum_server_has_client_port(server, rules->secure.host, rules->secure.number))
		return "the port after ';' is for plain text, but is its secureClientPort; leave "
		       "it out";
	if (quorum_server_has_client_port(server, rules->admin.host, rules->admin.number))
		return "its client port is also its admin.serverPort";
	if (quorum_server_has_secure_port(server, rules->admin.host, rules->admin.number))
		return "its TLS port is also its admin.serverPort";
	if (server->secure_client_host && !rules->can_serve_tls)
		return "it has a TLS port, but no usable ssl.keyStore and ssl.trustStore settings";
	return NULL;
}

/*
 * The leader knows only its own zoo.cfg. Another server survives a client port that it can't use,
 * but not such a quorum or election port, so for those it is taken to have the leader's ports.
 */
static const char *find_fault(const struct reconfig_rules *rules,
			      const struct quorum_server *server)
{
	const char *fault = find_fault_within(server);

	if (server->address_count > 1 && !rules->may_have_several_addresses)
		return "several addresses need multiAddress.enabled=true";
	if (rules->has_extended_types && server->id > EXTENDED_SID_MAX)
		return "with extendedTypesEnabled, the largest ID is 254";
	if (fault)
		return fault;
	if (!server->client_host &&
	    quorum_server_has_peer_port(server, rules->plain.host, rules->plain.number))
		return "its quorum or election port is the leader's clientPort";
	if (!server->secure_client_host &&
	    quorum_server_has_peer_port(server, rules->secure.host, rules->secure.number))
		return "its quorum or election port is the leader's secureClientPort";
	if (quorum_server_has_peer_port(server, rules->admin.host, rules->admin.number))
		return "its quorum or election port is the leader's admin.serverPort";
	return server->id == rules->myid ? find_fault_of_leader(rules, server) : NULL;
}

/* After a restart, Apache's server would have no client port. */
static bool loses_all_ports(const struct reconfig_rules *rules, const struct member *old,
			    const struct member *member)
{
	if (member->has_client_port || member->has_secure_port)
		return false;
	return old->has_secure_port || (old->has_client_port && rules->secure.number <= 0);
}

static enum zk_code check_line(const struct reconfig_rules *rules, const struct member *old,
			       const struct member *member, bool is_added, struct error *ret_error)
{
	struct quorum_server server;
	struct error why;
	const char *fault;

	if (old && strcmp(old->address, member->address) == 0)
		return ZK_OK;
	if (quorum_server_parse(member->sid, member->address, &server, ret_error) < 0)
		return ZK_BADARGUMENTS;
	fault = quorum_server_check_hosts(&server, &why) < 0 ? why.text
							     : find_fault(rules, &server);
	if (is_added && old && loses_all_ports(rules, old, member))
		fault = "its present line has its client port, so the new line needs one too";
	quorum_server_release(&server);
	return fault ? error_set(ret_error, ZK_BADARGUMENTS, "server.%" PRId64 ": %s", member->sid,
				 fault)
		     : ZK_OK;
}

static bool has_stayed(const struct next *before, const struct quorum_server *server)
{
	for (size_t i = 0; i < before->count; i++)
		if (before->servers[i].id == server->id)
			return quorum_server_is_at_same_place(&before->servers[i], server);
	return false;
}

/* Only new and moved members are checked, so old duplicates can be repaired one at a time. */
static enum zk_code check_places(const struct members *last, const struct members *members,
				 struct error *ret_error)
{
	struct next *before = begin(last), *next = begin(members);
	enum zk_code code = ZK_OK;

	for (size_t i = 0; code == ZK_OK && i < next->count; i++) {
		const struct quorum_server *server = &next->servers[i];

		if (has_stayed(before, server))
			continue;
		for (size_t j = 0; j < next->count; j++)
			if (j != i && quorum_server_shares_place(server, &next->servers[j]))
				code = error_set(ret_error, ZK_BADARGUMENTS,
						 "server.%" PRId64
						 " has the host and quorum port of server.%" PRId64,
						 server->id, next->servers[j].id);
	}
	release(before);
	release(next);
	return code;
}

/* ---- all of it ---- */

static enum zk_code check(const struct zab *zab, const struct reconfig_rules *rules,
			  const struct members *members, bool is_incremental,
			  struct error *ret_error)
{
	for (size_t i = 0; i < members->count; i++) {
		const struct member *member = &members->members[i];

		if (check_line(rules, members_find(zab_members(zab), member->sid), member,
			       is_incremental, ret_error) != ZK_OK)
			return ZK_BADARGUMENTS;
	}
	if (check_places(zab_members(zab), members, ret_error) != ZK_OK)
		return ZK_BADARGUMENTS;
	if (rules->is_standalone_enabled && members_voter_count(members) < 2)
		return error_set(ret_error, ZK_BADARGUMENTS,
				 "a single voter needs standaloneEnabled=false");
	return zab_is_synced_quorum(zab, members) ? ZK_OK : ZK_NEWCONFIGNOQUORUM;
}

static enum zk_code refuse_size(struct error *ret_error)
{
	error_set(ret_error, 0, "the lines are longer than %d bytes", MEMBERS_TEXT_SIZE_MAX);
	return ZK_BADARGUMENTS;
}

static enum zk_code make(const struct zab *zab, const struct reconfig_rules *rules,
			 const struct zk_reconfig_request *request, zxid_t zxid,
			 struct buf *ret_text, struct error *ret_error)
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
		code = change_some(last, request, &lines, ret_error);
	else
		take_all(request, &lines);
	if (code == ZK_OK && (lines.error || members_parse(buf_bytes(&lines), &members) < 0))
		code = lines.error ? refuse_size(ret_error) : explain(&lines, ret_error);
	buf_release(&lines);
	if (code != ZK_OK)
		return code;
	code = check(zab, rules, &members, bytes_is_null(request->new_members), ret_error);
	members_write(&members, zxid, ret_text);
	members_release(&members);
	/* The text is longer than the client's, perhaps too long for any server to read. */
	return ret_text->size > MEMBERS_TEXT_SIZE_MAX ? refuse_size(ret_error) : code;
}

enum zk_code reconfig_make(const struct zab *zab, const struct reconfig_rules *rules,
			   const struct zk_reconfig_request *request, zxid_t zxid,
			   struct buf *ret_text)
{
	struct error why = {0};
	enum zk_code code = make(zab, rules, request, zxid, ret_text, &why);

	if (code != ZK_BADARGUMENTS && code != ZK_MARSHALLINGERROR)
		return code;
	buf_reset(ret_text);
	for (const char *at = why.text; *at && at < why.text + REASON_SIZE_MAX; at++)
		buf_append(ret_text, *at >= ' ' && *at <= '~' ? at : "?", 1);
	return code;
}
