/*
 * A multiRead is answered in one step, so that all parts see one state of the tree. Its cost is
 * bounded although it may name one large znode thousands of times: a long answer refers to the
 * values, and encodes each list of children once. It has ZooKeeper's form or Keeper's
 * (src/zk/keeper.h).
 */
#include "replica/server/keeper.h"
#include "replica/server/limiting.h"
#include "replica/server/read.h"
#include "replica/server/reply.h"

/* A request in Keeper's form may be large, so each part counts as so many examined bytes. */
enum { PART_SIZE = AUTH_CHECKED_SIZE_MAX / KEEPER_PARTS_MAX };

static bool has_keeper_form(const struct read *read)
{
	return read->connection->offered_features & ZK_FEATURE(MULTI_READ);
}

static void write_failure(struct read *read, int32_t opcode, enum zk_code code)
{
	const struct zk_multi_header header = {.type = has_keeper_form(read) ? opcode : ZK_OP_ERROR,
					       .err = code};

	zk_multi_header_write(read->out, &header);
	if (!has_keeper_form(read))
		jute_write_int(read->out, code);
}

static void write_part(struct read *read, struct request *part)
{
	size_t begin = read->out->size;
	enum zk_code code;

	if (!(read->connection->offered_features & ZK_FEATURE(MULTI_WATCHES)))
		part->query.watch = false;
	zk_multi_header_write(read->out, &(struct zk_multi_header){.type = part->opcode});
	if (has_keeper_form(read) && (read->checked_size += PART_SIZE) > AUTH_CHECKED_SIZE_MAX)
		code = ZK_BADARGUMENTS;
	else
		code = read_query(read, part);
	if (code == ZK_OK || read->out->error)
		return;
	buf_truncate(read->out, begin);
	write_failure(read, part->opcode, code);
}

/* Java's processor ends in an exception there: at a write, and at a null path. */
static bool throws(const struct request *part)
{
	return !zk_opcode_is(part->opcode, ZK_OPCODE_READ) || bytes_is_null(part->query.path);
}

static bool any_throws(struct bytes body)
{
	struct request_multi multi;
	struct request part;

	request_multi_init(&multi, body);
	while (request_multi_next(&multi, &part))
		if (throws(&part))
			return true;
	return false;
}

static bool has_too_many_parts(const struct read *read)
{
	int32_t count_max = read->server->config.multi_read_parts_max;
	struct request_multi multi;
	struct request part;
	int64_t count = 0;

	if (count_max <= 0)
		return false;
	request_multi_init(&multi, read->body);
	while (count <= count_max && request_multi_next(&multi, &part))
		count++;
	return count > count_max;
}

static bool has_found_too_much(const struct read *read)
{
	int64_t size_max = read->server->config.multi_read_size_max;

	return size_max > 0 && read->found_size > (uint64_t)size_max;
}

static void refuse(struct read *read, int64_t xid, enum limit limit, int64_t max)
{
	limiting_report(read->server, read->connection, read->connection->executing, limit,
			(uint64_t)max);
	reply_code(read->server, read->connection, xid, ZK_BADARGUMENTS);
}

static void write_parts(struct read *read)
{
	const struct zk_multi_header end = {.type = -1, .done = true, .err = -1};
	struct read_listings listings;
	struct request_multi multi;
	struct request part;

	read_listings_init(&listings);
	read->listings = &listings;
	request_multi_init(&multi, read->body);
	while (request_multi_next(&multi, &part) && !throws(&part) && !read->out->error &&
	       !read->connection->is_full && !has_found_too_much(read))
		write_part(read, &part);
	zk_multi_header_write(read->out, &end);
	read->listings = NULL;
	read_listings_release(&listings);
}

static bool decodes(const struct read *read)
{
	if (has_keeper_form(read))
		return request_multi_has_only(read->body, ZK_OPCODE_IN_KEEPER_READ) &&
		       keeper_allows(read->server, read->opcode, read->body);
	return request_multi_has_only(read->body, ZK_OPCODE_IN_MULTI_READ) ||
	       request_multi_has_only(read->body, ZK_OPCODE_IN_MULTI);
}

/* Only this reply can have an error and a record: what was read before Java's exception. */
void read_multi(struct read *read, int64_t xid)
{
	const struct server_config *config = &read->server->config;

	if (has_keeper_form(read) && keeper_has_too_many_parts(read->body)) {
		read->checked_size = AUTH_CHECKED_SIZE_MAX + 1;
		reply_code(read->server, read->connection, xid, ZK_BADARGUMENTS);
		return;
	}
	if (!decodes(read)) {
		reply_code(read->server, read->connection, xid, ZK_MARSHALLINGERROR);
		return;
	}
	if (has_too_many_parts(read)) {
		refuse(read, xid, LIMIT_MULTI_READ_PARTS, config->multi_read_parts_max);
		return;
	}
	read->out = reply_begin(read->server, read->connection, xid,
				any_throws(read->body) ? ZK_MARSHALLINGERROR : ZK_OK);
	write_parts(read);
	if (read->connection->is_full) {
		reply_cancel(read->server, read->connection);
	} else if (has_found_too_much(read) && !read->out->error) {
		reply_cancel(read->server, read->connection);
		refuse(read, xid, LIMIT_MULTI_READ_SIZE, config->multi_read_size_max);
	} else {
		reply_end(read->server, read->connection);
	}
}
