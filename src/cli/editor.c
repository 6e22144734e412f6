#include "src/cli/editor.h"

#include <errno.h>
#include <fcntl.h>
#include <histedit.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <wchar.h>

#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/cli/command.h"
#include "src/cli/completion.h"
#include "src/cli/history_file.h"
#include "src/cli/input.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum {
	/* Keys that stand for what no key does: see bind_keys. */
	KEY_DRAW_AGAIN = 0x1e,
	KEY_EMPTY_LINE = 0x1f,
	NAMES_SHOWN_MAX = 100,
	CHILDREN_MAX = 100000, /* A key press must not make the server list more. */
	PROMPT_WAIT_MS = 500,
};

struct editor {
	struct shell *shell;
	EditLine *line;
	History *history;
	char *prompt;
	int keys_fd;
	uv_signal_t interrupt;
	bool is_reading; /* a line is on the screen */
	bool has_news;   /* the loop has set one of the next two flags */
	bool is_interrupted;
	bool draws_again;
	bool is_emptied;
	mbstate_t partial; /* a character of which bytes are missing */
};

static struct editor *editor_of(EditLine *line)
{
	void *editor = NULL;

	(void)el_get(line, EL_CLIENTDATA, &editor); /* was set */
	return editor;
}

/* ---- keys ---- */

/*
 * Ctrl-C discards the terminal's input, so a read could block although poll has reported a key.
 * The terminal is opened again, because other programs share the flags of standard input.
 */
static int open_keys(void)
{
	bool is_controlling = tcgetpgrp(STDIN_FILENO) >= 0;
	int fd = is_controlling ? open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC) : -1;

	return fd < 0 ? STDIN_FILENO : fd;
}

static void on_interrupt(uv_signal_t *interrupt, int number)
{
	struct editor *editor = interrupt->data;

	editor->has_news = editor->is_interrupted = true;
}

/* After Ctrl-C, libedit gets a key that empties the line, and then the end of its input. */
static int read_key_to_cancel(struct editor *editor, wchar_t *ret_key)
{
	if (editor->is_emptied)
		return 0;
	editor->is_emptied = true;
	*ret_key = KEY_EMPTY_LINE;
	return 1;
}

static int read_key(EditLine *line, wchar_t *ret_key)
{
	struct editor *editor = editor_of(line);

	for (;;) {
		char byte;
		ssize_t count;
		size_t size;

		if (editor->is_interrupted)
			return read_key_to_cancel(editor, ret_key);
		if (editor->draws_again) {
			editor->draws_again = false;
			*ret_key = KEY_DRAW_AGAIN;
			return 1;
		}
		editor->has_news = false;
		if (!input_wait(&editor->shell->loop, &editor->has_news))
			continue;
		count = read(editor->keys_fd, &byte, 1);
		if (count < 0 && errno == EAGAIN)
			continue;
		if (count != 1)
			return 0;
		size = mbrtowc(ret_key, &byte, 1, &editor->partial);
		if (size == (size_t)-1)
			memset(&editor->partial, 0, sizeof(editor->partial));
		else if (size != (size_t)-2)
			return 1;
	}
}

/* ---- events ---- */

static void on_event_begins(void *data)
{
	struct editor *editor = data;

	if (editor->is_reading)
		fputs("\r\033[K", stdout);
}

static void on_event_ends(void *data)
{
	struct editor *editor = data;

	editor->has_news = editor->draws_again = editor->is_reading;
}

/* ---- completion ---- */

static void find_commands(struct bytes prefix, struct words *names)
{
	for (const struct command *command = commands; command->name; command++)
		if (!command->instead && bytes_begins_with(bytes_of_text(command->name), prefix))
			words_add(names, bytes_of_text(command->name));
}

static int32_t count_children(struct session *session, struct bytes path)
{
	struct zk_stat stat = {0};
	struct zk_request request;
	struct answer answer;
	char *inside = bytes_dup(path);
	char *whole = session_path(session, inside);

	zk_request_exists(&request, bytes_of_text(whole), false);
	if (session_ask(session, &request, &answer) == ZK_OK)
		zk_stat_read(&answer.body, &stat);
	answer_release(&answer);
	free(whole);
	free(inside);
	return stat.num_children;
}

static void find_children(struct session *session, struct bytes parent, struct bytes prefix,
			  struct words *names)
{
	struct zk_get_children2_response response;
	struct zk_request request;
	struct answer answer;
	struct bytes name;
	char *inside = bytes_dup(parent);
	char *whole = session_path(session, inside);

