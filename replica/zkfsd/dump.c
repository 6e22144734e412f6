#include "replica/zkfsd/dump.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "replica/data/restore_source.h"
#include "replica/store/store.h"
#include "replica/system/process.h"
#include "src/base/endian.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "src/zk/past.h"

enum { STATUS_REFUSED = 2 };

struct dump {
	const struct tree *tree;
	const struct znode **queue;
	size_t count;
	struct buf frame, path, names;
};

static void write_frame(struct dump *dump, const struct zk_past_answer *answer)
{
	uint8_t size[4];

	buf_reset(&dump->frame);
	zk_past_answer_write(&dump->frame, answer);
	endian_put_u32(size, (uint32_t)dump->frame.size);
	/* dump_print looks for errors. */
	(void)fwrite(size, sizeof(size), 1, stdout);
	(void)fwrite(dump->frame.data, dump->frame.size, 1, stdout);
}

static int compare_names(const void *a, const void *b)
{
	return bytes_compare(znode_name(*(const struct znode *const *)a),
			     znode_name(*(const struct znode *const *)b));
}

static void write_znode(struct dump *dump, const struct znode *znode)
{
	static const int32_t flags[] = {[ZNODE_PERSISTENT] = ZK_PERSISTENT,
					[ZNODE_EPHEMERAL] = ZK_EPHEMERAL,
					[ZNODE_CONTAINER] = ZK_CONTAINER,
					[ZNODE_TTL] = ZK_PERSISTENT_WITH_TTL};
	enum znode_kind kind = tree_kind_of(dump->tree, znode);
	struct zk_past_answer answer = {.kind = ZK_PAST_ZNODE,
					.message = znode_path(znode, &dump->path)};
	size_t first = dump->count;

	buf_reset(&dump->names);
	for (const struct znode *child = NULL; (child = znode_next_child(znode, child));) {
		dump->queue[dump->count++] = child;
		jute_write_ustring(&dump->names, znode_name(child));
	}
	qsort(dump->queue + first, dump->count - first, sizeof(const struct znode *),
	      compare_names);
	answer.znode = (struct zk_past_znode){
		.flags = flags[kind],
		.ttl_ms = kind == ZNODE_TTL
				  ? znode_stored_stat(znode).ephemeral_owner & ZNODE_TTL_MS_MAX
				  : 0,
		.data = znode_data(znode),
		.acls = acl_list_acls(znode->acls),
		.children = {.count = (int32_t)(dump->count - first),
			     .encoded = buf_bytes(&dump->names)},
	};
	tree_stat(dump->tree, znode, &answer.znode.stat);
	write_frame(dump, &answer);
}

static void write_subtree(const struct restore_source *source, struct bytes path)
{
	const struct znode *top = tree_find(source->tree, path);
	struct dump dump = {.tree = source->tree};
	bool is_whole = !source->flaw.text[0] && !source->is_doubtful &&
			tree_zxid(source->tree) >= source->last_zxid;

	buf_init(&dump.frame, SIZE_MAX);
	buf_init(&dump.path, SIZE_MAX);
	buf_init(&dump.names, SIZE_MAX);
	write_frame(&dump, &(struct zk_past_answer){.message = path, .is_unbroken = is_whole});
	if (top) {
		dump.queue = mem_alloc((tree_descendant_count(dump.tree, top) + 1) *
				       sizeof(const struct znode *));
		dump.queue[dump.count++] = top;
	} else {
		write_frame(&dump,
			    &(struct zk_past_answer){.status = ZK_PAST_NONODE, .message = path});
	}
	for (size_t i = 0; i < dump.count && !ferror(stdout); i++)
		write_znode(&dump, dump.queue[i]);
	free(dump.queue);
	buf_release(&dump.frame);
	buf_release(&dump.path);
	buf_release(&dump.names);
}

int dump_print(const char *path, const char *name)
{
	struct restore_source source = {0};
	struct error why = {0};
	char *whole = realpath(name, NULL);
	int error;

	process_yield_memory();
	log_set_level(LOG_LEVEL_WARN);
	error = whole ? restore_source_load(whole, NULL, &source, &why)
		      : error_set(&why, -errno, "%s: %s", name, strerror(errno));
	free(whole);
	if (store_advise(error, &why))
		fprintf(stderr, "zkfsd: %s\n", why.text);
	if (error)
		return STATUS_REFUSED;
	if (source.flaw.text[0])
		fprintf(stderr, "zkfsd: %s\n", source.flaw.text);
	write_subtree(&source, bytes_of_text(path));
	tree_free(source.tree);
	return fflush(stdout) == 0 ? 0 : STATUS_REFUSED;
}
