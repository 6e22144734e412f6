#include "src/tls/context.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/mem.h"
#include "src/tls/credentials.h"
#include "src/tls/pipe.h"
#include "src/tls/revocation.h"

enum { FILES_MAX = 5, CIPHERS_SIZE_MAX = 64 << 10 };

/* What tells that a file is another now. */
struct stamp {
	dev_t device;
	ino_t inode;
	off_t size;
	struct timespec changed;
};

struct tls_context {
	struct tls_options options;
	int uses;
	SSL_CTX *ssl;
	BIO_METHOD *pipe_method;
	struct revocation *revocation;
	struct responders *responders;  /* NULL: they are not asked */
	struct stamp stamps[FILES_MAX]; /* as they were read last, or tried */
};

/* ---- protocols and ciphers ---- */

/* The next of words between commas, without blanks; NULL at the end. */
static char *next_word(char **rest)
{
	char *word;

	do {
		word = strsep(rest, ",");
		if (word) {
			word += strspn(word, " \t");
			word[strcspn(word, " \t")] = '\0';
		}
	} while (word && !*word);
	return word;
}

static int version_of(const char *protocol)
{
	if (strcmp(protocol, "TLSv1.3") == 0)
		return TLS1_3_VERSION;
	return strcmp(protocol, "TLSv1.2") == 0 ? TLS1_2_VERSION : 0;
}

/* Older protocols are passed over, as Java passes over those that it has switched off. */
static int set_protocols(SSL_CTX *ssl, const char *protocols, struct error *ret_error)
{
	char *text = mem_strdup(protocols ? protocols : "TLSv1.2,TLSv1.3");
	char *rest = text;
	int lowest = 0, highest = 0;
	char *word;

	while ((word = next_word(&rest))) {
		int version = version_of(word);

		if (version && (!lowest || version < lowest))
			lowest = version;
		if (version > highest)
			highest = version;
	}
	free(text);
	if (!lowest)
		return error_set(ret_error, -EINVAL, "'%s' has neither TLSv1.2 nor TLSv1.3",
				 protocols);
	/* These fail for versions that OpenSSL was built without. */
	if (!SSL_CTX_set_min_proto_version(ssl, lowest) ||
	    !SSL_CTX_set_max_proto_version(ssl, highest))
		return error_set(ret_error, -EINVAL, "OpenSSL lacks this version of TLS");
	return 0;
}

static void append_suite(struct buf *suites, const char *name)
{
	if (suites->size > 0)
		buf_append_text(suites, ":");
	buf_append_text(suites, name);
}

/* OpenSSL has two lists, and names of its own in the older. A protocol without suites can't be
 * spoken. */
static bool use_suites(SSL_CTX *ssl, struct buf *older, struct buf *newer)
{
	buf_append(older, "", 1);
	buf_append(newer, "", 1);
	if (older->error || newer->error)
		return false;
	if (older->size == 1 && !SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION))
		return false;
	if (newer->size == 1 && !SSL_CTX_set_max_proto_version(ssl, TLS1_2_VERSION))
		return false;
	return (older->size == 1 || SSL_CTX_set_cipher_list(ssl, (const char *)older->data)) &&
	       (newer->size == 1 || SSL_CTX_set_ciphersuites(ssl, (const char *)newer->data));
}

/* What OpenSSL lacks is left out: lists made for Java name suites that hardly anybody has. */
static int set_suites(SSL_CTX *ssl, const char *names, struct error *ret_error)
{
	char *text = mem_strdup(names);
	char *rest = text;
	struct buf older, newer;
	bool is_good;
	char *word;

	buf_init(&older, CIPHERS_SIZE_MAX);
	buf_init(&newer, CIPHERS_SIZE_MAX);
	while ((word = next_word(&rest))) {
		const char *name = OPENSSL_cipher_name(word);

		if (strcmp(name, "(NONE)") != 0)
			append_suite(strcmp(name, word) == 0 ? &newer : &older, name);
	}
	is_good = older.size + newer.size > 0 && use_suites(ssl, &older, &newer);
	buf_release(&older);
	buf_release(&newer);
	free(text);
	if (is_good)
		return 0;
	return error_set(ret_error, -EINVAL, "'%s' has no cipher suite that can be used", names);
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
				 "the private key is not that of the certificate in %s", file);
	if (!SSL_CTX_use_certificate(ssl, own) || !SSL_CTX_use_PrivateKey(ssl, key))
		return error_set(ret_error, -EINVAL, "the certificate in %s can't be used: %s",
				 file, ERR_reason_error_string(ERR_peek_last_error()));
	for (int i = 1; i < sk_X509_num(credentials->certificates); i++)
		if (!SSL_CTX_add1_chain_cert(ssl, sk_X509_value(credentials->certificates, i)))
			return error_set(ret_error, -EINVAL, "a certificate in %s can't be used",
					 file);
	return 0;
}

static int load_identity(SSL_CTX *ssl, const struct tls_options *options, struct error *ret_error)
{
	const struct tls_file key_file = {.name = options->key_file,
					  .password = options->key_store.password,
					  .password_file = options->key_store.password_file};
	struct credentials store = {0}, separate = {0};
	int error;

	if (!options->key_store.name)
		return 0;
	error = read_store(&options->key_store, &store, ret_error);
	if (error == 0 && options->key_file)
		error = read_store(&key_file, &separate, ret_error);
	if (error == 0)
		error = use_identity(ssl, options->key_store.name, &store,
				     options->key_file ? separate.key : store.key, ret_error);
	credentials_release(&store);
	credentials_release(&separate);
	return error;
}

