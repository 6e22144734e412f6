#include "t/unit/net/certificates.h"

#include <dirent.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "src/base/assert.h"
#include "src/base/mem.h"

static const long DAY_S = 24L * 3600;

char *certificates_path(const struct certificates *certificates, const char *name)
{
	return mem_printf("%s/%s", certificates->dir, name);
}

static FILE *open_file(const struct certificates *certificates, const char *name, const char *mode)
{
	char *path = certificates_path(certificates, name);
	FILE *file = fopen(path, mode);

	ASSERT(file);
	free(path);
	return file;
}

static void set_subject(X509 *certificate, const char *subject)
{
	X509_NAME *name = X509_NAME_new();
	char *text = mem_strdup(subject);
	char *rest = text;
	char *part;

	while ((part = strsep(&rest, ","))) {
		char *value = strchr(part, '=');

		*value++ = '\0';
		ASSERT(X509_NAME_add_entry_by_txt(name, part, MBSTRING_UTF8, (uint8_t *)value, -1,
						  -1, 0));
	}
	ASSERT(X509_set_subject_name(certificate, name));
	X509_NAME_free(name);
	free(text);
}

static void add_extension(struct certificates *certificates, X509 *certificate, int nid,
			  const char *value)
{
	X509_EXTENSION *extension;
	X509V3_CTX context;

	if (!value || !*value)
		return;
	X509V3_set_ctx(&context, certificates->authority, certificate, NULL, NULL, 0);
	extension = X509V3_EXT_conf_nid(NULL, &context, nid, value);
	ASSERT(extension && X509_add_ext(certificate, extension, -1));
	X509_EXTENSION_free(extension);
}

static X509 *make(struct certificates *certificates, EVP_PKEY *key, const char *subject,
		  const struct certificate_wish *wish)
{
	X509 *certificate = X509_new();

	ASSERT(X509_set_version(certificate, 2));
	ASSERT(ASN1_INTEGER_set(X509_get_serialNumber(certificate), ++certificates->serial));
	X509_gmtime_adj(X509_getm_notBefore(certificate),
			(wish->from_days ? wish->from_days : -1) * DAY_S);
	X509_gmtime_adj(X509_getm_notAfter(certificate),
			(wish->to_days ? wish->to_days : 7) * DAY_S);
	set_subject(certificate, wish->subject ? wish->subject : subject);
	ASSERT(X509_set_pubkey(certificate, key));
	if (!certificates->authority)
		certificates->authority = certificate;
	ASSERT(X509_set_issuer_name(certificate, X509_get_subject_name(certificates->authority)));
	return certificate;
}

static void write_pem(struct certificates *certificates, const char *name, EVP_PKEY *key,
		      X509 *certificate)
{
	FILE *file = open_file(certificates, name, "w");

	ASSERT(!key || PEM_write_PKCS8PrivateKey(file, key, NULL, NULL, 0, NULL, NULL));
	ASSERT(PEM_write_X509(file, certificate));
	ASSERT(fclose(file) == 0);
}

void certificates_init(struct certificates *certificates)
{
	const struct certificate_wish wish = {.to_days = 30};

	*certificates = (struct certificates){.dir = "/tmp/certificates.XXXXXX"};
	ASSERT(mkdtemp(certificates->dir));
	certificates->key = EVP_EC_gen("P-256");
	certificates->authority = make(certificates, certificates->key, "CN=authority", &wish);
	add_extension(certificates, certificates->authority, NID_basic_constraints,
		      "critical,CA:TRUE");
	ASSERT(X509_sign(certificates->authority, certificates->key, EVP_sha256()));
	write_pem(certificates, "ca.pem", NULL, certificates->authority);
}

long certificates_issue(struct certificates *certificates, const char *name,
			const struct certificate_wish *wish)
{
	static const struct certificate_wish good = {0};
	EVP_PKEY *key = EVP_EC_gen("P-256");
	char *subject = mem_printf("CN=%s", name);
	char *file = mem_printf("%s.pem", name);
	X509 *certificate;

	if (!wish)
		wish = &good;
	certificate = make(certificates, key, subject, wish);
	add_extension(certificates, certificate, NID_subject_alt_name,
		      wish->hosts ? wish->hosts : "DNS:localhost,IP:127.0.0.1,IP:::1");
	add_extension(certificates, certificate, NID_crl_distribution_points, wish->points);
	ASSERT(X509_sign(certificate, certificates->key, EVP_sha256()));
	write_pem(certificates, file, key, certificate);
	X509_free(certificate);
	EVP_PKEY_free(key);
	free(subject);
	free(file);
	return certificates->serial;
}

void certificates_pack(struct certificates *certificates, const char *name, const char *password)
{
	char *from = mem_printf("%s.pem", name);
	char *to = mem_printf("%s.p12", name);
	FILE *file = open_file(certificates, from, "r");
	EVP_PKEY *key = PEM_read_PrivateKey(file, NULL, NULL, NULL);
	X509 *certificate = PEM_read_X509(file, NULL, NULL, NULL);
	PKCS12 *archive = PKCS12_create(password, name, key, certificate, NULL, 0, 0, 0, 0, 0);

	ASSERT(archive);
	ASSERT(fclose(file) == 0);
	file = open_file(certificates, to, "w");
	ASSERT(i2d_PKCS12_fp(file, archive));
	ASSERT(fclose(file) == 0);
	PKCS12_free(archive);
	X509_free(certificate);
	EVP_PKEY_free(key);
	free(from);
	free(to);
}

void certificates_revoke(struct certificates *certificates, const char *name, const long *serials,
			 int to_days)
{
	FILE *file = open_file(certificates, name, "a");
	X509_CRL *list = X509_CRL_new();
	ASN1_TIME *from = X509_gmtime_adj(NULL, -DAY_S);
	ASN1_TIME *to = X509_gmtime_adj(NULL, to_days * DAY_S);

	ASSERT(X509_CRL_set_issuer_name(list, X509_get_subject_name(certificates->authority)));
	ASSERT(X509_CRL_set1_lastUpdate(list, from) && X509_CRL_set1_nextUpdate(list, to));
	for (; *serials; serials++) {
		X509_REVOKED *revoked = X509_REVOKED_new();
		ASN1_INTEGER *number = ASN1_INTEGER_new();

		ASSERT(ASN1_INTEGER_set(number, *serials));
		ASSERT(X509_REVOKED_set_serialNumber(revoked, number));
		ASSERT(X509_REVOKED_set_revocationDate(revoked, from));
		ASSERT(X509_CRL_add0_revoked(list, revoked));
		ASN1_INTEGER_free(number);
	}
	ASSERT(X509_CRL_sort(list) && X509_CRL_sign(list, certificates->key, EVP_sha256()));
	ASSERT(PEM_write_X509_CRL(file, list));
	ASSERT(fclose(file) == 0);
	ASN1_TIME_free(from);
	ASN1_TIME_free(to);
	X509_CRL_free(list);
}

static void remove_files(const struct certificates *certificates)
{
	DIR *dir = opendir(certificates->dir);
	const struct dirent *entry;

	if (!dir)
		return;
	while ((entry = readdir(dir))) {
		char *path = certificates_path(certificates, entry->d_name);

		(void)unlink(path); /* of . and .. it fails */
		free(path);
	}
	(void)closedir(dir);
	(void)rmdir(certificates->dir); /* what a test has left there stays to be looked at */
}

void certificates_release(struct certificates *certificates)
{
	remove_files(certificates);
	X509_free(certificates->authority);
	EVP_PKEY_free(certificates->key);
}
