#include "src/run/job.h"

#include "src/run/signals.h"

enum {
	GRACE_MS = 4000,
	LAST_CHANCE_MS = 1500, /* between SIGTERM and SIGKILL, after the grace period */
	KILL_STEP_MS = 10,     /* the shortest time between two rounds of SIGKILL */
	SURVIVAL_MS = 1000,    /* processes that survive SIGKILL for this long are reported */
	FRONT_MS = 500,        /* how long the front may take to report a signal */
	ANSWER_MS = 10000,     /* how long -n and --once wait for the mount */
	RELEASE_SHARE = 10,    /* this share of the timeout is left for the release after SIGKILL */
	RELEASE_MAX_MS = 1000,
};

#define JOB_LONG_AGO (INT64_MIN / 2)

/* ---- times ---- */

/* With a long session timeout, a safe lock must not give less time than an emergency. */
static msec_t grace_ms(const struct job *job)
{
	if (job->options->grace_ms >= 0)
		return job->options->grace_ms;
	return msec_max(GRACE_MS, lease_emergency_ms(&job->lease));
}

static msec_t last_chance_ms(const struct job *job)
{
	return msec_max(LAST_CHANCE_MS, lease_emergency_ms(&job->lease));
}

/* A stop can only be moved to an earlier time. */
static void schedule_stop(struct job *job, msec_t term_ms, msec_t kill_ms)
{
	job->term_ms = msec_min(job->term_ms, term_ms);
	job->kill_ms = msec_min(job->kill_ms, msec_min(kill_ms, job->limit_ms));
}

/* ---- reasons to end ---- */

static void decide(struct job *job, int status)
{
	if (job->status < 0)
		job->status = status;
}

static bool was_cut_short(const struct job *job)
{
	return job->needs_workers && job->has_stopped_worker;
}

static bool has_succeeded(const struct job *job)
{
	return job->status == 0 && !job->was_told_to_stop && !job->is_in_danger &&
	       !was_cut_short(job);
}

static void enter_danger(struct job *job, int status, msec_t now_ms)
{
	job->is_in_danger = true;
	decide(job, status);
	schedule_stop(
		job, now_ms,
		msec_min(now_ms + lease_emergency_ms(&job->lease), lease_kill_ms(&job->lease)));
}

static void lose_lock(struct job *job, enum job_notice notice, msec_t now_ms,
		      struct job_orders *orders)
{
	if (!job->is_in_danger)
		orders->notice = notice;
	enter_danger(job, RUN_EXIT_LOST, now_ms);
}

static void check_lease(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	if (now_ms >= lease_term_ms(&job->lease))
		lose_lock(job, JOB_NOTICE_UNCONFIRMED, now_ms, orders);
}

static void ask_for_signals(struct job *job, struct job_orders *orders)
{
	job->question_count++;
	orders->asks_for_signals = true;
}

/*
 * The mount takes the files that are begun from now on for deliberate last writes
 * (fs/session/ending.h), so even the remaining processes of a command that has exited get SIGTERM
 * as soon as the front has answered. Whoever stops the mount may have sent it already.
 */
static void take_planned_stop(struct job *job, const struct job_event *event, msec_t now_ms,
			      struct job_orders *orders)
{
	msec_t release_ms = msec_min(job->lease.timeout_ms / RELEASE_SHARE, RELEASE_MAX_MS);
	msec_t term_ms;

	job->is_mount_stopping = true;
	if (event->end_ms != RUN_NEVER)
		job->limit_ms = msec_max(event->end_ms - release_ms,
					 now_ms + lease_emergency_ms(&job->lease));
	if (job->status < 0)
		orders->notice = JOB_NOTICE_STOPPING;
	decide(job, event->number);
	/* In JOB_ENDED, --keep may still leave the processes running. */
	if (job->phase == JOB_ENDED)
		return;
	term_ms = msec_min(now_ms + FRONT_MS, job->limit_ms - lease_emergency_ms(&job->lease));
	schedule_stop(job, term_ms, term_ms + grace_ms(job));
	ask_for_signals(job, orders);
}

