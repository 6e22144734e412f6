#ifndef ZAB_LEADER_SUSPECT_H
#define ZAB_LEADER_SUSPECT_H

#include "replica/zab/zab.h"

/* What a suspect does if it is elected (zab/suspect.h). */

/* An elected suspect takes its next step. False: it waits. */
bool leader_suspect_advance(struct zab *zab);

#endif
