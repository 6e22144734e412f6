#include "fs/names/dir.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fs/events/change.h"
#include "fs/names/attr.h"
#include "fs/names/gone.h"
#include "fs/names/stream.h"
#include "fs/request/shown.h"
#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/zk/code.h"
#include "src/zk/name.h"

enum {
	/* The largest number of entries in an answer. It fills the 32 KiB buffer of readdir(3). */
	DIR_WINDOW_MAX = 1024,
	/* Stats are asked for this many entries ahead of the reader, if few requests wait. */
	DIR_AHEAD_MAX = 512,
	DIR_AHEAD_PENDING_MAX = ZK_CLIENT_FLIGHT_MAX,
	/* The smallest entry that the kernel is given: its header, and a name padded to 8 bytes. */
	DIR_ENTRY_SIZE_MIN = 32,
	DIR_PLUS_ENTRY_SIZE_MIN = 160,
	/*
	 * The kernel always begins with READDIRPLUS, and goes on with it if names were looked up. A
	 * short first answer, the probe, lets it find that out early. That costs one more request,
	 * which a walk such as find(1) spends on long lists only.
	 */
	DIR_PROBE_COUNT = 16,
	DIR_UNPROBED_MAX = 256,
};

/* A READDIR that waits for the types of the entries it will return. */
struct reader {
	struct list link;
	struct request *request;
	size_t size;
	off_t offset;
	size_t at;  /* the first entry that may still be unknown */
	size_t end; /* more than this don't fit */
	bool is_plus;
	bool wants_nodes;
	bool is_probe;
};

/* A question about the Stat of an entry. */
struct question {
	struct stream *stream;
	size_t index;
	unsigned generation;
	unsigned move_count; /* of the directory, when it was asked */
};

static struct stream *stream_of(const struct fuse_file_info *fi)
{
	return (struct stream *)(uintptr_t)fi->fh;
}

void dir_free_all(struct fs *fs)
{
	list_for_each_safe (&fs->names.streams, at)
		stream_free(list_item(at, struct stream, link));
}

/* ---- opendir ---- */

struct opendir {
	struct request *request;
	struct stream *stream;
	struct fuse_file_info fi;
};

static void give_stream(struct request *request, struct stream *stream, struct fuse_file_info *fi,
			int error)
{
	if (error) {
		request_reply_error(request, error);
		stream_release(stream);
		return;
	}
	fi->fh = (uintptr_t)stream;
	stream_set_listing(stream, true);
	if (!request_reply_open(request, fi))
		stream_release(stream);
}

static void on_opened(void *data, int32_t code, int error, struct znode *znode)
{
	struct opendir *opendir = data;
	struct request *request = opendir->request;
	struct stream *stream = opendir->stream;

	if (!error)
		error = stream_take_znode(stream, znode);
	if (!error)
		ahead_opendir(stream->fs, znode);
	give_stream(request, stream, &opendir->fi, error);
	request_drop(request);
	free(opendir);
}

static void on_permitted(void *data, int error)
{
	struct opendir *opendir = data;
	struct stream *stream = opendir->stream;

	if (error)
		on_opened(opendir, ZK_OK, error, NULL);
	else
		znode_get(stream->fs, bytes_of_text(stream->dir->path), ZNODE_CHILDREN, on_opened,
			  opendir);
}

void dir_open(struct request *request, struct node *dir, struct fuse_file_info *fi)
{
	struct stream *stream;
	struct opendir *opendir;

	if (!dir->attached) {
		gone_refuse(request, dir);
		return;
	}
	stream = stream_new(request->fs, dir);
	if (dir->kind != NODE_DIR) {
		give_stream(request, stream, fi, stream_take_virtual(stream));
		return;
	}
	opendir = mem_alloc(sizeof(*opendir));
	*opendir = (struct opendir){.request = request_hold(request), .stream = stream, .fi = *fi};
	attr_check_root(request, dir, R_OK, on_permitted, opendir);
}

