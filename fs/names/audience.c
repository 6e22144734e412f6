#include "fs/names/audience.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/request/credentials.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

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
	audience_deliver_fn deliver; /* NULL: freed by its owner while a question is in flight */
	void *data;
	struct list lines;
	size_t size;
	bool is_asking;
	bool is_working;
};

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
		attrs = znode_peek_attrs(audience->fs, zk_path_parent(line->checked));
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
	if (!audience->deliver) {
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
		audience->deliver(audience->data, bytes_of(line->text, line->size));
	for (line->lost_count += line->verdict == VERDICT_LOST; line->lost_count > 0;
	     line->lost_count--)
		audience->deliver(audience->data, BYTES_NULL);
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
	list_for_each_safe (&audience->lines, at) {
		struct line *line = list_item(at, struct line, link);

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
		audience->deliver(audience->data, text);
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

struct audience *audience_new(const struct request *request, audience_deliver_fn deliver,
			      void *data)
{
	struct audience *audience = mem_alloc(sizeof(*audience));

	*audience = (struct audience){
		.fs = request->fs,
		.credentials = credentials_new(request),
		.deliver = deliver,
		.data = data,
	};
	list_init(&audience->lines);
	return audience;
}

void audience_free(struct audience *audience)
{
	if (!audience)
		return;
	list_for_each_safe (&audience->lines, at)
		line_free(audience, list_item(at, struct line, link));
	audience->deliver = NULL;
	if (audience->is_asking)
		return;
	credentials_free(audience->credentials);
	free(audience);
}
