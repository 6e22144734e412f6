#include "src/sasl/jaas.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/sasl/principal.h"
#include "t/unit/lib/cmocka.h"

static void expect_error(const char *text, int line, const char *sentence)
{
	struct jaas jaas;

	assert_int_equal(jaas_parse(&jaas, text, strlen(text)), -EINVAL);
	assert_string_equal(jaas.error, sentence);
	assert_int_equal(jaas.error_line, line);
	jaas_release(&jaas);
}

static void the_file_of_the_manual_is_read(void **state)
{
	static const char text[] =
		"/* users\n * of SASL */\n"
		"Server {\n"
		"       org.apache.zookeeper.server.auth.DigestLoginModule required\n"
		"       user_super=\"adminsecret\" // the one\n"
		"       user_bob=\"bobsecret\";\n"
		"};\n"
		"Client {\r\n"
		"  com.sun.security.auth.module.Krb5LoginModule REQUIRED\r\n"
		"  useKeyTab=true keyTab=\"/path/to/client.keytab\" storeKey=true\r\n"
		"  useTicketCache=false principal=\"client@EXAMPLE.COM\";\r\n"
		"};\r\n";
	struct jaas jaas;
	const struct jaas_section *section;
	const struct jaas_module *module;

	assert_int_equal(jaas_parse(&jaas, text, strlen(text)), 0);
	assert_int_equal(jaas.section_count, 2);
	section = jaas_find(&jaas, "Server");
	assert_int_equal(section->module_count, 1);
	module = &section->modules[0];
	assert_string_equal(module->name, "org.apache.zookeeper.server.auth.DigestLoginModule");
	assert_int_equal(module->option_count, 2);
	assert_string_equal(jaas_option(module, "user_super"), "adminsecret");
	assert_string_equal(jaas_option(module, "user_bob"), "bobsecret");
	module = &jaas_find(&jaas, "Client")->modules[0];
	assert_string_equal(jaas_option(module, "keyTab"), "/path/to/client.keytab");
	assert_string_equal(jaas_option(module, "useTicketCache"), "false");
	assert_null(jaas_option(module, "usekeytab"));
	assert_null(jaas_find(&jaas, "server"));
	jaas_release(&jaas);
}

static void values_in_quotes_have_escapes(void **state)
{
	static const char text[] = "A{m optional a=\"\\\"\\\\\\t\\101\\377;}\" a.b-c=\"${\";"
				   "n sufficient;};B{};";
	struct jaas jaas;

	assert_int_equal(jaas_parse(&jaas, text, strlen(text)), 0);
	assert_string_equal(jaas_option(&jaas.sections[0].modules[0], "a"), "\"\\\tA\xc3\xbf;}");
	assert_string_equal(jaas_option(&jaas.sections[0].modules[0], "a.b-c"), "${");
	assert_int_equal(jaas.sections[0].module_count, 2);
	assert_int_equal(jaas.sections[1].module_count, 0);
	jaas_release(&jaas);
	assert_int_equal(jaas_parse(&jaas, "", 0), 0);
	assert_int_equal(jaas.section_count, 0);
	jaas_release(&jaas);
}

static void mistakes_are_named_with_their_line(void **state)
{
	expect_error("Server {\n m required\n user_a=\"b\"\n}", 4,
		     "an option or a semicolon is missing");
	expect_error("Server {\n m required user_a=\"b\";\n}", 3,
		     "a semicolon is missing after a section's closing brace");
	expect_error("Server {\n m needed;\n};", 2,
		     "a module's flag must be required, requisite, sufficient or optional");
	expect_error("Server\nm required;", 2, "a section has no opening brace");
	expect_error("A{};\nA{};", 2, "a section appears twice");
	expect_error("A{m required a b;};", 1, "an option has no equals sign");
	expect_error("A{m required a=/b;\n};", 2,
		     "an option has no value, or one that needs quotes");
	expect_error("A{m required a=\"b;\n};", 1, "a quote is not closed in its line");
	expect_error("A{m required a=\"\\0\";};", 1, "a quoted string contains a zero byte");
	expect_error("A{m required a=\"b\";", 1, "a module or a closing brace is missing");
	expect_error("{};", 1, "a section has no name");
}

/* expected NULL: it is refused. */
static void expect_expansion(const char *value, const char *expected)
{
	static const char flags[] = "-Xmx1g -Da=old -Dab=${a}\t-Da=x=1 -Dempty= -Duser.home=/h";
	char *text = mem_printf("A{m required k=\"%s\";};B{m required k=\"${none}\";};", value);
	struct error why;
	struct jaas jaas;

	assert_int_equal(jaas_parse(&jaas, text, strlen(text)), 0);
	assert_int_equal(jaas_expand(&jaas, "A", flags, &why), expected ? 0 : -EINVAL);
	if (expected) {
		assert_int_equal(jaas_expand(&jaas, "A", flags, &why), 0);
		assert_string_equal(jaas_option(&jaas.sections[0].modules[0], "k"), expected);
	} else {
		assert_non_null(strstr(why.text, "the value of k "));
	}
	jaas_release(&jaas);
	free(text);
}

static void properties_are_replaced_once_in_the_section_that_is_used(void **state)
{
	expect_expansion("<${a}${empty}>", "<x=1>");
	expect_expansion("${ab}", "${a}");
	expect_expansion("${user.home}${/}k", "/h/k");
	expect_expansion("${{a}} ${a} ${a", "${{a}} x=1 ${a");
	expect_expansion("", "");
	expect_expansion("${empty}", NULL);
	expect_expansion("a${none}", NULL);
	expect_expansion("${}", NULL);
}

static void expect_id(const char *name, const char *realm, bool without_host, bool without_realm,
		      const char *expected)
{
	const struct principal_rules rules = {realm, without_host, without_realm};
	char *id = principal_id(name, &rules);

	assert_string_equal(id, expected);
	free(id);
}

static void a_principal_is_called_as_the_configuration_says(void **state)
{
	expect_id("bob", "", true, true, "bob");
	expect_id("bob/x", "R", true, true, "bob/x");
	expect_id("bob/host@R", "R", false, false, "bob/host@R");
	expect_id("bob/host@R", "R", true, false, "bob@R");
	expect_id("bob/host@R", "R", false, true, "bob/host");
	expect_id("bob/host@R", "R", true, true, "bob");
	/* Somebody else's bob. */
	expect_id("bob@S", "R", true, true, "bob@S");
	expect_id("a/b/c@R", "R", true, true, "a/b/c@R");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_file_of_the_manual_is_read),
		cmocka_unit_test(values_in_quotes_have_escapes),
		cmocka_unit_test(mistakes_are_named_with_their_line),
		cmocka_unit_test(properties_are_replaced_once_in_the_section_that_is_used),
		cmocka_unit_test(a_principal_is_called_as_the_configuration_says),
	};

	return cmocka_run_group_tests_name("jaas", tests, NULL, NULL);
}