/* ---- signals ---- */

static void take_stop_signal(struct job *job, msec_t now_ms)
{
	job->was_told_to_stop = true;
	if (job->phase == JOB_DRAINING && now_ms < job->term_ms)
		schedule_stop(job, now_ms, msec_max(job->term_ms, now_ms + last_chance_ms(job)));
}

static void forward(struct job *job, int number, msec_t now_ms, struct job_orders *orders)
{
	if (job->phase != JOB_RUNNING)
		return;
	orders->forwarded_signal = number;
	if (number == SIGTERM)
		job->command_term_ms = now_ms;
}

/*
 * The mount names the reaper as the holder of the lock, so an operator may send it SIGTERM. But
 * the sender may signal the front or the command too, so the reaper first waits for such a report.
 */
static void forward_reaper_term(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	if (job->command_term_ms < job->reaper_term_ms - FRONT_MS)
		forward(job, SIGTERM, now_ms, orders);
	job->reaper_term_ms = JOB_LONG_AGO;
}

static void take_signal(struct job *job, const struct job_signal *signal, msec_t now_ms,
			struct job_orders *orders)
{
	int number = signal->number;

	if (number == SIGTERM && signal->target == JOB_TO_GROUP)
		job->group_term_ms = now_ms;
	if (number == SIGTERM && signal->target == JOB_TO_SERVICE)
		job->group_term_ms = job->service_term_ms = now_ms;
	if (number == SIGTERM && signal->has_reached_command)
		job->command_term_ms = now_ms;
	if (signal->target != JOB_TO_REAPER && !signal->has_reached_command)
		forward(job, number, now_ms, orders);
	if (signal->is_ignored || !signal_is_fatal(number))
		return;
	if (number == SIGTERM && signal->target == JOB_TO_REAPER &&
	    job->reaper_term_ms == JOB_LONG_AGO)
		job->reaper_term_ms = now_ms;
	if (job->phase == JOB_WAITING || job->options->verb == RUN_WATCH)
		decide(job, RUN_EXIT_SIGNAL + number);
	if (signal_is_stop(number))
		take_stop_signal(job, now_ms);
}

static void take_end_of_signals(struct job *job, msec_t now_ms)
{
	if (--job->question_count > 0)
		return;
	if (job->phase == JOB_ENDED)
		job->phase_end_ms = now_ms;
	else if (job->is_mount_stopping)
		schedule_stop(job, now_ms, now_ms + grace_ms(job));
}

/* ---- the end of the command ---- */

static void take_end_of_command(struct job *job, const struct job_event *event, msec_t now_ms,
				struct job_orders *orders)
{
	/* After a pause, a command that has ended may have done so without the lock. */
	check_lease(job, now_ms, orders);
	if (job->options->verb == RUN_WATCH && job->status < 0) {
		job->phase = JOB_WAITING;
		orders->tells_end = true;
		return;
	}
	job->was_killed = event->kind == JOB_COMMAND_KILLED;
	decide(job, event->number + (job->was_killed ? RUN_EXIT_SIGNAL : 0));
	job->phase = JOB_ENDED;
	job->phase_end_ms = now_ms + FRONT_MS;
	orders->tells_end = job->options->verb == RUN_REGISTER;
	/* A signal to the group can end the command before the front has reported it. */
	ask_for_signals(job, orders);
}

static void end_job(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	const struct run_options *options = job->options;
	bool has_failed_option =
		job->is_in_danger &&
		(options->once_key || (options->keeps_processes && job->has_sent_term));

	job->phase = JOB_DONE;
	if (options->once_key && has_succeeded(job)) {
		job->phase = JOB_STORING;
		job->phase_end_ms = now_ms + msec_max(ANSWER_MS, job->lease.timeout_ms);
		orders->stores_key = true;
	} else if (options->once_key && job->status == 0) {
		orders->notice = JOB_NOTICE_KEY_NOT_STORED;
	}
	if (job->status == 0 && (was_cut_short(job) || has_failed_option))
		job->status = RUN_EXIT_LOST;
}

