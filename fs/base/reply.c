#include "fs/base/reply.h"

#include <errno.h>

#include "src/zk/code.h"

int reply_errno(const struct zk_reply *reply)
{
	switch (reply->outcome) {
	case ZK_OUTCOME_REPLIED:
	case ZK_OUTCOME_RESOLVED:
		return zk_code_errno(reply->code);
	case ZK_OUTCOME_TIMED_OUT:
		return ETIMEDOUT;
	case ZK_OUTCOME_DROPPED:
		return ECONNABORTED;
	case ZK_OUTCOME_LATE:
	case ZK_OUTCOME_UNKNOWN:
	case ZK_OUTCOME_NOT_SENT:
	case ZK_OUTCOME_EXPIRED:
	case ZK_OUTCOME_CLOSED:
		break;
	}
	return EIO;
}

bool reply_is_unknown(const struct zk_reply *reply)
{
	if (reply->outcome == ZK_OUTCOME_EXPIRED || reply->outcome == ZK_OUTCOME_CLOSED)
		return reply->sent;
	return reply->outcome == ZK_OUTCOME_UNKNOWN || reply->outcome == ZK_OUTCOME_LATE;
}

int reply_multi_errno(const struct zk_reply *reply, int32_t *ret_code, size_t *ret_at)
{
	*ret_code = reply->code;
	*ret_at = 0;
	if (reply->outcome != ZK_OUTCOME_REPLIED || reply->code != ZK_OK)
		return reply_errno(reply);
	*ret_code = zk_multi_reply_error(reply->body, ret_at);
	return zk_code_errno(*ret_code);
}

bool reply_stat(const struct zk_reply *reply, struct zk_stat *ret_stat)
{
	struct jute_reader body = reply->body;
	struct zk_stat stat = reply->stat;
	bool has_stat = reply->has_stat;

	if (reply->outcome == ZK_OUTCOME_REPLIED) {
		zk_stat_read(&body, &stat);
		has_stat = !body.error;
	}
	if (has_stat)
		*ret_stat = stat;
	return has_stat;
}

bool reply_created(const struct zk_reply *reply, struct zk_create2_response *ret_created)
{
	struct jute_reader body = reply->body;
	struct zk_create2_response created;

	if (reply->outcome != ZK_OUTCOME_REPLIED)
		return reply_stat(reply, &ret_created->stat);
	zk_create2_response_read(&body, &created);
	if (!body.error)
		*ret_created = created;
	return !body.error;
}

int reply_acl(const struct zk_reply *reply, struct zk_get_acl_response *ret_response)
{
	struct jute_reader body = reply->body;

	if (reply_errno(reply))
		return reply_errno(reply);
	zk_get_acl_response_read(&body, ret_response);
	return body.error ? EIO : 0;
}

int reply_data(const struct zk_reply *reply, struct zk_get_data_response *ret_response)
{
	struct jute_reader body = reply->body;

	if (reply_errno(reply))
		return reply_errno(reply);
	zk_get_data_response_read(&body, ret_response);
	return body.error ? EIO : 0;
}

int reply_children(const struct zk_reply *reply, struct zk_get_children2_response *ret_response)
{
	struct jute_reader body = reply->body;

	if (reply_errno(reply))
		return reply_errno(reply);
	zk_get_children2_response_read(&body, ret_response);
	return body.error ? EIO : 0;
}
