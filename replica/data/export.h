#ifndef REPLICA_IO_EXPORT_H
#define REPLICA_IO_EXPORT_H

#include "replica/config/configuration.h"
#include "replica/data/data_summary.h"
#include "replica/store/store.h"
#include "replica/tree/tree.h"
#include "src/zk/zxid.h"

/*
 * Our data as files from which Apache's server, 3.4 to 3.9, starts (apache_data.h): one snapshot,
 * the epochs of a member, and, in a log, what is not known to be committed. Nobody may serve the
 * data meanwhile.
 *
 * If dir is dataDir, the export replaces the outdated files in the version-2 of dataDir and
 * dataLogDir, which move to a folder before-export-* there, and then removes the fence
 * (takeover_fence.h). Any other dir/version-2 must be empty or missing, and appears as a whole.
 *
 * The table of grants is left out, because Apache's server would ignore it and show its secret.
 */
int export_data(const struct config *config, const char *dir, struct data_summary *ret_summary,
		bool *ret_was_closed, struct error *ret_error);
bool export_is_in_place(const struct config *config, const char *dir);

/* Only check that all of it can be read. This does not load the tree (data_summary.h). */
int export_verify(const struct config *config, struct data_summary *ret_summary,
		  struct error *ret_error);

#endif
