/* ssl.*: what it has to say for the ports that are switched on. */
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"

void config_init_tls(struct config *config)
{
	config->client_tls = (struct config_tls){
		.client_auth = mem_strdup("need"),
		.checks_server_host = true,
	};
	config->quorum_tls = (struct config_tls){
		.client_auth = mem_strdup("need"),
		.checks_server_host = true,
		.checks_client_host = true,
	};
}

static void release_store(struct config_store *store)
{
	free(store->file);
	free(store->password);
	free(store->password_file);
}

static void release(struct config_tls *tls)
{
	release_store(&tls->key_store);
	release_store(&tls->trust_store);
	release_store(&tls->client_key_store);
	release_store(&tls->server_trust_store);
	free(tls->protocol);
	free(tls->enabled_protocols);
	free(tls->cipher_suites);
	free(tls->client_auth);
}

void config_release_tls(struct config *config)
{
	release(&config->client_tls);
	release(&config->quorum_tls);
	release(&config->http.metrics_tls);
	free(config->secure_client_port_address);
}

/* An empty value is as good as none. */
static void forget_if_empty(char **text)
{
	if (*text && !**text) {
		free(*text);
		*text = NULL;
	}
}

static void normalize_store(struct config_store *store)
{
	forget_if_empty(&store->file);
	forget_if_empty(&store->password_file);
	config_make_absolute(&store->file);
	config_make_absolute(&store->password_file);
}

static void normalize(struct config_tls *tls)
{
	normalize_store(&tls->key_store);
	normalize_store(&tls->trust_store);
	normalize_store(&tls->client_key_store);
	normalize_store(&tls->server_trust_store);
	if (tls->client_auth && !*tls->client_auth) {
		free(tls->client_auth);
		tls->client_auth = mem_strdup("need");
	}
}

static bool is_client_auth(const char *value)
{
	return strcasecmp(value, "need") == 0 || strcasecmp(value, "want") == 0 ||
	       strcasecmp(value, "none") == 0;
}

static int check_auth(struct config *config, const char *key, const char *value)
{
	return is_client_auth(value)
		       ? 0
		       : config_fail_missing(config, key, "must be need, want or none");
}

static bool lacks_trust_store(const struct config_tls *tls)
{
	return strcasecmp(tls->client_auth, "need") == 0 && !tls->trust_store.file &&
	       !tls->server_trust_store.file;
}

bool config_can_serve_tls(const struct config *config)
{
	const struct config_tls *tls = &config->client_tls;

	return tls->key_store.file && is_client_auth(tls->client_auth) && !lacks_trust_store(tls) &&
	       (!tls->enabled_protocols || *tls->enabled_protocols) &&
	       (!tls->cipher_suites || *tls->cipher_suites);
}

static int check_lists(struct config *config, const struct config_tls *tls,
		       const char *protocols_key, const char *suites_key)
{
	int error = config_refuse_empty(config, protocols_key, tls->enabled_protocols);

	return error < 0 ? error : config_refuse_empty(config, suites_key, tls->cipher_suites);
}

static int check_clients(struct config *config, const char *key)
{
	const struct config_tls *tls = &config->client_tls;

	if (!tls->key_store.file)
		return config_fail_missing(config, key, "needs ssl.keyStore.location");
	if (check_auth(config, "ssl.clientAuth", tls->client_auth) < 0)
		return -EINVAL;
	if (lacks_trust_store(tls))
		return config_fail_missing(config, key,
					   "needs ssl.trustStore.location to verify client "
					   "certificates (or set ssl.clientAuth=none)");
	return check_lists(config, tls, "ssl.enabledProtocols", "ssl.ciphersuites");
}

/* Each server dials others, and is dialed. */
static int check_quorum(struct config *config, const char *key)
{
	if (!config->quorum_tls.key_store.file)
		return config_fail_missing(config, key, "needs ssl.quorum.keyStore.location");
	if (!config->quorum_tls.trust_store.file)
		return config_fail_missing(config, key, "needs ssl.quorum.trustStore.location");
	if (check_lists(config, &config->quorum_tls, "ssl.quorum.enabledProtocols",
			"ssl.quorum.ciphersuites") < 0)
		return -EINVAL;
	return check_auth(config, "ssl.quorum.clientAuth", config->quorum_tls.client_auth);
}

static int check_ports_of_clients(struct config *config)
{
	if (config->secure_client_port < 0 && config->secure_client_port_address &&
	    config_version(config) == 0)
		return config_fail_missing(config, "secureClientPortAddress",
					   "needs secureClientPort");
	if (config_refuse_empty(config, "secureClientPortAddress",
				config->secure_client_port_address) < 0)
		return -EINVAL;
	if (config->secure_client_port >= 0)
		return check_clients(config, config->is_secure_port_of_line
						     ? "the TLS port of this server's line"
						     : "secureClientPort");
	if (config->client_port_unification)
		return check_clients(config, "client.portUnification");
	return 0;
}

int config_check_tls(struct config *config)
{
	int error;

	normalize(&config->client_tls);
	normalize(&config->quorum_tls);
	normalize(&config->http.metrics_tls);
	if (!config_is_given(config, "ssl.crl"))
		config->client_tls.checks_revocation = config->checks_revocation;
	if (!config_is_given(config, "ssl.quorum.crl"))
		config->quorum_tls.checks_revocation = config->checks_revocation;
	config->http.metrics_tls.checks_revocation = config->checks_revocation;
	error = check_ports_of_clients(config);
	if (error < 0 || !config_is_ensemble(config))
		return error;
	if (config->quorum_has_tls)
		return check_quorum(config, "sslQuorum");
	return config->quorum_port_unification ? check_quorum(config, "portUnification") : 0;
}
