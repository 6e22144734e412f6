#include "src/sasl/kerberos_files.h"

#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/base/workdir.h"

static const char *const variables[] = {"KRB5CCNAME", "KRB5_KTNAME", "KRB5_CLIENT_KTNAME"};

/* Returns the end of the name that is a path, or NULL. */
static const char *path_of(const char *name)
{
	static const char *const types[] = {"FILE:", "WRFILE:", "DIR::", "DIR:"};

	if (!name)
		return NULL;
	for (size_t i = 0; i < sizeof(types) / sizeof(*types); i++)
		if (text_begins_with(name, types[i]))
			return name + strlen(types[i]);
	return *name == '/' || !strchr(name, ':') ? name : NULL;
}

static char *resolve(const char *name)
{
	const char *path = path_of(name);
	char *absolute, *resolved;

	if (!path || !*path || *path == '/')
		return name ? mem_strdup(name) : NULL;
	absolute = workdir_path(path);
	resolved = mem_printf("%s%.*s%s", path == name ? "FILE:" : "", (int)(path - name), name,
			      absolute);
	free(absolute);
	return resolved;
}

char *kerberos_files_option(const struct jaas_module *module, const char *key)
{
	const char *value = jaas_option(module, key);

	return resolve(value && text_begins_with(value, "file:") ? value + strlen("file:") : value);
}

void kerberos_files_resolve_variables(void)
{
	for (size_t i = 0; i < sizeof(variables) / sizeof(*variables); i++) {
		char *name = resolve(getenv(variables[i]));

		if (name)
			(void)setenv(variables[i], name, 1); /* fails without memory */
		free(name);
	}
}

void kerberos_files_declare(struct needs *needs, const char *keytab, const char *ticket_cache)
{
	const char *configuration = getenv("KRB5_CONFIG");

	needs_add_list(needs, "the Kerberos configuration",
		       configuration ? configuration : "/etc/krb5.conf");
	if (keytab)
		needs_add(needs, "the keytab", path_of(keytab));
	else if (ticket_cache)
		needs_add(needs, "the ticket cache", path_of(ticket_cache));
	else
		for (size_t i = 0; i < sizeof(variables) / sizeof(*variables); i++)
			needs_add(needs, variables[i], path_of(getenv(variables[i])));
}

void kerberos_files_declare_section(struct needs *needs, const struct jaas_section *section)
{
	for (size_t i = 0; section && i < section->module_count; i++) {
		const struct jaas_module *module = &section->modules[i];
		char *keytab = kerberos_files_option(module, "keyTab");
		char *ticket_cache = kerberos_files_option(module, "ticketCache");

		if (text_ends_with(module->name, ".Krb5LoginModule"))
			kerberos_files_declare(needs, keytab, ticket_cache);
		free(keytab);
		free(ticket_cache);
	}
}
