#include "src/client/config_values.h"

#include <errno.h>
#include <libgen.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "src/base/mem.h"
#include "src/base/spelling.h"
#include "src/base/text.h"

enum kind { TEXT, BOOLEAN, PATH, PASSWORD };

/* These are the keys that zkcli reads, and those that a Java client also needs for TLS. */
static const struct key {
	const char *name;
	enum kind kind;
} keys[] = {
	{"zkcli.server", TEXT},
	{"zkcli.authfile", PATH},
	{"jute.maxbuffer", TEXT},
	{"java.security.auth.login.config", PATH},
	{"java.security.krb5.conf", PATH},
	{"com.sun.net.ssl.checkRevocation", BOOLEAN},
	{"zookeeper.client.secure", BOOLEAN},
	{"zookeeper.sasl.client", BOOLEAN},
	{"zookeeper.sasl.client.username", TEXT},
	{"zookeeper.sasl.clientconfig", TEXT},
	{"zookeeper.server.principal", TEXT},
	{"zookeeper.ssl.keyStore.location", PATH},
	{"zookeeper.ssl.keyStore.password", PASSWORD},
	{"zookeeper.ssl.keyStore.passwordPath", PATH},
	{"zookeeper.ssl.keyStore.type", TEXT},
	{"zookeeper.ssl.client.keyStore.location", PATH},
	{"zookeeper.ssl.client.keyStore.password", PASSWORD},
	{"zookeeper.ssl.client.keyStore.passwordPath", PATH},
	{"zookeeper.ssl.client.keyStore.type", TEXT},
	{"zookeeper.ssl.trustStore.location", PATH},
	{"zookeeper.ssl.trustStore.password", PASSWORD},
	{"zookeeper.ssl.trustStore.passwordPath", PATH},
	{"zookeeper.ssl.trustStore.type", TEXT},
	{"zookeeper.ssl.protocol", TEXT},
	{"zookeeper.ssl.enabledProtocols", TEXT},
	{"zookeeper.ssl.ciphersuites", TEXT},
	{"zookeeper.ssl.hostnameVerification", BOOLEAN},
	{"zookeeper.ssl.crl", BOOLEAN},
	{"zookeeper.ssl.ocsp", BOOLEAN},
	{"zookeeper.clientCnxnSocket", TEXT},
	{0},
};

static const struct key *find_key(const char *name)
{
	for (const struct key *key = keys; key->name; key++)
		if (strcmp(key->name, name) == 0)
			return key;
	return NULL;
}

/*
 * A file without zkcli.server may have the keys of other programs. The unknown key is not printed,
 * because it may be a password on a line of its own.
 */
static void warn_of_unknown(const struct config_file *file, const struct property *property)
{
	struct spelling_guess guess = {0};

	for (const struct key *key = keys; key->name; key++)
		spelling_consider(&guess, property->key, key->name);
	if (guess.name)
		file->warn("%s:%d: unknown key; it has no effect (is %s meant?)", file->path,
			   property->line, guess.name);
	else if (file->has_server_key || text_begins_with(property->key, "zkcli."))
		file->warn("%s:%d: unknown key; it has no effect", file->path, property->line);
}

/* A link to the file is followed. A pipe has no directory, so its paths stay as they are. */
static void make_absolute(const struct config_file *file, struct property *property)
{
	char *relative = property->value;
	char *path = *relative && *relative != '/' ? realpath(file->path, NULL) : NULL;

	if (!path)
		return;
	property->value = mem_printf("%s/%s", dirname(path), relative);
	free(relative);
	free(path);
}

static int prepare(const struct config_file *file, struct property *property, enum kind kind,
		   struct error *ret_error)
{
	char *value = property->value;
	const char *oddity;

