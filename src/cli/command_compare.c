/*
 * compare: lists the znodes that differ between the servers of the connect string. It uses only
 * ordinary reads, so it works with Apache's servers too.
 *
 * Clients may write meanwhile. A difference counts only if every server has given the same answer
 * three times, with a sync of all servers in between: at the second answer, none of them was behind
 * another's first or ahead of another's third.
 */
#include <stdlib.h>
#include <string.h>

#include "src/base/mem.h"
#include "src/base/siphash.h"
#include "src/base/text.h"
#include "src/cli/command.h"
#include "src/cli/members.h"
#include "src/zk/code.h"
#include "src/zk/path.h"

enum { BATCH_COUNT = 16, STABLE_READS = 3, READS_MAX = 20 };
enum aspect { VALUE, ACL, STAT, ASPECT_COUNT };

/* One server's answers about one znode. The Stat comes with the list of children. */
struct reading {
	struct answer answers[ASPECT_COUNT];
	int32_t code;
	uint64_t hashes[ASPECT_COUNT];
};

struct comparison {
	struct shell *shell;
	size_t server_count;
	char **paths; /* a stack of those that are still to be compared */
	size_t path_count, path_capacity;
	size_t equal_count, different_count, unknown_count;
	bool has_failed;
};

static const char *name_of(const struct comparison *comparison, size_t server)
{
	return client_server(session_client(members_get(comparison->shell, server)));
}

/* Each server writes /zookeeper/config and the usage of quotas by itself. */
static void push(struct comparison *comparison, char *path)
{
	if (strcmp(path, "/zookeeper") == 0 ||
	    strncmp(path, "/zookeeper/", strlen("/zookeeper/")) == 0) {
		free(path);
		return;
	}
	comparison->paths = mem_grow(comparison->paths, comparison->path_count,
				     &comparison->path_capacity, sizeof(*comparison->paths));
	comparison->paths[comparison->path_count++] = path;
}

static void fail(struct comparison *comparison, size_t server, int32_t code, const char *path)
{
	if (!comparison->has_failed)
		(void)shell_fail(comparison->shell, "Cannot ask %s about %s: %s",
				 name_of(comparison, server), path, zk_code_name(code));
	comparison->has_failed = true;
}

/* ---- reading ---- */

static void ask(struct comparison *comparison, const char *path, struct reading *readings)
{
	for (size_t i = 0; i < comparison->server_count; i++) {
		struct session *session = members_get(comparison->shell, i);
		struct zk_request request;

		zk_request_get_data(&request, bytes_of_text(path), false);
		session_begin(session, &request, &readings[i].answers[VALUE]);
		zk_request_get_acl(&request, bytes_of_text(path));
		session_begin(session, &request, &readings[i].answers[ACL]);
		zk_request_get_children2(&request, bytes_of_text(path), false);
		session_begin(session, &request, &readings[i].answers[STAT]);
	}
}

/* All three responses end with a Stat. */
static uint64_t hash_of(const struct answer *answer, enum aspect aspect)
{
	static const uint64_t key[2];
	size_t size = answer->code == ZK_OK ? jute_left(&answer->body) : 0;

	if (size < ZK_STAT_SIZE)
		return 0;
	if (aspect == STAT)
		return siphash(key, answer->body.at + size - ZK_STAT_SIZE, ZK_STAT_SIZE);
	return siphash(key, answer->body.at, size - ZK_STAT_SIZE);
}

static void push_children(struct comparison *comparison, const char *path, struct answer *answer)
{
	struct zk_get_children2_response response;
	struct bytes name;

	zk_get_children2_response_read(&answer->body, &response);
	for (size_t at = 0;
	     !answer->body.error && jute_strings_next(&response.children, &at, &name);)
		push(comparison, zk_path_join(bytes_of_text(path), name));
}

/* Returns whether the answers are those of the previous reading. */
static bool receive(struct comparison *comparison, const char *path, struct reading *readings,
		    bool descends)
{
	bool is_stable = true;

	for (size_t i = 0; i < comparison->server_count; i++) {
		for (enum aspect aspect = 0; aspect < ASPECT_COUNT; aspect++) {
			struct answer *answer = &readings[i].answers[aspect];
			int32_t code = session_wait(members_get(comparison->shell, i), answer);
			uint64_t hash = hash_of(answer, aspect) + (uint64_t)code;

			is_stable = is_stable && hash == readings[i].hashes[aspect];
			readings[i].hashes[aspect] = hash;
			readings[i].code = code;
			if (code == ZK_OK && aspect == STAT && descends)
				push_children(comparison, path, answer);
			else if (code != ZK_OK && code != ZK_NONODE && code != ZK_NOAUTH)
				fail(comparison, i, code, path);
			answer_release(answer);
		}
	}
	return is_stable;
}

static void sync_all(struct comparison *comparison, const char *path)
{
	for (size_t i = 0; i < comparison->server_count; i++) {
		struct zk_request request;
		struct answer answer;

		zk_request_sync(&request, bytes_of_text("/"));
		if (session_ask(members_get(comparison->shell, i), &request, &answer) != ZK_OK)
			fail(comparison, i, answer.code, path);
		answer_release(&answer);
	}
}

/* ---- comparing ---- */

/* The first aspect that differs, or ASPECT_COUNT. */
static enum aspect find_difference(const struct comparison *comparison,
				   const struct reading *readings)
{
	for (enum aspect aspect = 0; aspect < ASPECT_COUNT; aspect++)
		for (size_t i = 1; i < comparison->server_count; i++)
			if (readings[i].hashes[aspect] != readings[0].hashes[aspect])
				return aspect;
	return ASPECT_COUNT;
}

