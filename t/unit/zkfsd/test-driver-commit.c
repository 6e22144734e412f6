/*
 * Commits on the loop thread. Whom they wait for: those, too, whose requests came
 * while the one before was under way; and that a leader sends before it commits. Drivers
 * on a real loop, and two clients, one request each. A turn may be late for what it is
 * to show, so each is tried until it shows it.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "replica/config/configuration.h"
#include "replica/driver/driver_peers.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"
#include "t/sim/store/store-rig.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/lib/raw-socket.h"

enum { TRIES_MAX = 300, SESSION_TIMEOUT_MS = 30000, SERVER_COUNT = 3, LINKS_MAX = 100 };

struct node {
	char *directory;
	uint16_t client_port;
	struct config config;
	struct driver *driver;
};

struct world {
	struct loop loop;
	struct node nodes[SERVER_COUNT];
	int node_count;
	int clients[2];
};

/* ---- commits, seen from where the driver asks for them ---- */

static struct {
	unsigned count;              /* on this thread */
	int sender;                  /* who sends a request during the next one; -1: nobody */
	const struct driver *leader; /* NULL: none is looked at */
	unsigned leader_count;       /* of count, the leader's */
	size_t leader_unsent;        /* what waited to leave when these began */
} commits = {.sender = -1};

bool __real_store_commit(struct store *store, size_t count_max);
bool __wrap_store_commit(struct store *store, size_t count_max);

static void send_set(int fd);

static size_t size_to_send(const struct driver *driver)
{
	struct peers_links_traffic traffic;
	size_t size = 0;

	for (zab_link_t link = 1; link <= LINKS_MAX; link++)
		if (peers_links_get_traffic(driver->peers->links, link, &traffic))
			size += traffic.queued_size;
	return size;
}

bool __wrap_store_commit(struct store *store, size_t count_max)
{
	bool is_leader = commits.leader && commits.leader->store == store;
	size_t unsent = is_leader ? size_to_send(commits.leader) : 0;
	int sender = commits.sender;

	if (!__real_store_commit(store, count_max))
		return false;
	commits.count++;
	commits.leader_count += is_leader;
	commits.leader_unsent += unsent;
	commits.sender = -1;
	if (sender >= 0)
		send_set(sender);
	return true;
}

/* ---- clients ---- */

/* At once: the kernel would keep the rest of what it began to send. */
static void send_frame(int fd, struct buf *frame)
{
	endian_put_u32(frame->data, (uint32_t)(frame->size - 4));
	raw_send(fd, frame->data, frame->size);
	buf_release(frame);
}

static void begin_frame(struct buf *ret_frame)
{
	buf_init(ret_frame, 1024);
	(void)buf_extend(ret_frame, 4); /* there is room */
}

static void send_set(int fd)
{
	struct buf frame;

	begin_frame(&frame);
	zk_request_header_write(&frame,
				&(struct zk_request_header){.xid = 1, .opcode = ZK_OP_SET_DATA});
	zk_set_data_request_write(&frame, &(struct zk_set_data_request){.path = bytes_of("/", 1),
									.data = bytes_of("x", 1),
									.version = -1});
	send_frame(fd, &frame);
}

static void send_connect(int fd)
{
	static const uint8_t password[ZK_PASSWORD_SIZE];
	struct buf frame;

	begin_frame(&frame);
	zk_connect_request_write(&frame, &(struct zk_connect_request){
						 .timeout_ms = SESSION_TIMEOUT_MS,
						 .password = bytes_of(password, sizeof(password))});
	send_frame(fd, &frame);
}

static bool has_reply(int fd)
{
	uint8_t reply[4096];
	ssize_t size = recv(fd, reply, sizeof(reply), 0);

	assert_true(size > 0 || (size < 0 && errno == EAGAIN));
	return size > 0;
}

static void wait_for_reply(struct world *world, int fd)
{
	while (!has_reply(fd))
		loop_turn(&world->loop, false);
}

static void wait_for_replies(struct world *world)
{
	for (int i = 0; i < 2; i++)
		wait_for_reply(world, world->clients[i]);
}

/* ---- the world ---- */

/* The line of each, for all of them; nothing for one that is alone. */
static void append_servers(struct buf *text, int count)
{
	for (int i = 0; count > 1 && i < count; i++)
		buf_printf(text, "server.%d=127.0.0.1:%u:%u\n", i + 1, raw_free_port(),
			   raw_free_port());
}

