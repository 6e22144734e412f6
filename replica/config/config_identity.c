/* The keys of authentication together, as the rules that the server goes by. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"
#include "src/sasl/principal.h"

/* ---- authProvider.N ---- */

/* ip and digest are there anyhow. */
static unsigned provider_of(const char *class_name)
{
	static const struct {
		const char *name;
		enum auth_provider provider;
	} classes[] = {
		{"org.apache.zookeeper.server.auth.EnsembleAuthenticationProvider", AUTH_ENSEMBLE},
		{"org.apache.zookeeper.server.auth.SASLAuthenticationProvider", AUTH_SASL},
		{"org.apache.zookeeper.server.auth.X509AuthenticationProvider", AUTH_X509},
	};

	for (size_t i = 0; i < sizeof(classes) / sizeof(classes[0]); i++)
		if (strcmp(class_name, classes[i].name) == 0)
			return classes[i].provider;
	return 0;
}

static int make_rules(struct config *config)
{
	struct auth_rules *rules = &config->auth;

	*rules = (struct auth_rules){
		.without_digest = !config->has_digest,
		.super_digest = config->super_digest,
		.ensemble_names = config->ensemble_names,
		.any_sasl_user = config->any_sasl_user,
		.x509_super_user = config->x509_super_user,
	};
	/* As in QuorumPeerConfig.configureSSLAuth. A reconfig may open a TLS port later. */
	if (config->secure_client_port >= 0 || config->client_port_unification ||
	    config_has_secure_line(config) ||
	    (config->reconfig_enabled && config_can_serve_tls(config)))
		rules->providers |= AUTH_X509;
	for (size_t i = 0; i < config->auth_providers.count; i++)
		rules->providers |= provider_of(config->auth_providers.items[i].value);
	if (!config->digest_algorithm)
		return 0;
	rules->digest = auth_digest_find(config->digest_algorithm);
	if (rules->digest)
		return 0;
	return config_fail(config,
			   &(struct place){.file = config->file,
					   .key = "DigestAuthenticationProvider.digestAlg"},
			   "there is no algorithm '%s'", config->digest_algorithm);
}

/* The warning does not quote the value, which may be the password. */
static void check_super_digest(struct config *config)
{
	const struct place place = {.file = config->file,
				    .key = "DigestAuthenticationProvider.superDigest"};

	if (config->super_digest &&
	    !auth_digest_can_yield(config->auth.digest, config->super_digest))
		config_warn(config, &place,
			    "is not USER:HASH with a hash of %s, so nobody can log in as the super "
			    "user; `zkcli digest USER` computes the value from a password",
			    config->digest_algorithm ? config->digest_algorithm : "SHA1");
}

/* ---- enforce.auth (AuthenticationHelper) ---- */

static void add_enforced_scheme(struct config *config, const char *scheme)
{
	char *before = config->enforced_schemes;

	config->enforced_schemes =
		before ? mem_printf("%s, %s", before, scheme) : mem_strdup(scheme);
	free(before);
}

static int read_schemes(struct config *config)
{
	struct place place = {.file = config->file, .key = "enforce.auth.schemes"};
	char *text = mem_strdup(config->enforce_auth_schemes);
	char *rest = text;
	char *scheme;
	int error = 0;

	while (error == 0 && (scheme = strsep(&rest, ","))) {
		scheme += strspn(scheme, " \t");
		scheme[strcspn(scheme, " \t")] = '\0';
		if (strcmp(scheme, CONFIG_GRANTS_SCHEME) == 0)
			continue;
		add_enforced_scheme(config, scheme);
		if (!auth_has_scheme(&config->auth, scheme))
			error = config_fail(
				config, &place,
				"'%s' is not the scheme of any configured authProvider.N", scheme);
	}
	free(text);
	return error;
}

/* These keys suggest a protection that the server would not give. */
static int check_unenforced(struct config *config)
{
	const char *schemes = config->enforce_auth_schemes;

	if (schemes && *schemes && !config_is_given(config, "enforce.auth.enabled"))
		return config_fail_missing(
			config, "enforce.auth.schemes",
			"has no effect alone; set enforce.auth.enabled to true or false");
	/* Many guides recommend this key. */
	if (config_is_given(config, "requireClientAuthScheme"))
		return config_fail_missing(
			config, "requireClientAuthScheme",
			"has no effect, as on Apache's server; remove it to admit clients without "
			"a login, or set sessionRequireClientSASLAuth=true");
	return 0;
}

static int check_enforced(struct config *config)
{
	free(config->enforced_schemes);
	config->enforced_schemes = config->require_sasl ? mem_strdup("sasl") : NULL;
	if (config->require_sasl && !auth_has_scheme(&config->auth, "sasl"))
		return config_fail_missing(config, "sessionRequireClientSASLAuth",
					   "true needs an authProvider.N that is the class "
					   "org.apache.zookeeper.server.auth."
					   "SASLAuthenticationProvider");
	if (config->require_sasl)
		return 0;
	if (!config->enforce_auth)
		return check_unenforced(config);
	if (!config->enforce_auth_schemes)
		return config_fail_missing(config, "enforce.auth.schemes",
					   "is missing, and enforce.auth.enabled is true");
	return read_schemes(config);
}