/* Writes the servers that agree with first, unless an earlier one does. */
static void write_group(struct comparison *comparison, const struct reading *readings,
			enum aspect aspect, size_t first, const char *separator)
{
	for (size_t i = 0; i < comparison->server_count; i++) {
		if (readings[i].hashes[aspect] != readings[first].hashes[aspect])
			continue;
		if (i < first)
			return;
		buf_printf(&comparison->shell->out, "%s%s", i == first ? separator : ",",
			   name_of(comparison, i));
	}
}

static void write_difference(struct comparison *comparison, const struct reading *readings,
			     enum aspect aspect)
{
	static const char *const headings[] = {
		"the value differs: ", "the ACL differs: ", "the Stat differs: "};

	for (size_t i = 0; i < comparison->server_count; i++) {
		if (readings[i].code == ZK_NONODE) {
			write_group(comparison, readings, STAT, i, "missing on ");
			return;
		}
		if (readings[i].code == ZK_NOAUTH)
			aspect = ACL;
	}
	for (size_t i = 0; i < comparison->server_count; i++)
		write_group(comparison, readings, aspect, i, i == 0 ? headings[aspect] : " | ");
}

static void report(struct comparison *comparison, const char *path, const struct reading *readings,
		   bool is_stable)
{
	struct shell *shell = comparison->shell;
	enum aspect aspect = find_difference(comparison, readings);
	struct bytes shown = session_path_inside(shell->session, bytes_of_text(path));

	if (aspect == ASPECT_COUNT && readings[0].code != ZK_NOAUTH) {
		comparison->equal_count += readings[0].code == ZK_OK;
		return;
	}
	buf_append(&shell->out, shown.data, bytes_size(shown));
	buf_append_text(&shell->out, ": ");
	if (is_stable) {
		comparison->different_count++;
		write_difference(comparison, readings, aspect);
	} else {
		comparison->unknown_count++;
		buf_printf(&shell->out, "not compared: %s",
			   aspect == ASPECT_COUNT ? "no permission" : "it keeps changing");
	}
	buf_append_text(&shell->out, "\n");
	shell_print(shell);
}

static int compare_descending(const void *a, const void *b)
{
	return text_compare(b, a);
}

static void drop_duplicates(struct comparison *comparison, size_t first)
{
	char **paths = comparison->paths;
	size_t count = first;

	qsort(paths + first, comparison->path_count - first, sizeof(*paths), compare_descending);
	for (size_t i = first; i < comparison->path_count; i++) {
		if (count > first && strcmp(paths[count - 1], paths[i]) == 0)
			free(paths[i]);
		else
			paths[count++] = paths[i];
	}
	comparison->path_count = count;
}

static void compare_znode(struct comparison *comparison, const char *path, struct reading *readings)
{
	size_t first_child = comparison->path_count;
	int stable_count = 1;

	(void)receive(comparison, path, readings, true); /* there is no previous reading */
	drop_duplicates(comparison, first_child);
	for (int reads = 1; reads < READS_MAX && stable_count < STABLE_READS; reads++) {
		if (comparison->has_failed || find_difference(comparison, readings) == ASPECT_COUNT)
			break;
		sync_all(comparison, path);
		ask(comparison, path, readings);
		stable_count = receive(comparison, path, readings, false) ? stable_count + 1 : 1;
	}
	if (!comparison->has_failed)
		report(comparison, path, readings, stable_count == STABLE_READS);
}

static void compare_batch(struct comparison *comparison)
{
	size_t servers = comparison->server_count, count = 0;
	struct reading *readings = mem_zalloc(BATCH_COUNT * servers * sizeof(*readings));
	char *paths[BATCH_COUNT];

	for (; count < BATCH_COUNT && comparison->path_count > 0; count++) {
		paths[count] = comparison->paths[--comparison->path_count];
		ask(comparison, paths[count], &readings[count * servers]);
	}
	for (size_t i = 0; i < count; i++) {
		compare_znode(comparison, paths[i], &readings[i * servers]);
		free(paths[i]);
	}
	free(readings);
}

static int conclude(const struct comparison *comparison, const char *top)
{
	struct shell *shell = comparison->shell;
	size_t other_count = comparison->different_count + comparison->unknown_count;

	if (comparison->has_failed)
		return SHELL_FAILED;
	if (comparison->equal_count + other_count == 0)
		return shell_fail(shell, "There is nothing to compare at %s", top);
	buf_printf(&shell->out,
		   "Znodes on %zu servers: %zu equal, %zu different, %zu not compared\n",
		   comparison->server_count, comparison->equal_count, comparison->different_count,
		   comparison->unknown_count);
	shell_print(shell);
	return other_count == 0 && members_are_complete(shell) ? SHELL_OK : SHELL_FAILED;
}

int command_compare(struct shell *shell, const struct arguments *arguments)
{
	const char *top = arguments->count > 0 ? arguments->operands[0] : "/";
	struct comparison comparison = {.shell = shell, .server_count = 1};
	char *whole;

	sync_all(&comparison, top); /* this also settles which server the own session has */
	if (comparison.has_failed)
		return SHELL_FAILED;
	while (members_get(shell, comparison.server_count))
		comparison.server_count++;
	if (comparison.server_count < 2)
		return shell_fail(
			shell,
			"compare needs two servers that answer: list all members in -server");
	whole = shell_path(shell, top);
	if (!whole)
		return SHELL_FAILED;
	push(&comparison, whole);
	while (comparison.path_count > 0 && !comparison.has_failed)
		compare_batch(&comparison);
	while (comparison.path_count > 0)
		free(comparison.paths[--comparison.path_count]);
	free(comparison.paths);
	return conclude(&comparison, top);
}
