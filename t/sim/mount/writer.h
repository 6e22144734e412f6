#ifndef T_SIM_MOUNT_WRITER_H
#define T_SIM_MOUNT_WRITER_H

#include "src/client/client.h"
#include "t/sim/mount/process.h"
#include "t/sim/mount/watcher.h"

/*
 * Another client of the ensemble, like zkcli. It creates, sets, deletes and replaces znodes, and
 * makes them private and public again. When the barrier of a write has ended
 * (src/zk/read_lease.h), it tells the truth so. It does not always wait for that.
 */
struct sim_writer {
	struct sim_process process;
	struct sim_truth *truth;
	struct sim_watcher *watcher; /* It is told of a znode that has become public. */
	struct zk_servers servers;
	bool changes_acls;
	bool must_add_ballast;
	bool must_end;
	int steps_left;
	int64_t pause_ms_max;

	struct loop loop;
	struct client *client;
	uv_timer_t pause;
	uv_timer_t barrier;
	zxid_t awaited_zxid; /* 0: it is not at the barrier. */
	zxid_t published_zxid;
	int last_path;
	bool is_asking;
	int32_t code;

	struct sim_writer_counts {
		uint64_t creates, sets, deletes, acls, timeouts;
	} * counts;
};

void sim_writer_start(struct sim_writer *writer, struct sim_net *net, int64_t node,
		      const char *servers, uint64_t seed);
/* Make so many changes, with pauses of up to that length between them. */
void sim_writer_go(struct sim_writer *writer, int step_count, int64_t pause_ms_max);
/* It has made them, and all are visible. */
bool sim_writer_is_idle(const struct sim_writer *writer);
/* Its task ends soon, and leaves the session to expire. Then release its process. */
void sim_writer_stop(struct sim_writer *writer);

#endif