static void open_node(struct world *world, int at, struct bytes servers)
{
	struct node *node = &world->nodes[at];
	struct config *config = &node->config;
	struct buf text;
	struct error why;

	node->directory = rig_make_dir();
	node->client_port = raw_free_port();
	buf_init(&text, 4096);
	buf_printf(&text, "dataDir=%s\nclientPort=%u\nclientPortAddress=127.0.0.1\n",
		   node->directory, node->client_port);
	buf_printf(&text, "initLimit=10\nsyncLimit=5\nadmin.enableServer=false\n%.*s",
		   (int)servers.size, (const char *)servers.data);
	config_init(config);
	assert_int_equal(config_parse(config, "zoo.cfg", (char *)text.data, text.size), 0);
	config->myid = at + 1;
	assert_int_equal(config_check(config), 0);
	buf_release(&text);
	if (driver_open(&world->loop, config, &node->driver, &why) != 0)
		fail_msg("%s", why.text);
}

static const struct node *find_leader(struct world *world)
{
	for (int i = 0; i < world->node_count; i++)
		if (strcmp(replica_mode(world->nodes[i].driver->replica), "leader") == 0)
			return &world->nodes[i];
	return NULL;
}

static bool all_serve(struct world *world)
{
	for (int i = 0; i < world->node_count; i++)
		if (!replica_is_serving(world->nodes[i].driver->replica))
			return false;
	return true;
}

static struct world *new_world(int node_count)
{
	struct world *world = mem_zalloc(sizeof(*world));
	struct buf servers;

	buf_init(&servers, 1024);
	append_servers(&servers, node_count);
	assert_int_equal(loop_init(&world->loop), 0);
	for (int i = 0; i < node_count; i++)
		open_node(world, i, buf_bytes(&servers));
	buf_release(&servers);
	world->node_count = node_count;
	while (!all_serve(world))
		loop_turn(&world->loop, true);
	return world;
}

static void connect_clients(struct world *world, const struct node *node)
{
	for (int i = 0; i < 2; i++) {
		world->clients[i] = raw_connect(node->client_port);
		send_connect(world->clients[i]);
		wait_for_reply(world, world->clients[i]);
	}
	commits.count = 0;
}

static int setup_alone(void **state)
{
	struct world *world = new_world(1);

	connect_clients(world, &world->nodes[0]);
	*state = world;
	return 0;
}

static int setup_ensemble(void **state)
{
	struct world *world = new_world(SERVER_COUNT);
	const struct node *leader = find_leader(world);

	connect_clients(world, leader);
	commits.leader = leader->driver;
	*state = world;
	return 0;
}

static int teardown(void **state)
{
	struct world *world = *state;

	commits.leader = NULL;
	for (int i = 0; i < 2; i++)
		close(world->clients[i]);
	for (int i = 0; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		driver_stop(node->driver);
		while (!driver_is_over(node->driver))
			loop_turn(&world->loop, true);
		assert_int_equal(driver_close(node->driver), 0);
		config_release(&node->config);
		rig_remove_dir(node->directory);
		free(node->directory);
	}
	assert_int_equal(loop_release(&world->loop), 0);
	free(world);
	return 0;
}

/* Whether the second client's request was committed together with the first one's next. */
static bool share_a_commit(struct world *world)
{
	unsigned before = commits.count;
	unsigned count;

	commits.sender = world->clients[1];
	send_set(world->clients[0]);
	wait_for_reply(world, world->clients[0]);
	/* The log worker did it. */
	if (commits.sender >= 0)
		send_set(world->clients[1]);
	commits.sender = -1;
	/* If it did not wait, it would be on its way. */
	loop_turn(&world->loop, false);
	loop_turn(&world->loop, false);
	count = commits.count;
	send_set(world->clients[0]);
	wait_for_replies(world);
	return count == before + 1 && commits.count == count + 1;
}

static void test_who_came_during_a_commit_waits_for_its_clients(void **state)
{
	for (int try = 0; try < TRIES_MAX; try++)
		if (share_a_commit(*state))
			return;
	fail_msg("not in any of %d tries, with %u commits on this thread", TRIES_MAX,
		 commits.count);
}

static void test_a_leader_sends_a_lone_transaction_and_commits_it_itself(void **state)
{
	struct world *world = *state;

	for (int try = 0; try < TRIES_MAX && commits.leader_count == 0; try++) {
		send_set(world->clients[0]);
		wait_for_reply(world, world->clients[0]);
	}
	assert_int_not_equal(commits.leader_count, 0);
	assert_int_equal(commits.leader_unsent, 0);
}

#define TEST(name, setup) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_who_came_during_a_commit_waits_for_its_clients, setup_alone),
		TEST(test_a_leader_sends_a_lone_transaction_and_commits_it_itself, setup_ensemble),
	};

	/* The log worker does all commits of a slow disk, so the data must be in /dev/shm. */
	(void)unsetenv("TMPDIR"); /* the name is valid */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
