/* The command line of zkrun. src/run/run.h describes the program. */
#include <err.h>
#include <getopt.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/inherited.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/proc.h"
#include "src/run/front.h"

static const char help[] =
	"usage: zkrun lock [OPTION...] FILE COMMAND [ARG...]\n"
	"       zkrun register [OPTION...] FILE VALUE COMMAND [ARG...]\n"
	"       zkrun watch [OPTION...] PATH COMMAND [ARG...]\n"
	"       zkrun wait [OPTION...] PATH\n"
	"\n"
	"Coordinate commands across machines, with paths on a zkfs mount.\n"
	"COMMAND can be -c and a line for the shell.\n"
	"\n"
	"  lock              run COMMAND only while it holds the lock of FILE\n"
	"  register          keep FILE, with VALUE in it, as long as COMMAND runs\n"
	"  watch             run COMMAND now, and after each change of a file or tree\n"
	"  wait              wait until PATH exists\n"
	"\n"
	"  -n                exit with status 1 instead of waiting\n"
	"  -w SECONDS        exit with status 1 after waiting that long\n"
	"  -E STATUS         use that status instead of 1\n"
	"  -v                report waiting, the holders, the grant and the release\n"
	"  --grace SECONDS   let processes finish for that long, instead of 4 seconds\n"
	"lock:\n"
	"  -s                take a shared lock\n"
	"  --holders N       let up to N commands run at a time\n"
	"  --keep            after a success, leave the remaining processes running\n"
	"  --once KEY        skip COMMAND if FILE has KEY, and store KEY after a success\n"
	"watch:\n"
	"  --settle SECONDS  wait until nothing has changed for that long\n"
	"  --retry SECONDS   repeat a failed run after that time\n"
	"  --no-initial      skip the first run\n"
	"wait:\n"
	"  --gone            wait until PATH does not exist\n"
	"\n"
	"Exit status 75 means that the lock was lost. See zkrun(1).\n";

static const struct verb {
	const char *name;
	const char *options;  /* the values of those that it takes */
	const char *operands; /* for the error message */
	int operand_count;    /* before the command */
} verbs[] = {
	[RUN_LOCK] = {"lock", "hvnwEgsxHKO", "a file and a command", 1},
	[RUN_REGISTER] = {"register", "hvnwEg", "a file, a value and a command", 2},
	[RUN_WATCH] = {"watch", "hvgSRI", "a path and a command", 1},
	[RUN_WAIT] = {"wait", "hvnwEG", "one path", 1},
};

static const struct option long_options[] = {
	{"conflict-exit-code", required_argument, NULL, 'E'},
	{"exclusive", no_argument, NULL, 'x'},
	{"gone", no_argument, NULL, 'G'},
	{"grace", required_argument, NULL, 'g'},
	{"help", no_argument, NULL, 'h'},
	{"holders", required_argument, NULL, 'H'},
	{"keep", no_argument, NULL, 'K'},
	{"no-initial", no_argument, NULL, 'I'},
	{"nonblock", no_argument, NULL, 'n'},
	{"once", required_argument, NULL, 'O'},
	{"retry", required_argument, NULL, 'R'},
	{"settle", required_argument, NULL, 'S'},
	{"shared", no_argument, NULL, 's'},
	{"timeout", required_argument, NULL, 'w'},
	{"verbose", no_argument, NULL, 'v'},
	{"wait", required_argument, NULL, 'w'},
	{0},
};

[[noreturn]] static void print_and_exit(const char *text)
{
	if (fputs(text, stdout) < 0 || fflush(stdout) != 0)
		err(RUN_EXIT_SYSTEM, "standard output");
	exit(0);
}

static enum run_verb parse_verb(const char *word)
{
	if (strcmp(word, "-h") == 0 || strcmp(word, "--help") == 0)
		print_and_exit(help);
	if (strcmp(word, "-V") == 0 || strcmp(word, "--version") == 0)
		print_and_exit("zkrun " PACKAGE_VERSION "\n");
	for (enum run_verb verb = RUN_LOCK; verb <= RUN_WAIT; verb++)
		if (strcmp(word, verbs[verb].name) == 0)
			return verb;
	errx(RUN_EXIT_USAGE,
	     "the first argument must be lock, register, watch or wait; see --help");
}

static int parse_integer(const char *option, int min, int max)
{
	int64_t number;

	if (!number_parse(optarg, NUMBER_SPACE | NUMBER_SIGN, min, max, &number))
		errx(RUN_EXIT_USAGE, "%s needs a number from %d to %d", option, min, max);
	return (int)number;
}

static msec_t parse_seconds(const char *option, double min)
{
	char *end;
	double seconds = strtod(optarg, &end);

	if (end == optarg || *end || !(seconds >= min && seconds <= INT_MAX))
		errx(RUN_EXIT_USAGE, "%s needs a%s number of seconds, such as 2.5", option,
		     min > 0 ? " positive" : "");
	return (msec_t)(seconds * 1000);
}

