/* ZK_PAST_ZNODE: one znode at one moment. */
#include <errno.h>
#include <inttypes.h>

#include "replica/driver/past_job.h"
#include "src/zk/acl_mask.h"
#include "src/zk/erase.h"
#include "src/zk/opcode.h"
#include "src/zk/path.h"

static void set_kind(const struct past_job *job, session_id_t owner, struct zk_past_znode *znode)
{
	static const int32_t flags[] = {[ZNODE_PERSISTENT] = ZK_PERSISTENT,
					[ZNODE_EPHEMERAL] = ZK_EPHEMERAL,
					[ZNODE_CONTAINER] = ZK_CONTAINER,
					[ZNODE_TTL] = ZK_PERSISTENT_WITH_TTL};

	znode->flags = flags[znode_kind_of(owner, job->has_extended_types)];
	if (znode->flags == ZK_PERSISTENT_WITH_TTL)
		znode->ttl_ms = owner & ZNODE_TTL_MS_MAX;
}

static void mask_acls(struct zk_past_znode *znode, struct buf *memory)
{
	struct jute_reader reader;

	zk_acls_write_masked(memory, &znode->acls);
	zk_acls_write_masked(memory, &znode->last_acls);
	zk_acls_write_masked(memory, &znode->newest_acls);
	jute_reader_init(&reader, memory->data, memory->size, memory->size);
	znode->acls = zk_acls_read(&reader);
	znode->last_acls = zk_acls_read(&reader);
	znode->newest_acls = zk_acls_read(&reader);
}

static bool is_wanted(const struct zk_past_question *question, int32_t part, int64_t size)
{
	return (question->parts & part) && (question->size_max <= 0 || size <= question->size_max);
}

static int add_children(struct past_inquiry *inquiry)
{
	const struct zk_past_question *question = &inquiry->question;
	struct zk_past_znode *znode = &inquiry->answer.znode;
	struct jute_strings names = {0};
	int error = 0;

	/* An encoded name has five bytes at least. */
	if (!is_wanted(question, ZK_PAST_CHILDREN, INT64_C(5) * znode->stat.num_children))
		return 0;
	if (znode->stat.num_children > 0)
		error = undo_log_read_children(inquiry->reader, inquiry->answer.zxid,
					       question->path, &names, &inquiry->message);
	if (error == 0 && is_wanted(question, ZK_PAST_CHILDREN, names.encoded.size))
		znode->children = names;
	return error;
}

/* An ancestor of a grant shows no value, and only the children that lead to grants. */
static int describe_ancestor(struct past_inquiry *inquiry)
{
	const struct zk_past_question *question = &inquiry->question;
	struct zk_past_znode *znode = &inquiry->answer.znode;
	struct granted_cursor cursor = {0};
	struct undo_log_znode found;
	struct bytes child;

	znode->stat.data_length = znode->stat.num_children = 0;
	znode->perms = ZK_PERM_READ;
	znode->data = question->parts & ZK_PAST_DATA ? bytes_of("", 0) : BYTES_NULL;
	while (granted_next_child(&inquiry->job->granted, question->path, &cursor, &child)) {
		int error = undo_log_read_metadata(inquiry->reader, inquiry->answer.zxid, child,
						   &found, &inquiry->message);

		if (error == -ENOENT)
			continue;
		if (error < 0)
			return error;
		jute_write_ustring(&inquiry->names, zk_path_name(child));
		znode->stat.num_children++;
	}
	inquiry->message.text[0] = '\0';
	if (question->parts & ZK_PAST_CHILDREN)
		znode->children = (struct jute_strings){.count = znode->stat.num_children,
							.encoded = buf_bytes(&inquiry->names)};
	return 0;
}

static int describe(struct past_inquiry *inquiry, const struct undo_log_znode *found,
		    const struct undo_log_last_acls *last)
{
	const struct zk_past_question *question = &inquiry->question;
	struct zk_past_znode *znode = &inquiry->answer.znode;
	int32_t enough =
		question->parts == ZK_PAST_ACL ? ZK_PERM_READ | ZK_PERM_ADMIN : ZK_PERM_READ;
	bool only_passes = granted_at(&inquiry->job->granted, question->path) == ZK_RIGHT_PASS;
	int32_t then = past_granted(inquiry->job, &found->acls, ZK_PERM_ALL);
	int32_t always =
		past_granted_last(inquiry->job, last, then & (ZK_PERM_READ | ZK_PERM_ADMIN));

	if (!(always & enough) &&
	    !zk_erase_is_record(question->path, (size_t)found->stat.num_children))
		return error_set(&inquiry->message, -EACCES,
				 "The znode's ACL of that time, or a later one, denies reading");
	*znode = (struct zk_past_znode){
		.stat = found->stat,
		.perms = then,
		.data = is_wanted(question, ZK_PAST_DATA, found->data.size) ? found->data
									    : BYTES_NULL,
		.acls = {.count = -1},
		.last_acls = {.count = -1},
		.newest_acls = {.count = -1},
		.children = JUTE_STRINGS_NULL,
		.lost_counter = -1,
	};
	if (!(always & enough)) {
		znode->stat.data_length = 0;
		znode->perms |= ZK_PERM_READ;
		znode->data = question->parts & ZK_PAST_DATA ? bytes_of("", 0) : BYTES_NULL;
	}
	set_kind(inquiry->job, found->ephemeral_owner, znode);
	if (question->parts & ZK_PAST_ACL) {
		znode->acls = found->acls;
		znode->last_acls = last->own;
		znode->newest_acls = last->newest;
		if (only_passes || !(always & ZK_PERM_ADMIN))
			mask_acls(znode, &inquiry->scratch);
	}
	return only_passes ? describe_ancestor(inquiry) : add_children(inquiry);
}

/* The znode may have been made private before it was deleted. Its name and size stay known. */
static int protect_value(struct past_inquiry *inquiry, const struct undo_log_znode *found)
{
	if (inquiry->job->reads_all || !(inquiry->question.parts & ZK_PAST_DATA) ||
	    bytes_size(found->data) == 0 || !past_granted(inquiry->job, &found->acls, ZK_PERM_READ))
		return 0;
	return error_set(&inquiry->message, -ERANGE,
			 "%.*s was deleted in a gap of this server's history, so its last ACL is "
			 "unknown; ask another member, or log in as the super user",
			 inquiry->question.path.size, (const char *)inquiry->question.path.data);
}

int past_read_znode(struct past_inquiry *inquiry)
{
	struct bytes path = inquiry->question.path;
	zxid_t erased = past_erased_until(inquiry->job, path);
	struct undo_log_znode found;
	struct undo_log_last_acls last_acls;
	int error;

	if (inquiry->answer.zxid < erased)
		return error_set(&inquiry->message, -EIDRM,
				 "The history of this path was erased at zxid 0x%" PRIx64,
				 (uint64_t)erased);
	error = undo_log_read_znode(inquiry->reader, inquiry->answer.zxid, path, &found,
				    &inquiry->message);
	if (error == 0)
		error = undo_log_read_last_acls(inquiry->reader, path, found.stat.czxid, &last_acls,
						&inquiry->message);
	if (error == UNDO_LOG_DELETED_IN_GAP)
		error = protect_value(inquiry, &found);
	if (error == 0)
		error = describe(inquiry, &found, &last_acls);
	if (error == 0 && (inquiry->question.parts & ZK_PAST_COUNTER))
		error = undo_log_read_lost_counter(inquiry->reader, path, found.stat.czxid,
						   &inquiry->answer.znode.lost_counter,
						   &inquiry->message);
	return error;
}
