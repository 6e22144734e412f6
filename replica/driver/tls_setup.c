#include "replica/driver/tls_setup.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/config/config_needs.h"
#include "replica/driver/tls_upkeep.h"
#include "src/base/log.h"
#include "src/base/mem.h"

/* ---- options ---- */

struct tls_file tls_setup_file(const struct config_store *store)
{
	return (struct tls_file){.name = store->file,
				 .password = store->password,
				 .password_file = store->password_file};
}

/* Whom nobody could be trusted for is not asked. */
static enum tls_client_certificate what_is_asked(const struct config_tls *tls)
{
	if (strcasecmp(tls->client_auth, "need") == 0)
		return TLS_CLIENT_NEEDS_CERTIFICATE;
	if (strcasecmp(tls->client_auth, "want") == 0 &&
	    (tls->trust_store.file || tls->server_trust_store.file))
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

/* The options of a server with the common stores. */
static struct tls_options options_of(const struct config_tls *tls,
				     enum tls_client_certificate asked)
{
	return (struct tls_options){
		.is_server = true,
		.key_store = tls_setup_file(&tls->key_store),
		.trust_store = tls_setup_file(&tls->trust_store),
		.protocols = protocols_of(tls),
		.cipher_suites = tls->cipher_suites,
		.client_certificate = asked,
		.checks_server_host = tls->checks_server_host,
		.checks_client_host = tls->checks_server_host && tls->checks_client_host,
		/* As in Java: without an answer lists count, whether they are switched on or not.
		 */
		.checks_revocation = tls->checks_revocation || tls->asks_responders,
		.asks_responders = tls->asks_responders,
		.renews = tls->renews,
	};
}

/* ---- contexts ---- */

void tls_setup_note_unapplied(struct tls_setup *setup, const char *key, const char *why,
			      const char *effect)
{
	char *before = setup->unapplied;

	log_warn("tls", "%s can't be applied: %s; %s", key, why, effect);
	setup->unapplied = mem_printf("%s%s%s", before ? before : "", before ? ", " : "", key);
	free(before);
}

/*
 * Earlier releases ignored the server's trust store, so an unusable one must not stop the start.
 * The common store is no substitute for it, because that may admit more.
 */
static int open_incoming(struct tls_setup *setup, const struct config_tls *tls, const char *key,
			 const char *const *hosts, struct loop *loop,
			 struct tls_context **ret_context, struct error *ret_error)
{
	struct tls_options options = options_of(tls, what_is_asked(tls));
	struct error why;
	int error;

	options.hosts = hosts;
	if (!tls->server_trust_store.file)
		return tls_upkeep_open(&options, loop, ret_context, ret_error);
	options.trust_store = tls_setup_file(&tls->server_trust_store);
	if (config_check_visible(&tls->server_trust_store, &why) == 0 &&
	    tls_upkeep_open(&options, loop, ret_context, &why) == 0)
		return 0;
	options.trust_store = (struct tls_file){0};
	options.trusts_nobody = true;
	error = tls_upkeep_open(&options, loop, ret_context, ret_error);
	if (error == 0)
		tls_setup_note_unapplied(setup, key, why.text,
					 "no certificate is accepted on incoming connections");
	return error;
}

/* Only zkfsd --status shows this key to the client port, but a fault should be known before. */
static void try_client_key(struct tls_setup *setup, const struct config_store *store)
{
	const struct tls_options options = {.key_store = tls_setup_file(store),
					    .trusts_nobody = true};
	struct tls_context *context;
	struct error why;

	if (config_check_visible(store, &why) == 0 &&
	    tls_context_new(&options, &context, &why) == 0)
		tls_context_free(context);
	else
		tls_setup_note_unapplied(setup, "ssl.client.keyStore.location", why.text,
					 "zkfsd --status uses ssl.keyStore.location");
}

static int open_clients(struct tls_setup *setup, const struct config_tls *tls, struct loop *loop,
			struct error *ret_error)
{
	int error = open_incoming(setup, tls, "ssl.server.trustStore.location", NULL, loop,
				  &setup->clients, ret_error);

	if (error == 0 && tls->client_key_store.file)
		try_client_key(setup, &tls->client_key_store);
	return error;
}

/* The common key may replace an unusable client key: the other side decides whom it admits. */
static int open_outgoing(struct tls_setup *setup, const struct config_tls *tls, struct loop *loop,
			 struct error *ret_error)
{
	struct tls_options options = options_of(tls, TLS_CLIENT_IS_NOT_ASKED);
	struct error why;
	int error;

