/* The files that say what an ensemble was reconfigured to. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "replica/config/dynamic_config.h"
#include "src/base/mem.h"
#include "t/unit/lib/cmocka.h"

#define MEMBERS                                                                                    \
	"server.10=d:1:2:participant;0.0.0.0:2181\n"                                               \
	"server.1=a:1:2:participant;0.0.0.0:2181\n"                                                \
	"server.2=b:1:2:observer;0.0.0.0:2181\n"                                                   \
	"server.3=c:1:2:participant;0.0.0.0:2181\n"

static char directory[64];

static char *path_of(const char *name)
{
	static char path[4][256];
	static int at;

	at = (at + 1) % 4;
	(void)snprintf(path[at], sizeof(path[at]), "%s/%s", directory, name);
	return path[at];
}

static void write_file(const char *name, const char *text)
{
	FILE *file = fopen(path_of(name), "w");

	assert_non_null(file);
	assert_true(fputs(text, file) >= 0);
	assert_int_equal(fclose(file), 0);
}

static void assert_file(const char *name, const char *text)
{
	char is[4096];
	FILE *file = fopen(path_of(name), "r");

	assert_non_null(file);
	is[fread(is, 1, sizeof(is) - 1, file)] = '\0';
	assert_int_equal(fclose(file), 0);
	assert_string_equal(is, text);
}

static int set_up(void **state)
{
	(void)state;
	(void)snprintf(directory, sizeof(directory), "/tmp/zkfs-dynamic.XXXXXX");
	assert_non_null(mkdtemp(directory));
	assert_int_equal(mkdir(path_of("data"), 0700), 0);
	write_file("data/myid", "1\n");
	return 0;
}

static int tear_down(void **state)
{
	char command[128];

	(void)state;
	(void)snprintf(command, sizeof(command), "rm -r %s", directory);
	return system(command); /* NOLINT(cert-env33-c): its only word is mkdtemp's */
}

/* zoo.cfg with these lines, and what every ensemble has. */
static void write_config(const char *lines)
{
	char *text = mem_printf("%s\ndataDir=%s/data\ninitLimit=5\nsyncLimit=2\n"
				"reconfigEnabled=true\n",
				lines, directory);

	write_file("zoo.cfg", text);
	free(text);
}

static void load(struct config *config)
{
	config_init(config);
	if (config_load(config, path_of("zoo.cfg"), NULL) < 0)
		fail_msg("%s", config->error);
}

static void store(const struct config *config, const char *text)
{
	struct members members;
	struct error why;

	assert_int_equal(members_parse(bytes_of_text(text), &members), 0);
	if (dynamic_config_store(config, &members, &(struct port_notes){0}, false, &why) < 0)
		fail_msg("%s", why.text);
	members_release(&members);
}

static void all_but_the_members_stays_in_zoo_cfg(void **state)
{
	struct config config;
	char *expected;

	(void)state;
	write_config("# mine\nserver.1=a:1:2;2181\r\n  server.2 = b:1:2;2181\n"
		     "server.3=c:1:2\\\n  ;2181\n\ntickTime=2000\nclientPort=2181\n! more\\\n"
		     "clientPortListenBacklog=7\npeerType=participant");
	load(&config);
	store(&config, MEMBERS "version=200000001");
	assert_file("zoo.cfg.dynamic.200000001", "server.10=d:1:2:participant;0.0.0.0:2181\n"
						 "server.1=a:1:2:participant;0.0.0.0:2181\n"
						 "server.2=b:1:2:observer;0.0.0.0:2181\n"
						 "server.3=c:1:2:participant;0.0.0.0:2181");
	expected = mem_printf("# mine\n\ntickTime=2000\n! more\\\nclientPortListenBacklog=7\n"
			      "dataDir=%s/data\ninitLimit=5\nsyncLimit=2\nreconfigEnabled=true\n"
			      "dynamicConfigFile=%s/zoo.cfg.dynamic.200000001\n",
			      directory, directory);
	assert_file("zoo.cfg", expected);
	free(expected);
	config_release(&config);
	load(&config);
	assert_int_equal(config.server_count, 4);
	assert_int_equal(config_version(&config), 0x200000001);
	assert_int_equal(config.client_port, 2181);
	config_release(&config);
}

