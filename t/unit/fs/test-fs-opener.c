#include "t/unit/lib/cmocka.h"

#include <pthread.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "fs/host/process.h"

static void *group_of_this_thread(void *data)
{
	struct process process = process_of_thread((pid_t)syscall(SYS_gettid));

	if (process.group == process_group_of_thread((pid_t)syscall(SYS_gettid)))
		*(pid_t *)data = process.group;
	return NULL;
}

static void a_thread_is_known_by_its_group(void **state)
{
	pthread_t thread;
	pid_t group = 0;

	assert_int_equal(pthread_create(&thread, NULL, group_of_this_thread, &group), 0);
	assert_int_equal(pthread_join(thread, NULL), 0);
	assert_int_equal(group, getpid());
	assert_int_equal(process_group_of_thread(getpid()), getpid());
	assert_true(opener_is_process_of(getpid(), getpid()));
}

static void a_zombie_is_dead_and_then_unknown(void **state)
{
	siginfo_t info;
	pid_t child = fork();

	assert_true(child >= 0);
	if (child == 0)
		_exit(0);
	/* Wait until it is a zombie, and leave it one. */
	assert_int_equal(waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT), 0);
	assert_int_equal(process_of_thread(child).group, child);
	assert_true(process_of_thread(child).is_dead);
	assert_true(opener_has_ended(child));
	assert_int_equal(waitpid(child, NULL, 0), child);
	assert_int_equal(process_of_thread(child).group, 0);
	assert_int_equal(process_group_of_thread(child), 0);
	assert_true(opener_has_ended(child));
}

static void a_living_parent_is_an_ancestor(void **state)
{
	pid_t parent = getppid();

	assert_false(opener_has_ended(parent));
	assert_false(opener_is_process_of(parent, getpid()));
	assert_false(opener_is_process_of(0, getpid()));
	assert_true(opener_is_ancestor(parent, getpid()));
	assert_false(opener_is_ancestor(getpid(), parent));
	assert_false(opener_is_ancestor(1, getpid()));
	assert_false(opener_is_ancestor(0, getpid()));
	assert_int_equal(process_of_thread(0).group, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_thread_is_known_by_its_group),
		cmocka_unit_test(a_zombie_is_dead_and_then_unknown),
		cmocka_unit_test(a_living_parent_is_an_ancestor),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
