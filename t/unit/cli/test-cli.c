#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/buf.h"
#include "src/cli/arguments.h"
#include "src/cli/completion.h"
#include "src/cli/messages.h"
#include "src/cli/show.h"
#include "src/cli/words.h"
#include "src/zk/base64.h"
#include "src/zk/code.h"
#include "src/zk/path.h"
#include "t/unit/lib/cmocka.h"

/* ---- words ---- */

/* The words, with a '|' between them; or the refusal's sentence. */
static void expect_words(const char *line, const char *joined)
{
	struct error why;
	struct words words;
	struct buf text;

	buf_init(&text, 4096);
	if (words_parse(&words, bytes_of_text(line), &why) < 0)
		buf_append_text(&text, why.text);
	for (size_t i = 0; i < words.count; i++)
		buf_printf(&text, "%s%s", i > 0 ? "|" : "", words.items[i]);
	buf_append(&text, "", 1);
	assert_string_equal(text.data, joined);
	words_release(&words);
	buf_release(&text);
}

static void blanks_and_quotes_divide_words(void **state)
{
	expect_words("create /a hello", "create|/a|hello");
	expect_words("  ls\t/ \r\n", "ls|/");
	expect_words("set /a \"two words\" 'a \"b\" c'", "set|/a|two words|a \"b\" c");
	expect_words("set /a \"\"", "set|/a|");
	expect_words("set /a it's \\n", "set|/a|it's|\\n");
	expect_words("\"a\"b 'c'\"d\"", "a|b|c|d");
	expect_words("", "");
	expect_words(" \v ", "");
}

static void an_open_quote_is_refused(void **state)
{
	expect_words("set /a \"two words", "a quote is opened and not closed: nothing was done");
	expect_words("'", "a quote is opened and not closed: nothing was done");
}

/* ---- arguments ---- */

static const struct option options[] = {{.name = "s"},
					{.name = "v", .has_value = true},
					{.name = "file", .has_value = true},
					{.name = "n", .is_one_of = true},
					{.name = "N", .is_one_of = true},
					{0}};

/* "s v=3: /a /b", options as they are given first; or the refusal's sentence. */
static void expect_arguments(const char *line, const char *expected)
{
	struct arguments arguments;
	struct words words;
	struct buf text;
	struct error why;

	buf_init(&text, 4096);
	assert_int_equal(words_parse(&words, bytes_of_text(line), &why), 0);
	if (arguments_parse(&arguments, options, &words, &why) < 0) {
		assert_string_equal(why.text, expected);
	} else {
		for (const struct option *at = options; at->name; at++)
			if (arguments_have(&arguments, at->name))
				buf_printf(&text, "%s%s%s ", at->name, at->has_value ? "=" : "",
					   at->has_value ? arguments_value(&arguments, at->name)
							 : "");
		buf_append_text(&text, ":");
		for (size_t i = 0; i < arguments.count; i++)
			buf_printf(&text, " %s", arguments.operands[i]);
		buf_append(&text, "", 1);
		assert_null(arguments.operands[arguments.count]);
		assert_string_equal(text.data, expected);
		arguments_release(&arguments);
	}
	words_release(&words);
	buf_release(&text);
}

static void options_stand_anywhere(void **state)
{
	expect_arguments("get -s /a", "s : /a");
	expect_arguments("get /a -s b", "s : /a b");
	expect_arguments("get -v 3 /a", "v=3 : /a");
	expect_arguments("get -v3 -v=4 /a", "v=3 : /a");
	expect_arguments("get -sv3 /a", "s v=3 : /a");
	expect_arguments("get -v=3 /a", "v=3 : /a");
	expect_arguments("get -file x -v -1", "v=-1 file=x :");
	expect_arguments("get - -- -s --", ": - -s --");
}

static void what_is_no_option_is_refused(void **state)
{
	expect_arguments("get -x /a", "Unrecognized option: -x");
	expect_arguments("set /a -5", "Unrecognized option: -5");
	expect_arguments("get --s", "Unrecognized option: --s");
	expect_arguments("get -s=1", "Unrecognized option: -s=1");
	expect_arguments("get /a -v", "Missing argument for option: v");
	expect_arguments("get -v -s /a", "Missing argument for option: v");
	expect_arguments("get -n -N", "The option 'N' was specified but an option from this group "
				      "has already been selected: 'n'");
}