/* ---- SASL ---- */

static void name_super_users(struct config *config)
{
	const struct config_list *list = &config->sasl_super_users;

	free(config->sasl_super_names);
	config->sasl_super_names = mem_zalloc((list->count + 1) * sizeof(char *));
	for (size_t i = 0; i < list->count; i++)
		config->sasl_super_names[i] = list->items[i].value;
}

int config_parse_jaas(struct config *config, const char *file, const char *text, size_t size)
{
	if (jaas_parse(&config->jaas, text, size) < 0) {
		free(config->error);
		config->error =
			mem_printf("%s:%d: %s", file, config->jaas.error_line, config->jaas.error);
		return -EINVAL;
	}
	return config_find_logins(config);
}

/* *ret_section is NULL if there is none of that name. */
static int find_login(struct config *config, const char *name,
		      const struct jaas_section **ret_section)
{
	struct error why;

	*ret_section = jaas_find(&config->jaas, name);
	if (jaas_expand(&config->jaas, name, config->jvm_flags, &why) == 0)
		return 0;
	return config_fail(config, &(struct place){.file = config->jaas_file, .key = name}, "%s",
			   why.text);
}

static int find_client_login(struct config *config)
{
	const char *schemes = config->enforced_schemes;
	const struct place place = {.file = config->file,
				    .key = config->require_sasl ? "sessionRequireClientSASLAuth"
								: "enforce.auth.schemes"};
	int error = find_login(config, config->jaas_server_section, &config->client_login);

	if (!config->client_login && schemes && strstr(schemes, "sasl"))
		config_warn(
			config, &place,
			"no client can authenticate by SASL: that needs a section %s in the JAAS "
			"file that -Djava.security.auth.login.config names",
			config->jaas_server_section);
	return error;
}

static int find_quorum_login(struct config *config, const char *name,
			     const struct jaas_section **ret_section)
{
	const struct place place = {.file = config->file, .key = "quorum.auth.enableSasl"};

	if (find_login(config, name, ret_section) < 0)
		return -EINVAL;
	if (*ret_section)
		return 0;
	return config_fail(config, &place,
			   "true needs a section %s of the JAAS file that "
			   "-Djava.security.auth.login.config names",
			   name);
}

int config_find_logins(struct config *config)
{
	struct config_quorum_sasl *sasl = &config->quorum_sasl;
	int error = find_client_login(config);

	if (error < 0 || !sasl->is_enabled)
		return error;
	error = find_quorum_login(config, sasl->server_section, &sasl->server_login);
	if (error == 0)
		error = find_quorum_login(config, sasl->learner_section, &sasl->learner_login);
	return error;
}

/* As QuorumPeerConfig has it: whoever asks this of others must do it himself. */
static int check_quorum_sasl(struct config *config)
{
	const struct config_quorum_sasl *sasl = &config->quorum_sasl;
	struct principal principal;

	if (sasl->is_required && !sasl->authenticates)
		return config_fail_missing(config, "quorum.auth.serverRequireSasl",
					   "true needs quorum.auth.learnerRequireSasl=true");
	if (sasl->authenticates && !sasl->is_enabled)
		return config_fail_missing(config, "quorum.auth.learnerRequireSasl",
					   "true needs quorum.auth.enableSasl=true");
	if (principal_parse(sasl->principal, &principal) < 0)
		return config_fail_missing(
			config, "quorum.auth.kerberos.servicePrincipal",
			"must be service/host, service/_HOST or service/host@REALM");
	principal_release(&principal);
	return 0;
}

/* Whoever is admitted as a server gets the whole tree. */
static int check_client_group(struct config *config)
{
	bool needs_certificate = config->quorum_has_tls && !config->quorum_port_unification &&
				 strcasecmp(config->quorum_tls.client_auth, "need") == 0;

	if (!config->client_group || !config_is_ensemble(config) || needs_certificate ||
	    config->quorum_sasl.is_required)
		return 0;
	return config_fail_missing(config, "clientGroup",
				   "any user could still read the tree through the quorum port; "
				   "require certificates (sslQuorum) or a login "
				   "(quorum.auth.serverRequireSasl) there, or remove this key");
}

int config_check_identity(struct config *config)
{
	int error = make_rules(config);

	name_super_users(config);
	if (error < 0)
		return error;
	check_super_digest(config);
	error = check_enforced(config);
	if (error == 0)
		error = config_check_grants(config);
	if (error == 0)
		error = check_client_group(config);
	return error < 0 ? error : check_quorum_sasl(config);
}
