#include "t/sim/mount/writer.h"

#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/opcode.h"

enum { TIMEOUT_MS = 2000, ACLS_SIZE_MAX = 256, PRIVATE_ONE_IN = 4, SAME_PATH_ONE_IN = 3 };

/* The mount may do everything with a private znode, except read it. */
#define PRIVATE_ACL "world:anyone:cdwa"

static struct prng *chance_of(struct sim_writer *writer)
{
	return &writer->process.task.chance;
}

/* ---- the barrier ---- */

static void on_barrier_limit(uv_timer_t *timer)
{
	struct sim_writer *writer = timer->data;

	writer->counts->timeouts++;
	client_note_visible(writer->client, writer->awaited_zxid);
}

static void review_barrier(struct sim_writer *writer)
{
	const struct zk_client *session = client_session(writer->client);

	if (writer->awaited_zxid != 0 && zk_client_is_visible(session, writer->awaited_zxid)) {
		sim_truth_publish(writer->truth, writer->awaited_zxid);
		writer->published_zxid = writer->awaited_zxid;
		writer->awaited_zxid = 0;
		(void)uv_timer_stop(&writer->barrier); /* always 0 */
	}
	if (writer->awaited_zxid == 0 && writer->published_zxid < zk_client_written_zxid(session)) {
		writer->awaited_zxid = zk_client_written_zxid(session);
		ASSERT(uv_timer_start(&writer->barrier, on_barrier_limit, ZK_READ_LEASE_MS, 0) ==
		       0);
		review_barrier(writer);
	}
}

static void on_turn_end(struct sim_process *process)
{
	struct sim_writer *writer = list_item(process, struct sim_writer, process);

	if (!writer->must_end)
		review_barrier(writer);
}

/* False: the writer has to end. */
static bool turn(struct sim_writer *writer)
{
	if (!writer->must_end)
		loop_turn(&writer->loop, true);
	on_turn_end(&writer->process);
	return !writer->must_end;
}

static void pass_barrier(struct sim_writer *writer)
{
	while (writer->awaited_zxid != 0 && turn(writer))
		continue;
}

static void on_pause_end(uv_timer_t *timer)
{
	loop_stop(&list_item(timer, struct sim_writer, pause)->loop);
}

static void pause_for(struct sim_writer *writer, int64_t ms)
{
	ASSERT(uv_timer_start(&writer->pause, on_pause_end, (uint64_t)ms, 0) == 0);
	while (uv_is_active((uv_handle_t *)&writer->pause) && turn(writer))
		continue;
}

/* ---- writes: true means that it has succeeded ---- */

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct sim_writer *writer = data;

	if (reply->outcome == ZK_OUTCOME_LATE)
		return;
	writer->is_asking = false;
	writer->code = reply->outcome == ZK_OUTCOME_REPLIED ? reply->code : ZK_CONNECTIONLOSS;
}

static bool ask(struct sim_writer *writer, struct zk_request *request, uint64_t *count)
{
	if (writer->must_end) {
		zk_request_release(request);
		return false;
	}
	writer->code = ZK_CONNECTIONLOSS;
	writer->is_asking = client_submit(writer->client, request, on_reply, writer, NULL) == 0;
	while (writer->is_asking && turn(writer))
		continue;
	*count += writer->code == ZK_OK;
	return writer->code == ZK_OK;
}

static struct bytes text_of(int path)
{
	return bytes_of_text(sim_path_text(path));
}

static struct zk_acls make_acls(struct buf *memory, bool is_private)
{
	struct zk_acls acls = zk_acls_open();

	buf_init(memory, ACLS_SIZE_MAX);
	if (is_private)
		ASSERT(zk_acls_parse(PRIVATE_ACL, memory, &acls) == 0);
	return acls;
}

static bool can_have_children(int path)
{
	for (int child = path + 1; child < SIM_PATH_COUNT; child++)
		if (sim_path_parent(child) == path)
			return true;
	return false;
}

/* Null data make a directory. */
static struct bytes draw_value(struct sim_writer *writer, int path, char buffer[SIM_VALUE_SIZE_MAX])
{
	if (sim_one_in(chance_of(writer), can_have_children(path) ? 2 : 12))
		return BYTES_NULL;
	return sim_truth_new_value(writer->truth, chance_of(writer), buffer);
}

static bool set_value(struct sim_writer *writer, int path)
{
	char buffer[SIM_VALUE_SIZE_MAX];
	struct zk_request request;

	zk_request_set_data(&request, text_of(path), draw_value(writer, path, buffer), -1);
	return ask(writer, &request, &writer->counts->sets);
}

static bool set_acl(struct sim_writer *writer, int path, bool is_private)
{
	struct buf memory;
	const struct zk_acls acls = make_acls(&memory, is_private);
	struct zk_request request;

	zk_request_set_acl(&request, text_of(path), &acls, -1);
	buf_release(&memory);
	return ask(writer, &request, &writer->counts->acls);
}

static void make_public(struct sim_writer *writer, int path)
{
	if (!set_acl(writer, path, false))
		return;
	pass_barrier(writer);
	sim_watcher_scan(writer->watcher, path);
}

