#ifndef REPLICA_IO_CONFIGURATION_IMPL_H
#define REPLICA_IO_CONFIGURATION_IMPL_H

#include "replica/config/configuration.h"

/*
 * What the files of the configuration share: configuration.c (the texts, and what they say
 * together), config_value.c (the value of a key), config_identity.c (who is who),
 * config_load.c (files).
 */

/* Where a key stands; line 0 when it is the absence of a key that is wrong. */
struct place {
	const char *file;
	int line;
	const char *key;
};

/* Sets config->error, and returns -EINVAL. */
int config_fail(struct config *config, const struct place *place, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* config_fail for a key that is missing, or for what several lines say together. */
int config_fail_missing(struct config *config, const char *key, const char *what);

/* config_fail for a key that is set to the empty text; 0 for any other value, and for NULL. */
int config_refuse_empty(struct config *config, const char *key, const char *value);

void config_warn(struct config *config, const struct place *place, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/* A server's id or weight: decimal digits and nothing else. */
bool config_parse_id(const char *text, int64_t *ret_id);

/* Takes the value of a key that config_key_find knows. 0 or -EINVAL. */
int config_set(struct config *config, const struct place *place, const char *value);

/* Has the file or a -D option set this key, even to its default? False for an unknown key. */
bool config_is_given(const struct config *config, const char *name);

/* What the keys of authentication say together. 0 or -EINVAL. */
int config_check_identity(struct config *config);
/* The JAAS file, once: its sections are those that the keys name. 0 or -EINVAL. */
int config_parse_jaas(struct config *config, const char *file, const char *text, size_t size);
/* Finds and expands the sections that are used; call it without a file, too. 0 or -EINVAL. */
int config_find_logins(struct config *config);

/* config_tls.c: what ssl.* needs for what is switched on. */
void config_init_tls(struct config *config);
void config_release_tls(struct config *config);
int config_check_tls(struct config *config);

/* config_grants.c. This word in enforce.auth.schemes is no scheme by which clients log in. */
#define CONFIG_GRANTS_SCHEME "grants"
int config_check_grants(struct config *config);

/* config_http.c */
void config_check_http(struct config *config);

/* Whoever reads another file with members begins anew. */
void config_forget_members(struct config *config);

/* The daemon changes its directory, so a relative path is that of the start. */
void config_make_absolute(char **path);
const char *config_jaas_path(const struct config *config); /* NULL: there is no JAAS file */

/* Adds the key to config->ignored_keys. */
void config_note_ignored(struct config *config, const char *key);

/* The guard (config_guard.h) that this name resembles, unless the value turns it off; or NULL. */
const char *config_wanted_guard(const char *name, const char *value);
/* Fails if this key, which is not in the table, is a wanted guard. */
int config_refuse_misspelled_guard(struct config *config, const struct place *place,
				   const char *value);

/* The warning of a key that nobody knows. */
void config_warn_unknown(struct config *config, const struct place *place);

/* The options in a variable that every JVM reads, such as "$_JAVA_OPTIONS". They may have quotes.
 */
int config_parse_java_variable(struct config *config, const char *variable);

/* Requires dataDir, fills in dataLogDir, and makes both absolute. */
int config_set_directories(struct config *config);

struct quorum_server *config_find_server(struct config *config, int64_t id); /* or NULL */

#endif
