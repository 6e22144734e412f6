/* The server's side of a mount's start: the root is looked for, and the watch is set. */
#include <string.h>

#include "fs/events/change.h"
#include "fs/mount_impl.h"
#include "fs/session/chroot.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/zk/code.h"

static void finish_setup(struct mount *mount)
{
	mount->setup = SETUP_DONE;
	if (mount->phase == MOUNT_UNMOUNTED) {
		znode_start_over(fs_cache(&mount->fs));
		mount->then(mount, NULL);
	} else if (!mount->fs.cache->one_shot) { /* change_use_one_shot has compared */
		change_compare_all(&mount->fs);
	}
}

static void use_one_shot(struct mount *mount)
{
	change_use_one_shot(&mount->fs);
	finish_setup(mount);
}

/* With bg or stale, a setup that has lost its server starts again with the next connection. */
static bool is_setup_over(struct mount *mount, const struct zk_reply *reply)
{
	if ((mount->parts->options->retries_in_background || mount->parts->options->stale_ms > 0) &&
	    (reply->outcome == ZK_OUTCOME_TIMED_OUT || reply->is_stale))
		mount->setup = SETUP_WAITING;
	return mount->phase >= MOUNT_CLOSING || mount->setup != SETUP_ASKING;
}

static void on_watch_set(const struct zk_reply *reply, void *data)
{
	struct mount *mount = data;

	if (is_setup_over(mount, reply))
		return;
	mount->fs.cache->watched = reply->outcome == ZK_OUTCOME_REPLIED && reply->code == ZK_OK;
	if (mount->fs.cache->watched) {
		finish_setup(mount);
	} else if (mount->parts->options->watch == FS_WATCH_TREE) {
		mount->then(mount,
			    mem_printf("%s refuses a recursive watch (%s); mount with watch=nodes",
				       client_server(mount->fs.client), zk_code_name(reply->code)));
	} else {
		/* Servers before 3.6 close the connection; the session goes on. */
		log_info("mount", "%s refuses a recursive watch (%s): watching by node",
			 client_server(mount->fs.client), zk_code_name(reply->code));
		use_one_shot(mount);
	}
}

static void set_watch(struct mount *mount)
{
	struct zk_request request;
	int err;

	if (mount->parts->options->watch == FS_WATCH_NODES) {
		use_one_shot(mount);
		return;
	}
	zk_request_add_watch(&request, bytes_of_text(mount->fs.root_path),
			     ZK_WATCH_PERSISTENT_RECURSIVE);
	err = fetch_submit(&mount->fs, &request, on_watch_set, mount, NULL);
	if (err)
		mount->then(mount, mem_printf("can't set a watch on %s: %s", mount->fs.root_path,
					      strerror(-err)));
}

/* False if the mount has failed for what that server says of its root. */
static bool accepts_root(struct mount *mount, const struct zk_reply *reply, const char *refusal,
			 const char *server)
{
	const char *advice = zk_servers_chroot_advice(mount->fs.root_path);

	if (refusal)
		mount->then(mount, mem_strdup(refusal));
	else if (reply->code == ZK_NONODE)
		mount->then(mount, mem_printf("the ensemble at %s has no znode %s; %s", server,
					      mount->fs.root_path,
					      advice ? advice
						     : "create it first, or leave the chroot out"));
	else if (reply->code == ZK_SESSIONCLOSEDREQUIRESASLAUTH)
		mount->then(
			mount,
			mem_printf(
				"%s requires an authentication scheme that this mount does not use "
				"(enforce.auth.schemes, SASL)",
				server));
	return mount->phase < MOUNT_CLOSING;
}

static void on_root_answer(const struct zk_reply *reply, const char *refusal, void *data)
{
	struct mount *mount = data;

	if (is_setup_over(mount, reply))
		return;
	if (reply->outcome != ZK_OUTCOME_REPLIED)
		mount->then(mount,
			    mem_printf("the connection to %s was lost before the mount was ready",
				       client_server(mount->fs.client)));
	else if (accepts_root(mount, reply, refusal, client_server(mount->fs.client)))
		set_watch(mount);
}

static void ask_for_root(struct mount *mount, chroot_then_fn then)
{
	int err = chroot_check(&mount->fs, then, mount);

	if (err)
		mount->then(mount, mem_printf("can't ask for %s: %s", mount->fs.root_path,
					      strerror(-err)));
}

void mount_set_up(struct mount *mount, mount_then_fn then)
{
	mount->then = then;
	mount->setup = SETUP_ASKING;
	ask_for_root(mount, on_root_answer);
}

static void on_stale_root(const struct zk_reply *reply, const char *refusal, void *data)
{
	struct mount *mount = data;

	if (reply->is_stale && reply->outcome == ZK_OUTCOME_REPLIED &&
	    accepts_root(mount, reply, refusal, client_server(client_standby(mount->fs.client))) &&
	    mount->phase == MOUNT_UNMOUNTED)
		mount->then(mount, NULL);
}

void mount_set_up_stale(struct mount *mount, mount_then_fn then)
{
	mount->then = then;
	ask_for_root(mount, on_stale_root);
}
