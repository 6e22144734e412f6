/* The return of a node's session to its own server. The test plays both clients and the timer. */
#include "t/unit/lib/cmocka.h"

#include <stdio.h>
#include <string.h>

#include "fs/events/compare.h"
#include "fs/session/home.h"

enum { LEFT_ZXID = 10, WATCHED_ZXID = 13 };

static struct {
	struct loop loop;
	struct cache cache;
	struct fs fs;
	struct home *home;
	struct zk_client_callbacks scout;
	zk_client_on_reply *on_reply; /* of the scout's last request */
	uv_timer_t *timer;
	uv_timer_cb on_timer;
	zxid_t last_zxid;
	bool holds_input;
	char told[100]; /* what the mount got: each event's path, and a dot for each drain */
} world;

/* ---- the neighbours ---- */

struct client *client_new_at(const struct client *client, size_t server,
			     const struct client_options *options,
			     const struct zk_client_callbacks *callbacks)
{
	world.scout = *callbacks;
	return (struct client *)&world.scout; /* opaque */
}

int client_submit(struct client *client, struct zk_request *request, zk_client_on_reply *on_reply,
		  void *data, uint64_t *ret_id)
{
	world.on_reply = on_reply;
	zk_request_release(request);
	return 0;
}

void client_hold_input(struct client *client, bool holds)
{
	world.holds_input = holds;
}

void client_move_home(struct client *client)
{
}

void client_close(struct client *client)
{
}

void client_free(struct client *client)
{
}

size_t client_server_index(const struct client *client)
{
	return 1;
}

const char *client_server(const struct client *client)
{
	return "own";
}

const struct zk_client *client_session(const struct client *client)
{
	return NULL;
}

zxid_t zk_client_last_zxid(const struct zk_client *client)
{
	return world.last_zxid;
}

msec_t zk_client_timeout_ms(const struct zk_client *client)
{
	return 9000;
}

bool zk_client_is_moving(const struct zk_client *client)
{
	return true;
}

bool compare_is_complete(const struct compare *compare)
{
	return true;
}

msec_t fresh_now_ms(void)
{
	return 0;
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *timer)
{
	return 0;
}

int uv_timer_start(uv_timer_t *timer, uv_timer_cb on_timer, uint64_t timeout, uint64_t repeat)
{
	world.timer = timer;
	world.on_timer = on_timer;
	return 0;
}

void uv_close(uv_handle_t *handle, uv_close_cb on_close)
{
	on_close(handle);
}

/* ---- the mount ---- */

static void tell(struct bytes text)
{
	size_t size = strlen(world.told);

	snprintf(world.told + size, sizeof(world.told) - size, "%.*s", text.size,
		 (const char *)text.data);
}

static void on_event(const struct zk_client_event *event, void *data)
{
	assert_true(world.holds_input);
	tell(event->path);
}

static void after_each(void *data)
{
	tell(bytes_of_text("."));
}

static void answer_scout(void)
{
	world.on_reply(&(struct zk_reply){.outcome = ZK_OUTCOME_REPLIED}, world.home);
}

static void scout_hears(const char *path, zxid_t zxid)
{
	const struct zk_client_event event = {
		.type = ZK_EVENT_NODE_CREATED, .path = bytes_of_text(path), .zxid = zxid};

	world.scout.on_event(&event, world.scout.data);
}

/* The session has moved, and the scout has heard of one change before, two during and one after. */
static int set_up(void **state)
{
	memset(&world, 0, sizeof(world));
	world.cache.watched = true;
	world.fs = (struct fs){.root_path = "/", .loop = &world.loop, .cache = &world.cache};
	world.fs.session.is_live = true;
	world.home = home_new(
		&world.fs, &(struct client_options){.begins_with_first = true},
		&(struct zk_client_callbacks){.on_event = on_event, .after_each = after_each});
	home_session_changed(world.home, ZK_CLIENT_CONNECTED);
	world.on_timer(world.timer);
	answer_scout();
	world.on_timer(world.timer);

	world.last_zxid = LEFT_ZXID;
	home_session_changed(world.home, ZK_CLIENT_DISCONNECTED);
	scout_hears("/before", LEFT_ZXID);
	scout_hears("/first", LEFT_ZXID + 1);
	scout_hears("/last", WATCHED_ZXID);
	scout_hears("/after", WATCHED_ZXID + 1);
	world.last_zxid = WATCHED_ZXID;
	home_session_changed(world.home, ZK_CLIENT_CONNECTED);
	home_note_watching(world.home);
	return 0;
}

static int tear_down(void **state)
{
	home_free(world.home);
	return 0;
}

static void the_mount_gets_the_events_of_the_move_and_drains_after_each(void **state)
{
	answer_scout();
	assert_string_equal(world.told, "/first./last.");
	assert_false(world.holds_input);
}

static void a_scout_that_loses_its_connection_releases_the_session(void **state)
{
	assert_true(world.holds_input);
	world.scout.on_state(ZK_CLIENT_DISCONNECTED, false, world.scout.data);
	assert_false(world.holds_input);
	answer_scout();
	assert_string_equal(world.told, "");
}

#define test(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		test(the_mount_gets_the_events_of_the_move_and_drains_after_each),
		test(a_scout_that_loses_its_connection_releases_the_session),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
