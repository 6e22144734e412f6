#include "src/zk/opcode.h"

#include <stddef.h>

enum {
	READ = ZK_OPCODE_READ,
	REPEATABLE = ZK_OPCODE_REPEATABLE,
	WRITE = ZK_OPCODE_WRITE,
	CREATE = ZK_OPCODE_CREATE,
	CHECK = ZK_OPCODE_CHECK,
	WITH_STAT = ZK_OPCODE_WITH_STAT,
	IN_MULTI = ZK_OPCODE_IN_MULTI,
	IN_MULTI_READ = ZK_OPCODE_IN_MULTI_READ,
	IN_KEEPER_READ = ZK_OPCODE_IN_KEEPER_READ,
};

struct row {
	const char *name;
	const char *short_name;
	const char *audit_name;
	unsigned properties;
	zk_features_t feature;
};

/*
 * The table is a switch without a default, so that the compiler reports a missing row. It is
 * inlined, so that each caller looks up only its own column.
 */
static inline __attribute__((always_inline)) struct row row_of(int32_t opcode)
{
	switch ((enum zk_opcode)opcode) {
	case ZK_OP_NOTIFICATION:
		return (struct row){"notification", "NA", NULL, 0, 0};
	case ZK_OP_CREATE:
		return (struct row){"create", "CREA", "create", WRITE | CREATE | IN_MULTI, 0};
	case ZK_OP_DELETE:
		return (struct row){"delete", "DELE", "delete", WRITE | IN_MULTI, 0};
	case ZK_OP_EXISTS:
		return (struct row){"exists", "EXIS", NULL, READ | IN_KEEPER_READ, 0};
	case ZK_OP_GET_DATA:
		return (struct row){"getData", "GETD", NULL, READ | IN_KEEPER_READ | IN_MULTI_READ,
				    0};
	case ZK_OP_SET_DATA:
		return (struct row){"setData", "SETD", "setData", WRITE | WITH_STAT | IN_MULTI, 0};
	case ZK_OP_GET_ACL:
		return (struct row){"getACL", "GETA", NULL, READ, 0};
	case ZK_OP_SET_ACL:
		return (struct row){"setACL", "SETA", "setAcl", WRITE | WITH_STAT, 0};
	case ZK_OP_GET_CHILDREN:
		return (struct row){"getChildren", "GETC", NULL,
				    READ | IN_KEEPER_READ | IN_MULTI_READ, 0};
	case ZK_OP_SYNC:
		return (struct row){"sync", "SYNC", NULL, REPEATABLE, 0};
	case ZK_OP_PING:
		return (struct row){"ping", "PING", NULL, 0, 0};
	case ZK_OP_GET_CHILDREN2:
		return (struct row){"getChildren2", "GETC", NULL, READ | IN_KEEPER_READ, 0};
	case ZK_OP_CHECK:
		return (struct row){"check", "CHEC", NULL, CHECK | IN_MULTI, 0};
	case ZK_OP_MULTI:
		return (struct row){"multi", "MULT", "multiOperation", WRITE, 0};
	case ZK_OP_CREATE2:
		return (struct row){"create2", "CREA", "create",
				    WRITE | CREATE | WITH_STAT | IN_MULTI, 0};
	case ZK_OP_RECONFIG:
		return (struct row){"reconfig", "RECO", "reconfig", WRITE | WITH_STAT, 0};
	case ZK_OP_CHECK_WATCHES:
		return (struct row){"checkWatches", "CHKW", NULL, REPEATABLE, 0};
	case ZK_OP_REMOVE_WATCHES:
		return (struct row){"removeWatches", "REMW", NULL, REPEATABLE, 0};
	case ZK_OP_CREATE_CONTAINER:
		return (struct row){"createContainer", "CREA", "create",
				    WRITE | CREATE | WITH_STAT | IN_MULTI, 0};
	case ZK_OP_DELETE_CONTAINER:
		return (struct row){"deleteContainer", "DELE", "delete", WRITE, 0};
	case ZK_OP_CREATE_TTL:
		return (struct row){"createTTL", "CREA", "create",
				    WRITE | CREATE | WITH_STAT | IN_MULTI, 0};
	case ZK_OP_MULTI_READ:
		return (struct row){"multiRead", "MLTR", NULL, READ, 0};
	case ZK_OP_AUTH:
		return (struct row){"auth", "NA", NULL, 0, 0};
	case ZK_OP_SET_WATCHES:
		return (struct row){"setWatches", "SETW", NULL, 0, 0};
	case ZK_OP_SASL:
		return (struct row){"sasl", "NA", NULL, 0, 0};
	case ZK_OP_GET_EPHEMERALS:
		return (struct row){"getEphemerals", "GETE", NULL, REPEATABLE, 0};
	case ZK_OP_GET_ALL_CHILDREN_NUMBER:
		return (struct row){"getAllChildrenNumber", "GETACN", NULL, READ, 0};
	case ZK_OP_SET_WATCHES2:
		return (struct row){"setWatches2", "STW2", NULL, 0, 0};
	case ZK_OP_ADD_WATCH:
		return (struct row){"addWatch", "ADDW", NULL, REPEATABLE, 0};
	case ZK_OP_WHO_AM_I:
		return (struct row){"whoAmI", "HOMI", NULL, REPEATABLE, 0};
	case ZK_OP_FILTERED_LIST:
		return (struct row){"filteredList", "GETC", NULL, READ | IN_KEEPER_READ,
				    ZK_FEATURE(FILTERED_LIST)};
	case ZK_OP_CHECK_NOT_EXISTS:
		return (struct row){"checkNotExists", "CHEC", NULL, WRITE | CHECK | IN_MULTI,
				    ZK_FEATURE(CHECK_NOT_EXISTS)};
	case ZK_OP_CREATE_IF_NOT_EXISTS:
		return (struct row){"createIfNotExists", "CREA", "create",
				    WRITE | CREATE | IN_MULTI, ZK_FEATURE(CREATE_IF_NOT_EXISTS)};
	case ZK_OP_REMOVE_RECURSIVE:
		return (struct row){"removeRecursive", "DELE", "delete", WRITE | IN_MULTI,
				    ZK_FEATURE(REMOVE_RECURSIVE)};
	case ZK_OP_CHECK_STAT:
		return (struct row){"checkStat", "CHEC", NULL, WRITE | CHECK | IN_MULTI,
				    ZK_FEATURE(CHECK_STAT)};
	case ZK_OP_TRY_REMOVE:
		return (struct row){"tryRemove", "DELE", "delete", WRITE | IN_MULTI,
				    ZK_FEATURE(TRY_REMOVE)};
	case ZK_OP_LIST_WITH_DATA:
		return (struct row){"listWithData", "GETC", NULL, READ | IN_KEEPER_READ,
				    ZK_FEATURE(LIST_WITH_STAT_AND_DATA)};
	case ZK_OP_LIST_RECURSIVE:
		return (struct row){"listRecursive", "GETC", NULL, READ | IN_KEEPER_READ,
				    ZK_FEATURE(GET_CHILDREN_RECURSIVE)};
	case ZK_OP_RECALL:
		return (struct row){"recall", "NA", NULL, 0, 0};
	case ZK_OP_ENSEMBLE:
		return (struct row){"ensemble", "NA", NULL, 0, 0};
	case ZK_OP_HANDOVER:
		return (struct row){"handover", "NA", NULL, 0, 0};
	case ZK_OP_SHED:
		return (struct row){"shed", "NA", NULL, 0, 0};
	case ZK_OP_SET_ACL_IF:
		return (struct row){"setACLIf", "SETA", "setAcl", WRITE | WITH_STAT,
				    ZK_FEATURE(SET_ACL_IF)};
	case ZK_OP_CREATE_SESSION:
		return (struct row){"createSession", "SESS", NULL, 0, 0};
	case ZK_OP_CLOSE_SESSION:
		return (struct row){"closeSession", "CLOS", NULL, WRITE, 0};
	case ZK_OP_ERROR:
		return (struct row){"error", "NA", NULL, 0, 0};
	}
	return (struct row){"unknown", "NA", NULL, 0, 0};
}

const char *zk_opcode_name(int32_t opcode)
{
	return row_of(opcode).name;
}

const char *zk_opcode_short_name(int32_t opcode)
{
	return row_of(opcode).short_name;
}

const char *zk_opcode_audit_name(int32_t opcode)
{
	return row_of(opcode).audit_name;
}

bool zk_opcode_is(int32_t opcode, unsigned properties)
{
	return row_of(opcode).properties & properties;
}

zk_features_t zk_opcode_feature(int32_t opcode)
{
	return row_of(opcode).feature;
}

bool zk_create_is_ephemeral(int32_t flags)
{
	return flags == ZK_EPHEMERAL || flags == ZK_EPHEMERAL_SEQUENTIAL;
}

bool zk_create_is_sequential(int32_t flags)
{
	return flags == ZK_PERSISTENT_SEQUENTIAL || flags == ZK_EPHEMERAL_SEQUENTIAL ||
	       flags == ZK_PERSISTENT_SEQUENTIAL_WITH_TTL;
}

bool zk_create_has_ttl(int32_t flags)
{
	return flags == ZK_PERSISTENT_WITH_TTL || flags == ZK_PERSISTENT_SEQUENTIAL_WITH_TTL;
}
