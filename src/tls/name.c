#include "src/tls/name.h"

#include <arpa/inet.h>
#include <openssl/objects.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/buf.h"
#include "src/base/mem.h"

enum { NAME_SIZE_MAX = 16 << 10, OID_SIZE = 128, HOST_SIZE_MAX = 254 };

/* ---- the subject ---- */

/* The parts that RFC 2253 has a word for. */
static const char *word_of(const ASN1_OBJECT *type)
{
	static const struct {
		int nid;
		const char *word;
	} words[] = {
		{NID_commonName, "CN"},        {NID_countryName, "C"},
		{NID_localityName, "L"},       {NID_stateOrProvinceName, "ST"},
		{NID_organizationName, "O"},   {NID_organizationalUnitName, "OU"},
		{NID_streetAddress, "STREET"}, {NID_domainComponent, "DC"},
		{NID_userId, "UID"},
	};
	int nid = OBJ_obj2nid(type);

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (words[i].nid == nid)
			return words[i].word;
	return NULL;
}

static bool is_text(const ASN1_STRING *value)
{
	switch (ASN1_STRING_type(value)) {
	case V_ASN1_PRINTABLESTRING:
	case V_ASN1_UTF8STRING:
	case V_ASN1_T61STRING:
	case V_ASN1_IA5STRING:
	case V_ASN1_GENERALSTRING:
	case V_ASN1_BMPSTRING:
	case V_ASN1_UNIVERSALSTRING:
		return true;
	default:
		return false;
	}
}

/* The value's encoding, in hexadecimal digits. */
static void append_encoded(struct buf *text, const ASN1_STRING *value)
{
	ASN1_TYPE any = {.type = ASN1_STRING_type(value)};
	uint8_t *encoded = NULL;
	int size;

	any.value.asn1_string = (ASN1_STRING *)value;
	size = i2d_ASN1_TYPE(&any, &encoded);
	buf_append_text(text, "#");
	for (int i = 0; i < size; i++)
		buf_printf(text, "%02x", encoded[i]);
	OPENSSL_free(encoded);
}

/* As sun.security.x509.AVA escapes it. */
static void append_text(struct buf *text, const ASN1_STRING *value)
{
	const char *data = (const char *)ASN1_STRING_get0_data(value);
	int size = ASN1_STRING_length(value);
	int first = 0, last = size - 1;

	while (first < size && (data[first] == ' ' || data[first] == '\r'))
		first++;
	while (last >= 0 && (data[last] == ' ' || data[last] == '\r'))
		last--;
	for (int i = 0; i < size; i++) {
		if (data[i] == '\0') {
			buf_append_text(text, "\\00");
			continue;
		}
		if (i < first || i > last || strchr(",=+<>#;\"\\", data[i]))
			buf_append_text(text, "\\");
		buf_append(text, &data[i], 1);
	}
}

static void append_part(struct buf *text, const X509_NAME_ENTRY *part)
{
	const ASN1_OBJECT *type = X509_NAME_ENTRY_get_object(part);
	const ASN1_STRING *value = X509_NAME_ENTRY_get_data(part);
	const char *word = word_of(type);
	char number[OID_SIZE];

	if (!word && OBJ_obj2txt(number, sizeof(number), type, 1) <= 0)
		number[0] = '\0';
	buf_printf(text, "%s=", word ? word : number);
	if (word && is_text(value))
		append_text(text, value);
	else
		append_encoded(text, value);
}

/* The set that the part at `last` is in begins there. */
static int first_of_set(const X509_NAME *name, int last)
{
	int set = X509_NAME_ENTRY_set(X509_NAME_get_entry(name, last));
	int first = last;

	while (first > 0 && X509_NAME_ENTRY_set(X509_NAME_get_entry(name, first - 1)) == set)
		first--;
	return first;
}

char *name_of_subject(const X509 *certificate)
{
	const X509_NAME *name = X509_get_subject_name(certificate);
	struct buf text;
	char *copy;
	int last, first;

	buf_init(&text, NAME_SIZE_MAX);
	for (last = X509_NAME_entry_count(name) - 1; last >= 0; last = first - 1) {
		first = first_of_set(name, last);
		if (text.size > 0)
			buf_append_text(&text, ",");
		for (int at = first; at <= last; at++) {
			if (at > first)
				buf_append_text(&text, "+");
			append_part(&text, X509_NAME_get_entry(name, at));
		}
	}
	copy = text.error ? NULL : bytes_dup(buf_bytes(&text));
	buf_release(&text);
	return copy;
}

