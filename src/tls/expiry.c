#include "src/tls/expiry.h"

#include <openssl/x509v3.h>
#include <stdlib.h>

#include "src/base/mem.h"
#include "src/tls/name.h"

enum { PATH_LENGTH_MAX = 16 };

time_t expiry_seconds(const ASN1_TIME *at)
{
	struct tm parts;

	return at && ASN1_TIME_to_tm(at, &parts) ? timegm(&parts) : 0;
}

static time_t end_of(const X509 *certificate)
{
	return expiry_seconds(X509_get0_notAfter(certificate));
}

static X509 *find_issuer(X509 *certificate, const STACK_OF(X509) * others)
{
	X509 *issuer = NULL;

	for (int i = 0; i < sk_X509_num(others); i++) {
		X509 *other = sk_X509_value(others, i);

		if (X509_check_issued(other, certificate) == X509_V_OK &&
		    X509_verify(certificate, X509_get0_pubkey(other)) == 1 &&
		    (!issuer || end_of(other) > end_of(issuer)))
			issuer = other;
	}
	return issuer;
}

X509 *expiry_find_first(X509 *own, const STACK_OF(X509) * others)
{
	X509 *first = own, *at = own;

	for (int length = 0; length < PATH_LENGTH_MAX; length++) {
		X509 *issuer = find_issuer(at, others);

		if (!issuer || issuer == at)
			break;
		at = issuer;
		if (end_of(at) < end_of(first))
			first = at;
	}
	return first;
}

char *expiry_warning(const X509 *certificate, const char *key_store, time_t now_s)
{
	time_t end_s = end_of(certificate);
	char date[sizeof("2000-01-01 00:00 UTC")] = "";
	char *subject, *sentence;
	struct tm parts;

	if (end_s - now_s > EXPIRY_NOTICE_S)
		return NULL;
	if (gmtime_r(&end_s, &parts))
		(void)strftime(date, sizeof(date), "%Y-%m-%d %H:%M UTC", &parts); /* it fits */
	subject = name_of_subject(certificate);
	sentence = mem_printf("key store %s: certificate %s %s on %s; renew it", key_store,
			      subject ? subject : "", end_s < now_s ? "expired" : "expires", date);
	free(subject);
	return sentence;
}
