#ifndef TLS_CONTEXT_H
#define TLS_CONTEXT_H

#include <openssl/ssl.h>
#include <stdint.h>
#include <time.h>

#include "src/base/error.h"
#include "src/base/needs.h"
#include "src/tls/responders.h"

/*
 * The own identity, whom to trust, and how to speak: what all TLS sessions of one purpose
 * (tls.h) share. It is made of files:
 *
 *	key store	the own key, its certificate, and those that lead to an authority
 *	trust store	authorities' certificates, and their lists of revoked ones
 *
 * either PEM or PKCS12 (credentials.h). With `renews` a file that has changed counts from the next
 * session on; while it can't be used, what was there before does. Nothing of a session is kept for
 * a later one, so every connection looks at the certificates.
 */
struct tls_file {
	const char *name;          /* NULL: there is none */
	const char *password;      /* or NULL */
	const char *password_file; /* wins over password; or NULL */
};

enum tls_client_certificate {
	TLS_CLIENT_NEEDS_CERTIFICATE,
	TLS_CLIENT_MAY_HAVE_CERTIFICATE,
	TLS_CLIENT_IS_NOT_ASKED,
};

struct tls_context;

/* The texts must outlive the context. */
struct tls_options {
	struct tls_file key_store;
	const char
		*key_file; /* PEM, where the key is in another file than its certificate; or NULL */
	struct tls_file trust_store; /* none: the system's authorities */
	/* Without a trust store, either of these two replaces the system's authorities. */
	struct tls_file trusted_key_store; /* all of its certificates are trusted */
	bool trusts_nobody;
	bool is_server;            /* options with which no client could connect are refused */
	const char *protocols;     /* "TLSv1.2,TLSv1.3"; NULL: both */
	const char *cipher_suites; /* by the names of RFCs, "TLS_AES_128_GCM_SHA256,..."; NULL:
				      OpenSSL's choice */
	enum tls_client_certificate client_certificate; /* what a server asks for */
	bool checks_server_host; /* a client: is the certificate for the host that was dialed? */
	bool checks_client_host; /* a server: is it for where the client is, or one of `hosts`? */
	bool checks_revocation;  /* every certificate's authority must have a list, which leaves it
				    out */
	bool asks_responders;    /* with it: responders come first (revocation.h), by `ask` */
	bool renews;
	/*
	 * Whose certificates a client may have wherever it is; NULL behind the last. Or NULL. With
	 * hosts, other names are accepted where they resolve to the client (tls_unproven_names).
	 */
	const char *const *hosts;
	/*
	 * Begin to fetch a list of revoked certificates: tls_context_take_list follows, later
	 * (revocation.h). NULL: lists at URLs do not count.
	 */
	void (*fetch)(struct tls_context *context, const char *url, void *data);
	/*
	 * Begin to take a question to its responder: question_take, and later tls_context_answer.
	 */
	void (*ask)(struct tls_context *context, struct ocsp_question *question, void *data);
	/* Changed files were read; error NULL: and count from now on. Or NULL. */
	void (*on_renewed)(const char *error, void *data);
	/* A certificate expires soon, or revocation data is old. Or NULL. */
	void (*on_warning)(const char *sentence, void *data);
	/* The last owner has freed the context, and data is not used any more. Or NULL. */
	void (*on_freed)(void *data);
	void *data;
};

/* 0, or -EINVAL with a sentence. options are copied. */
int tls_context_new(const struct tls_options *options, struct tls_context **ret_context,
		    struct error *ret_error);
/* Takes NULL. Sessions that are open may go on. */
void tls_context_free(struct tls_context *context);

/* One more owner; tls_context_free for each. */
struct tls_context *tls_context_ref(struct tls_context *context);

/*
 * When the own certificate or one of its issuers expires, in Unix time; 0 for NULL, and without a
 * key store. Any thread may ask.
 */
int64_t tls_context_expiry_s(const struct tls_context *context);

/* Return the subject of the own certificate (name.h), or NULL. It is valid until a renewal. */
const char *tls_context_subject(const struct tls_context *context);

/* Calls on_warning, at most once a day, if that time is near (expiry.h). */
void tls_context_check_expiry(struct tls_context *context);

/*
 * For a timer: reads changed files, checks the expiry, and renews revocation data before a
 * connection needs it.
 */
void tls_context_refresh(struct tls_context *context, time_t now_s);

/* Others instead of options.hosts, from the next handshake on. */
void tls_context_set_hosts(struct tls_context *context, const char *const *hosts);

/* Takes the list over. NULL: it could not be had. */
void tls_context_take_list(struct tls_context *context, const char *url, X509_CRL *list);

/* The question is gone. False: it has no answer that counts. */
bool tls_context_answer(struct tls_context *context, struct ocsp_question *question);

/* ---- for tls.c ---- */

/* Made of the newest files; borrowed. */
SSL_CTX *tls_context_newest(struct tls_context *context);
const BIO_METHOD *tls_context_pipe_method(const struct tls_context *context);
const struct tls_options *tls_context_options(const struct tls_context *context);

/* Declares the files that a context without a trust store opens during handshakes. */
void tls_declare_system_cas(struct needs *needs);

#endif
