#ifndef RUN_WITNESS_H
#define RUN_WITNESS_H

#include <signal.h>
#include <sys/types.h>

/*
 * A process cannot tell whether a signal was sent to it or to its group, so the front asks two
 * children that only collect signals. One is in the group, and the other is not:
 *
 *	inside  outside  the sender has signalled
 *	no      no       the front
 *	yes     no       the group
 *	yes     yes      each process of this executable, as with pidof(8)
 *
 * If systemd or an outer zkrun has signalled a witness, it has signalled the whole service. A
 * sender outside the PID namespace has no ID. It counts as one of those if it has signalled both
 * witnesses, and has added SIGCONT as they do, which kill(1) and killall(1) don't.
 */
enum { WITNESS_OUTSIDE, WITNESS_INSIDE, WITNESS_COUNT };

struct witness {
	pid_t pid;
	int fd; /* readable when the witness has seen a signal; -1: it is gone */
};

/*
 * signal_fd is a signalfd(2) for all signals, which are blocked. argv has the strings that ps(1)
 * shows. Returns 0 or a negative errno.
 */
int witnesses_start(struct witness witnesses[WITNESS_COUNT], int signal_fd, char **argv);
/*
 * Get those of the caller's pending signals that went to its group, and those that went to the
 * whole service. Each witness has a second to answer.
 */
void witnesses_ask(struct witness witnesses[WITNESS_COUNT], sigset_t *ret_group,
		   sigset_t *ret_service);
/* End the processes, and reap them. */
void witnesses_stop(struct witness witnesses[WITNESS_COUNT]);

#endif
