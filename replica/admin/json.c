#include "replica/admin/json.h"

#include "src/base/assert.h"
#include "src/base/text.h"
#include "src/base/utf8.h"

enum { PIECE_SIZE = 16 << 10 };

void print_average(struct buf *text, uint64_t sum, uint64_t count)
{
	uint64_t scaled = count ? (sum * 10000 + count / 2) / count : 0;
	unsigned decimals = (unsigned)(scaled % 10000);
	int places = 4;

	while (places > 1 && decimals % 10 == 0) {
		decimals /= 10;
		places--;
	}
	buf_printf(text, "%llu.%0*u", (unsigned long long)(scaled / 10000), places, decimals);
}

/* ---- text ---- */

static void set_aside(struct json *json, struct bytes value)
{
	struct json_backlog *backlog = json->backlog;

	*backlog = (struct json_backlog){.output = json->text};
	buf_init(&backlog->text, SIZE_MAX);
	buf_init(&backlog->rest, SIZE_MAX);
	buf_append(&backlog->text, value.data, bytes_size(value));
	json->text = &backlog->rest;
}

static void append_quoted(struct json *json, struct bytes value)
{
	buf_append_text(json->text, "\"");
	if (json->backlog && !json->backlog->output && bytes_size(value) > PIECE_SIZE)
		set_aside(json, value);
	else
		text_append_json(json->text, value);
	buf_append_text(json->text, "\"");
}

bool json_catch_up(struct json *json)
{
	struct json_backlog *backlog = json->backlog;
	struct bytes piece;

	if (!backlog->output)
		return false;
	piece = utf8_prefix(bytes_of(backlog->text.data + backlog->written_size,
				     backlog->text.size - backlog->written_size),
			    PIECE_SIZE);
	text_append_json(backlog->output, piece);
	backlog->written_size += bytes_size(piece);
	if (backlog->written_size < backlog->text.size)
		return true;
	json->text = backlog->output;
	buf_append(json->text, backlog->rest.data, backlog->rest.size);
	json_backlog_release(backlog);
	return true;
}

void json_backlog_release(struct json_backlog *backlog)
{
	buf_release(&backlog->text);
	buf_release(&backlog->rest);
	backlog->output = NULL;
}

/* ---- places ---- */

/* Only objects have lines of their own. */
static void begin_line(struct json *json)
{
	buf_append_text(json->text, "\n");
	for (int i = 0; i < json->depth; i++)
		if (!json->levels[i].is_array)
			buf_append_text(json->text, "  ");
}

/* What stands before a value. */
static void begin_item(struct json *json, const char *key)
{
	int at = json->depth - 1;

	if (at < 0)
		return;
	ASSERT(json->levels[at].is_array == !key);
	if (json->levels[at].has_items)
		buf_append_text(json->text, ",");
	json->levels[at].has_items = true;
	if (!key) {
		buf_append_text(json->text, " ");
		return;
	}
	begin_line(json);
	append_quoted(json, bytes_of_text(key));
	buf_append_text(json->text, " : ");
}

static void begin_level(struct json *json, const char *key, bool is_array)
{
	begin_item(json, key);
	ASSERT(json->depth < JSON_DEPTH_MAX);
	json->levels[json->depth].is_array = is_array;
	json->levels[json->depth].has_items = false;
	json->depth++;
	buf_append_text(json->text, is_array ? "[" : "{");
}

static void end_level(struct json *json, bool is_array)
{
	bool has_items;

	ASSERT(json->depth > 0);
	json->depth--;
	ASSERT(json->levels[json->depth].is_array == is_array);
	has_items = json->levels[json->depth].has_items;
	if (has_items && !is_array)
		begin_line(json);
	else
		buf_append_text(json->text, " ");
	buf_append_text(json->text, is_array ? "]" : "}");
}

void json_begin(struct json *json, struct buf *text)
{
	*json = (struct json){.text = text};
	begin_level(json, NULL, false);
}

void json_end(struct json *json)
{
	end_level(json, false);
	ASSERT(json->depth == 0);
}

void json_begin_object(struct json *json, const char *key)
{
	begin_level(json, key, false);
}

void json_end_object(struct json *json)
{
	end_level(json, false);
}

void json_begin_array(struct json *json, const char *key)
{
	begin_level(json, key, true);
}

void json_end_array(struct json *json)
{
	end_level(json, true);
}

/* ---- values ---- */

void json_int(struct json *json, const char *key, int64_t value)
{
	begin_item(json, key);
	buf_printf(json->text, "%lld", (long long)value);
}

void json_bool(struct json *json, const char *key, bool value)
{
	begin_item(json, key);
	buf_append_text(json->text, value ? "true" : "false");
}

void json_null(struct json *json, const char *key)
{
	begin_item(json, key);
	buf_append_text(json->text, "null");
}

void json_bytes(struct json *json, const char *key, struct bytes value)
{
	begin_item(json, key);
	append_quoted(json, value);
}

void json_text(struct json *json, const char *key, const char *value)
{
	json_bytes(json, key, bytes_of_text(value));
}

void json_average(struct json *json, const char *key, uint64_t sum, uint64_t count)
{
	begin_item(json, key);
	print_average(json->text, sum, count);
}