static bool leaves_processes(const struct job *job)
{
	if (job->options->verb == RUN_LOCK)
		return job->options->keeps_processes && has_succeeded(job);
	return !job->was_told_to_stop && !job->was_killed && job->term_ms == RUN_NEVER;
}

static void begin_draining(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	msec_t grace_end_ms = now_ms + grace_ms(job);

	job->phase = JOB_DRAINING;
	job->needs_workers = !job->was_told_to_stop;
	if (leaves_processes(job))
		end_job(job, now_ms, orders);
	else if (job->was_told_to_stop || job->was_killed || job->is_mount_stopping)
		schedule_stop(job, now_ms, grace_end_ms);
	else
		schedule_stop(job, grace_end_ms, grace_end_ms + last_chance_ms(job));
}

/* ---- a turn ---- */

/* Many programs take a second SIGTERM as the order to abort. */
static void send_term(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	msec_t recent_ms = now_ms - msec_max(grace_ms(job), FRONT_MS);

	orders->sweep = (struct job_sweep){
		.number = SIGTERM,
		.spares_command = !job->is_in_danger && job->phase == JOB_RUNNING &&
				  job->command_term_ms >= recent_ms,
		.spares_group = !job->is_in_danger && job->group_term_ms >= recent_ms,
		.spares_service = !job->is_in_danger && job->service_term_ms >= recent_ms,
	};
	if (!orders->sweep.spares_command)
		job->reaper_term_ms = JOB_LONG_AGO;
	job->has_sent_term = !orders->sweep.spares_group || job->is_mount_stopping;
	if (job->has_sent_term)
		return;
	/* A process may have started after the group's SIGTERM, so another one follows later. */
	job->command_term_ms = job->group_term_ms = job->service_term_ms = JOB_LONG_AGO;
	job->term_ms = job->kill_ms;
	job->kill_ms += last_chance_ms(job);
}

/* A process that is forked during a round is missed, so the rounds are repeated. */
static void send_kill(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	msec_t overdue_ms;

	job->first_kill_ms = msec_min(job->first_kill_ms, now_ms);
	overdue_ms = now_ms - job->first_kill_ms;
	job->next_kill_ms = now_ms + KILL_STEP_MS + msec_min(overdue_ms / 4, SURVIVAL_MS);
	orders->sweep.number = SIGKILL;
	if (overdue_ms < SURVIVAL_MS || job->has_reported)
		return;
	orders->notice = JOB_NOTICE_SURVIVOR;
	orders->reports_status = job->has_reported = true;
	if (job->status == 0 && was_cut_short(job))
		job->status = RUN_EXIT_LOST;
	else if (job->status == 0 && job->options->once_key)
		job->status = RUN_EXIT_NO_ANSWER;
}

static msec_t next_signal_ms(const struct job *job)
{
	return job->has_sent_term ? msec_max(job->kill_ms, job->next_kill_ms) : job->term_ms;
}

static void turn_waiting(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	if (job->status < 0)
		check_lease(job, now_ms, orders);
	if (job->status < 0 && job->may_start) {
		job->phase = JOB_RUNNING;
		job->phase_end_ms = RUN_NEVER;
		job->may_start = false;
		orders->starts_command = true;
		return;
	}
	if (job->status < 0 && now_ms >= job->phase_end_ms) {
		bool has_waited = job->options->wait_ms > 0;

		decide(job, has_waited ? job->options->conflict_status : RUN_EXIT_NO_ANSWER);
		orders->notice = has_waited ? JOB_NO_NOTICE : JOB_NOTICE_NO_ANSWER;
	}
	if (job->status >= 0)
		job->phase = JOB_DONE;
}

static void turn_running(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	check_lease(job, now_ms, orders);
	if (now_ms >= job->reaper_term_ms + FRONT_MS)
		forward_reaper_term(job, now_ms, orders);
	if (now_ms < next_signal_ms(job))
		return;
	if (job->has_sent_term)
		send_kill(job, now_ms, orders);
	else
		send_term(job, now_ms, orders);
}

