#include "replica/admin/opcode_names.h"

#include <stddef.h>

#include "src/zk/opcode.h"

const char *opcode_short_name(int32_t opcode)
{
	static const struct {
		int32_t opcode;
		const char *name;
	} names[] = {
		{ZK_OP_PING, "PING"},           {ZK_OP_CREATE_SESSION, "SESS"},
		{ZK_OP_MULTI, "MULT"},          {ZK_OP_MULTI_READ, "MLTR"},
		{ZK_OP_CREATE, "CREA"},         {ZK_OP_CREATE2, "CREA"},
		{ZK_OP_CREATE_TTL, "CREA"},     {ZK_OP_CREATE_CONTAINER, "CREA"},
		{ZK_OP_DELETE, "DELE"},         {ZK_OP_DELETE_CONTAINER, "DELE"},
		{ZK_OP_SET_DATA, "SETD"},       {ZK_OP_RECONFIG, "RECO"},
		{ZK_OP_SET_ACL, "SETA"},        {ZK_OP_CLOSE_SESSION, "CLOS"},
		{ZK_OP_SYNC, "SYNC"},           {ZK_OP_CHECK, "CHEC"},
		{ZK_OP_EXISTS, "EXIS"},         {ZK_OP_GET_DATA, "GETD"},
		{ZK_OP_SET_WATCHES, "SETW"},    {ZK_OP_SET_WATCHES2, "STW2"},
		{ZK_OP_ADD_WATCH, "ADDW"},      {ZK_OP_GET_ACL, "GETA"},
		{ZK_OP_GET_CHILDREN, "GETC"},   {ZK_OP_GET_CHILDREN2, "GETC"},
		{ZK_OP_CHECK_WATCHES, "CHKW"},  {ZK_OP_GET_ALL_CHILDREN_NUMBER, "GETACN"},
		{ZK_OP_WHO_AM_I, "HOMI"},       {ZK_OP_REMOVE_WATCHES, "REMW"},
		{ZK_OP_GET_EPHEMERALS, "GETE"},
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
		if (names[i].opcode == opcode)
			return names[i].name;
	return "NA";
}
