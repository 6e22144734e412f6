#include "src/tls/tls.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/tls/name.h"
#include "src/tls/pipe.h"

struct tls {
	SSL *ssl;
	struct tls_context *context;
	const struct tls_options *options;
	enum tls_side side;
	char *host; /* NULL: the peer has connected */
	char *address;
	struct pipe pipe;
	char *error;
	char *subject;
	struct name_list unproven;
};

/* ---- what went wrong ---- */

static int fail(struct tls *tls, char *why)
{
	free(tls->error);
	tls->error = why;
	ERR_clear_error();
	return -EPROTO;
}

/* What the peer says, what is wrong with its certificate, or what OpenSSL has to say. */
static char *explain(const struct tls *tls)
{
	static const char alert[] = " alert ";
	const char *reason = ERR_reason_error_string(ERR_peek_error());
	long verified = SSL_get_verify_result(tls->ssl);

	if (reason && strstr(reason, alert))
		return mem_printf("the other side refuses: %s",
				  strstr(reason, alert) + sizeof(alert) - 1);
	if (verified != X509_V_OK)
		return mem_printf("its certificate is refused: %s",
				  X509_verify_cert_error_string(verified));
	return mem_strdup(reason ? reason : "the connection was closed");
}

/* 0 if more has to come, or an error. */
static int judge(struct tls *tls, int result)
{
	switch (SSL_get_error(tls->ssl, result)) {
	case SSL_ERROR_WANT_READ:
		return 0;
	case SSL_ERROR_ZERO_RETURN:
		return -ECONNRESET;
	default:
		return tls->pipe.output.error ? tls->pipe.output.error : fail(tls, explain(tls));
	}
}

/* ---- the handshake ---- */

/*
 * A server is found by its name or its address. A client only has an address; others of the same
 * ensemble are known by name, which says more than what an address resolves to.
 */
static bool is_right_host(const struct tls *tls, X509 *certificate)
{
	const char *const *host = tls->options->hosts;

	if (name_is_for_host(certificate, tls->address))
		return true;
	if (tls->side == TLS_CLIENT)
		return name_is_for_host(certificate, tls->host);
	while (host && *host && !name_is_for_host(certificate, *host))
		host++;
	return host && *host;
}

/* OpenSSL has found it to be valid, if there is one. */
static int take_certificate(struct tls *tls)
{
	X509 *certificate = SSL_get0_peer_certificate(tls->ssl);
	bool checks_host = tls->side == TLS_CLIENT ? tls->options->checks_server_host
						   : tls->options->checks_client_host;

	if (!certificate)
		return 1;
	tls->subject = name_of_subject(certificate);
	if (!tls->subject)
		return fail(tls, mem_strdup("its certificate's name is too long"));
	if (!checks_host || is_right_host(tls, certificate))
		return 1;
	if (tls->side == TLS_SERVER && tls->options->hosts)
		name_list_init(&tls->unproven, certificate);
	return fail(tls,
		    mem_printf("its certificate, issued to %s, is not valid for %s", tls->subject,
			       tls->side == TLS_CLIENT ? tls->host : tls->address));
}

int tls_handshake(struct tls *tls)
{
	int result;

	ERR_clear_error();
	result = SSL_do_handshake(tls->ssl);
	return result == 1 ? take_certificate(tls) : judge(tls, result);
}

const struct name_list *tls_unproven_names(const struct tls *tls)
{
	return &tls->unproven;
}

void tls_accept_host(struct tls *tls)
{
	ASSERT(tls->unproven.count > 0);
	name_list_release(&tls->unproven);
	free(tls->error);
	tls->error = NULL;
}

void tls_note_unresolved(struct tls *tls, const char *name, const char *why)
{
	ASSERT(tls->unproven.count > 0);
	(void)fail(tls, mem_printf("%s; its name %s can't be resolved: %s", tls->error, name,
				   why)); /* it has failed already */
}

/* ---- bytes ---- */

void tls_receive(struct tls *tls, struct bytes bytes)
{
	ASSERT(tls->pipe.input.size <= 0);
	tls->pipe.input = bytes;
}

