/*
 * Answers to the notifier's requests. These change nothing: a request that
 * belongs to the current command is answered as the command needs it, any other
 * from what is known.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/core/place.h"
#include "fs/events/command.h"
#include "fs/events/inject.h"
#include "fs/request/shown.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* fi->fh of the handles that the notifier has opened. */
static const char notifier_handle;

static bool is_notifier(const struct fs *fs, fuse_req_t fuse)
{
	const struct helper *notifier = inject_notifier(fs);

	return notifier && notifier->pid > 0 && fuse_req_ctx(fuse)->pid == notifier->pid;
}

static struct command *command_for(const struct fs *fs, const struct node *dir, const char *shown)
{
	struct command *command = inject_current(fs);

	if (!command || command->dir != dir || strcmp(command->shown, shown) != 0)
		return NULL;
	return command;
}

static struct request *begin(struct fs *fs, fuse_req_t fuse)
{
	struct request *request = request_begin(fs, fuse);

	request->caller.is_notifier = true;
	return request;
}

static void answer_error(struct fs *fs, fuse_req_t fuse, int error)
{
	request_reply_error(begin(fs, fuse), error);
}

static void answer_entry(struct fs *fs, fuse_req_t fuse, struct node *node)
{
	request_reply_entry(begin(fs, fuse), node);
}

/*
 * As any lookup: the entry isn't cached if a later command may delete another node
 * of that name, nor in a mode directory, where the next create would open it.
 */
static void answer_child(struct fs *fs, fuse_req_t fuse, struct node *dir, struct node *node)
{
	struct request *request = begin(fs, fuse);

	request_locks_dir(request, dir);
	request_reply_entry(request, node);
}

/* A directory on the way to the current command may be deleted by a later command. */
static struct node *node_on_the_way(struct fs *fs, struct bytes path)
{
	const struct command *current = inject_current(fs);
	const struct command *deleted = command_find(&inject_commands(fs)->ends, path);

	if (current && deleted && deleted->sequence > current->sequence && deleted->node &&
	    node_is_dir(deleted->node) &&
	    zk_path_is_within(bytes_of_text(current->dir->path), path))
		return deleted->node;
	return node_of_path(fs->nodes, path);
}

/* The known node of a name that the current command isn't about: a directory on the way, say. */
static struct node *known_child(struct fs *fs, struct node *dir, const char *shown)
{
	struct place place;
	struct node *node = NULL;

	if (place_parse(fs, dir, shown, &place) != 0)
		return NULL;
	if (place.kind == PLACE_ZNODE)
		node = node_on_the_way(fs, bytes_of_text(place.path));
	else if (place.kind == PLACE_MODE)
		node = node_of_key(fs->nodes, NODE_MODE, bytes_of_text(place.path), &place.mode);
	else if (place.kind == PLACE_DATA)
		node = node_of_key(fs->nodes, NODE_DATA, bytes_of_text(place.path), NULL);
	else if (place.kind == PLACE_ZKFS)
		node = node_get(fs->nodes, NODE_ZKFS, bytes_of_text(fs->root_path), NULL, 0);
	free(place.path);
	return node;
}

/* Whether an own rename has taken the node from the name that the command is about. */
static bool has_left_name(const struct command *command, const struct node *node)
{
	struct bytes path = bytes_of_text(node->path);

	if (command->kind == COMMAND_REVEAL || node->kind == NODE_DATA || !node->attached)
		return false;
	return !bytes_equal_text(zk_path_parent(path), command->dir->path) ||
	       !bytes_equal(zk_path_name(path), zk_path_name(bytes_of_text(command->path)));
}

/* Whether the name is the one that the current command moves its stand-in to. */
static bool is_target(const struct fs *fs, const struct node *dir, const char *shown)
{
	const struct command *current = inject_current(fs);
	char target[NAME_SIZE_MAX + 1];

	if (!node_is_move_target(fs, dir))
		return false;
	place_shown_name(fs, bytes_of_text(current->path), target);
	return strcmp(target, shown) == 0;
}