/* ---- the host ---- */

char *name_without_dot(const char *host)
{
	size_t size = strlen(host);

	return bytes_dup(bytes_of(host, size > 1 && host[size - 1] == '.' ? size - 1 : size));
}

static bool has_alternative_hosts(const X509 *certificate)
{
	GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
	bool has_hosts = false;

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		int type = sk_GENERAL_NAME_value(names, i)->type;

		has_hosts = has_hosts || type == GEN_DNS || type == GEN_IPADD;
	}
	GENERAL_NAMES_free(names);
	return has_hosts;
}

/* The most specific one is the last. NULL: the subject has none. */
static X509_NAME_ENTRY *find_common_name(const X509 *certificate)
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	int last = -1;

	for (int at = -1; (at = X509_NAME_get_index_by_NID(subject, NID_commonName, at)) >= 0;)
		last = at;
	return X509_NAME_get_entry(subject, last);
}

static bool is_for_name(X509 *certificate, const char *name, unsigned flags)
{
	char *relative = name_without_dot(name);
	bool is_for_it = X509_check_host(certificate, name, 0, flags, NULL) == 1 ||
			 X509_check_host(certificate, relative, 0, flags, NULL) == 1;

	free(relative);
	return is_for_it;
}

/* X509_check_host accepts any common name of a subject, so it gets a subject with only one. */
static bool has_common_name(const X509 *certificate, const char *host, unsigned flags)
{
	const X509_NAME_ENTRY *name = find_common_name(certificate);
	X509 *reduced = X509_new();
	bool is_for_it;

	ASSERT(reduced);
	is_for_it = name && X509_NAME_add_entry(X509_get_subject_name(reduced), name, -1, 0) &&
		    is_for_name(reduced, host, flags);
	X509_free(reduced);
	return is_for_it;
}

bool name_is_for_host(X509 *certificate, const char *host)
{
	enum { NO_ADDRESS = -2 };
	int address_match;

	if (!*host)
		return false;
	address_match = X509_check_ip_asc(certificate, host, 0);
	if (!has_alternative_hosts(certificate))
		return has_common_name(certificate, host,
				       address_match == NO_ADDRESS ? 0
								   : X509_CHECK_FLAG_NO_WILDCARDS);
	if (address_match == NO_ADDRESS)
		return is_for_name(certificate, host, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
	return address_match == 1;
}

/* ---- all hosts ---- */

/* The resolver would take "127.1" or "7" for an address. */
static bool is_host_name(const char *text, size_t size)
{
	static const char allowed[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
	struct in_addr address;

	return strspn(text, allowed) == size && text[0] != '.' && !inet_aton(text, &address);
}

static void add_name(struct name_list *list, X509 *certificate, const ASN1_STRING *value)
{
	size_t size = (size_t)ASN1_STRING_length(value);
	char *name;

	if (list->count == NAME_LIST_MAX || size == 0 || size > HOST_SIZE_MAX)
		return;
	name = bytes_dup(bytes_of(ASN1_STRING_get0_data(value), size));
	if (is_host_name(name, size) && name_is_for_host(certificate, name))
		list->names[list->count++] = name;
	else
		free(name);
}

void name_list_init(struct name_list *list, X509 *certificate)
{
	GENERAL_NAMES *others = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
	const X509_NAME_ENTRY *common = find_common_name(certificate);

	list->count = 0;
	for (int i = 0; i < sk_GENERAL_NAME_num(others); i++) {
		const GENERAL_NAME *other = sk_GENERAL_NAME_value(others, i);

		if (other->type == GEN_DNS)
			add_name(list, certificate, other->d.dNSName);
	}
	GENERAL_NAMES_free(others);
	if (list->count == 0 && common)
		add_name(list, certificate, X509_NAME_ENTRY_get_data(common));
}

void name_list_release(struct name_list *list)
{
	while (list->count > 0)
		free(list->names[--list->count]);
}
