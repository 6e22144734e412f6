#include "src/cli/settings.h"

#include <string.h>

#include "src/base/mistyped.h"
#include "src/base/number.h"

enum { TIMEOUT_DEFAULT_MS = 30000 };

static int read_timeout(struct settings *settings, const char *text, struct error *ret_error)
{
	if (number_parse(text, NUMBER_SPACE | NUMBER_SIGN, 1, INT32_MAX, &settings->timeout_ms))
		return 0;
	return error_set(ret_error, 1, "-timeout %s: it must be a number of milliseconds", text);
}

static bool is_flag(struct settings *settings, const char *option)
{
	const struct {
		const char *name;
		bool *flag;
	} flags[] = {
		{"-r", &settings->takes_read_only},
		{"-waitforconnection", &settings->waits_for_connection},
		{"-q", &settings->is_quiet},
		{"-e", &settings->stops_at_failure},
		{"-V", &settings->is_version},
		{"-h", &settings->is_help},
		{"--help", &settings->is_help},
		{"--version", &settings->is_version},
	};

	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		if (strcmp(option, flags[i].name) != 0)
			continue;
		*flags[i].flag = true;
		return true;
	}
	return false;
}

static bool has_value(const char *option)
{
	return strcmp(option, "-server") == 0 || strcmp(option, "-timeout") == 0 ||
	       strcmp(option, "-client-configuration") == 0 || strcmp(option, "-authfile") == 0;
}

static int take(struct settings *settings, const char *option, const char *value,
		struct error *ret_error)
{
	if (!value)
		return error_set(ret_error, 1, "Error: no argument found for option %s", option);
	if (strcmp(option, "-timeout") == 0)
		return read_timeout(settings, value, ret_error);
	if (strcmp(option, "-server") == 0)
		settings->server = value;
	else if (strcmp(option, "-authfile") == 0)
		settings->auth_file = value;
	else
		settings->config_path = value;
	return 0;
}

/* Apache's shell ignores an unknown option, and so may run a command on the wrong server. */
int settings_read(struct settings *settings, int argc, char **argv, const char *flags,
		  struct error *ret_error)
{
	int error = 0;
	int at;

	*settings = (struct settings){.flags = flags, .timeout_ms = TIMEOUT_DEFAULT_MS};
	for (at = 1; at < argc && argv[at][0] == '-' && !error; at++) {
		if (has_value(argv[at])) {
			error = take(settings, argv[at], argv[at + 1], ret_error);
			at++;
		} else if (!is_flag(settings, argv[at])) {
			error = error_set(ret_error, SETTINGS_INVALID,
					  "zkcli: unknown option %s; nothing was done. zkcli -h "
					  "lists the options",
					  mistyped_option(argv[at]).text);
		}
	}
	if (error)
		return error;
	if (at < argc) {
		settings->command = argv + at;
		settings->command_count = argc - at;
	}
	return 0;
}
