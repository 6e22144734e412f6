#include "fs/mount.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "fs/check.h"
#include "fs/core/inval.h"
#include "fs/events/change.h"
#include "fs/events/compare.h"
#include "fs/events/inject.h"
#include "fs/events/recall.h"
#include "fs/file/admit.h"
#include "fs/file/file.h"
#include "fs/file/handle.h"
#include "fs/file/outage.h"
#include "fs/file/temporary.h"
#include "fs/host/mountpoint.h"
#include "fs/kernel.h"
#include "fs/lock/contender.h"
#include "fs/lock/lock.h"
#include "fs/memory.h"
#include "fs/mount_flags.h"
#include "fs/mount_impl.h"
#include "fs/names/dir.h"
#include "fs/request/request.h"
#include "fs/server/replica.h"
#include "fs/session/drain.h"
#include "fs/session/failover.h"
#include "fs/session/gate.h"
#include "fs/session/herd.h"
#include "fs/session/home.h"
#include "fs/session/refusal.h"
#include "fs/session/stale.h"
#include "fs/virtual.h"
#include "src/base/assert.h"
#include "src/base/inherited.h"
#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/client/client.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

enum {
	/* Requests taken from the kernel before other events of the loop get their turn. */
	MOUNT_BATCH_MAX = 64,
	/* The same before a stop, when the kernel may have queued the RELEASEs of closed files. */
	MOUNT_LAST_BATCH_MAX = 65536,
};

static void begin_closing(struct mount *mount);

/* ---- failures ---- */

/* End the mount, and free the sentence. Only the first failure is reported. */
static void fail(struct mount *mount, char *sentence)
{
	if (mount->phase < MOUNT_CLOSING)
		mount->status = report_failure(mount->parts->report, FS_EXIT_MOUNT, sentence);
	free(sentence);
	begin_closing(mount);
}

/* ---- the kernel's side ---- */

static void on_attached(void *data)
{
	struct mount *mount = data;
	const struct fs_options *options = mount->parts->options;
	struct error why;

	if (mount->phase != MOUNT_READY)
		return;
	if (mount_flags_apply(&mount->fs, &why) < 0) {
		fail(mount, mem_strdup(why.text));
		return;
	}
	report_ready(mount->parts->report);
	secure_watch_expiry(&mount->secure, &mount->loop);
	if (mount->fs.session.is_live)
		log_info("mount", "%s is mounted at %s, session 0x%llx at %s", options->source,
			 options->dir,
			 (unsigned long long)zk_client_session_id(client_session(mount->fs.client)),
			 client_server(mount->fs.client));
	else
		log_info("mount", "%s is mounted at %s, and waits for a session", options->source,
			 options->dir);
}

static void take_requests(struct mount *mount, int count_max)
{
	struct fuse_session *fuse = mount->fs.fuse;

	for (int i = 0; i < count_max && !fuse_session_exited(fuse); i++) {
		int size = fuse_session_receive_buf(fuse, &mount->fuse_buf);

		if (size == -EINTR)
			continue;
		if (size == -EAGAIN)
			break;
		if (size <= 0) {
			fuse_session_exit(fuse);
			break;
		}
		kernel_dispatch(&mount->fs, &mount->fuse_buf);
		(void)drain(&mount->fs);
		check_step(mount->check);
	}
	if (fuse_session_exited(fuse)) {
		uv_poll_stop(&mount->fuse_poll);
		begin_closing(mount);
	}
}

static void on_fuse_readable(uv_poll_t *poll, int status, int events)
{
	take_requests(poll->data, MOUNT_BATCH_MAX);
}

