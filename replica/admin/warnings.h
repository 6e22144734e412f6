#ifndef ADMIN_WARNINGS_H
#define ADMIN_WARNINGS_H

#include "replica/admin/view.h"

/*
 * What is wrong, the worst first: each in a sentence, with what to do. The text is HTML; nothing of
 * clients is in it.
 */
typedef void warning_fn(void *data, const char *html);
void warnings_find(const struct admin_view *view, warning_fn *warn, void *data);

#endif