	zk_request_get_children2(&request, bytes_of_text(whole), false);
	if (session_ask(session, &request, &answer) == ZK_OK) {
		zk_get_children2_response_read(&answer.body, &response);
		for (size_t at = 0; jute_strings_next(&response.children, &at, &name);)
			if (bytes_begins_with(name, prefix))
				words_add(names, name);
	}
	answer_release(&answer);
	free(whole);
	free(inside);
	if (names->count > 0)
		qsort(names->items, names->count, sizeof(*names->items), text_compare);
}

/* Is the server there at all? Nobody wants to wait for a completion. */
static bool may_ask(const struct shell *shell)
{
	return shell->session && zk_client_state(client_session(session_client(shell->session))) ==
					 ZK_CLIENT_CONNECTED;
}

static void list_names(struct editor *editor, const struct words *names)
{
	struct buf *out = &editor->shell->out;

	buf_append_text(out, "\n");
	for (size_t i = 0; i < names->count && i < NAMES_SHOWN_MAX; i++)
		buf_printf(out, "%s%s", i > 0 ? "  " : "", names->items[i]);
	if (names->count > NAMES_SHOWN_MAX)
		buf_printf(out, "  ... and %zu more", names->count - NAMES_SHOWN_MAX);
	buf_append_text(out, "\n");
	shell_print(editor->shell);
	fflush(stdout);
}

/* Characters, as the editor counts them. */
static int count_letters(struct bytes text)
{
	char *copy = bytes_dup(text);
	size_t count = mbstowcs(NULL, copy, 0);

	free(copy);
	return count == (size_t)-1 ? text.size : (int)count;
}

/* A quote that the user has opened and not closed is left to the user. */
static bool needs_quotes(struct editor *editor, const struct completion *completion,
			 const char *path)
{
	const LineInfo *info = el_line(editor->line);

	if (!completion->is_quoted)
		return strpbrk(path, " \t\n\v\f\r");
	return info->cursor < info->lastchar &&
	       *info->cursor == ((const char *)completion->word.data)[-1];
}

/*
 * Replaces the typed word by path in quotes. While the path can go on, the cursor stays inside
 * them. False: the path has both kinds of quotes, so it can't be written.
 */
static bool quote(struct editor *editor, const struct completion *completion, const char *path,
		  bool is_final)
{
	char sign = strchr(path, '"') ? '\'' : '"';
	int typed_count = count_letters(completion->word) + (completion->is_quoted ? 2 : 0);
	char *quoted;

	if (strchr(path, sign))
		return false;
	quoted = mem_printf("%c%s%c", sign, path, sign);
	(void)el_cursor(editor->line, completion->is_quoted);
	el_deletestr(editor->line, typed_count);
	if (el_insertstr(editor->line, quoted) == 0 && !is_final)
		(void)el_cursor(editor->line, -1);
	free(quoted);
	return true;
}

/* The common prefix of all candidates goes into the line. If that adds nothing, they are listed. */
static unsigned char insert(struct editor *editor, const struct completion *completion,
			    const struct words *names, size_t typed_size)
{
	int size = (int)(completion_common_size(names) - typed_size);
	char *word =
		mem_printf("%.*s%.*s", completion->word.size, (const char *)completion->word.data,
			   size, names->items[0] + typed_size);
	bool is_unique = names->count == 1;
	bool is_done = size > 0 || is_unique;

	if (is_done && completion->is_path && needs_quotes(editor, completion, word))
		is_done = quote(editor, completion, word,
				is_unique && count_children(editor->shell->session,
							    bytes_of_text(word)) == 0);
	else if (size > 0)
		(void)el_insertstr(editor->line,
				   word + completion->word.size); /* unless it is full */
	if (!is_done)
		list_names(editor, names);
	if (is_unique && completion->is_command)
		(void)el_insertstr(editor->line, " ");
	free(word);
	return is_done ? CC_REFRESH : CC_REDISPLAY;
}

static unsigned char complete(EditLine *line, int key)
{
	struct editor *editor = editor_of(line);
	const LineInfo *info = el_line(line);
	struct completion completion =
		completion_of(bytes_of(info->buffer, (size_t)(info->cursor - info->buffer)));
	struct words names = {0};
	struct bytes name = completion.word;
	struct bytes parent;
	unsigned char result = CC_ERROR;

	if (completion.is_command) {
		find_commands(name, &names);
	} else if (completion.is_path && may_ask(editor->shell)) {
		completion_split(completion.word, &parent, &name);
		if (count_children(editor->shell->session, parent) <= CHILDREN_MAX)
			find_children(editor->shell->session, parent, name, &names);
	}
	if (names.count > 0)
		result = insert(editor, &completion, &names, bytes_size(name));
	words_release(&names);
	return result;
}