void dir_release(struct request *request, struct fuse_file_info *fi)
{
	stream_release(stream_of(fi));
	request_reply_error(request, 0);
}

/* ---- types ---- */

static void answer_readers(struct stream *stream);

static void leave_untyped(struct entry *entry, struct bytes path)
{
	entry->state = ENTRY_KNOWN;
	entry->type = 0; /* DT_UNKNOWN */
	entry->ino = node_ino(NODE_FILE, path, 0);
}

/* node is the attached one of the znode, or NULL. */
static void take_type(const struct fs *fs, struct entry *entry, struct bytes path,
		      const struct znode *znode, const struct node *node)
{
	enum node_kind kind;

	if (node && node->kind == NODE_DIR)
		kind = node_shows_dir(fs->nodes, znode) ? NODE_DIR : NODE_FILE;
	else
		kind = znode_is_shown_as_dir(fs->cache, znode) ? NODE_DIR : NODE_FILE;
	entry->state = ENTRY_KNOWN;
	entry->type = kind == NODE_DIR ? S_IFDIR : S_IFREG;
	if (kind == NODE_FILE && znode_shows_link(znode))
		entry->type = S_IFLNK;
	if (node && node->kind == kind && (node->czxid == znode->stat.czxid || node->czxid == 0))
		entry->ino = node->ino;
	else
		entry->ino = node_ino_of_znode(znode, path, znode->stat.czxid);
}

static void settle_entry(struct stream *stream, struct entry *entry, struct bytes path,
			 int32_t code, int error, const struct znode *znode)
{
	if (code == ZK_NONODE && !stream->has_moved) {
		entry->state = ENTRY_GONE;
	} else if (code == ZK_NONODE || error == EACCES ||
		   (error == ETIMEDOUT && stream->fs->outage.is_stale)) {
		leave_untyped(entry, path);
	} else if (error) {
		entry->state = ENTRY_KNOWN;
		stream->error = error;
	} else {
		take_type(stream->fs, entry, path, znode, node_of_path(stream->fs->nodes, path));
	}
}

/* As znode_peek_shown. The searches are most of the cost of a long list, and a node saves one. */
static const struct znode *peek_shown(struct cache *cache, struct bytes path,
				      const struct node *node)
{
	if (!node)
		return znode_peek_shown(cache, path);
	return znode_can_be_shown(cache, node->znode) ? node->znode : NULL;
}

static void ask_entry(struct stream *stream, size_t index);

/* The directory was renamed through this mount meanwhile: the entry is where that is now. */
static bool has_moved(const struct question *question, int32_t code)
{
	return code == ZK_NONODE && question->move_count != question->stream->dir->names.move_count;
}

static void on_entry(void *data, int32_t code, int error, struct znode *znode)
{
	struct question *question = data;
	struct stream *stream = question->stream;

	if (question->generation == stream->generation && has_moved(question, code)) {
		ask_entry(stream, question->index);
	} else if (question->generation == stream->generation) {
		struct entry *entry = &stream->entries[question->index];
		char *path = stream_path_of(stream, bytes_of_text(entry->name));

		settle_entry(stream, entry, bytes_of_text(path), code, error, znode);
		free(path);
	}
	free(question);
	stream->asking--;
	answer_readers(stream);
}

static void ask_entry(struct stream *stream, size_t index)
{
	struct question *question = mem_alloc(sizeof(*question));
	char *path = stream_path_of(stream, bytes_of_text(stream->entries[index].name));

	stream->entries[index].state = ENTRY_ASKED;
	*question =
		(struct question){stream, index, stream->generation, stream->dir->names.move_count};
	stream->asking++;
	znode_get_shown(stream->fs, bytes_of_text(path), on_entry, question);
	free(path);
}

static void find_type(struct stream *stream, struct cache *cache, size_t index, bool may_ask)
{
	struct entry *entry = &stream->entries[index];
	char *path = stream_path_of(stream, bytes_of_text(entry->name));
	const struct node *node = node_of_path(stream->fs->nodes, bytes_of_text(path));
	const struct znode *znode = peek_shown(cache, bytes_of_text(path), node);

	if (znode)
		take_type(stream->fs, entry, bytes_of_text(path), znode, node);
	else if (may_ask)
		ask_entry(stream, index);
	else
		leave_untyped(entry, bytes_of_text(path));
	free(path);
}

