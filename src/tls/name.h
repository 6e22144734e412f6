#ifndef TLS_NAME_H
#define TLS_NAME_H

#include <openssl/x509.h>

/* Whom a certificate is about. */

/*
 * The certificate's subject as Java's X500Principal.getName has it, which ACLs of scheme x509 go
 * by: "CN=zk1,O=Example,C=DE", the last part of the certificate's name first. Parts other than CN,
 * C, L, ST, O, OU, STREET, DC and UID are shown as numbers: "1.2.840.113549.1.9.1=#1603614062". The
 * caller frees it. NULL: it is longer than any that is of use (16 KiB).
 */
char *name_of_subject(const X509 *certificate);

/*
 * Is it for that host: a name, or an address as text? As in Apache's ZKHostnameVerifier, a name
 * must match a DNS entry of subjectAltName, and an address an IP entry. Only a certificate with
 * neither kind of entry is compared by its most specific common name. A name may end in a dot.
 */
bool name_is_for_host(X509 *certificate, const char *host);

/* The host without the dot that ends an absolute name. The caller frees it. */
char *name_without_dot(const char *host);

enum { NAME_LIST_MAX = 32 };

struct name_list {
	size_t count;
	char *names[NAME_LIST_MAX];
};

/* The first names that the certificate is for and that can be looked up: no wildcards. */
void name_list_init(struct name_list *list, X509 *certificate);
void name_list_release(struct name_list *list);

#endif
