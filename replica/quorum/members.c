#include "replica/quorum/members.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "replica/quorum/quorum_server.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/properties.h"

enum { NO_WEIGHT = -1 }; /* while parsing */

/* ---- numbers ---- */

/* The sid (or group) behind the prefix of a key. */
static int parse_key(const char *key, const char *prefix, int64_t *ret_number)
{
	const char *digits = key + strlen(prefix);

	return number_parse(digits, NUMBER_DIGITS, 0, INT64_MAX, ret_number) ? 0 : -EBADMSG;
}

/* ---- members by sid ---- */

static int compare_sids(const void *key, const void *element)
{
	int64_t sid = *(const int64_t *)key;
	const struct member *member = element;

	return (sid > member->sid) - (sid < member->sid);
}

static struct member *find(const struct members *members, int64_t sid)
{
	if (members->count == 0)
		return NULL;
	return bsearch(&sid, members->members, members->count, sizeof(struct member), compare_sids);
}

const struct member *members_find(const struct members *members, int64_t sid)
{
	return find(members, sid);
}

static void insert(struct members *members, const struct member *member)
{
	size_t at = members->count;

	for (; at > 0 && members->members[at - 1].sid > member->sid; at--)
		members->members[at] = members->members[at - 1];
	members->members[at] = *member;
	members->count++;
}

/* ---- lines ---- */

static int add_server(struct members *members, const char *key, const char *value)
{
	struct member member = {.weight = NO_WEIGHT, .group = MEMBER_NO_GROUP};
	struct quorum_server server;
	struct error why;
	int error = parse_key(key, "server.", &member.sid);

	if (error < 0)
		return error;
	if (find(members, member.sid) || members->count == MEMBERS_MAX)
		return -EBADMSG;
	if (quorum_server_parse(member.sid, value, &server, &why) < 0)
		return -EBADMSG;
	member.is_observer = server.is_observer;
	member.has_client_port = server.client_host != NULL;
	member.has_secure_port = server.secure_client_host != NULL;
	quorum_server_release(&server);
	member.address = mem_strdup(value);
	insert(members, &member);
	return 0;
}

static int set_weight(struct members *members, const char *key, const char *value)
{
	struct member *member;
	int64_t sid;
	int error = parse_key(key, "weight.", &sid);

	if (error < 0)
		return error;
	member = find(members, sid);
	if (!member || !number_parse(value, NUMBER_DIGITS, 0, MEMBER_WEIGHT_MAX, &member->weight))
		return -EBADMSG;
	return 0;
}

static int join_group(struct members *members, const char *sid_text, int64_t group)
{
	struct member *member;
	int64_t sid;

	if (!number_parse(sid_text, NUMBER_DIGITS, 0, INT64_MAX, &sid))
		return -EBADMSG;
	member = find(members, sid);
	if (!member || member->group != MEMBER_NO_GROUP)
		return -EBADMSG;
	member->group = group;
	return 0;
}

/* group.1=1:2:3 */
static int add_group(struct members *members, const char *key, const char *value)
{
	char *sids = mem_strdup(value);
	char *next = sids;
	int64_t group;
	int error = parse_key(key, "group.", &group);

	while (error == 0 && next) {
		char *sid = next;

		next = strchr(sid, ':');
		if (next)
			*next++ = '\0';
		error = join_group(members, sid, group);
	}
	members->has_groups = true;
	free(sids);
	return error;
}

static int set_version(struct members *members, const char *key, const char *value)
{
	(void)key;                /* all of it was the prefix */
	if (strpbrk(value, "xX")) /* Java takes no "0x". */
		return -EBADMSG;
	return number_parse(value, NUMBER_HEX, 0, INT64_MAX, &members->version) ? 0 : -EBADMSG;
}

/* Servers go first: the others name them, wherever they stand. */
static const struct line_kind {
	const char *prefix;
	bool is_whole_key;
	int (*read)(struct members *members, const char *key, const char *value);
} kinds[] = {
	{"server.", false, add_server},
	{"weight.", false, set_weight},
	{"group.", false, add_group},
	{"version", true, set_version},
};
enum { KIND_COUNT = sizeof(kinds) / sizeof(kinds[0]) };

static bool is_of_kind(const char *key, const struct line_kind *kind)
{
	if (kind->is_whole_key)
		return strcmp(key, kind->prefix) == 0;
	return strncmp(key, kind->prefix, strlen(kind->prefix)) == 0;
}

static bool is_known(const char *key)
{
	for (size_t i = 0; i < KIND_COUNT; i++)
		if (is_of_kind(key, &kinds[i]))
			return true;
	return false;
}