	options.is_server = false;
	if (tls->client_key_store.file) {
		options.key_store = tls_setup_file(&tls->client_key_store);
		if (config_check_visible(&tls->client_key_store, &why) == 0 &&
		    tls_upkeep_open(&options, loop, &setup->outgoing, &why) == 0)
			return 0;
		options.key_store = tls_setup_file(&tls->key_store);
	}
	error = tls_upkeep_open(&options, loop, &setup->outgoing, ret_error);
	if (error == 0 && tls->client_key_store.file)
		tls_setup_note_unapplied(setup, "ssl.quorum.client.keyStore.location", why.text,
					 "outgoing connections use ssl.quorum.keyStore.location");
	return error;
}

static int open_quorum(struct tls_setup *setup, const struct config_tls *tls, struct loop *loop,
		       struct error *ret_error)
{
	int error = open_incoming(setup, tls, "ssl.quorum.server.trustStore.location", setup->hosts,
				  loop, &setup->quorum, ret_error);

	if (error < 0)
		return error;
	if (tls->client_key_store.file || tls->server_trust_store.file)
		return open_outgoing(setup, tls, loop, ret_error);
	setup->outgoing = tls_context_ref(setup->quorum);
	return 0;
}

static int refuse(const struct config *config, const char *prefix, struct error *error)
{
	return error_set(error, -EINVAL, "%s: %s*: %s", config->file, prefix, error->text);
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

int tls_setup_open_clients(struct tls_setup *setup, const struct config *config, struct loop *loop,
			   struct error *ret_error)
{
	if (setup->clients || open_clients(setup, &config->client_tls, loop, ret_error) == 0)
		return 0;
	return refuse(config, "ssl.", ret_error);
}

int tls_setup_open(struct tls_setup *setup, const struct config *config, struct loop *loop,
		   struct error *ret_error)
{
	if ((config->secure_client_port >= 0 || config->client_port_unification) &&
	    tls_setup_open_clients(setup, config, loop, ret_error) < 0)
		return -EINVAL;
	if (!config_is_ensemble(config) ||
	    !(config->quorum_has_tls || config->quorum_port_unification))
		return 0;
	setup->hosts = list_hosts(config->servers, config->server_count);
	if (open_quorum(setup, &config->quorum_tls, loop, ret_error) < 0)
		return refuse(config, "ssl.quorum.", ret_error);
	return 0;
}

int tls_setup_open_admin(struct tls_setup *setup, const struct config *config, struct loop *loop,
			 struct tls_context **ret_context, struct error *ret_error)
{
	struct tls_options options = options_of(&config->quorum_tls, TLS_CLIENT_IS_NOT_ASKED);

	if (config->http.needs_certificates)
		options.client_certificate = TLS_CLIENT_NEEDS_CERTIFICATE;
	options.checks_client_host = false;
	options.renews = true;
	if (!options.key_store.name)
		return error_set(ret_error, -EINVAL, "%s: TLS needs ssl.quorum.keyStore.location",
				 config->file);
	if (!options.trust_store.name && config->http.needs_certificates)
		return error_set(ret_error, -EINVAL,
				 "%s: admin.needClientAuth needs ssl.quorum.trustStore.location",
				 config->file);
	if (tls_upkeep_open(&options, loop, &setup->http, ret_error) < 0)
		return refuse(config, "ssl.quorum.", ret_error);
	*ret_context = tls_context_ref(setup->http);
	return 0;
}

int tls_setup_open_metrics(struct tls_setup *setup, const struct config *config, struct loop *loop,
			   struct tls_context **ret_context, struct error *ret_error)
{
	const struct config_http *http = &config->http;
	struct tls_options options = options_of(&http->metrics_tls, TLS_CLIENT_IS_NOT_ASKED);

	options.renews = true;
	if (http->metrics_need_certificates)
		options.client_certificate = TLS_CLIENT_NEEDS_CERTIFICATE;
	else if (http->metrics_want_certificates && options.trust_store.name)
		options.client_certificate = TLS_CLIENT_MAY_HAVE_CERTIFICATE;
	if (http->metrics_https_port < 0)
		return error_set(ret_error, -EINVAL, "'%s' is not a port",
				 http->metrics_https_text);
	if (!options.key_store.name)
		return error_set(ret_error, -EINVAL,
				 "it needs metricsProvider.ssl.keyStore.location");
	if (!options.trust_store.name && http->metrics_need_certificates)
		return error_set(ret_error, -EINVAL,
				 "it needs metricsProvider.ssl.trustStore.location, or "
				 "metricsProvider.ssl.need.client.auth=false");
	if (config_check_visible(&http->metrics_tls.key_store, ret_error) < 0 ||
	    config_check_visible(&http->metrics_tls.trust_store, ret_error) < 0 ||
	    tls_upkeep_open(&options, loop, &setup->metrics, ret_error) < 0)
		return -EINVAL;
	*ret_context = tls_context_ref(setup->metrics);
	return 0;
}

void tls_setup_close(struct tls_setup *setup)
{
	tls_context_free(setup->clients);
	tls_context_free(setup->quorum);
	tls_context_free(setup->outgoing);
	tls_context_free(setup->http);
	tls_context_free(setup->metrics);
	free(setup->unapplied);
	free(setup->hosts);
	*setup = (struct tls_setup){0};
}
