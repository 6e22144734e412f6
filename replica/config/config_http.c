/* What the keys of HTTP say together. */
#include <stdlib.h>
#include <string.h>

#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"
#include "src/base/number.h"

static const char *const without_port[] = {
	"org.apache.zookeeper.metrics.impl.DefaultMetricsProvider",
	"org.apache.zookeeper.metrics.impl.NullMetricsProvider",
};

bool config_has_metrics_port(const struct config *config)
{
	const char *provider = config->http.metrics_provider;

	return provider && strcmp(provider, "org.apache.zookeeper.metrics.prometheus."
					    "PrometheusMetricsProvider") == 0;
}

static void check_provider(struct config *config)
{
	const char *provider = config->http.metrics_provider;

	if (!provider || !*provider || config_has_metrics_port(config))
		return;
	for (size_t i = 0; i < sizeof(without_port) / sizeof(without_port[0]); i++)
		if (strcmp(provider, without_port[i]) == 0)
			return;
	config_note_ignored(config, "metricsProvider.className");
	config_warn(config,
		    &(struct place){.file = config->file, .key = "metricsProvider.className"},
		    "has no effect in this version: %s is not available; use /metrics of the "
		    "AdminServer",
		    provider);
}

/* As in PrometheusMetricsProvider, -1 means no port, and HTTPS replaces the default plain port. */
static void choose_metrics_ports(struct config *config)
{
	struct config_http *http = &config->http;
	const char *text = http->metrics_https_text;
	int64_t port;

	if (!text || !*text || strcmp(text, "-1") == 0)
		return;
	http->has_metrics_https = true;
	http->metrics_https_port =
		number_parse(text, NUMBER_SIGN, 0, UINT16_MAX, &port) ? (int)port : -1;
	if (!config_is_given(config, "metricsProvider.httpPort"))
		http->metrics_port = -1;
}

/* Only TLS has certificates. */
static void check_certificates(struct config *config)
{
	const struct place place = {.file = config->file, .key = "admin.needClientAuth"};

	if (config->http.takes_tls) {
		config_warn(config, &place,
			    "clients without TLS present no certificate and are still served; set "
			    "admin.forceHttps=true to refuse them");
		return;
	}
	config->http.is_enabled = false;
	config_warn(config, &place,
		    "needs admin.forceHttps=true, because certificates require TLS; until then the "
		    "port stays closed");
}

/* "commands/" is "/commands". */
static void tidy_url(char **url)
{
	size_t size = strlen(*url);
	char *tidy;

	while (size > 0 && (*url)[size - 1] == '/')
		size--;
	tidy = mem_printf("%s%.*s", **url == '/' || size == 0 ? "" : "/", (int)size, *url);
	free(*url);
	*url = tidy;
}

/* The server runs without a port that it can't open, so this is no error. */
static void check_address(struct config *config, const char *key, const char *address)
{
	if (address && !*address)
		config_warn(
			config, &(struct place){.file = config->file, .key = key},
			"is empty, so the port stays closed; give it a value, or remove the line");
}

/* Apache 3.10 stores its data as 3.9 does, so only the configuration can tell. */
static bool is_for_apache_3_10(const struct config *config)
{
	static const char *const new_keys[] = {
		"ssl.client.keyStore.location",   "ssl.quorum.client.keyStore.location",
		"ssl.server.trustStore.location", "ssl.quorum.server.trustStore.location",
		"metricsProvider.httpsPort",      "multiRead.maxOps",
		"multiRead.maxResponseBytes",
	};

	for (size_t i = 0; i < sizeof(new_keys) / sizeof(new_keys[0]); i++)
		if (config_is_given(config, new_keys[i]))
			return true;
	return config_has_secure_line(config);
}

bool config_opens_unexpected_port(const struct config *config)
{
	return config->http.is_enabled && !config_is_given(config, "admin.enableServer") &&
	       is_for_apache_3_10(config);
}

void config_check_http(struct config *config)
{
	tidy_url(&config->http.command_url);
	check_provider(config);
	if (config->http.is_enabled)
		check_address(config, "admin.serverAddress", config->http.address);
	if (config_has_metrics_port(config)) {
		check_address(config, "metricsProvider.httpHost", config->http.metrics_address);
		choose_metrics_ports(config);
	}
	if (config->http.is_enabled && config->http.needs_certificates && !config->http.needs_tls)
		check_certificates(config);
}
