#ifndef T_SIM_MOUNT_PROCESS_H
#define T_SIM_MOUNT_PROCESS_H

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/zk/record.h"
#include "src/zk/zxid.h"
#include "t/sim/mount/task.h"
#include "t/sim/world/net.h"

/*
 * A process is a task that runs real code with an event loop and a ZooKeeper client: src/io/loop.c,
 * src/client/client.c, and whatever is above them. What is below them is replaced at link time:
 *
 *	uv.c        libuv's loop and handles, in the world's time
 *	conn.c      src/io/conn.h, on the world's network. The port of a server is its number
 *	process.c   the clocks, getrandom(2), the log and the four-letter words
 */
struct conn {
	enum { CONN_NONE, CONN_CONNECTING, CONN_OPEN } state;
	const struct conn_callbacks *callbacks;
	void *data;
	uint16_t port;
	uint64_t link;
	bool has_sent;   /* the connect request */
	bool is_greeted; /* by its answer */
	bool is_paused;
	bool has_ended;
	struct buf input;
};

struct sim_process {
	struct sim_task task;
	struct sim_net *net;
	int64_t node;
	/* It runs before the loop blocks, and may be NULL. */
	void (*on_turn_end)(struct sim_process *process);

	struct list handles;
	uint64_t timer_count; /* that were ever started */
	int signal;           /* It is pending; or 0. */

	struct conn conn;
	session_id_t session_id;
	zxid_t heard_zxid;
	unsigned
		frames_left; /* The connection breaks when so many more are sent; 0: it does not. */
	struct sim_timer breaker;
	struct {
		uint64_t requests, connections, sessions;
	} counts;
};

/* Declare wrap_NAME and real_NAME, for a function that is in mountsim_wraps of t/sim/local.mk. */
#define SIM_WRAP(name) typeof(name) wrap_##name __asm__("__wrap_" #name)
#define SIM_REAL(name) typeof(name) real_##name __asm__("__real_" #name)

void sim_process_start(struct sim_process *process, struct sim_net *net, int64_t node,
		       const char *name, uint64_t seed, void (*run)(struct sim_task *task));
void sim_process_release(struct sim_process *process);
/* The current task must be a process. */
struct sim_process *sim_process_current(void);
void sim_process_signal(struct sim_process *process, int number);

/* What the monotonic clocks of all processes say. */
int64_t sim_process_clock_us(const struct sim_world *world);

/* ---- conn.c ---- */

void sim_conn_init(struct sim_process *process);
/* Whether sim_conn_deliver has anything to do. */
bool sim_conn_is_ready(const struct conn *conn);
/* Run the callbacks for all that has arrived. */
void sim_conn_deliver(struct sim_process *process);

#endif
