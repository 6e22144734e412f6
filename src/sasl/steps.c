#include "src/sasl/steps.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/sasl/principal.h"

struct steps {
	struct loop *loop;
	struct exchange *exchange;
	steps_on_step *on_step;
	void *data;
	uv_work_t work;
	bool is_working;
	bool is_freed; /* while it was working */
	struct buf token;
	enum exchange_outcome outcome;
	struct bytes answer;
};

/* A realm is found by the host. */
static struct exchange *connect_to(struct login *login, const char *service, const char *host)
{
	struct exchange *exchange;
	struct principal principal;
	int error = principal_parse(service, &principal);

	ASSERT(!error); /* whoever configured it has checked it */
	if (!principal.host || strcmp(principal.host, "_HOST") == 0) {
		free(principal.host);
		principal.host = mem_strdup(host);
		for (char *at = principal.host; *at; at++)
			*at = (char)tolower((unsigned char)*at);
	}
	exchange = exchange_connect(login, principal.service, principal.host);
	principal_release(&principal);
	return exchange;
}

struct steps *steps_new(struct loop *loop, struct login *login, const char *service,
			const char *host, steps_on_step *on_step, void *data)
{
	struct steps *steps = mem_zalloc(sizeof(*steps));

	steps->loop = loop;
	steps->exchange = connect_to(login, service, host);
	steps->on_step = on_step;
	steps->data = data;
	buf_init(&steps->token, SIZE_MAX); /* of a frame, which has a maximum */
	return steps;
}

static void free_now(struct steps *steps)
{
	exchange_free(steps->exchange);
	buf_release(&steps->token);
	free(steps);
}

void steps_free(struct steps *steps)
{
	if (!steps)
		return;
	steps->is_freed = true;
	if (!steps->is_working)
		free_now(steps);
}

/* ---- a step ---- */

static void step(uv_work_t *work)
{
	struct steps *steps = work->data;

	steps->outcome = exchange_step(steps->exchange, buf_bytes(&steps->token), &steps->answer);
}

static void after_step(uv_work_t *work, int status)
{
	struct steps *steps = work->data;

	steps->is_working = false;
	if (steps->is_freed)
		free_now(steps);
	else
		steps->on_step(steps->outcome, steps->answer, steps->data);
}

void steps_take(struct steps *steps, struct bytes token)
{
	int error;

	ASSERT(!steps->is_working);
	buf_reset(&steps->token);
	buf_append(&steps->token, token.data, bytes_size(token));
	steps->work.data = steps;
	steps->is_working = true;
	error = uv_queue_work(&steps->loop->uv, &steps->work, step, after_step);
	ASSERT(!error); /* it only fails without a function */
}

bool steps_is_working(const struct steps *steps)
{
	return steps->is_working;
}

const char *steps_error(const struct steps *steps)
{
	return exchange_error(steps->exchange);
}
