#include "src/zk/kind.h"

enum { MAGIC = 'z' << 24 | 'k' << 16 | 'k' << 8 | '1' };

void zk_request_ask_kind(struct zk_request *get_acl)
{
	jute_write_int(&get_acl->frame, MAGIC);
}

bool zk_kind_is_asked(struct bytes body)
{
	struct zk_path_record record;
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_path_record_read(&reader, &record);
	return jute_read_int(&reader) == MAGIC;
}

void zk_kind_write(struct buf *reply, struct zk_kind kind)
{
	jute_write_int(reply, MAGIC);
	jute_write_boolean(reply, kind.is_container);
	jute_write_long(reply, kind.ttl_ms);
}

bool zk_kind_read(struct jute_reader body, struct zk_kind *ret_kind)
{
	struct zk_get_acl_response response;
	struct zk_kind kind;

	zk_get_acl_response_read(&body, &response);
	if (jute_read_int(&body) != MAGIC)
		return false;
	kind.is_container = jute_read_boolean(&body);
	kind.ttl_ms = jute_read_long(&body);
	if (body.error || kind.ttl_ms < 0 || (kind.is_container && kind.ttl_ms != 0))
		return false;
	*ret_kind = kind;
	return true;
}