static int read_lines(struct members *members, const struct properties *properties)
{
	for (size_t i = 0; i < properties->count; i++)
		if (!is_known(properties->entries[i].key))
			return -EBADMSG;
	for (size_t kind = 0; kind < KIND_COUNT; kind++) {
		for (size_t i = 0; i < properties->count; i++) {
			const struct property *at = &properties->entries[i];
			int error;

			if (!is_of_kind(at->key, &kinds[kind]))
				continue;
			error = kinds[kind].read(members, at->key, at->value);
			if (error < 0)
				return error;
		}
	}
	return 0;
}

/* What the lines say together; fills in default weights. */
static int check_lines(struct members *members)
{
	if (members_voter_count(members) == 0)
		return -EBADMSG;
	for (size_t i = 0; i < members->count; i++) {
		struct member *member = &members->members[i];
		bool has_weight = member->weight != NO_WEIGHT;

		if (members->has_groups && !member->is_observer && member->group == MEMBER_NO_GROUP)
			return -EBADMSG;
		if (member->is_observer && member->group != MEMBER_NO_GROUP && !has_weight)
			return -EBADMSG;
		if (!has_weight)
			member->weight = 1;
	}
	return 0;
}

/* Whether no member before it is in its group. */
static bool is_first_of_group(const struct members *members, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (members->members[i].group == members->members[index].group)
			return false;
	return true;
}

/* members_parse has read that line, and so it can be read. */
static void parse_again(const struct member *member, struct quorum_server *ret_server)
{
	struct error why;
	int error = quorum_server_parse(member->sid, member->address, ret_server, &why);

	ASSERT(error == 0);
}

int members_parse(struct bytes text, struct members *ret_members)
{
	struct members members = {0};
	struct properties properties;
	int error = -EBADMSG;

	if (bytes_size(text) == 0 || bytes_size(text) > MEMBERS_TEXT_SIZE_MAX)
		return -EBADMSG;
	properties_init(&properties);
	members.members = mem_zalloc(MEMBERS_MAX * sizeof(members.members[0]));
	if (properties_parse(&properties, text.data, bytes_size(text)) == 0)
		error = read_lines(&members, &properties);
	properties_release(&properties);
	if (error == 0)
		error = check_lines(&members);
	if (error < 0) {
		members_release(&members);
		return error;
	}
	members.text = mem_dup(text.data, bytes_size(text));
	members.text_size = bytes_size(text);
	*ret_members = members;
	return 0;
}

static void explain_server(const struct property *line, struct error *ret_error)
{
	struct quorum_server server;
	struct error why;
	int64_t sid;

	if (parse_key(line->key, "server.", &sid) < 0)
		error_set(ret_error, 0, "a server line has an invalid ID");
	else if (quorum_server_parse(sid, line->value, &server, &why) < 0)
		error_set(ret_error, 0, "server.%" PRId64 ": %.160s", sid, why.text);
	else
		quorum_server_release(&server);
}

zxid_t members_explain(struct bytes text, struct error *ret_error)
{
	struct members members = {.version = -1};
	struct properties properties;

	error_set(ret_error, 0, "it has an unknown key, invalid groups or too many servers");
	properties_init(&properties);
	if (bytes_size(text) > 0 && properties_parse(&properties, text.data, bytes_size(text)) == 0)
		for (size_t i = 0; i < properties.count; i++) {
			const struct property *line = &properties.entries[i];

			if (strcmp(line->key, "version") == 0)
				(void)set_version(&members, line->key, line->value); /* else -1 */
			else if (is_of_kind(line->key, &kinds[0]))
				explain_server(line, ret_error);
		}
	properties_release(&properties);
	return members.version;
}

static void write_group(const struct members *members, size_t first, struct buf *text)
{
	int64_t group = members->members[first].group;

	buf_printf(text, "group.%" PRId64 "=%" PRId64, group, members->members[first].sid);
	for (size_t i = first + 1; i < members->count; i++)
		if (members->members[i].group == group)
			buf_printf(text, ":%" PRId64, members->members[i].sid);
	buf_append_text(text, "\n");
}

