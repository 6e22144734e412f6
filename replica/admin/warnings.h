#ifndef ADMIN_WARNINGS_H
#define ADMIN_WARNINGS_H

#include "replica/admin/view.h"

/* Each warning is plain text that says what is wrong and what to do. */
typedef void warning_fn(void *data, const char *text);

/* What is wrong with this server itself, the worst first. view->ensemble covers the ensemble. */
void warnings_find(const struct admin_view *view, warning_fn *warn, void *data);
/* What is questionable in the configuration. It does not affect the verdict. */
void warnings_find_remarks(const struct admin_view *view, warning_fn *warn, void *data);

#endif
