#ifndef SASL_KERBEROS_FILES_H
#define SASL_KERBEROS_FILES_H

#include "src/base/needs.h"
#include "src/sasl/jaas.h"

/*
 * The files that Kerberos opens at each login. The name of a keytab or a ticket cache is a path, or
 * TYPE:REST, where REST is a path for some types.
 */

/* Returns the name in that option with an absolute path, or NULL. The caller frees it. */
char *kerberos_files_option(const struct jaas_module *module, const char *key);

/* Makes the paths absolute in KRB5CCNAME and the like. Call it before there are threads. */
void kerberos_files_resolve_variables(void);

/* Declares the files of a login. For a NULL name, the environment applies. */
void kerberos_files_declare(struct needs *needs, const char *keytab, const char *ticket_cache);
/* The same for a section, which may be NULL or have no Kerberos login. */
void kerberos_files_declare_section(struct needs *needs, const struct jaas_section *section);

#endif
