#include "fs/lock/scope.h"

#include <stdlib.h>

#include "fs/file/handle.h"
#include "fs/lock/contender.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

enum {
	HOLDERS_MAX = 8,
	ANCESTRY_MAX = 256,
	STRANGERS_MAX = 64,
	/* No process ID is given out twice within this time. */
	MEMORY_MS = 500,
};

enum membership { OUTSIDE, INSIDE, INSIDE_IF_HEIR };

struct scope_holder {
	pid_t process;
	int twin_count;  /* at the grant */
	bool has_closed; /* a descriptor of the lock, since its descriptors were last looked at */
	bool is_done;    /* it had none left then */
};

struct scope {
	struct list link; /* in scopes->all */
	struct handle *handle;
	struct lock_owner owner;
	struct grant *grant; /* held */
	bool has_lock;
	bool may_have_heirs; /* any process has closed the descriptor */
	bool has_warned;
	enum membership caller; /* only within scopes_find */
	struct scope_holder holders[HOLDERS_MAX];
	size_t holder_count;
	struct process_list elders;
};

struct remembered_process {
	pid_t id;
	msec_t until_ms;
};

struct scopes {
	struct list all; /* oldest first */
	/* The latest result of scopes_find, because a writer makes many calls in a row. */
	struct remembered_process last_caller;
	struct grants last_grants;
	/* These have no descriptor of a locked file, so they can't be heirs of any later lock. */
	struct remembered_process strangers[STRANGERS_MAX];
};

/* A process, its parent, and so on. */
struct ancestry {
	pid_t processes[ANCESTRY_MAX];
	size_t count;
};

static struct fs *fs_of(const struct scope *scope)
{
	return scope->handle->file->fs;
}

static void forget_last_caller(struct scopes *scopes)
{
	scopes->last_caller.until_ms = 0;
	grants_release(&scopes->last_grants);
}

/* ---- descriptors ---- */

static int count_twins(const struct scope *scope, pid_t opener)
{
	int count = 0;

	list_for_each_item (&scope->handle->file->handles, const struct handle, other)
		count += handle_is_twin(scope->handle, other) && other->viewer.process == opener;
	return count;
}

static enum finding find_descriptor(const struct scope *scope, pid_t process, int twin_count)
{
	struct held_file held = scope->handle->held;

	held.device = fs_of(scope)->kernel.device;
	return holder_find_more_than(&fs_of(scope)->files->holders, &held, process, twin_count);
}

/* A twin from before the grant may be open in a child only, and must not hide the descriptor. */
static bool has_closed_all(const struct scope *scope, const struct scope_holder *holder)
{
	int later_count = count_twins(scope, holder->process) - holder->twin_count;

	return find_descriptor(scope, holder->process, later_count) == FOUND_NONE;
}

/* ---- life ---- */

static struct scope_holder *find_holder(struct scope *scope, pid_t process)
{
	for (size_t i = 0; i < scope->holder_count; i++) {
		if (scope->holders[i].process == process)
			return &scope->holders[i];
	}
	return NULL;
}

static void add_holder(struct scope *scope, pid_t process)
{
	scope->holders[scope->holder_count++] = (struct scope_holder){
		.process = process, .twin_count = count_twins(scope, process)};
	process_list_add_children(&scope->elders, process);
}

static void add_holders(struct scope *scope, pid_t process)
{
	pid_t opener = scope->handle->viewer.process;

	add_holder(scope, process);
	for (int i = 1; i < HOLDERS_MAX && process != opener; i++) {
		enum finding finding;

		process = process_of_thread(process).parent;
		if (process == 0)
			return;
		finding = find_descriptor(scope, process, 0);
		if (finding == FOUND_HOLDER || (finding == FOUND_HIDDEN && process == opener))
			add_holder(scope, process);
	}
}

struct scope *scope_new(struct handle *handle, struct lock_owner owner, pid_t process,
			struct bytes znode)
{
	struct fs *fs = handle->file->fs;
	struct scope *scope = mem_alloc(sizeof(*scope));

