#ifndef FS_ASK_H
#define FS_ASK_H

#include "fs/past/past.h"
#include "src/zk/past.h"

/*
 * Send a question about the past. then runs once, never before this returns: with 0 and the
 * answer, or with an errno and NULL. If the result is not 0 but an errno, then does not run.
 *
 * A zxid that this session has not seen may come from another member, so a sync goes first.
 */
typedef void (*ask_then_fn)(void *data, int error, const struct zk_past_answer *answer);
int ask_past(struct past *past, const struct zk_past_question *question, ask_then_fn then,
	     void *data);

/* Parse the name of a file or directory as a WHEN. 0, ENOENT for a hidden name, or EINVAL. */
int ask_parse_when(struct past *past, const char *name, struct zk_when *ret_when);

/* An errno can't name the span of the history, so the log and .zkfs/status have a sentence. */
void ask_report(struct past *past, struct bytes sentence);

/* The client is gone. */
void ask_fail_all(struct past *past);

#endif
