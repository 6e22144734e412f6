/* A closed server: each opcode has a rule, ancestors hide their contents, sessions are private. */
#include <stdio.h>
#include <string.h>

#include "replica/tree/prep.h"
#include "src/zk/first_version.h"
#include "src/zk/grants.h"
#include "src/zk/unreported.h"
#include "t/unit/lib/sample-request.h"
#include "t/unit/server/server-fixture.h"

enum { BOSS = 1, WEB, OTHER, OPCODE_MAX = UINT16_MAX };

#define BOSS_ROW "x509:CN=boss\tadmin\n"
#define WEB_ROWS                                                                                   \
	"x509:CN=web\tread\t/top/read\n"                                                           \
	"x509:CN=web\tregister\t/top/register\n"                                                   \
	"x509:CN=web\twrite\t/top/write\n"

struct login {
	session_id_t id;
	uint8_t password[ZK_PASSWORD_SIZE];
};

static struct zk_grants *initial;
static char last_log[1024];

static void keep_log(enum log_level level, const char *text, void *data)
{
	(void)snprintf(last_log, sizeof(last_log), "%s", text);
}

/* The ID is 0 if the server has refused the session. */
static struct login resume(struct fake_driver *driver, connection_id_t id, const char *subject,
			   struct login login)
{
	const struct zk_connect_request request = {
		.timeout_ms = 40000,
		.session_id = login.id,
		.password = bytes_of(login.password, sizeof(login.password))};
	struct zk_connect_response response;
	struct buf record = fake_record();
	struct jute_reader reader;
	struct bytes frame;

	if (driver->connections[id].is_open)
		fake_close(driver, id);
	fake_open(driver, id, "10.0.0.1");
	if (subject)
		server_connection_certified(driver->server, id, subject);
	zk_connect_request_write(&record, &request);
	fake_send(driver, id, buf_bytes(&record));
	buf_release(&record);
	frame = fake_take_frame(driver, id);
	jute_reader_init(&reader, (const uint8_t *)frame.data + 4, bytes_size(frame) - 4, 100);
	zk_connect_response_read(&reader, &response);
	login.id = response.session_id;
	memcpy(login.password, response.password.data, sizeof(login.password));
	return login;
}

static struct login log_in(struct fake_driver *driver, connection_id_t id, const char *subject)
{
	struct login login = resume(driver, id, subject, (struct login){0});

	fake_read(driver, id, ZK_OP_GET_DATA, ZK_KEEPER_FLAGS_PATH, false);
	assert_int_equal(fake_take_code(driver, id), ZK_OK);
	return login;
}

static int32_t create(struct fake_driver *driver, connection_id_t id, const char *path,
		      int32_t flags)
{
	fake_create(driver, id, path, "secret", flags);
	return fake_take_code(driver, id);
}

static int32_t set(struct fake_driver *driver, connection_id_t id, const char *path,
		   const char *value)
{
	fake_set_data(driver, id, path, value, -1);
	return fake_take_code(driver, id);
}

static int32_t remove_znode(struct fake_driver *driver, connection_id_t id, const char *path)
{
	fake_delete(driver, id, path, -1);
	return fake_take_code(driver, id);
}

static struct budget_plan small_plan(void)
{
	const struct budget budget = {.size = 384 << 20, .clients_size_max = 96 << 20};

	return budget_divide(&budget, &(struct budget_use){0});
}

static void get_no_ensemble(void *data, struct ensemble_view *ret_view)
{
	*ret_view = (struct ensemble_view){0};
}

static struct fake_driver *start_with(void **state, const char *rows, uint8_t seed)
{
	struct zk_grants *former = initial;
	struct server_config config;
	struct error error;

	server_config_init(&config);
	config.extended_types = true;
	config.auth.x509_super_user = "CN=super";
	config.get_ensemble = get_no_ensemble;
	config.log = keep_log;
	config.grants.seed[0] = seed;
	config.grants.initial = initial =
		rows ? zk_grants_parse(bytes_of_text(rows), &error) : NULL;
	server_start_anew(state, &config);
	zk_grants_unref(former);
	last_log[0] = '\0';
	return *state;
}

