/* The attribute user.zk.holders: who holds the lock of a file, on any machine. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>

#include "fs/base/join.h"
#include "fs/base/reply.h"
#include "fs/lock/lock_impl.h"
#include "src/base/mem.h"
#include "src/zk/name.h"
#include "src/zk/path.h"

/* With these limits, the lines fit into an attribute. */
enum { WHO_SIZE_MAX = 128, LINE_COUNT_MAX = 256 };

struct holder_search {
	struct request *request; /* held by the caller */
	char *path;
	struct buf lines;
	struct join *join;
	size_t holder_count;
	bool has_missed; /* a holder has left after the list was read */
	lock_holders_fn then;
	void *data;
};

struct holder_question {
	struct holder_search *search;
	char *path;
	struct contender_name name;
};

static void send_list(struct holder_search *search);

static void finish(void *data, int error)
{
	struct holder_search *search = data;

	/* An empty result would claim that the lock is free, although a successor may have it. */
	if (!error && search->has_missed && search->lines.size == 0 && !search->request->answered) {
		send_list(search);
		return;
	}
	if (search->holder_count > LINE_COUNT_MAX)
		buf_printf(&search->lines, "and %zu more\n", search->holder_count - LINE_COUNT_MAX);
	search->then(search->data, error, &search->lines);
	buf_release(&search->lines);
	free(search->path);
	free(search);
}

/* Any client can choose the text, so it must not begin a line or control a terminal. */
static void print_text(struct buf *lines, struct bytes text)
{
	buf_append_text(lines, " ");
	for (size_t i = 0; i < bytes_size(text) && i < WHO_SIZE_MAX; i++) {
		unsigned char byte = ((const unsigned char *)text.data)[i];

		buf_printf(lines, "%c", byte >= ' ' && byte <= '~' ? byte : '?');
	}
}

static void print_holder(const struct holder_question *question,
			 const struct zk_get_data_response *holder)
{
	struct buf *lines = &question->search->lines;

	buf_printf(lines, "%s %" PRId64, question->name.exclusive ? "exclusive" : "shared",
		   question->name.token ? question->name.token : holder->stat.czxid);
	print_text(lines, zk_path_name(bytes_of_text(question->path)));
	print_text(lines, holder->data);
	buf_append_text(lines, "\n");
}

static void on_holder(struct request *request, const struct zk_reply *reply, void *data)
{
	struct holder_question *question = data;
	struct holder_search *search = question->search;
	struct zk_get_data_response holder = {.data = bytes_of_text("?")};
	int error = reply_data(reply, &holder);

	if (!error || error == EACCES)
		print_holder(question, &holder);
	search->has_missed |= error == ENOENT;
	free(question->path);
	free(question);
	join_done(search->join, error == ENOENT || error == EACCES ? 0 : error);
}

static void ask_for_holder(struct holder_search *search, struct bytes name,
			   struct contender_name parsed)
{
	struct holder_question *question = mem_alloc(sizeof(*question));
	struct zk_request request;

	*question = (struct holder_question){
		.search = search,
		.path = zk_path_join(bytes_of_text(search->path), name),
		.name = parsed,
	};
	join_wait(search->join);
	zk_request_get_data(&request, bytes_of_text(question->path), false);
	request_submit(search->request, &request, on_holder, question);
}

static void on_list(struct request *request, const struct zk_reply *reply, void *data)
{
	struct holder_search *search = data;
	struct zk_get_children2_response list;
	struct contender_name parsed;
	struct bytes name;
	int error = reply_children(reply, &list);

	if (error) {
		finish(search, error);
		return;
	}
	search->join = join_begin(finish, search);
	for (size_t at = 0; jute_strings_next(&list.children, &at, &name);)
		if (name_parse_contender(name, &parsed) &&
		    !contender_waits(&parsed, &list.children) &&
		    ++search->holder_count <= LINE_COUNT_MAX)
			ask_for_holder(search, name, parsed);
	join_end(search->join);
}

static void send_list(struct holder_search *search)
{
	struct zk_request request;

	search->holder_count = 0;
	search->has_missed = false;
	zk_request_get_children2(&request, bytes_of_text(search->path), false);
	request_submit(search->request, &request, on_list, search);
}

static void on_synced(struct request *request, const struct zk_reply *reply, void *data)
{
	if (reply_errno(reply))
		finish(data, reply_errno(reply));
	else
		send_list(data);
}

void lock_holders(struct request *request, struct bytes path, lock_holders_fn then, void *data)
{
	struct holder_search *search = mem_alloc(sizeof(*search));
	struct zk_request sync;

	*search = (struct holder_search){
		.request = request, .path = bytes_dup(path), .then = then, .data = data};
	buf_init(&search->lines, SIZE_MAX); /* the limits above bound it */
	zk_request_sync(&sync, path);
	request_submit(request, &sync, on_synced, search);
}