static int load_trust(SSL_CTX *ssl, const struct tls_options *options, struct error *ret_error)
{
	X509_STORE *trusted = SSL_CTX_get_cert_store(ssl);
	struct credentials store = {0};
	int count, error;

	if (!options->trust_store.name) {
		(void)SSL_CTX_set_default_verify_paths(ssl); /* without any nobody is trusted */
		return 0;
	}
	error = read_store(&options->trust_store, &store, ret_error);
	if (error < 0)
		return error;
	count = sk_X509_num(store.certificates);
	/* Both fail for want of memory only. */
	for (int i = 0; i < count; i++)
		(void)X509_STORE_add_cert(trusted, sk_X509_value(store.certificates, i));
	for (int i = 0; i < sk_X509_CRL_num(store.revoked); i++)
		(void)X509_STORE_add_crl(trusted, sk_X509_CRL_value(store.revoked, i));
	credentials_release(&store);
	if (count == 0)
		return error_set(ret_error, -EINVAL, "%s has no certificate",
				 options->trust_store.name);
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

static int load(const struct tls_context *context, SSL_CTX **ret_ssl, struct error *ret_error)
{
	const struct tls_options *options = &context->options;
	SSL_CTX *ssl = SSL_CTX_new(TLS_method());
	int error;

	ASSERT(ssl); /* fails for want of memory only */
	SSL_CTX_set_options(ssl,
			    SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
	(void)SSL_CTX_set_num_tickets(ssl, 0);                         /* always 1 */
	(void)SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF); /* the mode before */
	(void)SSL_CTX_set_mode(ssl, SSL_MODE_RELEASE_BUFFERS);         /* all modes */
	(void)X509_STORE_set_flags(SSL_CTX_get_cert_store(ssl), X509_V_FLAG_PARTIAL_CHAIN);
	X509_STORE_set_verify_cb(SSL_CTX_get_cert_store(ssl), judge);
	error = set_protocols(ssl, options->protocols, ret_error);
	if (error == 0 && options->cipher_suites)
		error = set_suites(ssl, options->cipher_suites, ret_error);
	if (error == 0)
		error = load_identity(ssl, options, ret_error);
	if (error == 0)
		error = load_trust(ssl, options, ret_error);
	if (error == 0 && options->checks_revocation)
		revocation_check_with(context->revocation, SSL_CTX_get_cert_store(ssl));
	if (error < 0)
		SSL_CTX_free(ssl);
	else
		*ret_ssl = ssl;
	return error;
}

/* ---- renewal ---- */

/* All zero for a file that is not there. */
static struct stamp stamp_of(const char *file)
{
	struct stat status;

	if (stat(file, &status) < 0)
		return (struct stamp){0};
	return (struct stamp){.device = status.st_dev,
			      .inode = status.st_ino,
			      .size = status.st_size,
			      .changed = status.st_mtim};
}

static bool is_same(const struct stamp *a, const struct stamp *b)
{
	return a->device == b->device && a->inode == b->inode && a->size == b->size &&
	       a->changed.tv_sec == b->changed.tv_sec && a->changed.tv_nsec == b->changed.tv_nsec;
}

/* True: one of the files is another than when they were looked at last. */
static bool look_at_files(struct tls_context *context)
{
	const struct tls_options *options = &context->options;
	const char *const files[FILES_MAX] = {
		options->key_store.name, options->key_store.password_file, options->key_file,
		options->trust_store.name, options->trust_store.password_file};
	bool has_changed = false;

	for (size_t i = 0; i < FILES_MAX; i++) {
		struct stamp stamp = files[i] ? stamp_of(files[i]) : (struct stamp){0};

		if (!is_same(&stamp, &context->stamps[i]))
			has_changed = true;
		context->stamps[i] = stamp;
	}
	return has_changed;
}

/* Certificate and key may be replaced one after the other: until both fit, the old ones count. */
static void renew(struct tls_context *context)
{
	SSL_CTX *ssl;
	struct error why;
	int error = load(context, &ssl, &why);

	if (error == 0) {
		SSL_CTX_free(context->ssl); /* its sessions have it for as long as they last */
		context->ssl = ssl;
	}
	if (context->options.on_renewed)
		context->options.on_renewed(error ? why.text : NULL, context->options.data);
}

SSL_CTX *tls_context_newest(struct tls_context *context)
{
	if (context->options.renews && look_at_files(context))
		renew(context);
	return context->ssl;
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

static void ask(struct question *question, void *data)
{
	struct tls_context *context = data;

	context->options.ask(context, question, context->options.data);
}

bool tls_context_answer(struct tls_context *context, struct question *question)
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
	context->responders = options->asks_responders ? responders_new(ask, context) : NULL;
	context->revocation =
		revocation_new(options->fetch ? fetch : NULL, context->responders, context);
	error = load(context, &context->ssl, ret_error);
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
	revocation_free(context->revocation);
	responders_free(context->responders);
	BIO_meth_free(context->pipe_method);
	if (context->options.on_freed)
		context->options.on_freed(context->options.data);
	free(context);
}
