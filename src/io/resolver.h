#ifndef IO_RESOLVER_H
#define IO_RESOLVER_H

#include "src/base/list.h"
#include "src/base/msec.h"
#include "src/io/address.h"
#include "src/io/loop.h"

/*
 * The host names of a loop, with the last known addresses of each.
 *
 * Whoever needs a name watches it. All watches of a name share one struct resolution, and at most
 * one look-up of it runs at a time, in the background. A look-up that fails leaves the addresses
 * as they were.
 *
 * A name from the configuration is kept: it is looked up again and again, so that its addresses
 * are known before DNS fails. Other names may be chosen by a peer, so they are forgotten with
 * their last watch, and only a limited number of them is looked up at a time.
 */
enum {
	/* Between two look-ups of a kept name: after a success, and after a failure. */
	RESOLVER_REFRESH_MS = 30000,
	RESOLVER_RETRY_MS = 2000,
	/* How long a kept name outlives its last watch, for an owner that is being replaced. */
	RESOLVER_MEMORY_MS = 600000,
	/* While this many look-ups run, one of a name that is not kept fails. */
	RESOLVER_LOOKUPS_MAX = 128,
};

struct resolution {
	struct address_list addresses; /* from the last look-up that succeeded; the ports are 0 */
	const char *error; /* a constant phrase; NULL if the last finished look-up succeeded */
	bool is_pending;   /* a look-up is running */
	msec_t asked_ms;   /* when the last look-up began */
};

/* Embedded in its owner, and all zero at first. The fields are the resolver's. */
struct resolver_watch {
	struct list link;
	struct resolver_name *name;
	void (*on_answer)(void *data);
	void *data;
};

/*
 * Both begin a look-up, unless one is running or none can begin (see is_pending). on_answer, which
 * may be NULL, is called whenever a look-up of the name has finished, and never from a function of
 * this header. It may call all of them. Watches do not keep the loop running.
 */
void resolver_watch(struct loop *loop, struct resolver_watch *watch, const char *name,
		    void (*on_answer)(void *data), void *data);
void resolver_keep(struct loop *loop, struct resolver_watch *watch, const char *name,
		   void (*on_answer)(void *data), void *data);

/* Does nothing if the watch is not in use. Every watch must end before its loop does. */
void resolver_unwatch(struct resolver_watch *watch);

/* Begins a look-up now, unless one is running. */
void resolver_refresh(struct resolver_watch *watch);

/* The result is valid as long as the watch is. */
const struct resolution *resolver_result(const struct resolver_watch *watch);

/*
 * The first address of a name, for listening there. It is the last known one if somebody watches
 * the name; otherwise this blocks for a look-up. Returns 0, or -EADDRNOTAVAIL.
 */
int resolver_first_address(struct loop *loop, const char *host, union address *ret_address);
/* The same without blocking: it fails for a name whose addresses are not known yet. */
int resolver_known_address(struct loop *loop, const char *host, union address *ret_address);

/* For loop_release. Takes NULL. */
void resolver_free(struct resolver *resolver);

#endif
