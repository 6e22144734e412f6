#include "src/cli/profile.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/messages.h"
#include "src/sasl/principal.h"
#include "src/tls/revocation.h"

enum { FRAME_SIZE_MIN = 1024 };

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

static int open_tls(struct profile *profile, struct error *ret_error)
{
	struct tls_options options;

	if (!config_values_tls(&profile->values, &options))
		return 0;
	options.fetch = fetch_now;
	options.ask = ask_now;
	options.on_warning = print_warning;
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

/* Without a name, each server's principal has its own host. */
static int set_principal(struct profile *profile, const char *name, struct error *ret_error)
{
	struct principal principal;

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
	struct config_sasl sasl;
	struct error why;

	if (!config_values_sasl(&profile->values, &sasl))
		return;
	/* The library takes it from there alone. Without memory it has its default. */
	if (sasl.kerberos_file)
		(void)setenv("KRB5_CONFIG", sasl.kerberos_file, true);
	if (set_principal(profile, sasl.principal, &why) < 0 ||
	    login_of_client(sasl.jaas_file, sasl.section, flags, &profile->sasl, &why) < 0) {
		fprintf(stderr, "zkcli: %s: continuing without SASL\n", why.text);
	}
}

static int apply(struct profile *profile, const char *flags, struct error *ret_error)
{
	const char *size = config_values_find(&profile->values, "jute.maxbuffer");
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

	if (profile->values.sources[0] == flags && !properties_find(flags, "zkcli.authfile") &&
	    (properties_find(flags, "zookeeper.ssl.keyStore.location") ||
	     properties_find(flags, "zookeeper.ssl.client.keyStore.location") ||
	     properties_find(flags, "java.security.auth.login.config")))
		return NULL;
	return config_values_find(&profile->values, "zkcli.authfile");
}

static int refuse_server_flag(const struct profile *profile, struct error *ret_error)
{
	if (!properties_find(&profile->flags, CONFIG_FILE_SERVER_KEY))
		return 0;
	return error_set(ret_error, -EINVAL, "zkcli: %s works only in a file; use -server",
			 CONFIG_FILE_SERVER_KEY);
}

/* All users of a node share its client.properties, but only root may use its login. */
static int read_configured_logins(struct profile *profile, const char *path,
				  struct error *ret_error)
{
	int error = auth_file_read(&profile->auth, path, ret_error);

	if (error != -EACCES)
		return error;
	if (isatty(STDERR_FILENO)) /* Scripts may compare what zkcli prints. */
		message_warn("%s; continuing without that login", ret_error->text);
	return 0;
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
		error = read_configured_logins(profile, configured, ret_error);
	return error ? error_set(ret_error, error, "zkcli: %s", ret_error->text) : 0;
}

struct profile *profile_new(const struct settings *settings, struct config_file *file,
			    struct error *ret_error)
{
	struct profile *profile = mem_zalloc(sizeof(*profile));
	const struct properties *of_file = file ? &file->properties : NULL;

	read_flags(&profile->flags, settings->flags);
	/* The file of -client-configuration overrides the flags, as in Apache's shell. */
	profile->values.sources[0] = settings->config_path ? of_file : &profile->flags;
	profile->values.sources[1] = settings->config_path ? &profile->flags : of_file;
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
