#include "fs/events/audience.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/events/event_line.h"
#include "fs/events/readers.h"
#include "fs/request/credentials.h"
#include "src/base/mem.h"
#include "src/zk/path.h"

enum { LINE_SIZE_MAX = 4096 };

enum verdict { VERDICT_OPEN, VERDICT_SHOWN, VERDICT_HIDDEN, VERDICT_LOST };

struct line {
	struct list link;
	char *path;
	struct bytes checked; /* the znode whose directory is checked next: a prefix of path */
	enum verdict verdict;
	uint64_t lost_count; /* of the lines after it that did not fit */
	size_t size;
	char text[];
};

struct audience {
	struct fs *fs;
	struct caller_credentials *credentials;
	struct list link; /* in fs->events.audiences, if is_stream */
	bool is_stream;
	bool is_complete; /* a list has all its lines */
	bool is_freed;    /* by its owner, while a question is in flight */
	struct buf text;
	size_t counted_size; /* in fs->budget */
	uint64_t lost_count; /* lines for which there was no space */
	struct readers readers;
	struct list lines;
	size_t size;
	bool is_asking;
	bool is_working;
};

/* ---- the text ---- */

static void add_lost(struct audience *audience)
{
	if (audience->lost_count == 0)
		return;
	event_line_append_lost(&audience->text, audience->lost_count);
	audience->lost_count = 0;
}

/* A null line is a lost one. Space is kept for the line that reports those. */
static void add_line(struct audience *audience, struct bytes line)
{
	struct budget *budget = &audience->fs->budget;
	size_t size = audience->text.size + bytes_size(line);

	if (bytes_is_null(line) || size > AUDIENCE_SIZE_MAX - LINE_SIZE_MAX ||
	    (size > audience->text.capacity && budget_admit(budget, size) != 0)) {
		audience->lost_count++;
		return;
	}
	buf_append(&audience->text, line.data, bytes_size(line));
	budget_count(budget, &audience->counted_size, audience->text.capacity);
}

static bool answer_stream(struct audience *audience, const struct reading *reading)
{
	if (audience->text.size == 0 && reading->may_wait)
		return false;
	if (audience->text.size == 0)
		request_reply_error(reading->request, EAGAIN);
	else
		readers_give(reading, &audience->text);
	if (audience->text.size == 0)
		add_lost(audience);
	return true;
}

static bool answer(void *data, const struct reading *reading)
{
	struct audience *audience = data;

	if (audience->is_stream)
		return answer_stream(audience, reading);
	if (audience->is_complete)
		readers_give_at(reading, &audience->text);
	return audience->is_complete;
}

static void add_to_stream(struct audience *audience, struct bytes line)
{
	if (audience->lost_count > 0)
		audience->lost_count++;
	else
		add_line(audience, line);
	if (audience->text.size == 0)
		add_lost(audience);
	readers_wake(&audience->readers, audience->text.size > 0, answer, audience);
}

/* An empty line ends a list. */
static void deliver(struct audience *audience, struct bytes line)
{
	if (audience->is_stream) {
		add_to_stream(audience, line);
	} else if (bytes_is_null(line) || bytes_size(line) > 0) {
		add_line(audience, line);
	} else {
		add_lost(audience);
		audience->is_complete = true;
		readers_wake(&audience->readers, false, answer, audience);
	}
}

void audience_read(struct audience *audience, struct request *request,
		   const struct fuse_file_info *fi, size_t size, off_t offset)
{
	readers_read(&audience->readers, request, fi, size, offset, answer, audience);
}

unsigned audience_poll(struct audience *audience, struct fuse_pollhandle *poll)
{
	return readers_poll(&audience->readers, poll,
			    !audience->is_stream || audience->text.size > 0);
}

/* ---- the filter ---- */

static size_t memory_of(const struct line *line)
{
	return sizeof(*line) + line->size + strlen(line->path);
}

static void line_free(struct audience *audience, struct line *line)
{
	audience->size -= memory_of(line);
	list_remove(&line->link);
	free(line->path);
	free(line);
}

static void check_dir(const struct audience *audience, struct line *line, const struct attrs *attrs)
{
	line->checked = zk_path_parent(line->checked);
	if (!credentials_permit(audience->credentials, attrs, ATTRS_DIR, R_OK | X_OK))
		line->verdict = VERDICT_HIDDEN;
}

