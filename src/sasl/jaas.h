#ifndef SASL_JAAS_H
#define SASL_JAAS_H

#include <stddef.h>

#include "src/base/error.h"

/*
 * A JAAS configuration, in which ZooKeeper's operators keep the users of SASL, and the names of
 * keytabs (javax.security.auth.login.Configuration):
 *
 *	Server {
 *		org.apache.zookeeper.server.auth.DigestLoginModule required
 *		user_super="secret"
 *		user_bob="another";
 *	};
 *
 * Sections of modules of options. Comments are as in Java, and a slash without quotes around it
 * begins one, too. A value in quotes has the escapes of a Java string. jaas_expand replaces Java's
 * properties, as in ${user.home}.
 *
 * No sentence names a value: they are secrets.
 *
 *	struct jaas jaas;
 *
 *	if (jaas_parse(&jaas, text, size) < 0)
 *		... jaas.error_line, jaas.error
 *	jaas_release(&jaas);
 */
enum { JAAS_SIZE_MAX = 1 << 20 /* of the text */ };

struct jaas_option {
	char *key;
	char *value;
};

struct jaas_module {
	char *name; /* of a Java class */
	struct jaas_option *options;
	size_t option_count;
	size_t option_capacity;
};

struct jaas_section {
	char *name;
	struct jaas_module *modules;
	size_t module_count;
	size_t module_capacity;
	bool is_expanded;
};

struct jaas {
	struct jaas_section *sections;
	size_t section_count;
	size_t section_capacity;
	/* After a failure: what is wrong, and in which line. */
	const char *error;
	int error_line;
};

/* 0, or -EINVAL with error and error_line set. Either way it is to be released. */
int jaas_parse(struct jaas *jaas, const char *text, size_t size);
void jaas_release(struct jaas *jaas);

/*
 * Replaces each ${name} in the values of that section, if there is one, as Java does: by the last
 * -Dname=value of jvm_flags (or NULL), or by Java's own user.home, user.name, user.dir,
 * java.io.tmpdir or file.separator. 0, or -EINVAL for a name without a value. Idempotent.
 */
int jaas_expand(struct jaas *jaas, const char *section_name, const char *jvm_flags,
		struct error *ret_error);

/* NULL if there is none of that name. */
const struct jaas_section *jaas_find(const struct jaas *jaas, const char *name);
/* The last option of that key; NULL: there is none. */
const char *jaas_option(const struct jaas_module *module, const char *key);

#endif
