#include "replica/admin/html.h"

#include <string.h>

#include "src/base/utf8.h"

static void append_character(struct buf *html, uint8_t c)
{
	switch (c) {
	case '&':
		buf_append_text(html, "&amp;");
		break;
	case '<':
		buf_append_text(html, "&lt;");
		break;
	case '>':
		buf_append_text(html, "&gt;");
		break;
	case '"':
		buf_append_text(html, "&quot;");
		break;
	case '\'':
		buf_append_text(html, "&#39;");
		break;
	case '\n':
	case '\r':
	case '\t':
		buf_append(html, &c, 1);
		break;
	default:
		if (c < 0x20 || c == 0x7f)
			buf_append_text(html, "\xef\xbf\xbd");
		else
			buf_append(html, &c, 1);
	}
}

void html_text(struct buf *html, struct bytes text)
{
	struct buf repaired;

	buf_init(&repaired, SIZE_MAX);
	utf8_append_repaired(&repaired, text);
	/* What reads from right to left turns nothing around it. */
	buf_append_text(html, "<bdi>");
	for (size_t i = 0; i < repaired.size; i++)
		append_character(html, repaired.data[i]);
	buf_append_text(html, "</bdi>");
	buf_release(&repaired);
}

void html_url(struct buf *html, struct bytes text)
{
	static const char plain[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
				    "0123456789-._~/";
	const uint8_t *at = text.data;

	for (size_t i = 0; i < bytes_size(text); i++)
		if (at[i] && strchr(plain, at[i]))
			buf_append(html, &at[i], 1);
		else
			buf_printf(html, "%%%02X", at[i]);
}

void html_begin_table(struct buf *html, const char *const *columns)
{
	buf_append_text(html, "<div class=scroll><table><thead><tr>");
	for (; *columns; columns++)
		buf_printf(html, "<th>%s", *columns);
	buf_append_text(html, "</thead><tbody>\n");
}

void html_end_table(struct buf *html)
{
	buf_append_text(html, "</tbody></table></div>\n");
}