/* ---- life ---- */

static char *prompt_of(EditLine *line)
{
	return editor_of(line)->prompt;
}

/* The two keys of our own; all others are the user's to change in ~/.editrc. */
static void bind_keys(EditLine *line)
{
	(void)el_set(line, EL_EDITOR, "emacs");
	(void)el_set(line, EL_ADDFN, "zk-complete", "complete a command or a znode", complete);
	(void)el_set(line, EL_BIND, "^I", "zk-complete", NULL);
	(void)el_set(line, EL_BIND, "^R", "em-inc-search-prev", NULL);
	(void)el_source(line, NULL);
	(void)el_set(line, EL_BIND, "^^", "ed-redisplay", NULL);
	(void)el_set(line, EL_BIND, "^_", "em-kill-line", NULL);
}

static void remember(const char *line, void *data)
{
	struct editor *editor = data;
	HistEvent event;

	(void)history(editor->history, &event, H_ENTER, line);
}

static bool is_editable(void)
{
	const char *terminal = getenv("TERM");

	return isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) && terminal && *terminal &&
	       strcmp(terminal, "dumb") != 0;
}

struct editor *editor_new(struct shell *shell)
{
	struct editor *editor;
	HistEvent event;

	if (!is_editable())
		return NULL;
	(void)setlocale(LC_CTYPE, ""); /* without one, letters are bytes */
	editor = mem_zalloc(sizeof(*editor));
	editor->shell = shell;
	editor->line = el_init("zkcli", stdin, stdout, stderr);
	if (!editor->line) {
		free(editor);
		return NULL;
	}
	editor->keys_fd = open_keys();
	(void)uv_signal_init(&shell->loop.uv, &editor->interrupt); /* the loop has its pipe */
	editor->interrupt.data = editor;
	editor->history = history_init();
	(void)history(editor->history, &event, H_SETSIZE, SHELL_HISTORY_MAX);
	history_file_load(remember, editor);
	(void)el_set(editor->line, EL_CLIENTDATA, editor);
	(void)el_set(editor->line, EL_PROMPT, prompt_of);
	(void)el_set(editor->line, EL_HIST, history, editor->history);
	(void)el_set(editor->line, EL_GETCFN, read_key);
	bind_keys(editor->line);
	shell->on_event_begins = on_event_begins;
	shell->on_event_ends = on_event_ends;
	shell->data = editor;
	return editor;
}

void editor_free(struct editor *editor)
{
	if (!editor)
		return;
	editor->shell->on_event_begins = NULL;
	editor->shell->on_event_ends = NULL;
	el_end(editor->line);
	history_end(editor->history);
	if (editor->keys_fd != STDIN_FILENO)
		(void)close(editor->keys_fd); /* it was only read */
	free(editor->prompt);
	uv_close((uv_handle_t *)&editor->interrupt, loop_free_data);
}

/* ---- lines ---- */

static void make_prompt(struct editor *editor)
{
	struct shell *shell = editor->shell;

	/* So that it mostly says CONNECTED. */
	if (session_is_alive(shell->session))
		(void)session_wait_connected(shell->session, PROMPT_WAIT_MS, false);
	free(editor->prompt);
	editor->prompt = shell_prompt(shell);
}

/* Only while a line is typed: a command that takes too long ends with the program. */
static void catch_interrupts(struct editor *editor, struct sigaction *ret_before)
{
	editor->is_interrupted = editor->is_emptied = false;
	/* These calls fail only for an invalid signal. */
	(void)sigaction(SIGINT, NULL, ret_before);
	(void)uv_signal_start(&editor->interrupt, on_interrupt, SIGINT);
}

struct bytes editor_next(struct editor *editor)
{
	struct sigaction before;
	struct bytes typed;
	const char *line;
	int size = 0;

	make_prompt(editor);
	catch_interrupts(editor, &before);
	editor->is_reading = true;
	/* el_gets does it behind the prompt: what is typed in between would be echoed twice. */
	(void)el_set(editor->line, EL_PREP_TERM, 1);
	line = el_gets(editor->line, &size);
	editor->is_reading = false;
	editor->draws_again = false;
	(void)uv_signal_stop(&editor->interrupt); /* always 0 */
	(void)sigaction(SIGINT, &before, NULL);
	if (editor->is_interrupted) {
		putchar('\n');
		return bytes_of_text("");
	}
	if (!line || size <= 0)
		return BYTES_NULL;
	typed = bytes_of(line, (size_t)(line[size - 1] == '\n' ? size - 1 : size));
	if (size > 1)
		remember(line, editor);
	history_file_add(typed);
	return typed;
}
