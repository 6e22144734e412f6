#include "src/zk/shed.h"

#include <errno.h>

void zk_shed_result_write(struct buf *buf, const struct zk_shed_result *result)
{
	jute_write_int(buf, result->closed_count);
	jute_write_int(buf, result->movable_count);
	jute_write_int(buf, result->fixed_count);
}

void zk_shed_result_read(struct jute_reader *reader, struct zk_shed_result *ret_result)
{
	ret_result->closed_count = jute_read_int(reader);
	ret_result->movable_count = jute_read_int(reader);
	ret_result->fixed_count = jute_read_int(reader);
	if (ret_result->closed_count < 0 || ret_result->movable_count < 0 ||
	    ret_result->fixed_count < 0)
		reader->error = -EBADMSG;
}
