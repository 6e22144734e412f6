/* What a configuration says of who is who: providers, schemes that are enforced, SASL. */
#include <errno.h>
#include <string.h>

#include "replica/config/configuration_impl.h"
#include "t/unit/lib/cmocka.h"
#include "t/unit/zkfsd/config-fixture.h"

#define CLASS(name) "org.apache.zookeeper.server.auth." name "AuthenticationProvider"

static void providers_are_those_of_the_last_value_of_each_key(void **state)
{
	static const char text[] = MINIMAL "authProvider.1=" CLASS(
		"Digest") "\n"
			  "authProvider.e=" CLASS("Ensemble") "\n"
							      "ensembleAuthName=here\n";
	struct config config;

	config_init(&config);
	assert_int_equal(
		config_parse_jvm_flags(&config, "-Dzookeeper.authProvider.1=" CLASS("Ensemble")),
		0);
	assert_int_equal(config_parse(&config, "zoo.cfg", text, strlen(text)), 0);
	assert_int_equal(config_check(&config), 0);
	assert_int_equal(config.auth_providers.count, 2);
	assert_string_equal(config.auth_providers.items[0].key, "authProvider.1");
	assert_string_equal(config.auth_providers.items[0].value, CLASS("Digest"));
	assert_int_equal(config.auth.providers, AUTH_ENSEMBLE);
	assert_string_equal(config.auth.ensemble_names, "here");
	assert_int_equal(config.warning_count, 0);
	config_release(&config);
	expect_error(MINIMAL "authProvider.1=org.example.Auth\n",
		     "zoo.cfg:3: authProvider.1: 'org.example.Auth' is not one of the supported "
		     "values: " CLASS("Digest") " " CLASS("IP") " " CLASS("Ensemble") " " CLASS(
			     "SASL") " " CLASS("X509"));
}

static void a_digest_algorithm_is_one_of_javas(void **state)
{
	struct config config;

	assert_int_equal(
		parse(&config, MINIMAL "DigestAuthenticationProvider.digestAlg=SHA3-256\n"), 0);
	assert_ptr_equal(config.auth.digest, auth_digest_find("SHA3-256"));
	config_release(&config);
	expect_error(MINIMAL "DigestAuthenticationProvider.digestAlg=SHA-3\n",
		     "zoo.cfg: DigestAuthenticationProvider.digestAlg: there is no algorithm "
		     "'SHA-3'");
}

static void schemes_that_are_enforced_must_be_there(void **state)
{
	struct config config;

	assert_int_equal(parse(&config, MINIMAL "enforce.auth.enabled=true\n"
						"enforce.auth.schemes=digest, ip\n"),
			 0);
	assert_string_equal(config.enforced_schemes, "digest, ip");
	config_release(&config);
	assert_int_equal(
		parse(&config, MINIMAL "enforce.auth.enabled=false\nenforce.auth.schemes=digest\n"),
		0);
	assert_null(config.enforced_schemes);
	config_release(&config);
	expect_error(MINIMAL "enforce.auth.enabled=true\n",
		     "zoo.cfg: enforce.auth.schemes: is missing, and enforce.auth.enabled is true");
	expect_error(MINIMAL "enforce.auth.enabled=true\nenforce.auth.schemes=ip,sasl\n",
		     "zoo.cfg: enforce.auth.schemes: 'sasl' is not the scheme of any configured "
		     "authProvider.N");
}

static void sasl_needs_what_it_is_made_of(void **state)
{
	static const char text[] = "Server{m required;};QuorumServer{m required;};";
	struct config config;

	expect_error(MINIMAL "sessionRequireClientSASLAuth=true\n",
		     "zoo.cfg: sessionRequireClientSASLAuth: true needs an authProvider.N that is "
		     "the class " CLASS("SASL"));
	assert_int_equal(parse(&config, MINIMAL
			       "sessionRequireClientSASLAuth=true\n"
			       "authProvider.1=" CLASS("SASL") "\n"
							       "superUser=a\nsuperUser.2=b\n"),
			 0);
	assert_string_equal(config.enforced_schemes, "sasl");
	assert_string_equal(config.sasl_super_names[0], "a");
	assert_string_equal(config.sasl_super_names[1], "b");
	assert_null(config.sasl_super_names[2]);
	assert_int_equal(config_parse_jaas(&config, "jaas", text, strlen(text)), 0);
	assert_string_equal(config.client_login->name, "Server");
	config_release(&config);

	expect_error(MINIMAL "quorum.auth.enableSasl=true\nquorum.auth.serverRequireSasl=true\n",
		     "zoo.cfg: quorum.auth.serverRequireSasl: true needs "
		     "quorum.auth.learnerRequireSasl=true");
	expect_error(MINIMAL "quorum.auth.learnerRequireSasl=true\n",
		     "zoo.cfg: quorum.auth.learnerRequireSasl: true needs "
		     "quorum.auth.enableSasl=true");
	assert_int_equal(parse(&config, MINIMAL "quorum.auth.enableSasl=true\n"), 0);
	assert_int_equal(config_parse_jaas(&config, "jaas", text, strlen(text)), -EINVAL);
	assert_string_equal(config.error,
			    "zoo.cfg: quorum.auth.enableSasl: true needs a section QuorumLearner "
			    "of the JAAS file that -Djava.security.auth.login.config names");
	config_release(&config);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(providers_are_those_of_the_last_value_of_each_key),
		cmocka_unit_test(a_digest_algorithm_is_one_of_javas),
		cmocka_unit_test(schemes_that_are_enforced_must_be_there),
		cmocka_unit_test(sasl_needs_what_it_is_made_of),
	};

	return cmocka_run_group_tests_name("config, identity", tests, NULL, NULL);
}