void members_write(const struct members *members, zxid_t version, struct buf *text)
{
	for (size_t i = 0; i < members->count; i++) {
		struct quorum_server server;

		parse_again(&members->members[i], &server);
		quorum_server_write(text, &server);
		quorum_server_release(&server);
	}
	for (size_t i = 0; members->has_groups && i < members->count; i++)
		if (members->members[i].group != MEMBER_NO_GROUP && is_first_of_group(members, i))
			write_group(members, i, text);
	for (size_t i = 0; members->has_groups && i < members->count; i++)
		buf_printf(text, "weight.%" PRId64 "=%" PRId64 "\n", members->members[i].sid,
			   members->members[i].weight);
	buf_printf(text, "version=%" PRIx64, (uint64_t)version);
}

void members_copy(struct members *ret_copy, const struct members *members)
{
	struct members copy = *members;

	copy.members =
		mem_zalloc((members->count > 0 ? members->count : 1) * sizeof(members->members[0]));
	for (size_t i = 0; i < members->count; i++) {
		copy.members[i] = members->members[i];
		copy.members[i].address = mem_strdup(members->members[i].address);
	}
	copy.text = mem_dup(members->text_size > 0 ? members->text : "", members->text_size);
	*ret_copy = copy;
}

void members_release(struct members *members)
{
	for (size_t i = 0; i < members->count; i++)
		free(members->members[i].address);
	free(members->members);
	free(members->text);
	*members = (struct members){0};
}

/* ---- what they say ---- */

bool members_is_voter(const struct members *members, int64_t sid)
{
	const struct member *member = find(members, sid);

	return member && !member->is_observer;
}

size_t members_voter_count(const struct members *members)
{
	size_t count = 0;

	for (size_t i = 0; i < members->count; i++)
		count += !members->members[i].is_observer;
	return count;
}

bool members_may_lead(const struct members *members, int64_t sid)
{
	const struct member *member = find(members, sid);

	if (!member || member->is_observer)
		return false;
	return !members->has_groups || member->weight > 0;
}

static bool is_same_text(const char *a, const char *b)
{
	return a == b || (a && b && strcmp(a, b) == 0);
}

static bool is_same_peer(const struct quorum_server *a, const struct quorum_server *b)
{
	if (a->is_observer != b->is_observer || a->address_count != b->address_count)
		return false;
	for (size_t i = 0; i < a->address_count; i++) {
		const struct quorum_address *x = &a->addresses[i];
		const struct quorum_address *y = &b->addresses[i];

		if (strcmp(x->host, y->host) != 0 || x->quorum_port != y->quorum_port ||
		    x->election_port != y->election_port)
			return false;
	}
	return true;
}

static bool is_same_plain_part(const struct quorum_server *a, const struct quorum_server *b)
{
	return is_same_text(a->client_host, b->client_host) && a->client_port == b->client_port;
}

static bool is_same_server(const struct quorum_server *a, const struct quorum_server *b)
{
	return is_same_peer(a, b) && is_same_plain_part(a, b) &&
	       is_same_text(a->secure_client_host, b->secure_client_host) &&
	       a->secure_client_port == b->secure_client_port;
}

static bool is_same_or_stripped(const struct quorum_server *line, const struct quorum_server *full)
{
	if (line->secure_client_host || !full->secure_client_host)
		return is_same_server(line, full);
	return is_same_peer(line, full) && (!line->client_host || is_same_plain_part(line, full));
}

typedef bool compare_servers_fn(const struct quorum_server *a, const struct quorum_server *b);

/* Server lines may say the same in different words: "a:1:2" and "a:1:2:participant". */
static bool compare_lines(const struct member *a, const struct member *b,
			  compare_servers_fn *is_equal)
{
	struct quorum_server left, right;
	bool is_same;

	if (strcmp(a->address, b->address) == 0)
		return true;
	parse_again(a, &left);
	parse_again(b, &right);
	is_same = is_equal(&left, &right);
	quorum_server_release(&left);
	quorum_server_release(&right);
	return is_same;
}

static bool compare_all_lines(const struct members *a, const struct members *b,
			      compare_servers_fn *is_equal)
{
	if (a->count != b->count)
		return false;
	for (size_t i = 0; i < a->count; i++)
		if (a->members[i].sid != b->members[i].sid ||
		    !compare_lines(&a->members[i], &b->members[i], is_equal))
			return false;
	return true;
}

bool members_equal(const struct members *a, const struct members *b)
{
	return compare_all_lines(a, b, is_same_server);
}

bool members_is_stripped(const struct members *stripped, const struct members *full)
{
	return stripped->version == full->version && stripped->has_groups == full->has_groups &&
	       compare_all_lines(stripped, full, is_same_or_stripped) &&
	       !members_equal(stripped, full);
}

