/*
 * A question is one round of requests:
 *
 *	sync, getACL, getData, getChildren2, exists
 *
 * Other clients can write in between. A private value must never appear under an open mode, so the
 * round is repeated unless the getACL and the exists have found the same znode with the same ACL.
 */
#include "fs/past/latest_ask.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "fs/past/old.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum { ROUND_SIZE_MAX = 5, ROUND_COUNT_MAX = 32 };

struct latest_source {
	struct fs *fs;
	const struct zk_servers *own_server; /* NULL: the mount is no node */
	struct client_options options;
	struct client *standby; /* NULL until a question needs it */
	struct list questions;
	bool is_closing;
};

struct question {
	struct list link;
	struct latest_source *source;
	char *path;
	bool wants_names;
	bool is_synced;
	unsigned round_count;
	latest_then_fn then;
	void *data;

	/* The present round: */
	struct client *client;
	uint64_t ids[ROUND_SIZE_MAX];
	size_t id_count;
	bool lacks_sync; /* the mount's session has answered, but not after a sync */
	int acl_error;
	struct zk_stat acl_stat;
	struct latest_answer answer;
};

/* ---- the standby ---- */

static void on_standby_state(enum zk_client_state state, bool new_session, void *data)
{
	if (state == ZK_CLIENT_AUTH_FAILED)
		log_warn("stale", "the node's own server refuses the login for .zkfs/stale");
}

static void ignore_event(const struct zk_client_event *event, void *data)
{
}

static struct client *choose_client(struct latest_source *source)
{
	const struct zk_client_callbacks callbacks = {.on_state = on_standby_state,
						      .on_event = ignore_event};
	struct fs *fs = source->fs;

	if (!fs->outage.is_cut_off)
		return fs->client;
	if (!source->standby) {
		log_warn("stale", "no quorum answers: .zkfs/stale shows the last known state");
		source->standby = client_new_standby(fs->client, source->own_server,
						     &source->options, &callbacks);
	}
	return source->standby;
}

/* ---- the end of a round ---- */

static void drop_round(struct question *question)
{
	for (size_t i = 0; i < question->id_count && !question->source->is_closing; i++)
		client_abandon(question->client, question->ids[i]);
	question->id_count = 0;
	question->lacks_sync = false;
	value_drop(question->answer.value);
	value_drop(question->answer.names);
	question->answer = (struct latest_answer){0};
}

static void end(struct question *question, int error)
{
	list_remove(&question->link);
	question->then(question->data, error, error ? NULL : &question->answer);
	drop_round(question);
	free(question->path);
	free(question);
}

/* ---- replies ---- */

static void begin_round(struct question *question);

/* False: no server has answered, and the question has ended. */
static bool take_reply(struct question *question, const struct zk_reply *reply)
{
	if (reply->outcome != ZK_OUTCOME_REPLIED) {
		end(question, reply->outcome == ZK_OUTCOME_LATE ? ETIMEDOUT : reply_errno(reply));
		return false;
	}
	question->lacks_sync |= !reply->is_stale && !question->is_synced;
	return true;
}

static void on_synced(const struct zk_reply *reply, void *data)
{
	struct question *question = data;

	question->is_synced = reply_errno(reply) == 0;
}

static void on_acl(const struct zk_reply *reply, void *data)
{
	struct question *question = data;
	struct zk_get_acl_response response = {0};

	if (!take_reply(question, reply))
		return;
	question->acl_error = reply_acl(reply, &response);
	question->acl_stat = response.stat;
	question->answer.attrs =
		question->acl_error ? (struct attrs){.is_protected = true}
				    : old_attrs_of(&response.acls, response.stat.aversion, false);
}

static void on_value(const struct zk_reply *reply, void *data)
{
	struct question *question = data;
	struct latest_answer *answer = &question->answer;
	struct zk_get_data_response response = {0};

	if (!take_reply(question, reply))
		return;
	answer->value_error = reply_data(reply, &response);
	if (answer->value_error)
		return;
	answer->stat = response.stat;
	answer->value = value_new(response.data, &response.stat);
}

static void on_names(const struct zk_reply *reply, void *data)
{
	struct question *question = data;
	struct latest_answer *answer = &question->answer;
	struct zk_get_children2_response response = {0};

	if (!take_reply(question, reply))
		return;
	answer->names_error = reply_children(reply, &response);
	if (!answer->names_error)
		answer->names = value_new(response.children.count > 0 ? response.children.encoded
								      : bytes_of_text(""),
					  &response.stat);
}

