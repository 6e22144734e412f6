#include "replica/config/config_guard.h"

#include <string.h>

#include "replica/config/config_keys.h"

/* clang-format off */
#define TLS_GUARDS(prefix) \
	{prefix "server.trustStore.location", false}, \
	{prefix "enabledProtocols", false}, \
	{prefix "ciphersuites", false}, \
	{prefix "hostnameVerification", true}, \
	{prefix "clientHostnameVerification", true}, \
	{prefix "crl", true}, \
	{prefix "ocsp", true}
/* clang-format on */

static const struct guard {
	const char *key;
	bool is_switch;
} guards[] = {
	{"runAs", false},
	{"clientGroup", false},
	{"clientPortAddress", false},
	{"secureClientPortAddress", false},
	{"enforce.auth.enabled", true},
	{"enforce.auth.schemes", false},
	{"grants.initial", false},
	{"sessionRequireClientSASLAuth", true},
	{"DigestAuthenticationProvider.enabled", false},
	{"audit.enable", true},
	{"sslQuorum", true},
	{"quorum.auth.enableSasl", true},
	{"quorum.auth.serverRequireSasl", true},
	{"quorum.auth.learnerRequireSasl", true},
	TLS_GUARDS("ssl."),
	TLS_GUARDS("ssl.quorum."),
	{"com.sun.net.ssl.checkRevocation", true},
	{"admin.enableServer", false},
	{"admin.serverAddress", false},
	{"admin.forceHttps", true},
	{"admin.needClientAuth", true},
	{"admin.snapshot.enabled", false},
	{"admin.restore.enabled", false},
	{"metricsProvider.httpHost", false},
	{"metricsProvider.httpsPort", false},
	{"metricsProvider.ssl.need.client.auth", true},
};

static const struct guard *find_guard(const char *key)
{
	for (size_t i = 0; key && i < sizeof(guards) / sizeof(guards[0]); i++)
		if (strcmp(guards[i].key, key) == 0)
			return &guards[i];
	return NULL;
}

const char *config_guard_like(const char *name)
{
	const struct guard *guard = find_guard(config_key_guess(name));

	return guard ? guard->key : NULL;
}

bool config_guard_is_switch(const char *key)
{
	const struct guard *guard = find_guard(key);

	return guard && guard->is_switch;
}
