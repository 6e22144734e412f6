/*
 * Seeded histories of closes, outages, expiries and another writer. Each close writes one capital
 * letter. It is stored at most once, is saved if it is not, and replaces no later value once late.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>

#include "src/base/log.h"
#include "src/base/prng.h"
#include "t/unit/fs/commit-fixture.h"

enum { SEED_COUNT = 3000, STEP_COUNT = 40, WRITER_COUNT = 8 };

struct letter_writer {
	struct handle *handle; /* NULL: released */
	bool appends;
	bool waits; /* it can't see an error */
	bool was_delayed;
	int error;
	int stored_count;
	int foreign_count; /* of the other writer's values, when it closed */
};

static struct {
	uint64_t seed;
	struct prng prng;
	struct letter_writer writers[WRITER_COUNT];
	int writer_count;
	int foreign_count;
	/* The oldest request without an answer: */
	bool is_sent;
	bool is_executed;
	int32_t code;
	struct zk_stat stat;
} sim;

static size_t repeated_count; /* of letters that were stored after a delay, in all histories */

static void expect(bool holds, const char *what)
{
	if (!holds)
		fail_msg("seed %llu: %s", (unsigned long long)sim.seed, what);
}

static const struct submitted *oldest(void)
{
	return world.answered < world.count ? &world.submitted[world.answered] : NULL;
}

static bool is_write(const struct submitted *request)
{
	return request && request->opcode == ZK_OP_SET_DATA;
}

/* ---- the server ---- */

static void store(const char *data)
{
	znode_is(data, world.znode_stat.version + 1);
	world.znode_stat.mzxid++;
	world.znode_stat.data_length = (int32_t)strlen(data);
}

static bool has_later_value(const struct letter_writer *writer)
{
	return world.znode_data[0] == 'x' && writer->foreign_count != sim.foreign_count;
}

static void execute(void)
{
	const struct submitted *request = oldest();
	struct letter_writer *writer;

	if (!is_write(request) || !world.fs.session.is_live || sim.is_executed)
		return;
	sim.is_executed = true;
	sim.code = ZK_BADVERSION;
	if (request->version != -1 && request->version != world.znode_stat.version)
		return;
	writer = &sim.writers[request->data[strlen(request->data) - 1] - 'A'];
	expect(++writer->stored_count == 1, "a letter is stored twice");
	expect(writer->appends || !writer->was_delayed || !has_later_value(writer),
	       "a later value is replaced");
	repeated_count += writer->was_delayed;
	store(request->data);
	sim.code = ZK_OK;
	sim.stat = world.znode_stat;
}

static void answer_oldest(struct zk_reply reply)
{
	sim.is_sent = sim.is_executed = false;
	answer(&reply);
	/* The fixture has space for only a few requests. */
	memmove(world.submitted, world.submitted + 1, --world.count * sizeof(*world.submitted));
	world.answered = 0;
}

static void reply(void)
{
	struct zk_reply reply = {.outcome = ZK_OUTCOME_REPLIED, .sent = true};
	struct buf buf;

	if (!oldest() || !world.fs.session.is_live)
		return;
	execute();
	buf_init(&buf, 4096);
	if (oldest()->opcode == ZK_OP_GET_DATA)
		jute_write_buffer(&buf, bytes_of_text(world.znode_data));
	zk_stat_write(&buf, is_write(oldest()) ? &sim.stat : &world.znode_stat);
	jute_reader_init(&reply.body, buf.data, buf.size, 4096);
	reply.code = is_write(oldest()) ? sim.code : ZK_OK;
	world.last_zxid = world.znode_stat.mzxid;
	answer_oldest(reply);
	buf_release(&buf);
}

static void write_elsewhere(void)
{
	store("x");
	sim.foreign_count++;
}

/* ---- the connection ---- */

static void note_delay(void)
{
	for (int i = 0; i < sim.writer_count; i++)
		sim.writers[i].was_delayed = true;
}

static void disconnect(void)
{
	if (!world.fs.session.is_live)
		return;
	sim.is_sent = is_write(oldest());
	world.fs.session.is_live = false;
	outage_begin(&world.fs);
}

