#ifndef T_SIM_SCENARIO_STORY_H
#define T_SIM_SCENARIO_STORY_H

#include "t/sim/world/ensemble.h"

/*
 * What lies behind an ensemble when things begin to break: how its servers were
 * started, and what their disks held. A story runs the ensemble as often as it
 * takes to make these disks, stops it, and starts it as an operator would.
 */
enum sim_story {
	SIM_STORY_ANY, /* the seed says which */
	/* All disks are new. */
	SIM_STORY_NEW,
	/*
	 * The servers were started several times, at random moments: each time a leader
	 * serves within ticks of a quorum being there, and each server within ticks of its start.
	 */
	SIM_STORY_STARTS,
	/*
	 * The disk of its leader did not write for long: that gave up the lead in syncLimit, and
	 * another served within ticks.
	 */
	SIM_STORY_STALLED,
	/*
	 * A quorum was begun anew, as an operator says so by `initialize`, and has committed
	 * transactions. The others have the disks of the ensemble before, of epochs that are
	 * higher or not. They never serve, and nobody is kept from serving by them.
	 */
	SIM_STORY_EARLIER,
	/*
	 * One voter had worked alone, and began to form an ensemble. Before a quorum had its data
	 * the others were begun anew without it. It never serves, and nothing replaces its data.
	 */
	SIM_STORY_LEFT_OUT,
	/*
	 * One voter has worked alone, and has data; the others are new, or have copies of it. They
	 * serve what it had.
	 */
	SIM_STORY_GROWN,
	/* All have copies, taken at different times, of data of an ensemble; one is of its end. */
	SIM_STORY_COPIES,
	/*
	 * A minority fell behind and kept its disks, all others were lost, or have copies: nobody
	 * ever serves.
	 */
	SIM_STORY_SURVIVORS,
	/* Two voters have worked alone: nobody serves, and both keep their data. */
	SIM_STORY_TWO_ALONE,
	/* The network stays broken, but a quorum is connected: it writes in time (severed.h). */
	SIM_STORY_SEVERED,
	/* The static server lines change one server at a time, and back: there is one history. */
	SIM_STORY_RESIZED,
	/*
	 * The members change again and again while things break. What is promised depends on
	 * whom each server takes for a voter; what is lost doesn't. Told only when it is asked for.
	 */
	SIM_STORY_RECONFIGURED,
	/* As SIM_STORY_SEVERED, with two faults in a row. Told only when it is asked for. */
	SIM_STORY_SEVERED_TWICE,
	/* Servers lose their leader, but not their clients. Told only when it is asked for. */
	SIM_STORY_FAILOVERS,
	/* A server's addresses lead to another ensemble. Told only when it is asked for. */
	SIM_STORY_MISDIRECTED,
	/* Servers replace damaged data during faults. Told only when it is asked for. */
	SIM_STORY_DAMAGED,
	/* A majority gives up its data, and nobody serves. Told only when it is asked for. */
	SIM_STORY_MOSTLY_DAMAGED,
	/* Logs lose their last commit, and no write is lost. Told only when it is asked for. */
	SIM_STORY_TORN,
	/* Memory is short, and learners miss large transactions. Told only when it is asked for. */
	SIM_STORY_FULL,
	/* A voter returns with an old copy of its data. Told only when it is asked for. */
	SIM_STORY_OLD_COPY,
	/* Some or all voters move their directories. Told only when it is asked for. */
	SIM_STORY_MOVED,
	/* Some or all voters start without their logs. Told only when it is asked for. */
	SIM_STORY_LOGLESS,
	SIM_STORY_COUNT,
};

/* NULL beyond the last. */
const char *sim_story_name(int story);

struct sim_story_end {
	bool goes_on;         /* things may break from now on; else it has shown what it is about */
	bool keeps_disks;     /* ... but no disk may be lost */
	bool is_reconfigured; /* ... and an operator changes the members meanwhile */
};

/*
 * All servers are down, and their disks empty. Afterwards the ensemble works, or begins to, or has
 * shown that it doesn't. The run may have failed. Most of SIM_STORY_ANY is SIM_STORY_NEW, and
 * so is what needs more voters.
 */
void sim_story_tell(struct sim_ensemble *ensemble, enum sim_story story,
		    struct sim_story_end *ret_end);

#endif
