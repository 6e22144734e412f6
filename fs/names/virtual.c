#include "fs/names/virtual.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>

#include "fs/events/change.h"
#include "fs/events/event_line.h"
#include "fs/events/inject.h"
#include "fs/events/readers.h"
#include "fs/inode/zkfs_dir.h"
#include "fs/lock/lock.h"
#include "fs/names/audience.h"
#include "fs/past/since.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/client/ensemble_survey.h"
#include "src/client/word.h"
#include "src/zk/ensemble_text.h"
#include "src/zk/when.h"

enum { LINE_SIZE_MAX = 4096, STATUS_SIZE_MAX = 256 << 10 };

/* An open file counts as this much memory besides its queue, for its text or its survey. */
enum { OPENED_COST = 8192 };

/* An open file. text is that of status, once printed; or the events that have not been read. */
struct opened {
	struct list link; /* in virtual->opened */
	struct fs *fs;
	enum node_kind kind;
	struct audience *audience;      /* of a stream, and of locks */
	bool is_filtering;              /* locks: the text is not complete yet */
	struct ensemble_survey *survey; /* for members, until its text is there */
	struct buf text;
	size_t counted_size;    /* in fs->budget */
	uint64_t lost_count;    /* lines for which there was no space */
	struct readers readers; /* they wait for a line, or for the mode */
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
	if (fs->znodes.one_shot)
		return "nodes";
	return fs->znodes.watched ? "tree" : "none";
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
	buf_printf(buf, "mode %s\n", fs->virtual->mode ? fs->virtual->mode : "unknown");
	buf_printf(buf, "timeout_ms %" PRId64 "\n", zk_client_timeout_ms(session));
	buf_printf(buf, "last_heard_ms %" PRId64 "\n",
		   loop_now_ms(fs->loop) - zk_client_last_heard(session));
	buf_printf(buf, "zxid 0x%" PRIx64 "\n", (uint64_t)zk_client_last_zxid(session));
	if (older->count > 0)
		buf_printf(buf, "older_data 0x%" PRIx64 " after 0x%" PRIx64 "\n",
			   (uint64_t)older->found_zxid, (uint64_t)older->seen_zxid);
	if (fs->print_status)
		fs->print_status(fs, buf);
	buf_printf(buf, "pending %zu\n", zk_client_pending(session));
	buf_printf(buf, "watch %s\n", watch_text(fs));
	buf_printf(buf, "inotify %s%s\n", off_reason ? "off: " : "on",
		   off_reason ? off_reason : "");
	buf_printf(buf, "callers %s\n", fs->callers_fault ? fs->callers_fault : "visible");
	buf_printf(buf, "inodes %zu\n", fs->nodes.by_id.count);
	buf_printf(buf, "cached_znodes %zu\n", fs->znodes.by_path.count);
	buf_printf(buf, "cached_bytes %zu\n", fs->znodes.size);
	print_incident(buf, "expired", &fs->incidents.expired);
	print_incident(buf, "locks_lost", &fs->incidents.lock_lost);
	print_incident(buf, "drafts_saved", &fs->incidents.draft_saved);
	print_incident(buf, "drafts_lost", &fs->incidents.draft_lost);
	print_incident(buf, "gave_up", &fs->incidents.gave_up);
	if (*fs->past->refusal.text)
		buf_printf(buf, "history_error %s\n", fs->past->refusal.text);
}

static void give_text(const struct buf *text, const struct reading *reading)
{
	size_t begin, left;

	begin = (size_t)reading->offset < text->size ? (size_t)reading->offset : text->size;
	left = text->size - begin;
	request_reply_data(reading->request, left > 0 ? text->data + begin : NULL,
			   left < reading->size ? left : reading->size);
}

static bool answer_status(void *data, const struct reading *reading)
{
	struct opened *opened = data;
	struct buf *text = &opened->text;

	if (opened->survey || (text->size == 0 && opened->fs->virtual->query))
		return false;
	if (text->size == 0)
		print_status(opened->fs, text);
	give_text(text, reading);
	return true;
}

