#ifndef TLS_FRESHNESS_H
#define TLS_FRESHNESS_H

#include <time.h>

/*
 * When a piece of revocation data, a CRL or an OCSP response, is fetched again.
 *
 * The manual promises data that is at most FRESHNESS_AGE_S old. The refresh starts earlier, so that
 * the promise holds while the source answers. Older data is still used, with a warning.
 */
enum {
	FRESHNESS_AGE_S = 300,
	FRESHNESS_REFRESH_S = 240,
	FRESHNESS_RETRY_S = 5,        /* between two tries for a connection */
	FRESHNESS_TIMER_RETRY_S = 30, /* between two tries by the timer */
};

struct freshness {
	time_t asked_s;
	time_t taken_s;       /* 0: there is no data */
	time_t next_update_s; /* as the data says; 0: it does not say */
	time_t warned_s;
	bool is_awaited;
};

bool freshness_is_due(const struct freshness *freshness, time_t now_s, time_t retry_s);
void freshness_ask(struct freshness *freshness, time_t now_s);
void freshness_take(struct freshness *freshness, time_t now_s, time_t next_update_s);

/* Call it at each use of the data. True for old data, at most once in FRESHNESS_AGE_S. */
bool freshness_needs_warning(struct freshness *freshness, time_t now_s);

#endif
