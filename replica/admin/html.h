#ifndef ADMIN_HTML_H
#define ADMIN_HTML_H

#include <stdint.h>

#include "src/base/buf.h"
#include "src/base/bytes.h"
#include "src/base/msec.h"

/* The pieces that the pages are made of. Each function appends to html. */

/* ---- text ---- */

/* Markup, control characters and invalid UTF-8 become harmless. */
void html_escape(struct buf *html, struct bytes text);
/* The same in an element of its own, so that right-to-left text reorders nothing around it. */
void html_text(struct buf *html, struct bytes text);
/* html_text of at most size_max bytes; an ellipsis stands for the rest. */
void html_short_text(struct buf *html, struct bytes text, size_t size_max);
/* As it stands in a URL, after "?path=". */
void html_url(struct buf *html, struct bytes text);

/* ---- numbers and times ---- */

void html_count(struct buf *html, uint64_t count); /* "1,234,567" */
/* "1 znode", "2 znodes" */
void html_count_of(struct buf *html, uint64_t count, const char *noun);
void html_size(struct buf *html, uint64_t size);          /* "512 B", "4.6 MiB" */
void html_duration(struct buf *html, msec_t duration_ms); /* "12 s", "3 h 5 min" */
void html_clock(struct buf *html, msec_t wall_ms);        /* "07:05:09", in UTC */
void html_time(struct buf *html, msec_t wall_ms);         /* "2026-01-31 07:05:09", in UTC */

/* ---- tables ---- */

/*
 * columns ends with NULL. A name that begins with '#' is a column of numbers, aligned to the right.
 * On a phone each row becomes a card, whose title is the cell begun with a plain <td>.
 */
void html_begin_table(struct buf *html, const char *const *columns);
/* Begins a cell of that column. */
void html_cell(struct buf *html, const char *column);
void html_end_table(struct buf *html);

#endif