static struct fake_driver *start(void **state)
{
	static const char *const paths[] = {"/top",          "/top/read",  "/top/read2",
					    "/top/register", "/top/write", "/other"};
	struct fake_driver *driver = start_with(state, BOSS_ROW WEB_ROWS, 1);

	log_in(driver, BOSS, "CN=boss");
	for (size_t at = 0; at < sizeof(paths) / sizeof(paths[0]); at++)
		assert_int_equal(create(driver, BOSS, paths[at], ZK_PERSISTENT), ZK_OK);
	log_in(driver, WEB, "CN=web");
	return driver;
}

/* Return the code of the reply, or of the first part of a multi. */
static int32_t try_sample(struct fake_driver *driver, int32_t outer, int32_t opcode,
			  const char *path)
{
	struct buf record = fake_record();
	struct zk_multi_header first;
	struct jute_reader reader;
	struct fake_reply reply;

	if (outer != opcode) {
		sample_multi_write(&record, opcode, (const char *[]){path, NULL});
	} else if (opcode == ZK_OP_ADD_WATCH) {
		jute_write_ustring(&record, bytes_of_text(path));
		jute_write_int(&record, ZK_WATCH_PERSISTENT);
	} else if (opcode == ZK_OP_RECONFIG) {
		zk_reconfig_request_write(&record, &(struct zk_reconfig_request){0});
	} else {
		sample_request_write(&record, opcode, path);
	}
	fake_request(driver, WEB, outer, &record);
	buf_release(&record);
	do
		assert_true(fake_take_reply(driver, WEB, &reply));
	while (reply.header.xid == ZK_XID_NOTIFICATION);
	if (outer == opcode || reply.header.err != ZK_OK)
		return reply.header.err;
	jute_reader_init(&reader, reply.body.data, bytes_size(reply.body), INT32_MAX);
	zk_multi_header_read(&reader, &first);
	return first.err;
}

/* ---- the rule of each opcode ---- */

enum { NO_RULE = -1 };

/* A new opcode fails the test until it is listed here. */
static int needed_right(int32_t opcode)
{
	switch (opcode) {
	case ZK_OP_EXISTS:
	case ZK_OP_GET_DATA:
	case ZK_OP_GET_ACL:
	case ZK_OP_GET_CHILDREN:
	case ZK_OP_GET_CHILDREN2:
	case ZK_OP_ADD_WATCH:
	case ZK_OP_CHECK:
	case ZK_OP_CHECK_NOT_EXISTS:
	case ZK_OP_CHECK_STAT:
		return ZK_RIGHT_PASS;
	case ZK_OP_GET_ALL_CHILDREN_NUMBER:
	case ZK_OP_FILTERED_LIST:
	case ZK_OP_LIST_WITH_DATA:
	case ZK_OP_LIST_RECURSIVE:
		return ZK_RIGHT_READ;
	case ZK_OP_CREATE:
	case ZK_OP_CREATE2:
	case ZK_OP_CREATE_CONTAINER:
	case ZK_OP_CREATE_TTL:
	case ZK_OP_CREATE_IF_NOT_EXISTS:
	case ZK_OP_DELETE:
	case ZK_OP_TRY_REMOVE:
	case ZK_OP_REMOVE_RECURSIVE:
	case ZK_OP_SET_DATA:
	case ZK_OP_SET_ACL:
	case ZK_OP_SET_ACL_IF:
		return ZK_RIGHT_WRITE;
	case ZK_OP_RECONFIG:
	case ZK_OP_DELETE_CONTAINER:
	case ZK_OP_SHED:
		return ZK_RIGHT_ADMIN;
	/* These concern only the own session. */
	case ZK_OP_PING:
	case ZK_OP_SYNC:
	case ZK_OP_AUTH:
	case ZK_OP_SASL:
	case ZK_OP_WHO_AM_I:
	case ZK_OP_RECALL:
	case ZK_OP_GET_EPHEMERALS:
	case ZK_OP_CHECK_WATCHES:
	case ZK_OP_REMOVE_WATCHES:
	case ZK_OP_NOTIFICATION:
	/* These have tests of their own. A single server has no handover; t4413 tries it. */
	case ZK_OP_MULTI:
	case ZK_OP_MULTI_READ:
	case ZK_OP_SET_WATCHES:
	case ZK_OP_SET_WATCHES2:
	case ZK_OP_ENSEMBLE:
	case ZK_OP_HANDOVER:
		return ZK_RIGHT_NONE;
	default:
		return NO_RULE;
	}
}

