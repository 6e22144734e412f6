#include "src/cli/settings.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "src/base/buf.h"
#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/properties.h"
#include "src/base/text.h"
#include "src/sasl/principal.h"
#include "src/tls/revocation.h"

enum { TIMEOUT_DEFAULT_MS = 30000, FRAME_SIZE_MIN = 1024, AUTH_FILE_SIZE_MAX = 64 << 10 };

/* ---- a client's properties ---- */

static const char *find(const struct settings *settings, const char *key)
{
	const struct property *property = properties_find(&settings->file, key);

	if (!property)
		property = properties_find(&settings->flags, key);
	return property && *property->value ? property->value : NULL;
}

static bool is_true(const struct settings *settings, const char *key, bool otherwise)
{
	const char *value = find(settings, key);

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

static int read_file(struct properties *properties, const char *name, struct error *ret_error)
{
	char *text;
	size_t size;
	int error = disk_read_file(name, PROPERTIES_SIZE_MAX, &text, &size);

	if (error)
		return error_set(ret_error, SETTINGS_INVALID, "%s: %s", name, strerror(-error));
	if (properties_parse(properties, text, size) < 0)
		error = error_set(ret_error, SETTINGS_INVALID, "%s:%d: %s", name,
				  properties->error_line, properties->error);
	free(text);
	return error;
}

/* Nobody else is served here, so who is asked about a certificate is waited for. */
static void fetch_now(struct tls_context *context, const char *url, void *data)
{
	tls_context_take_list(context, url, revocation_load(url));
}

static void ask_now(struct tls_context *context, struct question *question, void *data)
{
	question_take(question);
	(void)tls_context_answer(context, question); /* without an answer lists count */
}

static void print_warning(const char *sentence, void *data)
{
	fprintf(stderr, "zkcli: warning: %s\n", sentence);
}

static int open_tls(struct settings *settings, struct error *ret_error)
{
	bool asks = is_true(settings, "zookeeper.ssl.ocsp", false);
	const struct tls_options options = {
		.key_store = {.name = find(settings, "zookeeper.ssl.keyStore.location"),
			      .password = find(settings, "zookeeper.ssl.keyStore.password"),
			      .password_file =
				      find(settings, "zookeeper.ssl.keyStore.passwordPath")},
		.trust_store = {.name = find(settings, "zookeeper.ssl.trustStore.location"),
				.password = find(settings, "zookeeper.ssl.trustStore.password"),
				.password_file =
					find(settings, "zookeeper.ssl.trustStore.passwordPath")},
		.protocols = find(settings, "zookeeper.ssl.enabledProtocols")
				     ? find(settings, "zookeeper.ssl.enabledProtocols")
				     : find(settings, "zookeeper.ssl.protocol"),
		.cipher_suites = find(settings, "zookeeper.ssl.ciphersuites"),
		.checks_server_host = is_true(settings, "zookeeper.ssl.hostnameVerification", true),
		.checks_revocation = asks || is_true(settings, "zookeeper.ssl.crl", false),
		.asks_responders = asks,
		.fetch = fetch_now,
		.ask = ask_now,
		.on_warning = print_warning,
	};

	if (!is_true(settings, "zookeeper.client.secure", false))
		return 0;
	if (tls_context_new(&options, &settings->tls, ret_error) < 0)
		return SETTINGS_INVALID;
	/* Scripts may compare what zkcli prints. */
	if (isatty(STDERR_FILENO))
		tls_context_check_expiry(settings->tls);
	return 0;
}

/* Of zookeeper.server.principal, or of each server's own host. -EINVAL: it is none. */
static int find_principal(struct settings *settings, struct error *ret_error)
{
	const char *name = find(settings, "zookeeper.server.principal");
	struct principal principal;

	if (!name)
		name = find(settings, "zookeeper.sasl.client.username");
	if (name && principal_parse(name, &principal) < 0)
		return error_set(ret_error, -EINVAL,
				 "%s is not a principal of the form SERVICE/HOST", name);
	if (name)
		principal_release(&principal);
	settings->server_principal = name;
	return 0;
}

/*
 * As with Apache's client, who can't authenticate goes on without: the file may be the server's,
 * with no section for clients or nothing that this user may read.
 */
static void open_sasl(struct settings *settings, const char *flags)
{
	const char *file = find(settings, "java.security.auth.login.config");
	const char *section = find(settings, "zookeeper.sasl.clientconfig");
	const char *kerberos_file = find(settings, "java.security.krb5.conf");
	struct error why;

	if (!file || !is_true(settings, "zookeeper.sasl.client", true))
		return;
	/* The library takes it from there alone. Without memory it has its default. */
	if (kerberos_file)
		(void)setenv("KRB5_CONFIG", kerberos_file, true);
	if (find_principal(settings, &why) < 0 ||
	    login_of_client(file, section ? section : "Client", flags, &settings->sasl, &why) < 0) {
		fprintf(stderr, "zkcli: %s: continuing without SASL\n", why.text);
	}
}

static int apply(struct settings *settings, const char *flags, struct error *ret_error)
{
	const char *size = find(settings, "jute.maxbuffer");
	char *end = NULL;
	long long number = size ? strtoll(size, &end, 0) : 0;

	if (size && (*end || number < FRAME_SIZE_MIN || number > INT32_MAX))
		return error_set(ret_error, SETTINGS_INVALID,
				 "jute.maxbuffer=%s: it must be a number of bytes, %d or more",
				 size, FRAME_SIZE_MIN);
	settings->frame_size_max = (size_t)number;
	open_sasl(settings, flags);
	return open_tls(settings, ret_error);
}

static int read_properties(struct settings *settings, const char *file, const char *flags,
			   struct error *ret_error)
{
	int error = 0;

	read_flags(&settings->flags, flags);
	if (file)
		error = read_file(&settings->file, file, ret_error);
	return error ? error : apply(settings, flags, ret_error);
}

/* ---- logins ---- */

/* Lines of SCHEME:CREDENTIALS. A message never quotes them. */
static int add_logins(struct settings *settings, const char *source, char *text,
		      struct error *ret_error)
{
	for (int number = 1; text; number++) {
		char *line = text_trim(strsep(&text, "\n"), "\r");
		const char *colon = strchr(line, ':');

		if (!*line || *line == '#')
			continue;
		if (!colon || colon == line ||
		    (text_begins_with(line, "digest:") && !strchr(colon + 1, ':')))
			return error_set(ret_error, SETTINGS_INVALID,
					 "zkcli: %s:%d: expected SCHEME:CREDENTIALS, such as "
					 "digest:USER:PASSWORD",
					 source, number);
		words_add(&settings->logins, bytes_of(line, (size_t)(colon - line)));
		words_add(&settings->logins, bytes_of_text(colon + 1));
	}
	if (settings->logins.count == 0)
		return error_set(ret_error, SETTINGS_INVALID, "zkcli: %s has no login", source);
	return 0;
}

static int read_logins(struct settings *settings, struct error *ret_error)
{
	const char *file = settings->auth_file, *variable = getenv("ZKCLI_AUTH");
	char *text = NULL;
	size_t size;
	int error = file ? disk_read_file(file, AUTH_FILE_SIZE_MAX, &text, &size) : 0;

	if (error)
		return error_set(ret_error, SETTINGS_INVALID, "zkcli: %s: %s", file,
				 strerror(-error));
	if (!file && variable && *variable)
		text = mem_strdup(variable);
	if (text)
		error = add_logins(settings, file ? file : "$ZKCLI_AUTH", text, ret_error);
	free(text);
	return error;
}

/* ---- the command line ---- */

static int read_timeout(struct settings *settings, const char *text, struct error *ret_error)
{
	char *end;
	long timeout_ms = strtol(text, &end, 10);

	if (*text && !*end && timeout_ms > 0 && timeout_ms <= INT32_MAX) {
		settings->timeout_ms = timeout_ms;
		return 0;
	}
	return error_set(ret_error, 1, "-timeout %s: it must be a number of milliseconds", text);
}

static bool is_flag(struct settings *settings, const char *option)
{
	const struct {
		const char *name;
		bool *flag;
	} flags[] = {
		{"-r", &settings->takes_read_only},
		{"-waitforconnection", &settings->waits_for_connection},
		{"-q", &settings->is_quiet},
		{"-e", &settings->stops_at_failure},
		{"-V", &settings->is_version},
		{"-h", &settings->is_help},
		{"--help", &settings->is_help},
		{"--version", &settings->is_version},
	};

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		if (strcmp(option, flags[i].name) != 0)
			continue;
		*flags[i].flag = true;
		return true;
	}
	return false;
}

