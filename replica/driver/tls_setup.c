#include "replica/driver/tls_setup.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "src/base/log.h"
#include "src/base/mem.h"
#include "src/io/work_queue.h"
#include "src/tls/credentials.h"

static void on_renewed(const char *error, void *data)
{
	if (error)
		log_error("tls", "%s; what was there before is used on", error);
	else
		log_info("tls", "certificates have changed, and count from now on");
}

/* ---- revoked certificates ---- */

/*
 * For each context, of which a server has up to three. The pool of a member has more threads than
 * that, so that its SASL steps never wait for a responder.
 */
enum { FETCHES_RUNNING_MAX = 4 };

/* A worker of the loop fetches a list, or takes a question to its responder. */
struct fetch {
	struct work work;
	struct tls_context *context;
	char *url;
	X509_CRL *list;
	struct question *question;
};

/* The context is kept until it has its answer. */
static struct fetch *new_fetch(struct tls_context *context, const char *url)
{
	struct fetch *fetch = mem_zalloc(sizeof(*fetch));

	fetch->context = tls_context_ref(context);
	fetch->url = mem_strdup(url);
	return fetch;
}

static void free_fetch(struct fetch *fetch)
{
	tls_context_free(fetch->context);
	free(fetch->url);
	free(fetch);
}

static void fetch_list(struct work *work)
{
	struct fetch *fetch = list_item(work, struct fetch, work);

	fetch->list = credentials_fetch_crl(fetch->url);
}

static void on_fetched(struct work *work, bool has_run)
{
	struct fetch *fetch = list_item(work, struct fetch, work);

	if (!fetch->list && has_run)
		log_error("tls", "%s: no list of revoked certificates can be had there",
			  fetch->url);
	tls_context_take_list(fetch->context, fetch->url, fetch->list);
	free_fetch(fetch);
}

static void take_question(struct work *work)
{
	question_take(list_item(work, struct fetch, work)->question);
}

static void on_answered(struct work *work, bool has_run)
{
	struct fetch *fetch = list_item(work, struct fetch, work);

	if (!tls_context_answer(fetch->context, fetch->question) && has_run)
		log_error("tls", "%s: says nothing that counts of a certificate (OCSP)",
			  fetch->url);
	free_fetch(fetch);
}

static void begin_to_fetch(struct tls_context *context, const char *url, void *queue)
{
	struct fetch *fetch = new_fetch(context, url);

	fetch->work = (struct work){.run = fetch_list, .done = on_fetched};
	work_queue_add(queue, &fetch->work);
}

static void begin_to_ask(struct tls_context *context, struct question *question, void *queue)
{
	struct fetch *fetch = new_fetch(context, question_url(question));

	fetch->question = question;
	fetch->work = (struct work){.run = take_question, .done = on_answered};
	work_queue_add(queue, &fetch->work);
}

static void free_queue(void *queue)
{
	work_queue_free(queue);
}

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
		.asks_responders = loop && tls->asks_responders,
		.renews = tls->renews,
		.fetch = loop ? begin_to_fetch : NULL,
		.ask = begin_to_ask,
		.on_renewed = on_renewed,
		.on_freed = free_queue,
		.data = loop ? work_queue_new(loop, FETCHES_RUNNING_MAX) : NULL,
	};
	struct error why;
	int error = tls_context_new(&options, ret_context, &why);

	if (error < 0) {
		error_set(ret_error, error, "%s: %s*: %s", config->file, prefix, why.text);
		free_queue(options.data);
	}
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

int tls_setup_open_admin(const struct config *config, struct loop *loop,
			 struct tls_context **ret_context, struct error *ret_error)
{
	char client_auth[] = "none", needed[] = "need";
	struct config_tls tls = config->quorum_tls;

	tls.client_auth = config->http.needs_certificates ? needed : client_auth;
	tls.checks_client_host = false;
	tls.renews = true;
	if (tls.key_store && (tls.trust_store || !config->http.needs_certificates))
		return open_context(config, loop, &tls, "ssl.quorum.", NULL, ret_context,
				    ret_error);
	return error_set(ret_error, -EINVAL, "%s: %s", config->file,
			 tls.key_store ? "admin.needClientAuth needs "
					 "ssl.quorum.trustStore.location"
				       : "TLS needs ssl.quorum.keyStore.location");
}

void tls_setup_close(struct tls_setup *setup)
{
	tls_context_free(setup->clients);
	tls_context_free(setup->quorum);
	free(setup->hosts);
	*setup = (struct tls_setup){0};
}
