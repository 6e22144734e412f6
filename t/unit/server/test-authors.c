/* The authors that a leader names in its transactions. */
#include "replica/server/author.h"
#include "replica/tree/txn.h"
#include "src/zk/caller.h"
#include "src/zk/opcode.h"
#include "t/unit/server/server-fixture.h"

static struct fake_driver *start(void **state, bool has_digests)
{
	struct server_config config;

	server_config_init(&config);
	config.names_authors = true;
	config.digest_enabled = has_digests;
	config.timeout_min_ms = config.timeout_max_ms = 600000;
	server_start_anew(state, &config);
	(void)fake_connect(*state, 1);
	fake_create(*state, 1, "/a", "", 0);
	return *state;
}

static struct txn last_txn(const struct fake_driver *driver)
{
	struct txn txn;

	assert_int_equal(txn_decode(blob_bytes(driver->log[driver->log_count - 1]), &txn), 0);
	return txn;
}

static struct txn write_once(struct fake_driver *driver)
{
	fake_set_data(driver, 1, "/a", "x", -1);
	return last_txn(driver);
}

static void log_in(struct fake_driver *driver, const char *login)
{
	const struct zk_auth_packet packet = {.scheme = bytes_of_text("digest"),
					      .auth = bytes_of_text(login)};
	struct buf record = fake_record();

	zk_auth_packet_write(&record, &packet);
	fake_request(driver, 1, ZK_OP_AUTH, &record);
	buf_release(&record);
}

static void assert_names(struct txn txn, const char *ids)
{
	struct bytes found_address, found_ids;

	assert_int_equal(txn.author_zxid, txn.header.zxid);
	author_split(txn.author, &found_address, &found_ids);
	assert_true(bytes_equal_text(found_address, "127.0.0.1"));
	assert_true(bytes_equal_text(found_ids, ids));
}

static void later_writes_point_back_for_a_minute(void **state)
{
	for (int has_digests = 0; has_digests < 2; has_digests++) {
		struct fake_driver *driver = start(state, has_digests);
		struct txn first = last_txn(driver), second = write_once(driver);

		assert_names(first, "");
		assert_int_equal(second.author_zxid, first.header.zxid);
		assert_int_equal(bytes_size(second.author), 0);
		assert_int_equal(first.has_digest, has_digests);
		assert_int_equal(second.has_digest, has_digests);
		fake_advance(driver, 60000);
		assert_names(write_once(driver), "");
	}
}

static void a_login_is_named_without_its_credential(void **state)
{
	struct fake_driver *driver = start(state, true);

	log_in(driver, "alice:secret");
	assert_names(write_once(driver), "digest:alice");
	log_in(driver, "only-a-password");
	assert_names(write_once(driver), "digest:alice,digest:?");
}

static void a_name_cannot_pose_as_two_ids(void **state)
{
	struct fake_driver *driver = start(state, true);

	log_in(driver, "a,b\n:secret");
	assert_names(write_once(driver), "digest:a%2Cb%0A");
}

static void a_failed_write_is_not_pointed_to(void **state)
{
	struct fake_driver *driver = start(state, true);

	log_in(driver, "alice:secret");
	fake_delete(driver, 1, "/missing", -1);
	assert_int_equal(last_txn(driver).author_zxid, 0);
	assert_names(write_once(driver), "digest:alice");
}

static struct txn write_as(struct fake_driver *driver, const char *caller)
{
	const struct zk_set_data_request request = {bytes_of_text("/a"), bytes_of_text("x"), -1};
	struct buf record = fake_record();

	zk_set_data_request_write(&record, &request);
	zk_caller_write(&record, bytes_of_text(caller));
	fake_request(driver, 1, ZK_OP_SET_DATA, &record);
	buf_release(&record);
	return last_txn(driver);
}

static void a_caller_is_named_only_when_it_changes(void **state)
{
	for (int has_digests = 0; has_digests < 2; has_digests++) {
		struct fake_driver *driver = start(state, has_digests);
		struct txn first = write_as(driver, "web1 alice vi");

		assert_names(first, "");
		assert_true(bytes_equal_text(first.caller, "web1 alice vi"));
		assert_int_equal(write_as(driver, "web1 alice vi").author_zxid, first.header.zxid);
		assert_true(
			bytes_equal_text(write_as(driver, "web1 bob vi").caller, "web1 bob vi"));
		assert_names(write_once(driver), "");
		assert_int_equal(bytes_size(last_txn(driver).caller), 0);
	}
}

static void a_malformed_caller_is_not_the_one_before_it(void **state)
{
	struct fake_driver *driver = start(state, true);

	(void)write_as(driver, "web1 alice vi");
	assert_names(write_as(driver, "web1 digest:super vi"), "");
	assert_int_equal(bytes_size(last_txn(driver).caller), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(later_writes_point_back_for_a_minute),
		TEST(a_login_is_named_without_its_credential),
		TEST(a_name_cannot_pose_as_two_ids),
		TEST(a_failed_write_is_not_pointed_to),
		TEST(a_caller_is_named_only_when_it_changes),
		TEST(a_malformed_caller_is_not_the_one_before_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
