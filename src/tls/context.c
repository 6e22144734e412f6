#include "src/tls/context.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/tls/credentials.h"
#include "src/tls/expiry.h"
#include "src/tls/name.h"
#include "src/tls/pipe.h"
#include "src/tls/revocation.h"
#include "src/tls/stamp.h"
#include "src/tls/suites.h"

enum { FILES_MAX = 5, EXPIRY_REMINDER_S = 24 * 3600 };

struct tls_context {
	struct tls_options options;
	int uses;
	SSL_CTX *ssl;
	BIO_METHOD *pipe_method;
	struct revocation *revocation;
	struct responders *responders;  /* NULL: they are not asked */
	struct stamp stamps[FILES_MAX]; /* as they were read last, or tried */
	X509 *first_to_expire;          /* NULL: there is no key store */
	char *subject;                  /* of the own certificate; or NULL */
	_Atomic int64_t expiry_s;       /* of that certificate, for other threads */
	time_t reminded_s;              /* of its expiry; 0: never */
};

/* Takes the sentence over. */
static void warn(const struct tls_context *context, char *sentence)
{
	if (context->options.on_warning)
		context->options.on_warning(sentence, context->options.data);
	free(sentence);
}

/* ---- keys and certificates ---- */

static int read_store(const struct tls_file *file, struct credentials *ret_credentials,
		      struct error *ret_error)
{
	char *password = NULL;
	int error = 0;

	if (file->password_file)
		error = credentials_read_password(file->password_file, &password, ret_error);
	if (error == 0)
		error = credentials_read(ret_credentials, file->name,
					 password ? password : file->password, ret_error);
	free(password);
	return error;
}

/* Others can follow a chain in any order, but the own certificate comes first. */
static int use_identity(SSL_CTX *ssl, const char *file, const struct credentials *credentials,
			EVP_PKEY *key, struct error *ret_error)
{
	X509 *own = sk_X509_value(credentials->certificates, 0);

	if (!own)
		return error_set(ret_error, -EINVAL, "%s has no certificate", file);
	if (!key)
		return error_set(ret_error, -EINVAL, "%s has no private key", file);
	if (!X509_check_private_key(own, key))
		return error_set(ret_error, -EINVAL,
				 "the private key does not match the certificate in %s", file);
	if (!SSL_CTX_use_certificate(ssl, own) || !SSL_CTX_use_PrivateKey(ssl, key))
		return error_set(ret_error, -EINVAL, "the certificate in %s can't be used: %s",
				 file, ERR_reason_error_string(ERR_peek_last_error()));
	for (int i = 1; i < sk_X509_num(credentials->certificates); i++)
		if (!SSL_CTX_add1_chain_cert(ssl, sk_X509_value(credentials->certificates, i)))
			return error_set(ret_error, -EINVAL, "a certificate in %s can't be used",
					 file);
	return 0;
}

static int load_identity(SSL_CTX *ssl, const struct tls_options *options,
			 struct credentials *ret_store, struct error *ret_error)
{
	const struct tls_file key_file = {.name = options->key_file,
					  .password = options->key_store.password,
					  .password_file = options->key_store.password_file};
	struct credentials separate = {0};
	int error;

	if (!options->key_store.name)
		return 0;
	error = read_store(&options->key_store, ret_store, ret_error);
	if (error == 0 && options->key_file)
		error = read_store(&key_file, &separate, ret_error);
	if (error == 0)
		error = use_identity(ssl, options->key_store.name, ret_store,
				     options->key_file ? separate.key : ret_store->key, ret_error);
	credentials_release(&separate);
	return error;
}

static void trust(SSL_CTX *ssl, const STACK_OF(X509) * certificates,
		  const STACK_OF(X509_CRL) * lists)
{
	X509_STORE *store = SSL_CTX_get_cert_store(ssl);

	/* Both fail for want of memory only. */
	for (int i = 0; i < sk_X509_num(certificates); i++)
		(void)X509_STORE_add_cert(store, sk_X509_value(certificates, i));
	for (int i = 0; i < sk_X509_CRL_num(lists); i++)
		(void)X509_STORE_add_crl(store, sk_X509_CRL_value(lists, i));
}

