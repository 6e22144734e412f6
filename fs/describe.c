#include "fs/describe.h"

#include <inttypes.h>
#include <linux/fuse.h>
#include <string.h>

#include "fs/past/old.h"
#include "fs/past/past.h"
#include "src/zk/name.h"

static const struct {
	const char *name;
	bool has_file_name;
	size_t file_name_at; /* in the request's body */
} operations[] = {
	[FUSE_ACCESS] = {.name = "ACCESS"},
	[FUSE_BATCH_FORGET] = {.name = "BATCH_FORGET"},
	[FUSE_COPY_FILE_RANGE] = {.name = "COPY_FILE_RANGE"},
	[FUSE_CREATE] = {"CREATE", true, sizeof(struct fuse_create_in)},
	[FUSE_DESTROY] = {.name = "DESTROY"},
	[FUSE_FALLOCATE] = {.name = "FALLOCATE"},
	[FUSE_FLUSH] = {.name = "FLUSH"},
	[FUSE_FORGET] = {.name = "FORGET"},
	[FUSE_FSYNC] = {.name = "FSYNC"},
	[FUSE_FSYNCDIR] = {.name = "FSYNCDIR"},
	[FUSE_GETATTR] = {.name = "GETATTR"},
	[FUSE_GETLK] = {.name = "GETLK"},
	[FUSE_GETXATTR] = {.name = "GETXATTR"},
	[FUSE_INTERRUPT] = {.name = "INTERRUPT"},
	[FUSE_IOCTL] = {.name = "IOCTL"},
	[FUSE_LINK] = {"LINK", true, sizeof(struct fuse_link_in)},
	[FUSE_LISTXATTR] = {.name = "LISTXATTR"},
	[FUSE_LOOKUP] = {"LOOKUP", true, 0},
	[FUSE_LSEEK] = {.name = "LSEEK"},
	[FUSE_MKDIR] = {"MKDIR", true, sizeof(struct fuse_mkdir_in)},
	[FUSE_MKNOD] = {"MKNOD", true, sizeof(struct fuse_mknod_in)},
	[FUSE_OPEN] = {.name = "OPEN"},
	[FUSE_OPENDIR] = {.name = "OPENDIR"},
	[FUSE_POLL] = {.name = "POLL"},
	[FUSE_READ] = {.name = "READ"},
	[FUSE_READDIR] = {.name = "READDIR"},
	[FUSE_READDIRPLUS] = {.name = "READDIRPLUS"},
	[FUSE_READLINK] = {.name = "READLINK"},
	[FUSE_RELEASE] = {.name = "RELEASE"},
	[FUSE_RELEASEDIR] = {.name = "RELEASEDIR"},
	[FUSE_REMOVEXATTR] = {.name = "REMOVEXATTR"},
	[FUSE_RENAME] = {"RENAME", true, sizeof(struct fuse_rename_in)},
	[FUSE_RENAME2] = {"RENAME2", true, sizeof(struct fuse_rename2_in)},
	[FUSE_RMDIR] = {"RMDIR", true, 0},
	[FUSE_SETATTR] = {.name = "SETATTR"},
	[FUSE_SETLK] = {.name = "SETLK"},
	[FUSE_SETLKW] = {.name = "SETLKW"},
	[FUSE_SETXATTR] = {.name = "SETXATTR"},
	[FUSE_STATFS] = {.name = "STATFS"},
	[FUSE_SYMLINK] = {"SYMLINK", true, 0},
	[FUSE_UNLINK] = {"UNLINK", true, 0},
	[FUSE_WRITE] = {.name = "WRITE"},
};

static void append_name(struct buf *text, const char *name, size_t size_max)
{
	if (text->data[text->size - 1] != '/')
		buf_append_text(text, "/");
	buf_append(text, name, strnlen(name, size_max));
}

static void append_node(struct buf *text, const struct node *node)
{
	char mode[64];

	buf_printf(text, " %s", node->path);
	if (node->kind == NODE_DATA) {
		append_name(text, ".data", sizeof(".data"));
	} else if (node->kind == NODE_MODE) {
		name_mode_format(&node->mode, mode);
		append_name(text, mode, sizeof(mode));
	} else if (!node_has_znode(node) && node->key) {
		append_name(text, node->key, strlen(node->key));
	}
}

static void append_path(const struct fs *fs, uint64_t nodeid, struct buf *text)
{
	const struct old *old = past_owns(nodeid) ? old_find(fs->past, nodeid) : NULL;
	const struct node *node = node_find(fs->nodes, nodeid);

	if (node)
		append_node(text, node);
	else if (old)
		buf_printf(text, " (past) %s", old->path);
}

/* Returns the offset after the name. */
static size_t append_file_name(struct bytes body, size_t at, struct buf *text)
{
	const char *data = body.data;

	if (at >= bytes_size(body))
		return at;
	append_name(text, data + at, bytes_size(body) - at);
	return at + strnlen(data + at, bytes_size(body) - at) + 1;
}

/* The body has the nodeid of a second file or directory at that offset. */
static void append_target(const struct fs *fs, struct bytes body, size_t at, struct buf *text)
{
	uint64_t nodeid;

	if (at + sizeof(nodeid) > bytes_size(body))
		return;
	memcpy(&nodeid, (const char *)body.data + at, sizeof(nodeid));
	buf_append_text(text, " to");
	append_path(fs, nodeid, text);
}

bool describe_knows(uint32_t opcode)
{
	return opcode < sizeof(operations) / sizeof(*operations) && operations[opcode].name;
}

void describe_request(const struct fs *fs, struct bytes request, struct buf *text)
{
	struct fuse_in_header header;
	struct bytes body = bytes_of((const char *)request.data + sizeof(header),
				     bytes_size(request) - sizeof(header));
	bool is_known;
	size_t at = 0;

	memcpy(&header, request.data, sizeof(header));
	is_known = describe_knows(header.opcode);
	buf_printf(text, "#%" PRIu64 " pid %" PRIu32 " uid %" PRIu32 " ", header.unique, header.pid,
		   header.uid);
	if (is_known)
		buf_append_text(text, operations[header.opcode].name);
	else
		buf_printf(text, "OPCODE_%" PRIu32, header.opcode);
	append_path(fs, header.nodeid, text);
	if (is_known && operations[header.opcode].has_file_name)
		at = append_file_name(body, operations[header.opcode].file_name_at, text);
	if (header.opcode == FUSE_RENAME || header.opcode == FUSE_RENAME2) {
		append_target(fs, body, offsetof(struct fuse_rename_in, newdir), text);
		(void)append_file_name(body, at, text); /* nothing follows it */
	} else if (header.opcode == FUSE_COPY_FILE_RANGE) {
		append_target(fs, body, offsetof(struct fuse_copy_file_range_in, nodeid_out), text);
	}
}
