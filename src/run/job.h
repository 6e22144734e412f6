#ifndef RUN_JOB_H
#define RUN_JOB_H

#include "src/run/lease.h"
#include "src/run/run.h"

/*
 * A job is the command and all its descendants. This pure state machine decides when it starts,
 * which signals it gets, when its lock is released, and the exit status. Events and the time go in,
 * and orders come out; reaper.c connects both to the system.
 *
 *	WAITING --> RUNNING --> ENDED --> DRAINING --> STORING --> DONE
 *	   ^-----------' (watch)
 *
 * Invariants:
 *  1. Once the lock is in danger, all processes get SIGTERM unless they have had it, and SIGKILL
 *     no later than lease_kill_ms(). No option changes that.
 *  2. While the lock is safe, a process gets SIGKILL only after SIGTERM and the grace period, or
 *     because a stopping mount waits no longer. The command gets neither unless the mount stops.
 *     A recent SIGTERM to the process group or the service stands for zkrun's own.
 *  3. The lock is released only when no process is left, or after a success with --keep.
 *  4. The key of --once is stored only after a success, and before the release.
 *  5. The first reason to exit gives the status. A 0 changes only if --once or --keep could not
 *     do its work, or if zkrun has stopped a worker: a process that is in the session of zkrun's
 *     caller or of the command. If a stop signal has asked the command to end, its workers are
 *     meant to end too, and its status stays.
 */
enum job_phase {
	JOB_WAITING, /* no command runs */
	JOB_RUNNING,
	JOB_ENDED,    /* the signals that have reached zkrun are being collected */
	JOB_DRAINING, /* the remaining processes have their grace period */
	JOB_STORING,  /* the task stores the key */
	JOB_DONE,
};

struct job {
	const struct run_options *options;
	enum job_phase phase;
	msec_t phase_end_ms; /* when WAITING, ENDED or STORING gives up */
	int status;          /* -1: not decided. Once it is, no command starts */
	bool may_start;
	bool has_reported;
	int question_count; /* how often the front has still to answer asks_for_signals */
	struct lease lease;
	/* Why the job ends: */
	bool is_in_danger;
	bool is_mount_stopping;
	bool was_told_to_stop; /* by a signal */
	bool was_killed;       /* a signal has ended the command */
	bool needs_workers;    /* the command has ended without a stop signal */
	bool has_stopped_worker;
	/* When a SIGTERM from outside has last arrived, or a time long ago: */
	msec_t command_term_ms;
	msec_t group_term_ms;
	msec_t service_term_ms;
	msec_t reaper_term_ms; /* only while it is not known whether the command has got one too */
	/* When zkrun sends its own signals, or RUN_NEVER: */
	msec_t term_ms;
	msec_t kill_ms;
	msec_t limit_ms; /* the latest SIGKILL for which a stopping mount still waits */
	bool has_sent_term;
	msec_t first_kill_ms; /* RUN_NEVER until SIGKILL has been sent */
	msec_t next_kill_ms;
};

enum job_event_kind {
	/* The driver ends each turn of its loop with this event. Only its orders have wake_ms. */
	JOB_TURN,
	/* From the task: */
	JOB_READY,      /* the command may start */
	JOB_LEASE,      /* lease */
	JOB_MUST_EXIT,  /* number: the status; the command does not run, or is exiting */
	JOB_MUST_STOP,  /* number: the status; end_ms: how long the mount waits for the release */
	JOB_LOCK_LOST,  /* the lock is gone, or can't be renewed */
	JOB_KEY_STORED, /* number: 0, or the status after a failure */
	/* From the front: */
	JOB_SIGNAL,      /* signal */
	JOB_SIGNALS_END, /* the answer to asks_for_signals, after all earlier signals */
	JOB_FRONT_GONE,
	/* From the kernel: */
	JOB_COMMAND_EXITED, /* number: its status */
	JOB_COMMAND_KILLED, /* number: the signal */
};

enum job_signal_target { JOB_TO_FRONT, JOB_TO_GROUP, JOB_TO_SERVICE, JOB_TO_REAPER };

struct job_signal {
	int number;
	enum job_signal_target target;
	bool has_reached_command; /* the sender has signalled the command too */
	bool is_ignored;          /* zkrun was started with SIG_IGN for it */
};

struct job_event {
	enum job_event_kind kind;
	int number;
	msec_t end_ms;
	struct lease_answer lease;
	struct job_signal signal;
	/* For JOB_TURN: */
	bool has_processes;      /* the command or a descendant exists */
	bool has_stopped_worker; /* a sweep has found one, at any time so far */
};

/* What the user is told, besides the names of the processes that get a signal. */
enum job_notice {
	JOB_NO_NOTICE,
	JOB_NOTICE_STOPPING, /* the task's reason */
	JOB_NOTICE_UNCONFIRMED,
	JOB_NOTICE_NO_ANSWER,
	JOB_NOTICE_SURVIVOR,
	JOB_NOTICE_KEY_NOT_STORED,
	JOB_NOTICE_KEY_UNKNOWN,
};

/* A signal for all processes of the job. Those that have just got it from outside are spared. */
struct job_sweep {
	int number; /* 0, SIGTERM or SIGKILL */
	bool spares_command;
	bool spares_group;
	bool spares_service; /* the control group; only with spares_group */
};

/* The driver carries these out in their order. */
struct job_orders {
	enum job_notice notice;
	int forwarded_signal; /* for the command alone, or 0 */
	struct job_sweep sweep;
	bool starts_command;
	bool tells_end;        /* tell the task that the command has ended */
	bool asks_for_signals; /* the front answers with JOB_SIGNALS_END */
	bool stores_key;       /* the task answers with JOB_KEY_STORED */
	bool reports_status;   /* the front exits, even if the reaper must stay */
	bool releases;         /* release the lock and exit */
	msec_t wake_ms;        /* the latest time for the next JOB_TURN */
};

void job_init(struct job *job, const struct run_options *options, msec_t now_ms);
struct job_orders job_step(struct job *job, const struct job_event *event, msec_t now_ms);

#endif
