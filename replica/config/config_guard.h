#ifndef REPLICA_CONFIG_GUARD_H
#define REPLICA_CONFIG_GUARD_H

/*
 * A guard is a key that restricts or records access. Without its effect, a server would be more
 * open than its operator believes. So a guard that is misspelled, is in a place where it has no
 * effect, or has an unclear value stops the start, where another key only gets a warning.
 */

/* Return the guard that this name is, or is a misspelling of, with or without a prefix; or NULL. */
const char *config_guard_like(const char *name);

/* Return whether the key is a guard that only the value true switches on. */
bool config_guard_is_switch(const char *key);

#endif
