/* What the server does with SASL tokens, whoever looks at them, and whom it sends away. */
#include <string.h>

#include "src/zk/opcode.h"
#include "t/unit/server/server-fixture.h"

static void start_with_sasl(void **state, const char *enforced_schemes, bool keeps_failed)
{
	static const char *const super_users[] = {"root", NULL};
	struct server_config config;

	server_config_init(&config);
	config.has_sasl = true;
	config.auth.providers = AUTH_SASL;
	config.enforced_schemes = enforced_schemes;
	config.keeps_sasl_failed = keeps_failed;
	config.sasl_super_users = super_users;
	server_start_anew(state, &config);
}

static void send_token(struct fake_driver *driver, connection_id_t id)
{
	const struct zk_sasl_token token = {.token = bytes_of_text("token")};
	struct buf record = fake_record();

	zk_sasl_token_write(&record, &token);
	fake_request(driver, id, ZK_OP_SASL, &record);
}

static void expect_token(struct fake_driver *driver, connection_id_t id, int32_t err,
			 const char *text)
{
	struct zk_sasl_token token;
	struct jute_reader reader;
	struct fake_reply reply;

	assert_true(fake_take_reply(driver, id, &reply));
	assert_int_equal(reply.header.err, err);
	assert_int_equal(reply.header.zxid, 0);
	jute_reader_init(&reader, reply.body.data, bytes_size(reply.body), 1 << 20);
	zk_sasl_token_read(&reader, &token);
	assert_int_equal(reader.error, 0);
	assert_true(bytes_equal_text(token.token, text));
}

/* The ids that the connection has, beside its address. */
static void expect_ids(struct fake_driver *driver, connection_id_t id, int32_t count)
{
	struct jute_reader reader;
	struct fake_reply reply;

	fake_request_bare(driver, id, ZK_OP_WHO_AM_I);
	assert_true(fake_take_reply(driver, id, &reply));
	jute_reader_init(&reader, reply.body.data, bytes_size(reply.body), 1 << 20);
	assert_int_equal(jute_read_int(&reader), 1 + count);
}

static void test_what_follows_a_token_waits_for_its_answer(void **state)
{
	const struct server_sasl_step more = {.token = bytes_of_text("more"), .id = BYTES_NULL};
	const struct server_sasl_step end = {.token = BYTES_NULL, .id = bytes_of_text("bob")};
	struct fake_driver *driver;

	start_with_sasl(state, NULL, false);
	driver = *state;
	(void)fake_connect(driver, 1);
	send_token(driver, 1);
	assert_true(driver->connections[1].is_paused);
	fake_create(driver, 1, "/a", "x", 0);
	fake_expect_nothing(driver, 1);
	fake_sasl(driver, 1, &more);
	expect_token(driver, 1, ZK_OK, "more");
	assert_int_equal(fake_take_code(driver, 1), ZK_OK);
	assert_false(driver->connections[1].is_paused);
	expect_ids(driver, 1, 0);
	send_token(driver, 1);
	fake_sasl(driver, 1, &end);
	expect_token(driver, 1, ZK_OK, NULL);
	expect_ids(driver, 1, 1);
}

static void test_a_superuser_is_super(void **state)
{
	const struct server_sasl_step end = {.token = BYTES_NULL, .id = bytes_of_text("root")};

	start_with_sasl(state, NULL, false);
	(void)fake_connect(*state, 1);
	send_token(*state, 1);
	fake_sasl(*state, 1, &end);
	expect_token(*state, 1, ZK_OK, NULL);
	expect_ids(*state, 1, 2);
}

static void test_who_fails_is_sent_away_or_not(void **state)
{
	const struct server_sasl_step failed = {
		.has_failed = true, .token = BYTES_NULL, .id = BYTES_NULL};
	static const struct {
		const char *schemes;
		bool keeps_failed;
		int32_t err;
	} cases[] = {
		{NULL, false, ZK_AUTHFAILED},
		{NULL, true, ZK_OK},
		{"ip", true, ZK_OK},
		{"ip, sasl", true, ZK_SESSIONCLOSEDREQUIRESASLAUTH},
		{"sasl", false, ZK_SESSIONCLOSEDREQUIRESASLAUTH},
	};

	for (size_t at = 0; at < sizeof(cases) / sizeof(cases[0]); at++) {
		start_with_sasl(state, cases[at].schemes, cases[at].keeps_failed);
		(void)fake_connect(*state, 1);
		send_token(*state, 1);
		fake_sasl(*state, 1, &failed);
		expect_token(*state, 1, cases[at].err, NULL);
		assert_int_equal(fake_is_closed(*state, 1), cases[at].err != ZK_OK);
	}
}

static void test_who_is_nobody_may_ask_for_nothing(void **state)
{
	struct fake_driver *driver;

	start_with_sasl(state, "digest,sasl", false);
	driver = *state;
	(void)fake_connect(driver, 1);
	fake_create(driver, 1, "/a", "x", 0);
	assert_int_equal(fake_take_code(driver, 1), ZK_SESSIONCLOSEDREQUIRESASLAUTH);
	assert_true(fake_is_closed(driver, 1));
}

static void test_a_client_may_go_before_its_answer(void **state)
{
	const struct server_sasl_step end = {.token = BYTES_NULL, .id = bytes_of_text("bob")};

	start_with_sasl(state, NULL, false);
	(void)fake_connect(*state, 1);
	send_token(*state, 1);
	fake_close(*state, 1);
	fake_sasl(*state, 1, &end);
	(void)fake_connect(*state, 2);
	expect_ids(*state, 2, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_what_follows_a_token_waits_for_its_answer),
		TEST(test_a_superuser_is_super),
		TEST(test_who_fails_is_sent_away_or_not),
		TEST(test_who_is_nobody_may_ask_for_nothing),
		TEST(test_a_client_may_go_before_its_answer),
	};

	return cmocka_run_group_tests_name("server, SASL", tests, NULL, NULL);
}
