/* Snapshots behind SNAP, in pieces that a broken link can end anywhere. */
#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "t/sim/world/host.h"

enum {
	OPEN_US_MAX = 20 * 1000,
	PIECE_US_MAX = 8 * 1000,
	WHOLE_US_MAX = 60 * 1000, /* of one that comes in one piece */
	FAILS_ONE_IN = 30,        /* its reading, somewhere in it */
	DAMAGED_ONE_IN = 40,
	DAMAGE = 0x80,
	STALL_TICKS_MAX = 8,
};

struct stream {
	struct list list;
	struct sim_host *host;
	uint64_t link;
	struct sim_timer timer;
	struct blob *blob; /* NULL: it is not opened yet */
	size_t sent;
	size_t fails_at; /* SIZE_MAX: it doesn't */
};

static void stream_free(struct stream *stream)
{
	sim_timer_stop(stream->host->world, &stream->timer);
	list_remove(&stream->list);
	blob_unref(stream->blob);
	free(stream);
}

static struct stream *find(struct sim_host *host, uint64_t link)
{
	list_for_each (&host->streams, at) {
		struct stream *stream = list_item(at, struct stream, list);

		if (stream->link == link)
			return stream;
	}
	return NULL;
}

void sim_stream_cancel(struct sim_host *host, uint64_t link)
{
	struct stream *stream = find(host, link);

	if (stream)
		stream_free(stream);
}

/* Whether something goes wrong that does so once in a while. */
static bool goes_wrong(struct sim_host *host, uint64_t one_in)
{
	bool is_spoiled = !host->is_scripted && sim_one_in(&host->chance, one_in);

	host->world->spoiled_snapshots += is_spoiled;
	return is_spoiled;
}

static struct blob *damage(struct blob *blob)
{
	struct blob *damaged = blob_new(blob_bytes(blob));

	damaged->bytes[0] = DAMAGE;
	blob_unref(blob);
	return damaged;
}

bool sim_stream_is_damaged(struct bytes stream)
{
	return bytes_size(stream) > 0 && *(const uint8_t *)stream.data == DAMAGE;
}

int64_t sim_draw_stall_us(struct sim_host *host, uint64_t one_in)
{
	struct sim_world *world = host->world;
	int64_t ticks = host->config.init_limit - 2;
	int64_t stall_us;

	if (ticks > STALL_TICKS_MAX)
		ticks = STALL_TICKS_MAX;
	if (!world->may_stall || !host->has_stalls || !goes_wrong(host, one_in))
		return 0;
	stall_us = sim_host_draw_us(host, ticks * host->config.tick_ms * 1000);
	if (world->stalled_until_us < world->now_us + stall_us)
		world->stalled_until_us = world->now_us + stall_us;
	return stall_us;
}

static void go_on(struct stream *stream, int64_t stall_us)
{
	struct sim_host *host = stream->host;

	sim_timer_set(host->world, &stream->timer,
		      host->world->now_us + stall_us +
			      sim_host_draw_us(host, host->program->piece_size_max > 0
							     ? PIECE_US_MAX
							     : WHOLE_US_MAX));
}

static void stream_open(struct stream *stream)
{
	struct sim_host *host = stream->host;
	const struct sim_generation *valid = &host->disk.valid;
	struct sim_event event = {
		.type = SIM_SNAPSHOT_OPENED, .link = stream->link, .zxid = valid->tree_zxid};

	stream->blob = valid->tree ? blob_ref(valid->tree) : host->program->new_tree(host);
	if (goes_wrong(host, DAMAGED_ONE_IN))
		stream->blob = damage(stream->blob);
	stream->fails_at = SIZE_MAX;
	if (goes_wrong(host, FAILS_ONE_IN))
		stream->fails_at = (size_t)prng_below(&host->chance, stream->blob->size);
	host->counts.snapshots++;
	go_on(stream, sim_draw_stall_us(host, 2));
	host->program->tell(host, &event);
}

static void stream_piece(struct stream *stream)
{
	struct sim_host *host = stream->host;
	int64_t size_max = host->program->piece_size_max;
	struct sim_event event = {.type = SIM_SNAPSHOT_SENT, .link = stream->link};
	size_t left = stream->blob->size - stream->sent;
	size_t size = size_max > 0 ? (size_t)sim_between(&host->chance, 1, size_max) : left;

	if (size > left)
		size = left;
	if (stream->sent + size > stream->fails_at) {
		sim_host_lose_link(host, stream->link); /* frees the stream */
		return;
	}
	sim_net_send(host->net, stream->link, bytes_of(stream->blob->bytes + stream->sent, size));
	stream->sent += size;
	if (size < left) {
		go_on(stream, 0);
		return;
	}
	stream_free(stream);
	sim_host_link(host, event.link)->talk.is_streaming = false;
	host->program->tell(host, &event);
}

static void stream_turn(void *data)
{
	struct stream *stream = data;
	struct sim_host *host = stream->host;
	uint64_t link = stream->link;

	if (sim_host_postpones(host, &stream->timer))
		return;
	/* The tick may end the link, and the stream with it. */
	if (!sim_turn_begin(host))
		return;
	stream = find(host, link);
	if (stream && stream->blob)
		stream_piece(stream);
	else if (stream)
		stream_open(stream);
	sim_turn_end(host);
}

void sim_stream_send(struct sim_host *host, uint64_t link)
{
	struct stream *stream = mem_zalloc(sizeof(*stream));

	stream->host = host;
	stream->link = link;
	sim_timer_init(&stream->timer, stream_turn, stream);
	list_append(&host->streams, &stream->list);
	sim_timer_set(host->world, &stream->timer,
		      host->world->now_us + sim_host_draw_us(host, OPEN_US_MAX));
}

/* ---- one that comes ---- */

/* The stream's time is the driver's: nothing has come for initLimit. */
static void receive_fails(void *data)
{
	struct sim_host *host = data;

	if (sim_host_postpones(host, &host->receive) || !sim_turn_begin(host))
		return;
	if (host->receiving) {
		sim_trace(host->world, host->sid, "the stream stands", (int64_t)host->receiving, 0,
			  0);
		sim_host_lose_link(host, host->receiving);
	}
	sim_turn_end(host);
}

void sim_stream_init(struct sim_host *host)
{
	sim_timer_init(&host->receive, receive_fails, host);
}

void sim_stream_moves(struct sim_host *host)
{
	sim_timer_set(host->world, &host->receive,
		      host->world->now_us + host->config.init_limit * host->config.tick_ms * 1000);
}

void sim_stream_received(struct sim_host *host)
{
	host->receiving = 0;
	sim_timer_stop(host->world, &host->receive);
}