/* Only the members of an ensemble have hosts, and they connect to each other. */
static bool works_without_trust(const struct tls_options *options)
{
	return options->is_server && !options->hosts &&
	       options->client_certificate != TLS_CLIENT_NEEDS_CERTIFICATE;
}

void tls_declare_system_cas(struct needs *needs)
{
	const char *directories = getenv("SSL_CERT_DIR"), *bundle = getenv("SSL_CERT_FILE");

	needs_add(needs, "the CA file", bundle ? bundle : X509_get_default_cert_file());
	needs_add_list(needs, "the CA directory",
		       directories ? directories : X509_get_default_cert_dir());
}

static int trust_key_store(SSL_CTX *ssl, const struct tls_file *file, struct error *ret_error)
{
	struct credentials store = {0};
	int error = read_store(file, &store, ret_error);

	if (error == 0)
		trust(ssl, store.certificates, NULL);
	credentials_release(&store);
	return error;
}

static int load_trust(SSL_CTX *ssl, const struct tls_options *options,
		      struct credentials *ret_store, struct error *ret_error)
{
	const char *file = options->trust_store.name;
	int error;

	if (!file && options->trusted_key_store.name)
		return trust_key_store(ssl, &options->trusted_key_store, ret_error);
	if (!file) {
		if (!options->trusts_nobody)
			(void)SSL_CTX_set_default_verify_paths(ssl); /* or nobody is trusted */
		return 0;
	}
	error = read_store(&options->trust_store, ret_store, ret_error);
	if (error < 0)
		return error;
	if (sk_X509_num(ret_store->certificates) == 0)
		return error_set(ret_error, -EINVAL, "%s has no certificate", file);
	if (sk_X509_num(ret_store->trusted) == 0 && !works_without_trust(options))
		return error_set(ret_error, -EINVAL,
				 "trust store %s has no trusted entry, and the chain of a private "
				 "key is not trusted; add the CA: keytool -importcert -alias ca "
				 "-file CA.pem -keystore %s",
				 file, file);
	trust(ssl, ret_store->trusted, ret_store->revoked);
	return 0;
}

static bool is_in_store(X509_STORE_CTX *verification, const X509 *certificate)
{
	STACK_OF(X509) *found =
		X509_STORE_CTX_get1_certs(verification, X509_get_subject_name(certificate));
	bool is_there = false;

	for (int i = 0; i < sk_X509_num(found); i++)
		is_there = is_there || X509_cmp(sk_X509_value(found, i), certificate) == 0;
	sk_X509_pop_free(found, X509_free);
	return is_there;
}

/* Has an authority in the trust store signed it? */
static bool is_signed_by_store(X509_STORE_CTX *verification, X509 *certificate)
{
	STACK_OF(X509) *found =
		X509_STORE_CTX_get1_certs(verification, X509_get_issuer_name(certificate));
	bool is_signed = false;

	for (int i = 0; i < sk_X509_num(found); i++) {
		X509 *authority = sk_X509_value(found, i);

		is_signed =
			is_signed || (X509_check_ca(authority) > 0 &&
				      X509_verify(certificate, X509_get0_pubkey(authority)) == 1);
	}
	sk_X509_pop_free(found, X509_free);
	return is_signed;
}

static bool ends_in_store(X509_STORE_CTX *verification, int depth)
{
	STACK_OF(X509) *chain = X509_STORE_CTX_get0_chain(verification);

	for (int i = 0; i <= depth; i++)
		if (is_in_store(verification, sk_X509_value(chain, i)))
			return true;
	return false;
}

/*
 * Two questions are answered as in Java. What is in the trust store counts as it is, be it an
 * authority's own or not: when its time is over, too, and without anybody's list that leaves it
 * out; and those behind it in a chain have nothing to say any more. And who has the name of his
 * authority is not taken for somebody who has signed himself: a script that makes all certificates
 * of an ensemble often gives them one name.
 */
