#ifndef REPLICA_IO_SURVEY_H
#define REPLICA_IO_SURVEY_H

#include <stdbool.h>
#include <stddef.h>

#include "replica/admin/view.h"
#include "replica/zab/quorum_server.h"
#include "src/io/loop.h"

/*
 * How the other servers of the ensemble are, by their own words: each is asked for srvr at its
 * client port, all at once, and has SURVEY_TIMEOUT_MS to answer. Servers of Apache answer, too.
 * What is younger than SURVEY_AGE_MS is not asked anew, however often the page is read.
 */
enum { SURVEY_TIMEOUT_MS = 700, SURVEY_AGE_MS = 2000 };

struct survey;
typedef void survey_done_fn(void *data);

/* done is called whenever a survey that was begun is over; never by a function of this header. */
struct survey *survey_new(struct loop *loop, survey_done_fn *done, void *data);
void survey_free(struct survey *survey); /* takes NULL */

/*
 * Begin one. False: the last is young enough. default_port is that of servers whose line has no
 * client part; 0 or less: none. myid is not asked.
 */
bool survey_begin(struct survey *survey, const struct quorum_server *servers, size_t count,
		  int64_t myid, int default_port);

/* What the last one has found; valid until the next begins. The own is ADMIN_MEMBER_UNKNOWN. */
struct admin_member *survey_members(struct survey *survey, size_t *ret_count);

#endif
