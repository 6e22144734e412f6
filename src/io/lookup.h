#ifndef IO_LOOKUP_H
#define IO_LOOKUP_H

#include "src/io/address.h"
#include "src/io/loop.h"

/*
 * Calls of getaddrinfo(3), each on a thread of its own. Only resolver.c uses this module.
 *
 * The threads are not libuv's, because that pool also runs OCSP requests and Kerberos steps, which
 * can occupy all of it. Nobody waits for a thread: a program ends at once, even if its name server
 * is silent.
 */
struct lookups;

/* Runs on the loop. Either error is NULL and there is an address, or error is a constant phrase. */
typedef void lookup_on_done(const struct address_list *addresses, const char *error, void *data);

/* Look-ups do not keep the loop running. */
struct lookups *lookups_new(struct loop *loop, lookup_on_done *on_done);
/* The results of unfinished look-ups are dropped. Not from within on_done. */
void lookups_free(struct lookups *lookups);

/* Returns 0, and on_done follows in a later turn; or a negative errno if no thread can start. */
int lookups_begin(struct lookups *lookups, const char *name, void *data);

/* Blocks, and adds to an empty list. Returns NULL, or an error as in lookup_on_done. */
const char *lookup_now(const char *name, struct address_list *addresses);

#endif
