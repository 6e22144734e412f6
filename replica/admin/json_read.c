#include "replica/admin/json_read.h"

#include <errno.h>
#include <string.h>

struct scan {
	const char *at;
	const char *end;
	const char *name;
	struct bytes found; /* null until the member is found */
};

static bool skip_value(struct scan *scan, int depth);

/* Skips the next character if it is in the set. */
static bool skip_one(struct scan *scan, const char *set)
{
	if (scan->at == scan->end || !*scan->at || !strchr(set, *scan->at))
		return false;
	scan->at++;
	return true;
}

/* Returns whether there was at least one. */
static bool skip_all(struct scan *scan, const char *set)
{
	const char *begin = scan->at;

	while (skip_one(scan, set))
		;
	return scan->at > begin;
}

static void skip_space(struct scan *scan)
{
	(void)skip_all(scan, " \t\r\n"); /* it is optional */
}

static bool skip_token(struct scan *scan, const char *token)
{
	skip_space(scan);
	if (!bytes_begins_with(bytes_of(scan->at, (size_t)(scan->end - scan->at)),
			       bytes_of_text(token)))
		return false;
	scan->at += strlen(token);
	return true;
}

static bool skip_number(struct scan *scan)
{
	static const char digits[] = "0123456789";

	(void)skip_one(scan, "-");
	if (!skip_one(scan, "0") && !skip_all(scan, digits))
		return false;
	if (skip_one(scan, ".") && !skip_all(scan, digits))
		return false;
	if (!skip_one(scan, "eE"))
		return true;
	(void)skip_one(scan, "+-");
	return skip_all(scan, digits);
}

/* The opening quote is skipped already. */
static bool skip_string(struct scan *scan)
{
	while (!skip_one(scan, "\"")) {
		(void)skip_one(scan, "\\");
		if (scan->at == scan->end || (unsigned char)*scan->at < ' ')
			return false;
		scan->at++;
	}
	return true;
}

static bool skip_member(struct scan *scan, int depth)
{
	const char *begin;
	bool is_wanted;

	if (!skip_token(scan, "\""))
		return false;
	begin = scan->at;
	if (!skip_string(scan))
		return false;
	is_wanted = depth == 1 &&
		    bytes_equal_text(bytes_of(begin, (size_t)(scan->at - 1 - begin)), scan->name);
	if (!skip_token(scan, ":"))
		return false;
	skip_space(scan);
	begin = scan->at;
	if (!skip_value(scan, depth))
		return false;
	if (is_wanted)
		scan->found = bytes_of(begin, (size_t)(scan->at - begin));
	return true;
}

static bool skip_items(struct scan *scan, int depth, bool (*skip_item)(struct scan *, int),
		       const char *closing)
{
	if (depth > JSON_READ_DEPTH_MAX)
		return false;
	if (skip_token(scan, closing))
		return true;
	do {
		if (!skip_item(scan, depth))
			return false;
	} while (skip_token(scan, ","));
	return skip_token(scan, closing);
}

static bool skip_value(struct scan *scan, int depth)
{
	if (skip_token(scan, "{"))
		return skip_items(scan, depth + 1, skip_member, "}");
	if (skip_token(scan, "["))
		return skip_items(scan, depth + 1, skip_value, "]");
	if (skip_token(scan, "\""))
		return skip_string(scan);
	return skip_token(scan, "true") || skip_token(scan, "false") || skip_token(scan, "null") ||
	       skip_number(scan);
}

int json_find_member(struct bytes text, const char *name, struct bytes *ret_value)
{
	const char *begin = bytes_size(text) > 0 ? text.data : "";
	struct scan scan = {begin, begin + bytes_size(text), name, BYTES_NULL};

	skip_space(&scan);
	if (scan.at < scan.end && !skip_value(&scan, 0))
		return -EBADMSG;
	if (bytes_is_null(scan.found))
		return -ENOENT;
	*ret_value = scan.found;
	return 0;
}
