#include "src/zk/client_outcome.h"

#include "src/zk/code.h"
#include "src/zk/first_version.h"
#include "src/zk/opcode.h"

/* ---- what a request changes ---- */

static void read_create(struct jute_reader *reader, struct zk_change *change)
{
	struct zk_create_request record;

	zk_create_request_read(reader, &record);
	if (change->opcode == ZK_OP_CREATE_TTL)
		(void)jute_read_long(reader); /* the TTL proves nothing */
	change->path = record.path;
	change->flags = record.flags;
}

static void read_set_data(struct jute_reader *reader, struct zk_change *change)
{
	struct zk_set_data_request record;

	zk_set_data_request_read(reader, &record);
	change->path = record.path;
	change->data = record.data;
	change->version = record.version;
}

static void read_set_acl(struct jute_reader *reader, struct zk_change *change)
{
	struct zk_set_acl_request record;

	zk_set_acl_request_read(reader, &record);
	change->path = record.path;
	change->version = record.version;
}

static void read_path_version(struct jute_reader *reader, struct zk_change *change)
{
	struct zk_path_version_request record;

	zk_path_version_request_read(reader, &record);
	change->path = record.path;
	change->version = record.version;
}

/* A check or a first version leaves ret_change as it is. */
static void read_operation(struct jute_reader *reader, int32_t opcode, struct zk_change *ret_change)
{
	struct zk_change change = {.opcode = opcode, .path = BYTES_NULL, .data = BYTES_NULL};

	if (zk_opcode_is_create(opcode))
		read_create(reader, &change);
	else if (opcode == ZK_OP_SET_DATA)
		read_set_data(reader, &change);
	else if (opcode == ZK_OP_SET_ACL)
		read_set_acl(reader, &change);
	else if (opcode == ZK_OP_DELETE || opcode == ZK_OP_REMOVE_RECURSIVE ||
		 opcode == ZK_OP_CHECK)
		read_path_version(reader, &change);
	else
		jute_fail(reader);
	if (opcode == ZK_OP_SET_DATA && zk_first_version_read(change.path, &change.path))
		return;
	if (opcode != ZK_OP_CHECK)
		*ret_change = change;
}

static void read_multi(struct jute_reader *reader, struct zk_change *ret_change)
{
	struct zk_multi_header header;

	for (;;) {
		zk_multi_header_read(reader, &header);
		if (reader->error || header.done)
			return;
		read_operation(reader, header.type, ret_change);
	}
}

bool zk_change_read(int32_t opcode, struct bytes record, struct zk_change *ret_change)
{
	struct zk_change change = {.path = BYTES_NULL};
	struct jute_reader reader;

	jute_reader_init(&reader, record.data, bytes_size(record), bytes_size(record));
	if (opcode == ZK_OP_MULTI)
		read_multi(&reader, &change);
	else
		read_operation(&reader, opcode, &change);
	if (reader.error || bytes_size(change.path) == 0)
		return false;
	*ret_change = change;
	return true;
}

/* ---- what to look at ---- */

/* The server chooses the name of a sequential znode, so only its parent can be asked. */
static bool is_about_parent(const struct zk_doubt *doubt)
{
	return doubt->looks_at_parent || zk_create_is_sequential(doubt->change.flags);
}

/* Unlike zk_path_parent, this takes any path: that of a sequential create may end in a slash. */
struct bytes zk_doubt_parent(const struct zk_doubt *doubt)
{
	const char *text = doubt->change.path.data;
	size_t size = bytes_size(doubt->change.path) - 1;

	while (size > 0 && text[size] != '/')
		size--;
	return bytes_of(text, size > 0 ? size : 1);
}

void zk_doubt_probe(const struct zk_doubt *doubt, struct zk_request *ret_request)
{
	const struct zk_change *change = &doubt->change;

	if (is_about_parent(doubt))
		zk_request_exists(ret_request, zk_doubt_parent(doubt), false);
	else if (change->opcode == ZK_OP_SET_DATA && change->version != -1)
		zk_request_get_data(ret_request, change->path, false);
	else
		zk_request_exists(ret_request, change->path, false);
}

bool zk_finding_read(int32_t opcode, int32_t err, struct jute_reader *body,
		     struct zk_finding *ret_finding)
{
	struct zk_get_data_response response = {.data = BYTES_NULL};

	if (err == ZK_OK && opcode == ZK_OP_GET_DATA)
		zk_get_data_response_read(body, &response);
	else if (err == ZK_OK)
		zk_stat_read(body, &response.stat);
	if (body->error || (err != ZK_OK && err != ZK_NONODE))
		return false;
	*ret_finding = (struct zk_finding){
		.absent = err == ZK_NONODE, .stat = response.stat, .data = response.data};
	return true;
}

/* ---- what it proves ---- */

/* Versions are 32 bits and wrap. */
static int32_t version_distance(int32_t from, int32_t to)
{
	return (int32_t)((uint32_t)to - (uint32_t)from);
}

/* Null and empty are not told apart, as a server or a proxy may turn one into the other. */
static bool differs(struct bytes a, struct bytes b)
{
	return bytes_size(a) + bytes_size(b) > 0 && !bytes_equal(a, b);
}

static bool refutes_set_data(const struct zk_doubt *doubt, const struct zk_finding *finding)
{
	int32_t distance = version_distance(doubt->change.version, finding->stat.version);

	if (finding->stat.mzxid <= doubt->base)
		return true;
	if (doubt->change.version == -1)
		return false;
	/* The write would have made exactly the next version. */
	return distance <= 0 || (distance == 1 && differs(finding->data, doubt->change.data));
}

static bool refutes_set_acl(const struct zk_doubt *doubt, const struct zk_finding *finding)
{
	if (doubt->change.version == -1)
		return finding->stat.aversion == 0;
	return version_distance(doubt->change.version, finding->stat.aversion) <= 0;
}

/* The znode is older than the write. */
static bool refutes(const struct zk_doubt *doubt, const struct zk_finding *finding)
{
	if (doubt->change.opcode == ZK_OP_SET_DATA)
		return refutes_set_data(doubt, finding);
	if (doubt->change.opcode == ZK_OP_SET_ACL)
		return refutes_set_acl(doubt, finding);
	return true;
}

enum zk_proof zk_doubt_judge(const struct zk_doubt *doubt, const struct zk_finding *finding)
{
	if (is_about_parent(doubt))
		return !finding->absent && finding->stat.pzxid <= doubt->base ? ZK_PROOF_NO_EFFECT
									      : ZK_PROOF_NONE;
	if (finding->absent)
		return ZK_PROOF_AT_PARENT;
	if (finding->stat.czxid <= doubt->base)
		return refutes(doubt, finding) ? ZK_PROOF_NO_EFFECT : ZK_PROOF_NONE;
	if (doubt->change.flags == ZK_EPHEMERAL && doubt->creator != 0 &&
	    finding->stat.ephemeral_owner == doubt->creator)
		return ZK_PROOF_APPLIED;
	return ZK_PROOF_NONE;
}
