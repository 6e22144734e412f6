#include "src/zk/counter.h"

#include <inttypes.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/zk/opcode.h"

static const char scheme[] = "zkfs-counter";

/* The cversion that a client sees includes the deletes. */
int32_t zk_counter_of(const struct zk_stat *stat)
{
	return (int32_t)(((uint32_t)stat->cversion + (uint32_t)stat->num_children) / 2);
}

void zk_request_multi_raise(struct zk_request *multi, struct bytes child, int32_t counter)
{
	char *digits = mem_printf("%" PRId32, counter);
	struct buf entry;

	buf_init(&entry, SIZE_MAX);
	zk_acl_write(&entry, &(struct zk_acl){0, bytes_of_text(scheme), bytes_of_text(digits)});
	zk_request_multi_create(multi, child, BYTES_NULL, &(struct zk_acls){1, buf_bytes(&entry)},
				ZK_PERSISTENT);
	zk_request_multi_delete(multi, child, -1);
	buf_release(&entry);
	free(digits);
}

static int32_t parse_counter(struct bytes text)
{
	int64_t counter;

	return number_parse_bytes(text, NUMBER_DIGITS, 0, INT32_MAX, &counter) ? (int32_t)counter
									       : -1;
}

bool zk_counter_read_raise(const struct zk_acls *acls, int32_t *ret_counter)
{
	struct zk_acl acl;
	size_t at = 0;

	if (acls->count != 1 || !zk_acls_next(acls, &at, &acl) ||
	    !bytes_equal_text(acl.scheme, scheme))
		return false;
	*ret_counter = parse_counter(acl.id);
	return true;
}