/* Ask for all entries that the reader will get, and for as many more as keep the server busy. */
static void ask_for(struct stream *stream, const struct reader *reader)
{
	struct cache *cache = fs_cache(stream->fs);
	size_t pending = zk_client_pending(client_session(stream->fs->client));
	bool may_ask = stream->count <= DIR_TYPED_MAX || (reader->is_plus && reader->offset > 0);
	size_t last = reader->end;

	if (may_ask && pending < DIR_AHEAD_PENDING_MAX)
		last += DIR_AHEAD_MAX;
	while (stream->asked < last && stream->asked < stream->count) {
		size_t index = stream->asked++;

		if (stream->entries[index].state == ENTRY_UNKNOWN)
			find_type(stream, cache, index, may_ask);
	}
}

/* ---- readdir ---- */

static void reader_free(struct reader *reader)
{
	list_remove(&reader->link);
	request_drop(reader->request);
	free(reader);
}

/* buf has room for a shown name. */
static const char *shown_name(const struct stream *stream, const struct entry *entry, char *buf)
{
	if (!entry->is_znode)
		return entry->name;
	name_show(bytes_of_text(entry->name), node_is_root(stream->dir), buf);
	return buf;
}

/* Whether the kernel can answer a stat(2) of the node's name by itself. */
static bool is_cached_by_kernel(const struct fs *fs, const struct node *node)
{
	return node->cached.until_ms > loop_now_ms(fs->loop) &&
	       node->shown.cached_mzxid == node->znode->stat.mzxid;
}

/* The node that a lookup of the entry would give, if the kernel needs it and may cache it. */
static struct node *node_of_entry(const struct stream *stream, const struct reader *reader,
				  const struct entry *entry)
{
	struct fs *fs = stream->fs;
	const struct node *dir = stream->dir;
	const struct znode *znode;
	const struct node *node;
	char *path;

	if (!entry->is_znode || !dir->attached || dir->events.stale_until ||
	    node_is_behind(fs, dir))
		return NULL;
	path = stream_path_of(stream, bytes_of_text(entry->name));
	node = node_of_path(fs->nodes, bytes_of_text(path));
	znode = peek_shown(fs_cache(fs), bytes_of_text(path), node);
	free(path);
	if (!znode || (node && (node->file || is_cached_by_kernel(fs, node))))
		return NULL;
	/* Only a node from READDIRPLUS tells the kernel that a name it has already is used. */
	if (reader->is_probe && !(node && node_is_live(node)))
		return NULL;
	return node_of_znode(fs, znode);
}

/* An answer that is being put together. */
struct answer {
	char *data;
	size_t size;
	struct node **nodes;
	size_t node_count;
};

/* False: the entry does not fit. */
static bool add_to_answer(struct answer *answer, const struct stream *stream,
			  const struct reader *reader, size_t index)
{
	const struct entry *entry = &stream->entries[index];
	struct fuse_entry_param param = {.attr = {.st_ino = entry->ino, .st_mode = entry->type}};
	fuse_req_t fuse = reader->request->fuse;
	char buf[NAME_SIZE_MAX + 1];
	const char *shown = shown_name(stream, entry, buf);
	size_t size = reader->is_plus ? fuse_add_direntry_plus(fuse, NULL, 0, shown, NULL, 0)
				      : fuse_add_direntry(fuse, NULL, 0, shown, NULL, 0);
	char *at = answer->data + answer->size;
	off_t next = (off_t)index + 1;
	struct node *node;

	ASSERT(entry->state == ENTRY_KNOWN);
	if (size > reader->size - answer->size)
		return false;
	node = reader->wants_nodes || reader->is_probe ? node_of_entry(stream, reader, entry)
						       : NULL;
	if (node) {
		request_take_entry(reader->request, node, &param);
		answer->nodes[answer->node_count++] = node;
	}
	answer->size += reader->is_plus
				? fuse_add_direntry_plus(fuse, at, size, shown, &param, next)
				: fuse_add_direntry(fuse, at, size, shown, &param.attr, next);
	return true;
}

