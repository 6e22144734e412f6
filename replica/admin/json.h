#ifndef ADMIN_JSON_H
#define ADMIN_JSON_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"

/*
 * JSON as Apache's AdminServer writes it (Jackson's pretty printer), since there are scripts that
 * look for its lines:
 *
 *	json_begin(&json, text);
 *	json_int(&json, "node_count", 5);
 *	json_begin_array(&json, "paths");
 *	json_text(&json, NULL, "/a");		inside an array there are no keys
 *	json_end_array(&json);
 *	json_end(&json);
 *
 * Text that is no UTF-8 gets U+FFFD where it is none.
 */
enum { JSON_DEPTH_MAX = 8 };

/*
 * Escaping a path of a megabyte takes too long for one step of a task. With a backlog, a long text
 * and all that follows it are set aside until json_catch_up has written them, piece by piece.
 */
struct json_backlog {
	struct buf *output; /* json->text, while that is `rest`; NULL: nothing is set aside */
	struct buf text;
	size_t written_size;
	struct buf rest;
};

struct json {
	struct buf *text;
	struct json_backlog *backlog; /* NULL: everything is written at once */
	int depth;
	struct {
		bool is_array;
		bool has_items;
	} levels[JSON_DEPTH_MAX];
};

void json_begin(struct json *json, struct buf *text);
void json_end(struct json *json);

/* Writes one piece of the backlog. False: there was none. */
bool json_catch_up(struct json *json);
void json_backlog_release(struct json_backlog *backlog); /* takes a zeroed one */

void json_begin_object(struct json *json, const char *key);
void json_end_object(struct json *json);
void json_begin_array(struct json *json, const char *key);
void json_end_array(struct json *json);

void json_int(struct json *json, const char *key, int64_t value);
void json_bool(struct json *json, const char *key, bool value);
void json_null(struct json *json, const char *key);
void json_text(struct json *json, const char *key, const char *value);
void json_bytes(struct json *json, const char *key, struct bytes value);
/* sum / count as Java prints a double of 4 decimals. */
void json_average(struct json *json, const char *key, uint64_t sum, uint64_t count);

/* Appends sum / count as Java prints an average: up to 4 decimals, at least one. */
void print_average(struct buf *text, uint64_t sum, uint64_t count);

#endif
