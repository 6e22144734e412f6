#ifndef RUN_FRONT_H
#define RUN_FRONT_H

#include "src/run/run.h"

/* Start the reaper, and represent it to the caller of zkrun. Returns the exit status. */
int front_run(const struct run_options *options);

#endif
