#include "fs/base/attrs.h"

#include <string.h>

#include "src/base/assert.h"
#include "t/fuzz/fuzz.h"

/*
 * The text of stored attributes, which any client can write. Claim: what is parsed survives a trip
 * through an ACL, and the aversion of a narrowing is found where a revert can replace it.
 */
static void check_trip(const struct attrs *attrs)
{
	const struct zk_acls open = zk_acls_open();
	struct attrs again = {0};
	struct zk_acls acls;
	struct buf memory;
	size_t at;

	buf_init(&memory, bytes_size(open.encoded) + ATTRS_ENTRY_SIZE_MAX);
	acls = attrs_join(&open, attrs, &memory);
	ASSERT(!memory.error);
	ASSERT(attrs_parse(attrs_text_of(&acls), &again) ==
	       (attrs->has || attrs->narrowing.world_perms));
	ASSERT(attrs_differences(attrs, &again) == 0);
	ASSERT(!(attrs->has & ATTRS_MTIME) || again.stamp == attrs->stamp);
	at = attrs_find_narrowing(&acls, attrs->narrowing.aversion);
	ASSERT((at != 0) == (attrs->narrowing.world_perms != 0));
	if (at != 0) {
		memset(memory.data + at, '7', ATTRS_AVERSION_DIGITS);
		ASSERT(attrs_read(&acls, 0x77777777, &again));
		ASSERT(again.narrowing.world_perms == attrs->narrowing.world_perms);
		ASSERT(again.narrowing.has_added == attrs->narrowing.has_added);
	}
	buf_release(&memory);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct attrs attrs;

	if (!attrs_parse(bytes_of(data, size), &attrs))
		return 0;
	ASSERT(attrs.mode <= 07777 && attrs.mtime.tv_nsec < 1000000000 && attrs.ctime_ms >= 0);
	check_trip(&attrs);
	return 0;
}
