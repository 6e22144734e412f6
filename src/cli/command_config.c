/* The commands on who the ensemble's members are. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/disk.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/base/properties.h"
#include "src/cli/command.h"
#include "src/cli/old_members.h"
#include "src/cli/voters.h"
#include "src/zk/code.h"

#define CONFIG "/zookeeper/config"

/* ---- config ---- */

/* A line has its plain client address after the first ';', and its TLS address after the second. */
static void append_client_address(struct buf *text, const char *server, bool is_secure)
{
	const char *client = strchr(server, ';');
	int size;

	if (client && is_secure)
		client = strchr(client + 1, ';');
	size = client ? (int)strcspn(++client, ";") : 0;
	if (size == 0)
		return;
	if (text->size > 0)
		buf_append_text(text, ",");
	buf_printf(text, "%s%.*s", memchr(client, ':', (size_t)size) ? "" : "0.0.0.0:", size,
		   client);
}

static void append_client_addresses(struct buf *text, const struct properties *lines,
				    bool is_secure)
{
	for (size_t i = 0; i < lines->count; i++)
		if (strncmp(lines->entries[i].key, "server.", 7) == 0)
			append_client_address(text, lines->entries[i].value, is_secure);
}

/* "100000000 zk1:2181,zk2:2181" (ConfigUtils.getClientConfigStr) */
static void show_connect_string(struct buf *out, struct bytes config)
{
	const struct property *version;
	struct properties properties;
	struct buf text;

	properties_init(&properties);
	buf_init(&text, SIZE_MAX);
	if (bytes_size(config) > 0)
		(void)properties_parse(&properties, config.data, bytes_size(config));
	append_client_addresses(&text, &properties, false);
	if (text.size == 0) /* One connect string can't have both kinds. */
		append_client_addresses(&text, &properties, true);
	version = properties_find(&properties, "version");
	buf_printf(out, "%s %.*s\n", version ? version->value : "", (int)text.size,
		   text.size > 0 ? (const char *)text.data : "");
	buf_release(&text);
	properties_release(&properties);
}

static void show_config(struct shell *shell, const struct arguments *arguments,
			const struct zk_get_data_response *response)
{
	if (arguments_have(arguments, "c"))
		show_connect_string(&shell->out, response->data);
	else
		show_text(&shell->out,
			  bytes_is_null(response->data) ? bytes_of_text("null") : response->data);
	if (arguments_have(arguments, "s"))
		show_stat(&shell->out, &response->stat);
	shell_print(shell);
}

/* The znode is the ensemble's, whatever the chroot. */
int command_config(struct shell *shell, const struct arguments *arguments)
{
	struct zk_get_data_response response;
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_get_data(&request, bytes_of_text(CONFIG), arguments_have(arguments, "w"));
	if (session_ask(shell->session, &request, &answer) == ZK_OK) {
		zk_get_data_response_read(&answer.body, &response);
		show_config(shell, arguments, &response);
	} else {
		status = shell_fail_code(shell, &answer, CONFIG);
	}
	answer_release(&answer);
	return status;
}

/* ---- reconfig ---- */

/* Texts are the heap's; null where the option was not given. */
struct change {
	char *joining;
	char *leaving;
	char *members;
	int64_t version;
};

static void change_release(struct change *change)
{
	free(change->joining);
	free(change->leaving);
	free(change->members);
}

/* Hosts and roles are the same in lower case. */
static char *lower(const char *text)
{
	char *copy = text ? mem_strdup(text) : NULL;

	for (char *at = copy; at && *at; at++)
		*at = (char)tolower((unsigned char)*at);
	return copy;
}

static bool is_member_key(const char *key)
{
	return strncmp(key, "server.", 7) == 0 || strncmp(key, "group.", 6) == 0 ||
	       strncmp(key, "weight.", 7) == 0;
}

static int read_members(struct shell *shell, const char *file, const char *text, size_t size,
			struct buf *members)
{
	struct properties properties;
	int status = SHELL_OK;

	properties_init(&properties);
	if (properties_parse(&properties, text, size) < 0)
		status = shell_fail(shell, "Error processing %s: line %d: %s", file,
				    properties.error_line, properties.error);
	for (size_t i = 0; i < properties.count && status == SHELL_OK; i++) {
		const struct property *at = &properties.entries[i];

		if (is_member_key(at->key))
			buf_printf(members, "%s=%s\n", at->key, at->value);
		else if (strcmp(at->key, "version") != 0)
			status = shell_fail(shell,
					    "Error processing %s: line %d: %s does not belong in a "
					    "list of servers",
					    file, at->line, at->key);
	}
	if (status == SHELL_OK && members->size == 0)
		status = shell_fail(shell, "Error processing %s: there is no server in it", file);
	properties_release(&properties);
	return status;
}

