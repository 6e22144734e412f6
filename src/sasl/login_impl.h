#ifndef SASL_LOGIN_IMPL_H
#define SASL_LOGIN_IMPL_H

#include <gssapi/gssapi.h>
#include <sasl/sasl.h>
#include <stddef.h>

#include "src/base/error.h"
#include "src/sasl/login.h"

/* What login.c and exchange.c share. */

struct user {
	char *name;
	char *password;
};

struct login {
	struct login_options options;
	size_t reference_count; /* its owner's, and one of each exchange */
	/* DIGEST-MD5, who accepts. */
	struct user *users;
	size_t user_count;
	size_t user_capacity;
	/* DIGEST-MD5, who connects. */
	char *name;
	sasl_secret_t *secret;
	/* GSSAPI */
	bool is_kerberos;
	gss_name_t principal;      /* none: of who connects, the ticket's */
	char *keytab;              /* NULL: the one of Kerberos' configuration */
	char *ticket_cache;        /* of who connects without a keytab; NULL: as above */
	gss_cred_id_t credentials; /* of who accepts */
	char *service;             /* of the principal */
	char *default_realm;
};

/* NULL: there is no such user. */
const char *login_password(const struct login *login, const char *name, size_t name_size);

/*
 * The login's credentials by GSSAPI, for the caller to release; or -EINVAL with a sentence. Who
 * accepts reads the keytab anew at each exchange, so that it can be replaced. Who connects gets its
 * tickets by it, into memory, and others in time: so it acquires for each exchange, on a thread
 * that may wait for a KDC.
 */
int login_acquire(const struct login *login, gss_cred_id_t *ret_credentials,
		  struct error *ret_error);

#endif