static void what_it_was_is_kept_once(void **state)
{
	struct config config;
	char *before;

	(void)state;
	write_config("server.1=a:1:2;2181\nserver.2=b:1:2;2181\nserver.3=c:1:2;2181\n");
	load(&config);
	store(&config, MEMBERS "version=100000000");
	store(&config, MEMBERS "version=100000005");
	before = mem_printf("server.1=a:1:2;2181\nserver.2=b:1:2;2181\nserver.3=c:1:2;2181\n\n"
			    "dataDir=%s/data\ninitLimit=5\nsyncLimit=2\nreconfigEnabled=true\n",
			    directory);
	assert_file("zoo.cfg.bak", before);
	free(before);
	config_release(&config);
	load(&config);
	assert_int_equal(config_version(&config), 0x100000005);
	config_release(&config);
}

static void a_zoo_cfg_in_utf16_is_rewritten_in_utf8(void **state)
{
	char *text = mem_printf("server.1=a:1:2;2181\r\nserver.2=b:1:2;2181\r\ndataDir=%s/data\r\n"
				"initLimit=5\r\nsyncLimit=2\r\nreconfigEnabled=true\r\n",
				directory);
	FILE *file = fopen(path_of("zoo.cfg"), "w");
	struct config config;

	assert_non_null(file);
	assert_true(fputs("\xff\xfe", file) >= 0);
	for (const char *at = text; *at; at++)
		assert_int_equal(fwrite((char[]){*at, 0}, 1, 2, file), 2);
	assert_int_equal(fclose(file), 0);
	load(&config);
	store(&config, MEMBERS "version=100000000");
	assert_file("zoo.cfg.bak", text);
	free(text);
	config_release(&config);
	load(&config);
	assert_int_equal(config.server_count, 4);
	config_release(&config);
}

static void a_failed_rewrite_keeps_the_file_in_use(void **state)
{
	struct config config;

	(void)state;
	write_config(MEMBERS);
	load(&config);
	store(&config, MEMBERS "version=100000000");
	assert_int_equal(mkdir(path_of("zoo.cfg.new"), 0700), 0);
	store(&config, MEMBERS "version=100000000");
	assert_int_equal(access(path_of("zoo.cfg.dynamic.100000000"), F_OK), 0);
	config_release(&config);
}

/* A client port that is not in the members' lines stays where it is. */
static void a_client_port_of_zoo_cfg_stays(void **state)
{
	struct config config;

	(void)state;
	write_config("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nclientPort=2182\n");
	load(&config);
	store(&config, "server.1=a:1:2\nserver.2=b:1:2\nversion=1");
	config_release(&config);
	load(&config);
	assert_int_equal(config.client_port, 2182);
	assert_int_equal(config.server_count, 2);
	config_release(&config);
}

/* Where a file can't be made; as root every mode lets it be. */
static void a_zoo_cfg_that_cannot_be_written_stays(void **state)
{
	struct config config;

	(void)state;
	write_config("server.1=a:1:2;2181\nserver.2=b:1:2;2181\nserver.3=c:1:2;2181\n");
	assert_int_equal(mkdir(path_of("zoo.cfg.new"), 0700), 0);
	load(&config);
	store(&config, MEMBERS "version=100000000");
	store(&config, MEMBERS "version=200000003");
	assert_int_not_equal(access(path_of("zoo.cfg.dynamic.200000003"), F_OK), 0);
	assert_int_equal(access(path_of("data/zoo.cfg.dynamic.200000003"), F_OK), 0);
	config_release(&config);
	load(&config);
	assert_int_equal(config.server_count, 4);
	assert_int_equal(config_version(&config), 0x200000003);
	assert_int_equal(config.warning_count, 1);
	assert_non_null(strstr(config.warnings[0], "data/zoo.cfg.dynamic.200000003"));
	config_release(&config);
}

