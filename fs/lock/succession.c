#include "fs/lock/succession.h"

#include <stdlib.h>
#include <string.h>

#include "fs/core/fs.h"
#include "fs/core/reply.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/path.h"

/* The monotonic clock stops while the machine is suspended, and the wall clock can be set. */
struct moment {
	msec_t monotonic_ms;
	msec_t wall_ms;
};

struct succession {
	uv_timer_t timer;
	struct fs *fs;
	const char *path;
	char *blockers[SUCCESSION_BLOCKERS_MAX];
	size_t blocker_count;
	session_id_t owner;
	bool is_in_doubt;
	bool is_asking;
	uint64_t id;
	struct moment asked;
	bool is_proved;
	struct moment proved; /* when the last read that succeeded was sent */
	bool is_one_shot;     /* as the mount was at the start */
	succession_then_fn then;
	void *data;
};

static msec_t timeout_ms(const struct succession *succession)
{
	return zk_client_timeout_ms(client_session(succession->fs->client));
}

static struct moment now(void)
{
	return (struct moment){msec_monotonic(), msec_wall()};
}

/* ---- the waiter's own znode ---- */

static void on_read(const struct zk_reply *reply, void *data)
{
	struct succession *succession = data;

	succession->is_asking = reply->outcome == ZK_OUTCOME_LATE;
	succession->is_in_doubt |= reply_errno(reply) != 0;
	succession->is_proved = true;
	succession->proved = succession->asked;
}

static void read_own(uv_timer_t *timer)
{
	struct succession *succession = timer->data;
	struct zk_request request;

	if (succession->is_asking || succession->is_in_doubt)
		return;
	zk_request_get_data(&request, bytes_of_text(succession->path), succession->is_one_shot);
	request.session_bound = true;
	succession->asked = now();
	succession->is_asking = client_submit(succession->fs->client, &request, on_read, succession,
					      &succession->id) == 0;
}

static bool is_alive(const struct succession *succession)
{
	const struct fs *fs = succession->fs;
	msec_t age_max_ms = timeout_ms(succession) / 2;
	struct moment present = now();

	return fs->session_live && (succession->is_one_shot || fs->znodes.watched) &&
	       succession->is_proved && !succession->is_in_doubt &&
	       present.monotonic_ms - succession->proved.monotonic_ms < age_max_ms &&
	       present.wall_ms - succession->proved.wall_ms < age_max_ms;
}

/* ---- the other events of the release ---- */

/* With many inodes, a round trip is cheaper than the search. */
static bool may_hold_ephemeral_of(const struct fs *fs, session_id_t owner)
{
	if (owner == 0 || fs->nodes.by_key.count > SUCCESSION_NODES_MAX)
		return true;
	map_for_each (&fs->nodes.by_key, at)
		if (map_item(at, struct node, by_key)->stat.ephemeral_owner == owner)
			return true;
	return false;
}

static void on_barrier(const struct zk_reply *reply, void *data)
{
	struct fs *fs = data;

	if (reply->outcome != ZK_OUTCOME_LATE)
		fs->znodes.barrier_count--;
}

/* A server sends all events of a transaction before any later reply. */
static bool send_barrier(const struct succession *succession)
{
	struct fs *fs = succession->fs;
	struct zk_request request;
	uint64_t id;

	zk_request_exists(&request, bytes_of_text(succession->path), false);
	return client_submit(fs->client, &request, on_barrier, fs, &id) == 0;
}

static void decide(uv_timer_t *timer)
{
	struct succession *succession = timer->data;
	struct fs *fs = succession->fs;
	bool is_granted = succession->blocker_count == 0 && is_alive(succession) &&
			  !may_hold_ephemeral_of(fs, succession->owner) && send_barrier(succession);

	succession->then(succession->data, is_granted);
	/* The grant itself has taken the locked file's value from the cache. */
	fs->znodes.barrier_count += is_granted;
}

void succession_begin(struct succession *succession)
{
	(void)uv_timer_start(&succession->timer, decide, 0, 0); /* it is open */
}

/* ---- those ahead ---- */

void succession_add_blocker(struct succession *succession, struct bytes name)
{
	if (succession->blocker_count == SUCCESSION_BLOCKERS_MAX)
		succession->is_in_doubt = true;
	else
		succession->blockers[succession->blocker_count++] = bytes_dup(name);
}

void succession_set_owner(struct succession *succession, session_id_t owner)
{
	succession->owner = owner;
}

void succession_deleted(struct succession *succession, struct bytes path)
{
	struct bytes own = bytes_of_text(succession->path);

	if (!bytes_equal(zk_path_parent(path), zk_path_parent(own)))
		return;
	succession->is_in_doubt |= bytes_equal(path, own);
	for (size_t i = 0; i < succession->blocker_count; i++) {
		if (!bytes_equal_text(zk_path_name(path), succession->blockers[i]))
			continue;
		free(succession->blockers[i]);
		succession->blockers[i] = succession->blockers[--succession->blocker_count];
		return;
	}
}

/* ---- life ---- */

struct succession *succession_new(struct fs *fs, const char *path, succession_then_fn then,
				  void *data)
{
	struct succession *succession = mem_zalloc(sizeof(*succession));
	uint64_t period_ms;

	succession->fs = fs;
	succession->path = path;
	succession->is_one_shot = fs->znodes.one_shot;
	succession->then = then;
	succession->data = data;
	period_ms = (uint64_t)timeout_ms(succession) / 4;
	/* Both calls fail only for a closed handle. */
	(void)uv_timer_init(&fs->loop->uv, &succession->timer);
	(void)uv_timer_start(&succession->timer, read_own, period_ms, period_ms);
	succession->timer.data = succession;
	read_own(&succession->timer);
	return succession;
}

void succession_discard(struct succession *succession)
{
	if (!succession)
		return;
	for (size_t i = 0; i < succession->blocker_count; i++)
		free(succession->blockers[i]);
	uv_close((uv_handle_t *)&succession->timer, loop_free_data);
}

void succession_free(struct succession *succession)
{
	if (succession && succession->is_asking)
		client_abandon(succession->fs->client, succession->id);
	succession_discard(succession);
}
