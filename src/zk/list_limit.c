#include "src/zk/list_limit.h"

enum { MAGIC = 'z' << 24 | 'k' << 16 | 'n' << 8 | '1' };

void zk_request_limit_list(struct zk_request *get_children2, struct zk_list_limit limit)
{
	jute_write_int(&get_children2->frame, MAGIC);
	jute_write_int(&get_children2->frame, (int32_t)limit.size_max);
	jute_write_boolean(&get_children2->frame, limit.wants_part);
}

bool zk_list_limit_read(struct bytes body, struct zk_list_limit *ret_limit)
{
	struct zk_path_watch_request record;
	struct zk_list_limit limit;
	struct jute_reader reader;

	jute_reader_init(&reader, body.data, bytes_size(body), bytes_size(body));
	zk_path_watch_request_read(&reader, &record);
	if (jute_read_int(&reader) != MAGIC)
		return false;
	limit.size_max = (uint32_t)jute_read_int(&reader);
	limit.wants_part = jute_read_boolean(&reader);
	if (reader.error)
		return false;
	*ret_limit = limit;
	return true;
}