/* ---- what is printed ---- */

static void expect_text(struct buf *text, const char *expected)
{
	buf_append(text, "", 1);
	assert_string_equal(text->data, expected);
	buf_release(text);
}

static void a_stat_is_eleven_lines(void **state)
{
	const struct zk_stat stat = {
		.czxid = 0x10,
		.mzxid = -1,
		.pzxid = 3,
		.ctime = -1,
		.mtime = 1793133180999,
		.version = 1,
		.cversion = 2,
		.aversion = 3,
		.ephemeral_owner = 0x1000019a3290000,
		.data_length = 4,
		.num_children = 5,
	};
	struct buf text;

	setenv("TZ", "UTC", 1);
	buf_init(&text, 4096);
	show_stat(&text, &stat);
	expect_text(&text, "cZxid = 0x10\n"
			   "ctime = Wed Dec 31 23:59:59 UTC 1969\n"
			   "mZxid = 0xffffffffffffffff\n"
			   "mtime = Tue Oct 27 20:33:00 UTC 2026\n"
			   "pZxid = 0x3\n"
			   "cversion = 2\ndataVersion = 1\naclVersion = 3\n"
			   "ephemeralOwner = 0x1000019a3290000\n"
			   "dataLength = 4\nnumChildren = 5\n");
}

static void a_dump_has_rows_of_sixteen(void **state)
{
	struct buf text;

	buf_init(&text, 4096);
	show_dump(&text, bytes_of("hello\n\xc3\xa9 0123456789", 19));
	expect_text(
		&text,
		"         +-------------------------------------------------+\n"
		"         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |\n"
		"+--------+-------------------------------------------------+----------------+\n"
		"|00000000| 68 65 6c 6c 6f 0a c3 a9 20 30 31 32 33 34 35 36 |hello... 0123456|\n"
		"|00000010| 37 38 39                                        |789             |\n"
		"+--------+-------------------------------------------------+----------------+\n");
	buf_init(&text, 16);
	show_dump(&text, bytes_of("", 0));
	expect_text(&text, "\n");
}

static void base64_comes_back(void **state)
{
	struct buf text;
	struct buf value;

	for (size_t size = 0; size < 10; size++) {
		const struct bytes bytes = bytes_of("\0\xff h\x80llo!", size);

		buf_init(&text, 64);
		buf_init(&value, 64);
		show_base64(&text, bytes);
		text.data[text.size - 1] = '\0';
		assert_int_equal(base64_decode(&value, (const char *)text.data), 0);
		assert_true(bytes_equal(buf_bytes(&value), bytes));
		buf_release(&value);
		buf_release(&text);
	}
	buf_init(&value, 64);
	assert_int_equal(base64_decode(&value, "aGk"), 0);
	assert_int_equal(base64_decode(&value, "aGk=="), -EINVAL);
	assert_int_equal(base64_decode(&value, "aGk=a"), -EINVAL);
	assert_int_equal(base64_decode(&value, "aG k"), -EINVAL);
	assert_int_equal(base64_decode(&value, "a"), -EINVAL);
	expect_text(&value, "hi");
}

static void a_terminal_is_given_no_commands(void **state)
{
	struct buf text;

	buf_init(&text, 64);
	show_for_terminal(&text, bytes_of_text("a\tb\n\x1b[31m\x7f\xc3\xa9\xc2\x9b"));
	expect_text(&text, "a\tb\n^[[31m^?\xc3\xa9^[[");
}

static void what_is_no_text_is_known(void **state)
{
	assert_true(show_is_text(BYTES_NULL));
	assert_true(show_is_text(bytes_of_text("\xc3\xa9\n")));
	assert_false(show_is_text(bytes_of_text("\xc3")));
	assert_false(show_is_text(bytes_of("a\0b", 3)));
}

/* ---- messages ---- */

