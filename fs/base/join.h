#ifndef FS_JOIN_H
#define FS_JOIN_H

#include "src/base/list.h"

/* A join runs then after join_end, and a join_done for each join_wait. */
struct join *join_begin(void (*then)(void *data, int error), void *data);
struct join *join_wait(struct join *join); /* returns join, as the data of join_done */
void join_done(void *join, int error);     /* the first error counts */
void join_end(struct join *join);

/* A list of callbacks that wait for the same thing. Each runs once, in order; then may be NULL. */
void waiters_add(struct list *waiters, void (*then)(void *data, int error), void *data);
void waiters_wake(struct list *waiters, int error);

#endif