static void turn_storing(struct job *job, msec_t now_ms, struct job_orders *orders)
{
	if (!job->is_in_danger && now_ms < job->phase_end_ms)
		return;
	job->phase = JOB_DONE;
	job->status = RUN_EXIT_NO_ANSWER;
	orders->notice = JOB_NOTICE_KEY_UNKNOWN;
}

static msec_t wake_ms(const struct job *job)
{
	msec_t wake_ms = job->phase_end_ms;

	if (job->phase >= JOB_STORING)
		return wake_ms;
	if (!job->is_in_danger)
		wake_ms = msec_min(wake_ms, lease_term_ms(&job->lease));
	if (job->reaper_term_ms != JOB_LONG_AGO)
		wake_ms = msec_min(wake_ms, job->reaper_term_ms + FRONT_MS);
	return msec_min(wake_ms, next_signal_ms(job));
}

static void turn(struct job *job, bool has_processes, msec_t now_ms, struct job_orders *orders)
{
	/* The signals matter only for the remaining processes, and for the key. */
	if (job->phase == JOB_ENDED &&
	    (now_ms >= job->phase_end_ms || (!has_processes && !job->options->once_key))) {
		job->phase_end_ms = RUN_NEVER;
		begin_draining(job, now_ms, orders);
	}
	if (job->phase == JOB_WAITING)
		turn_waiting(job, now_ms, orders);
	else if (job->phase == JOB_STORING)
		turn_storing(job, now_ms, orders);
	else if (job->phase == JOB_DRAINING && !has_processes)
		end_job(job, now_ms, orders);
	else if (job->phase != JOB_DONE)
		turn_running(job, now_ms, orders);
	orders->wake_ms = wake_ms(job);
	if (job->phase != JOB_DONE)
		return;
	orders->reports_status = !job->has_reported;
	orders->releases = job->has_reported = true;
}

/* ---- the interface ---- */

void job_init(struct job *job, const struct run_options *options, msec_t now_ms)
{
	*job = (struct job){
		.options = options,
		.phase_end_ms = RUN_NEVER,
		.status = -1,
		.command_term_ms = JOB_LONG_AGO,
		.group_term_ms = JOB_LONG_AGO,
		.service_term_ms = JOB_LONG_AGO,
		.reaper_term_ms = JOB_LONG_AGO,
		.term_ms = RUN_NEVER,
		.kill_ms = RUN_NEVER,
		.limit_ms = RUN_NEVER,
		.first_kill_ms = RUN_NEVER,
	};
	if (options->wait_ms != RUN_NEVER)
		job->phase_end_ms = now_ms + (options->wait_ms ? options->wait_ms : ANSWER_MS);
}

struct job_orders job_step(struct job *job, const struct job_event *event, msec_t now_ms)
{
	struct job_orders orders = {.wake_ms = RUN_NEVER};

	switch (event->kind) {
	case JOB_TURN:
		job->has_stopped_worker = event->has_stopped_worker;
		turn(job, event->has_processes, now_ms, &orders);
		break;
	case JOB_READY:
		job->may_start = true;
		break;
	case JOB_LEASE:
		lease_renew(&job->lease, &event->lease);
		break;
	case JOB_MUST_EXIT:
		decide(job, event->number);
		break;
	case JOB_MUST_STOP:
		take_planned_stop(job, event, now_ms, &orders);
		break;
	case JOB_LOCK_LOST:
		lose_lock(job, JOB_NOTICE_STOPPING, now_ms, &orders);
		break;
	case JOB_KEY_STORED:
		job->phase = JOB_DONE;
		job->status = event->number;
		break;
	case JOB_SIGNAL:
		take_signal(job, &event->signal, now_ms, &orders);
		break;
	case JOB_SIGNALS_END:
		take_end_of_signals(job, now_ms);
		break;
	case JOB_FRONT_GONE:
		enter_danger(job, RUN_EXIT_SYSTEM, now_ms);
		break;
	case JOB_COMMAND_EXITED:
	case JOB_COMMAND_KILLED:
		take_end_of_command(job, event, now_ms, &orders);
		break;
	}
	return orders;
}