static int judge(int is_good, X509_STORE_CTX *verification)
{
	int depth = X509_STORE_CTX_get_error_depth(verification);
	bool is_trusted = false;

	if (is_good)
		return 1;
	switch (X509_STORE_CTX_get_error(verification)) {
	case X509_V_ERR_UNABLE_TO_GET_CRL:
		is_trusted = ends_in_store(verification, depth) || revocation_is_good(verification);
		break;
	case X509_V_ERR_CERT_HAS_EXPIRED:
	case X509_V_ERR_CERT_NOT_YET_VALID:
		is_trusted = ends_in_store(verification, depth);
		break;
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
		is_trusted = is_signed_by_store(verification,
						X509_STORE_CTX_get_current_cert(verification));
		break;
	default:
		break;
	}
	if (is_trusted)
		X509_STORE_CTX_set_error(verification, X509_V_OK);
	return is_trusted;
}

/* ---- the whole ---- */

static SSL_CTX *new_ssl(void)
{
	SSL_CTX *ssl = SSL_CTX_new(TLS_method());

	ASSERT(ssl); /* fails for want of memory only */
	SSL_CTX_set_options(ssl,
			    SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
	(void)SSL_CTX_set_num_tickets(ssl, 0);                         /* always 1 */
	(void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF); /* the mode before */
	(void)SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);         /* all modes */
	(void)X509_STORE_set_flags(SSL_CTX_get_cert_store(ssl), X509_V_FLAG_PARTIAL_CHAIN);
	X509_STORE_set_verify_cb(SSL_CTX_get_cert_store(ssl), judge);
	return ssl;
}

static void note_expiry(struct tls_context *context, const struct credentials *keys,
			const struct credentials *anchors)
{
	STACK_OF(X509) * others;

	if (!keys->certificates)
		return;
	others = sk_X509_dup(keys->certificates);
	for (int i = 0; i < sk_X509_num(anchors->trusted); i++)
		ASSERT(sk_X509_push(others, sk_X509_value(anchors->trusted, i)));
	X509_free(context->first_to_expire);
	context->first_to_expire = expiry_find_first(sk_X509_value(others, 0), others);
	(void)X509_up_ref(context->first_to_expire); /* always 1 */
	context->expiry_s = expiry_seconds(X509_get0_notAfter(context->first_to_expire));
	context->reminded_s = 0;
	sk_X509_free(others);
}

static void note_subject(struct tls_context *context, const struct credentials *keys)
{
	free(context->subject);
	context->subject =
		keys->certificates ? name_of_subject(sk_X509_value(keys->certificates, 0)) : NULL;
}

const char *tls_context_subject(const struct tls_context *context)
{
	return context->subject;
}

void tls_context_check_expiry(struct tls_context *context)
{
	time_t now_s = time(NULL);
	char *sentence;

	if (!context->first_to_expire || now_s - context->reminded_s < EXPIRY_REMINDER_S)
		return;
	sentence = expiry_warning(context->first_to_expire, context->options.key_store.name, now_s);
	if (!sentence)
		return;
	context->reminded_s = now_s;
	warn(context, sentence);
}

/* Reads the files. After a failure the context is as it was. */
static int load(struct tls_context *context, struct error *ret_error)
{
	const struct tls_options *options = &context->options;
	struct credentials keys = {0}, anchors = {0};
	SSL_CTX *ssl = new_ssl();
	int error = suites_set(ssl, options->protocols, options->cipher_suites, ret_error);

	if (error == 0)
		error = load_identity(ssl, options, &keys, ret_error);
	if (error == 0 && options->is_server && options->key_store.name)
		error = suites_try_server(ssl, ret_error);
	if (error == 0)
		error = load_trust(ssl, options, &anchors, ret_error);
	if (error < 0)
		goto out;
	if (options->checks_revocation)
		revocation_check_with(context->revocation, SSL_CTX_get_cert_store(ssl));
	if (anchors.trusts_key_chain)
		warn(context,
		     mem_printf("trust store %s has a private key and no trusted entry, so "
				"every certificate in it is trusted, unlike in Java; use a "
				"separate file with only the CA",
				options->trust_store.name));
	if (options->trust_store.name && sk_X509_num(anchors.trusted) == 0 &&
	    options->client_certificate == TLS_CLIENT_MAY_HAVE_CERTIFICATE)
		warn(context, mem_printf("trust store %s has no trusted entry, so no client "
					 "certificate is accepted; add the CA with keytool "
					 "-importcert",
					 options->trust_store.name));
	note_expiry(context, &keys, &anchors);
	note_subject(context, &keys);
	SSL_CTX_free(context->ssl); /* its sessions have it for as long as they last */
	context->ssl = ssl;
	ssl = NULL;
out:
	credentials_release(&anchors);
	credentials_release(&keys);
	SSL_CTX_free(ssl);
	ERR_clear_error();
	return error;
}

