#include "fs/events/event_line.h"

#include <inttypes.h>
#include <string.h>

static const char *event_name(enum zk_event_type type)
{
	switch (type) {
	case ZK_EVENT_NODE_CREATED:
		return "CREATED";
	case ZK_EVENT_NODE_DELETED:
		return "DELETED";
	case ZK_EVENT_NODE_DATA_CHANGED:
		return "CHANGED";
	case ZK_EVENT_NODE_CHILDREN_CHANGED: /* the event of the child itself tells more */
	case ZK_EVENT_NONE:
		break;
	}
	return NULL;
}

/* The path without the chroot. */
static struct bytes path_in_mount(const struct fs *fs, struct bytes path)
{
	size_t root_size = strcmp(fs->root_path, "/") == 0 ? 0 : strlen(fs->root_path);

	if ((size_t)path.size <= root_size)
		return bytes_of_text("/");
	return bytes_of((const char *)path.data + root_size, (size_t)path.size - root_size);
}

void event_line_end(struct buf *buf, const struct fs *fs, struct bytes path)
{
	struct bytes shown = path_in_mount(fs, path);

	for (int32_t i = 0; i < shown.size; i++) {
		char byte = ((const char *)shown.data)[i];

		buf_append(buf, byte == '\n' ? "?" : &byte, 1);
	}
	buf_append(buf, "\n", 1);
}

void event_line_append(struct buf *buf, const struct fs *fs, enum zk_event_type type,
		       struct bytes path, zxid_t zxid)
{
	const char *name = event_name(type);

	if (!name)
		return;
	if (zxid > 0)
		buf_printf(buf, "0x%" PRIx64 " %s ", (uint64_t)zxid, name);
	else
		buf_printf(buf, "- %s ", name);
	event_line_end(buf, fs, path);
}

void event_line_append_lost(struct buf *buf, uint64_t count)
{
	buf_printf(buf, "- LOST %" PRIu64 "\n", count);
}