static void attach(struct mount *mount)
{
	const struct fs_options *options = mount->parts->options;

	uv_timer_stop(&mount->deadline);
	report_detach(mount->parts->report);
	mount->fs.fuse = kernel_new_session(&mount->fs);
	if (!mount->fs.fuse || fuse_session_mount(mount->fs.fuse, options->dir) < 0) {
		if (mount->fs.fuse)
			fuse_session_destroy(mount->fs.fuse);
		mount->fs.fuse = NULL;
		fail(mount,
		     mem_printf("can't mount at %s: the kernel or fusermount3 refused it; mount as "
				"root (in a container: with /dev/fuse and CAP_SYS_ADMIN), or at a "
				"directory of your own with fuse3 installed",
				options->dir));
		return;
	}
	mount->fs.kernel.device = mountpoint_device(options->dir);
	mount->fuse_fd_copy = mount_flags_keep_auto_unmount(&mount->fs);
	if (!kernel_handshake(&mount->fs) || uv_poll_init(&mount->loop.uv, &mount->fuse_poll,
							  fuse_session_fd(mount->fs.fuse)) != 0) {
		fail(mount, mem_strdup("can't take requests from /dev/fuse"));
		return;
	}
	mount->has_fuse_poll = true;
	mount->fuse_poll.data = mount;
	uv_poll_start(&mount->fuse_poll, UV_READABLE, on_fuse_readable);
	mount->fs.kernel.inval = inval_new(&mount->fs, mount->parts->invalidator);
	mount->phase = MOUNT_READY;
	inject_attach(&mount->fs, mount->parts->notifier, options->dir, on_attached, mount);
}

static void attach_or_fail(struct mount *mount, char *failure)
{
	if (failure)
		fail(mount, failure);
	else
		attach(mount);
}

/* ---- the session ---- */

static void on_lost(struct mount *mount)
{
	const char *why = client_last_error(mount->fs.client);

	if (!mount->fs.session.is_live)
		return;
	mount->fs.session.is_live = false;
	recall_disconnected(&mount->fs);
	gate_disconnected(mount->fs.gate);
	virtual_disconnected(&mount->fs);
	refusal_connection_changed(mount->refusal);
	znode_note_loss(fs_cache(&mount->fs));
	change_disconnected(&mount->fs);
	outage_begin(&mount->fs);
	lock_connection_changed(&mount->fs);
	if (!mount->fs.ending.closing && !zk_client_is_moving(client_session(mount->fs.client)))
		log_warn("session", "the connection to %s is lost (%s); looking for a server",
			 client_server(mount->fs.client), *why ? why : "no answer");
}

/* With other rights, an equal zxid no longer means equal names, values and ACLs. */
static void on_grants(const struct zk_reply *reply, void *data)
{
	struct fs *fs = data;

	if (!own_grants_take(fs, reply) || fs->ending.closing)
		return;
	log_info("session", "this client's grants have changed; reporting all files as changed");
	compare_went_back(fs->events.compare);
	change_compare_all(fs);
}

static void ask_for_grants(struct fs *fs)
{
	struct zk_request request;

	zk_request_get_data(&request, bytes_of_text(ZK_GRANTS_OWN_PATH), false);
	request.connection_bound = true;
	/* After a failure, the next connection asks again. */
	(void)fetch_submit(fs, &request, on_grants, fs, NULL);
}

static void on_connected(struct mount *mount, bool new_session)
{
	bool compares = mount->phase != MOUNT_UNMOUNTED && !mount->fs.ending.closing &&
			mount->setup == SETUP_DONE;

	/* Replies that were recalled after the loss tell of the past. */
	if (compares)
		znode_suspend(fs_cache(&mount->fs));
	else
		znode_forget_all(fs_cache(&mount->fs));
	client_forget_error(mount->fs.client);
	mount->fs.session.is_live = true;
	mount->fs.session.connection_count++;
	mount->session_id = zk_client_session_id(client_session(mount->fs.client));
	virtual_connected(&mount->fs);
	refusal_connection_changed(mount->refusal);
	if (mount->replica)
		replica_forget_warning(mount->replica);
	identity_ask(&mount->fs);
	if (mount->setup == SETUP_WAITING && mount->phase < MOUNT_CLOSING)
		mount_set_up(mount, attach_or_fail);
	ask_for_grants(&mount->fs);
	znode_probe_limits(fs_cache(&mount->fs));
	if (mount->phase == MOUNT_UNMOUNTED)
		return;
	log_info("session", "%s session 0x%llx at %s", new_session ? "new" : "back with",
		 (unsigned long long)mount->session_id, client_server(mount->fs.client));
	lock_connection_changed(&mount->fs);
	contenders_resume(&mount->fs);
	if (compares && new_session)
		change_compare_all(&mount->fs);
	else if (compares)
		change_catch_up(&mount->fs);
	outage_end(&mount->fs);
}

