#ifndef ADMIN_OPCODE_NAMES_H
#define ADMIN_OPCODE_NAMES_H

#include <stdint.h>

/* An operation's name as Request.op2String shortens it ("GETD"); "NA" where there is none. */
const char *opcode_short_name(int32_t opcode);

#endif
