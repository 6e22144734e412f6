#include "fs/core/checks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "fs/core/inval.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

/* ---- the request ---- */

struct checked_znodes {
	const char *paths[1 + CHECKS_MAX];
	size_t count;
};

static struct checked_znodes choose_znodes(const struct grants *grants, const char *znode)
{
	struct checked_znodes chosen = {.paths = {znode}, .count = znode != NULL};
	size_t count_max = chosen.count + CHECKS_MAX;

	for (size_t i = grants->count; i-- > 0 && chosen.count < count_max;) {
		const struct grant *grant = grants->items[i];

		if (grant->state == GRANT_HELD && (!znode || strcmp(znode, grant->znode) != 0))
			chosen.paths[chosen.count++] = grant->znode;
	}
	return chosen;
}

size_t checks_size(const struct grants *grants, const char *znode)
{
	const struct checked_znodes chosen = choose_znodes(grants, znode);
	size_t size = 0;

	/* Each has a header, a path and a version. */
	for (size_t i = 0; i < chosen.count; i++)
		size += ZK_MULTI_HEADER_SIZE + (4 + strlen(chosen.paths[i])) + 4;
	return size;
}

static struct zk_stat foresee_stat(const struct fs *fs, struct bytes record)
{
	struct zk_create_request create;
	struct jute_reader reader;
	msec_t now_ms = msec_wall();

	jute_reader_init(&reader, record.data, bytes_size(record), bytes_size(record));
	zk_create_request_read(&reader, &create);
	return (struct zk_stat){
		.ctime = now_ms,
		.mtime = now_ms,
		.ephemeral_owner = zk_create_is_ephemeral(create.flags)
					   ? zk_client_session_id(client_session(fs->client))
					   : 0,
		.data_length = (int32_t)bytes_size(create.data),
	};
}

/* Apache before 3.8.2 skips a multi that a newer leader has logged with a create2 in it. */
static int32_t opcode_of_part(const struct fs *fs, const struct zk_request *request)
{
	bool goes_to_zkfsd =
		request->connection_bound &&
		(zk_client_features(client_session(fs->client)) & ZK_FEATURE(CHECK_STAT));

	return request->opcode == ZK_OP_CREATE2 && !goes_to_zkfsd ? ZK_OP_CREATE : request->opcode;
}

/* Make the request a multi to which parts can be added. */
static void reopen_as_multi(const struct fs *fs, struct zk_request *request)
{
	const struct zk_multi_header header = {.type = opcode_of_part(fs, request), .err = -1};
	struct bytes record = zk_request_body(request);
	struct zk_request multi;

	if (request->opcode == ZK_OP_MULTI) {
		request->frame.size -= ZK_MULTI_HEADER_SIZE;
		return;
	}
	zk_request_multi_begin(&multi);
	zk_multi_header_write(&multi.frame, &header);
	buf_append(&multi.frame, record.data, bytes_size(record));
	buf_release(&request->frame);
	buf_release(&multi.expected);
	request->frame = multi.frame;
	request->opcode = ZK_OP_MULTI;
	request->part_count = 1;
}

int checks_add(const struct fs *fs, const struct grants *grants, const char *znode,
	       struct zk_request *request, struct checks *ret_checks)
{
	const struct checked_znodes chosen = choose_znodes(grants, znode);
	struct checks checks = {.opcode = request->opcode};

	if (grants_have(grants, GRANT_LOST)) {
		zk_request_release(request);
		return -EIO;
	}
	if (chosen.count == 0 || request->opcode == ZK_OP_SET_ACL) {
		*ret_checks = (struct checks){0};
		return 0;
	}
	if (zk_opcode_is_create(request->opcode))
		checks.created = foresee_stat(fs, zk_request_body(request));
	reopen_as_multi(fs, request);
	checks.part_count = (size_t)request->part_count;
	for (size_t i = 0; i < chosen.count; i++)
		zk_request_multi_check(request, bytes_of_text(chosen.paths[i]), -1);
	zk_request_multi_end(request);
	*ret_checks = checks;
	return 0;
}

/* ---- the reply ---- */

/* The result of a plain create has only the path. */
static void complete_create(struct checked_reply *checked, const struct checks *checks)
{
	struct zk_create2_response created = {.stat = checks->created};
	struct zk_reply *plain = &checked->plain;
	struct buf *memory = &checked->memory;
	struct zk_path_record record;

	zk_path_record_read(&plain->body, &record);
	if (plain->body.error || bytes_is_null(record.path))
		return;
	created.path = record.path;
	created.stat.czxid = created.stat.mzxid = created.stat.pzxid = plain->zxid;
	zk_create2_response_write(memory, &created);
	jute_reader_init(&plain->body, memory->data, memory->size, memory->size);
	checked->guessed_path = bytes_dup(record.path);
}

void checked_reply_init(struct checked_reply *checked, const struct checks *checks,
			const struct zk_reply *reply)
{
	struct zk_multi_header header;
	size_t failed_at = 0;
	int32_t code;

	*checked = (struct checked_reply){.plain = *reply};
	buf_init(&checked->memory, SIZE_MAX); /* the reply bounds it */
	if (checks->part_count == 0 || reply->outcome != ZK_OUTCOME_REPLIED || reply->code != ZK_OK)
		return;
	code = zk_multi_reply_error(reply->body, &failed_at);
	if (code == ZK_NONODE && failed_at >= checks->part_count) {
		checked->plain =
			(struct zk_reply){.outcome = ZK_OUTCOME_EXPIRED, .code = ZK_SESSIONEXPIRED};
		return;
	}
	if (checks->opcode == ZK_OP_MULTI)
		return;
	checked->plain.code = code;
	zk_multi_header_read(&checked->plain.body, &header);
	if (code == ZK_OK && header.type == ZK_OP_CREATE)
		complete_create(checked, checks);
}

void checked_reply_release(struct checked_reply *checked, struct fs *fs)
{
	buf_release(&checked->memory);
	if (checked->guessed_path) {
		struct bytes path = bytes_of_text(checked->guessed_path);
		const struct node *node = node_of_path(fs->nodes, path);

		znode_forget(fs_cache(fs), path, ZNODE_STAT | ZNODE_DATA);
		if (node)
			inval_inode(fs, node->nodeid);
	}
	free(checked->guessed_path);
}