/* The mode is known, or can't be found out. */
static void set_mode(struct virtual *virtual, const char *mode)
{
	virtual->query = NULL;
	virtual->mode = mode;
	virtual->mode_ms = loop_now_ms(virtual->fs->loop);
	list_for_each (&virtual->opened, at) {
		struct opened *opened = list_item(at, struct opened, link);

		if (opened->kind == NODE_STATUS)
			readers_wake(&opened->readers, false);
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
	struct virtual *virtual = fs->virtual;
	const struct word_request request = {.host = client_peer_host(fs->client),
					     .port = client_peer_port(fs->client),
					     .word = "srvr",
					     .tls = fs->word_tls,
					     .timeout_ms = SRVR_TIMEOUT_MS};

	word_cancel(virtual->query);
	buf_reset(&virtual->srvr);
	virtual->query = word_ask(fs->loop, &request, &virtual->srvr, on_srvr, virtual);
}

void virtual_disconnected(struct fs *fs)
{
	word_cancel(fs->virtual->query);
	set_mode(fs->virtual, NULL);
}

static void ask_again(struct fs *fs)
{
	if (fs->session_live && !fs->virtual->query &&
	    loop_now_ms(fs->loop) - fs->virtual->mode_ms > VIRTUAL_MODE_AGE_MAX_MS)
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
	readers_wake(&opened->readers, false);
}

/* ---- events ---- */

static void add_lost(struct opened *opened)
{
	if (opened->lost_count == 0)
		return;
	event_line_append_lost(&opened->text, opened->lost_count);
	opened->lost_count = 0;
}

/* A null line is a lost one. Space is kept for the line that reports those. */
static void add_line(struct opened *opened, struct bytes line)
{
	struct budget *budget = &opened->fs->budget;
	size_t size = opened->text.size + bytes_size(line);

	if (bytes_is_null(line) || size > VIRTUAL_QUEUE_SIZE_MAX - LINE_SIZE_MAX ||
	    (size > opened->text.capacity && budget_admit(budget, size) != 0)) {
		opened->lost_count++;
		return;
	}
	buf_append(&opened->text, line.data, bytes_size(line));
	budget_count(budget, &opened->counted_size, OPENED_COST + opened->text.capacity);
}

static bool answer_events(void *data, const struct reading *reading)
{
	struct opened *opened = data;

	if (opened->text.size == 0 && reading->may_wait)
		return false;
	if (opened->text.size == 0)
		request_reply_error(reading->request, EAGAIN);
	else
		readers_give(reading, &opened->text);
	if (opened->text.size == 0)
		add_lost(opened);
	return true;
}

static void on_line(void *data, struct bytes line)
{
	struct opened *opened = data;

	if (opened->lost_count > 0)
		opened->lost_count++;
	else
		add_line(opened, line);
	if (opened->text.size == 0)
		add_lost(opened);
	readers_wake(&opened->readers, opened->text.size > 0);
}

static void on_event(void *data, enum zk_event_type type, struct bytes path, zxid_t zxid)
{
	struct virtual *virtual = data;
	struct buf line;

	since_look_again(virtual->fs->past);
	if (list_is_empty(&virtual->opened))
		return;
	buf_init(&line, VIRTUAL_QUEUE_SIZE_MAX);
	event_line_append(&line, virtual->fs, type, path, zxid);
	list_for_each (&virtual->opened, at) {
		struct opened *opened = list_item(at, struct opened, link);

		if (opened->kind == NODE_EVENTS && line.size > 0)
			audience_offer(opened->audience, path, buf_bytes(&line));
	}
	buf_release(&line);
}

/* ---- locks ---- */

static bool answer_locks(void *data, const struct reading *reading)
{
	struct opened *opened = data;

	if (opened->is_filtering)
		return false;
	give_text(&opened->text, reading);
	return true;
}

static void on_lock_line(void *data, struct bytes line)
{
	struct opened *opened = data;

	if (bytes_is_null(line) || bytes_size(line) > 0) {
		add_line(opened, line);
	} else {
		add_lost(opened);
		opened->is_filtering = false;
		readers_wake(&opened->readers, false);
	}
}

static void offer_lock(void *data, struct bytes path, struct buf *line)
{
	struct opened *opened = data;

	event_line_end(line, opened->fs, path);
	audience_offer(opened->audience, path, buf_bytes(line));
}

static void list_locks(struct opened *opened, const struct request *request)
{
	opened->is_filtering = true;
	opened->audience = audience_new(request, on_lock_line, opened);
	lock_describe_all(opened->fs, offer_lock, opened);
	audience_end(opened->audience);
}

/* ---- all files ---- */

bool virtual_has_event_readers(const struct fs *fs)
{
	list_for_each (&fs->virtual->opened, at)
		if (list_item(at, struct opened, link)->kind == NODE_EVENTS)
			return true;
	return false;
}

static void init_text(struct opened *opened, size_t size_max, readers_answer_fn answer)
{
	buf_init(&opened->text, size_max);
	readers_init(&opened->readers, answer, opened);
}

/* There is no default, so that a new kind does not compile without its case. */
static void begin_content(struct opened *opened, const struct request *request)
{
	struct fs *fs = opened->fs;

	switch (opened->kind) {
	case NODE_STATUS:
		init_text(opened, STATUS_SIZE_MAX, answer_status);
		ask_again(fs);
		return;
	case NODE_EVENTS:
		init_text(opened, VIRTUAL_QUEUE_SIZE_MAX, answer_events);
		opened->audience = audience_new(request, on_line, opened);
		return;
	case NODE_MEMBERS:
		init_text(opened, STATUS_SIZE_MAX, answer_status);
		opened->survey =
			ensemble_survey_begin(fs->loop, client_servers(fs->client), fs->word_tls,
					      fs->client, on_members, opened);
		return;
	case NODE_LOCKS:
		init_text(opened, VIRTUAL_QUEUE_SIZE_MAX, answer_locks);
		list_locks(opened, request);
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
	list_append(&fs->virtual->opened, &opened->link);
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
	if (zkfs_read_is_for_cache(fi))
		request_reply_error(request, EINVAL);
	else
		readers_read(&opened_of(fi)->readers, request, fi, size, offset);
}

void virtual_release(struct request *request, struct fuse_file_info *fi)
{
	opened_free(opened_of(fi));
	request_reply_error(request, 0);
}

unsigned virtual_poll(struct node *node, struct fuse_file_info *fi, struct fuse_pollhandle *poll)
{
	struct opened *opened = opened_of(fi);

	return readers_poll(&opened->readers, poll,
			    opened->kind != NODE_EVENTS || opened->text.size > 0);
}

struct virtual *virtual_new(struct fs *fs)
{
	struct virtual *virtual = mem_zalloc(sizeof(*virtual));

	virtual->fs = fs;
	list_init(&virtual->opened);
	buf_init(&virtual->srvr, SRVR_SIZE_MAX);
	fs->past = past_new(fs);
	change_observe(fs, on_event, virtual);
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
