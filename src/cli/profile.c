#include "src/cli/profile.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/config_values.h"
#include "src/cli/messages.h"
#include "src/sasl/principal.h"
#include "src/tls/revocation.h"

enum { FRAME_SIZE_MIN = 1024 };

static const char *find(const struct profile *profile, const char *key)
{
	const struct property *property = NULL;

	for (size_t i = 0; i < 2 && !property; i++)
		if (profile->sources[i])
			property = properties_find(profile->sources[i], key);
	return property && *property->value ? property->value : NULL;
}

static bool is_true(const struct profile *profile, const char *key, bool otherwise)
{
	const char *value = find(profile, key);

	return value ? strcasecmp(value, "true") == 0 : otherwise;
}

/* Each -Dname=value becomes a line name=value. */
static void read_flags(struct properties *properties, const char *flags)
{
	char *copy = mem_strdup(flags ? flags : "");
	char *rest = copy;
	char *flag;
	struct buf text;

	buf_init(&text, PROPERTIES_SIZE_MAX);
	while ((flag = strsep(&rest, " \t\r\n")))
		if (strncmp(flag, "-D", 2) == 0 && strchr(flag, '='))
			buf_printf(&text, "%s\n", flag + 2);
	(void)properties_parse(properties, text.size > 0 ? (const char *)text.data : "", text.size);
	buf_release(&text);
	free(copy);
}

/* Nobody else is served here, so who is asked about a certificate is waited for. */
static void fetch_now(struct tls_context *context, const char *url, void *data)
{
	tls_context_take_list(context, url, revocation_load(url));
}

static void ask_now(struct tls_context *context, struct ocsp_question *question, void *data)
{
	question_take(question);
	(void)tls_context_answer(context, question); /* without an answer lists count */
}

static void print_warning(const char *sentence, void *data)
{
	message_warn("%s", sentence);
}

/* The prefix ends in a dot. */
static struct tls_file find_store(const struct profile *profile, const char *prefix)
{
	static const char *const suffixes[] = {"location", "password", "passwordPath"};
	const char *values[3];

	for (size_t i = 0; i < 3; i++) {
		char *key = mem_printf("%s%s", prefix, suffixes[i]);

		values[i] = find(profile, key);
		free(key);
	}
	return (struct tls_file){
		.name = values[0], .password = values[1], .password_file = values[2]};
}

/* As in Java, the client's own store does not inherit the password of the common one. */
static struct tls_file find_key_store(const struct profile *profile)
{
	struct tls_file own = find_store(profile, "zookeeper.ssl.client.keyStore.");

	return own.name ? own : find_store(profile, "zookeeper.ssl.keyStore.");
}

static int open_tls(struct profile *profile, struct error *ret_error)
{
	bool asks = is_true(profile, "zookeeper.ssl.ocsp", false);
	bool jvm_checks = is_true(profile, "com.sun.net.ssl.checkRevocation", false);
	const struct tls_options options = {
		.key_store = find_key_store(profile),
		.trust_store = find_store(profile, "zookeeper.ssl.trustStore."),
		.protocols = find(profile, "zookeeper.ssl.enabledProtocols")
				     ? find(profile, "zookeeper.ssl.enabledProtocols")
				     : find(profile, "zookeeper.ssl.protocol"),
		.cipher_suites = find(profile, "zookeeper.ssl.ciphersuites"),
		.checks_server_host = is_true(profile, "zookeeper.ssl.hostnameVerification", true),
		.checks_revocation = asks || is_true(profile, "zookeeper.ssl.crl", jvm_checks),
		.asks_responders = asks,
		.fetch = fetch_now,
		.ask = ask_now,
		.on_warning = print_warning,
	};

	if (!is_true(profile, "zookeeper.client.secure", false))
		return 0;
	if (options.key_store.name && eaccess(options.key_store.name, R_OK) < 0 && errno == EACCES)
		return error_set(ret_error, -EACCES,
				 "zkcli: %s: Permission denied. Run zkcli as a user who can read "
				 "this key, or use a client certificate of your own.",
				 options.key_store.name);
	if (tls_context_new(&options, &profile->tls, ret_error) < 0)
		return -EINVAL;
	/* Scripts may compare what zkcli prints. */
	if (isatty(STDERR_FILENO))
		tls_context_check_expiry(profile->tls);
	return 0;
}

/* Of zookeeper.server.principal, or of each server's own host. -EINVAL: it is none. */
static int find_principal(struct profile *profile, struct error *ret_error)
{
	const char *name = find(profile, "zookeeper.server.principal");
	struct principal principal;

	if (!name)
		name = find(profile, "zookeeper.sasl.client.username");
	if (name && principal_parse(name, &principal) < 0)
		return error_set(ret_error, -EINVAL,
				 "%s is not a principal of the form SERVICE/HOST", name);
	if (name)
		principal_release(&principal);
	profile->server_principal = name;
	return 0;
}

