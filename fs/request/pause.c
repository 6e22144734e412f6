#include "fs/request/pause.h"

#include "fs/request/timer.h"
#include "src/base/assert.h"
#include "src/base/mem.h"

struct pause {
	uv_timer_t timer;
	struct request *request; /* held */
	struct node *node;       /* held */
	pause_fn then;
};

static void end_pause(struct pause *pause)
{
	node_drop(pause->request->fs->nodes, pause->node);
	request_drop(pause->request);
	uv_close((uv_handle_t *)&pause->timer, loop_free_data);
}

static void on_withdraw(struct request *request, int error)
{
	end_pause(request->data);
}

static void on_timer(uv_timer_t *timer)
{
	struct pause *pause = timer->data;

	pause->request->on_withdraw = NULL;
	pause->then(pause->request, pause->node);
	end_pause(pause);
}

void pause_request(struct request *request, struct node *node, pause_fn then)
{
	struct pause *pause = mem_alloc(sizeof(*pause));

	ASSERT(!request->answered);
	*pause = (struct pause){
		.request = request_hold(request), .node = node_hold(node), .then = then};
	request->data = pause;
	request->on_withdraw = on_withdraw;
	timer_init(&pause->timer, request->fs, pause);
	timer_start(&pause->timer, on_timer, 1);
}
