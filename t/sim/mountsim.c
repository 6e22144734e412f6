/* mountsim: run the real mount through seeds of a world that breaks (mount/scene.h, command.h). */
#include <stdio.h>

#include "src/base/siphash.h"
#include "t/sim/command.h"
#include "t/sim/mount/play.h"

/* The deliberate bugs are those of t/model/mutations.py, each in a program of its own. */
static const char *mutation_name(int mutation)
{
	return mutation == 0 ? "none" : NULL;
}

int main(int argc, char **argv)
{
	const struct sim_kind kind = {
		.name = "mountsim", .mutation_name = mutation_name, .run = sim_play};
	uint64_t key[2];

	/* Its first use would take chance from one seed, and not from the others. */
	siphash_process_key(key);
	(void)setvbuf(stdout, NULL, _IOLBF,
		      0); /* A failed assertion must not cut the trace short. */
	return sim_command(&kind, argv);
}
