/* The holders of a file's lock: for F_GETLK, .zkfs/locks and unlink(2). */
#include <fcntl.h>
#include <stdlib.h>

#include "fs/lock/lock_impl.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"
#include "src/zk/path.h"
#include "src/zk/when.h"

/* ---- F_GETLK ---- */

struct question {
	struct node *node; /* held */
	struct lock_owner owner;
	bool minds_readers;
};

/* A lock of this mount that is held by the contender of that name: the asker's, if there is one. */
static const struct lock *find_by_name(const struct question *question, struct bytes name)
{
	const struct lock *found = NULL;

	if (!question->node->file)
		return NULL;
	list_for_each_item (&question->node->file->locks, const struct lock, lock) {
		if (lock_is_held(lock) &&
		    bytes_equal(zk_path_name(contender_path(lock->contender)), name) &&
		    (!found || lock_is_owned_by(lock, question->owner)))
			found = lock;
	}
	return found;
}

static struct flock find_conflict(const struct question *question, const struct jute_strings *names)
{
	struct flock answer = {.l_type = F_UNLCK, .l_whence = SEEK_SET};
	struct contender_name parsed;
	struct bytes name;

	for (size_t at = 0; jute_strings_next(names, &at, &name);) {
		const struct lock *lock = find_by_name(question, name);

		if (!name_parse_contender(name, &parsed) ||
		    (!parsed.exclusive && !question->minds_readers) ||
		    (lock && lock_is_owned_by(lock, question->owner)) ||
		    contender_waits(&parsed, names))
			continue;
		answer.l_type = parsed.exclusive ? F_WRLCK : F_RDLCK;
		answer.l_pid = lock ? lock->process : 0; /* on another machine */
		break;
	}
	return answer;
}

static void on_names(void *data, int32_t code, int error, struct znode *znode)
{
	struct request *request = data;
	struct question *question = request->data;
	struct flock conflict = {.l_type = F_UNLCK};

	if (code == ZK_OK)
		conflict = find_conflict(question, &znode->children);
	if (error && code != ZK_NONODE)
		request_reply_error(request, error);
	else
		request_reply_lock(request, &conflict);
	node_drop(request->fs->nodes, question->node);
	free(question);
	request_drop(request);
}

void lock_get(struct request *request, struct node *node, const struct lock_call *call)
{
	struct question *question = mem_alloc(sizeof(*question));
	/* SQLite asks for its reserved byte to learn whether the writer of a journal is alive. */
	bool minds_readers =
		call->type == LOCK_TYPE_EXCLUSIVE && (call->range & LOCK_RANGE_READERS);

	*question = (struct question){node, call->owner, minds_readers};
	node_hold(node);
	request_hold(request);
	request->data = question;
	znode_get(request->fs, bytes_of_text(node->path), ZNODE_CHILDREN, on_names, request);
}

/* ---- .zkfs/locks ---- */

static void describe(const struct lock *lock, struct buf *line)
{
	buf_reset(line);
	buf_printf(line, "%s %s %s %d %d ", lock->state >= LOCK_HELD ? "held" : "waiting",
		   lock_kind(lock), lock->owner.is_flock ? "flock" : "fcntl", (int)lock->process,
		   (int)lock->opener);
	zk_when_format_time(line, lock->since_ms);
	buf_append_text(line, " ");
}

void lock_describe_all(const struct fs *fs, lock_visit_fn visit, void *data)
{
	struct buf line;

	buf_init(&line, SIZE_MAX); /* the path bounds it */
	list_for_each_item (&fs->files->all, const struct file, file) {
		list_for_each_item (&file->locks, const struct lock, lock) {
			if (lock->is_lost || (lock->contender && lock->contender->is_unlinked))
				continue;
			describe(lock, &line);
			visit(data, bytes_of_text(file->node->path), &line);
		}
	}
	buf_release(&line);
}

/* ---- unlink ---- */

bool lock_is_of(const struct node *node, const struct viewer *caller)
{
	if (!node->file || list_is_empty(&node->file->locks))
		return false;
	list_for_each_item (&node->file->locks, const struct lock, lock) {
		if (lock->state == LOCK_RELEASING)
			continue;
		if (lock->state != LOCK_HELD || lock->is_leased ||
		    (!opener_is_ancestor(lock->process, caller->thread) &&
		     !opener_is_ancestor(lock->opener, caller->thread)))
			return false;
	}
	return true;
}

static bool is_first_of_its_contender(const struct lock *lock)
{
	list_for_each_item (&lock->handle->file->locks, const struct lock, other) {
		if (other->contender == lock->contender)
			return other == lock;
	}
	return false;
}

void lock_add_deletes(const struct node *node, struct zk_request *request)
{
	list_for_each_item (&node->file->locks, const struct lock, lock) {
		if (!lock->handle->lost && is_first_of_its_contender(lock))
			contender_add_delete(lock->contender, request);
		if (lock->scope)
			scope_set_state(lock->scope, GRANT_REMOVING);
	}
}

void lock_end_deletes(struct fs *fs, struct bytes path, bool succeeded)
{
	scopes_end_removal(fs, path, succeeded);
	contenders_end_deletes(fs, path, succeeded);
}
