#ifndef REPLICA_IO_ENVIRONMENT_H
#define REPLICA_IO_ENVIRONMENT_H

#include "replica/admin/view.h"

/* What envi tells (Environment.list). The names are Java's because scripts look for them. */
void environment_visit(const char *version, admin_pair_fn *visit, void *data);

#endif
