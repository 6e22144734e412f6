/*
 * nullquorum: the least that three servers do for a write of 1 KiB, with one in flight.
 *
 *	nullquorum DIRECTORY SECONDS WRITERS
 *
 * Three processes pass ZAB's messages over TCP, write a block past the page cache with a sync, and
 * do nothing else: no parsing, no tree, no database, not even an event loop. What they take is the
 * kernel's and the disk's, and no server can take less.
 *
 *	client -> near follower -> leader	the request
 *	leader -> both followers		PROPOSAL; then each writes
 *	followers -> leader			ACK
 *	leader -> both followers		COMMIT
 *	near follower -> client			the reply
 *
 * WRITERS is 3, or 2 for a leader that leaves the disk to its followers. Prints one line of "name
 * value" pairs: ops_per_s, and cpu_us of the three for an operation.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "t/bench/tool.h"

enum {
	LARGE_SIZE = 1100, /* a request, a PROPOSAL */
	SMALL_SIZE = 20,   /* an ACK, a COMMIT, a reply */
	BLOCK_SIZE = 4096,
	BLOCK_COUNT = 1024,
};

enum role { LEADER, NEAR, FAR, CLIENT };

/* Of a connection, the end that is nearer to the leader, and the other. */
struct link {
	int up;
	int down;
};

struct quorum {
	struct link client, near, far;
	int logs[FAR + 1]; /* by role; -1: it writes none */
};

static alignas(BLOCK_SIZE) char block[BLOCK_SIZE];

/* ---- connections and logs ---- */

static struct link new_link(void)
{
	struct sockaddr_in address = {.sin_family = AF_INET,
				      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	struct sockaddr *any = (struct sockaddr *)&address;
	socklen_t size = sizeof(address);
	int listener = socket(AF_INET, SOCK_STREAM, 0);
	struct link link = {.down = socket(AF_INET, SOCK_STREAM, 0)};
	const int on = 1;

