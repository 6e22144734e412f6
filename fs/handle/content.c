#include "fs/handle/content.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/text.h"

void content_init(struct content *content, int open_flags, size_t size_max, size_t *open_size)
{
	int access = open_flags & O_ACCMODE;

	*content = (struct content){
		.readable = access == O_RDONLY || access == O_RDWR,
		.writable = access != O_RDONLY,
		.append = open_flags & O_APPEND,
		.synchronous = open_flags & (O_SYNC | O_DSYNC),
		.truncating = open_flags & O_TRUNC,
		.open_size = open_size,
		.size_max = size_max,
		.fenced_size_max = SIZE_MAX,
	};
	draft_init(&content->draft, size_max);
	draft_init(&content->sending, size_max);
	buf_init(&content->view, SIZE_MAX);
	buf_init(&content->refused, SIZE_MAX);
	if (content->truncating)
		(void)draft_truncate(&content->draft, 0); /* 0 bytes are never too long */
}

void content_release(struct content *content)
{
	value_keep_open(&content->base, NULL, content->open_size);
	draft_release(&content->draft);
	draft_release(&content->sending);
	buf_release(&content->view);
	buf_release(&content->refused);
}

static struct bytes value_bytes(const struct value *value)
{
	return value ? bytes_of(value->data, value->size) : bytes_of("", 0);
}

static struct bytes shown_base(const struct content *content)
{
	return content->committing ? buf_bytes(&content->view) : value_bytes(content->base);
}

static void set_base(struct content *content, struct value *value)
{
	value_keep_open(&content->base, value, content->open_size);
}

bool content_is_clean(const struct content *content)
{
	return !content->committing && draft_is_empty(&content->draft);
}

/* ---- reading ---- */

static bool starts_again(const struct content *content, size_t offset)
{
	return !content->base || content->doubted || (offset == 0 && content->first_read_done);
}

bool content_wants_newest(const struct content *content, size_t offset)
{
	bool compares = content->writable && !content->append;

	if (!content_is_clean(content))
		return false;
	return starts_again(content, offset) || (content->end_reported && !compares);
}

static bool extends(const struct value *value, const struct value *base)
{
	return value == base ||
	       (value->size >= base->size && memcmp(value->data, base->data, base->size) == 0);
}

void content_offer(struct content *content, struct value *value, size_t offset)
{
	if (!content_wants_newest(content, offset))
		return;
	if (starts_again(content, offset) || extends(value, content->base))
		content_take(content, value);
	else
		content->is_outdated = true;
}

void content_take(struct content *content, struct value *value)
{
	ASSERT(content_is_clean(content));
	set_base(content, value);
	content->first_read_done = false;
	content->end_reported = false;
	content->is_outdated = false;
	content->doubted = false;
	content->broken = 0;
}

void content_doubt(struct content *content)
{
	if (content_is_clean(content))
		content->doubted = true;
}

size_t content_size(const struct content *content)
{
	return draft_size(&content->draft, bytes_size(shown_base(content)));
}

struct bytes content_read(struct content *content, size_t offset, size_t size, struct buf *scratch)
{
	struct bytes base = shown_base(content);
	size_t end = content_size(content);
	uint8_t *read;

	content->was_read = true;
	content->first_read_done = true;
	content->doubted = false;
	buf_reset(scratch);
	if (offset >= end || size == 0) {
		content->end_reported |= size > 0;
		return bytes_of("", 0);
	}
	if (size > end - offset)
		size = end - offset;
	if (draft_is_empty(&content->draft))
		return bytes_of((const uint8_t *)base.data + offset, size);
	read = buf_extend(scratch, size);
	ASSERT(read); /* scratch has room for the largest read */
	draft_read(&content->draft, base, offset, size, read);
	return buf_bytes(scratch);
}

/* Lay a draft over base. */
static void lay(const struct draft *draft, struct bytes base, struct buf *ret_bytes)
{
	size_t size = draft_size(draft, bytes_size(base));
	uint8_t *bytes;

	buf_reset(ret_bytes);
	if (size == 0)
		return;
	bytes = buf_extend(ret_bytes, size);
	ASSERT(bytes);
	draft_read(draft, base, 0, size, bytes);
}

void content_copy(const struct content *content, struct buf *ret_bytes)
{
	lay(&content->draft, shown_base(content), ret_bytes);
}

static bool only_appends(const struct draft *draft)
{
	return !draft->sized && draft->extent == 0 && draft->size == 0;
}

void content_copy_uncommitted(const struct content *content, struct buf *ret_bytes)
{
	bool hides_base = (only_appends(&content->sending) && only_appends(&content->draft)) ||
			  !(content->readable || content->truncating);
	struct buf sending;

	buf_init(&sending, SIZE_MAX);
	lay(&content->sending, value_bytes(hides_base ? NULL : content->base), &sending);
	lay(&content->draft, buf_bytes(&sending), ret_bytes);
	buf_release(&sending);
}

bool content_is_number(const struct content *content)
{
	uint8_t text[24];
	size_t size = content_size(content);
	const char *digits;

	if (size >= sizeof(text))
		return false;
	draft_read(&content->draft, shown_base(content), 0, size, text);
	text[size] = '\0';
	if (strlen((char *)text) < size)
		return false;
	digits = text_trim((char *)text, " \t\r\n");
	return *digits && !digits[strspn(digits, "0123456789")];
}