/* The client tells of older data when the session ends, or when the next one begins. */
static void note_older_data(struct mount *mount)
{
	const struct zk_client_older *older = zk_client_older(client_session(mount->fs.client));

	if (older->count == mount->older_count)
		return;
	mount->older_count = older->count;
	compare_went_back(mount->fs.events.compare);
	log_warn("session",
		 "the servers came back with older data: this mount has seen zxid 0x%llx, but "
		 "their last zxid is 0x%llx. No server accepted its session within the timeout, so "
		 "it starts a new session; its ephemerals and locks are gone",
		 (unsigned long long)older->seen_zxid, (unsigned long long)older->found_zxid);
}

/* The server doesn't know the scheme, or these credentials. The session is over. */
static void take_refusal(struct mount *mount, const struct client *client)
{
	const char *why = client_sasl_error(client);

	fail(mount, why ? mem_strdup(why)
			: mem_printf("%s refuses the credentials of auth= or authfile=",
				     client_server(client)));
}

/* At a start without a quorum, a server that serves reads is enough to mount. */
static void check_standby(struct mount *mount)
{
	enum zk_client_state state = stale_take_standby_state(mount->stale);

	if (mount->setup == SETUP_DONE)
		return;
	if (state == ZK_CLIENT_CONNECTED)
		mount_set_up_stale(mount, attach_or_fail);
	else if (state == ZK_CLIENT_AUTH_FAILED)
		take_refusal(mount, client_standby(mount->fs.client));
}

static void on_expired(struct mount *mount)
{
	struct fs *fs = &mount->fs;

	incident_count(&fs->incidents.expired);
	log_warn("session",
		 "session 0x%llx has expired: its ephemeral files and locks are gone, and open "
		 "files fail",
		 (unsigned long long)mount->session_id);
	outage_expire(fs);
	contenders_session_lost(fs);
	lock_end_lost(fs, "the session has expired");
	if (!fs->options->fails_on_expire)
		return;
	incident_count(&fs->incidents.gave_up);
	log_warn("session", "giving up (onexpire=fail): operations fail until %s is mounted again",
		 fs->options->dir);
}

static void on_state(enum zk_client_state state, bool new_session, void *data)
{
	struct mount *mount = data;

	stale_session_changed(mount->stale, state);
	home_session_changed(mount->home, state);
	note_older_data(mount);
	if (state == ZK_CLIENT_CONNECTED) {
		on_connected(mount, new_session);
		return;
	}
	if (state == ZK_CLIENT_AUTH_FAILED)
		take_refusal(mount, mount->fs.client);
	on_lost(mount);
	if (state == ZK_CLIENT_EXPIRED)
		on_expired(mount);
	if (state == ZK_CLIENT_CLOSED) {
		mount->phase = MOUNT_ENDED;
		loop_stop(&mount->loop);
	}
}

static void on_event(const struct zk_client_event *event, void *data)
{
	struct mount *mount = data;

	if (zk_path_is_valid(event->path) && name_is_contender(zk_path_name(event->path))) {
		if (event->type == ZK_EVENT_NODE_DELETED)
			contenders_deleted(&mount->fs, event->path);
		else if (event->type == ZK_EVENT_NODE_DATA_CHANGED && mount->fs.cache->one_shot)
			contenders_resume(&mount->fs); /* the event has used up the watch */
	}
	stale_note_event(mount->stale, event->zxid);
	if (herd_delays(mount->herd, (enum zk_event_type)event->type, event->path))
		return;
	if (event->type != ZK_EVENT_PERSISTENT_WATCH_REMOVED) {
		change_event(&mount->fs, (enum zk_event_type)event->type, event->path, event->zxid);
		return;
	}
	log_warn("session", "%s can't hold the recursive watch: watching by node",
		 client_server(mount->fs.client));
	change_use_one_shot(&mount->fs);
	contenders_resume(&mount->fs);
}

