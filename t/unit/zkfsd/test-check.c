#include <stdlib.h>
#include <string.h>

#include "replica/config/config_show.h"
#include "replica/zkfsd/check.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

/* What it says of a text, for the caller to free. */
static char *check(const char *text, int64_t myid)
{
	struct config config;
	struct buf buf;
	char *said;

	config_init(&config);
	config.myid = myid;
	assert_int_equal(config_parse(&config, "zoo.cfg", text, strlen(text)), 0);
	assert_int_equal(config_check(&config), 0);
	buf_init(&buf, 1 << 16);
	check_write(&config, &buf);
	assert_int_equal(buf.error, 0);
	said = bytes_dup(buf_bytes(&buf));
	buf_release(&buf);
	config_release(&config);
	return said;
}

static void expect_lines(const char *text, int64_t myid, const char *const *lines)
{
	char *said = check(text, myid);

	for (; *lines; lines++)
		if (!strstr(said, *lines))
			fail_msg("'%s' is not in:\n%s", *lines, said);
	free(said);
}

static void a_server_alone_tells_its_values_with_defaults(void **state)
{
	static const char *const lines[] = {
		"# serves alone\n",
		"# dataDir is not there yet\n",
		"\ndataDir=/not there\n",
		"\ntickTime=3000\n",
		"\nmaxSessionTimeout=60000\n",
		"\njute.maxbuffer=2000000\n",
		"\nskipACL=no\n",
		"\ndigest.enabled=true\n",
		"\n4lw.commands.whitelist=ruok, mntr\n",
		NULL,
	};

	expect_lines("dataDir=/not there\nclientPort=2181\njute.maxbuffer=2000000\n"
		     "4lw.commands.whitelist=ruok, mntr\n",
		     -1, lines);
}

static void a_secret_is_not_told(void **state)
{
	char *said = check("dataDir=/d\nclientPort=1\n"
			   "DigestAuthenticationProvider.superDigest=super:hash\n",
			   -1);

	assert_non_null(strstr(said, "# DigestAuthenticationProvider.superDigest is set\n"));
	assert_null(strstr(said, "super:hash"));
	free(said);
}

static void a_shown_configuration_has_no_secret(void **state)
{
	static const char text[] = "# as it was\n"
				   "dataDir=/d\n"
				   "#ssl.keyStore.password=one\n"
				   "  ssl.trustStore.password : tw\\\no\n"
				   "DigestAuthenticationProvider.superDigest=super:three\n"
				   "my.pass\\u0077ord four\n"
				   "clientPort=1";
	struct buf shown;
	char *said;

	buf_init(&shown, 1 << 16);
	config_hide_secrets(text, strlen(text), &shown);
	said = bytes_dup(buf_bytes(&shown));
	assert_string_equal(said, "# as it was\n"
				  "dataDir=/d\n"
				  "#ssl.keyStore.password=********\n"
				  "ssl.trustStore.password=********\n"
				  "DigestAuthenticationProvider.superDigest=********\n"
				  "my.password=********\n"
				  "clientPort=1");
	free(said);
	buf_release(&shown);
}

static void expect_shown(const char *text, size_t size, const char *expected)
{
	struct buf shown;
	char *said;

	buf_init(&shown, 4096);
	config_hide_secrets(text, size, &shown);
	said = bytes_dup(buf_bytes(&shown));
	assert_string_equal(said, expected);
	free(said);
	buf_release(&shown);
}

static void a_secret_is_hidden_however_it_is_written(void **state)
{
	static const char *const texts[][2] = {
		{"# dir C:\\\nssl.keyStore.password=x\n",
		 "# dir C:\\\nssl.keyStore.password=********\n"},
		{"ssl.keyStore.password=\\\r\n x\r\na=b", "ssl.keyStore.password=********\na=b"},
		{"a=b\rssl.keyStore.password x\r", "a=b\rssl.keyStore.password=********\n"},
		{"ssl.keyStore.pass\\\n word:x", "ssl.keyStore.password=********\n"},
		{"ssl.keyStore.p\\u0061ssword=x", "ssl.keyStore.password=********\n"},
		{"ssl.keyStore.pasword=x", "ssl.keyStore.pasword=********\n"},
		{"a=b\\\nssl.keyStore.password=x", "a=********\n"},
		{"ssl.keyStore.password=x\\u", "********\n"},
		{"#my.password=\\\n#  x\n# b", "#my.password=********\n# b"},
		{"# old superDigest: super:x", "#********\n"},
		{"# Keep the password safe.\n", "# Keep the password safe.\n"},
	};
	static const char utf16[] = "\xff\xfe"
				    "s\0e\0c\0r\0e\0t\0=\0x\0";

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		expect_shown(texts[i][0], strlen(texts[i][0]), texts[i][1]);
	expect_shown(utf16, sizeof(utf16) - 1, "secret=********\n");
}

static const char ensemble[] = "dataDir=/usr\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n"
			       "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer\n";

static void a_member_tells_who_it_is(void **state)
{
	static const char *const lines[] = {
		"# is server 3, an observer, of an ensemble of 3 with 2 voters\n",
		"# dataDir has no server's data\n",
		"\nserver.3=c:1:2:observer\n",
		NULL,
	};

	expect_lines(ensemble, 3, lines);
}

static void what_it_says_is_a_configuration_that_says_the_same(void **state)
{
	char *once = check(ensemble, 1);
	char *twice = check(once, 1);

	assert_string_equal(once, twice);
	free(once);
	free(twice);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_server_alone_tells_its_values_with_defaults),
		cmocka_unit_test(a_secret_is_not_told),
		cmocka_unit_test(a_shown_configuration_has_no_secret),
		cmocka_unit_test(a_secret_is_hidden_however_it_is_written),
		cmocka_unit_test(a_member_tells_who_it_is),
		cmocka_unit_test(what_it_says_is_a_configuration_that_says_the_same),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
