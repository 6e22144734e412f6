/* What the keys of HTTP say together, and what of zoo.cfg is shown there. */
#include <stdlib.h>
#include <string.h>

#include "replica/config/config_keys.h"
#include "replica/config/config_show.h"
#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"
#include "src/base/properties.h"

/* ---- together ---- */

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
	config_warn(config,
		    &(struct place){.file = config->file, .key = "metricsProvider.className"},
		    "has no effect in this version: %s is not here; /metrics of the AdminServer is",
		    provider);
}

/* Only TLS has certificates. */
static void check_certificates(struct config *config)
{
	const struct place place = {.file = config->file, .key = "admin.needClientAuth"};

	if (config->http.takes_tls) {
		config_warn(
			config, &place,
			"who comes without TLS shows no certificate, and is served all the same; "
			"admin.forceHttps=true ends that");
		return;
	}
	config->http.is_enabled = false;
	config_warn(config, &place,
		    "needs admin.forceHttps=true, as only TLS has certificates; until then nothing "
		    "is served there");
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

void config_check_http(struct config *config)
{
	tidy_url(&config->http.command_url);
	check_provider(config);
	if (config->http.is_enabled && config->http.needs_certificates && !config->http.needs_tls)
		check_certificates(config);
}

/* ---- the text ---- */

static const char hidden[] = "********";

/* The end of a line of properties, whose lines a backslash joins. */
static const char *end_of_line(const char *at, const char *end)
{
	for (; at < end && *at != '\n'; at++)
		if (*at == '\\' && at + 1 < end)
			at++;
	return at < end ? at + 1 : end;
}

/* In a comment, too, there may be one that is only switched off. */
static char *find_secret(const char *at, const char *end)
{
	const struct config_key *key;
	struct properties properties;
	char *name = NULL;

	while (at < end && strchr("#! \t", *at))
		at++;
	properties_init(&properties);
	if (properties_parse(&properties, at, (size_t)(end - at)) == 0 && properties.count > 0) {
		const char *typed = properties.entries[0].key;

		key = config_key_find(typed);
		if ((key && key->is_secret) || strcasestr(typed, "password") ||
		    strcasestr(typed, "secret"))
			name = mem_strdup(typed);
	}
	properties_release(&properties);
	return name;
}

void config_hide_secrets(const char *text, size_t size, struct buf *shown)
{
	const char *end = text + size;

	for (const char *at = text, *next; at < end; at = next) {
		char *secret;

		next = end_of_line(at, end);
		secret = find_secret(at, next);
		if (secret)
			buf_printf(shown, "%s%s=%s\n", *at == '#' || *at == '!' ? "#" : "", secret,
				   hidden);
		else
			buf_append(shown, at, (size_t)(next - at));
		free(secret);
	}
}

/* ---- values ---- */

static void show_number(const struct config_key *key, int value, struct buf *text)
{
	/* What is less than it may be stands for none. */
	if (value >= key->min)
		buf_printf(text, "%d", value);
}

/* False: the field says nothing. */
static bool show_value(const struct config *config, const struct config_key *key, struct buf *text)
{
	const void *field = (const char *)config + key->offset;
	bool is_yes_no = key->reading == CONFIG_IF_YES;

	switch (key->kind) {
	case CONFIG_NUMBER:
		show_number(key, *(const int *)field, text);
		return text->size > 0;
	case CONFIG_LONG:
		buf_printf(text, "%lld", (long long)*(const int64_t *)field);
		return true;
	case CONFIG_SHARE:
		buf_printf(text, "%g", (double)*(const int *)field / CONFIG_SHARE_ONE);
		return true;
	case CONFIG_BOOLEAN:
		buf_append_text(text, *(const bool *)field ? (is_yes_no ? "yes" : "true")
							   : (is_yes_no ? "no" : "false"));
		return true;
	case CONFIG_TEXT:
	case CONFIG_WORDS:
		if (*(char *const *)field)
			buf_append_text(text, *(char *const *)field);
		return text->size > 0;
	default:
		return false;
	}
}

static void show_list(const struct config_list *list, config_show_fn *show, void *data)
{
	for (size_t i = 0; i < list->count; i++)
		show(data, NULL, list->items[i].key, list->items[i].value);
}

void config_show(const struct config *config, config_show_fn *show, void *data)
{
	const struct config_key *key;
	struct buf text;

	buf_init(&text, PROPERTIES_SIZE_MAX + 1);
	for (size_t i = 0; (key = config_key_at(i)); i++) {
		buf_reset(&text);
		if (key->kind == CONFIG_LIST) {
			show_list((const void *)((const char *)config + key->offset), show, data);
		} else if (show_value(config, key, &text)) {
			buf_append(&text, "", 1);
			show(data, key, key->name, key->is_secret ? NULL : (char *)text.data);
		}
	}
	buf_release(&text);
}