static void on_lease_note(const struct zk_lease_note *note, void *data)
{
	struct mount *mount = data;

	recall_take_note(&mount->fs, note);
}

static void on_recall(void *data)
{
	struct mount *mount = data;

	stale_note_recall(mount->stale);
}

static void on_watching(void *data)
{
	struct mount *mount = data;

	home_note_watching(mount->home);
}

static void after_callback(void *data)
{
	struct mount *mount = data;

	(void)drain(&mount->fs);
}

static void on_turn(struct loop_hook *hook)
{
	struct mount *mount = list_item(hook, struct mount, hook);

	check_standby(mount);
	if (drain(&mount->fs))
		loop_again(&mount->loop);
}

/* ---- the end ---- */

static void begin_closing(struct mount *mount)
{
	if (mount->phase >= MOUNT_CLOSING)
		return;
	mount->phase = MOUNT_CLOSING;
	uv_timer_stop(&mount->deadline);
	ending_begin(&mount->ending);
}

static void on_signal(uv_signal_t *signal, int number)
{
	struct mount *mount = signal->data;

	if (mount->has_fuse_poll)
		service_take_signal(&mount->ending.service);
	if (mount->phase == MOUNT_READY)
		take_requests(mount, MOUNT_LAST_BATCH_MAX);
	begin_closing(mount);
}

static int32_t connect_timeout_ms(const struct fs_options *options)
{
	if (options->retries_in_background)
		return BG_TIMEOUT_MS;
	if (options->source_kind == FS_SOURCE_CONFIG && options->timeout_ms < QUORUM_TIMEOUT_MS)
		return QUORUM_TIMEOUT_MS;
	return options->timeout_ms;
}

static char *explain_no_session(const struct mount *mount)
{
	const struct fs_options *options = mount->parts->options;
	const char *warning = mount->replica ? replica_warning(mount->replica) : NULL;
	const char *why = client_last_error(mount->fs.client);
	int seconds = connect_timeout_ms(options) / 1000;
	const char *advice = zk_servers_chroot_advice(mount->fs.root_path);
	const char *colon = *why ? ": " : "";

	if (warning)
		return mem_printf("the node of %s found no quorum within %d s (option 'bg' waits "
				  "without a limit): %s",
				  options->source, seconds, warning);
	if (options->source_kind == FS_SOURCE_CONFIG)
		return mem_printf("the node of %s found no quorum within %d s%s%s; start the other "
				  "servers, or mount with option 'bg' to wait without a limit",
				  options->source, seconds, colon, why);
	if (!advice)
		advice = refusal_text(mount->refusal);
	return mem_printf("no server of %s answered within %d s%s%s; %s", options->source, seconds,
			  colon, why,
			  advice ? advice : "is it running, and is this its clientPort?");
}

static void on_connect_deadline(uv_timer_t *timer)
{
	struct mount *mount = timer->data;

	if (mount->parts->options->retries_in_background)
		attach(mount);
	else
		fail(mount, explain_no_session(mount));
}

/* ---- beginning and end of the whole ---- */

/* Start the replica, if there is to be one, and find out where the servers are. */
static int find_servers(struct mount *mount, struct error *ret_error)
{
	const struct fs_options *options = mount->parts->options;
	const char *text = options->source;

	if (options->source_kind != FS_SOURCE_ENSEMBLE) {
		int status = replica_start(&mount->loop, options, mount->parts->report,
					   &mount->replica, ret_error);

		if (status != FS_EXIT_OK)
			return status;
		text = replica_servers(mount->replica);
	}
	if (zk_servers_parse(text, &mount->servers, ret_error) != 0)
		return error_set(ret_error, FS_EXIT_USAGE, "SOURCE %s", ret_error->text);
	return FS_EXIT_OK;
}

static void on_log_level(void *data)
{
	struct mount *mount = data;

	if (mount->replica)
		replica_follow_log_level(mount->replica);
}

