#include "fs/session/secure.h"

#include <stdlib.h>

#include "src/base/log.h"
#include "src/client/config_values.h"

enum { EXPIRY_CHECK_MS = 3600 * 1000 };

static void on_renewed(const char *error, void *data)
{
	if (error)
		log_error("session", "%s; the previous certificates stay in use", error);
	else
		log_info("session", "certificates have changed and were reloaded");
}

static void on_warning(const char *sentence, void *data)
{
	log_warn("session", "%s", sentence);
}

static int open_tls(struct secure *secure, const struct fs_options *options,
		    struct error *ret_error)
{
	const struct config_values values = {{&options->config.properties}};
	struct tls_options tls = {
		.key_store.name = options->cert,
		.key_file = options->key,
		.trust_store.name = options->ca,
		.checks_server_host = true,
	};

	if (!options->tls)
		return FS_EXIT_OK;
	(void)config_values_tls(&values, &tls); /* Without a file, the options stay. */
	tls.asks_responders = false;            /* That would block the loop, so only CRLs count. */
	tls.renews = true;
	tls.on_renewed = on_renewed;
	tls.on_warning = on_warning;
	if (tls_context_new(&tls, &secure->session, ret_error) < 0)
		return FS_EXIT_CONFIG;
	tls.checks_server_host = false;
	tls.on_renewed = NULL;
	tls.on_warning = NULL;
	if (tls_context_new(&tls, &secure->word, ret_error) < 0)
		return FS_EXIT_CONFIG;
	return FS_EXIT_OK;
}

static int open_sasl(struct secure *secure, const struct fs_options *options,
		     struct error *ret_error)
{
	struct needs needs = {.mount_point = options->dir};

	if (login_of_client(options->jaas, options->jaas_section, getenv("CLIENT_JVMFLAGS"),
			    &secure->sasl, ret_error) < 0)
		return FS_EXIT_CONFIG;
	login_declare_needs(secure->sasl, &needs);
	return needs.is_hidden ? error_set(ret_error, FS_EXIT_CONFIG, "%s", needs.why.text)
			       : FS_EXIT_OK;
}

int secure_open(struct secure *secure, const struct fs_options *options, struct error *ret_error)
{
	int status = open_tls(secure, options, ret_error);

	return status == FS_EXIT_OK && options->sasl ? open_sasl(secure, options, ret_error)
						     : status;
}

void secure_declare_needs(const struct fs_options *options, struct needs *needs)
{
	struct needs before_mounting = {0};

	needs_add(&before_mounting, "the JAAS file", options->jaas);
	needs_add(needs, "the CA file", options->ca);
	needs_add(needs, "the certificate", options->cert);
	needs_add(needs, "the private key", options->key);
	if (options->tls && !options->ca)
		tls_declare_system_cas(needs);
}

static void check_expiry(uv_timer_t *timer)
{
	tls_context_refresh(timer->data, time(NULL));
}

void secure_watch_expiry(struct secure *secure, struct loop *loop)
{
	if (!secure->session)
		return;
	/* These fail only without a callback. */
	(void)uv_timer_init(&loop->uv, &secure->expiry_timer);
	(void)uv_timer_start(&secure->expiry_timer, check_expiry, 0, EXPIRY_CHECK_MS);
	secure->expiry_timer.data = secure->session;
}

void secure_close(struct secure *secure)
{
	if (secure->expiry_timer.data)
		uv_close((uv_handle_t *)&secure->expiry_timer, NULL);
	login_free(secure->sasl);
	tls_context_free(secure->session);
	tls_context_free(secure->word);
}
