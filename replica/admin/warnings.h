#ifndef ADMIN_WARNINGS_H
#define ADMIN_WARNINGS_H

#include "replica/admin/view.h"

/*
 * Adds what is wrong with this server itself, the worst first. Every member shows these warnings
 * after the server's ID, to clients without a login. view->ensemble is not used.
 */
void warnings_find(const struct admin_view *view, struct ensemble_checkup *checkup);
/* Adds what is questionable in the configuration. Only this server's page shows that. */
void warnings_find_remarks(const struct admin_view *view, struct ensemble_checkup *checkup);

/* The tree and the watches each get a warning at this share of their memory. */
enum { WARNINGS_MEMORY_PERCENT = 75 };

#endif