/*
 * As with Apache's client, who can't authenticate goes on without: the file may be the server's,
 * with no section for clients or nothing that this user may read.
 */
static void open_sasl(struct profile *profile, const char *flags)
{
	const char *file = find(profile, "java.security.auth.login.config");
	const char *section = find(profile, "zookeeper.sasl.clientconfig");
	const char *kerberos_file = find(profile, "java.security.krb5.conf");
	struct error why;

	if (!file || !is_true(profile, "zookeeper.sasl.client", true))
		return;
	/* The library takes it from there alone. Without memory it has its default. */
	if (kerberos_file)
		(void)setenv("KRB5_CONFIG", kerberos_file, true);
	if (find_principal(profile, &why) < 0 ||
	    login_of_client(file, section ? section : "Client", flags, &profile->sasl, &why) < 0) {
		fprintf(stderr, "zkcli: %s: continuing without SASL\n", why.text);
	}
}

static int apply(struct profile *profile, const char *flags, struct error *ret_error)
{
	const char *size = find(profile, "jute.maxbuffer");
	int64_t number = 0;

	if (size && !number_parse(size, NUMBER_SPACE | NUMBER_SIGN | NUMBER_ANY_BASE,
				  FRAME_SIZE_MIN, INT32_MAX, &number))
		return error_set(ret_error, -EINVAL,
				 "jute.maxbuffer=%s: it must be a number of bytes, %d or more",
				 size, FRAME_SIZE_MIN);
	profile->frame_size_max = (size_t)number;
	open_sasl(profile, flags);
	return open_tls(profile, ret_error);
}

static void warn_of_login(const char *sentence)
{
	message_warn("%s", sentence);
}

/* A script with its own certificate or SASL login must not gain the logins of a found file. */
static const char *find_auth_file(const struct profile *profile)
{
	const struct properties *flags = &profile->flags;

	if (profile->sources[0] == flags && !properties_find(flags, "zkcli.authfile") &&
	    (properties_find(flags, "zookeeper.ssl.keyStore.location") ||
	     properties_find(flags, "zookeeper.ssl.client.keyStore.location") ||
	     properties_find(flags, "java.security.auth.login.config")))
		return NULL;
	return find(profile, "zkcli.authfile");
}

static int refuse_server_flag(const struct profile *profile, struct error *ret_error)
{
	if (!properties_find(&profile->flags, CONFIG_FILE_SERVER_KEY))
		return 0;
	return error_set(ret_error, -EINVAL, "zkcli: %s works only in a file; use -server",
			 CONFIG_FILE_SERVER_KEY);
}

static int read_logins(struct profile *profile, const char *path, struct error *ret_error)
{
	const char *variable = getenv("ZKCLI_AUTH"), *configured = find_auth_file(profile);
	int error = 0;

	profile->auth.warn = warn_of_login;
	if (path)
		error = auth_file_read(&profile->auth, path, ret_error);
	else if (variable && *variable)
		error = auth_file_parse(&profile->auth, "$ZKCLI_AUTH", bytes_of_text(variable),
					ret_error);
	else if (configured)
		error = auth_file_read(&profile->auth, configured, ret_error);
	return error ? error_set(ret_error, error, "zkcli: %s", ret_error->text) : 0;
}

struct profile *profile_new(const struct settings *settings, struct config_file *file,
			    struct error *ret_error)
{
	struct profile *profile = mem_zalloc(sizeof(*profile));
	const struct properties *of_file = file ? &file->properties : NULL;

	read_flags(&profile->flags, settings->flags);
	/* The file of -client-configuration overrides the flags, as in Apache's shell. */
	profile->sources[0] = settings->config_path ? of_file : &profile->flags;
	profile->sources[1] = settings->config_path ? &profile->flags : of_file;
	if (refuse_server_flag(profile, ret_error) < 0 ||
	    (file && config_values_prepare(file, ret_error) < 0) ||
	    read_logins(profile, settings->auth_file, ret_error) < 0 ||
	    apply(profile, settings->flags, ret_error) < 0) {
		profile_free(profile);
		return NULL;
	}
	return profile;
}

void profile_free(struct profile *profile)
{
	if (!profile)
		return;
	auth_file_release(&profile->auth);
	login_free(profile->sasl);
	tls_context_free(profile->tls);
	properties_release(&profile->flags);
	free(profile);
}