bool inject_takes_lookup(struct fs *fs, fuse_req_t fuse, struct node *dir, const char *shown)
{
	const struct command *current = inject_current(fs);
	struct command *command;
	struct node *node;

	if (!is_notifier(fs, fuse))
		return false;
	command = command_for(fs, dir, shown);
	if (command && (command->kind == COMMAND_DELETED || command->kind == COMMAND_MOVED))
		command->has_stand_in = true;
	if (!command)
		node = is_target(fs, dir, shown) ? NULL : known_child(fs, dir, shown);
	else if (command->kind == COMMAND_LOOKUP)
		node = dir->attached ? node_of_path_live(fs->nodes, bytes_of_text(command->path))
				     : NULL;
	else if (command->has_stand_in)
		node = command_tombstone(fs, command);
	else
		node = command->node;
	/* A node that was renamed meanwhile must not get its old name back. */
	if (command && node && has_left_name(command, node))
		node = NULL;
	/* The target of a REVEAL isn't there yet for the kernel. */
	if (!command && current && current->kind == COMMAND_REVEAL && node == current->node)
		node = NULL;
	if (node && (!command || command->kind == COMMAND_LOOKUP || dir->kind == NODE_MODE))
		answer_child(fs, fuse, dir, node);
	else if (node)
		answer_entry(fs, fuse, node);
	else
		answer_error(fs, fuse, ENOENT);
	return true;
}

/*
 * The kernel enforces modes for a notifier that is not root, too. So that one is shown as the
 * owner, with all permissions, and the kernel may not cache the answer. Another user could be
 * checked against that answer, so this is only for mounts without other users.
 */
static void answer_as_owner(struct fs *fs, fuse_req_t fuse, struct node *node)
{
	struct stat stat;

	node_stat(fs, node, &(struct viewer){.is_notifier = true}, &stat);
	stat.st_uid = geteuid();
	stat.st_mode |= S_IRWXU;
	(void)fuse_reply_attr(fuse, &stat, 0); /* it fails for a caller that is gone */
}

bool inject_takes_attr(struct fs *fs, fuse_req_t fuse, struct node *node)
{
	if (!is_notifier(fs, fuse))
		return false;
	if (!fs->options->allow_other && geteuid() != 0)
		answer_as_owner(fs, fuse, node);
	else
		request_reply_attr(begin(fs, fuse), node);
	return true;
}

/* The node of a znode that is gone again. Its DELETED comes later, and has the same node. */
static struct node *short_lived(struct fs *fs, struct command *command, enum node_kind kind)
{
	struct command *deleted = command->pair;

	/* A rename that was in progress may have revived that node under another name. */
	if (deleted->node && deleted->node->kind == kind &&
	    deleted->node->is_link == command->is_link && !has_left_name(command, deleted->node))
		return deleted->node;
	node_drop(fs->nodes, deleted->node);
	deleted->node = node_hold(node_new_detached(fs->nodes, kind, bytes_of_text(command->path)));
	deleted->is_dir = kind == NODE_DIR;
	return deleted->node;
}

/* Without a czxid, the comparison after a lost connection could not tell a znode's successor. */
static zxid_t newest_czxid(const struct fs *fs, const struct command *command)
{
	struct bytes path = bytes_of_text(command->path);
	const struct zk_stat *stat = znode_peek_stat(fs_cache(fs), path);
	const struct node *node = node_of_path(fs->nodes, path);

	if (stat)
		return stat->czxid;
	return node && node->czxid > command->czxid ? node->czxid : command->czxid;
}

static struct node *created_node(struct fs *fs, struct command *command, enum node_kind kind)
{
	struct bytes path = bytes_of_text(command->path);
	zxid_t czxid = newest_czxid(fs, command);