static void expect_path(const char *path, const char *sentence)
{
	struct buf text;

	buf_init(&text, 4096);
	assert_int_equal(message_of_path(&text, bytes_of_text(path)), *sentence != '\0');
	assert_int_equal(zk_path_is_valid(bytes_of_text(path)), *sentence == '\0');
	expect_text(&text, sentence);
}

static void a_bad_path_has_its_reason(void **state)
{
	expect_path("/", "");
	expect_path("/a/.../.b/c..", "");
	expect_path("", "Path length must be > 0");
	expect_path("a", "Path must start with / character");
	expect_path("/a/", "Path must not end with / character");
	expect_path("/a//b",
		    "Invalid path string \"/a//b\" caused by empty node name specified @3");
	expect_path("/a/./b",
		    "Invalid path string \"/a/./b\" caused by relative paths not allowed @3");
	expect_path("/a/..",
		    "Invalid path string \"/a/..\" caused by relative paths not allowed @4");
	expect_path("/\xc3\xa9\x01", "Invalid path string \"/\xc3\xa9\x01\" caused by invalid "
				     "character @2");
	expect_path("/\xc3", "Invalid path string \"/\xc3\" caused by invalid character @1");
}

static void expect_code(int32_t code, const char *path, const char *sentence)
{
	struct buf text;

	buf_init(&text, 4096);
	message_of_code(&text, code, bytes_of_text(path));
	expect_text(&text, sentence);
}

static void results_have_their_sentences(void **state)
{
	expect_code(ZK_NONODE, "/a", "Node does not exist: /a");
	expect_code(ZK_INVALIDACL, NULL, "Acl is not valid : null");
	expect_code(ZK_UNIMPLEMENTED, "/a", "KeeperErrorCode = Unimplemented for /a");
	expect_code(ZK_RECONFIGDISABLED, NULL, "KeeperErrorCode = Reconfig is disabled");
	expect_code(-99, "", "KeeperErrorCode = Unknown error -99");
}

/* ---- completion ---- */

static void expect_completion(const char *before, const char *word, const char *kind)
{
	struct completion completion = completion_of(bytes_of_text(before));

	assert_true(bytes_equal_text(completion.word, word));
	assert_string_equal(completion.is_command ? "command"
			    : completion.is_path  ? "path"
						  : "none",
			    kind);
}

static void the_word_before_the_cursor_is_completed(void **state)
{
	struct words names = {0};
	struct bytes parent;
	struct bytes name;

	expect_completion("", "", "command");
	expect_completion("  cre", "cre", "command");
	expect_completion("ls /a/b", "/a/b", "path");
	expect_completion("ls \"/a b", "/a b", "path");
	expect_completion("ls '/a' \"/b\" ", "", "none");
	expect_completion("ls x", "x", "none");
	completion_split(bytes_of_text("/a/bc"), &parent, &name);
	assert_true(bytes_equal_text(parent, "/a") && bytes_equal_text(name, "bc"));
	completion_split(bytes_of_text("/"), &parent, &name);
	assert_true(bytes_equal_text(parent, "/") && bytes_equal_text(name, ""));
	words_add(&names, bytes_of_text("ab\xc3\xa9"));
	assert_int_equal(completion_common_size(&names), 4);
	words_add(&names, bytes_of_text("ab\xc3\xa8"));
	assert_int_equal(completion_common_size(&names), 2);
	words_release(&names);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(blanks_and_quotes_divide_words),
		cmocka_unit_test(an_open_quote_is_refused),
		cmocka_unit_test(options_stand_anywhere),
		cmocka_unit_test(what_is_no_option_is_refused),
		cmocka_unit_test(a_stat_is_eleven_lines),
		cmocka_unit_test(a_dump_has_rows_of_sixteen),
		cmocka_unit_test(base64_comes_back),
		cmocka_unit_test(a_terminal_is_given_no_commands),
		cmocka_unit_test(what_is_no_text_is_known),
		cmocka_unit_test(a_bad_path_has_its_reason),
		cmocka_unit_test(results_have_their_sentences),
		cmocka_unit_test(the_word_before_the_cursor_is_completed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
