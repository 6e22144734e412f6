/* What a child process says, read from its pipe by the loop. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/server/messages.h"
#include "src/base/buf.h"
#include "t/unit/lib/cmocka.h"

struct reader {
	struct messages *messages;
	int fd;
	struct buf lines; /* each with a newline */
	int end_count;
	int error;
};

static struct loop loop;
static int writer;

static void on_line(void *data, const char *line)
{
	struct reader *reader = data;

	buf_append_text(&reader->lines, line);
	buf_append(&reader->lines, "\n", 1);
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct reader *reader = poll->data;
	ssize_t size = messages_read(reader->messages, on_line);

	if (size > 0 || size == -EAGAIN)
		return;
	reader->end_count++;
	reader->error = (int)-size;
}

static void begin_reader(struct reader *reader, int fd)
{
	*reader = (struct reader){.fd = fd};
	buf_init(&reader->lines, 1 << 20);
	reader->messages = messages_new(&loop, fd, on_readable, reader);
	assert_non_null(reader->messages);
}

static void end_reader(struct reader *reader)
{
	messages_free(reader->messages);
	loop_turn(&loop, false);
	close(reader->fd);
	buf_release(&reader->lines);
}

static int begin_pipe(void)
{
	int fds[2];

	assert_int_equal(loop_init(&loop), 0);
	assert_int_equal(pipe(fds), 0);
	writer = fds[1];
	return fds[0];
}

static void say(const char *text)
{
	assert_int_equal(write(writer, text, strlen(text)), strlen(text));
	loop_turn(&loop, false);
}

static void expect(const struct reader *reader, const char *lines)
{
	assert_true(bytes_equal_text(buf_bytes(&reader->lines), lines));
}

static void lines_are_given_whole(void **state)
{
	struct reader reader;

	begin_reader(&reader, begin_pipe());
	say("one\ntw");
	expect(&reader, "one\n");
	say("o\n\nthr");
	expect(&reader, "one\ntwo\n\n");
	close(writer);
	loop_turn(&loop, false);
	expect(&reader, "one\ntwo\n\nthr\n");
	assert_int_equal(reader.end_count, 1);
	assert_int_equal(reader.error, 0);
	loop_turn(&loop, false);
	assert_int_equal(reader.end_count, 1);
	end_reader(&reader);
	assert_int_equal(loop_release(&loop), 0);
}

/* Two are woken for the same bytes, and the second finds nothing. */
static void who_finds_nothing_goes_on_reading(void **state)
{
	struct reader first, second;
	int fd = begin_pipe();

	begin_reader(&first, fd);
	begin_reader(&second, dup(fd));
	say("for one of them\n");
	assert_int_equal(first.lines.size + second.lines.size, strlen("for one of them\n"));
	assert_int_equal(first.end_count + second.end_count, 0);
	/* Either reads on alone. */
	if (first.lines.size > 0) {
		end_reader(&first);
		say("more\n");
		expect(&second, "more\n");
		end_reader(&second);
	} else {
		end_reader(&second);
		say("more\n");
		expect(&first, "more\n");
		end_reader(&first);
	}
	close(writer);
	assert_int_equal(loop_release(&loop), 0);
}

static void a_long_line_comes_in_pieces(void **state)
{
	struct reader reader;
	char text[2 * MESSAGES_LINE_SIZE_MAX + 2];

	memset(text, 'x', sizeof(text));
	text[sizeof(text) - 2] = '\n';
	text[sizeof(text) - 1] = '\0';
	begin_reader(&reader, begin_pipe());
	say(text);
	assert_int_equal(reader.lines.size, 2 * (MESSAGES_LINE_SIZE_MAX + 1));
	assert_int_equal(reader.lines.data[MESSAGES_LINE_SIZE_MAX], '\n');
	end_reader(&reader);
	close(writer);
	assert_int_equal(loop_release(&loop), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_are_given_whole),
		cmocka_unit_test(who_finds_nothing_goes_on_reading),
		cmocka_unit_test(a_long_line_comes_in_pieces),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
