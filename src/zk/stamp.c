#include "src/zk/stamp.h"

#include "src/base/siphash.h"

enum { SEQUENCE_SIZE = 10, NOTICE_CHANGES = 2 };

/* All mounts must get the same hash, whatever their byte order: siphash takes keys as numbers. */
static uint64_t hash(uint64_t state, int32_t cversion, int32_t child_count, struct bytes path)
{
	const uint64_t key[2] = {state, (uint64_t)(uint32_t)cversion << 32 | (uint32_t)child_count};

	return siphash(key, path.data, bytes_size(path));
}

/* The children of a file are lock contenders, which leave its time alone. */
static uint64_t stamp_of(const struct zk_stat *stat, bool is_dir, uint32_t changes_to_come)
{
	uint64_t state = (uint64_t)stat->mtime << 20 ^ (uint32_t)stat->version;
	int32_t cversion = (int32_t)((uint32_t)stat->cversion + changes_to_come);

	return hash(state, is_dir ? cversion : 0, is_dir ? stat->num_children : 0, bytes_of("", 0));
}

uint64_t zk_stamp_of(const struct zk_stat *stat, bool is_dir)
{
	return stamp_of(stat, is_dir, NOTICE_CHANGES);
}

/* The state of a version that is not written yet, from its size and number. */
static uint64_t state_ahead(size_t size, int32_t version)
{
	return (uint64_t)(uint32_t)version << 32 | (uint32_t)size;
}

uint64_t zk_stamp_ahead(struct bytes path, size_t size, int32_t version, size_t child_count)
{
	return hash(state_ahead(size, version), (int32_t)child_count, (int32_t)child_count, path);
}

uint64_t zk_stamp_foresee(struct bytes path, const struct zk_stat *stat, bool is_dir)
{
	return hash(state_ahead((size_t)stat->data_length, stat->version),
		    is_dir ? stat->cversion : 0, is_dir ? stat->num_children : 0, path);
}

bool zk_stamp_holds(uint64_t stamp, struct bytes path, const struct zk_stat *stat, bool is_dir)
{
	return stamp == stamp_of(stat, is_dir, 0) || stamp == zk_stamp_of(stat, is_dir) ||
	       stamp == zk_stamp_foresee(path, stat, is_dir) ||
	       (path.size > SEQUENCE_SIZE &&
		stamp == zk_stamp_foresee(bytes_of(path.data, bytes_size(path) - SEQUENCE_SIZE),
					  stat, is_dir));
}

size_t zk_stamp_find(const struct zk_acls *acls)
{
	static const char key[] = ";stamp=";
	struct zk_acl acl;
	const char *found;

	if (!zk_acls_find_attrs(acls, &acl) ||
	    !bytes_begins_with(acl.id, bytes_of_text("zkfs=1;")) ||
	    bytes_size(acl.id) < ZK_STAMP_DIGITS)
		return 0;
	found = memmem(acl.id.data, bytes_size(acl.id) - ZK_STAMP_DIGITS, key, strlen(key));
	return found ? (size_t)(found - (const char *)acls->encoded.data) + strlen(key) : 0;
}
