#ifndef TREE_REQUEST_H
#define TREE_REQUEST_H

#include <stdint.h>

#include "src/base/bytes.h"
#include "src/base/endian.h"
#include "src/zk/opcode.h"
#include "src/zk/record.h"

/*
 * A write as a client sent it, decoded: alone, or as part of a multi, where
 * the flags of a create decide, too, what it is (MultiOperationRecord, Op).
 */
struct request_create {
	int32_t type; /* of the transaction: create, create2, createContainer or createTTL */
	struct bytes path;
	struct bytes data;
	struct zk_acls acls;
	int32_t flags;
	int64_t ttl_ms; /* createTTL only */
};

struct request_remove {
	struct bytes path;
	uint32_t limit;
};

/* This is exists, getData or a list. Fields that the opcode does not have are zero. */
struct request_query {
	struct bytes path;
	bool watch;
	uint8_t filter; /* enum zk_list_filter */
	bool wants_stats;
	bool wants_values;
	uint32_t limit;
};

struct request {
	int32_t opcode;
	union {
		struct request_create create;
		struct zk_path_version_request path_version; /* delete, tryRemove, the checks */
		struct request_remove remove;                /* removeRecursive */
		struct zk_set_data_request set_data;
		struct zk_set_acl_request set_acl;
		struct zk_reconfig_request reconfig;
		struct request_query query;
	};
	/* checkStat has this. So does setACLIf, which is decoded as a setACL. */
	bool has_expected;
	struct zk_stat expected;
};

/* False if it does not decode, or has a null path where Java's processor ends in an exception. */
bool request_read(int32_t opcode, struct bytes body, struct request *ret_request);
/* This is a faster way for an opcode that is ZK_OPCODE_IN_KEEPER_READ. A null path fails. */
bool request_read_query(int32_t opcode, struct bytes body, struct request *ret_request);
/* Return the path that a write or a check names, or null. */
struct bytes request_path(const struct request *request);
/* Return the features that it needs, with those of its parts as far as they decode. */
zk_features_t request_features(int32_t opcode, struct bytes body);

/*
 * Nearly every request begins with its path, and a multi with the path of its first operation. This
 * runs for every request, so the body is not decoded, and may be incomplete. Returns null for any
 * other body.
 */
static inline struct bytes request_peek_path(int32_t opcode, struct bytes body)
{
	const size_t multi_header_size = 9;
	size_t at = opcode == ZK_OP_MULTI || opcode == ZK_OP_MULTI_READ ? multi_header_size : 0;
	const uint8_t *bytes = body.data;
	size_t size;

	if (bytes_size(body) < at + 5 || bytes[at + 4] != '/')
		return BYTES_NULL;
	size = endian_get_u32(bytes + at);
	return size > 0 && size <= bytes_size(body) - at - 4 ? bytes_of(bytes + at + 4, size)
							     : BYTES_NULL;
}

/* The parts of a multi or multiRead. */
struct request_multi {
	struct jute_reader reader;
	bool done; /* the end mark was read */
};

void request_multi_init(struct request_multi *multi, struct bytes body);
/* False at the end: done, or reader.error for what isn't a multi. */
bool request_multi_next(struct request_multi *multi, struct request *ret_part);

/* Does it create an ephemeral, by itself or in one of its parts? Not if it doesn't decode. */
bool request_makes_ephemeral(int32_t opcode, struct bytes body);

/* Return whether the whole of it decodes, and each part's opcode has the property. */
bool request_multi_has_only(struct bytes body, enum zk_opcode_property property);

#endif
