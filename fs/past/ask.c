#include "fs/past/ask.h"

#include <errno.h>
#include <stdlib.h>

#include "fs/base/reply.h"
#include "src/base/local_time.h"
#include "src/base/log.h"
#include "src/base/mem.h"

enum { LOG_PERIOD_MS = 1000, LOG_COUNT_MAX = 4 };

struct asking {
	struct list link;
	struct past *past;
	enum zk_past_kind kind;
	uint64_t id;
	ask_then_fn then;
	void *data;
};

void ask_report(struct past *past, struct bytes sentence)
{
	msec_t now_ms = loop_now_ms(past->fs->loop);
	bool is_repeated = bytes_equal_text(sentence, past->refusal.text);

	(void)error_set(&past->refusal, 0, "%.*s", (int)bytes_size(sentence),
			(const char *)sentence.data);
	for (char *at = past->refusal.text; *at; at++)
		if ((unsigned char)*at < ' ')
			*at = '?';
	if (now_ms - past->logged_ms >= LOG_PERIOD_MS) {
		past->logged_ms = now_ms;
		past->logged_count = 0;
	} else if (is_repeated || past->logged_count == LOG_COUNT_MAX) {
		return;
	}
	past->logged_count++;
	log_warn("history", "%s", past->refusal.text);
}

int ask_parse_when(struct past *past, const char *name, struct zk_when *ret_when)
{
	struct zk_when when;

	/* Programs look for .git and the like in every directory above theirs. */
	if (*name == '.')
		return ENOENT;
	if (zk_when_parse(bytes_of_text(name), &when) != 0) {
		ask_report(
			past,
			bytes_of_text("A name in .zkfs/at or .zkfs/since must be " ZK_WHEN_FORMS));
		return EINVAL;
	}
	if (when.kind == ZK_WHEN_LOCAL_TIME)
		when = (struct zk_when){ZK_WHEN_TIME, local_time_to_wall(when.value)};
	*ret_when = when;
	return 0;
}

static void end(struct asking *asking, int error, const struct zk_past_answer *answer)
{
	struct asking ended = *asking;

	list_remove(&asking->link);
	free(asking);
	ended.then(ended.data, error, error ? NULL : answer);
}

static void on_reply(const struct zk_reply *reply, void *data)
{
	struct asking *asking = data;
	struct zk_past_answer answer;
	int error;

	if (reply->outcome == ZK_OUTCOME_LATE) {
		client_abandon(asking->past->fs->client, asking->id);
		end(asking, ETIMEDOUT, NULL);
		return;
	}
	if (reply->outcome != ZK_OUTCOME_REPLIED) {
		end(asking, reply_errno(reply), NULL);
		return;
	}
	zk_past_answer_read(reply->code, reply->body, &answer);
	error = zk_past_errno(answer.status);
	if (!error && answer.kind != asking->kind)
		error = EIO;
	if (error && error != ENOENT && error != EACCES)
		ask_report(asking->past, answer.message);
	end(asking, error, &answer);
}

/* The last transaction that the server must have applied to answer. */
static zxid_t zxid_needed(const struct zk_past_question *question)
{
	if (question->kind == ZK_PAST_LOG)
		return question->cursor.zxid - 1;
	return question->when.kind == ZK_WHEN_ZXID ? question->when.value : 0;
}

int ask_past(struct past *past, const struct zk_past_question *question, ask_then_fn then,
	     void *data)
{
	struct fs *fs = past->fs;
	struct zk_request request;
	struct asking *asking;
	int error;

	if (past->is_closing)
		return EIO;
	if (!fs->outage.is_stale &&
	    zxid_needed(question) > zk_client_last_zxid(client_session(fs->client))) {
		zk_request_sync(&request, bytes_of_text(fs->root_path));
		/* The question that follows reports any failure. */
		(void)fetch_submit(fs, &request, NULL, NULL, NULL);
	}
	asking = mem_alloc(sizeof(*asking));
	*asking = (struct asking){.past = past, .kind = question->kind, .then = then, .data = data};
	zk_request_past(&request, question);
	error = fetch_submit(fs, &request, on_reply, asking, &asking->id);
	if (error) {
		free(asking);
		return -error;
	}
	list_append(&past->askings, &asking->link);
	return 0;
}

void ask_fail_all(struct past *past)
{
	list_for_each_safe (&past->askings, at)
		end(list_item(at, struct asking, link), EIO, NULL);
}
