#include "src/cli/messages.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include "src/zk/code.h"
#include "src/zk/past.h"
#include "src/zk/path.h"

static void append_path(struct buf *text, const char *before, struct bytes path)
{
	buf_append_text(text, before);
	if (bytes_is_null(path))
		buf_append_text(text, "null");
	else
		buf_append(text, path.data, bytes_size(path));
}

/* ---- results ---- */

/* KeeperException.getCodeMessage, and what its wrapper in the shell says instead, before a path. */
static const struct {
	int32_t code;
	const char *name;
	const char *sentence;
} results[] = {
	{ZK_OK, "ok", NULL},
	{ZK_SYSTEMERROR, "SystemError", NULL},
	{ZK_RUNTIMEINCONSISTENCY, "RuntimeInconsistency", NULL},
	{ZK_DATAINCONSISTENCY, "DataInconsistency", NULL},
	{ZK_CONNECTIONLOSS, "ConnectionLoss", NULL},
	{ZK_MARSHALLINGERROR, "MarshallingError", NULL},
	{ZK_UNIMPLEMENTED, "Unimplemented", NULL},
	{ZK_OPERATIONTIMEOUT, "OperationTimeout", NULL},
	{ZK_BADARGUMENTS, "BadArguments", "Arguments are not valid : "},
	{ZK_APIERROR, "APIError", NULL},
	{ZK_NONODE, "NoNode", "Node does not exist: "},
	{ZK_NOAUTH, "NoAuth", "Insufficient permission : "},
	{ZK_BADVERSION, "BadVersion", "version No is not valid : "},
	{ZK_NOCHILDRENFOREPHEMERALS, "NoChildrenForEphemerals",
	 "Ephemerals cannot have children: "},
	{ZK_NODEEXISTS, "NodeExists", "Node already exists: "},
	{ZK_NOTEMPTY, "Directory not empty", "Node not empty: "},
	{ZK_SESSIONEXPIRED, "Session expired", NULL},
	{ZK_INVALIDCALLBACK, "Invalid callback", NULL},
	{ZK_INVALIDACL, "InvalidACL", "Acl is not valid : "},
	{ZK_AUTHFAILED, "AuthFailed", NULL},
	{ZK_SESSIONMOVED, "Session moved", NULL},
	{ZK_NOTREADONLY, "Not a read-only call", "Not a read-only call: "},
	{ZK_EPHEMERALONLOCALSESSION, "Ephemeral node on local session", NULL},
	{ZK_NOWATCHER, "No such watcher", NULL},
	{ZK_RECONFIGDISABLED, "Reconfig is disabled", NULL},
	{ZK_SESSIONCLOSEDREQUIRESASLAUTH, "Session closed because client failed to authenticate",
	 NULL},
	{ZK_QUOTAEXCEEDED, "Quota has exceeded", "Quota has exceeded : "},
	{ZK_THROTTLEDOP, "Op throttled due to high load", NULL},
};

enum { RESULTS = sizeof(results) / sizeof(results[0]) };

static size_t find_result(int32_t code)
{
	size_t at = 0;

	while (at < RESULTS && results[at].code != code)
		at++;
	return at;
}

void message_of_exception(struct buf *text, int32_t code, struct bytes path)
{
	size_t at = find_result(code);

	if (at < RESULTS)
		buf_printf(text, "KeeperErrorCode = %s", results[at].name);
	else
		buf_printf(text, "KeeperErrorCode = Unknown error %d", code);
	if (bytes_size(path) > 0)
		append_path(text, " for ", path);
}

void message_of_code(struct buf *text, int32_t code, struct bytes path)
{
	size_t at = find_result(code);

	if (code == ZK_RECONFIGINPROGRESS)
		buf_append_text(text, "Another reconfiguration is in progress -- concurrent "
				      "reconfigs not supported (yet)");
	else if (code == ZK_NEWCONFIGNOQUORUM)
		buf_append_text(text, "No quorum of new config is connected and up-to-date with "
				      "the leader of last commmitted config - try invoking "
				      "reconfiguration after new servers are connected and synced");
	else if (at < RESULTS && results[at].sentence)
		append_path(text, results[at].sentence, path);
	else
		message_of_exception(text, code, path);
	if (code == ZK_SYSTEMERROR && !bytes_begins_with(path, bytes_of_text(ZK_PAST_AT_PATH "/")))
		buf_append_text(text, "\nThe servers may be out of memory: run status and top.");
}

/* ---- paths ---- */

/* A character, however many bytes it has. */
static size_t character_size(const char *at, const char *end)
{
	size_t size = 1;

	while (at + size < end && ((uint8_t)at[size] & 0xc0) == 0x80)
		size++;
	return size;
}

/* Is the component that the '.' at `at` ends nothing but dots, one or two? */
static bool ends_relative(const char *begin, const char *at, const char *end)
{
	if (at + 1 < end && at[1] != '/')
		return false;
	return at[-1] == '/' || (at[-1] == '.' && at - begin >= 2 && at[-2] == '/');
}

static const char *fault_at(const char *begin, const char *at, const char *end)
{
	size_t size = character_size(at, end);

	if (size == 1 && *at == '\0')
		return "null character not allowed";
	if (size == 1 && *at == '/')
		return at[-1] == '/' ? "empty node name specified" : NULL;
	if (size == 1 && *at == '.')
		return ends_relative(begin, at, end) ? "relative paths not allowed" : NULL;
	return zk_path_name_is_valid(bytes_of(at, size)) ? NULL : "invalid character";
}

static bool find_fault(struct buf *text, struct bytes path)
{
	const char *begin = path.data;
	const char *end = begin + bytes_size(path);
	unsigned index = 1;

	for (const char *at = begin + 1; at < end; at += character_size(at, end), index++) {
		const char *fault = fault_at(begin, at, end);

		if (!fault)
			continue;
		append_path(text, "Invalid path string \"", path);
		buf_printf(text, "\" caused by %s @%u", fault, index);
		return true;
	}
	return false;
}

bool message_of_path(struct buf *text, struct bytes path)
{
	const char *letters = path.data;
	size_t size = bytes_size(path);

	if (size == 0)
		buf_append_text(text, "Path length must be > 0");
	else if (letters[0] != '/')
		buf_append_text(text, "Path must start with / character");
	else if (size > 1 && letters[size - 1] == '/')
		buf_append_text(text, "Path must not end with / character");
	else
		return find_fault(text, path);
	return true;
}

void message_warn(const char *format, ...)
{
	va_list arguments;

	fputs("zkcli: warning: ", stderr);
	va_start(arguments, format);
	vfprintf(stderr, format, arguments);
	va_end(arguments);
	fputc('\n', stderr);
}