int tls_read(struct tls *tls, void *data, size_t size)
{
	size_t got;
	int result;

	ERR_clear_error();
	result = SSL_read_ex(tls->ssl, data, size, &got);
	return result == 1 ? (int)got : judge(tls, result);
}

int tls_write(struct tls *tls, struct bytes bytes)
{
	size_t size = bytes_size(bytes);
	size_t written;
	int result;

	if (size == 0)
		return 0;
	ERR_clear_error();
	result = SSL_write_ex(tls->ssl, bytes.data, size, &written);
	if (result != 1)
		return judge(tls, result);
	ASSERT(written == size);
	return 0;
}

void tls_end(struct tls *tls)
{
	ERR_clear_error();
	if (!(SSL_get_shutdown(tls->ssl) & SSL_SENT_SHUTDOWN))
		(void)SSL_shutdown(
			tls->ssl); /* if the output is full, the peer has to do without */
	ERR_clear_error();
}

bool tls_has_ended(const struct tls *tls)
{
	return SSL_get_shutdown(tls->ssl) & SSL_RECEIVED_SHUTDOWN;
}

struct buf *tls_output(struct tls *tls)
{
	return &tls->pipe.output;
}

const char *tls_error(const struct tls *tls)
{
	return tls->error ? tls->error : "";
}

bool tls_is_for_host(const struct tls *tls, const char *host)
{
	return tls->subject && name_is_for_host(SSL_get0_peer_certificate(tls->ssl), host);
}

const char *tls_subject(const struct tls *tls)
{
	return tls->subject;
}

/* ---- life ---- */

static int verify_mode(const struct tls *tls)
{
	if (tls->side == TLS_CLIENT)
		return SSL_VERIFY_PEER;
	switch (tls->options->client_certificate) {
	case TLS_CLIENT_NEEDS_CERTIFICATE:
		return SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT;
	case TLS_CLIENT_MAY_HAVE_CERTIFICATE:
		return SSL_VERIFY_PEER;
	case TLS_CLIENT_IS_NOT_ASKED:
		break;
	}
	return SSL_VERIFY_NONE;
}

/*
 * A server with several names shows the certificate of the one that was dialed.
 * RFC 6066, section 3, forbids a dot at the end of the name, and Java refuses one.
 */
static void tell_host(struct tls *tls)
{
	ASN1_OCTET_STRING *address = a2i_IPADDRESS(tls->host);
	char *name = name_without_dot(tls->host);

	if (!address)
		(void)SSL_set_tlsext_host_name(tls->ssl, name); /* fails for what is no name */
	free(name);
	ASN1_OCTET_STRING_free(address);
}

struct tls *tls_new(struct tls_context *context, enum tls_side side, const struct tls_peer *peer,
		    size_t output_size_max)
{
	struct tls *tls = mem_zalloc(sizeof(*tls));
	SSL_CTX *newest = tls_context_newest(context);
	BIO *bio = pipe_open(tls_context_pipe_method(context), &tls->pipe);

	ASSERT((side == TLS_CLIENT) == (peer->host != NULL));
	tls->context = tls_context_ref(context);
	tls->options = tls_context_options(context);
	tls->side = side;
	tls->host = peer->host ? mem_strdup(peer->host) : NULL;
	tls->address = mem_strdup(peer->address);
	buf_init(&tls->pipe.output, output_size_max);
	tls->ssl = SSL_new(newest);
	ASSERT(tls->ssl); /* fails for want of memory only */
	SSL_set_bio(tls->ssl, bio, bio);
	SSL_set_verify(tls->ssl, verify_mode(tls), NULL);
	if (side == TLS_CLIENT) {
		SSL_set_connect_state(tls->ssl);
		tell_host(tls);
	} else {
		SSL_set_accept_state(tls->ssl);
	}
	return tls;
}

void tls_free(struct tls *tls)
{
	if (!tls)
		return;
	SSL_free(tls->ssl);
	tls_context_free(tls->context);
	buf_release(&tls->pipe.output);
	free(tls->host);
	free(tls->address);
	free(tls->error);
	free(tls->subject);
	name_list_release(&tls->unproven);
	free(tls);
}