static void answer_reader(struct stream *stream, struct reader *reader)
{
	struct request *request = reader->request;
	struct node *nodes[DIR_WINDOW_MAX];
	struct answer answer = {.data = mem_alloc(reader->size), .nodes = nodes};

	for (size_t i = (size_t)reader->offset; i < reader->end && !request->answered; i++) {
		if (stream->entries[i].state != ENTRY_GONE &&
		    !add_to_answer(&answer, stream, reader, i))
			break;
	}
	stream_set_listing(stream, answer.size > 0);
	request_reply_entries(request, bytes_of(answer.data, answer.size), nodes,
			      answer.node_count);
	free(answer.data);
}

/*
 * Whether the types of all entries that are to be answered are known. Each that
 * is gone is replaced by a later one, as an answer without any entry would end
 * the listing.
 */
static bool is_ready(struct stream *stream, struct reader *reader)
{
	if (reader->end > stream->count)
		reader->end = stream->count;
	while (reader->at < reader->end) {
		enum entry_state state = stream->entries[reader->at].state;

		if (state != ENTRY_KNOWN && state != ENTRY_GONE)
			return false;
		reader->at++;
		if (state == ENTRY_GONE && reader->end < stream->count)
			reader->end++;
	}
	return true;
}

/* The directory may have been renamed, with all that it had when it was opened. */
static void keep_all_entries(struct stream *stream)
{
	stream->has_moved = true;
	for (size_t i = 0; i < stream->count; i++) {
		struct entry *entry = &stream->entries[i];

		if (entry->state == ENTRY_GONE)
			leave_untyped(entry, bytes_of_text(entry->name));
	}
	/* Entries that are gone have extended the window, which bounds the nodes of an answer. */
	list_for_each_item (&stream->readers, struct reader, reader) {
		if (reader->end > (size_t)reader->offset + DIR_WINDOW_MAX)
			reader->end = (size_t)reader->offset + DIR_WINDOW_MAX;
	}
}

static void on_dir(void *data, int32_t code, int error, struct znode *znode)
{
	struct stream *stream = data;
	bool is_gone = code == ZK_NONODE || (!error && znode->stat.czxid != stream->stat.czxid);

	if (is_gone && !(code == ZK_NONODE && stream->dir->events.is_removed))
		keep_all_entries(stream);
	stream->error = is_gone ? 0 : error;
	stream->is_checking = false;
	stream->is_checked = true;
	stream->asking--;
	answer_readers(stream);
}

/*
 * Where entries have gone, the directory itself may have: what is left of it is no list, as
 * rsync --delete would take it for one.
 */
static bool must_check_dir(struct stream *stream, const struct reader *reader)
{
	bool has_gone = false;

	for (size_t i = (size_t)reader->offset; i < reader->end; i++)
		has_gone |= stream->entries[i].state == ENTRY_GONE;
	if (!has_gone || stream->is_checked) {
		stream->is_checked = false;
		return false;
	}
	stream->is_checking = true;
	stream->asking++;
	znode_get(stream->fs, bytes_of_text(stream->dir->path), ZNODE_STAT, on_dir, stream);
	return true;
}

/* False: the reader waits for the server. */
static bool serve_reader(struct stream *stream, struct reader *reader)
{
	size_t end;
	bool was_checked;

	if (stream->is_checking)
		return false;

	do {
		end = reader->end;
		ask_for(stream, reader);
		if (stream->error) {
			request_reply_error(reader->request, stream->error);
			stream_set_listing(stream, false);
			stream->error = 0;
			return true;
		}
		if (is_ready(stream, reader) && !must_check_dir(stream, reader)) {
			answer_reader(stream, reader);
			return true;
		}
		if (stream->is_checking)
			return false;
		was_checked = stream->is_checked; /* at once, by what is known */
	} while (was_checked || reader->end > end);
	return false;
}