/* An empty key, as from a failed command substitution, would match a new file. */
static const char *parse_key(void)
{
	if (optarg[strspn(optarg, " \t\n\v\f\r")] == '\0')
		errx(RUN_EXIT_USAGE, "--once needs a key that is not empty");
	return optarg;
}

static void take_option(struct run_options *options, int option)
{
	switch (option) {
	case 'h':
		print_and_exit(help);
	case 'v':
		options->is_verbose = true;
		break;
	case 'n':
		options->wait_ms = 0;
		break;
	case 'w':
		options->wait_ms = msec_min(options->wait_ms, parse_seconds("-w", 0));
		break;
	case 'E':
		options->conflict_status = parse_integer("-E", 0, 255);
		break;
	case 'g':
		options->grace_ms = parse_seconds("--grace", 0);
		break;
	case 'H':
		options->holder_count = parse_integer("--holders", 1, RUN_HOLDERS_MAX);
		break;
	case 'K':
		options->keeps_processes = true;
		break;
	case 'O':
		options->once_key = parse_key();
		break;
	case 'S':
		options->settle_ms = parse_seconds("--settle", 0);
		break;
	case 'R':
		options->retry_ms = parse_seconds("--retry", 0.001);
		break;
	case 'I':
		options->skips_first_run = true;
		break;
	case 'G':
		options->awaits_removal = true;
		break;
	default:
		options->is_shared = option == 's';
	}
}

/* argv[0] is the verb. Returns the operands. */
static char **parse_options(struct run_options *options, int argc, char **argv)
{
	bool has_holders = false;

	for (;;) {
		const char *word = argv[optind];
		int option = getopt_long(argc, argv, "+:hnsvxw:E:", long_options, NULL);

		if (option < 0)
			break;
		if (option == ':')
			errx(RUN_EXIT_USAGE, "%s needs a value", word);
		if (!strchr(verbs[options->verb].options, option))
			errx(RUN_EXIT_USAGE, "%s has no option %s; see --help", argv[0], word);
		take_option(options, option);
		has_holders |= option == 'H';
	}
	if (options->is_shared && options->holder_count > 1)
		errx(RUN_EXIT_USAGE, "-s and --holders exclude each other");
	if (options->once_key && (options->is_shared || has_holders))
		errx(RUN_EXIT_USAGE, "--once excludes -s and --holders");
	if (options->keeps_processes && getpid() == 1)
		errx(RUN_EXIT_USAGE,
		     "--keep cannot work in process 1, whose exit kills all others");
	return argv + optind;
}

/* A working directory would stay on the old mount after a remount. */
static char *make_absolute(const char *path)
{
	char dir[PATH_MAX];

	if (*path == '/')
		return mem_strdup(path);
	if (!getcwd(dir, sizeof(dir)))
		err(RUN_EXIT_PATH, "cannot find the working directory");
	return mem_printf("%s/%s", dir, path);
}

static char **parse_shell_line(char **words)
{
	static char *command[] = {"/bin/sh", "-c", NULL, NULL};
	char *shell = getenv("SHELL");

	if (!words[1] || words[2])
		errx(RUN_EXIT_USAGE, "%s needs exactly one argument", words[0]);
	if (shell && *shell)
		command[0] = shell;
	command[2] = words[1];
	return command;
}

static void parse_operands(struct run_options *options, char **operands)
{
	const struct verb *verb = &verbs[options->verb];
	char **command = operands;

	while (*command && command < operands + verb->operand_count)
		command++;
	if (*command && strcmp(*command, "--") == 0)
		command++;
	if (!operands[0] || !*operands[0] || !*command != (options->verb == RUN_WAIT))
		errx(RUN_EXIT_USAGE, "%s needs %s; see --help", verb->name, verb->operands);
	if (*command && (strcmp(*command, "-c") == 0 || strcmp(*command, "--command") == 0))
		command = parse_shell_line(command);
	else if (*command && **command == '-')
		errx(RUN_EXIT_USAGE, "%s is not a command; options come before the path", *command);
	options->path = make_absolute(operands[0]);
	options->value = operands[1];
	options->command = command;
}

static char **copy_words(char **words, int count)
{
	char **copy = mem_zalloc(((size_t)count + 1) * sizeof(*copy));

	for (int i = 0; i < count; i++)
		copy[i] = mem_strdup(words[i]);
	return copy;
}

int main(int argc, char **argv)
{
	static struct run_options options = {
		.wait_ms = RUN_NEVER, .grace_ms = -1, .conflict_status = 1, .holder_count = 1};
	struct error why;

	if (inherited_repair(&why) < 0)
		errx(RUN_EXIT_SYSTEM, "%s", why.text);
	options.verb = parse_verb(argc > 1 ? argv[1] : "");
	options.words = copy_words(argv + 1, argc - 1);
	parse_operands(&options, parse_options(&options, argc - 1, options.words));
	options.argv = argv;
	if (!proc_is_usable())
		errx(RUN_EXIT_SYSTEM, "/proc is not mounted, or belongs to another PID namespace");
	options.workdir = proc_is_zkfs(proc_mount_of_workdir()) ? getcwd(NULL, 0) : NULL;
	return front_run(&options);
}
