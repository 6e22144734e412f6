#include "fs/host/configured.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/client/config_values.h"
#include "src/sasl/login.h"
#include "src/sasl/principal.h"

static config_warn_fn warn;

static void warn(const char *format, ...)
{
	va_list arguments;

	fputs("zkfs: warning: ", stderr);
	va_start(arguments, format);
	vfprintf(stderr, format, arguments);
	va_end(arguments);
	fputc('\n', stderr);
}

/* Both lists are valid, and have the same hosts. */
static bool have_same_ports(const char *one, const char *other)
{
	struct zk_servers ones, others;
	struct error why;
	bool are_same = true;

	ASSERT(zk_servers_parse(one, &ones, &why) == 0);
	ASSERT(zk_servers_parse(other, &others, &why) == 0);
	for (size_t i = 0; i < ones.count; i++)
		are_same &= ones.servers[i].port == others.servers[i].port;
	zk_servers_release(&ones);
	zk_servers_release(&others);
	return are_same;
}

/* Returns the servers with their ports if the file names them all, and otherwise NULL. */
static char *find_servers(struct config_file *file, const char *source)
{
	const struct config_request request = {.has_servers = true, .warn = warn};
	struct config_file skipped;
	struct error why;
	int error = config_file_load(file, &skipped, &request, &why);
	char *servers = error ? NULL : config_file_match(file, source);

	config_file_release(&skipped);
	if (servers)
		error = config_values_prepare(file, &why);
	if (!error)
		return servers;
	warn("%s; the file is skipped", why.text);
	free(servers);
	return NULL;
}

/* Returns whether this user can read the certificates. */
static bool take_tls(struct fs_options *options, const struct tls_options *tls)
{
	struct tls_context *trial;
	struct error why;

	if (tls_context_new(tls, &trial, &why) < 0) {
		warn("%s; %s is skipped", why.text, options->config.path);
		return false;
	}
	tls_context_free(trial);
	options->tls = true;
	options->ca = tls->trust_store.name ? mem_strdup(tls->trust_store.name) : NULL;
	options->cert = tls->key_store.name ? mem_strdup(tls->key_store.name) : NULL;
	return true;
}

/* Like zkcli, the mount continues without a SASL login that it can't use. */
static void take_sasl(struct fs_options *options, const struct config_sasl *sasl)
{
	struct principal principal;
	struct login *trial;
	struct error why;

	if (sasl->kerberos_file) /* Without memory, the library has its default. */
		(void)setenv("KRB5_CONFIG", sasl->kerberos_file, true);
	if (login_of_client(sasl->jaas_file, sasl->section, getenv("CLIENT_JVMFLAGS"), &trial,
			    &why) < 0) {
		warn("%s: continuing without SASL", why.text);
		return;
	}
	login_free(trial);
	if (sasl->principal) {
		if (principal_parse(sasl->principal, &principal) < 0) {
			warn("%s is not a principal: continuing without SASL", sasl->principal);
			return;
		}
		principal_release(&principal);
		options->principal = mem_strdup(sasl->principal);
	}
	options->sasl = true;
	options->jaas = mem_strdup(sasl->jaas_file);
	options->jaas_section = sasl->section;
}

static int take_logins(struct fs_options *options, const struct config_values *values,
		       struct error *ret_error)
{
	const char *auth_file = config_values_find(values, "zkcli.authfile");
	struct config_sasl sasl;

	if (options->auth_count > 0 || options->sasl)
		return FS_EXIT_OK;
	if (config_values_sasl(values, &sasl))
		take_sasl(options, &sasl);
	if (!auth_file)
		return FS_EXIT_OK;
	if (eaccess(auth_file, R_OK) < 0 && errno == EACCES) {
		warn("%s: Permission denied; continuing without that login", auth_file);
		return FS_EXIT_OK;
	}
	if (fs_options_read_authfile(options, auth_file, ret_error) == FS_EXIT_OK)
		return FS_EXIT_OK;
	return error_set(ret_error, FS_EXIT_CONFIG, "%s: %s", options->config.path,
			 ret_error->text);
}

int configured_apply(struct fs_options *options, struct error *ret_error)
{
	const struct config_values values = {{&options->config.properties}};
	struct tls_options tls;
	char *servers;
	bool applies = false;

	if (options->source_kind != FS_SOURCE_ENSEMBLE || options->tls)
		return FS_EXIT_OK;
	servers = find_servers(&options->config, options->source);
	if (servers)
		applies = config_values_tls(&values, &tls)
				  ? take_tls(options, &tls)
				  : !have_same_ports(options->source, servers);
	if (!applies) {
		free(servers);
		config_file_release(&options->config);
		return FS_EXIT_OK;
	}
	free(options->source);
	options->source = servers;
	return take_logins(options, &values, ret_error);
}