	if (bind(listener, any, size) != 0 || listen(listener, 1) != 0 ||
	    getsockname(listener, any, &size) != 0 || connect(link.down, any, size) != 0)
		die("no connection over loopback");
	link.up = accept(listener, NULL, NULL);
	if (setsockopt(link.up, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0 ||
	    setsockopt(link.down, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) != 0)
		die("no connection over loopback");
	(void)close(listener); /* nothing was written to it */
	return link;
}

static void put(int fd, size_t size)
{
	(void)send(fd, block, size, MSG_NOSIGNAL); /* an end is seen by the next get */
}

/* False: the other side has ended. */
static bool get(int fd, size_t size)
{
	return recv(fd, block, size, MSG_WAITALL) == (ssize_t)size;
}

static void write_block(int log, uint64_t number)
{
	if (log >= 0 && pwrite(log, block, BLOCK_SIZE,
			       (off_t)(number % BLOCK_COUNT) * BLOCK_SIZE) != BLOCK_SIZE)
		die("the log can't be written");
}

/* Filled ahead, so that a write changes nothing of the file system. */
static int new_log(const char *directory)
{
	int log = open(directory, O_TMPFILE | O_WRONLY | O_DIRECT | O_DSYNC, 0600);

	if (log < 0)
		die("DIRECTORY takes no file with O_DIRECT");
	for (uint64_t number = 0; number < BLOCK_COUNT; number++)
		write_block(log, number);
	return log;
}

/* ---- the roles ---- */

/* The far follower's ACK is read a round later, so that nobody waits for it. */
static void lead(const struct quorum *quorum)
{
	int near = quorum->near.up, far = quorum->far.up;

	for (uint64_t number = 0; get(near, LARGE_SIZE); number++) {
		put(near, LARGE_SIZE);
		put(far, LARGE_SIZE);
		write_block(quorum->logs[LEADER], number);
		if (!get(near, SMALL_SIZE))
			break;
		/* Without its own write it needs both. */
		if (quorum->logs[LEADER] < 0 && !get(far, SMALL_SIZE))
			break;
		put(near, SMALL_SIZE);
		put(far, SMALL_SIZE);
		if (quorum->logs[LEADER] >= 0 && number > 0 && !get(far, SMALL_SIZE))
			break;
	}
}

/* From the PROPOSAL to the COMMIT. False: the leader has ended. */
static bool follow(int leader, int log, uint64_t number)
{
	if (!get(leader, LARGE_SIZE))
		return false;
	write_block(log, number);
	put(leader, SMALL_SIZE);
	return get(leader, SMALL_SIZE);
}

static void follow_near(const struct quorum *quorum)
{
	for (uint64_t number = 0; get(quorum->client.up, LARGE_SIZE); number++) {
		put(quorum->near.down, LARGE_SIZE);
		if (!follow(quorum->near.down, quorum->logs[NEAR], number))
			break;
		put(quorum->client.up, SMALL_SIZE);
	}
}

static void follow_far(const struct quorum *quorum)
{
	for (uint64_t number = 0; follow(quorum->far.down, quorum->logs[FAR], number); number++)
		;
}

/* ---- the run ---- */

static bool is_end_of(enum role role, const struct quorum *quorum, int fd)
{
	switch (role) {
	case LEADER:
		return fd == quorum->near.up || fd == quorum->far.up;
	case NEAR:
		return fd == quorum->near.down || fd == quorum->client.up;
	case FAR:
		return fd == quorum->far.down;
	default:
		return fd == quorum->client.down;
	}
}

/* Each keeps its own ends alone, so that the end of one process is the end of all. */
static void take_role(const struct quorum *quorum, enum role role)
{
	const int ends[] = {quorum->client.up, quorum->client.down, quorum->near.up,
			    quorum->near.down, quorum->far.up,      quorum->far.down};

	for (size_t i = 0; i < sizeof(ends) / sizeof(ends[0]); i++)
		if (!is_end_of(role, quorum, ends[i]))
			(void)close(ends[i]); /* nothing was written to it */
}

static void start(const struct quorum *quorum, enum role role,
		  void (*serve)(const struct quorum *quorum))
{
	pid_t pid = fork();

	if (pid < 0)
		die("no process");
	if (pid > 0)
		return;
	take_role(quorum, role);
	serve(quorum);
	_exit(0);
}

static uint64_t ask_until(int server, uint64_t end_us)
{
	uint64_t count = 0;

	do {
		put(server, LARGE_SIZE);
		if (!get(server, SMALL_SIZE))
			die("a server has ended");
		count++;
	} while (clock_us() < end_us);
	return count;
}

/* Waits for their end. */
static double servers_cpu_us(void)
{
	struct rusage usage;

	while (wait(NULL) > 0)
		;
	(void)getrusage(RUSAGE_CHILDREN, &usage); /* its arguments are valid */
	return (double)(usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1e6 +
	       (double)(usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

int main(int argc, char **argv)
{
	uint64_t seconds = argc == 4 ? strtoul(argv[2], NULL, 10) : 0;
	struct quorum quorum;
	double count;

	if (seconds == 0 || (strcmp(argv[3], "2") != 0 && strcmp(argv[3], "3") != 0))
		die("usage: nullquorum DIRECTORY SECONDS 2|3");
	quorum = (struct quorum){.client = new_link(), .near = new_link(), .far = new_link()};
	quorum.logs[LEADER] = strcmp(argv[3], "3") == 0 ? new_log(argv[1]) : -1;
	quorum.logs[NEAR] = new_log(argv[1]);
	quorum.logs[FAR] = new_log(argv[1]);
	start(&quorum, LEADER, lead);
	start(&quorum, NEAR, follow_near);
	start(&quorum, FAR, follow_far);
	take_role(&quorum, CLIENT);
	count = (double)ask_until(quorum.client.down, clock_us() + seconds * 1000000);
	(void)close(quorum.client.down); /* all was answered */
	printf("ops_per_s %.0f cpu_us %.1f\n", count / (double)seconds, servers_cpu_us() / count);
	return 0;
}
