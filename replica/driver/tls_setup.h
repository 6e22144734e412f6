#ifndef REPLICA_IO_TLS_SETUP_H
#define REPLICA_IO_TLS_SETUP_H

#include "replica/config/configuration.h"
#include "src/base/error.h"
#include "src/io/loop.h"
#include "src/tls/context.h"

/* TLS as the configuration has it: what connections go by. */
struct tls_setup {
	struct tls_context *clients; /* NULL: no port for them has TLS */
	struct tls_context *quorum;  /* NULL: nor have those of servers */
	/* For connections to other servers; it is `quorum` unless there are separate stores. */
	struct tls_context *outgoing;
	struct tls_context
		*http; /* NULL: none; another thread uses it, so ask only for its expiry */
	struct tls_context *metrics; /* the same for the metrics port */
	const char **hosts;          /* of the ensemble's servers, NULL behind the last */
	char *unapplied; /* the keys without which the server runs, with commas; NULL: none */
};

struct tls_file tls_setup_file(const struct config_store *store);

/* Logs that the server runs without this setting, and adds the key to `unapplied`. */
void tls_setup_note_unapplied(struct tls_setup *setup, const char *key, const char *why,
			      const char *effect);

/*
 * Reads the files. 0, or -EINVAL with a sentence; an unusable client key store or server trust
 * store is only noted as unapplied. The config must outlive it.
 * Lists of revoked certificates are fetched by a worker of the loop; NULL: they are not.
 */
int tls_setup_open(struct tls_setup *setup, const struct config *config, struct loop *loop,
		   struct error *ret_error);
/* The same for a client port that a reconfig adds. It does nothing if `clients` is set. */
int tls_setup_open_clients(struct tls_setup *setup, const struct config *config, struct loop *loop,
			   struct error *ret_error);
/*
 * For the AdminServer's port, by the common stores of ssl.quorum.*, as in Apache's server. The
 * certificates that are there when a visitor comes count. As above. Call it once, before the thread
 * of that loop starts; the caller frees its reference.
 */
int tls_setup_open_admin(struct tls_setup *setup, const struct config *config, struct loop *loop,
			 struct tls_context **ret_context, struct error *ret_error);
/* The same for metricsProvider.httpsPort. */
int tls_setup_open_metrics(struct tls_setup *setup, const struct config *config, struct loop *loop,
			   struct tls_context **ret_context, struct error *ret_error);
/* The ensemble's members are others now; they must outlive it, or the next ones. */
void tls_setup_set_servers(struct tls_setup *setup, const struct quorum_server *servers,
			   size_t count);
/* Connections may still be closing. */
void tls_setup_close(struct tls_setup *setup);

#endif