	if (command->pair)
		return short_lived(fs, command, kind);
	command->is_missing |= command->czxid && command->czxid != czxid;
	/* The type is only a guess, and another znode may have the path by now. */
	if (command->is_missing)
		return node_new_detached(fs->nodes, kind, path);
	/* The directory was replaced, so the path leads into another one. */
	if (node_of_path(fs->nodes, zk_path_parent(path)) != command->dir)
		return node_new_detached(fs->nodes, kind, path);
	return node_get(fs->nodes, kind, path, NULL, czxid);
}

bool inject_takes_mknod(struct fs *fs, fuse_req_t fuse, struct node *dir, const char *shown,
			mode_t mode)
{
	struct command *command;

	if (!is_notifier(fs, fuse))
		return false;
	/* This comes right before the rename, which must look its source up once more. */
	if (is_target(fs, dir, shown))
		inject_current(fs)->has_stand_in = false;
	command = command_for(fs, dir, shown);
	if (!command || command->kind != COMMAND_CREATED || command->node) {
		answer_error(fs, fuse, EEXIST);
		return true;
	}
	command->node = created_node(fs, command, S_ISDIR(mode) ? NODE_DIR : NODE_FILE);
	/* The notifier opens the new file for writing, which a running program would refuse. */
	if (command->node->open.running_count > 0 ||
	    (node_is_live(command->node) && command->node->is_link != S_ISLNK(mode)))
		command->node =
			node_new_detached(fs->nodes, NODE_FILE, bytes_of_text(command->path));
	/* The kernel can check another user's open against the mode in this answer. */
	if (attrs_are_blank(&command->node->attrs) && !command->node->open.is_unborn)
		command->node->attrs = command->attrs;
	command->node->is_link = S_ISLNK(mode);
	command->node->is_empty_dir |= command->is_empty_dir;
	/* One-shot watches serve .zkfs/events too, and cover only what the kernel holds. */
	if (S_ISDIR(mode) && !node_is_live(command->node) && !fs->cache->one_shot)
		node_note_unvisited(command->node);
	node_hold(command->node);
	/* The kernel applies this answer to an inode that it has even after an invalidation. */
	if (command->node->slot.lookup_count > 0)
		node_note_being_set(command->node);
	answer_entry(fs, fuse, command->node);
	return true;
}

/*
 * The request names no inode, and the kernel may have cached a newer node under the name, for
 * example after an own rename. A directory that the kernel has removed stays empty for as long as
 * its inode lives. ESTALE makes the kernel look the name up and repeat the call.
 */
static int take_deletion(struct fs *fs, struct command *command)
{
	if (!command->has_stand_in &&
	    (known_child(fs, command->dir, command->shown) || !list_is_empty(&command->namesakes)))
		return ESTALE;
	command_find_no_more(command);
	return 0;
}

bool inject_takes_remove(struct fs *fs, fuse_req_t fuse, struct node *dir, const char *shown)
{
	struct command *command;
	int error = ENOENT;

	if (!is_notifier(fs, fuse))
		return false;
	command = command_for(fs, dir, shown);
	if (!command)
		error = EBUSY; /* After ENOENT, the kernel would drop this unrelated name. */
	else if (command->kind == COMMAND_DELETED)
		error = take_deletion(fs, command);
	else if (command->kind == COMMAND_REVEAL || command->has_stand_in)
		error = 0;
	answer_error(fs, fuse, error);
	return true;
}

bool inject_takes_open(struct fs *fs, fuse_req_t fuse, struct node *node, struct fuse_file_info *fi)
{
	if (!is_notifier(fs, fuse))
		return false;
	fi->fh = (uintptr_t)&notifier_handle;
	fi->direct_io = 1;
#if FUSE_VERSION >= FUSE_MAKE_VERSION(3, 11)
	fi->noflush = 1;
#endif
	request_reply_open(begin(fs, fuse), fi);
	return true;
}

bool inject_takes_handle(struct fs *fs, fuse_req_t fuse, struct fuse_file_info *fi)
{
	if (!fi || fi->fh != (uintptr_t)&notifier_handle)
		return false;
	answer_error(fs, fuse, 0);
	return true;
}
