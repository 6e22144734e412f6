#ifndef RUN_ROSTER_H
#define RUN_ROSTER_H

#include "src/base/buf.h"
#include "src/base/proc.h"

/* A roster names the programs that zkrun signals, each once. Zero is an empty one. */
enum { ROSTER_PROGRAMS_MAX = 20 }; /* they fit into one message */

struct roster {
	struct roster_program {
		struct proc_process first;
		size_t process_count;
	} programs[ROSTER_PROGRAMS_MAX];
	size_t count;
	size_t omitted_count; /* processes of further programs */
};

void roster_add(struct roster *roster, const struct proc_process *process);
/* Append text such as "gzip (pid 42), nginx (pid 43 and 4 more)". */
void roster_format(const struct roster *roster, struct buf *text);

#endif
