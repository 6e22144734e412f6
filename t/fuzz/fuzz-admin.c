#include <stdlib.h>
#include <string.h>

#include "replica/admin/html.h"
#include "replica/admin/json.h"
#include "replica/admin/request.h"
#include "src/base/assert.h"
#include "t/fuzz/fuzz.h"

/*
 * What clients say over HTTP, and what znodes say there. Claims: text is no markup, and ends no
 * string in JSON; nobody is super, whatever the header, without the password.
 */

static void check_html(struct bytes text)
{
	static const char begin[] = "<bdi>", end[] = "</bdi>";
	struct buf html;

	buf_init(&html, SIZE_MAX);
	html_text(&html, text);
	ASSERT(html.size >= strlen(begin) + strlen(end));
	for (size_t i = strlen(begin); i < html.size - strlen(end); i++)
		ASSERT(!strchr("<>\"'", html.data[i]));
	buf_reset(&html);
	html_short_text(&html, text, 7);
	ASSERT(html.size <= 7 * strlen("&quot;") + strlen("<bdi></bdi>&hellip;"));
	buf_reset(&html);
	html_url(&html, text);
	for (size_t i = 0; i < html.size; i++)
		ASSERT(!strchr("<>\"'& ", html.data[i]) && html.data[i] < 0x80);
	buf_release(&html);
}

/* Between its quotes there is none without a backslash before it. */
static void check_json(struct bytes text)
{
	static const char begin[] = "{\n  \"k\" : \"", end[] = "\"\n}";
	struct json json;
	struct buf buf;

	buf_init(&buf, SIZE_MAX);
	json_begin(&json, &buf);
	json_bytes(&json, "k", text);
	json_end(&json);
	for (size_t i = strlen(begin); i < buf.size - strlen(end); i++) {
		ASSERT(buf.data[i] >= 0x20 && buf.data[i] != '"');
		i += buf.data[i] == '\\';
		ASSERT(i < buf.size - strlen(end));
	}
	buf_release(&buf);
}

/* A text that is written in pieces comes out as it does at once, wherever the pieces end. */
static void check_backlog(struct bytes text)
{
	struct json_backlog backlog = {0};
	struct buf long_text, outputs[2];

	buf_init(&long_text, SIZE_MAX);
	while (bytes_size(text) > 0 && long_text.size < 20000)
		buf_append(&long_text, text.data, bytes_size(text));
	for (int i = 0; i < 2; i++) {
		struct json json;

		buf_init(&outputs[i], SIZE_MAX);
		json_begin(&json, &outputs[i]);
		json.backlog = i ? &backlog : NULL;
		json_bytes(&json, "k", buf_bytes(&long_text));
		json_end(&json);
		while (json.backlog && json_catch_up(&json))
			;
	}
	ASSERT(bytes_equal(buf_bytes(&outputs[0]), buf_bytes(&outputs[1])));
	buf_release(&outputs[0]);
	buf_release(&outputs[1]);
	buf_release(&long_text);
}

static void check_visitor(const char *header)
{
	const struct auth_rules auth = {.super_digest = "super:nothing has this digest"};
	const struct admin_rules rules = {.auth = &auth};
	struct admin_origin origin = {.address = "10.0.0.1", .host = header, .agent = header};
	struct admin_visitor visitor;

	admin_visitor_init(&visitor, &rules, &origin, header);
	ASSERT(visitor.has_tried && !visitor.is_super && !visitor.is_local);
	admin_visitor_release(&visitor);
	origin.page = origin.fetch_site = header;
	admin_visitor_init(&visitor, &rules, &origin, header);
	ASSERT(!visitor.is_super && !visitor.is_local);
	admin_visitor_release(&visitor);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *header = bytes_dup(bytes_of(data, size));

	check_html(bytes_of(data, size));
	check_json(bytes_of(data, size));
	check_backlog(bytes_of(data, size));
	check_visitor(header);
	free(header);
	return 0;
}
