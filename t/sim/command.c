#include "t/sim/command.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "t/sim/run.h"
#include "t/sim/scenario/story.h"

struct arguments {
	const struct sim_kind *kind;
	struct sim_options options; /* of the first seed */
	uint64_t seeds;
	bool is_verbose;
	bool prints_hash;
};

[[noreturn]] static void usage(const struct sim_kind *kind)
{
	fprintf(stderr,
		"usage: %s [--seed N] [--seeds N] [--mutation NAME] "
		"[--servers VOTERS[+OBSERVERS]]\n"
		"              [--ms N] [--story NAME] [--consequences] [--trace] [--hash]\n"
		"              [--readers] [--verbose] [--list-mutations]\n",
		kind->name);
	exit(2);
}

static uint64_t number(const struct sim_kind *kind, const char *text, uint64_t max)
{
	char *end;
	unsigned long long value;

	if (!text || *text < '0' || *text > '9')
		usage(kind);
	errno = 0;
	value = strtoull(text, &end, 10);
	if (*end || errno || value > max)
		usage(kind);
	return value;
}

static void parse_servers(const struct sim_kind *kind, const char *text,
			  struct sim_options *options)
{
	char voters[8];
	const char *plus = text ? strchr(text, '+') : NULL;
	size_t size = plus ? (size_t)(plus - text) : strlen(text ? text : "");

	if (size == 0 || size >= sizeof(voters))
		usage(kind);
	memcpy(voters, text, size);
	voters[size] = '\0';
	options->voters = (int)number(kind, voters, SIM_NODES_MAX - 1);
	options->observers = plus ? (int)number(kind, plus + 1, SIM_NODES_MAX - 1) : 0;
	if (options->voters == 0 || options->voters + options->observers >= SIM_NODES_MAX)
		usage(kind);
}

static int parse_name(const struct sim_kind *kind, const char *(*name_of)(int), const char *text)
{
	const char *name;

	for (int i = 0; text && (name = name_of(i)); i++)
		if (strcmp(name, text) == 0)
			return i;
	usage(kind);
}

[[noreturn]] static void list_mutations(const struct sim_kind *kind)
{
	const char *name;

	for (int i = 1; (name = kind->mutation_name(i)); i++)
		puts(name);
	exit(0);
}

static void parse(char **argv, struct arguments *arguments)
{
	const struct sim_kind *kind = arguments->kind;
	struct sim_options *options = &arguments->options;

	for (argv++; *argv; argv++) {
		if (!strcmp(*argv, "--seed")) {
			options->seed = number(kind, *++argv, UINT64_MAX);
		} else if (!strcmp(*argv, "--seeds")) {
			arguments->seeds = number(kind, *++argv, UINT64_MAX);
			if (arguments->seeds == 0)
				usage(kind);
		} else if (!strcmp(*argv, "--ms")) {
			options->chaos_ms = (int64_t)number(kind, *++argv, INT32_MAX);
		} else if (!strcmp(*argv, "--servers")) {
			parse_servers(kind, *++argv, options);
		} else if (!strcmp(*argv, "--mutation")) {
			options->mutation = parse_name(kind, kind->mutation_name, *++argv);
		} else if (!strcmp(*argv, "--story")) {
			options->story = parse_name(kind, sim_story_name, *++argv);
		} else if (!strcmp(*argv, "--consequences")) {
			options->only_consequences = true;
		} else if (!strcmp(*argv, "--readers")) {
			options->has_readers = true;
		} else if (!strcmp(*argv, "--trace")) {
			options->is_tracing = true;
		} else if (!strcmp(*argv, "--hash")) {
			arguments->prints_hash = true;
		} else if (!strcmp(*argv, "--verbose")) {
			arguments->is_verbose = true;
		} else if (!strcmp(*argv, "--list-mutations")) {
			list_mutations(kind);
		} else {
			usage(kind);
		}
	}
}

/* ---- how to run it again ---- */

static char replay[256];