static void what_is_proposed_is_found_again(void **state)
{
	struct config config;
	struct members next, found;
	struct error why;

	(void)state;
	write_config("server.1=a:1:2;2181\nserver.2=b:1:2;2181\nserver.3=c:1:2;2181\n");
	load(&config);
	assert_false(dynamic_config_load_next(&config, &found));
	assert_int_equal(members_parse(bytes_of_text(MEMBERS "version=7"), &next), 0);
	assert_int_equal(dynamic_config_store_next(&config, &next, &why), 0);
	assert_true(dynamic_config_load_next(&config, &found));
	assert_int_equal(found.version, 7);
	assert_true(members_equal(&found, &next));
	assert_int_equal(dynamic_config_store_next(&config, NULL, &why), 0);
	members_release(&found);
	assert_false(dynamic_config_load_next(&config, &found));
	members_release(&next);
	config_release(&config);
}

#define OTHERS "server.2=b:1:2:participant\nserver.3=c:1:2:participant\n"

static void a_joiner_keeps_its_line_apart_from_the_members(void **state)
{
	static const char committed[] = OTHERS "version=100000000";
	char note[] = "# server 1 keeps its plain client port: 2182 at ::1\n";
	struct members members;
	struct config config;
	struct error why;
	struct buf text;

	write_config(OTHERS "server.1=[::1]:3:4;2181");
	load(&config);
	assert_int_equal(members_parse(bytes_of_text(committed), &members), 0);
	assert_int_equal(dynamic_config_store(&config, &members,
					      &(struct port_notes){.plain = note}, true, &why),
			 0);
	members_release(&members);
	config_release(&config);
	load(&config);
	assert_string_equal(config_self(&config)->addresses[0].host, "::1");
	assert_int_equal(config.client_port, 2182);
	assert_int_equal(config_voter_count(&config), 2);
	buf_init(&text, SIZE_MAX);
	config_write_members(&config, &text);
	assert_true(bytes_equal_text(buf_bytes(&text), committed));
	buf_release(&text);
	config_release(&config);
}

static void a_foreign_or_malformed_note_is_a_comment(void **state)
{
	static const char *const lines[] = {"4=a:1:2", "1", "1=a", "x=a:1:2", ""};
	char *pointer = mem_printf("clientPort=2181\ndynamicConfigFile=%s", path_of("members.5"));
	struct config config;

	write_config(pointer);
	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		char *text = mem_printf(OTHERS "# not a member yet: server.%s", lines[i]);

		write_file("members.5", text);
		config_init(&config);
		assert_true(config_load(&config, path_of("zoo.cfg"), NULL) < 0);
		assert_non_null(strstr(config.error, "there is no server.1; if this server is to"));
		assert_int_equal(config.server_count, 2);
		config_release(&config);
		free(text);
	}
	free(pointer);
}

static mode_t mode_of(const char *name)
{
	struct stat status;

	assert_int_equal(stat(path_of(name), &status), 0);
	return status.st_mode & 0777;
}

static void new_files_are_as_private_as_zoo_cfg(void **state)
{
	mode_t mask = umask(022);
	struct config config;

	write_config("server.1=a:1:2;2181\nserver.2=b:1:2;2181");
	assert_int_equal(chmod(path_of("zoo.cfg"), 0640), 0);
	write_file("zoo.cfg.bak", "from an earlier time");
	write_file("zoo.cfg.new", "left by a crash");
	load(&config);
	assert_int_equal(config.warning_count, 1);
	assert_non_null(strstr(config.warnings[0], "zoo.cfg.bak"));
	store(&config, MEMBERS "version=200000001");
	assert_int_equal(mode_of("zoo.cfg"), 0640);
	assert_int_equal(mode_of("zoo.cfg.bak"), 0640);
	assert_int_equal(mode_of("zoo.cfg.dynamic.200000001"), 0640);
	config_release(&config);
	umask(mask);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(all_but_the_members_stays_in_zoo_cfg),
		TEST(what_it_was_is_kept_once),
		TEST(a_zoo_cfg_in_utf16_is_rewritten_in_utf8),
		TEST(a_failed_rewrite_keeps_the_file_in_use),
		TEST(a_client_port_of_zoo_cfg_stays),
		TEST(a_zoo_cfg_that_cannot_be_written_stays),
		TEST(new_files_are_as_private_as_zoo_cfg),
		TEST(what_is_proposed_is_found_again),
		TEST(a_joiner_keeps_its_line_apart_from_the_members),
		TEST(a_foreign_or_malformed_note_is_a_comment),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
