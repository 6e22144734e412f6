#include "fs/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>

#include "fs/events/audience.h"
#include "fs/events/event_line.h"
#include "fs/events/inject.h"
#include "fs/events/readers.h"
#include "fs/file/handle.h"
#include "fs/lock/lock.h"
#include "fs/memory.h"
#include "fs/mount_impl.h"
#include "fs/past/past.h"
#include "fs/server/replica.h"
#include "fs/session/gate.h"
#include "fs/session/stale.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/client/ensemble_survey.h"
#include "src/client/word.h"
#include "src/zk/ensemble_text.h"
#include "src/zk/when.h"

enum { STATUS_SIZE_MAX = 256 << 10 };

/* An open file counts as this much memory besides its queue, for its text or its survey. */
enum { OPENED_COST = 8192 };

struct opened {
	struct list link; /* in virtual->opened */
	struct fs *fs;
	enum node_kind kind;
	struct audience *audience;      /* for events and locks; it has their text and readers */
	struct ensemble_survey *survey; /* for members, until its text is there */
	struct buf text;
	size_t counted_size;    /* in fs->budget */
	struct readers readers; /* they wait for the mode, or for the survey */
};

enum { SRVR_TIMEOUT_MS = 500, SRVR_SIZE_MAX = 4096 };

struct virtual
{
	struct fs *fs;
	struct list opened;
	struct word_query *query; /* for the server's mode; NULL: none is under way */
	struct buf srvr;          /* the answer */
	const char *mode;         /* NULL: unknown */
	msec_t mode_ms;           /* when it was set */
};

static struct opened *opened_of(const struct fuse_file_info *fi)
{
	return (struct opened *)(uintptr_t)fi->fh;
}

static void opened_free(struct opened *opened)
{
	list_remove(&opened->link);
	readers_release(&opened->readers);
	audience_free(opened->audience);
	ensemble_survey_cancel(opened->survey);
	buf_release(&opened->text);
	budget_count(&opened->fs->budget, &opened->counted_size, 0);
	free(opened);
}

/* ---- status ---- */

static const char *watch_text(const struct fs *fs)
{
	if (fs->cache->one_shot)
		return "nodes";
	return fs->cache->watched ? "tree" : "none";
}

static void print_incident(struct buf *buf, const char *key, const struct incident *incident)
{
	buf_printf(buf, "%s %" PRIu64 "\n", key, incident->count);
	if (incident->count == 0)
		return;
	buf_printf(buf, "%s_at ", key);
	zk_when_format_time(buf, incident->last_ms);
	buf_append_text(buf, "\n");
}

static void print_mount(const struct fs *fs, struct buf *buf)
{
	const struct mount *mount = list_item(fs, struct mount, fs);

	program_print_status(&mount->program, buf);
	if (fs->events.root_is_missing || fs->events.root_is_link)
		buf_append_text(buf, "root_missing yes\n");
	gate_print_status(fs->gate, buf);
	stale_print_status(mount->stale, buf);
	memory_print_status(mount->memory, buf);
	if (!mount->replica)
		return;
	replica_print_status(mount->replica, buf);
	if (!fs->session.is_live && replica_warning(mount->replica))
		buf_printf(buf, "replica_warning %s\n", replica_warning(mount->replica));
}

