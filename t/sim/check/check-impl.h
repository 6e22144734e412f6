#ifndef T_SIM_CHECK_CHECK_IMPL_H
#define T_SIM_CHECK_CHECK_IMPL_H

/* Only for check.c, lease.c and promise.c. */
#include "t/sim/check/check.h"

enum { SIM_EPOCHS_MAX = 4096 };

struct sim_entry {
	zxid_t zxid;
	uint64_t hash; /* of the transaction's bytes */
};

struct sim_epoch {
	uint64_t offerers; /* a bit for each who sent LEADERINFO, or needed none */
	int64_t candidate; /* who sent NEWLEADER; 0: nobody */
	int64_t leader;    /* who established it; 0: nobody */
	int64_t established_us;
	bool logs_moves;
	zxid_t initial_zxid; /* where its history begins: the last that the candidate had */
};

/* What a server has heard last from another, and how it answered while it served. */
struct sim_heard {
	uint32_t votes; /* bit n: it was heard to vote for n, ever */
	bool has_led;   /* it has said so itself */
	bool is_looking;
	struct zab_vote vote;
	int64_t round;
	bool is_confirmed; /* it was told the vote that was elected, which was its own */
};

struct sim_witness {
	const struct sim_disk *disk;
	bool is_stranger;       /* its disk has another history */
	size_t position;        /* how much of the history it has delivered */
	uint32_t current_epoch; /* as seen last */
	uint32_t appointments;  /* bit n: a handover to n was announced to it, and not used yet */
	struct sim_heard heard[SIM_NODES_MAX];
};

struct sim_check {
	struct sim_world *world;
	struct members members;
	bool only_consequences;
	struct sim_witness servers[SIM_NODES_MAX];
	struct sim_entry *history;
	size_t count;
	size_t capacity;
	zxid_t held; /* the last of which sim_check_is_held was sure */
	struct sim_epoch epochs[SIM_EPOCHS_MAX];
	uint32_t established;
};

typedef bool sim_voter_fn(const struct sim_check *check, int64_t sid, int64_t what);
bool sim_check_quorum(const struct sim_check *check, sim_voter_fn *has, int64_t what);
/* A quorum has that zxid durable; disks that were wiped since count, as that was promised. */
bool sim_check_is_held(struct sim_check *check, zxid_t zxid);
sim_voter_fn sim_check_voter_promised; /* acceptedEpoch is not below it */
/* The last transaction of the history that is not above zxid; 0: none. */
zxid_t sim_check_last_up_to(const struct sim_check *check, zxid_t zxid);
struct sim_epoch *sim_check_epoch_of(struct sim_check *check, uint32_t number);

#endif