static bool create(struct sim_writer *writer, int path, bool is_private)
{
	int parent = sim_path_parent(path);
	char buffer[SIM_VALUE_SIZE_MAX];
	struct zk_request request;
	struct zk_acls acls;
	struct buf memory;

	if (parent != SIM_ROOT && !sim_truth_latest(writer->truth, parent) &&
	    !create(writer, parent, false))
		return false;
	acls = make_acls(&memory, is_private);
	zk_request_create(&request, text_of(path), draw_value(writer, path, buffer), &acls,
			  ZK_PERSISTENT, 0);
	buf_release(&memory);
	return ask(writer, &request, &writer->counts->creates);
}

static bool delete_tree(struct sim_writer *writer, int path)
{
	struct zk_request request;

	for (int child = path + 1; child < SIM_PATH_COUNT; child++)
		if (sim_path_parent(child) == path && sim_truth_latest(writer->truth, child) &&
		    !delete_tree(writer, child))
			return false;
	zk_request_delete(&request, text_of(path), -1);
	return ask(writer, &request, &writer->counts->deletes);
}

static void add_ballast(struct sim_writer *writer)
{
	const struct zk_acls acls = zk_acls_open();
	struct zk_request request;

	zk_request_multi_begin(&request);
	zk_request_multi_create(&request, bytes_of_text(SIM_BALLAST_PATH), BYTES_NULL, &acls,
				ZK_PERSISTENT);
	for (int i = 0; i < SIM_BALLAST_COUNT; i++) {
		char *path = mem_printf(SIM_BALLAST_PATH "/%d", i);

		zk_request_multi_create(&request, bytes_of_text(path), bytes_of_text(path), &acls,
					ZK_PERSISTENT);
		free(path);
	}
	zk_request_multi_end(&request);
	(void)ask(writer, &request, &writer->counts->creates);
	writer->must_add_ballast = false;
}

/* ---- steps ---- */

/* A znode that is born private is usually completed at once. */
static void create_somehow(struct sim_writer *writer, int path)
{
	bool is_private = writer->changes_acls && sim_one_in(chance_of(writer), PRIVATE_ONE_IN);

	if (create(writer, path, is_private) && is_private && !sim_one_in(chance_of(writer), 4))
		make_public(writer, path);
}

static void change(struct sim_writer *writer, int path)
{
	const struct whole_version *version = sim_truth_latest(writer->truth, path);
	uint64_t choice = prng_below(chance_of(writer), 10);

	if (!version) {
		create_somehow(writer, path);
	} else if (version->is_private && choice >= 4) {
		make_public(writer, path);
	} else if (choice < 2) {
		(void)delete_tree(writer, path);
	} else if (choice == 2 || choice == 4) {
		if (delete_tree(writer, path))
			create_somehow(writer, path);
	} else if (choice == 5 && writer->changes_acls) {
		(void)set_acl(writer, path, true);
	} else {
		(void)set_value(writer, path);
	}
}

static void step(struct sim_writer *writer)
{
	struct prng *chance = chance_of(writer);

	if (writer->must_add_ballast)
		add_ballast(writer);
	pause_for(writer, sim_between(chance, 0, writer->pause_ms_max));
	if (writer->last_path == SIM_ROOT || !sim_one_in(chance, SAME_PATH_ONE_IN))
		writer->last_path = sim_path_draw(chance);
	change(writer, writer->last_path);
	if (sim_one_in(chance, 3))
		pass_barrier(writer);
	writer->steps_left--;
}

/* ---- life ---- */

static void ignore_state(enum zk_client_state state, bool new_session, void *data)
{
}

static void ignore_event(const struct zk_client_event *event, void *data)
{
}

static void run(struct sim_task *task)
{
	struct sim_writer *writer = list_item(task, struct sim_writer, process.task);
	const struct client_options options = {.timeout_ms = TIMEOUT_MS, .awaits_readers = true};
	const struct zk_client_callbacks callbacks = {.on_state = ignore_state,
						      .on_event = ignore_event};

	ASSERT(loop_init(&writer->loop) == 0);
	ASSERT(uv_timer_init(&writer->loop.uv, &writer->pause) == 0);
	ASSERT(uv_timer_init(&writer->loop.uv, &writer->barrier) == 0);
	writer->barrier.data = writer;
	writer->client = client_new(&writer->loop, &writer->servers, &options, &callbacks);
	do {
		while (writer->steps_left > 0 && !writer->must_end)
			step(writer);
	} while (turn(writer));
	client_free(writer->client);
	uv_close((uv_handle_t *)&writer->pause, NULL);
	uv_close((uv_handle_t *)&writer->barrier, NULL);
	ASSERT(loop_release(&writer->loop) == 0);
	zk_servers_release(&writer->servers);
}

void sim_writer_start(struct sim_writer *writer, struct sim_net *net, int64_t node,
		      const char *servers, uint64_t seed)
{
	struct error why;

	*writer = (struct sim_writer){0};
	ASSERT(zk_servers_parse(servers, &writer->servers, &why) == 0);
	sim_process_start(&writer->process, net, node, node % 2 ? "writer1" : "writer2", seed, run);
	writer->process.on_turn_end = on_turn_end;
}

void sim_writer_go(struct sim_writer *writer, int step_count, int64_t pause_ms_max)
{
	writer->steps_left = step_count;
	writer->pause_ms_max = pause_ms_max;
	sim_task_wake(&writer->process.task);
}

bool sim_writer_is_idle(const struct sim_writer *writer)
{
	return writer->steps_left == 0 && writer->awaited_zxid == 0;
}

void sim_writer_stop(struct sim_writer *writer)
{
	writer->must_end = true;
	sim_task_wake(&writer->process.task);
}