static bool find_missing_voter(const struct members *from, const struct members *in,
			       int64_t *ret_sid)
{
	for (size_t i = 0; i < from->count; i++) {
		*ret_sid = from->members[i].sid;
		if (!from->members[i].is_observer && !members_is_voter(in, *ret_sid))
			return true;
	}
	return false;
}

bool members_find_odd_voter(const struct members *a, const struct members *b, int64_t *ret_sid)
{
	return find_missing_voter(a, b, ret_sid) || find_missing_voter(b, a, ret_sid);
}

bool members_has_at_same_place(const struct members *a, const struct members *b, int64_t sid)
{
	return members_is_voter(a, sid) && members_is_voter(b, sid) &&
	       compare_lines(find(a, sid), find(b, sid), quorum_server_is_at_same_place);
}

void members_write_address(const struct member *member, struct buf *text)
{
	struct quorum_server server;

	parse_again(member, &server);
	buf_printf(text, strchr(server.addresses[0].host, ':') ? "[%s]:%d" : "%s:%d",
		   server.addresses[0].host, server.addresses[0].quorum_port);
	quorum_server_release(&server);
}

/* ---- quorums ---- */

static bool is_majority(const struct members *members, members_has_fn *has, const void *data)
{
	size_t count = 0;

	for (size_t i = 0; i < members->count; i++) {
		const struct member *member = &members->members[i];

		if (!member->is_observer && has(data, member->sid))
			count++;
	}
	return count > members_voter_count(members) / 2;
}

struct group_weight {
	int64_t all;
	int64_t had;
};

/* A grouped observer's weight counts in the whole, as in Java; it never says yes. */
static struct group_weight weigh_group(const struct members *members, int64_t group,
				       members_has_fn *has, const void *data)
{
	struct group_weight weight = {0};

	for (size_t i = 0; i < members->count; i++) {
		const struct member *member = &members->members[i];

		if (member->group != group)
			continue;
		weight.all += member->weight;
		if (!member->is_observer && has(data, member->sid))
			weight.had += member->weight;
	}
	return weight;
}

/* QuorumHierarchical.containsQuorum */
static bool is_hierarchical_quorum(const struct members *members, members_has_fn *has,
				   const void *data)
{
	size_t group_count = 0;
	size_t won_count = 0;

	for (size_t i = 0; i < members->count; i++) {
		int64_t group = members->members[i].group;
		struct group_weight weight;

		if (group == MEMBER_NO_GROUP || !is_first_of_group(members, i))
			continue;
		weight = weigh_group(members, group, has, data);
		group_count += weight.all > 0;
		won_count += weight.had > weight.all / 2;
	}
	return won_count > group_count / 2;
}

bool members_is_quorum(const struct members *members, members_has_fn *has, const void *data)
{
	if (members->has_groups)
		return is_hierarchical_quorum(members, has, data);
	return is_majority(members, has, data);
}

/* ---- failures ---- */

static int compare_numbers(const void *a, const void *b)
{
	int64_t left = *(const int64_t *)a, right = *(const int64_t *)b;

	return (left > right) - (left < right);
}

/* A group loses its majority soonest when its heaviest voters fail. */
static int64_t group_margin(const struct members *members, int64_t group, members_has_fn *has,
			    const void *data)
{
	struct group_weight weight = weigh_group(members, group, has, data);
	int64_t weights[MEMBERS_MAX], margin = 0;
	size_t count = 0;

	for (size_t i = 0; i < members->count; i++) {
		const struct member *member = &members->members[i];

		if (member->group == group && !member->is_observer && has(data, member->sid))
			weights[count++] = member->weight;
	}
	qsort(weights, count, sizeof(weights[0]), compare_numbers);
	for (; count > 0 && weight.had > weight.all / 2; margin++)
		weight.had -= weights[--count];
	return margin;
}

/* Without groups, each voter is a group of its own. The weakest groups are lost first. */
size_t members_quorum_margin(const struct members *members, members_has_fn *has, const void *data)
{
	int64_t margins[MEMBERS_MAX], margin = 0;
	size_t count = 0;

	for (size_t i = 0; i < members->count; i++) {
		const struct member *member = &members->members[i];

		if (!members->has_groups && !member->is_observer)
			margins[count++] = has(data, member->sid);
		else if (member->group != MEMBER_NO_GROUP && is_first_of_group(members, i) &&
			 weigh_group(members, member->group, has, data).all > 0)
			margins[count++] = group_margin(members, member->group, has, data);
	}
	qsort(margins, count, sizeof(margins[0]), compare_numbers);
	for (size_t i = 0; i < count - count / 2; i++)
		margin += margins[i];
	return (size_t)margin;
}
