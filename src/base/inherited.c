#include "src/base/inherited.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/mem.h"

/* Without /proc, so many descriptors are tried. A container's limit can be a billion. */
enum { GUESSED_COUNT = 65536 };
enum { USUAL_FILE_LIMIT = 1024, FREE_FILES_MIN = 12, DAEMON_FREE_FILES_MIN = 32 };
enum { THREADS_MIN = 8, TRIAL_STACK_SIZE = 256 << 10 };

static int *kept_fds;
static size_t kept_count, kept_capacity;

static bool is_free(int fd)
{
	return fcntl(fd, F_GETFD) < 0;
}

/* open(2) returns the lowest free number. A chroot may lack /dev/null. */
static void fill_standard_descriptors(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (is_free(fd) && open("/dev/null", O_WRONLY) < 0)
			(void)open("/", O_RDONLY); /* a lack of descriptors is reported later */
}

rlim_t inherited_raise_file_limit(rlim_t wanted)
{
	struct rlimit limit = {RLIM_INFINITY, RLIM_INFINITY}, raised;

	(void)getrlimit(RLIMIT_NOFILE, &limit); /* fails only for wrong arguments */
	raised = (struct rlimit){wanted < limit.rlim_max ? wanted : limit.rlim_max, limit.rlim_max};
	if (raised.rlim_cur > limit.rlim_cur && setrlimit(RLIMIT_NOFILE, &raised) == 0)
		return raised.rlim_cur;
	return limit.rlim_cur;
}

static int check_files(int descriptor_count, struct error *ret_error)
{
	rlim_t limit = inherited_raise_file_limit(USUAL_FILE_LIMIT);
	int free_count = 0;

	for (int fd = 0; (rlim_t)fd < limit && free_count < descriptor_count; fd++)
		free_count += is_free(fd);
	if (free_count == descriptor_count)
		return 0;
	return error_set(ret_error, -EMFILE,
			 "the limit of %llu open files is too low; raise it with 'ulimit -n' or "
			 "LimitNOFILE",
			 (unsigned long long)limit);
}

int inherited_repair(struct error *ret_error)
{
	sigset_t none;

	/* These fail only for wrong arguments. */
	(void)signal(SIGXFSZ, SIG_IGN);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	fill_standard_descriptors();
	return check_files(FREE_FILES_MIN, ret_error);
}

static void *wait_at_gate(void *gate)
{
	(void)pthread_mutex_lock(gate);
	(void)pthread_mutex_unlock(gate);
	return NULL;
}

/* Only an attempt shows what the limits of the user and of all enclosing cgroups allow. */
static int check_threads(struct error *ret_error)
{
	pthread_mutex_t gate = PTHREAD_MUTEX_INITIALIZER;
	pthread_t threads[THREADS_MIN];
	pthread_attr_t small;
	int count = 0;

	/* With these arguments, only pthread_create can fail. */
	(void)pthread_attr_init(&small);
	(void)pthread_attr_setstacksize(&small, TRIAL_STACK_SIZE);
	(void)pthread_mutex_lock(&gate);
	while (count < THREADS_MIN &&
	       pthread_create(&threads[count], &small, wait_at_gate, &gate) == 0)
		count++;
	(void)pthread_mutex_unlock(&gate);
	for (int i = 0; i < count; i++)
		(void)pthread_join(threads[i], NULL);
	(void)pthread_attr_destroy(&small);
	if (count == THREADS_MIN)
		return 0;
	return error_set(
		ret_error, -EAGAIN,
		"only %d threads can be started; raise the limit with 'ulimit -u' or TasksMax",
		count);
}

int inherited_check_daemon(struct error *ret_error)
{
	int error = check_files(DAEMON_FREE_FILES_MIN, ret_error);

	return error ? error : check_threads(ret_error);
}

void inherited_repair_daemon(void)
{
	/* None of these can fail. */
	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGCHLD, SIG_DFL);
	(void)signal(SIGINT, SIG_DFL);
	(void)signal(SIGTERM, SIG_DFL);
	(void)umask((umask(0) & ~(mode_t)S_IRWXU) | S_IWOTH);
}

bool inherited_ignores_hangup(void)
{
	struct sigaction action;

	return sigaction(SIGHUP, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

void inherited_keep(int fd)
{
	kept_fds = mem_grow(kept_fds, kept_count, &kept_capacity, sizeof(fd));
	kept_fds[kept_count++] = fd;
}

static void close_if_inherited(int fd)
{
	for (size_t i = 0; i < kept_count; i++)
		if (kept_fds[i] == fd)
			return;
	if (fd > STDERR_FILENO && fcntl(fd, F_GETFD) == 0)
		(void)close(fd); /* this process has written nothing to it */
}

void inherited_close(void)
{
	DIR *open_files = opendir("/proc/self/fd");

	if (!open_files) {
		for (int fd = 0; fd < GUESSED_COUNT; fd++)
			close_if_inherited(fd);
		return;
	}
	for (const struct dirent *entry; (entry = readdir(open_files));)
		close_if_inherited((int)strtol(entry->d_name, NULL, 10));
	(void)closedir(open_files); /* it was only read */
}
