/* The event loop's clock and hooks. */
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/io/loop.h"
#include "t/unit/lib/cmocka.h"

static int setup(void **state)
{
	*state = mem_zalloc(sizeof(struct loop));
	return loop_init(*state);
}

static int teardown(void **state)
{
	assert_int_equal(loop_release(*state), 0);
	free(*state);
	return 0;
}

static void time_stands_still_outside_a_turn_until_it_is_read(void **state)
{
	enum { WORK_MS = 20 };
	struct loop *loop = *state;
	uint64_t begin = uv_hrtime();
	msec_t begin_ms = loop_now_ms(loop);

	while (uv_hrtime() - begin < (uint64_t)WORK_MS * 1000000)
		;
	assert_int_equal(loop_now_ms(loop), begin_ms);
	loop_catch_up(loop);
	assert_true(loop_now_ms(loop) >= begin_ms + WORK_MS);
}

struct counting_hook {
	struct loop_hook hook;
	struct loop *loop;
	int runs;
	int again_until;
};

static void count_run(struct loop_hook *hook)
{
	struct counting_hook *counting = list_item(hook, struct counting_hook, hook);

	if (++counting->runs < counting->again_until)
		loop_again(counting->loop);
}

static void hooks_run_before_the_loop_blocks(void **state)
{
	struct loop *loop = *state;
	struct counting_hook first = {.loop = loop};
	struct counting_hook second = {.loop = loop, .again_until = 3};

	uv_ref((uv_handle_t *)&loop->prepare); /* A loop with nothing to wait for makes no turn. */
	loop_hook_add(loop, &first.hook, count_run);
	loop_hook_add(loop, &second.hook, count_run);
	loop_turn(loop, false);
	assert_int_equal(first.runs, 3);
	assert_int_equal(second.runs, 3);
	loop_hook_remove(&first.hook);
	loop_turn(loop, false);
	assert_int_equal(first.runs, 3);
	assert_int_equal(second.runs, 4);
	loop_hook_remove(&second.hook);
}

static void close_next(uv_handle_t *handle)
{
	uv_close(handle->data, NULL);
}

static void a_release_finishes_closes_that_cause_others(void **state)
{
	uv_timer_t first, second;
	struct loop loop;

	assert_int_equal(loop_init(&loop), 0);
	assert_int_equal(uv_timer_init(&loop.uv, &first), 0);
	assert_int_equal(uv_timer_init(&loop.uv, &second), 0);
	first.data = &second;
	uv_close((uv_handle_t *)&first, close_next);
	assert_int_equal(loop_release(&loop), 0);
}

static void a_loop_that_was_stopped_before_it_ran_is_released(void **state)
{
	struct loop loop;

	assert_int_equal(loop_init(&loop), 0);
	loop_stop(&loop);
	assert_int_equal(loop_release(&loop), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(time_stands_still_outside_a_turn_until_it_is_read),
		TEST(hooks_run_before_the_loop_blocks),
		cmocka_unit_test(a_release_finishes_closes_that_cause_others),
		cmocka_unit_test(a_loop_that_was_stopped_before_it_ran_is_released),
	};

	return cmocka_run_group_tests_name("loop", tests, NULL, NULL);
}