static int read_member_file(struct shell *shell, const char *file, char **ret_members)
{
	struct buf members;
	char *text;
	size_t size;
	int status = disk_read_file(file, PROPERTIES_SIZE_MAX, &text, &size);

	if (status < 0)
		return shell_fail(shell, "Error processing %s: %s", file, strerror(-status));
	buf_init(&members, SIZE_MAX);
	status = read_members(shell, file, text, size, &members);
	if (status == SHELL_OK)
		*ret_members = bytes_dup(buf_bytes(&members));
	buf_release(&members);
	free(text);
	return status;
}

static int read_change(struct shell *shell, const struct arguments *arguments,
		       struct change *change)
{
	const char *file = arguments_value(arguments, "file");
	const char *members = arguments_value(arguments, "members");
	const char *version = arguments_value(arguments, "v");
	bool is_incremental =
		arguments_have(arguments, "add") || arguments_have(arguments, "remove");

	if (!file && !members && !is_incremental)
		return shell_fail(shell, "%s",
				  "reconfig [-s] [-v version] [[-file path] | [-members "
				  "serverID=host:port1:port2;port3[,...]*]] | [-add "
				  "serverId=host:port1:port2;port3[,...]]* [-remove "
				  "serverId[,...]*]");
	if (version && !number_parse(version, NUMBER_SPACE | NUMBER_SIGN | NUMBER_HEX, INT64_MIN,
				     INT64_MAX, &change->version))
		return shell_fail(shell, "-v must be followed by a long (configuration version)");
	if ((file || members) && is_incremental)
		return shell_fail(shell,
				  "Can't use -file or -members together with -add or -remove "
				  "(mixing incremental and non-incremental modes is not "
				  "allowed)");
	if (file && members)
		return shell_fail(shell, "Can't use -file and -members together (conflicting "
					 "non-incremental modes)");
	change->joining = lower(arguments_value(arguments, "add"));
	change->leaving = lower(arguments_value(arguments, "remove"));
	change->members = lower(members);
	return file ? read_member_file(shell, file, &change->members) : SHELL_OK;
}

static int fail_to_reconfigure(struct shell *shell, struct answer *answer)
{
	struct bytes reason = answer->frame.size > 0 ? jute_read_buffer(&answer->body) : BYTES_NULL;

	if (bytes_size(reason) > 0)
		return shell_fail(shell, "Arguments are not valid : %.*s", reason.size,
				  (const char *)reason.data);
	if (answer->code == ZK_BADARGUMENTS)
		return shell_fail(shell,
				  "Arguments are not valid : the server gave no reason; see the "
				  "leader's log. Apache's servers need a client port "
				  "in each added line");
	return shell_fail_code(shell, answer, NULL);
}

static int reconfigure(struct shell *shell, const struct change *change, bool shows_stat)
{
	const struct zk_reconfig_request record = {
		.joining_servers = bytes_of_text(change->joining),
		.leaving_servers = bytes_of_text(change->leaving),
		.new_members = bytes_of_text(change->members),
		.current_config_id = change->version,
	};
	struct zk_get_data_response response;
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_reconfig(&request, &record);
	if (session_ask(shell->session, &request, &answer) == ZK_OK) {
		zk_get_data_response_read(&answer.body, &response);
		buf_append_text(&shell->out, "Committed new configuration:\n");
		show_text(&shell->out, response.data);
		if (shows_stat)
			show_stat(&shell->out, &response.stat);
		shell_print(shell);
	} else {
		status = fail_to_reconfigure(shell, &answer);
	}
	if (answer.code == ZK_OK || answer.code == ZK_NEWCONFIGNOQUORUM)
		voters_warn_of_absent(shell, change->joining ? change->joining : change->members);
	answer_release(&answer);
	return status;
}

/* If the configuration can't be read, the reconfig reports why. */
static int check_members(struct shell *shell)
{
	struct zk_get_data_response response;
	struct zk_request request;
	struct answer answer;
	int status = SHELL_OK;

	zk_request_get_data(&request, bytes_of_text(CONFIG), false);
	if (session_ask(shell->session, &request, &answer) == ZK_OK) {
		zk_get_data_response_read(&answer.body, &response);
		status = old_members_check(shell, response.data);
	}
	answer_release(&answer);
	return status;
}

int command_reconfig(struct shell *shell, const struct arguments *arguments)
{
	struct change change = {.version = -1};
	int status = read_change(shell, arguments, &change);

	if (status == SHELL_OK &&
	    old_members_are_affected(change.joining ? change.joining : change.members))
		status = check_members(shell);
	if (status == SHELL_OK)
		status = reconfigure(shell, &change, arguments_have(arguments, "s"));
	change_release(&change);
	return status;
}
