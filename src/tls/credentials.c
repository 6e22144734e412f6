#include "src/tls/credentials.h"

#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/http.h>
#include <openssl/pem.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/endian.h"
#include "src/base/mem.h"
#include "src/base/text.h"
#include "src/tls/jks.h"
#include "src/tls/pkcs12.h"

enum {
	READ_SIZE = 64 << 10,
	PASSWORD_SIZE_MAX = 128 << 10,
	/* What a file of Java begins with that keeps its keys as JKS doesn't. */
	JCEKS_MAGIC = 0xcececece,
	DER_SEQUENCE = 0x30,
};

/* ---- files ---- */

/* 0 or a negative errno; -EFBIG: it is too large for what it should be. */
static int read_file(const char *file, struct buf *content)
{
	int fd = open(file, O_RDONLY | O_CLOEXEC);
	ssize_t got = 1;
	int error = 0;

	if (fd < 0)
		return -errno;
	while (got > 0 && error == 0) {
		size_t size = content->size;
		void *at = buf_extend(content, READ_SIZE);

		if (!at) {
			error = -EFBIG;
			break;
		}
		got = read(fd, at, READ_SIZE);
		if (got < 0)
			error = -errno;
		buf_truncate(content, size + (size_t)(got > 0 ? got : 0));
	}
	(void)close(fd); /* nothing was written */
	return error;
}

static int refuse_file(struct error *ret_error, const char *file, int error)
{
	return error_set(ret_error, -EINVAL, "%s can't be read: %s", file, strerror(-error));
}

int credentials_read_password(const char *file, char **ret_password, struct error *ret_error)
{
	struct buf content;
	int error;

	buf_init(&content, PASSWORD_SIZE_MAX);
	error = read_file(file, &content);
	if (error < 0) {
		error = refuse_file(ret_error, file, error);
	} else {
		if (content.size > 0 && content.data[content.size - 1] == '\n')
			buf_truncate(&content, content.size - 1);
		*ret_password = bytes_dup(buf_bytes(&content));
	}
	buf_release(&content);
	return error;
}

/* ---- PEM ---- */

static int give_password(char *buffer, int size, int is_for_writing, void *data)
{
	const char *password = data;
	size_t length = password ? strlen(password) : 0;

	if (length == 0 || length >= (size_t)size)
		return -1;
	memcpy(buffer, password, length + 1);
	return (int)length;
}

/* Behind the last object of its kind PEM_read_bio_... fails so. */
static bool is_at_end(void)
{
	return ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
}

static bool read_pem_lists(struct credentials *credentials, BIO *bio)
{
	X509_CRL *revoked;

	while ((revoked = PEM_read_bio_X509_CRL(bio, NULL, NULL, NULL)))
		sk_X509_CRL_push(credentials->revoked, revoked);
	return is_at_end();
}

static bool read_pem_certificates(struct credentials *credentials, BIO *bio)
{
	X509 *certificate;

	while ((certificate = PEM_read_bio_X509(bio, NULL, NULL, NULL)))
		credentials_add(credentials, certificate, true);
	return is_at_end();
}

/* What goes wrong has a sentence's end in *ret_error. */
static int read_pem(struct credentials *credentials, const struct buf *content,
		    const char *password, struct error *ret_error)
{
	static const char key_mark[] = "PRIVATE KEY-----";
	BIO *bio = BIO_new_mem_buf(content->data, (int)content->size);
	bool is_good = read_pem_certificates(credentials, bio);
	const char *fault = "has a damaged certificate";

	if (is_good) {
		(void)BIO_reset(bio); /* of a buffer in memory: never fails */
		fault = "has a damaged certificate revocation list (CRL)";
		is_good = read_pem_lists(credentials, bio);
	}
	/* The name of every kind of them ends so. */
	if (is_good && memmem(content->data, content->size, key_mark, sizeof(key_mark) - 1)) {
		(void)BIO_reset(bio);
		fault = password && *password
				? "has a private key that this password does not open"
				: "has a private key that is damaged, or needs a password";
		credentials->key =
			PEM_read_bio_PrivateKey(bio, NULL, give_password, (void *)password);
		is_good = credentials->key;
	}
	BIO_free(bio);
	return is_good ? 0 : error_set(ret_error, -EINVAL, "%s", fault);
}

static int read_text(struct credentials *credentials, const struct buf *content,
		     const char *password, struct error *ret_error)
{
	const char *fault;
	struct buf text;
	int error;

	buf_init(&text, SIZE_MAX);
	fault = text_decode(&text, (const char *)content->data, content->size).phrase;
	buf_append_text(&text, "\n"); /* A BIO needs memory. */
	error = read_pem(credentials, &text, password, ret_error);
	if (fault && !credentials->key && sk_X509_num(credentials->certificates) == 0)
		error = error_set(ret_error, -EINVAL, "is not PEM, PKCS12 or JKS: %s", fault);
	buf_release(&text);
	return error;
}