static void expect_rule(void **state, int32_t outer, int32_t opcode)
{
	static const struct {
		const char *path, *new_path;
		enum zk_right right;
	} places[] = {
		{"/other", "/other/new", ZK_RIGHT_NONE},
		{"/missing", "/missing/new", ZK_RIGHT_NONE},
		{"/top/read2", "/top/read2/new", ZK_RIGHT_NONE},
		{ZK_GRANTS_PATH, "/zookeeper/new", ZK_RIGHT_NONE},
		{"/top", "/top/new", ZK_RIGHT_PASS},
		{"/top/read", "/top/read/new", ZK_RIGHT_READ},
		{"/top/register", "/top/register/new", ZK_RIGHT_REGISTER},
		{"/top/write", "/top/write/new", ZK_RIGHT_WRITE},
	};
	struct fake_driver *driver = start(state);

	for (size_t at = 0; at < sizeof(places) / sizeof(places[0]); at++) {
		const char *path =
			zk_opcode_is_create(opcode) ? places[at].new_path : places[at].path;
		int32_t code = try_sample(driver, outer, opcode, path);

		if ((code == ZK_NOAUTH) != ((int)places[at].right < needed_right(opcode)))
			fail_msg("%s of %s in %s gives %d", zk_opcode_name(opcode), path,
				 zk_opcode_name(outer), code);
	}
}

static void each_opcode_follows_its_rule(void **state)
{
	for (int32_t opcode = 0; opcode <= OPCODE_MAX; opcode++) {
		if (strcmp(zk_opcode_name(opcode), "unknown") == 0 ||
		    needed_right(opcode) == ZK_RIGHT_NONE)
			continue;
		if (needed_right(opcode) == NO_RULE)
			fail_msg("%s has no rule", zk_opcode_name(opcode));
		if (opcode != ZK_OP_CHECK)
			expect_rule(state, opcode, opcode);
		if (zk_opcode_is(opcode, ZK_OPCODE_IN_MULTI))
			expect_rule(state, ZK_OP_MULTI, opcode);
		if (zk_opcode_is(opcode, ZK_OPCODE_IN_KEEPER_READ))
			expect_rule(state, ZK_OP_MULTI_READ, opcode);
	}
}

static void a_client_without_a_row_learns_nothing(void **state)
{
	struct fake_driver *driver = start(state);

	assert_int_equal(try_sample(driver, ZK_OP_ENSEMBLE, ZK_OP_ENSEMBLE, "/"), ZK_OK);
	assert_int_equal(try_sample(driver, ZK_OP_EXISTS, ZK_OP_EXISTS, TREE_CONFIG_PATH), ZK_OK);
	log_in(driver, WEB, "CN=stranger");
	assert_int_equal(try_sample(driver, ZK_OP_ENSEMBLE, ZK_OP_ENSEMBLE, "/"), ZK_NOAUTH);
	assert_int_equal(try_sample(driver, ZK_OP_EXISTS, ZK_OP_EXISTS, TREE_CONFIG_PATH),
			 ZK_NOAUTH);
	assert_int_equal(try_sample(driver, ZK_OP_EXISTS, ZK_OP_EXISTS, ""), ZK_NOAUTH);
	assert_non_null(strstr(last_log, "zkcli grant stranger read /"));
	assert_int_equal(try_sample(driver, ZK_OP_GET_DATA, ZK_OP_GET_DATA, ZK_GRANTS_USERS_PATH),
			 ZK_NOAUTH);
}

/* ---- what a grant does not show ---- */

static struct jute_reader ask(struct fake_driver *driver, int32_t opcode, const char *path)
{
	struct jute_reader reader;
	struct fake_reply reply;

	fake_read(driver, WEB, opcode, path, false);
	assert_true(fake_take_reply(driver, WEB, &reply));
	assert_int_equal(reply.header.err, ZK_OK);
	jute_reader_init(&reader, reply.body.data, bytes_size(reply.body), INT32_MAX);
	return reader;
}