static void print_status(const struct fs *fs, struct buf *buf)
{
	const struct zk_client *session = client_session(fs->client);
	const struct zk_client_older *older = zk_client_older(session);
	const char *off_reason = inject_off_reason(fs);

	buf_printf(buf, "source %s\n", fs->options->source);
	buf_printf(buf, "root %s\n", fs->root_path);
	buf_printf(buf, "session 0x%" PRIx64 "\n", (uint64_t)zk_client_session_id(session));
	buf_printf(buf, "state %s\n", zk_client_state_name(zk_client_state(session)));
	buf_printf(buf, "server %s\n", client_server(fs->client));
	if (zk_client_state(session) != ZK_CLIENT_CONNECTED && *client_last_error(fs->client))
		buf_printf(buf, "error %s\n", client_last_error(fs->client));
	buf_printf(buf, "mode %s\n", fs->names.virtual->mode ? fs->names.virtual->mode : "unknown");
	buf_printf(buf, "timeout_ms %" PRId64 "\n", zk_client_timeout_ms(session));
	buf_printf(buf, "last_heard_ms %" PRId64 "\n",
		   loop_now_ms(fs->loop) - zk_client_last_heard(session));
	buf_printf(buf, "zxid 0x%" PRIx64 "\n", (uint64_t)zk_client_last_zxid(session));
	if (older->count > 0)
		buf_printf(buf, "older_data 0x%" PRIx64 " after 0x%" PRIx64 "\n",
			   (uint64_t)older->found_zxid, (uint64_t)older->seen_zxid);
	print_mount(fs, buf);
	buf_printf(buf, "pending %zu\n", zk_client_pending(session));
	buf_printf(buf, "watch %s\n", watch_text(fs));
	buf_printf(buf, "inotify %s%s\n", off_reason ? "off: " : "on",
		   off_reason ? off_reason : "");
	buf_printf(buf, "callers %s\n",
		   fs->files->callers_fault ? fs->files->callers_fault : "visible");
	buf_printf(buf, "inodes %zu\n", fs->nodes->by_id.count);
	buf_printf(buf, "cached_znodes %zu\n", fs->cache->by_path.count);
	buf_printf(buf, "cached_bytes %zu\n", fs->cache->size);
	print_incident(buf, "expired", &fs->incidents.expired);
	print_incident(buf, "locks_lost", &fs->incidents.lock_lost);
	print_incident(buf, "drafts_saved", &fs->incidents.draft_saved);
	print_incident(buf, "drafts_lost", &fs->incidents.draft_lost);
	print_incident(buf, "gave_up", &fs->incidents.gave_up);
	if (*fs->past->refusal.text)
		buf_printf(buf, "history_error %s\n", fs->past->refusal.text);
}

static bool answer_status(void *data, const struct reading *reading)
{
	struct opened *opened = data;
	struct buf *text = &opened->text;

	if (opened->survey || (text->size == 0 && opened->fs->names.virtual->query))
		return false;
	if (text->size == 0)
		print_status(opened->fs, text);
	readers_give_at(reading, text);
	return true;
}

/* The mode is known, or can't be found out. */
static void set_mode(struct virtual *virtual, const char *mode)
{
	virtual->query = NULL;
	virtual->mode = mode;
	virtual->mode_ms = loop_now_ms(virtual->fs->loop);
	list_for_each_item (&virtual->opened, struct opened, opened) {
		if (opened->kind == NODE_STATUS)
			readers_wake(&opened->readers, false, answer_status, opened);
	}
}

static void on_srvr(int error, const struct error *why, void *data)
{
	struct virtual *virtual = data;

	set_mode(virtual, word_srvr_mode(buf_bytes(&virtual->srvr)));
}

/* No request of a session asks for the server's mode, but every server answers srvr. */
void virtual_connected(struct fs *fs)
{
	struct virtual *virtual = fs->names.virtual;
	const struct word_request request = {.host = client_peer_host(fs->client),
					     .port = client_peer_port(fs->client),
					     .word = "srvr",
					     .tls = fs->session.word_tls,
					     .timeout_ms = SRVR_TIMEOUT_MS};

	word_cancel(virtual->query);
	buf_reset(&virtual->srvr);
	virtual->query = word_ask(fs->loop, &request, &virtual->srvr, on_srvr, virtual);
}

void virtual_disconnected(struct fs *fs)
{
	word_cancel(fs->names.virtual->query);
	set_mode(fs->names.virtual, NULL);
}

static void ask_again(struct fs *fs)
{
	if (fs->session.is_live && !fs->names.virtual->query &&
	    loop_now_ms(fs->loop) - fs->names.virtual->mode_ms > VIRTUAL_MODE_AGE_MAX_MS)
		virtual_connected(fs);
}

/* ---- members ---- */

static void on_members(const struct ensemble_result *result, void *data)
{
	struct ensemble_view view = result->view;
	struct opened *opened = data;

	opened->survey = NULL;
	ensemble_write_members(&opened->text, &view);
	ensemble_view_release(&view);
	readers_wake(&opened->readers, false, answer_status, opened);
}

