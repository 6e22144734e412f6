#include "fs/secure.h"

#include <stdlib.h>

#include "src/base/log.h"

static void on_renewed(const char *error, void *data)
{
	if (error)
		log_error("session", "%s; what was there before is used on", error);
	else
		log_info("session", "certificates have changed, and count from now on");
}

static void on_warning(const char *sentence, void *data)
{
	log_warn("session", "%s", sentence);
}

static int open_tls(struct secure *secure, const struct fs_options *options,
		    struct error *ret_error)
{
	struct tls_options tls = {
		.key_store.name = options->cert,
		.key_file = options->key,
		.trust_store.name = options->ca,
		.checks_server_host = true,
		.renews = true,
		.on_renewed = on_renewed,
		.on_warning = on_warning,
	};

	if (!options->tls)
		return FS_EXIT_OK;
	if (tls_context_new(&tls, &secure->session, ret_error) < 0)
		return FS_EXIT_CONFIG;
	tls.checks_server_host = false;
	tls.on_renewed = NULL;
	tls.on_warning = NULL;
	if (tls_context_new(&tls, &secure->word, ret_error) < 0)
		return FS_EXIT_CONFIG;
	return FS_EXIT_OK;
}

int secure_open(struct secure *secure, const struct fs_options *options, struct error *ret_error)
{
	int status = open_tls(secure, options, ret_error);

	if (status != FS_EXIT_OK || !options->sasl)
		return status;
	if (login_of_client(options->jaas, "Client", getenv("CLIENT_JVMFLAGS"), &secure->sasl,
			    ret_error) < 0)
		return FS_EXIT_CONFIG;
	return FS_EXIT_OK;
}

void secure_close(struct secure *secure)
{
	login_free(secure->sasl);
	tls_context_free(secure->session);
	tls_context_free(secure->word);
}
