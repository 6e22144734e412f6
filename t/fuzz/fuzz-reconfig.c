#include "t/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

#include "replica/quorum/members.h"
#include "replica/server/reconfig.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

/*
 * What a client asks of the ensemble's members, from a single voter that has an observer: who
 * joins, who leaves, all that there are, with form feeds between them; what is empty is null.
 * Claims: the configuration that comes of it can be read by every server, has the zxid as its
 * version, and is no other when it is asked for as a whole; who is named nowhere stays as he was;
 * with all of its voters there, none is refused for want of them.
 */
static const char configuration[] = "server.1=zk1:2888:3888:participant;zk1:2181\n"
				    "server.2=zk2:2888:3888:observer;zk2:2181\n"
				    "version=100000000";
static const struct reconfig_rules rules = {.may_have_several_addresses = true};
static const zxid_t next_version = 0x200000007;

static struct zab *new_zab(void)
{
	const struct zab_durable durable = {0};
	struct zab_config config;
	struct zab *zab;

	zab_config_init(&config);
	config.myid = 1;
	config.may_reconfigure = true;
	if (members_parse(bytes_of_text(configuration), &config.members) < 0)
		ASSERT(!"it can be read");
	zab = zab_new(&config, &durable);
	members_release(&config.members);
	return zab;
}

/* Up to the next form feed. */
static struct bytes next_part(const uint8_t **at, const uint8_t *end)
{
	const uint8_t *begin = *at;
	const uint8_t *feed = begin < end ? memchr(begin, '\f', (size_t)(end - begin)) : NULL;
	size_t size = (size_t)((feed ? feed : end) - begin);

	*at = feed ? feed + 1 : end;
	return size > 0 ? bytes_of(begin, size) : BYTES_NULL;
}

static bool has_digit(struct bytes part, char digit)
{
	return !bytes_is_null(part) && memchr(part.data, digit, bytes_size(part));
}

static bool is_named(const struct zk_reconfig_request *request, char digit)
{
	return has_digit(request->joining_servers, digit) ||
	       has_digit(request->leaving_servers, digit);
}

static void check_others(const struct zab *zab, const struct zk_reconfig_request *request,
			 const struct members *members)
{
	for (int sid = 1; sid <= 2; sid++) {
		const struct member *member = members_find(members, sid);

		ASSERT(is_named(request, (char)('0' + sid)) ||
		       strcmp(member->address, members_find(zab_members(zab), sid)->address) == 0);
	}
}

static void check_again(const struct zab *zab, const struct members *members, enum zk_code code)
{
	const struct zk_reconfig_request request = {
		.new_members = bytes_of(members->text, members->text_size),
		.current_config_id = -1,
	};
	struct members again;
	struct buf text;

	buf_init(&text, FUZZ_SIZE_MAX);
	ASSERT(reconfig_make(zab, &rules, &request, next_version, &text) == code);
	ASSERT(members_parse(buf_bytes(&text), &again) == 0);
	ASSERT(members_equal(&again, members) && again.version == next_version);
	members_release(&again);
	buf_release(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const uint8_t *at = data;
	const struct zk_reconfig_request request = {
		.joining_servers = next_part(&at, data + size),
		.leaving_servers = next_part(&at, data + size),
		.new_members = next_part(&at, data + size),
		.current_config_id = -1,
	};
	struct members members;
	enum zk_code code;
	struct buf text;
	struct zab *zab;

	if (size > FUZZ_SIZE_MAX)
		return 0;
	zab = new_zab();
	buf_init(&text, (size_t)2 * FUZZ_SIZE_MAX);
	code = reconfig_make(zab, &rules, &request, next_version, &text);
	if (code == ZK_OK || code == ZK_NEWCONFIGNOQUORUM) {
		ASSERT(members_parse(buf_bytes(&text), &members) == 0);
		ASSERT(members.version == next_version);
		ASSERT((code == ZK_OK) ==
			       (members_is_voter(&members, 1) &&
				(members_voter_count(&members) == 1 || members.has_groups)) ||
		       members.has_groups);
		if (bytes_is_null(request.new_members))
			check_others(zab, &request, &members);
		check_again(zab, &members, code);
		members_release(&members);
	}
	buf_release(&text);
	zab_free(zab);
	return 0;
}
