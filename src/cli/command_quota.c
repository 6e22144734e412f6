/*
 * The commands on quotas. A quota is two znodes below /zookeeper/quota (zk/quota_text.h), and a
 * path may have one only if none above or below it has. They are where the server looks for them,
 * whatever the chroot; Apache's shell makes some that nobody looks at, inside of it.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "src/base/assert.h"
#include "src/base/mem.h"
#include "src/base/number.h"
#include "src/cli/command.h"
#include "src/zk/code.h"
#include "src/zk/path.h"
#include "src/zk/quota_text.h"

#define QUOTAS "/zookeeper/quota"
#define LIMITS "/zookeeper_limits"
#define STATS  "/zookeeper_stats"

static const struct quota no_limits = {-1, -1, -1, -1};

/* Everything of a quota by its whole path. */
struct place {
	struct shell *shell;
	const char *path; /* as the user has it */
	char *znode;      /* the same, whole */
	char *quota;      /* QUOTAS + znode */
	char *limits;
	char *stats;
};

static int place_init(struct place *place, struct shell *shell, const char *path)
{
	char *znode = shell_path(shell, path);

	*place = (struct place){.shell = shell, .path = path};
	if (!znode)
		return SHELL_FAILED;
	/* The root has none. Apache's shell says it so. */
	if (strcmp(znode, "/") == 0) {
		free(znode);
		return shell_fail(shell, "Path must not end with / character");
	}
	place->znode = znode;
	place->quota = mem_printf(QUOTAS "%s", znode);
	place->limits = mem_printf("%s" LIMITS, place->quota);
	place->stats = mem_printf("%s" STATS, place->quota);
	return SHELL_OK;
}

static void place_release(struct place *place)
{
	free(place->znode);
	free(place->quota);
	free(place->limits);
	free(place->stats);
}

/* ---- requests about whole paths; the caller releases the answer ---- */

static int32_t ask_exists(struct shell *shell, const char *path)
{
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_exists(&request, bytes_of_text(path), false);
	code = session_ask(shell->session, &request, &answer);
	answer_release(&answer);
	return code;
}

static int32_t ask_children(struct shell *shell, const char *path, struct answer *answer,
			    struct jute_strings *ret_names)
{
	struct zk_get_children2_response response = {.children = {.count = 0}};
	struct zk_request request;
	int32_t code;

	zk_request_get_children2(&request, bytes_of_text(path), false);
	code = session_ask(shell->session, &request, answer);
	if (code == ZK_OK)
		zk_get_children2_response_read(&answer->body, &response);
	*ret_names = response.children;
	return code;
}

static int32_t ask_quota(struct shell *shell, const char *path, struct buf *text,
			 struct quota *ret_quota)
{
	struct zk_get_data_response response;
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_get_data(&request, bytes_of_text(path), false);
	code = session_ask(shell->session, &request, &answer);
	if (code == ZK_OK) {
		zk_get_data_response_read(&answer.body, &response);
		if (answer.body.error || !quota_read(response.data, ret_quota) ||
		    !quota_add(quota_trim(response.data), 0, 0, text))
			code = ZK_MARSHALLINGERROR;
	}
	answer_release(&answer);
	return code;
}

static bool read_quota(struct shell *shell, struct bytes znode, const char *name,
		       struct quota *ret_quota)
{
	char *path = mem_printf(QUOTAS "%.*s%s", znode.size, (const char *)znode.data, name);
	struct buf text;
	int32_t code;

	buf_init(&text, SIZE_MAX);
	code = ask_quota(shell, path, &text, ret_quota);
	buf_release(&text);
	free(path);
	return code == ZK_OK;
}

bool command_read_quota(struct shell *shell, struct bytes path, struct quota *ret_limits,
			struct quota *ret_used)
{
	return read_quota(shell, path, LIMITS, ret_limits) &&
	       read_quota(shell, path, STATS, ret_used);
}

static int32_t ask_create(struct shell *shell, const char *path, struct bytes data)
{
	const struct zk_acls acls = zk_acls_open();
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_create(&request, bytes_of_text(path), data, &acls, 0, 0);
	code = session_ask(shell->session, &request, &answer);
	answer_release(&answer);
	return code;
}

