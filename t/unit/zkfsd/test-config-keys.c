/* zoo.cfg(5) has a word for every key: what it does, or why it does nothing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "replica/config/config_keys.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

/* Of what the page names by "and others". */
static const char *const others[] = {"fips-mode",
				     "clientCnxnSocket",
				     "requireKerberosConfig",
				     "IPAuthenticationProvider.usexforwardedfor",
				     "quorum.cnxn.threads.size",
				     "leader.*",
				     "learner.asyncSending",
				     "learner.closeSocketAsync",
				     "follower.nodelay",
				     "follower.skipLearnerRequestToNextProcessor",
				     "forward_learner_requests_to_commit_processor_disabled",
				     "messageTracker.*",
				     "serverCnxnFactory",
				     "maxResponseCacheSize",
				     "maxGetChildrenResponseCacheSize",
				     "watchManagerName",
				     "maxInProcessingDeadWatchers",
				     "bitHashCacheSize",
				     "intBufferStartingSizeBytes",
				     "pathStats.*",
				     "jmx.*",
				     "log.*",
				     "root.logger",
				     "console.threshold"};

static char *read_page(void)
{
	const char *srcdir = getenv("srcdir");
	char *name = mem_printf("%s/src/man/zoo.cfg.5", srcdir ? srcdir : ".");
	FILE *file = fopen(name, "re");
	char *text = mem_zalloc(1 << 20);

	assert_non_null(file);
	assert_in_range(fread(text, 1, (1 << 20) - 1, file), 1000, (1 << 20) - 2);
	assert_int_equal(fclose(file), 0);
	free(name);
	return text;
}

static bool is_other(const char *name)
{
	for (size_t at = 0; at < sizeof(others) / sizeof(others[0]); at++)
		if (strcmp(others[at], name) == 0)
			return true;
	return false;
}

/* By itself, "name.*" as any name.N, or as one of "family.*". */
static bool is_named(const char *page, const char *name)
{
	size_t family_size = strcspn(name, ".") + 1;
	char *stem = mem_printf("%.*s", (int)strcspn(name, "*"), name);
	char *family = mem_printf("%.*s*", (int)family_size, name);
	bool is_there = strstr(page, stem) || (family_size <= strlen(name) && strstr(page, family));

	free(stem);
	free(family);
	return is_there;
}

static void every_key_has_its_place(void **state)
{
	const struct config_key *key;
	char *page = read_page();

	for (size_t at = 0; (key = config_key_at(at)); at++)
		if (key->kind != CONFIG_REFUSED && key->kind != CONFIG_FIXED &&
		    !is_other(key->name) && !is_named(page, key->name))
			fail_msg("zoo.cfg(5) says nothing of %s", key->name);
	free(page);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(every_key_has_its_place)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