static bool has_value(const char *option)
{
	return strcmp(option, "-server") == 0 || strcmp(option, "-timeout") == 0 ||
	       strcmp(option, "-client-configuration") == 0 || strcmp(option, "-authfile") == 0;
}

static int take(struct settings *settings, const char *option, const char *value,
		const char **ret_file, struct error *ret_error)
{
	if (!value)
		return error_set(ret_error, 1, "Error: no argument found for option %s", option);
	if (strcmp(option, "-timeout") == 0)
		return read_timeout(settings, value, ret_error);
	if (strcmp(option, "-server") == 0)
		settings->server = value;
	else if (strcmp(option, "-authfile") == 0)
		settings->auth_file = value;
	else
		*ret_file = value;
	return 0;
}

/* Apache's shell ignores an unknown option, and so may run a command on the wrong server. */
int settings_read(struct settings *settings, int argc, char **argv, const char *flags,
		  struct error *ret_error)
{
	const char *file = NULL;
	int error = 0;
	int at;

	*settings = (struct settings){.server = "localhost:2181", .timeout_ms = TIMEOUT_DEFAULT_MS};
	properties_init(&settings->file);
	properties_init(&settings->flags);
	for (at = 1; at < argc && argv[at][0] == '-' && !error; at++) {
		if (has_value(argv[at])) {
			error = take(settings, argv[at], argv[at + 1], &file, ret_error);
			at++;
		} else if (!is_flag(settings, argv[at])) {
			error = error_set(ret_error, SETTINGS_INVALID,
					  "zkcli: unknown option %s; nothing was done. zkcli -h "
					  "lists the options",
					  argv[at]);
		}
	}
	if (!error)
		error = read_logins(settings, ret_error);
	if (error)
		return error;
	if (at < argc) {
		settings->command = argv + at;
		settings->command_count = argc - at;
	}
	return read_properties(settings, file, flags, ret_error);
}

void settings_release(struct settings *settings)
{
	words_release(&settings->logins);
	login_free(settings->sasl);
	settings->sasl = NULL;
	tls_context_free(settings->tls);
	settings->tls = NULL;
	properties_release(&settings->file);
	properties_release(&settings->flags);
}