	if (file->has_server_key && kind != PASSWORD)
		(void)text_unquote(value); /* the quotes are optional */
	oddity = text_find_oddity(value);
	if (!*value && file->has_server_key && kind != PASSWORD)
		oddity = "the value is empty, so the default applies";
	if (oddity)
		file->warn("%s:%d: %s: %s", file->path, property->line, property->key, oddity);
	if (kind == PATH && file->has_server_key) {
		make_absolute(file, property);
	} else if (kind == BOOLEAN && *value && strcasecmp(value, "true") != 0 &&
		   strcasecmp(value, "false") != 0) {
		error_set(ret_error, -EINVAL, "%s:%d: %s must be true or false", file->path,
			  property->line, property->key);
		if (file->has_server_key)
			return -EINVAL;
		file->warn("%s; this value means false", ret_error->text);
	}
	return 0;
}

int config_values_prepare(struct config_file *file, struct error *ret_error)
{
	int error = 0;

	if (file->properties.count == 0)
		file->warn("%s has no properties", file->path);
	for (size_t i = 0; i < file->properties.count && !error; i++) {
		struct property *property = &file->properties.entries[i];
		const struct key *key = find_key(property->key);

		if (key)
			error = prepare(file, property, key->kind, ret_error);
		else
			warn_of_unknown(file, property);
	}
	return error;
}

/* ---- meanings ---- */

const char *config_values_find(const struct config_values *values, const char *key)
{
	const struct property *property = NULL;

	for (size_t i = 0; i < 2 && !property; i++)
		if (values->sources[i])
			property = properties_find(values->sources[i], key);
	return property && *property->value ? property->value : NULL;
}

static bool is_true(const struct config_values *values, const char *key, bool otherwise)
{
	const char *value = config_values_find(values, key);

	return value ? strcasecmp(value, "true") == 0 : otherwise;
}

/* The prefix ends in a dot. */
static struct tls_file find_store(const struct config_values *values, const char *prefix)
{
	static const char *const suffixes[] = {"location", "password", "passwordPath"};
	const char *found[3];

	for (size_t i = 0; i < 3; i++) {
		char *key = mem_printf("%s%s", prefix, suffixes[i]);

		found[i] = config_values_find(values, key);
		free(key);
	}
	return (struct tls_file){.name = found[0], .password = found[1], .password_file = found[2]};
}

/* As in Java, the client's own store does not inherit the password of the common one. */
static struct tls_file find_key_store(const struct config_values *values)
{
	struct tls_file own = find_store(values, "zookeeper.ssl.client.keyStore.");

	return own.name ? own : find_store(values, "zookeeper.ssl.keyStore.");
}

bool config_values_tls(const struct config_values *values, struct tls_options *ret_options)
{
	const char *protocols = config_values_find(values, "zookeeper.ssl.enabledProtocols");
	bool asks = is_true(values, "zookeeper.ssl.ocsp", false);
	bool jvm_checks = is_true(values, "com.sun.net.ssl.checkRevocation", false);

	if (!is_true(values, "zookeeper.client.secure", false))
		return false;
	*ret_options = (struct tls_options){
		.key_store = find_key_store(values),
		.trust_store = find_store(values, "zookeeper.ssl.trustStore."),
		.protocols = protocols ? protocols
				       : config_values_find(values, "zookeeper.ssl.protocol"),
		.cipher_suites = config_values_find(values, "zookeeper.ssl.ciphersuites"),
		.checks_server_host = is_true(values, "zookeeper.ssl.hostnameVerification", true),
		.checks_revocation = asks || is_true(values, "zookeeper.ssl.crl", jvm_checks),
		.asks_responders = asks,
	};
	return true;
}

bool config_values_sasl(const struct config_values *values, struct config_sasl *ret_sasl)
{
	const char *file = config_values_find(values, "java.security.auth.login.config");
	const char *section = config_values_find(values, "zookeeper.sasl.clientconfig");
	const char *principal = config_values_find(values, "zookeeper.server.principal");
	const char *service = config_values_find(values, "zookeeper.sasl.client.username");

	if (!file || !is_true(values, "zookeeper.sasl.client", true))
		return false;
	*ret_sasl = (struct config_sasl){
		.jaas_file = file,
		.section = section ? section : "Client",
		.principal = principal ? principal : service,
		.kerberos_file = config_values_find(values, "java.security.krb5.conf"),
	};
	return true;
}
