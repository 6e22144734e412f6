#include "t/unit/run/world.h"

#include <signal.h>

#include "src/base/assert.h"

enum { RENEWAL_MS = 200, KILL_MS = 5, FRONT_MS = 20, STORE_MS = 50, TURNS_MAX = 100000 };
enum { ANSWERS_MAX = 16 };

struct world {
	struct job job;
	struct history *history;
	msec_t now_ms;
	msec_t timeout_ms;
	bool has_command, has_child, is_child_immortal, is_front_frozen, is_silent, has_ended;
	bool is_child_detached, has_stopped_worker;
	struct job_event exit; /* of a command that is not reaped yet; JOB_TURN: none */
	enum happening store;
	msec_t asked_ms; /* of a paused mount, or RUN_NEVER */
	msec_t lease_end_ms;
	/* When something happens next, or RUN_NEVER: */
	msec_t renewal_ms, death_ms, stored_ms, wake_ms;
	msec_t answers_ms[ANSWERS_MAX]; /* of the front, in their order */
	size_t answer_count, answered_count;
};

static bool is_empty(const struct job_orders *orders)
{
	return !(orders->notice || orders->forwarded_signal || orders->sweep.number ||
		 orders->starts_command || orders->tells_end || orders->stores_key ||
		 orders->reports_status || orders->releases);
}

static void feed(struct world *world, struct job_event event)
{
	struct job_orders orders = job_step(&world->job, &event, world->now_ms);
	struct history *history = world->history;

	if (!is_empty(&orders)) {
		ASSERT(history->count < WORLD_RECORDS_MAX);
		history->records[history->count++] =
			(struct record){world->now_ms,      orders,           world->job.status,
					world->has_command, world->has_child, world->lease_end_ms};
	}
	if (orders.starts_command)
		world->has_command = world->has_child = true;
	if (orders.sweep.number)
		world->has_stopped_worker |=
			world->has_command || (world->has_child && !world->is_child_detached);
	if (orders.sweep.number == SIGKILL)
		world->death_ms = msec_min(world->death_ms, world->now_ms + KILL_MS);
	if (orders.asks_for_signals && !world->is_front_frozen) {
		ASSERT(world->answer_count < ANSWERS_MAX);
		world->answers_ms[world->answer_count++] = world->now_ms + FRONT_MS;
	}
	if (orders.stores_key && world->store != STORE_HANGS)
		world->stored_ms = world->now_ms + STORE_MS;
	if (event.kind == JOB_TURN)
		world->wake_ms = orders.wake_ms;
	world->has_ended |= orders.releases;
}

static void renew(struct world *world)
{
	struct lease_answer answer = {world->now_ms, world->now_ms, 0, world->timeout_ms};

	if (world->asked_ms != RUN_NEVER)
		answer.asked_ms = world->asked_ms;
	else if (!world->is_silent)
		world->lease_end_ms = world->now_ms + world->timeout_ms * 85 / 100;
	answer.remaining_ms = msec_max(world->lease_end_ms - world->now_ms, 0);
	world->asked_ms = RUN_NEVER;
	world->renewal_ms = world->now_ms + RENEWAL_MS;
	feed(world, (struct job_event){.kind = JOB_LEASE, .lease = answer});
}

static void end_command(struct world *world, enum job_event_kind kind, int number)
{
	if (world->has_command && world->exit.kind == JOB_TURN)
		world->exit = (struct job_event){.kind = kind, .number = number};
}

static void send_signal(struct world *world, const struct step *step)
{
	struct job_signal signal = {.number = step->number, .target = JOB_TO_FRONT};

	if (step->happening == GROUP_SIGNAL || step->happening == GROUP_SIGNAL_MISSES)
		signal.target = JOB_TO_GROUP;
	else if (step->happening == SERVICE_SIGNAL)
		signal.target = JOB_TO_SERVICE;
	else if (step->happening == REAPER_SIGNAL)
		signal.target = JOB_TO_REAPER;
	signal.has_reached_command =
		(step->happening == GROUP_SIGNAL || step->happening == SERVICE_SIGNAL) &&
		world->has_command;
	signal.is_ignored = step->happening == IGNORED_SIGNAL;
	feed(world, (struct job_event){.kind = JOB_SIGNAL, .signal = signal});
}

