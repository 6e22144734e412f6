#ifndef RUN_MESSAGE_H
#define RUN_MESSAGE_H

#include <poll.h>

#include "src/run/lease.h"
#include "src/run/run.h"

/* The parts of zkrun send each other these records over socket pairs. */
enum message_kind {
	/* From the front to the reaper: */
	MESSAGE_SIGNAL,         /* number: a signal that was sent to the front alone */
	MESSAGE_GROUP_SIGNAL,   /* number: a signal that was sent to the process group */
	MESSAGE_SERVICE_SIGNAL, /* number: a signal that was sent to each process of the service */
	/* From the reaper to the front, which reports all its signals and then returns this: */
	MESSAGE_SIGNALS_END,
	/* From the task to the reaper, and from there to the front: */
	MESSAGE_NOTE, /* text: a line for standard error */
	MESSAGE_EXIT, /* number: the exit status */
	/* From the task to the reaper: */
	MESSAGE_LEASE,  /* number: the lock's descriptor; token and lease */
	MESSAGE_START,  /* number: the ID of the path's mount */
	MESSAGE_STOP,   /* number: the exit status; text: the reason; end_ms: see JOB_MUST_STOP */
	MESSAGE_LOST,   /* text: the reason */
	MESSAGE_STORED, /* number: the exit status */
	/* From the reaper to the task: */
	MESSAGE_ENDED, /* number: the status of the command */
	MESSAGE_STORE,
};

struct message {
	enum message_kind kind;
	int number;
	int count; /* of a signal */
	int64_t token;
	struct lease_answer lease;
	msec_t end_ms;
	char text[1024];
};

/* Returns 0 or a negative errno. */
int message_open(int ret_fds[2]);
/* These never wait. The message is dropped if its reader is gone, or has about 100 unread ones. */
void message_send(int fd, const struct message *message);
void message_send_number(int fd, enum message_kind kind, int number);
void message_send_text(int fd, enum message_kind kind, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Returns 0, -EAGAIN if no message waits, or -EPIPE if the sender is gone. */
int message_receive(int fd, struct message *ret_message);

/* poll(2) until a time of msec_monotonic. Returns whether a descriptor is ready. */
bool message_poll(struct pollfd *fds, nfds_t count, msec_t end_ms);

#endif
