#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/cli/arguments.h"
#include "src/cli/completion.h"
#include "src/cli/messages.h"
#include "src/cli/show.h"
#include "src/zk/path.h"
#include "t/fuzz/fuzz.h"

/*
 * A line of the shell. Claims: each word comes from the line, and ends in exactly one place of the
 * arguments, or there is a sentence; a path has a complaint if it is none; what is completed is the
 * line's end; and a terminal gets no controls.
 */
static const struct option options[] = {{.name = "s"},
					{.name = "v", .has_value = true},
					{.name = "add", .has_value = true},
					{.name = "n", .has_value = true, .is_one_of = true},
					{.name = "N", .is_one_of = true},
					{0}};

static void check_path(const char *path)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	ASSERT(message_of_path(&text, bytes_of_text(path)) !=
	       zk_path_is_valid(bytes_of_text(path)));
	ASSERT((text.size == 0) == zk_path_is_valid(bytes_of_text(path)));
	buf_release(&text);
}

static void check_arguments(const struct words *words)
{
	struct arguments arguments;
	struct error why = {0};

	if (arguments_parse(&arguments, options, words, &why) < 0) {
		ASSERT(*why.text);
		return;
	}
	ASSERT(arguments.count < words->count);
	for (const struct option *at = options; at->name; at++)
		ASSERT((arguments_have(&arguments, at->name) && at->has_value) ==
		       (arguments_value(&arguments, at->name) != NULL));
	for (size_t i = 0; i < arguments.count; i++)
		check_path(arguments.operands[i]);
	arguments_release(&arguments);
}

static void check_shown(struct bytes line)
{
	struct buf text;

	buf_init(&text, SIZE_MAX);
	show_for_terminal(&text, line);
	for (size_t i = 0; i < text.size; i++)
		ASSERT(text.data[i] >= ' ' || text.data[i] == '\n' || text.data[i] == '\t');
	buf_release(&text);
}

static void check_completion(struct bytes line)
{
	struct completion completion = completion_of(line);
	const char *end = (const char *)line.data + bytes_size(line);
	struct bytes parent;
	struct bytes name;

	ASSERT((const char *)completion.word.data + completion.word.size <= end);
	if (!completion.is_path)
		return;
	completion_split(completion.word, &parent, &name);
	ASSERT(parent.size > 0 && parent.size + name.size <= completion.word.size + 1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct bytes line = bytes_of(size > 0 ? (const void *)data : "", size);
	struct error why = {0};
	struct words words;
	size_t total = 0;

	if (words_parse(&words, line, &why) < 0)
		ASSERT(*why.text && words.count == 0);
	for (size_t i = 0; i < words.count; i++)
		total += strlen(words.items[i]);
	ASSERT(total <= size);
	if (words.count > 0)
		check_arguments(&words);
	words_release(&words);
	check_completion(line);
	check_shown(line);
	return 0;
}