static void take_step(struct world *world, const struct step *step)
{
	switch (step->happening) {
	case EXITS:
	case DIES:
		end_command(world,
			    step->happening == DIES ? JOB_COMMAND_KILLED : JOB_COMMAND_EXITED,
			    step->number);
		break;
	case CHILD_ENDS:
		world->has_child = false;
		break;
	case CHILD_IMMORTAL:
		world->is_child_immortal = true;
		break;
	case CHILD_DETACHES:
		world->is_child_detached = true;
		break;
	case NEXT_RUN:
		feed(world, (struct job_event){.kind = JOB_READY});
		break;
	case TASK_EXITS:
		feed(world, (struct job_event){.kind = JOB_MUST_EXIT, .number = step->number});
		break;
	case FRONT_KILLED:
		feed(world, (struct job_event){.kind = JOB_FRONT_GONE});
		world->is_front_frozen = true;
		break;
	case FRONT_FROZEN:
		world->is_front_frozen = true;
		break;
	case MOUNT_STOPS:
		feed(world, (struct job_event){.kind = JOB_MUST_STOP,
					       .number = RUN_EXIT_LOST,
					       .end_ms = step->number ? world->now_ms + step->number
								      : RUN_NEVER});
		break;
	case MOUNT_PAUSES:
		if (world->renewal_ms == RUN_NEVER)
			break;
		world->asked_ms = msec_min(world->asked_ms, world->now_ms);
		world->renewal_ms = world->now_ms + step->number;
		break;
	case SERVERS_SILENT:
		world->is_silent = true;
		break;
	case LOCK_LOST:
		world->renewal_ms = RUN_NEVER;
		feed(world, (struct job_event){.kind = JOB_LOCK_LOST});
		break;
	case STORE_FAILS:
	case STORE_HANGS:
		world->store = step->happening;
		break;
	case REAPER_PAUSES:
		world->now_ms += step->number;
		world->is_silent = true;
		break;
	case NOTHING:
	case NEVER_READY:
		break;
	default:
		send_signal(world, step);
	}
}

static bool is_due(const struct world *world, msec_t *time_ms)
{
	if (*time_ms > world->now_ms)
		return false;
	*time_ms = RUN_NEVER;
	return true;
}

static msec_t answer_ms(const struct world *world)
{
	return world->answered_count < world->answer_count
		       ? world->answers_ms[world->answered_count]
		       : RUN_NEVER;
}

/* The order is that of the reaper: messages, exits, and the end of the turn. */
static void take_turn(struct world *world)
{
	int store_status = world->store == STORE_FAILS ? RUN_EXIT_NO_ANSWER : 0;

	for (; answer_ms(world) <= world->now_ms; world->answered_count++)
		feed(world, (struct job_event){.kind = JOB_SIGNALS_END});
	if (is_due(world, &world->renewal_ms))
		renew(world);
	if (is_due(world, &world->stored_ms))
		feed(world, (struct job_event){.kind = JOB_KEY_STORED, .number = store_status});
	if (is_due(world, &world->death_ms)) {
		end_command(world, JOB_COMMAND_KILLED, SIGKILL);
		world->has_child &= world->is_child_immortal;
	}
	if (world->exit.kind != JOB_TURN) {
		world->has_command = false;
		feed(world, world->exit);
		world->exit.kind = JOB_TURN;
	}
	feed(world, (struct job_event){.kind = JOB_TURN,
				       .has_processes = world->has_command || world->has_child,
				       .has_stopped_worker = world->has_stopped_worker});
}

static msec_t next_ms(const struct world *world, const struct step *step)
{
	msec_t next_ms = step->happening ? step->ms : RUN_NEVER;

	next_ms = msec_min(next_ms, msec_min(world->renewal_ms, world->death_ms));
	next_ms = msec_min(next_ms, msec_min(answer_ms(world), world->stored_ms));
	return msec_max(world->now_ms, msec_min(next_ms, world->wake_ms));
}

void world_play(const struct run_options *options, msec_t timeout_ms, const struct step *steps,
		struct history *ret_history)
{
	struct world world = {
		.history = ret_history,
		.timeout_ms = timeout_ms,
		.asked_ms = RUN_NEVER,
		.lease_end_ms = RUN_NEVER,
		.renewal_ms = RUN_NEVER,
		.death_ms = RUN_NEVER,
		.stored_ms = RUN_NEVER,
	};

	ret_history->count = 0;
	job_init(&world.job, options, 0);
	if (steps->happening != NEVER_READY) {
		if (options->verb == RUN_LOCK)
			renew(&world);
		feed(&world, (struct job_event){.kind = JOB_READY});
	}
	for (int turns = 0; !world.has_ended && world.now_ms < WORLD_END_MS; turns++) {
		ASSERT(turns < TURNS_MAX); /* the job does not spin */
		for (; steps->happening && steps->ms <= world.now_ms; steps++)
			take_step(&world, steps);
		take_turn(&world);
		world.now_ms = next_ms(&world, steps);
	}
}