static void watch_signals(struct mount *mount)
{
	static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
	bool ignores_hangup = inherited_ignores_hangup(); /* main.c may have changed that. */

	mount->log_signals = (struct log_signals){.on_change = on_log_level, .data = mount};
	log_signals_watch(&mount->log_signals, &mount->loop);
	for (size_t i = 0; i < sizeof(numbers) / sizeof(*numbers); i++) {
		uv_signal_init(&mount->loop.uv, &mount->signals[i]);
		mount->signals[i].data = mount;
		if (numbers[i] == SIGHUP && ignores_hangup)
			continue;
		uv_signal_start(&mount->signals[i], on_signal, numbers[i]);
		service_watch_sender(numbers[i]);
	}
}

static void authenticate(const struct fs *fs)
{
	for (size_t i = 0; i < fs->options->auth_count; i++) {
		const char *text = fs->options->auths[i];
		size_t scheme_size = strcspn(text, ":");

		/* The options hold no more than the client takes. */
		ASSERT(client_add_auth(fs->client, bytes_of(text, scheme_size),
				       bytes_of_text(text + scheme_size + 1)) == 0);
	}
}

static void init_stale(struct mount *mount, const struct client_options *options)
{
	struct stale_source source = {.servers = &mount->servers, .options = *options};
	char address[32];
	struct error why;

	if (mount->replica) {
		(void)snprintf(address, sizeof(address), "127.0.0.1:%u",
			       replica_mount_port(mount->replica));
		ASSERT(zk_servers_parse(address, &mount->own_server, &why) == 0);
		source.servers = &mount->own_server;
	}
	mount->stale = stale_new(&mount->fs, &source);
}

static void init_fs(struct mount *mount)
{
	const struct fs_options *options = mount->parts->options;
	struct fs *fs = &mount->fs;
	struct client_options client_options = {
		.timeout_ms = options->timeout_ms,
		.frame_size_max = options->jute_maxbuffer,
		.onexpire = options->fails_on_expire ? ZK_ONEXPIRE_FAIL : ZK_ONEXPIRE_RECOVER,
		.hard = options->hard,
		.awaits_readers = !options->nocto,
		.begins_with_first = mount->replica != NULL,
		.tls = mount->secure.session,
		.first_tls = mount->replica ? mount->secure.word : NULL,
		.sasl = mount->secure.sasl,
		.server_principal = options->principal,
	};
	struct zk_client_callbacks callbacks = {
		.on_state = on_state,
		.on_event = on_event,
		.on_recall = on_recall,
		.on_watching = on_watching,
		.on_lease_note = on_lease_note,
		.after_each = after_callback,
		.data = mount,
	};

	fs->options = options;
	fs->loop = &mount->loop;
	fs->session.word_tls = mount->secure.word;
	fs->kernel.is_read_only = options->read_only;
	fs->root_path = *mount->servers.chroot ? mount->servers.chroot : "/";
	list_init(&fs->requests.all);
	list_init(&fs->names.streams);
	fs->cache = cache_new(options, fs->root_path);
	fs->nodes = node_table_new(fs->cache);
	budget_init(&fs->budget, options);
	fs->files = files_new(fs);
	fs->files->admission = admit_new(fs);
	predecessors_init(&fs->names.predecessors);
	identity_init(&fs->identity, options->auths, options->auth_count, options->cert,
		      options->sasl);
	author_cache_init(&fs->authors);
	fs->locks.contenders = contenders_new(fs);
	fs->kernel.wait_max_ms = mountpoint_request_max_ms();
	fs->events.change = change_new(fs);
	fs->events.inject = inject_new(fs);
	fs->names.virtual = virtual_new(fs);
	/* It comes before the hook of the client, which sends what this one asks for. */
	loop_hook_add(&mount->loop, &mount->hook, on_turn);
	fs->client = client_new(&mount->loop, &mount->servers, &client_options, &callbacks);
	if (mount->replica)
		replica_set_client(mount->replica, fs->client);
	fresh_init(fs);
	fs->events.recall = recall_new(fs);
	fs->gate = gate_new(fs);
	mount->memory = memory_new(fs);
	mount->check = check_new(fs);
	authenticate(fs);
	client_want_offer(fs->client);
	mount->home = home_new(fs, &client_options, &callbacks);
	mount->failover = failover_new(fs, &client_options);
	mount->herd = herd_new(fs);
	mount->refusal = refusal_new(fs);
	if (options->stale_ms > 0 || options->source_kind == FS_SOURCE_CONFIG)
		init_stale(mount, &client_options);
	uv_timer_init(&mount->loop.uv, &mount->deadline);
	mount->deadline.data = mount;
	ending_init(&mount->ending, fs);
	uv_timer_start(&mount->deadline, on_connect_deadline, (uint64_t)connect_timeout_ms(options),
		       0);
}

