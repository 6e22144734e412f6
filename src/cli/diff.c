#include "src/cli/diff.h"

#include <stdlib.h>

#include "src/base/mem.h"
#include "src/cli/show.h"

enum { CONTEXT = 3, TABLE_CELLS_MAX = 4 << 20 };

struct lines {
	struct bytes *items; /* with their line ends */
	size_t count;
};

/* The edit script: one of ' ', '-' and '+' for each line of the diff. */
struct script {
	struct lines old, new;
	char *steps;
	size_t count;
};

static struct lines split(struct bytes text)
{
	const char *begin = text.data;
	struct lines lines = {.items = mem_zalloc(sizeof(*lines.items))};
	size_t capacity = 1;

	for (size_t at = 0, size; at < bytes_size(text); at += size) {
		const char *end = memchr(begin + at, '\n', bytes_size(text) - at);

		size = end ? (size_t)(end - begin) + 1 - at : bytes_size(text) - at;
		lines.items = mem_grow(lines.items, lines.count, &capacity, sizeof(*lines.items));
		lines.items[lines.count++] = bytes_of(begin + at, size);
	}
	return lines;
}

/* ---- the script ---- */

static void add_steps(struct script *script, char step, size_t count)
{
	memset(script->steps + script->count, step, count);
	script->count += count;
}

static bool is_same(const struct script *script, size_t old, size_t new)
{
	return bytes_equal(script->old.items[old], script->new.items[new]);
}

/* By the longest common subsequence of so many old and new lines from `first` on. */
static void add_middle(struct script *script, size_t first, size_t rows, size_t columns)
{
	size_t width = columns + 1, i = 0, j = 0;
	uint16_t *common = NULL; /* of the lines from i and from j on; at most 2048 */

	if ((uint64_t)(rows + 1) * width <= TABLE_CELLS_MAX)
		common = mem_zalloc((rows + 1) * width * sizeof(*common));
	for (size_t row = rows; common && row-- > 0;) {
		for (size_t column = columns; column-- > 0;) {
			uint16_t *cell = &common[row * width + column];

			if (is_same(script, first + row, first + column))
				*cell = (uint16_t)(cell[width + 1] + 1);
			else
				*cell = cell[width] >= cell[1] ? cell[width] : cell[1];
		}
	}
	while (common && i < rows && j < columns) {
		char step = common[(i + 1) * width + j] >= common[i * width + j + 1] ? '-' : '+';

		if (is_same(script, first + i, first + j))
			step = ' ';
		add_steps(script, step, 1);
		i += step != '+';
		j += step != '-';
	}
	add_steps(script, '-', rows - i);
	add_steps(script, '+', columns - j);
	free(common);
}

static void compare(struct script *script)
{
	size_t old = script->old.count, new = script->new.count, first = 0;

	while (first < old && first < new &&is_same(script, first, first))
		first++;
	while (old > first && new > first && is_same(script, old - 1, new - 1)) {
		old--;
		new --;
	}
	add_steps(script, ' ', first);
	add_middle(script, first, old - first, new - first);
	add_steps(script, ' ', script->old.count - old);
}

/* ---- hunks ---- */

/* A step, and the lines of both texts that precede it. */
struct place {
	size_t step, old, new;
};

static void advance(const struct script *script, struct place *place, size_t to_step)
{
	for (; place->step < to_step; place->step++) {
		place->old += script->steps[place->step] != '+';
		place->new += script->steps[place->step] != '-';
	}
}

static void write_hunk(struct buf *out, const struct script *script, struct place *at,
		       size_t end_step)
{
	struct place end = *at;

	advance(script, &end, end_step);
	buf_printf(out, "@@ -%zu,%zu +%zu,%zu @@\n", at->old + (end.old > at->old),
		   end.old - at->old, at->new + (end.new > at->new), end.new - at->new);
	for (; at->step < end_step; advance(script, at, at->step + 1)) {
		char step = script->steps[at->step];
		struct bytes line =
			step == '+' ? script->new.items[at->new] : script->old.items[at->old];

		buf_append(out, &step, 1);
		buf_append(out, line.data, bytes_size(line));
		if (!bytes_ends_with(line, bytes_of_text("\n")))
			buf_append_text(out, "\n");
	}
}

/* Changes whose contexts touch are in one hunk. */
static size_t end_of_hunk(const struct script *script, size_t change)
{
	for (size_t step = change; step < script->count && step <= change + CONTEXT + CONTEXT + 1;
	     step++)
		if (script->steps[step] != ' ')
			change = step;
	return change + CONTEXT < script->count ? change + CONTEXT + 1 : script->count;
}

void diff_write(struct buf *out, struct bytes before, struct bytes after)
{
	struct script script = {.old = split(before), .new = split(after)};
	struct place at = {0};

	script.steps = mem_alloc(script.old.count + script.new.count + 1);
	compare(&script);
	for (size_t step = 0; step < script.count; step++) {
		if (step < at.step || script.steps[step] == ' ')
			continue;
		advance(&script, &at, step > CONTEXT ? step - CONTEXT : 0);
		write_hunk(out, &script, &at, end_of_hunk(&script, step));
	}
	free(script.steps);
	free(script.old.items);
	free(script.new.items);
}

void diff_write_values(struct buf *out, struct bytes before, struct bytes after)
{
	if (show_is_text(before) && show_is_text(after))
		diff_write(out, before, after);
	else if (!bytes_equal(before, after))
		buf_append_text(out, "(Binary values differ)\n");
}
