#include "fs/cache/journal.h"

#include <string.h>

#include "src/base/siphash.h"
#include "src/zk/path.h"

static const char *text_at(const struct journal *journal, size_t offset)
{
	return (const char *)journal->paths.data + offset;
}

void journal_release(struct journal *journal)
{
	buf_release(&journal->paths);
}

static void drop_older_half(struct journal *journal)
{
	size_t size = journal->paths.size / 2;

	size += strlen(text_at(journal, size)) + 1;
	buf_consume(&journal->paths, size);
	journal->begin += size;
}

void journal_add(struct journal *journal, struct bytes path)
{
	if (journal->begin == 0)
		return;
	if (bytes_size(path) >= JOURNAL_SIZE_MAX / 2) {
		journal_clear(journal);
		return;
	}
	if (journal->paths.size + bytes_size(path) >= JOURNAL_SIZE_MAX)
		drop_older_half(journal);
	buf_append(&journal->paths, path.data, bytes_size(path));
	buf_append(&journal->paths, "", 1);
}

void journal_clear(struct journal *journal)
{
	if (journal->begin == 0)
		return;
	journal->begin += journal->paths.size + 1;
	buf_reset(&journal->paths);
}

uint64_t journal_take_position(struct journal *journal)
{
	if (journal->begin == 0) {
		buf_init(&journal->paths, JOURNAL_SIZE_MAX);
		journal->begin = 1;
	}
	return journal->begin + journal->paths.size;
}

uint64_t journal_proof(const struct journal *journal, uint64_t position, struct bytes dir,
		       zxid_t czxid)
{
	const uint64_t fields[] = {position, (uint64_t)czxid,
				   siphash(journal->key, dir.data, bytes_size(dir))};

	return siphash(journal->key, fields, sizeof(fields));
}

static bool has_position(const struct journal *journal, uint64_t position)
{
	uint64_t offset = position - journal->begin;

	return journal->begin > 0 && position >= journal->begin && offset <= journal->paths.size &&
	       (offset == 0 || *text_at(journal, offset - 1) == '\0');
}

bool journal_visit(const struct journal *journal, uint64_t position, struct bytes dir,
		   journal_visit_fn visit, void *data)
{
	size_t known_size = bytes_size(dir) + 1; /* a child's name does not end before this */
	struct bytes last = dir;

	if (!has_position(journal, position))
		return false;
	for (size_t at = position - journal->begin; at < journal->paths.size;) {
		const char *text = text_at(journal, at);
		struct bytes path = bytes_of_text(text);
		struct bytes child;

		at += bytes_size(path) + 1;
		if (bytes_size(path) < known_size || !zk_path_is_within(path, dir))
			continue;
		child = bytes_of(text, known_size + strcspn(text + known_size, "/"));
		if (!bytes_equal(child, last))
			visit(data, child);
		last = child;
	}
	return true;
}
