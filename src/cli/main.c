/*
 * zkcli: the shell of ZooKeeper. See zkcli(1).
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/inherited.h"
#include "src/base/mem.h"
#include "src/cli/command.h"
#include "src/cli/editor.h"
#include "src/cli/input.h"
#include "src/cli/settings.h"
#include "src/cli/shell.h"
#include "src/zk/version.h"

static void run_command(struct shell *shell)
{
	struct words words = {0};

	for (int i = 0; i < shell->settings->command_count; i++)
		words_add(&words, bytes_of_text(shell->settings->command[i]));
	shell_run(shell, &words);
	words_release(&words);
}

static void run_editor(struct shell *shell, struct editor *editor)
{
	while (!shell->is_ended) {
		struct bytes line = editor_next(editor);

		if (bytes_is_null(line)) {
			putchar('\n');
			shell->is_ended = true; /* as quit: somebody has left */
		} else {
			shell_run_line(shell, line);
			fflush(stdout);
		}
	}
}

/* Somebody who types sees a prompt, whatever the terminal can do. */
static void prompt(struct shell *shell)
{
	char *text;

	if (isatty(STDIN_FILENO)) {
		text = shell_prompt(shell);
		fputs(text, stdout);
		free(text);
	}
	fflush(stdout);
}

/* A script ends with the status of its first failure. */
static void run_input(struct shell *shell)
{
	struct input input = {0};
	enum input_result result = INPUT_LINE;
	int first_status = SHELL_OK;

	while (!shell->is_ended && (result == INPUT_LINE || result == INPUT_TOO_LONG)) {
		struct bytes line;

		prompt(shell);
		result = input_next(&input, &shell->loop, &line);
		if (result == INPUT_LINE)
			shell_run_line(shell, line);
		else if (result == INPUT_TOO_LONG)
			shell->status = shell_fail(shell,
						   "a line is longer than %d bytes: nothing "
						   "was done",
						   INPUT_LINE_SIZE_MAX);
		else if (result == INPUT_ERROR)
			shell->status = shell_fail(shell, "zkcli: standard input can't be read");
		if (first_status == SHELL_OK)
			first_status = shell->status;
		if (shell->status != SHELL_OK && shell->settings->stops_at_failure)
			break;
	}
	if (!isatty(STDIN_FILENO))
		shell->status = first_status;
	input_release(&input);
}

static void run_lines(struct shell *shell)
{
	struct editor *editor = editor_new(shell);

	if (!shell->settings->is_quiet)
		printf("Welcome to ZooKeeper!\nJLine support is %s\n",
		       editor ? "enabled" : "disabled");
	fflush(stdout);
	if (editor)
		run_editor(shell, editor);
	else
		run_input(shell);
	editor_free(editor);
}

static int run(const struct settings *settings)
{
	struct shell *shell = malloc(sizeof(*shell)); /* its history is long */
	const struct command *only = settings->command ? command_named(settings->command[0]) : NULL;
	bool connects = !only || !only->is_offline;
	int status;

	if (!shell || shell_init(shell, settings) != SHELL_OK)
		return SHELL_FAILED;
	if (connects || only->run == command_status)
		shell->status = shell_configure(shell);
	if (connects && shell->status == SHELL_OK)
		shell->status = shell_check_servers(shell, shell->server);
	if (connects && shell->status == SHELL_OK) {
		if (!settings->is_quiet)
			printf("Connecting to %s\n", shell->server);
		shell->status = shell_connect(shell, NULL);
	}
	if (shell->status == SHELL_OK && settings->command)
		run_command(shell);
	else if (shell->status == SHELL_OK)
		run_lines(shell);
	status = shell->status;
	shell_release(shell);
	free(shell);
	return status;
}

/* What was not written was not done. */
static int finish_output(int status)
{
	if (fflush(stdout) == 0 && !ferror(stdout))
		return status;
	perror("zkcli: standard output");
	return status ? status : SHELL_FAILED;
}

static const char usage[] =
	"zkcli [-server HOST:PORT[,...][/CHROOT]] [-timeout MILLISECONDS] [-r] [-q] [-e]\n"
	"      [-waitforconnection] [-client-configuration FILE] [-authfile FILE]\n"
	"      [COMMAND [ARGUMENT...]]\n"
	"\n"
	"Run COMMAND, or read commands from standard input, one per line.\n"
	"\n"
	"  -server SERVERS             connect to these servers (default: zkcli.server of\n"
	"                              client.properties, or localhost:2181)\n"
	"  -timeout MILLISECONDS       request this session timeout (default 30000)\n"
	"  -r                          accept a server in read-only mode\n"
	"  -q                          print only the output of the commands\n"
	"  -e                          stop at the first command of a script that fails\n"
	"  -waitforconnection          wait for the connection before the first command\n"
	"  -client-configuration FILE  read servers, TLS and logins from FILE\n"
	"  -authfile FILE              log in with each SCHEME:CREDENTIALS line of FILE\n"
	"  -h, --help                  print this help\n"
	"  -V, --version               print the version\n"
	"\n"
	"Commands:\n";

static void print_usage(void)
{
	fputs(usage, stdout);
	for (const struct command *command = commands; command->name; command++)
		if (!command->instead)
			printf("    %s %s\n", command->name, command->usage);
	puts("\n'zkcli help COMMAND' describes a command. See also zkcli(1).");
}

static const char *variable(const char *name)
{
	const char *value = getenv(name);

	return value ? value : "";
}

/* A JVM removes the quotes in the variables that it reads by itself. */
static void append_unquoted(struct buf *options, const char *name)
{
	char quote = '\0';

	for (const char *at = variable(name); *at; at++) {
		if (quote ? *at == quote : *at == '"' || *at == '\'')
			quote = (char)(quote ? '\0' : *at);
		else
			buf_append(options, at, 1);
	}
	buf_append_text(options, " ");
}

/* In the order in which java applies them: a later one wins. */
static char *java_options(void)
{
	struct buf options;
	char *text;

	buf_init(&options, SIZE_MAX);
	append_unquoted(&options, "JAVA_TOOL_OPTIONS");
	append_unquoted(&options, "JDK_JAVA_OPTIONS");
	buf_printf(&options, "%s ", variable("CLIENT_JVMFLAGS"));
	append_unquoted(&options, "_JAVA_OPTIONS");
	text = bytes_dup(buf_bytes(&options));
	buf_release(&options);
	return text;
}

int main(int argc, char **argv)
{
	struct settings settings;
	struct error why;
	char *flags;
	int status;

	if (inherited_repair(&why) < 0) {
		fprintf(stderr, "zkcli: %s\n", why.text);
		return SHELL_FAILED;
	}
	flags = java_options();
	status = settings_read(&settings, argc, argv, flags, &why);
	if (status)
		fprintf(stderr, "%s\n", why.text);
	else if (settings.is_help)
		print_usage();
	else if (settings.is_version)
		printf("zkcli %s\n", zk_version);
	else
		status = run(&settings);
	free(flags);
	return finish_output(status);
}
