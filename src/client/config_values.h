#ifndef CLIENT_CONFIG_VALUES_H
#define CLIENT_CONFIG_VALUES_H

#include "src/client/config_file.h"
#include "src/tls/context.h"

/* What the properties of a client mean. The results point into the sources. */
struct config_values {
	const struct properties *sources[2]; /* the first one wins; either may be NULL */
};

struct config_sasl {
	const char *jaas_file;
	const char *section;
	const char *principal;     /* of the servers, or NULL */
	const char *kerberos_file; /* or NULL */
};

/*
 * Prepares the values of a file for use, and warns about likely mistakes. Returns 0 or -EINVAL.
 *
 * In a file with zkcli.server, quotes are removed except from passwords, paths become relative to
 * the file, and a wrong boolean is an error. Any other file means what it means to a Java client.
 */
int config_values_prepare(struct config_file *file, struct error *ret_error);

/* Returns NULL for a missing or empty value. */
const char *config_values_find(const struct config_values *values, const char *key);

/* These two return false if the client is not to use TLS, or SASL. No callback is set. */
bool config_values_tls(const struct config_values *values, struct tls_options *ret_options);
bool config_values_sasl(const struct config_values *values, struct config_sasl *ret_sasl);

#endif