	if (!fs->locks.scopes) {
		fs->locks.scopes = mem_zalloc(sizeof(*fs->locks.scopes));
		list_init(&fs->locks.scopes->all);
	}
	*scope = (struct scope){
		.handle = handle, .owner = owner, .grant = grant_new(znode), .has_lock = true};
	if (process != 0)
		add_holders(scope, process);
	list_append(&fs->locks.scopes->all, &scope->link);
	forget_last_caller(fs->locks.scopes);
	return scope;
}

static void scope_free(struct scopes *scopes, struct scope *scope)
{
	forget_last_caller(scopes);
	list_remove(&scope->link);
	grant_drop(scope->grant);
	free(scope->elders.ids);
	free(scope);
}

void scope_set_state(struct scope *scope, enum grant_state state)
{
	if (scope->grant->state != GRANT_RELEASED && scope->grant->state != GRANT_LOST)
		scope->grant->state = state;
	forget_last_caller(fs_of(scope)->locks.scopes);
}

void scope_end(struct scope *scope, struct contender *contender, bool is_given_up)
{
	if (scope->grant->state == GRANT_HELD)
		contender_release_grant(contender, scope->grant);
	else
		scope_set_state(scope, GRANT_RELEASED);
	scope->has_lock = false;
	if (is_given_up || scope->grant->state != GRANT_LOST)
		scope_free(fs_of(scope)->locks.scopes, scope);
}

void scopes_end_removal(struct fs *fs, struct bytes path, bool succeeded)
{
	if (!fs->locks.scopes)
		return;
	list_for_each_item (&fs->locks.scopes->all, struct scope, scope) {
		if (scope->grant->state == GRANT_REMOVING &&
		    bytes_equal(zk_path_parent(bytes_of_text(scope->grant->znode)), path))
			scope_set_state(scope, succeeded ? GRANT_RELEASED : GRANT_HELD);
	}
}

void scopes_note_close(const struct handle *handle, const struct viewer *caller)
{
	struct scopes *scopes = handle->file->fs->locks.scopes;

	if (!scopes)
		return;
	list_for_each_item (&scopes->all, struct scope, scope) {
		struct scope_holder *holder;

		if (scope->handle != handle)
			continue;
		scope->may_have_heirs = true;
		forget_last_caller(scopes);
		holder = find_holder(scope, viewer_resolve(caller).process);
		if (holder)
			holder->has_closed = true;
	}
}

static bool is_owned_by(const struct scope *scope, const struct file *file, struct lock_owner owner)
{
	return scope->handle->file == file && scope->owner.is_flock == owner.is_flock &&
	       scope->owner.id == owner.id;
}

void scopes_end_lost(const struct handle *handle, const struct lock_owner *owner)
{
	struct scopes *scopes = handle->file->fs->locks.scopes;

	if (!scopes)
		return;
	list_for_each_item_safe (&scopes->all, struct scope, scope) {
		if (!scope->has_lock &&
		    (owner ? is_owned_by(scope, handle->file, *owner) : scope->handle == handle))
			scope_free(scopes, scope);
	}
}

void scopes_free(struct fs *fs)
{
	if (!fs->locks.scopes)
		return;
	list_for_each_safe (&fs->locks.scopes->all, at)
		scope_free(fs->locks.scopes, list_item(at, struct scope, link));
	free(fs->locks.scopes);
	fs->locks.scopes = NULL;
}

/* ---- who is in a scope ---- */

static enum membership judge_by_descent(struct scope *scope, const struct ancestry *ancestry)
{
	if (scope->grant->state == GRANT_RELEASED)
		return OUTSIDE;
	for (size_t i = 0; i < ancestry->count; i++) {
		pid_t process = ancestry->processes[i];
		struct scope_holder *holder = find_holder(scope, process);

		if (!holder && process_list_has(&scope->elders, process))
			return OUTSIDE;
		if (holder && holder->has_closed) {
			holder->has_closed = false;
			holder->is_done = has_closed_all(scope, holder);
		}
		if (holder && !holder->is_done)
			return INSIDE;
	}
	return scope->may_have_heirs ? INSIDE_IF_HEIR : OUTSIDE;
}

static bool is_remembered(const struct fs *fs, const struct remembered_process *remembered,
			  pid_t id)
{
	return remembered->id == id && loop_now_ms(fs->loop) < remembered->until_ms;
}

static struct remembered_process remember(const struct fs *fs, pid_t id)
{
	return (struct remembered_process){id, loop_now_ms(fs->loop) + MEMORY_MS};
}

