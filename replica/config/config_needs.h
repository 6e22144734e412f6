#ifndef REPLICA_CONFIG_NEEDS_H
#define REPLICA_CONFIG_NEEDS_H

#include "replica/config/configuration.h"
#include "src/base/needs.h"

/*
 * Declares the files that a server opens while it runs or when it is restarted. All but those of
 * Kerberos logins are known after config_load_main.
 */
void config_declare_needs(const struct config *config, struct needs *needs);
/*
 * Fails if the node's mount hides the store. The stores that earlier releases ignored must not stop
 * a start, so they are checked with this before they are opened.
 */
int config_check_visible(const struct config_store *store, struct error *ret_error);

/* Returns a negative errno if a relative data directory may have lost its meaning, or else 0. */
int config_check_workdir(const struct config *config, struct error *ret_error);

#endif
