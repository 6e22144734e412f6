#include "replica/metrics/operations.h"

#include "src/zk/opcode.h"

/* Return METRIC_COUNTER_COUNT if the request has no counter. */
static enum metric_counter counter_of(int32_t opcode)
{
	switch (opcode) {
	case ZK_OP_ADD_WATCH:
		return METRIC_OP_ADD_WATCH;
	case ZK_OP_CHECK:
	case ZK_OP_CHECK_NOT_EXISTS:
	case ZK_OP_CHECK_STAT:
		return METRIC_OP_CHECK;
	case ZK_OP_CHECK_WATCHES:
		return METRIC_OP_CHECK_WATCHES;
	case ZK_OP_CLOSE_SESSION:
		return METRIC_OP_CLOSE_SESSION;
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
	case ZK_OP_CREATE_IF_NOT_EXISTS:
		return METRIC_OP_CREATE;
	case ZK_OP_CREATE_SESSION:
		return METRIC_OP_CREATE_SESSION;
	case ZK_OP_DELETE:
	case ZK_OP_DELETE_CONTAINER:
	case ZK_OP_REMOVE_RECURSIVE:
	case ZK_OP_TRY_REMOVE:
		return METRIC_OP_DELETE;
	case ZK_OP_EXISTS:
		return METRIC_OP_EXISTS;
	case ZK_OP_GET_ACL:
		return METRIC_OP_GET_ACL;
	case ZK_OP_GET_ALL_CHILDREN_NUMBER:
		return METRIC_OP_GET_ALL_CHILDREN_NUMBER;
	case ZK_OP_GET_CHILDREN:
	case ZK_OP_GET_CHILDREN2:
	case ZK_OP_FILTERED_LIST:
	case ZK_OP_LIST_WITH_DATA:
	case ZK_OP_LIST_RECURSIVE:
		return METRIC_OP_GET_CHILDREN;
	case ZK_OP_GET_DATA:
		return METRIC_OP_GET_DATA;
	case ZK_OP_GET_EPHEMERALS:
		return METRIC_OP_GET_EPHEMERALS;
	case ZK_OP_MULTI:
		return METRIC_OP_MULTI;
	case ZK_OP_MULTI_READ:
		return METRIC_OP_MULTI_READ;
	case ZK_OP_PING:
		return METRIC_OP_PING;
	case ZK_OP_RECONFIG:
		return METRIC_OP_RECONFIG;
	case ZK_OP_REMOVE_WATCHES:
		return METRIC_OP_REMOVE_WATCHES;
	case ZK_OP_SET_ACL:
	case ZK_OP_SET_ACL_IF:
		return METRIC_OP_SET_ACL;
	case ZK_OP_SET_DATA:
		return METRIC_OP_SET_DATA;
	case ZK_OP_SET_WATCHES:
	case ZK_OP_SET_WATCHES2:
		return METRIC_OP_SET_WATCHES;
	case ZK_OP_SYNC:
		return METRIC_OP_SYNC;
	case ZK_OP_WHO_AM_I:
		return METRIC_OP_WHO_AM_I;
	default:
		return METRIC_COUNTER_COUNT;
	}
}

void metrics_count_operation(struct metrics *metrics, int32_t opcode)
{
	enum metric_counter counter = counter_of(opcode);

	if (counter == METRIC_COUNTER_COUNT)
		return;
	metrics_count(metrics, counter, 1);
	metrics_count(metrics, METRIC_OP_TOTAL, 1);
}