/* ---- any ---- */

static bool is_jceks(const struct buf *content)
{
	return content->size >= 4 && endian_get_u32(content->data) == (uint32_t)JCEKS_MAGIC;
}

static int refuse_jceks(const char *file, struct error *ret_error)
{
	return error_set(ret_error, -EINVAL,
			 "%s is in Java's JCEKS format; convert it to PKCS12, and use that file: "
			 "keytool -importkeystore -srckeystore %s -srcstoretype JCEKS "
			 "-destkeystore %s.p12 -deststoretype PKCS12",
			 file, file, file);
}

static int parse(struct credentials *credentials, const char *file, const struct buf *content,
		 const char *password, struct error *ret_error)
{
	int error;

	if (is_jceks(content))
		return refuse_jceks(file, ret_error);
	credentials_init(credentials);
	ERR_clear_error();
	if (jks_is_one(buf_bytes(content)))
		error = jks_read(buf_bytes(content), password, credentials, ret_error);
	else if (content->size > 0 && content->data[0] == DER_SEQUENCE)
		error = pkcs12_read(buf_bytes(content), password, credentials, ret_error);
	else
		error = read_text(credentials, content, password, ret_error);
	ERR_clear_error();
	/* As in Apache, these bytes of a password file belong to the password. */
	if (error && password && strstr(ret_error->text, "password") &&
	    (strpbrk(password, "\r\xfe\xff") || text_begins_with(password, "\xef\xbb\xbf")))
		(void)error_set(ret_error, error,
				"%s; the password contains a carriage return or a byte order mark: "
				"save its file as plain UTF-8 with Unix line ends",
				ret_error->text);
	return error ? error_set(ret_error, error, "%s %s", file, ret_error->text) : 0;
}

int credentials_read(struct credentials *ret_credentials, const char *file, const char *password,
		     struct error *ret_error)
{
	struct credentials credentials = {0};
	struct buf content;
	int error;

	buf_init(&content, CREDENTIALS_SIZE_MAX);
	error = read_file(file, &content);
	error = error < 0 ? refuse_file(ret_error, file, error)
			  : parse(&credentials, file, &content, password, ret_error);
	buf_release(&content);
	if (error < 0)
		credentials_release(&credentials);
	else
		*ret_credentials = credentials;
	return error;
}

void credentials_init(struct credentials *credentials)
{
	*credentials = (struct credentials){.certificates = sk_X509_new_null(),
					    .trusted = sk_X509_new_null(),
					    .revoked = sk_X509_CRL_new_null()};
}

void credentials_add(struct credentials *credentials, X509 *certificate, bool is_trusted)
{
	ASSERT(sk_X509_push(credentials->certificates, certificate));
	if (is_trusted)
		ASSERT(sk_X509_push(credentials->trusted, certificate));
}

void credentials_trust_all(struct credentials *credentials)
{
	sk_X509_free(credentials->trusted);
	credentials->trusted = sk_X509_dup(credentials->certificates);
}

void credentials_release(struct credentials *credentials)
{
	sk_X509_free(credentials->trusted);
	EVP_PKEY_free(credentials->key);
	sk_X509_pop_free(credentials->certificates, X509_free);
	sk_X509_CRL_pop_free(credentials->revoked, X509_CRL_free);
	*credentials = (struct credentials){0};
}

/* ---- revocation lists ---- */

static X509_CRL *parse_crl(const uint8_t *data, size_t size)
{
	X509_CRL *revoked;
	BIO *bio;

	if (size > 0 && *data == DER_SEQUENCE)
		return d2i_X509_CRL(NULL, &data, (long)size);
	bio = BIO_new_mem_buf(data, (int)size);
	revoked = PEM_read_bio_X509_CRL(bio, NULL, NULL, NULL);
	BIO_free(bio);
	return revoked;
}

/* A device or a pipe might block. */
static bool is_regular(const char *file)
{
	struct stat status;

	return stat(file, &status) == 0 && S_ISREG(status.st_mode);
}

X509_CRL *credentials_read_crl(const char *file)
{
	X509_CRL *revoked = NULL;
	struct buf content;

	buf_init(&content, CREDENTIALS_SIZE_MAX);
	if (is_regular(file) && read_file(file, &content) == 0)
		revoked = parse_crl(content.data, content.size);
	buf_release(&content);
	ERR_clear_error();
	return revoked;
}

/* RFC 5280 has them in DER there, and so the whole answer is read within the time. */
X509_CRL *credentials_fetch_crl(const char *url)
{
	BIO *bio = OSSL_HTTP_get(url, NULL, NULL, NULL, NULL, NULL, NULL, 0, NULL, NULL, 1,
				 CREDENTIALS_SIZE_MAX, CREDENTIALS_FETCH_S);
	X509_CRL *revoked = bio ? d2i_X509_CRL_bio(bio, NULL) : NULL;

	BIO_free_all(bio);
	ERR_clear_error();
	return revoked;
}
