#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/sasl/exchange.h"
#include "t/unit/lib/cmocka.h"

/* Both sides of SASL, by DIGEST-MD5. */

#define DIGEST "org.apache.zookeeper.server.auth.DigestLoginModule required "

static struct login *log_in(const char *options, enum login_side side, bool lets_act_for_others)
{
	const struct login_options login_options = {
		.side = side,
		.service = "zookeeper",
		.host = "zk-sasl-md5",
		.lets_act_for_others = lets_act_for_others,
	};
	char *text = mem_printf("S{" DIGEST "%s;};", options);
	struct jaas jaas;
	struct login *login;
	struct error why;

	assert_int_equal(jaas_parse(&jaas, text, strlen(text)), 0);
	assert_int_equal(login_new(&jaas.sections[0], &login_options, &login, &why), 0);
	assert_true(exchange_is_possible(login));
	jaas_release(&jaas);
	free(text);
	return login;
}

/* As the two sides are done with each other: how the accepting one ends. */
static enum exchange_outcome hold(struct exchange *client, struct exchange *server)
{
	struct bytes token = bytes_of("", 0);
	enum exchange_outcome outcome;

	assert_int_equal(exchange_step(client, token, &token), EXCHANGE_GOES_ON);
	assert_true(bytes_is_null(token));
	outcome = exchange_step(server, bytes_of("", 0), &token);
	while (outcome == EXCHANGE_GOES_ON) {
		enum exchange_outcome other = exchange_step(client, token, &token);

		assert_int_equal(other, EXCHANGE_GOES_ON);
		outcome = exchange_step(server, token, &token);
		if (outcome == EXCHANGE_DONE)
			assert_int_equal(exchange_step(client, token, &token), EXCHANGE_DONE);
	}
	return outcome;
}

static void expect(const char *client_options, enum exchange_outcome expected)
{
	struct login *users =
		log_in("user_bob=\"bobsecret\" user_u=\"\xc3\xbc\"", LOGIN_ACCEPTS, true);
	struct login *user = log_in(client_options, LOGIN_CONNECTS, true);
	struct exchange *server = exchange_accept(users);
	struct exchange *client = exchange_connect(user, NULL, NULL);
	struct bytes token;

	assert_int_equal(hold(client, server), expected);
	if (expected == EXCHANGE_DONE)
		assert_non_null(strstr(client_options, exchange_peer(server)));
	else
		assert_true(*exchange_error(server));
	assert_null(strstr(exchange_error(server), "secret"));
	/* An exchange that is over does not begin anew. */
	assert_int_equal(exchange_step(server, bytes_of("", 0), &token), EXCHANGE_FAILED);
	exchange_free(server);
	exchange_free(client);
	login_free(users);
	login_free(user);
}

static void a_user_with_the_password_gets_in(void **state)
{
	expect("username=\"bob\" password=\"bobsecret\"", EXCHANGE_DONE);
	expect("username=\"u\" password=\"\xc3\xbc\"", EXCHANGE_DONE);
}

static void others_do_not(void **state)
{
	expect("username=\"bob\" password=\"secret\"", EXCHANGE_FAILED);
	expect("username=\"eve\" password=\"bobsecret\"", EXCHANGE_FAILED);
}

/* What is no answer to a challenge ends it, however long it is. */
static void an_exchange_has_an_end(void **state)
{
	struct login *users = log_in("user_bob=\"bobsecret\"", LOGIN_ACCEPTS, true);
	char *garbage = mem_zalloc(1 << 20);
	struct bytes token;

	memset(garbage, ',', 1 << 20);
	for (size_t size = 0; size <= 1 << 20; size = size * 32 + 1) {
		struct exchange *server = exchange_accept(users);

		assert_int_equal(exchange_step(server, bytes_of("", 0), &token), EXCHANGE_GOES_ON);
		assert_int_equal(exchange_step(server, bytes_of(garbage, size), &token),
				 EXCHANGE_FAILED);
		exchange_free(server);
	}
	free(garbage);
	login_free(users);
}

static void a_section_that_is_none_is_refused(void **state)
{
	static const char text[] = "A{org.example.Login required;};B{};";
	const struct login_options options = {.side = LOGIN_ACCEPTS, .service = "a", .host = "b"};
	struct jaas jaas;
	struct login *login;
	struct error why;

	assert_int_equal(jaas_parse(&jaas, text, strlen(text)), 0);
	assert_true(login_new(&jaas.sections[0], &options, &login, &why) < 0);
	assert_non_null(strstr(why.text, "org.example.Login"));
	assert_true(login_new(&jaas.sections[1], &options, &login, &why) < 0);
	jaas_release(&jaas);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_user_with_the_password_gets_in),
		cmocka_unit_test(others_do_not),
		cmocka_unit_test(an_exchange_has_an_end),
		cmocka_unit_test(a_section_that_is_none_is_refused),
	};

	return cmocka_run_group_tests_name("sasl", tests, NULL, NULL);
}
