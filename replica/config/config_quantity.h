#ifndef REPLICA_CONFIG_CONFIG_QUANTITY_H
#define REPLICA_CONFIG_CONFIG_QUANTITY_H

#include <stdint.h>

#include "replica/config/config_keys.h"
#include "src/base/buf.h"

/* Whole numbers with a unit: the values of CONFIG_DURATION and CONFIG_SIZE. */
bool config_parse_quantity(enum config_kind kind, const char *text, int64_t *ret_number);
/* In the largest unit that divides it. A negative number, which means unset, gives nothing. */
void config_format_quantity(enum config_kind kind, int64_t number, struct buf *text);

#endif
