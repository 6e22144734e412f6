#include "t/unit/zkfsd/config-fixture.h"

#include <errno.h>
#include <string.h>

#include "t/unit/lib/cmocka.h"

int parse_ensemble(struct config *config, const char *text, int64_t myid)
{
	int error;

	config_init(config);
	config->myid = myid;
	error = config_parse(config, "zoo.cfg", text, strlen(text));
	return error < 0 ? error : config_check(config);
}

int parse(struct config *config, const char *text)
{
	return parse_ensemble(config, text, -1);
}

void expect_refusal(const char *text, int64_t myid, const char *sentence)
{
	struct config config;

	assert_int_equal(parse_ensemble(&config, text, myid), -EINVAL);
	assert_string_equal(config.error, sentence);
	config_release(&config);
}

void expect_error(const char *text, const char *sentence)
{
	expect_refusal(text, -1, sentence);
}