static int32_t ask_set(struct shell *shell, const char *path, struct bytes data)
{
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_set_data(&request, bytes_of_text(path), data, -1);
	code = session_ask(shell->session, &request, &answer);
	answer_release(&answer);
	return code;
}

static int32_t ask_delete(struct shell *shell, const char *path)
{
	struct zk_request request;
	struct answer answer;
	int32_t code;

	zk_request_delete(&request, bytes_of_text(path), -1);
	code = session_ask(shell->session, &request, &answer);
	answer_release(&answer);
	return code;
}

static int fail(struct place *place, int32_t code, const char *path)
{
	if (code == ZK_MARSHALLINGERROR)
		return shell_fail(
			place->shell,
			"The quota of %s can't be parsed; replace it with delquota and setquota",
			place->path);
	return shell_fail_code(place->shell, &(struct answer){.code = code}, path);
}

/* ---- setquota: may it have one? ---- */

static bool has_limits(struct shell *shell, const char *quota)
{
	char *limits = mem_printf("%s" LIMITS, quota);
	bool has = ask_exists(shell, limits) == ZK_OK;

	free(limits);
	return has;
}

static int refuse(struct place *place, const char *relation, const char *other)
{
	struct bytes path = session_path_inside(place->shell->session,
						bytes_of_text(other + sizeof(QUOTAS) - 1));

	return shell_fail(place->shell, "%s has a %s %.*s which has a quota", place->path, relation,
			  path.size, (const char *)path.data);
}

static int check_above(struct place *place)
{
	char *above = mem_strdup(place->quota);
	int status = SHELL_OK;

	for (char *at = above + sizeof(QUOTAS); (at = strchr(at, '/')) && status == SHELL_OK;
	     at++) {
		*at = '\0';
		if (has_limits(place->shell, above))
			status = refuse(place, "parent", above);
		*at = '/';
	}
	free(above);
	return status;
}

/* A list of what is still to be looked at: depth has no limit but memory. */
static int check_below(struct place *place)
{
	char **paths = mem_alloc(sizeof(*paths));
	size_t capacity = 1;
	size_t count = 1;
	int status = SHELL_OK;

	ASSERT(place->quota);
	paths[0] = mem_strdup(place->quota);
	while (count > 0 && status == SHELL_OK) {
		char *path = paths[--count];
		struct jute_strings names;
		struct answer answer;
		struct bytes name;

		(void)ask_children(place->shell, path, &answer, &names); /* none if it is gone */
		for (size_t at = 0; jute_strings_next(&names, &at, &name);) {
			if (bytes_equal_text(name, &LIMITS[1]) && strcmp(path, place->quota) != 0)
				status = refuse(place, "child", path);
			paths = mem_grow(paths, count, &capacity, sizeof(*paths));
			paths[count++] = zk_path_join(bytes_of_text(path), name);
		}
		answer_release(&answer);
		free(path);
	}
	while (count > 0)
		free(paths[--count]);
	free(paths);
	return status;
}

/* ---- setquota ---- */

static void warn(struct place *place, const struct quota *limits, const struct quota *stats)
{
	struct buf *out = &place->shell->out;

	if ((limits->count > -1 && limits->count < stats->count) ||
	    (limits->count_hard > -1 && limits->count_hard < stats->count))
		buf_printf(out,
			   "[Warning]: the count quota you create is less than the existing "
			   "count:%" PRId64 "\n",
			   stats->count);
	if ((limits->bytes > -1 && limits->bytes < stats->bytes) ||
	    (limits->bytes_hard > -1 && limits->bytes_hard < stats->bytes))
		buf_printf(out,
			   "[Warning]: the bytes quota you create is less than the existing "
			   "bytes:%" PRId64 "\n",
			   stats->bytes);
	shell_print(place->shell);
}

