#ifndef REPLICA_IO_CONFIG_SHOW_H
#define REPLICA_IO_CONFIG_SHOW_H

#include "replica/config/config_keys.h"
#include "replica/config/configuration.h"

/*
 * The values of all keys that have one, defaults included, for people to read. value is NULL where
 * it is a secret; key is NULL for a key of a list. Valid during the call.
 */
typedef void config_show_fn(void *data, const struct config_key *key, const char *name,
			    const char *value);
void config_show(const struct config *config, config_show_fn *show, void *data);

/* Appends the text of a configuration with asterisks for its secrets, also in comments. */
void config_hide_secrets(const char *text, size_t size, struct buf *shown);

#endif