static void expect_empty(struct fake_driver *driver, const char *path, int32_t child_count)
{
	struct jute_reader reader = ask(driver, ZK_OP_GET_DATA, path);
	struct zk_get_data_response response;

	zk_get_data_response_read(&reader, &response);
	assert_int_equal(response.data.size, 0);
	assert_int_equal(response.stat.data_length, 0);
	assert_int_equal(response.stat.num_children, child_count);
}

static int32_t check_stat(struct fake_driver *driver, const char *path, struct zk_stat expected)
{
	struct buf record = fake_record();

	jute_write_ustring(&record, bytes_of_text(path));
	jute_write_int(&record, -1);
	zk_stat_write(&record, &expected);
	fake_request(driver, WEB, ZK_OP_CHECK_STAT, &record);
	buf_release(&record);
	return fake_take_code(driver, WEB);
}

static void an_ancestor_shows_only_the_way(void **state)
{
	struct fake_driver *driver = start(state);
	struct zk_stat sized = ZK_STAT_ANY, counted = ZK_STAT_ANY;

	assert_int_equal(remove_znode(driver, BOSS, "/top/write"), ZK_OK);
	expect_empty(driver, "/", 1);
	expect_empty(driver, "/top", 2);
	sized.data_length = 6;
	counted.num_children = 3;
	assert_int_equal(check_stat(driver, "/top", sized), ZK_NOAUTH);
	assert_int_equal(check_stat(driver, "/top", counted), ZK_NOAUTH);
	assert_int_equal(check_stat(driver, "/top/read", sized), ZK_OK);
	assert_int_equal(create(driver, WEB, "/top", ZK_PERSISTENT), ZK_NODEEXISTS);
	assert_int_equal(create(driver, WEB, "/other", ZK_PERSISTENT), ZK_NOAUTH);
	/* That name would be /top/write0000000004. */
	assert_int_equal(create(driver, WEB, "/top/write", ZK_PERSISTENT_SEQUENTIAL), ZK_NOAUTH);
	assert_int_equal(create(driver, WEB, "/top/write", ZK_PERSISTENT), ZK_OK);
}

static void the_whole_tree_does_not_include_the_table(void **state)
{
	struct fake_driver *driver = start_with(state, "x509:CN=web\twrite\t/\n", 1);
	struct jute_reader reader;
	struct zk_acls acls;

	log_in(driver, WEB, "CN=web");
	expect_empty(driver, ZK_GRANTS_PATH, 0);
	reader = ask(driver, ZK_OP_GET_ACL, ZK_GRANTS_PATH);
	acls = zk_acls_read(&reader);
	assert_true(bytes_equal_text(zk_grants_find_mark(&acls), "0:x"));
	assert_int_equal(
		try_sample(driver, ZK_OP_LIST_WITH_DATA, ZK_OP_LIST_WITH_DATA, "/zookeeper"),
		ZK_NOAUTH);
	assert_int_equal(set(driver, WEB, ZK_GRANTS_PATH, "x509:CN=web\tadmin\n"), ZK_NOAUTH);
	assert_int_equal(remove_znode(driver, WEB, ZK_GRANTS_PATH), ZK_NOAUTH);
	assert_int_equal(create(driver, WEB, "/zookeeper/quota/a", ZK_PERSISTENT), ZK_NOAUTH);
	assert_non_null(strstr(last_log, "zkcli grant web admin"));
}

static zxid_t unreported_zxid(struct fake_driver *driver)
{
	struct jute_reader reader = ask(driver, ZK_OP_GET_DATA, ZK_UNREPORTED_PATH);

	return jute_read_long(&reader);
}

static void watches_report_nothing_hidden(void **state)
{
	struct fake_driver *driver = start(state);
	struct buf record = fake_record();
	zxid_t zxid;

	jute_write_long(&record, 0);
	for (int list = 0; list < 5; list++) {
		jute_write_int(&record, list < 3 ? 2 : 1);
		jute_write_ustring(&record, bytes_of_text(list < 4 ? "/other" : "/"));
		if (list < 3)
			jute_write_ustring(&record, bytes_of_text("/missing"));
	}
	fake_request(driver, WEB, ZK_OP_SET_WATCHES2, &record);
	buf_release(&record);
	assert_int_equal(fake_take_code(driver, WEB), ZK_OK);
	zxid = unreported_zxid(driver);
	assert_int_equal(set(driver, BOSS, "/other", "new"), ZK_OK);
	assert_int_equal(create(driver, BOSS, "/missing", ZK_PERSISTENT), ZK_OK);
	assert_int_equal(create(driver, BOSS, "/top/hidden", ZK_PERSISTENT), ZK_OK);
	assert_int_equal(unreported_zxid(driver), zxid);
	assert_int_equal(create(driver, BOSS, "/top/read/new", ZK_PERSISTENT), ZK_OK);
	fake_expect_event(driver, WEB, ZK_EVENT_NODE_CREATED, "/top/read/new");
	fake_expect_nothing(driver, WEB);
}

