/* Whether a file still has a descriptor, asked again and again about the same processes. */
#include "fs/handle/holder.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "t/unit/lib/cmocka.h"

struct shell {
	pid_t pid;
	int socket;
};

/* For each byte that it reads, the child redirects its output to the file with that number. */
static struct shell start_shell(const int files[2])
{
	int pair[2];
	char number;
	pid_t pid;

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, pair), 0);
	pid = fork();
	assert_true(pid >= 0);
	if (pid > 0) {
		assert_int_equal(close(pair[1]), 0);
		return (struct shell){.pid = pid, .socket = pair[0]};
	}
	(void)close(pair[0]);
	while (read(pair[1], &number, 1) == 1 && dup2(files[number != 0], STDOUT_FILENO) >= 0 &&
	       (number == 0 || close(files[0]) == 0) && write(pair[1], &number, 1) == 1)
		continue;
	_exit(0);
}

/* After a redirection to file 1, the child has no descriptor of file 0. */
static void redirect(const struct shell *shell, char number)
{
	assert_int_equal(write(shell->socket, &number, 1), 1);
	assert_int_equal(read(shell->socket, &number, 1), 1);
}

static void end_shell(const struct shell *shell)
{
	assert_int_equal(close(shell->socket), 0);
	assert_int_equal(waitpid(shell->pid, NULL, 0), shell->pid);
}

static void a_shell_holds_its_output_until_it_redirects_it(void **state)
{
	const int files[2] = {memfd_create("first", 0), memfd_create("second", 0)};
	struct held_file file = {.flags = O_RDWR};
	struct holders holders;
	struct stat status;

	holders_init(&holders);
	if (!holders.can_tell)
		skip();
	assert_int_equal(fstat(files[0], &status), 0);
	file.ino = status.st_ino;
	for (int i = 0; i < 2; i++) {
		const struct shell shell = start_shell(files);

		file.last_pid = holder_last_pid(&holders);
		redirect(&shell, 0);
		assert_true(holder_glance(&holders, &file, shell.pid).holds);
		assert_true(holder_glance(&holders, &file, shell.pid).holds);
		assert_int_equal(holder_find(&holders, &file, shell.pid, false, 0), FOUND_HOLDER);
		redirect(&shell, 1);
		assert_false(holder_glance(&holders, &file, shell.pid).holds);
		assert_int_equal(holder_find(&holders, &file, shell.pid, false, 0), FOUND_NONE);
		end_shell(&shell);
	}
	holders_release(&holders);
}

static void a_descriptor_at_another_position_does_not_count(void **state)
{
	int fd = memfd_create("file", 0);
	struct held_file file = {.flags = O_RDWR};
	struct holders holders;
	struct stat status;

	holders_init(&holders);
	if (!holders.can_tell)
		skip();
	assert_int_equal(write(fd, "abc", 3), 3);
	assert_int_equal(fstat(fd, &status), 0);
	file.ino = status.st_ino;
	file.position = 3;
	assert_true(holder_glance(&holders, &file, getpid()).holds);
	file.position = 2;
	assert_false(holder_glance(&holders, &file, getpid()).holds);
	assert_int_equal(close(fd), 0);
	holders_release(&holders);
}

static void a_glance_says_that_it_has_skipped_high_descriptors(void **state)
{
	int low = memfd_create("file", 0);
	int high = fcntl(low, F_DUPFD, HOLDER_GLANCE_MAX);
	struct held_file file = {.flags = O_RDWR};
	struct holders holders;
	struct glance glance;
	struct stat status;

	holders_init(&holders);
	if (!holders.can_tell)
		skip();
	assert_int_equal(fstat(high, &status), 0);
	assert_int_equal(close(low), 0);
	file.ino = status.st_ino;
	file.last_pid = holder_last_pid(&holders);
	glance = holder_glance(&holders, &file, getpid());
	assert_true(glance.has_descriptors && !glance.holds && !glance.is_complete);
	assert_int_equal(holder_find(&holders, &file, getpid(), false, 0), FOUND_HOLDER);
	assert_int_equal(close(high), 0);
	holders_release(&holders);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_shell_holds_its_output_until_it_redirects_it),
		cmocka_unit_test(a_descriptor_at_another_position_does_not_count),
		cmocka_unit_test(a_glance_says_that_it_has_skipped_high_descriptors),
	};

	return cmocka_run_group_tests_name("holders", tests, NULL, NULL);
}
