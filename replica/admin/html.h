#ifndef ADMIN_HTML_H
#define ADMIN_HTML_H

#include "src/base/buf.h"
#include "src/base/bytes.h"

/* The pieces that the pages are made of. */

/* Text as text: markup, control characters and what is no UTF-8 become harmless. */
void html_text(struct buf *html, struct bytes text);
/* As it stands in a URL, behind "?path=". */
void html_url(struct buf *html, struct bytes text);

/* A table in a box that scrolls by itself where a phone is too narrow. */
void html_begin_table(struct buf *html, const char *const *columns); /* NULL behind the last */
void html_end_table(struct buf *html);

#endif