/* ---- writing ---- */

void content_refuse(struct content *content, int error)
{
	if (content->synchronous || (content->append && !content->draft.sized))
		return;
	if (content->written)
		content_copy_uncommitted(content, &content->refused);
	content_discard_draft(content);
	content->truncating = false;
	content->broken = error;
}

static int edited(struct content *content, int error)
{
	if (!error && content->draft.changed)
		content->written = true;
	if (error == -EFBIG)
		content_refuse(content, EFBIG);
	return error;
}

static bool exceeds_fence(const struct content *content, size_t offset, size_t size)
{
	return size > 0 && offset + size > content->fenced_size_max;
}

int content_write(struct content *content, size_t offset, struct bytes bytes)
{
	if (content->broken)
		return -content->broken;
	if (exceeds_fence(content, offset, bytes_size(bytes)) ||
	    exceeds_fence(content, 0, content_size(content)))
		return edited(content, -EFBIG);
	return edited(content,
		      draft_write(&content->draft, bytes_size(shown_base(content)), offset, bytes));
}

int content_append(struct content *content, struct bytes bytes)
{
	if (content->broken)
		return -content->broken;
	if (exceeds_fence(content, content_size(content), bytes_size(bytes)))
		return edited(content, -EFBIG);
	return edited(content,
		      draft_append(&content->draft, bytes_size(shown_base(content)), bytes));
}

int content_truncate(struct content *content, size_t size)
{
	int error;

	if (content->broken && size > 0)
		return -content->broken;
	if (exceeds_fence(content, 0, size))
		return edited(content, -EFBIG);
	error = edited(content, draft_truncate(&content->draft, size));
	if (!error)
		content->broken = 0;
	return error;
}

int content_extend(struct content *content, size_t size)
{
	if (content->broken)
		return -content->broken;
	if (exceeds_fence(content, 0, size))
		return edited(content, -EFBIG);
	return edited(content,
		      draft_extend(&content->draft, bytes_size(shown_base(content)), size));
}

/* ---- committing ---- */

static enum commit_rule choose_rule(const struct content *content)
{
	bool compares = content->readable && content->was_read && content->base;

	if (content->truncating && !compares)
		return COMMIT_WHOLE;
	/* In a draft with a size of its own, appended bytes have a position. */
	if (content->append && !content->draft.sized)
		return COMMIT_APPEND;
	return compares ? COMMIT_COMPARE : COMMIT_OVER;
}

size_t content_size_over(const struct content *content, size_t stored_size)
{
	return draft_size(&content->draft, draft_size(&content->sending, stored_size));
}

const struct value *content_compared_base(const struct content *content)
{
	return !content->committing && choose_rule(content) == COMMIT_COMPARE ? content->base
									      : NULL;
}

void content_commit_begin(struct content *content)
{
	ASSERT(!content->committing);
	content->rule = choose_rule(content);
	draft_move(&content->sending, &content->draft);
	lay(&content->sending, value_bytes(content->base), &content->view);
	content->written = false;
	content->committing = true;
}

int content_commit_value(const struct content *content, const struct value *newest,
			 struct buf *ret_bytes)
{
	bool own = content->rule == COMMIT_WHOLE || content->rule == COMMIT_COMPARE;
	struct bytes base = value_bytes(own ? content->base : newest);

	ASSERT(content->committing);
	if (draft_size(&content->sending, bytes_size(base)) > content->size_max)
		return -EFBIG;
	lay(&content->sending, base, ret_bytes);
	return 0;
}

static void end_commit(struct content *content)
{
	draft_release(&content->sending);
	buf_release(&content->view);
	content->committing = false;
}

void content_commit_compares(struct content *content, struct value *base)
{
	ASSERT(content->committing);
	set_base(content, base);
	content->rule = COMMIT_COMPARE;
}

void content_commit_done(struct content *content, struct value *committed)
{
	bool keeps_base = content->rule == COMMIT_APPEND && content->was_read && content->base &&
			  !(committed && extends(committed, content->base));

	ASSERT(content->committing);
	end_commit(content);
	if (!keeps_base)
		set_base(content, committed);
	if (content->rule == COMMIT_WHOLE)
		content->was_read = false; /* it has read only its own draft so far */
	if (content->append)
		content->truncating = false;
}

void content_commit_failed(struct content *content, int error)
{
	ASSERT(error > 0);
	content_discard(content);
	if (!content->append && !content->synchronous)
		content->broken = error;
}

void content_discard(struct content *content)
{
	end_commit(content);
	content_discard_draft(content);
}

void content_discard_draft(struct content *content)
{
	draft_release(&content->draft);
	content->written = false;
}

size_t content_memory(const struct content *content)
{
	size_t memory = draft_memory(&content->draft) + draft_memory(&content->sending) +
			content->view.capacity;

	return content_is_clean(content) || memory > content_size(content) ? memory
									   : content_size(content);
}

void content_check(const struct content *content)
{
	draft_check(&content->draft);
	draft_check(&content->sending);
	ASSERT(content->committing ||
	       (content->view.capacity == 0 && draft_is_empty(&content->sending)));
	ASSERT(!content->written || content->draft.changed);
}
