#ifndef IO_LOOP_H
#define IO_LOOP_H

#include <stdint.h>
#include <stdlib.h>
#include <uv.h>

#include "src/base/list.h"
#include "src/base/msec.h"

/*
 * The one event loop of a program: libuv's, with two rules added.
 *
 * Time: loop_now_ms is read once a turn (when the poll returns), so all that
 * happens in a turn happens at one time. Monotonic.
 *
 * Hooks: before the loop blocks, each hook runs once, in the order in which
 * they were added; then the connections write what was appended to them. So
 * answers to all requests of a turn leave in one write, and a state machine
 * is pumped once for all inputs of the turn.
 *
 *	1. timers        2. completions of look-ups, workers; reads
 *	3. hooks, again while loop_again was called        4. connections write
 *
 * Everything is called on the thread that runs the loop. Own handles are
 * added on &loop->uv.
 */
struct loop {
	uv_loop_t uv;
	uv_prepare_t prepare;
	struct list hooks;
	struct list flushes; /* of struct loop_flush: see below */
	struct list orphans; /* of struct loop_orphan: see below */
	bool again;
	uint64_t turn_count;       /* It grows by one between two looks at the sockets. */
	size_t rationed_size;      /* bytes that rationed connections have read in this turn */
	unsigned end_count;        /* connections that their peers ended in this turn */
	uint64_t conn_count;       /* connections that were ever connected */
	struct resolver *resolver; /* NULL until a name is looked up (resolver.h) */
	void *read_buffer;         /* shared by all connections of the loop */

	struct loop_handshakes {
		uint64_t end_ns; /* This turn postpones TLS handshakes after this time; or 0. */
		bool are_postponed;
		uint64_t round; /* It grows after each turn that has postponed none. */
	} handshakes;
};

enum { LOOP_READ_BUFFER_SIZE = 64 << 10 };

/* For uv_close: the handle is in what its data points to, on the heap, and the last use of that. */
static inline void loop_free_data(uv_handle_t *handle)
{
	free(handle->data);
}

/* For a timer that only ends the wait, so that the hooks run. */
static inline void loop_wake(uv_timer_t *timer)
{
}

/* Embedded in its owner, which it must not outlive. */
struct loop_hook {
	struct list link;
	void (*run)(struct loop_hook *hook);
};

/* This also keeps a closed connection from killing the process; see sigpipe.h. */
int loop_init(struct loop *loop);

/*
 * All handles that live on the loop must have been closed by their owners, but
 * for orphans, which end here; their close callbacks run here, and running
 * workers are waited for. 0, or -EBUSY if somebody forgot one: then its
 * memory stays.
 */
int loop_release(struct loop *loop);

/* Until loop_stop, or until nothing is left that could ever happen. */
void loop_run(struct loop *loop);
/* One turn; may_block false only looks what is there. */
void loop_turn(struct loop *loop, bool may_block);
void loop_stop(struct loop *loop);

msec_t loop_now_ms(const struct loop *loop);
/*
 * Reads the time outside a turn, after work that blocked: whoever begins a timeout by an old
 * time finds it over in the next turn.
 */
void loop_catch_up(struct loop *loop);

/* A hook removes itself or another at any time; one added while hooks run, runs the next time. */
void loop_hook_add(struct loop *loop, struct loop_hook *hook, void (*run)(struct loop_hook *hook));
void loop_hook_remove(struct loop_hook *hook);

/* Run all hooks once more before blocking; for one that made work for one before it. */
void loop_again(struct loop *loop);

/*
 * For src/io's own: `run` is called once, after the hooks of this turn, and
 * the flush is forgotten before it runs.
 */
struct loop_flush {
	struct list link;
	void (*run)(struct loop_flush *flush);
};
void loop_flush_init(struct loop_flush *flush, void (*run)(struct loop_flush *flush));
void loop_flush_add(struct loop *loop, struct loop_flush *flush);
void loop_flush_remove(struct loop_flush *flush);

/*
 * For src/io's own: what nobody has a pointer to any more and has handles all the
 * same. loop_release calls `end`, which closes them, and forgets the orphan before.
 */
struct loop_orphan {
	struct list link;
	void (*end)(struct loop_orphan *orphan);
};
void loop_orphan_init(struct loop_orphan *orphan, void (*end)(struct loop_orphan *orphan));
void loop_orphan_add(struct loop *loop, struct loop_orphan *orphan);
void loop_orphan_remove(struct loop_orphan *orphan);

#endif