/* A daemon can outlive the processes between it and an opener. */
static bool may_have_descriptor_of(const struct handle *twin, const struct ancestry *ancestry,
				   size_t heir_at)
{
	pid_t opener = twin->viewer.process;
	pid_t process = ancestry->processes[heir_at];

	if (process == opener)
		return true;
	if (!holder_is_younger(&twin->file->fs->files->holders, &twin->held, process))
		return false;
	for (size_t i = heir_at + 1; i < ancestry->count; i++) {
		if (ancestry->processes[i] == opener)
			return true;
	}
	return twin->lock_count > 0 || opener == 0 || opener_has_ended(opener);
}

/* Whether the descriptor may come from another open, such as that of the lock's next holder. */
static bool may_have_twin(const struct scope *scope, const struct ancestry *ancestry,
			  size_t heir_at)
{
	list_for_each_item (&scope->handle->file->handles, const struct handle, other) {
		if (handle_is_twin(scope->handle, other) &&
		    may_have_descriptor_of(other, ancestry, heir_at))
			return true;
	}
	return false;
}

/* Let the caller into the scopes whose descriptor this ancestor has inherited. */
static void admit_as_heir(const struct fs *fs, const struct ancestry *ancestry, size_t heir_at)
{
	pid_t process = ancestry->processes[heir_at];
	struct remembered_process *stranger = &fs->locks.scopes->strangers[process % STRANGERS_MAX];
	struct descriptor_list descriptors;
	bool is_stranger = true;

	if (is_remembered(fs, stranger, process))
		return;
	holder_list(process, &descriptors);
	list_for_each_item (&fs->locks.scopes->all, struct scope, scope) {
		if (!holder_list_has(&descriptors, &scope->handle->held))
			continue;
		is_stranger = false;
		if (scope->caller == INSIDE_IF_HEIR && !may_have_twin(scope, ancestry, heir_at) &&
		    find_descriptor(scope, process, 0) == FOUND_HOLDER)
			scope->caller = INSIDE;
	}
	if (is_stranger)
		*stranger = remember(fs, process);
}

static void trace_ancestry(pid_t thread, struct ancestry *ret_ancestry)
{
	struct process process = process_of_thread(thread);

	ret_ancestry->count = 0;
	while (process.group != 0 && ret_ancestry->count < ANCESTRY_MAX) {
		ret_ancestry->processes[ret_ancestry->count++] = process.group;
		process = process_of_thread(process.parent);
	}
}

static void warn_of_loss(struct scope *scope, pid_t process)
{
	if (scope->grant->state != GRANT_LOST || scope->has_warned)
		return;
	scope->has_warned = true;
	log_warn("lock", "%s: process %d can change nothing until this lost lock is closed",
		 scope->handle->file->node->path, (int)process);
}

static void find_grants(const struct fs *fs, pid_t thread, struct grants *grants)
{
	struct ancestry ancestry;
	bool may_be_heir = false;

	trace_ancestry(thread, &ancestry);
	if (ancestry.count == 0)
		return;
	list_for_each_item (&fs->locks.scopes->all, struct scope, scope) {
		scope->caller = judge_by_descent(scope, &ancestry);
		may_be_heir |= scope->caller == INSIDE_IF_HEIR;
	}
	for (size_t i = 0; may_be_heir && i < ancestry.count; i++)
		admit_as_heir(fs, &ancestry, i);
	list_for_each_item (&fs->locks.scopes->all, struct scope, scope) {
		if (scope->caller != INSIDE)
			continue;
		grants_add(grants, scope->grant);
		warn_of_loss(scope, ancestry.processes[0]);
	}
}

void scopes_find(struct request *request)
{
	const struct fs *fs = request->fs;
	struct scopes *scopes = fs->locks.scopes;
	pid_t thread = request->caller.thread;

	if (!scopes || list_is_empty(&scopes->all))
		return;
	if (!is_remembered(fs, &scopes->last_caller, thread)) {
		forget_last_caller(scopes);
		find_grants(fs, thread, &scopes->last_grants);
		scopes->last_caller = remember(fs, thread);
	}
	grants_merge(&request->grants, &scopes->last_grants);
}