/* ---- renewal ---- */

/* True: one of the files is another than when they were looked at last. */
static bool look_at_files(struct tls_context *context)
{
	const struct tls_options *options = &context->options;
	const char *const files[FILES_MAX] = {
		options->key_store.name, options->key_store.password_file, options->key_file,
		options->trust_store.name, options->trust_store.password_file};
	bool has_changed = false;

	for (size_t i = 0; i < FILES_MAX; i++)
		if (files[i] && stamp_update(&context->stamps[i], files[i]))
			has_changed = true;
	return has_changed;
}

/* Certificate and key may be replaced one after the other: until both fit, the old ones count. */
static void renew(struct tls_context *context)
{
	struct error why;
	int error = load(context, &why);

	if (context->options.on_renewed)
		context->options.on_renewed(error ? why.text : NULL, context->options.data);
}

SSL_CTX *tls_context_newest(struct tls_context *context)
{
	if (context->options.renews && look_at_files(context))
		renew(context);
	return context->ssl;
}

int64_t tls_context_expiry_s(const struct tls_context *context)
{
	return context ? context->expiry_s : 0;
}

void tls_context_refresh(struct tls_context *context, time_t now_s)
{
	(void)tls_context_newest(context); /* it reads the changed files */
	tls_context_check_expiry(context);
	revocation_refresh(context->revocation, now_s);
	if (context->responders)
		responders_refresh(context->responders, now_s);
}

const BIO_METHOD *tls_context_pipe_method(const struct tls_context *context)
{
	return context->pipe_method;
}

const struct tls_options *tls_context_options(const struct tls_context *context)
{
	return &context->options;
}

/* ---- revoked certificates ---- */

static void fetch(const char *url, void *data)
{
	struct tls_context *context = data;

	context->options.fetch(context, url, context->options.data);
}

static void ask(struct ocsp_question *question, void *data)
{
	struct tls_context *context = data;

	context->options.ask(context, question, context->options.data);
}

static void warn_of_age(const char *url, time_t age_s, void *data)
{
	warn(data, mem_printf("the revocation data from %s is out of date (fetched %lld s ago); it "
			      "is used until it expires, so a revoked certificate may be accepted",
			      url, (long long)age_s));
}

bool tls_context_answer(struct tls_context *context, struct ocsp_question *question)
{
	return responders_take(context->responders, question);
}

void tls_context_take_list(struct tls_context *context, const char *url, X509_CRL *list)
{
	revocation_take(context->revocation, url, list);
}

/* ---- life ---- */

int tls_context_new(const struct tls_options *options, struct tls_context **ret_context,
		    struct error *ret_error)
{
	struct tls_context *context = mem_zalloc(sizeof(*context));
	int error;

	context->options = *options;
	(void)look_at_files(
		context); /* before they are read: what changes meanwhile is seen later */
	context->responders =
		options->asks_responders ? responders_new(ask, warn_of_age, context) : NULL;
	context->revocation = revocation_new(options->fetch ? fetch : NULL, warn_of_age,
					     context->responders, context);
	error = load(context, ret_error);
	if (error < 0) {
		revocation_free(context->revocation);
		responders_free(context->responders);
		free(context);
		return error;
	}
	context->uses = 1;
	context->pipe_method = pipe_method_new();
	*ret_context = context;
	return 0;
}

struct tls_context *tls_context_ref(struct tls_context *context)
{
	context->uses++;
	return context;
}

void tls_context_set_hosts(struct tls_context *context, const char *const *hosts)
{
	context->options.hosts = hosts;
}

void tls_context_free(struct tls_context *context)
{
	if (!context || --context->uses > 0)
		return;
	SSL_CTX_free(context->ssl);
	free(context->subject);
	X509_free(context->first_to_expire);
	revocation_free(context->revocation);
	responders_free(context->responders);
	BIO_meth_free(context->pipe_method);
	if (context->options.on_freed)
		context->options.on_freed(context->options.data);
	free(context);
}