/* Check directories, up to the root, until the cache lacks one. */
static void check_known(const struct audience *audience, struct line *line)
{
	while (line->verdict == VERDICT_OPEN) {
		const struct attrs *attrs;

		if (fs_is_root(audience->fs, line->checked)) {
			line->verdict = VERDICT_SHOWN;
			return;
		}
		attrs = znode_peek_attrs(fs_cache(audience->fs), zk_path_parent(line->checked));
		if (!attrs)
			return;
		check_dir(audience, line, attrs);
	}
}

static void work(struct audience *audience);

static void on_dir(void *data, int32_t code, int error, struct znode *znode)
{
	struct audience *audience = data;
	struct line *line = list_item(audience->lines.next, struct line, link);

	audience->is_asking = false;
	if (audience->is_freed) {
		audience_free(audience);
		return;
	}
	if (!error)
		check_dir(audience, line, &znode->attrs);
	else
		line->verdict = VERDICT_LOST;
	work(audience);
}

static void pass_on(struct audience *audience, struct line *line)
{
	if (line->verdict == VERDICT_SHOWN)
		deliver(audience, bytes_of(line->text, line->size));
	for (line->lost_count += line->verdict == VERDICT_LOST; line->lost_count > 0;
	     line->lost_count--)
		deliver(audience, BYTES_NULL);
	line_free(audience, line);
}

/* False: the first line waits for the server. */
static bool decide(struct audience *audience, struct line *line)
{
	while (!audience->is_asking) {
		check_known(audience, line);
		if (line->verdict != VERDICT_OPEN)
			return true;
		audience->is_asking = true;
		znode_get(audience->fs, zk_path_parent(line->checked), ZNODE_STAT, on_dir,
			  audience);
	}
	return false;
}

static void work(struct audience *audience)
{
	/* A question that the cache answers comes back here at once. */
	if (audience->is_working)
		return;
	audience->is_working = true;
	list_for_each_item_safe (&audience->lines, struct line, line) {
		if (!decide(audience, line))
			break;
		pass_on(audience, line);
	}
	audience->is_working = false;
}

void audience_offer(struct audience *audience, struct bytes path, struct bytes text)
{
	struct line *line;

	if (!audience->credentials) {
		deliver(audience, text);
		return;
	}
	if (audience->size > AUDIENCE_SIZE_MAX && bytes_size(text) > 0) {
		list_item(audience->lines.prev, struct line, link)->lost_count++;
		return;
	}
	line = mem_zalloc(sizeof(*line) + bytes_size(text));
	line->path = bytes_dup(path);
	line->checked = bytes_of_text(line->path);
	line->size = bytes_size(text);
	memcpy(line->text, text.data, line->size);
	audience->size += memory_of(line);
	list_append(&audience->lines, &line->link);
	check_known(audience, line); /* now: the directory may be deleted next */
	work(audience);
}

void audience_end(struct audience *audience)
{
	audience_offer(audience, bytes_of_text(audience->fs->root_path), bytes_of("", 0));
}

void audience_tell(struct fs *fs, enum zk_event_type type, struct bytes path, zxid_t zxid)
{
	struct buf line;

	fs->events.count++;
	loop_again(fs->loop); /* for the hook of fs/past/past.c */
	if (list_is_empty(&fs->events.audiences))
		return;
	buf_init(&line, AUDIENCE_SIZE_MAX);
	event_line_append(&line, fs, type, path, zxid);
	list_for_each (&fs->events.audiences, at)
		if (line.size > 0)
			audience_offer(list_item(at, struct audience, link), path,
				       buf_bytes(&line));
	buf_release(&line);
}

struct audience *audience_new(const struct request *request, bool is_stream)
{
	struct audience *audience = mem_alloc(sizeof(*audience));

	*audience = (struct audience){
		.fs = request->fs,
		.credentials = credentials_new(request),
		.is_stream = is_stream,
	};
	list_init(&audience->lines);
	list_init(&audience->link);
	buf_init(&audience->text, AUDIENCE_SIZE_MAX);
	readers_init(&audience->readers);
	if (is_stream)
		list_append(&request->fs->events.audiences, &audience->link);
	return audience;
}

void audience_free(struct audience *audience)
{
	if (!audience)
		return;
	list_for_each_safe (&audience->lines, at)
		line_free(audience, list_item(at, struct line, link));
	list_remove(&audience->link);
	readers_release(&audience->readers);
	buf_release(&audience->text);
	budget_count(&audience->fs->budget, &audience->counted_size, 0);
	audience->is_freed = true;
	if (audience->is_asking)
		return;
	free(audience->credentials);
	free(audience);
}
