/*
 * grants.initial has the first rows of an ensemble that is closed from its start. A server without
 * grants only warns about that key. So it needs the scheme "grants" in enforce.auth.schemes, with
 * which such a server refuses to start.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "replica/config/configuration_impl.h"
#include "src/base/mem.h"

#define KEY "grants.initial"

bool config_verifies_members(const struct config *config)
{
	return config->quorum_has_tls && strcasecmp(config->quorum_tls.client_auth, "none") != 0;
}

static struct zk_grants *parse_words(const char *value, struct error *ret_error)
{
	char *copy = mem_strdup(value), *rest = NULL;
	const char **words = mem_alloc((strlen(value) + 1) * sizeof(*words));
	struct zk_grants *grants = NULL;
	size_t count = 0;
	struct buf text;

	while ((words[count] = strtok_r(count == 0 ? copy : NULL, " \t", &rest)))
		count++;
	buf_init(&text, SIZE_MAX);
	if (zk_grants_write_words(&text, words, count, ret_error) == 0)
		grants = zk_grants_parse(buf_bytes(&text), ret_error);
	buf_release(&text);
	free(words);
	free(copy);
	return grants;
}

static bool has_rank(const struct zk_grants *grants, enum zk_right rank)
{
	const struct zk_grant *grant;

	for (size_t at = 0; (grant = zk_grants_at(grants, at)); at++)
		if (zk_grants_rank_of(grants, grant->identity) == rank)
			return true;
	return false;
}

static int check_rows(struct config *config)
{
	bool has_member = has_rank(config->initial_grants, ZK_RIGHT_MEMBER);

	if (!has_member && !has_rank(config->initial_grants, ZK_RIGHT_ADMIN))
		return config_fail_missing(config, KEY, "names no administrator; add NAME admin");
	if (!config_is_ensemble(config))
		return 0;
	if (!has_member)
		return config_fail_missing(config, KEY,
					   "names no member; add NAME member for each server, with "
					   "the name in its certificate");
	if (!config_verifies_members(config))
		return config_fail_missing(
			config, KEY,
			"members are known by their certificates, which needs "
			"sslQuorum=true and an ssl.quorum.clientAuth other than none");
	return 0;
}

int config_check_grants(struct config *config)
{
	const char *schemes = config->enforce_auth ? config->enforce_auth_schemes : NULL;
	bool has_scheme = schemes && auth_names_have(schemes, bytes_of_text(CONFIG_GRANTS_SCHEME));
	struct error why;

	zk_grants_unref(config->initial_grants);
	config->initial_grants = NULL;
	if (!has_scheme && !config->initial_grant_words)
		return 0;
	if (!has_scheme)
		return config_fail_missing(
			config, KEY,
			"needs enforce.auth.enabled=true and enforce.auth.schemes=grants, which "
			"keep a server without grants from starting");
	if (!config->initial_grant_words)
		return config_fail_missing(config, KEY,
					   "is missing, and enforce.auth.schemes has grants");
	if (config->require_sasl)
		return config_fail_missing(
			config, "sessionRequireClientSASLAuth",
			"true overrides enforce.auth.schemes; remove it, and set "
			"enforce.auth.schemes=grants,sasl");
	config->initial_grants = parse_words(config->initial_grant_words, &why);
	return config->initial_grants ? check_rows(config)
				      : config_fail_missing(config, KEY, why.text);
}
