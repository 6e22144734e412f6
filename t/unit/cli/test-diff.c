#include "t/unit/lib/cmocka.h"

#include "src/cli/diff.h"

static void assert_diff(const char *before, const char *after, const char *expected)
{
	struct buf out;

	buf_init(&out, SIZE_MAX);
	diff_write(&out, bytes_of_text(before), bytes_of_text(after));
	buf_append(&out, "", 1);
	assert_string_equal((const char *)out.data, expected);
	buf_release(&out);
}

static void equal_texts_have_no_hunk(void **state)
{
	assert_diff("a\nb\n", "a\nb\n", "");
	assert_diff(NULL, "", "");
}

static void a_text_may_be_empty_or_lack_its_line_end(void **state)
{
	assert_diff("", "a", "@@ -0,0 +1,1 @@\n+a\n");
	assert_diff("a\nb\n", NULL, "@@ -1,2 +0,0 @@\n-a\n-b\n");
	assert_diff("a", "b", "@@ -1,1 +1,1 @@\n-a\n+b\n");
}

static void changes_share_a_hunk_if_their_contexts_touch(void **state)
{
	assert_diff("a\n1\n2\n3\n4\n5\n6\nb\n", "1\n2\n3\n4\n5\n6\nB\n",
		    "@@ -1,8 +1,7 @@\n-a\n 1\n 2\n 3\n 4\n 5\n 6\n-b\n+B\n");
	assert_diff("a\n1\n2\n3\n4\n5\n6\n7\nb\n", "1\n2\n3\n4\n5\n6\n7\nB\n",
		    "@@ -1,4 +1,3 @@\n-a\n 1\n 2\n 3\n@@ -6,4 +5,4 @@\n 5\n 6\n 7\n-b\n+B\n");
}

static void long_texts_that_differ_everywhere_are_replaced(void **state)
{
	struct buf before, after, out;

	buf_init(&before, SIZE_MAX);
	buf_init(&after, SIZE_MAX);
	buf_init(&out, SIZE_MAX);
	for (int i = 0; i < 100000; i++) {
		buf_append_text(&before, "a\n");
		buf_append_text(&after, "b\n");
	}
	diff_write(&out, buf_bytes(&before), buf_bytes(&after));
	assert_int_equal(out.size, strlen("@@ -1,100000 +1,100000 @@\n") + 600000);
	buf_release(&before);
	buf_release(&after);
	buf_release(&out);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_texts_have_no_hunk),
		cmocka_unit_test(a_text_may_be_empty_or_lack_its_line_end),
		cmocka_unit_test(changes_share_a_hunk_if_their_contexts_touch),
		cmocka_unit_test(long_texts_that_differ_everywhere_are_replaced),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
