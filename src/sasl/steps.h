#ifndef SASL_STEPS_H
#define SASL_STEPS_H

#include "src/base/bytes.h"
#include "src/io/loop.h"
#include "src/sasl/exchange.h"

/*
 * The exchange of one that connects, over a loop: a step may wait for a KDC, so another thread
 * takes it. One at a time:
 *
 *	steps = steps_new(loop, login, "zookeeper/_HOST", host, on_step, data);
 *	steps_take(steps, token);	... on_step(outcome, answer, data)
 *	steps_free(steps);
 */
struct steps;

/* The answer is valid until the next step. */
typedef void steps_on_step(enum exchange_outcome outcome, struct bytes answer, void *data);

/*
 * service: for GSSAPI, the principal of who accepts. Without a host, or with _HOST, it is the one
 * that the connection goes to.
 */
struct steps *steps_new(struct loop *loop, struct login *login, const char *service,
			const char *host, steps_on_step *on_step, void *data);
/* In the middle of a step, too: nothing is called any more. Takes NULL. */
void steps_free(struct steps *steps);

/* The token is copied. on_step is not called before the loop turns. */
void steps_take(struct steps *steps, struct bytes token);
bool steps_is_working(const struct steps *steps);
/* After a step that FAILED: exchange_error. */
const char *steps_error(const struct steps *steps);

#endif
