#include "replica/driver/tls_setup.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/driver/tls_upkeep.h"
#include "src/base/mem.h"

/* ---- contexts ---- */

/* Whom nobody could be trusted for is not asked. */
static enum tls_client_certificate what_is_asked(const struct config_tls *tls)
{
	if (strcasecmp(tls->client_auth, "need") == 0)
		return TLS_CLIENT_NEEDS_CERTIFICATE;
	if (strcasecmp(tls->client_auth, "want") == 0 && tls->trust_store)
		return TLS_CLIENT_MAY_HAVE_CERTIFICATE;
	return TLS_CLIENT_IS_NOT_ASKED;
}

/* As in Java, TLSv1.3 alone stands for both. */
static const char *protocols_of(const struct config_tls *tls)
{
	if (tls->enabled_protocols)
		return tls->enabled_protocols;
	return tls->protocol && strcmp(tls->protocol, "TLSv1.2") == 0 ? tls->protocol : NULL;
}

static int open_context(const struct config *config, struct loop *loop,
			const struct config_tls *tls, const char *prefix, const char *const *hosts,
			struct tls_context **ret_context, struct error *ret_error)
{
	const struct tls_options options = {
		.is_server = true,
		.key_store = {.name = tls->key_store,
			      .password = tls->key_password,
			      .password_file = tls->key_password_file},
		.trust_store = {.name = tls->trust_store,
				.password = tls->trust_password,
				.password_file = tls->trust_password_file},
		.protocols = protocols_of(tls),
		.cipher_suites = tls->cipher_suites,
		.client_certificate = what_is_asked(tls),
		.checks_server_host = tls->checks_server_host,
		.checks_client_host = tls->checks_server_host && tls->checks_client_host,
		.hosts = hosts,
		/* As in Java: without an answer lists count, whether they are switched on or not.
		 */
		.checks_revocation = tls->checks_revocation || tls->asks_responders,
		.asks_responders = tls->asks_responders,
		.renews = tls->renews,
	};
	struct error why;
	int error = tls_upkeep_open(&options, loop, ret_context, &why);

	if (error < 0)
		error_set(ret_error, error, "%s: %s*: %s", config->file, prefix, why.text);
	return error;
}

/* A server that connects may come from any of its addresses: its certificate is for a member. */
static const char **list_hosts(const struct quorum_server *servers, size_t count)
{
	const char **hosts = mem_zalloc((count * QUORUM_SERVER_ADDRESSES_MAX + 1) * sizeof(*hosts));
	size_t host_count = 0;

	for (size_t i = 0; i < count; i++)
		for (size_t j = 0; j < servers[i].address_count; j++)
			hosts[host_count++] = servers[i].addresses[j].host;
	return hosts;
}

void tls_setup_set_servers(struct tls_setup *setup, const struct quorum_server *servers,
			   size_t count)
{
	const char **hosts = setup->hosts;

	if (!setup->quorum)
		return;
	setup->hosts = list_hosts(servers, count);
	tls_context_set_hosts(setup->quorum, setup->hosts);
	free(hosts);
}

int tls_setup_open(struct tls_setup *setup, const struct config *config, struct loop *loop,
		   struct error *ret_error)
{
	int error = 0;

	if (config->secure_client_port >= 0 || config->client_port_unification)
		error = open_context(config, loop, &config->client_tls, "ssl.", NULL,
				     &setup->clients, ret_error);
	if (error < 0 || !config_is_ensemble(config) ||
	    !(config->quorum_has_tls || config->quorum_port_unification))
		return error;
	setup->hosts = list_hosts(config->servers, config->server_count);
	return open_context(config, loop, &config->quorum_tls, "ssl.quorum.", setup->hosts,
			    &setup->quorum, ret_error);
}

int tls_setup_open_admin(struct tls_setup *setup, const struct config *config, struct loop *loop,
			 struct tls_context **ret_context, struct error *ret_error)
{
	char client_auth[] = "none", needed[] = "need";
	struct config_tls tls = config->quorum_tls;

	tls.client_auth = config->http.needs_certificates ? needed : client_auth;
	tls.checks_client_host = false;
	tls.renews = true;
	if (!tls.key_store)
		return error_set(ret_error, -EINVAL, "%s: TLS needs ssl.quorum.keyStore.location",
				 config->file);
	if (!tls.trust_store && config->http.needs_certificates)
		return error_set(ret_error, -EINVAL,
				 "%s: admin.needClientAuth needs ssl.quorum.trustStore.location",
				 config->file);
	if (open_context(config, loop, &tls, "ssl.quorum.", NULL, &setup->http, ret_error) < 0)
		return -EINVAL;
	*ret_context = tls_context_ref(setup->http);
	return 0;
}

void tls_setup_close(struct tls_setup *setup)
{
	tls_context_free(setup->clients);
	tls_context_free(setup->quorum);
	tls_context_free(setup->http);
	free(setup->hosts);
	*setup = (struct tls_setup){0};
}