static bool has_kept_its_acl(const struct question *question, const struct zk_stat *stat)
{
	if (question->acl_error == EACCES)
		return !question->answer.value && !question->answer.names;
	return !question->acl_error && question->acl_stat.czxid == stat->czxid &&
	       question->acl_stat.aversion == stat->aversion;
}

/* Lock contenders make no directory. */
static bool type_needs_names(const struct zk_stat *stat)
{
	return stat->num_children > 0 && stat->num_children <= ZNODE_CONTENDERS_MAX;
}

static void on_exists(const struct zk_reply *reply, void *data)
{
	struct question *question = data;
	struct latest_answer *answer = &question->answer;
	struct zk_stat stat = {0};
	int error = reply_errno(reply);

	if (!take_reply(question, reply))
		return;
	if (!error && !reply_stat(reply, &stat))
		error = EIO;
	if (!answer->value)
		answer->stat = stat;
	if (question->lacks_sync || (!error && !has_kept_its_acl(question, &stat))) {
		begin_round(question);
	} else if (!error && !question->wants_names && type_needs_names(&answer->stat)) {
		question->wants_names = true;
		begin_round(question);
	} else {
		end(question, error);
	}
}

/* ---- questions ---- */

/* After a failure, the rest of the round is not sent. */
static void submit(struct question *question, struct zk_request *request,
		   zk_client_on_reply *on_reply, int *error)
{
	if (*error)
		zk_request_release(request);
	else
		*error = -client_submit(question->client, request, on_reply, question,
					&question->ids[question->id_count]);
	question->id_count += !*error;
}

static int send_round(struct question *question)
{
	const struct fs *fs = question->source->fs;
	struct bytes path = bytes_of_text(question->path);
	struct zk_request request;
	int error = 0;

	question->client = choose_client(question->source);
	if (!question->is_synced && !fs->outage.is_cut_off && !fs->outage.is_stale) {
		zk_request_sync(&request, bytes_of_text(fs->root_path));
		submit(question, &request, on_synced, &error);
	}
	zk_request_get_acl(&request, path);
	submit(question, &request, on_acl, &error);
	zk_request_get_data(&request, path, false);
	submit(question, &request, on_value, &error);
	if (question->wants_names) {
		zk_request_get_children2(&request, path, false);
		submit(question, &request, on_names, &error);
	}
	zk_request_exists(&request, path, false);
	submit(question, &request, on_exists, &error);
	return error;
}

static void begin_round(struct question *question)
{
	int error = EIO;

	drop_round(question);
	if (!question->source->is_closing && ++question->round_count <= ROUND_COUNT_MAX)
		error = send_round(question);
	if (error)
		end(question, error);
}

void latest_ask(struct latest_source *source, const char *path, bool wants_names,
		latest_then_fn then, void *data)
{
	struct question *question = mem_alloc(sizeof(*question));

	*question = (struct question){.source = source,
				      .path = mem_strdup(path),
				      .wants_names = wants_names,
				      .then = then,
				      .data = data};
	list_append(&source->questions, &question->link);
	begin_round(question);
}

/* ---- life ---- */

static void ask_all_again(struct latest_source *source)
{
	struct client *standby = source->standby;
	struct list questions;

	source->standby = NULL;
	list_init(&questions);
	list_splice(&questions, &source->questions);
	for (struct list *at; (at = list_first(&questions));) {
		struct question *question = list_item(at, struct question, link);

		list_remove(at);
		list_append(&source->questions, at);
		question->round_count = 0;
		begin_round(question);
	}
	client_free(standby);
}

void latest_source_switch(struct latest_source *source)
{
	ask_all_again(source);
	loop_again(source->fs->loop); /* the session may have sent this turn's requests already */
}

void latest_source_set_own(struct latest_source *source, const struct zk_servers *server,
			   const struct client_options *options)
{
	source->own_server = server;
	source->options = *options;
	source->options.onexpire = ZK_ONEXPIRE_RECOVER; /* the standby owns no locks */
}

struct latest_source *latest_source_new(struct fs *fs)
{
	struct latest_source *source = mem_zalloc(sizeof(*source));

	source->fs = fs;
	list_init(&source->questions);
	return source;
}

void latest_source_free(struct latest_source *source)
{
	source->is_closing = true;
	ask_all_again(source);
	free(source);
}
