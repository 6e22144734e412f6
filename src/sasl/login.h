#ifndef SASL_LOGIN_H
#define SASL_LOGIN_H

#include "src/base/error.h"
#include "src/base/needs.h"
#include "src/sasl/jaas.h"

/*
 * One side of SASL, as a section of a JAAS file has it:
 *
 *	DigestLoginModule	DIGEST-MD5. Who accepts has the users (user_NAME="PASSWORD"),
 *				who connects is one (username, password)
 *	PlainLoginModule	Kafka's; the same
 *	Krb5LoginModule		GSSAPI, by the principal and its keytab. Who connects may have a
 *				ticket instead
 *
 * Exchanges (exchange.h) that are made with it keep it until they end.
 */
enum login_side { LOGIN_ACCEPTS, LOGIN_CONNECTS };

struct login_options {
	enum login_side side;
	/* What DIGEST-MD5 calls the service and its host. They must outlive the login. */
	const char *service;
	const char *host;
	/* Of the user super, in place of the file's (SASLAuthenticationProvider.superPassword); or
	 * NULL. */
	const char *super_password;
	/* For a server: whether one user may act for another. Else both names must be the same. */
	bool lets_act_for_others;
};

struct login;

/* 0, or -EINVAL with a sentence. */
int login_new(const struct jaas_section *section, const struct login_options *options,
	      struct login **ret_login, struct error *ret_error);
void login_free(struct login *login); /* takes NULL */

/*
 * The login of a ZooKeeper client: by a section of a JAAS file; or, where file is NULL, by the
 * ticket that its user has. jvm_flags (or NULL) define the ${name} of the file. 0, or a negative
 * errno with a sentence.
 */
int login_of_client(const char *file, const char *section, const char *jvm_flags,
		    struct login **ret_login, struct error *ret_error);

/* Declares the files that each exchange opens again. */
void login_declare_needs(const struct login *login, struct needs *needs);

/* "DIGEST-MD5" or "GSSAPI" */
const char *login_mechanism(const struct login *login);
/* The realm of names without one, by Kerberos' configuration; "" for DIGEST-MD5. */
const char *login_default_realm(const struct login *login);

#endif