/* Closing the connection frees the queued request, which has the path. */
static void a_refusal_that_overflows_the_output_is_not_logged(void **state)
{
	struct fake_driver *driver = start(state);
	struct buf record = fake_record();
	struct budget_plan plan = small_plan();
	const char *paths[10000] = {0};

	plan.clients_size_max = 64 << 10;
	server_limit_memory(driver->server, &plan);
	for (size_t at = 0; at + 1 < sizeof(paths) / sizeof(paths[0]); at++)
		paths[at] = "/other";
	driver->is_slow = true;
	fake_create(driver, WEB, "/top/write/a", "", ZK_PERSISTENT);
	sample_multi_write(&record, ZK_OP_GET_DATA, paths);
	fake_request(driver, WEB, ZK_OP_MULTI_READ, &record);
	buf_release(&record);
	fake_commit_all(driver);
	assert_true(fake_is_closed(driver, WEB));
	assert_null(strstr(last_log, "zkcli grant"));
}

/* ---- register ---- */

static void a_registration_belongs_to_its_session(void **state)
{
	struct fake_driver *driver = start(state);

	log_in(driver, OTHER, "CN=web");
	assert_int_equal(create(driver, WEB, "/top/register/a", ZK_EPHEMERAL), ZK_OK);
	assert_int_equal(create(driver, WEB, "/top/register/", ZK_EPHEMERAL_SEQUENTIAL), ZK_OK);
	assert_int_equal(create(driver, WEB, "/top/read/a", ZK_EPHEMERAL), ZK_NOAUTH);
	assert_int_equal(set(driver, OTHER, "/top/register/a", "stolen"), ZK_NOAUTH);
	assert_int_equal(remove_znode(driver, OTHER, "/top/register/a"), ZK_NOAUTH);
	assert_int_equal(set(driver, WEB, "/top/register/a", "new"), ZK_OK);
	assert_int_equal(remove_znode(driver, WEB, "/top/register/a"), ZK_OK);
	assert_int_equal(remove_znode(driver, WEB, "/top/register/a"), ZK_NONODE);
	assert_int_equal(try_sample(driver, ZK_OP_MULTI, ZK_OP_SET_DATA,
				    "/top/register" ZK_FIRST_VERSION_SUFFIX),
			 ZK_NOAUTH);
}

static void an_ephemeral_flag_does_not_register_a_container(void **state)
{
	const struct zk_create_request request = {bytes_of_text("/top/register/a"), BYTES_NULL,
						  zk_acls_open(), ZK_EPHEMERAL};
	struct fake_driver *driver = start(state);
	struct buf record = fake_record();

	zk_create_request_write(&record, &request);
	fake_request(driver, WEB, ZK_OP_CREATE_CONTAINER, &record);
	buf_release(&record);
	assert_int_equal(fake_take_code(driver, WEB), ZK_NOAUTH);
}

static void a_session_may_release_what_it_holds_without_the_grant(void **state)
{
	struct fake_driver *driver = start(state);
	struct login web = log_in(driver, WEB, "CN=web");

	assert_int_equal(create(driver, WEB, "/top/register/a", ZK_EPHEMERAL), ZK_OK);
	assert_int_equal(set(driver, BOSS, ZK_GRANTS_PATH, BOSS_ROW), ZK_OK);
	assert_int_equal(resume(driver, WEB, "CN=web", web).id, web.id);
	assert_int_equal(set(driver, WEB, "/top/register/a", "new"), ZK_NOAUTH);
	assert_int_equal(remove_znode(driver, WEB, "/top/register/a"), ZK_OK);
}

/* ---- changes of the table ---- */