/* ---- locks ---- */

static void offer_lock(void *data, struct bytes path, struct buf *line)
{
	struct opened *opened = data;

	event_line_end(line, opened->fs, path);
	audience_offer(opened->audience, path, buf_bytes(line));
}

/* ---- all files ---- */

/* There is no default, so that a new kind does not compile without its case. */
static void begin_content(struct opened *opened, const struct request *request)
{
	struct fs *fs = opened->fs;

	switch (opened->kind) {
	case NODE_STATUS:
		ask_again(fs);
		return;
	case NODE_EVENTS:
		opened->audience = audience_new(request, true);
		return;
	case NODE_MEMBERS:
		opened->survey =
			ensemble_survey_begin(fs->loop, client_servers(fs->client),
					      fs->session.word_tls, fs->client, on_members, opened);
		return;
	case NODE_LOCKS:
		opened->audience = audience_new(request, false);
		lock_describe_all(fs, offer_lock, opened);
		audience_end(opened->audience);
		return;
	case NODE_FILE:
	case NODE_DIR:
	case NODE_DATA:
	case NODE_MODE:
	case NODE_ZKFS:
	case NODE_LOCAL:
		ASSERT(!"a regular file of .zkfs");
	}
}

void virtual_open(struct request *request, struct node *node, struct fuse_file_info *fi)
{
	bool writes = (fi->flags & O_ACCMODE) != O_RDONLY || (fi->flags & O_TRUNC);
	struct fs *fs = request->fs;
	/* The status is admitted as a small file, because it explains why others are refused. */
	int error = writes ? EACCES : budget_admit(&fs->budget, 0);
	struct opened *opened;

	if (error) {
		request_reply_error(request, error);
		return;
	}
	opened = mem_zalloc(sizeof(*opened));
	budget_count(&fs->budget, &opened->counted_size, OPENED_COST);
	opened->fs = fs;
	opened->kind = node->kind;
	list_init(&opened->link);
	list_append(&fs->names.virtual->opened, &opened->link);
	buf_init(&opened->text, STATUS_SIZE_MAX);
	readers_init(&opened->readers);
	begin_content(opened, request);
	fi->fh = (uintptr_t)opened;
	fi->direct_io = 1;
	/* The others can be longer than their size, at which tail(1) would seek their end. */
	fi->nonseekable = opened->kind != NODE_STATUS;
	if (!request_reply_open(request, fi))
		opened_free(opened);
}

void virtual_read(struct request *request, struct node *node, struct fuse_file_info *fi,
		  size_t size, off_t offset)
{
	struct opened *opened = opened_of(fi);

	if (zkfs_read_is_for_cache(fi))
		request_reply_error(request, EINVAL);
	else if (opened->audience)
		audience_read(opened->audience, request, fi, size, offset);
	else
		readers_read(&opened->readers, request, fi, size, offset, answer_status, opened);
}

void virtual_release(struct request *request, struct fuse_file_info *fi)
{
	opened_free(opened_of(fi));
	request_reply_error(request, 0);
}

unsigned virtual_poll(struct node *node, struct fuse_file_info *fi, struct fuse_pollhandle *poll)
{
	struct opened *opened = opened_of(fi);

	return opened->audience ? audience_poll(opened->audience, poll)
				: readers_poll(&opened->readers, poll, true);
}

struct virtual *virtual_new(struct fs *fs)
{
	struct virtual *virtual = mem_zalloc(sizeof(*virtual));

	virtual->fs = fs;
	list_init(&virtual->opened);
	buf_init(&virtual->srvr, SRVR_SIZE_MAX);
	fs->past = past_new(fs);
	list_init(&fs->events.audiences);
	return virtual;
}

/* Files that were not released are freed here; request_fail_all has ended their reads. */
void virtual_free(struct virtual *virtual)
{
	if (!virtual)
		return;
	for (struct list *at; (at = list_first(&virtual->opened));)
		opened_free(list_item(at, struct opened, link));
	past_free(virtual->fs->past);
	virtual->fs->past = NULL;
	word_cancel(virtual->query);
	buf_release(&virtual->srvr);
	free(virtual);
}