static void answer_readers(struct stream *stream)
{
	/* A question that is answered at once comes back here from within ask_for. */
	if (stream->answering)
		return;
	stream->answering = true;
	list_for_each_item_safe (&stream->readers, struct reader, reader) {
		if (serve_reader(stream, reader))
			reader_free(reader);
	}
	stream->answering = false;
	stream_free_if_unused(stream);
}

static void begin_reading(struct stream *stream, struct request *request, size_t size, off_t offset,
			  bool is_plus)
{
	struct reader *reader = mem_zalloc(sizeof(*reader));
	size_t begin = (size_t)offset < stream->count ? (size_t)offset : stream->count;
	size_t room = size / (is_plus ? DIR_PLUS_ENTRY_SIZE_MIN : DIR_ENTRY_SIZE_MIN) + 1;

	if (room > DIR_WINDOW_MAX)
		room = DIR_WINDOW_MAX;
	reader->is_plus = is_plus;
	reader->wants_nodes = is_plus && (offset > 0 || ahead_expects_lookups(stream->fs));
	reader->is_probe =
		is_plus && !reader->wants_nodes &&
		(stream->count > DIR_UNPROBED_MAX || !ahead_expects_no_lookups(stream->fs));
	if (reader->is_probe && room > DIR_PROBE_COUNT)
		room = DIR_PROBE_COUNT;
	reader->request = request_hold(request);
	reader->size = size;
	reader->offset = (off_t)begin;
	reader->at = begin;
	reader->end = stream->count - begin < room ? stream->count : begin + room;
	list_append(&stream->readers, &reader->link);
	stream->was_read = true;
	stream_set_listing(stream, true);
	answer_readers(stream);
}

struct rewinding {
	struct stream *stream;
	struct request *request;
	size_t size;
	bool is_plus;
};

/*
 * A directory that has gone since opendir may have been renamed. Its first listing then shows the
 * old names, as on_dir decides.
 */
static bool keeps_snapshot(const struct stream *stream, int32_t code, const struct znode *znode)
{
	if (stream->was_read || code != ZK_OK)
		return !stream->was_read && code == ZK_NONODE;
	return znode->stat.czxid == stream->stat.czxid ? stream_is_up_to_date(stream, &znode->stat)
						       : !node_is_root(stream->dir);
}

static void on_rewound(void *data, int32_t code, int error, struct znode *znode)
{
	struct rewinding *rewinding = data;
	struct stream *stream = rewinding->stream;
	struct request *request = rewinding->request;

	if (keeps_snapshot(stream, code, znode))
		error = 0;
	else if (!error)
		error = stream_take_znode(stream, znode);
	if (error)
		request_reply_error(request, error);
	else
		begin_reading(stream, request, rewinding->size, 0, rewinding->is_plus);
	stream->asking--;
	request_drop(request);
	free(rewinding);
	stream_free_if_unused(stream);
}

void dir_read(struct request *request, struct fuse_file_info *fi, size_t size, off_t offset,
	      bool is_plus)
{
	struct stream *stream = stream_of(fi);
	struct rewinding *rewinding;

	/* As on a local disk; readdir(3) takes ENOENT for the end of the list. */
	if (offset == 0 && stream->was_read && !stream->dir->attached) {
		stream_set_listing(stream, false);
		request_reply_error(request, ENOENT);
		return;
	}
	if (offset > 0 || !stream->dir->attached || stream->dir->kind != NODE_DIR) {
		begin_reading(stream, request, size, offset, is_plus);
		return;
	}
	rewinding = mem_alloc(sizeof(*rewinding));
	*rewinding = (struct rewinding){stream, request_hold(request), size, is_plus};
	stream->asking++;
	znode_get(stream->fs, bytes_of_text(stream->dir->path), ZNODE_CHILDREN, on_rewound,
		  rewinding);
}