static void a_revocation_closes_only_its_connections(void **state)
{
	struct fake_driver *driver = start(state);
	struct login web = log_in(driver, WEB, "CN=web");

	assert_int_equal(create(driver, WEB, "/top/register/a", ZK_EPHEMERAL), ZK_OK);
	assert_int_equal(set(driver, BOSS, ZK_GRANTS_PATH, WEB_ROWS BOSS_ROW "sasl:x\tadmin"),
			 ZK_OK);
	assert_false(fake_is_closed(driver, WEB));
	assert_int_equal(
		set(driver, BOSS, ZK_GRANTS_PATH, WEB_ROWS BOSS_ROW "x509:CN=web\trevoked"), ZK_OK);
	assert_true(fake_is_closed(driver, WEB));
	assert_false(fake_is_closed(driver, BOSS));
	assert_int_equal(resume(driver, WEB, "CN=web", web).id, 0);
	/* Its lease may still be running. */
	assert_non_null(tree_find(driver->tree, bytes_of_text("/top/register/a")));
	log_in(driver, WEB, "CN=web");
	assert_int_equal(try_sample(driver, ZK_OP_EXISTS, ZK_OP_EXISTS, "/top/read"), ZK_NOAUTH);
	assert_non_null(strstr(last_log, "web is revoked"));
}

static void no_write_follows_a_revocation_in_the_log(void **state)
{
	struct fake_driver *driver = start(state);

	driver->is_slow = true;
	fake_set_data(driver, BOSS, ZK_GRANTS_PATH, BOSS_ROW, -1);
	fake_create(driver, WEB, "/top/write/late", "", ZK_PERSISTENT);
	fake_commit_all(driver);
	assert_null(tree_find(driver->tree, bytes_of_text("/top/write/late")));
}

static void expect_reason(struct fake_driver *driver, const char *text)
{
	struct fake_reply reply;

	assert_true(fake_take_reply(driver, BOSS, &reply));
	assert_int_equal(reply.header.err, ZK_BADARGUMENTS);
	assert_non_null(memmem(reply.body.data, bytes_size(reply.body), text, strlen(text)));
}

static void a_refused_table_changes_nothing(void **state)
{
	struct fake_driver *driver = start(state);

	fake_set_data(driver, BOSS, ZK_GRANTS_PATH, BOSS_ROW "web read /", -1);
	expect_reason(driver, "line 2: 'web read /' is not followed by a tab");
	fake_set_data(driver, BOSS, ZK_GRANTS_PATH, BOSS_ROW, 7);
	assert_int_equal(fake_take_code(driver, BOSS), ZK_BADVERSION);
	fake_delete(driver, BOSS, ZK_GRANTS_PATH, -1);
	expect_reason(driver, "enforce.auth.schemes=grants");
	assert_int_equal(create(driver, WEB, "/top/write/a", ZK_PERSISTENT), ZK_OK);
	log_in(driver, WEB, "CN=super");
	for (int32_t opcode = 0; opcode <= OPCODE_MAX; opcode++) {
		if (needed_right(opcode) != ZK_RIGHT_WRITE || zk_opcode_is_create(opcode))
			continue;
		assert_int_equal(try_sample(driver, opcode, opcode, ZK_GRANTS_PATH),
				 ZK_BADARGUMENTS);
		if (zk_opcode_is(opcode, ZK_OPCODE_IN_MULTI))
			assert_int_equal(try_sample(driver, ZK_OP_MULTI, opcode, ZK_GRANTS_PATH),
					 ZK_BADARGUMENTS);
	}
}

static void a_full_memory_does_not_prevent_a_revocation(void **state)
{
	struct fake_driver *driver = start(state);
	struct budget_plan plan = small_plan();

	plan.capacity = growth_capacity(1);
	server_limit_memory(driver->server, &plan);
	assert_int_equal(create(driver, BOSS, "/new", ZK_PERSISTENT), ZK_SYSTEMERROR);
	assert_int_equal(set(driver, BOSS, ZK_GRANTS_PATH,
			     BOSS_ROW WEB_ROWS WEB_ROWS WEB_ROWS "x509:CN=web\trevoked"),
			 ZK_OK);
}

/* ---- passwords ---- */

static struct login guess(session_id_t id)
{
	struct login login = {.id = id};

