#ifndef ZAB_ANNOUNCE_H
#define ZAB_ANNOUNCE_H

#include "replica/zab/zab.h"

/* Tells the application which role this server has, and when it begins to serve. */

void zab_take_role(struct zab *zab, enum zab_state state, uint32_t epoch, bool is_serving);
/* The epoch is established, and its history delivered. */
void zab_serve(struct zab *zab, uint32_t epoch);

#endif
