#include "fs/core/attrs.h"

#include "fs/core/options.h"
#include "src/base/assert.h"
#include "t/fuzz/fuzz.h"

/*
 * The text of stored attributes, which any client can write. Claim: what is parsed survives a trip
 * through an ACL, and gives a mount without the option posix no permission and no owner.
 */
static void check_trip(const struct attrs *attrs)
{
	const struct zk_acls open = zk_acls_open();
	struct attrs again = {0};
	struct zk_acls acls;
	struct buf memory;

	buf_init(&memory, bytes_size(open.encoded) + ATTRS_ENTRY_SIZE_MAX);
	acls = attrs_join(&open, attrs, &memory);
	ASSERT(!memory.error);
	ASSERT(attrs_parse(attrs_text_of(&acls), &again) == (attrs->has != 0));
	ASSERT(attrs_differences(attrs, &again) == 0);
	ASSERT(!(attrs->has & ATTRS_MTIME) || again.stamp == attrs->stamp);
	buf_release(&memory);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct fs_options plain = {.uid = 1, .gid = 2, .file_mode = 0640, .dir_mode = 0750};
	struct attrs attrs;

	if (!attrs_parse(bytes_of(data, size), &attrs))
		return 0;
	ASSERT(attrs.mode <= 07777 && attrs.mtime.tv_nsec < 1000000000 && attrs.ctime_ms >= 0);
	check_trip(&attrs);
	for (int type = ATTRS_FILE; type <= ATTRS_DIR; type++) {
		struct attrs shown = attrs_shown(&attrs, (enum attrs_type)type, &plain);

		ASSERT(!(shown.mode & ~(type == ATTRS_DIR ? plain.dir_mode : plain.file_mode)));
		ASSERT(shown.uid == plain.uid && shown.gid == plain.gid);
	}
	return 0;
}