static void set_replay(const struct sim_kind *kind, const struct sim_options *options)
{
	int size = snprintf(replay, sizeof(replay), "replay with: t/sim/%s --seed %" PRIu64,
			    kind->name, options->seed);

	if (options->voters)
		size += snprintf(replay + size, sizeof(replay) - (size_t)size, " --servers %d+%d",
				 options->voters, options->observers);
	if (options->story)
		size += snprintf(replay + size, sizeof(replay) - (size_t)size, " --story %s",
				 sim_story_name(options->story));
	if (options->chaos_ms)
		size += snprintf(replay + size, sizeof(replay) - (size_t)size, " --ms %" PRId64,
				 options->chaos_ms);
	if (options->only_consequences)
		size += snprintf(replay + size, sizeof(replay) - (size_t)size, " --consequences");
	if (options->has_readers)
		size += snprintf(replay + size, sizeof(replay) - (size_t)size, " --readers");
	if (options->mutation)
		size += snprintf(replay + size, sizeof(replay) - (size_t)size, " --mutation %s",
				 kind->mutation_name(options->mutation));
	snprintf(replay + size, sizeof(replay) - (size_t)size, " --trace\n");
}

/* An ASSERT of what is simulated: it has said which. */
static void on_abort(int signal)
{
	(void)signal;
	(void)!write(STDOUT_FILENO, replay, strlen(replay)); /* nobody to tell */
	_exit(1);
}

/* ---- the seeds ---- */

static void print_tally(const struct sim_tally *tally, int64_t virtual_ms, int64_t recovery_ms)
{
	printf("%" PRId64 " ms", virtual_ms);
	for (size_t at = 0; at < tally->row_count; at++)
		printf(", %" PRIu64 " %s", tally->rows[at].count, tally->rows[at].what);
	printf("; recovered after %" PRId64 " ms at the most\n", recovery_ms);
}

/* An abandoned seed has shown little, so a run may have only few: one, and 1 in 100 more. */
static int judge_abandoned(const struct arguments *arguments, uint64_t count, uint64_t first_seed)
{
	struct sim_options options = arguments->options;

	if (count <= 1 + arguments->seeds / 100)
		return 0;
	options.seed = first_seed;
	set_replay(arguments->kind, &options);
	printf("%" PRIu64 " of %" PRIu64 " seeds were abandoned, more than 1 %%; the first: %s",
	       count, arguments->seeds, replay);
	return 1;
}

int sim_command(const struct sim_kind *kind, char **argv)
{
	struct arguments arguments = {.kind = kind, .seeds = 1};
	struct sim_outcome sum = {0};
	uint64_t abandoned_count = 0, first_abandoned = 0;

	sim_options_init(&arguments.options);
	parse(argv, &arguments);
	signal(SIGABRT, on_abort);
	for (uint64_t done = 0; done < arguments.seeds; done++) {
		struct sim_options options = arguments.options;
		struct sim_outcome outcome;

		options.seed += done;
		set_replay(kind, &options);
		(kind->run ? kind->run : sim_run)(kind, &options, &outcome);
		if (arguments.is_verbose) {
			printf("seed %" PRIu64 ": ", options.seed);
			print_tally(&outcome.tally, outcome.virtual_ms, outcome.recovery_ms);
		}
		if (arguments.prints_hash)
			printf("seed %" PRIu64 ": %016" PRIx64 "\n", options.seed,
			       outcome.trace_hash);
		if (!outcome.is_good) {
			printf("seed %" PRIu64 ": %s: %s", options.seed, outcome.failure, replay);
			return 1;
		}
		if (outcome.is_abandoned && abandoned_count++ == 0)
			first_abandoned = options.seed;
		for (size_t at = 0; at < outcome.tally.row_count; at++)
			sim_tally_add(&sum.tally, outcome.tally.rows[at].what,
				      outcome.tally.rows[at].count);
		sum.virtual_ms += outcome.virtual_ms;
		if (outcome.recovery_ms > sum.recovery_ms)
			sum.recovery_ms = outcome.recovery_ms;
	}
	printf("%" PRIu64 " seeds: ", arguments.seeds);
	print_tally(&sum.tally, sum.virtual_ms, sum.recovery_ms);
	return judge_abandoned(&arguments, abandoned_count, first_abandoned);
}