static void time_out(void)
{
	if (world.fs.session.is_live || world.refuse)
		return;
	note_delay();
	world.refuse = -ETIMEDOUT;
	if (sim.is_sent)
		answer_outcome(ZK_OUTCOME_LATE);
	while (!sim.is_sent && oldest())
		answer_oldest((struct zk_reply){.outcome = ZK_OUTCOME_TIMED_OUT});
}

static void reconnect(void)
{
	bool was_sent = sim.is_sent;

	if (world.fs.session.is_live)
		return;
	world.fs.session.is_live = true;
	world.refuse = 0;
	outage_end(&world.fs);
	if (was_sent && !sim.is_executed)
		answer_oldest((struct zk_reply){.outcome = ZK_OUTCOME_NOT_SENT});
	else if (was_sent)
		reply();
}

static void expire(void)
{
	if (world.fs.session.is_live)
		return;
	note_delay();
	outage_expire(&world.fs);
	for (size_t count = world.count; count > 0; count--)
		answer_oldest(
			(struct zk_reply){.outcome = ZK_OUTCOME_EXPIRED, .sent = sim.is_sent});
}

static void stop_waiting(void)
{
	outage_give_up(&world.fs);
}

/* ---- the writers ---- */

static void on_closed(void *data, int error)
{
	struct letter_writer *writer = data;

	if (error && writer->waits && handle_is_retrying(writer->handle))
		handle_await_retry(writer->handle, on_closed, writer);
	else
		writer->error = error;
}

static void write_letter(void)
{
	struct letter_writer *writer = &sim.writers[sim.writer_count];
	char letter[] = {(char)('A' + sim.writer_count), '\0'};

	if (sim.writer_count == WRITER_COUNT)
		return;
	sim.writer_count++;
	*writer = (struct letter_writer){.appends = prng_below(&sim.prng, 2),
					 .waits = prng_below(&sim.prng, 2),
					 .was_delayed = world.refuse,
					 .error = WAITING,
					 .foreign_count = sim.foreign_count};
	writer->handle = handle_new(file_of(&world.fs, &world.node),
				    O_WRONLY | (writer->appends ? O_APPEND : O_TRUNC), 0);
	writes(writer->handle, letter);
	handle_react(writer->handle, ON_FINISH, 0, on_closed, writer);
}

static void release_closed(void)
{
	for (int i = 0; i < sim.writer_count; i++) {
		struct letter_writer *writer = &sim.writers[i];

		if (!writer->handle)
			continue;
		commit_check(&writer->handle->commit);
		if (writer->error == WAITING)
			continue;
		handle_release(writer->handle);
		writer->handle = NULL;
	}
}

static void run_history(void)
{
	static void (*const steps[])(void) = {
		write_letter, write_letter, execute,   reply,  reply,           disconnect,
		time_out,     time_out,     reconnect, expire, write_elsewhere, stop_waiting,
	};

	for (int i = 0; i < STEP_COUNT; i++) {
		steps[prng_below(&sim.prng, sizeof(steps) / sizeof(*steps))]();
		release_closed();
	}
	reconnect();
	while (oldest())
		reply();
	release_closed();
	for (int i = 0; i < sim.writer_count; i++) {
		const struct letter_writer *writer = &sim.writers[i];

		expect(!writer->handle, "a close never returns");
		expect(writer->stored_count || writer->error,
		       "a close succeeds with nothing stored");
		expect(!writer->stored_count || writer->error == 0 || writer->error == EIO,
		       "an error denies a stored letter");
		expect(writer->stored_count || strchr(world.rescued, 'A' + i), "a draft vanishes");
	}
}

static void every_letter_is_stored_once_or_saved(void **state)
{
	log_set_level(LOG_LEVEL_ERROR);
	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++) {
		memset(&sim, 0, sizeof(sim));
		sim.seed = seed;
		prng_init(&sim.prng, seed);
		set_up(NULL);
		world.last_zxid = world.znode_stat.mzxid;
		run_history();
		tear_down(NULL);
	}
	assert_true(repeated_count > SEED_COUNT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(every_letter_is_stored_once_or_saved)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
