#ifndef T_SIM_WORLD_ENSEMBLE_H
#define T_SIM_WORLD_ENSEMBLE_H

#include <stdint.h>

#include "t/sim/world/host.h"

/*
 * An ensemble in its world: servers 1 to N, voters first, then observers, and clients. Its kind
 * says what runs in the hosts. Everything about it that an option does not say is drawn from the
 * seed.
 *
 *	sim_ensemble_init(&ensemble, &sim_small_servers, &options);
 *	sim_world_run_until(&ensemble.world, ...);
 *	sim_ensemble_release(&ensemble);
 */
struct sim_options {
	uint64_t seed;
	int story;        /* enum sim_story (scenario/story.h); 0: from the seed */
	int voters;       /* 0: from the seed, 3 or 5 */
	int observers;    /* -1: from the seed, 0 to 2 */
	int clients;      /* -1: from the seed */
	int64_t chaos_ms; /* 0: from the seed; how long things break */
	int mutation;     /* of the kind's; 0: none */
	/* All machines are near and fast, servers dial each other in order, and the configuration
	 * is always the same. */
	bool is_plain;
	/* ... and besides hardly anything takes time, nothing goes wrong by itself, and who has
	 * written the script judges alone (sim_host.is_scripted). */
	bool is_scripted;
	bool only_consequences; /* check/check.h */
	bool has_readers;       /* replica/reader.h */
	bool is_tracing;
};
void sim_options_init(struct sim_options *options);

struct sim_ensemble;
struct sim_outcome;
struct sim_tally;

struct sim_kind {
	const char *name;                           /* of its simulator */
	const char *(*mutation_name)(int mutation); /* of 0, 1, ...; NULL beyond the last */
	/* It runs a seed instead of sim_run (run.h). May be NULL. */
	void (*run)(const struct sim_kind *kind, const struct sim_options *options,
		    struct sim_outcome *ret_outcome);

	struct sim_host *(*new_host)(struct sim_ensemble *ensemble, const struct zab_config *config,
				     uint64_t seed);
	void (*free_host)(struct sim_host *host);

	/* A history begins: its clients, and who checks what they see, instead of those before.
	 * NULL: there are none, nor is what follows. */
	void (*begin)(struct sim_ensemble *ensemble);
	void (*end)(struct sim_ensemble *ensemble);
	void (*let_ask)(struct sim_ensemble *ensemble, bool may_ask);
	/* Every client sleeps or only pings, so no write can commit. May be NULL. */
	bool (*is_everybody_resting)(const struct sim_ensemble *ensemble);
	/* Ask each server that serves for a write whose answer nobody waits for. May be NULL. */
	void (*probe)(struct sim_ensemble *ensemble);
	int client_count_max;
	/* The servers take a link's bytes as they come, not packet by packet. */
	bool reads_streams;
	/* Ask for a configuration with these lines; another time, if that can't be now. */
	void (*reconfigure)(struct sim_ensemble *ensemble, const char *server_lines);

	/* One of so many seeds tells of more than new disks (scenario/story.h). */
	uint64_t story_one_in;

	/* All servers serve again: what else has to come, until then at the latest. When clients
	 * are served it sets recovered_us. */
	void (*recover)(struct sim_ensemble *ensemble, int64_t until_us);
	void (*count)(const struct sim_ensemble *ensemble, struct sim_tally *tally);
};

struct sim_ensemble {
	const struct sim_kind *kind;
	struct sim_options options; /* nothing open in it any more */
	struct sim_world world;
	struct sim_net net;
	struct prng chance;
	struct members members;
	struct sim_check *check;               /* NULL: it is scripted */
	struct sim_host *hosts[SIM_NODES_MAX]; /* hosts[i] is server i + 1 */
	int count;
	int voter_count;
	int client_count;
	void *crowd; /* the kind's: its clients, and who checks what they see */
	int64_t recovered_us;
};

void sim_ensemble_init(struct sim_ensemble *ensemble, const struct sim_kind *kind,
		       const struct sim_options *options);
void sim_ensemble_release(struct sim_ensemble *ensemble);
/*
 * Nothing of what was before counts any more, but on the disks of servers that must not serve: a
 * new history begins, and its clients. All servers are down.
 */
void sim_ensemble_begin_anew(struct sim_ensemble *ensemble);

void sim_ensemble_start(struct sim_ensemble *ensemble); /* all servers that are down */
void sim_ensemble_crash(struct sim_ensemble *ensemble); /* all that are up, at one moment */

struct sim_host *sim_ensemble_host(struct sim_ensemble *ensemble, int64_t sid);
/* Of the highest established epoch, if it serves; NULL. */
struct sim_host *sim_ensemble_leader(struct sim_ensemble *ensemble);

/* Run until it is true, for so long at most; false: it did not come, or the run has failed. */
typedef bool sim_condition_fn(struct sim_ensemble *ensemble);
bool sim_ensemble_wait(struct sim_ensemble *ensemble, sim_condition_fn *condition, int64_t ms_max);
/* The time starts again after the simulator has spoiled a snapshot, or has delayed a reload. */
bool sim_ensemble_wait_fairly(struct sim_ensemble *ensemble, sim_condition_fn *condition,
			      int64_t ms_max);
/* Wait until that time; after it the run fails, and the sentence says what is missing. */
bool sim_ensemble_need(struct sim_ensemble *ensemble, sim_condition_fn *condition, int64_t until_us,
		       const char *missing);

sim_condition_fn sim_ensemble_has_leader;
/* Every server is up and serves the highest epoch; but for those that must not. */
sim_condition_fn sim_ensemble_is_whole;
/* Every server but those has delivered the whole history. */
sim_condition_fn sim_ensemble_is_current;

/* Servers first to last; those above voters are observers. */
void sim_ensemble_members(struct members *ret_members, int first, int last, int voters);

#endif