static int32_t create_parents(struct place *place)
{
	char *path = mem_strdup(place->quota);
	int32_t code = ZK_OK;

	for (char *at = path + 1; at && (code == ZK_OK || code == ZK_NODEEXISTS);) {
		at = strchr(at, '/');
		if (at)
			*at = '\0';
		code = ask_create(place->shell, path, BYTES_NULL);
		if (at)
			*at++ = '/';
	}
	free(path);
	return code == ZK_NODEEXISTS ? ZK_OK : code;
}

static int32_t create_quota(struct place *place, const struct quota *limits)
{
	struct buf text;
	int32_t code = create_parents(place);

	buf_init(&text, SIZE_MAX);
	quota_write_limits(&text, limits);
	if (code == ZK_OK)
		code = ask_create(place->shell, place->limits, buf_bytes(&text));
	buf_reset(&text);
	quota_write(&text, 0, 0); /* the server knows better, and writes what there is */
	if (code == ZK_OK)
		code = ask_create(place->shell, place->stats, buf_bytes(&text));
	buf_release(&text);
	return code;
}

static void merge(struct quota *limits, const struct quota *new)
{
	limits->count = new->count > -1 ? new->count : limits->count;
	limits->bytes = new->bytes > -1 ? new->bytes : limits->bytes;
	limits->count_hard = new->count_hard > -1 ? new->count_hard : limits->count_hard;
	limits->bytes_hard = new->bytes_hard > -1 ? new->bytes_hard : limits->bytes_hard;
}

static int32_t write_quota(struct place *place, const struct quota *new)
{
	struct quota limits = no_limits;
	struct quota stats;
	struct buf text;
	int32_t code;

	buf_init(&text, SIZE_MAX);
	code = ask_quota(place->shell, place->limits, &text, &limits);
	if (code == ZK_NONODE) {
		limits = *new;
		code = create_quota(place, new);
	} else if (code == ZK_OK || code == ZK_MARSHALLINGERROR) {
		merge(&limits, new);
		buf_reset(&text);
		quota_write_limits(&text, &limits);
		code = ask_set(place->shell, place->limits, buf_bytes(&text));
	}
	if (code == ZK_OK)
		code = ask_quota(place->shell, place->stats, &text, &stats);
	if (code == ZK_OK)
		warn(place, &limits, &stats);
	buf_release(&text);
	return code;
}

/* Which of them the option sets, and its value. What is wrong is told; the status stays that of
   success, as with Apache's shell. */
static bool read_limits(struct shell *shell, const struct arguments *arguments,
			struct quota *ret_limits)
{
	struct {
		const char *option;
		int64_t *limit;
		int64_t min;
		int64_t max;
		const char *too_small;
	} rows[] = {
		{"n", &ret_limits->count, 1, INT32_MAX, "the num quota must be greater than zero"},
		{"b", &ret_limits->bytes, 0, INT64_MAX,
		 "the bytes quota must be greater than or equal to zero"},
		{"N", &ret_limits->count_hard, 1, INT32_MAX,
		 "the num quota must be greater than zero"},
		{"B", &ret_limits->bytes_hard, 0, INT64_MAX,
		 "the bytes quota must be greater than or equal to zero"},
	};
	const char *sentence = NULL;

	*ret_limits = no_limits;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const char *value = arguments_value(arguments, rows[i].option);

		if (value &&
		    !number_parse(value, NUMBER_SIGN, INT64_MIN, rows[i].max, rows[i].limit))
			sentence = "NumberFormatException happens when parsing the option value";
		else if (value && *rows[i].limit < rows[i].min)
			sentence = rows[i].too_small;
	}
	if (sentence)
		(void)shell_fail(shell, "%s", sentence);
	return !sentence;
}

static int set_quota(struct place *place, const struct quota *limits)
{
	int32_t code = ask_exists(place->shell, place->znode);
	int status;

	if (code == ZK_NONODE)
		return shell_fail(place->shell, "%s does not exist.", place->path);
	if (code != ZK_OK)
		return fail(place, code, place->path);
	status = check_below(place);
	if (status == SHELL_OK)
		status = check_above(place);
	if (status != SHELL_OK)
		return status;
	code = write_quota(place, limits);
	return code == ZK_OK ? SHELL_OK : fail(place, code, place->limits);
}

