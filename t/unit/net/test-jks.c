/* Java's own key store, as keytool made it: a key of localhost, and a certificate of authority. */
#include <errno.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/tls/credentials.h"
#include "t/unit/lib/cmocka.h"

static char *sample_path(void)
{
	const char *srcdir = getenv("srcdir");

	return mem_printf("%s/t/fuzz/regressions/jks/made-by-keytool", srcdir ? srcdir : ".");
}

static void assert_named(const struct credentials *credentials, int at, const char *expected)
{
	const X509_NAME *name = X509_get_subject_name(sk_X509_value(credentials->certificates, at));
	char *text = X509_NAME_oneline(name, NULL, 0);

	assert_string_equal(text, expected);
	OPENSSL_free(text);
}

static void a_password_opens_the_key(void **state)
{
	struct credentials credentials;
	char *path = sample_path();
	struct error why;

	(void)state;
	assert_int_equal(credentials_read(&credentials, path, "secret", &why), 0);
	assert_int_equal(sk_X509_num(credentials.certificates), 2);
	assert_named(&credentials, 0, "/CN=localhost");
	assert_named(&credentials, 1, "/CN=authority");
	assert_int_equal(
		X509_check_private_key(sk_X509_value(credentials.certificates, 0), credentials.key),
		1);
	credentials_release(&credentials);
	free(path);
}

static void certificates_need_no_password(void **state)
{
	struct credentials credentials;
	char *path = sample_path();
	struct error why;

	(void)state;
	assert_int_equal(credentials_read(&credentials, path, NULL, &why), 0);
	assert_int_equal(sk_X509_num(credentials.certificates), 2);
	assert_null(credentials.key);
	assert_int_equal(sk_X509_num(credentials.trusted), 1);
	assert_int_equal(
		X509_check_host(sk_X509_value(credentials.trusted, 0), "authority", 0, 0, NULL), 1);
	credentials_release(&credentials);
	free(path);
}

static void expect_refusal(const char *path, const char *password, const char *expected)
{
	struct credentials credentials;
	struct error why;

	assert_int_equal(credentials_read(&credentials, path, password, &why), -EINVAL);
	if (!strstr(why.text, expected))
		fail_msg("\"%s\", without \"%s\"", why.text, expected);
}

static void a_wrong_password_is_said(void **state)
{
	char *path = sample_path();

	(void)state;
	expect_refusal(path, "Secret", "the password is wrong");
	expect_refusal(path,
		       "s\xc3\xa9"
		       "cret",
		       "the password is wrong");
	free(path);
}

static void write_file(const char *path, const char *content, size_t size)
{
	FILE *file = fopen(path, "wb");

	assert_non_null(file);
	assert_int_equal(fwrite(content, 1, size, file), size);
	assert_int_equal(fclose(file), 0);
}

static void a_damaged_one_is_refused(void **state)
{
	static const char path[] = "test-jks.store";

	(void)state;
	write_file(path, "\xfe\xed\xfe\xed\0\0\0\2\0\0\0\1", 12);
	expect_refusal(path, NULL, "is damaged");
	write_file(path, "\xfe\xed\xfe\xed\0\0\0\3\0\0\0\0....................", 32);
	expect_refusal(path, NULL, "is damaged");
	expect_refusal(path, "secret", "is damaged");
	write_file(path, "\xce\xce\xce\xce\0\0\0\2\0\0\0\0....................", 32);
	expect_refusal(path, "secret", "keytool -importkeystore -srckeystore test-jks.store");
	assert_int_equal(remove(path), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_password_opens_the_key),
		cmocka_unit_test(certificates_need_no_password),
		cmocka_unit_test(a_wrong_password_is_said),
		cmocka_unit_test(a_damaged_one_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
