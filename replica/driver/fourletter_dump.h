#ifndef REPLICA_IO_FOURLETTER_DUMP_H
#define REPLICA_IO_FOURLETTER_DUMP_H

#include "replica/driver/fourletter.h"

/* This is the first step of dump, which lists sessions, their ephemerals, and connections. */
void fourletter_dump(struct fourletter_listing *listing, const struct fourletter_view *view,
		     struct buf *answer);

/* Replace the listing's rows with space for count_max new ones. */
void fourletter_reset_rows(struct fourletter_listing *listing, size_t count_max);

#endif