int command_setquota(struct shell *shell, const struct arguments *arguments)
{
	const char *path = arguments->operands[0];
	struct quota limits;
	struct place place;
	int status;

	if (strncmp(path, QUOTAS, sizeof(QUOTAS) - 1) == 0) {
		(void)shell_fail(shell, "cannot set a quota under the path: " QUOTAS);
		return SHELL_OK;
	}
	if (!read_limits(shell, arguments, &limits))
		return SHELL_OK;
	if (place_init(&place, shell, path) != SHELL_OK)
		return SHELL_FAILED;
	status = set_quota(&place, &limits);
	place_release(&place);
	return status;
}

/* ---- listquota ---- */

static int list_quota(struct place *place)
{
	struct buf *out = &place->shell->out;
	struct quota ignored;
	int32_t code;

	buf_printf(out, "Output quota for %s ", place->path);
	code = ask_quota(place->shell, place->limits, out, &ignored);
	buf_printf(out, "\nOutput stat for %s ", place->path);
	if (code == ZK_OK)
		code = ask_quota(place->shell, place->stats, out, &ignored);
	buf_append_text(out, "\n");
	if (code == ZK_OK) {
		shell_print(place->shell);
		return SHELL_OK;
	}
	buf_reset(out);
	if (code != ZK_NONODE)
		return fail(place, code, place->limits);
	(void)shell_fail(place->shell, "quota for %s does not exist.", place->path);
	return SHELL_OK;
}

int command_listquota(struct shell *shell, const struct arguments *arguments)
{
	struct place place;
	int status;

	if (place_init(&place, shell, arguments->operands[0]) != SHELL_OK)
		return SHELL_FAILED;
	(void)shell_fail(shell, "absolute path is %s", place.limits);
	status = list_quota(&place);
	place_release(&place);
	return status;
}

/* ---- delquota ---- */

/* The znodes on the way to it go as well, up to the first that has others below it. */
static int32_t delete_quota(struct place *place)
{
	int32_t code = ask_delete(place->shell, place->limits);

	if (code == ZK_OK)
		code = ask_delete(place->shell, place->stats);
	for (size_t size = strlen(place->quota); code == ZK_OK && size > sizeof(QUOTAS) - 1;) {
		code = ask_delete(place->shell, place->quota);
		while (place->quota[--size] != '/')
			;
		place->quota[size] = '\0';
	}
	return code == ZK_NOTEMPTY || code == ZK_NONODE ? ZK_OK : code;
}

static int32_t delete_limit(struct place *place, const struct arguments *arguments,
			    struct quota *limits)
{
	struct buf text;
	int32_t code;

	if (arguments_have(arguments, "n"))
		limits->count = -1;
	if (arguments_have(arguments, "b"))
		limits->bytes = -1;
	if (arguments_have(arguments, "N"))
		limits->count_hard = -1;
	if (arguments_have(arguments, "B"))
		limits->bytes_hard = -1;
	buf_init(&text, SIZE_MAX);
	quota_write_limits(&text, limits);
	code = ask_set(place->shell, place->limits, buf_bytes(&text));
	buf_release(&text);
	return code;
}

int command_delquota(struct shell *shell, const struct arguments *arguments)
{
	struct quota limits = no_limits;
	struct place place;
	struct buf text;
	int32_t code;
	int status = SHELL_OK;

	if (place_init(&place, shell, arguments->operands[0]) != SHELL_OK)
		return SHELL_FAILED;
	buf_init(&text, SIZE_MAX);
	code = ask_quota(shell, place.limits, &text, &limits);
	buf_release(&text);
	if (code == ZK_NONODE) {
		buf_printf(&shell->out, "Quota does not exist for %s\n", place.path);
		shell_print(shell);
		code = ZK_OK;
	} else if (code == ZK_OK || code == ZK_MARSHALLINGERROR) {
		code = arguments_have_any(arguments) ? delete_limit(&place, arguments, &limits)
						     : delete_quota(&place);
	}
	if (code != ZK_OK)
		status = fail(&place, code, place.limits);
	place_release(&place);
	return status;
}