	session_password(id, login.password);
	return login;
}

static void a_password_is_secret(void **state)
{
	struct fake_driver *driver = start_with(state, WEB_ROWS, 1);
	struct login web = log_in(driver, WEB, "CN=web"), twin;

	assert_int_equal(resume(driver, OTHER, "CN=web", guess(web.id)).id, 0);
	assert_false(fake_is_closed(driver, WEB));
	assert_int_equal(resume(driver, OTHER, "CN=web", web).id, web.id);
	twin = log_in(start_with(state, WEB_ROWS, 2), WEB, "CN=web");
	assert_int_equal(twin.id, web.id);
	assert_memory_not_equal(twin.password, web.password, sizeof(web.password));
}

static int32_t close_server(struct fake_driver *driver, connection_id_t id)
{
	const struct zk_create_request request = {bytes_of_text(ZK_GRANTS_PATH),
						  bytes_of_text(BOSS_ROW WEB_ROWS),
						  zk_grants_mark(), ZK_PERSISTENT};
	struct buf record = fake_record();

	zk_create_request_write(&record, &request);
	fake_request(driver, id, ZK_OP_CREATE, &record);
	buf_release(&record);
	return fake_take_code(driver, id);
}

static void outlast_former_passwords(struct fake_driver *driver)
{
	for (int step = 0; step < 5; step++) {
		fake_advance(driver, 10000);
		fake_request_bare(driver, WEB, ZK_OP_PING);
	}
}

static void sessions_survive_closing_and_opening(void **state)
{
	struct fake_driver *driver = start_with(state, NULL, 1);
	struct login open = log_in(driver, WEB, "CN=web"), closed;

	assert_memory_equal(open.password, guess(open.id).password, sizeof(open.password));
	assert_int_equal(close_server(driver, WEB), ZK_NOAUTH);
	log_in(driver, BOSS, "CN=super");
	assert_int_equal(close_server(driver, BOSS), ZK_OK);
	assert_true(fake_is_closed(driver, WEB));
	closed = resume(driver, WEB, "CN=web", open);
	assert_int_equal(closed.id, open.id);
	outlast_former_passwords(driver);
	assert_int_equal(resume(driver, OTHER, "CN=web", open).id, 0);

	log_in(driver, BOSS, "CN=boss");
	assert_int_equal(remove_znode(driver, BOSS, ZK_GRANTS_PATH), ZK_OK);
	assert_true(fake_is_closed(driver, WEB));
	assert_memory_equal(resume(driver, WEB, "CN=web", closed).password, open.password,
			    sizeof(open.password));
	outlast_former_passwords(driver);
	assert_int_equal(resume(driver, OTHER, "CN=web", closed).id, 0);
}

static void an_unmarked_znode_closes_nothing(void **state)
{
	struct fake_driver *driver = start_with(state, NULL, 1);

	log_in(driver, WEB, NULL);
	assert_int_equal(create(driver, WEB, ZK_GRANTS_PATH, ZK_PERSISTENT), ZK_OK);
	assert_int_equal(set(driver, WEB, ZK_GRANTS_PATH, BOSS_ROW), ZK_OK);
	assert_int_equal(create(driver, WEB, "/a", ZK_PERSISTENT), ZK_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(each_opcode_follows_its_rule),
		TEST(a_client_without_a_row_learns_nothing),
		TEST(an_ancestor_shows_only_the_way),
		TEST(the_whole_tree_does_not_include_the_table),
		TEST(watches_report_nothing_hidden),
		TEST(a_refusal_that_overflows_the_output_is_not_logged),
		TEST(a_registration_belongs_to_its_session),
		TEST(an_ephemeral_flag_does_not_register_a_container),
		TEST(a_session_may_release_what_it_holds_without_the_grant),
		TEST(a_revocation_closes_only_its_connections),
		TEST(no_write_follows_a_revocation_in_the_log),
		TEST(a_refused_table_changes_nothing),
		TEST(a_full_memory_does_not_prevent_a_revocation),
		TEST(a_password_is_secret),
		TEST(sessions_survive_closing_and_opening),
		TEST(an_unmarked_znode_closes_nothing),
	};
	int failed_count = cmocka_run_group_tests(tests, NULL, NULL);

	zk_grants_unref(initial);
	return failed_count;
}
