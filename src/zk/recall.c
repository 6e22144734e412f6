#include "src/zk/recall.h"

void zk_recall_offer_write(struct buf *buf)
{
	jute_write_int(buf, ZK_RECALL_MAGIC);
}

bool zk_recall_offer_read(struct jute_reader *reader)
{
	return jute_read_int(reader) == ZK_RECALL_MAGIC;
}

void zk_recall_request_read(struct jute_reader *reader, struct zk_recall_request *ret_record)
{
	ret_record->xid = jute_read_int(reader);
	ret_record->since = jute_read_long(reader);
}

void zk_recall_request_write(struct buf *buf, const struct zk_recall_request *record)
{
	jute_write_int(buf, record->xid);
	jute_write_long(buf, record->since);
}

void zk_recall_response_read(struct jute_reader *reader, struct zk_recall_response *ret_record)
{
	ret_record->verdict = jute_read_int(reader);
	ret_record->zxid = jute_read_long(reader);
	ret_record->err = jute_read_int(reader);
	ret_record->body = jute_read_buffer(reader);
	if (ret_record->verdict < ZK_RECALL_UNKNOWN ||
	    ret_record->verdict > ZK_RECALL_REPLIED_WITHOUT_STAT)
		jute_fail(reader);
}

void zk_recall_response_write(struct buf *buf, const struct zk_recall_response *record)
{
	jute_write_int(buf, record->verdict);
	jute_write_long(buf, record->zxid);
	jute_write_int(buf, record->err);
	jute_write_buffer(buf, record->body);
}