static void close_handle(uv_handle_t *handle)
{
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

/* The mount goes first, so that nobody waits for an answer any more. */
static void release(struct mount *mount)
{
	struct fs *fs = &mount->fs;

	fresh_release(fs);
	request_fail_all(fs, EIO);
	inval_free(fs->kernel.inval);
	fs->kernel.inval = NULL; /* commits that fail from here on have nothing to invalidate */
	memory_free(mount->memory);
	check_free(mount->check);
	if (mount->has_fuse_poll)
		close_handle((uv_handle_t *)&mount->fuse_poll);
	if (fs->fuse && mount->fuse_fd_copy >= 0)
		(void)close(mount->fuse_fd_copy); /* nothing was written to it */
	if (fs->fuse)
		kernel_unmount(fs, fs->kernel.device);
	home_free(mount->home);
	failover_free(mount->failover);
	loop_hook_remove(&mount->hook);
	stale_free(mount->stale);
	file_discard_unfinished(fs);
	client_free(fs->client);
	fs->client = NULL;
	admit_free(fs->files->admission);
	gate_free(fs->gate);
	recall_free(fs->events.recall);
	herd_free(mount->herd);
	refusal_free(mount->refusal);
	inject_free(fs->events.inject);
	change_free(fs->events.change);
	lock_free_all(fs);
	contenders_free(fs->locks.contenders);
	if (fs->files)
		temporary_free_all(fs);
	files_free(fs->files);
	predecessors_release(&fs->names.predecessors);
	identity_release(&fs->identity);
	author_cache_release(&fs->authors);
	own_grants_release(&fs->session.grants);
	caller_mounts_release(&fs->requests.confinement.mounts);
	dir_free_all(fs);
	virtual_free(fs->names.virtual);
	if (fs->fuse)
		fuse_session_destroy(fs->fuse);
	node_table_free(fs->nodes);
	cache_free(fs->cache);
	close_handle((uv_handle_t *)&mount->deadline);
	ending_release(&mount->ending);
	for (size_t i = 0; i < sizeof(mount->signals) / sizeof(*mount->signals); i++)
		close_handle((uv_handle_t *)&mount->signals[i]);
	log_signals_close(&mount->log_signals);
	free(mount->fuse_buf.mem);
	zk_servers_release(&mount->servers);
	zk_servers_release(&mount->own_server);
}

static void run(struct mount *mount)
{
	watch_signals(mount);
	init_fs(mount);
	while (mount->phase != MOUNT_ENDED && !mount->ending.is_overdue)
		loop_run(&mount->loop);
	release(mount);
}

int mount_run(const struct mount_parts *parts)
{
	struct mount *mount = mem_zalloc(sizeof(*mount));
	struct error why;
	int status;

	mount->parts = parts;
	program_find(&mount->program);
	ASSERT(loop_init(&mount->loop) == 0);
	status = secure_open(&mount->secure, parts->options, &why);
	if (status == FS_EXIT_OK)
		status = find_servers(mount, &why);
	if (status == FS_EXIT_OK)
		run(mount);
	else
		mount->status = report_failure(parts->report, status, why.text);
	replica_stop(mount->replica);
	secure_close(&mount->secure);
	if (loop_release(&mount->loop) != 0)
		log_debug("mount", "a handle was left open on the loop");
	status = mount->status;
	free(mount);
	return status;
}
